import type {
  FindKeystoresReply,
  OpenKeystoresReply,
  OpenKeystoresRequest,
  RemainingKeys,
  RemainingKeysRequest,
} from "$api";

import texts from "../../../messages/en.node.json";
import { Failure } from "../backend";
import { PLAN } from "./forming";
import { SOLO } from "./stake";

const HOME = "/home/sam/.lighthouse/hoodi";

export const PLACES: FindKeystoresReply = {
  places: [
    {
      program: "Lighthouse",
      folder: HOME,
      history: `${HOME}/validators/slashing_protection.sqlite`,
      export: "lighthouse --network hoodi account validator slashing-protection export history.json",
    },
  ],
};

/**
 * Three keystores with the password `secret`. One validator has another withdrawal address. In a folder named
 * `rocketpool`, the validators withdraw to an unknown contract.
 */
export function openKeystores(
  { folder, password, validator }: OpenKeystoresRequest,
  checksPool: boolean,
): OpenKeystoresReply {
  if (password !== "secret") {
    const remedy = `Couldn't find a password that unlocks ${folder}/validators/keystore-m_0.json. Enter the keystore password.`;
    throw new Failure({
      code: "value_refused",
      message: "Your input wasn't accepted.",
      stake: "Nothing was changed. The node is running as before.",
      remedy,
      details: null,
    });
  }
  return {
    validators: [
      { pubkey: validator ?? "", index: SOLO },
      { pubkey: `0x${"b7".repeat(48)}`, index: "1234568" },
    ],
    withdrawal_address: PLAN.withdrawal_address,
    compounding: false,
    left_out: [
      "Validator 1234569 was skipped. Its withdrawal address is 0x52908400098527886E0F7030069857D2E4169EE7, so it needs a separate cluster.",
    ],
    ...(!checksPool && { warning: texts["split.pool.risks"].replace("{reason}", texts["split.pool.unchecked"]) }),
    ...(checksPool &&
      folder.includes("rocketpool") && {
        needs_fee_recipient: true,
        warning: texts["split.pool.risks"].replace("{reason}", texts["split.pool.contract"]),
      }),
  };
}

/** The first search still finds a keystore, and later ones don't. A folder named `prysm` can never be checked. */
export function remainingKeys(): (request: RemainingKeysRequest) => RemainingKeys {
  let searches = 0;
  return ({ folder }) => {
    searches += 1;
    const wallet = `${folder}/direct/accounts/all-accounts.keystore.json`;
    if (folder.includes("prysm"))
      return { files: [], unchecked: [texts["split.remaining.sealed"].replace("{path}", wallet)] };
    const keystore = `${folder}/validators/0x${"3ac3d1f6".repeat(12)}/voting-keystore.json`;
    return { files: searches === 1 ? [keystore] : [], unchecked: [] };
  };
}
