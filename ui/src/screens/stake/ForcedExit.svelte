<script lang="ts">
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";

  /** Way out that needs no other operator. */
  let { cluster }: { cluster: string | null } = $props();
  const { node, validators } = useApp();
  const own = $derived(validators.all.filter((one) => one.cluster === cluster));
  const only = $derived(own.length === 1 ? own[0] : undefined);
</script>

<p>
  {t(node.chosen(cluster)?.shared === undefined ? "stake.forcedText" : "shared.leaving.forced")}
  <a
    href={href(
      only === undefined ? { name: "validators", cluster, find: "" } : { name: "stake", validator: only.pubkey },
    )}
  >
    {only === undefined ? t("stake.forcedChoose") : t("stake.action.force_exit")}
  </a>
</p>
