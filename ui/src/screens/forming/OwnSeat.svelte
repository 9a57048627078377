<script lang="ts">
  import type { Snippet } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { OwnSeatInput } from "./own-seat.svelte";

  /**
   * Fields for the user's name and, optionally, the addresses at which the other operators can reach their node.
   * `children` adds a field next to the name.
   */
  let { own, children }: { own: OwnSeatInput; children?: Snippet } = $props();

  const { node, ownComputers } = useApp();
</script>

<div class={{ pair: children !== undefined }}>
  <TextField
    required
    label={ownComputers.t("forming.nickname")}
    hint={ownComputers.t("forming.nicknameHint")}
    autocomplete="nickname"
    bind:value={own.nickname}
  />
  {@render children?.()}
</div>
<!-- In a practice run, all nodes are on this computer, so there are no addresses to enter. -->
{#if node.view?.node.practice !== true}
  <Disclosure title={t("forming.addresses")}>
    <p class="small muted">{t("reach.byItself")}</p>
    <TextField mono label={t("forming.address")} hint={t("reach.addressHint")} bind:value={own.address} />
    <TextField mono label={t("forming.relay")} hint={t("forming.relayHint")} bind:value={own.relay} />
    <TextField mono label={t("forming.listen")} hint={t("forming.listenHint")} bind:value={own.listen} />
  </Disclosure>
{/if}

<style>
  .pair {
    display: grid;
    grid-template-columns: minmax(0, 1fr) minmax(0, 2fr);
    gap: var(--space-3);
    align-items: start;
  }
  p {
    max-width: 46rem;
  }
</style>
