// Detects slashable pairs among all attestations and blocks that are sent to the beacon node, including those that it
// refuses. It reports them to the test that started the chain, in the file that HEARTH_TEST_FAULTS names.
import fs from "node:fs";
import { toHexStr } from "./lib.mjs";

export function addSlasher({ api, ssz, logger }) {
  // Each validator's messages, by validator index.
  const attestations = new Map();
  const blocks = new Map();

  function record(history, validator, message, conflict) {
    const earlier = history.get(validator) ?? [];
    if (earlier.some((other) => other.root === message.root)) return;
    history.set(validator, [...earlier, message]);

    for (const other of earlier) {
      const rule = conflict(other, message);
      if (!rule) continue;
      const fault = `slashable pair: ${rule} by validator ${validator} in slots ${other.slot} and ${message.slot}`;
      logger.error(fault);
      if (process.env.HEARTH_TEST_FAULTS) fs.appendFileSync(process.env.HEARTH_TEST_FAULTS, `${fault}\n`);
    }
  }

  function recordAttestation({ attesterIndex, data }) {
    const root = toHexStr(ssz.phase0.AttestationData.hashTreeRoot(data));
    const message = { root, slot: data.slot, source: data.source.epoch, target: data.target.epoch };
    record(attestations, attesterIndex, message, attestationConflict);
  }

  // The state root identifies a block, whether it's blinded or not.
  function recordBlock({ message: { proposerIndex, slot, stateRoot } }) {
    record(blocks, proposerIndex, { root: toHexStr(stateRoot), slot }, blockConflict);
  }

  function observe(endpoint, observer) {
    const handle = api.beacon[endpoint];
    api.beacon[endpoint] = (request, ...rest) => {
      observer(request);
      return handle(request, ...rest);
    };
  }

  observe("submitPoolAttestationsV2", (request) => request.signedAttestations.forEach(recordAttestation));
  observe("publishBlockV2", (request) => recordBlock(request.signedBlockContents.signedBlock));
  observe("publishBlindedBlockV2", (request) => recordBlock(request.signedBlindedBlock));
}

// Source: consensus-specs, phase0/beacon-chain.md, `is_slashable_attestation_data`.
function attestationConflict(one, other) {
  const surrounds = (outer, inner) => outer.source < inner.source && inner.target < outer.target;
  if (one.target === other.target) return "double vote";
  if (surrounds(one, other) || surrounds(other, one)) return "surround vote";
  return null;
}

function blockConflict(one, other) {
  return one.slot === other.slot ? "double proposal" : null;
}
