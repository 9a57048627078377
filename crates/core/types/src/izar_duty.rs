//! What a validator signs from Izar on, with its leanXMSS key.
//!
//! Source: consensus-specs, izar/validator.md, which is a draft.

use serde::{Deserialize, Serialize};
use tree_hash::TreeHash as _;

use crate::{
    AttestationData, BlockHeader, DomainType, IzarFork, PayloadStatus, ProposerPreferences, Root,
    ShortEnvelope, SigningRoot, Slot, compute_domain, compute_signing_root,
};

/// A duty's whole object, from which a signer takes both the slot and the signing root.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum IzarDuty {
    Attestation(AttestationData),
    Block(BlockHeader),
    Envelope(ShortEnvelope),
    Preferences(ProposerPreferences),
    PayloadAttestation(PayloadStatus),
}

impl IzarDuty {
    pub const fn slot(&self) -> Slot {
        match self {
            Self::Attestation(data) => data.slot,
            Self::Block(header) => header.slot,
            Self::Envelope(envelope) => envelope.slot(),
            Self::Preferences(preferences) => preferences.proposal_slot,
            Self::PayloadAttestation(status) => status.slot,
        }
    }

    pub fn signing_root(&self, izar: IzarFork, genesis_validators_root: Root) -> SigningRoot {
        let (kind, root) = match self {
            Self::Attestation(data) => (DomainType::BeaconAttester, data.root()),
            Self::Block(header) => (DomainType::BeaconProposer, header.root()),
            Self::Envelope(envelope) => (DomainType::BeaconBuilder, envelope.root()),
            Self::Preferences(preferences) => {
                (DomainType::ProposerPreferences, Root::new(preferences.tree_hash_root().0))
            }
            Self::PayloadAttestation(status) => {
                (DomainType::PayloadAttestation, Root::new(status.tree_hash_root().0))
            }
        };
        compute_signing_root(root, compute_domain(kind, izar.version, genesis_validators_root))
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::vector_json;
    use serde::de::DeserializeOwned;
    use serde_json::Value;

    use super::*;

    fn read<T: DeserializeOwned>(value: &Value) -> T {
        serde_json::from_value(value.clone()).unwrap()
    }

    #[test]
    fn each_duty_has_the_slot_and_the_message_that_a_real_chain_accepted() {
        let Some(objects) = vector_json("izar/prysm/objects.json") else { return };
        let chain = vector_json("izar/prysm/chain.json").unwrap();
        let izar = IzarFork {
            epoch: read(&chain["izar_fork_epoch"]),
            version: read(&chain["izar_fork_version"]),
        };
        let object = |file: &str| {
            objects.as_array().unwrap().iter().find(|object| object["file"] == file).unwrap()
        };

        let block = object("block-first.ssz");
        let mut header = block["short_form"].clone();
        header["body_root"] = block["body_root"].clone();
        let envelope = crate::testing::first_izar_block().unwrap().1;
        let envelope = envelope.short_envelope(&crate::Preset::MAINNET).unwrap();

        let json = |file, field| &object(file)["json"][field];

        let (vote, status, preferences) =
            ("attestation.ssz", "payload-attestation.ssz", "preferences.ssz");
        for (file, slot, duty) in [
            (vote, 197, IzarDuty::Attestation(read(json(vote, "data")))),
            ("block-first.ssz", 192, IzarDuty::Block(read(&header))),
            ("envelope-first.ssz", 192, IzarDuty::Envelope(envelope)),
            (preferences, 230, IzarDuty::Preferences(read(json(preferences, "message")))),
            (status, 197, IzarDuty::PayloadAttestation(read(json(status, "data")))),
        ] {
            let duty: IzarDuty = read(&serde_json::to_value(duty).unwrap());
            let root = duty.signing_root(izar, read(&chain["genesis_validators_root"]));
            assert_eq!(object(file)["message"], format!("{root}0000000000000000"), "{file}");
            assert_eq!(duty.slot(), Slot::new(slot), "{file}");
        }
    }
}
