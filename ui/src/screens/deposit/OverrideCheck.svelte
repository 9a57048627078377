<script lang="ts">
  import type { DepositCheck } from "$api";

  import Button from "../../components/Button.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";

  /** Lets the payer accept the risk behind one refused check. It shows nothing if the node offers no override. */
  let { check, onoverride }: { check: DepositCheck | undefined; onoverride: (check: DepositCheck) => void } = $props();
  let accepted = $state<DepositCheck>();
</script>

{#if check !== undefined}
  <Disclosure title={t("override.title")}>
    <Confirmation
      text={t(`override.accept.${check}`)}
      bind:checked={() => accepted === check, (isChecked) => (accepted = isChecked ? check : undefined)}
    />
    <div>
      <Button
        disabled={accepted !== check}
        onclick={() => {
          onoverride(check);
        }}
      >
        {t("override.continue")}
      </Button>
    </div>
  </Disclosure>
{/if}
