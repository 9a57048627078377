<!-- Gives a component the parts of the app that it reads. -->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import { provideApp, type App } from "../../src/model/app.svelte";

  const { app, children }: { app: { [Key in keyof App]?: Partial<App[Key]> }; children: Snippet } = $props();
  provideApp(untrack(() => app) as App);
</script>

{@render children()}
