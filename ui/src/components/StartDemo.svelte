<script lang="ts">
  import type { UiError } from "$api";

  import { asUiError } from "../backend/errors";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import Button from "./Button.svelte";
  import ErrorCard from "./ErrorCard.svelte";

  /** Button that starts the demo. */
  const app = useApp();
  const id = $props.id();
  let starting = $state(false);
  let error = $state.raw<UiError | null>(null);

  async function start(): Promise<void> {
    starting = true;
    error = null;
    try {
      await app.startDemo();
    } catch (thrown) {
      error = asUiError(thrown);
    } finally {
      starting = false;
    }
  }
</script>

<div>
  <Button
    disabled={starting || app.backend.app === null}
    describedby={id}
    onclick={() => {
      void start();
    }}
  >
    {t("demo.open")}
  </Button>
  <p {id} class="small muted" role="status">
    {app.backend.app === null ? t("demo.noApp") : starting ? t("demo.starting") : t("demo.about")}
  </p>
  <ErrorCard {error} />
</div>

<style>
  div {
    display: grid;
    align-content: start;
    justify-items: var(--demo-align, start);
    gap: var(--space-2);
  }
</style>
