<script lang="ts">
  import type { IzarChoice, IzarGroup } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Tag from "../../components/Tag.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import IzarValidator from "./IzarValidator.svelte";

  /** The choices for Izar, and where each validator of one cluster stands. `about` explains the upgrade. */
  let {
    group,
    about,
    onchoose,
    onopen,
  }: {
    group: IzarGroup;
    about: string;
    onchoose: (choice: IzarChoice, validators: string[]) => void;
    onopen: (dialog: "register" | "cancel", validator: string) => void;
  } = $props();

  /** How many more validators are listed at a time. A cluster can have hundreds. */
  const PAGE = 20;
  let listed = $state(PAGE);
  // The choices start collapsed if everything is decided, but never collapse under the user's pointer.
  let showsOptions = $state(untrack(() => group.validators.some(({ choice }) => choice === null)));
</script>

<Card title={t("ready.group", { name: group.name })}>
  <p class="muted about">{about}</p>
  {#if group.options.length > 0}
    <Disclosure title={t("ready.options")} bind:open={showsOptions}>
      <div class="options">
        {#each group.options as { choice, title, cost, key, steps } (choice)}
          {const able = $derived(group.validators.filter(({ allowed }) => allowed.includes(choice)))}
          {const isChosen = $derived(able.every((validator) => validator.choice === choice))}
          {const label = $derived(
            group.validators.length === 1 ? t("ready.choose") : count("ready.chooseAll", able.length),
          )}
          <div class={["option", { isChosen }]}>
            <div class="row">
              <h3>{title}</h3>
              {#if isChosen}<Tag tone="info">{t("ready.chosen")}</Tag>{/if}
            </div>
            <dl class="small">
              <dt>{t("ready.cost")}</dt>
              <dd>{cost}</dd>
              <dt>{t("ready.key")}</dt>
              <dd>{key}</dd>
              <dt>{t("ready.steps")}</dt>
              <dd>{steps}</dd>
            </dl>
            <Button
              small
              label={`${label}: ${title}`}
              disabled={isChosen}
              onclick={() => {
                onchoose(
                  choice,
                  able.map(({ pubkey }) => pubkey),
                );
              }}
            >
              {label}
            </Button>
          </div>
        {/each}
      </div>
    </Disclosure>
  {/if}

  {#each group.validators.slice(0, listed) as validator (validator.pubkey)}
    <IzarValidator
      {validator}
      options={group.validators.length > 1 ? group.options : []}
      onchoose={(choice) => {
        onchoose(choice, [validator.pubkey]);
      }}
      onopen={(dialog) => {
        onopen(dialog, validator.pubkey);
      }}
    />
  {/each}
  {#if group.validators.length > listed}
    <div class="buttons"><Button small onclick={() => (listed += PAGE)}>{t("ready.more")}</Button></div>
  {/if}
  {#if group.cluster !== null && group.validators.some(({ choice, needs_key }) => choice === "keep" && !needs_key)}
    <p class="buttons"><a href={href({ name: "split-key", cluster: group.cluster })}>{t("splitKey.title")}</a></p>
  {/if}
</Card>

<style>
  .about {
    margin-bottom: var(--space-3);
  }
  .options {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(19rem, 100%), 1fr));
    gap: var(--space-3);
  }
  .option {
    display: grid;
    grid-template-rows: auto 1fr auto;
    gap: var(--space-2);
    justify-items: start;
    padding: var(--space-3);
    border: 1px solid var(--border);
    border-radius: var(--radius-input);
  }
  .isChosen {
    border-color: var(--info);
  }
  dl {
    display: grid;
    grid-template-columns: auto 1fr;
    gap: var(--space-1) var(--space-3);
    align-content: start;
    margin: 0;
  }
  dt {
    color: var(--text-muted);
  }
  dd {
    margin: 0;
  }
</style>
