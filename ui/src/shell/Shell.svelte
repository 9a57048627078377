<script lang="ts">
  // The root component. It lays out the sidebar, the header, the current screen, dialogs and toasts. It also keeps the
  // shared models up to date, and handles app-wide keyboard and focus behavior.

  import { tick, untrack } from "svelte";

  import Toaster from "../components/Toaster.svelte";
  import { focusScreen } from "../lib/focus";
  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { alertTitle } from "../model/alerts";
  import { provideApp, type App } from "../model/app.svelte";
  import { followCommittee } from "../model/committee.svelte";
  import { followCustody } from "../model/custody.svelte";
  import { followNewCluster } from "../model/forming.svelte";
  import { setupOf } from "../model/setup";
  import { followValidators } from "../model/validators.svelte";
  import DisclosureProposal from "../screens/disclosure/DisclosureProposal.svelte";
  import AwakeQuestion from "../screens/node/AwakeQuestion.svelte";
  import Screen from "../screens/Screen.svelte";
  import ServerNotices from "../screens/server/ServerNotices.svelte";
  import { isFramed, waitsForServer } from "../screens/setup/frame";
  import Frame from "../screens/setup/Frame.svelte";
  import { shownStep } from "../screens/setup/path";
  import Header from "./Header.svelte";
  import NodeList from "./NodeList.svelte";
  import NotConnected from "./NotConnected.svelte";
  import OtherVersion from "./OtherVersion.svelte";
  import PageTabs from "./PageTabs.svelte";
  import Palette from "./Palette.svelte";
  import PracticeBar from "./practice/PracticeBar.svelte";
  import RestartDialog from "./RestartDialog.svelte";
  import SetupSidebar from "./SetupSidebar.svelte";
  import Sidebar from "./Sidebar.svelte";
  import StopDialog from "./StopDialog.svelte";

  let { app }: { app: App } = $props();
  // The app is the same for the lifetime of the window.
  // svelte-ignore state_referenced_locally
  const shared = provideApp(app);
  const { node, preferences, router, toasts } = shared;

  $effect(() => app.follow());
  followNewCluster(shared);
  followCommittee(shared);
  followValidators(shared);
  followCustody(shared);

  // While the first connection to a server is unfinished, redirect Home and the setup to the connection page.
  $effect(() => {
    if (!waitsForServer(shared)) return;
    untrack(() => {
      shared.place.resumeConnection();
    });
  });

  $effect(() => {
    document.title = t("app.title", { sentence: node.health.sentence });
  });
  // The style sheets depend on these attributes of the root element.
  $effect(() => {
    const { dataset } = document.documentElement;
    dataset["theme"] = preferences.theme;
    dataset["motion"] = preferences.motion;
    dataset["network"] = app.practice !== null || node.view?.network?.test === true ? "test" : "main";
  });

  const criticalAlerts = $derived(
    (node.view?.alerts ?? []).filter((alert) => alert.severity === "critical" && alert.recovering_since_ms === null),
  );
  const isNodeUnreachable = $derived(!node.opening && node.stale);
  /** The older side, if a difference in versions replaces the screen. A saved server's own page needs no node. */
  const olderSide = $derived.by(() => {
    const managesServer = router.route.name === "server" && !shared.place.isFirstConnection;
    return managesServer || app.server.isAway ? null : node.olderSide;
  });
  const setup = $derived(setupOf(node.view));
  const step = $derived(shownStep(shared));
  const hasSteps = $derived(setup !== null && step !== null);
  /** Whether the screen is a setup step, which is shown next to the ring of seats. */
  const framed = $derived(isFramed(shared));

  let main = $state<HTMLElement>();

  // When this key changes, the focus moves to the new screen. Each setup step and each SSV page counts as a screen of
  // its own, so for those routes the key is the whole URL.
  const screenKey = $derived.by(() => {
    const { route } = router;
    return ["start", "setup", "hire", "fees"].includes(route.name) ? href(route) : route.name;
  });
  let previousScreenKey: string | null = null;

  $effect(() => {
    const changed = previousScreenKey !== null && previousScreenKey !== screenKey;
    previousScreenKey = screenKey;
    if (!changed) return;
    lastClickedButton = null;
    void tick().then(focusScreen);
  });

  function onkeydown(event: KeyboardEvent): void {
    if (!(event.ctrlKey || event.metaKey)) return;
    const key = event.key.toLowerCase();
    if (key === "k" && !event.shiftKey) {
      event.preventDefault();
      app.dialog = app.dialog === "palette" ? null : "palette";
    } else if (key === "t" && event.shiftKey) {
      event.preventDefault();
      preferences.technical = !preferences.technical;
      toasts.show(preferences.technical ? t("technical.on") : t("technical.off"));
    }
  }

  /** Drops the repeats of a held Enter key, which would answer the next question or confirm a changed transaction. */
  function onkeydowncapture(event: KeyboardEvent): void {
    if (event.key === "Enter" && event.repeat) event.preventDefault();
  }

  /** The button that was clicked last. This is reset when the button changes, because it may then do something else. */
  let lastClickedButton: Element | null = null;
  const buttonObserver = new MutationObserver(() => {
    lastClickedButton = null;
  });

  /**
   * Ignores the second click of a double click, unless it hits the same, unchanged button. The first click may have put
   * another control under the pointer, or changed what the button does, as with "Next" on the following page.
   *
   * `event.detail` is the click count. It's 0 for clicks from the keyboard or a screen reader, so those always pass.
   */
  function onclickcapture(event: MouseEvent): void {
    const button = event.target instanceof Element ? event.target.closest("button") : null;
    if (event.detail > 1 && (button === null || button !== lastClickedButton)) {
      event.preventDefault();
      event.stopPropagation();
      return;
    }

    buttonObserver.disconnect();
    lastClickedButton = button;
    if (button !== null)
      buttonObserver.observe(button, { attributes: true, characterData: true, childList: true, subtree: true });
  }
</script>

<svelte:window {onkeydown} {onkeydowncapture} {onclickcapture} />

<a
  class="skip"
  href="#main"
  onclick={(event) => {
    event.preventDefault();
    main?.focus();
  }}
>
  {t("skip")}
</a>
<div class="shell">
  <div class="side">
    {#if setup !== null && step !== null}<SetupSidebar {setup} current={step} />{:else if node.hasClusters}<Sidebar
      />{/if}
    {#if app.nodes.areSeveral}<NodeList />{/if}
  </div>
  <div class="page">
    <div>
      {#if app.practice !== null}<PracticeBar />{/if}
      <Header />
    </div>
    <main
      class={{ indented: framed && !hasSteps && !node.hasClusters && !app.nodes.areSeveral }}
      bind:this={main}
      id="main"
      tabindex="-1"
    >
      <ServerNotices />
      {#if olderSide !== null}
        <OtherVersion older={olderSide} />
      {:else}
        {#if isNodeUnreachable && !app.server.isAway && router.route.name !== "server"}<NotConnected />{/if}
        <PageTabs />
        {#if framed}<Frame><Screen /></Frame>{:else}<Screen />{/if}
      {/if}
    </main>
  </div>
</div>
<div class="aside" aria-live="polite">{node.opening ? "" : node.health.sentence}</div>
<div class="aside" aria-live="assertive">
  {node.stale ? "" : criticalAlerts.map((alert) => alertTitle(alert, node.view?.clusters ?? [])).join(". ")}
</div>
<Toaster
  toasts={toasts.list}
  ondismiss={(id) => {
    toasts.dismiss(id);
  }}
/>
{#if app.dialog === "palette"}
  <Palette />
{:else if app.dialog === "restart"}
  <RestartDialog />
{:else if app.dialog === "stop"}
  <StopDialog />
{:else if app.dialog === "awake"}
  <AwakeQuestion />
{:else if app.dialog === "disclosure"}
  <DisclosureProposal />
{/if}

<style>
  .skip {
    position: fixed;
    top: var(--space-2);
    left: var(--space-2);
    z-index: 30;
    padding: var(--space-2) var(--space-4);
    border-radius: var(--radius-input);
    background: var(--surface);
    transform: translateY(-200%);
  }
  .skip:focus {
    transform: none;
  }
  .shell {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    height: 100vh;
    overflow: hidden;
  }
  .side {
    display: flex;
    flex-direction: column;
    min-height: 0;
  }
  .side > :global(:first-child) {
    flex: 1;
  }
  .page {
    display: grid;
    grid-column: 2;
    grid-template-rows: auto minmax(0, 1fr);
    min-width: 0;
    height: 100vh;
  }
  main {
    position: relative;
    min-width: 0;
    padding: var(--space-5) var(--space-6);
    scroll-padding-bottom: 7rem;
    overflow: hidden auto;
  }
  /* Gives every setup step the same left edge, even before the sidebar lists the steps. */
  @media (min-width: 1000px) {
    .indented {
      padding-inline-start: calc(var(--sidebar) + var(--space-6));
    }
  }
  /* Pins the hidden live regions to the top. Below the shell, they would make the document scroll. */
  .aside {
    top: 0;
  }
  main:focus-visible {
    outline-offset: -4px;
  }
  @media (max-width: 599px) {
    main {
      padding: var(--space-4);
    }
  }
  @media (max-height: 420px) {
    .shell,
    .page {
      height: auto;
      min-height: 100vh;
      overflow: visible;
    }
    .side {
      position: sticky;
      top: 0;
      height: 100vh;
    }
  }
</style>
