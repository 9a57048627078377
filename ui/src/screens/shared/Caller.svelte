<script lang="ts">
  import type { SharedStakeView } from "$api";

  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { namesAt } from "./words";

  /** The member whose part a new wallet gets. It has no default, because the proposal may name another one. */
  let { shared, position = $bindable() }: { shared: SharedStakeView; position: number | null } = $props();
</script>

<label class="stack gap-2">
  <strong>{t("shared.form.caller")}</strong>
  <select bind:value={position}>
    <option value={null} disabled>{t("shared.form.chooseMember")}</option>
    {#each shared.members as member (member.position)}
      <option value={member.position}>{namesAt(shared, [member.position])} · {short(member.wallet)}</option>
    {/each}
  </select>
</label>
