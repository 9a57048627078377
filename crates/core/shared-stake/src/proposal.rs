//! The actions that the members of a shared stake can propose for their Safe, how a proposal is
//! encoded as a Safe transaction, and how such a transaction is decoded again.

pub(crate) mod settlement;

use alloy_sol_types::SolCall;
use hearth_model::money::WITHDRAWAL_CONTRACT;
use hearth_types::{ExecutionAddress, Gwei, SignatureBytes, ValidatorPubkey, Wei};
use sha2::{Digest, Sha256};

use self::settlement::split_settlement;
use crate::abi::{self, address_word, from_address, number_word, to_address};
use crate::amount::FIRST_DEPOSIT;
use crate::cluster::{NodeId, Validator};
use crate::codec::{Codec, codec_of_fields, serde_as_text};
use crate::contracts::MULTI_SEND;
use crate::transaction::{Operation, SafeId, SafeTransaction, TRIAL_NONCE};

/// The highest fee allowed for a forced exit. The fee comes out of the Safe if the account that
/// sends the execution doesn't include it.
pub const MAX_EXIT_FEE: Wei = Wei::from_milli_eth(1);
/// The placeholder signature for later deposits. The beacon chain only checks the signature of a
/// validator's first deposit.
const NO_SIGNATURE: SignatureBytes = SignatureBytes::new([0; 96]);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Transfer {
    pub to: ExecutionAddress,
    pub wei: Wei,
}
codec_of_fields!(Transfer: to, wei);

/// What a proposal makes the Safe do.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Action {
    /// Makes a deposit for the members' validator.
    Deposit { amount: Gwei },
    /// Pays members. A refund and a payout can be the same transaction, so each node decides which
    /// it is from its own view of the chain. A settlement ends with a marker.
    Distribute { transfers: Vec<Transfer> },
    /// Exits the validator with an EIP-7002 request, which doesn't need the validator's key.
    ForceExit { fee_wei: Wei },
    /// Swaps one of the Safe's owners for a new wallet.
    ReplaceWallet {
        /// The owner before `old` in the Safe's linked list, which `swapOwner` needs.
        previous: ExecutionAddress,
        old: ExecutionAddress,
        new: ExecutionAddress,
    },
    /// Transfers money out of a member's reserve, which is a second Safe owned by the shared one.
    Release { reserve: ExecutionAddress, transfer: Transfer },
    /// Does nothing but use up the nonce, which voids all other proposals for that nonce.
    Cancel,
}

impl Action {
    pub fn is_settlement(&self) -> bool {
        matches!(self, Self::Distribute { transfers } if split_settlement(transfers).1.is_some())
    }

    /// The ETH that the account sending the execution should include.
    pub const fn executor_wei(&self) -> Wei {
        if let Self::ForceExit { fee_wei } = self { *fee_wei } else { Wei::ZERO }
    }
}

/// An action for one of the Safe's nonces. It may come from anyone, and hasn't been checked.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Proposal {
    pub nonce: u64,
    pub action: Action,
}
codec_of_fields!(Proposal: nonce, action);
serde_as_text!(Proposal, "0x");

impl Proposal {
    /// Builds the Safe transaction that carries out this proposal.
    pub fn transaction(&self, safe: SafeId, validator: &Validator) -> SafeTransaction {
        let call = |to, wei, data| SafeTransaction::call(safe, self.nonce, to, wei, data);
        match &self.action {
            Action::Deposit { amount } => {
                let data = deposit_data(safe.address, validator, *amount);
                call(validator.deposit_contract, Wei::from_gwei(*amount), data)
            }
            Action::Distribute { transfers } => SafeTransaction {
                operation: Operation::DelegateCall,
                ..call(MULTI_SEND, Wei::ZERO, batch_data(transfers))
            },
            Action::ForceExit { fee_wei } => {
                // Source: EIP-7002. An amount of zero requests the exit.
                let request = [validator.pubkey.as_bytes().as_slice(), &[0; 8]].concat();
                call(WITHDRAWAL_CONTRACT, *fee_wei, request)
            }
            Action::ReplaceWallet { previous, old, new } => {
                let [previous, old, new] = [previous, old, new].map(to_address);
                let swap = abi::swapOwnerCall { prevOwner: previous, oldOwner: old, newOwner: new };
                call(safe.address, Wei::ZERO, swap.abi_encode())
            }
            Action::Release { reserve, transfer } => {
                // The reserve is a Safe whose owner is the shared Safe. This `r ‖ s ‖ v` isn't a
                // real signature: when `v` is 1, a Safe accepts it as the approval of the owner in
                // `r` if that owner is the caller.
                let approval = [address_word(&safe.address).as_slice(), &[0; 32], &[1]].concat();
                let out_of_reserve = call(transfer.to, transfer.wei, Vec::new());
                call(*reserve, Wei::ZERO, out_of_reserve.execution_data(&approval))
            }
            Action::Cancel => call(safe.address, Wei::ZERO, Vec::new()),
        }
    }
}

/// The meaning of a Safe transaction that this crate could have built.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Decoded {
    /// The test message with which a wallet is verified at this node.
    Trial(NodeId),
    /// A proposal. The caller must check `validator` and `deposit_contract` itself, because the
    /// plan contains neither. A deposit for another validator is lost, even if it has the Safe's
    /// withdrawal credentials.
    Proposal {
        action: Action,
        /// The validator that a deposit or an exit is for.
        validator: Option<ValidatorPubkey>,
        /// The contract that a deposit is sent to.
        deposit_contract: Option<ExecutionAddress>,
    },
}

impl Decoded {
    /// Decodes a transaction. Returns `None` unless encoding the result gives exactly the same
    /// transaction again.
    pub fn from_transaction(transaction: &SafeTransaction) -> Option<Self> {
        let &SafeTransaction { safe, to, value_wei, ref data, operation, nonce } = transaction;
        if nonce == TRIAL_NONCE {
            let node = NodeId(data.as_slice().try_into().ok()?);
            let is_trial = SafeTransaction::trial(safe, node) == *transaction;
            return if is_trial { Some(Self::Trial(node)) } else { None };
        }

        let mut validator = None;
        let mut deposit_contract = None;
        let mut first_signature = NO_SIGNATURE;

        // Guess the action from a few fields. The comparison below checks all the others.
        let action = if operation == Operation::DelegateCall {
            Action::Distribute { transfers: decode_batch(data)? }
        } else if data.is_empty() {
            Action::Cancel
        } else if to == WITHDRAWAL_CONTRACT {
            validator = Some(ValidatorPubkey::new(*data.first_chunk()?));
            Action::ForceExit { fee_wei: value_wei }
        } else if let Some(swap) = abi::decode_call::<abi::swapOwnerCall>(data) {
            let [previous, old, new] =
                [swap.prevOwner, swap.oldOwner, swap.newOwner].map(from_address);
            Action::ReplaceWallet { previous, old, new }
        } else if let Some(deposit) = abi::decode_call::<abi::depositCall>(data) {
            validator = Some(ValidatorPubkey::new(*deposit.pubkey.first_chunk()?));
            deposit_contract = Some(to);
            first_signature = SignatureBytes::new(*deposit.signature.first_chunk()?);
            Action::Deposit { amount: value_wei.to_gwei_exact()? }
        } else {
            let (inner, _) = SafeTransaction::from_execution(safe, nonce, data)?;
            Action::Release {
                reserve: to,
                transfer: Transfer { to: inner.to, wei: inner.value_wei },
            }
        };

        // Actions without a validator ignore the key, so a placeholder will do for them.
        let pubkey = validator.unwrap_or(ValidatorPubkey::new([0; 48]));
        let proposal = Proposal { nonce, action };
        let rebuilt = proposal
            .transaction(safe, &Validator { pubkey, first_signature, deposit_contract: to });
        if rebuilt != *transaction {
            return None;
        }
        Some(Self::Proposal { action: proposal.action, validator, deposit_contract })
    }
}

/// Encodes the call to the deposit contract, with the Safe as the withdrawal address.
///
/// Source: consensus-specs, phase0/deposit-contract.md.
fn deposit_data(safe: ExecutionAddress, validator: &Validator, amount: Gwei) -> Vec<u8> {
    let pubkey = validator.pubkey.as_bytes();
    let signature = if amount == FIRST_DEPOSIT { validator.first_signature } else { NO_SIGNATURE };
    let mut credentials = address_word(&safe);
    credentials[0] = 1; // The `0x01` prefix of an execution address.

    // The SSZ root of the `DepositData`, computed as the deposit contract does.
    let hash = |parts: &[&[u8]]| -> [u8; 32] { Sha256::digest(parts.concat()).into() };
    let (front, back) = signature.as_bytes().split_at(64);
    let signature_root = hash(&[&hash(&[front]), &hash(&[back, &[0; 32]])]);
    let left = hash(&[&hash(&[pubkey, &[0; 16]]), &credentials]);
    let right = hash(&[&amount.get().to_le_bytes(), &[0; 24], &signature_root]);

    abi::depositCall {
        pubkey: pubkey.to_vec().into(),
        withdrawal_credentials: credentials.to_vec().into(),
        signature: signature.as_bytes().to_vec().into(),
        deposit_data_root: hash(&[&left, &right]).into(),
    }
    .abi_encode()
}

/// Encodes a `multiSend` call. Each transfer is packed as its operation, recipient, value and data
/// length, which is always zero here.
///
/// Source: `MultiSendCallOnly.sol`.
fn batch_data(transfers: &[Transfer]) -> Vec<u8> {
    let mut packed = Vec::new();
    for transfer in transfers {
        packed.push(Operation::Call.number());
        packed.extend_from_slice(transfer.to.as_bytes());
        packed.extend_from_slice(&number_word(transfer.wei.get()));
        packed.extend_from_slice(&number_word(0));
    }
    abi::multiSendCall { transactions: packed.into() }.abi_encode()
}

/// Decodes a call of `multiSend` that has only plain transfers.
pub fn decode_batch(data: &[u8]) -> Option<Vec<Transfer>> {
    const PACKED_TRANSFER_BYTES: usize = 1 + 20 + 32 + 32;

    let call: abi::multiSendCall = abi::decode_call(data)?;
    let mut transfers = Vec::new();
    for packed in call.transactions.chunks(PACKED_TRANSFER_BYTES) {
        let to = ExecutionAddress::read(&mut packed.get(1..21)?)?;
        // The low 16 bytes of the value.
        let wei = Wei::read(&mut packed.get(37..53)?)?;
        transfers.push(Transfer { to, wei });
    }

    // Encoding it again checks the bytes that were skipped.
    if batch_data(&transfers) == data { Some(transfers) } else { None }
}

impl Codec for Action {
    fn write(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Cancel => bytes.push(0),
            Self::Deposit { amount } => {
                bytes.push(1);
                amount.write(bytes);
            }
            Self::Distribute { transfers } => {
                bytes.push(2);
                transfers.write(bytes);
            }
            Self::ForceExit { fee_wei } => {
                bytes.push(3);
                fee_wei.write(bytes);
            }
            Self::ReplaceWallet { previous, old, new } => {
                bytes.push(4);
                [previous, old, new].into_iter().for_each(|owner| owner.write(bytes));
            }
            Self::Release { reserve, transfer } => {
                bytes.push(5);
                reserve.write(bytes);
                transfer.write(bytes);
            }
        }
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        Some(match u8::read(bytes)? {
            0 => Self::Cancel,
            1 => Self::Deposit { amount: Codec::read(bytes)? },
            2 => Self::Distribute { transfers: Codec::read(bytes)? },
            3 => Self::ForceExit { fee_wei: Codec::read(bytes)? },
            4 => Self::ReplaceWallet {
                previous: Codec::read(bytes)?,
                old: Codec::read(bytes)?,
                new: Codec::read(bytes)?,
            },
            5 => Self::Release { reserve: Codec::read(bytes)?, transfer: Codec::read(bytes)? },
            _ => return None,
        })
    }
}
