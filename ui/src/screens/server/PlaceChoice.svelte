<script lang="ts">
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { stateWords } from "../../model/nodes.svelte";
  import Answers from "../setup/Answers.svelte";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";

  /**
   * The places to run the node: this computer, a saved server or a new one. None is preselected. `returnTo` is the screen to
   * open once the server is connected.
   */
  let { returnTo }: { returnTo: Route } = $props();
  const { nodes, place } = useApp();
  const answers = $derived([
    {
      title: t("server.choice.local"),
      about: t("server.choice.localAbout"),
      onchoose: () => {
        place.chooseThisComputer();
      },
    },
    ...nodes.servers
      .filter(({ state }) => state !== "unreachable")
      .map((server) => ({
        title: t("nodes.on", { name: server.name }),
        about: stateWords(server),
        onchoose: () => void nodes.show(server.id, returnTo),
      })),
    {
      title: t(nodes.servers.length > 0 ? "server.choice.another" : "server.choice.server"),
      about: t("server.choice.serverAbout"),
      onchoose: () => {
        place.chooseServer(returnTo);
      },
    },
  ]);
</script>

<Answers {answers} />
<Footer><Back to={{ name: "home" }} /></Footer>
