<script lang="ts">
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { OperatorChoice } from "./choice";

  /**
   * One field per SSV operator for the address of its key ceremony (DKG) server. A field is optional if the operator
   * directory lists an address.
   */
  let { plan, operators, directory }: { plan: OperatorChoice; operators: number[]; directory: SsvDirectory } = $props();
</script>

{#if operators.length > 0}
  <div role="group" aria-label={t("ssv.servers")}>
    {#each operators as operator (operator)}
      {const listedAddress = $derived(directory.get(operator)?.server ?? "")}
      <TextField
        required={listedAddress === ""}
        placeholder={listedAddress}
        mono
        label={t("ssv.server", { operator })}
        bind:value={
          () => plan.server(operator),
          (typed) => {
            plan.setServer(operator, typed);
          }
        }
      />
    {/each}
  </div>
  <p class="small muted">{t("ssv.serversText")}</p>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(11rem, 1fr));
    gap: var(--space-2);
  }
</style>
