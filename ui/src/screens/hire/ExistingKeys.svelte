<script lang="ts">
  import type { KeysToRemove } from "$api";

  import ConfirmForm from "../../components/ConfirmForm.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { listIn, textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import RemoveKeys from "../existing/RemoveKeys.svelte";
  import { addressIn } from "../forming/plan";
  import type { SsvPlan } from "../ssv/plan.svelte";
  import ConfirmOperators from "./ConfirmOperators.svelte";

  /**
   * The last step of moving existing validators to SSV operators: splitting their keystores into key shares. The node
   * opens the keystores, so the app never sees a key.
   *
   * Before the split, the user confirms the operators, and then that the keys are gone from their old validator client.
   * `hasChain` says whether the node has an execution client. `missingBefore` describes any input that earlier steps
   * still need.
   */
  let {
    plan,
    model,
    hasChain,
    missingBefore,
  }: { plan: SsvPlan; model: SsvModel; hasChain: boolean; missingBefore: string | null } = $props();
  /** Whether the validators last ran on SSV, rather than in a validator client. */
  const ranOnSsv = $derived(plan.input.ran === "ssv");
  /** The indexes or public keys that the user typed. */
  const typedValidators = $derived(listIn(plan.input.named.toLowerCase()));
  const validatorQuery = new Query(useApp().backend, "stake");

  /** The validators to split. If `pubkeys` is empty, every keystore in the folder is split. */
  interface Selection {
    pubkeys: string[];
    keys: KeysToRemove;
  }

  let showsOperatorsDialog = $state(false);
  /** Never reset, because the operators can only be changed on another page. */
  let areOperatorsConfirmed = false;
  let hasLookupFailed = $state(false);
  /** The validators whose removal the user is being asked to confirm. */
  let toRemove = $state.raw<Selection | null>(null);
  /** The validators whose removal the user last confirmed, so that a retry doesn't ask again. */
  let removed: Selection | null = null;
  const missing = $derived(missingBefore ?? (plan.input.file.trim() === "" ? t("ssv.needsFile") : null));

  /** Resolves the typed validators to public keys. Returns `null` if the node can't find one of them. */
  async function lookUpValidators(): Promise<Selection | null> {
    const keys: KeysToRemove = { folder: plan.input.keystores.trim(), validators: [] };
    const pubkeys: string[] = [];
    if (typedValidators.join() === t("ssv.named.all")) return { pubkeys, keys };

    for (const validator of typedValidators) {
      // A public key isn't looked up, because a validator without a deposit isn't on the chain.
      if (/^0x[0-9a-f]{96}$/.test(validator)) {
        pubkeys.push(validator);
        continue;
      }
      await validatorQuery.ask({ validator });
      if (validatorQuery.answer.kind !== "done") return null;
      const { pubkey, index } = validatorQuery.answer.reply;
      pubkeys.push(pubkey);
      if (index !== null) keys.validators.push({ pubkey, index });
    }
    return { pubkeys: [...new Set(pubkeys)], keys };
  }

  /** Opens the next confirmation dialog, or starts the split if none is needed. */
  async function confirmAndSplit(): Promise<void> {
    showsOperatorsDialog = !areOperatorsConfirmed;
    if (showsOperatorsDialog) return;

    const choice = await lookUpValidators();
    hasLookupFailed = choice === null;
    if (choice === null) return;

    const needsNoRemoval = ranOnSsv || JSON.stringify(choice) === JSON.stringify(removed);
    if (needsNoRemoval) split(choice);
    else toRemove = choice;
  }

  function confirmOperators(): void {
    areOperatorsConfirmed = true;
    void confirmAndSplit();
  }

  function confirmRemoval(): void {
    removed = toRemove;
    toRemove = null;
    if (removed !== null) split(removed);
  }

  function split({ pubkeys, keys: { folder } }: Selection): void {
    const { history, file } = plan.input;
    const historyPath = ranOnSsv ? null : textIn(history);
    const keys = {
      keystores: folder,
      ...(pubkeys.length > 0 ? { validators: pubkeys } : {}),
      password: plan.password,
      history: historyPath,
      file: file.trim(),
      confirmed: true,
    };
    void model.start(plan.network, {
      kind: "split",
      registration: plan.terms,
      keys: ranOnSsv ? { ...keys, ran_in_ssv_network: true } : keys,
    });
  }
</script>

<ConfirmForm
  statement={ranOnSsv ? t("ssv.existing.removed") : t("ssv.existing.statement")}
  {missing}
  next={t("ssv.existing.next")}
  busy={model.busy || validatorQuery.busy}
  error={hasLookupFailed ? validatorQuery.error : null}
  act={t("ssv.existing.split")}
  onact={() => void confirmAndSplit()}
>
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
  {#if ranOnSsv}
    <p>{t("ssv.ran.ssvText")}</p>
    <p><a href={href({ name: "fees", account: addressIn(plan.input.owner) })}>{t("fees.page.fees")}</a></p>
  {:else}
    <TextField
      mono
      choose={{ what: "file" }}
      orFolder
      label={t("ssv.history")}
      hint={t("ssv.historyHint")}
      bind:value={plan.input.history}
    />
  {/if}
  <TextField
    required
    mono
    choose={{ what: "new_file", name: "keyshares.json" }}
    label={t("ssv.file")}
    hint={t("export.pathHint")}
    bind:value={plan.input.file}
  />
  <p class="small muted">{t("ssv.existing.text")}</p>
  <p class="small">{t("ssv.existing.pool")}</p>
  <Disclosure title={t("ssv.cluster.title")}>
    <p><strong>{t("ssv.cluster.whole")}</strong></p>
    <ol class="stack">
      <li>{t("ssv.cluster.stop")}</li>
      <li>{t("ssv.cluster.export")} <code class="box">hearth charon export FOLDER</code></li>
      <li>{t("ssv.cluster.combine")} <code class="box">hearth keys combine --cluster-dir FOLDER</code></li>
      <li>{t("ssv.cluster.history")}</li>
      <li>{t("ssv.cluster.move")}</li>
    </ol>
  </Disclosure>
</ConfirmForm>
{#if showsOperatorsDialog}
  <ConfirmOperators
    {plan}
    {model}
    {hasChain}
    onconfirm={confirmOperators}
    onclose={() => (showsOperatorsDialog = false)}
  />
{:else if toRemove !== null}
  <RemoveKeys
    {...toRemove}
    after={t("ssv.existing.afterRemoval")}
    checks={false}
    onremoved={confirmRemoval}
    onclose={() => (toRemove = null)}
  />
{/if}

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
