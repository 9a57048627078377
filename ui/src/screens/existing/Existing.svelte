<script lang="ts">
  import { onMount } from "svelte";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { ExistingRoute } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { indexesIn } from "../../model/compared";
  import { Query } from "../../model/query.svelte";
  import Requirements from "../forming/Requirements.svelte";
  import ConsolidationPlan from "./ConsolidationPlan.svelte";
  import SplitKeys from "./SplitKeys.svelte";
  import Ways from "./Ways.svelte";

  /** A validator that runs elsewhere, from its index to the plan of its cluster. */
  let { route }: { route: ExistingRoute } = $props();
  const { backend, router } = useApp();
  const [stake, watch] = [new Query(backend, "stake"), new Query(backend, "watch")];
  let typed = $state("");
  const index = $derived(indexesIn(typed).length === 1 ? indexesIn(typed)[0] : undefined);
  const reply = $derived(stake.latest);

  function load(): void {
    if (route.validator !== null) void stake.ask({ validator: route.validator });
  }
  onMount(load);

  async function begin(validator: string): Promise<void> {
    await stake.ask({ validator });
    if (stake.error !== null) return;
    await watch.ask({ add: [validator], remove: [] });
    if (watch.error === null) router.go({ name: "existing", validator, way: null });
  }
</script>

{#if route.validator === null}
  <Head title={t("existing.title")} sentence={t("existing.sentence")} />
  <div class="stack gap-4">
    <Requirements isSplit />
    <Card>
      <Form>
        <TextField label={t("watch.index")} hint={t("existing.hint")} bind:value={typed} />
        <ErrorCard error={stake.error ?? watch.error} />
        <SubmitButton
          kind="first"
          busy={stake.busy || watch.busy}
          missing={index === undefined ? t("watch.needsIndex") : null}
          next={t("existing.next")}
          onclick={() => void begin(index ?? "")}
        >
          {t("setup.next")}
        </SubmitButton>
      </Form>
    </Card>
  </div>
{:else if reply === null}
  <Head title={t("existing.title")} />
  {#if stake.error === null}<Skeleton rows={4} />{:else}<ErrorCard error={stake.error} onretry={load} />{/if}
{:else if route.way === null || reply.withdrawal_address === null}
  <Ways validator={route.validator} {reply} />
{:else if route.way === "split"}
  <SplitKeys pubkey={reply.pubkey} />
{:else}
  <ConsolidationPlan knownAddress={reply.withdrawal_address} />
{/if}
