<script lang="ts">
  // The dialog for restarting the node, either right away or once it's this operator's turn. Operators restart one at a
  // time, so that enough of them keep signing.

  import type { RestartChoice } from "$api";

  import Button from "../components/Button.svelte";
  import Dialog from "../components/Dialog.svelte";
  import ErrorCard from "../components/ErrorCard.svelte";
  import Skeleton from "../components/Skeleton.svelte";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { has } from "../model/features";
  import { Query } from "../model/query.svelte";
  import { hasNoSpare } from "../model/restart";
  import Away from "./Away.svelte";

  const app = useApp();
  const restart = new Query(app.backend, "restart");
  let isRestarting = $state(false);
  /** When the node started. It's unknown for a node of another version. */
  const startedMs = $derived(app.node.view?.node.started_ms);
  /** Once the user has asked for a restart, the run of the node that it ends. */
  let ending = $state<{ startedMs: number | undefined } | null>(null);
  // This only fetches the current state, and doesn't restart anything.
  choose("show");
  const reply = $derived(restart.latest);
  /** Without an operator to spare, the effect of a restart replaces the node's advice on when to restart. */
  const leadsWithEffect = $derived(
    reply?.waiting === false && reply.consequence !== "" && !isRestarting && hasNoSpare(app.node.view?.clusters ?? []),
  );

  $effect(() => {
    if (ending !== null && startedMs !== undefined && startedMs !== ending.startedMs) close();
  });

  function choose(choice: RestartChoice): void {
    isRestarting = choice === "now";
    if (choice === "now" || choice === "when_safe") ending = { startedMs };
    void restart.ask({ choice });
  }
  function close(): void {
    app.dialog = null;
  }
</script>

<Dialog
  title={app.practice === null ? t("restart.titleOn", { name: app.nodes.shownName }) : t("restart.title")}
  context={null}
  onclose={close}
>
  <div class="stack gap-4">
    <ErrorCard error={restart.error} />
    {#if reply === null}
      {#if restart.error === null}<Skeleton />{/if}
    {:else}
      {const effect = $derived(`${t("restart.effect")} ${reply.consequence}`)}
      <p id="restart-lead" role="status" class="lead">{leadsWithEffect ? effect : reply.sentence}</p>
      <p>{t("restart.inTurn")}</p>
      <div class="buttons">
        {#if reply.waiting}
          <Button
            disabled={restart.busy}
            onclick={() => {
              choose("cancel");
            }}
          >
            {t("restart.cancel")}
          </Button>
        {:else}
          <Button
            kind="first"
            disabled={restart.busy}
            onclick={() => {
              choose("when_safe");
            }}
          >
            {t("restart.whenSafe")}
          </Button>
        {/if}
        <Button
          disabled={restart.busy}
          describedby={leadsWithEffect ? "restart-lead" : "restart-effect"}
          onclick={() => {
            choose("now");
          }}
        >
          {t("restart.now")}
        </Button>
      </div>
      {#if !leadsWithEffect}<p id="restart-effect" class="small muted">{effect}</p>{/if}
    {/if}
    {#if app.node.view?.clusters.some((cluster) => has(cluster, "absences"))}<Away />{/if}
    <p><Button kind="quiet" onclick={() => (app.dialog = "stop")}>{t("stop.open")}</Button></p>
  </div>
</Dialog>
