//! Encodes and decodes the object that a key share signs for each kind of duty, together with its
//! partial signature. Depending on the duty, Obol's protocol uses SSZ or JSON.
//!
//! On small test chains, aggregates have the sizes of the chain's preset, as in its beacon nodes.
//! On all other chains they have mainnet's sizes, which every client supports.
//!
//! Source: obol-duties.md 3.2 to 3.5; obol-gloas.md 2.1; hearth.md 1.

use std::sync::Arc;

use hearth_duties::DutyMessage;
use hearth_obol_duties::Partial;
use hearth_types::{
    AggregateAndProof, BuilderAuth, ChainSpec, ContributionAndProof, Duty, DutyKind, Epoch,
    ForkName, PayloadAttestationMessage, Root, SYNC_SUBCOMMITTEES, ShareIndex, SignatureBytes,
    SignedBuilderRequestAuth, SignedExecutionPayloadEnvelope, SignedObject,
    SignedProposerPreferences, Slot, SyncCommitteeMessage, ValidatorIndex, ValidatorPubkey,
    ValidatorRegistration, VoluntaryExit,
};
use serde::{Deserialize, Serialize};
use ssz::{Decode, Encode};

use super::attester::{self, VersionedAttestation};
use super::envelope::{
    ProposalEnvelope, encode_signed_block, fork_of, gloas_fork_of, split_versioned, versioned,
};
use super::partial::{EntryRejection, SetRejection};
use super::payload::{Malformed, ssz_or_json};

/// RANDAO reveal of a proposal.
#[derive(Serialize, Deserialize)]
struct Randao {
    epoch: Epoch,
    signature: SignatureBytes,
}

/// Selection proof of an attestation aggregator.
#[derive(Serialize, Deserialize)]
struct Selection {
    validator_index: ValidatorIndex,
    slot: Slot,
    selection_proof: SignatureBytes,
}

/// Selection proof for a sync subcommittee.
#[derive(Serialize, Deserialize)]
struct SyncSelection {
    validator_index: ValidatorIndex,
    slot: Slot,
    /// Not a slot. The type is borrowed because it has the right JSON form, a quoted number.
    subcommittee_index: Slot,
    selection_proof: SignatureBytes,
}

/// Builder registration. There is only one version.
#[derive(Serialize, Deserialize)]
struct VersionedRegistration {
    version: u64,
    registration: SignedObject<ValidatorRegistration>,
}

/// Short form of an execution payload envelope, with only its root. Hearth nodes already have the
/// rest from consensus.
#[derive(Serialize, Deserialize)]
struct SignedPayload {
    slot: Slot,
    envelope_root: Root,
    signature: SignatureBytes,
}

/// Short form of a request to a builder, with only the root of its data, which may be a token.
#[derive(Serialize, Deserialize)]
struct SignedSecretRequest {
    slot: Slot,
    data_root: Root,
    signature: SignatureBytes,
}

/// Length of the data before the message of a signed aggregate: its offset and the signature.
const SIGNED_OFFSET: usize = 4 + 96;

/// Encodes a signed object for `duty` in the standard form that peers compare.
pub(super) fn encode(
    spec: &ChainSpec,
    duty: Duty,
    partial: &Partial,
) -> Result<Vec<u8>, SetRejection> {
    let Partial { message, signature, .. } = partial;
    let signature = *signature;
    let fork = || {
        let fork = spec.forks.at(spec.epoch_of(duty.slot))?.name;
        if fork < ForkName::Electra { Err(SetRejection::OldFork(fork)) } else { Ok(fork) }
    };

    match message {
        DutyMessage::Attestation { data, committee_index, validator_index } => {
            let vote = (data, *committee_index, *validator_index);
            let attestation = VersionedAttestation::from_partial(fork()?, vote, signature)
                .map_err(|attester::NoSuchCommittee| SetRejection::Committee(*committee_index))?;
            Ok(attestation.encode())
        }
        DutyMessage::Block(proposal) => Ok(encode_signed_block(proposal, &signature)),
        DutyMessage::Aggregate(with_proof) => {
            let mut value = (SIGNED_OFFSET as u32).to_le_bytes().to_vec();
            value.extend_from_slice(signature.as_bytes());
            value.extend(with_proof.to_ssz());
            Ok(versioned(fork()?, &value))
        }
        DutyMessage::SyncMessage { slot, beacon_block_root, validator_index } => {
            let slot = *slot;
            let beacon_block_root = *beacon_block_root;
            let validator_index = *validator_index;
            Ok(SyncCommitteeMessage { slot, beacon_block_root, validator_index, signature }
                .as_ssz_bytes())
        }
        DutyMessage::Contribution(with_proof) => {
            Ok([&with_proof.to_ssz()[..], signature.as_bytes()].concat())
        }
        DutyMessage::Payload { slot, root } => {
            Ok(to_json(&SignedPayload { slot: *slot, envelope_root: *root, signature }))
        }
        DutyMessage::PayloadAttestation { status, validator_index } => {
            let vote = PayloadAttestationMessage {
                validator_index: *validator_index,
                data: *status,
                signature,
            };
            Ok(versioned(spec.payload_fork_at(duty.slot), &vote.as_ssz_bytes()))
        }
        DutyMessage::Preferences(message) => {
            Ok(SignedProposerPreferences { message: *message, signature }.as_ssz_bytes())
        }
        DutyMessage::BuilderAuth(BuilderAuth { data_root, slot }) => {
            Ok(to_json(&SignedSecretRequest { slot: *slot, data_root: *data_root, signature }))
        }
        DutyMessage::Registration(message) => {
            let registration = SignedObject { message: *message, signature };
            Ok(to_json(&VersionedRegistration { version: 0, registration }))
        }
        DutyMessage::Randao { epoch } => Ok(to_json(&Randao { epoch: *epoch, signature })),
        DutyMessage::Selection { slot, validator_index } => Ok(to_json(&Selection {
            validator_index: *validator_index,
            slot: *slot,
            selection_proof: signature,
        })),
        DutyMessage::Exit(message) => Ok(to_json(&SignedObject { message: *message, signature })),
        DutyMessage::SyncSelection { slot, subcommittee_index, validator_index } => {
            Ok(to_json(&SyncSelection {
                validator_index: *validator_index,
                slot: *slot,
                subcommittee_index: Slot::new(*subcommittee_index),
                selection_proof: signature,
            }))
        }
    }
}

fn to_json(message: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(message).expect("numbers and hex have a JSON form")
}

/// Whether partial signatures for this kind of duty are exchanged here.
pub(super) const fn is_exchanged(kind: DutyKind) -> bool {
    match kind {
        DutyKind::Proposer
        | DutyKind::Attester
        | DutyKind::Randao
        | DutyKind::PrepareAggregator
        | DutyKind::Aggregator
        | DutyKind::SyncMessage
        | DutyKind::PrepareSyncContribution
        | DutyKind::SyncContribution
        | DutyKind::Payload
        | DutyKind::PayloadAttestation
        | DutyKind::ProposerPreferences
        | DutyKind::BuilderAuth
        | DutyKind::BuilderRegistration
        | DutyKind::Exit => true,
        DutyKind::Signature | DutyKind::InfoSync => false,
    }
}

/// Decodes the signed object for `duty`. Objects that are normally in SSZ may also be in JSON,
/// except for blocks and envelopes.
pub(super) fn decode(
    spec: &ChainSpec,
    duty: Duty,
    validator: ValidatorPubkey,
    share: ShareIndex,
    data: &[u8],
) -> Result<Partial, EntryRejection> {
    let (message, signature) = read(spec, duty.kind, data).map_err(EntryRejection::Malformed)?;
    if let Some(slot) = slot_of(&message)
        && slot != duty.slot
    {
        return Err(EntryRejection::OffSlot(slot));
    }

    let subcommittee = match &message {
        DutyMessage::SyncSelection { subcommittee_index, .. } => *subcommittee_index,
        DutyMessage::Contribution(with_proof) => with_proof.contribution.subcommittee_index,
        _ => 0,
    };
    if subcommittee >= SYNC_SUBCOMMITTEES {
        return Err(EntryRejection::Malformed(Malformed::Rule("the subcommittee does not exist")));
    }
    Ok(Partial { validator, share, message, signature })
}

/// Decodes the message and its signature, in the format that this kind of duty uses.
fn read(
    spec: &ChainSpec,
    kind: DutyKind,
    data: &[u8],
) -> Result<(DutyMessage, SignatureBytes), Malformed> {
    match kind {
        DutyKind::Attester => VersionedAttestation::decode(data)?.into_message(),
        DutyKind::Proposer => {
            let (proposal, signature) = ProposalEnvelope::decode(data)?.read_signed(spec)?;
            Ok((DutyMessage::Block(Arc::new(proposal)), signature))
        }
        DutyKind::Randao => {
            let Randao { epoch, signature } = from_json(data)?;
            Ok((DutyMessage::Randao { epoch }, signature))
        }
        DutyKind::PrepareAggregator => {
            let Selection { validator_index, slot, selection_proof } = from_json(data)?;
            Ok((DutyMessage::Selection { slot, validator_index }, selection_proof))
        }
        DutyKind::PrepareSyncContribution => {
            let SyncSelection { validator_index, slot, subcommittee_index, selection_proof } =
                from_json(data)?;
            let subcommittee_index = subcommittee_index.get();
            Ok((
                DutyMessage::SyncSelection { slot, subcommittee_index, validator_index },
                selection_proof,
            ))
        }
        DutyKind::Aggregator => ssz_or_json(data, aggregate_from_ssz, |json: JsonAggregate| {
            fork_of(json.version)?;
            let SignedObject { message, signature } = json.aggregate_and_proof;
            Ok((DutyMessage::Aggregate(Arc::new(message)), signature))
        }),
        DutyKind::SyncMessage => {
            let ssz = |bytes: &[u8]| {
                SyncCommitteeMessage::from_ssz_bytes(bytes)
                    .map_err(|_| Malformed::Ssz("sync committee message"))
            };
            let SyncCommitteeMessage { slot, beacon_block_root, validator_index, signature } =
                ssz_or_json(data, ssz, Ok)?;
            Ok((DutyMessage::SyncMessage { slot, beacon_block_root, validator_index }, signature))
        }
        DutyKind::SyncContribution => {
            let json = |SignedObject { message, signature }: SignedObject<ContributionAndProof>| {
                Ok((DutyMessage::Contribution(Arc::new(message)), signature))
            };
            ssz_or_json(data, contribution_from_ssz, json)
        }
        DutyKind::Payload => {
            // Charon sends the full envelope in SSZ, and Hearth sends the short form in JSON.
            let from_full_envelope = |bytes: &[u8]| {
                let with_blobs = true;
                let (slot, root, signature) =
                    SignedExecutionPayloadEnvelope::read(spec, bytes, with_blobs)
                        .map_err(|wrong| Malformed::Ssz(wrong.what))?;
                Ok((slot, root, signature.bls().ok_or(Malformed::Ssz("signature"))?))
            };
            let from_short_form = |SignedPayload { slot, envelope_root, signature }| {
                Ok((slot, envelope_root, signature))
            };
            let (slot, root, signature) = ssz_or_json(data, from_full_envelope, from_short_form)?;
            Ok((DutyMessage::Payload { slot, root }, signature))
        }
        DutyKind::PayloadAttestation => {
            let json =
                |json: JsonPayloadAttestation| gloas_fork_of(json.version).map(|_| json.message);
            let PayloadAttestationMessage { validator_index, data: status, signature } =
                ssz_or_json(data, payload_attestation_from_ssz, json)?;
            Ok((DutyMessage::PayloadAttestation { status, validator_index }, signature))
        }
        DutyKind::ProposerPreferences => {
            let ssz = |bytes: &[u8]| {
                SignedProposerPreferences::from_ssz_bytes(bytes)
                    .map_err(|_| Malformed::Ssz("proposer preferences"))
            };
            let SignedProposerPreferences { message, signature } = ssz_or_json(data, ssz, Ok)?;
            Ok((DutyMessage::Preferences(message), signature))
        }
        DutyKind::BuilderAuth => {
            let ssz = |bytes: &[u8]| {
                let request = SignedBuilderRequestAuth::from_ssz_bytes(bytes);
                reduce_request(&request.map_err(|_| Malformed::Ssz("builder request"))?)
            };
            ssz_or_json(data, ssz, |json: JsonRequest| match json {
                JsonRequest::Whole(request) => reduce_request(&request),
                JsonRequest::Short(SignedSecretRequest { slot, data_root, signature }) => {
                    Ok((DutyMessage::BuilderAuth(BuilderAuth { data_root, slot }), signature))
                }
            })
        }
        DutyKind::BuilderRegistration => {
            let VersionedRegistration { version, registration } = from_json(data)?;
            if version != 0 {
                return Err(Malformed::Rule("the version of the registration does not exist"));
            }
            Ok((DutyMessage::Registration(registration.message), registration.signature))
        }
        DutyKind::Exit => {
            let json = |SignedObject { message, signature }: SignedObject<VoluntaryExit>| {
                Ok((DutyMessage::Exit(message), signature))
            };
            ssz_or_json(data, exit_from_ssz, json)
        }
        DutyKind::Signature | DutyKind::InfoSync => {
            Err(Malformed::Rule("such duties have no partial signatures"))
        }
    }
}

fn from_json<'a, T: Deserialize<'a>>(data: &'a [u8]) -> Result<T, Malformed> {
    Ok(serde_json::from_slice(data)?)
}

#[derive(Deserialize)]
struct JsonAggregate {
    version: u64,
    aggregate_and_proof: SignedObject<AggregateAndProof>,
}

#[derive(Deserialize)]
struct JsonPayloadAttestation {
    version: u64,
    message: PayloadAttestationMessage,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum JsonRequest {
    Whole(SignedBuilderRequestAuth),
    Short(SignedSecretRequest),
}

/// Replaces a request's data with its root, so that a peer's data is never stored or logged.
fn reduce_request(
    request: &SignedBuilderRequestAuth,
) -> Result<(DutyMessage, SignatureBytes), Malformed> {
    let auth = request.message.reduced().ok_or(Malformed::Ssz("builder request"))?;
    Ok((DutyMessage::BuilderAuth(auth), request.signature))
}

fn payload_attestation_from_ssz(bytes: &[u8]) -> Result<PayloadAttestationMessage, Malformed> {
    let (fork, value) = split_versioned(bytes)?;
    gloas_fork_of(fork.number())?;
    PayloadAttestationMessage::from_ssz_bytes(value)
        .map_err(|_| Malformed::Ssz("payload attestation"))
}

fn aggregate_from_ssz(bytes: &[u8]) -> Result<(DutyMessage, SignatureBytes), Malformed> {
    let malformed = Malformed::Ssz("signed aggregate");
    let (_, value) = split_versioned(bytes)?;
    let (offset, rest) = value.split_first_chunk().ok_or(malformed)?;
    let (signature, message) = rest.split_first_chunk().ok_or(malformed)?;
    if u32::from_le_bytes(*offset) != SIGNED_OFFSET as u32 {
        return Err(malformed);
    }
    let message = AggregateAndProof::from_ssz(message).map_err(|_| malformed)?;
    Ok((DutyMessage::Aggregate(Arc::new(message)), SignatureBytes::new(*signature)))
}

fn contribution_from_ssz(bytes: &[u8]) -> Result<(DutyMessage, SignatureBytes), Malformed> {
    let malformed = Malformed::Ssz("signed contribution");
    let (message, signature) = bytes.split_last_chunk().ok_or(malformed)?;
    let message = ContributionAndProof::from_ssz(message).map_err(|_| malformed)?;
    Ok((DutyMessage::Contribution(Arc::new(message)), SignatureBytes::new(*signature)))
}

fn exit_from_ssz(bytes: &[u8]) -> Result<(DutyMessage, SignatureBytes), Malformed> {
    let malformed = Malformed::Ssz("signed exit");
    let (message, signature) = bytes.split_last_chunk().ok_or(malformed)?;
    let message = VoluntaryExit::from_ssz_bytes(message).map_err(|_| malformed)?;
    Ok((DutyMessage::Exit(message), SignatureBytes::new(*signature)))
}

/// Slot of a message. RANDAO reveals, registrations and exits have none; their time is checked
/// elsewhere.
fn slot_of(message: &DutyMessage) -> Option<Slot> {
    match message {
        DutyMessage::Attestation { data, .. } => Some(data.slot),
        DutyMessage::Block(proposal) => Some(proposal.header.slot),
        DutyMessage::Randao { .. } | DutyMessage::Registration(_) | DutyMessage::Exit(_) => None,
        DutyMessage::Selection { slot, .. }
        | DutyMessage::Payload { slot, .. }
        | DutyMessage::SyncMessage { slot, .. }
        | DutyMessage::SyncSelection { slot, .. } => Some(*slot),
        DutyMessage::PayloadAttestation { status, .. } => Some(status.slot),
        DutyMessage::Preferences(preferences) => Some(preferences.proposal_slot),
        DutyMessage::BuilderAuth(auth) => Some(auth.slot),
        DutyMessage::Aggregate(with_proof) => Some(with_proof.aggregate.data.slot),
        DutyMessage::Contribution(with_proof) => Some(with_proof.contribution.slot),
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::{ExecutionAddress, PayloadStatus, ProposerPreferences};
    use serde_json::json;

    use super::*;
    use crate::wire::testing::{spec, vector};

    fn partial(message: DutyMessage, signature: SignatureBytes) -> Partial {
        let validator = ValidatorPubkey::new([1; 48]);
        let share = ShareIndex::new(2).unwrap();
        Partial { validator, share, message, signature }
    }

    fn write(kind: DutyKind, (message, signature): (DutyMessage, SignatureBytes)) -> Vec<u8> {
        // Slot in Fulu, which is the fork in the reference's envelopes.
        encode(&spec(), Duty { slot: Slot::new(20 * 32), kind }, &partial(message, signature))
            .unwrap()
    }

    #[test]
    fn signed_objects_match_the_reference() {
        for (name, kind) in [
            ("SignedSyncMessage", DutyKind::SyncMessage),
            ("SignedSyncContributionAndProof", DutyKind::SyncContribution),
            ("VersionedSignedAggregateAndProof", DutyKind::Aggregator),
        ] {
            let (Some(ssz), Some(json)) =
                (vector(&format!("{name}.ssz")), vector(&format!("{name}.json")))
            else {
                continue;
            };
            let read = read(&spec(), kind, &ssz).unwrap();
            assert_eq!(super::read(&spec(), kind, &json).as_ref(), Ok(&read), "{name}");
            assert_eq!(write(kind, read), ssz, "{name}");
        }
    }

    #[test]
    fn gloas_objects_match_the_test_data_of_charon() {
        let vector = |file: String| hearth_testkit::vector(&format!("obol-v2/obol/{file}"));
        for (name, kind) in [
            ("VersionedPayloadAttestationMessage", DutyKind::PayloadAttestation),
            ("SignedProposerPreferences", DutyKind::ProposerPreferences),
            ("SignedBuilderRequestAuth", DutyKind::BuilderAuth),
        ] {
            let (Some(ssz), Some(json)) =
                (vector(format!("{name}.ssz")), vector(format!("{name}.json")))
            else {
                continue;
            };
            let from_ssz = read(&spec(), kind, &ssz).unwrap();
            assert_eq!(read(&spec(), kind, &json).as_ref(), Ok(&from_ssz), "{name}");

            // This request's data isn't a host, so Hearth would only send its root.
            let written = if kind == DutyKind::BuilderAuth {
                from_json::<SignedBuilderRequestAuth>(&json).unwrap().as_ssz_bytes()
            } else {
                write(kind, from_ssz)
            };
            assert_eq!(written, ssz, "{name}");
        }
    }

    #[test]
    fn whole_envelope_matches_the_test_data_of_charon() {
        let name = "obol-v2/obol/SignedExecutionPayloadEnvelopeContents.ssz";
        let Some(ssz) = hearth_testkit::vector(name) else { return };
        let spec = hearth_testkit::chain_spec(ForkName::Gloas, 32);
        let (message, signature) = read(&spec, DutyKind::Payload, &ssz).unwrap();
        assert_eq!(slot_of(&message), Some(Slot::new(9_970_155_643_393_297_102)));
        assert!(signature.to_string().starts_with("0xe46791bb41e63bd0"));

        let signed = hearth_types::Shape::signed_envelope(ForkName::Gloas);
        let envelope = signed.part(&spec.preset, &ssz[12..3_674], "message").unwrap();
        let payload = envelope.part(&spec.preset, "payload").unwrap();
        let fee_recipient = payload.part(&spec.preset, "fee_recipient").unwrap().bytes();
        assert_eq!(hex::encode(fee_recipient), "96d5ce92f83e0212d3077d0549b01b83b78e64fc");
    }

    #[test]
    fn json_objects_match_the_reference_byte_by_byte() {
        for (name, kind) in [
            ("SignedRandao", DutyKind::Randao),
            ("BeaconCommitteeSelection", DutyKind::PrepareAggregator),
            ("SyncCommitteeSelection", DutyKind::PrepareSyncContribution),
            ("SignedVoluntaryExit", DutyKind::Exit),
        ] {
            let Some(json) = vector(&format!("{name}.json")) else { continue };
            let compact: Vec<u8> =
                json.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect();
            assert_eq!(write(kind, read(&spec(), kind, &json).unwrap()), compact, "{name}");
        }
    }

    /// Both forms are written by hand after obol-duties.md 3.5.
    #[test]
    fn objects_are_accepted_in_json_and_in_ssz() {
        let text = |byte: u8, count: usize| format!("0x{}", hex::encode(vec![byte; count]));
        let root = text(2, 32);
        let proof = text(6, 96);
        let signature = text(4, 96);
        let data = json!({
            "slot": "640", "index": "0", "beacon_block_root": root,
            "source": { "epoch": "18", "root": root }, "target": { "epoch": "19", "root": root },
        });
        let vote = json!({
            "slot": "640", "beacon_block_root": root, "validator_index": "3", "signature": signature,
        });
        let contribution = json!({ "signature": signature, "message": {
            "aggregator_index": "3", "selection_proof": proof, "contribution": {
                "slot": "640", "beacon_block_root": root, "subcommittee_index": "1",
                "aggregation_bits": text(7, 16), "signature": text(5, 96),
            },
        } });
        let aggregate = json!({ "version": 6, "aggregate_and_proof": { "signature": signature, "message": {
            "aggregator_index": "3", "selection_proof": proof, "aggregate": {
                "aggregation_bits": "0x0701", "data": data, "signature": text(5, 96),
                "committee_bits": "0x0800000000000000",
            },
        } } });
        let exit =
            json!({ "message": { "epoch": "9", "validator_index": "3" }, "signature": signature });

        let number = u64::to_le_bytes;
        let slot = number(640);
        let index = number(3);
        let root = [2; 32];
        let proof = [6; 96];
        let signature = [4; 96];
        let combined = [5; 96];
        let data = [&slot[..], &number(0), &root, &number(18), &root, &number(19), &root].concat();
        let envelope = [6_u8, 0, 0, 0, 0, 0, 0, 0, 12, 0, 0, 0, 100, 0, 0, 0];
        let bits = [8_u8, 0, 0, 0, 0, 0, 0, 0, 7, 1];
        let signed = [&envelope[..], &signature, &index, &[108, 0, 0, 0], &proof].concat();
        let one = number(1);
        for (kind, json, ssz) in [
            (DutyKind::SyncMessage, vote, [&slot[..], &root, &index, &signature].concat()),
            (
                DutyKind::SyncContribution,
                contribution,
                [&index[..], &slot, &root, &one, &[7; 16], &combined, &proof, &signature].concat(),
            ),
            (
                DutyKind::Aggregator,
                aggregate,
                [&signed[..], &[236, 0, 0, 0], &data, &combined, &bits].concat(),
            ),
            (DutyKind::Exit, exit, [&number(9)[..], &index, &signature].concat()),
        ] {
            let json = json.to_string().into_bytes();
            let from_ssz = read(&spec(), kind, &ssz).unwrap();
            assert_eq!(read(&spec(), kind, &json).as_ref(), Ok(&from_ssz), "{kind:?}");
            // Only exits are sent in JSON.
            let sent = if kind == DutyKind::Exit { json } else { ssz };
            assert_eq!(write(kind, from_ssz), sent, "{kind:?}");
        }
    }

    #[test]
    fn block_in_json_or_of_an_unsupported_fork_is_rejected() {
        let deneb = [4_u8, 0, 0, 0, 0, 0, 0, 0, 1, 13, 0, 0, 0];
        for (bytes, reason) in [
            (&deneb[..], Malformed::Rule("the fork of the envelope is not supported")),
            (b"{}", Malformed::Ssz("block envelope")),
        ] {
            assert_eq!(read(&spec(), DutyKind::Proposer, bytes), Err(reason));
        }
    }

    #[test]
    fn exits_are_also_accepted_in_ssz() {
        let (Some(ssz), Some(json)) =
            (vector("SignedVoluntaryExit.ssz"), vector("SignedVoluntaryExit.json"))
        else {
            return;
        };
        assert_eq!(read(&spec(), DutyKind::Exit, &ssz), read(&spec(), DutyKind::Exit, &json));
    }

    #[test]
    fn blocks_match_the_reference_byte_by_byte() {
        let Some(ssz) = vector("VersionedSignedProposal.ssz") else { return };
        let (message, signature) = read(&spec(), DutyKind::Proposer, &ssz).unwrap();
        assert!(
            matches!(&message, DutyMessage::Block(proposal) if proposal.fork == ForkName::Fulu)
        );
        assert_eq!(write(DutyKind::Proposer, (message, signature)), ssz);
        let blinded = vector("VersionedSignedProposal-blinded.ssz").unwrap();
        let refused = read(&spec(), DutyKind::Proposer, &blinded);
        assert_eq!(refused, Err(Malformed::Rule("the fork of the envelope is not supported")));
    }

    #[test]
    fn builder_registration_matches_the_specification() {
        let json = format!(
            r#"{{"version":0,"registration":{{"message":{{"fee_recipient":"0x{}","gas_limit":"36000000","timestamp":"1700000000","pubkey":"0x{}"}},"signature":"0x{}"}}}}"#,
            "06".repeat(20),
            "01".repeat(48),
            "04".repeat(96)
        );
        let kind = DutyKind::BuilderRegistration;
        let read_from = |json: &str| read(&spec(), kind, json.as_bytes());
        assert_eq!(write(kind, read_from(&json).unwrap()), json.as_bytes());
        let later = json.replace(r#""version":0"#, r#""version":1"#);
        assert!(matches!(read_from(&later), Err(Malformed::Rule(_))));
    }

    #[test]
    fn gloas_objects_survive_a_round_trip() {
        let slot = Slot::new(7);
        let signature = SignatureBytes::new([4; 96]);
        let status = PayloadStatus {
            beacon_block_root: Root::new([2; 32]),
            slot,
            payload_present: true,
            blob_data_available: false,
        };
        let preferences = ProposerPreferences {
            dependent_root: Root::new([5; 32]),
            proposal_slot: slot,
            validator_index: ValidatorIndex::new(3),
            fee_recipient: ExecutionAddress::new([6; 20]),
            target_gas_limit: u64::MAX,
        };
        for (kind, message) in [
            (DutyKind::Payload, DutyMessage::Payload { slot, root: Root::new([3; 32]) }),
            (
                DutyKind::PayloadAttestation,
                DutyMessage::PayloadAttestation { status, validator_index: ValidatorIndex::new(3) },
            ),
            (DutyKind::ProposerPreferences, DutyMessage::Preferences(preferences)),
            (
                DutyKind::BuilderAuth,
                DutyMessage::BuilderAuth(BuilderAuth { data_root: Root::new([8; 32]), slot }),
            ),
        ] {
            let bytes = write(kind, (message.clone(), signature));
            assert_eq!(read(&spec(), kind, &bytes), Ok((message, signature)));
            assert!(read(&spec(), kind, &bytes[1..]).is_err());
        }
    }

    #[test]
    fn objects_of_another_slot_or_type_are_rejected() {
        let vote = SyncCommitteeMessage {
            slot: Slot::new(7),
            beacon_block_root: hearth_types::Root::new([2; 32]),
            validator_index: ValidatorIndex::new(3),
            signature: SignatureBytes::new([4; 96]),
        };
        let good = vote.as_ssz_bytes();
        assert_eq!(good.len(), 144);
        let longer = [&good[..], &[0]].concat();
        for (bytes, slot) in
            [(&good[..143], 7), (&longer[..], 7), (b"", 7), (b"{}", 7), (&good[..], 8)]
        {
            let duty = Duty::sync_message(Slot::new(slot));
            let share = ShareIndex::new(1).unwrap();
            let read = decode(&spec(), duty, ValidatorPubkey::new([1; 48]), share, bytes);
            assert!(read.is_err(), "{bytes:?} in slot {slot}");
        }
    }
}
