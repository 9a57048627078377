//! Account of an owner's validators with the same operators.

use hearth_types::OwnerAddress;
use serde::{Deserialize, Serialize};

use crate::abi::{Encoded, Value};
use crate::operators::{OperatorId, OperatorSet};

/// Validators of one owner with the same operators. The contract calls them a cluster, and pays their operators
/// from one balance.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct SsvClusterId {
    /// Account that registered the validators.
    pub owner: OwnerAddress,
    /// Operators of all validators.
    pub operators: OperatorSet,
}

impl SsvClusterId {
    /// Cluster of an event. `None`: a validator cannot have these operators.
    pub(super) fn of_event(owner: OwnerAddress, operators: &[u64]) -> Option<Self> {
        let ids = operators.iter().map(|id| OperatorId::new(*id)).collect::<Option<_>>()?;
        Some(Self { owner, operators: OperatorSet::new(ids).ok()? })
    }

    /// Ids of the operators, to encode.
    pub(super) fn ids(&self) -> Value {
        Value::numbers(self.operators.ids().iter().map(|id| id.get()))
    }
}

/// State of a cluster after its latest event. The contract stores only its hash, so each call must repeat it
/// exactly.
///
/// Source: ssv-keyshares.md 5.1.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ClusterSnapshot {
    /// Number of validators.
    pub validators: u32,
    /// Network fees up to this event.
    pub network_fee_index: u64,
    /// Operator fees up to this event.
    pub index: u64,
    /// Whether the operators run the validators. They do not after a liquidation.
    pub is_active: bool,
    /// Balance at this event, in wei. Fees since then are not subtracted.
    pub balance: u128,
}

impl ClusterSnapshot {
    /// State before the first validator.
    pub const NEW: Self = Self { validators: 0, network_fee_index: 0, index: 0, is_active: true, balance: 0 };

    /// State whose first field is at this position.
    pub(super) fn decode(data: Encoded<'_>, at: usize) -> Option<Self> {
        Some(Self {
            validators: u32::try_from(data.number(at)?).ok()?,
            network_fee_index: data.number(at + 1)?,
            index: data.number(at + 2)?,
            is_active: data.flag(at + 3)?,
            balance: data.amount(at + 4)?,
        })
    }

    /// The fields, to encode.
    pub(super) fn values(&self) -> [Value; 5] {
        [
            Value::amount(self.validators.into()),
            Value::amount(self.network_fee_index.into()),
            Value::amount(self.index.into()),
            Value::flag(self.is_active),
            Value::amount(self.balance),
        ]
    }
}
