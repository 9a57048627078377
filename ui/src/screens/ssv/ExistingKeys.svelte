<script lang="ts">
  import { SSV_PAGES } from "$api";

  import ConfirmForm from "../../components/ConfirmForm.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import type { SsvModel } from "../../model/ssv.svelte";
  import type { SsvPlan } from "./plan.svelte";

  /** Validators whose keystores the owner has. The node opens them, so that no key gets into the window. */
  let { plan, model, missingBefore }: { plan: SsvPlan; model: SsvModel; missingBefore: string | null } = $props();
  /** Whether the validators ran in SSV Network before. */
  const returns = $derived(plan.input.ran === "ssv");
  const missing = $derived(
    missingBefore ??
      (plan.input.keystores.trim() === ""
        ? t("ssv.needsKeystores")
        : plan.input.file.trim() === ""
          ? t("ssv.needsFile")
          : null),
  );

  function split(): void {
    const { keystores, history, file } = plan.input;
    const earlier = returns ? null : textIn(history);
    const keys = {
      keystores: keystores.trim(),
      password: plan.password,
      history: earlier,
      file: file.trim(),
      confirmed: true,
    };
    void model.start(plan.network, {
      kind: "split",
      registration: plan.terms,
      keys: returns ? { ...keys, ran_in_ssv_network: true } : keys,
    });
  }
</script>

<ConfirmForm
  title={t("ssv.existing.title")}
  statement={returns ? t("ssv.existing.removed") : t("ssv.existing.statement")}
  {missing}
  next={t("ssv.existing.next")}
  busy={model.busy}
  error={null}
  act={t("ssv.existing.split")}
  onact={split}
>
  <p>{t("ssv.existing.text")}</p>
  <TextField
    mono
    choose={{ what: "folder" }}
    label={t("ssv.keystores")}
    hint={t("ssv.keystoresHint")}
    bind:value={plan.input.keystores}
  />
  <TextField kind="password" label={t("ssv.password")} hint={t("ssv.passwordHint")} bind:value={plan.password} />
  <div class="row">
    <strong>{t("ssv.ran")}</strong>
    <Segmented
      legend={t("ssv.ran")}
      options={[
        { value: "elsewhere", label: t("ssv.ran.elsewhere") },
        { value: "ssv", label: t("ssv.ran.ssv") },
      ]}
      value={plan.input.ran}
      onchange={(ran) => {
        plan.input.ran = ran;
      }}
    />
  </div>
  {#if returns}
    <p>{t("ssv.ran.ssvText")}</p>
    <WebLink url={SSV_PAGES[plan.network].app} label={t("ssv.register.app")} />
  {:else}
    <TextField
      mono
      choose={{ what: "file" }}
      label={t("ssv.history")}
      hint={t("ssv.historyHint")}
      bind:value={plan.input.history}
    />
  {/if}
  <TextField
    mono
    choose={{ what: "new_file", name: "keyshares.json" }}
    label={t("ssv.file")}
    hint={t("export.pathHint")}
    bind:value={plan.input.file}
  />
  <Disclosure title={t("ssv.cluster.title")}>
    <p><strong>{t("ssv.cluster.whole")}</strong></p>
    <ol class="stack">
      <li>{t("ssv.cluster.export")} <a href={href({ name: "slashing", cluster: null })}>{t("nav.slashing")}</a></li>
      <li>{t("ssv.cluster.stop")}</li>
      <li>{t("ssv.cluster.combine")} <code class="box">hearth combine --cluster-dir FOLDER</code></li>
      <li>{t("ssv.cluster.move")}</li>
    </ol>
  </Disclosure>
</ConfirmForm>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
