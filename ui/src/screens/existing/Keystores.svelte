<script lang="ts">
  import type { OpenKeystoresReply } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { keepDraft } from "../../model/draft.svelte";
  import { Query } from "../../model/query.svelte";
  import CommandBox from "../server/CommandBox.svelte";
  import NextFooter from "./NextFooter.svelte";
  import { COPY_FOLDER, copyFolderCommand, ORIGIN_DRAFT, PRIVATE_FOLDER } from "./server-copy";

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

  const app = useApp();
  const { backend, server } = app;
  const findQuery = new Query(backend, "find_keystores");
  const openQuery = new Query(backend, "open_keystores");
  let password = $state("");
  const places = $derived(findQuery.latest?.places ?? []);

  /** Which computer has the keystores, if the node runs on a server. */
  let holder = $state<"server" | "app">("server");
  /** The folder on the app's computer that the user copies to the server. */
  let origin = $state("");
  keepDraft(
    app,
    ORIGIN_DRAFT,
    () => ({ origin }),
    (draft) => ({ origin } = draft),
  );
  const missing = $derived((holder === "app" ? origin : folder).trim() === "" ? t("ssv.needsKeystores") : null);

  onMount(async () => {
    await findQuery.ask({});
    if (folder === "") folder = places[0]?.folder ?? "";
    if (folder === "" && server.isUsed) holder = "app";
  });

  async function openKeystores(): Promise<void> {
    await openQuery.ask({ folder: holder === "app" ? COPY_FOLDER : folder.trim(), password, validator });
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
  {#if server.name !== null}
    <div>
      <Segmented
        legend={t("split.holder")}
        options={[
          { value: "server", label: t("split.holder.server", { name: server.name }) },
          { value: "app", label: t("split.holder.app") },
        ]}
        value={holder}
        onchange={(chosen) => (holder = chosen)}
      />
    </div>
  {/if}
  {#if holder === "app"}
    <TextField
      mono
      crosses
      choose={{ what: "folder" }}
      label={t("ssv.keystores")}
      hint={t("split.copy.hint")}
      bind:value={origin}
    />
    <p>{t("split.copy.run")}</p>
    <CommandBox command={copyFolderCommand(origin, server.name ?? "")} />
    <p><strong>{t("split.copy.everything", { folder: PRIVATE_FOLDER })}</strong></p>
  {:else}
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
    <TextField
      mono
      choose={{ what: "folder" }}
      label={t("ssv.keystores")}
      hint={t("ssv.keystoresHint")}
      bind:value={folder}
    />
  {/if}
  <TextField kind="password" label={t("ssv.password")} hint={t("ssv.passwordHint")} bind:value={password} />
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
