//! Questions that the contract answers, and its refusals.
//!
//! Source: ssv-keyshares.md 5.2, 5.3.

use hearth_types::{ContractCall, ExecutionAddress, OwnerAddress, UnixMillis, ValidatorPubkey};
use thiserror::Error;

use super::cluster::{ClusterSnapshot, SsvClusterId};
use super::contracts::Contracts;
use crate::abi::{Encoded, Value, address, encode, selector};
use crate::operators::OperatorId;

/// Question to a contract, with the type of the answer.
#[derive(Clone, Debug)]
pub struct View<T> {
    /// Call to send.
    pub call: ContractCall,
    decode: fn(Encoded<'_>) -> Option<T>,
}

impl<T> View<T> {
    /// Answer in the returned bytes. `None`: they are none.
    pub fn read(&self, returned: &[u8]) -> Option<T> {
        (self.decode)(Encoded(returned))
    }
}

/// Currency in which a cluster pays its operators.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Currency {
    /// Ether.
    Eth,
    /// SSV tokens, in clusters from before version 2 of the contract.
    Ssv,
}

impl Currency {
    /// Name for amounts.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Eth => "ETH",
            Self::Ssv => "SSV",
        }
    }

    /// End of the names of functions for it.
    const fn suffix(self) -> &'static str {
        match self {
            Self::Eth => "",
            Self::Ssv => "SSV",
        }
    }
}

/// Operator as the contract has it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct OperatorFacts {
    /// Its account.
    pub owner: ExecutionAddress,
    /// Fee for each block and each 32 ETH of stake, in wei.
    pub fee: u128,
    /// Whether it accepts only accounts that it has admitted.
    pub is_private: bool,
    /// Whether it has not left.
    pub is_active: bool,
}

/// Fee that an operator has announced. It applies once the operator confirms it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AnnouncedFee {
    /// Fee for each block and each 32 ETH of stake, in wei.
    pub fee: u128,
    /// Time after which the operator can no longer confirm it.
    pub expires: UnixMillis,
}

impl Contracts {
    /// Version of the contract, such as `v2.0.0`.
    pub fn version(&self) -> View<String> {
        let call = view(self.contract, "getVersion()", &[]);
        View { call, decode: |data| data.text(0).map(str::to_owned) }
    }

    /// Fee of an operator, and whether it accepts new validators.
    pub fn operator(&self, operator: OperatorId) -> View<OperatorFacts> {
        let call = view(self.views, "getOperatorById(uint64)", &[Value::amount(operator.get().into())]);
        let decode = |data: Encoded<'_>| {
            Some(OperatorFacts {
                owner: address(data.word(0)?)?,
                fee: data.amount(1)?,
                // Between them are the number of validators, and a contract that admits accounts.
                is_private: data.flag(4)?,
                is_active: data.flag(5)?,
            })
        };
        View { call, decode }
    }

    /// Number of validators that pay an operator. `None`: the operator has never registered.
    pub fn validators_of(&self, operator: OperatorId) -> View<Option<u64>> {
        let decode = |data: Encoded<'_>| {
            let exists = data.word(0)?.iter().any(|byte| *byte != 0);
            Some(exists.then_some(data.number(2)?))
        };
        View { call: self.operator(operator).call, decode }
    }

    /// Fee that an operator has announced. `None`: it has announced none.
    ///
    /// Releases of the contract differ. Most return a flag before the fee and its two times.
    pub fn announced_fee(&self, operator: OperatorId) -> View<Option<AnnouncedFee>> {
        let values = [Value::amount(operator.get().into())];
        let decode = |data: Encoded<'_>| {
            let flags = usize::from(data.word(3).is_some());
            if flags == 1 && !data.flag(0)? {
                return Some(None);
            }
            let fee = data.amount(flags)?;
            // The operator can confirm it between these times, in seconds.
            let from = data.number(flags + 1)?;
            let until = data.number(flags + 2)?;
            match until {
                0 => Some(None),
                // The values have another meaning.
                _ if from > until => None,
                _ => Some(Some(AnnouncedFee { fee, expires: UnixMillis::new(until.checked_mul(1_000)?) })),
            }
        };
        View { call: view(self.views, "getOperatorDeclaredFee(uint64)", &values), decode }
    }

    /// Whether the owner has registered the validator and not removed it. The key shares may be invalid.
    pub fn is_registered(&self, owner: &OwnerAddress, validator: &ValidatorPubkey) -> View<bool> {
        let values = [Value::address(owner.account()), Value::bytes(validator.as_bytes())];
        View { call: view(self.views, "getValidator(address,bytes)", &values), decode: |data| data.flag(0) }
    }

    /// Fee of the network for each block and each 32 ETH of stake.
    pub fn network_fee(&self) -> View<u128> {
        self.amount("getNetworkFee()", &[])
    }

    /// Smallest balance that a cluster may have.
    pub fn minimum_collateral(&self, currency: Currency) -> View<u128> {
        self.amount(&format!("getMinimumLiquidationCollateral{}()", currency.suffix()), &[])
    }

    /// Number of blocks for which the balance of a cluster must last.
    pub fn threshold_blocks(&self, currency: Currency) -> View<u64> {
        let signature = format!("getLiquidationThresholdPeriod{}()", currency.suffix());
        View { call: view(self.views, &signature, &[]), decode: |data| data.number(0) }
    }

    /// Balance of an active cluster. The contract refuses the call for a cluster with another currency.
    pub fn balance(&self, cluster: (&SsvClusterId, &ClusterSnapshot), currency: Currency) -> View<u128> {
        self.of_cluster(&format!("getBalance{}", currency.suffix()), cluster)
    }

    /// Fees of all validators of a cluster for one block.
    pub fn burn_rate(&self, cluster: (&SsvClusterId, &ClusterSnapshot), currency: Currency) -> View<u128> {
        self.of_cluster(&format!("getBurnRate{}", currency.suffix()), cluster)
    }

    /// Stake of all validators of a cluster, in ETH.
    pub fn effective_balance(&self, cluster: (&SsvClusterId, &ClusterSnapshot)) -> View<u128> {
        self.of_cluster("getEffectiveBalance", cluster)
    }

    fn of_cluster(&self, function: &str, (id, snapshot): (&SsvClusterId, &ClusterSnapshot)) -> View<u128> {
        let mut values = vec![Value::address(id.owner.account()), id.ids()];
        values.extend(snapshot.values());
        self.amount(&format!("{function}(address,uint64[],cluster)"), &values)
    }

    pub(super) fn amount(&self, signature: &str, values: &[Value]) -> View<u128> {
        View { call: view(self.views, signature, values), decode: |data| data.amount(0) }
    }
}

fn view(to: ExecutionAddress, signature: &str, values: &[Value]) -> ContractCall {
    let data = [&selector(signature)[..], &encode(values)].concat();
    ContractCall { from: None, to, value_wei: 0, data }
}

/// Reason why the contract refuses a call.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum ContractRefusal {
    /// The state of the cluster in the call is not the latest one.
    #[error("the cluster has changed since it was read. Run the command again")]
    ClusterChanged,
    /// The cluster pays with SSV tokens.
    #[error(
        "this cluster still pays its operators with SSV tokens. Migrate it to ETH in the web app of SSV \
         Network first"
    )]
    PaysWithTokens,
    /// The balance would be below the collateral.
    #[error("the balance would be too low. Send more ETH")]
    BalanceTooLow,
    /// The cluster was liquidated.
    #[error("this cluster was liquidated. Reactivate it in the web app of SSV Network first")]
    Liquidated,
    /// An operator does not exist.
    #[error("one of the operators has left the network. Choose another one, and make a new file")]
    OperatorLeft,
    /// An operator has not admitted the owner.
    #[error("{} is private and has not admitted the owner. Ask it to, or choose another one", name(.0))]
    PrivateOperator(Option<OperatorId>),
    /// An operator has too many validators.
    #[error("{} has no room for more validators. Choose another one, and make a new file", name(.0))]
    OperatorFull(Option<OperatorId>),
    /// The owner has registered the validator.
    #[error("a validator is registered already")]
    AlreadyRegistered,
    /// The cluster does not exist.
    #[error("the owner has no validator with these operators")]
    NoSuchCluster,
    /// Any other reason.
    #[error("the contract refuses it with the error 0x{}", hex::encode(.0))]
    Other([u8; 4]),
}

fn name(operator: &Option<OperatorId>) -> String {
    operator.map_or_else(|| "one of the operators".to_owned(), |operator| format!("operator {operator}"))
}

impl ContractRefusal {
    /// Reads the bytes that the contract returned with a revert.
    pub fn read(reason: &[u8]) -> Self {
        let (error, values) = reason.split_first_chunk::<4>().unwrap_or((&[0; 4], &[]));
        let operator = Encoded(values).number(0).and_then(OperatorId::new);
        let known = [
            ("IncorrectClusterState()", Self::ClusterChanged),
            ("IncorrectClusterVersion()", Self::PaysWithTokens),
            ("InsufficientBalance()", Self::BalanceTooLow),
            ("ClusterIsLiquidated()", Self::Liquidated),
            ("OperatorDoesNotExist()", Self::OperatorLeft),
            ("CallerNotWhitelistedWithData(uint64)", Self::PrivateOperator(operator)),
            ("ExceedValidatorLimitWithData(uint64)", Self::OperatorFull(operator)),
            ("ValidatorAlreadyExistsWithData(bytes)", Self::AlreadyRegistered),
            ("ValidatorAlreadyRegistered(bytes,address)", Self::AlreadyRegistered),
            ("ClusterDoesNotExist()", Self::NoSuchCluster),
        ];
        let found = known.into_iter().find(|(signature, _)| selector(signature) == *error);
        found.map_or(Self::Other(*error), |(_, refusal)| refusal)
    }
}
