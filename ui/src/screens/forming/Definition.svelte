<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Busy from "./Busy.svelte";
  import IpNotice from "./IpNotice.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { OwnSeatInput } from "./own-seat.svelte";
  import Requirements from "./Requirements.svelte";

  /**
   * The first step in joining a cluster that's planned outside Hearth, such as in Obol's launchpad. It asks for the
   * user's name and addresses, and creates the node record (ENR) that they'll enter there.
   */

  const app = useApp();
  const model = app.newCluster.open();
  const own = new OwnSeatInput(app);

  async function createRecord(): Promise<void> {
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
        <IpNotice before="seat" />
        <ErrorCard error={model.error} />
        <SubmitButton
          kind="first"
          announced
          busy={model.busy || own.busy}
          missing={own.missing}
          next={t("definition.next")}
          working={t("form.openingKeyShares")}
          onclick={() => void createRecord()}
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
