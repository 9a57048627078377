<script lang="ts">
  import type { ClusterView, OperatorStatus } from "$api";

  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import Notice from "../../components/Notice.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import {
    charonCommand,
    hasLeaver,
    hasNewcomer,
    KEY_CHANGES,
    keyChangeWords,
    type KeyChange,
  } from "../../model/key-shares";
  import { Query } from "../../model/query.svelte";
  import { operatorName } from "../../model/words";
  import Busy from "../forming/Busy.svelte";
  import OwnSeat from "../forming/OwnSeat.svelte";
  import { OwnSeatInput } from "../forming/own-seat.svelte";

  /** Plan of a change of who holds the key. `asked`: number of the operator to replace. */
  let { cluster, asked }: { cluster: ClusterView; asked: number | undefined } = $props();
  const app = useApp();
  const model = app.newCluster.open();
  const own = new OwnSeatInput(app);
  const facts = new Query(app.backend, "cluster");
  const id = $derived(cluster.id);
  $effect(() => {
    if (!app.node.stale) void facts.ask({ cluster: id });
  });

  let change = $state<KeyChange>("replace");
  let leaver = $state<number | null>(null);
  const others = $derived(cluster.seats.filter((seat) => !seat.me));
  // An operator that cannot be reached is the most likely to leave.
  const leaving = $derived(
    others.find((seat) => seat.number === (leaver ?? asked)) ??
      others.find((seat) => seat.state === "dark") ??
      others[0],
  );
  const staying = $derived(hasLeaver(change) ? others.filter((seat) => seat !== leaving) : others);
  const charon = $derived(staying.filter((seat) => seat.client === "charon").map(operatorName));
  const record = $derived(
    facts.latest?.operators.find((operator) => operator.number === leaving?.number)?.enr ?? "enr:…",
  );
  const command = $derived(charonCommand(change, record));
  const name = $derived(leaving === undefined ? "" : operatorName(leaving));

  function option(seat: OperatorStatus): { value: string; label: string } {
    return { value: String(seat.number), label: operatorName(seat) };
  }

  async function plan(): Promise<void> {
    const numbers = hasLeaver(change) && leaving !== undefined ? [leaving.number] : [];
    const done = await model.act("plan_change", {
      cluster: id,
      leaving: numbers,
      joins: hasNewcomer(change),
      seat: own.seat,
    });
    if (!done) return;
    own.forget();
    app.router.go({ name: "forming" });
  }
</script>

<Head title={t("changeKeys.title")} sentence={t("changeKeys.more")} />
{#if model.unfinished}
  <Busy name={model.unfinished.plan.name} />
{:else}
  <Form>
    <div class="stack gap-4">
      <Card>
        <div class="stack">
          <Segmented
            legend={t("changeKeys.what")}
            options={KEY_CHANGES.map((value) => ({ value, label: keyChangeWords(value, name).label }))}
            value={change}
            onchange={(value) => {
              change = value;
            }}
          />
          {#if hasLeaver(change) && leaving !== undefined}
            <p class="label">{t("changeKeys.who")}</p>
            <Segmented
              legend={t("changeKeys.who")}
              options={others.map(option)}
              value={String(leaving.number)}
              onchange={(value) => {
                leaver = Number(value);
              }}
            />
          {/if}
          <p>{keyChangeWords(change, name).text}</p>
          <p>{t("changeKeys.cost")}</p>
        </div>
      </Card>
      {#if charon.length > 0}
        <Notice tone="warning" announced={false}>
          <p><strong>{t("changeKeys.charon", { names: names(charon) })}</strong></p>
          <p>{t("changeKeys.charonText")}</p>
          <p class="number">{command}<Copy text={command} what={t("changeKeys.command")} /></p>
          <p>{t("changeKeys.hearthToo")}</p>
        </Notice>
      {:else}
        <Card quiet><div class="stack"><OwnSeat {own} /></div></Card>
        <div class="stack gap-2 sticks">
          <ErrorCard error={model.error} />
          <SubmitButton
            kind="first"
            announced
            busy={model.busy}
            missing={own.missing}
            next={t("changeKeys.next")}
            working={t("form.openingKeyShares")}
            onclick={() => void plan()}
          >
            {t("changeKeys.plan")}
          </SubmitButton>
        </div>
      {/if}
    </div>
  </Form>
{/if}

<style>
  p {
    max-width: 46rem;
    overflow-wrap: anywhere;
  }
  .label {
    font-weight: 600;
  }
</style>
