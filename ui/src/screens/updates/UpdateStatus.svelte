<script lang="ts">
  import type { UpdateChoice, UpdatesView } from "$api";

  import Button from "../../components/Button.svelte";
  import Notice from "../../components/Notice.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { isInstalled, updateSentence } from "../../model/updates";
  import Release from "./Release.svelte";

  /** The state of an update and the newest release, with buttons to install or skip it. */
  let { updates, busy, choose }: { updates: UpdatesView; busy: boolean; choose: (choice: UpdateChoice) => void } =
    $props();
  const { node } = useApp();
  const updateState = $derived(updates.state.kind);
  const installsAutomatically = $derived(updates.release?.installation.kind === "by_itself");
  /** Only an unsigned release has a `page`. The user has to download it from there. */
  const isUnsigned = $derived(updates.release?.page !== undefined);
  /** Whether the node can start the update, or restart into one that's already installed. */
  const canUpdate = $derived(
    updateState === "installed" ||
      (installsAutomatically && (updateState === "available" || updateState === "skipped")),
  );
</script>

<p role="status" class="lead">{updateSentence(updates.state, updates.release?.version ?? "", node.nowMs)}</p>
{#if updates.turn !== null}<p>{updates.turn}</p>{/if}
{#if updates.problem !== null}<Notice tone="warning" announced={false}><p>{updates.problem}</p></Notice>{/if}
{#if updates.release !== null}
  {const installed = $derived(isInstalled(updates.state, updates.release.version))}
  {#if updates.release.page === undefined}
    <Release release={updates.release} {installed} />
  {:else}
    {#if !installed}<p>{t("updates.unsigned")}</p>{/if}
    <WebLink url={updates.release.page} label={t("updates.releasePage")} />
  {/if}
{/if}
<div class="buttons">
  {#if canUpdate}
    <Button
      kind="first"
      disabled={busy}
      onclick={() => {
        choose("at_good_time");
      }}
    >
      {updateState === "installed" ? t("updates.restartLater") : t("updates.atGoodTime")}
    </Button>
  {/if}
  {#if canUpdate || updateState === "waiting"}
    <Button
      disabled={busy}
      onclick={() => {
        choose("now");
      }}
    >
      {updateState === "installed" || updateState === "waiting" ? t("updates.restartNow") : t("updates.now")}
    </Button>
  {/if}
  {#if (updateState === "available" && (installsAutomatically || isUnsigned)) || updates.undone !== null}
    <Button
      kind="quiet"
      disabled={busy}
      onclick={() => {
        choose("skip");
      }}
    >
      {t("updates.skip")}
    </Button>
  {/if}
  {#if updateState === "waiting" || updateState === "fetching"}
    <Button
      kind="quiet"
      disabled={busy}
      onclick={() => {
        choose("cancel");
      }}
    >
      {t("updates.cancel")}
    </Button>
  {/if}
  {#if updateState === "current" || updateState === "available" || updateState === "skipped"}
    <Button
      small
      disabled={busy || updates.checking}
      onclick={() => {
        choose("check");
      }}
    >
      {t("updates.check")}
    </Button>
  {/if}
</div>
