import type { StakeAddressReply, StakeAddressRequest } from "$api";

import type { World } from "./world";

const LIDO_VAULT = "0x4473dcddbf77679a643bdb654dbd86d67f8d32f2";

/** The execution client that the node has found, as long as it has none in its settings. */
export function unusedExecution({ settings, executionHere }: World): string | null {
  return (settings.execution_client ?? null) === null ? executionHere : null;
}

/** Controller of an address: Lido's vault on Hoodi, or else an ordinary account. */
export function controller({ address }: StakeAddressRequest, world: World): StakeAddressReply {
  const found = unusedExecution(world);
  if (found !== null) {
    const summary = `Hearth needs an execution client to check who controls this address. It found one running alongside your beacon node, at ${found}.`;
    return { kind: "unknown", summary, details: [], warning: false, found_client: found };
  }
  if (address.toLowerCase() === LIDO_VAULT) {
    const summary =
      "This is Lido's withdrawal vault. Any stake paid out to it belongs to Lido, so you can't get your own deposit back." +
      (world.settings.builders ? "" : " Lido requires you to use block builders, but this node isn't accepting bids.");
    return { kind: "lido_vault", summary, details: ["Use it only for validators funded by Lido."], warning: true };
  }
  return {
    kind: "account",
    summary: "This is a regular account. Anyone with its key can take the stake.",
    details: [],
    warning: false,
  };
}
