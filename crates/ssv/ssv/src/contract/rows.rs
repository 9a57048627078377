//! State of the network as an operator needs it, and its rows in a database.

use hearth_types::{BlockRef, ValidatorPubkey};

use super::scope::Scope;
use super::state::NetworkState;
use super::tables::{Change, Count, RegisteredShares, Registration, Tables};
use crate::operator_key::OperatorPublicKey;
use crate::operators::OperatorId;
use crate::shares_data::SharesData;

/// Entry of the state.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Row {
    /// Its name. A later row with the same name replaces it.
    pub key: String,
    /// Its content. `None`: it is removed.
    pub value: Option<String>,
    /// Whether it binds a key share. Earlier versions cannot read such a row.
    pub is_binding: bool,
    /// Validators that it removes, and those of this operator that it liquidates. A later row may bring them back.
    pub interrupted: Vec<ValidatorPubkey>,
}

impl NetworkState {
    /// State before the first event, for the operator with this key.
    pub fn of_operator(key: &OperatorPublicKey) -> Self {
        Self::with_scope(Scope::Operator(key.to_string()))
    }

    /// State of that operator after a block, from the values of its rows. `None`: one of them is damaged.
    ///
    /// `has_bindings`: whether the rows have the bindings of all events up to that block.
    pub fn from_rows(
        key: &OperatorPublicKey,
        position: BlockRef,
        values: impl Iterator<Item = Option<String>>,
        has_bindings: bool,
    ) -> Option<Self> {
        let mut tables = Tables { lacks_bindings: !has_bindings, ..Tables::default() };
        for value in values {
            tables.change(serde_json::from_str(&value?).ok()?);
        }
        // Earlier versions did not check the key shares.
        for (validator, payload) in &tables.payloads {
            if !tables.shares.contains_key(validator) {
                let operators = &tables.validators.get(validator)?.cluster.operators;
                let shares = RegisteredShares::of(validator, operators, &hex::decode(payload).ok()?);
                tables.shares.insert(*validator, shares);
            }
        }
        Some(Self::restored(position, tables, Scope::Operator(key.to_string())))
    }

    /// Takes the rows that have changed since the last call, in order. Only the state of an operator has rows.
    pub fn take_rows(&mut self) -> Vec<Row> {
        let changes = std::mem::take(&mut self.unsaved);
        let row = |change: Change| {
            let removal = removal(&change);
            let value = if removal == change { None } else { Some(serde_json::to_string(&change).ok()?) };
            let is_binding = matches!(change, Change::Binding(..));
            Some(Row {
                key: serde_json::to_string(&removal).ok()?,
                value,
                is_binding,
                interrupted: self.interrupted_by(&change),
            })
        };
        changes.into_iter().filter_map(row).collect()
    }

    fn interrupted_by(&self, change: &Change) -> Vec<ValidatorPubkey> {
        match change {
            Change::Payload(validator, None) => vec![*validator],
            Change::Cluster(id, Some(snapshot)) if !snapshot.is_active => {
                let own = self.tables.payloads.keys().copied();
                own.filter(|validator| self.registration(validator).is_some_and(|known| known.cluster == *id))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Number of the operator whose state this is. `None`: it is not registered.
    pub fn own_operator(&self) -> Option<OperatorId> {
        self.tables.operators.keys().copied().find(|operator| self.is_own(*operator))
    }

    /// Accepted registrations that name this operator, with their key shares. [`Self::own_shares`] has those that
    /// may sign.
    pub fn own_registrations(&self) -> impl Iterator<Item = (&ValidatorPubkey, &Registration, SharesData)> {
        self.tables.payloads.iter().filter_map(|(validator, payload)| {
            let registration = self.registration(validator)?;
            let operators = registration.cluster.operators.ids().len();
            Some((validator, registration, SharesData::parse(&hex::decode(payload).ok()?, operators).ok()?))
        })
    }

    pub(super) fn is_own(&self, operator: OperatorId) -> bool {
        let Scope::Operator(own) = &self.scope else { return false };
        self.tables.operators.get(&operator).is_some_and(|known| known.key == *own)
    }
}

/// The change that removes the same entry.
fn removal(change: &Change) -> Change {
    match change {
        Change::Operator(key, _) => Change::Operator(*key, None),
        Change::Owner(key, _) => Change::Owner(*key, None),
        Change::Cluster(key, _) => Change::Cluster(key.clone(), None),
        Change::Validator(key, _) => Change::Validator(*key, None),
        Change::Shares(key, _) => Change::Shares(*key, None),
        Change::Payload(key, _) => Change::Payload(*key, None),
        Change::Binding(key, _) => Change::Binding(*key, None),
        Change::Published(key, _) => Change::Published(*key, None),
        Change::Ignored(key, _) => Change::Ignored(*key, None),
        Change::Removed(key, _) => Change::Removed(*key, None),
        Change::OperatorCount(_) => Change::OperatorCount(Count::default()),
        Change::ClusterCount(key, _) => Change::ClusterCount(key.clone(), None),
    }
}
