<script lang="ts">
  import type { OldClientReply } from "$api";
  import { onMount, type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import type { OldClient } from "./old-client.svelte";

  type Props = {
    client: OldClient;
    onconnected?: () => void;
    /** The form's buttons. They get what's still missing, and the function that connects. */
    buttons: Snippet<[string | null, () => void]>;
  };

  /** Asks for the old client's Keymanager API. The node only sends the token once the user has confirmed the address. */
  let { client, onconnected, buttons }: Props = $props();

  let search = $state.raw<OldClientReply | null>(null);
  let address = $state("");
  let tokenFile = $state("");
  let token = $state("");
  const missing = $derived.by(() => {
    if (address.trim() === "") return t("oldClient.needsAddress");
    return tokenFile.trim() === "" && token.trim() === "" ? t("oldClient.needsToken") : null;
  });

  async function find(): Promise<void> {
    search = (await client.act({ action: "find" })) ?? search;
    const first = search?.found[0];
    if (address === "") address = client.view?.address ?? first?.address ?? "";
    // A token file belongs to one client, so it's only suggested along with that client's address.
    if (tokenFile === "" && address === first?.address) tokenFile = first.token_file ?? "";
  }

  async function connect(): Promise<void> {
    const typed = textIn(token);
    const access = { address: address.trim(), token: typed, token_file: typed === null ? tokenFile.trim() : null };
    if ((await client.act({ action: "connect", access })) === null) return;
    token = "";
    onconnected?.();
  }

  onMount(find);
</script>

<Form>
  {#if search !== null}
    <div class="row">
      <span>{search.found.length > 0 ? t("split.found") : t("oldClient.notFound")}</span>
      {#each search.found as found, position (position)}
        <Button
          small
          onclick={() => {
            address = found.address;
            tokenFile = found.token_file ?? "";
          }}
        >
          {found.program}
        </Button>
      {:else}
        <Button small disabled={client.busy} onclick={() => void find()}>{t("oldClient.findAgain")}</Button>
      {/each}
    </div>
    <Disclosure title={t("oldClient.enable")}><p class="instructions">{search.how_to_enable}</p></Disclosure>
  {/if}
  <TextField mono label={t("oldClient.address")} hint={t("oldClient.addressHint")} bind:value={address} />
  <TextField mono choose={{ what: "file" }} label={t("oldClient.tokenFile")} bind:value={tokenFile} />
  <TextField kind="password" label={t("oldClient.token")} bind:value={token} />
  {@render buttons(missing, () => void connect())}
</Form>

<style>
  .instructions {
    overflow-wrap: anywhere;
    white-space: pre-line;
  }
</style>
