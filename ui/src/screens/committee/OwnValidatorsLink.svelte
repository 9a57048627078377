<script lang="ts">
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";

  /** Way to balance, exit and removal, for the owner of registered validators. */
  const { committee } = useApp();
  const isRegistered = $derived(committee.state?.steps.find(({ kind }) => kind === "registration")?.state === "done");
</script>

{#if isRegistered && committee.state?.invited_by === null}
  <a href={href({ name: "ssv", page: "watch", account: committee.state.terms.account })}>{t("committee.watch")}</a>
{/if}
