<script lang="ts">
  import type { SsvCluster, SsvClusterState } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Shape from "../../components/Shape.svelte";
  import type { ShapeName } from "../../components/shape-name";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import type { SsvDirectory } from "../../model/ssv-directory.svelte";
  import { clusterWords, hasQuorum } from "../ssv/words";
  import Figure from "../stake/Figure.svelte";
  import type { AccountModel } from "./account-model.svelte";
  import { balanceChange, ofGroup } from "./change";

  /**
   * Shows the prepaid SSV balance for each group of validators that have the same owner and operators. Each has a
   * button to top up, reactivate or withdraw, depending on its state.
   */
  let { model, groups, directory }: { model: AccountModel; groups: SsvCluster[]; directory: SsvDirectory } = $props();

  const STATE_ICONS: Record<SsvClusterState, ShapeName> = {
    funded: "full",
    low: "half",
    critical: "crossed",
    liquidated: "crossed",
    empty: "pending",
  };

  /** The first group that needs attention gets the primary button, unless a transaction has just been sent. */
  const urgentGroup = $derived(model.sent === null ? groups.find(({ state }) => state !== "funded") : undefined);
</script>

{#each groups as group (`${group.owner} ${group.operators.join()}`)}
  {const { state, deposit, left: departedOperators, stake_eth: stake } = $derived(group)}
  {const change = $derived(balanceChange(group))}
  <Card>
    <div class="stack gap-2">
      <div class="row ends">
        <Figure label={t("ssv.watch.balance")} amount={group.balance} />
        <Button
          kind={group === urgentGroup ? "first" : "plain"}
          disabled={model.sent?.kind === change.kind}
          onclick={() => {
            model.begin(ofGroup(group, change));
          }}
        >
          {t(`ssv.act.${change.kind}`)}
        </Button>
      </div>
      {#if groups.length > 1}<p class="row gap-2">
          <Shape shape={hasQuorum(group) ? STATE_ICONS[state] : "crossed"} />
          {clusterWords(group)}
        </p>{/if}
      {#if state === "low" || state === "critical"}
        <p>
          {deposit === null ? t("ssv.watch.migrate") : t("ssv.watch.deposit", { amount: deposit[0], days: deposit[1] })}
        </p>
      {/if}
      {#if state !== "liquidated" && state !== "empty"}<p class="small">{t("fees.runOut")}</p>{/if}
      {#if departedOperators.length > 0}
        <p>
          <strong>{t("ssv.watch.left", { operators: directory.called(departedOperators) })}</strong>
          <a href={href({ name: "fees", account: model.subject, page: "operators" })}>{t("ssv.act.replace")}</a>
        </p>
      {/if}
      <p class="small muted">
        {t("ssv.watch.cluster", { operators: directory.called(group.operators) })} · {count(
          "validators",
          group.validators,
        )}
        {#if stake !== null}· {t("ssv.assumedStake")}: {stake} ETH{/if}
      </p>
    </div>
  </Card>
{/each}

<style>
  .ends {
    justify-content: space-between;
  }
</style>
