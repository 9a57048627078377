<script lang="ts">
  import type { ClientView } from "$api";
  import { untrack } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { filledIn } from "../../model/clients";
  import { Query } from "../../model/query.svelte";
  import ChangeDialog from "./ChangeDialog.svelte";
  import Choice from "./Choice.svelte";

  /** Replaces a client with another one, with another version, or with a download of the owner. */
  let { client, network, onclose }: { client: ClientView; network: string; onclose: () => void } = $props();
  const names = $derived([...client.alternatives, client.name]);
  let name = $state(untrack(() => client.alternatives[0] ?? client.name));
  let [program, runtimePath] = $state(["", ""]);
  let [typedVersion, version] = $state(["", ""]);
  /** Paths of the fields, once the owner has finished typing. */
  let programs = $state.raw<string[]>([]);
  /** An offer with the client names the runtime that it needs. */
  const suggestion = new Query(useApp().backend, "suggest_clients");
  const runtime = $derived(suggestion.latest?.clients.find((offered) => offered.name === name)?.runtime);
  $effect(
    () =>
      void suggestion.ask({ network: untrack(() => network), folder: null, clients: [name], programs: [], seat: null }),
  );

  function usePaths(): void {
    programs = filledIn([program, runtimePath]);
  }
  function choose(other: string): void {
    [name, program, runtimePath, programs] = [other, "", "", []];
    typedVersion = version = "";
  }
</script>

<ChangeDialog
  title={t("ownClients.switchTitle", { name })}
  order={{ kind: "switch", client: version === "" ? name : `${name}@${version}`, programs }}
  {onclose}
>
  <Choice label={t(`ownClients.layer.${client.layer}`)} {names} value={name} onchange={choose} />
  <Disclosure title={t("ownClients.useOwn")} open={client.version === null}>
    <TextField
      label={t("ownClients.version")}
      hint={t("ownClients.versionHint")}
      mono
      onchange={() => (version = typedVersion.trim())}
      bind:value={typedVersion}
    />
    <TextField
      label={t("ownClients.program", { name })}
      mono
      choose={{ what: "file" }}
      onchange={usePaths}
      bind:value={program}
    />
    {#if runtime}
      <TextField
        label={t("ownClients.program", { name: runtime })}
        mono
        choose={{ what: "file" }}
        onchange={usePaths}
        bind:value={runtimePath}
      />
    {/if}
  </Disclosure>
</ChangeDialog>
