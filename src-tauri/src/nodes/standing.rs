//! Judges how one of the owner's nodes is doing, for the list in the window and for the tray. It
//! uses the node's status snapshot (its *view*) and the SSH link to its server. No I/O.

use std::sync::Arc;

use hearth_api::health::HealthState;
use hearth_api::setup::{SetupStepKind, SetupStepState, SetupView};
use hearth_api::view::{NodeView, STALE_MS};
use hearth_remote::{LinkState, Phase, ProblemKind};
use serde::Serialize;

/// The state of a node, from least to most worrying. The tray shows the last one that any node has.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    /// It has nothing to run.
    Unused,
    /// The local node was stopped on purpose, and its keys may have moved to a server.
    Stopped,
    /// It's still being set up, and has no duties to miss.
    Setup,
    Healthy,
    Degraded,
    NeedsYou,
    Working,
    Connecting,
    /// The node responds, but can't tell whether its cluster is signing.
    Unknown,
    SignedOut,
    Unreachable,
    /// Its computer can be reached, but the node doesn't respond.
    Down,
    NotSigning,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
pub(crate) struct Standing {
    pub(crate) state: State,
    /// Whether the node is known to have no cluster, no seat in a plan and no other work.
    pub(crate) is_empty: bool,
    /// Whether its setup, or the login to its server, can't continue without the owner.
    pub(crate) is_waiting: bool,
}

/// Why a node's silence is no outage.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Absence {
    /// The local node has no keys, and the owner uses servers.
    Unused,
    /// See [`State::Stopped`].
    Stopped,
    /// The server's node has never responded, because its service isn't enabled yet.
    NewServer,
}

/// What the app knows about a node at one moment.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observation {
    pub(crate) id: u64,
    /// The name of its server, or `None` for the local node.
    pub(crate) server: Option<String>,
    /// The latest view, however old.
    pub(crate) view: Option<Arc<NodeView>>,
    /// Whether the node responds, but has another API version. There's no view then.
    pub(crate) has_other_version: bool,
    pub(crate) link: Option<LinkState>,
    pub(crate) absence: Option<Absence>,
}

impl Observation {
    /// Converts a time to the clock of the node's computer.
    pub(crate) fn node_ms(&self, now_ms: u64) -> u64 {
        now_ms.saturating_add_signed(self.link.as_ref().map_or(0, |link| link.clock_offset_ms))
    }

    /// The latest view, or `None` while the SSH link is down. A late ping ([`Phase::Silent`])
    /// doesn't count, because a large transfer can delay it.
    pub(crate) fn linked_view(&self) -> Option<&NodeView> {
        match self.link.as_ref().map(|link| &link.phase) {
            None | Some(Phase::Connected | Phase::Silent) => self.view.as_deref(),
            Some(_) => None,
        }
    }

    pub(crate) fn fresh_view(&self, now_ms: u64) -> Option<&NodeView> {
        let node_ms = self.node_ms(now_ms);
        self.linked_view().filter(|view| node_ms.saturating_sub(view.at_ms) <= STALE_MS)
    }

    pub(crate) fn standing(&self, now_ms: u64) -> Standing {
        if let Some(view) = self.fresh_view(now_ms) {
            return judge_view(view);
        }

        let state = self.state_without_view();
        Standing {
            state,
            is_empty: state == State::Unused,
            is_waiting: matches!(state, State::Setup | State::SignedOut),
        }
    }

    /// The route at which the node opens if the owner hasn't asked for one: where its setup stands.
    pub(crate) fn landing_route(&self, now_ms: u64) -> &'static str {
        let setup = self.fresh_view(now_ms).and_then(|view| view.node.setup.as_ref());
        if setup.is_some_and(is_under_way) { "/setup/next" } else { "/" }
    }

    fn state_without_view(&self) -> State {
        match self.link.as_ref().map(|link| &link.phase) {
            Some(Phase::Connecting) => State::Connecting,
            Some(Phase::Silent) => State::Unreachable,
            Some(Phase::Failed { problem }) if problem.kind == ProblemKind::Unreachable => {
                State::Unreachable
            }
            Some(Phase::Failed { .. } | Phase::Asking { .. }) => State::SignedOut,
            Some(Phase::Connected) | None if self.has_other_version => State::NeedsYou,
            Some(Phase::Connected) | None => match self.absence {
                // A node without keys may still have run Ethereum clients for the others.
                Some(Absence::Unused) if self.view.as_deref().is_none_or(has_no_work) => {
                    State::Unused
                }
                Some(Absence::Stopped) => State::Stopped,
                Some(Absence::NewServer) => State::Setup,
                Some(Absence::Unused) | None => State::Down,
            },
        }
    }
}

fn judge_view(view: &NodeView) -> Standing {
    let setup = view.node.setup.as_ref();
    let has_no_plan = setup.is_some_and(|setup| {
        setup.committee.is_none() && step_is(setup, SetupStepKind::Plan, SetupStepState::Open)
    });
    if has_no_plan && has_no_work(view) {
        return Standing { state: State::Unused, is_empty: true, is_waiting: false };
    }

    let guided = setup.filter(|setup| setup.guided);
    // Once the first duty is the next thing to happen, a problem can cost money.
    let is_before_duties = guided.is_some_and(|setup| {
        view.clusters.is_empty() || step_is(setup, SetupStepKind::FirstDuty, SetupStepState::Later)
    });
    let state = match view.health.state {
        _ if is_before_duties => State::Setup,
        HealthState::Healthy => State::Healthy,
        HealthState::Degraded => State::Degraded,
        HealthState::NeedsYou => State::NeedsYou,
        HealthState::Working => State::Working,
        HealthState::Unknown => State::Unknown,
        HealthState::NotSigning => State::NotSigning,
    };
    Standing { state, is_empty: false, is_waiting: setup.is_some_and(waits_for_owner) }
}

/// Whether the node has no clusters (running or failed), no SSV operator, no Ethereum clients to
/// manage and no SSV accounts to follow.
pub(super) fn has_no_work(view: &NodeView) -> bool {
    let NodeView { node, clusters, left_out, .. } = view;

    // `tasks` is `None` until the node has opened its clusters. Before that, an empty list of
    // clusters proves nothing.
    node.tasks.is_some()
        && clusters.is_empty()
        && left_out.is_empty()
        && node.ssv_operator.is_none()
        && node.clients.is_none()
        && node.paid_fees.is_empty()
}

/// Whether the node is new, or is setting up another cluster.
fn is_under_way(setup: &SetupView) -> bool {
    setup.guided || step_is(setup, SetupStepKind::FirstDuty, SetupStepState::Later)
}

fn waits_for_owner(setup: &SetupView) -> bool {
    // After a split, the first duty can come before the backup.
    if step_is(setup, SetupStepKind::Backup, SetupStepState::Open) {
        return true;
    }
    is_under_way(setup) && setup.next.is_some_and(|next| step_is(setup, next, SetupStepState::Open))
}

fn step_is(setup: &SetupView, kind: SetupStepKind, state: SetupStepState) -> bool {
    setup.step(kind).is_some_and(|step| step.state == state)
}

#[cfg(test)]
pub(crate) mod tests {
    use hearth_api::setup::SetupStep;
    use hearth_api::setup::SetupStepKind::{Backup, Deposit, FirstDuty, Plan, Words};
    use hearth_api::setup::SetupStepState::{Later, Open, Running, Waiting};
    use hearth_api::view::ClusterView;
    use hearth_remote::Problem;
    use hearth_testkit::cluster_view;

    use super::*;

    /// A node with one cluster, whose view is from time zero. It has no setup steps.
    pub(crate) fn running(server: Option<&str>, state: HealthState, sentence: &str) -> Observation {
        let mut view = NodeView::default();
        (view.health.state, view.health.sentence) = (state, sentence.into());
        view.node.tasks = Some(Vec::new());
        view.clusters = vec![ClusterView { health: view.health.clone(), ..cluster_view() }];

        Observation {
            server: server.map(str::to_owned),
            view: Some(Arc::new(view)),
            link: server.map(|_| link(Phase::Connected)),
            ..Observation::default()
        }
    }

    pub(crate) fn link(phase: Phase) -> LinkState {
        let mut link = LinkState::default();
        link.phase = phase;
        link
    }

    pub(crate) fn failed(kind: ProblemKind) -> Phase {
        Phase::Failed { problem: Problem { kind, details: String::new() } }
    }

    /// A new server that says it isn't signing, at this step of its setup.
    pub(crate) fn at_step(kind: SetupStepKind, state: SetupStepState) -> Observation {
        let step = |kind, state| SetupStep {
            kind,
            state,
            title: String::new(),
            text: String::new(),
            waiting_for: Vec::new(),
            can_skip: false,
            command: None,
        };
        let mut node = running(Some("attic"), HealthState::NotSigning, "Not signing.");
        let view = Arc::make_mut(node.view.as_mut().unwrap());
        if kind < Deposit {
            view.clusters.clear();
        }
        view.node.setup = Some(SetupView {
            steps: vec![step(kind, state), step(FirstDuty, Later)],
            next: Some(kind),
            guided: true,
            ..SetupView::default()
        });
        node
    }

    #[test]
    fn signing_node_without_a_backup_waits_for_the_owner() {
        for (backup, is_waiting) in [(Open, true), (SetupStepState::Done, false)] {
            let mut node = at_step(Backup, backup);
            let setup = Arc::make_mut(node.view.as_mut().unwrap()).node.setup.as_mut().unwrap();
            setup.guided = false;
            setup.steps.retain(|step| step.kind == Backup);
            assert_eq!(node.standing(0).is_waiting, is_waiting, "{backup:?}");
        }
    }

    #[test]
    fn setup_is_no_outage_and_says_whether_it_waits_for_the_owner() {
        for (kind, step, state, is_empty, is_waiting) in [
            (Plan, Open, State::Unused, true, false),
            (Words, Open, State::Setup, false, true),
            (Words, Waiting, State::Setup, false, false),
            (Deposit, Open, State::Setup, false, true),
            (FirstDuty, Running, State::NotSigning, false, false),
        ] {
            let node = at_step(kind, step);
            assert_eq!(node.standing(0), Standing { state, is_empty, is_waiting }, "{kind:?}");
            assert_eq!(node.landing_route(0), "/setup/next");
        }
    }

    #[test]
    fn healthy_view_only_counts_while_it_is_fresh_and_the_link_is_up() {
        for (phase, now_ms, expected) in [
            (Phase::Connected, STALE_MS, State::Healthy),
            (Phase::Connected, STALE_MS + 1, State::Down),
            (Phase::Silent, 0, State::Healthy),
            (Phase::Silent, STALE_MS + 1, State::Unreachable),
            (Phase::Connecting, 0, State::Connecting),
            (failed(ProblemKind::Unreachable), 0, State::Unreachable),
            (failed(ProblemKind::SignedOut), 0, State::SignedOut),
            (failed(ProblemKind::HostKeyChanged), 0, State::SignedOut),
        ] {
            let healthy = running(Some("attic"), HealthState::Healthy, "");
            let node = Observation { link: Some(link(phase.clone())), ..healthy };
            assert_eq!(node.standing(now_ms).state, expected, "{phase:?}");
            assert_eq!(node.landing_route(now_ms), "/");
        }
    }

    #[test]
    fn silence_is_an_outage_unless_it_has_a_reason() {
        let absences =
            [None, Some(Absence::Unused), Some(Absence::Stopped), Some(Absence::NewServer)];
        let state = |absence| Observation { absence, ..Observation::default() }.standing(0).state;
        assert_eq!(absences.map(state), [State::Down, State::Unused, State::Stopped, State::Setup]);
    }

    #[test]
    fn node_that_is_starting_may_have_work() {
        let mut view = NodeView::default();
        assert!(!has_no_work(&view));
        view.node.tasks = Some(Vec::new());
        assert!(has_no_work(&view));
    }
}
