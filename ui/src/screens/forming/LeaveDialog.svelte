<script lang="ts">
  import type { Forming } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { t } from "../../lib/messages";
  import { changeIn } from "../../model/key-shares";
  import { isOrganizer } from "./words";

  /** Confirmation with the consequences of leaving. */
  let {
    forming,
    busy,
    onclose,
    onleave,
  }: { forming: Forming; busy: boolean; onclose: () => void; onleave: () => void } = $props();
  const mayHaveSplit = $derived(forming.old_history !== undefined && forming.stage !== "inviting");
  const words = $derived(
    forming.stage === "ceremony"
      ? { title: t("leave.ceremony"), text: t("leave.ceremonyText"), act: t("leave.stop") }
      : changeIn(forming) !== null && isOrganizer(forming)
        ? { title: t("leave.change"), text: t("leave.changeText"), act: t("leave.endChange") }
        : isOrganizer(forming)
          ? { title: t("leave.organizer"), text: t("leave.organizerText"), act: t("leave.giveUp") }
          : { title: t("leave.participant"), text: t("leave.participantText"), act: t("leave.leave") },
  );
</script>

<Dialog title={words.title} {onclose}>
  <div class="stack gap-4">
    <p>{mayHaveSplit ? t("split.leave") : words.text}</p>
    <div class="buttons">
      <Button kind="danger" disabled={busy} onclick={onleave}>{words.act}</Button>
      <Button onclick={onclose}>{t("leave.stay")}</Button>
    </div>
  </div>
</Dialog>
