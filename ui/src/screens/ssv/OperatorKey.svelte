<script lang="ts">
  import ConfirmForm from "../../components/ConfirmForm.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /** Makes or imports the key of an operator. */
  let { onsaved }: { onsaved: (remaining: string[]) => void } = $props();
  const { backend, server } = useApp();
  const query = new Query(backend, "ssv_operator");
  let way = $state<"create" | "import">("create");
  let file = $state("");
  let password = $state("");
  let again = $state("");
  const imports = $derived(way === "import");
  const missing = $derived(
    file.trim() === ""
      ? t("ssvSeat.needsFile")
      : !imports && (password === "" || password !== again)
        ? t("ssvSeat.needsPassword")
        : null,
  );

  async function send(): Promise<void> {
    await query.ask({ action: way, file: file.trim(), password });
    if (query.error === null) [password, again] = ["", ""];
    if (query.answer.kind === "done") onsaved(query.answer.reply.remaining);
  }
</script>

{#if query.answer.kind === "done"}
  <p role="status">{t("ssvSeat.saved")}</p>
{:else}
  <ConfirmForm
    statement={imports ? t("ssvSeat.hasStopped") : t("ssvSeat.keepsBackup")}
    {missing}
    busy={query.busy}
    error={query.error}
    act={t(`ssvSeat.act.${way}`)}
    onact={() => void send()}
  >
    <div>
      <Segmented
        legend={t("ssvSeat.key")}
        options={(["create", "import"] as const).map((value) => ({ value, label: t(`ssvSeat.way.${value}`) }))}
        value={way}
        onchange={(chosen) => {
          way = chosen;
        }}
      />
    </div>
    <p>{imports ? t("ssvSeat.importText") : t("ssvSeat.createText")}</p>
    <TextField
      required
      mono
      crosses
      choose={imports ? { what: "file" } : { what: "new_file", name: "encrypted_private_key.json" }}
      label={imports ? t("ssvSeat.keyFile") : t("ssvSeat.backupFile")}
      hint={imports && server.isUsed ? t("server.keyHint") : null}
      bind:value={file}
    />
    <TextField required kind="password" label={t("ssvSeat.password")} bind:value={password} />
    {#if !imports}<TextField required kind="password" label={t("ssvSeat.passwordAgain")} bind:value={again} />{/if}
  </ConfirmForm>
{/if}
