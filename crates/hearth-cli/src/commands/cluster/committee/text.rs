//! Terminal text for setting up a committee: a cluster on SSV Network that includes professional
//! operators.
//!
//! Names and other text from outside go through `plain`, which replaces control characters.

use std::path::Path;

use hearth_api::committee::{Committee, CommitteeAction, CommitteeSeat, CommitteeTerms};
use hearth_api::seats::SeatKind;
use hearth_api::setup::{SetupStep, SetupStepState};

use crate::commands::doctor::reach;
use crate::output;
use crate::output::plain;
use crate::plan_text::{LINK_REVEALS_IP, SSV_SEAT_REVEALS_IP, lido_of};

/// The plan, the state of each step, and the command to run next.
pub(super) fn checklist(committee: &Committee) -> String {
    let mut parts =
        vec![summary(committee), Vec::from_iter(committee.steps.iter().map(step)).join("\n")];
    if committee.seats.iter().any(|seat| seat.link.is_some()) {
        parts.push(LINK_REVEALS_IP.to_owned());
    }
    for seat in &committee.seats {
        if let Some(link) = &seat.link {
            parts.push(format!(
                "Send this link to the friend who will take seat {}:\n{}",
                seat.number,
                plain(link)
            ));
        }
        if !seat.words.is_empty() {
            parts.push(words(committee, seat));
        }
    }

    // While the owner is inviting friends, say if those can't reach this node.
    let is_inviting = committee.due == Some(CommitteeAction::Invite);
    let obstacle = committee.reach.as_ref().filter(|reach| is_inviting && reach.remedy.is_some());
    parts.extend(obstacle.map(|obstacle| reach::text(Some(obstacle))));
    parts.extend(committee.trouble.iter().map(|trouble| format!("Problem: {}", plain(trouble))));

    let (purpose, command) = next(committee);
    parts.push(format!("{purpose}:\n  {command}"));
    parts.join("\n\n")
}

/// Everything that the owner confirms before the key ceremony.
pub(super) fn summary(committee: &Committee) -> String {
    let mut lines = vec![terms(&committee.terms), String::new()];
    lines.extend(committee.seats.iter().map(seat));

    let review = committee.verdict.iter().chain(&committee.price).map(|sentence| plain(sentence));
    let warnings = committee.warnings.iter().map(|warning| format!("Warning: {}", plain(warning)));
    lines.push(String::new());
    lines.extend(review.chain(warnings));
    lines.join("\n").trim_end().to_owned()
}

/// Describes an invitation to the friend who is about to accept it.
pub(crate) fn invitation(owner: &str, invited: &CommitteeTerms) -> String {
    let professionals =
        invited.seats.iter().filter(|kind| **kind == SeatKind::Professional).count();
    format!(
        "{} has invited you to a cluster of {} operators, including {}.\n\n\
         {}\n\nYour computer will become a private SSV operator that charges no fee. You don't deposit \
         anything, but you pay gas for two transactions from your own wallet. Your execution client must \
         keep all historical event logs.\n\n{SSV_SEAT_REVEALS_IP}",
        plain(owner),
        invited.seats.len(),
        output::counted(professionals, "professional"),
        terms(invited),
    )
}

/// Shows the words that the owner and the friend in this seat have to compare.
pub(super) fn words(committee: &Committee, seat: &CommitteeSeat) -> String {
    let other = plain(committee.invited_by.as_ref().unwrap_or(&seat.name));
    let words = Vec::from_iter(seat.words.iter().map(String::as_str));
    format!(
        "Call {other}, and compare these words for seat {}:\n{}",
        seat.number,
        output::words(&words)
    )
}

fn terms(terms: &CommitteeTerms) -> String {
    format!(
        "SSV Network plan on {}: {} with {} ETH{}\n  withdrawal address  {}\n  owner's account     {}",
        plain(&terms.network),
        output::counted(terms.validators as usize, "validator"),
        terms.amount_eth,
        if terms.compounding { ", compounding" } else { "" },
        plain(&terms.withdrawal_address),
        plain(&terms.account),
    )
}

/// Describes one seat. The operator's name comes after the facts from the chain, so that a crafted
/// name can't pass for one of them.
fn seat(seat: &CommitteeSeat) -> String {
    let kind = match seat.kind {
        SeatKind::Me => "you",
        SeatKind::Friend => "friend",
        SeatKind::Professional | SeatKind::Charon => "professional",
    };
    let mut cells = vec![format!("{:>3}  {kind:<12}", seat.number)];
    cells.extend(
        seat.operator
            .iter()
            .map(|it| format!("operator {}, owned by {}", it.number, plain(&it.account))),
    );
    if !seat.name.is_empty() {
        cells.push(format!("“{}”", plain(&seat.name)));
    }
    cells.push(plain(&seat.state));
    cells.join("  ").trim_end().to_owned()
}

fn step(step: &SetupStep) -> String {
    let (state, text) = match step.state {
        SetupStepState::Done => ("done", ""),
        SetupStepState::Later => ("", ""),
        SetupStepState::Running => ("running", step.text.as_str()),
        SetupStepState::Waiting => ("waiting", step.text.as_str()),
        SetupStepState::Open | SetupStepState::Skipped => ("to do", step.text.as_str()),
    };
    let separator = if text.is_empty() { "" } else { ": " };
    format!("  {state:<8} {}{separator}{}", step.title, plain(text))
}

/// Returns the purpose of the next command, and the command itself.
fn next(committee: &Committee) -> (&'static str, String) {
    const SEND: &str = "hearth cluster committee send --browser";
    let (purpose, command) = match committee.due {
        None if committee.finished => ("All steps are done. To see the status", "hearth status"),
        None => ("Keep your node running, and check back later", "hearth cluster committee"),
        Some(CommitteeAction::SetClient) => (
            "Next, set execution-client in the settings, or let Hearth install clients",
            "hearth clients suggest",
        ),
        Some(CommitteeAction::CreateKey) => {
            ("Next, create your operator key and its backup", "hearth ssv operator create FILE")
        }
        Some(CommitteeAction::TestKeyBackup) => {
            ("Next, test the key's backup", "hearth backup test FILE")
        }
        Some(CommitteeAction::Invite) => {
            ("Check back once your friend has joined", "hearth cluster committee")
        }
        Some(CommitteeAction::CompareWords) => {
            ("Next, confirm the words", "hearth cluster committee words")
        }
        Some(CommitteeAction::SetAccount) => {
            ("Next, set your account", "hearth cluster committee account ADDRESS")
        }
        Some(CommitteeAction::RegisterOperator) => ("Next, register your operator", SEND),
        Some(CommitteeAction::AdmitOwner) => {
            ("Next, add the owner's account to your allowlist", SEND)
        }
        Some(CommitteeAction::Choose) => (
            "Next, get suggestions. The directory's server and the candidates will see your IP address",
            "hearth cluster committee choose --load-directory",
        ),
        Some(CommitteeAction::Begin) => ("Next, create the keys", "hearth cluster committee begin"),
        Some(CommitteeAction::Backup) => {
            ("Next, back up the proofs", "hearth cluster committee backup FOLDER")
        }
        Some(CommitteeAction::Register) => ("Next, register the validators", SEND),
        Some(CommitteeAction::SetFeeRecipient) => ("Next, set Lido's fee recipient", SEND),
        Some(CommitteeAction::Deposit) => {
            let file =
                output::argument(Path::new(committee.keyshares.as_deref().unwrap_or("FILE")));
            if lido_of(&committee.terms.withdrawal_address).is_some() {
                return (
                    "Next, check the file for Lido",
                    format!("hearth validator deposit send --keyshares {file}"),
                );
            }
            return (
                "Next, make the deposit, unless you've already sent it",
                format!("hearth validator deposit send --keyshares {file} --browser"),
            );
        }
    };
    (purpose, command.to_owned())
}
