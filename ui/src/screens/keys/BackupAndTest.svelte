<script lang="ts">
  import BackUp from "./BackUp.svelte";
  import TestBackup from "./TestBackup.svelte";

  /** Backup of a cluster or of the operator key, and its test, which gets the file that was just written. */
  let {
    cluster,
    ofOperator = false,
    stored = "none",
    onchange,
  }: {
    cluster: string | null;
    ofOperator?: boolean;
    /** State of the latest backup. */
    stored?: "none" | "untested" | "tested";
    onchange: () => void;
  } = $props();
  let path = $state("");
  let tested = $state(false);
  let isMade = $state(false);
  let form = $state<HTMLElement>();

  function onmade(file: string): void {
    [path, tested] = [file, false];
    isMade = true;
    onchange();
  }
  function ontested(): void {
    tested = true;
    onchange();
  }
  function startTest(): void {
    form?.querySelector<HTMLElement>("input[type=password]")?.focus();
  }
</script>

<BackUp leads={!isMade && stored === "none"} {cluster} {ofOperator} {onmade} ontest={tested ? null : startTest} />
<div bind:this={form}>
  <TestBackup leads={isMade ? !tested : stored === "untested"} {cluster} {ofOperator} bind:path {ontested} />
</div>
