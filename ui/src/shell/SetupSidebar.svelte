<script lang="ts">
  import type { SetupStepKind, SetupView } from "$api";

  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import StepList from "../screens/setup/StepList.svelte";

  /** Replaces the sidebar during the guided setup, and lists the setup's steps. */
  let { setup, current }: { setup: SetupView; current: SetupStepKind } = $props();
</script>

<nav aria-label={t("setup.title")}>
  <div class="brand" aria-hidden="true">{t("app.name")}</div>
  <StepList {setup} {current} />
  <a class="small" href={href({ name: "home" })}>{t("setup.leave")}</a>
</nav>

<style>
  nav {
    display: flex;
    flex-direction: column;
    gap: var(--space-3);
    width: var(--sidebar);
    padding: var(--space-4) var(--space-2) var(--space-4) var(--space-5);
    border-inline-end: 1px solid var(--border);
    overflow: hidden auto;
  }
  .brand {
    font-family: var(--font-head);
    font-size: var(--size-4);
  }
  a {
    min-height: 1.5rem;
    margin-top: auto;
  }
  /* A narrow window has no room for the list, which is also available on Home. */
  @media (max-width: 699px) {
    nav {
      display: none;
    }
  }
</style>
