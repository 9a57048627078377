// The fake node's answer to "Am I ready?". The upgrades are scripted, and only the decisions about Izar change.

import type { ChooseIzarRequest, IzarChoice, IzarOption, IzarValidator, ReadinessReply, UpgradeReadiness } from "$api";

import { operatorName } from "../../model/words";
import { nodeText } from "./texts";
import { pubkeyOf, type World } from "./world";

const when = nodeText("ready.deadline.none");
const register = nodeText("ready.option.register", { when });
const signer = nodeText("izar.whoSigns", { reason: nodeText("izar.mustSplit") });

const OPTIONS = (
  [
    ["keep", "keep", register],
    ["keep_solo", "solo", nodeText("ready.solo.steps", { register })],
    ["exit", "exit", nodeText("ready.exit.steps")],
    ["not_owner", "notOwner", nodeText("ready.notOwner.steps")],
  ] as const
).map(([choice, name, steps]): IzarOption => ({
  choice,
  title: nodeText(`ready.${name}.title`),
  cost: nodeText(`ready.${name}.cost`, { signer }),
  key: nodeText(`ready.${name}.key`),
  steps,
}));

const OUTLOOKS = { keep: "toRegister", keep_solo: "toRegister", exit: "exits", not_owner: "notOwned" } as const;

export function keyCommand(index: string): string {
  return `./deposit.sh pq-registration --chain hoodi --role validator --bls_pubkeys ${pubkeyOf(index)} --start_index ${index} --sweep_thresholds none --consolidation_targets none`;
}

export class FakeReadiness {
  readonly #choices = new Map<string, IzarChoice>();

  constructor(readonly world: World) {}

  choose({ choice, validators }: ChooseIzarRequest): ReadinessReply {
    for (const pubkey of validators) this.#choices.set(pubkey, choice);
    return this.show();
  }

  show(): ReadinessReply {
    const groups = this.world.clusters.map(({ id, name, validators }) => ({
      cluster: id,
      name,
      options: OPTIONS,
      validators: validators.map((index) => this.#validator(index)),
    }));
    const isDecided = groups.every(({ validators }) => validators.every(({ state }) => state === "ready"));

    const target = nodeText("ready.date.target", { target: nodeText("ready.target.hezeOnTestnets") });
    const heze = this.#upgrade("Heze", target, "unknown", nodeText("ready.clients.noDate"));
    const izar = this.#upgrade("Izar", nodeText("ready.date.none"), "ready", nodeText("ready.untilIzar"));
    izar.state = isDecided ? "ready" : "not_ready";
    izar.operators.push({
      name: nodeText("ready.validators.name"),
      state: izar.state,
      text: nodeText("ready.validators.text"),
    });
    return {
      state: isDecided ? "unknown" : "not_ready",
      sentence: isDecided
        ? nodeText("ready.answer.unknown", { names: "Heze" })
        : nodeText("ready.answer.no", { names: "Izar" }),
      upgrades: [heze, izar],
      izar: nodeText("ready.izar.before", { date: "2 January 2027" }),
      groups,
    };
  }

  #upgrade(name: string, date: string, state: UpgradeReadiness["state"], text: string): UpgradeReadiness {
    const others = this.world.clusters[0]?.seats.filter(({ me }) => !me).map((seat) => operatorName(seat)) ?? [];
    const operators = [nodeText("ready.operator.me"), ...others].map((who) => ({ name: who, state, text }));
    return { name, from_ms: null, date, state, operators };
  }

  #validator(index: string): IzarValidator {
    const pubkey = pubkeyOf(index);
    const choice = this.#choices.get(pubkey) ?? null;
    const outlook = choice === null ? "undecided" : OUTLOOKS[choice];
    const needsKey = outlook === "toRegister";
    return {
      pubkey,
      index,
      state: choice === null || needsKey ? "not_ready" : "ready",
      text: nodeText(`ready.outlook.${outlook}`, { when }),
      choice,
      allowed: OPTIONS.map((option) => option.choice),
      needs_key: needsKey,
      key_command: needsKey ? keyCommand(index) : null,
      can_cancel: false,
    };
  }
}
