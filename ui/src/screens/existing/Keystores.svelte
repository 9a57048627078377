<script lang="ts">
  import type { OpenKeystoresReply } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import KeystoreSourceField from "../old-client/KeystoreSourceField.svelte";
  import { isEmpty } from "../old-client/old-client.svelte";
  import NextFooter from "./NextFooter.svelte";

  /**
   * A form for opening the keystores of existing validators. It suggests the folders in which the node has found some.
   * The node decrypts them, so no private key ever reaches the UI.
   */
  let {
    title,
    validator = null,
    folder = $bindable(""),
    onopened,
    onback,
  }: {
    title?: string;
    /** The public key of the validator that the user is mainly looking for. */
    validator?: string | null;
    folder?: string;
    onopened: (reply: OpenKeystoresReply) => void;
    /** Makes this a page of the wizard, instead of a card. */
    onback?: () => void;
  } = $props();

  const { backend } = useApp();
  const findQuery = new Query(backend, "find_keystores");
  const openQuery = new Query(backend, "open_keystores");
  let password = $state("");
  const places = $derived(findQuery.latest?.places ?? []);

  let files = $state.raw<string[]>([]);
  const missing = $derived(isEmpty({ folder, files }) ? t("ssv.needsKeystores") : null);

  onMount(async () => {
    await findQuery.ask({});
    if (isEmpty({ folder, files })) folder = places[0]?.folder ?? "";
  });

  async function openKeystores(): Promise<void> {
    await openQuery.ask({ folder: folder.trim(), files, password, validator });
    if (openQuery.answer.kind !== "done") return;
    password = "";
    onopened(openQuery.answer.reply);
  }
</script>

{#if onback === undefined}
  <Card {title}>
    <Form>
      {@render fields()}
      <SubmitButton kind="first" busy={openQuery.busy} {missing} onclick={() => void openKeystores()}>
        {t("split.open")}
      </SubmitButton>
    </Form>
  </Card>
{:else}
  <Form>
    {@render fields()}
    <NextFooter label={t("split.open")} busy={openQuery.busy} {missing} onnext={() => void openKeystores()} {onback} />
  </Form>
{/if}

{#snippet fields()}
  <KeystoreSourceField label={t("ssv.keystores")} bind:folder bind:files>
    {#if places.length > 0}
      <div class="row">
        <span>{t("split.found")}</span>
        {#each places as place (place.folder)}
          <Button small onclick={() => (folder = place.folder)}>{place.program}</Button>
        {/each}
      </div>
    {:else if findQuery.latest !== null}
      <p>{t("split.notFound")}</p>
    {/if}
  </KeystoreSourceField>
  <TextField
    kind="password"
    label={t("ssv.password")}
    hint={files.length === 0 ? t("ssv.passwordHint") : null}
    bind:value={password}
  />
  <p class="small muted">{t("split.next")}</p>
  {#if openQuery.error !== null}
    <div
      {@attach (card) => {
        card.scrollIntoView({ block: "nearest" });
      }}
    >
      <ErrorCard error={openQuery.error} />
    </div>
  {/if}
{/snippet}
