//! Decides which existing validators can have their keys split into key shares for a new cluster.
//! A cluster has a single withdrawal address, so they must all have the same one.

use hearth_api::split::{OpenKeystoresReply, SplitValidator};
use hearth_beacon::{ChainValidator, is_finalizing};
use hearth_text::text;
use hearth_types::ValidatorPubkey;
use hearth_types::typed::checksum_address;

use crate::check::OwnValidator;
use crate::controller::Controller;
use crate::refusal::Refusal;
use crate::rules::Rule;
use crate::state::ChainState;

/// Sorts `keys` into the validators that can be split, and a reason for each one that can't. The
/// first validator that can be split decides the withdrawal address.
pub(crate) fn partition_splittable(
    keys: &[ValidatorPubkey],
    state: Result<&ChainState, &Refusal>,
    own: &[OwnValidator],
) -> OpenKeystoresReply {
    let mut accepted = Vec::<&ChainValidator>::new();
    let mut left_out = Vec::new();
    for key in keys {
        match check_splittable(*key, state, own, accepted.first().copied()) {
            Ok(validator) => accepted.push(validator),
            Err(reason) => {
                let index = state
                    .ok()
                    .and_then(|state| state.validator(*key))
                    .map(|validator| validator.index.to_string());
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
        needs_fee_recipient: false,
    }
}

/// Warns if validators with this kind of withdrawal address may belong to a staking pool. A pool
/// has its own rule for the fee recipient, and its software manages the keys.
pub(crate) fn pool_warning(controller: &Controller) -> Option<String> {
    let reason = match controller {
        Controller::Contract | Controller::ManagerElsewhere | Controller::LidoElsewhere => {
            text!("split.pool.contract")
        }
        Controller::Unknown(_) => text!("split.pool.unchecked"),
        // Hearth knows Lido's fee recipient.
        Controller::Lido
        | Controller::Account
        | Controller::Delegated(_)
        | Controller::Safe { .. }
        | Controller::Manager(_)
        | Controller::Split(_) => return None,
    };
    Some(text!("split.pool.risks", reason))
}

/// `first_accepted` is the first validator that was accepted, whose withdrawal address the others
/// must have.
fn check_splittable<'a>(
    key: ValidatorPubkey,
    state: Result<&'a ChainState, &Refusal>,
    own: &[OwnValidator],
    first_accepted: Option<&ChainValidator>,
) -> Result<&'a ChainValidator, Refusal> {
    let state = state.map_err(Clone::clone)?;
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

/// Refuses a split if any beacon node shows that the chain isn't finalizing. The validator's old
/// client may then have attested to another branch, and the cluster couldn't attest until the chain
/// justifies a new checkpoint.
pub(crate) fn require_finalizing_chain(
    states: &[Result<ChainState, Refusal>],
) -> Result<(), Refusal> {
    let finalizes =
        |state: &ChainState| is_finalizing(state.spec.epoch_of(state.finalized), state.epoch());
    if states.iter().flatten().all(finalizes) { Ok(()) } else { Err(Refusal::SplitWithoutFinality) }
}

#[cfg(test)]
mod tests {
    use hearth_types::ExecutionAddress;

    use super::*;
    use crate::testing::*;

    // Shows: split-bound
    #[test]
    fn split_is_refused_if_one_beacon_node_shows_that_the_chain_does_not_finalize() {
        let finalized = |epochs_ago| {
            let state = chain();
            Ok(ChainState {
                finalized: state.spec.first_slot(NOW.saturating_sub(epochs_ago)),
                ..state
            })
        };
        for (name, states, is_refused) in [
            ("it finalizes", [finalized(2), finalized(4)], false),
            ("one does not respond", [Err(Refusal::NoBeaconNode), finalized(2)], false),
            ("one follows a branch without finality", [finalized(2), finalized(5)], true),
        ] {
            assert_eq!(require_finalizing_chain(&states).is_err(), is_refused, "{name}");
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
            let reply =
                partition_splittable(&[key(PLAIN), key(TARGET), key(SOURCE)], Ok(&state), own);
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
        let unread =
            partition_splittable(&[key(PLAIN)], Err(&Refusal::Quoted("Offline.".to_owned())), &[]);
        assert!(
            unread.validators.is_empty() && unread.left_out[0].ends_with("Offline."),
            "{unread:?}"
        );
    }
}
