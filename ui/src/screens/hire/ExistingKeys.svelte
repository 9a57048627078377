<script lang="ts">
  import type { SsvOpened } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import { addressIn } from "../forming/plan";
  import Connect from "../old-client/Connect.svelte";
  import { OldClient } from "../old-client/old-client.svelte";
  import PutBack from "../old-client/PutBack.svelte";
  import RemoveKeys from "../old-client/RemoveKeys.svelte";
  import type { SsvPlan } from "../ssv/plan.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import ConfirmOperators from "./ConfirmOperators.svelte";

  type Props = {
    plan: SsvPlan;
    model: SsvModel;
    opened: SsvOpened;
    /** Whether the node has an execution client. */
    hasChain: boolean;
    /** Input that earlier steps still need. */
    missingBefore: string | null;
  };

  /**
   * The last step of moving existing validators to SSV operators, once the node has opened their keystores. The user
   * connects the old validator client, confirms the fee recipient and the operators, removes the keys from that client,
   * and has them split.
   */
  let { plan, model, opened, hasChain, missingBefore }: Props = $props();

  const client = new OldClient(useApp().backend, () => opened.validators);
  void client.check();

  let asksForApi = $state(true);
  let dialog = $state<"operators" | "removal" | null>(null);
  let typedFees = $state<string | null>(null);
  const fees = $derived(typedFees ?? client.view?.fee_recipient ?? "");
  const asksForHistory = $derived(client.view?.history === null);

  function planSplit(): void {
    dialog = null;
    void model.start(plan.network, { kind: "plan_split", registration: plan.terms, fee_recipient: fees.trim() });
  }

  async function split(): Promise<void> {
    const { history, file } = plan.input;
    await model.start(plan.network, {
      kind: "split",
      history: asksForHistory ? textIn(history) : null,
      file: file.trim(),
    });
  }

  // A split that has failed may have found the keys in the old client again.
  $effect(() => {
    if (model.failureOf("make") !== null) void untrack(() => client.check());
  });
</script>

<Warnings warnings={opened.warnings} />
{#if opened.fee_recipient === null && asksForApi}
  <p>{t("oldClient.sentence")}</p>
  <Connect {client} onconnected={() => (asksForApi = false)}>
    {#snippet buttons(missing, connect)}
      <div class="row sticks">
        <Button submits kind="first" disabled={client.busy || missing !== null} onclick={connect}>
          {t("oldClient.connect")}
        </Button>
        <Button kind="quiet" onclick={() => (asksForApi = false)}>{t("oldClient.skip")}</Button>
        <p class="small muted" role="status">{missing}</p>
      </div>
    {/snippet}
  </Connect>
{:else if opened.fee_recipient === null}
  <Form>
    <TextField
      required
      mono
      label={t("forming.feeRecipient")}
      hint={fees === client.view?.fee_recipient ? t("plan.oldFeesHint") : t("plan.askedFeesHint")}
      bind:value={() => fees, (typed) => (typedFees = typed)}
    />
    <p>{t("ssv.existing.fees")}</p>
    <p class="small">{t("ssv.existing.pool")}</p>
    <SubmitButton
      kind="first"
      busy={model.busy}
      missing={missingBefore ?? (addressIn(fees) === null ? t("plan.needsFeeRecipient") : null)}
      onclick={() => (dialog = "operators")}
    >
      {t("setup.next")}
    </SubmitButton>
  </Form>
{:else if !client.isRemoved}
  <p>{t("split.remove.slashing")}</p>
  <div><Button kind="first" onclick={() => (dialog = "removal")}>{t("split.remove.open")}</Button></div>
{:else}
  <Form>
    <p>{t("oldClient.keepRunning")}</p>
    {#if asksForHistory}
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
    <SubmitButton
      kind="first"
      busy={model.busy}
      missing={plan.input.file.trim() === "" ? t("ssv.needsFile") : null}
      next={t("ssv.existing.next")}
      onclick={() => void split()}
    >
      {t("ssv.existing.split")}
    </SubmitButton>
  </Form>
{/if}
{#if dialog === "removal"}
  <RemoveKeys {client} onclose={() => (dialog = null)} />
{:else}
  <ErrorCard error={client.error} />
  {#if !model.busy}<PutBack {client} />{/if}
{/if}
{#if dialog === "operators"}
  <ConfirmOperators {plan} {model} {hasChain} onconfirm={planSplit} onclose={() => (dialog = null)} />
{/if}
