<script lang="ts">
  import type { ClientsOrder, ClientView } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { filledIn } from "../../model/clients";
  import ChangeDialog from "./ChangeDialog.svelte";

  /** Adds an option to the command line of a client, or drops one. */
  let { client, onclose }: { client: ClientView; onclose: () => void } = $props();
  let [added, dropped] = $state(["", ""]);
  let reset = $state(false);
  /** Options of the fields, once the owner has finished typing. */
  let typed = $state.raw<{ add: string[]; drop: string[] }>({ add: [], drop: [] });
  const order: ClientsOrder | null = $derived(
    reset || typed.add.length + typed.drop.length > 0
      ? { kind: "options", layer: client.layer, ...typed, reset }
      : null,
  );

  function useFields(): void {
    typed = { add: filledIn([added]), drop: filledIn([dropped]) };
  }
</script>

<ChangeDialog title={t("ownClients.optionsTitle")} {order} {onclose}>
  <TextField
    label={t("ownClients.addOption")}
    hint={t("ownClients.addOptionHint")}
    mono
    onchange={useFields}
    bind:value={added}
  />
  <TextField label={t("ownClients.dropOption")} mono onchange={useFields} bind:value={dropped} />
  <Confirmation text={t("ownClients.resetOptions")} bind:checked={reset} />
</ChangeDialog>
