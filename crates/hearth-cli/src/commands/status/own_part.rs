//! Formats an SSV operator's own performance and its committees, for the status and the monthly
//! report.
//!
//! A *committee* is a group of SSV operators that run validators together. It's a *customer*
//! committee if none of those validators belong to this node's owner.

use std::cmp::Reverse;

use anyhow::Context;
use hearth_api::health::{HealthState, headline};
use hearth_api::ssv_operator::{OperatorTerms, OwnMonth, OwnVotes};
use hearth_api::view::{ClusterView, NodeView};

use super::Detail;
use crate::output::counted;

/// The most customer committees that `hearth status` lists.
const SHOWN_COMMITTEES: usize = 5;

/// The operator's lines in `hearth status`. Their number is bounded, however many committees there
/// are. The short form leaves out healthy committees.
pub(crate) fn summary(view: &NodeView, detail: Detail) -> Vec<String> {
    let Some(operator) = &view.node.ssv_operator else { return Vec::new() };
    // Don't repeat the sentence if it's already the node's headline.
    let mut lines = Vec::from_iter(
        (operator.sentence != view.health.sentence).then(|| operator.sentence.clone()),
    );
    let Some(number) = operator.number else { return lines };

    let peers = counted(operator.peers as usize, "peer");
    lines.push(format!(
        "\nSSV operator {number}: {}, {peers}",
        counted(view.committees().count(), "committee")
    ));
    lines.push(format!("  Signed: {}", signed(operator.record.day)));
    lines
        .extend(operator.terms.iter().map(|terms| format!("  Your earnings: {}", earnings(terms))));
    if operator.liquidated > 0 {
        let validators = counted(operator.liquidated as usize, "validator");
        lines.push(format!("  Liquidated: {validators}, with no duties or fees until reactivated"));
    }

    let customers = || view.committees().filter(|committee| committee.for_customers);
    let listed = customers().filter(|committee| {
        detail == Detail::Verbose || committee.health.state != HealthState::Healthy
    });
    lines.extend(committee_rows(listed).into_iter().take(SHOWN_COMMITTEES));
    let all = customers().count();
    if all > SHOWN_COMMITTEES {
        let failing = customers()
            .filter(|committee| committee.health.state == HealthState::NotSigning)
            .count();
        lines.push(format!(
            "  Not signing: {failing} of {all} customer committees   (hearth ssv operator status)"
        ));
    }
    lines
}

/// One line for each committee, the worst first.
pub(crate) fn committee_rows<'a>(committees: impl Iterator<Item = &'a ClusterView>) -> Vec<String> {
    let mut committees = Vec::from_iter(committees);
    committees.sort_by_key(|committee| Reverse((committee.health.state, committee.validators)));
    let row = |committee: &ClusterView| {
        let validators = counted(committee.validators as usize, "validator");
        format!("  {} ({validators}): {}", committee.name, headline(&committee.health, false))
    };
    committees.into_iter().map(row).collect()
}

/// The share of the last day's attestations that the operator signed.
pub(crate) fn signed(day: OwnVotes) -> String {
    match day.signed_percent() {
        Some(percent) => format!("{percent}% of attestations in the last 24 hours"),
        None => "no attestations recorded in the last 24 hours".into(),
    }
}

pub(crate) fn earnings(terms: &OperatorTerms) -> String {
    match terms.token_earnings.as_deref() {
        None | Some("0") => format!("{} ETH", terms.earnings),
        Some(tokens) => format!("{} ETH and {tokens} SSV", terms.earnings),
    }
}

/// Finds the record of the `wanted` month, or by default the latest one with duties.
pub(crate) fn month<'a>(view: &'a NodeView, wanted: Option<&str>) -> anyhow::Result<&'a OwnMonth> {
    let operator = view
        .node
        .ssv_operator
        .as_ref()
        .context("this node isn't running an SSV operator, so leave out --ssv")?;
    let months = &operator.record.months;
    let latest = months.first().context(
        "your operator has no attestations to report yet. Try again after its first one",
    )?;

    let Some(wanted) = wanted else { return Ok(latest) };
    months.iter().find(|known| known.month == wanted).with_context(|| {
        let known = Vec::from_iter(months.iter().map(|known| known.month.as_str()));
        format!(
            "your operator has no report for {wanted:?}. Choose one of these months: {}",
            known.join(", ")
        )
    })
}

/// Formats a monthly report, as plain text or with a Markdown table.
pub(crate) fn report(OwnMonth { month, votes }: &OwnMonth, markdown: bool) -> String {
    let mut lines = vec![match votes.signed_percent() {
        Some(percent) => {
            format!(
                "In {month}, your operator signed {percent}% of its attestations across all committees.\n"
            )
        }
        None => {
            format!(
                "In {month}, none of your operator's committees reached consensus on an attestation.\n"
            )
        }
    }];

    if markdown {
        lines.push("| attestations | number |\n| --- | ---: |".into());
    }
    for (name, count) in [
        ("signed by this node", votes.signed),
        ("missed by this node", votes.missed),
        ("signed by no operator, not counted", votes.undecided),
    ] {
        lines.push(if markdown {
            format!("| {name} | {count} |")
        } else {
            format!("{count:>10}  {name}")
        });
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_api::feature::Feature;
    use hearth_testkit::cluster_view;

    use super::*;

    #[test]
    fn status_of_200_committees_is_short_and_begins_with_the_failing_one() {
        let committee = ClusterView {
            for_customers: true,
            features: vec![Feature::OperatorKey, Feature::SigningHistory],
            validators: 15,
            ..cluster_view()
        };
        let mut view = NodeView { clusters: vec![committee; 200], ..NodeView::default() };
        view.node.ssv_operator.get_or_insert_default().number = Some(7);
        view.clusters[150].name = "SSV 7, 8, 9 and 10".into();
        view.clusters[150].health.state = HealthState::NotSigning;

        let lines = summary(&view, Detail::Verbose);
        assert_eq!(lines.len(), 8, "{lines:#?}");
        assert!(
            lines[2].contains("SSV 7, 8, 9 and 10") && lines[7].contains("1 of 200"),
            "{lines:#?}"
        );
    }

    #[test]
    fn report_leaves_out_undecided_votes_and_names_the_months_that_exist() {
        let mut view = NodeView::default();
        let votes = OwnVotes { signed: 9_999, missed: 1, undecided: 5_000 };
        view.node
            .ssv_operator
            .get_or_insert_default()
            .record
            .months
            .push(OwnMonth { month: "2026-11".into(), votes });
        assert!(report(month(&view, None).unwrap(), false).contains("signed 99.9%"));
        assert!(month(&view, Some("May")).unwrap_err().to_string().ends_with("2026-11"));
    }
}
