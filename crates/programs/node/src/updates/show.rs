//! Turns the updater's state into the [`UpdatesView`] that the app and the CLI display.

use hearth_api::text::plain;
use hearth_api::updates::{
    Fit, Installation, OperatorVersion, ReleaseView, UpdateState, UpdatesView,
};
use hearth_api::view::{NodeView, OperatorStatus};
use hearth_update::{Manifest, Phase, UnsignedRelease, Updater, this_system};

use crate::control::Updates;

/// Maximum length of one release note.
const MAX_NOTE_BYTES: usize = 300;
/// A download's progress is rounded down to a multiple of this.
const PERCENT_STEP: u8 = 5;

/// Describes the state of updates. `turn` is left empty, for the running node to fill in.
pub(super) fn updates(updater: &Updater, updates: &Updates, view: &NodeView) -> UpdatesView {
    let release = updater.release();
    let unsigned = updater.unsigned_release().map(unsigned_release_view);
    UpdatesView {
        state: state(updater, view),
        release: release.map(|release| release_view(release, updates)).or(unsigned),
        checking: updater.is_checking(),
        checked_ms: updater.checked_ms(),
        signed_by: updater.signed_by().map(str::to_owned),
        previews: updater.previews(),
        problem: updater.problem().map(str::to_owned),
        undone: updater.memory().failed.as_ref().map(ToString::to_string),
        operators: operators(release, view),
        turn: None,
    }
}

fn state(updater: &Updater, view: &NodeView) -> UpdateState {
    // A recorded replacement with nothing in progress means that the new version is on trial, and
    // could still be rolled back.
    if let Some(replacement) = &updater.memory().replacement
        && updater.phase() == Phase::Idle
    {
        return UpdateState::Trial { from: replacement.from.to_string() };
    }

    match (updater.phase(), updater.installed()) {
        (Phase::Fetching(_, percent), _) => {
            UpdateState::Fetching { percent: percent / PERCENT_STEP * PERCENT_STEP }
        }
        (Phase::Waiting, _) => {
            let bad_time_to_restart = view.node.restart.as_ref().filter(|restart| !restart.good);
            UpdateState::Waiting { until_ms: bad_time_to_restart.map(|restart| restart.at_ms) }
        }
        (Phase::Replacing | Phase::Restarting, _) => UpdateState::Restarting,
        (Phase::Idle, Some(version)) => UpdateState::Installed { version: version.to_string() },
        (Phase::Idle, None) if updater.is_skipped() => UpdateState::Skipped,
        (Phase::Idle, None) if updater.offered_version().is_some() => UpdateState::Available,
        (Phase::Idle, None) if updater.can_check() => UpdateState::Current,
        (Phase::Idle, None) => UpdateState::Unavailable,
    }
}

fn release_view(release: &Manifest, updates: &Updates) -> ReleaseView {
    let node = (updates.program(), updates.folder.as_path());
    let more_forks = release.latest_fork.saturating_sub(hearth_types::ForkName::LATEST.number());
    ReleaseView {
        has_next_fork: more_forks >= 1,
        has_fork_after_next: more_forks >= 2,
        version: release.version.to_string(),
        notes: release.notes.iter().map(|note| plain(note, MAX_NOTE_BYTES)).collect(),
        security: release.security,
        installation: match updates.manager {
            None => Installation::ByItself,
            Some(manager) => match manager.command(release, &this_system(), node) {
                Some(command) => Installation::Command { command },
                None => Installation::ByHand,
            },
        },
        page: None,
    }
}

fn unsigned_release_view(release: &UnsignedRelease) -> ReleaseView {
    ReleaseView {
        version: release.version.to_string(),
        installation: Installation::ByHand,
        page: Some(release.page.clone()),
        ..ReleaseView::default()
    }
}

/// Lists the client and version of every other operator, and whether it works with `release`.
fn operators(release: Option<&Manifest>, view: &NodeView) -> Vec<OperatorVersion> {
    let mut operators = Vec::new();
    for cluster in view.own_clusters() {
        for seat in cluster.seats.iter().filter(|seat| !seat.me) {
            let (program, fits) = match (&seat.client, &seat.version) {
                (Some(client), Some(version)) => (
                    Some(format!("{client} {version}")),
                    compatibility(release, seat, client, version),
                ),
                _ => (None, Fit::Unknown),
            };
            operators.push(OperatorVersion {
                cluster: cluster.name.clone(),
                number: seat.number,
                name: seat.called_first(),
                program,
                fits,
            });
        }
    }
    operators
}

/// Whether an operator's client works with `release`, or with this version if there's no release.
fn compatibility(
    release: Option<&Manifest>,
    seat: &OperatorStatus,
    client: &str,
    version: &str,
) -> Fit {
    let works = match release {
        Some(release) => release.works_with(client, version),
        // `misfit` says why the operator's node may be incompatible with this one.
        None => Some(seat.misfit.is_none()),
    };
    match works {
        Some(true) => Fit::Works,
        Some(false) => Fit::TooOld,
        None => Fit::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hearth_api::view::ClusterView;
    use hearth_testkit::cluster_view;
    use hearth_update::Version;

    use super::*;

    #[test]
    fn versions_of_the_others_are_compared_with_the_release_or_else_with_this_version() {
        use Fit::{TooOld, Unknown, Works};
        let seat = |number, program: Option<(&str, &str)>, misfit: Option<&str>| OperatorStatus {
            number,
            me: number == 1,
            client: program.map(|(client, _)| client.to_owned()),
            version: program.map(|(_, version)| version.to_owned()),
            misfit: misfit.map(str::to_owned),
            ..OperatorStatus::default()
        };
        let seats = vec![
            seat(1, Some(("hearth", "0.1.0")), None),
            seat(2, Some(("hearth", "0.1.0")), None),
            seat(3, Some(("charon", "v1.6.2")), None),
            seat(4, Some(("charon", "v1.2.0")), Some("too old")),
            seat(5, None, None),
        ];
        let view = NodeView {
            clusters: vec![ClusterView { seats, ..cluster_view() }],
            ..NodeView::default()
        };
        let works_with = BTreeMap::from([("charon", "1.6.0"), ("hearth", "0.2.0")]);
        let release = Manifest {
            latest_fork: 0,
            counter: 1,
            expires_ms: 1,
            version: Version::new(0, 3, 0),
            notes: Vec::new(),
            security: false,
            works_with: works_with
                .into_iter()
                .map(|(name, version)| (name.into(), version.into()))
                .collect(),
            writes: 1,
            systems: BTreeMap::new(),
        };
        let fits = |release| {
            operators(release, &view).iter().map(|it| (it.number, it.fits)).collect::<Vec<_>>()
        };
        assert_eq!(fits(None), [(2, Works), (3, Works), (4, TooOld), (5, Unknown)]);
        assert_eq!(fits(Some(&release)), [(2, TooOld), (3, Works), (4, TooOld), (5, Unknown)]);
    }
}
