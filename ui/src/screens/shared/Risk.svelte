<script lang="ts">
  import Notice from "../../components/Notice.svelte";
  import { headline } from "./words";

  /** The node's words about the risk of a shared stake. */
  let { risk }: { risk: string } = $props();
  const { sentence, more } = $derived(headline(risk));
</script>

<Notice tone="warning" announced={false}><p><strong>{sentence}</strong> {more}</p></Notice>
