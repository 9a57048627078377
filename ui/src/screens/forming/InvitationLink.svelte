<script lang="ts">
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import InvitationCode from "./InvitationCode.svelte";
  import IpNotice from "./IpNotice.svelte";

  /**
   * The part of an invitation dialog that shows the link, with buttons to copy it and a QR code. In a practice run
   * ("rehearsal"), it can also send the invitations to the simulated operators. `children` adds more buttons.
   */
  let {
    seat,
    link,
    page = null,
    message,
    result = $bindable(""),
    onclose,
    children,
  }: {
    seat: number;
    link: string;
    /** The URL of a web page that passes the link on to the app, if there is one. */
    page?: string | null;
    message: string;
    /** Feedback from the last button. It's shown inline, because a toast would be hidden behind the dialog. */
    result?: string;
    onclose: () => void;
    children?: Snippet;
  } = $props();

  const app = useApp();

  async function copy(text: string, successText: string): Promise<void> {
    result = await app.copy(text, successText);
  }

  function sendInPractice(): void {
    void app.rehearsal.act({ kind: "invite" });
    onclose();
  }
</script>

<code class="box">{link}</code>
{#if app.practice === "rehearsal"}<p>{t("demo.inviteAll")}</p>{/if}
<IpNotice before="link" />
<div class="buttons gap-2">
  {#if app.practice === "rehearsal"}
    <Button kind="first" onclick={sendInPractice}>{t("demo.invite")}</Button>
  {/if}
  <Button
    kind={app.practice === "rehearsal" ? "plain" : "first"}
    onclick={() => void copy(message, t("seats.messageCopied"))}
  >
    {t("seats.copyMessage")}
  </Button>
  <Button onclick={() => void copy(link, t("seats.linkCopied"))}>{t("seats.copyLink")}</Button>
  {#if page !== null}
    <Button onclick={() => void copy(page, t("seats.linkCopied"))}>{t("seats.copyPage")}</Button>
  {/if}
  {@render children?.()}
</div>
<p role="status">{result}</p>
<InvitationCode {seat} {link} />

<style>
  code {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
