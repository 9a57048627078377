//! Compares a cluster's attestations (*votes*, in the data) with those of the whole network, and
//! with an earlier period. A vote is *on time* if it's in the first block that could include it.
//!
//! The cluster and the network are measured in the same slots, so late blocks and bad days on the
//! network have little effect on the difference.

use hearth_api::earnings::Coin;
use hearth_api::performance::{PerformanceReply, PerformanceResult, VoteSums};
use hearth_text::text;
use hearth_types::{AttestationReward, GWEI_PER_ETH, Gwei, ValidatorIndex};

use crate::earnings::{COMPOUNDING_STAKE, MAX_LEAK_DIVISOR};

/// A comparison needs at least this many attestations on each side.
const MIN_VOTES: i64 = 500;
/// The z-score for a 95% confidence interval.
const Z_95: f64 = 1.959_964;
/// 365.25 days.
const YEAR_MS: i128 = 31_557_600_000;

/// Converts the rewards for one attestation into sums that can be added up. `stake` is the
/// validator's effective balance, and `is_ours` is whether this operator signed the attestation.
///
/// Returns `None` if the numbers are impossible (such as more than the ideal reward), which means
/// that the beacon node's response was wrong.
pub fn vote_rewards(
    paid: &AttestationReward,
    ideal: &AttestationReward,
    stake: Gwei,
    is_ours: bool,
) -> Option<VoteSums> {
    let signed = |gwei: u64| i64::try_from(gwei).unwrap_or(i64::MAX);
    // No real reward or penalty for one epoch exceeds the worst inactivity leak.
    let limit = signed(stake.get() / MAX_LEAK_DIVISOR);
    let parts = [(paid.source, ideal.source), (paid.target, ideal.target), (paid.head, ideal.head)];
    let is_possible =
        parts.into_iter().all(|(paid, ideal)| (-limit..=ideal).contains(&paid) && ideal <= limit)
            && (-limit..=0).contains(&paid.inactivity)
            && stake.get() <= COMPOUNDING_STAKE;

    // If the others attested without this operator, a solo validator would have missed the reward,
    // and also paid the source and target penalties.
    let avoided = ideal.source.saturating_add(ideal.target);
    let is_saved = paid.attested() && !is_ours;
    is_possible.then(|| VoteSums {
        rewarded: 1,
        earned: paid.total(),
        ideal: ideal.total(),
        saved: if is_saved { paid.total().saturating_add(avoided) } else { 0 },
        stake: signed(stake.get() / GWEI_PER_ETH),
        ..VoteSums::default()
    })
}

/// Fills in the results and the summary sentence of `reply`, from the sums that it already holds.
/// `coin` and `epoch_ms` describe the network, if it's known.
pub fn compare(reply: &mut PerformanceReply, coin: Option<&Coin>, epoch_ms: Option<u64>) {
    let before = reply.before;
    let after = reply.after;
    reply.sentence = sentence(&after);
    reply.results = vec![
        against_network(&after),
        before_and_after(&before, &after, &reply.watched),
        earned(&after),
        yearly(&after, epoch_ms),
        saved(&after, coin),
    ];
}

fn sentence(sums: &VoteSums) -> String {
    let Some([ours, network]) = on_time_rates(sums) else { return text!("performance.none") };
    if sums.votes < MIN_VOTES {
        return text!("performance.few", n = sums.votes, needed = MIN_VOTES);
    }
    let verdict = ours.minus(network).verdict(sums.votes);
    let [ours, network] = [ours, network].map(|share| format!("{:.1}", 100.0 * share.part));
    match verdict {
        PerformanceVerdict::Inconclusive => text!("performance.same", ours, network),
        PerformanceVerdict::More => text!("performance.more", ours, network),
        PerformanceVerdict::Less => text!("performance.less", ours, network),
    }
}

fn against_network(sums: &VoteSums) -> PerformanceResult {
    let name = text!("performance.network.name");
    let Some([ours, network]) = on_time_rates(sums) else {
        return unknown(name, text!("performance.network.none"));
    };
    let difference = ours.minus(network);
    let [ours, network] = [ours, network].map(|share| format!("{:.2}", 100.0 * share.part));
    let detail = text!("performance.network.detail", n = sums.votes, ours, network);
    PerformanceResult { name, value: difference.text(sums.votes), detail }
}

/// Reports how the cluster's lead over the network has changed between two periods. Measuring
/// against the network cancels out a month that was bad for everyone.
fn before_and_after(
    before: &VoteSums,
    after: &VoteSums,
    watched: &[ValidatorIndex],
) -> PerformanceResult {
    let name = text!("performance.change.name");
    let (Some([ours_before, network_before]), Some([ours, network])) =
        (on_time_rates(before), on_time_rates(after))
    else {
        return unknown(name, text!("performance.change.none"));
    };
    let change = ours.minus(ours_before).shifted(network_before.part - network.part);
    let votes = before.votes.min(after.votes);
    let detail = if votes < MIN_VOTES {
        text!("performance.change.few", votes, needed = MIN_VOTES)
    } else {
        let [least, most] = [change.lower, change.upper].map(|points| format!("{points:.2}"));
        text!("performance.change.detail", least, most)
    };
    let detail = match watched {
        [] => detail,
        [only] => text!("performance.change.ofOne", detail, validator = only),
        several => text!("performance.change.ofSeveral", detail, validators = several.len()),
    };
    PerformanceResult { name, value: change.text(votes), detail }
}

/// Describes the attestations of a *watched* validator, which the node only tracks for comparison.
pub fn watch_result(sums: &VoteSums) -> String {
    let Some([ours, network]) = on_time_rates(sums) else {
        return text!("performance.network.none");
    };
    let [ours, network] = [ours, network].map(|share| format!("{:.2}", 100.0 * share.part));
    text!("performance.watched", ours, n = sums.votes, network)
}

/// The rewards as a percentage of the ideal rewards.
fn earned(sums: &VoteSums) -> PerformanceResult {
    let name = text!("performance.earned.name");
    if sums.ideal <= 0 {
        return unknown(name, text!("performance.earned.none"));
    }
    let share = 100.0 * ratio(sums.earned.into(), sums.ideal.into());
    let detail = text!("performance.earned.detail");
    PerformanceResult { name, value: format!("{share:.1}%"), detail }
}

/// The rewards as an annual rate of return.
fn yearly(sums: &VoteSums, epoch_ms: Option<u64>) -> PerformanceResult {
    let name = text!("performance.yearly.name");
    let Some(epoch_ms) = epoch_ms.filter(|epoch_ms| *epoch_ms > 0 && sums.stake > 0) else {
        return unknown(name, text!("performance.earned.none"));
    };
    // Each attestation stands for the stake of its validator in one epoch.
    let staked = i128::from(sums.stake) * i128::from(GWEI_PER_ETH) * i128::from(epoch_ms);
    let in_a_year = |gwei: i64| format!("{:.2}", 100.0 * ratio(i128::from(gwei) * YEAR_MS, staked));
    let detail = text!("performance.yearly.detail", ideal = in_a_year(sums.ideal));
    PerformanceResult { name, value: format!("{}%", in_a_year(sums.earned)), detail }
}

/// What the other operators earned and avoided in penalties while this node wasn't signing.
fn saved(sums: &VoteSums, coin: Option<&Coin>) -> PerformanceResult {
    let name = text!("performance.saved.name");
    let coin = match coin {
        Some(coin) if sums.rewarded > 0 => coin,
        _ => return unknown(name, text!("performance.earned.none")),
    };
    let value = coin.amount(u64::try_from(sums.saved).unwrap_or_default());
    PerformanceResult { name, value, detail: text!("performance.saved.detail") }
}

fn unknown(name: String, detail: String) -> PerformanceResult {
    PerformanceResult { name, value: text!("performance.unknown"), detail }
}

/// Result of a comparison.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum PerformanceVerdict {
    /// There are too few attestations, or chance alone can explain the difference.
    Inconclusive,
    More,
    Less,
}

/// The fraction of attestations that were on time (`part`, from 0 to 1), with the bounds of its 95%
/// confidence interval.
#[derive(Clone, Copy, Debug)]
struct OnTimeRate {
    part: f64,
    low: f64,
    high: f64,
}

impl OnTimeRate {
    /// Computes the Wilson score interval for `part` successes out of `whole`.
    ///
    /// Source: E. B. Wilson, "Probable inference, the law of succession, and statistical inference"
    /// (1927).
    fn new(part: i64, whole: i64) -> Self {
        let count = f64::from(i32::try_from(whole).unwrap_or(i32::MAX));
        let part = ratio(part.into(), whole.into());
        let z_squared = Z_95 * Z_95;
        let spread =
            Z_95 * (part * (1.0 - part) / count + z_squared / (4.0 * count * count)).sqrt();
        let center = part + z_squared / (2.0 * count);
        let scale = 1.0 + z_squared / count;
        Self { part, low: (center - spread) / scale, high: (center + spread) / scale }
    }

    /// Computes the difference between two rates, with its confidence interval.
    ///
    /// Source: R. G. Newcombe, "Interval estimation for the difference between independent
    /// proportions" (1998), method 10.
    fn minus(self, other: Self) -> Difference {
        let difference = self.part - other.part;
        let below = (self.part - self.low).hypot(other.high - other.part);
        let above = (self.high - self.part).hypot(other.part - other.low);
        let [points, lower, upper] =
            [difference, difference - below, difference + above].map(|share| 100.0 * share);
        Difference { points, lower, upper }
    }
}

/// The difference between two rates in percentage points, with the bounds of its 95% confidence
/// interval.
#[derive(Clone, Copy, Debug)]
struct Difference {
    points: f64,
    lower: f64,
    upper: f64,
}

impl Difference {
    fn shifted(self, share: f64) -> Self {
        let by = 100.0 * share;
        Self { points: self.points + by, lower: self.lower + by, upper: self.upper + by }
    }

    /// Whether the difference is significant. `votes` is the number of attestations on the smaller
    /// side.
    fn verdict(self, votes: i64) -> PerformanceVerdict {
        match self {
            _ if votes < MIN_VOTES => PerformanceVerdict::Inconclusive,
            Self { lower, .. } if lower > 0.0 => PerformanceVerdict::More,
            Self { upper, .. } if upper < 0.0 => PerformanceVerdict::Less,
            _ => PerformanceVerdict::Inconclusive,
        }
    }

    fn text(self, votes: i64) -> String {
        match self.verdict(votes) {
            PerformanceVerdict::Inconclusive => text!("performance.tooEarly"),
            PerformanceVerdict::More | PerformanceVerdict::Less => {
                text!("performance.points", points = format!("{:+.2}", self.points))
            }
        }
    }
}

/// The on-time rates of the cluster and of the network, or `None` if there is no data yet.
fn on_time_rates(sums: &VoteSums) -> Option<[OnTimeRate; 2]> {
    let is_known = sums.votes > 0 && sums.network_votes > 0;
    is_known.then(|| {
        [
            OnTimeRate::new(sums.on_time, sums.votes),
            OnTimeRate::new(sums.network_on_time, sums.network_votes),
        ]
    })
}

/// Returns `part / whole` with nine decimals, clamped to between -2 and 2. Returns 0 if `whole` is
/// 0.
fn ratio(part: i128, whole: i128) -> f64 {
    const ONE: i32 = 1_000_000_000;
    let billionths = part.saturating_mul(ONE.into()).checked_div(whole).unwrap_or_default();
    let billionths = billionths.clamp((-2 * ONE).into(), (2 * ONE).into());
    f64::from(i32::try_from(billionths).unwrap_or_default()) / f64::from(ONE)
}

#[cfg(test)]
mod tests;
