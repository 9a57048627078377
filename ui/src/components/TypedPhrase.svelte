<script lang="ts">
  import type { Snippet } from "svelte";

  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import Button from "./Button.svelte";

  /** Confirmation for irreversible actions (grade 3): time to read, then a phrase to type. */
  let {
    phrase,
    act,
    busy,
    onact,
    other,
  }: {
    phrase: string;
    act: string;
    busy: boolean;
    onact: () => void;
    /** Another button. */
    other?: Snippet;
  } = $props();
  const READ_MS = 10_000;
  const app = useApp();
  const id = $props.id();
  const shownMs = app.clock.now();
  let text = $state("");
  const left = $derived(Math.max(0, Math.ceil((shownMs + READ_MS - app.node.nowMs) / 1_000)));
  const typed = $derived(text.trim().toLowerCase() === phrase.toLowerCase());
</script>

<label for={id}>{t("phrase.type", { phrase })}</label>
<input {id} type="text" autocomplete="off" spellcheck="false" aria-describedby="{id}-wait" bind:value={text} />
<!-- A screen reader does not read each second. -->
<p id="{id}-wait" class="small muted" aria-live={left > 0 ? "off" : "polite"}>
  {left > 0 ? t("phrase.wait", { n: left }) : typed ? t("phrase.ready") : t("phrase.notTyped")}
</p>
<div class="buttons">
  {@render other?.()}
  <Button kind="danger" disabled={left > 0 || !typed || busy} describedby="{id}-wait" onclick={onact}>{act}</Button>
</div>

<style>
  input {
    width: 100%;
    max-width: 20rem;
    min-height: 2.5rem;
  }
</style>
