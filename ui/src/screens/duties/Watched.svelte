<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import Table from "../../components/Table.svelte";
  import TextField from "../../components/TextField.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { indexesIn } from "../../model/compared";
  import { Query } from "../../model/query.svelte";

  /** Validators that the node watches without their keys, and a form to add some. */
  const { backend, node } = useApp();
  const list = new Query(backend, "watch");
  const changed = new Query(backend, "watch");
  let typed = $state("");

  $effect(() => {
    // New votes arrive every few minutes.
    void node.minuteMs;
    void list.ask({ add: [], remove: [] });
  });

  const watched = $derived(list.latest?.validators ?? []);
  const error = $derived(changed.error ?? list.error);
  const indexes = $derived(indexesIn(typed));

  async function change(added: string[], removed: string[]): Promise<void> {
    await changed.ask({ add: added, remove: removed });
    if (changed.answer.kind !== "done") return;
    if (added.length > 0) typed = "";
    await list.ask({ add: [], remove: [] });
  }
</script>

<Card title={t("watch.title")} quiet>
  <div class="stack">
    <p>{t("watch.text")}</p>
    {#if watched.length > 0}
      <Table
        label={t("watch.list")}
        columns={[t("watch.validator"), t("watch.since"), t("watch.votes"), t("watch.change")]}
      >
        {#each watched as { index, since_ms, slashed, result } (index)}
          <tr>
            <th scope="row" class="number">
              <a href={href({ name: "stake", validator: index })} aria-label={t("stake.title", { name: index })}>
                {index}
              </a>
            </th>
            <td>{when(since_ms, node.minuteMs)}</td>
            <td><p>{slashed ? `${t("watch.slashed")} ${result}` : result}</p></td>
            <td>
              <Button small label={t("watch.stopOf", { index })} onclick={() => void change([], [index])}>
                {t("watch.stop")}
              </Button>
            </td>
          </tr>
        {/each}
      </Table>
    {/if}
    <ErrorCard {error} />
    <Form>
      <TextField label={t("watch.index")} hint={t("watch.hint")} bind:value={typed} />
      <SubmitButton
        busy={changed.busy}
        missing={indexes.length === 0 ? t("watch.needsIndex") : null}
        onclick={() => void change(indexes, [])}
      >
        {t("watch.add")}
      </SubmitButton>
    </Form>
  </div>
</Card>

<style>
  td p {
    max-width: 18rem;
  }
</style>
