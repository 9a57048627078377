//! Transactions that a node follows, as it stores them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::stake::{RequestStage, StakeKind};
use hearth_api::wallet::WalletResult;
use hearth_text::text;
use hearth_types::{ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::check::Refusal;
use crate::follow::Request;

/// Time for which an ended request is shown.
const KEPT_MS: u64 = 30 * 86_400_000;
/// Longest time between a deposit by wallet and its announcement.
const ANNOUNCED_WITHIN_MS: u64 = 60_000;
/// Most requests. Each view has all of them.
const MAX_REQUESTS: usize = 200;

/// Content of `stake.json`.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Book {
    /// Oldest first.
    pub(crate) requests: Vec<Request>,
    last_id: u32,
    pub(crate) kinds: Kinds,
}

/// The chain does not tell when a validator has switched to compounding.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Kinds {
    /// Validators whose rewards were paid out at the last look.
    pub(crate) paying: BTreeSet<ValidatorIndex>,
    /// Time at which each one was first seen with compounding.
    pub(crate) switched: BTreeMap<ValidatorIndex, u64>,
}

impl Book {
    /// Checks that no earlier transaction can still have the same effect.
    pub(crate) fn allows(&self, validator: ValidatorPubkey, kind: StakeKind) -> Result<(), Refusal> {
        let pays = |kind| matches!(kind, StakeKind::Deposit | StakeKind::Add);
        let is_alike = |other: StakeKind| other == kind || (pays(other) && pays(kind));
        let mut open = self.requests.iter().filter(|it| it.validator == validator && it.stage.blocks_another());
        match open.find(|it| is_alike(it.action.kind())) {
            Some(earlier) => {
                Err(text!("stake.refusal.duplicate", title = earlier.title, state = earlier.shown().text))
            }
            None if kind != StakeKind::ForceExit && self.open().count() >= MAX_REQUESTS => {
                Err(text!("stake.refusal.tooMany", most = MAX_REQUESTS))
            }
            None => Ok(()),
        }
    }

    /// Whether an announcement of this time is for a deposit by wallet. Otherwise it is for the launchpad.
    pub(crate) fn has_announced(&self, validators: &[ValidatorPubkey], at_ms: u64) -> bool {
        let deposits = self.requests.iter().filter(|it| it.action.kind() == StakeKind::Deposit);
        let is_recent = |it: &Request| it.shown().at_ms.saturating_add(ANNOUNCED_WITHIN_MS) > at_ms;
        deposits
            .filter(|it| validators.contains(&it.validator))
            .any(|it| it.stage.blocks_another() || is_recent(it))
    }

    pub(crate) fn open(&self) -> impl Iterator<Item = &Request> {
        self.requests.iter().filter(|request| request.stage.is_open())
    }

    /// Adds the request that `make` creates for the next number.
    pub(crate) fn add(&mut self, make: impl FnOnce(u32) -> Request) -> u32 {
        self.last_id = self.last_id.wrapping_add(1);
        self.requests.push(make(self.last_id));
        self.last_id
    }

    /// Takes the word of the owner, as long as the chain has not shown the transaction.
    pub(crate) fn report(&mut self, id: u32, result: WalletResult, now_ms: u64) -> Result<(), Refusal> {
        let request =
            self.requests.iter_mut().find(|it| it.id == id).ok_or_else(|| text!("stake.refusal.noRequest"))?;
        match result {
            WalletResult::Unknown => {}
            WalletResult::Sent { hash } => {
                request.stage = request.stage.max(RequestStage::Sent);
                request.hash = hash.or(request.hash);
                request.changed_ms = now_ms;
            }
            WalletResult::NotSent if request.stage.is_unseen() => self.requests.retain(|it| it.id != id),
            WalletResult::NotSent => return Err(text!("stake.refusal.onChain")),
        }
        Ok(())
    }

    /// Removes ended requests that are old, or too many.
    pub(crate) fn forget(&mut self, now_ms: u64) {
        let mut surplus = self.requests.len().saturating_sub(MAX_REQUESTS);
        self.requests.retain(|it| {
            let stays = it.stage.is_open() || (surplus == 0 && now_ms.saturating_sub(it.changed_ms) < KEPT_MS);
            surplus = surplus.saturating_sub(usize::from(!stays));
            stays
        });
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::Gwei;

    use super::*;
    use crate::check::blind_exit;
    use crate::testing::key;
    use crate::transaction::{Action, Checked};

    #[test]
    fn deposit_blocks_deposits_for_its_validator_until_it_is_final_or_the_owner_takes_it_back() {
        let checked = Checked { action: Action::Deposit(Gwei::new(1)), ..blind_exit(1, key(1), None).unwrap() };
        let mut book = Book::default();
        let id = book.add(|id| Request::new(id, String::new(), &checked, None, 0));
        assert!(book.has_announced(&[key(1)], u64::MAX) && !book.has_announced(&[key(2)], 0));
        book.requests[0].stage = RequestStage::Done;
        assert!(book.has_announced(&[key(1)], 5) && !book.has_announced(&[key(1)], ANNOUNCED_WITHIN_MS));
        let allowed = |book: &Book| {
            [(1, StakeKind::Deposit), (1, StakeKind::Add), (1, StakeKind::ForceExit), (2, StakeKind::Deposit)]
                .map(|(number, kind)| book.allows(key(number), kind).is_ok())
        };
        for (stage, blocks, is_taken_back) in [
            (RequestStage::Prepared, true, true),
            (RequestStage::Sent, true, true),
            (RequestStage::Accepted, true, false),
            (RequestStage::Queued, false, false),
        ] {
            let mut book = book.clone();
            book.requests[0].stage = stage;
            book.forget(u64::MAX);
            assert_eq!(allowed(&book), [!blocks, !blocks, true, true], "{stage:?}");
            assert_eq!(book.report(id, WalletResult::NotSent, 0).is_ok(), is_taken_back, "{stage:?}");
            assert_eq!(book.requests.is_empty(), is_taken_back, "{stage:?}");
        }
    }
}
