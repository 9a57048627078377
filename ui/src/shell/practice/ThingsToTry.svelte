<script lang="ts">
  import type { RehearsalCommand } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";

  /**
   * A dialog in a practice run that simulates events, such as an operator going offline or a lost computer. Each button
   * then opens the real screen for dealing with that event.
   */
  let { onclose }: { onclose: () => void } = $props();
  const { node, rehearsal, router, validators } = useApp();
  const cluster = $derived(node.chosen(null));
  // An SSV committee has different screens, and a practice node can't import an operator key. So some events are only
  // offered for clusters that have key shares.
  const hasKeyShares = $derived(cluster === null || has(cluster, "key_shares"));
  /** The simulated operators that are in the cluster, each with its number there. */
  const clusterOperators = $derived(
    (rehearsal.state?.operators ?? []).flatMap((operator) => {
      const seat = cluster?.seats.find(({ me, nickname }) => !me && nickname === operator.name);
      return seat === undefined ? [] : [{ ...operator, seat: seat.number }];
    }),
  );
  // Only one operator can be lost at a time, because losing too many would end the cluster.
  const operatorToLose = $derived(clusterOperators.find(({ state }) => state === "lost") ?? clusterOperators.at(-1));
  const reachable = $derived(
    (rehearsal.state?.operators ?? []).filter(({ state, outside }) => state !== "lost" && outside !== true),
  );
  const validator = $derived(validators.all[0]);

  /** Runs the command, if any, and closes the dialog. Opens `route` unless the command failed. */
  async function simulate(route: Route, command?: RehearsalCommand): Promise<void> {
    const hasWorked = command === undefined || (await rehearsal.act(command));
    onclose();
    if (hasWorked) router.go(route);
  }
</script>

{#snippet eventButton(text: string, route: Route, command?: RehearsalCommand)}
  <Button small disabled={rehearsal.busy} onclick={() => void simulate(route, command)}>{text}</Button>
{/snippet}

<Dialog title={t("demo.things")} {onclose}>
  <div class="stack gap-2">
    <h3>{t("demo.stopTitle")}</h3>
    <p class="muted">{t("demo.stopText")}</p>
    <div class="buttons">
      {#each reachable as { id, name, state } (id)}
        {const kind = $derived(state === "running" ? "stop" : "start")}
        {@render eventButton(t(`demo.${kind}`, { name }), { name: "home" }, { kind, operator: id })}
      {/each}
    </div>
    {#if hasKeyShares && operatorToLose !== undefined}
      {const { id, name, seat, state } = $derived(operatorToLose)}
      <h3>{t("demo.loseTitle")}</h3>
      <p class="muted">{t("demo.loseText")}</p>
      <div class="buttons">
        {#if state === "lost"}
          {@render eventButton(t("demo.replace", { name }), { name: "change-keys", cluster: null, operator: seat })}
        {:else}
          {@render eventButton(t("demo.lose", { name }), { name: "home" }, { kind: "lose", operator: id })}
        {/if}
      </div>
    {/if}
    {#if hasKeyShares}
      <h3>{t("demo.computerTitle")}</h3>
      <p class="muted">{t("demo.computerText")}</p>
      <div class="buttons">
        {@render eventButton(t("demo.loseComputer"), { name: "bring-back" }, { kind: "lose_computer" })}
      </div>
    {:else if rehearsal.state !== null}
      <h3>{t("demo.ssvTitle")}</h3>
      <p class="muted">{t("demo.ssvText")}</p>
      <div class="buttons">
        {@render eventButton(t("committee.watch"), { name: "fees", account: rehearsal.state.wallet })}
      </div>
    {/if}
    {#if hasKeyShares && validator !== undefined && cluster?.shared === undefined && rehearsal.state?.izar === undefined}
      <h3>{t("demo.izarTitle")}</h3>
      <p class="muted">{t("demo.izarText")}</p>
      <div class="buttons">
        {@render eventButton(t("demo.izarSchedule"), { name: "home" }, { kind: "schedule_izar" })}
      </div>
    {/if}
    {#if hasKeyShares && validator !== undefined}
      <h3>{t("demo.stakeTitle")}</h3>
      <p class="muted">{t(cluster?.shared === undefined ? "demo.stakeText" : "shared.practice.text")}</p>
      <div class="buttons">
        {@render eventButton(t(cluster?.shared === undefined ? "demo.withdraw" : "shared.practice.payOut"), {
          name: "stake",
          validator: validator.pubkey,
        })}
        {@render eventButton(t("demo.exit"), { name: "exit", cluster: null })}
      </div>
    {/if}
  </div>
</Dialog>

<style>
  .buttons + h3 {
    margin-top: var(--space-3);
  }
</style>
