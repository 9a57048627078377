<script lang="ts">
  import type { CharterView, OperatorStatus } from "$api";

  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Facts from "../../components/Facts.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { hasSigned } from "../../model/charter";
  import { operatorName } from "../../model/words";
  import Words from "../forming/Words.svelte";

  /** Charter with its signatures. The operator signs it after comparing the six words. */
  let {
    charter,
    seats,
    me,
    busy,
    onsign,
  }: {
    charter: CharterView;
    seats: readonly OperatorStatus[];
    /** Number of this operator. */
    me: number;
    busy: boolean;
    onsign: () => Promise<boolean>;
  } = $props();
  let same = $state(false);

  const title = $derived.by(() => {
    switch (charter.state) {
      case "applies":
        return t("charter.applies");
      case "starts":
        return t("charter.starts");
      default:
        return t("charter.proposal", { word: charter.words[0] ?? "" });
    }
  });
  const signers = $derived(seats.filter(({ number }) => hasSigned(charter, number)).map(operatorName));
  const left = $derived(
    seats
      .filter(({ number }) =>
        charter.signatures.some((signer) => signer.operator === number && signer.left_ms !== null),
      )
      .map(operatorName),
  );

  async function sign(): Promise<void> {
    if (await onsign()) same = false;
  }
</script>

<Card {title} quiet={hasSigned(charter, me)}>
  <div class="columns">
    <Facts facts={charter.lines.map(({ name, value }) => ({ term: name, value }))} />
    <div class="stack gap-2">
      {#if signers.length > 0}<p>{t("charter.signedBy", { names: names(signers) })}</p>{/if}
      {#if left.length > 0}<p>{t("charter.leftBy", { names: names(left) })}</p>{/if}
      <p>{t("charter.compare")}</p>
      <Words words={charter.words} label={t("charter.wordsOf", { title })} />
      {#if !hasSigned(charter, me)}
        <Form>
          <Confirmation text={t("charter.statement")} bind:checked={same} />
          <SubmitButton
            kind="first"
            {busy}
            missing={same ? null : t("form.needsConfirmation")}
            next={t("charter.signNext")}
            onclick={() => void sign()}
          >
            {t("charter.sign")}
          </SubmitButton>
        </Form>
      {/if}
    </div>
  </div>
</Card>
