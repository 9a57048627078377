<script lang="ts">
  // Lets the user announce planned downtime, so that the other operators aren't alerted, or end it early.

  import Button from "../components/Button.svelte";
  import ErrorCard from "../components/ErrorCard.svelte";
  import Segmented from "../components/Segmented.svelte";
  import { howLong } from "../lib/format";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { Query } from "../model/query.svelte";

  const { backend, node } = useApp();
  const away = new Query(backend, "away");
  const DURATIONS_IN_HOURS = ["0.5", "2", "24", "72"] as const;
  const options = DURATIONS_IN_HOURS.map((hours) => ({ value: hours, label: howLong(Number(hours) * 3_600_000) }));
  let hours = $state<(typeof DURATIONS_IN_HOURS)[number]>("2");
  const isAway = $derived(
    (node.view?.clusters ?? []).some((cluster) => {
      const me = cluster.seats.find((seat) => seat.me)?.number;
      return cluster.absences.current.some(({ operator, reason }) => operator === me && reason === "announced");
    }),
  );
</script>

<section class="stack" aria-label={t("away.title")}>
  <h3>{t("away.title")}</h3>
  <p class="small">{t("away.text")}</p>
  {#if isAway}
    <p><Button small disabled={away.busy} onclick={() => void away.ask({ until_ms: null })}>{t("away.end")}</Button></p>
  {:else}
    <div class="row">
      <Segmented legend={t("away.length")} {options} value={hours} onchange={(chosen) => (hours = chosen)} />
      <Button
        small
        disabled={away.busy}
        onclick={() => void away.ask({ until_ms: node.nowMs + Number(hours) * 3_600_000 })}
      >
        {t("away.announce")}
      </Button>
    </div>
  {/if}
  <p role="status">{away.latest?.sentence ?? ""}</p>
  <ErrorCard error={away.error} />
</section>
