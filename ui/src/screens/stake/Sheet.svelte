<script lang="ts">
  import type { SheetParty } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import HexText from "../../components/HexText.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import { short } from "../../lib/format";
  import { isValidatorKey } from "../../lib/hex";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import RealMoney from "../RealMoney.svelte";
  import Figure from "./Figure.svelte";
  import { focused } from "./focus";
  import type { Explanation } from "./sheet";
  import Warnings from "./Warnings.svelte";

  /**
   * The confirmation that the user reads before a transaction goes to their wallet: its amount, sender, recipient and
   * warnings. These come from the node's summary (`sheet`). Without one, it lists the node's sentences (`effects`).
   */
  let {
    explanation,
    network,
    test,
    pays,
    hidesAddresses = false,
    validator = null,
    checks = [],
    risks = [],
    recipients = [],
    lead,
    fee,
    permanence,
  }: {
    explanation: Explanation;
    network: string;
    /** Whether the network is a testnet. */
    test: boolean;
    /** Whether the transaction puts money at stake. On mainnet, that adds a warning. */
    pays: boolean;
    /** Whether to abbreviate addresses, because the payer must get the withdrawal address from their own wallet. */
    hidesAddresses?: boolean;
    /** The public key of the validator that gets the money. The app rejects a transaction with any other key. */
    validator?: string | null;
    /** What the user has to compare before they confirm. These get a box of their own. */
    checks?: readonly string[];
    /** Warnings that the app adds itself, so that the node can't leave them out. */
    risks?: readonly string[];
    /** The recipients of several transfers, shown instead of the contract that makes them. */
    recipients?: readonly SheetParty[];
    /** A first line to show instead of the large amount, for when that money doesn't come from the user's wallet. */
    lead?: string | undefined;
    /** The text of a row for the network fee. Without it, there's no such row. */
    fee?: string | undefined;
    /** Replaces the usual text that says whether the transaction can be undone. */
    permanence?: string | undefined;
  } = $props();
  const { practice } = useApp();
  const id = $props.id();
  const { sheet } = $derived(explanation);
  const { warnings } = $derived(sheet ?? explanation);
  // A practice run abbreviates addresses too, because its contracts have the same addresses as on mainnet.
  const abbreviatesAddresses = $derived(hidesAddresses || practice !== null);
</script>

{#snippet partyRow(term: string, { name, address }: SheetParty)}
  <div>
    <dt>{term}</dt>
    <dd>
      {name}
      {#if address !== null && abbreviatesAddresses && !isValidatorKey(address)}
        <span class="number muted">{short(address)}</span>
      {:else if address !== null}
        <HexValue value={address} />
      {/if}
    </dd>
  </div>
{/snippet}

{#snippet factRow(term: string, value: string)}
  <div>
    <dt>{term}</dt>
    <dd>{value}</dd>
  </div>
{/snippet}

{#snippet validatorKeyRow(value: string)}
  <div>
    <dt>{t("sheet.validatorKey")}</dt>
    <dd><HexValue {value} /></dd>
  </div>
{/snippet}

<section
  {id}
  aria-label={t("sheet.facts")}
  aria-describedby={id}
  class="stack facts transaction"
  tabindex="-1"
  {@attach focused}
>
  {#if sheet === undefined}
    {#each explanation.effects as effect, position (position)}<p><HexText text={effect} /></p>{/each}
    {#if validator !== null}<dl>{@render validatorKeyRow(validator)}</dl>{/if}
  {:else}
    <div>
      {#if lead !== undefined}
        <p><strong>{lead}</strong></p>
      {:else if sheet.amount !== null}
        <Figure amount={sheet.amount} />
      {/if}
      <p><HexText text={sheet.effect} /></p>
    </div>
    <dl class={{ several: recipients.length > 0 }}>
      {#if sheet.amount === null && fee === undefined}
        {@render factRow(t("sheet.amount"), t("sheet.onlyFee"))}
      {:else if sheet.amount !== null && lead !== undefined}
        {@render factRow(t("sheet.amount"), sheet.amount)}
      {/if}
      {@render partyRow(t("sign.from"), sheet.from)}
      {#each recipients as recipient, position (position)}
        {@render partyRow(t("sign.to"), recipient)}
      {:else}
        {@render partyRow(t("sign.to"), sheet.to)}
      {/each}
      {#if validator !== null}{@render validatorKeyRow(validator)}{/if}
      {#if practice === null}
        {@render factRow(t("plan.network"), t(test ? "forming.testMoney" : "forming.realMoney", { network }))}
      {/if}
      {#if fee !== undefined}{@render factRow(t("sheet.fee"), fee)}{/if}
      {@render factRow(t("sheet.duration"), sheet.duration)}
      <div>
        <dt>{t("sheet.permanent")}</dt>
        <dd>
          {#if permanence !== undefined || sheet.permanent}
            <strong>{permanence ?? t("sheet.isPermanent")}</strong>
          {:else}
            {t("sheet.isNotPermanent")}
          {/if}
        </dd>
      </div>
    </dl>
  {/if}
</section>
<Warnings title={t("sheet.checkNow")} warnings={checks} />
<Warnings warnings={[...risks, ...warnings]} />
{#if pays}<RealMoney {test} />{/if}
{#if sheet !== undefined && sheet.background.length > 0}
  <Disclosure title={t("sheet.background")}>
    {#each sheet.background as sentence, position (position)}<p class="facts">{sentence}</p>{/each}
  </Disclosure>
{/if}

<style>
  /* Wide enough for a name and its address in one line. */
  :global(dialog[open]:has(.transaction)) {
    width: min(50rem, 100vw - 2rem);
  }
  p {
    max-width: none;
  }
  .facts {
    overflow-wrap: anywhere;
  }
  dl {
    padding: var(--space-2) var(--space-4);
    border-radius: var(--radius-card);
    background: var(--bg);
  }
  dl > div {
    display: grid;
    grid-template-columns: 6.5rem minmax(0, 1fr);
    padding-block: 0.125rem;
  }
  dt {
    color: var(--text-muted);
  }
  dd {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    column-gap: var(--space-2);
  }
  .several dd {
    justify-content: space-between;
  }
  .number {
    font-size: var(--size-1);
  }
</style>
