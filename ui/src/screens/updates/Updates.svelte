<script lang="ts">
  import type { UpdateChoice } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { ago } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { isInstalled, updateSentence } from "../../model/updates";
  import OperatorVersions from "./OperatorVersions.svelte";
  import Release from "./Release.svelte";
  import SearchSwitch from "./SearchSwitch.svelte";

  /** The updates card: the newest release, buttons to install or skip it, and the other operators' versions. */
  const app = useApp();
  const { node } = app;
  const updateQuery = new Query(app.backend, "update");
  const updates = $derived(node.view?.node.updates ?? null);
  const updateState = $derived(updates?.state.kind ?? "unavailable");
  const installsAutomatically = $derived(updates?.release?.installation.kind === "by_itself");
  /** Only an unsigned release has a `page`. The user has to download it from there. */
  const isUnsigned = $derived(updates?.release?.page !== undefined);
  // Older nodes don't report these two.
  const signedBy = $derived(updates?.signed_by ?? null);
  const previews = $derived(updates?.previews ?? null);
  const hasRelease = $derived((updates?.release ?? null) !== null);
  /** Whether the node can start the update, or restart into one that's already installed. */
  const canUpdate = $derived(
    updateState === "installed" ||
      (installsAutomatically && (updateState === "available" || updateState === "skipped")),
  );

  function choose(choice: UpdateChoice): void {
    void updateQuery.ask({ choice });
  }
</script>

<Card title={t("about.update")}>
  <div class="stack">
    {#if updates === null}
      <p>{t("updates.noNode")}</p>
    {:else}
      <p role="status" class="lead">{updateSentence(updates.state, updates.release?.version ?? "", node.nowMs)}</p>
      {#if (updates.turn ?? null) !== null}<p>{updates.turn}</p>{/if}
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
            disabled={updateQuery.busy}
            onclick={() => {
              choose("at_good_time");
            }}
          >
            {updateState === "installed" ? t("updates.restartLater") : t("updates.atGoodTime")}
          </Button>
        {/if}
        {#if canUpdate || updateState === "waiting"}
          <Button
            disabled={updateQuery.busy}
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
            disabled={updateQuery.busy}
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
            disabled={updateQuery.busy}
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
            disabled={updateQuery.busy || updates.checking}
            onclick={() => {
              choose("check");
            }}
          >
            {t("updates.check")}
          </Button>
        {/if}
      </div>
      <ErrorCard error={updateQuery.error} />
      {#if updates.checked_ms !== null}
        <p class="muted">{t("updates.checked", { ago: ago(updates.checked_ms, node.minuteMs) })}</p>
      {/if}
      <Disclosure title={t("updates.more")} open={hasRelease}>
        {#if signedBy !== null}
          <Facts
            facts={[
              {
                term: t("updates.channel"),
                value: previews === true ? t("updates.channelPreviews") : t("updates.channelStable"),
              },
              { term: t("updates.signedBy"), value: signedBy, mono: true },
            ]}
          />
        {/if}
        {#if updates.operators.length > 0}<OperatorVersions operators={updates.operators} />{/if}
        {#if updateState !== "unavailable"}<SearchSwitch hasPreviews={previews !== null} />{/if}
      </Disclosure>
    {/if}
  </div>
</Card>
