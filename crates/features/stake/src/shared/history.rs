//! Looks up the details that a shared stake's page shows: when and in which Ethereum transaction
//! the Safe ran each of its transactions (its *executions*), how long the members have been waiting
//! for finality, and what a payout would cost.
//!
//! All of this is only for display, so any lookup here may fail.

use std::time::Duration;

use hearth_api::shared_stake::{SharedMember, SharedReceipt, SharedStakeView};
use hearth_shared_stake::{Receipt, Rules};
use hearth_types::Wei;
use tokio::time::timeout;

use super::api_forms::{api_kind, api_transfer};
use super::history_facts::{HeadFacts, Inclusion, UnfinalizedBlock};
use super::safe::SafeReader;
use super::session::Session;

/// How long one round of lookups may take. The round at the next block continues with the rest.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// The app receives the whole view with each change, so the history is limited.
const MAX_RECEIPTS: usize = 50;
/// A payout can't be simulated before it is signed. These two are a rough estimate, and only used
/// for display.
const PAYOUT_BASE_GAS: u128 = 70_000;
const PAYOUT_GAS_PER_MEMBER: u128 = 16_000;

/// The results of one round of lookups.
pub(crate) struct Lookups {
    head: HeadFacts,
    inclusions: Vec<Inclusion>,
}

impl Lookups {
    /// Runs a round of lookups. Returns `None` if one has already run at this block, or if the
    /// client is already failing to read the Safe.
    pub(crate) async fn read(session: &Session, reader: &SafeReader) -> Option<Self> {
        if session.failure.is_some() || session.head_facts.read_at == Some(reader.blocks) {
            return None;
        }

        let rules = session.last_rules()?;
        let awaited = rules.newest_unfinalized_block();
        let mut missing = Vec::from_iter(rules.history().take(MAX_RECEIPTS));
        missing.retain(|receipt| !session.has_current_inclusion(receipt));

        let head = HeadFacts { read_at: Some(reader.blocks), ..HeadFacts::default() };
        let mut lookups = Self { head, inclusions: Vec::new() };
        let _elapsed =
            timeout(LOOKUP_TIMEOUT, lookups.fetch(session, reader, awaited, &missing)).await;
        Some(lookups)
    }

    /// Cancel-safe: each result is kept as soon as it arrives.
    async fn fetch(
        &mut self,
        session: &Session,
        reader: &SafeReader,
        awaited: Option<u64>,
        missing: &[Receipt],
    ) {
        self.head.gas_price = reader.gas_price().await;
        if let Some(number) = awaited {
            self.head.awaiting_finality =
                reader.block_time_ms(number).await.map(|at_ms| UnfinalizedBlock { number, at_ms });
        }

        // `missing` is sorted newest first. Stop at the first failure, because a client that has
        // pruned one block has pruned all older ones too.
        let safe = session.state().plan().safe();
        for &Receipt { hash, block, is_final, .. } in missing {
            let Some(transaction) = reader.transaction_of(safe, hash, block).await else { return };
            let Some(at_ms) = reader.block_time_ms(block).await else { return };
            self.inclusions.push(Inclusion { hash, block, is_final, at_ms, transaction });
        }
    }
}

impl Session {
    pub(crate) fn record_lookups(&mut self, lookups: Lookups) {
        self.head_facts = lookups.head;
        for inclusion in lookups.inclusions {
            self.stored.inclusions.retain(|known| known.hash != inclusion.hash);
            self.stored.inclusions.push(inclusion);
        }

        // Only keep what the view lists. A malicious client could otherwise report new executions
        // in every block, until the state file is too large to open.
        let listed: Vec<_> = self
            .last_rules()
            .map(|rules| rules.history().take(MAX_RECEIPTS).collect())
            .unwrap_or_default();
        self.stored
            .inclusions
            .retain(|inclusion| listed.iter().any(|receipt| inclusion.is_of(receipt)));
    }

    /// Adds the receipts, the wait for finality and the estimated payout fee to the view.
    pub(super) fn add_history(&self, view: &mut SharedStakeView, rules: &Rules<'_>) {
        let receipts = rules.history().take(MAX_RECEIPTS);
        view.history = receipts.map(|receipt| self.api_receipt(receipt, &view.members)).collect();

        // The Safe's nonce counts its executions.
        let executed = self.reading.as_ref().map_or(0, |reading| reading.nonce());
        view.history_is_partial = (view.history.len() as u64) < executed;

        let awaited = self
            .head_facts
            .awaiting_finality
            .filter(|block| Some(block.number) == rules.newest_unfinalized_block());
        view.finalizing_since_ms = awaited.map(|block| block.at_ms);
        view.payout_fee_wei = self.payout_fee();
    }

    fn payout_fee(&self) -> Option<Wei> {
        // After a failed read, the last gas price may be hours old.
        if self.failure.is_some() {
            return None;
        }

        let members = self.state().plan().members().len() as u128;
        let gas = PAYOUT_BASE_GAS + PAYOUT_GAS_PER_MEMBER * members;
        Some(self.head_facts.gas_price?.saturating_mul(gas))
    }

    fn inclusion(&self, receipt: &Receipt) -> Option<&Inclusion> {
        self.stored.inclusions.iter().find(|inclusion| inclusion.is_of(receipt))
    }

    /// Whether a receipt needs no lookup. One that has been finalized since is looked up again.
    fn has_current_inclusion(&self, receipt: &Receipt) -> bool {
        self.inclusion(receipt).is_some_and(|inclusion| inclusion.is_final == receipt.is_final)
    }

    fn api_receipt(&self, receipt: Receipt, members: &[SharedMember]) -> SharedReceipt {
        let inclusion = self.inclusion(&receipt);
        SharedReceipt {
            hash: receipt.hash,
            kind: receipt.kind.map(api_kind),
            amount_wei: receipt.amount,
            transfers: receipt
                .recipients
                .into_iter()
                .map(|recipient| api_transfer(recipient, members))
                .collect(),
            block: receipt.block,
            is_final: receipt.is_final,
            at_ms: inclusion.map(|inclusion| inclusion.at_ms),
            transaction: inclusion.map(|inclusion| inclusion.transaction),
        }
    }
}
