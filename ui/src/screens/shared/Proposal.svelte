<script lang="ts">
  import type { SharedAction, SharedProposal, SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import Tag from "../../components/Tag.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { namesAt } from "./words";

  /**
   * An open proposal for a shared stake's Safe: who has approved it, and a button to approve or send it. `leads` makes
   * that the screen's primary button.
   */
  let {
    shared,
    proposal,
    leads,
    onchoose,
  }: { shared: SharedStakeView; proposal: SharedProposal; leads: boolean; onchoose: (action: SharedAction) => void } =
    $props();
  const app = useApp();
  const id = $props.id();
  const { hash, refusal, needed } = $derived(proposal);
  const actionKind = $derived(proposal.can_execute ? "execute" : proposal.can_sign ? "sign" : null);
</script>

<div class="stack gap-2" role="group" aria-labelledby={id}>
  <h2 {id}>{proposal.title}</h2>
  <ul class="row gap-2">
    {#each shared.members as { position } (position)}
      {const hasSigned = $derived(proposal.signed_by.includes(position))}
      <li>
        <Tag tone={hasSigned ? "ok" : "ash"}>
          {t(hasSigned ? "shared.open.signed" : "shared.open.unsigned", { name: namesAt(shared, [position]) })}
        </Tag>
      </li>
    {/each}
  </ul>
  <p>{refusal ?? (needed === 0 ? t("shared.open.ready") : count("shared.open.needs", needed))}</p>
  <div class="row">
    {#if actionKind !== null}
      <Button
        kind={leads ? "first" : "plain"}
        describedby={id}
        onclick={() => {
          onchoose({ kind: actionKind, hash });
        }}
      >
        {t(`shared.open.${actionKind}`)}
      </Button>
    {/if}
    <Button kind="quiet" small describedby={id} onclick={() => void app.copy(proposal.text, t("shared.open.copied"))}>
      {t("shared.open.copy")}
    </Button>
  </div>
</div>
