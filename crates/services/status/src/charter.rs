//! Display text for a cluster's charter (the service-level agreement between its operators) and for
//! the monthly report on it. In the report's data, a *vote* is an attestation.

use hearth_api::charter::{
    CharterForm, CharterLine, CharterReply, CharterState, CharterView, MonthReport, ReportReply,
    VoteBudget,
};
use hearth_text::text;
use hearth_types::HOUR_MS;

/// The length of the month for which the allowed misses are shown: 30 days.
const MONTH_MS: u64 = 30 * 24 * HOUR_MS;
/// 100% in basis points, the unit of a charter's targets.
const BASIS_POINTS: u64 = 10_000;

/// Fills in the display text of a reply: the terms of each charter, and the summary sentence.
/// `epoch_ms` is the length of an epoch, if the network is known.
pub fn describe_charters(reply: &mut CharterReply, epoch_ms: Option<u64>) {
    for charter in &mut reply.charters {
        charter.lines = describe_terms(&charter.form, epoch_ms);
    }
    reply.sentence = charter_sentence(reply);
}

/// Summarizes the state of the charters. A proposal that this operator hasn't signed comes first.
fn charter_sentence(reply: &CharterReply) -> String {
    let find_in_state =
        |state: CharterState| reply.charters.iter().find(|charter| charter.state == state);
    let has_my_signature = |charter: &CharterView| {
        charter
            .signatures
            .iter()
            .any(|signer| signer.operator == reply.me && signer.left_ms.is_none())
    };
    let proposal = find_in_state(CharterState::Proposed);
    match (proposal, find_in_state(CharterState::Applies), find_in_state(CharterState::Starts)) {
        (Some(proposal), _, _) if !has_my_signature(proposal) => text!("charter.proposed"),
        (_, Some(charter), _) if !has_my_signature(charter) => text!("charter.left"),
        (_, Some(_), _) => text!("charter.applies"),
        (_, None, Some(_)) => text!("charter.starts"),
        (Some(proposal), None, None) => {
            let missing = usize::from(reply.needed).saturating_sub(proposal.signatures.len());
            text!("charter.waiting", n = missing.max(1))
        }
        (None, None, None) => text!("charter.none"),
    }
}

fn describe_terms(form: &CharterForm, epoch_ms: Option<u64>) -> Vec<CharterLine> {
    let line = |name: String, value: String| CharterLine { name, value };

    // Show the signing target as the hours and attestations that an operator may miss in a month.
    let allowed_miss_rate = BASIS_POINTS.saturating_sub(form.signed_duties.into());
    let hour_tenths = MONTH_MS / HOUR_MS * allowed_miss_rate * 10 / BASIS_POINTS;
    let hours = format!("{}.{}", hour_tenths / 10, hour_tenths % 10);
    let share = format_hundredths(form.signed_duties);
    let duties = match epoch_ms {
        Some(epoch_ms) if epoch_ms > 0 => {
            text!(
                "charter.duties.missed",
                share,
                missed = MONTH_MS / epoch_ms * allowed_miss_rate / BASIS_POINTS,
                hours
            )
        }
        _ => text!("charter.duties.hours", share, hours),
    };

    let listed = |texts: &[String]| {
        if texts.is_empty() { text!("charter.nothing") } else { texts.join("; ") }
    };
    let successor =
        if form.successor.is_empty() { text!("charter.nothing") } else { form.successor.clone() };

    vec![
        line(
            text!("charter.votes.name"),
            text!("charter.votes.value", points = format_hundredths(form.late_votes)),
        ),
        line(text!("charter.duties.name"), duties),
        line(
            text!("charter.answer.name"),
            text!(
                "charter.answer.value",
                hours = text!("time.wholeHours", n = form.answer_hours),
                urgent = text!("time.wholeHours", n = form.urgent_answer_hours)
            ),
        ),
        line(text!("charter.absence.name"), text!("charter.absence.value", n = form.absence_hours)),
        line(text!("charter.drills.name"), text!("charter.drills.value", drills = form.drills)),
        line(text!("charter.tasks.name"), listed(&form.tasks)),
        line(text!("charter.money.name"), listed(&form.money)),
        line(text!("charter.leaving.name"), text!("charter.leaving.value", n = form.notice_days)),
        line(text!("charter.successor.name"), successor),
    ]
}

/// Fills in the summary sentence and the advice of a report. `name` is the name of its month.
pub fn describe_report(reply: &mut ReportReply, name: &str) {
    reply.sentence = report_sentence(&reply.report, name);
    let is_used_up = reply.report.budget.as_ref().is_some_and(VoteBudget::is_used_up);
    reply.advice = if is_used_up && !reply.is_final { Some(text!("monthly.usedUp")) } else { None };
}

fn report_sentence(report: &MonthReport, month: &str) -> String {
    let MonthReport { votes, on_time, network_missed, budget, .. } = report;
    if *votes == 0 {
        return text!("monthly.none", month);
    }
    // Rounded down, so that a missed target never looks like a met one.
    let format_percent = |part: u64, whole: u64| {
        let share = u128::from(part) * 1_000 / u128::from(whole.max(1));
        format!("{}.{}", share / 10, share % 10)
    };
    // `network_missed` is in millionths of an attestation.
    let votes_in_millionths = votes.saturating_mul(1_000_000);
    let ours = format_percent(*on_time, *votes);
    let network =
        format_percent(votes_in_millionths.saturating_sub(*network_missed), votes_in_millionths);
    match budget {
        Some(VoteBudget { allowed, used }) => {
            // The budget is in thousandths of an attestation.
            let used = used.div_ceil(1_000);
            let allowed = allowed / 1_000;
            text!("monthly.budget", month, ours, network, used, allowed)
        }
        None => text!("monthly.votes", month, ours, network),
    }
}

/// Formats a number of hundredths as a decimal without trailing zeros.
fn format_hundredths(hundredths: u32) -> String {
    match (hundredths / 100, hundredths % 100) {
        (whole, 0) => whole.to_string(),
        (whole, part) if part % 10 == 0 => format!("{whole}.{}", part / 10),
        (whole, part) => format!("{whole}.{part:02}"),
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::charter::CharterSigner;
    use hearth_types::Root;

    use super::*;

    fn form() -> CharterForm {
        CharterForm {
            late_votes: 100,
            signed_duties: 9_700,
            answer_hours: 24,
            urgent_answer_hours: 4,
            absence_hours: 8,
            drills: 2,
            notice_days: 30,
            ..CharterForm::default()
        }
    }

    #[test]
    fn line_shows_what_a_share_of_duties_allows() {
        let lines = describe_terms(&form(), Some(384_000));
        assert!(
            lines[1].value.contains("97%") && lines[1].value.contains("202"),
            "{}",
            lines[1].value
        );
        assert!(lines[1].value.contains("21.6 hours"), "{}", lines[1].value);
        assert!(describe_terms(&form(), None)[1].value.contains("21.6 hours"));
        assert!(lines[0].value.contains("1%"), "{}", lines[0].value);
        for (hundredths, expected) in [(100, "1"), (9_750, "97.5"), (9_705, "97.05"), (5, "0.05")] {
            assert_eq!(format_hundredths(hundredths), expected);
        }
    }

    #[test]
    fn sentence_asks_for_the_next_step() {
        let charter = |state, signers: &[u8]| CharterView {
            hash: Root::new([1; 32]),
            words: Vec::new(),
            state,
            form: form(),
            lines: Vec::new(),
            signatures: signers
                .iter()
                .map(|operator| CharterSigner { operator: *operator, signed_ms: 1, left_ms: None })
                .collect(),
        };
        use CharterState::{Applies, Past, Proposed, Starts};
        for (charters, start) in [
            (vec![], "You don't have a charter yet"),
            (vec![charter(Past, &[1, 2, 3])], "You don't have a charter yet"),
            (vec![charter(Proposed, &[2])], "A new charter has been proposed"),
            (
                vec![charter(Applies, &[1, 2, 3]), charter(Proposed, &[2])],
                "A new charter has been proposed",
            ),
            (vec![charter(Proposed, &[1])], "2 more operators"),
            (vec![charter(Proposed, &[1, 2])], "One more operator"),
            (vec![charter(Starts, &[1, 2, 3])], "Your charter takes effect on"),
            (
                vec![charter(Applies, &[1, 2, 3]), charter(Proposed, &[1])],
                "Your charter is in effect this",
            ),
            (vec![charter(Applies, &[2, 3, 4])], "You've left"),
        ] {
            let mut reply = CharterReply { charters, needed: 3, me: 1, ..CharterReply::default() };
            describe_charters(&mut reply, None);
            assert!(reply.sentence.starts_with(start), "{start}: {}", reply.sentence);
        }
    }

    #[test]
    fn november_has_its_sentence() {
        let report = |on_time, budget| MonthReport {
            votes: 6_750,
            on_time,
            network_missed: 6_750 * 14_000,
            budget,
            ..MonthReport::default()
        };
        let budget = |used| Some(VoteBudget { allowed: 67_500, used });
        for (report, sentence, is_used_up) in [
            (
                report(6_610, budget(45_500)),
                "November: 97.9% of your attestations were on time, vs. 98.6% for the network. You used 46 out of a budget of 67.",
                false,
            ),
            (
                report(6_610, None),
                "November: 97.9% of your attestations were on time, vs. 98.6% for the network.",
                false,
            ),
            (
                report(6_588, budget(80_000)),
                "November: 97.6% of your attestations were on time, vs. 98.6% for the network. You used 80 out of a budget of 67.",
                true,
            ),
            (MonthReport::default(), "No attestations have been counted for November yet.", false),
        ] {
            let mut reply = ReportReply { report, ..ReportReply::default() };
            describe_report(&mut reply, "November");
            assert_eq!((reply.sentence.as_str(), reply.advice.is_some()), (sentence, is_used_up));
        }
    }
}
