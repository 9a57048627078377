<script lang="ts">
  import type { SsvDuties } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Table from "../../components/Table.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { dutyWords } from "../ssv/words";
  import type { AccountModel } from "./account-model.svelte";

  /**
   * A table of an account's validators on SSV Network and their latest duties. Depending on `kind`, each row has a
   * button that either exits the validator or removes it from its operators.
   */
  let { model, validators, kind }: { model: AccountModel; validators: SsvDuties[]; kind: "exit" | "remove" } = $props();

  const actionLabel = $derived(t(`ssv.act.${kind}`));
</script>

{#if model.watched?.no_duties}<p role="status">{model.watched.no_duties}</p>{/if}
{#if validators.length > 0}
  <Card quiet={kind === "remove"}>
    <Table label={t("ssv.watch.duties")} columns={[t("ssv.watch.validator"), t("ssv.watch.duties"), t("watch.change")]}>
      {#each validators as duties (duties.pubkey)}
        {const { pubkey, state } = $derived(duties)}
        <tr>
          <th scope="row" class="number">{short(pubkey)}</th>
          <td>{dutyWords(duties)}</td>
          <td>
            {#if kind === "remove" || state === "active"}
              <Button
                small
                label="{actionLabel} {short(pubkey)}"
                onclick={() => {
                  model.begin({ change: { kind }, subject: pubkey, operators: [] });
                }}
              >
                {actionLabel}…
              </Button>
            {/if}
          </td>
        </tr>
      {/each}
    </Table>
    {#if kind === "remove" && validators.some(({ state, attested }) => state !== "exited" && attested === 0)}<p
        class="small muted"
      >
        {t("ssv.watch.decrypt")}
      </p>{/if}
  </Card>
{/if}

<style>
  td {
    vertical-align: middle;
  }
</style>
