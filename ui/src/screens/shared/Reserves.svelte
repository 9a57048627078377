<script lang="ts">
  import type { SharedAction, SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { offerOf } from "./offers";
  import { ether, namesAt } from "./words";

  /** Money that waits for members whose wallets have rejected it. */
  let { shared, onchoose }: { shared: SharedStakeView; onchoose: (action: SharedAction) => void } = $props();
  const refusal = $derived(offerOf(shared, "release")?.refusal ?? null);
</script>

{#each shared.members.filter((one) => one.reserve_wei !== null) as { position, reserve_wei: wei, reserve_exists: exists } (position)}
  <div class="row">
    <p>
      {t("shared.reserves.holds", { amount: ether(wei), name: namesAt(shared, [position]) })}
      {exists ? refusal : t("shared.reserves.first")}
    </p>
    <Button
      small
      disabled={exists && refusal !== null}
      onclick={() => {
        onchoose(
          exists ? { kind: "propose", proposal: { kind: "release", position } } : { kind: "create", reserve: position },
        );
      }}
    >
      {t(exists ? "shared.reserves.release" : "shared.reserves.create")}
    </Button>
  </div>
{/each}
