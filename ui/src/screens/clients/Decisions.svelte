<script lang="ts">
  import type { ClientRemedy, ClientsOrder, ClientView } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import Release from "./Release.svelte";

  /**
   * Buttons for the decisions that one managed Ethereum client is waiting for: applying the node's suggested fix for a
   * failed or doubtful start (`remedy`), canceling a requested `replacement`, and approving an `update`.
   */
  let {
    client,
    disabled,
    onconfirm,
    onapply,
  }: {
    client: ClientView;
    disabled: boolean;
    /** Opens a confirmation dialog, which shows the effects of the change before applying it. */
    onconfirm: (order: ClientsOrder, title: string) => void;
    /** Applies the change immediately. If `files` is given, the node installs no other files. */
    onapply: (order: ClientsOrder, files?: string[]) => void;
  } = $props();

  const { name, layer, remedy, replacement, update } = $derived(client);

  /** Returns the request that carries out a remedy, and the label of its button. */
  function actionForRemedy(remedy: ClientRemedy): { order: ClientsOrder; title: string } {
    switch (remedy.kind) {
      case "switch":
        return {
          order: { kind: "switch", client: remedy.client, programs: [] },
          title: t("ownClients.instead", { name: remedy.client }),
        };
      case "go_back":
        return {
          order: { kind: "switch", client: `${name}@${remedy.version}`, programs: [], resync: true },
          title: t("ownClients.goBack", { name, version: remedy.version }),
        };
      case "proceed":
        return { order: { kind: "proceed", layer }, title: t("ownClients.proceed", { name: replacement ?? name }) };
    }
  }
</script>

{#if remedy ?? replacement}
  <div class="buttons gap-2">
    {#if remedy}
      {const { order, title } = $derived(actionForRemedy(remedy))}
      <Button
        small
        kind="first"
        {disabled}
        onclick={() => {
          onconfirm(order, title);
        }}
      >
        {title}…
      </Button>
    {/if}
    {#if replacement}
      <Button
        small
        {disabled}
        onclick={() => {
          onapply({ kind: "cancel", layer });
        }}
      >
        {t("ownClients.cancel", { name: replacement })}
      </Button>
    {/if}
  </div>
{/if}
{#if update}
  <div class="stack gap-2">
    <div>
      <strong>{t("ownClients.available", { name, version: update.version })}</strong>
      <Release {name} release={update} />
    </div>
    <div class="row">
      <Button
        small
        kind="first"
        {disabled}
        onclick={() => {
          onapply({ kind: "update", now: false }, update.files);
        }}
      >
        {t("ownClients.approve", { name })}
      </Button>
      <p class="small muted">{t("ownClients.approveHint")}</p>
    </div>
  </div>
{/if}
