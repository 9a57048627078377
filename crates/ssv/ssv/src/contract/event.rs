//! Events of the contract, of its versions 1 and 2.
//!
//! Source: ssv-network.md 2.1, ssv-keyshares.md 5.4.

use std::sync::LazyLock;

use hearth_types::{ContractLog, ExecutionAddress, LogTopic, OwnerAddress};

use super::cluster::ClusterSnapshot;
use crate::abi::{self, Encoded, Word};
use crate::operators::OperatorId;

/// Event of a cluster, with the state after it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ClusterEvent {
    /// Owner of the cluster.
    pub owner: OwnerAddress,
    /// Numbers of its operators. They may be invalid.
    pub operators: Vec<u64>,
    /// State after the event.
    pub snapshot: ClusterSnapshot,
}

/// Event of the contract.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Event {
    /// An operator registered.
    OperatorAdded {
        /// Its number.
        operator: OperatorId,
        /// Its account.
        owner: ExecutionAddress,
        /// Text of its public key. It may be no key, and is empty if the bytes are no text.
        key: String,
        /// First fee for each block and validator: SSV tokens in version 1 of the contract, ether in version 2.
        fee: u128,
    },
    /// An operator left.
    OperatorRemoved(OperatorId),
    /// An owner registered a validator. The contract does not check the content.
    ValidatorAdded {
        /// Its cluster.
        cluster: ClusterEvent,
        /// Public key of the validator.
        validator: Vec<u8>,
        /// Owner signature and key shares.
        shares: Vec<u8>,
    },
    /// An owner removed a validator.
    ValidatorRemoved {
        /// Its cluster.
        cluster: ClusterEvent,
        /// Public key of the validator.
        validator: Vec<u8>,
    },
    /// An owner asked the operators to exit a validator.
    ValidatorExited {
        /// Owner of the validator.
        owner: OwnerAddress,
        /// Numbers of its operators.
        operators: Vec<u64>,
        /// Public key of the validator.
        validator: Vec<u8>,
    },
    /// The balance of a cluster changed, or it was liquidated, reactivated or migrated.
    ClusterChanged(ClusterEvent),
    /// An owner chose the fee recipient of all its validators.
    FeeRecipientChanged {
        /// The owner.
        owner: OwnerAddress,
        /// The fee recipient.
        recipient: ExecutionAddress,
    },
}

/// Subject of an event.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Subject {
    /// An operator.
    Operator,
    /// The registration or removal of a validator. The first indexed value is its owner.
    Registration,
    /// A cluster or its owner, which is the first indexed value.
    Cluster,
}

/// Values of an event.
#[derive(Clone, Copy)]
enum Layout {
    OperatorAdded,
    OperatorRemoved,
    ValidatorAdded,
    ValidatorRemoved,
    ValidatorExited,
    FeeRecipientChanged,
    /// The state of the cluster is at this position.
    ClusterChanged(usize),
}

pub(super) const OPERATOR_ADDED: &str = "OperatorAdded(uint64,address,bytes,uint256)";
pub(super) const VALIDATOR_ADDED: &str = "ValidatorAdded(address,uint64[],bytes,bytes,cluster)";
pub(super) const CLUSTER_LIQUIDATED: &str = "ClusterLiquidated(address,uint64[],cluster)";
pub(super) const CLUSTER_REACTIVATED: &str = "ClusterReactivated(address,uint64[],cluster)";
pub(super) const VALIDATOR_REMOVED: &str = "ValidatorRemoved(address,uint64[],bytes,cluster)";
const EVENTS: [(&str, Layout); 12] = [
    (OPERATOR_ADDED, Layout::OperatorAdded),
    ("OperatorRemoved(uint64)", Layout::OperatorRemoved),
    (VALIDATOR_ADDED, Layout::ValidatorAdded),
    (VALIDATOR_REMOVED, Layout::ValidatorRemoved),
    ("ValidatorExited(address,uint64[],bytes)", Layout::ValidatorExited),
    ("FeeRecipientAddressUpdated(address,address)", Layout::FeeRecipientChanged),
    (CLUSTER_LIQUIDATED, Layout::ClusterChanged(1)),
    (CLUSTER_REACTIVATED, Layout::ClusterChanged(1)),
    ("ClusterDeposited(address,uint64[],uint256,cluster)", Layout::ClusterChanged(2)),
    ("ClusterWithdrawn(address,uint64[],uint256,cluster)", Layout::ClusterChanged(2)),
    ("ClusterBalanceUpdated(address,uint64[],uint64,uint32,cluster)", Layout::ClusterChanged(2)),
    ("ClusterMigratedToETH(address,uint64[],uint256,uint256,uint32,cluster)", Layout::ClusterChanged(4)),
];

static TOPICS: LazyLock<[(LogTopic, Layout); 12]> =
    LazyLock::new(|| EVENTS.map(|(signature, layout)| (LogTopic::new(abi::hash(signature)), layout)));

impl Layout {
    const fn subject(self) -> Subject {
        match self {
            Self::OperatorAdded | Self::OperatorRemoved => Subject::Operator,
            Self::ValidatorAdded | Self::ValidatorRemoved => Subject::Registration,
            Self::ValidatorExited | Self::FeeRecipientChanged | Self::ClusterChanged(_) => Subject::Cluster,
        }
    }
}

impl Event {
    /// Topics of all events that [`Event::decode`] knows.
    pub fn topics() -> Vec<LogTopic> {
        TOPICS.iter().map(|(topic, _)| *topic).collect()
    }

    /// Topics of the events about these subjects.
    pub(super) fn topics_about(subjects: &[Subject]) -> Vec<LogTopic> {
        let wanted = TOPICS.iter().filter(|(_, layout)| subjects.contains(&layout.subject()));
        wanted.map(|(topic, _)| *topic).collect()
    }

    /// Decodes a log. `None`: it is another event, or damaged.
    pub fn decode(log: &ContractLog) -> Option<Self> {
        let (name, indexed) = log.topics.split_first()?;
        let (_, layout) = TOPICS.iter().find(|(topic, _)| topic == name)?;
        let first = indexed.first()?.as_bytes();
        let data = Encoded(&log.data);
        Some(match layout {
            Layout::OperatorAdded => Self::OperatorAdded {
                operator: OperatorId::new(abi::number(first)?)?,
                owner: abi::address(indexed.get(1)?.as_bytes())?,
                // The contract accepts any bytes, and counts the operator.
                key: Encoded(data.bytes(0)?).text(0).unwrap_or_default().to_owned(),
                fee: data.amount(1)?,
            },
            Layout::OperatorRemoved => Self::OperatorRemoved(OperatorId::new(abi::number(first)?)?),
            Layout::ValidatorAdded => Self::ValidatorAdded {
                cluster: ClusterEvent::decode(first, data, 3)?,
                validator: data.bytes(1)?.to_vec(),
                shares: data.bytes(2)?.to_vec(),
            },
            Layout::ValidatorRemoved => Self::ValidatorRemoved {
                cluster: ClusterEvent::decode(first, data, 2)?,
                validator: data.bytes(1)?.to_vec(),
            },
            Layout::ValidatorExited => Self::ValidatorExited {
                owner: owner(first)?,
                operators: data.numbers(0)?,
                validator: data.bytes(1)?.to_vec(),
            },
            Layout::FeeRecipientChanged => {
                Self::FeeRecipientChanged { owner: owner(first)?, recipient: abi::address(data.word(0)?)? }
            }
            Layout::ClusterChanged(at) => Self::ClusterChanged(ClusterEvent::decode(first, data, *at)?),
        })
    }
}

impl ClusterEvent {
    fn decode(first: &Word, data: Encoded<'_>, snapshot_at: usize) -> Option<Self> {
        Some(Self {
            owner: owner(first)?,
            operators: data.numbers(0)?,
            snapshot: ClusterSnapshot::decode(data, snapshot_at)?,
        })
    }
}

fn owner(word: &Word) -> Option<OwnerAddress> {
    OwnerAddress::new(abi::address(word)?)
}
