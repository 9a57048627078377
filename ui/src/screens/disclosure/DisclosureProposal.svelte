<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { DisclosureModel, isCondition, proposed } from "../../model/disclosure.svelte";

  /** Exact facts that the other operators of a cluster would see after a yes. */
  const app = useApp();
  const model = new DisclosureModel(
    app.backend,
    app.node.view?.clusters.find((cluster) => cluster.asks_disclosure)?.id ?? "",
  );
  $effect(() => {
    void model.load();
  });
  const lines = $derived(proposed(model.lines));

  async function answer(tell: boolean): Promise<void> {
    if (await model.change(tell ? lines.map(({ fact }) => ({ fact, told: true, value: null })) : [])) app.dialog = null;
  }
</script>

<Dialog
  title={lines.some(({ fact }) => isCondition(fact)) ? t("disclosure.askAll") : t("disclosure.askClients")}
  onclose={() => (app.dialog = null)}
>
  <div class="stack">
    <p>{t("disclosure.askText")}</p>
    <Facts facts={lines.map(({ title, text }) => ({ term: title, value: text }))} layout="narrow" />
    <div class="buttons">
      <Button kind="first" disabled={model.busy || lines.length === 0} onclick={() => void answer(true)}>
        {t("disclosure.yes")}
      </Button>
      <Button disabled={model.busy} onclick={() => void answer(false)}>{t("disclosure.no")}</Button>
    </div>
    <ErrorCard error={model.error} />
  </div>
</Dialog>
