<script lang="ts">
  import type { ClusterView, DrillChoice, DrillKind } from "$api";

  import Card from "../../../components/Card.svelte";
  import Confirmation from "../../../components/Confirmation.svelte";
  import Facts from "../../../components/Facts.svelte";
  import SubmitButton from "../../../components/SubmitButton.svelte";
  import { t } from "../../../lib/messages";
  import { operatorTitle } from "../../../model/words";

  /** Drill to propose, with its time, its possible loss and the operators who must agree. */
  let {
    cluster,
    failure,
    beacons,
    obstacles,
    unasked = [],
    busy,
    onpropose,
  }: {
    cluster: ClusterView;
    failure: DrillKind;
    /** Number of beacon nodes of this node. */
    beacons: number;
    /** Reasons why a drill cannot begin at the moment. */
    obstacles: readonly string[];
    /** Numbers of other operators whose nodes take no part in agreements. */
    unasked?: readonly number[];
    busy: boolean;
    onpropose: (choice: DrillChoice) => void;
  } = $props();
  let told = $state(false);

  const others = $derived(cluster.seats.filter(({ me }) => !me));
  /** Operators who cannot answer here. */
  const foreign = $derived(others.filter(({ client, number }) => client !== "hearth" || unasked.includes(number)));
  const names = $derived(
    others
      .filter((seat) => !foreign.includes(seat))
      .map(operatorTitle)
      .join(", "),
  );
  const facts = $derived([
    { term: t("liveDrill.time"), value: t("liveDrill.anHour") },
    { term: t("liveDrill.loss"), value: t("liveDrill.twoDuties") },
    { term: t("liveDrill.consent"), value: names === "" ? t("liveDrill.noOne") : names },
  ]);
  const text = $derived(
    failure === "leave"
      ? t("liveDrill.leaveText")
      : beacons > 1
        ? t("liveDrill.unplugText")
        : t("liveDrill.unplugOnlyText"),
  );
  const missing = $derived(obstacles[0] ?? (foreign.length > 0 && !told ? t("liveDrill.tellFirst") : null));
</script>

<Card title={failure === "leave" ? t("liveDrill.leave") : t("liveDrill.unplug")}>
  <div class="stack gap-4">
    <p>{text}</p>
    <Facts {facts} />
    {#if foreign.length > 0}
      <Confirmation text={t("liveDrill.told", { names: foreign.map(operatorTitle).join(", ") })} bind:checked={told} />
    {/if}
    <SubmitButton
      {busy}
      {missing}
      next={t("liveDrill.next")}
      working={t("liveDrill.asking")}
      onclick={() => {
        onpropose({ kind: "propose", failure, others_told: told });
      }}
    >
      {t("liveDrill.propose")}
    </SubmitButton>
  </div>
</Card>
