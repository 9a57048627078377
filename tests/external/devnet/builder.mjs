// Block builder with its MEV relay, for node.mjs. Like a real one, it bids only for registered proposers, first sends only
// the header of its payload, and publishes the payload for a signed block. It is the fee recipient. It has no bid for odd
// slots, so that proposers also need local payloads.
import { randomBytes } from "node:crypto";
import { PublicKey, Signature, verify } from "@chainsafe/blst";
import { DOMAIN_APPLICATION_BUILDER, ForkSeq } from "@lodestar/params";
import {
  computeDomain,
  computeSigningRoot,
  computeTimeAtSlot,
  executionPayloadToPayloadHeader,
  reconstructSignedBlockContents,
} from "@lodestar/state-transition";
import { ssz } from "@lodestar/types";
import { fromHex, toHex } from "@lodestar/utils";

/** Fee recipient of its payloads. */
export const ACCOUNT = `0x${"b1".repeat(20)}`;
const PAYS = 10n ** 18n;
const ZERO = new Uint8Array(32);
const NO_BLOBS = { commitments: [], blobs: [], proofs: [] };

/** `inner` imports a module of the beacon node by its path. `node` gets `chain` and `api` once they exist. */
export async function createBuilder({ config, logger, inner, node }) {
  const { NoBidReceived } = await inner("execution/builder/http.js");
  const domain = computeDomain(DOMAIN_APPLICATION_BUILDER, config.GENESIS_FORK_VERSION, ZERO);
  const registrations = new Map();
  const payloads = new Map();
  let published;

  // Without blobs, because their proofs would block this process for a second.
  const build = async (fork, slot, parentHash) => {
    const { chain } = node;
    const parent = chain.getProposerHead(slot);
    const state = await chain.regen.getBlockSlotState(parent, slot, { dontTransferCache: true }, "produceBlock");
    const payload = {
      ...ssz[fork].ExecutionPayload.defaultValue(),
      parentHash,
      feeRecipient: fromHex(ACCOUNT),
      prevRandao: state.getRandaoMix(state.epoch),
      blockNumber: state.payloadBlockNumber + 1,
      gasLimit: state.latestExecutionPayloadHeader.gasLimit,
      timestamp: computeTimeAtSlot(config, slot, state.genesisTime),
      blockHash: randomBytes(32),
      withdrawals: state.getExpectedWithdrawals().expectedWithdrawals,
    };
    return { payload, header: executionPayloadToPayloadHeader(ForkSeq[fork], payload) };
  };

  const unblinded = async ({ data }) => {
    const { slot, body } = data.message;
    const { header, payload } = (await payloads.get(slot)) ?? {};
    const wanted = toHex(body.executionPayloadHeader.blockHash);
    if (header === undefined || toHex(header.blockHash) !== wanted) throw Error(`no payload ${wanted}`);
    logger.info("payload given for a signed block", { slot });
    return reconstructSignedBlockContents(config.getForkName(slot), data, payload, NO_BLOBS);
  };

  return {
    status: "enabled",
    faultInspectionWindow: 8,
    allowedFaults: 8,
    updateStatus() {},
    async checkStatus() {},
    async registerValidator(_epoch, signed) {
      for (const { message, signature } of signed) {
        const root = computeSigningRoot(ssz.bellatrix.ValidatorRegistrationV1, message, domain);
        if (!verify(root, PublicKey.fromBytes(message.pubkey), Signature.fromBytes(signature))) {
          throw Error(`the registration of ${toHex(message.pubkey)} is not signed by it`);
        }
        if (!registrations.has(toHex(message.pubkey))) logger.info("registered", { pubkey: toHex(message.pubkey) });
        registrations.set(toHex(message.pubkey), message);
      }
    },
    getValidatorRegistration: (pubkey) => registrations.get(toHex(pubkey)),
    async getHeader(fork, slot, parentHash, proposer) {
      if (slot % 2 === 1 || !registrations.has(toHex(proposer))) throw new NoBidReceived();
      // Built once for all operators of a cluster, because each of them sends the request.
      if (!payloads.has(slot)) {
        payloads.clear();
        published = undefined;
        payloads.set(slot, build(fork, slot, parentHash));
      }
      const { header } = await payloads.get(slot);
      const executionRequests = ssz.electra.ExecutionRequests.defaultValue();
      return { header, executionPayloadValue: PAYS, blobKzgCommitments: [], executionRequests };
    },
    submitBlindedBlock: unblinded,
    // From Fulu on, the builder publishes the block. It does so once, although each operator submits it.
    async submitBlindedBlockNoResponse(signed) {
      const signedBlockContents = await unblinded(signed);
      published ??= node.api.beacon.publishBlockV2({ signedBlockContents }, {});
      await published;
    },
  };
}
