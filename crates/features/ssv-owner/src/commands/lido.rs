//! Checks an SSV account against Lido's terms. An account has one fee recipient for all its
//! validators, so Lido validators need an account of their own.

use std::collections::BTreeSet;

use hearth_api::lido::{Lido, LidoValidator};
use hearth_beacon::{PendingDeposit, ValidatorStake};
use hearth_text::text;
use hearth_types::{ExecutionAddress, ForkVersion, OwnerAddress, ValidatorPubkey};

use super::chain::Chain;
use super::duties::connect;
use super::withdrawal::{has_vault, withdrawal_address};

/// Whether to search the deposit queue for validators that aren't on the beacon chain yet.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum DepositQueue {
    /// For the checks before a transaction.
    Search,
    /// For polling, because the queue can be tens of megabytes long.
    Skip,
}

/// An account's registered validators, grouped by whether their stake is Lido's.
#[derive(Clone, Debug)]
pub(crate) struct LidoAccount {
    pub(crate) lido: Lido,
    pub(crate) fee_recipient: ExecutionAddress,
    /// Validators whose withdrawal address is Lido's vault, until they're leaving and their balance
    /// is gone.
    pub(crate) lido_validators: BTreeSet<ValidatorPubkey>,
    /// How many validators have another withdrawal address and aren't leaving.
    pub(crate) others: usize,
    /// Validators that no beacon node shows. They may be Lido's, because keys can be queued there
    /// for months before their deposit.
    pub(crate) unknown: BTreeSet<ValidatorPubkey>,
}

impl LidoAccount {
    /// `stakes` has an entry for each of the `validators` that a beacon node shows.
    pub(crate) fn new(
        lido: Lido,
        fee_recipient: ExecutionAddress,
        mut validators: BTreeSet<ValidatorPubkey>,
        stakes: &[ValidatorStake],
    ) -> Self {
        let mut of_lido = BTreeSet::new();
        let mut others = 0;
        for stake in stakes {
            validators.remove(&stake.pubkey);
            if !has_vault(stake.withdrawal_credentials.as_bytes()) {
                others += usize::from(!stake.leaving);
            } else if !stake.leaving || stake.balance.get() > 0 {
                of_lido.insert(stake.pubkey);
            }
        }

        Self { lido, fee_recipient, lido_validators: of_lido, others, unknown: validators }
    }

    /// Classifies the unknown validators whose first valid deposit is in the queue.
    fn classify_queued(&mut self, pending: &[PendingDeposit], genesis: ForkVersion) {
        for key in self.unknown.clone() {
            let Some(address) = withdrawal_address(&key, &[], pending, genesis) else { continue };
            self.unknown.remove(&key);
            if Lido::by_vault(address).is_some() {
                self.lido_validators.insert(key);
            } else {
                self.others += 1;
            }
        }
    }

    /// Whether the account's fee recipient is Lido's.
    pub(crate) fn pays_lido(&self) -> bool {
        self.lido.gets_fees_at(self.fee_recipient)
    }

    /// Returns the reason, in complete sentences, why new validators don't belong on this account.
    /// `are_lidos` says whether their withdrawal address is Lido's vault.
    pub(crate) fn mixing_conflict(&self, are_lidos: bool) -> Option<String> {
        if are_lidos {
            // Unknown validators are assumed to be Lido's only if the account already pays Lido.
            let may_have_others =
                self.others > 0 || (!self.unknown.is_empty() && !self.pays_lido());
            may_have_others.then(|| text!("lido.ssv.hasOthers"))
        } else {
            (self.pays_lido() || !self.lido_validators.is_empty())
                .then(|| text!("lido.ssv.isLidos"))
        }
    }

    /// Checks a registration against Lido's terms, and returns a step that must follow it. `kinds`
    /// holds `true` if any of its validators is Lido's, and `false` if any isn't.
    pub(super) fn check_registration(
        &self,
        kinds: &BTreeSet<bool>,
        has_deposit: bool,
    ) -> Result<Option<String>, String> {
        let misses_lido = kinds.contains(&true) && !self.pays_lido();
        // The owner has confirmed where the fees of existing validators go. They may be on a mixed
        // account already, and must be able to change their operators.
        if has_deposit {
            return if misses_lido { Err(self.lido.fee_rule()) } else { Ok(None) };
        }

        if kinds.len() > 1 {
            return Err(text!("lido.ssv.mixedFile"));
        }
        if let Some(conflict) = kinds.iter().find_map(|kind| self.mixing_conflict(*kind)) {
            return Err(conflict);
        }

        // The check before the deposit enforces this step.
        let step = || format!("{} {}", self.lido.fee_rule(), text!("lido.ssv.setRecipient"));
        Ok(misses_lido.then(step))
    }

    /// The validators that are or may be Lido's. `before` lists those that were known to have
    /// Lido's vault, so that they keep that status while no beacon node responds.
    pub(crate) fn validators(
        &self,
        before: &BTreeSet<ValidatorPubkey>,
    ) -> impl Iterator<Item = LidoValidator> {
        self.lido_validators.iter().chain(&self.unknown).map(move |pubkey| LidoValidator {
            pubkey: *pubkey,
            lido: self.lido,
            fee_recipient: self.fee_recipient,
            has_vault: self.lido_validators.contains(pubkey) || before.contains(pubkey),
        })
    }
}

impl Chain {
    /// Groups the validators of `owner`, leaving out those in `new`. Returns `None` if Lido doesn't
    /// run on this chain.
    pub(super) async fn lido_account(
        &self,
        owner: OwnerAddress,
        new: &[ValidatorPubkey],
        beacon_nodes: &[String],
        queue: DepositQueue,
    ) -> Option<LidoAccount> {
        let lido = Lido::on_chain(self.network.chain_id)?;
        let owned = self
            .state
            .registrations()
            .filter(|(key, it)| it.cluster.owner == owner && !new.contains(key));
        let keys = Vec::from_iter(owned.map(|(key, _)| *key));

        let fee_recipient = self.state.fee_recipient(&owner);
        let with_stakes = |stakes: &[ValidatorStake]| {
            LidoAccount::new(lido, fee_recipient, keys.iter().copied().collect(), stakes)
        };
        if keys.is_empty() {
            return Some(with_stakes(&[]));
        }

        let from_chain = async {
            let (nodes, spec) = connect(beacon_nodes, self.network).await.ok()?;
            let mut stakes = nodes.stakes(&keys).await.ok()?;
            let mut account = with_stakes(&stakes);

            // If the queue can't be read, the validators in it remain unknown.
            let unknown = Vec::from_iter(account.unknown.iter().copied());
            if queue == DepositQueue::Search
                && !unknown.is_empty()
                && let Some(genesis) = spec.forks.forks().first()
                && let Ok(Some(pending)) = nodes.pending_deposits(&unknown).await
            {
                // A validator may have left the queue during the download.
                stakes.extend(nodes.stakes(&unknown).await.unwrap_or_default());
                account = with_stakes(&stakes);
                account.classify_queued(&pending.requested, genesis.version);
            }
            Some(account)
        };
        // If the beacon nodes fail, all validators count as unknown.
        Some(Box::pin(from_chain).await.unwrap_or_else(|| with_stakes(&[])))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use hearth_api::lido::LIDO;
    use hearth_obol::cluster::withdrawal_credentials;
    use hearth_types::{Gwei, Root};

    use super::*;
    use crate::commands::withdrawal::tests::queued_deposit;

    /// Validator of an account, as a beacon node shows it.
    #[derive(Clone, Copy, Debug)]
    pub(crate) enum Seen {
        OfLido,
        Own,
        OwnExited,
        Unknown,
    }

    pub(crate) fn account(pays_lido: bool, validators: &[Seen]) -> LidoAccount {
        let lido = LIDO[1];
        let own = ExecutionAddress::new([7; 20]);
        let keys = Vec::from_iter(
            (1..).map(|byte| ValidatorPubkey::new([byte; 48])).take(validators.len()),
        );
        let stake = |(pubkey, seen): (&ValidatorPubkey, &Seen)| {
            let address = match seen {
                Seen::OfLido => lido.vault.parse().unwrap(),
                Seen::Own | Seen::OwnExited => own,
                Seen::Unknown => return None,
            };
            Some(ValidatorStake {
                pubkey: *pubkey,
                withdrawal_credentials: Root::new(withdrawal_credentials(&address, false)),
                balance: Gwei::new(1),
                waiting: false,
                leaving: matches!(seen, Seen::OwnExited),
                eligible_from: None,
                active_from: None,
            })
        };
        let stakes = Vec::from_iter(keys.iter().zip(validators).filter_map(stake));
        let recipient = if pays_lido { lido.fee_recipient.parse().unwrap() } else { own };
        LidoAccount::new(lido, recipient, keys.into_iter().collect(), &stakes)
    }

    #[test]
    fn validators_of_lido_share_no_account_with_others() {
        use Seen::{OfLido, Own, OwnExited, Unknown};
        for (pays_lido, validators, takes_lidos, takes_others) in [
            (false, &[][..], true, true),
            (false, &[OwnExited], true, true),
            (false, &[Own], false, true),
            (false, &[Unknown], false, true),
            (false, &[OfLido], true, false),
            (true, &[], true, false),
            (true, &[OfLido, Unknown], true, false),
            (true, &[OfLido, Own], false, false),
        ] {
            let takes = [true, false].map(|are_lidos| {
                account(pays_lido, validators).mixing_conflict(are_lidos).is_none()
            });
            assert_eq!(takes, [takes_lidos, takes_others], "{pays_lido} {validators:?}");
        }
    }

    #[test]
    fn first_valid_deposit_classifies_a_queued_validator() {
        let [genesis, other_chain] = [1, 2].map(|byte| ForkVersion::new([byte; 4]));
        let vault = LIDO[1].vault.parse().unwrap();
        let own_address = ExecutionAddress::new([7; 20]);
        let lido = queued_deposit(vault, genesis);
        let own = queued_deposit(own_address, genesis);
        let invalid = queued_deposit(own_address, other_chain);

        // The counts are of Lido validators, other validators and unknown ones.
        for (name, queue, counts) in [
            ("no deposit", &[][..], [0, 0, 1]),
            ("only an invalid deposit", &[invalid], [0, 0, 1]),
            ("Lido's deposit comes first", &[invalid, lido, own], [1, 0, 0]),
            ("the owner's deposit comes first", &[own, lido], [0, 1, 0]),
        ] {
            let mut account = LidoAccount::new(LIDO[1], own_address, [lido.pubkey].into(), &[]);
            account.classify_queued(queue, genesis);
            let actual = [account.lido_validators.len(), account.others, account.unknown.len()];
            assert_eq!(actual, counts, "{name}");
        }
    }

    #[test]
    fn registration_is_refused_for_a_mix_and_for_a_funded_validator_whose_fees_miss_lido() {
        use Seen::Own;
        let rule = LIDO[1].fee_rule();
        let step = format!("{rule} {}", text!("lido.ssv.setRecipient"));
        for (pays_lido, registered, kinds, has_deposit, expected) in [
            (false, &[][..], &[false][..], false, Ok(None)),
            (true, &[], &[true], false, Ok(None)),
            (false, &[], &[true], false, Ok(Some(step))),
            (false, &[], &[true, false], false, Err(text!("lido.ssv.mixedFile"))),
            (false, &[Own], &[true], false, Err(text!("lido.ssv.hasOthers"))),
            (true, &[], &[false], false, Err(text!("lido.ssv.isLidos"))),
            (false, &[], &[true], true, Err(rule)),
            (true, &[Own], &[true], true, Ok(None)),
        ] {
            let kinds = kinds.iter().copied().collect();
            let found = account(pays_lido, registered).check_registration(&kinds, has_deposit);
            assert_eq!(found, expected, "{pays_lido} {registered:?} {kinds:?} {has_deposit}");
        }
    }
}
