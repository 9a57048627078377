import type { ChangeSplitsRequest, OfferView, SplitCode, SplitPlan, SplitSummary, SplitsView, SplitView } from "$api";

import type { Clock } from "../../lib/clock";
import { Failure } from "../backend";
import type { SplitKeyShell, SplitProgress, SplitResults, SplitStep } from "../split-key";
import { START_MS } from "./clocks";
import { nodeText } from "./texts";
import { pubkeyOf, type FakeCluster } from "./world";

const DAY_MS = 86_400_000;
const TABLE_BYTES = 593_000_000;
const PASSWORD = "test password";

const code = (digit: string, words: string): SplitCode => ({ hash: `0x${digit.repeat(64)}`, words: words.split(" ") });
const KEYS_CODE = code("1", "maple orbit canvas river tunnel oyster lemon gravity pilot winter saddle novel");
const OFFER_CODE = code("2", "harbor velvet sugar anchor planet cricket window fossil ladder autumn copper island");

const NO_SPLITS: SplitsView = { keys: null, offers: [], splits: [], last_trial: null, problems: [], is_signing: false };

function summaries({ validators }: FakeCluster): SplitSummary[] {
  const from_ms = START_MS + 30 * DAY_MS;
  const lifetime = { first_epoch: "160000", epochs: 82_125, from_ms, until_ms: from_ms + 365 * DAY_MS };
  return validators.map((index) => ({ validator: pubkeyOf(index), index, ...lifetime, table_bytes: TABLE_BYTES }));
}

/** Splits whose first operators have this much of the table. They're ready once all have it. */
function splits(cluster: FakeCluster, percents: number[]): SplitView[] {
  const is_ready = percents.length === cluster.seats.length && percents.every((percent) => percent === 100);
  return summaries(cluster).map((summary, position) => ({
    hash: `0x${String(position).padStart(64, "0")}`,
    summary,
    has_registered_key: true,
    operators: percents.map((table_percent, at) => ({ operator: at + 1, table_percent, cannot_store: false })),
    table: { kind: "checked" },
    signing: {
      is_ready,
      epochs: { from: "160000", until: "242125", from_ms: summary.from_ms, until_ms: summary.until_ms },
    },
  }));
}

function offer(cluster: FakeCluster, from: number): OfferView {
  const is_own = cluster.seats.some(({ me, number }) => me && number === from);
  return { from, is_own, code: OFFER_CODE, splits: summaries(cluster), accepted_by: [from], declined_by: [] };
}

/** The moments of a handover in which a scenario can begin. */
export const SPLIT_SCENES = {
  started: (): SplitsView => ({ ...NO_SPLITS, keys: { started_by: [1], missing: [], code: KEYS_CODE } }),
  offered: (cluster: FakeCluster): SplitsView => ({ ...NO_SPLITS, offers: [offer(cluster, 1)] }),
  fetching: (cluster: FakeCluster): SplitsView => ({ ...NO_SPLITS, splits: splits(cluster, [100, 35, 60]) }),
  ready: (cluster: FakeCluster): SplitsView => {
    const operators = cluster.seats.map(({ number }) => {
      const until_ms = number === 3 ? START_MS + 900_000 : null;
      return { number, proven: true, sits_out: number === 3, until_ms, only_attests: false };
    });
    const last_trial = { at_ms: START_MS - 120_000, can_sign: true, operators };
    return { ...NO_SPLITS, splits: splits(cluster, [100, 100, 100, 100]), last_trial };
  },
};

export function planSplits(cluster: FakeCluster): SplitPlan {
  const planned = summaries(cluster).map((summary) => ({
    summary,
    context: {},
    record: {},
    lifetime: {},
    remembered: [],
  }));
  const disk_bytes = planned.length * TABLE_BYTES;
  return {
    cluster: cluster.id,
    is_private_network: false,
    splits: planned,
    unregistered: [],
    disk_bytes,
    free_bytes: 412e9,
    upload_bytes: disk_bytes * (cluster.seats.length - 1),
    recipients: [],
  };
}

export function changeSplits(cluster: FakeCluster, { action }: ChangeSplitsRequest): SplitsView {
  const before = { ...(cluster.splits ?? NO_SPLITS), keys: null, offers: [] };
  if (action.kind === "start") cluster.splits = { ...before, keys: { started_by: [2], missing: [], code: KEYS_CODE } };
  else if (action.kind === "accept") cluster.splits = SPLIT_SCENES.fetching(cluster);
  else cluster.splits = before;
  return cluster.splits;
}

/** The app's side. A split takes two seconds. */
export function fakeSplitKey(find: (id: string) => FakeCluster, clock: Clock, publish: () => void): SplitKeyShell {
  let progress: SplitProgress | null = null;

  async function take(cluster: FakeCluster, step: SplitStep): Promise<SplitResults[SplitStep["kind"]]> {
    if (step.kind === "resume") return OFFER_CODE.words;
    if (step.kind === "inspect") {
      const path = (index: string): string =>
        `/media/stick/validator_keys/keystore-m_5326_3600_560048_0_${index}_0.json`;
      const keystores = cluster.validators.map((index) => ({ validator: pubkeyOf(index), index, path: path(index) }));
      const unclear = [nodeText("xmss.owner.mnemonic", { client: "validator", file: "/etc/prysm/mnemonic.txt" })];
      return { keystores, missing: [], unclear };
    }
    if (step.kind === "cancel") {
      changeSplits(cluster, { cluster: cluster.id, action: step });
      return null;
    }

    const validator = cluster.validators[0] ?? "";
    if (step.password !== PASSWORD) {
      const message = nodeText("xmss.owner.dealFailed", { validator, reason: "" });
      const remedy = nodeText("xmss.deal.wrongPassword");
      throw new Failure({ code: "value_refused", message, stake: "", remedy, details: null });
    }
    progress = { stage: "splitting", validator, percent: 40 };
    await new Promise<void>((done) => clock.after(2_000, done));
    progress = null;
    cluster.splits = { ...NO_SPLITS, offers: [offer(cluster, 2)], splits: splits(cluster, [0, 100]) };
    return OFFER_CODE.words;
  }

  return {
    choose: () => Promise.resolve(true),
    run: async <S extends SplitStep>(cluster: string, _: string[], step: S) => {
      const result = await take(find(cluster), step);
      publish();
      return result as SplitResults[S["kind"]];
    },
    progress: () => Promise.resolve(progress),
    stop: () => Promise.resolve(),
  };
}
