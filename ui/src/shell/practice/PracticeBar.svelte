<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import DemoOperators from "./DemoOperators.svelte";
  import RehearsalOffer from "./RehearsalOffer.svelte";
  import ThingsToTry from "./ThingsToTry.svelte";

  /** Marks every screen of a practice, and plays the outside world. */
  const app = useApp();
  let open = $state<"things" | "leave" | null>(null);

  function leave(): void {
    void app.backend.app?.leavePractice(app.dialog === "leave");
  }

  function askToLeave(): void {
    // Nothing in the demo is the person's work.
    if (app.demo) leave();
    else open = "leave";
  }

  function close(): void {
    open = null;
    app.dialog = null;
  }
</script>

<section aria-label={t("demo.title")}>
  <strong>{t("demo.title")}</strong>
  <div class="offer" aria-live="polite">
    {#if app.demo}<DemoOperators />{:else}<RehearsalOffer onthings={() => (open = "things")} />{/if}
  </div>
  <button type="button" onclick={askToLeave}>{t("demo.leave")}</button>
</section>
{#if open === "leave" || app.dialog === "leave"}
  <Dialog title={t("demo.leaveTitle")} onclose={close}>
    <div class="stack">
      {#if app.dialog === "leave"}<p><strong>{t("demo.leaveForReal")}</strong></p>{/if}
      <p>{t("demo.leaveText")}</p>
      <div class="buttons">
        <Button onclick={close}>{t("demo.stay")}</Button>
        <Button kind="first" onclick={leave}>{t("demo.leaveNow")}</Button>
      </div>
    </div>
  </Dialog>
{:else if open === "things"}
  <ThingsToTry onclose={close} />
{/if}

<style>
  section,
  .offer {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 2px var(--space-3);
  }
  section {
    min-height: 2.25rem;
    padding: 2px var(--space-6);
    background: var(--info);
    color: var(--on-info);
    font-size: var(--size-1);
  }
  strong {
    letter-spacing: 0.08em;
    text-transform: uppercase;
  }
  .offer {
    flex: 1 1 12rem;
  }
  button {
    padding: 0;
    border: 0;
    background: none;
    color: inherit;
    text-decoration: underline;
  }
  section[aria-label] :global(button) {
    min-height: 1.75rem;
    outline-color: var(--on-info);
  }
  section .offer :global(button[aria-disabled="false"]:not(:hover)) {
    background: var(--surface);
  }
  section .offer :global(button[aria-disabled="true"]) {
    color: inherit;
  }
</style>
