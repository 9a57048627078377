//! The plan of a shared stake: each member's wallet and part of the 32 ETH, and how many members
//! must sign. The address of the members' Safe is derived from the whole plan, so anyone who knows
//! the address can check that a plan is authentic.
//!
//! A member's *position* is their index in the plan. Their *reserve* is a second Safe, owned by the
//! shared one, that holds their money when it shouldn't go to their wallet.

use std::fmt;
use std::str::FromStr;

use hearth_text::text;
use hearth_types::typed::{AddressError, PayeeAddress, checksum_address};
use hearth_types::{ExecutionAddress, Gwei, MemberIndex, Network, Wei};

use crate::amount::{STAKE, portion};
use crate::codec::{self, Codec, codec_of_fields, serde_as_text};
use crate::contracts::{SENTINEL, SafeSetup, Singleton, keccak};

pub const MAX_MEMBERS: usize = 16;
/// Chains that hold real money but have no Ethereum validators, and must not be mistaken for
/// private networks: OP, BNB, Unichain, Polygon, zkSync, Base, Arbitrum, Avalanche, Linea, Blast
/// and Scroll. Source: ethereum-lists/chains.
pub const FOREIGN_CHAINS: [u64; 11] =
    [10, 56, 130, 137, 324, 8_453, 42_161, 43_114, 59_144, 81_457, 534_352];
/// The prefix that identifies a plan in pasted text.
const MARK: &str = "hearth-plan:";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Member {
    pub wallet: ExecutionAddress,
    /// The member's contribution to the 32 ETH.
    pub part: Gwei,
}
codec_of_fields!(Member: wallet, part);

impl Member {
    /// Reads a wallet and a part in ETH as a person typed them.
    pub fn parse(wallet: &str, part: &str, chain_id: u64) -> Result<Self, PlanError> {
        let wallet =
            PayeeAddress::on_chain(wallet, chain_id).and_then(|wallet| wallet.owned_on(chain_id));
        let part = Wei::parse_eth(part).and_then(Wei::to_gwei_exact);
        Ok(Self { wallet: wallet.map_err(PlanError::Wallet)?, part: part.ok_or(PlanError::Part)? })
    }
}

/// A valid plan: the members have distinct wallets, are sorted by wallet, and contribute exactly 32
/// ETH in total.
///
/// The same text form is used for pasting, in files and in JSON. A plan from an untrusted source is
/// authentic if [`Self::safe`] is the validator's withdrawal address.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Plan {
    singleton: Singleton,
    members: Vec<Member>,
    threshold: u8,
    /// Goes into the Safe's salt, so that the same members can have more than one Safe.
    random: [u8; 16],
    safe: ExecutionAddress,
    reserves: Vec<ExecutionAddress>,
}
serde_as_text!(Plan, MARK);

impl Plan {
    /// Validates a new plan. `members` can be in any order, and `threshold` is the cluster's.
    pub fn new(members: Vec<Member>, threshold: u8, random: [u8; 16]) -> Result<Self, PlanError> {
        Self::with_singleton(Singleton::SafeL2, members, threshold, random)
    }

    /// Like [`Self::new`], with a choice of Safe implementation. Plans from earlier versions of
    /// Hearth keep [`Singleton::Safe`], because their addresses depend on it (ADR 58).
    pub fn with_singleton(
        singleton: Singleton,
        mut members: Vec<Member>,
        threshold: u8,
        random: [u8; 16],
    ) -> Result<Self, PlanError> {
        members.sort_by_key(|member| member.wallet);
        let count = members.len();
        if !(2..=MAX_MEMBERS).contains(&count) {
            return Err(PlanError::Count);
        }
        let majority = count / 2 + 1;
        if !(majority..=count).contains(&usize::from(threshold)) {
            return Err(PlanError::Threshold);
        }

        // A Safe accepts neither the zero address nor the sentinel as an owner.
        if members.iter().any(|member| member.wallet <= SENTINEL) {
            return Err(PlanError::Wallet(AddressError::Zero));
        }
        let mut neighbors = members.iter().zip(members.iter().skip(1));
        if let Some((repeated, _)) = neighbors.find(|(a, b)| a.wallet == b.wallet) {
            return Err(PlanError::Repeated(repeated.wallet));
        }

        if members.iter().any(|member| member.part.get() == 0) {
            return Err(PlanError::Part);
        }
        let wei = members.iter().map(|member| Wei::from_gwei(member.part)).sum::<Wei>();
        if wei != Wei::from_gwei(STAKE) {
            return Err(PlanError::Sum { wei });
        }

        let safe = shared_setup(singleton, &members, threshold, &random).address();
        let reserves = MemberIndex::enumerate(&members)
            .map(|(position, _)| build_reserve_setup(singleton, safe, position).address())
            .collect();
        Ok(Self { singleton, members, threshold, random, safe, reserves })
    }

    /// Checks that this chain allows a shared stake, and these wallets.
    pub fn check_allowed_on_chain(&self, chain_id: u64) -> Result<(), PlanError> {
        check_network(chain_id)?;
        self.members.iter().try_for_each(|member| check_wallet(member.wallet, chain_id))
    }

    /// The members by position, with their original wallets. `Roster` tracks later replacements.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    pub fn positions(&self) -> impl Iterator<Item = MemberIndex> {
        MemberIndex::enumerate(&self.members).map(|(position, _)| position)
    }

    /// The singleton with which the Safe and its reserves are created.
    pub const fn singleton(&self) -> Singleton {
        self.singleton
    }

    pub fn position(&self, wallet: ExecutionAddress) -> Option<MemberIndex> {
        MemberIndex::find(&self.members, |member| member.wallet == wallet)
    }

    pub const fn threshold(&self) -> u8 {
        self.threshold
    }

    pub const fn random(&self) -> [u8; 16] {
        self.random
    }

    /// The Safe's address, which is the validator's withdrawal address and fee recipient.
    pub const fn safe(&self) -> ExecutionAddress {
        self.safe
    }

    pub fn setup(&self) -> SafeSetup {
        shared_setup(self.singleton, &self.members, self.threshold, &self.random)
    }

    /// The address of each member's reserve, by position.
    pub fn reserves(&self) -> &[ExecutionAddress] {
        &self.reserves
    }

    pub fn reserve_setup(&self, position: MemberIndex) -> Option<SafeSetup> {
        if position.as_usize() >= self.members.len() {
            return None;
        }
        Some(build_reserve_setup(self.singleton, self.safe, position))
    }

    /// Splits `total` in proportion to the members' parts, rounding down. The result is by
    /// position.
    pub fn divide(&self, total: Wei) -> Vec<Wei> {
        self.members.iter().map(|member| portion(total, member.part)).collect()
    }

    /// Whether these amounts are the result of [`Self::divide`] for some total.
    ///
    /// Rounding down loses less than one wei per member, so only a few totals have to be tried.
    pub fn is_payout(&self, amounts: &[Wei]) -> bool {
        let paid = amounts.iter().sum::<Wei>();
        (0..self.members.len() as u128)
            .any(|remainder| self.divide(paid.saturating_add(Wei::new(remainder))) == amounts)
    }

    /// The largest proportional payout in which no member gets more than their entry in `amounts`.
    pub(crate) fn largest_payout_within(&self, amounts: &[Wei]) -> Vec<Wei> {
        // For each member, the total that a payout would need for them to get their amount.
        let totals = self.members.iter().zip(amounts).filter_map(|(member, wei)| {
            wei.get().saturating_mul(STAKE.get().into()).checked_div(member.part.get().into())
        });
        self.divide(Wei::new(totals.min().unwrap_or_default()))
    }

    /// See [`format_risk_warning`].
    pub fn risk_warning(&self) -> String {
        format_risk_warning(self.members.len(), self.threshold.into())
    }

    /// Encodes the plan in 19 bytes, plus 28 for each member.
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, PlanError> {
        codec::decode(bytes).ok_or(PlanError::Unreadable)
    }
}

/// The setup of the members' Safe. Its salt includes each member's part, so that the Safe's address
/// commits to the parts as well as to the owners and the threshold.
fn shared_setup(
    singleton: Singleton,
    members: &[Member],
    threshold: u8,
    random: &[u8; 16],
) -> SafeSetup {
    let mut salted = [b"hearth: shared stake\n1\n".as_slice(), random].concat();
    for member in members {
        member.write(&mut salted);
    }

    SafeSetup {
        singleton,
        owners: members.iter().map(|member| member.wallet).collect(),
        threshold,
        salt_nonce: keccak(&salted),
    }
}

fn build_reserve_setup(
    singleton: Singleton,
    safe: ExecutionAddress,
    position: MemberIndex,
) -> SafeSetup {
    let salted =
        [b"hearth: reserve\n1\n".as_slice(), &u64::from(position.get()).to_be_bytes()].concat();
    SafeSetup { singleton, owners: vec![safe], threshold: 1, salt_nonce: keccak(&salted) }
}

const fn format_version(singleton: Singleton) -> u8 {
    match singleton {
        Singleton::Safe => 1,
        Singleton::SafeL2 => 2,
    }
}

impl Codec for Plan {
    fn write(&self, bytes: &mut Vec<u8>) {
        [format_version(self.singleton), self.threshold].write(bytes);
        self.random.write(bytes);
        self.members.write(bytes);
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        let [version, threshold] = <[u8; 2]>::read(bytes)?;
        let singleton =
            Singleton::ALL.into_iter().find(|known| format_version(*known) == version)?;
        let random = Codec::read(bytes)?;
        let members = Vec::<Member>::read(bytes)?;

        // The constructor sorts the members. Only bytes that already have them in order are valid.
        let plan = Self::with_singleton(singleton, members.clone(), threshold, random).ok()?;
        if plan.members == members { Some(plan) } else { None }
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&codec::to_text(MARK, self))
    }
}

impl FromStr for Plan {
    type Err = PlanError;

    /// Finds the plan in a pasted message.
    fn from_str(message: &str) -> Result<Self, PlanError> {
        codec::find_all(MARK, message).into_iter().next().ok_or(PlanError::Unreadable)
    }
}

/// The risk warning that a member sees before they compare the cluster words, and before they pay.
/// It says how many wallets can take all the money, and how many can block it.
pub fn format_risk_warning(members: usize, threshold: usize) -> String {
    text!(
        "shared.risk",
        threshold,
        members,
        n = members.saturating_sub(threshold).saturating_add(1)
    )
}

/// Checks that a shared stake is allowed on this chain. Only Hoodi, private networks and the
/// simulated chain of a practice run are allowed.
pub fn check_network(chain_id: u64) -> Result<(), PlanError> {
    if FOREIGN_CHAINS.contains(&chain_id) {
        return Err(PlanError::Network);
    }
    let Some(public) = Network::public().find(|network| network.chain_id == chain_id) else {
        return Ok(());
    };
    match public.name.as_str() {
        "hoodi" => Ok(()),
        "mainnet" => Err(PlanError::Mainnet),
        _ => Err(PlanError::Network),
    }
}

/// Refuses the zero address, and refuses the built-in practice wallets outside a practice run.
pub(crate) fn check_wallet(wallet: ExecutionAddress, chain_id: u64) -> Result<(), PlanError> {
    let owned =
        wallet.to_string().parse::<PayeeAddress>().and_then(|wallet| wallet.owned_on(chain_id));
    owned.map(drop).map_err(PlanError::Wallet)
}

/// Why a plan is invalid. `Display` gives the message for the user.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PlanError {
    /// Shared stakes are disabled on mainnet.
    Mainnet,
    /// Shared stakes aren't allowed on this chain. See [`check_network`].
    Network,
    /// There are fewer than 2 members, or more than [`MAX_MEMBERS`].
    Count,
    /// The threshold isn't a majority of the members, or exceeds their number.
    Threshold,
    Wallet(AddressError),
    Repeated(ExecutionAddress),
    /// A member's part is zero, or isn't a whole number of gwei.
    Part,
    /// The parts add up to this instead of 32 ETH.
    Sum {
        wei: Wei,
    },
    Unreadable,
}

impl fmt::Display for PlanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Mainnet => text!("shared.planError.mainnet"),
            Self::Network => text!("shared.planError.network"),
            Self::Count => text!("shared.planError.count", most = MAX_MEMBERS),
            Self::Threshold => text!("shared.planError.threshold"),
            Self::Wallet(error) => {
                text!("shared.planError.wallet", reason = error.to_string().trim_end_matches('.'))
            }
            Self::Repeated(wallet) => {
                text!("shared.planError.repeated", wallet = checksum_address(wallet))
            }
            Self::Part => text!("shared.planError.part"),
            Self::Sum { wei } => text!("shared.planError.sum", amount = wei.format_eth()),
            Self::Unreadable => text!("shared.planError.unreadable"),
        })
    }
}

impl std::error::Error for PlanError {}
