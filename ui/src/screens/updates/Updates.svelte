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

  /** Newest release, its installation, and the versions of the other operators. */
  const app = useApp();
  const { node } = app;
  const decision = new Query(app.backend, "update");
  const updates = $derived(node.view?.node.updates ?? null);
  const kind = $derived(updates?.state.kind ?? "unavailable");
  const byItself = $derived(updates?.release?.installation.kind === "by_itself");
  const isUnsigned = $derived(updates?.release?.page !== undefined);
  /** Nodes of earlier versions report neither of the two. */
  const signedBy = $derived(updates?.signed_by ?? null);
  const previews = $derived(updates?.previews ?? null);
  /** Whether the node can start the update. */
  const hasRelease = $derived((updates?.release ?? null) !== null);
  const open = $derived(kind === "installed" || (byItself && (kind === "available" || kind === "skipped")));

  function choose(choice: UpdateChoice): void {
    void decision.ask({ choice });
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
        {@const installed = isInstalled(updates.state, updates.release.version)}
        {#if updates.release.page === undefined}
          <Release release={updates.release} {installed} />
        {:else}
          {#if !installed}<p>{t("updates.unsigned")}</p>{/if}
          <WebLink url={updates.release.page} label={t("updates.releasePage")} />
        {/if}
      {/if}
      <div class="buttons">
        {#if open}
          <Button
            kind="first"
            disabled={decision.busy}
            onclick={() => {
              choose("at_good_time");
            }}
          >
            {kind === "installed" ? t("updates.restartLater") : t("updates.atGoodTime")}
          </Button>
        {/if}
        {#if open || kind === "waiting"}
          <Button
            disabled={decision.busy}
            onclick={() => {
              choose("now");
            }}
          >
            {kind === "installed" || kind === "waiting" ? t("updates.restartNow") : t("updates.now")}
          </Button>
        {/if}
        {#if (kind === "available" && (byItself || isUnsigned)) || updates.undone !== null}
          <Button
            kind="quiet"
            disabled={decision.busy}
            onclick={() => {
              choose("skip");
            }}
          >
            {t("updates.skip")}
          </Button>
        {/if}
        {#if kind === "waiting" || kind === "fetching"}
          <Button
            kind="quiet"
            disabled={decision.busy}
            onclick={() => {
              choose("cancel");
            }}
          >
            {t("updates.cancel")}
          </Button>
        {/if}
        {#if kind === "current" || kind === "available" || kind === "skipped"}
          <Button
            small
            disabled={decision.busy || updates.checking}
            onclick={() => {
              choose("check");
            }}
          >
            {t("updates.check")}
          </Button>
        {/if}
      </div>
      <ErrorCard error={decision.error} />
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
        {#if kind !== "unavailable"}<SearchSwitch hasPreviews={previews !== null} />{/if}
      </Disclosure>
    {/if}
  </div>
</Card>
