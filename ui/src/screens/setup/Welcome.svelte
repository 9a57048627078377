<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Head from "../../components/Head.svelte";
  import StartDemo from "../../components/StartDemo.svelte";
  import { t } from "../../lib/messages";
  import { href, type Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { setupOf } from "../../model/setup";
  import Banner from "../cluster/Banner.svelte";
  import OwnValidatorsLink from "../committee/OwnValidatorsLink.svelte";
  import Frame from "./Frame.svelte";
  import Homes from "./Homes.svelte";
  import StepList from "./StepList.svelte";

  /**
   * The Home screen of a node without a cluster. It offers to join a cluster, start one, or try the demo. If a cluster
   * is already being formed, it shows the remaining steps instead.
   */
  const { committee, newCluster, node, router, server } = useApp();
  const id = $props.id();
  const setup = $derived(setupOf(node.view));
  const isPractice = $derived(node.view?.node.practice === true);
</script>

{#if newCluster.unfinished !== null || committee.unfinished !== null}
  {const name = $derived(newCluster.unfinished?.plan.name ?? committee.unfinished?.name ?? t("committee.title"))}
  <Head title={name === "" ? t("forming.title") : name} />
  <Banner cluster={null}>
    <Frame>
      {#if setup !== null}<Card title={t("steps.label")}><StepList {setup} onlyDue /></Card>{/if}
    </Frame>
  </Banner>
{:else}
  <Banner cluster={null}>
    <div class="welcome">
      <div class="stack gap-4">
        <Head title={t("welcome.title")} sentence={t("welcome.sentence")} />
        <ul class="stack gap-4">
          {#if isPractice}
            {@render option("start", { name: "plan" })}
          {:else}
            {@render option("join", { name: "join", link: null })}
            {@render option("start", { name: "start", question: "what" })}
            <li><StartDemo /></li>
          {/if}
        </ul>
        <p class="row other">
          <OwnValidatorsLink />
          {#if server.shell !== null}
            <a href={href({ name: "server" })}>
              {server.name === null ? t("server.connect") : t("server.connectedTo", { name: server.name })}
            </a>
          {/if}
          <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a>
          {#if !isPractice}<a href={href({ name: "move-in" })}>{t("importCharon.title")}</a>{/if}
        </p>
      </div>
      <Homes />
    </div>
  </Banner>
{/if}

{#snippet option(name: "join" | "start", to: Route)}
  <li>
    <div>
      <Button
        kind={isPractice ? "first" : "plain"}
        describedby="{id}-{name}"
        onclick={() => {
          router.go(to);
        }}
      >
        {t(`welcome.way.${name}`)}
      </Button>
      <p id="{id}-{name}" class="muted">{t(`welcome.about.${name}`)}</p>
    </div>
  </li>
{/snippet}

<style>
  .welcome {
    display: grid;
    grid-template-columns: minmax(0, 6fr) minmax(0, 5fr);
    align-items: center;
    gap: var(--space-7);
    width: min(100%, 58rem);
    min-height: 76vh;
    margin-inline: auto;
  }
  .welcome :global(h1) {
    font-size: calc(var(--size-6) * 1.25);
  }
  /* Each option is a large button with its description next to it. */
  ul > li > :global(div) {
    display: grid;
    grid-template-columns: 8.5rem minmax(0, 1fr);
    place-items: center start;
    gap: 0 var(--space-4);
  }
  ul > li > :global(div > :first-child) {
    width: 100%;
    min-height: 3.5rem;
    border-radius: var(--radius-card);
    font: 500 var(--size-4) var(--font-head);
  }
  ul > li > :global(div > :not(:first-child)) {
    grid-column: 2;
    font-size: var(--size-2);
  }
  /* A quiet button here is styled like the links below the list. */
  ul > li > :global(div > button.quiet) {
    min-height: 1.5rem;
    padding: 0;
    border: 0;
    background: none;
    font-weight: 400;
    text-decoration: underline 1px;
    text-underline-offset: 0.2em;
  }
  .other {
    column-gap: var(--space-4);
    padding-top: var(--space-4);
    border-top: 1px solid var(--border);
  }
  @media (max-width: 699px) {
    .welcome {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
