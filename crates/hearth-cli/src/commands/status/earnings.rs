//! Balance, earnings and special duties in `hearth status`.

use hearth_api::earnings::{Coin, EarningsView, UpcomingDuties};
use hearth_api::view::{ClusterView, NetworkView};

use super::Detail;
use crate::words::{moment, span};

/// The lines for one cluster. There are none while its validators have no balance.
pub(crate) fn lines(
    cluster: &ClusterView,
    network: Option<&NetworkView>,
    detail: Detail,
    now_ms: u64,
) -> Vec<String> {
    let ClusterView { earnings, upcoming, .. } = cluster;
    let Some(network) = network else { return Vec::new() };
    if earnings.headline.is_empty() {
        return Vec::new();
    }

    let mut lines = vec![format!("  Balance: {}", earnings.headline)];
    if detail == Detail::Verbose {
        lines.extend(earned(earnings, &network.coin, now_ms));
        lines.extend(next(upcoming, cluster.resumes_ms, now_ms));
    } else {
        let assigned =
            UpcomingDuties { block_every_ms: None, sync_known_until_ms: None, ..*upcoming };
        lines.extend(next(&assigned, cluster.resumes_ms, now_ms));
    }
    lines
}

/// What the validators have earned and paid out, and what a missed duty costs.
fn earned(earnings: &EarningsView, coin: &Coin, now_ms: u64) -> Vec<String> {
    let EarningsView { day, week, total, .. } = earnings;
    let since = moment(earnings.since_ms, now_ms);
    let mut lines = vec![format!(
        "  Earned: {} in the last 24 hours, {} since {since}, excluding block tips",
        coin.change(day.gwei),
        coin.change(total.gwei)
    )];

    if week.withdrawn.get() > 0 {
        let amount = coin.amount(week.withdrawn.get());
        lines.push(format!("  Paid to the withdrawal address: {amount} this week"));
    }
    lines.extend(earnings.paid_back.iter().map(|paid| {
        format!("  After the exit, {}: {}", moment(paid.at_ms, now_ms), paid.sentence)
    }));
    if week.moved.get() > 0 {
        lines.push(format!(
            "  Other transfers, such as consolidations: {} this week",
            coin.amount(week.moved.get())
        ));
    }
    if total.unknown_hours > 0 {
        lines.push(format!("  Missing data, not included above: {} h", total.unknown_hours));
    }

    if let Some(miss) = earnings.miss {
        let [attestation, block] =
            [miss.attestation, miss.block].map(|gwei| coin.estimate(gwei.get()));
        lines.push(format!(
            "  A missed attestation costs about {attestation}, and a missed block about {block}"
        ));
    }
    lines
}

/// A warning to append to a duty's time, if it's due before `resumes_ms`. That's the earliest time
/// at which enough operators will be signing again after a planned pause.
pub(crate) fn wait_note(due_ms: u64, resumes_ms: Option<u64>) -> &'static str {
    if Some(due_ms) < resumes_ms { ", but too few operators will be signing then" } else { "" }
}

/// When the next block proposal and sync committee are expected.
fn next(upcoming: &UpcomingDuties, resumes_ms: Option<u64>, now_ms: u64) -> Vec<String> {
    let left = |at_ms: u64| span(at_ms.saturating_sub(now_ms));
    let block = match (upcoming.block_ms, upcoming.block_every_ms) {
        (Some(at_ms), _) => Some(format!("in {}{}", left(at_ms), wait_note(at_ms, resumes_ms))),
        (None, Some(every_ms)) => {
            Some(format!("not assigned yet. On average, you get one every {}", span(every_ms)))
        }
        (None, None) => None,
    };

    let committee = match (upcoming.sync_committee, upcoming.sync_known_until_ms) {
        (Some(term), _) if term.from_ms <= now_ms => {
            Some(format!("member for another {}", left(term.until_ms)))
        }
        (Some(term), _) => Some(format!(
            "starts in {} and lasts {}",
            left(term.from_ms),
            span(term.until_ms.saturating_sub(term.from_ms))
        )),
        (None, Some(until_ms)) => {
            Some(format!("not selected for at least the next {}", left(until_ms)))
        }
        (None, None) => None,
    };

    let lines = [("Next block", block), ("Sync committee", committee)];
    lines.into_iter().filter_map(|(name, text)| Some(format!("  {name}: {}", text?))).collect()
}

#[cfg(test)]
mod tests {
    use hearth_api::earnings::SyncCommitteeTerm;
    use hearth_types::HOUR_MS;

    use super::*;

    #[test]
    fn next_block_and_sync_committee_are_named_if_known() {
        let term = |from, until| {
            Some(SyncCommitteeTerm {
                from_ms: from * HOUR_MS,
                until_ms: until * HOUR_MS,
                validators: 1,
            })
        };
        let upcoming = |block_ms, sync_committee, known: Option<u64>| UpcomingDuties {
            block_ms,
            block_every_ms: known.map(|_| 3_408 * HOUR_MS),
            sync_committee,
            sync_known_until_ms: known.map(|hours| hours * HOUR_MS),
        };
        for (upcoming, expected) in [
            (upcoming(None, None, None), vec![]),
            (
                upcoming(None, None, Some(40)),
                vec![
                    "  Next block: not assigned yet. On average, you get one every 142 d 0 h",
                    "  Sync committee: not selected for at least the next 1 d 6 h",
                ],
            ),
            (
                upcoming(Some(10 * HOUR_MS + 60_000), term(9, 36), Some(63)),
                vec!["  Next block: in 1 min 0 s", "  Sync committee: member for another 1 d 2 h"],
            ),
            (
                upcoming(Some(10 * HOUR_MS + 60_000), term(36, 63), Some(63)),
                vec![
                    "  Next block: in 1 min 0 s",
                    "  Sync committee: starts in 1 d 2 h and lasts 1 d 3 h",
                ],
            ),
        ] {
            assert_eq!(next(&upcoming, None, 10 * HOUR_MS), expected);
        }

        let block = upcoming(Some(60_000), None, None);
        assert_eq!(next(&block, Some(60_000), 0), ["  Next block: in 1 min 0 s"]);
        assert_eq!(
            next(&block, Some(72_000), 0),
            ["  Next block: in 1 min 0 s, but too few operators will be signing then"]
        );
    }
}
