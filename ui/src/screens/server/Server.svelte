<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { isStillInSetup } from "../../model/setup";
  import Command from "./Command.svelte";
  import Connect from "./Connect.svelte";
  import LinkState from "./LinkState.svelte";
  import OtherNodes from "./OtherNodes.svelte";
  import ServiceStep from "./ServiceStep.svelte";

  /**
   * The screen that connects to a server, or shows the state of the existing connection. Only the screens in this
   * directory know that it uses SSH.
   */
  const { node, place, server } = useApp();
</script>

{#if server.shell === null}
  <Head title={t("server.connect")} sentence={t("server.needsApp")} />
{:else if server.name === null || place.addsServer}
  <Connect isNew />
{:else if place.isFirstConnection}
  <Connect isNew={false} />
{:else}
  <Head title={t("server.title")} sentence={t("server.independent")} />
  <div class="stack gap-4">
    <Card title={server.name}>
      <div class="stack">
        <LinkState login={server} />
        {#if server.phase?.kind === "failed"}
          {const { kind } = $derived(server.phase.problem)}
          {const needsLogin = $derived(kind === "signed_out" || kind === "not_approved" || kind === "refused")}
          {#if kind === "no_hearth" || kind === "old_hearth"}<Command name="install" />{/if}
          <div>
            <Button onclick={() => void server.order({ action: "sign_in" })}>
              {needsLogin ? t("server.signIn") : t("server.checkAgain")}
            </Button>
          </div>
        {/if}
        {#if !server.isAway}
          <ServiceStep />
        {:else if node.hasClusters && !isStillInSetup(node.view)}
          <p>{t("server.othersSign")}</p>
          <OtherNodes />
        {/if}
        <p>{t("server.alerts")} <a href={href({ name: "settings", tab: "alerts" })}>{t("server.setUpAlerts")}</a></p>
      </div>
    </Card>
    <p class="muted">{t("server.leaveText", { name: server.name })}</p>
    <div>
      <Button onclick={() => void server.order({ action: "leave" })}>{t("server.leave", { name: server.name })}</Button>
    </div>
    <ErrorCard error={server.error} />
  </div>
{/if}
