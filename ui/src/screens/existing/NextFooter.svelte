<script lang="ts">
  import Button from "../../components/Button.svelte";
  import CallProgress from "../../components/CallProgress.svelte";
  import { t } from "../../lib/messages";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";

  type Props = {
    label?: string;
    busy?: boolean;
    /** What the user still has to enter, which disables the main button. */
    missing: string | null;
    onnext: () => void;
    onback: () => void;
  };

  /** The buttons below a form of the wizard. */
  let { label = t("setup.next"), busy = false, missing, onnext, onback }: Props = $props();
  const id = $props.id();
</script>

<Footer>
  <Button submits kind="first" disabled={busy || missing !== null} describedby={id} onclick={onnext}>{label}</Button>
  <Back onclick={onback} />
  <p {id} class="small muted" role="status">{missing ?? ""}</p>
  {#if busy}<CallProgress />{/if}
</Footer>
