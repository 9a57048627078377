//! Tests a real lobby against a malicious organizer, who can send any invitation, change and list
//! of seats.

use hearth_api::forming::{Forming, FormingStage};
use hearth_cluster::read_identity;
use hearth_crypto::k1::NodeKey;
use hearth_home::clock;
use hearth_home::folder::CLUSTERS;
use hearth_lobby::{ClusterChange, Kind, OrganizerReply, ParticipantStatus, SeatState};
use hearth_obol::enr::Enr;
use hearth_types::{Root, Threshold};

use super::restart::tests::{invited, kept, node};
use crate::forming::LobbyResources;
use crate::forming::kept::Side;
use crate::forming::lobby::{Lobby, new_folder};
use crate::forming::own_cluster::{OwnCluster, terms_after};

/// Returns seat lists that a malicious organizer could send: empty, too short, the right length and
/// too long. Every seat claims to have agreed to `hash`, and is either invited or assigned by ENR
/// (which needs no confirmation of the words).
fn lists_of_seats(hash: Option<Root>) -> Vec<Vec<SeatState>> {
    let status = ParticipantStatus {
        agreed: hash.map(|hash| *hash.as_bytes()),
        ready: true,
        version: hearth_lobby::announced_version(),
        ..Default::default()
    };
    let seat = |kind| SeatState { kind, taken: true, here: true, status: status.clone() };
    [0, 3, 4, 6]
        .into_iter()
        .flat_map(|seats| [Kind::Invited, Kind::Named].map(|kind| vec![seat(kind); seats]))
        .collect()
}

/// Feeds the lobby a reply from its organizer that also calls a ceremony. Returns what the operator
/// then sees.
async fn deliver_reply(
    lobby: &mut Lobby,
    resources: &LobbyResources,
    change: &ClusterChange,
    seats: Vec<SeatState>,
    hash: Option<Root>,
) -> Forming {
    let Side::Participant(participant) = &mut lobby.side else { panic!("no participant") };
    let now = clock::now();
    let change = Some(Box::new(change.clone()));
    let hash = hash.map(|hash| *hash.as_bytes());
    let definition = None;
    let contributions = None;
    let version = Some(u8::MAX);
    let reply = OrganizerReply::Seated {
        seats,
        hash,
        definition,
        ceremony: 1,
        now_ms: now.get(),
        version,
        contributions,
        change,
        history: None,
    };
    participant.receive(reply, &lobby.key.public(), (now, now), &mut rand::rng()).unwrap();
    lobby.update_change_plan(resources).await;
    lobby.show()
}

/// This node is operator 4. Nodes 5 and 6 belong to the organizer.
// Shows: hidden-change
#[tokio::test]
async fn lobby_runs_only_the_change_that_its_owner_has_seen_and_confirmed() {
    let (folders, resources, _place) = node();
    let others = [5, 6]
        .map(|byte| Enr::create(&NodeKey::from_bytes(&[byte; 32]).unwrap()).text().to_owned());
    let nodes: Vec<String> =
        folders.iter().map(|folder| read_identity(folder).unwrap().enr).chain(others).collect();
    std::fs::rename(&folders[3], resources.home.join(CLUSTERS).join("own")).unwrap();
    let (own, key) = OwnCluster::find(&resources, None).await.unwrap().unwrap();
    let records =
        |numbers: &[usize]| numbers.iter().map(|number| nodes[number - 1].clone()).collect();
    let leaving: [&[usize]; 4] = [&[], &[2], &[4], &[2, 3]];
    let joining: [&[usize]; 4] = [&[], &[5], &[5, 6], &[1]];
    let changes = leaving.iter().flat_map(|leaving| joining.map(|joining| (*leaving, joining)));
    let changes: Vec<_> = changes.collect();

    let mut confirmed = 0;
    for (threshold, operators) in [(2, 3), (3, 4), (3, 5), (4, 5), (4, 6)] {
        let terms =
            terms_after(&own.lock, (Threshold::new(threshold, operators).unwrap(), operators));
        let side = invited(&key, own.lock.lock_hash(), terms);
        let folder = new_folder(&resources);
        std::fs::create_dir_all(&folder).unwrap();
        let mut lobby = Lobby::reopen_change(&resources, folder, kept(side)).await.unwrap();

        for (leaving, joining) in &changes {
            let lock = own.json.clone();
            let case = format!("{threshold} of {operators}, -{leaving:?} +{joining:?}");
            let change = ClusterChange {
                lock,
                leaving: records(leaving),
                joining: records(joining),
                ..Default::default()
            };

            // The zero hash resets the lobby, because the operator may have confirmed the previous
            // change.
            let shown = deliver_reply(
                &mut lobby,
                &resources,
                &change,
                Vec::new(),
                Some(Root::new([0; 32])),
            )
            .await;
            let Some(planned) = lobby.planned_change() else {
                assert!(shown.words.is_empty() && shown.trouble.is_some(), "{case}");
                continue;
            };

            // Whatever the organizer claims about the seats, nothing is approved until this
            // operator confirms the words.
            let hash = Some(planned.hash());
            for seats in lists_of_seats(hash) {
                assert_eq!(
                    deliver_reply(&mut lobby, &resources, &change, seats, hash).await.stage,
                    FormingStage::Agreeing,
                    "{case}"
                );
                assert!(lobby.require_approved(planned.clone()).is_err(), "{case}");
            }

            // After the confirmation, the change that would run must match the one that was shown.
            lobby.confirm_words(shown.definition_hash.unwrap().parse().unwrap()).await.unwrap();
            let approved = lobby.require_approved(lobby.planned_change().unwrap()).unwrap();
            let definition = approved.definition();
            let seen = shown.change.unwrap();
            assert_eq!(
                (definition.threshold, definition.operators.len()),
                (threshold, operators.into()),
                "{case}"
            );
            assert_eq!(
                (u64::from(shown.plan.threshold), shown.seats.len()),
                (threshold, operators.into()),
                "{case}"
            );

            let is_member = |number: &usize| {
                definition.operators.iter().any(|operator| operator.enr == nodes[number - 1])
            };
            let gone: Vec<usize> = (1..=4).filter(|number| !is_member(number)).collect();
            assert!(
                is_member(&4) && seen.leaving.iter().map(|number| usize::from(*number)).eq(gone),
                "{case}"
            );
            let says_nobody_joins =
                seen.effect.iter().any(|sentence| sentence.contains("No operators will join"));
            assert_eq!(
                says_nobody_joins,
                !is_member(&5) && !is_member(&6),
                "{case}: {:?}",
                seen.effect
            );
            confirmed += 1;
        }
    }
    assert!(confirmed >= 4, "{confirmed}");
}
