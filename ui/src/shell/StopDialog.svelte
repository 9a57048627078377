<script lang="ts">
  // The dialog for stopping the node. It shows the consequences, and the user has to tick a checklist first.

  import Button from "../components/Button.svelte";
  import Dialog from "../components/Dialog.svelte";
  import ErrorCard from "../components/ErrorCard.svelte";
  import Skeleton from "../components/Skeleton.svelte";
  import { grouped, howLong } from "../lib/format";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { Query } from "../model/query.svelte";
  import { dutyKind } from "../model/words";

  const app = useApp();
  const stop = new Query(app.backend, "stop");

  // Without `confirmed`, this is a dry run: the node only reports what stopping would do.
  void stop.ask({ confirmed: false });

  const statements = [t("stop.readConsequence"), t("stop.othersKnow"), t("stop.byHand")];
  let ticked = $state(statements.map(() => false));
  const allTicked = $derived(ticked.every(Boolean));
  const reply = $derived(stop.latest);

  function close(): void {
    app.dialog = null;
  }
</script>

<Dialog
  title={app.practice === null ? t("stop.titleOn", { name: app.nodes.shownName }) : t("stop.title")}
  context={null}
  onclose={close}
>
  <div class="stack gap-4">
    {#if stop.error !== null}
      <ErrorCard error={stop.error} onretry={() => void stop.ask({ confirmed: false })} />
    {:else if reply === null}
      <Skeleton />
    {:else if reply.stopping}
      <p role="status" class="lead">
        {reply.finishing === null
          ? t("stop.stopping")
          : t("stop.finishing", { duty: dutyKind(reply.finishing.kind), slot: grouped(reply.finishing.slot) })}
        {t("stop.within", { long: howLong(reply.within_ms) })}
      </p>
      <p>{t("stop.undo")}</p>
      <div class="buttons"><Button kind="first" onclick={close}>{t("dialog.close")}</Button></div>
    {:else}
      <p class="lead">{reply.consequence}</p>
      <p>{t("stop.what", { long: howLong(reply.within_ms) })} {t("stop.undo")}</p>
      {#if app.node.restart !== null}<p>{app.node.restart}</p>{/if}
      <fieldset>
        <legend>{t("stop.checklist")}</legend>
        {#each statements as statement, index (statement)}
          <label><input type="checkbox" bind:checked={ticked[index]} /> <span>{statement}</span></label>
        {/each}
      </fieldset>
      <p id="stop-why" class="small muted">{allTicked ? t("stop.readyToStop") : t("stop.tickAll")}</p>
      <div class="buttons">
        <Button onclick={close}>{t("stop.keep")}</Button>
        <Button
          kind="danger"
          disabled={!allTicked || stop.busy}
          describedby="stop-why"
          onclick={() => void stop.ask({ confirmed: true })}
        >
          {t("stop.confirm")}
        </Button>
      </div>
    {/if}
  </div>
</Dialog>

<style>
  fieldset {
    display: grid;
    gap: var(--space-3);
    margin: 0;
    padding: var(--space-4);
    border: 1px solid var(--border-strong);
    border-radius: var(--radius-card);
  }
  legend {
    padding: 0 var(--space-2);
    font-weight: 600;
  }
  label {
    display: flex;
    align-items: flex-start;
    gap: var(--space-3);
  }
  input {
    flex: none;
    margin: 0.2rem 0 0;
  }
  .buttons {
    justify-content: flex-end;
  }
</style>
