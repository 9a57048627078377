<script lang="ts">
  import type { PracticeIzar } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";

  /** The practice bar's line while the user takes a validator through Izar, with a button to the page for that step. */
  let { izar }: { izar: PracticeIzar } = $props();
  const { node, router } = useApp();
  const route = $derived.by((): Route | null => {
    const { stage } = izar;
    const cluster = node.chosen(null)?.id;
    if (stage.kind === "register") return { name: "stake", validator: stage.validator };
    return stage.kind === "split" && cluster !== undefined ? { name: "split-key", cluster } : null;
  });
</script>

<p>{t(`demo.izar.${izar.stage.kind}`, { password: izar.password })}</p>
{#if route !== null && route.name !== router.route.name}
  <Button
    small
    onclick={() => {
      router.go(route);
    }}
  >
    {t(route.name === "stake" ? "demo.izarRegister" : "demo.izarSplit")}
  </Button>
{/if}
