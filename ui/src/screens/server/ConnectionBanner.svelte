<script lang="ts">
  import Button from "../../components/Button.svelte";
  import StatusBanner from "../../components/StatusBanner.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { isStillInSetup } from "../../model/setup";
  import OtherNodes from "./OtherNodes.svelte";
  import ServerMessage from "./ServerMessage.svelte";

  /** The status banner that appears above every screen while the app has no connection to the server. */
  const { node, router, server } = useApp();
  const { phase } = $derived(server);
  const name = $derived(server.name ?? "");
  const problem = $derived(phase?.kind === "failed" ? phase.problem.kind : null);
  const needsSignIn = $derived(problem === "signed_out" || problem === "not_approved" || problem === "refused");
  /** The app has to sign in every time it starts, which is no reason for a warning. */
  const isFirstLogin = $derived(node.view === null && problem === null && phase?.kind !== "silent");
  const hasNothingToSign = $derived(
    node.view !== null && !node.hasClusters && node.view.node.ssv_operator === undefined,
  );

  const reason = $derived.by(() => {
    if (problem === "unreachable" || phase?.kind === "silent") return t("connection.unreachable", { name });
    if (problem === null) return t("connection.connecting", { name });
    return `${t(`server.problem.${problem}`)} ${t(`server.remedy.${problem}`)}`;
  });
  const explanation = $derived(isStillInSetup(node.view) ? `${reason} ${t("connection.notStarted")}` : reason);
  const sentence = $derived(hasNothingToSign ? t("connection.lost") : t("connection.unknown"));
</script>

<div class="connection stack gap-2">
  <div role="status">
    <StatusBanner
      label={t("connection.label")}
      rank={isFirstLogin ? "wait" : "warning"}
      sentence={isFirstLogin ? reason : sentence}
      more={isFirstLogin ? undefined : explanation}
    >
      {#if problem !== null}
        <Button kind={needsSignIn ? "first" : "plain"} onclick={() => void server.order({ action: "sign_in" })}>
          {needsSignIn ? t("server.signIn") : t("server.checkAgain")}
        </Button>
      {/if}
      <Button
        onclick={() => {
          router.go({ name: "server" });
        }}
      >
        {t("error.details")}
      </Button>
    </StatusBanner>
  </div>
  {#if !isFirstLogin}<OtherNodes />{/if}
  {#if server.message !== ""}<ServerMessage text={server.message} />{/if}
</div>

<style>
  .connection {
    margin-bottom: var(--space-4);
  }
  /* The screen below shows the last known state, so nothing on it may be green. */
  .connection ~ :global(*) {
    --ok: var(--text-muted);
    --ok-soft: var(--surface-2);
  }
</style>
