<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { readings } from "../../model/rehearsal.svelte";
  import { ether } from "../../screens/shared/words";
  import IzarStep from "./IzarStep.svelte";

  /**
   * The practice bar's content while the user sets up a simulated cluster. It offers what their friends or wallet would
   * provide at the current step, such as accepting invitations or reading out the words to compare. `onthings` opens
   * the "Things to try" dialog.
   */
  let { onthings }: { onthings: () => void } = $props();
  const REFRESH_MS = 1_000;
  const app = useApp();
  const { clock, committee, newCluster, node, rehearsal, router } = app;
  $effect(() => {
    void rehearsal.refresh();
    return clock.every(REFRESH_MS, () => void rehearsal.refresh());
  });

  const operators = $derived(rehearsal.state?.operators ?? []);
  const balance = $derived(rehearsal.state?.wallets?.[0]?.balance_wei);
  const stuckOperator = $derived(operators.find(({ state, problem }) => state === "running" && problem !== null));
  const hasHadDuties = $derived(node.view?.clusters.some(({ strip }) => strip.length > 0) ?? false);
  const izar = $derived(rehearsal.state?.izar);
  const comparesWords = $derived(
    newCluster.unfinished?.stage === "agreeing" ||
      committee.state?.due === "compare_words" ||
      (izar?.stage.kind === "split" && readings(operators).length > 0),
  );
  // These pages ask for an address in several places, so offer to copy the simulated wallet's.
  const needsAddress = $derived(["hire", "fees", "manage", "ssv-operator"].includes(router.route.name));
</script>

{#if (rehearsal.state?.open_invitations ?? 0) > 0}
  <p>{t("demo.inviteText")}</p>
  <Button small disabled={rehearsal.busy} onclick={() => void rehearsal.act({ kind: "invite" })}>
    {t("demo.invite")}
  </Button>
{:else if comparesWords}
  {#each readings(operators) as { names, words } (words)}
    <p>{count("demo.words", names.length, { names: names.join(", ") })} <q>{words}</q></p>
  {:else}
    <p>{t("demo.wordsSoon")}</p>
  {/each}
{:else if izar !== undefined && node.hasClusters}
  <IzarStep {izar} />
{:else}
  <p>
    {balance !== undefined && node.chosen(null)?.shared !== undefined
      ? t("shared.practice.balance", { amount: ether(balance) })
      : t("demo.text")}
  </p>
  {#if rehearsal.hasLostComputer && !node.hasClusters && router.route.name !== "bring-back"}
    <Button
      small
      onclick={() => {
        router.go({ name: "bring-back" });
      }}
    >
      {t("demo.restore")}
    </Button>
  {:else if rehearsal.state !== null && needsAddress}
    {const { wallet } = $derived(rehearsal.state)}
    <Button small onclick={() => void app.copy(wallet, t("demo.walletCopied"))}>{t("demo.copyWallet")}</Button>
  {/if}
{/if}
{#if hasHadDuties || operators.some(({ state }) => state !== "running")}<Button small onclick={onthings}>
    {t("demo.things")}
  </Button>{/if}
{#if stuckOperator !== undefined}<p>
    {t("demo.problem", { name: stuckOperator.name, problem: stuckOperator.problem ?? "" })}
  </p>{/if}

<style>
  q {
    font-weight: 700;
    word-spacing: 0.25em;
  }
</style>
