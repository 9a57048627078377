<script lang="ts">
  import Compass from "@lucide/svelte/icons/compass";
  import Handshake from "@lucide/svelte/icons/handshake";
  import Import from "@lucide/svelte/icons/import";
  import Mail from "@lucide/svelte/icons/mail";
  import Users from "@lucide/svelte/icons/users";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Head from "../../components/Head.svelte";
  import StartDemo from "../../components/StartDemo.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Banner from "../cluster/Banner.svelte";
  import { setupLength } from "./steps";

  /** First page of a node without a cluster: five ways to begin, and the setup of this computer. */
  const { newCluster, router } = useApp();
</script>

<Head title={t("welcome.title")} sentence={t("welcome.sentence")} />
<Banner cluster={null}>
  <!-- A node forms one cluster at a time. -->
  {#if newCluster.unfinished === null}
    <ul>
      <li>
        <Mail size={28} aria-hidden="true" />
        <h2>{t("welcome.invited")}</h2>
        <p>{t("welcome.invitedText")}</p>
        <div>
          <Button
            kind="first"
            onclick={() => {
              router.go({ name: "join", link: null });
            }}
          >
            {t("clusters.join")}
          </Button>
        </div>
      </li>
      <li>
        <Users size={28} aria-hidden="true" />
        <h2>{t("welcome.friends")}</h2>
        <p>{t("welcome.friendsText")}</p>
        <div>
          <Button
            onclick={() => {
              router.go({ name: "plan" });
            }}
          >
            {t("clusters.start")}
          </Button>
        </div>
      </li>
      <li>
        <Import size={28} aria-hidden="true" />
        <h2>{t("existing.title")}</h2>
        <p>{t("welcome.existingText")}</p>
        <div>
          <Button
            onclick={() => {
              router.go({ name: "existing", validator: null, way: null });
            }}
          >
            {t("welcome.existing")}
          </Button>
        </div>
      </li>
      <li>
        <Handshake size={28} aria-hidden="true" />
        <h2>{t("ssv.title")}</h2>
        <p>{t("welcome.ssvText")}</p>
        <div>
          <Button
            onclick={() => {
              router.go({ name: "ssv", page: null });
            }}
          >
            {t("welcome.ssv")}
          </Button>
        </div>
      </li>
      <li>
        <Compass size={28} aria-hidden="true" />
        <h2>{t("welcome.look")}</h2>
        <StartDemo />
      </li>
    </ul>
  {/if}
  <Card title={t("welcome.computer")}>
    {#snippet aside()}<Button
        onclick={() => {
          router.go({ name: "setup", step: "welcome" });
        }}
      >
        {t("nav.setup")}
      </Button>{/snippet}
    <p>{t("welcome.computerText", { long: setupLength() })}</p>
  </Card>
  <p>
    {t("welcome.other")}
    <a href={href({ name: "definition" })}>{t("definition.title")}</a> ·
    <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a> ·
    <a href={href({ name: "move-in" })}>{t("importCharon.title")}</a> ·
    <a href={href({ name: "ssv-operator" })}>{t("ssvSeat.title")}</a> ·
    <a href={href({ name: "compared", cluster: null })}>{t("watch.title")}</a>
  </p>
</Banner>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 11.5rem), 1fr));
    gap: var(--space-4);
  }
  li {
    display: grid;
    grid-template-rows: auto auto 1fr;
    gap: var(--space-2);
    padding: var(--space-4);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
  }
  li > :global(svg) {
    color: var(--ember);
  }
</style>
