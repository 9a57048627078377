<script lang="ts">
  import type { Forming } from "$api";

  import Button from "../../components/Button.svelte";
  import Notice from "../../components/Notice.svelte";
  import RawDetails from "../../components/RawDetails.svelte";
  import { capitalized, names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { seatName, silentOperators } from "./words";

  /** Shows the latest problem in setting up a cluster, what it means for the user, and what to do about it. */
  let { forming }: { forming: Forming } = $props();

  const app = useApp();
  const { ownComputers } = app;

  /**
   * Whether the problem is treated as a failed key ceremony that can be retried: the plan is complete, the node is
   * connected, and it's back at a stage before the ceremony.
   */
  const hasCeremonyFailed = $derived(
    forming.definition_hash !== null &&
      forming.connected &&
      forming.stage !== "formed" &&
      forming.stage !== "refused" &&
      forming.stage !== "ceremony",
  );
  const problem = $derived(forming.trouble ?? "");

  /** The node's message, with a capital letter and a final period. */
  const sentence = $derived(`${capitalized(problem)}${problem.endsWith(".") ? "" : "."}`);

  /** The operators who didn't respond during the failed ceremony. */
  const unresponsive = $derived(hasCeremonyFailed ? silentOperators(forming) : []);

  /** If none of the other operators responded, the problem is probably on this computer. */
  const isProbablyLocal = $derived(unresponsive.length > 1 && unresponsive.length === forming.seats.length - 1);

  /**
   * A message for the group chat, naming the operators who need to act. No seat is number 0, so none is marked as
   * "you".
   */
  const groupMessage = $derived(
    unresponsive.length === 0 || isProbablyLocal
      ? sentence
      : ownComputers.t("forming.silent", { names: names(unresponsive.map((seat) => seatName(seat, 0))) }),
  );
  const headline = $derived(isProbablyLocal ? ownComputers.t("forming.silentHere") : groupMessage);
</script>

<Notice tone="warning">
  <div class="stack gap-2">
    <p class="lead">{headline}</p>
    {#if hasCeremonyFailed}
      <p>{forming.old_history === undefined ? t("forming.failedMeans") : t("split.neverAgain")}</p>
      <p>{ownComputers.t("forming.failedDo")}</p>
      {#if ownComputers.company !== "own"}<div>
          <Button small onclick={() => void app.copy(`${forming.plan.name}: ${groupMessage}`, t("forming.noteCopied"))}>
            {t("forming.copyNote")}
          </Button>
        </div>{/if}
    {:else if forming.stage === "formed"}
      <p>{ownComputers.t("forming.askOthers")}</p>
    {:else if forming.stage === "ceremony"}
      <p>{t("forming.kept")}</p>
    {:else if forming.stage === "refused"}
      <p>{t("forming.refusedMeans")}</p>
    {/if}
    {#if headline !== sentence}<RawDetails text={sentence} />{/if}
  </div>
</Notice>

<style>
  p {
    max-width: 60ch;
  }
</style>
