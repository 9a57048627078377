<script lang="ts">
  import type { ClusterView } from "$api";
  import { tick } from "svelte";
  import { SvelteSet } from "svelte/reactivity";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { focusScreen } from "../../lib/focus";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import Choice from "./Choice.svelte";
  import ConfirmExit from "./ConfirmExit.svelte";
  import { isOpen, summary } from "./exit";
  import ExitEffects from "./ExitEffects.svelte";
  import PaidBack from "./PaidBack.svelte";

  /** Voluntary exits: this operator signs them here, and sees the signatures of the others. */
  let { cluster }: { cluster: ClusterView } = $props();
  /** Time between two updates from the node. */
  const REFRESH_MS = 2_000;
  const app = useApp();
  const { node } = app;
  const id = $derived(cluster.id);
  const facts = new Query(app.backend, "cluster");

  function ask(): void {
    void facts.ask({ cluster: id });
  }
  $effect(() => {
    if (node.stale) return undefined;
    ask();
    return app.clock.every(REFRESH_MS, () => {
      // No new request while one is loading. An error stays on the screen.
      if (facts.answer.kind === "done") ask();
    });
  });

  const exit = new Query(app.backend, "exit");
  const ticked = new SvelteSet<string>();
  /** Validators of the open dialog. Their state can change while it is open. */
  let deciding = $state.raw<readonly string[] | null>(null);
  let agreed = $state(0);
  const validators = $derived(facts.latest?.validators ?? []);
  const seats = $derived(cluster.seats);
  const open = $derived(validators.filter((one) => isOpen(one, seats)));
  const chosen = $derived(open.filter(({ pubkey }) => ticked.has(pubkey)));
  const missing = $derived(chosen.length === 0 ? t("exit.needsChoice") : null);

  const paid = $derived(cluster.shared === undefined ? cluster.earnings.paid_back : undefined);
  const isOver = $derived(validators.length > 0 && validators.every((one) => one.paid_out));

  function begin(): void {
    agreed = 0;
    deciding = chosen.map(({ pubkey }) => pubkey);
    void decide(deciding, null);
  }

  // Not in the dialog, because a sent request completes even if the dialog is closed.
  async function decide(keys: readonly string[], nonce: string | null): Promise<void> {
    await exit.ask({ cluster: id, validators: [...keys], nonce });
    if (exit.answer.kind !== "done" || !exit.answer.reply.agreed) return;
    agreed = keys.length;
    deciding = null;
    ticked.clear();
    // The button that opened the dialog can disappear.
    void tick().then(focusScreen);
    ask();
  }
</script>

{#if !isOver || paid === undefined}
  <Head
    answers
    title={t("exit.title")}
    sentence={facts.latest === null ? undefined : summary(validators, seats)}
    more={paid?.sentence ?? null}
  />
{/if}
<div class="stack gap-4">
  <ErrorCard error={facts.error} onretry={ask} />
  {#if facts.latest === null}
    {#if facts.error === null}<Skeleton rows={4} />{/if}
  {:else if isOver && cluster.shared !== undefined}
    <p>{t("shared.leaving.payout")}</p>
    <div>
      <Button
        kind="first"
        onclick={() => {
          app.router.go({ name: "deposit", cluster: id });
        }}
      >
        {t("shared.see")}
      </Button>
    </div>
  {:else if isOver}
    {#if paid !== undefined}<PaidBack {paid} />{:else}<Choice {validators} {cluster} {ticked} />{/if}
  {:else}
    <Choice {validators} {cluster} {ticked} />
    <ExitEffects {validators} {cluster} />
    <div class={["stack gap-2", { sticks: open.length > 0 || agreed > 0 }]}>
      <div role="status">
        {#if agreed > 0}<p><strong>{count("exit.agreed", agreed)}</strong></p>{/if}
      </div>
      {#if open.length > 0}<SubmitButton
          kind="first"
          busy={false}
          {missing}
          next={count("exit.chosen", chosen.length)}
          onclick={begin}
        >
          {t("exit.begin")}
        </SubmitButton>{/if}
    </div>
    {#if deciding !== null}
      {@const keys = deciding}
      <ConfirmExit
        {cluster}
        validators={validators.filter(({ pubkey }) => keys.includes(pubkey))}
        {exit}
        ondecide={(nonce) => void decide(keys, nonce)}
        onclose={() => (deciding = null)}
      />
    {/if}
  {/if}
</div>
