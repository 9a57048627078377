<script lang="ts">
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Tabs from "../../components/Tabs.svelte";
  import { t } from "../../lib/messages";
  import { href, SSV_STEPS, type SsvPage } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import { SsvModel } from "../../model/ssv.svelte";
  import Keys from "./Keys.svelte";
  import Operators from "./Operators.svelte";
  import { SsvPlan } from "./plan.svelte";
  import Register from "./Register.svelte";
  import Shares from "./Shares.svelte";
  import Watch from "./Watch.svelte";
  import { pageWords } from "./words";

  /** Way of a validator to operators of SSV Network, and its state there. */
  let { asked, account }: { asked: SsvPage | null; account: string | null } = $props();
  const app = useApp();
  const plan = new SsvPlan(app);
  const model = new SsvModel(app.backend, app.clock);
  const settings = followSettings(app);

  const page = $derived(asked ?? plan.page);
  $effect(() => {
    if (asked !== null) plan.input.page = asked;
  });
  $effect(() => {
    if (app.node.connected)
      untrack(() => {
        void model.refresh();
      });
  });
  $effect(() => model.follow());

  const at = $derived(SSV_STEPS.indexOf(page));
  const [before, after] = $derived([SSV_STEPS[at - 1], SSV_STEPS[at + 1]]);
  /** The other pages have their own main button. */
  const nextLeads = $derived(page === "operators" || (page === "shares" && Boolean(model.reply?.made)));
  const go = (to: SsvPage): void => {
    app.router.go({ name: "ssv", page: to });
  };
</script>

<Head title={t("ssv.title")} sentence={pageWords(page).sentence} />
<Tabs
  label={t("ssv.pages")}
  tabs={SSV_STEPS.map((one, index) => ({
    label: `${index + 1} ${pageWords(one).title}`,
    href: href({ name: "ssv", page: one }),
    current: one === page,
  }))}
/>
<div class="stack gap-5">
  <ErrorCard error={model.error} onretry={() => void model.refresh()} />
  {#if page === "operators"}
    <Operators {plan} {model} {settings} />
  {:else if page === "keys"}
    <Keys {plan} {model} {settings} />
  {:else if page === "shares"}
    <Shares {model} />
  {:else if page === "register"}
    <Register {plan} {model} />
  {:else}
    <Watch {plan} {model} {account} />
  {/if}
  <div class={["buttons", { sticks: nextLeads }]}>
    {#if before !== undefined}<Button
        onclick={() => {
          go(before);
        }}
      >
        {t("setup.back")}
      </Button>{/if}
    {#if after !== undefined}<Button
        kind={nextLeads ? "first" : "plain"}
        onclick={() => {
          go(after);
        }}
      >
        {t("setup.next")}
      </Button>{/if}
  </div>
</div>
