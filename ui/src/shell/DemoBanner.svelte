<script lang="ts">
  import Button from "../components/Button.svelte";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { operatorName } from "../model/words";

  /** Demo banner with buttons that stop and start operators. */
  const app = useApp();
  const { node } = app;
  const others = $derived((node.view?.clusters[0]?.seats ?? []).filter((seat) => !seat.me));
  /** Time after which a start or stop has failed. A silent operator counts as offline after a minute. */
  const LONGEST_MS = 90_000;
  type Request = { number: number; was: string };
  /** Operators whose start or stop is in progress. */
  let asked = $state.raw<readonly Request[]>([]);
  const waits = (number: number, state: string): boolean =>
    asked.some((one) => one.number === number && one.was === state);

  async function toggle(number: number, was: string): Promise<void> {
    const request: Request = { number, was };
    const end = (): void => {
      asked = asked.filter((one) => one !== request);
    };
    asked = [...asked.filter((one) => one.number !== number), request];
    app.clock.after(LONGEST_MS, end);
    try {
      await app.backend.app?.toggleOperator(number);
    } catch {
      end();
      app.toasts.show(t("demo.failed"));
    }
  }
</script>

<section aria-label={t("demo.title")}>
  <p><strong>{t("demo.title")}</strong> {t("demo.text")}</p>
  <div class="buttons gap-2">
    {#each others as seat (seat.number)}
      {@const dark = seat.state === "dark"}
      <Button
        small
        disabled={waits(seat.number, seat.state)}
        onclick={() => {
          void toggle(seat.number, seat.state);
        }}
      >
        {dark ? t("demo.start", { name: operatorName(seat) }) : t("demo.stop", { name: operatorName(seat) })}
      </Button>
    {/each}
    <Button
      small
      kind="first"
      onclick={() => {
        void app.leaveDemo();
      }}
    >
      {t("demo.leave")}
    </Button>
  </div>
</section>

<style>
  section {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: var(--space-2) var(--space-4);
    padding: var(--space-3) var(--space-6);
    border-bottom: 1px solid var(--border);
    background: var(--accent-soft);
  }
</style>
