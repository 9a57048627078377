<script lang="ts">
  import type { CharterForm } from "$api";
  import { untrack } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { draftOf, formIn, type CharterDraft } from "../../model/charter";
  import { keepDraft } from "../../model/draft.svelte";

  /** Form for a new charter. It begins with the current one. */
  let {
    cluster,
    draft,
    needed,
    busy,
    onpropose,
  }: {
    cluster: string;
    draft: CharterForm;
    /** Operators that must sign it. */
    needed: number;
    busy: boolean;
    onpropose: (form: CharterForm) => Promise<boolean>;
  } = $props();
  const FIELDS = [
    { field: "late_votes", label: "charterForm.lateVotes", hint: "charterForm.lateVotesHint" },
    { field: "signed_duties", label: "charterForm.signedDuties", hint: "charterForm.signedDutiesHint" },
    { field: "answer_hours", label: "charterForm.answer", hint: null },
    { field: "urgent_answer_hours", label: "charterForm.urgentAnswer", hint: "charterForm.urgentAnswerHint" },
    { field: "absence_hours", label: "charterForm.absence", hint: "charterForm.absenceHint" },
    { field: "drills", label: "charterForm.drills", hint: null },
    { field: "notice_days", label: "charterForm.notice", hint: null },
    { field: "successor", label: "charterForm.successor", hint: null },
    { field: "tasks", label: "charterForm.tasks", hint: "charterForm.tasksHint" },
    { field: "money", label: "charterForm.money", hint: "charterForm.moneyHint" },
  ] as const;

  /** What is typed into each field; `null` as long as it has the content of the current charter. */
  type Typed = Record<keyof CharterDraft, string | null>;
  const UNCHANGED = Object.fromEntries(FIELDS.map(({ field }) => [field, null])) as Typed;

  let typed = $state<Typed>({ ...UNCHANGED });
  // Each cluster has its own instance of this component.
  const forget = keepDraft(
    useApp(),
    `charter.${untrack(() => cluster)}`,
    () => ({ ...typed }),
    (kept) => {
      typed = kept;
    },
  );
  const shown = $derived.by(() => {
    const current = draftOf(draft);
    return Object.fromEntries(FIELDS.map(({ field }) => [field, typed[field] ?? current[field]])) as CharterDraft;
  });
  const form = $derived(formIn(shown));

  async function propose(): Promise<void> {
    if (form === null || !(await onpropose(form))) return;
    typed = { ...UNCHANGED };
    forget();
  }
</script>

<Disclosure title={t("charter.new")}>
  <Form>
    <p>{t("charter.newText", { needed })}</p>
    {#each FIELDS as { field, label, hint } (field)}
      <TextField
        label={t(label)}
        hint={hint === null ? null : t(hint)}
        bind:value={() => shown[field], (text) => (typed[field] = text)}
      />
    {/each}
    <SubmitButton {busy} missing={form === null ? t("charter.needsNumbers") : null} onclick={() => void propose()}>
      {t("charter.propose")}
    </SubmitButton>
  </Form>
</Disclosure>
