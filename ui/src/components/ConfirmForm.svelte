<script lang="ts">
  import type { UiError } from "$api";
  import type { Snippet } from "svelte";

  import { t } from "../lib/messages";
  import Card from "./Card.svelte";
  import Confirmation from "./Confirmation.svelte";
  import ErrorCard from "./ErrorCard.svelte";
  import Form from "./Form.svelte";
  import SubmitButton from "./SubmitButton.svelte";

  /** A form that can only be submitted after the user has ticked a confirmation checkbox. */
  let {
    title,
    quiet = false,
    statement,
    describedby,
    missing,
    next = "",
    busy,
    error,
    act,
    onact,
    notice,
    children,
  }: {
    title?: string;
    /** Whether to draw the form without a box. */
    quiet?: boolean;
    /** The label of the confirmation checkbox. */
    statement: string;
    /** The id of an element that screen readers read along with the statement. */
    describedby?: string | undefined;
    /** A hint about what's missing from the input fields, or `null` if they're complete. */
    missing: string | null;
    /** A sentence about what submitting the form will do. */
    next?: string;
    busy: boolean;
    error: UiError | null;
    /** The label of the submit button. */
    act: string;
    /** Called only while the statement is ticked. */
    onact: () => void;
    /** Something to read before confirming. It stays in view with the button. */
    notice?: Snippet;
    /** Input fields. */
    children: Snippet;
  } = $props();
  /** The statement that the user ticked. If `statement` changes, they have to tick the box again. */
  let tickedStatement = $state<string | null>(null);
  const confirmed = $derived(tickedStatement === statement);
</script>

<Card {title} {quiet}>
  <Form>
    {@render children()}
    <div class="stack gap-2 sticks">
      {@render notice?.()}
      <Confirmation
        text={statement}
        {describedby}
        bind:checked={() => confirmed, (checked) => (tickedStatement = checked ? statement : null)}
      />
      {#if error !== null}
        <!-- An error makes these controls taller, which could push the button out of the window or cover a field. -->
        <div
          {@attach (card) => {
            card.closest("form")?.scrollIntoView({ block: "end" });
          }}
        >
          <ErrorCard {error} />
        </div>
      {/if}
      <SubmitButton
        kind="first"
        announced
        {busy}
        missing={missing ?? (confirmed ? null : t("form.needsConfirmation"))}
        {next}
        working={t("form.openingKeyShares")}
        onclick={onact}
      >
        {act}
      </SubmitButton>
    </div>
  </Form>
</Card>

<style>
  /* While these controls stick, cancel the page's scroll padding, so that focusing them doesn't scroll. */
  @media (min-height: 640px) {
    :global(form):has(.sticks),
    .sticks :global(:is(input, button)) {
      scroll-margin-bottom: -7rem;
    }
  }
</style>
