<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import LinkState from "./LinkState.svelte";
  import ServiceStep from "./ServiceStep.svelte";

  /** The connection to a server. Only the screens of this folder know that it uses SSH. */
  const { server } = useApp();
  let destination = $state("");
  const hasFailed = $derived(server.phase?.kind === "failed");
  const busy = $derived(server.phase !== null && !hasFailed);
</script>

{#if server.shell === null}
  <Head title={t("server.connect")} sentence={t("server.needsApp")} />
{:else if server.name === null}
  <Head title={t("server.connect")} sentence={t("server.about")} />
  <Card title={t("server.login")}>
    <Form>
      <TextField mono required label={t("server.name")} hint={t("server.nameHint")} bind:value={destination} />
      {#if server.error === null}<LinkState />{/if}
      <ErrorCard error={server.error} />
      <div class="buttons">
        <Button
          submits
          kind="first"
          disabled={busy}
          onclick={() => void server.order({ action: "connect", destination })}
        >
          {hasFailed ? t("server.checkAgain") : t("server.begin")}
        </Button>
        {#if busy}<Button kind="quiet" onclick={() => void server.order({ action: "sign_out" })}>
            {t("server.cancel")}
          </Button>{/if}
      </div>
    </Form>
  </Card>
{:else}
  <Head title={t("server.title")} sentence={t("server.independent")} />
  <div class="stack gap-4">
    <Card title={server.name}>
      <div class="stack">
        <LinkState />
        {#if !server.isAway}<ServiceStep />{/if}
        <p>{t("server.alerts")} <a href={href({ name: "settings", tab: "alerts" })}>{t("server.setUpAlerts")}</a></p>
      </div>
    </Card>
    <p class="muted">{t("server.leaveText")}</p>
    <div><Button onclick={() => void server.order({ action: "leave" })}>{t("server.leave")}</Button></div>
    <ErrorCard error={server.error} />
  </div>
{/if}
