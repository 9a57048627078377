<script lang="ts">
  import type { UiError } from "$api";

  import type { AppShell, Service } from "../../backend/backend";
  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import ServiceStep from "../server/ServiceStep.svelte";
  import ComputerProblems from "./ComputerProblems.svelte";
  import Continue from "./Continue.svelte";
  import Later from "./Later.svelte";
  import { screenAfter } from "./path";
  import Question from "./Question.svelte";

  /**
   * The setup step that makes the node start automatically. It suggests the system service, which starts the node at
   * boot. Otherwise, the node starts when the user signs in.
   */
  const app = useApp();
  const shell = app.backend.app;
  const recheck = new Query(app.backend, "checks");
  let service = $state<Service | null>(null);
  let error = $state.raw<UiError | null>(null);
  let busy = $state(false);
  // With `null`, this only reads the service's state.
  shell?.alwaysOn(null).then(
    (found) => (service = found),
    (thrown: unknown) => (error = asUiError(thrown)),
  );

  async function enableAutostart(desktop: AppShell, atBoot: boolean): Promise<void> {
    // Choose the next screen now. The service replaces the running node, and the new one's first status has no steps.
    const next = screenAfter("boot", app);
    busy = true;
    error = null;
    try {
      // Do this first, so that it still applies if the administrator declines the service. It also restores the tray
      // icon.
      await desktop.startsAtLogin(true);
      if (atBoot) await desktop.alwaysOn(true);
      void recheck.ask({});
      app.router.go(next);
    } catch (thrown) {
      error = asUiError(thrown);
    } finally {
      busy = false;
    }
  }
</script>

<Question title={t("setup.boot")} sentence={t("setup.bootText")}>
  {#if shell === null}
    <p>{t("running.noApp")}</p>
    <div class="buttons"><Later step="boot" /></div>
  {:else if service === "on"}
    <p class="lead">{t("setup.bootOn")}</p>
    <div><Continue step="boot" /></div>
  {:else if app.server.isUsed}
    <ServiceStep onfound={(found) => (service = found)} />
    <div class="buttons"><Later step="boot" /></div>
  {:else}
    {const hasService = $derived(service !== "missing")}
    <p class="muted">{hasService ? t("setup.bootAsks") : t("running.sessionText")}</p>
    <ErrorCard {error} />
    <div class="buttons">
      <Button kind="first" disabled={busy || service === null} onclick={() => void enableAutostart(shell, hasService)}>
        {hasService ? t("setup.atBoot") : t("setup.atSignIn")}
      </Button>
      {#if hasService}
        <Button kind="quiet" disabled={busy} onclick={() => void enableAutostart(shell, false)}>
          {t("setup.atSignIn")}
        </Button>
      {/if}
      <Later step="boot" />
    </div>
  {/if}
  <ComputerProblems />
</Question>
