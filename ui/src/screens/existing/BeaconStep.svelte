<script lang="ts">
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { setupOf } from "../../model/setup";
  import Back from "../setup/Back.svelte";
  import ClientsProgress from "../setup/ClientsProgress.svelte";
  import ClientsStep from "../setup/ClientsStep.svelte";
  import Footer from "../setup/Footer.svelte";
  import Question from "../setup/Question.svelte";
  import { followsChain } from "./steps";

  /** The wizard's first step. It gets the node a beacon node, and then waits until that can look a validator up. */
  const { node, router } = useApp();
  let isChosen = $state(false);
  const progress = $derived(setupOf(node.view)?.steps.find(({ kind }) => kind === "clients")?.text ?? "");

  $effect(() => {
    if (isChosen && followsChain(node.view)) router.go({ name: "existing", validator: null, way: null });
  });
</script>

{#if isChosen}
  <Question title={t("existing.beacon.waiting")} sentence={t("existing.beacon.waitingText")}>
    <p class="lead" role="status">{progress}</p>
    <ClientsProgress />
    <p class="muted">{t("existing.beacon.return")}</p>
    <Footer><Back onclick={() => (isChosen = false)} /></Footer>
  </Question>
{:else}
  <ClientsStep sentence={t("existing.beacon.text")} onfinish={() => (isChosen = true)}>
    {#snippet leave()}<Back to={{ name: "start", question: "existing" }} />{/snippet}
  </ClientsStep>
{/if}
