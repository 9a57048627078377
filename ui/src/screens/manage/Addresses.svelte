<script lang="ts">
  import { untrack } from "svelte";

  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { listIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { SettingsModel } from "../../model/settings.svelte";
  import { operatorName } from "../../model/words";
  import Saved from "../node/Saved.svelte";
  import SettingsCard from "../node/SettingsCard.svelte";

  /** The form for one cluster's network addresses: where this node listens, and where to reach each other operator. */
  let { cluster }: { cluster: ClusterView } = $props();
  const app = useApp();
  // Reading `cluster.id` once is enough, because each cluster gets its own instance of this component.
  const settings = new SettingsModel(
    app.backend,
    untrack(() => cluster.id),
  );
  /** Unsaved edits, keyed by operator number, or by "listen" for this node's own addresses. */
  let edits = $state<Record<string, string>>({});
  $effect(() => {
    if (app.node.connected) void settings.load();
  });

  const others = $derived(cluster.seats.filter((seat) => !seat.me));
  const saved = $derived(settings.reply?.settings ?? null);
  const addressesText = (number: number): string =>
    edits[String(number)] ?? (saved?.peers.find((peer) => peer.number === number)?.addresses ?? []).join(", ");
  const listenText = $derived(edits["listen"] ?? (saved?.listen ?? []).join(", "));

  async function save(): Promise<void> {
    const peers = others
      .map(({ number }) => ({ number, addresses: listIn(addressesText(number)) }))
      .filter((peer) => peer.addresses.length > 0);
    if (await settings.change({ listen: listIn(listenText), peers })) edits = {};
  }
</script>

<SettingsCard {settings} fields={["listen", "peers"]}>
  <Form>
    <p>{t("addresses.text")}</p>
    {#if saved !== null}
      <TextField
        mono
        label={t("ports.listen")}
        hint={t("addresses.listenHint")}
        bind:value={() => listenText, (text) => (edits["listen"] = text)}
      />
      {#each others as seat (seat.number)}
        <TextField
          mono
          label={t("addresses.of", { name: operatorName(seat) })}
          bind:value={() => addressesText(seat.number), (text) => (edits[String(seat.number)] = text)}
        />
      {/each}
      <p class="small muted">{t("addresses.hint")}</p>
      <div>
        <Button submits disabled={settings.busy || Object.keys(edits).length === 0} onclick={() => void save()}>
          {t("node.save")}
        </Button>
      </div>
    {/if}
    <Saved {settings} />
  </Form>
</SettingsCard>
