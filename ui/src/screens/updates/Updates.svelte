<script lang="ts">
  import type { UpdateChoice } from "$api";

  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import { ago } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import OperatorVersions from "./OperatorVersions.svelte";
  import SearchSwitch from "./SearchSwitch.svelte";
  import UpdateStatus from "./UpdateStatus.svelte";

  /** The updates card: the newest release, buttons to install or skip it, and the other operators' versions. */
  const app = useApp();
  const { node } = app;
  const updateQuery = new Query(app.backend, "update");
  const updates = $derived(node.view?.node.updates ?? null);
  const updateState = $derived(updates?.state.kind ?? "unavailable");
  const signedBy = $derived(updates?.signed_by ?? null);
  const previews = $derived(updates?.previews ?? null);
  const hasRelease = $derived((updates?.release ?? null) !== null);

  function choose(choice: UpdateChoice): void {
    void updateQuery.ask({ choice });
  }
</script>

<Card title={t("about.update")}>
  <div class="stack">
    {#if updates === null}
      <p>{t("updates.noNode")}</p>
    {:else}
      <UpdateStatus {updates} busy={updateQuery.busy} {choose} />
      <ErrorCard error={updateQuery.error} />
      {#if updates.checked_ms !== null}
        <p class="muted">{t("updates.checked", { ago: ago(updates.checked_ms, node.minuteMs) })}</p>
      {/if}
      <Disclosure title={t("updates.more")} open={hasRelease}>
        {#if signedBy !== null}
          <Facts
            facts={[
              {
                term: t("updates.channel"),
                value: previews === true ? t("updates.channelPreviews") : t("updates.channelStable"),
              },
              { term: t("updates.signedBy"), value: signedBy, mono: true },
            ]}
          />
        {/if}
        {#if updates.operators.length > 0}<OperatorVersions operators={updates.operators} />{/if}
        {#if updateState !== "unavailable"}<SearchSwitch hasPreviews={previews !== null} />{/if}
      </Disclosure>
    {/if}
  </div>
</Card>
