<script lang="ts">
  // The user's nodes, below the sidebar. One click switches the window to another node.

  import Plus from "@lucide/svelte/icons/plus";

  import Shape from "../components/Shape.svelte";
  import type { ShapeName } from "../components/shape-name";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { stateWords, type NodeState } from "../model/nodes.svelte";

  const { nodes } = useApp();

  const SHAPES: Record<NodeState, ShapeName> = {
    unused: "pending",
    stopped: "pending",
    setup: "pending",
    working: "pending",
    connecting: "pending",
    healthy: "full",
    degraded: "half",
    needs_you: "half",
    unknown: "question",
    signed_out: "question",
    unreachable: "question",
    down: "hollow",
    not_signing: "crossed",
  };
</script>

<nav aria-label={t("nodes.title")}>
  <p class="title small muted" aria-hidden="true">{t("nodes.title")}</p>
  <ul>
    {#each nodes.list as node (node.id)}
      <li>
        <button
          type="button"
          aria-current={node.isShown ? "true" : undefined}
          title="{node.name}: {stateWords(node)}"
          onclick={() => void nodes.show(node.id)}
        >
          <Shape shape={SHAPES[node.state]} />
          <span class="words">
            <span class="node">{node.name}</span>
            <span class={["state", { calls: node.isWaiting || node.state === "unreachable" }]}>{stateWords(node)}</span>
          </span>
        </button>
      </li>
    {/each}
  </ul>
  <button
    type="button"
    class="add"
    title={t("nodes.add")}
    onclick={() => {
      nodes.addServer();
    }}
  >
    <Plus size={16} aria-hidden="true" />
    <span class="words">{t("nodes.add")}</span>
  </button>
</nav>

<style>
  nav {
    display: flex;
    flex: none;
    flex-direction: column;
    /* The sidebar above decides the width, if there is one. */
    width: 0;
    min-width: 100%;
    max-height: 50vh;
    padding: var(--space-2);
    border-top: 1px solid var(--border);
    border-inline-end: 1px solid var(--border);
  }
  nav:only-child {
    flex: 1;
    justify-content: flex-end;
    width: var(--sidebar);
    max-height: 100vh;
    border-top: 0;
  }
  .title {
    padding-inline: var(--space-2);
  }
  ul {
    overflow: hidden auto;
  }
  button {
    position: relative;
    display: flex;
    align-items: center;
    gap: var(--space-2);
    width: 100%;
    min-height: 1.75rem;
    padding: 2px var(--space-2);
    border: 0;
    border-radius: var(--radius-card);
    background: none;
    color: var(--text);
    font-size: var(--size-1);
    line-height: 1.25;
    text-align: start;
  }
  button:hover {
    background: var(--surface-2);
  }
  button:focus-visible {
    outline-offset: -2px;
  }
  button[aria-current] {
    background: var(--accent-soft);
  }
  button[aria-current] .node {
    font-weight: 600;
  }
  .words {
    display: grid;
    min-width: 0;
  }
  .node {
    overflow-wrap: anywhere;
  }
  .state,
  .add {
    color: var(--text-muted);
  }
  .calls {
    color: var(--warn);
    font-weight: 600;
  }
  .add {
    flex: none;
  }
  @media (max-width: 899px) {
    nav,
    nav:only-child {
      width: 5.5rem;
      padding-inline: 2px;
    }
    /* Beside the collapsed sidebar, each node has its name below its state's shape. */
    button {
      flex-direction: column;
      gap: 0;
      padding-inline: 0;
      text-align: center;
    }
    .node {
      font-size: 0.6875rem;
    }
    .title,
    .state,
    .add .words {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
      white-space: nowrap;
    }
  }
  @media (forced-colors: active) {
    button[aria-current] {
      outline: 2px solid Highlight;
      outline-offset: -2px;
    }
  }
</style>
