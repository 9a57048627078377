<script lang="ts">
  import type { OperatorStatus } from "$api";

  import Shape from "../../components/Shape.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { operatorTitle, operatorStateWord } from "../../model/words";
  import { seatShape } from "./seat-shape";

  let {
    seat,
    cluster,
    upper,
  }: {
    seat: OperatorStatus;
    cluster: string;
    /** Whether the text is above the circle. */
    upper: boolean;
  } = $props();

  /** A name from the directory follows its number, which the circle shows already. */
  const prefix = $derived(`${seat.registry_number} `);
  const claimed = $derived(
    !seat.me && seat.registry_number !== undefined && seat.nickname?.startsWith(prefix)
      ? seat.nickname.slice(prefix.length)
      : null,
  );
  /** The title of a seat without such a name is too long here. */
  const name = $derived(
    seat.registry_number === undefined ? operatorTitle(seat) : t("ssvHome.seat", { number: seat.registry_number }),
  );
  const initial = $derived(
    seat.registry_number ?? (seat.nickname ? [...seat.nickname][0]?.toUpperCase() : seat.number),
  );
</script>

<a
  href={href({ name: "operators", cluster, operator: seat.number })}
  class={[seat.state, upper && "upper"]}
  data-seat={seat.number}
  style:--tint="var(--operator-{((seat.number - 1) % 7) + 1})"
>
  <span class="disc">
    <span class={["initial", (seat.registry_number ?? 0) > 9 && "long"]} aria-hidden="true">{initial}</span>
    <span class="badge"><Shape shape={seatShape(seat)} size={18} /></span>
  </span>
  <span class="words">
    {#if claimed === null}
      <span class="name">{seat.me ? t("seat.me") : name}</span>
    {:else}
      <span class="name claimed" title={claimed}><span class="aside">{prefix}</span>{claimed}</span>
    {/if}
    <span class={seat.state === "here" || seat.state === "unknown" ? "aside" : "path"}>
      {operatorStateWord(seat)}
    </span>
  </span>
</a>

<style>
  a {
    position: absolute;
    left: -3rem;
    top: -1.375rem;
    display: flex;
    flex-direction: column;
    align-items: center;
    gap: var(--space-1);
    width: 6rem;
    color: var(--text);
    text-decoration: none;
    line-height: 1.25;
    pointer-events: none;
  }
  .upper {
    top: auto;
    bottom: -1.375rem;
    flex-direction: column-reverse;
  }
  .disc,
  .words {
    pointer-events: auto;
  }
  a:focus-visible {
    outline: none;
  }
  a:focus-visible .disc {
    outline: 2px solid var(--focus);
    outline-offset: 4px;
  }
  .disc {
    position: relative;
    display: grid;
    place-items: center;
    width: 2.75rem;
    height: 2.75rem;
    border: 3px solid var(--tint);
    border-radius: 50%;
    background: var(--surface);
  }
  .initial {
    color: var(--tint);
    font-family: var(--font-head);
    font-size: var(--size-3);
  }
  .badge {
    position: absolute;
    right: -0.375rem;
    bottom: -0.125rem;
    display: grid;
    place-items: center;
    width: 1.375rem;
    height: 1.375rem;
    border-radius: 50%;
    background: var(--surface);
  }
  .dark .disc,
  .unknown .disc {
    border: 2px dashed var(--ash);
  }
  .initial.long {
    translate: 0 -0.4em;
    font-size: var(--size-1);
  }
  .dark .initial,
  .unknown .initial {
    color: var(--ash);
  }
  .words {
    display: grid;
    justify-items: center;
    padding: 1px var(--space-2);
    border-radius: var(--radius-input);
    background: var(--surface);
    max-width: 100%;
  }
  .name {
    max-width: 100%;
    overflow: hidden;
    font-weight: 600;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .claimed {
    font-size: var(--size-1);
  }
  .path {
    color: var(--text-muted);
    font-size: var(--size-1);
    text-align: center;
  }
</style>
