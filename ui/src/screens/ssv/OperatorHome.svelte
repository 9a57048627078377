<script lang="ts">
  import type { SsvOperatorView } from "$api";

  import TitleRegion from "../../components/TitleRegion.svelte";
  import { when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Banner from "../cluster/Banner.svelte";
  import OwnValidatorsLink from "../committee/OwnValidatorsLink.svelte";
  import Committees from "./Committees.svelte";
  import OperatorFigures from "./OperatorFigures.svelte";

  /** The Home screen of a node that runs a registered SSV operator, and no cluster. */
  let { operator }: { operator: SsvOperatorView } = $props();
  const { node } = useApp();
  /** A fee increase that has been announced, but not confirmed yet. */
  const announced = $derived(operator.terms?.announced);
</script>

<TitleRegion title={t("ssvSeat.own")}>
  {#snippet children(id)}<h1 class="aside" {id} tabindex="-1">{t("ssvSeat.own")}</h1>{/snippet}
</TitleRegion>
<Banner cluster={null} praise={operator.sentence}>
  <OperatorFigures {operator} />
  <Committees />
  {#if operator.liquidated > 0}<p>{count("ssvHome.liquidated", operator.liquidated)}</p>{/if}
  {#if announced !== undefined && node.nowMs <= announced.until_ms}
    {const from = $derived(when(announced.from_ms, node.nowMs))}
    {const until = $derived(when(announced.until_ms, node.nowMs))}
    <p><strong>{t("ssvSeat.announced", { amount: announced.yearly_fee, from, until })}</strong></p>
  {/if}
  <p class="row"><OwnValidatorsLink /> <a href={href({ name: "ssv-operator" })}>{t("ssvHome.manage")}</a></p>
</Banner>
