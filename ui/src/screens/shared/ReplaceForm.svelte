<script lang="ts">
  import type { SharedAction, SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import Copy from "../../components/Copy.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { addressIn } from "../forming/plan";
  import SpareWallet from "./SpareWallet.svelte";
  import { namesAt } from "./words";

  /** Replacement of a wallet. Its two steps can happen on different nodes, because a lost wallet proposes nothing. */
  let { shared, busy, onready }: { shared: SharedStakeView; busy: boolean; onready: (action: SharedAction) => void } =
    $props();
  // svelte-ignore state_referenced_locally
  let position = $state(shared.members.find(({ own }) => own)?.position ?? 0);
  let pasted = $state("");
  const wallet = $derived(addressIn(pasted));
  const isBlocked = $derived(busy || wallet === null);
  const trial = $derived(shared.new_wallet_trial);
</script>

<Form>
  <p>{t("shared.purpose.replace_wallet")}</p>
  <label class="stack gap-2">
    <strong>{t("shared.form.whose")}</strong>
    <select bind:value={position}>
      {#each shared.members as member (member.position)}
        <option value={member.position}>{namesAt(shared, [member.position])} · {short(member.wallet)}</option>
      {/each}
    </select>
  </label>
  <TextField mono hint={t("shared.form.needsAddress")} label={t("shared.form.newWallet")} bind:value={pasted} />
  <SpareWallet {shared} onuse={(address: string) => (pasted = address)} />
  <p>{t("shared.form.first")}</p>
  <div class="row">
    <Button
      disabled={isBlocked}
      onclick={() => {
        onready({ kind: "trial", wallet });
      }}
    >
      {t("shared.form.prove")}
    </Button>
    {#if trial !== undefined}<p class="small" role="status">
        {t("shared.form.proven")}<Copy text={trial} what={t("shared.form.trial")} />
      </p>{/if}
  </div>
  <p>{t("shared.form.second")}</p>
  <div>
    <Button
      disabled={isBlocked}
      onclick={() => {
        onready({ kind: "propose", proposal: { kind: "replace_wallet", position, wallet: wallet ?? "" } });
      }}
    >
      {t("shared.form.propose")}
    </Button>
  </div>
</Form>
