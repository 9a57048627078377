<script lang="ts">
  import ExternalLink from "@lucide/svelte/icons/external-link";

  import { useApp } from "../model/app.svelte";
  import { followLink } from "../model/outside";

  /** Link to a web page. It opens the browser. */
  let { url, label }: { url: string; label: string } = $props();
  const app = useApp();
</script>

<p>
  <a
    href={url}
    title={url}
    target="_blank"
    rel="noreferrer"
    onclick={(event) => {
      followLink(app, event, url);
    }}
  >
    {label}
    <ExternalLink size={15} aria-hidden="true" />
  </a>
</p>

<style>
  a {
    font-weight: 600;
  }
  a :global(svg) {
    vertical-align: -2px;
  }
</style>
