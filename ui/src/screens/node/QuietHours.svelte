<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Form from "../../components/Form.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { ChannelsModel } from "../../model/channels.svelte";

  /** Hours in which only critical alerts are sent. */
  let { model }: { model: ChannelsModel } = $props();
  const id = $props.id();
  const DAY_BREAK = { from_minute: 22 * 60, to_minute: 7 * 60 };
  const quiet = $derived(model.settings?.quiet ?? null);
  let typed = $state<{ from: string; to: string } | null>(null);
  const shown = $derived(
    typed ?? { from: clock((quiet ?? DAY_BREAK).from_minute), to: clock((quiet ?? DAY_BREAK).to_minute) },
  );
  const from = $derived(minute(shown.from));
  const to = $derived(minute(shown.to));
  const differ = $derived(from !== null && to !== null && from !== to);
  const ready = $derived(differ && model.doing === null);

  // A server often has another zone than its owner.
  const { server } = useApp();
  let zone = $state(t("quiet.zone"));
  if (server.isUsed) {
    void server.shell?.zone().then(
      (minutes) => (zone = t("quiet.serverZone", { offset: (minutes < 0 ? "−" : "+") + clock(Math.abs(minutes)) })),
      () => null,
    );
  }

  function clock(minutes: number): string {
    const two = (number: number): string => String(number).padStart(2, "0");
    return `${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
  }
  function minute(text: string): number | null {
    const [hour, rest] = text.split(":").map(Number);
    return hour === undefined || rest === undefined || Number.isNaN(hour + rest) ? null : hour * 60 + rest;
  }
  async function set(): Promise<void> {
    if (from !== null && to !== null && (await model.setQuiet({ from_minute: from, to_minute: to }))) typed = null;
  }
</script>

<Card title={t("quiet.title")} value={quiet === null ? t("settings.off") : t("settings.on")}>
  <div class="stack">
    <p>{t("quiet.text")}</p>
    <p role="status">
      {quiet === null ? t("quiet.off") : t("quiet.on", { from: clock(quiet.from_minute), to: clock(quiet.to_minute) })}
    </p>
    <Form>
      <div class="row">
        <label for="{id}-from">{t("quiet.from")}</label>
        <input
          id="{id}-from"
          type="time"
          value={shown.from}
          oninput={(event) => {
            typed = { ...shown, from: event.currentTarget.value };
          }}
        />
        <label for="{id}-to">{t("quiet.to")}</label>
        <input
          id="{id}-to"
          type="time"
          value={shown.to}
          oninput={(event) => {
            typed = { ...shown, to: event.currentTarget.value };
          }}
        />
        <Button
          submits
          disabled={!ready}
          describedby="{id}-why"
          onclick={() => {
            void set();
          }}
        >
          {t("quiet.set")}
        </Button>
        {#if quiet !== null}
          <Button
            disabled={model.doing !== null}
            onclick={() => {
              void model.setQuiet(null);
            }}
          >
            {t("quiet.turnOff")}
          </Button>
        {/if}
      </div>
    </Form>
    <p id="{id}-why" class="small muted">{differ ? zone : t("quiet.twoTimes")}</p>
  </div>
</Card>

<style>
  label {
    font-weight: 600;
  }
  input {
    min-height: 2.5rem;
  }
</style>
