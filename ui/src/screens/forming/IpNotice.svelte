<script lang="ts">
  import { t } from "../../lib/messages";

  /**
   * Says who can see the IP address of a node. Show it before the user shares an invitation "link", which contains the
   * organizer's addresses, and before they take a "seat". In an SSV committee (`ssv`), that includes all of SSV Network.
   */
  let { before, ssv = false }: { before: "link" | "seat"; ssv?: boolean } = $props();
</script>

<p class="small">{t(before === "seat" && ssv ? "ipNotice.ssv" : `ipNotice.${before}`)}</p>

<style>
  p {
    max-width: none;
  }
</style>
