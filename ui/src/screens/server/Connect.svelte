<script lang="ts">
  import type { UiError } from "$api";
  import { tick, untrack } from "svelte";

  import type { Service, StopReason } from "../../backend/backend";
  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import TextField from "../../components/TextField.svelte";
  import { focusScreen } from "../../lib/focus";
  import { t, type MessageKey } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { keepDraft } from "../../model/draft.svelte";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";
  import Question from "../setup/Question.svelte";
  import Command from "./Command.svelte";
  import ConnectStep from "./ConnectStep.svelte";
  import InstallSteps from "./InstallSteps.svelte";
  import LinkState from "./LinkState.svelte";

  // The step numbers.
  const SIGN_IN = 1;
  const INSTALL = 2;
  const SERVICE = 3;
  const DONE = 4;

  /**
   * Walks the user through the first connection to a server: sign in, install Hearth, and start its service. After the
   * second step, the app reloads this page to switch to the server's node.
   */
  let { isNew }: { /** Whether the server isn't in the list yet. */ isNew: boolean } = $props();
  const app = useApp();
  const { backend, node, nodes, place, server } = app;
  const login = $derived(isNew ? app.newServer : server);
  let typed = $state("");
  keepDraft(
    app,
    "server",
    () => ({ typed }),
    (draft) => ({ typed } = draft),
  );
  // The draft outlasts a connection that worked, but that server is no suggestion for the next one.
  const draftedName = untrack(() => typed.trim());
  const isDraftSaved = $derived(nodes.servers.some(({ name }) => name === draftedName));
  $effect(() => {
    if (isDraftSaved) typed = "";
  });
  let service = $state<Service | null>(null);
  /** Why the app must not start the node automatically, if there is such a reason. */
  let stopReason = $state<StopReason | null>(null);
  let serviceError = $state.raw<UiError | null>(null);
  let isWorking = $state(false);
  /**
   * Whether the current sign-in only checks whether Hearth is installed by now. If so, the first step stays checked.
   */
  let isRechecking = $state(false);

  const problem = $derived(login.phase?.kind === "failed" ? login.phase.problem.kind : null);
  const isSigningIn = $derived(isNew && login.phase !== null && problem === null);
  const destination = $derived(isNew ? typed.trim() : (server.name ?? ""));
  const currentStep = $derived.by(() => {
    const isConnectedToServer = !isNew && !server.isAway;
    if (isConnectedToServer) return node.connected ? DONE : SERVICE;

    // A newly opened page doesn't know which server an earlier attempt was for.
    if (destination === "") return SIGN_IN;
    if (isRechecking && isSigningIn) return INSTALL;

    const needsInstall = problem === "no_hearth" || problem === "old_hearth" || problem === "old_app";
    return needsInstall ? INSTALL : SIGN_IN;
  });

  const mainAction = $derived.by((): { label: MessageKey; run: () => void } => {
    if (currentStep === DONE) return { label: "server.continue", run: finish };
    if (currentStep === SERVICE && service === "on")
      return { label: "notConnected.start", run: () => void startNode() };
    if (currentStep === SERVICE) return { label: "server.checkAgain", run: () => void checkService() };
    return { label: currentStep === INSTALL ? "server.checkAgain" : "server.begin", run: () => void signIn() };
  });

  $effect(() => {
    if (currentStep === SERVICE) void checkService();
  });
  $effect(() => {
    // Move the focus whenever the step changes, because the input field may have appeared or disappeared.
    void currentStep;
    void tick().then(focusScreen);
  });

  function signIn(): Promise<void> {
    isRechecking = currentStep === INSTALL;
    return isNew ? place.connect(destination) : login.order({ action: "sign_in" });
  }

  async function checkService(): Promise<void> {
    await runWhileBusy(async () => {
      stopReason = (await backend.app?.stopReason()) ?? null;
      // With `null`, this only reads the service's state.
      service = (await backend.app?.alwaysOn(null)) ?? null;
    });
  }

  async function startNode(): Promise<void> {
    await runWhileBusy(async () => {
      await backend.app?.startNode();
    });
  }

  async function runWhileBusy(task: () => Promise<void>): Promise<void> {
    isWorking = true;
    serviceError = null;
    try {
      await task();
    } catch (thrown) {
      serviceError = asUiError(thrown);
    } finally {
      isWorking = false;
    }
  }

  function finish(): void {
    place.finish();
  }

  function back(): void {
    if (!isNew) {
      void place.backOut();
    } else if (currentStep === INSTALL && !isSigningIn) {
      login.forgetAttempt();
    } else {
      if (isSigningIn) void login.order({ action: "sign_out" });
      place.cancel();
    }
  }
</script>

<Question
  title={t(isNew && nodes.servers.length > 0 ? "server.addTitle" : "server.connectTitle")}
  sentence={t(place.returnsToInvitation ? "server.keepsInvitation" : "server.about")}
>
  <Form>
    <ol aria-label={t("server.steps")}>
      <ConnectStep
        number={SIGN_IN}
        current={currentStep}
        title={t("server.login")}
        doneTitle={t("server.signedIn", { name: destination })}
      >
        {#if !isNew}
          <p class="number">{destination}</p>
        {:else}
          <TextField mono required label={t("server.name")} hint={t("server.nameHint")} bind:value={typed} />
        {/if}
        {#if login.error === null && destination !== ""}<LinkState {login} />{/if}
      </ConnectStep>
      <ConnectStep number={INSTALL} current={currentStep} title={t("server.install")} doneTitle={t("server.installed")}>
        {#if problem !== "no_hearth"}<LinkState {login} />{/if}
        {#if problem !== "old_app"}<InstallSteps {destination} />{/if}
      </ConnectStep>
      <ConnectStep
        number={SERVICE}
        current={currentStep}
        title={t("server.startService")}
        doneTitle={t("server.running")}
      >
        {#if stopReason === "export"}<Notice tone="warning"><p>{t("stayStopped.export")}</p></Notice>{/if}
        {#if service === "on"}
          <p>{stopReason === null ? t("server.awaitsNode") : t("server.nodeStopped")}</p>
          <p><a href={href({ name: "logs", slot: null })}>{t("notConnected.log")}</a></p>
        {:else if service !== null}
          <p>{t(`server.service.${service}`)}</p>
          <Command name={service === "off" ? "enable" : "install"} />
          <p class="small muted">{t("server.noticesNode")}</p>
        {/if}
        <ErrorCard error={serviceError} />
      </ConnectStep>
    </ol>
    <p role="status">{currentStep === DONE ? t("server.ready") : ""}</p>
    <ErrorCard error={login.error} />
    <Footer>
      <Button submits kind="first" disabled={isSigningIn || isWorking || destination === ""} onclick={mainAction.run}>
        {t(mainAction.label)}
      </Button>
      <Back onclick={back} />
      {#if isSigningIn}
        <Button kind="quiet" onclick={() => void login.order({ action: "sign_out" })}>{t("server.cancel")}</Button>
      {/if}
    </Footer>
  </Form>
</Question>
