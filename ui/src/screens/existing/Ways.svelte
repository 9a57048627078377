<script lang="ts">
  import type { StakeReply } from "$api";

  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Answers from "../setup/Answers.svelte";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";
  import Question from "../setup/Question.svelte";

  /**
   * Compares the three ways to move an existing validator into a cluster: splitting its key, consolidating its stake,
   * or exiting it. None is highlighted, because the safer ones take another 32 ETH or weeks of rewards.
   */
  let { validator, reply }: { validator: string; reply: StakeReply } = $props();

  const { router } = useApp();
  const stakePage: Route = $derived({ name: "stake", validator });
  const ways = $derived([
    { way: "split", to: { name: "existing", validator, way: "split" } } as const,
    // If one of this node's clusters already has a validator that can take the stake, no new one is needed.
    reply.targets.length > 0
      ? ({ way: "move", to: stakePage } as const)
      : ({ way: "consolidate", to: { name: "existing", validator, way: "consolidate" } } as const),
    { way: "exit", to: stakePage } as const,
  ]);
  const answers = $derived(
    ways.map(({ way, to }) => ({
      title: t(`existing.way.title.${way}`),
      about: t(`existing.way.text.${way}`),
      onchoose: () => {
        router.go(to);
      },
    })),
  );
</script>

<Question title={t("existing.ways", { validator })} sentence={reply.summary}>
  {#if reply.withdrawal_address === null}
    <Notice tone="warning"><p>{t("existing.noAddress")}</p></Notice>
  {:else}
    <Answers {answers} />
  {/if}
  <Footer><Back to={{ name: "existing", validator: null, way: null }} /></Footer>
</Question>
