<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { listIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { HIRE_QUESTIONS, href, type HireRoute, type Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import { SsvDirectory } from "../../model/ssv-directory.svelte";
  import { followSsv } from "../../model/ssv.svelte";
  import { addressIn } from "../forming/plan";
  import { isEmpty } from "../old-client/old-client.svelte";
  import Back from "../setup/Back.svelte";
  import Question from "../setup/Question.svelte";
  import { SsvPlan } from "../ssv/plan.svelte";
  import ServerFields from "../ssv/ServerFields.svelte";
  import TaskStatus from "../ssv/TaskStatus.svelte";
  import ExistingKeys from "./ExistingKeys.svelte";
  import FromCluster from "./FromCluster.svelte";
  import KeystoreFields from "./KeystoreFields.svelte";
  import NewValidators from "./NewValidators.svelte";
  import Operators from "./Operators.svelte";
  import { hiredSeats } from "./seats";

  /**
   * A three-step wizard that makes key shares for professional SSV operators. The `question`s are "operators", "keys"
   * and "shares". The `way` is "split" for existing validators, or "create" for new ones from a key ceremony. The next
   * screen, `Register`, registers the result on chain.
   */
  let { route }: { route: HireRoute } = $props();
  const app = useApp();
  const plan = new SsvPlan(app);
  const model = followSsv(app);
  const settings = followSettings(app);
  const hasChain = $derived(settings.hasExecutionClient);
  const directory = new SsvDirectory(app, model, () => ({
    network: plan.network,
    // Only the chain can confirm that a directory entry really belongs to the chosen operator.
    numbers: hasChain ? plan.chosen : [],
  }));
  const id = $props.id();

  const { way, question } = $derived(route);
  const title = $derived.by(() => {
    if (question === "operators") return t("committee.ask.choose");
    return way === "split" ? t(`hire.split.${question}`) : t(`hire.create.${question}`);
  });
  const back = $derived.by((): Route => {
    const previousQuestion = HIRE_QUESTIONS[HIRE_QUESTIONS.indexOf(question) - 1];
    return previousQuestion === undefined
      ? { name: "start", question: way === "split" ? "existing" : "what" }
      : { ...route, question: previousQuestion };
  });
  /** The first input that's still missing, from this step or an earlier one. The last step checks its own fields. */
  const missing = $derived.by(() => {
    const { owner, keystores, named, folder } = plan.input;
    if (plan.chosen.length === 0) return t("ssv.needsOperators");
    if (question === "operators") return null;

    if (addressIn(owner) === null) return t("ssv.needsOwner");
    if (!hasChain && plan.terms.nonce === null) return t("ssv.needsNonce");

    if (way === "split") {
      if (isEmpty({ folder: keystores, files: plan.files })) return t("ssv.needsKeystores");
      return listIn(named).length === 0 ? t("ssv.needsNamed") : null;
    }

    const lacksServer = plan.chosen.some(
      (operator) => plan.server(operator).trim() === "" && !directory.get(operator)?.server,
    );
    if (lacksServer) return t("ssv.needsServers");
    return folder.trim() === "" ? t("ssv.needsFolder") : null;
  });

  // Record in the saved draft where to resume.
  $effect(() => {
    plan.input.way = way === "split" ? "existing" : "new";
    // Never resume at the last step, because the draft doesn't store the keystore password.
    plan.input.page = question === "operators" ? question : "keys";
  });
  app.frame.preview(() => hiredSeats(plan.chosen, (operator) => directory.get(operator)?.name));

  // Go on to registration when a task that was seen running has made the key shares. Clearing `registered` makes that
  // screen use the new file.
  let wasMakingShares = false;
  $effect(() => {
    if (model.reply?.made && wasMakingShares) app.router.go({ name: "register" });
    wasMakingShares = model.progressOf("make") !== null;
    if (wasMakingShares) plan.input.registered = "";
  });

  const validatorQuery = new Query(app.backend, "stake");
  let isOpening = $state(false);

  /** Resolves the named validators to public keys. Empty means all, and `null` that the node can't find one. */
  async function namedKeys(): Promise<string[] | null> {
    const named = listIn(plan.input.named.toLowerCase());
    if (named.join() === t("ssv.named.all")) return [];

    const pubkeys: string[] = [];
    for (const validator of named) {
      // A public key isn't looked up, because a validator without a deposit isn't on the chain.
      if (/^0x[0-9a-f]{96}$/.test(validator)) {
        pubkeys.push(validator);
        continue;
      }
      await validatorQuery.ask({ validator });
      if (validatorQuery.answer.kind !== "done") return null;
      pubkeys.push(validatorQuery.answer.reply.pubkey);
    }
    return [...new Set(pubkeys)];
  }

  async function next(): Promise<void> {
    if (question === "operators" || way === "create") {
      app.router.go({ ...route, question: question === "operators" ? "keys" : "shares" });
      return;
    }

    const validators = await namedKeys();
    if (validators === null) return;
    const { files, password } = plan;
    await model.openKeystores({ folder: plan.input.keystores.trim(), files, password, validators });
    isOpening = model.error === null;
  }

  // Go on once the node has opened the keystores.
  $effect(() => {
    if (!isOpening || !model.isIdle) return;
    isOpening = false;
    if (model.failureOf("make") === null) app.router.go({ ...route, question: "shares" });
  });
</script>

{#snippet nextButton()}
  <div class="row">
    <Button
      submits
      kind="first"
      disabled={missing !== null || isOpening || validatorQuery.busy}
      describedby={id}
      onclick={() => void next()}
    >
      {t("setup.next")}
    </Button>
    <p {id} class="small muted" role="status">{missing}</p>
  </div>
{/snippet}

<Question {title}>
  <ErrorCard error={model.error} onretry={() => void model.refresh()} />
  {#if question !== "operators"}<TaskStatus {model} task="make" />{/if}
  {#if question === "operators"}
    <Operators {plan} {model} {settings}>{@render nextButton()}</Operators>
  {:else if question === "keys"}
    <Form>
      {#if way === "split"}<KeystoreFields {plan} />{/if}
      <TextField required mono label={t("ssv.owner")} hint={t("ssv.owner.text")} bind:value={plan.input.owner} />
      {#if !hasChain}<TextField
          required
          label={t("ssv.nonce")}
          hint={t("ssv.nonceHint")}
          bind:value={plan.input.nonce}
        />{/if}
      {#if way === "create"}
        <TextField
          required
          mono
          choose={{ what: "folder" }}
          label={t("ssv.folder")}
          hint={t("ssv.folderHint")}
          bind:value={plan.input.folder}
        />
        <ServerFields {plan} {directory} operators={plan.chosen} />
      {/if}
      <ErrorCard error={validatorQuery.error} />
      <div class="sticks">{@render nextButton()}</div>
    </Form>
    {#if way === "split"}<FromCluster />{/if}
  {:else if way === "create"}
    <NewValidators {plan} {model} {hasChain} missingBefore={missing} />
  {:else if model.reply?.opened}
    <ExistingKeys {plan} {model} opened={model.reply.opened} {hasChain} missingBefore={missing} />
  {:else if model.isIdle}
    <p>{t("ssv.existing.closed")}</p>
  {/if}

  <p class="row">
    <Back to={back} />
    <a href={href({ name: "register" })}>{model.reply?.made ? t("hire.registerMade") : t("ssv.shares.have")}</a>
  </p>
</Question>
