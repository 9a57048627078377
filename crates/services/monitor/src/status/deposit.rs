//! Shows whether each operator is ready for a deposit: whether it has the same cluster lock and a
//! tested backup, and is following the chain.
//!
//! A node proves that it has the lock by answering a challenge with its key shares. If it can't
//! prove or report something, the user can ask its operator and confirm the answer manually.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::deposit::{BackupCheck, ChainCheck, LockCheck};
use hearth_api::view::{ClusterStage, ClusterView, OperatorState, OperatorStatus};

use super::view_part::KeyShareCheck;

/// What the operators have proved or reported, and what the user has confirmed, by operator number.
#[derive(Debug, Default)]
pub(super) struct DepositFacts {
    /// Result of the key share challenge since each operator connected.
    pub(super) key_share_checks: BTreeMap<u8, KeyShareCheck>,
    /// Operators whose nodes reported another lock hash.
    pub(super) other_lock: BTreeSet<u8>,
    /// Operators whose lock the owner has confirmed as identical.
    pub(super) confirmed: BTreeSet<u8>,
    /// Operators whose tested backup the owner has confirmed.
    pub(super) backups: BTreeSet<u8>,
    /// Whether each connected operator is following the chain. `None` if its client doesn't report
    /// that.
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
            // Once the stake is complete, it's rarely read again, so the queue position would go
            // stale.
            cluster.deposit.queue = None;
        }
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

        let is_online = seat.is_online();
        let check = match self.key_share_checks.get(&seat.number) {
            None => LockCheck::Unknown,
            Some(KeyShareCheck::Held) if is_online => LockCheck::Proven,
            Some(KeyShareCheck::Held) => LockCheck::Unknown,
            Some(KeyShareCheck::OfAnotherCluster) => LockCheck::OtherLock,
            Some(KeyShareCheck::Missing) => LockCheck::NoKeyShare,
            Some(KeyShareCheck::InValidatorClient) => LockCheck::InValidatorClient,
            Some(KeyShareCheck::Unable) if seat.client.is_none() => LockCheck::Unknown,
            Some(KeyShareCheck::Unable) => LockCheck::NotReported,
        };

        let confirmed = self.confirmed.contains(&seat.number);
        if check.needs_manual_check() && confirmed { LockCheck::Confirmed } else { check }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::deposit::DepositQueue;

    use super::super::membership::CLIENT;
    use super::*;

    fn seat(client: Option<&str>, state: OperatorState) -> OperatorStatus {
        OperatorStatus {
            number: 2,
            client: client.map(Into::into),
            state,
            ..OperatorStatus::default()
        }
    }

    #[test]
    fn lock_is_checked_by_proof_or_confirmed_by_the_owner() {
        let hearth = Some(CLIENT);
        let charon = Some("charon");
        let here = OperatorState::Here;
        for (name, seat, shown, expected, confirmed) in [
            ("no reply", seat(None, here), None, LockCheck::Unknown, LockCheck::Unknown),
            (
                "proven",
                seat(hearth, here),
                Some(KeyShareCheck::Held),
                LockCheck::Proven,
                LockCheck::Proven,
            ),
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
                "charon",
                seat(charon, here),
                Some(KeyShareCheck::Unable),
                LockCheck::NotReported,
                LockCheck::Confirmed,
            ),
        ] {
            let mut facts = DepositFacts::default();
            facts.key_share_checks.extend(shown.map(|shown| (2, shown)));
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
        for (reported, expected) in [
            (None, [NotReported, Confirmed]),
            (Some(false), [Missing; 2]),
            (Some(true), [Tested; 2]),
        ] {
            let condition = hearth_api::disclosure::NodeCondition {
                backup_tested: reported,
                ..Default::default()
            };
            let seat =
                OperatorStatus { condition: Some(condition), ..seat(None, OperatorState::Here) };
            let check = |confirmed| {
                DepositFacts { backups: [confirmed].into(), ..DepositFacts::default() }
                    .backup_of(&seat)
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
            (
                "followed, then offline",
                seat(hearth, offline),
                Some(Some(Following)),
                ChainCheck::Offline,
            ),
            (
                "no execution client",
                seat(hearth, here),
                Some(Some(NoExecution)),
                ChainCheck::NoExecution,
            ),
            ("syncing", seat(hearth, here), Some(Some(Syncing)), ChainCheck::Syncing),
            (
                "no beacon node",
                seat(hearth, here),
                Some(Some(NoBeaconNode)),
                ChainCheck::NoBeaconNode,
            ),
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
}
