//! The validators' stakes: the deposit queue, and how the chain applies deposits up to a
//! validator's activation.
//!
//! Unless the caller configures it otherwise, a validator is active from genesis with 32 ETH and
//! [`DEFAULT_CREDENTIALS`].
//!
//! Source: consensus-specs, electra/beacon-chain.md, `process_pending_deposits`,
//! `apply_pending_deposit`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::get;
use hearth_crypto::{PublicKey, Signature};
use hearth_types::{
    ACTIVATION_BALANCE_GWEI, ChainSpec, DepositMessage, Epoch, ExecutionAddress, Gwei, Root,
    SignatureBytes, Slot, ValidatorPubkey,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{SharedChain, data, refuse};

/// Default withdrawal credentials, with the address of the clusters that the demo and tests create.
pub const DEFAULT_CREDENTIALS: Root = Root::new([
    1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xde,
    0xad,
]);

/// Epochs between a block and its finality.
const FINAL_AFTER: u64 = 2;
/// Epochs between the full stake and the first duty. Real chains have a queue.
const ACTIVE_AFTER: u64 = 2;

/// Deposit in a file for the launchpad. Other fields are ignored.
#[derive(Clone, Debug, Deserialize)]
struct Entry {
    pubkey: String,
    withdrawal_credentials: String,
    amount: u64,
    signature: String,
}

/// Deposit in the queue.
#[derive(Clone, Debug)]
pub(super) struct PendingDeposit {
    pub(super) pubkey: ValidatorPubkey,
    credentials: Root,
    amount: u64,
    signature: SignatureBytes,
    /// The slot of the block that has the deposit.
    slot: Slot,
    /// First epoch in which the chain can apply it, whatever its slot.
    from: Epoch,
}

impl PendingDeposit {
    pub(super) const fn new(
        pubkey: ValidatorPubkey,
        credentials: Root,
        amount: u64,
        signature: SignatureBytes,
        slot: Slot,
    ) -> Self {
        Self { pubkey, credentials, amount, signature, slot, from: Epoch::new(0) }
    }

    /// Entry of the queue in the beacon API.
    fn entry(&self) -> Value {
        json!({
            "pubkey": self.pubkey,
            "withdrawal_credentials": self.credentials,
            "amount": self.amount.to_string(),
            "signature": self.signature,
            "slot": self.slot,
        })
    }

    /// The ABI-encoded data of this deposit's `DepositEvent`. `number` is its index in the deposit
    /// contract.
    pub(super) fn event(&self, number: u64) -> Vec<u8> {
        let word = |value: usize| [&[0; 24][..], &(value as u64).to_be_bytes()].concat();
        let fields: [&[u8]; 5] = [
            self.pubkey.as_bytes(),
            self.credentials.as_bytes(),
            &self.amount.to_le_bytes(),
            self.signature.as_bytes(),
            &number.to_le_bytes(),
        ];

        let mut offsets = Vec::new();
        let mut values = Vec::new();
        for field in fields {
            offsets.extend(word(32 * fields.len() + values.len()));
            values.extend(word(field.len()));
            values.extend_from_slice(field);
            values.resize(values.len().next_multiple_of(32), 0);
        }
        [offsets, values].concat()
    }
}

/// The stake of a validator that hasn't been configured.
const FROM_THE_START: StakedValidator = StakedValidator {
    credentials: DEFAULT_CREDENTIALS,
    balance: ACTIVATION_BALANCE_GWEI,
    active_from: Some(Epoch::new(0)),
};

/// Validator with a deposit, or with its own credentials.
#[derive(Clone, Copy, Debug)]
struct StakedValidator {
    credentials: Root,
    /// The stake in Gwei, without rewards or withdrawals.
    balance: u64,
    /// The activation epoch. `None` until the validator has its full stake.
    active_from: Option<Epoch>,
}

#[derive(Debug, Default)]
struct Queue {
    /// Validators that differ from [`FROM_THE_START`]. `None` means that the chain doesn't know the
    /// validator yet, and is waiting for its first valid deposit.
    validators: BTreeMap<ValidatorPubkey, Option<StakedValidator>>,
    waiting: Vec<PendingDeposit>,
    /// Deposits that have left the queue, each with the epoch in which it left.
    applied: Vec<(PendingDeposit, Epoch)>,
    /// Overrides [`ACTIVE_AFTER`].
    active_after: Option<u64>,
    /// Counts the changes that callers have made. The queue's own changes only happen at the start
    /// of an epoch.
    changes: u64,
    /// Whether the beacon nodes lack the endpoint for pending deposits.
    is_hidden: bool,
    refunds: Vec<Refund>,
}

/// A deposit that Izar has paid back.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Refund {
    pub address: ExecutionAddress,
    pub amount: Gwei,
    pub slot: Slot,
}

/// Deposits of a chain. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Deposits(Arc<Mutex<Queue>>);

/// Why a file isn't a deposit file.
#[derive(Debug, thiserror::Error)]
pub enum InvalidDepositFile {
    /// It isn't a JSON list of deposits.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    /// A key, credentials or a signature isn't hex of the right length.
    #[error("not a deposit file")]
    Field,
}

impl Deposits {
    /// Removes these validators from the chain until they get a deposit.
    pub fn expect(&self, validators: impl IntoIterator<Item = ValidatorPubkey>) {
        self.change().validators.extend(validators.into_iter().map(|pubkey| (pubkey, None)));
    }

    /// Adds the deposits of a launchpad file to the block of `slot`.
    ///
    /// Errors: the file is not a deposit file.
    pub fn take_file(&self, file: &[u8], slot: Slot) -> Result<(), InvalidDepositFile> {
        let entries: Vec<Entry> = serde_json::from_slice(file)?;
        let read = |Entry { pubkey, withdrawal_credentials, amount, signature }: Entry| {
            let pubkey = format!("0x{pubkey}").parse().ok()?;
            let credentials = format!("0x{withdrawal_credentials}").parse().ok()?;
            Some(PendingDeposit::new(
                pubkey,
                credentials,
                amount,
                format!("0x{signature}").parse().ok()?,
                slot,
            ))
        };
        let entries: Option<Vec<PendingDeposit>> = entries.into_iter().map(read).collect();

        self.change().waiting.extend(entries.ok_or(InvalidDepositFile::Field)?);
        Ok(())
    }

    /// Adds an unsigned deposit to the block of `slot`, as for a top-up of a validator.
    pub fn top_up(&self, pubkey: ValidatorPubkey, amount: Gwei, slot: Slot) {
        let credentials = Root::new([0; 32]);
        let signature = SignatureBytes::new([0; 96]);
        self.add(PendingDeposit::new(pubkey, credentials, amount.get(), signature, slot));
    }

    pub(super) fn add(&self, deposit: PendingDeposit) {
        self.change().waiting.push(deposit);
    }

    /// Makes a validator active from genesis with 32 ETH and these withdrawal credentials.
    pub fn set_credentials(&self, pubkey: ValidatorPubkey, credentials: Root) {
        self.set_stake(pubkey, credentials, Gwei::new(ACTIVATION_BALANCE_GWEI));
    }

    /// Same as [`Self::set_credentials`], with this stake from the start.
    pub fn set_stake(&self, pubkey: ValidatorPubkey, credentials: Root, stake: Gwei) {
        let staked = StakedValidator { credentials, balance: stake.get(), ..FROM_THE_START };
        self.change().validators.insert(pubkey, Some(staked));
    }

    /// Applies a switch to compounding in `epoch`: sets the new credentials, and queues the
    /// `excess` balance as a deposit. Source: `queue_excess_active_balance`.
    pub(super) fn switch(
        &self,
        pubkey: ValidatorPubkey,
        credentials: Root,
        excess: u64,
        epoch: Epoch,
    ) {
        let mut queue = self.change();
        if let Some(staked) = queue.validators.entry(pubkey).or_insert(Some(FROM_THE_START)) {
            staked.credentials = credentials;
        }

        // As in the spec, this deposit has the point at infinity as its signature, and the genesis
        // slot.
        let infinity =
            SignatureBytes::new(std::array::from_fn(|at| if at == 0 { 0xc0 } else { 0 }));
        let deposit = PendingDeposit::new(pubkey, credentials, excess, infinity, Slot::new(0));
        queue
            .waiting
            .extend((excess > 0).then_some(PendingDeposit { from: epoch.next(), ..deposit }));
    }

    /// Sets the epochs between the full stake and the first duty.
    pub(super) fn activate_after(&self, epochs: u64) {
        self.lock().active_after = Some(epochs);
    }

    /// The queue in the state of a past slot, as in the beacon API.
    pub(super) fn queue_at(&self, slot: Slot, spec: &ChainSpec) -> Value {
        let epoch = spec.epoch_of(slot);
        let queue = self.lock();
        let applied_later = queue.applied.iter().filter(|(_, applied)| *applied > epoch);
        let all = applied_later.map(|(deposit, _)| deposit).chain(&queue.waiting);
        all.filter(|deposit| deposit.slot <= slot && deposit.from <= epoch.next())
            .map(PendingDeposit::entry)
            .collect()
    }

    /// Counts a change to the chain that affects the queue, such as Izar's date.
    pub(super) fn note_change(&self) {
        drop(self.change());
    }

    /// The deposits that have been paid back so far.
    pub fn refunds(&self) -> Vec<Refund> {
        self.lock().refunds.clone()
    }

    /// Hides pending deposits from the beacon API, as before Electra.
    pub fn hide(&self) {
        self.lock().is_hidden = true;
    }

    /// Locks the queue in order to change it, and counts the change.
    fn change(&self) -> MutexGuard<'_, Queue> {
        let mut queue = self.lock();
        queue.changes += 1;
        queue
    }

    /// The number of changes so far. While it stays the same, the stakes don't change within an
    /// epoch.
    pub(super) fn changes(&self) -> u64 {
        self.lock().changes
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stake of a validator in the state of `head`, as in the beacon API. `None` if the chain does
    /// not know it.
    pub(super) fn stake(
        &self,
        pubkey: &ValidatorPubkey,
        spec: &ChainSpec,
        head: Slot,
    ) -> Option<Stake> {
        let mut queue = self.lock();
        queue.advance(spec, head);
        let staked = queue.validators.get(pubkey).copied().unwrap_or(Some(FROM_THE_START))?;

        let status = match staked.active_from {
            None => "pending_initialized",
            Some(from) if from > spec.epoch_of(head) => "pending_queued",
            Some(_) => "active_ongoing",
        };
        let active_from = staked.active_from.unwrap_or(Epoch::FAR_FUTURE);
        Some(Stake {
            credentials: staked.credentials,
            balance: Gwei::new(staked.balance),
            active_from,
            status,
        })
    }
}

/// Stake of a validator, as in the beacon API.
#[derive(Debug)]
pub(super) struct Stake {
    pub(super) credentials: Root,
    pub(super) balance: Gwei,
    pub(super) active_from: Epoch,
    pub(super) status: &'static str,
}

impl Queue {
    /// Applies the waiting deposits that have been finalized.
    fn advance(&mut self, spec: &ChainSpec, head: Slot) {
        let final_until = final_slot(spec, head);
        let now = spec.epoch_of(head);
        if let Some(izar) = spec.izar()
            && now >= izar.epoch
        {
            return self.refund(spec.first_slot(izar.epoch));
        }

        let (due, waiting): (Vec<PendingDeposit>, Vec<PendingDeposit>) = self
            .waiting
            .drain(..)
            .partition(|deposit| deposit.slot <= final_until && deposit.from <= now);
        self.waiting = waiting;

        for deposit in due {
            self.applied.push((deposit.clone(), now));
            let validator = self.validators.entry(deposit.pubkey).or_insert(Some(FROM_THE_START));
            let staked = match validator {
                Some(staked) => staked,
                None if is_signed(&deposit, spec) => validator.insert(StakedValidator {
                    credentials: deposit.credentials,
                    balance: 0,
                    active_from: None,
                }),
                // A first deposit with an invalid signature is ignored, and its ETH is lost.
                None => continue,
            };

            staked.balance = staked.balance.saturating_add(deposit.amount);
            if staked.balance >= ACTIVATION_BALANCE_GWEI {
                staked
                    .active_from
                    .get_or_insert(now.saturating_add(self.active_after.unwrap_or(ACTIVE_AFTER)));
            }
        }
    }

    /// Pays every waiting deposit back to the address in its credentials, or loses it if they have
    /// none. A top-up from before the fork goes to its validator's address.
    fn refund(&mut self, fork: Slot) {
        for deposit in self.waiting.drain(..) {
            let validator =
                self.validators.get(&deposit.pubkey).copied().unwrap_or(Some(FROM_THE_START));
            let credentials = match validator {
                Some(validator) if deposit.slot < fork => validator.credentials,
                _ => deposit.credentials,
            };
            if let [1 | 2, _, _, _, _, _, _, _, _, _, _, _, address @ ..] = *credentials.as_bytes()
            {
                self.refunds.push(Refund {
                    address: ExecutionAddress::new(address),
                    amount: Gwei::new(deposit.amount),
                    slot: deposit.slot.max(fork),
                });
            }
        }
    }
}

/// The slot of the finalized checkpoint, which is taken to be [`FINAL_AFTER`] epochs behind `head`.
pub(super) fn final_slot(spec: &ChainSpec, head: Slot) -> Slot {
    spec.first_slot(spec.epoch_of(head).saturating_sub(FINAL_AFTER))
}

/// Whether a deposit has a valid signature by its validator's key.
fn is_signed(deposit: &PendingDeposit, spec: &ChainSpec) -> bool {
    let Some(genesis) = spec.forks.forks().first() else { return false };
    let message = DepositMessage {
        pubkey: deposit.pubkey,
        withdrawal_credentials: *deposit.credentials.as_bytes(),
        amount: Gwei::new(deposit.amount),
    };
    let key = PublicKey::from_bytes(deposit.pubkey.as_bytes());
    let signature = Signature::from_bytes(deposit.signature.as_bytes());
    matches!((key, signature), (Ok(key), Ok(signature)) if signature.verify(&key, &message.signing_root(genesis.version)))
}

pub(super) fn router() -> Router<SharedChain> {
    Router::new().route("/eth/v1/beacon/states/head/pending_deposits", get(pending))
}

async fn pending(State(chain): State<SharedChain>) -> Response {
    let deposits = chain.deposits();
    let stalled = *chain.stalled_at();
    let (spec, head) = {
        let chain = chain.lock();
        (chain.spec().clone(), chain.head())
    };

    let mut queue = deposits.lock();
    if queue.is_hidden {
        return refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such route");
    }
    queue.advance(&spec, head);

    // A stalled beacon node hasn't seen the deposits after its own head.
    let known =
        queue.waiting.iter().filter(|deposit| stalled.is_none_or(|head| deposit.slot <= head));
    data(known.map(PendingDeposit::entry).collect::<Value>())
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_types::{
        ForkName, ForkSchedule, ForkVersion, GWEI_PER_ETH, ScheduledFork, UnixMillis,
    };

    use super::*;

    const GENESIS: ForkVersion = ForkVersion::new([1, 2, 3, 4]);

    fn spec() -> ChainSpec {
        let fork = ScheduledFork { name: ForkName::Phase0, epoch: Epoch::new(0), version: GENESIS };
        let forks = ForkSchedule::new(vec![fork], Epoch::FAR_FUTURE).unwrap();
        ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 1_000, 4, forks).unwrap()
    }

    /// Deposit file for the launchpad, signed by `by`.
    fn file(of: &SecretKey, by: &SecretKey, credentials: Root, eth: u64) -> Vec<u8> {
        let pubkey = ValidatorPubkey::new(of.public_key().to_bytes());
        let amount = Gwei::new(eth * GWEI_PER_ETH);
        let message =
            DepositMessage { pubkey, withdrawal_credentials: *credentials.as_bytes(), amount };
        let signature = by.sign(&message.signing_root(GENESIS)).to_bytes();
        let bare = |text: String| text.trim_start_matches("0x").to_owned();
        let entry = json!({
            "pubkey": bare(pubkey.to_string()),
            "withdrawal_credentials": bare(credentials.to_string()),
            "amount": amount.get(),
            "signature": bare(signature.to_string()),
        });
        serde_json::to_vec(&json!([entry])).unwrap()
    }

    // Shows: first-deposit
    #[test]
    fn first_signed_deposit_fixes_the_credentials() {
        let spec = spec();
        let deposits = Deposits::default();
        let own = SecretKey::from_bytes(&[1; 32]).unwrap();
        let unknown = SecretKey::from_bytes(&[2; 32]).unwrap();
        let key = ValidatorPubkey::new(own.public_key().to_bytes());
        let seen = |head| {
            let stake = deposits.stake(&key, &spec, Slot::new(head));
            stake.map(|stake| (stake.status, stake.balance.get() / GWEI_PER_ETH, stake.credentials))
        };
        assert_eq!(
            seen(0),
            Some(("active_ongoing", 32, DEFAULT_CREDENTIALS)),
            "unless it is expected"
        );
        deposits.expect([key]);
        assert_eq!(seen(0), None);
        let theirs = Root::new([1; 32]);
        deposits.take_file(&file(&own, &unknown, theirs, 5), Slot::new(1)).unwrap();
        deposits.take_file(&file(&own, &own, DEFAULT_CREDENTIALS, 1), Slot::new(2)).unwrap();
        deposits.take_file(&file(&own, &own, theirs, 1), Slot::new(3)).unwrap();
        assert_eq!(seen(8), None, "they are not final before the third epoch is");
        assert_eq!(seen(12), Some(("pending_initialized", 2, DEFAULT_CREDENTIALS)));
        deposits.top_up(key, Gwei::new(31 * GWEI_PER_ETH), Slot::new(13));
        assert_eq!(seen(24), Some(("pending_queued", 33, DEFAULT_CREDENTIALS)));
        assert_eq!(seen(32), Some(("active_ongoing", 33, DEFAULT_CREDENTIALS)));
    }
}
