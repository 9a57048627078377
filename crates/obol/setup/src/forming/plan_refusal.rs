//! Reasons for refusing the plan of a new cluster, each with its form field and message.

use hearth_api::error::{InputField, UiError};
use hearth_lobby::{MAX_OPERATORS, MAX_SPLIT, NAME_BYTES};
use hearth_shared_stake::PlanError;
use hearth_text::text;
use hearth_types::typed::AddressError;

#[derive(Debug)]
pub(super) enum PlanRefusal {
    NameLength,
    UnknownNetwork {
        known: Vec<String>,
    },
    OperatorCount,
    WithdrawalAddress(AddressError),
    FeeRecipient(AddressError),
    /// The plan splits existing keys, whose fee recipient has no default.
    NoFeeRecipient,
    TooManyKeysToSplit,
    /// The number of validators or the threshold is out of range.
    ValidatorsOrThreshold,

    // The rest concern a shared stake: one validator that the cluster's members fund together.
    Shared(PlanError),
    /// The plan isn't for exactly one new validator, without compounding.
    SharedValidators,
    /// A withdrawal address or fee recipient was entered, although both must be the stake's Safe.
    SharedAddresses,
    /// The number of members differs from the number of operators.
    MemberCount {
        operators: u8,
    },
    /// The operator hasn't entered their own wallet.
    NoOwnWallet,
    /// The operator's wallet isn't among the members.
    NotAMember,
    /// The operator entered a wallet, but the plan offers no share of a stake.
    NoPartOffered,
}

impl From<PlanError> for PlanRefusal {
    fn from(error: PlanError) -> Self {
        Self::Shared(error)
    }
}

impl From<PlanRefusal> for UiError {
    fn from(refusal: PlanRefusal) -> Self {
        let (field, remedy) = match refusal {
            PlanRefusal::NameLength => (InputField::Name, text!("plan.name", bytes = NAME_BYTES)),
            PlanRefusal::UnknownNetwork { known } => {
                (InputField::Network, text!("plan.network", networks = known.join(", ")))
            }
            PlanRefusal::OperatorCount => {
                (InputField::Operators, text!("plan.operators", most = MAX_OPERATORS))
            }
            PlanRefusal::WithdrawalAddress(error) => {
                (InputField::WithdrawalAddress, text!("plan.withdrawalAddress", error))
            }
            PlanRefusal::FeeRecipient(error) => {
                (InputField::FeeRecipient, text!("plan.feeRecipient", error))
            }
            PlanRefusal::NoFeeRecipient => {
                (InputField::FeeRecipient, text!("split.noFeeRecipient"))
            }
            PlanRefusal::TooManyKeysToSplit => {
                (InputField::Validators, text!("split.tooMany", most = MAX_SPLIT))
            }
            PlanRefusal::ValidatorsOrThreshold => {
                (InputField::Validators, text!("plan.validators"))
            }

            PlanRefusal::Shared(error @ (PlanError::Mainnet | PlanError::Network)) => {
                (InputField::Network, error.to_string())
            }
            PlanRefusal::Shared(error) => (InputField::WithdrawalAddress, error.to_string()),
            PlanRefusal::SharedValidators => {
                (InputField::Validators, text!("shared.forming.validators"))
            }
            PlanRefusal::SharedAddresses => {
                (InputField::FeeRecipient, text!("shared.forming.addresses"))
            }
            PlanRefusal::MemberCount { operators } => {
                (InputField::WithdrawalAddress, text!("shared.forming.members", operators))
            }
            PlanRefusal::NoOwnWallet => {
                (InputField::WithdrawalAddress, text!("shared.forming.ownWallet"))
            }
            PlanRefusal::NotAMember => {
                (InputField::WithdrawalAddress, text!("shared.forming.notAMember"))
            }
            PlanRefusal::NoPartOffered => {
                (InputField::WithdrawalAddress, text!("shared.forming.noPart"))
            }
        };
        Self { field: Some(field), ..Self::value_refused(remedy) }
    }
}
