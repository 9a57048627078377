//! An operator's terms for builders, from the Gloas fork on.

use std::collections::BTreeMap;

use hearth_types::{
    Builder, BuilderAuth, BuilderPreferences, Gwei, SignatureBytes, SignedBuilderRequestAuth, Slot,
    ValidatorPubkey,
};

use crate::DutyMessage;

/// Settings of this operator for proposals from Gloas on.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ProposalTerms {
    /// Gas limit that the operators chose.
    pub gas_limit: Option<u64>,
    /// The builders to ask for bids. A builder is only asked if a threshold of operators list it.
    pub builders: Vec<Builder>,
    /// The largest part of a bid that may be a mere promise of payment, which the chain doesn't
    /// enforce.
    pub max_execution_payment: Gwei,
}

impl ProposalTerms {
    /// The requests that a slot's proposer signs, one for each builder.
    pub fn builder_requests(&self, slot: Slot) -> impl Iterator<Item = DutyMessage> {
        self.builders
            .iter()
            .filter_map(move |builder| builder.request(slot).reduced())
            .map(DutyMessage::BuilderAuth)
    }

    /// The builders that can be asked for a bid, because `signatures` has a group signature for
    /// their request. A block never waits for the remaining builders.
    pub fn builders_to_ask(
        &self,
        slot: Slot,
        proposer_pubkey: ValidatorPubkey,
        signatures: &BTreeMap<BuilderAuth, SignatureBytes>,
    ) -> Vec<BuilderPreferences> {
        let mut ready = Vec::new();
        for builder in &self.builders {
            let message = builder.request(slot);
            let Some(auth) = message.reduced() else { continue };
            let Some(&signature) = signatures.get(&auth) else { continue };
            ready.push(BuilderPreferences {
                proposer_pubkey,
                url: builder.url.as_bytes().to_vec(),
                auth: SignedBuilderRequestAuth { message, signature },
                max_execution_payment: self.max_execution_payment,
            });
        }
        ready
    }
}
