<script lang="ts">
  import type { DutyRecord } from "$api";

  import Tag from "../../components/Tag.svelte";
  import MarkShape from "../../components/MarkShape.svelte";
  import RawDetails from "../../components/RawDetails.svelte";
  import { t } from "../../lib/messages";
  import { grouped } from "../../lib/format";
  import { chainVerdict, markOf, worstDelay } from "../../model/chain";
  import { unreachable } from "../../lib/unreachable";
  import { stageWord } from "../../model/words";
  import { formOf } from "./form";
  import MissCost from "./MissCost.svelte";

  /** Result of a duty: the part of this node, the inclusion on the chain, and what to do. */
  let { duty, technical }: { duty: DutyRecord; technical: boolean } = $props();
  const outcome = $derived(duty.outcome);
  const mark = $derived(markOf(duty));
  const chain = $derived(chainVerdict(duty));
  const proposes = $derived(duty.kind === "proposer");

  const word = $derived.by(() => {
    if (outcome.kind === "waiting") return t("outcome.waiting");
    if (outcome.kind === "missed" && mark === "missed") return t("outcome.missed", { stage: stageWord(outcome.stage) });
    if (mark === "waiting") return t("outcome.unsent");
    if (mark === "missed") return chain.kind === "absent" ? t("outcome.absent") : t("outcome.partly");
    if (chain.kind === "included") return chain.late ? t("outcome.late") : t("outcome.onChain");
    return t("outcome.sent");
  });
  const onChain = $derived.by(() => {
    switch (chain.kind) {
      case "unknown":
        return duty.kind === "attester" || duty.kind === "sync_message" || proposes
          ? t("chain.notYet")
          : t("chain.notSought");
      case "awaited":
        return t("chain.awaited");
      case "absent":
        return proposes ? t("chain.noBlock") : t("chain.absent");
      case "partly":
        return t(chain.settled ? "chain.partly" : "chain.partlyYet", {
          found: grouped(chain.found),
          all: grouped(chain.all),
        });
      case "included":
        if (outcome.kind === "missed") return t("chain.othersDid");
        if (proposes) return t("chain.block");
        if (chain.late) return t("chain.late", { n: chain.delay, best: chain.best });
        return chain.delay === 1 ? t("chain.atOnce") : t("chain.afterEmpty", { n: chain.delay });
      default:
        return unreachable(chain);
    }
  });
</script>

<div class="outcome {mark}">
  <MarkShape {mark} delay={worstDelay(duty)} form={formOf(duty.kind)} size={26} />
  <div>
    {#if outcome.kind === "missed"}
      <p class="word">{word}</p>
      <p class="reason">{outcome.sentence}</p>
      {#if outcome.suggestion !== null}<p>{outcome.suggestion}</p>{/if}
      {#if chain.kind !== "unknown"}<p>{onChain}</p>{/if}
      {#if mark === "missed"}<MissCost {duty} />{/if}
      {#if technical}
        <p><Tag>{outcome.code}</Tag></p>
      {/if}
      {#if outcome.detail !== ""}
        <RawDetails text={outcome.detail} open={technical} />
      {/if}
    {:else if outcome.kind === "sent"}
      <p class="word">{word}</p>
      <p class="muted">{t("outcome.sentText")} {onChain}</p>
      {#if mark === "missed"}<MissCost {duty} />{/if}
    {:else}
      <p class="word">{word}</p>
      <p class="muted">{t("outcome.waitingText")}</p>
    {/if}
  </div>
</div>

<style>
  .outcome {
    display: flex;
    gap: var(--space-3);
    padding: var(--space-4);
    border-radius: var(--radius-card);
    background: var(--surface-2);
  }
  .missed {
    background: var(--bad-soft);
  }
  .done {
    background: var(--ok-soft);
  }
  .late {
    background: var(--warn-soft);
  }
  .outcome > div {
    display: grid;
    gap: var(--space-1);
    min-width: 0;
  }
  .word {
    color: var(--text);
    font-weight: 600;
  }
  .reason {
    font-size: var(--size-3);
  }
  .missed .muted,
  .late .muted,
  .done .muted {
    color: var(--text);
  }
</style>
