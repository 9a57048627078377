//! Collects the *facts* about this node that its owner can disclose to the other operators.
//!
//! Most facts come from the node's status (the *view*). They're sent in three *notes*, which are
//! signed statements to the cluster: an [`AboutNote`] for the node's setup, a [`StateNote`] for its
//! health, and a [`BuildersNote`].

use std::num::NonZeroU32;

use hearth_api::alerts::Severity;
use hearth_api::checks::{Grade, Measured};
use hearth_api::clients::ClientsStage;
use hearth_api::disclosure::{DisclosureLine, NodeFact};
use hearth_api::diversity::{Dependency, DependencySource};
use hearth_api::view::{ClusterView, NodeView, OperatorState, OperatorStatus};
use hearth_beacon::parse_shared_builder;
use hearth_cluster::disclosure::DisclosureSettings;
use hearth_home::BackupNotes;
use hearth_home::clock;
use hearth_monitor::status::beacon_fingerprints;
use hearth_obol::wire::about_note::{AboutNote, WakeAddress};
use hearth_obol::wire::builders_note::BuildersNote;
use hearth_obol::wire::notes::Note;
use hearth_obol::wire::state_note::{ExecutionState, StateNote};
use hearth_text::text;
use hearth_types::{
    BeaconClients, LockHash, MINUTE_MS, ManagedClient, OperatorClients, OperatorIndex, ShareIndex,
    UnixMillis,
};

use crate::reported::{describe_condition, fact_title};

/// How long an operator must be offline before we report that we can't reach it.
const UNSEEN_MS: u64 = 3 * MINUTE_MS;

/// All facts about this node, whether the owner discloses them or not.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct OwnFacts {
    about: AboutNote,
    state: StateNote,
    builders: BuildersNote,
}

impl OwnFacts {
    /// Collects the facts. `destroyed` has the lock hashes of the earlier clusters whose key shares
    /// this operator has destroyed.
    pub(super) fn new(
        view: &NodeView,
        cluster: &ClusterView,
        settings: &DisclosureSettings,
        (backup, destroyed): (BackupNotes, Vec<LockHash>),
    ) -> Self {
        let own = cluster.seats.iter().find(|seat| seat.me);
        let now = UnixMillis::new(view.at_ms);
        // The address at which the owner wants to be notified if this node is offline.
        let wake = settings.value(NodeFact::Wake).map(|address| WakeAddress {
            address: address.to_owned(),
            utc_offset_minutes: clock::utc_offset_minutes(now),
        });
        let about = AboutNote {
            clients: OperatorClients {
                managed: managed_clients(view),
                ..own.map(operator_clients).unwrap_or_default()
            },
            beacon_fingerprints: beacon_fingerprints(cluster.id, &view.beacons),
            connection: settings.value(NodeFact::Connection).map(str::to_owned),
            wake,
            destroyed,
        };
        Self { about, state: state_note(view, cluster, backup), builders: builders_note(cluster) }
    }

    /// Returns a copy with only the facts that the owner has chosen to disclose.
    fn disclosed(&self, settings: &DisclosureSettings) -> Self {
        let Self {
            about: AboutNote { clients, beacon_fingerprints, connection, wake, destroyed },
            state,
            builders,
        } = self.clone();
        let tells = |fact| settings.tells(fact);
        let consensus = tells(NodeFact::ConsensusClient);
        let execution = tells(NodeFact::ExecutionClient);
        let beacon_nodes = clients.beacon_nodes.into_iter().map(|pair| BeaconClients {
            consensus: if consensus { pair.consensus } else { None },
            execution: if execution { pair.execution } else { None },
        });

        let about = AboutNote {
            clients: OperatorClients {
                // Even a list without names would reveal how many beacon nodes we have.
                beacon_nodes: if consensus || execution {
                    beacon_nodes.collect()
                } else {
                    Vec::new()
                },
                signer: if tells(NodeFact::Signer) { clients.signer } else { None },
                system: if tells(NodeFact::System) { clients.system } else { None },
                provider: if tells(NodeFact::Provider) { clients.provider } else { None },
                country: if tells(NodeFact::Country) { clients.country } else { None },
                // The operators use this to take turns with client updates, which is part of
                // coordinating planned downtime.
                managed: if settings.abstains { Vec::new() } else { clients.managed },
            },
            beacon_fingerprints: if tells(NodeFact::BeaconFingerprints) {
                beacon_fingerprints
            } else {
                Vec::new()
            },
            connection: if tells(NodeFact::Connection) { connection } else { None },
            wake: if tells(NodeFact::Wake) { wake } else { None },
            destroyed: if tells(NodeFact::OldKeyShares) { destroyed } else { Vec::new() },
        };

        let state = StateNote {
            program: if tells(NodeFact::Program) { state.program } else { None },
            alerts: if tells(NodeFact::Alerts) { state.alerts } else { None },
            checks: if tells(NodeFact::Checks) { state.checks } else { None },
            beacon_nodes: if tells(NodeFact::BeaconNodes) { state.beacon_nodes } else { None },
            newest_fork: if tells(NodeFact::BeaconNodes) { state.newest_fork } else { None },
            execution_client: if tells(NodeFact::BeaconNodes) {
                state.execution_client
            } else {
                ExecutionState::Unknown
            },
            disk_full_in_days: if tells(NodeFact::Disk) { state.disk_full_in_days } else { None },
            backup: if tells(NodeFact::Backup) { state.backup } else { None },
            unseen: if tells(NodeFact::Unseen) { state.unseen } else { None },
            informed: state.informed,
        };
        let builders = if tells(NodeFact::Builders) { builders } else { BuildersNote::default() };
        Self { about, state, builders }
    }

    /// Builds the notes for the other operators. A note without any disclosed fact has an empty
    /// body.
    pub(super) fn notes(&self, settings: &DisclosureSettings, now: UnixMillis) -> [Note; 3] {
        let Self { about, state, builders } = self.disclosed(settings);
        [about.note(now), state.note(now), builders.note(now)]
    }

    /// Lists every fact for the owner, with its exact content and whether it's disclosed.
    pub(super) fn lines(
        &self,
        settings: &DisclosureSettings,
        now: UnixMillis,
    ) -> Vec<DisclosureLine> {
        let line = |fact: NodeFact| DisclosureLine {
            fact,
            title: fact_title(fact),
            text: self.text(fact, now),
            told: settings.tells(fact),
        };
        NodeFact::ALL.into_iter().map(line).collect()
    }

    /// Returns one fact as text, which is empty if the fact is unknown.
    fn text(&self, fact: NodeFact, now: UnixMillis) -> String {
        let AboutNote { clients, beacon_fingerprints, connection, wake, destroyed } = &self.about;
        let list_clients = |name: fn(&BeaconClients) -> Option<&str>| {
            let names = clients
                .beacon_nodes
                .iter()
                .map(|pair| name(pair).map_or_else(|| text!("fact.unknown"), str::to_owned));
            names.collect::<Vec<_>>().join(", ")
        };

        let text = match fact {
            NodeFact::ConsensusClient => Some(list_clients(|pair| pair.consensus.as_deref())),
            NodeFact::ExecutionClient => Some(list_clients(|pair| pair.execution.as_deref())),
            NodeFact::BeaconFingerprints => describe_fingerprints(beacon_fingerprints),
            NodeFact::Signer => clients.signer.clone(),
            NodeFact::System => clients.system.clone(),
            NodeFact::Provider => clients.provider.clone(),
            NodeFact::Country => clients.country.clone(),
            NodeFact::Connection => connection.clone(),
            NodeFact::Wake => wake.as_ref().map(|wake| wake.address.clone()),
            NodeFact::OldKeyShares if destroyed.is_empty() => None,
            NodeFact::OldKeyShares => Some(text!("factText.destroyed", n = destroyed.len())),
            NodeFact::Builders => describe_builders(&self.builders),
            _ => describe_condition(fact, &self.state, now),
        };
        text.unwrap_or_default()
    }
}

/// Lists the fingerprints of the beacon nodes. Returns `None` if none is known.
fn describe_fingerprints(fingerprints: &[Option<NonZeroU32>]) -> Option<String> {
    if fingerprints.iter().all(Option::is_none) {
        return None;
    }
    let describe = |fingerprint: &Option<NonZeroU32>| {
        fingerprint.map_or_else(|| text!("fact.unknown"), |known| format!("{known:08x}"))
    };
    let fingerprints = fingerprints.iter().map(describe).collect::<Vec<_>>().join(", ");
    Some(text!("factText.beaconFingerprints", fingerprints))
}

/// Reads our own setup from the status: clients, signer, operating system, provider and country.
fn operator_clients(own: &OperatorStatus) -> OperatorClients {
    let names = |on| {
        let known = own.dependencies.iter().find(|known| known.on == on);
        known.map(|known| known.values.clone()).unwrap_or_default()
    };
    let first_name = |on| names(on).into_iter().next().flatten();

    // Only share a provider that the owner typed in. One that was derived from addresses has no
    // name that means anything to the others.
    let is_provider_typed = own
        .dependencies
        .iter()
        .any(|known| known.on == Dependency::Provider && known.source == DependencySource::Owner);

    let consensus = names(Dependency::ConsensusClient);
    let execution = names(Dependency::ExecutionClient);
    let clients_at = |at: usize| {
        let name = |names: &[Option<String>]| names.get(at).cloned().flatten();
        BeaconClients { consensus: name(&consensus), execution: name(&execution) }
    };

    OperatorClients {
        beacon_nodes: (0..consensus.len().max(execution.len())).map(clients_at).collect(),
        signer: first_name(Dependency::Signer),
        system: first_name(Dependency::System),
        provider: if is_provider_typed { first_name(Dependency::Provider) } else { None },
        country: first_name(Dependency::Country),
        managed: Vec::new(),
    }
}

/// Lists the Ethereum clients that Hearth installs and updates on this computer.
fn managed_clients(view: &NodeView) -> Vec<ManagedClient> {
    let ready =
        view.node.clients.as_ref().is_some_and(|clients| clients.stage == ClientsStage::Ready);
    let clients = view.node.clients.iter().flat_map(|clients| clients.clients.iter().cloned());
    clients
        .filter_map(|client| {
            Some(ManagedClient {
                name: client.name,
                version: client.version?,
                failed: client.failed_version,
                ready,
            })
        })
        .collect()
}

/// Builds the note about this node's builders. Those on a private network are left out.
fn builders_note(cluster: &ClusterView) -> BuildersNote {
    let me = cluster.seats.iter().find(|seat| seat.me).map(|seat| seat.number);
    let mut lists = cluster.gloas.builders.iter().flat_map(|builders| &builders.lists);
    let Some(own) = lists.find(|list| Some(list.operator) == me) else {
        return BuildersNote::default();
    };

    let mut public = own.origins.clone();
    public.retain(|origin| parse_shared_builder(origin).is_some());
    let is_complete = own.is_complete && public.len() == own.origins.len();
    BuildersNote::new(public, is_complete)
}

fn describe_builders(builders: &BuildersNote) -> Option<String> {
    match builders.origins() {
        [] if builders.is_complete() => Some(text!("factText.noBuilders")),
        [] => None,
        origins => Some(origins.join(", ")),
    }
}

/// Builds the note about this node's health, as far as it concerns one cluster.
fn state_note(view: &NodeView, cluster: &ClusterView, backup: BackupNotes) -> StateNote {
    let alerts = view.alerts.iter().filter(|alert| alert.cluster.is_none_or(|id| id == cluster.id));
    let severity_number = |severity| match severity {
        Severity::Info => 1,
        Severity::Warning => 2,
        Severity::Critical => 3,
    };

    let count_with_grade =
        |grade| count(view.checks.iter().filter(|check| check.grade == grade).count());
    let usable = view.beacons.iter().filter(|beacon| beacon.state.usable() == Some(true));
    let disk = view.checks.iter().find_map(|check| match check.measured {
        Measured::Disk { full_in_days, .. } => Some(full_in_days),
        _ => None,
    });

    let is_unseen = |seat: &&OperatorStatus| {
        let seen_ms = seat.last_seen_ms.unwrap_or_default().max(view.node.started_ms);
        !seat.me
            && seat.state == OperatorState::Offline
            && view.at_ms.saturating_sub(seen_ms) >= UNSEEN_MS
    };
    let was_informed = |seat: &&OperatorStatus| cluster.absences.informed.contains(&seat.number);
    let operator = |seat: &OperatorStatus| ShareIndex::new(seat.number).map(ShareIndex::operator);
    let unseen: Vec<OperatorIndex> =
        cluster.seats.iter().filter(is_unseen).filter_map(operator).collect();
    let (newest_fork_ms, execution_client) = fork_readiness(view);

    StateNote {
        program: Some((view.node.version.clone(), UnixMillis::new(view.node.started_ms))),
        alerts: Some(
            alerts.map(|alert| (alert.kind.code(), severity_number(alert.severity))).collect(),
        ),
        checks: Some([Grade::Good, Grade::Unknown, Grade::Amber, Grade::Red].map(count_with_grade)),
        beacon_nodes: Some((count(usable.count()), count(view.beacons.len()))),
        newest_fork: newest_fork_ms.map(UnixMillis::new),
        execution_client,
        disk_full_in_days: disk,
        backup: Some((backup.made_ms.map(UnixMillis::new), backup.tested_ms.map(UnixMillis::new))),
        unseen: Some(unseen),
        informed: cluster.seats.iter().filter(was_informed).filter_map(operator).collect(),
    }
}

/// Returns the newest fork to report, and the state of the execution client.
///
/// With an outdated execution client, that's the fork before the one that it lacks. The other
/// operators then count this one as not ready.
fn fork_readiness(view: &NodeView) -> (Option<u64>, ExecutionState) {
    let newest_ms = view.newest_fork_ms();
    let Some(readiness) = view.execution_readiness() else {
        return (newest_ms, ExecutionState::Unknown);
    };

    match readiness.missing_fork_ms {
        Some(missing_ms) => {
            let forks_ms = view.beacons.iter().flat_map(|beacon| &beacon.forks_ms).copied();
            let beacon_fork = UnixMillis::new(readiness.newest_fork_ms);
            (forks_ms.filter(|ms| *ms < missing_ms).max(), ExecutionState::Outdated { beacon_fork })
        }
        None if readiness.is_ready() => (newest_ms, ExecutionState::Ready),
        None => (newest_ms, ExecutionState::Unknown),
    }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::builders::{BuilderList, BuildersView};
    use hearth_api::disclosure::DisclosureChange;
    use hearth_api::diversity::KnownDependency;
    use hearth_api::execution::ExecutionReadiness;
    use hearth_api::view::NodeInfo;
    use hearth_status::{Machine, checks};
    use hearth_testkit::{cluster_view, operator};

    use super::*;

    const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

    fn decisions(facts: &[NodeFact], value: Option<&str>) -> Vec<DisclosureChange> {
        let change = |fact: &NodeFact| DisclosureChange {
            fact: *fact,
            told: true,
            value: value.map(str::to_owned),
        };
        facts.iter().map(change).collect()
    }

    /// View of a node that has something to report about each fact.
    fn own_facts() -> OwnFacts {
        let known = |on, values: &[&str]| KnownDependency {
            on,
            values: values.iter().map(|value| Some((*value).to_owned())).collect(),
            source: match on {
                Dependency::Provider | Dependency::Country => DependencySource::Owner,
                _ => DependencySource::Measured,
            },
        };
        let own = OperatorStatus {
            number: 1,
            me: true,
            dependencies: vec![
                known(Dependency::ConsensusClient, &["Teku", "Nimbus"]),
                known(Dependency::ExecutionClient, &["Geth"]),
                known(Dependency::Signer, &["Hearth"]),
                known(Dependency::System, &["Linux"]),
                known(Dependency::Provider, &["Telekom"]),
                known(Dependency::Country, &["DE"]),
            ],
            ..OperatorStatus::default()
        };
        let offline = |number, ago_ms| OperatorStatus {
            number,
            state: OperatorState::Offline,
            last_seen_ms: Some(NOW.get() - ago_ms),
            ..OperatorStatus::default()
        };
        let seats = vec![own, offline(2, UNSEEN_MS), offline(3, UNSEEN_MS - 1)];
        let mut view = NodeView {
            at_ms: NOW.get(),
            node: NodeInfo {
                version: "v1".into(),
                started_ms: NOW.get() - 600_000,
                ..NodeInfo::default()
            },
            beacons: vec![BeaconView { state: BeaconState::Ready, ..BeaconView::default() }; 2],
            clusters: vec![ClusterView { seats, ..cluster_view() }],
            ..NodeView::default()
        };
        let origins = vec!["http://192.168.1.5:18550".into(), "https://builder.example".into()];
        let lists = vec![BuilderList { operator: 1, origins, is_complete: true }];
        view.clusters[0].gloas.builders = Some(BuildersView { lists, ..BuildersView::default() });
        view.beacons[0].peer_id = Some("16Uiu2HAm7".into());
        view.checks = checks(&view, &Machine { free_mib: Some(90_000), ..Machine::default() });
        let mut settings = DisclosureSettings::default();
        settings.apply(decisions(&[NodeFact::Wake], Some("maya@example.org")));
        settings.apply(decisions(&[NodeFact::Connection], Some("fibre")));
        let backup = BackupNotes { made_ms: Some(NOW.get()), tested_ms: None };
        OwnFacts::new(&view, &view.clusters[0], &settings, (backup, vec![LockHash::new([7; 32])]))
    }

    /// Facts as another operator receives them.
    fn received(notes: &[Note; 3]) -> OwnFacts {
        let [about, state, builders] = notes;
        OwnFacts {
            about: AboutNote::read(about).unwrap(),
            state: StateNote::read(state).unwrap(),
            builders: BuildersNote::read(builders).unwrap(),
        }
    }

    #[test]
    fn view_has_all_facts_about_the_node() {
        let OwnFacts { about, state, .. } = own_facts();
        let beacon_nodes =
            [("Teku", Some("Geth")), ("Nimbus", None)].map(|(consensus, execution)| {
                BeaconClients {
                    consensus: Some(consensus.into()),
                    execution: execution.map(Into::into),
                }
            });
        assert_eq!(about.clients.beacon_nodes, beacon_nodes);
        assert_eq!((state.beacon_nodes, state.unseen), (Some((2, 2)), Some(vec![operator(1)])));
        assert_eq!(state.disk_full_in_days, Some(None));
    }

    #[test]
    fn builders_on_a_private_network_are_never_shared() {
        let public = vec!["https://builder.example".to_owned()];
        assert_eq!(own_facts().builders, BuildersNote::new(public, false));
    }

    #[test]
    fn operator_with_an_outdated_execution_client_reports_the_fork_before() {
        let urls = || vec!["url".to_owned()];
        let unknown = ExecutionReadiness { newest_fork_ms: 30, ..ExecutionReadiness::default() };
        let ready = ExecutionReadiness { ready: urls(), ..unknown.clone() };
        let stale = ExecutionReadiness { newest_fork_ms: 20, ..ready.clone() };
        let lacking = |ms| ExecutionReadiness {
            missing_fork_ms: Some(ms),
            outdated: urls(),
            ..unknown.clone()
        };
        let outdated = ExecutionState::Outdated { beacon_fork: UnixMillis::new(30) };

        for (readiness, newest_ms, state) in [
            (None, 30, ExecutionState::Unknown),
            (Some(unknown.clone()), 30, ExecutionState::Unknown),
            (Some(stale), 30, ExecutionState::Unknown),
            (Some(ready), 30, ExecutionState::Ready),
            (Some(lacking(30)), 20, outdated),
            (Some(lacking(20)), 10, outdated),
        ] {
            let view = NodeView {
                node: NodeInfo { execution_readiness: readiness.clone(), ..NodeInfo::default() },
                beacons: vec![BeaconView { forks_ms: vec![10, 20, 30], ..BeaconView::default() }],
                ..NodeView::default()
            };
            assert_eq!(fork_readiness(&view), (Some(newest_ms), state), "{readiness:?}");
        }
    }

    // Shows: undisclosed-facts
    #[test]
    fn other_operators_receive_only_what_the_owner_tells() {
        let facts = own_facts();
        let nothing = facts.notes(&DisclosureSettings::default(), NOW);
        assert!(nothing.iter().all(|note| note.body.is_empty()));
        let mut everything = DisclosureSettings::default();
        everything.apply(decisions(&NodeFact::ALL, None));
        let all = facts.notes(&everything, NOW);
        assert_eq!(received(&all), facts);
        for told in NodeFact::ALL {
            let mut settings = DisclosureSettings::default();
            settings.apply(decisions(&[told], None));
            let received = received(&facts.notes(&settings, NOW));
            for fact in NodeFact::ALL {
                let text = received.text(fact, NOW);
                let expected = facts.text(fact, NOW);
                if fact == told {
                    assert_eq!(text, expected, "{fact:?}");
                    assert!(!text.is_empty(), "{fact:?} is not tested");
                } else {
                    let names = text.replace("unknown", "").replace(", ", "");
                    assert_eq!(names, "", "{fact:?} is told with {told:?}");
                }
            }
        }
    }
}
