//! Owner, roles and recipients of an Obol Validator Manager.
//!
//! Source: obol-splits at fd5ff50, `ObolValidatorManager.sol` and `ObolValidatorManagerFactory.sol`; Solady,
//! `OwnableRoles.sol`.

use std::collections::BTreeSet;
use std::time::Duration;

use hearth_beacon::LogFilter;
use hearth_crypto::k1::keccak256;
use hearth_types::{ContractLog, ExecutionAddress};
use tokio::time::timeout;

use super::reader::{Code, Reader, owner, view};
use crate::abi;

pub(super) const WITHDRAWAL: u8 = 0x01;
pub(super) const CONSOLIDATION: u8 = 0x02;
pub(super) const BENEFICIARY: u8 = 0x04;
pub(super) const RECOVERY: u8 = 0x08;
pub(super) const REWARD: u8 = 0x10;
pub(super) const DEPOSIT: u8 = 0x20;
/// Roles that can take the stake. The reward recipient gets all that the manager has not counted as a deposit, and
/// every payout below its threshold.
pub(super) const TAKING: u8 = CONSOLIDATION | BENEFICIARY | REWARD;
const ALL_ROLES: u8 = TAKING | WITHDRAWAL | RECOVERY | DEPOSIT;

/// Time for the search of the roles.
const SEARCH: Duration = Duration::from_secs(10);
/// Blocks in one request for events. The next size follows once a client has refused one.
const SPANS: [u64; 3] = [100_000, 5_000, 1_000];
/// Accounts whose roles are read. With more, the roles are unknown.
const MAX_HOLDERS: usize = 100;

/// State of a manager.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Manager {
    Unread,
    /// The factory has not reached this address.
    Missing,
    Read {
        owner: Option<ExecutionAddress>,
        beneficiary: ExecutionAddress,
        rewards: ExecutionAddress,
        /// `None`: the history of the roles is incomplete.
        roles: Option<Vec<(ExecutionAddress, u8)>>,
    },
}

/// Whether the address is that of one of the factory's first 65,535 managers. No one has a key for these addresses,
/// and no other contract can get one.
pub(super) async fn is_created(factory: ExecutionAddress, address: ExecutionAddress) -> bool {
    let search = move || (1..=u16::MAX).any(|nonce| created(factory, nonce) == address);
    tokio::task::spawn_blocking(search).await.unwrap_or(false)
}

/// Address of a contract that another one creates: the end of the hash of the RLP list of creator and nonce.
pub(super) fn created(creator: ExecutionAddress, nonce: u16) -> ExecutionAddress {
    let hash = |list: u8, nonce: &[u8]| keccak256(&[&[list, 0x94][..], creator.as_bytes(), nonce].concat());
    let [_, _, _, _, _, _, _, _, _, _, _, _, address @ ..] = match nonce.to_be_bytes() {
        [0, low @ ..0x80] => hash(0xd6, &[low]),
        [0, low] => hash(0xd7, &[0x81, low]),
        [high, low] => hash(0xd8, &[0x82, high, low]),
    };
    ExecutionAddress::new(address)
}

impl Manager {
    pub(super) async fn read(
        factory: ExecutionAddress,
        address: ExecutionAddress,
        reader: &impl Reader,
    ) -> Self {
        let read = async {
            if reader.code(address).await? == Code::Empty {
                return Some(Self::Missing);
            }
            Some(Self::Read {
                owner: owner(reader, address).await?,
                beneficiary: abi::from_address(view(reader, address, abi::principalRecipientCall {}).await?),
                rewards: abi::from_address(view(reader, address, abi::rewardRecipientCall {}).await?),
                roles: timeout(SEARCH, roles(factory, address, reader)).await.ok().flatten(),
            })
        };
        read.await.unwrap_or(Self::Unread)
    }
}

async fn roles(
    factory: ExecutionAddress,
    manager: ExecutionAddress,
    reader: &impl Reader,
) -> Option<Vec<(ExecutionAddress, u8)>> {
    let mut all = Vec::new();
    for holder in holders(factory, manager, reader).await? {
        let roles = view(reader, manager, abi::rolesOfCall { user: abi::to_address(&holder) })
            .await?
            .wrapping_to::<u8>();
        all.extend((roles & ALL_ROLES != 0).then_some((holder, roles & ALL_ROLES)));
    }
    Some(all)
}

/// Accounts that have ever had a role. A client without old events returns none and no error. So the history is
/// complete only once the search has reached the factory's event about this manager.
async fn holders(
    factory: ExecutionAddress,
    manager: ExecutionAddress,
    reader: &impl Reader,
) -> Option<BTreeSet<ExecutionAddress>> {
    let created = abi::event_topic::<abi::CreateObolValidatorManager>();
    let creation = [created, abi::topic(&manager)];
    let is_creation = |log: &ContractLog| log.contract == factory && log.topics.starts_with(&creation);
    let mut holders = BTreeSet::new();
    let mut to = reader.head();
    for span in SPANS {
        loop {
            let from = to.saturating_sub(span - 1);
            let events = |contract, event, first_values| {
                reader.logs(LogFilter { contract, topics: vec![event], first_values, from, to })
            };
            let (Some(updates), Some(creations)) = tokio::join!(
                events(manager, abi::event_topic::<abi::RolesUpdated>(), Vec::new()),
                events(factory, created, vec![abi::topic(&manager)]),
            ) else {
                break;
            };
            for update in &updates {
                holders.insert(abi::address_in(update.topics.get(1)?.as_bytes())?);
            }
            if holders.len() > MAX_HOLDERS {
                return None;
            }
            if creations.iter().any(is_creation) {
                return Some(holders);
            }
            to = from.checked_sub(1)?;
        }
    }
    None
}
