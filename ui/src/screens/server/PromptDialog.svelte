<script lang="ts">
  import type { Prompt } from "../../backend/server";
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { ServerLogin } from "../../model/server-login.svelte";
  import { firstFieldFocused } from "../stake/focus";
  import Command from "./Command.svelte";
  import { classifyPrompt } from "./ssh";

  /**
   * A dialog for a prompt from `ssh`, such as for a password or a new host key. Prompts that Hearth recognizes get an
   * explanation. The original is only ever shown as plain text, and the answer isn't stored.
   */
  let { login, id, prompt }: { login: ServerLogin; id: number; prompt: Prompt } = $props();
  let secret = $state("");
  /** The sentence that says who wrote the prompt. */
  const INTRODUCTION = { ssh: "server.fromSsh", server: "server.fromServer", unknown: "server.fromUnknown" } as const;
  const topic = $derived(classifyPrompt(prompt));

  function answer(): void {
    void login.order({ action: "answer", prompt: id, answer: prompt.kind === "secret" ? secret : "yes" });
  }

  function cancel(): void {
    void login.order({ action: "sign_out" });
  }
</script>

<Dialog
  title={t(`server.prompt.${topic.kind}`)}
  context={t("server.signingIn", { name: login.destination })}
  onclose={cancel}
>
  <div {@attach firstFieldFocused}>
    <Form>
      {#if topic.kind === "host_key"}
        <p>{t("server.newHost", { host: topic.host, algorithm: topic.algorithm })}</p>
        <p class="prompt number"><strong>{topic.fingerprint}</strong></p>
        {@render fingerprintHelp()}
        <Disclosure title={t("server.wholePrompt")}>{@render originalText()}</Disclosure>
      {:else}
        <p class="small muted">{t(INTRODUCTION[topic.author])}</p>
        {@render originalText()}
        {#if topic.author === "server"}
          <p><strong>{t("server.asks")}</strong></p>
        {:else if prompt.kind === "confirmation"}
          {@render fingerprintHelp()}
        {:else if topic.author === "unknown"}
          <p><strong>{t("server.unknownOrigin")}</strong></p>
        {/if}
        {#if prompt.kind === "secret"}
          {#if login.asksAgain}<Notice tone="error"><p>{t(`server.wrong.${topic.kind}`)}</p></Notice>{/if}
          <TextField
            kind="password"
            label={t(`server.answer.${topic.kind}`)}
            hint={t("server.answerHint")}
            bind:value={secret}
          />
        {/if}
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

{#snippet originalText()}<p class="prompt original number small">{prompt.text}</p>{/snippet}

{#snippet fingerprintHelp()}
  <p>{t("server.fingerprint")}</p>
  <Command name="fingerprint" />
{/snippet}

<style>
  .prompt {
    white-space: pre-line;
    overflow-wrap: anywhere;
  }
  .original {
    padding-inline-start: var(--space-3);
    border-inline-start: 3px solid var(--border-strong);
  }
</style>
