<script lang="ts">
  import type { SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { focusTitle } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { firstFieldFocused } from "../stake/focus";
  import { assignmentError, exactEther, weiIn } from "./words";

  /** Asks how much of the money of unknown origin this member sent. No answer is the default, because a wrong one costs money. */
  let { cluster, shared }: { cluster: string; shared: SharedStakeView } = $props();
  const id = $props.id();
  const change = new Query(useApp().backend, "change_shared");
  const { claimed_wei: claimed } = $derived(shared);
  const unknown = $derived(shared.unknown_origin_wei ?? "0");
  let editing = $state<"choice" | "amount" | null>(null);
  let typed = $state("");

  async function claim(wei: string): Promise<void> {
    await change.ask({ cluster, change: { kind: "claim", amount_wei: wei } });
    if (change.error !== null) return;

    editing = null;
    typed = "";
    focusTitle();
  }
</script>

{#if claimed !== undefined}
  <div class="row">
    <p>
      {claimed === "0"
        ? t("shared.claim.answeredNone", { total: exactEther(shared, unknown) })
        : t("shared.claim.answered", { amount: exactEther(shared, claimed) })}
    </p>
    <Button small onclick={() => (editing = editing === null ? "choice" : null)}>
      {t(editing === null ? "shared.claim.change" : "shared.claim.keep")}
    </Button>
  </div>
{/if}
{#if claimed === undefined || editing !== null}
  <div class="stack" role="group" aria-labelledby={id}>
    <h2 {id}>{t("shared.claim.title", { total: exactEther(shared, unknown) })}</h2>
    <p>{t("shared.claim.question")}</p>
    <div class="row">
      <Button disabled={change.busy} onclick={() => void claim(unknown)}>{t("shared.claim.all")}</Button>
      <Button disabled={change.busy} onclick={() => (editing = "amount")}>{t("shared.claim.some")}</Button>
      <Button disabled={change.busy} onclick={() => void claim("0")}>{t("shared.claim.none")}</Button>
    </div>
    {#if editing === "amount"}
      <div {@attach firstFieldFocused}>
        <Form>
          <TextField label={t("shared.claim.amount")} bind:value={typed} />
          <SubmitButton
            busy={change.busy}
            missing={typed.trim() === "" ? t("stake.needsAmount") : assignmentError(shared, [typed])}
            next={t("shared.claim.next")}
            onclick={() => void claim(weiIn(typed) ?? "0")}
          >
            {t("shared.claim.save")}
          </SubmitButton>
        </Form>
      </div>
    {/if}
    <ErrorCard error={change.error} />
  </div>
{/if}
