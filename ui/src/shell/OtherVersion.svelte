<script lang="ts">
  // Replaces the screens while the app and the node have different API versions. Only stopping, restarting and updating
  // work then.

  import Button from "../components/Button.svelte";
  import Card from "../components/Card.svelte";
  import Head from "../components/Head.svelte";
  import RawDetails from "../components/RawDetails.svelte";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import UpdateNode from "../screens/updates/UpdateNode.svelte";

  let { older }: { older: "app" | "node" } = $props();
  const app = useApp();
  const { node, nodes, place, server } = app;
  const shell = app.backend.app;
  const details = $derived(node.lost?.details ?? null);
  /** The node on this computer, if a server is shown. Its updates include the app. */
  const localNode = $derived(server.isUsed ? nodes.on(null) : undefined);
</script>

{#snippet restartApp(kind: "first" | "quiet")}
  {#if shell !== null}<Button {kind} onclick={() => void shell.restart()}>{t("updates.restartApp")}</Button>{/if}
{/snippet}

<Head answers title={t("otherVersion.title")} sentence={t(`otherVersion.${older}`)} more={t("otherVersion.effect")} />
<div class="stack gap-4">
  {#if older === "node"}
    <Card title={t("otherVersion.updateNode")}>
      <div class="stack">
        <p>{t("otherVersion.restartNode")}</p>
        <div class="buttons">
          <Button kind="first" onclick={() => (app.dialog = "restart")}>{t("otherVersion.restart")}</Button>
          <Button kind="quiet" onclick={() => (app.dialog = "stop")}>{t("stop.open")}</Button>
        </div>
        <UpdateNode />
        {#if !server.isUsed && shell !== null}
          <p class="muted">{t("otherVersion.rolledBack")} {@render restartApp("quiet")}</p>
        {/if}
      </div>
    </Card>
  {:else}
    <Card title={t("otherVersion.updateApp")}>
      <div class="stack">
        <p>{t("otherVersion.restartApp")}</p>
        <div class="buttons">
          {@render restartApp("first")}
          {#if localNode !== undefined}
            {const { id } = $derived(localNode)}
            <Button onclick={() => void nodes.show(id, { name: "settings", tab: "general" })}>
              {t("otherVersion.localUpdates")}
            </Button>
          {/if}
          <Button kind="quiet" onclick={() => (app.dialog = "restart")}>{t("otherVersion.restart")}</Button>
          <Button kind="quiet" onclick={() => (app.dialog = "stop")}>{t("stop.open")}</Button>
        </div>
      </div>
    </Card>
  {/if}
  <Card title={t("otherVersion.urgent")}>
    <div class="stack">
      <p>{t("otherVersion.ownCommand")}</p>
      <p><code>hearth validator exit</code><br /><code>hearth backup create FILE</code></p>
    </div>
  </Card>
  {#if place.isFirstConnection}
    <div class="buttons"><Button kind="quiet" onclick={() => void place.backOut()}>{t("setup.back")}</Button></div>
  {/if}
  {#if details !== null}<RawDetails text={details} />{/if}
</div>
