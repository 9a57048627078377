//! Partial signatures of one phase of a duty, and their combination.
//!
//! Source: ssv-network.md 7.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::threshold::recombine;
use hearth_crypto::{PublicKey, Signature};
use hearth_ssv::OperatorId;
use hearth_types::{SignatureBytes, SigningRoot, ValidatorIndex};

use crate::seats::Committee;
use crate::task::Item;
use crate::wire::Partial;

type Parts = BTreeMap<OperatorId, SignatureBytes>;

/// Partial signatures by validator and root. Those for unknown roots stay, because the decision may come later.
#[derive(Debug, Default)]
pub(crate) struct Collection {
    /// Messages without a group signature.
    wanted: Vec<Item>,
    received: BTreeMap<(ValidatorIndex, SigningRoot), Parts>,
    /// Number of messages of each operator.
    messages: BTreeMap<OperatorId, usize>,
}

/// Result of a combination.
#[derive(Debug, Default)]
pub(crate) struct Combined {
    pub(crate) complete: Vec<(Item, SignatureBytes)>,
    /// Operators with an invalid partial signature.
    pub(crate) invalid: BTreeSet<OperatorId>,
}

impl Collection {
    /// Replaces the messages that need a group signature.
    pub(crate) fn want(&mut self, items: &[Item]) {
        let mut seen = BTreeSet::new();
        self.wanted = items.iter().filter(|item| seen.insert((item.who.1, item.root))).cloned().collect();
    }

    /// Whether no message waits for its group signature.
    pub(crate) const fn is_complete(&self) -> bool {
        self.wanted.is_empty()
    }

    /// Operators that have sent a message.
    pub(crate) fn signers(&self) -> impl Iterator<Item = OperatorId> {
        self.messages.keys().copied()
    }

    /// Stores the signatures of a message, unless its operator has sent `most` messages.
    pub(crate) fn add(&mut self, from: OperatorId, partials: &[Partial], most: usize) {
        let messages = self.messages.entry(from).or_default();
        if *messages < most {
            *messages += 1;
            for Partial { signature, root, validator, .. } in partials {
                self.received.entry((*validator, *root)).or_default().entry(from).or_insert(*signature);
            }
        }
    }

    /// Combines all signatures for which there is a quorum.
    pub(crate) fn combine(&mut self, committee: &Committee) -> Combined {
        let mut combined = Combined::default();
        for item in std::mem::take(&mut self.wanted) {
            let parts = self.received.get_mut(&(item.who.1, item.root));
            match parts.and_then(|parts| group_signature(committee, &item, parts, &mut combined.invalid)) {
                Some(signature) => combined.complete.push((item, signature)),
                None => self.wanted.push(item),
            }
        }
        combined
    }
}

/// Group signature of a message. Only if it is not valid, the parts are checked, and invalid ones are removed.
fn group_signature(
    committee: &Committee,
    item: &Item,
    parts: &mut Parts,
    invalid: &mut BTreeSet<OperatorId>,
) -> Option<SignatureBytes> {
    let quorum = committee.seats.quorum();
    let whole = |parts: &Parts| {
        let read = |(id, bytes): (&OperatorId, &SignatureBytes)| {
            Some((*id, Signature::from_bytes(bytes.as_bytes()).ok()?))
        };
        let first = (parts.len() >= quorum)
            .then(|| parts.iter().take(quorum).map(read).collect::<Option<Vec<_>>>())??;
        let (signature, key) = (recombine(&first).ok()?, PublicKey::from_bytes(item.who.0.as_bytes()).ok()?);
        signature.verify(&key, &item.root).then(|| signature.to_bytes())
    };
    if parts.len() < quorum {
        return None;
    }
    whole(parts).or_else(|| {
        let shares = &committee.validators.get(&item.who.0)?.shares;
        let is_valid = |id: OperatorId, bytes: &SignatureBytes| {
            let key = PublicKey::from_bytes(shares.get(committee.seats.position(id)?.position())?).ok()?;
            Signature::from_bytes(bytes.as_bytes()).ok()?.verify(&key, &item.root).then_some(())
        };
        invalid.extend(parts.extract_if(.., |id, bytes| is_valid(*id, bytes).is_none()).map(|(id, _)| id));
        whole(parts)
    })
}
