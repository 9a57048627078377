<script lang="ts">
  import { WORKING_WAYS, type Reachability, type SetReachRequest } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";

  /**
   * Shows how the other operators can reach this computer (`reach.way`). If they can't, the user can choose Obol's
   * relays or another relay, or say that all nodes are on the same home network ("one_home").
   */
  let {
    reach,
    invites,
    isChange = false,
    leads,
    busy,
    onchoose,
  }: {
    reach: Reachability;
    /** Whether this computer creates the invitations. */
    invites: boolean;
    /** Whether an existing cluster is being changed. */
    isChange?: boolean;
    /** Whether this is the main content of the screen, and so has the primary button. */
    leads: boolean;
    busy: boolean;
    onchoose: (choice: SetReachRequest) => void;
  } = $props();

  // A changed cluster keeps its way of connecting, but a new operator may be outside of the home network.
  const mayOutgrowHomeNetwork = $derived(reach.way === "one_home" && isChange);
  const needsChoice = $derived(reach.way === "none" || reach.needs_relay || mayOutgrowHomeNetwork);
  const offersHomeNetwork = $derived(reach.way === "none" || reach.way === "untested");
  const hasNoInvitation = $derived(invites && !WORKING_WAYS.includes(reach.way));
  let relay = $state("");
  let choseHomeNetwork = $state(false);

  // The home network option only needs a network connection, so if it still fails, this computer has none.
  const lacksNetwork = $derived(choseHomeNetwork && !busy && reach.way === "none");

  function choose(choice: Partial<SetReachRequest>): void {
    onchoose({ obol_relays: false, relay: null, one_home: null, ...choice });
  }
</script>

{#if needsChoice}<Card quiet={!leads}>{@render content()}</Card>{:else}{@render content()}{/if}

{#snippet content()}
  <div class="stack">
    <p role="status" class={needsChoice ? "lead" : "muted"}>{reach.found}</p>
    {#if reach.remedy !== null}<p>{reach.remedy}</p>{/if}
    {#if needsChoice && offersHomeNetwork}<p>{t("reach.oneHomeHint")}</p>{/if}
    {#if hasNoInvitation}<p>{t("reach.noInvitation")}</p>{/if}
    {#if reach.needs_relay}<p>{t("reach.question")}</p>{/if}
    {#if reach.relay_learns !== null}<p class="small muted">{reach.relay_learns}</p>{/if}
    {#if needsChoice}
      <div class="buttons">
        {#if reach.needs_relay}
          <Button
            kind={leads ? "first" : "plain"}
            disabled={busy}
            onclick={() => {
              choose({ obol_relays: true });
            }}
          >
            {t("reach.useObol")}
          </Button>
        {/if}
        {#if offersHomeNetwork}
          <Button
            disabled={busy}
            onclick={() => {
              choose({ one_home: true });
              choseHomeNetwork = true;
            }}
          >
            {t("reach.oneHome")}
          </Button>
        {/if}
      </div>
      {#if lacksNetwork}<Notice tone="warning"><p>{t("reach.oneHomeOffline")}</p></Notice>{/if}
      <Disclosure title={t("reach.otherRelay")}>
        <Form>
          <TextField mono label={t("forming.relay")} hint={t("reach.relayHint")} bind:value={relay} />
          <div>
            <Button
              submits
              disabled={busy || relay.trim() === ""}
              onclick={() => {
                choose({ relay: relay.trim() });
              }}
            >
              {t("reach.useRelay")}
            </Button>
          </div>
        </Form>
      </Disclosure>
    {/if}
  </div>
{/snippet}

<style>
  p {
    max-width: 46rem;
  }
</style>
