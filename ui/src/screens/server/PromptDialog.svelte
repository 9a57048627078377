<script lang="ts">
  import type { Prompt } from "../../backend/server";
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { firstFieldFocused } from "../stake/focus";
  import Command from "./Command.svelte";

  /** Question of `ssh`, as plain text. The answer is not stored. */
  let { id, prompt }: { id: number; prompt: Prompt } = $props();
  const { server } = useApp();
  let secret = $state("");
  /** `ssh` puts `(user@host)` before a text that the server has written. */
  const isOfServer = $derived(prompt.text.startsWith("("));

  function answer(): void {
    void server.order({ action: "answer", prompt: id, answer: prompt.kind === "secret" ? secret : "yes" });
  }

  function cancel(): void {
    void server.order({ action: "sign_out" });
  }
</script>

<Dialog title={t("server.login")} onclose={cancel}>
  <div {@attach firstFieldFocused}>
    <Form>
      <p class="prompt number small">{prompt.text}</p>
      {#if isOfServer}
        <p><strong>{t("server.asks")}</strong></p>
      {:else if prompt.kind === "confirmation"}
        <p>{t("server.fingerprint")}</p>
        <Command name="fingerprint" />
      {/if}
      {#if prompt.kind === "secret"}
        <TextField kind="password" label={t("server.answer")} hint={t("server.answerHint")} bind:value={secret} />
      {/if}
      <div class="buttons">
        {#if prompt.kind !== "notice"}
          <Button submits kind="first" onclick={answer}>
            {prompt.kind === "secret" ? t("server.signIn") : t("server.trust")}
          </Button>
        {/if}
        <Button kind="quiet" onclick={cancel}>{t("server.cancel")}</Button>
      </div>
    </Form>
  </div>
</Dialog>

<style>
  .prompt {
    white-space: pre-line;
    overflow-wrap: anywhere;
  }
</style>
