<script lang="ts">
  // The practice bar's content in the demo: a button to stop or start each simulated operator. An operator's state is
  // `dark` while it's offline.

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { operatorName } from "../../model/words";

  const { clock, node, rehearsal } = useApp();
  const others = $derived((node.view?.clusters[0]?.seats ?? []).filter((seat) => !seat.me));
  /**
   * After this long, a start or stop is assumed to have failed. It takes a minute until a stopped operator counts as
   * offline.
   */
  const REQUEST_TIMEOUT_MS = 90_000;
  type Request = { kind: "start" | "stop"; operator: number };
  /** Operators whose start or stop is in progress. */
  let pendingRequests = $state.raw<readonly Request[]>([]);

  async function sendRequest(request: Request): Promise<void> {
    const clearRequest = (): void => {
      pendingRequests = pendingRequests.filter((one) => one !== request);
    };
    pendingRequests = [...pendingRequests.filter((one) => one.operator !== request.operator), request];
    clock.after(REQUEST_TIMEOUT_MS, clearRequest);
    if (!(await rehearsal.act(request))) clearRequest();
  }
</script>

<p>{t("demo.noRealEth")}</p>
{#each others as seat (seat.number)}
  {const kind = $derived(seat.state === "dark" ? "start" : "stop")}
  <Button
    small
    disabled={pendingRequests.some((one) => one.operator === seat.number && one.kind === kind)}
    onclick={() => void sendRequest({ kind, operator: seat.number })}
  >
    {t(`demo.${kind}`, { name: operatorName(seat) })}
  </Button>
{/each}
