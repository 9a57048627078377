<script lang="ts">
  // Updates a node of another version. It sends no status, so all that's known comes from its replies.

  import type { UpdateChoice } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import UpdateStatus from "./UpdateStatus.svelte";

  /** How long a check usually takes at most. */
  const CHECK_MS = 5_000;
  /** How often to ask about an update that is waiting for its turn, which can take hours. */
  const WAITING_MS = 60_000;

  const { backend, clock } = useApp();
  const query = new Query(backend, "update");
  let isChecking = $state(false);

  /** The node replies before its check has finished, so the result is read from the reply to a second one. */
  async function check(): Promise<void> {
    isChecking = true;
    await query.ask({ choice: "check" });
    if (query.error === null) {
      await new Promise<void>((done) => clock.after(CHECK_MS, done));
      await query.ask({ choice: "check" });
    }
    isChecking = false;
  }

  // Follow an update until it has been installed or has failed. A check doesn't interrupt it.
  $effect(() => {
    const kind = query.latest?.state.kind;
    if (kind !== "fetching" && kind !== "waiting") return undefined;
    return clock.every(kind === "fetching" ? CHECK_MS : WAITING_MS, () => {
      if (!query.busy) void query.ask({ choice: "check" });
    });
  });

  function choose(choice: UpdateChoice): void {
    if (choice === "check") void check();
    else void query.ask({ choice });
  }
</script>

{#if isChecking}
  <p role="status">{t("otherVersion.checking")}</p>
{:else if query.latest === null}
  <p>{t("otherVersion.notInstalled")}</p>
  <div class="buttons"><Button onclick={() => void check()}>{t("updates.check")}</Button></div>
{:else}
  <UpdateStatus updates={{ ...query.latest, checking: false }} busy={query.busy} {choose} />
  {#if query.latest.state.kind === "unavailable"}<p>{t("otherVersion.byHand")}</p>{/if}
{/if}
<ErrorCard error={query.error} />
