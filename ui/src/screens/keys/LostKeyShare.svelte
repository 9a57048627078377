<script lang="ts">
  import type { OperatorStatus } from "$api";

  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorName } from "../../model/words";

  /** Confirmation that the old key share of an operator is lost, so that the new ones do not wait for it. */
  let {
    operator,
    cluster,
    onchange,
    onclose,
  }: {
    operator: OperatorStatus;
    cluster: string;
    onchange: () => void;
    onclose: () => void;
  } = $props();
  const app = useApp();
  const confirmed = new Query(app.backend, "confirm_lost_share");
  const name = $derived(operatorName(operator));

  async function confirm(): Promise<void> {
    await confirmed.ask({ cluster, operator: operator.number, confirmed: true });
    if (confirmed.error !== null) return;
    onchange();
    onclose();
  }
</script>

<Dialog title={t("lostShare.title", { name })} {onclose}>
  <div class="stack">
    <p>{t("lostShare.text", { name })}</p>
    <p><strong>{t("lostShare.danger", { name })}</strong></p>
    <p>{t("lostShare.others", { name })}</p>
    <ErrorCard error={confirmed.error} />
    <TypedPhrase
      phrase={t("lostShare.phrase")}
      act={t("lostShare.act", { name })}
      busy={confirmed.busy}
      onact={() => void confirm()}
    />
  </div>
</Dialog>
