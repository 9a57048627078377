<script lang="ts">
  import type { InviteReply } from "$api";

  import { bytes } from "../../lib/format";
  import { t } from "../../lib/messages";
  import Parts from "../shared/Parts.svelte";
  import { rowsOf } from "../shared/planned";

  /** What an invitation to a shared stake means: the needs, and each member's part. */
  let {
    invite,
    shared,
    wallet,
  }: {
    invite: InviteReply;
    shared: NonNullable<InviteReply["plan"]["shared"]>;
    /** Address of the invited person, once they have entered it. */
    wallet: string | null;
  } = $props();
  const { plan, disk_bytes: disk } = $derived(invite);
</script>

<p>
  {t("shared.invited", { network: plan.network })}
  {disk === undefined ? "" : t("shared.invitedDisk", { size: bytes(disk) })}
</p>
<Parts members={rowsOf(shared)} own={wallet} />
