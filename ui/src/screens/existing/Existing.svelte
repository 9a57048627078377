<script lang="ts">
  import { onMount } from "svelte";

  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { ExistingRoute } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { indexesIn } from "../../model/compared";
  import { keepDraft } from "../../model/draft.svelte";
  import { Query } from "../../model/query.svelte";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";
  import Question from "../setup/Question.svelte";
  import BeaconStep from "./BeaconStep.svelte";
  import ConsolidationPlan from "./ConsolidationPlan.svelte";
  import NextFooter from "./NextFooter.svelte";
  import SplitKeys from "./SplitKeys.svelte";
  import { followsChain } from "./steps";
  import Ways from "./Ways.svelte";

  /**
   * The wizard that moves an existing validator into a cluster. Once the node has a beacon node, it asks for the
   * validator's index, shows the ways to move it, and continues with the chosen one: splitting its key, or consolidating
   * its stake. The route holds both choices.
   */
  let { route }: { route: ExistingRoute } = $props();

  const FIRST_QUESTION: ExistingRoute = { name: "existing", validator: null, way: null };
  const BEACON_PAGE: ExistingRoute = { ...FIRST_QUESTION, page: "beacon" };

  const app = useApp();
  const { backend, node, router } = app;
  const stakeQuery = new Query(backend, "stake");
  const watchQuery = new Query(backend, "watch");
  let indexText = $state("");
  keepDraft(
    app,
    "existing",
    () => ({ indexText }),
    (draft) => ({ indexText } = draft),
  );
  const index = $derived(indexesIn(indexText).length === 1 ? indexesIn(indexText)[0] : undefined);
  const reply = $derived(stakeQuery.latest);

  const lacksBeacon = $derived(!node.stale && node.view?.node.state.kind === "running" && !followsChain(node.view));
  $effect(() => {
    if (route.validator === null && route.page === undefined && lacksBeacon) router.replace(BEACON_PAGE);
  });

  function load(): void {
    if (route.validator !== null) void stakeQuery.ask({ validator: route.validator });
  }

  onMount(load);

  /** Looks up the validator, and has the node track its attestations so they can be compared after the move. */
  async function selectValidator(validator: string): Promise<void> {
    await stakeQuery.ask({ validator });
    if (stakeQuery.error !== null) return;
    await watchQuery.ask({ add: [validator], remove: [] });
    if (watchQuery.error === null) router.go({ name: "existing", validator, way: null });
  }
</script>

{#if route.page === "beacon"}
  <BeaconStep />
{:else if route.validator === null}
  <Question title={t("existing.ask")} sentence={t("existing.sentence")}>
    <Form>
      <TextField required label={t("watch.index")} hint={t("existing.hint")} bind:value={indexText} />
      <p class="small muted">{t("existing.next")}</p>
      <ErrorCard error={stakeQuery.error ?? watchQuery.error} />
      <NextFooter
        busy={stakeQuery.busy || watchQuery.busy}
        missing={index === undefined ? t("watch.needsIndex") : null}
        onnext={() => void selectValidator(index ?? "")}
        onback={() => {
          router.go(node.hasClusters ? { name: "start", question: "existing" } : BEACON_PAGE);
        }}
      />
    </Form>
  </Question>
{:else if reply === null}
  <Question title={t("existing.ways", { validator: route.validator })}>
    {#if stakeQuery.error === null}<Skeleton rows={4} />{/if}
    <ErrorCard error={stakeQuery.error} onretry={load} />
    <Footer><Back to={FIRST_QUESTION} /></Footer>
  </Question>
{:else if route.way === null || reply.withdrawal_address === null}
  <Ways validator={route.validator} {reply} />
{:else if route.way === "split"}
  <SplitKeys {route} pubkey={reply.pubkey} />
{:else}
  <ConsolidationPlan knownAddress={reply.withdrawal_address} back={{ ...route, way: null }} />
{/if}
