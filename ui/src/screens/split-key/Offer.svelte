<script lang="ts">
  import type { ClusterView, OfferView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import Compare from "./Compare.svelte";
  import { lifetimeText, namesOf } from "./words";

  /** Another operator's splits, which the user accepts after comparing their words. */
  let { cluster, offer }: { cluster: ClusterView; offer: OfferView } = $props();
  const change = new Query(useApp().backend, "change_splits");

  const name = $derived(namesOf(cluster, [offer.from]));
  const size = $derived(bytes(offer.splits.reduce((sum, split) => sum + split.table_bytes, 0)));
  const facts = $derived(
    offer.splits.map((split) => ({
      term: t("splitKey.validator", { index: split.index }),
      value: lifetimeText(split),
    })),
  );

  function answer(kind: "accept" | "decline"): void {
    void change.ask({ cluster: cluster.id, action: { kind, offer: offer.code.hash } });
  }
</script>

<Card title={t("splitKey.offer.title", { name })}>
  <div class="stack">
    <p>{count("splitKey.offer.text", offer.splits.length, { name, size })}</p>
    <Compare
      words={offer.code.words}
      act={t("splitKey.offer.accept")}
      stop={t("splitKey.offer.differs", { name })}
      disabled={change.busy}
      onmatch={() => {
        answer("accept");
      }}
    />
    <ErrorCard error={change.error} />
    <Facts layout="rows" {facts} />
    <div>
      <Button
        small
        disabled={change.busy}
        onclick={() => {
          answer("decline");
        }}
      >
        {t("splitKey.offer.decline")}
      </Button>
    </div>
  </div>
</Card>
