//! Decides which existing validators can have their keys split into key shares for a new cluster.
//! A cluster has a single withdrawal address, so they must all have the same one.

use hearth_api::split::{OpenKeystoresReply, SplitValidator};
use hearth_beacon::ChainValidator;
use hearth_text::text;
use hearth_types::typed::{checksum_address, without_prefix};
use hearth_types::{Network, Root, ValidatorPubkey};

use crate::check::OwnValidator;
use crate::controller::Controller;
use crate::refusal::{Refusal, require};
use crate::rules::Rule;
use crate::state::ChainState;

/// The plan of a cluster that takes over existing validators.
pub(crate) struct SplitPlan<'a> {
    pub(crate) keys: &'a [ValidatorPubkey],
    pub(crate) network: &'a Network,
    /// The withdrawal address, as the organizer entered it.
    pub(crate) address: &'a str,
}

impl SplitPlan<'_> {
    /// Checks the plan against one beacon node's state, and returns the chain's genesis validators
    /// root.
    pub(crate) fn check(&self, state: &ChainState, own: &[OwnValidator]) -> Result<Root, Refusal> {
        let genesis = state.spec.forks.forks().first().map(|fork| fork.version);
        require(genesis == Some(self.network.fork_version), Refusal::SplitHasOtherPlan)?;

        // Before Gloas, the leader uploads each whole block, which is too slow on a home connection.
        let is_too_early = self.network.name == "mainnet" && !state.spec.is_gloas(state.now);
        require(!is_too_early, Refusal::SplitBeforeGloas)?;

        // Without finality, the old client may have attested to another branch, and the cluster
        // couldn't attest until the chain justifies a new checkpoint.
        require(state.is_finalizing(), Refusal::SplitWithoutFinality)?;

        let found = partition_splittable(self.keys, state, own);
        if !found.left_out.is_empty() {
            return Err(Refusal::SplitLeavesOut { reasons: found.left_out.join(" ") });
        }

        // Strip a network prefix, as in `eth:0x…`. Another network's prefix stays, so that the
        // comparison fails.
        let planned = without_prefix(self.address, self.network.chain_id).unwrap_or(self.address);
        let is_planned =
            found.withdrawal_address.is_some_and(|it| it.eq_ignore_ascii_case(planned.trim()));
        require(is_planned, Refusal::SplitHasOtherPlan)?;
        Ok(state.spec.genesis_validators_root)
    }
}

/// Sorts `keys` into the validators that can be split, and a reason for each one that can't. The
/// first validator that can be split decides the withdrawal address.
pub(crate) fn partition_splittable(
    keys: &[ValidatorPubkey],
    state: &ChainState,
    own: &[OwnValidator],
) -> OpenKeystoresReply {
    let mut accepted = Vec::<&ChainValidator>::new();
    let mut left_out = Vec::new();
    for key in keys {
        match check_splittable(*key, state, own, accepted.first().copied()) {
            Ok(validator) => accepted.push(validator),
            Err(reason) => {
                let index = state.validator(*key).map(|validator| validator.index.to_string());
                left_out.push(text!(
                    "split.leftOut",
                    validator = index.unwrap_or_else(|| key.abbreviated()),
                    reason
                ));
            }
        }
    }

    OpenKeystoresReply {
        validators: accepted
            .iter()
            .map(|validator| SplitValidator { pubkey: validator.pubkey, index: validator.index })
            .collect(),
        withdrawal_address: accepted
            .first()
            .and_then(|validator| validator.address())
            .as_ref()
            .map(checksum_address),
        compounding: accepted.iter().all(|validator| validator.compounds()),
        left_out,
        warning: None,
    }
}

/// Warns if validators with this kind of withdrawal address may belong to a staking pool. A pool
/// has its own rule for the fee recipient, and its software manages the keys.
pub(crate) fn pool_warning(controller: &Controller) -> Result<Option<String>, Refusal> {
    match controller {
        Controller::Unknown(_) => Err(Refusal::SplitWithoutExecutionClient),
        Controller::Contract | Controller::ManagerElsewhere | Controller::LidoElsewhere => {
            Ok(Some(text!("split.pool.risks", reason = text!("split.pool.contract"))))
        }
        // Hearth knows Lido's fee recipient.
        Controller::Lido
        | Controller::Account
        | Controller::Delegated(_)
        | Controller::Safe { .. }
        | Controller::Manager(_)
        | Controller::Split(_) => Ok(None),
    }
}

/// `first_accepted` is the first validator that was accepted, whose withdrawal address the others
/// must have.
fn check_splittable<'a>(
    key: ValidatorPubkey,
    state: &'a ChainState,
    own: &[OwnValidator],
    first_accepted: Option<&ChainValidator>,
) -> Result<&'a ChainValidator, Refusal> {
    let validator =
        state.validator(key).ok_or_else(|| Refusal::by_rule(Rule::UnknownKey, state))?;
    let address = validator.address().ok_or_else(|| Refusal::by_rule(Rule::NoAddress, state))?;

    if validator.is_leaving() {
        return Err(Refusal::by_rule(Rule::Exiting, state));
    }
    // An inactive validator doesn't attest, so its silence wouldn't prove that the old client has
    // stopped. It may also lack a deposit.
    if validator.activation_epoch > state.epoch() {
        return Err(Refusal::by_rule(Rule::NotActive, state));
    }
    if own.iter().any(|own| own.pubkey == key) {
        return Err(Refusal::AlreadyInCluster);
    }
    if first_accepted.is_some_and(|first| first.address() != Some(address)) {
        return Err(Refusal::SplitHasOtherAddress { address });
    }
    Ok(validator)
}

#[cfg(test)]
mod tests {
    use hearth_types::{ChainSpec, Epoch, ExecutionAddress, ForkName, ForkSchedule, ScheduledFork};

    use super::*;
    use crate::deposit::agreed_deposit;
    use crate::deposit::tests::network;
    use crate::refusal::Objection;
    use crate::testing::*;

    // Shows: split-bound
    #[test]
    fn split_is_refused_unless_every_beacon_node_shows_that_the_chain_finalizes() {
        let hoodi = network("hoodi");
        let finalized = |epochs_ago| {
            let state = chain_of(&hoodi, Epoch::FAR_FUTURE);
            Ok(ChainState {
                finalized: state.spec.first_slot(NOW.saturating_sub(epochs_ago)),
                ..state
            })
        };
        let silent = || Refusal::Quoted("Offline.".to_owned());
        for (states, expected) in [
            ([finalized(2), finalized(4)], Ok(Root::new([1; 32]))),
            ([finalized(2), finalized(5)], Err(Objection::Refuse(Refusal::SplitWithoutFinality))),
            ([Err(silent()), finalized(2)], Err(Objection::Unknown(silent()))),
            ([Err(silent()), Err(silent())], Err(Objection::Unknown(silent()))),
        ] {
            assert_eq!(agreed_deposit(&states, |state| check(&hoodi, state)), expected);
        }
    }

    #[test]
    fn key_is_split_on_mainnet_only_from_gloas_on() {
        for (planned, on_chain, gloas, refusal) in [
            ("mainnet", "mainnet", Epoch::FAR_FUTURE, Some(Refusal::SplitBeforeGloas)),
            ("mainnet", "mainnet", NOW.next(), Some(Refusal::SplitBeforeGloas)),
            ("mainnet", "mainnet", NOW, None),
            ("hoodi", "hoodi", NOW.next(), None),
            ("hoodi", "mainnet", NOW.next(), Some(Refusal::SplitHasOtherPlan)),
        ] {
            let state = chain_of(&network(on_chain), gloas);
            assert_eq!(check(&network(planned), &state).err(), refusal, "{planned} {gloas:?}");
        }
    }

    #[test]
    fn each_validator_that_cannot_be_split_is_named_with_its_reason() {
        let own = [OwnValidator {
            pubkey: key(TARGET),
            index: None,
            withdrawal_address: Some(OWNER),
            performs_duties: true,
        }];
        let cases: [(Change, &[OwnValidator], &str); 6] = [
            (|it| it.validators.truncate(2), &[], "isn't on the beacon chain"),
            (
                |it| it.validators[2].withdrawal_credentials = credentials(0, OWNER),
                &[],
                "withdrawal address",
            ),
            (|it| it.validators[2].exit_epoch = NOW, &[], "is exiting"),
            (|it| it.validators[2].activation_epoch = NOW.next(), &[], "isn't active"),
            (
                |it| {
                    it.validators[2].withdrawal_credentials =
                        credentials(1, ExecutionAddress::new([1; 20]))
                },
                &[],
                "0x0101",
            ),
            (|_| {}, &own, "this node's clusters"),
        ];
        for (change, own, reason) in cases {
            let mut state = chain();
            change(&mut state);
            let reply = partition_splittable(&[key(PLAIN), key(TARGET), key(SOURCE)], &state, own);
            assert_eq!(
                Vec::from_iter(reply.validators.iter().map(|it| it.pubkey)),
                [key(PLAIN), key(SOURCE)]
            );
            assert_eq!(
                (reply.withdrawal_address, reply.compounding),
                (Some(checksum_address(&OWNER)), false)
            );
            assert!(
                reply.left_out.len() == 1 && reply.left_out[0].contains(reason),
                "{:?}",
                reply.left_out
            );
        }
    }

    fn check(network: &Network, state: &ChainState) -> Result<Root, Refusal> {
        let address = &checksum_address(&OWNER);
        SplitPlan { keys: &[key(PLAIN)], network, address }.check(state, &[])
    }

    /// The usual chain on `network`, with Gloas from this epoch on.
    fn chain_of(network: &Network, gloas: Epoch) -> ChainState {
        let fork = |name, epoch| ScheduledFork { name, epoch, version: network.fork_version };
        let forks = vec![fork(ForkName::Phase0, Epoch::new(0)), fork(ForkName::Gloas, gloas)];
        let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
        let state = chain();
        let spec = ChainSpec::new(state.spec.genesis_time, Root::new([1; 32]), 12_000, 32, forks);
        ChainState { spec: spec.unwrap(), ..state }
    }
}
