<script lang="ts">
  import Button from "../components/Button.svelte";
  import Card from "../components/Card.svelte";
  import Facts from "../components/Facts.svelte";
  import Folds from "../components/Folds.svelte";
  import Head from "../components/Head.svelte";
  import { API_VERSION } from "$api";
  import type { AppInfo } from "../backend/backend";
  import { ago, when } from "../lib/format";
  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { modeWord } from "../model/words";
  import Appearance from "./Appearance.svelte";
  import ManualLink from "./ManualLink.svelte";
  import Updates from "./updates/Updates.svelte";

  /** The General tab of Settings: updates, appearance, and the versions of the app and the node. */
  const app = useApp();
  const { node } = app;
  /** The desktop app's native functions. `null` in a plain browser. */
  const shell = app.backend.app;
  let info = $state.raw<AppInfo | null>(null);
  void shell?.info().then(
    (found) => (info = found),
    () => (info = null),
  );

  const appVersion = $derived(info?.version ?? __APP_VERSION__);
  const nodeInfo = $derived(node.view?.node ?? null);

  /** Says whether the app and the node are the same version. */
  const versionSentence = $derived.by(() => {
    if (nodeInfo === null) return t("about.noNode");
    if (nodeInfo.version === appVersion) return t("about.same");
    if (!app.server.isUsed) return t("about.differ");
    return appVersion.localeCompare(nodeInfo.version, "en", { numeric: true }) < 0
      ? t("server.olderApp")
      : t("server.olderNode");
  });
  const facts = $derived([
    { term: t("about.app"), value: appVersion, mono: true },
    { term: t("about.node"), value: nodeInfo?.version ?? t("unknown"), mono: true },
    ...(nodeInfo === null
      ? []
      : [
          { term: t("about.mode"), value: modeWord(nodeInfo.mode) },
          {
            term: t("about.started"),
            value: `${when(nodeInfo.started_ms, node.nowMs)} (${ago(nodeInfo.started_ms, node.nowMs)})`,
          },
        ]),
    ...(info !== null && info.log !== null ? [{ term: t("about.log"), value: info.log, mono: true }] : []),
    ...(app.preferences.technical ? [{ term: t("about.protocol"), value: String(API_VERSION), mono: true }] : []),
  ]);
</script>

<Head title={t("settings.tab.general")} more={versionSentence} />
<div class="stack gap-4">
  <Updates />
  <Appearance />
  <Folds>
    <Card title={t("nav.about")} value={appVersion} opens={nodeInfo !== null && nodeInfo.version !== appVersion}>
      <Facts {facts} />
      {#if nodeInfo !== null && nodeInfo.version !== appVersion && !app.server.isUsed}
        <div class="buttons">
          {#if shell !== null}<Button small onclick={() => void shell.restart()}>{t("updates.restartApp")}</Button>{/if}
          <Button small onclick={() => (app.dialog = "restart")}>{t("restart.title")}</Button>
        </div>
      {/if}
    </Card>
  </Folds>
  <p class="muted">{t("about.privacyText")}</p>
  <p>
    <a href={href({ name: "report" })}>{t("report.open")}</a> ·
    <a href={href({ name: "glossary" })}>{t("glossary.all")}</a>
    {#if shell !== null}· <ManualLink page="index" label={t("about.manual")} />{/if}
  </p>
</div>
