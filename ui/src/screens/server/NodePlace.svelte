<script lang="ts">
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";

  /** The first question of the setup, with its present answer. */
  const { server } = useApp();
  const id = $props.id();
</script>

<div class="stack gap-2" role="group" aria-labelledby={id}>
  <p {id}><strong>{t("server.where")}</strong> <span class="muted">{t("server.whereHint")}</span></p>
  <p class="row">
    <span class="answer" aria-current="true">{t("server.place", { name: server.name ?? t("computer.local") })}</span>
    <a class="answer" href={href({ name: "server" })}>{server.isUsed ? t("server.change") : t("server.connect")}</a>
  </p>
</div>

<style>
  div {
    margin-bottom: var(--space-3);
  }
  .answer {
    padding: var(--space-1) var(--space-3);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    overflow-wrap: anywhere;
  }
  [aria-current] {
    border-color: currentcolor;
    background: var(--surface);
    font-weight: 600;
  }
  [aria-current]::before {
    content: "✓ ";
  }
</style>
