// Builders from Gloas on, for node.mjs, whose beacon node package asks none. They follow the builder specification: a bid
// needs the proposer's preferences and its signed request for this host and slot. `builder.test` bids in even slots and
// publishes the payload once the chain has the block. `silent.test` never responds, and is waited for in every fourth slot.
import { setTimeout as sleep } from "node:timers/promises";
import { PublicKey, SecretKey, Signature, verify } from "@chainsafe/blst";
import { DOMAIN_BEACON_BUILDER } from "@lodestar/params";
import { computeDomain, computeSigningRoot } from "@lodestar/state-transition";
import { ssz } from "@lodestar/types";
import { fromHex, toHex } from "@lodestar/utils";
import { ACCOUNT } from "./builder.mjs";

const KEY = SecretKey.fromBytes(new Uint8Array(32).fill(1));
const BID_GWEI = 1_000_000;
const SILENCE_MS = 5_000;

/** Entry of the builder in the state, which node.mjs adds at the fork in place of a deposit. */
export const registryEntry = () =>
  ssz.gloas.Builder.toViewDU({
    ...ssz.gloas.Builder.defaultValue(),
    pubkey: KEY.toPublicKey().toBytes(),
    executionAddress: fromHex(ACCOUNT),
    balance: 1_000e9,
    withdrawableEpoch: Infinity,
  });

/** Adds the builders to the routes of a beacon node. */
export function addBuilders({ config, logger, chain, api }) {
  const authDomain = computeDomain(Uint8Array.of(0x0b, 0, 0, 1), config.GENESIS_FORK_VERSION, new Uint8Array(32));
  const signed = (type, message, slot) => ({
    message,
    signature: KEY.sign(computeSigningRoot(type, message, config.getDomain(slot, DOMAIN_BEACON_BUILDER))).toBytes(),
  });
  const [preferences, limits, offers] = [new Map(), new Map(), new Map()];

  /** Returns the host of a request that the proposer has signed for it. */
  const authenticate = ({ url, auth: { message, signature } }, pubkey) => {
    const host = new URL(typeof url === "string" ? url : Buffer.from(url).toString()).hostname;
    const root = computeSigningRoot(ssz.gloas.BuilderRequestAuth, message, authDomain);
    if (Buffer.from(message.data).toString() !== host || !verify(root, PublicKey.fromBytes(pubkey), Signature.fromBytes(signature))) {
      throw Error(`the request to ${host} is not signed by its proposer`);
    }
    return host;
  };

  api.validator.submitBuilderPreferences = async ({ builderPreferences }) => {
    for (const entry of builderPreferences) {
      limits.set(`${authenticate(entry, entry.proposerPubkey)}/${entry.auth.message.slot}`, entry.maxExecutionPayment);
    }
  };
  const submitPreferences = api.validator.submitProposerPreferences;
  api.validator.submitProposerPreferences = async (args, ...rest) => {
    const result = await submitPreferences(args, ...rest);
    args.signedProposerPreferences.forEach(({ message }) => preferences.set(message.proposalSlot, message));
    return result;
  };

  // The payload is that of the node's own block, without its blobs and with the builder's account.
  const offer = async (own) => {
    const beaconBlockRoot = ssz.gloas.BeaconBlock.hashTreeRoot(own);
    const { data } = await api.validator.getExecutionPayloadEnvelope({ slot: own.slot, beaconBlockRoot });
    const { feeRecipient } = preferences.get(own.slot);
    const bid = { ...own.body.signedExecutionPayloadBid.message, builderIndex: 0, value: BID_GWEI, feeRecipient, blobKzgCommitments: [] };
    const envelope = { ...data, builderIndex: 0, payload: { ...data.payload, feeRecipient: fromHex(ACCOUNT) } };
    return { bid: signed(ssz.gloas.ExecutionPayloadBid, bid, own.slot), envelope };
  };

  const produceOwn = api.validator.produceBlockV4;
  api.validator.produceBlockV4 = async (args, ...rest) => {
    const { slot, builderConfig } = args;
    const own = await produceOwn(args, ...rest);
    const pubkey = chain.getHeadState().getValidator(own.data.proposerIndex).pubkey;
    const asked = builderConfig.builders.filter(({ auth }) => auth.message.slot === slot).map((entry) => authenticate(entry, pubkey));
    if (asked.includes("silent.test") && slot % 4 === 3) {
      logger.info("waiting for a silent builder", { slot });
      await sleep(SILENCE_MS);
    }
    if (slot % 2 === 1 || !asked.includes("builder.test") || !limits.has(`builder.test/${slot}`) || !preferences.has(slot)) return own;
    if (!offers.has(slot)) offers.set(slot, offer(own.data));
    const { randaoReveal, graffiti } = own.data.body;
    const attributes = { slot, parentBlock: chain.getProposerHead(slot), randaoReveal, graffiti };
    const commonBlockBodyPromise = chain.produceCommonBlockBody(attributes);
    const { block } = await chain.produceBlock({ ...attributes, commonBlockBodyPromise, builderBid: (await offers.get(slot)).bid });
    return { data: block, meta: { ...own.meta, builderUrl: "https://builder.test:8443/" } };
  };

  chain.emitter.on("block", async ({ slot, block }) => {
    const made = await offers.get(slot);
    if (made === undefined || (await chain.getBlockByRoot(block)).block.message.body.signedExecutionPayloadBid.message.builderIndex !== 0) return;
    const envelope = signed(ssz.gloas.ExecutionPayloadEnvelope, { ...made.envelope, beaconBlockRoot: fromHex(block) }, slot);
    await api.beacon.publishExecutionPayloadEnvelope({ signedEnvelopeOrContents: envelope }, {}).then(
      () => logger.info("payload published", { slot, hash: toHex(envelope.message.payload.blockHash) }),
      (error) => logger.error("payload refused", { slot }, error),
    );
  });
}
