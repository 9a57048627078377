<script lang="ts">
  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { t } from "../../lib/messages";

  /** Form for an operator that leaves the charter. */
  let { busy, onleave }: { busy: boolean; onleave: () => Promise<boolean> } = $props();
  let sure = $state(false);
</script>

<Disclosure title={t("charter.leave")}>
  <Form>
    <p>{t("charter.leaveText")}</p>
    <Confirmation text={t("charter.leaveStatement")} bind:checked={sure} />
    <SubmitButton {busy} missing={sure ? null : t("form.needsConfirmation")} onclick={() => void onleave()}>
      {t("charter.leaveNow")}
    </SubmitButton>
  </Form>
</Disclosure>
