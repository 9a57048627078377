<script lang="ts">
  import Notice from "../../components/Notice.svelte";

  /** The node's words about the risk of a shared stake. */
  let { risk }: { risk: string } = $props();
</script>

<Notice tone="warning" announced={false}><p>{risk}</p></Notice>
