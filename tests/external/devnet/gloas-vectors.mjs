#!/usr/bin/env node
// Creates Gloas objects with the roots from Lodestar's types, for the tests of crates/core/types.
//
//   node gloas-vectors.mjs > ../../../crates/core/types/tests/vectors/gloas.json
import { usePreset } from "./lib.mjs";

usePreset({ preset: "minimal" });
const { ssz } = await import("@lodestar/types");
const hex = (bytes) => `0x${Buffer.from(bytes).toString("hex")}`;
const bytes = (length, of) => new Uint8Array(length).fill(of);
const bits = (type, of) => type.fromJson(of);

const data = { slot: 77, index: 1, beaconBlockRoot: bytes(32, 1), source: { epoch: 8, root: bytes(32, 2) }, target: { epoch: 9, root: bytes(32, 3) } };
const attestation = {
  aggregationBits: bits(ssz.gloas.AggregationBits, "0x350103"),
  data,
  signature: bytes(96, 4),
  committeeBits: bits(ssz.electra.CommitteeBits, "0x02"),
};
const payload = {
  ...ssz.gloas.ExecutionPayload.defaultValue(),
  feeRecipient: bytes(20, 9),
  blockHash: bytes(32, 10),
  extraData: bytes(5, 11),
  baseFeePerGas: 12n,
  transactions: [bytes(3, 1), bytes(200, 2), bytes(0, 0)],
  withdrawals: [{ index: 1, validatorIndex: 2, address: bytes(20, 3), amount: 4n }],
  blockAccessList: bytes(70, 13),
  slotNumber: 77,
};
const requests = {
  ...ssz.gloas.ExecutionRequests.defaultValue(),
  withdrawals: [{ sourceAddress: bytes(20, 1), validatorPubkey: bytes(48, 2), amount: 3n }],
  builderExits: [{ sourceAddress: bytes(20, 4), pubkey: bytes(48, 5) }],
};
const body = ssz.gloas.BeaconBlockBody.defaultValue();
Object.assign(body, { randaoReveal: bytes(96, 20), graffiti: bytes(32, 21), attestations: [attestation, attestation, attestation], parentExecutionRequests: requests });
body.syncAggregate.syncCommitteeBits = bits(ssz.altair.SyncCommitteeBits, "0xff00ff01");
body.payloadAttestations = [
  {
    aggregationBits: bits(ssz.gloas.PayloadAttestation.fields.aggregationBits, "0x0180"),
    data: { beaconBlockRoot: bytes(32, 6), slot: 76, payloadPresent: true, blobDataAvailable: false },
    signature: bytes(96, 7),
  },
];
Object.assign(body.signedExecutionPayloadBid.message, {
  blockHash: payload.blockHash,
  feeRecipient: payload.feeRecipient,
  builderIndex: Infinity,
  slot: 77,
  blobKzgCommitments: [bytes(48, 30), bytes(48, 31)],
  executionRequestsRoot: ssz.gloas.ExecutionRequests.hashTreeRoot(requests),
});
const block = { slot: 77, proposerIndex: 5, parentRoot: bytes(32, 40), stateRoot: bytes(32, 41), body };
const envelope = {
  payload,
  executionRequests: requests,
  builderIndex: Infinity,
  beaconBlockRoot: ssz.gloas.BeaconBlock.hashTreeRoot(block),
  parentBeaconBlockRoot: block.parentRoot,
};
const contents = { block, executionPayloadEnvelope: envelope, kzgProofs: [], blobs: [] };
const signature = bytes(96, 50);
const aggregate = { aggregatorIndex: 6, aggregate: attestation, selectionProof: bytes(96, 51) };
const status = body.payloadAttestations[0].data;
const preferences = { dependentRoot: bytes(32, 60), proposalSlot: 78, validatorIndex: 5, feeRecipient: bytes(20, 61), targetGasLimit: 2n ** 63n };
const vectors = {
  contents: hex(ssz.gloas.BlockContents.serialize(contents)),
  body_root: hex(ssz.gloas.BeaconBlockBody.hashTreeRoot(body)),
  block_root: hex(ssz.gloas.BeaconBlock.hashTreeRoot(block)),
  signed_block: hex(ssz.gloas.SignedBeaconBlock.serialize({ message: block, signature })),
  envelope_root: hex(ssz.gloas.ExecutionPayloadEnvelope.hashTreeRoot(envelope)),
  signed_envelope: hex(ssz.gloas.SignedExecutionPayloadEnvelope.serialize({ message: envelope, signature })),
  aggregate_and_proof: hex(ssz.gloas.AggregateAndProof.serialize(aggregate)),
  aggregate_and_proof_root: hex(ssz.gloas.AggregateAndProof.hashTreeRoot(aggregate)),
  payload_status: ssz.gloas.PayloadAttestationData.toJson(status),
  payload_status_root: hex(ssz.gloas.PayloadAttestationData.hashTreeRoot(status)),
  proposer_preferences: ssz.gloas.ProposerPreferences.toJson(preferences),
  proposer_preferences_root: hex(ssz.gloas.ProposerPreferences.hashTreeRoot(preferences)),
};
console.log(JSON.stringify(vectors, null, 1));
