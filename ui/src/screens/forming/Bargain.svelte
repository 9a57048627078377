<script lang="ts">
  import type { InviteReply } from "$api";

  import HexValue from "../../components/HexValue.svelte";
  import { bytes } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { isChange } from "../../model/key-shares";
  import { isSameAddress, lidoOf, severalAddresses } from "./plan";

  /**
   * Tells someone who has been invited to a cluster what they need, what they get and what they risk by taking a seat.
   * `isOwn` is set if the seat is for another of the organizer's own computers.
   */
  let { invite, isOwn = false }: { invite: InviteReply; isOwn?: boolean } = $props();

  const { plan, committee, disk_bytes: disk } = $derived(invite);
</script>

<dl>
  <dt>{t("join.need")}</dt>
  <dd>
    {disk === undefined ? t("join.computer") : t("join.disk", { size: bytes(disk) })}
    {#if committee !== undefined}{t("join.committeeCost")}{/if}
  </dd>
  <dt>{t("join.get")}</dt>
  <dd>
    {t(plan.real_money ? "join.share" : "join.testnetShare", { network: plan.network })}
    {#if !isOwn}{t("join.unpaid")}{/if}
    {#if severalAddresses(plan).length === 0}
      {t("join.owner")}
      <span class="address"><HexValue value={plan.withdrawal_address} /></span>
    {/if}
    {#if lidoOf(plan.withdrawal_address) !== undefined}
      {t("plan.takes.lido")}
    {:else if !isChange(invite) && !isSameAddress(plan.fee_recipient, plan.withdrawal_address)}
      <!--
        Not shown for a change to an existing cluster. That keeps its current fee recipient, which may differ from the
        one in its cluster lock.
      -->
      {t("join.fees")} <span class="address"><HexValue value={plan.fee_recipient} /></span>
    {/if}
  </dd>
  <dt>{t("join.risk")}</dt>
  <dd>{t(isOwn && plan.split.length > 0 ? "join.ownStake" : "join.onlyDeposit")}</dd>
</dl>

<style>
  dl {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    gap: var(--space-1) var(--space-4);
  }
  .address {
    display: inline-block;
  }
  dt {
    font-weight: 600;
  }
</style>
