//! Handles a restart of the node in the middle of a change to a cluster. Normally the lobby
//! reopens, and the operators have to run the key ceremony again. But if all operators already had
//! the changed cluster's files, this node completes the change instead.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_cluster::{VerifyOptions, confirmed_change, stated_lock_hash};
use hearth_signer::identity;
use hearth_text::text;

use super::ChangeTask;
use crate::forming::LobbyResources;
use crate::forming::kept::{Side, StoredLobby};
use crate::forming::lobby::{Lobby, acts};
use crate::forming::own_cluster::OwnCluster;

impl Lobby {
    /// Reopens the saved lobby of a change. If its ceremony was running, that counts as failed,
    /// because a change's ceremony can't resume.
    pub(in super::super) async fn resume_change(
        resources: &LobbyResources,
        folder: PathBuf,
        kept: StoredLobby,
    ) -> Option<Self> {
        let lobby_folder = folder.clone();
        let in_ceremony = kept.in_ceremony;
        let is_new = belongs_to_newcomer(&folder, &kept);
        let Some(mut lobby) = Self::reopen_change(resources, folder, kept).await else {
            if !is_new {
                // The cluster has since been changed or removed, so the lobby is obsolete.
                let _over = acts::remove_lobby_files(&lobby_folder);
            }
            return None;
        };

        if in_ceremony {
            lobby.record_failure(text!("change.restarted").into());
        }
        lobby.update_change_plan(resources).await;
        lobby.poll(resources).await;
        Some(lobby)
    }

    /// Rebuilds the saved lobby of a change, without opening any connections. Returns `None` if
    /// this node no longer has the cluster.
    pub(super) async fn reopen_change(
        resources: &LobbyResources,
        folder: PathBuf,
        kept: StoredLobby,
    ) -> Option<Self> {
        if belongs_to_newcomer(&folder, &kept) {
            return Self::from_stored(resources, folder, kept);
        }

        let (own, node) = OwnCluster::find(resources, kept.side.changed_cluster()).await.ok()??;
        let change = ChangeTask::for_member(own, &node, &kept.side);
        // A participant uses the cluster's node key. The organizer has a separate key in the
        // lobby's folder.
        let mut lobby = if matches!(kept.side, Side::Participant(_)) {
            Self::with_key(resources, folder, kept, node)
        } else {
            Self::from_stored(resources, folder, kept)
        }?;
        lobby.change = Some(change);
        Some(lobby)
    }

    /// Completes a change if all operators have its files, but this node stopped before it could
    /// finish. Only call this while no cluster is running.
    pub(in super::super) async fn complete_interrupted_change(resources: &LobbyResources) {
        let Some((folder, kept)) = StoredLobby::find(&resources.home) else { return };
        let (Some(cluster), Some(change)) = (kept.side.changed_cluster(), kept.change.clone())
        else {
            return;
        };
        let Some(output) = confirmed_change(&resources.home, cluster) else { return };
        let Some(next) = stated_lock_hash(&output) else { return };

        // The plan isn't saved, so derive it again from the saved change.
        let Some(mut lobby) = Self::reopen_change(resources, folder, kept).await else { return };
        let Some(task) = &mut lobby.change else { return };
        task.output = output;
        let options = VerifyOptions::from_settings(&resources.settings.in_effect());
        let plan = task.derive_plan(&change, options).await;

        let completed = match plan {
            Ok(plan) => {
                task.planned = Some((change, Some(Arc::new(plan))));
                lobby.complete_change(next, resources).await.map(drop)
            }
            Err(error) => Err(error),
        };
        if let Err(error) = completed {
            let error = error.details.unwrap_or(error.message);
            tracing::error!(error, "cannot complete the change of a cluster");
        }
    }
}

/// Whether a saved lobby belongs to an operator who is joining the cluster. Among participants,
/// only a new operator has a node key in the lobby's folder. The others have theirs in the
/// cluster's folder.
fn belongs_to_newcomer(folder: &Path, kept: &StoredLobby) -> bool {
    matches!(kept.side, Side::Participant(_)) && folder.join(identity::FILE_NAME).exists()
}

#[cfg(test)]
pub(super) mod tests {
    use std::collections::BTreeMap;

    use hearth_api::forming::PlanChangeRequest;
    use hearth_cluster::disclosure::DisclosureSettings;
    use hearth_cluster::{
        ChangedFolder, Creation, Keys, create_cluster, previous_clusters, read_identity,
    };
    use hearth_crypto::k1::NodeKey;
    use hearth_home::folder::{CHANGES, CLUSTERS, LOCK};
    use hearth_home::{Installation, clock};
    use hearth_lobby::{ClusterChange, ClusterTerms, Invite, Organizer, Participant, SeatSecret};
    use hearth_obol::cluster::OVERRIDES_FILE;
    use hearth_obol::enr::Enr;
    use hearth_settings::{Settings, SettingsHandle};
    use hearth_shared_stake::{Member, Plan};
    use hearth_types::{ExecutionAddress, ForkVersion, Gwei, LockHash, UnixMillis};

    use super::*;
    use crate::cluster_import::ClusterImporter;
    use crate::forming::lobby::{make_key, new_folder};

    const CHAIN: [u8; 4] = [0, 0xde, 0x30, 1];

    /// Folders of the operators of a cluster, and a node without one. All are in the last folder.
    pub(in super::super) fn node() -> (Vec<PathBuf>, LobbyResources, tempfile::TempDir) {
        let place = tempfile::tempdir().unwrap();
        let creation = Creation::for_tests(&place.path().join("made"), 4, ForkVersion::new(CHAIN));
        let folders = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders;
        let home = place.path().join("node");
        std::fs::create_dir_all(home.join(CLUSTERS)).unwrap();
        let settings = SettingsHandle::new(&home, Settings::load(&folders[0]).unwrap());
        let installation = Arc::new(Installation::at(place.path().join("state")));
        let verify = VerifyOptions::from_settings(&settings.in_effect());
        let importer = ClusterImporter::new(&home, verify, Arc::clone(&installation));
        (folders, LobbyResources::new(home, settings, installation, importer), place)
    }

    pub(in super::super) fn kept(side: Side) -> StoredLobby {
        StoredLobby {
            side,
            listen: vec!["127.0.0.1:3610".into()],
            addresses: Vec::new(),
            nickname: "Ana".into(),
            in_ceremony: false,
            relays: Vec::new(),
            formed: None,
            automatic: Some(false),
            one_home: Some(false),
            change: None,
        }
    }

    /// Invited operator with this node key, in a change of this cluster.
    fn participant(node: &NodeKey, cluster: LockHash) -> Side {
        let terms = ClusterTerms {
            name: "demo".into(),
            fork_version: CHAIN,
            operators: 4,
            threshold: 3,
            validators: 1,
            withdrawal: [1; 20],
            fee_recipient: [2; 20],
            compounding: false,
            split: None,
            shared: None,
        };
        invited(node, cluster, terms)
    }

    pub(in super::super) fn invited(
        node: &NodeKey,
        cluster: LockHash,
        terms: ClusterTerms,
    ) -> Side {
        let organizer = (&NodeKey::generate(&mut rand::rng()).public(), "Sam".to_owned());
        let seat = (terms.operators.min(4), SeatSecret::generate(&mut rand::rng()));
        let addresses = vec!["127.0.0.1:3611".to_owned()];
        let invite = Invite::new(terms, organizer, addresses, seat, UnixMillis::new(u64::MAX));
        let record = Enr::create(node).text().to_owned();
        Side::Participant(Box::new(Participant::new(
            invite.for_change_of(cluster),
            record,
            "Ana".into(),
        )))
    }

    #[tokio::test]
    async fn change_can_neither_drop_nor_add_a_shared_stake() {
        let (folders, resources, _place) = node();
        std::fs::rename(&folders[0], resources.home.join(CLUSTERS).join("own")).unwrap();
        let member = |byte| Member {
            wallet: ExecutionAddress::new([byte; 20]),
            part: Gwei::new(8_000_000_000),
        };
        let plan = Some(Plan::new((1..=4).map(member).collect(), 3, [0; 16]).unwrap().into());
        for (stored, shared) in [(plan.clone(), None), (None, plan)] {
            let (mut own, node) = OwnCluster::find(&resources, None).await.unwrap().unwrap();
            let terms =
                ClusterTerms { shared, ..own.terms(&PlanChangeRequest::default()).unwrap() };
            own.shared = stored;
            let Side::Participant(me) = invited(&node, own.lock.lock_hash(), terms) else {
                unreachable!()
            };
            let joined = Lobby::join_change(
                &resources,
                me.invite().clone(),
                (own, node),
                &Default::default(),
            )
            .await;
            assert_eq!(joined.err(), Some(crate::refusal::Refusal::SharedPlanDiffers.into()));
        }
    }

    #[tokio::test]
    async fn operators_that_stay_find_their_change_after_a_restart() {
        let (folders, resources, _place) = node();
        std::fs::rename(&folders[0], resources.home.join(CLUSTERS).join("own")).unwrap();
        let (own, node) = OwnCluster::find(&resources, None).await.unwrap().unwrap();
        let cluster = own.lock.lock_hash();

        let request = PlanChangeRequest { leaving: vec![4], ..PlanChangeRequest::default() };
        let terms = own.terms(&request).unwrap();
        let others = own.operators_to_invite(&request, &BTreeMap::new());
        let me = (own.record(), "Sam".to_owned());
        let organizer =
            Organizer::for_change((terms, cluster), me, others, clock::now(), &mut rand::rng());
        let of_organizer = new_folder(&resources);
        let key = make_key(&of_organizer).unwrap();
        for (side, expected_key, leaving) in [
            (Side::Organizer(Box::new(organizer)), key.public(), vec![4]),
            (participant(&node, cluster), node.public(), vec![]),
        ] {
            let is_organizer = matches!(side, Side::Organizer(_));
            let folder = if is_organizer { of_organizer.clone() } else { new_folder(&resources) };
            std::fs::create_dir_all(&folder).unwrap();
            kept(side).write(&folder).unwrap();
            let (found, stored) = StoredLobby::find(&resources.home).unwrap();
            assert_eq!(found, folder);
            let lobby = Lobby::reopen_change(&resources, found, stored).await.unwrap();
            let change = lobby.change_view().unwrap();
            assert_eq!(
                (change.cluster, change.is_newcomer, change.leaving),
                (cluster, false, leaving)
            );
            assert!(lobby.key.public() == expected_key, "organizer: {is_organizer}");
            acts::remove_lobby_files(&folder).unwrap();
        }
    }

    #[tokio::test]
    async fn change_is_refused_if_the_cluster_has_outgrown_a_message_since_the_invitation() {
        let (folders, resources, _place) = node();
        let cluster = resources.home.join(CLUSTERS).join("own");
        std::fs::rename(&folders[0], &cluster).unwrap();
        let (own, _) = OwnCluster::find(&resources, None).await.unwrap().unwrap();
        let request = PlanChangeRequest::default();
        let terms = own.terms(&request).unwrap();
        let others = own.operators_to_invite(&request, &BTreeMap::new());
        let terms = (terms, own.lock.lock_hash());
        let me = (own.record(), "Sam".to_owned());
        let organizer = Organizer::for_change(terms, me, others, clock::now(), &mut rand::rng());
        let folder = new_folder(&resources);
        make_key(&folder).unwrap();
        let stored = kept(Side::Organizer(Box::new(organizer)));
        let mut lobby = Lobby::reopen_change(&resources, folder, stored).await.unwrap();
        let Side::Organizer(organizer) = &mut lobby.side else { panic!("not the organizer") };
        for (seat, folder) in (2..).zip(&folders[1..]) {
            let record = read_identity(folder).unwrap().enr;
            organizer.assign_by_record(seat, &record, ("Maya".to_owned(), Vec::new())).unwrap();
        }

        std::fs::write(cluster.join(OVERRIDES_FILE), " ".repeat(1 << 20)).unwrap();
        lobby.update_change_plan(&resources).await;
        let problem = lobby.problem.clone().unwrap();
        assert!(problem.contains("too large"), "{problem}");
        assert!(lobby.change.as_ref().unwrap().plan().is_none());
        std::fs::remove_file(cluster.join(OVERRIDES_FILE)).unwrap();
        lobby.update_change_plan(&resources).await;
        assert!(lobby.change.as_ref().unwrap().plan().is_some(), "{:?}", lobby.problem);
    }

    #[tokio::test]
    async fn replaced_operator_cannot_take_the_seat_of_the_new_one_with_its_old_node() {
        let (folders, resources, _place) = node();
        std::fs::rename(&folders[0], resources.home.join(CLUSTERS).join("own")).unwrap();
        let (own, _) = OwnCluster::find(&resources, None).await.unwrap().unwrap();
        let request =
            PlanChangeRequest { leaving: vec![4], joins: true, ..PlanChangeRequest::default() };
        let terms = own.terms(&request).unwrap();
        let others = own.operators_to_invite(&request, &BTreeMap::new());
        let terms = (terms, own.lock.lock_hash());
        let me = (own.record(), "Sam".to_owned());
        let organizer = Organizer::for_change(terms, me, others, clock::now(), &mut rand::rng());
        let folder = new_folder(&resources);
        make_key(&folder).unwrap();
        let stored = kept(Side::Organizer(Box::new(organizer)));
        let mut lobby = Lobby::reopen_change(&resources, folder, stored).await.unwrap();
        let take = |lobby: &mut Lobby, seat: u8, record: &str| {
            let Side::Organizer(organizer) = &mut lobby.side else { panic!("not the organizer") };
            organizer.assign_by_record(seat, record, ("Maya".to_owned(), Vec::new())).unwrap();
        };
        for (seat, folder) in (2..).zip(&folders[1..]) {
            take(&mut lobby, seat, &read_identity(folder).unwrap().enr);
        }
        lobby.update_change_plan(&resources).await;
        let problem = lobby.problem.clone().unwrap();
        assert!(problem.contains("needs their own node key"), "{problem}");
        assert!(lobby.change.as_ref().unwrap().plan().is_none());

        take(&mut lobby, 4, Enr::create(&NodeKey::generate(&mut rand::rng())).text());
        lobby.update_change_plan(&resources).await;
        let plan = lobby.change.as_ref().unwrap().plan().unwrap();
        assert_eq!((plan.participants().len(), lobby.problem.clone()), (4, None));
    }

    #[tokio::test]
    async fn invitation_is_refused_while_the_key_shares_of_the_cluster_do_not_open() {
        let (folders, resources, _place) = node();
        let own = resources.home.join(CLUSTERS).join("own");
        let cluster = stated_lock_hash(&folders[3]).unwrap();
        let find = || OwnCluster::find_invited(&resources, cluster);
        assert!(find().await.unwrap().is_none());
        std::fs::rename(&folders[3], &own).unwrap();
        assert!(find().await.unwrap().is_some_and(|(found, _)| found.folder == own));
        // Passwords that another installation has sealed.
        std::fs::write(own.join("validator_keys/passwords.sealed"), "hearth-sealed-passwords-1\n")
            .unwrap();
        let refused = find().await.err().unwrap();
        assert!(refused.remedy.contains(LOCK), "{refused:?}");
        std::fs::rename(own.join(LOCK), own.join("old-lock.json")).unwrap();
        assert!(find().await.unwrap().is_none());
    }

    #[tokio::test]
    async fn new_operator_keeps_its_key_shares_if_its_node_stops_at_the_end_of_the_ceremony() {
        let (folders, resources, _place) = node();
        let folder = new_folder(&resources);
        let node = make_key(&folder).unwrap();
        let cluster = stated_lock_hash(&folders[0]).unwrap();
        let change = ClusterChange {
            lock: std::fs::read_to_string(folders[0].join(LOCK)).unwrap(),
            leaving: vec![read_identity(&folders[3]).unwrap().enr],
            joining: vec![Enr::create(&node).text().to_owned()],
            ..ClusterChange::default()
        };
        let output = resources.home.join(CHANGES).join("new");
        let next = LockHash::new([9; 32]);
        std::fs::create_dir_all(&output).unwrap();
        std::fs::write(output.join(LOCK), format!("{{\"lock_hash\": \"{next}\"}}")).unwrap();
        let lobby = StoredLobby {
            in_ceremony: true,
            change: Some(change),
            ..kept(participant(&node, cluster))
        };
        lobby.write(&folder).unwrap();

        Lobby::finish_interrupted_setups(&resources).await;
        assert!(
            previous_clusters(&resources.home).is_empty(),
            "the others may not have their files"
        );
        ChangedFolder::new(&folder, &output, None).confirm().unwrap();
        Lobby::finish_interrupted_setups(&resources).await;
        let known: Vec<_> = previous_clusters(&resources.home)
            .into_iter()
            .map(|previous| (previous.lock, previous.next, previous.was_member))
            .collect();
        assert_eq!(known, [(cluster, next, false)]);
        assert!(
            !output.exists() && !folder.exists(),
            "the node runs the cluster, and the lobby is over"
        );
        let started = resources.home.join(CLUSTERS).join("new");
        assert!(
            DisclosureSettings::load(&started).announced,
            "the invitation said what the others see"
        );
    }
}
