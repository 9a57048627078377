<script lang="ts">
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { SsvPlan } from "./plan.svelte";

  /** Servers of a key ceremony, and the folder for its result. */
  let { plan, directory }: { plan: SsvPlan; directory: SsvDirectory } = $props();
</script>

<TextField
  required
  mono
  choose={{ what: "folder" }}
  label={t("ssv.folder")}
  hint={t("ssv.folderHint")}
  bind:value={plan.input.folder}
/>
{#if plan.chosen.length > 0}
  <div role="group" aria-label={t("ssv.servers")}>
    {#each plan.chosen as operator (operator)}
      {@const listed = directory.get(operator)?.server ?? ""}
      <TextField
        required={listed === ""}
        placeholder={listed}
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
