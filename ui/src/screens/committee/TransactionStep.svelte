<script lang="ts">
  import type { SsvPrepared } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import BalanceDays from "../ssv/BalanceDays.svelte";

  type Action = "register_operator" | "admit_owner" | "register" | "set_fee_recipient";

  /** Asks the node for the transaction that is due. `isSent`: a wallet has sent it, and no block has it. */
  let {
    action,
    isSent,
    onprepared,
  }: { action: Action; isSent: boolean; onprepared: (prepared: SsvPrepared, action: Action) => void } = $props();
  const { committee: model } = useApp();
  let days = $state("180");

  async function prepare(): Promise<void> {
    const asked = action;
    const reply = await model.act({ action: "prepare", days: asked === "register" ? Number(days) : null });
    if (reply?.prepared) onprepared(reply.prepared, asked);
  }
</script>

{#if action === "register" && !isSent}<BalanceDays bind:days />{/if}
<p class="lead" role="status">{isSent ? t("committee.sent") : ""}</p>
<div class="row">
  <Button kind={isSent ? "plain" : "first"} disabled={model.busy} onclick={() => void prepare()}>
    {isSent ? t("committee.sendAgain") : t(`committee.act.${action}`)}
  </Button>
  <p class="small muted" role="status">{model.busy ? t("stake.checking") : ""}</p>
</div>
