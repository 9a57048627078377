import type { FindKeystoresReply, OpenKeystoresReply, OpenKeystoresRequest } from "$api";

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
  if (!checksPool) {
    return {
      validators: [],
      withdrawal_address: null,
      compounding: false,
      left_out: [texts["split.noExecutionClient"]],
    };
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
    ...(folder.includes("rocketpool") && {
      warning: texts["split.pool.risks"].replace("{reason}", texts["split.pool.contract"]),
    }),
  };
}
