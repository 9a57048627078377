<script lang="ts">
  import type { InviteReply } from "$api";

  import Button from "../../components/Button.svelte";
  import { focusTitle } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { isChange } from "../../model/key-shares";

  /** Lets the user say that they're the organizer too. This app can't know that if another computer's app made the plan. */
  let { invite }: { invite: InviteReply } = $props();

  const { ownComputers } = useApp();

  function claim(): void {
    ownComputers.seats.mark(invite.plan, [invite.seat]);
    focusTitle();
  }
</script>

{#if ownComputers.count === 1 && invite.committee === undefined && !isChange(invite)}
  <div><Button kind="quiet" small onclick={claim}>{t("ownSeat.claim")}</Button></div>
{/if}
