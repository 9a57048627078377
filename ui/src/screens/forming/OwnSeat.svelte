<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { OwnSeatInput } from "./own-seat.svelte";

  /** Name and addresses that the other operators use. */
  let { own }: { own: OwnSeatInput } = $props();
  const { node } = useApp();
</script>

<TextField
  required
  label={t("forming.nickname")}
  hint={t("forming.nicknameHint")}
  autocomplete="nickname"
  bind:value={own.nickname}
/>
<!-- A practice node stays on this computer. -->
{#if node.view?.node.practice !== true}
  <Disclosure title={t("forming.addresses")}>
    <p class="small muted">{t("reach.byItself")}</p>
    <TextField mono label={t("forming.address")} hint={t("reach.addressHint")} bind:value={own.address} />
    <TextField mono label={t("forming.relay")} hint={t("forming.relayHint")} bind:value={own.relay} />
    <TextField mono label={t("forming.listen")} hint={t("forming.listenHint")} bind:value={own.listen} />
  </Disclosure>
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
