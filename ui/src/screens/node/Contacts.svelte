<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorTitle } from "../../model/words";

  /**
   * Lists the operators who want to be notified when their node goes offline. The user decides whether this node may
   * contact each one's notification server (`goesTo`). `allowed` is `null` until they've decided.
   */
  const { backend, node } = useApp();
  const decision = new Query(backend, "allow_contact");
  const contacts = $derived(
    (node.view?.clusters ?? []).flatMap((cluster) =>
      cluster.absences.contacts.map(({ operator, goes_to: goesTo, allowed }) => {
        const seat = cluster.seats.find(({ number }) => number === operator);
        return {
          id: `${cluster.id} ${operator}`,
          name: seat === undefined ? "" : operatorTitle(seat),
          goesTo,
          allowed,
        };
      }),
    ),
  );
</script>

{#if contacts.length > 0}
  <Card title={t("contacts.title")} opens={contacts.some(({ allowed }) => allowed === null)}>
    <div class="stack gap-4">
      <p>{t("contacts.text")}</p>
      {#each contacts as { id, name, goesTo, allowed } (id)}
        <Switch
          label={t("contacts.allow", { name })}
          on={allowed === true}
          busy={decision.busy}
          onchange={(wanted) => void decision.ask({ goes_to: goesTo, allowed: wanted })}
        >
          <p>{allowed === null ? t("contacts.open", { name, goesTo }) : t("contacts.through", { goesTo })}</p>
        </Switch>
      {/each}
      <ErrorCard error={decision.error} />
    </div>
  </Card>
{/if}
