<script lang="ts">
  import type { FollowedRequest, RequestStage } from "$api";
  import type { Snippet } from "svelte";

  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Tag from "../../components/Tag.svelte";
  import { short, when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import RequestProgress from "./RequestProgress.svelte";

  /**
   * Lists the stake transactions that the node is tracking, and how far each has gotten. `next` can add follow-up steps
   * below an entry.
   */
  let { requests, next }: { requests: readonly FollowedRequest[]; next?: Snippet<[FollowedRequest]> } = $props();
  const TONES: Partial<Record<RequestStage, "warning" | "critical" | "ok" | "ash">> = {
    prepared: "warning",
    done: "ok",
    ignored: "critical",
    unknown: "ash",
  };
  const { backend, node } = useApp();
  const reportQuery = new Query(backend, "report_stake");
</script>

<ul class="stack">
  {#each requests as request (request.id)}
    {const { id, title, stage, until_ms: untilMs, at_ms: atMs, hash } = $derived(request)}
    <li class="stack gap-2">
      <div class="row">
        <strong>{title}</strong>
        <Tag tone={TONES[stage] ?? "info"}>
          {stage === "queued" && untilMs !== null
            ? t("stake.queuedUntil", { when: when(untilMs, node.minuteMs) })
            : t(`stake.stage.${stage}`)}
        </Tag>
      </div>
      <RequestProgress {request} onanswer={(result) => void reportQuery.ask({ request: id, result })} />
      <p class="small muted">
        {t("stake.preparedAt", { when: when(atMs, node.minuteMs) })}
        {#if hash !== null}<span class="number">{short(hash)}</span><Copy text={hash} what={t("stake.hash")} />{/if}
      </p>

      {@render next?.(request)}
    </li>
  {/each}
</ul>
<ErrorCard error={reportQuery.error} />

<style>
  li {
    overflow-wrap: anywhere;
  }
</style>
