//! Gives a transaction the form that its sender needs.
//!
//! Invariant: the answers of an execution client change neither the contract nor the request. They neither refuse a
//! forced exit nor change its hash.

use hearth_api::stake::WITHDRAWAL_CONTRACT;
use hearth_api::wallet::{MIN_REQUEST_WEI, Transaction};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, Root};
use sha2::{Digest, Sha256};

use super::Controller;
use super::manager::{CONSOLIDATION, WITHDRAWAL};
use super::reader::{address_word, number_word, selector};
use super::words::role_names;
use crate::check::Refusal;
use crate::explain::Explanation;
use crate::transaction::{Action, Call, Checked};

/// Way in which the sender sends a transaction.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Form {
    Direct,
    Safe,
    /// Another account calls this Validator Manager, which sends the request.
    Manager(ExecutionAddress),
}

impl Form {
    /// Chooses the form, and adds it to the explanation.
    ///
    /// Errors: the withdrawal address cannot send the request.
    pub(crate) fn choose(
        sender: &Controller,
        checked: &Checked,
        Explanation { effects, warnings, .. }: &mut Explanation,
    ) -> Result<Self, Refusal> {
        match (sender, checked.sender) {
            (Controller::Safe { .. }, _) => {
                effects.push(text!("controller.request.safe"));
                return Ok(Self::Safe);
            }
            _ if checked.action.deposited().is_some() => {}
            (Controller::Manager(_), Some(manager)) => {
                let address = checksum_address(&manager);
                let role = if checked.call.to == WITHDRAWAL_CONTRACT { WITHDRAWAL } else { CONSOLIDATION };
                effects.retain(|effect| *effect != text!("stake.effect.sender", address));
                effects.push(text!("controller.request.manager", address, role = role_names(role)));
                return Ok(Self::Manager(manager));
            }
            (Controller::Lido, _) => return Err(text!("controller.request.lido")),
            (Controller::Split(owner), _) => {
                let reason = match owner {
                    Some(_) => text!("controller.request.ownedSplit"),
                    None => text!("controller.request.fixedSplit"),
                };
                if checked.action != Action::ForceExit {
                    return Err(reason);
                }
                warnings.push(reason);
            }
            (Controller::Contract, _) => warnings.push(text!("controller.request.contract")),
            _ => {}
        }
        Ok(Self::Direct)
    }

    /// Changes with the transaction and its form, but not with the fee.
    pub(crate) fn hash(self, checked: &Checked) -> Root {
        match self {
            Self::Direct => checked.hash(),
            // A Safe sends the same contract and data.
            Self::Safe if checked.action == Action::ForceExit => checked.hash(),
            _ => Root::new(Sha256::digest(format!("{self:?} {}", checked.hash())).into()),
        }
    }

    /// `request_wei`: value of a request, if its fee is known.
    pub(crate) fn transaction(
        self,
        checked: &Checked,
        title: String,
        request_wei: Option<u128>,
    ) -> Transaction {
        // A wallet cannot read the fee from a manager, nor change the limit in the data.
        let wei = request_wei.unwrap_or(MIN_REQUEST_WEI);
        if let Self::Manager(manager) = self
            && let Some(call) = through(manager, &checked.call, wei)
        {
            return Checked { sender: None, call, ..checked.clone() }.transaction(title, Some(wei));
        }
        Transaction { from_safe: self == Self::Safe, ..checked.transaction(title, request_wei) }
    }
}

/// Call that makes a manager send this request. It keeps the unused part of the value. `None`: it is no request.
///
/// Source: obol-splits at fd5ff50, `IObolValidatorManager.sol`.
fn through(manager: ExecutionAddress, request: &Call, wei: u128) -> Option<Call> {
    let [key, last] = request.parts.as_slice() else { return None };
    // Zeros that fill the word of a key or of an amount, around some whole words.
    let layout = |before: usize, numbers: &[u128], after: usize| {
        let words = Vec::from_iter(numbers.iter().copied().flat_map(number_word));
        ([vec![0; before], words, vec![0; after]].concat(), text!("stake.part.layout"))
    };
    let fee = (number_word(wei).to_vec(), text!("controller.part.fee", wei));
    let refund = (address_word(manager).to_vec(), text!("controller.part.refund"));
    let parts = if request.to == WITHDRAWAL_CONTRACT {
        vec![
            (selector("withdraw(bytes[],uint64[],uint256,address)"), text!("controller.part.withdraw")),
            layout(0, &[128, 288], 0),
            fee,
            refund,
            layout(0, &[1, 32, 48], 0),
            key.clone(),
            layout(16, &[1], 24),
            last.clone(),
        ]
    } else {
        vec![
            (selector("consolidate((bytes[],bytes)[],uint256,address)"), text!("controller.part.consolidate")),
            layout(0, &[96], 0),
            fee,
            refund,
            layout(0, &[1, 32, 64, 224, 1, 32, 48], 0),
            key.clone(),
            layout(16, &[48], 0),
            last.clone(),
            layout(16, &[], 0),
        ]
    };
    Some(Call { to: manager, parts })
}
