<script lang="ts">
  import type { SharedChange, SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { addressIn } from "../forming/plan";
  import Caller from "./Caller.svelte";
  import SpareWallet from "./SpareWallet.svelte";

  /** Gives the node a text that the member has from a friend. */
  let {
    cluster,
    kind,
    among,
    leads = false,
    ondone,
  }: {
    cluster: string;
    kind: "import" | "confirm_wallet" | "set_plan";
    /** For a new wallet: the stake whose member it belongs to. */
    among?: SharedStakeView;
    leads?: boolean;
    ondone?: () => void;
  } = $props();
  const { backend, toasts } = useApp();
  const query = new Query(backend, "change_shared");
  let text = $state("");
  let wallet = $state("");
  let replaced = $state<number | null>(null);
  const change = $derived.by((): SharedChange => {
    if (kind === "confirm_wallet") return { kind, address: addressIn(text) ?? text, replaced };
    return kind === "import"
      ? { kind, text }
      : { kind, text, wallet: wallet.trim() === "" ? null : (addressIn(wallet) ?? wallet) };
  });

  async function send(): Promise<void> {
    await query.ask({ cluster, change });
    if (query.error !== null) return;
    text = "";
    replaced = null;
    toasts.show(t("shared.paste.done"));
    ondone?.();
  }
</script>

<Form>
  <TextField mono label={t(`shared.paste.label.${kind}`)} hint={t(`shared.paste.hint.${kind}`)} bind:value={text} />
  {#if kind === "set_plan"}<TextField
      mono
      label={t("shared.ownWallet")}
      hint={t("shared.ownWalletHint")}
      bind:value={wallet}
    />{/if}
  {#if among !== undefined}
    <SpareWallet shared={among} onuse={(address: string) => (text = address)} />
    <Caller shared={among} bind:position={replaced} />
  {/if}
  <ErrorCard error={query.error} />
  <div>
    <Button
      submits
      kind={leads ? "first" : "plain"}
      disabled={query.busy || text.trim() === "" || (among !== undefined && replaced === null)}
      onclick={() => void send()}
    >
      {t(`shared.paste.act.${kind}`)}
    </Button>
  </div>
</Form>
