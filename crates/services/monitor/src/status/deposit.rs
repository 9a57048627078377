//! Checks before a deposit: which operators have the same lock and follow the chain, and who announces the
//! deposit.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::deposit::{BackupCheck, ChainCheck, DepositStep, DepositWord, LockCheck};
use hearth_api::view::{ClusterStage, ClusterView, OperatorState, OperatorStatus};
use hearth_types::Gwei;

use super::membership::CLIENT;
use super::view_part::KeyShareCheck;

/// Notes and proofs of the operators, and confirmations of the owner.
#[derive(Debug, Default)]
pub(super) struct DepositFacts {
    /// Announcements, each with the stake that its author saw before it.
    pub(super) notes: Vec<(DepositWord, Gwei)>,
    /// Whether finalized blocks have the whole planned stake.
    pub(super) is_final: bool,
    /// Result of the key share challenge since each operator connected.
    pub(super) shown: BTreeMap<u8, KeyShareCheck>,
    /// Operators whose nodes reported another lock hash.
    pub(super) other_lock: BTreeSet<u8>,
    /// Operators whose lock the owner has confirmed as identical.
    pub(super) confirmed: BTreeSet<u8>,
    /// Operators whose tested backup the owner has confirmed.
    pub(super) backups: BTreeSet<u8>,
    /// Access to the chain that each connected operator reported. `None`: its program does not report it.
    pub(super) chain: BTreeMap<u8, Option<ChainCheck>>,
}

impl DepositFacts {
    /// Adds the results to the view. `own_chain`: whether this node follows the chain.
    pub(super) fn show(&self, cluster: &mut ClusterView, own_chain: ChainCheck) {
        for seat in &mut cluster.seats {
            seat.lock = self.lock_of(seat);
            seat.backup = self.backup_of(seat);
            seat.chain = if seat.me { own_chain } else { self.chain_of(seat) };
        }
        if cluster.stage == ClusterStage::Active {
            // The stake is read rarely once it is complete.
            cluster.deposit.queue = None;
        }
        let open = self.notes.iter().filter(|(_, before)| !self.has_ended(*before, &cluster.deposit.step));
        cluster.deposit.said = open.map(|(word, _)| *word).collect();
    }

    /// Whether the chain has ended an announcement. A larger stake does not, because anyone can add to it.
    fn has_ended(&self, stake_before: Gwei, step: &DepositStep) -> bool {
        self.is_final || step.ends_announcement(stake_before)
    }

    fn backup_of(&self, seat: &OperatorStatus) -> BackupCheck {
        match seat.condition.as_ref().and_then(|condition| condition.backup_tested) {
            Some(true) => BackupCheck::Tested,
            Some(false) => BackupCheck::Missing,
            None if self.backups.contains(&seat.number) => BackupCheck::Confirmed,
            None => BackupCheck::NotReported,
        }
    }

    fn chain_of(&self, seat: &OperatorStatus) -> ChainCheck {
        match self.chain.get(&seat.number) {
            _ if seat.state == OperatorState::Offline => ChainCheck::Offline,
            None => ChainCheck::Unknown,
            Some(_) if seat.misfit.is_some() => ChainCheck::Incompatible,
            Some(Some(access)) => *access,
            Some(None) if seat.client.as_deref() == Some(CLIENT) => ChainCheck::OlderVersion,
            Some(None) => ChainCheck::NotReported,
        }
    }

    fn lock_of(&self, seat: &OperatorStatus) -> LockCheck {
        if seat.me {
            return LockCheck::Proven;
        }
        if self.other_lock.contains(&seat.number) {
            return LockCheck::OtherLock;
        }
        let here = seat.is_online();
        let check = match self.shown.get(&seat.number) {
            None => LockCheck::Unknown,
            Some(KeyShareCheck::Held) if here => LockCheck::Proven,
            Some(KeyShareCheck::Held) => LockCheck::Unknown,
            Some(KeyShareCheck::OfAnotherCluster) => LockCheck::OtherLock,
            Some(KeyShareCheck::Missing) => LockCheck::NoKeyShare,
            Some(KeyShareCheck::InValidatorClient) => LockCheck::InValidatorClient,
            Some(KeyShareCheck::Unable) => match seat.client.as_deref() {
                None => LockCheck::Unknown,
                Some(CLIENT) => LockCheck::OlderVersion,
                Some(_) => LockCheck::NotReported,
            },
        };
        let confirmed = self.confirmed.contains(&seat.number);
        if check.needs_word() && confirmed { LockCheck::Confirmed } else { check }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::deposit::DepositQueue;

    use super::*;

    fn seat(client: Option<&str>, state: OperatorState) -> OperatorStatus {
        OperatorStatus { number: 2, client: client.map(Into::into), state, ..OperatorStatus::default() }
    }

    #[test]
    fn lock_is_checked_by_proof_or_confirmed_by_the_owner() {
        let hearth = Some(CLIENT);
        let charon = Some("charon");
        let here = OperatorState::Here;
        for (name, seat, shown, expected, confirmed) in [
            ("no reply", seat(None, here), None, LockCheck::Unknown, LockCheck::Unknown),
            ("proven", seat(hearth, here), Some(KeyShareCheck::Held), LockCheck::Proven, LockCheck::Proven),
            (
                "proven, then offline",
                seat(hearth, OperatorState::Offline),
                Some(KeyShareCheck::Held),
                LockCheck::Unknown,
                LockCheck::Unknown,
            ),
            (
                "another lock",
                seat(hearth, here),
                Some(KeyShareCheck::OfAnotherCluster),
                LockCheck::OtherLock,
                LockCheck::OtherLock,
            ),
            (
                "no key share",
                seat(hearth, here),
                Some(KeyShareCheck::Missing),
                LockCheck::NoKeyShare,
                LockCheck::NoKeyShare,
            ),
            (
                "with a validator client",
                seat(hearth, here),
                Some(KeyShareCheck::InValidatorClient),
                LockCheck::InValidatorClient,
                LockCheck::Confirmed,
            ),
            (
                "older",
                seat(hearth, here),
                Some(KeyShareCheck::Unable),
                LockCheck::OlderVersion,
                LockCheck::Confirmed,
            ),
            (
                "charon",
                seat(charon, here),
                Some(KeyShareCheck::Unable),
                LockCheck::NotReported,
                LockCheck::Confirmed,
            ),
        ] {
            let mut facts = DepositFacts::default();
            facts.shown.extend(shown.map(|shown| (2, shown)));
            assert_eq!(facts.lock_of(&seat), expected, "{name}");
            facts.confirmed.insert(2);
            assert_eq!(facts.lock_of(&seat), confirmed, "{name}, confirmed");
            facts.other_lock.insert(2);
            assert_eq!(facts.lock_of(&seat), LockCheck::OtherLock, "{name}, reported another lock");
        }
    }

    #[test]
    fn owner_confirms_only_a_backup_that_is_not_reported() {
        use BackupCheck::{Confirmed, Missing, NotReported, Tested};
        for (reported, expected) in
            [(None, [NotReported, Confirmed]), (Some(false), [Missing; 2]), (Some(true), [Tested; 2])]
        {
            let condition =
                hearth_api::disclosure::NodeCondition { backup_tested: reported, ..Default::default() };
            let seat = OperatorStatus { condition: Some(condition), ..seat(None, OperatorState::Here) };
            let check = |confirmed| {
                DepositFacts { backups: [confirmed].into(), ..DepositFacts::default() }.backup_of(&seat)
            };
            assert_eq!([check(3), check(2)], expected, "{reported:?}");
        }
    }

    #[test]
    fn operator_follows_the_chain_only_if_its_node_reports_it() {
        use ChainCheck::{Following, NoBeaconNode, NoExecution, Syncing};
        let hearth = Some(CLIENT);
        let charon = Some("charon");
        let here = OperatorState::Here;
        let offline = OperatorState::Offline;
        for (name, seat, reported, expected) in [
            ("no peerinfo yet", seat(None, here), None, ChainCheck::Unknown),
            ("never connected", seat(None, offline), None, ChainCheck::Offline),
            ("follows", seat(hearth, here), Some(Some(Following)), ChainCheck::Following),
            ("followed, then offline", seat(hearth, offline), Some(Some(Following)), ChainCheck::Offline),
            ("no execution client", seat(hearth, here), Some(Some(NoExecution)), ChainCheck::NoExecution),
            ("syncing", seat(hearth, here), Some(Some(Syncing)), ChainCheck::Syncing),
            ("no beacon node", seat(hearth, here), Some(Some(NoBeaconNode)), ChainCheck::NoBeaconNode),
            ("an older version", seat(hearth, here), Some(None), ChainCheck::OlderVersion),
            ("charon", seat(charon, here), Some(None), ChainCheck::NotReported),
            (
                "incompatible",
                OperatorStatus { misfit: Some("too old".into()), ..seat(charon, here) },
                Some(None),
                ChainCheck::Incompatible,
            ),
        ] {
            let mut facts = DepositFacts::default();
            facts.chain.extend(reported.map(|reported| (2, reported)));
            assert_eq!(facts.chain_of(&seat), expected, "{name}");
        }
    }

    #[test]
    fn place_in_the_queue_is_shown_until_the_first_duty() {
        let mut cluster = super::super::membership::tests::cluster();
        let queue = Some(DepositQueue { place: Some(7), active_ms: Some(9) });
        cluster.deposit.queue = queue;
        for (stage, shown) in [(ClusterStage::Queued, queue), (ClusterStage::Active, None)] {
            cluster.stage = stage;
            DepositFacts::default().show(&mut cluster, ChainCheck::Syncing);
            assert_eq!(
                (cluster.deposit.queue, cluster.seats[0].chain),
                (shown, ChainCheck::Syncing),
                "{stage:?}"
            );
        }
    }

    // Shows: announcement-lasts
    #[test]
    fn stray_deposit_ends_no_announcement_of_the_rest() {
        use DepositStep::{Complete, Settling, Unknown};
        let eth = |amount: u64| Gwei::new(amount * 1_000_000_000);
        let first = DepositStep::First { validators: 1, amount: eth(1), whole: false, blind: false };
        let rest = |missing| DepositStep::Rest { validators: 1, amount: eth(32), missing: eth(missing) };
        let by = |seat| DepositWord { seat, made: true, at_ms: 7 };
        // Operator 1 has announced the first deposit, and operator 2 the rest.
        let notes = vec![(by(1), eth(0)), (by(2), eth(1))];
        for (name, step, stake, is_final, open) in [
            ("after a start", Unknown, 0, false, &[1, 2][..]),
            ("no deposit", first, 0, false, &[1, 2]),
            ("the first one is in a block", Settling { validators: 1 }, 1, false, &[1, 2]),
            ("it is final", rest(31), 1, false, &[2]),
            ("a stray deposit", rest(30), 2, false, &[2]),
            ("the rest is in a block", Complete, 32, false, &[2]),
            ("it is final", Complete, 32, true, &[]),
        ] {
            let mut cluster = super::super::membership::tests::cluster();
            cluster.deposit.step = step;
            cluster.deposit.stake = eth(stake);
            let facts = DepositFacts { notes: notes.clone(), is_final, ..DepositFacts::default() };
            facts.show(&mut cluster, ChainCheck::Following);
            assert_eq!(Vec::from_iter(cluster.deposit.said.iter().map(|word| word.seat)), open, "{name}");
        }
    }
}
