<script lang="ts">
  import type { ClusterView, DutyRecord, NetworkView, OnChain } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Facts, { type Fact } from "../../components/Facts.svelte";
  import MarkShape from "../../components/MarkShape.svelte";
  import Shape from "../../components/Shape.svelte";
  import { atExactClock, epochOf, grouped, when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";
  import { markOf, worstDelay } from "../../model/chain";
  import { operatorName, operatorTitle, dutyKind, markWord } from "../../model/words";
  import ExplorerLink from "../validators/ExplorerLink.svelte";
  import Explained from "./Explained.svelte";
  import { formOf } from "./form";
  import Outcome from "./Outcome.svelte";
  import Stages from "./Stages.svelte";

  /** A side panel with the details of one duty: its result, how far it got, and which operators signed it. */
  let {
    duty,
    sameSlot,
    cluster,
    network,
    onopen,
    onclose,
  }: {
    duty: DutyRecord;
    /** The other duties in the same slot. */
    sameSlot: readonly DutyRecord[];
    cluster: ClusterView;
    network: NetworkView | null;
    onopen: (duty: DutyRecord) => void;
    onclose: () => void;
  } = $props();

  const { node, preferences, validators } = useApp();

  /** Formats the inclusion delay. If the validators' delays differ, each one is listed. */
  function formatDelays({ delays, settled }: OnChain): string {
    const formatDelay = (delay: number | null): string => {
      if (delay === null) return settled ? t("drawer.noBlock") : t("drawer.noBlockYet");
      return count("slots", delay);
    };
    const texts = delays.map(formatDelay);
    if (new Set(texts).size === 1) return texts[0] ?? "";
    return texts.map((one, position) => `${duty.validators[position] ?? ""}: ${one}`).join("; ");
  }

  const operatorNames = $derived(new Map(cluster.seats.map((seat) => [seat.number, operatorName(seat)])));
  const facts = $derived.by(() => {
    const list: Fact[] = [
      { term: t("drawer.slot"), gloss: t("gloss.slot"), value: grouped(duty.slot), mono: true },
      { term: t("drawer.due"), value: `${when(duty.due_ms, node.nowMs)} (${atExactClock(duty.due_ms)})` },
      {
        term: count("drawer.validators", duty.validators.length),
        value:
          duty.validators.length > 0
            ? duty.validators.map((one) => validators.nameOf(one)).join(", ")
            : count("validators", duty.validator_count),
        mono: duty.validators.length > 0,
      },
    ];

    // A block has no inclusion delay: it is in its slot or missing.
    if (duty.on_chain !== null && duty.kind !== "proposer" && duty.kind !== "payload")
      list.push({ term: t("drawer.delay"), gloss: t("gloss.inclusionDelay"), value: formatDelays(duty.on_chain) });
    const payload = duty.on_chain?.payload;
    if (payload?.included === true) {
      const address = payload.fee_recipient;
      list.push({ term: t("drawer.paid"), value: address ?? t("drawer.paidUnknown"), mono: address !== null });
    }
    if (network !== null) {
      // The epoch goes right after the slot.
      list.splice(1, 0, {
        term: t("drawer.epoch"),
        gloss: t("gloss.epoch"),
        value: grouped(epochOf(duty.slot, network)),
        mono: true,
      });
    }
    if (duty.leader !== null) {
      const name = operatorNames.get(duty.leader) ?? t("seat.numbered", { number: duty.leader });
      list.push({
        term: t("drawer.leader"),
        value: duty.round === null ? name : t("drawer.round", { name, round: duty.round }),
      });
    }
    return list;
  });
</script>

<Dialog side title={dutyKind(duty.kind)} {onclose}>
  <div class="stack gap-5">
    <Outcome {duty} technical={preferences.technical} />
    <section>
      <h3>{t("drawer.stages")}</h3>
      <Stages {duty} />
    </section>
    {#if markOf(duty) === "missed" && has(cluster, "duty_explanations")}<Explained {duty} {cluster} />{/if}
    <section>
      <h3>{t("drawer.signatures")}</h3>
      <p class="muted small">
        {t("drawer.arrived", { n: duty.signers.length, needed: cluster.threshold })}
      </p>
      <ul class="signers">
        {#each cluster.seats as seat (seat.number)}
          {const signed = $derived(duty.signers.includes(seat.number))}
          <li>
            <Shape shape={signed ? "full" : "pending"} />
            <span>{operatorTitle(seat)}{seat.me ? ` (${t("seat.me")})` : ""}</span>
            <span class="muted small">{signed ? t("drawer.signed") : t("drawer.notSigned")}</span>
          </li>
        {/each}
      </ul>
    </section>
    <section>
      <h3>{t("drawer.facts")}</h3>
      <Facts {facts} layout="narrow" />
      <p class="small">
        <a href={href({ name: "logs", slot: duty.slot })}>{t("logs.ofSlot")}</a>
        <ExplorerLink kind="slot" id={duty.slot} what={t("slot.numbered", { slot: grouped(duty.slot) })} />
      </p>
    </section>
    {#if sameSlot.length > 0}
      <section>
        <h3>{t("drawer.sameSlot")}</h3>
        <ul>
          {#each sameSlot as other (other.kind)}
            {const [mark, delay] = $derived([markOf(other), worstDelay(other)])}
            <li>
              <MarkShape {mark} {delay} form={formOf(other.kind)} />
              <span>
                <Button
                  small
                  kind="quiet"
                  onclick={() => {
                    onopen(other);
                  }}
                >
                  {dutyKind(other.kind)}
                </Button>
              </span>
              <span class="muted small">{markWord(mark, delay)}</span>
            </li>
          {/each}
        </ul>
      </section>
    {/if}
  </div>
</Dialog>

<style>
  section {
    display: grid;
    gap: var(--space-2);
  }
  ul {
    display: grid;
    gap: var(--space-1);
  }
  li {
    display: grid;
    grid-template-columns: auto 1fr auto;
    align-items: center;
    gap: var(--space-2);
    color: var(--text);
  }
</style>
