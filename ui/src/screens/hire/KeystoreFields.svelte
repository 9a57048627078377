<script lang="ts">
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import KeystoreSourceField from "../old-client/KeystoreSourceField.svelte";
  import type { SsvPlan } from "../ssv/plan.svelte";

  /** The fields for splitting existing validators: their keystores, which validators, and the password. */
  let { plan }: { plan: SsvPlan } = $props();
</script>

<KeystoreSourceField label={t("ssv.keystores")} bind:folder={plan.input.keystores} bind:files={plan.files} />
<TextField
  required
  mono
  label={t("ssv.named")}
  hint={t("ssv.namedHint", { all: t("ssv.named.all") })}
  bind:value={plan.input.named}
/>
<TextField
  kind="password"
  label={t("ssv.password")}
  hint={plan.files.length === 0 ? t("ssv.passwordHint") : null}
  bind:value={plan.password}
/>
