<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import QrCode from "./QrCode.svelte";

  /**
   * The QR code of an invitation. The desktop app draws it from the link that's shown. A server may have written that
   * link, so anything other than an invitation gets no code.
   */
  let { seat, link }: { seat: number; link: string } = $props();
  const query = new Query(useApp().backend, "link_code");
  const shownLink = $derived(link);
  const isInvitation = $derived(/^hearth:\/\/join\/[\w/-]+$/.test(shownLink));

  $effect(() => {
    if (isInvitation) void query.ask({ link: shownLink });
  });
</script>

{#if isInvitation && query.answer.kind === "done"}
  <Disclosure title={t("invite.showCode")}>
    <QrCode code={query.answer.reply} label={t("seats.codeLabel", { seat })} />
  </Disclosure>
{/if}
