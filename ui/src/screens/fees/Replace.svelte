<script lang="ts">
  import type { SsvCluster } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import type { SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { AccountModel } from "./account-model.svelte";
  import { ofGroup } from "./change";

  /**
   * Lists the steps for moving validators to different SSV operators. The first transaction removes them from their
   * current operators, so each group of validators gets a button for that.
   */
  let { model, groups, directory }: { model: AccountModel; groups: SsvCluster[]; directory: SsvDirectory } = $props();
</script>

<p>{t("ssv.replace.text")}</p>
<Card>
  <ol class="stack gap-4">
    <li>{t("ssv.replace.shares")}</li>
    <li>
      {t("ssv.replace.remove")}
      {#each groups.filter(({ state }) => state !== "empty") as group (`${group.owner} ${group.operators.join()}`)}
        {const { operators, needed, left: departedOperators } = $derived(group)}
        {const name = $derived(t("ssv.watch.cluster", { operators: directory.called(operators) }))}
        <div class="row" role="group" aria-label={name}>
          <div>
            <strong>{name}</strong>
            <p class="small muted">
              {departedOperators.length > 0
                ? t("ssv.watch.left", { operators: directory.called(departedOperators) })
                : t("ssv.operators.good", { needed, all: operators.length })}
            </p>
          </div>
          <Button
            small
            onclick={() => {
              model.begin(ofGroup(group, { kind: "remove" }));
            }}
          >
            {t("ssv.replace.begin")}
          </Button>
        </div>
      {/each}
    </li>
    <li><a href={href({ name: "hire", way: "split", question: "operators" })}>{t("ssv.replace.split")}</a></li>
    <li><a href={href({ name: "register" })}>{t("ssv.replace.register")}</a> {t("ssv.replace.registerText")}</li>
    <li><a href={href({ name: "fees", account: model.subject })}>{t("ssv.replace.withdraw")}</a></li>
  </ol>
</Card>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
    overflow-wrap: anywhere;
  }
  .row {
    justify-content: space-between;
    margin-top: var(--space-2);
  }
</style>
