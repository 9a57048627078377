//! Describes a cluster's splits, and each step of a handover.

use std::collections::BTreeMap;

use hearth_api::view::ClusterView;
use hearth_api::xmss_splits::{
    OfferView, SplitPlan, SplitSummary, SplitView, SplitsView, TableState, TrialView,
};
use hearth_home::clock::format_date;
use hearth_text::listed;
use hearth_types::UnixMillis;
use hearth_xmss_owner::Inspection;

use crate::output::{self, counted, plain};
use crate::words::moment;

pub(super) const NO_SPLITS: &str = "This cluster has no new keys for Izar yet. If you have their keystores, run: \
     hearth keys split-xmss KEYSTORES";
pub(super) const NO_OTHER_CLIENT: &str = "Hearth can't see other computers. If a validator client also signs with \
     these keys, the validators can be slashed. Are you sure that no client has them, or their mnemonic?";
pub(super) const COMPARE_CODE: &str = "Have every operator read you the code from their own node, on a call. If it \
     differs, someone else could get their share. Does everyone have the same code?";
pub(super) const COMPARE_OFFER: &str = "Have the owner read you the offer's words, on a call. Does everyone have the \
     same ones?";
pub(super) const NOT_ACCEPTED: &str = "Nothing was accepted. If the words differ, the offer isn't the owner's. Tell the \
     others, and run: hearth keys split-xmss --decline";
pub(super) const HOW_TO_RENEW: &str =
    "\nTo renew a split, the owner runs: hearth keys split-xmss KEYSTORES";
pub(super) const OTHER_OFFER: &str = "\nYour node's offer isn't the last one that was made on this computer. If you made it \
     on another one, read the words there. Otherwise, don't let anyone accept it, and run: hearth keys split-xmss --cancel";
pub(super) const ACCEPT_BY_WORDS: &str = "To accept an offer, enter the words that its owner reads to you: hearth keys split-xmss --accept WORDS";
pub(super) const STORE_OFFLINE: &str = "Store each keystore offline now, with its two caches and its updated \
     signing_protection file. You'll need all of them to renew the split. Never load them into a validator \
     client while the cluster signs.";

/// Knows the names of a cluster's operators.
pub(in crate::commands::keys) struct SplitTexts(BTreeMap<u8, String>);

impl SplitTexts {
    pub(in crate::commands::keys) fn new(cluster: &ClusterView) -> Self {
        Self(cluster.seats.iter().map(|seat| (seat.number, plain(&seat.called()))).collect())
    }

    pub(super) fn names(&self, operators: impl IntoIterator<Item = u8>) -> String {
        listed(&Vec::from_iter(operators.into_iter().filter_map(|number| self.0.get(&number))))
    }

    /// The operators who aren't among these.
    fn others(&self, operators: &[u8]) -> Vec<u8> {
        self.0.keys().copied().filter(|number| !operators.contains(number)).collect()
    }

    /// One paragraph for each part of the state.
    pub(in crate::commands::keys) fn state(&self, view: &SplitsView, now_ms: u64) -> Vec<String> {
        let mut paragraphs = Vec::new();
        if let Some(keys) = view.keys.as_ref().filter(|keys| !keys.started_by.is_empty()) {
            paragraphs.push(match &keys.code {
                Some(shown) => code(&shown.words),
                None => format!("\nWaiting for the node of {}.", self.names(keys.missing.clone())),
            });
        }
        paragraphs.extend(view.offers.iter().flat_map(|offer| self.offer(offer)));

        for split in &view.splits {
            let stage = self.stage(split, now_ms);
            paragraphs.push(format!("Validator {}'s split {stage}", split.summary.index));
        }
        if view.splits.iter().any(|split| self.is_delivered(split)) {
            paragraphs.extend(view.last_trial.iter().map(|trial| self.trial(trial, now_ms)));
        }
        paragraphs
            .extend(view.problems.iter().map(|problem| format!("Problem: {}", plain(problem))));
        paragraphs
    }

    /// Until then, a failed trial signature is expected.
    fn is_delivered(&self, split: &SplitView) -> bool {
        let complete = split.operators.iter().filter(|holder| holder.table_percent >= 100);
        split.signing.is_ready || complete.count() == self.0.len()
    }

    fn offer(&self, offer: &OfferView) -> Vec<String> {
        if offer.is_own {
            let declined = offer.declined_by.iter().map(|number| self.names([*number]));
            return declined.map(|name| format!("Your offer was declined by {name}.")).collect();
        }

        let bytes = offer.splits.iter().map(|split| split.table_bytes).fold(0, u64::saturating_add);
        vec![format!(
            "\nOffer from {}, which takes {} on your disk:\n{}\n\nThe offer's words:\n{}",
            self.names([offer.from]),
            size(bytes),
            summaries(offer.splits.iter()),
            rows(&offer.code.words)
        )]
    }

    fn stage(&self, split: &SplitView, now_ms: u64) -> String {
        if split.has_registered_key == Some(false) {
            return "doesn't have the registered key, so it can't sign. Split the registered key."
                .into();
        }
        if let TableState::Fetching { problem: Some(problem), .. } = &split.table {
            return format!("has no table on this node: {}", plain(problem));
        }

        let holders = Vec::from_iter(split.operators.iter().map(|holder| holder.operator));
        let awaited = self.others(&holders);
        let tables =
            split.operators.iter().filter(|holder| holder.table_percent < 100).map(|holder| {
                let name = self.names([holder.operator]);
                if holder.cannot_store {
                    format!("{name} can't store it, and needs to free disk space")
                } else {
                    // Each change prints a line.
                    format!("{name} {}%", holder.table_percent / 25 * 25)
                }
            });
        let tables = Vec::from_iter(tables).join(", ");

        let date = |at_ms| moment(at_ms, now_ms);
        match (split.signing.is_ready, split.signing.epochs) {
            (false, _) if !awaited.is_empty() => {
                format!("is waiting for {} to accept it or come online.", self.names(awaited))
            }
            (false, _) if !tables.is_empty() => format!("is waiting for the table: {tables}."),
            (false, _) => "is waiting for the trial signatures.".into(),
            (true, None) => "is ready. The operators are agreeing on when it takes over.".into(),
            (true, Some(epochs)) if now_ms < epochs.from_ms => {
                format!(
                    "is ready, and signs from {} until {}.",
                    date(epochs.from_ms),
                    date(epochs.until_ms)
                )
            }
            (true, Some(epochs)) if now_ms < epochs.until_ms => {
                format!("is in use until {}.", date(epochs.until_ms))
            }
            (true, Some(epochs)) => format!("ended at {}.", date(epochs.until_ms)),
        }
    }

    fn trial(&self, trial: &TrialView, now_ms: u64) -> String {
        let result =
            if trial.can_sign { "the cluster can sign" } else { "too few operators can sign" };
        let mut lines =
            vec![format!("Last trial signature at {}: {result}.", moment(trial.at_ms, now_ms))];

        for (number, name) in &self.0 {
            let state = match trial.operators.iter().find(|operator| operator.number == *number) {
                Some(operator) if operator.sits_out => match operator.until_ms {
                    Some(until_ms) => format!("sits out until {}", moment(until_ms, now_ms)),
                    None => "sits out until its beacon node is synced".into(),
                },
                Some(operator) if operator.proven && operator.only_attests => {
                    "only attests for now".into()
                }
                Some(operator) if operator.proven => continue,
                _ => "wasn't part of a valid signature".into(),
            };
            lines.push(format!("  {name} {state}"));
        }
        lines.join("\n")
    }
}

pub(super) fn cost(plan: &SplitPlan) -> String {
    let free = plan.free_bytes.map(|bytes| format!(" Your node has {} free.", size(bytes)));
    let mut text = format!(
        "Splitting the keys of {} takes {} of disk space on every operator's node, and up to {} of \
         upload from yours.{}\n{}",
        counted(plan.splits.len(), "validator"),
        size(plan.disk_bytes),
        size(plan.upload_bytes),
        free.unwrap_or_default(),
        summaries(plan.splits.iter().map(|split| &split.summary))
    );
    if !plan.unregistered.is_empty() {
        let validators = counted(plan.unregistered.len(), "validator");
        text += &format!("\nThis leaves out {validators} without a finalized registration.");
    }
    text
}

pub(super) fn found(inspection: &Inspection, view: &SplitsView) -> String {
    let mut lines = vec!["\nKeystores, which stay on this computer:".to_owned()];
    for keystore in &inspection.keystores {
        let is_split =
            view.splits.iter().any(|split| split.summary.validator == keystore.validator);
        let renews = if is_split { " (renews its split)" } else { "" };
        lines.push(format!("  {}{renews}  {}", keystore.index, keystore.path.display()));
    }
    lines.extend(
        inspection.missing.iter().map(|index| format!("  {index}  not found, and left out")),
    );
    lines.join("\n")
}

pub(super) fn code(words: &[String]) -> String {
    format!(
        "\nThe code for the operators' encryption keys, which the owner compares with everyone:\n{}\n\
         Each operator sees it in the app, or with: hearth keys split-xmss",
        rows(words)
    )
}

pub(super) fn own_offer(words: &[String]) -> String {
    format!(
        "\nYour offer's words, which each operator compares with yours before accepting:\n{}\n",
        rows(words)
    )
}

fn summaries<'a>(splits: impl Iterator<Item = &'a SplitSummary>) -> String {
    let lines = splits.map(|SplitSummary { index, from_ms, until_ms, table_bytes, .. }| {
        format!(
            "  Validator {index}: {} to {}, {}",
            date(*from_ms),
            date(*until_ms),
            size(*table_bytes)
        )
    });
    Vec::from_iter(lines).join("\n")
}

fn rows(words: &[String]) -> String {
    output::words(&Vec::from_iter(words.iter().map(String::as_str)))
}

fn date(at_ms: u64) -> String {
    format_date(UnixMillis::new(at_ms))
}

fn size(bytes: u64) -> String {
    indicatif::DecimalBytes(bytes).to_string()
}
