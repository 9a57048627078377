<script lang="ts">
  import { untrack } from "svelte";

  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { listIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { SettingsModel } from "../../model/settings.svelte";
  import { operatorName } from "../../model/words";
  import Saved from "../node/Saved.svelte";

  /** Listen addresses of this node and addresses of the other operators, for one cluster. */
  let { cluster }: { cluster: ClusterView } = $props();
  const app = useApp();
  // Each cluster has its own instance of this component.
  const settings = new SettingsModel(
    app.backend,
    untrack(() => cluster.id),
  );
  let typed = $state<Record<string, string>>({});
  $effect(() => {
    if (app.node.connected) void settings.load();
  });

  const others = $derived(cluster.seats.filter((seat) => !seat.me));
  const kept = $derived(settings.reply?.settings ?? null);
  const shown = (number: number): string =>
    typed[String(number)] ?? (kept?.peers.find((peer) => peer.number === number)?.addresses ?? []).join(", ");
  const listen = $derived(typed["listen"] ?? (kept?.listen ?? []).join(", "));

  async function save(): Promise<void> {
    const peers = others
      .map(({ number }) => ({ number, addresses: listIn(shown(number)) }))
      .filter((peer) => peer.addresses.length > 0);
    if (await settings.change({ listen: listIn(listen), peers })) typed = {};
  }
</script>

<Card>
  <Form>
    <p>{t("addresses.text")}</p>
    {#if kept !== null}
      <TextField
        mono
        label={t("ports.listen")}
        hint={t("addresses.listenHint")}
        bind:value={() => listen, (text) => (typed["listen"] = text)}
      />
      {#each others as seat (seat.number)}
        <TextField
          mono
          label={t("addresses.of", { name: operatorName(seat) })}
          bind:value={() => shown(seat.number), (text) => (typed[String(seat.number)] = text)}
        />
      {/each}
      <p class="small muted">{t("addresses.hint")}</p>
      <div>
        <Button submits disabled={settings.busy || Object.keys(typed).length === 0} onclick={() => void save()}>
          {t("node.save")}
        </Button>
      </div>
    {/if}
    <Saved {settings} />
  </Form>
</Card>
