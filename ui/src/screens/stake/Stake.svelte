<script lang="ts">
  import type { FollowedRequest, StakeOffer } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import Notice from "../../components/Notice.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { dutiesEndMs, isUnderWay, stagesOf, stakeOf } from "../../model/stake";
  import Controller from "../controller/Controller.svelte";
  import Actions from "./Actions.svelte";
  import EmergencySheet from "./EmergencySheet.svelte";
  import Requests from "./Requests.svelte";
  import { orderedKey } from "./sheet";
  import StakeDialog from "./StakeDialog.svelte";

  /** Stake of any validator, named by its index or its public key. */
  let { validator }: { validator: string } = $props();
  const { backend, node, router, validators } = useApp();
  const stake = new Query(backend, "stake");
  const reply = $derived(stake.latest);
  const all = $derived(stakeOf(node.view).requests);
  let chosen = $state.raw<StakeOffer | null>(null);

  /** Requests at the time of the last question. The node reads whole queues of the chain for each answer. */
  let asked: readonly FollowedRequest[] | null = null;
  function load(): void {
    asked = all;
    void stake.ask({ validator });
  }
  $effect(() => {
    if (node.stale || stake.busy || chosen !== null) return;
    const [now, key] = [all, reply?.pubkey ?? ""];
    if (asked === null || stagesOf(asked, key) !== stagesOf(now, key)) untrack(load);
  });

  const requests = $derived(all.filter((one) => one.validator === reply?.pubkey));
  const current = $derived(requests.filter((one, position) => position === 0 || isUnderWay(one)));
  const earlier = $derived(requests.filter((one) => !current.includes(one)));
  const runsUntilMs = $derived(requests.map((one) => dutiesEndMs(one, reply?.pending ?? [])).find((ms) => ms !== null));
  /** Page with the target of a consolidation. It is an active validator of a cluster, with the same withdrawal address. */
  const target = $derived.by(() => {
    const address = reply?.withdrawal_address?.toLowerCase();
    const [only, ...others] = validators.all.filter(
      (one) => one.stage === "active" && one.withdrawal_address.toLowerCase() === address,
    );
    return href(
      only === undefined || others.length > 0
        ? { name: "validators", cluster: null, find: "" }
        : { name: "stake", validator: only.pubkey },
    );
  });

  const offers = $derived(
    (reply?.actions ?? []).flatMap((offer) => {
      const { kind, refusal } = offer;
      if (kind === "deposit") return [];
      return {
        label: t(`stake.action.${kind}`),
        purpose: t(`stake.purpose.${kind}`),
        refusal,
        choose: () => (chosen = offer),
      };
    }),
  );

  // A shared stake has its own page.
  const pubkey = $derived(validators.all.find(({ index }) => index === validator)?.pubkey ?? validator.toLowerCase());
  const sharing = $derived(node.view?.clusters.find(({ shared }) => shared?.validator === pubkey)?.id);
  $effect(() => {
    if (sharing !== undefined) router.replace({ name: "deposit", cluster: sharing });
  });
</script>

<Head
  answers
  title={t("stake.title", { name: validators.nameOf(reply?.index ?? validator) })}
  sentence={reply?.summary}
>
  {#if reply !== null}<Button small disabled={stake.busy} onclick={load}>
      {stake.busy ? t("stake.refreshing") : t("stake.refresh")}
    </Button>{/if}
</Head>
<div class="stack gap-4">
  <ErrorCard error={stake.error} onretry={load} />
  {#if reply === null}
    {#if stake.error === null}<p>{t("stake.checking")}</p>
      <Skeleton rows={4} />{/if}
  {:else}
    {#if runsUntilMs !== undefined}
      <Notice tone="warning">
        <p class="lead">{t("stake.keepRunning", { when: when(runsUntilMs, node.minuteMs) })}</p>
      </Notice>
    {/if}
    {#if current.length + reply.pending.length > 0}
      <Card title={t("stake.changes")}>
        <div class="stack">
          {#if current.length > 0}<Requests requests={current} next={afterMove} />{/if}
          {#if reply.pending.length > 0}
            <div>
              <p><strong>{t("stake.queues")}</strong></p>
              {#each reply.pending as { text, until_ms: untilMs }, position (position)}
                <p>
                  {text}
                  {#if untilMs !== null}<span class="muted">
                      {t("stake.expected", { when: when(untilMs, node.minuteMs) })}
                    </span>{/if}
                </p>
              {/each}
            </div>
          {/if}
          {#if earlier.length > 0}<Disclosure title={t("stake.earlier")}>
              <Requests requests={earlier} />
            </Disclosure>{/if}
        </div>
      </Card>
    {/if}
    <Card quiet={current.length + reply.pending.length > 0}>
      <Actions {offers} />
    </Card>
    <Card title={t("sheet.validatorKey")} quiet>
      <HexValue value={orderedKey(validator, reply.pubkey)} copyAs={t("sheet.validatorKey")} />
    </Card>
    <Card title={t("exit.address")} quiet>
      <div class="stack">
        {#if reply.withdrawal_address === null}
          <p>{t("stake.noAddress")}</p>
        {:else if chosen?.kind !== "add"}
          <!-- The payer of a top-up takes the address from a wallet. -->
          <p><HexValue value={reply.withdrawal_address} copyAs={t("exit.address")} /></p>
          <Controller address={reply.withdrawal_address} />
        {/if}
        <EmergencySheet about={t("stake.sheetText")} stake={() => Promise.resolve(reply)} />
      </div>
    </Card>
    {#if chosen !== null}
      <StakeDialog
        kind={chosen.kind}
        validator={orderedKey(validator, reply.pubkey)}
        most={chosen.most}
        targets={reply.targets}
        onclose={() => (chosen = null)}
      />
    {/if}
  {/if}
</div>

{#snippet afterMove({ kind, stage }: FollowedRequest)}
  {#if kind === "move" && stage === "done"}<p><a href={target}>{t("stake.withdrawMoved")}</a></p>{/if}
{/snippet}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
