<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { keepDraft } from "../../model/draft.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import CharonMessage from "./CharonMessage.svelte";

  /** Assigns a seat to a node record, for an operator without an invitation link, such as an institution with Charon. */
  let {
    seat,
    message,
    offersCharon,
    model,
    onclose,
  }: {
    seat: number;
    /** Request for the node record. */
    message: string | undefined;
    /** Otherwise the seat is for a Hearth server that joins with files. */
    offersCharon: boolean;
    model: FormingModel;
    onclose: () => void;
  } = $props();
  let record = $state("");
  let nickname = $state("");
  let address = $state("");
  let version = $state("1.11");
  const forget = keepDraft(
    useApp(),
    "assign-seat",
    () => ({ record, nickname, address, version }),
    (draft) => {
      ({ record, nickname, address, version } = draft);
    },
  );
  const missing = $derived(
    record.trim() === "" ? t("assignSeat.needsRecord") : nickname.trim() === "" ? t("assignSeat.needsNickname") : null,
  );

  async function name(): Promise<void> {
    const request = { seat, record: record.trim(), nickname: nickname.trim(), address: address.trim() };
    const isOlder = offersCharon && version === "1.10";
    if (!(await model.act("name_seat", isOlder ? { ...request, charon_1_10: true } : request))) return;
    forget();
    onclose();
  }
</script>

<Dialog title={t(offersCharon ? "assignSeat.title" : "assignSeat.serverTitle", { seat })} {onclose}>
  <Form>
    <p>{t("assignSeat.text")}</p>
    {#if !offersCharon}
      <Warnings warnings={[t("charon.noSeat", { network: model.forming?.plan.network ?? "" })]} />
    {:else if message !== undefined}
      <CharonMessage {message} />
    {/if}
    <TextField
      mono
      label={t("assignSeat.record")}
      hint={t(offersCharon ? "assignSeat.recordHint" : "assignSeat.serverRecordHint")}
      bind:value={record}
    />
    <TextField label={t("assignSeat.nickname")} bind:value={nickname} />
    <TextField mono label={t("assignSeat.address")} hint={t("assignSeat.addressHint")} bind:value={address} />
    {#if offersCharon}
      <div class="field">
        <span class="label">{t("assignSeat.version")}</span>
        <Segmented
          legend={t("assignSeat.version")}
          options={[
            { value: "1.11", label: t("assignSeat.newer") },
            { value: "1.10", label: t("assignSeat.older") },
          ]}
          value={version}
          onchange={(value) => {
            version = value;
          }}
        />
        <p class="small muted">{t("assignSeat.versionHint")}</p>
      </div>
    {/if}
    <ErrorCard error={model.error} />
    <div class="stack gap-2 sticks">
      <SubmitButton
        kind="first"
        announced
        busy={model.busy}
        {missing}
        next={t("assignSeat.next")}
        onclick={() => void name()}
      >
        {t("assignSeat.submit")}
      </SubmitButton>
    </div>
  </Form>
</Dialog>

<style>
  .sticks {
    --behind: var(--surface);
    bottom: 0;
  }
  .field {
    display: grid;
    gap: var(--space-2);
    justify-items: start;
  }
  .label {
    font-weight: 600;
  }
</style>
