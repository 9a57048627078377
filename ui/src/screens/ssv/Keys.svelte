<script lang="ts">
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import type { SettingsModel } from "../../model/settings.svelte";
  import { SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import { addressIn } from "../forming/plan";
  import ExistingKeys from "./ExistingKeys.svelte";
  import KeystoreFields from "./KeystoreFields.svelte";
  import NewValidators from "./NewValidators.svelte";
  import type { SsvPlan } from "./plan.svelte";
  import ServerFields from "./ServerFields.svelte";
  import TaskStatus from "./TaskStatus.svelte";

  /** Key shares for the operators, of new or existing validators. */
  let { plan, model, settings }: { plan: SsvPlan; model: SsvModel; settings: SettingsModel } = $props();
  // A page never replaces its model.
  // svelte-ignore state_referenced_locally
  const directory = new SsvDirectory(useApp(), model, () => ({
    network: plan.network,
    // Only the chain can confirm that an entry is about the chosen operator.
    numbers: settings.hasExecutionClient ? plan.chosen : [],
  }));
  /** Missing input that both kinds of validators need. */
  const missing = $derived(
    plan.chosen.length === 0
      ? t("ssv.needsOperators")
      : addressIn(plan.input.owner) === null
        ? t("ssv.needsOwner")
        : !settings.hasExecutionClient && plan.terms.nonce === null
          ? t("ssv.needsNonce")
          : null,
  );
</script>

<div class="columns">
  <div class="stack">
    <TextField required mono label={t("ssv.owner")} hint={t("ssv.owner.text")} bind:value={plan.input.owner} />
    {#if !settings.hasExecutionClient}<TextField
        required
        label={t("ssv.nonce")}
        hint={t("ssv.nonceHint")}
        bind:value={plan.input.nonce}
      />{/if}
    <div class="row">
      <strong>{t("ssv.way")}</strong>
      <Segmented
        legend={t("ssv.way")}
        options={[
          { value: "new", label: t("ssv.way.new") },
          { value: "existing", label: t("ssv.way.existing") },
        ]}
        value={plan.input.way}
        onchange={(way) => {
          plan.input.way = way;
        }}
      />
    </div>
    {#if plan.input.way === "new"}
      <TextField
        required
        mono
        choose={{ what: "folder" }}
        label={t("ssv.folder")}
        hint={t("ssv.folderHint")}
        bind:value={plan.input.folder}
      />
      <ServerFields {plan} {directory} operators={plan.chosen} />
    {:else}
      <KeystoreFields {plan} />
    {/if}
  </div>
  {#if plan.input.way === "existing"}
    <ExistingKeys {plan} {model} hasChain={settings.hasExecutionClient} missingBefore={missing} />
  {:else}
    <NewValidators {plan} {model} {directory} hasChain={settings.hasExecutionClient} missingBefore={missing} />
  {/if}
</div>
<TaskStatus {model} task="make" />
{#if model.reply?.made}
  <p role="status">
    <strong>{t("ssv.made")}</strong> <a href={href({ name: "ssv", page: "shares" })}>{t("ssv.sentence.shares")}</a>
  </p>
{/if}
