<script lang="ts">
  import type { RehearsalCommand } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";

  /** Events in the life of a cluster. Each leads to the real screen that handles it. */
  let { onclose }: { onclose: () => void } = $props();
  const { node, rehearsal, router, validators } = useApp();
  const cluster = $derived(node.chosen(null));
  // A committee of SSV Network has other screens, and a practice node imports no operator key.
  const hasKeyShares = $derived(cluster === null || has(cluster, "key_shares"));
  const seated = $derived(
    (rehearsal.state?.operators ?? []).flatMap((operator) => {
      const seat = cluster?.seats.find(({ me, nickname }) => !me && nickname === operator.name);
      return seat === undefined ? [] : [{ ...operator, seat: seat.number }];
    }),
  );
  // One loss at a time, because too many would end the cluster.
  const leaver = $derived(seated.find(({ state }) => state === "lost") ?? seated.at(-1));
  const reachable = $derived(
    (rehearsal.state?.operators ?? []).filter(({ state, outside }) => state !== "lost" && outside !== true),
  );
  const validator = $derived(validators.all[0]);

  async function play(route: Route, command?: RehearsalCommand): Promise<void> {
    const hasWorked = command === undefined || (await rehearsal.act(command));
    onclose();
    if (hasWorked) router.go(route);
  }
</script>

{#snippet thing(text: string, route: Route, command?: RehearsalCommand)}
  <Button small disabled={rehearsal.busy} onclick={() => void play(route, command)}>{text}</Button>
{/snippet}

<Dialog title={t("demo.things")} {onclose}>
  <div class="stack gap-2">
    <h3>{t("demo.stopTitle")}</h3>
    <p class="muted">{t("demo.stopText")}</p>
    <div class="buttons">
      {#each reachable as { id, name, state } (id)}
        {@const kind = state === "running" ? "stop" : "start"}
        {@render thing(t(`demo.${kind}`, { name }), { name: "home" }, { kind, operator: id })}
      {/each}
    </div>
    {#if hasKeyShares && leaver !== undefined}
      {@const { id, name, seat, state } = leaver}
      <h3>{t("demo.loseTitle")}</h3>
      <p class="muted">{t("demo.loseText")}</p>
      <div class="buttons">
        {#if state === "lost"}
          {@render thing(t("demo.replace", { name }), { name: "change-keys", cluster: null, operator: seat })}
        {:else}
          {@render thing(t("demo.lose", { name }), { name: "home" }, { kind: "lose", operator: id })}
        {/if}
      </div>
    {/if}
    {#if hasKeyShares}
      <h3>{t("demo.computerTitle")}</h3>
      <p class="muted">{t("demo.computerText")}</p>
      <div class="buttons">
        {@render thing(t("demo.loseComputer"), { name: "bring-back" }, { kind: "lose_computer" })}
      </div>
    {:else if rehearsal.state !== null}
      <h3>{t("demo.ssvTitle")}</h3>
      <p class="muted">{t("demo.ssvText")}</p>
      <div class="buttons">
        {@render thing(t("committee.watch"), { name: "fees", account: rehearsal.state.wallet })}
      </div>
    {/if}
    {#if hasKeyShares && validator !== undefined}
      <h3>{t("demo.stakeTitle")}</h3>
      <p class="muted">{t(cluster?.shared === undefined ? "demo.stakeText" : "shared.practice.text")}</p>
      <div class="buttons">
        {@render thing(t(cluster?.shared === undefined ? "demo.withdraw" : "shared.practice.payOut"), {
          name: "stake",
          validator: validator.pubkey,
        })}
        {@render thing(t("demo.exit"), { name: "exit", cluster: null })}
      </div>
    {/if}
  </div>
</Dialog>

<style>
  .buttons + h3 {
    margin-top: var(--space-3);
  }
</style>
