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

  /** Finds and opens keystores. The node opens them, so that no key gets into the window. */
  let {
    title,
    validator = null,
    onopened,
  }: {
    title?: string;
    /** Public key of the validator that matters most. */
    validator?: string | null;
    onopened: (reply: OpenKeystoresReply) => void;
  } = $props();
  const { backend } = useApp();
  const [found, opened] = [new Query(backend, "find_keystores"), new Query(backend, "open_keystores")];
  let folder = $state("");
  let password = $state("");
  const places = $derived(found.latest?.places ?? []);

  onMount(async () => {
    await found.ask({});
    if (folder === "") folder = places[0]?.folder ?? "";
  });

  async function open(): Promise<void> {
    await opened.ask({ folder: folder.trim(), password, validator });
    if (opened.answer.kind !== "done") return;
    password = "";
    onopened(opened.answer.reply);
  }
</script>

<Card {title}>
  <Form>
    {#if places.length > 0}
      <div class="row">
        <span>{t("split.found")}</span>
        {#each places as place (place.folder)}<Button
            small
            onclick={() => {
              folder = place.folder;
            }}
          >
            {place.program}
          </Button>{/each}
      </div>
    {:else if found.latest !== null}
      <p>{t("split.notFound")}</p>
    {/if}
    <TextField
      mono
      choose={{ what: "folder" }}
      label={t("ssv.keystores")}
      hint={t("ssv.keystoresHint")}
      bind:value={folder}
    />
    <TextField kind="password" label={t("ssv.password")} hint={t("ssv.passwordHint")} bind:value={password} />
    <ErrorCard error={opened.error} />
    <SubmitButton
      kind="first"
      busy={opened.busy}
      missing={folder.trim() === "" ? t("ssv.needsKeystores") : null}
      next={t("split.next")}
      onclick={() => void open()}
    >
      {t("split.open")}
    </SubmitButton>
  </Form>
</Card>
