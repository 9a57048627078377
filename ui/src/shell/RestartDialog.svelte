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
  import Away from "./Away.svelte";

  const app = useApp();
  const restart = new Query(app.backend, "restart");
  // This only fetches the current state, and doesn't restart anything.
  choose("show");
  const reply = $derived(restart.latest);

  function choose(choice: RestartChoice): void {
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
      <p role="status" class="lead">{reply.sentence}</p>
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
          describedby="restart-effect"
          onclick={() => {
            choose("now");
          }}
        >
          {t("restart.now")}
        </Button>
      </div>
      <p id="restart-effect" class="small muted">{t("restart.effect")} {reply.consequence}</p>
    {/if}
    {#if app.node.view?.clusters.some((cluster) => has(cluster, "absences"))}<Away />{/if}
    <p><Button kind="quiet" onclick={() => (app.dialog = "stop")}>{t("stop.open")}</Button></p>
  </div>
</Dialog>
