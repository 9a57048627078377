<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Busy from "./Busy.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { OwnSeatInput } from "./own-seat.svelte";
  import Requirements from "./Requirements.svelte";

  /** Start of a cluster that is planned elsewhere, such as in Obol's launchpad. This node creates the record to enter there. */
  const app = useApp();
  const model = app.newCluster.open();
  const own = new OwnSeatInput(app);

  async function prepare(): Promise<void> {
    await own.keepName();
    if (!(await model.act("prepare_record", { seat: own.seat }))) return;
    own.forget();
    app.router.go({ name: "forming" });
  }
</script>

<Head title={t("definition.title")} sentence={t("definition.sentence")} />
{#if model.unfinished !== null}
  <Busy name={model.unfinished.plan.name} />
{:else}
  <div class="stack gap-4">
    <Requirements />
    <Card title={t("plan.you")}>
      <Form>
        <p>{t("definition.text")}</p>
        <OwnSeat {own} />
        <ErrorCard error={model.error} />
        <SubmitButton
          kind="first"
          announced
          busy={model.busy || own.busy}
          missing={own.missing}
          next={t("definition.next")}
          working={t("form.openingKeyShares")}
          onclick={() => void prepare()}
        >
          {t("definition.prepare")}
        </SubmitButton>
      </Form>
    </Card>
  </div>
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
