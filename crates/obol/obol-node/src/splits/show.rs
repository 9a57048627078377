//! Builds the status view of a cluster's splits.

use std::collections::BTreeMap;

use hearth_api::key_registration::KeyRegistrations;
use hearth_api::xmss_splits::{
    OfferView, ShareKeysView, SplitCode, SplitHolder, SplitSummary, SplitView, SplitsView,
    TableState, keys_hash,
};
use hearth_obol::cluster::long_matching_words;
use hearth_obol::wire::splits::{OfferedSplit, SplitStatus};
use hearth_text::text;
use hearth_types::{ChainSpec, MINUTE_MS, OperatorIndex, Root, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::split::{Lifetime, ROW_BYTES};

use super::checks::{Members, has_key};
use super::state::{InSigner, State, Stored, hash_of};
use super::transfer::{Phase, Problem};

/// `None` for a cluster that has nothing to do with splits.
pub(super) fn view(
    state: &State,
    members: &Members,
    spec: &ChainSpec,
    registrations: &KeyRegistrations,
) -> Option<SplitsView> {
    let own = state.status();
    let peers = state.peers.iter().map(|(peer, status)| (*peer, status));
    let statuses = peers.chain([(members.me, &own)]).collect();
    let known = Known { state, members, spec, statuses };

    let mut splits = Vec::from_iter(state.splits.values().map(|it| known.split(it, registrations)));
    splits.sort_by_key(|split| (split.summary.index, split.summary.first_epoch));
    let (keys, offers) = (known.keys(), known.offers());
    if keys.is_none() && offers.is_empty() && splits.is_empty() && !state.has_unreadable_split {
        return None;
    }

    let mut problems = state.problems.clone();
    for stored in state.splits.values() {
        if let InSigner::Refused(reason) = &stored.in_signer {
            problems.push(reason.clone());
        }
    }
    let last_trial = state.signing.last_trial.clone();
    Some(SplitsView { keys, offers, splits, last_trial, problems, ..SplitsView::default() })
}

pub(super) fn summary(
    validator: ValidatorPubkey,
    index: ValidatorIndex,
    lifetime: Lifetime,
    spec: &ChainSpec,
) -> SplitSummary {
    let Lifetime { first_epoch, epochs, .. } = lifetime;
    let start_ms = |epoch| spec.slot_start(spec.first_slot(epoch)).get();
    SplitSummary {
        validator,
        index,
        first_epoch,
        epochs,
        from_ms: start_ms(first_epoch),
        until_ms: start_ms(first_epoch.saturating_add(epochs.into())),
        table_bytes: u64::from(lifetime.leaves().unwrap_or_default()) * ROW_BYTES as u64,
    }
}

struct Known<'a> {
    state: &'a State,
    members: &'a Members,
    spec: &'a ChainSpec,
    /// This node's too.
    statuses: BTreeMap<OperatorIndex, &'a SplitStatus>,
}

impl Known<'_> {
    fn operators_with(&self, matches: impl Fn(&SplitStatus) -> bool) -> Vec<u8> {
        let found = self.statuses.iter().filter(|(_, status)| matches(status));
        found.map(|(operator, _)| operator.share().get()).collect()
    }

    fn summary(&self, offered: &OfferedSplit) -> SplitSummary {
        summary(offered.validator, offered.index, offered.lifetime, self.spec)
    }

    fn keys(&self) -> Option<ShareKeysView> {
        let Self { state, members, .. } = self;
        state.recipient.as_ref()?;

        let missing = members.all().filter(|it| state.recipient_of(*it, members).is_none());
        Some(ShareKeysView {
            started_by: self.operators_with(|status| status.asks_for_keys),
            missing: missing.map(|operator| operator.share().get()).collect(),
            code: state.recipients(members).map(|all| code(keys_hash(members.id, &all))),
        })
    }

    fn offers(&self) -> Vec<OfferView> {
        let mut offers = Vec::new();
        for (from, SplitStatus { offer, .. }) in &self.statuses {
            let hash = hash_of(offer);
            let is_own = *from == self.members.me;
            let is_answered = self.state.declined.get(from) == Some(&hash)
                || offer.iter().all(|offered| self.state.splits.contains_key(&offered.split));
            if offer.is_empty() || (is_answered && !is_own) {
                continue;
            }

            let has_all =
                |status: &SplitStatus| offer.iter().all(|it| status.holding(it.split).is_some());
            offers.push(OfferView {
                from: from.share().get(),
                is_own,
                code: code(hash),
                splits: offer.iter().map(|offered| self.summary(offered)).collect(),
                accepted_by: self.operators_with(has_all),
                declined_by: self.operators_with(|status| status.declined.contains(&hash)),
            });
        }
        offers
    }

    fn split(&self, stored: &Stored, registrations: &KeyRegistrations) -> SplitView {
        let description = &*stored.description;
        let hash = description.sha256();
        let registered = registrations.of(description.context().validator);
        let registered = registered.and_then(|status| status.registered);

        let holder = |(operator, status): (&OperatorIndex, &&SplitStatus)| {
            let held = status.holding(hash)?;
            Some(SplitHolder {
                operator: operator.share().get(),
                table_percent: held.table_percent.min(100),
                cannot_store: held.cannot_store,
            })
        };
        SplitView {
            hash,
            summary: self.summary(&description.into()),
            has_registered_key: registered.map(|registered| has_key(description, registered)),
            operators: self.statuses.iter().filter_map(holder).collect(),
            table: table_state(stored),
            signing: self.state.signing.splits.get(&hash).cloned().unwrap_or_default(),
        }
    }
}

fn table_state(Stored { transfer, in_signer, .. }: &Stored) -> TableState {
    match transfer.phase() {
        Phase::Fetching(_) => TableState::Fetching {
            // Rounded, so that not every piece changes the view.
            progress_ms: transfer.progress.get() / MINUTE_MS * MINUTE_MS,
            problem: transfer.problem.as_ref().map(describe),
        },
        Phase::Checked if *in_signer == InSigner::Ready => TableState::Checked,
        Phase::Unknown | Phase::Checking | Phase::Checked => TableState::Checking,
    }
}

pub(super) fn describe(problem: &Problem) -> String {
    match problem {
        Problem::NotStored(reason) => text!("splits.notStored", reason),
        Problem::WrongCopy => text!("splits.wrongCopy"),
    }
}

/// Twelve words, because whoever comes last could search for a collision of six.
fn code(hash: Root) -> SplitCode {
    SplitCode { hash, words: long_matching_words(&hash).map(str::to_owned).into() }
}
