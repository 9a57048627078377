<script lang="ts">
  import type { ClusterView, OfferView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Form from "../../components/Form.svelte";
  import PasswordField from "../../components/PasswordField.svelte";
  import Steps from "../../components/Steps.svelte";
  import { names } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Words from "../forming/Words.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import Compare from "./Compare.svelte";
  import Cost from "./Cost.svelte";
  import type { Wizard } from "./wizard.svelte";
  import { namesOf } from "./words";

  /** The owner's steps, from the cost to the words of their `offer`. */
  let { cluster, wizard, offer }: { cluster: ClusterView; wizard: Wizard; offer: OfferView | undefined } = $props();
  const app = useApp();

  const STEPS = ["cost", "keystores", "code", "split", "words"] as const;
  const step = $derived.by(() => {
    if (wizard.running === "split" || wizard.progress !== null) return "split";
    if (offer !== undefined) return "words";
    if (wizard.inspection === null) return "cost";
    if (!wizard.hasStarted) return "keystores";
    return wizard.code === null ? "code" : "split";
  });
  const keys = $derived(cluster.splits?.keys ?? null);

  let isOnlyCopy = $state(false);
  let password = $state("");

  function split(code: string[]): void {
    void wizard.split(code, password);
    password = "";
  }
</script>

{#snippet cancel()}
  <Button kind="quiet" disabled={wizard.running !== null} onclick={() => void wizard.cancel()}>
    {t("splitKey.cancel")}
  </Button>
{/snippet}

<Card>
  <Steps
    label={t("splitKey.title")}
    steps={STEPS.map((name) => ({ name: t(`splitKey.step.${name}`) }))}
    at={STEPS.indexOf(step)}
  />
  <div class="stack">
    {#if step === "cost"}
      <Cost {cluster} {wizard} />
    {:else if step === "keystores" && wizard.inspection !== null}
      {const found = $derived(wizard.inspection)}
      <p>{count("splitKey.found", found.keystores.length)}</p>
      <Facts
        layout="rows"
        facts={found.keystores.map(({ index, path }) => ({ term: t("splitKey.validator", { index }), value: path }))}
      />
      {#if found.missing.length > 0}
        <p>{count("splitKey.missing", found.missing.length, { indices: names(found.missing) })}</p>
      {/if}
      <p>{t("splitKey.clients")}</p>
      <Warnings warnings={found.unclear} />
      <Confirmation text={t("splitKey.noOtherClient")} bind:checked={isOnlyCopy} />
      <div class="row">
        <Button kind="first" disabled={!isOnlyCopy} onclick={() => void wizard.start()}>
          {t("splitKey.continue")}
        </Button>
        <Button kind="quiet" onclick={() => (wizard.inspection = null)}>{t("splitKey.back")}</Button>
      </div>
    {:else if step === "code"}
      {#if keys === null || keys.code === null}
        <p role="status">
          {keys === null || keys.missing.length === 0
            ? t("splitKey.code.asking")
            : t("splitKey.code.waiting", { names: namesOf(cluster, keys.missing) })}
        </p>
      {:else}
        {const words = $derived(keys.code.words)}
        <p>{t("splitKey.code.owner")}</p>
        <Compare
          {words}
          act={t("confirmWords.same")}
          stop={t("splitKey.code.differs")}
          onmatch={() => (wizard.code = [...words])}
        />
      {/if}
      <div>{@render cancel()}</div>
    {:else if step === "split" && wizard.running !== null}
      {const progress = $derived(wizard.progress)}
      {const label = $derived(
        progress === null
          ? t("splitKey.opening")
          : t(`splitKey.progress.${progress.stage}`, { index: progress.validator }),
      )}
      <p role="status">{label}</p>
      {#if progress === null || progress.stage === "checking"}
        <progress aria-label={label}></progress>
      {:else}
        <progress aria-label={label} max="100" value={progress.percent}></progress>
      {/if}
      <p class="muted">{t("splitKey.keepOpen")}</p>
      <div><Button onclick={() => void wizard.stop()}>{t("splitKey.stop")}</Button></div>
    {:else if step === "split" && wizard.code !== null}
      {const code = $derived(wizard.code)}
      <Form>
        <PasswordField
          label={t("splitKey.password")}
          hint={t(app.practice === null ? "splitKey.passwordHint" : "splitKey.practicePassword")}
          required
          bind:value={password}
        />
        <div class="row">
          <Button
            kind="first"
            submits
            disabled={password === ""}
            onclick={() => {
              split(code);
            }}
          >
            {t("splitKey.split")}
          </Button>
          <Button kind="quiet" onclick={() => (wizard.code = null)}>{t("splitKey.back")}</Button>
        </div>
      </Form>
    {:else if offer !== undefined}
      {const awaited = $derived(cluster.seats.filter(({ me, number }) => !me && !offer.accepted_by.includes(number)))}
      {#if wizard.words !== null && wizard.words.join() === offer.code.words.join()}
        <p>{t("splitKey.words.text")}</p>
        <Words words={wizard.words} />
      {:else if wizard.running === null && wizard.error === null}
        <Warnings warnings={[t("splitKey.words.mismatch")]} />
      {/if}
      <p role="status">
        {#if offer.declined_by.length > 0}{t("splitKey.words.declined", {
            names: namesOf(cluster, offer.declined_by),
          })}{/if}
        {t("splitKey.words.waiting", {
          names: namesOf(
            cluster,
            awaited.map(({ number }) => number),
          ),
        })}
      </p>
      <p><strong>{t("splitKey.storeOffline")}</strong></p>
      <div>{@render cancel()}</div>
    {/if}
    {#if step !== "cost"}<ErrorCard error={wizard.error} />{/if}
  </div>
</Card>

<style>
  progress {
    width: min(30rem, 100%);
    accent-color: var(--accent);
  }
</style>
