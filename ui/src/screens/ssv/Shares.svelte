<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import Table from "../../components/Table.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";

  /** Latest key shares: who gets what, and the files to keep. */
  let { model }: { model: SsvModel } = $props();
  const { router } = useApp();
  const MAX_SHOWN = 5;
  const made = $derived(model.reply?.made ?? null);
  const total = $derived(made?.shares.validators.length ?? 0);
</script>

{#if made === null}
  <Card>
    <div class="stack">
      <p>{t("ssv.shares.none")}</p>
      <div class="buttons">
        <Button
          kind="first"
          onclick={() => {
            router.go({ name: "ssv", page: "keys" });
          }}
        >
          {t("ssv.shares.make")}
        </Button>
        <Button
          onclick={() => {
            router.go({ name: "ssv", page: "register" });
          }}
        >
          {t("ssv.shares.have")}
        </Button>
      </div>
    </div>
  </Card>
{:else}
  {#if made.warnings.length > 0}
    <Notice tone="warning">
      <ul class="stack gap-2">
        {#each made.warnings as warning (warning)}<li class="lines">{warning}</li>{/each}
      </ul>
    </Notice>
  {/if}
  <Card title={t("ssv.shares.title")}>
    <div class="stack gap-4">
      <p class="lead">{t("ssv.operators.good", { needed: made.shares.needed, all: made.shares.operators.length })}</p>
      <Table label={t("ssv.shares.title")} columns={[t("ssv.shares.who"), t("ssv.shares.what")]}>
        {#each made.shares.operators as operator (operator)}
          <tr>
            <th scope="row">{t("ssv.operator", { operator })}</th>
            <td>{count("ssv.shares.share", total)}</td>
          </tr>
        {/each}
        <tr>
          <th scope="row">{t("ssv.shares.you")}</th>
          <td>{made.ceremony === null ? t("ssv.shares.keystores") : t("ssv.shares.noKey")}</td>
        </tr>
      </Table>
      <h3>{count("validators", total)}</h3>
      <ul class="stack">
        {#each made.shares.validators.slice(0, MAX_SHOWN) as { pubkey } (pubkey)}
          <li class="number">{pubkey}<Copy text={pubkey} what={t("formed.key")} /></li>
        {/each}
        {#if total > MAX_SHOWN}<li class="muted">{t("ssv.more", { n: total - MAX_SHOWN })}</li>{/if}
      </ul>
    </div>
  </Card>
  <Card title={t("ssv.files")} quiet>
    <div class="stack gap-4">
      <Facts facts={[{ term: t("ssv.file"), value: made.file, mono: true }]} />
      <div><ShowFile path={made.file} /></div>
      {#if made.ceremony !== null}
        <p><strong>{t("ssv.backup")}</strong> {t("ssv.backupText")}</p>
        <p class="row">
          <span class="number">{made.ceremony.folder}</span>
          <ShowFile folder path={made.ceremony.folder} />
        </p>
        <p><strong>{t("ssv.deposit")}</strong> {t("ssv.depositText")}</p>
      {/if}
    </div>
  </Card>
{/if}

<style>
  .lines {
    white-space: pre-line;
    overflow-wrap: anywhere;
  }

  .number {
    overflow-wrap: anywhere;
  }
</style>
