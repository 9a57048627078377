//! The rules of a shared stake, and a node's reader, against the published bytecode of Safe on
//! Anvil.
//!
//! The same cases run on the rehearsal's model of a Safe, so that both behave alike. Anvil has no
//! code at the addresses for deposits and exits. The model checks those calls, and `amsterdam` and
//! `realchain` send them to the real contracts.

mod amsterdam;
mod anvil;
mod cases;
mod chain;
mod changed_safe;
mod exits;
mod geth;
mod members;
mod model;
mod other_tools;
mod overpayments;
pub(crate) mod packages;
mod published;
mod unavailable_clients;

use anvil::Anvil;
use members::Members;
use model::Model;

#[test]
fn money_follows_the_rules_with_the_bytecode_of_safe() {
    let Some(anvil) = Anvil::start() else { return };
    anvil.undoing(|| published::hashes_and_addresses_are_those_of_the_contracts(&anvil));
    anvil.undoing(|| published::earlier_safe_keeps_working_after_a_migration_to_safe_l2(&anvil));
    anvil.undoing(|| published::wallet_signs_the_same_hash_from_typed_data(&anvil));
    published::each_change_of_the_safe_is_found(&anvil);
    for case in cases::ALL {
        anvil.undoing(|| case(&mut Members::on(&anvil)));
    }
}

#[test]
fn model_of_the_rehearsal_behaves_alike() {
    for case in cases::ALL {
        case(&mut Members::on(&Model::start()));
    }
}
