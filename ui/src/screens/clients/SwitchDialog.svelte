<script lang="ts">
  import type { ClientView } from "$api";
  import { untrack } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { filledIn } from "../../model/clients";
  import { partWord } from "../../model/diversity";
  import { Query } from "../../model/query.svelte";
  import ChangeDialog from "./ChangeDialog.svelte";
  import Choice from "./Choice.svelte";

  /**
   * A dialog for replacing a managed Ethereum client with another client, another version, or the user's own binary.
   */
  let { client, network, onclose }: { client: ClientView; network: string; onclose: () => void } = $props();

  const names = $derived([...client.alternatives, client.name]);
  let name = $state(untrack(() => client.alternatives[0] ?? client.name));
  let binaryPath = $state("");
  let runtimePath = $state("");
  let typedVersion = $state("");

  /** The version to request, updated once the user has finished typing. Empty for the default version. */
  let version = $state("");

  /** The paths to send to the node, updated once the user has finished typing. */
  let programs = $state.raw<string[]>([]);

  /** An installation offer is only requested to learn whether the selected client needs a runtime, such as Java. */
  const suggestion = new Query(useApp().backend, "suggest_clients");
  const runtime = $derived(suggestion.latest?.clients.find((offered) => offered.name === name)?.runtime);
  $effect(
    () =>
      void suggestion.ask({ network: untrack(() => network), folder: null, clients: [name], programs: [], seat: null }),
  );

  function commitPaths(): void {
    programs = filledIn([binaryPath, runtimePath]);
  }

  function chooseClient(other: string): void {
    name = other;
    binaryPath = "";
    runtimePath = "";
    programs = [];
    version = "";
    typedVersion = "";
  }
</script>

<ChangeDialog
  title={t("ownClients.switchTitle", { name })}
  order={{ kind: "switch", client: version === "" ? name : `${name}@${version}`, programs }}
  {onclose}
>
  <Choice label={partWord(`${client.layer}_client`)} {names} value={name} onchange={chooseClient} />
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
      onchange={commitPaths}
      bind:value={binaryPath}
    />
    {#if runtime}
      <TextField
        label={t("ownClients.program", { name: runtime })}
        mono
        choose={{ what: "file" }}
        onchange={commitPaths}
        bind:value={runtimePath}
      />
    {/if}
  </Disclosure>
</ChangeDialog>
