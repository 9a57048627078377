#!/usr/bin/env node
// Converts the Gloas block in the vectors of crates/core/types to Heze, with the roots from Lodestar's types.
// It needs newer types than the devnet has, so install them in a directory of their own:
//
//   npm install --prefix DIR @lodestar/types@2.1.1
//   node heze-vectors.mjs DIR > ../../../crates/core/types/tests/vectors/heze.json
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

process.env.LODESTAR_PRESET = "minimal";
const load = (name) => import(pathToFileURL(resolve(process.argv[2], "node_modules", name, "lib/index.js")).href);
const { ssz } = await load("@lodestar/types");
const { ByteVectorType, ContainerType, ProgressiveContainerType, ProgressiveListCompositeType } = await load("@chainsafe/ssz");
const hex = (bytes) => `0x${Buffer.from(bytes).toString("hex")}`;
const bytes = (length, of) => new Uint8Array(length).fill(of);

const gloas = JSON.parse(readFileSync(new URL("../../../crates/core/types/tests/vectors/gloas.json", import.meta.url), "utf8"));
const readGloas = () => ssz.gloas.BlockContents.deserialize(Buffer.from(gloas.contents.slice(2), "hex"));
// These types still agree with the older ones about Gloas.
assert.equal(hex(ssz.gloas.BeaconBlock.hashTreeRoot(readGloas().block)), gloas.block_root);
assert.equal(hex(ssz.gloas.ExecutionPayloadEnvelope.hashTreeRoot(readGloas().executionPayloadEnvelope)), gloas.envelope_root);

/** Adds registrations to the block and its envelope, and updates the roots that link them. */
function convert(types, keys) {
  const contents = readGloas();
  const { block, executionPayloadEnvelope: envelope } = contents;
  Object.assign(envelope.executionRequests, {
    validatorPqRegistrations: [1, 2].map((of) => ({ sourceAddress: bytes(20, of), validatorPubkey: bytes(48, 71), ...keys, sweepThreshold: 300 })),
    builderPqRegistrations: [{ sourceAddress: bytes(20, 73), builderPubkey: bytes(48, 74), pqData: bytes(40, 75) }],
  });
  block.body.parentExecutionRequests = envelope.executionRequests;
  block.body.signedExecutionPayloadBid.message.executionRequestsRoot = types.ExecutionRequests.hashTreeRoot(envelope.executionRequests);
  envelope.beaconBlockRoot = types.BeaconBlock.hashTreeRoot(block);
  return contents;
}

/** Encodes the block for another draft, in which a validator's registration has these fields for its new keys. */
function inOtherDraft(lengths) {
  const replace = (type, fields) =>
    type instanceof ProgressiveContainerType ? new ProgressiveContainerType({ ...type.fields, ...fields }, type.activeFields.toBoolArray()) : new ContainerType({ ...type.fields, ...fields });
  const forEachKey = (make) => Object.fromEntries(lengths.map((length, position) => [`key${position}`, make(length)]));
  const { sourceAddress, validatorPubkey, sweepThreshold } = ssz.heze.ValidatorPQRegistrationRequest.fields;
  const registration = new ContainerType({ sourceAddress, validatorPubkey, ...forEachKey((length) => new ByteVectorType(length)), sweepThreshold });

  const ExecutionRequests = replace(ssz.heze.ExecutionRequests, { validatorPqRegistrations: new ProgressiveListCompositeType(registration) });
  const BeaconBlock = replace(ssz.heze.BeaconBlock, { body: replace(ssz.heze.BeaconBlockBody, { parentExecutionRequests: ExecutionRequests }) });
  const executionPayloadEnvelope = replace(ssz.heze.ExecutionPayloadEnvelope, { executionRequests: ExecutionRequests });
  const contents = convert({ ExecutionRequests, BeaconBlock }, forEachKey((length) => bytes(length, 72)));
  return hex(replace(ssz.heze.BlockContents, { block: BeaconBlock, executionPayloadEnvelope }).serialize(contents));
}

const contents = convert(ssz.heze, { pqData: bytes(80, 72) });
const { block, executionPayloadEnvelope: envelope } = contents;
const signature = bytes(96, 50);
const vectors = {
  contents: hex(ssz.heze.BlockContents.serialize(contents)),
  body_root: hex(ssz.heze.BeaconBlockBody.hashTreeRoot(block.body)),
  block_root: hex(ssz.heze.BeaconBlock.hashTreeRoot(block)),
  signed_block: hex(ssz.heze.SignedBeaconBlock.serialize({ message: block, signature })),
  envelope_root: hex(ssz.heze.ExecutionPayloadEnvelope.hashTreeRoot(envelope)),
  signed_envelope: hex(ssz.heze.SignedExecutionPayloadEnvelope.serialize({ message: envelope, signature })),
  contents_with_shorter_registrations: inOtherDraft([64]),
  contents_with_split_registrations: inOtherDraft([40, 40]),
};
console.log(JSON.stringify(vectors, null, 1));
