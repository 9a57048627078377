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

  /** The default is the system's service. Without one, the node starts at sign-in. */
  const app = useApp();
  const shell = app.backend.app;
  const checks = new Query(app.backend, "checks");
  let service = $state<Service | null>(null);
  let error = $state.raw<UiError | null>(null);
  let busy = $state(false);
  shell?.alwaysOn(null).then(
    (found) => (service = found),
    (thrown: unknown) => (error = asUiError(thrown)),
  );

  async function turnOn(desktop: AppShell, atBoot: boolean): Promise<void> {
    // The service replaces the node, whose first view has no steps.
    const next = screenAfter("boot", app);
    busy = true;
    error = null;
    try {
      // First, so that it holds if the administrator refuses. It also brings back the tray.
      await desktop.startsAtLogin(true);
      if (atBoot) await desktop.alwaysOn(true);
      void checks.ask({});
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
    {@const hasService = service !== "missing"}
    <p class="muted">{hasService ? t("setup.bootAsks") : t("running.sessionText")}</p>
    <ErrorCard {error} />
    <div class="buttons">
      <Button kind="first" disabled={busy || service === null} onclick={() => void turnOn(shell, hasService)}>
        {hasService ? t("setup.atBoot") : t("setup.atSignIn")}
      </Button>
      {#if hasService}
        <Button kind="quiet" disabled={busy} onclick={() => void turnOn(shell, false)}>{t("setup.atSignIn")}</Button>
      {/if}
      <Later step="boot" />
    </div>
  {/if}
  <ComputerProblems />
</Question>
