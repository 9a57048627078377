<script lang="ts">
  import type { ClientView } from "$api";
  import { untrack } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { givenPaths, needsJava } from "../../model/clients";
  import ChangeDialog from "./ChangeDialog.svelte";
  import Choice from "./Choice.svelte";

  /** Replaces a client with another one, or with another download of the owner. */
  let { client, onclose }: { client: ClientView; onclose: () => void } = $props();
  const names = $derived([...client.alternatives, client.name]);
  let name = $state(untrack(() => client.alternatives[0] ?? client.name));
  let [program, java] = $state(["", ""]);
  /** Paths of the fields, once the owner has finished typing. */
  let programs = $state.raw<string[]>([]);

  function usePaths(): void {
    programs = givenPaths([program, java]);
  }
  function choose(other: string): void {
    [name, program, java, programs] = [other, "", "", []];
  }
</script>

<ChangeDialog title={t("ownClients.switchTitle", { name })} order={{ kind: "switch", client: name, programs }} {onclose}>
  <Choice label={t(`ownClients.layer.${client.layer}`)} {names} value={name} onchange={choose} />
  <Disclosure title={t("ownClients.useOwn")} open={client.version === null}>
    <TextField label={t("ownClients.program", { name })} mono choose={{ what: "file" }} onchange={usePaths} bind:value={program} />
    {#if needsJava(name)}
      <TextField label={t("ownClients.program", { name: "Java" })} mono choose={{ what: "file" }} onchange={usePaths} bind:value={java} />
    {/if}
  </Disclosure>
</ChangeDialog>
