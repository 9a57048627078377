//! Describes new client versions, and the results of *test starts* (runs with `--help`), to the
//! owner. Does no I/O.

use hearth_api::alerts::Severity;
use hearth_api::clients::{ClientLayer, ClientRemedy, ClientsProblem, ClientsTopic};
use hearth_text::{listed, text};
use hearth_types::{DAY_MS, MINUTE_MS};

use crate::setup::{Installed, Setup, TestStart};
use crate::start_failure::with_cause;

/// After this many days on an outdated version, or without a successful release check, the owner
/// gets a warning.
const BEHIND_DAYS: u64 = 14;

/// The action to offer the owner for a client that doesn't start, if there is one. `unfit` names
/// this layer's client if it has failed its first start.
pub(super) fn remedy(
    setup: &Setup,
    layer: ClientLayer,
    unfit: Option<&str>,
) -> Option<ClientRemedy> {
    if let Some(unfit) = unfit {
        return Some(ClientRemedy::Switch { client: setup.unfit.get(unfit)?.clone()? });
    }

    let client = setup.client(layer);
    match client.latest() {
        (_, TestStart::Lacks(_)) => Some(ClientRemedy::Proceed),
        _ if client.next.as_ref().is_some_and(|next| !next.test.has_failed()) => None,
        _ => Some(ClientRemedy::GoBack { version: client.way_back()?.version()?.to_string() }),
    }
}

/// If the last upstream release check failed, a sentence with the reason and the minutes until the
/// next one.
pub(super) fn silence(client: &Installed, now_ms: u64) -> Option<String> {
    let (_, sentence) = client.news.silence.as_ref()?;
    let n = client.news.due_ms.saturating_sub(now_ms).div_ceil(MINUTE_MS).max(1);
    Some(text!("clients.update.askAgain", sentence, n))
}

/// Problems with a client's binary: a failed start, and an outdated version.
pub(super) fn problems(client: &Installed, now_ms: u64) -> impl Iterator<Item = ClientsProblem> {
    // If the installed client has passed its test start, a failure concerns another version.
    let topic = if client.test == TestStart::Passed {
        ClientsTopic::Version
    } else {
        ClientsTopic::Program
    };
    let of_start = describe_failed_start(client).map(|reason| ClientsProblem {
        topic,
        severity: Severity::Warning,
        reason,
        exit: None,
    });

    let of_age = describe_outdated_version(client, now_ms);
    of_start.into_iter().chain(of_age.map(|(severity, reason)| ClientsProblem {
        topic: ClientsTopic::Version,
        severity,
        reason,
        exit: None,
    }))
}

/// Describes a test start that needs the owner's attention, or an update that failed and wasn't
/// rolled back.
fn describe_failed_start(client: &Installed) -> Option<String> {
    let sentence = match client.latest() {
        (package, TestStart::Lacks(options)) => {
            text!("clients.problem.lacks", name = package.title(), options = listed(options))
        }
        (_, TestStart::Failed(sentence)) => sentence.clone(),
        _ => {
            return Some(text!(
                "clients.problem.noWayBack",
                name = client.package.title(),
                former = client.way_back()?.title()
            ));
        }
    };

    let stays = client.test == TestStart::Passed;
    let name = client.package.title();
    Some(with_cause(if stays { text!("clients.problem.stays", name, sentence) } else { sentence }))
}

/// Warns about a long-outdated version or failing release checks, or else announces an available
/// update.
fn describe_outdated_version(client: &Installed, now_ms: u64) -> Option<(Severity, String)> {
    let name = client.package.title();
    // The days since `since_ms`, if there are enough of them for a warning.
    let long = |since_ms: u64| {
        Some(now_ms.saturating_sub(since_ms) / DAY_MS).filter(|days| *days >= BEHIND_DAYS)
    };

    if let Some((newer, days)) =
        client.news.newer.as_ref().zip(client.news.behind_ms.and_then(long))
    {
        return Some((
            Severity::Warning,
            text!("clients.problem.behind", name, days, newer = newer.title()),
        ));
    }

    if let Some(days) = client.news.silence.as_ref().and_then(|(since_ms, _)| long(*since_ms)) {
        return Some((Severity::Warning, text!("clients.problem.noNews", name, days)));
    }

    let update = client.update().filter(|update| update.version() != client.failed.as_ref())?;
    Some((Severity::Info, text!("clients.problem.available", name = update.title())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::makers::{NoRelease, NoReleaseKind};
    use crate::setup::tests::{package, setup};

    #[test]
    fn new_version_is_a_notice_and_two_weeks_behind_or_without_an_answer_are_a_warning() {
        // Days with the newest minor version, if the maker answers. Version 1.2.0 is installed.
        for (answers, day, expected) in [
            (&[(0, Some(2))][..], 20, None),
            (&[(0, Some(1))], 20, None),
            (&[(0, Some(3))], 13, Some(Severity::Info)),
            (&[(0, Some(3)), (1, None)], 1, Some(Severity::Info)),
            (&[(0, Some(3)), (10, Some(4))], 14, Some(Severity::Warning)),
            (&[(0, Some(3)), (10, Some(2))], 14, None),
            (&[(0, None), (10, None)], 13, None),
            (&[(0, None), (10, None)], 14, Some(Severity::Warning)),
            (&[(0, None), (10, Some(2))], 14, None),
        ] {
            let mut setup = setup(package("Geth", 2), package("Prysm", 1));
            let geth = setup.client_mut(ClientLayer::Execution);
            for (day, minor) in answers {
                let silent =
                    NoRelease { sentence: String::new(), kind: NoReleaseKind::Unreachable };
                geth.record_answer(
                    minor.map(|minor| package("Geth", minor)).ok_or(silent),
                    day * DAY_MS,
                );
            }
            assert_eq!(
                problems(geth, day * DAY_MS).map(|it| it.severity).max(),
                expected,
                "{answers:?}"
            );
            assert_eq!(geth.next, None, "an answer plans nothing");
        }
    }
}
