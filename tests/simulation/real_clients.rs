//! Hearth's requests to a simulated beacon node that answers as a real client does.

#![allow(clippy::unwrap_used, reason = "a failure of a helper fails its test")]

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_beacon::{
    AttestationQuery, BeaconNodes, BlockReadRequest, SearchDepth, Timeouts, connect,
};
use hearth_crypto::SecretKey;
use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty,
};
use hearth_sim::chain::Chain;
use hearth_sim::http::{Behavior, Server, SharedChain, now};
use hearth_tests::new_chain_on;
use hearth_types::{
    Activity, BlockSizes, Duty, DutyKind, Epoch, ExecutionAddress, ForkName, NonSlashableMessage,
    Slot, UnixMillis, ValidatorIndex,
};

/// Third slot of epoch 10.
const NOW: Slot = Slot::new(42);
/// The finalized checkpoint of that time.
const CHECKPOINT: Slot = Slot::new(32);
const FROM_CHECKPOINT: [Behavior; 2] =
    [Behavior::NoStatesBefore(CHECKPOINT), Behavior::NoBlocksBefore(CHECKPOINT)];
/// Validator for which another program attests.
const ATTESTING: ValidatorIndex = ValidatorIndex::new(0);

/// Chain whose clock stays in [`NOW`], and one beacon node.
async fn beacon_node(behaviors: &[Behavior]) -> (SharedChain, Server, BeaconNodes) {
    beacon_node_with_empty_slots(behaviors, &[]).await
}

async fn beacon_node_with_empty_slots(
    behaviors: &[Behavior],
    empty: &[u64],
) -> (SharedChain, Server, BeaconNodes) {
    let keys = (1..=8).map(|byte| SecretKey::from_bytes(&[byte; 32]).unwrap().public_key());
    // The imitated client versions don't support Gloas.
    let mut spec = new_chain_on(ForkName::Fulu, 60_000, 4);
    spec.genesis_time = UnixMillis::new(1_000_000);
    let mut chain = Chain::new(spec, keys.collect()).with_stolen_key(ATTESTING, Slot::new(0));
    chain.leave_empty(empty.iter().copied());
    chain.advance(NOW);
    let chain =
        SharedChain::new(chain).with_clock(|| UnixMillis::new(1_000_000 + NOW.get() * 60_000));
    let server = Server::start_like(chain.clone(), behaviors).await.unwrap();
    let (nodes, _) =
        connect(&[server.url().parse().unwrap()], Timeouts::default(), |_| {}).await.unwrap();
    (chain, server, nodes)
}

#[tokio::test]
async fn each_absent_route_is_requested_once() {
    for (behaviors, refused) in [
        (Behavior::LIGHTHOUSE.as_slice(), "/eth/v2/validator/duties/proposer/6"),
        (&Behavior::GRANDINE, "/eth/v1/beacon/rewards/attestations/6"),
    ] {
        let (_, server, nodes) = beacon_node(behaviors).await;
        for epoch in (6..=8).map(Epoch::new) {
            nodes.check().await;
            assert!(nodes.proposer_duties(epoch).await.is_ok());
            let rewards = nodes.attestation_rewards(epoch, &[ATTESTING]).await;
            assert_eq!(rewards.is_err(), behaviors.contains(&Behavior::NoAttestationRewards));
        }
        assert_eq!(server.refused(), [refused]);
    }
}

#[tokio::test]
async fn beacon_node_from_a_checkpoint_shows_who_has_attested() {
    for client in [Behavior::LIGHTHOUSE.as_slice(), &Behavior::GRANDINE, &[]] {
        let (chain, _server, nodes) = beacon_node(&[client, &FROM_CHECKPOINT].concat()).await;
        let keys =
            [ATTESTING, ValidatorIndex::new(1)].map(|index| chain.lock().pubkey_of(index).unwrap());
        let activities = async |lacking: u64| {
            let query = AttestationQuery {
                now: NOW,
                validators: Arc::new(BTreeSet::from(keys)),
                search_depth: SearchDepth::FirstInclusion,
                doppelganger_checks: keys.map(|key| (key, Some(Epoch::new(lacking)))).into(),
            };
            let response = nodes.read_recent_attestations(BlockReadRequest::new(query)).await;
            keys.map(|key| response.report().activity(&key, Epoch::new(lacking)))
        };
        assert_eq!(
            activities(9).await,
            [Some(Activity::Attested), Some(Activity::Silent)],
            "{client:?}"
        );
        // Only the rewards show that epoch.
        let has_rewards = !client.contains(&Behavior::NoAttestationRewards);
        assert_eq!(activities(7).await.map(|it| it.is_some()), [has_rewards; 2], "{client:?}");
    }
}

#[tokio::test]
async fn old_state_that_a_beacon_node_lacks_is_requested_three_times() {
    let (_, server, nodes) = beacon_node(&FROM_CHECKPOINT).await;
    for _ in 0..5 {
        assert!(nodes.committees(CHECKPOINT.saturating_sub(1)).await.is_err());
        assert!(nodes.committees(CHECKPOINT).await.is_ok());
    }
    assert_eq!(server.refused().len(), 3);

    for is_unplugged in [true, false] {
        nodes.unplug_first(is_unplugged);
        nodes.check().await;
    }
    assert!(nodes.committees(CHECKPOINT.saturating_sub(1)).await.is_err());
    assert_eq!(server.refused().len(), 4, "after an outage");
}

#[tokio::test]
async fn rewards_that_lodestar_lacks_come_from_another_node_and_spoil_no_other_epoch() {
    let (chain, lodestar, nodes) = beacon_node_with_empty_slots(&Behavior::LODESTAR, &[31]).await;
    let attested = async |nodes: &BeaconNodes, epoch| {
        let found = nodes.attested(Epoch::new(epoch), &[ATTESTING]).await;
        found.ok().map(|found| found[&ATTESTING])
    };
    assert_eq!([attested(&nodes, 6).await, attested(&nodes, 7).await], [None, Some(true)]);

    let other = Server::start(chain).await.unwrap();
    let urls = [&lodestar, &other].map(|server| server.url().parse().unwrap());
    let (both, _) = connect(&urls, Timeouts::default(), |_| {}).await.unwrap();
    both.check().await;
    assert_eq!(attested(&both, 6).await, Some(true));
}

#[tokio::test]
async fn routine_requests_on_gloas_cause_no_refusal_or_warning() {
    for (client, gas_limit) in [
        ([Behavior::RequiresCommitteeIndex].as_slice(), Some(150_000_000)),
        (&Behavior::PRYSM, Some(150_000_000)),
        (&Behavior::NIMBUS, None),
    ] {
        let key = SecretKey::from_bytes(&[1; 32]).unwrap().public_key();
        let mut spec = new_chain_on(ForkName::Gloas, LONG_SLOT_MS, 4);
        spec.genesis_time = spec.genesis_time.saturating_sub(LONG_SLOT_MS);
        let mut chain = Chain::new(spec, vec![key]).with_gas_limit(150_000_000);
        chain.advance(PROPOSAL);
        let server = Server::start_like(SharedChain::new(chain), client).await.unwrap();
        let (nodes, _) =
            connect(&[server.url().parse().unwrap()], Timeouts::default(), |_| {}).await.unwrap();
        nodes.check().await;
        let ask = async |query| {
            let until = now().saturating_add(LONG_SLOT_MS);
            nodes.answer(RequestWithDeadline { query, until }, now()).await
        };

        let recipients = vec![(ATTESTING, ExecutionAddress::new([7; 20]))];
        let announced = ask(BeaconRequest::Announce(Announcement::FeeRecipients(recipients))).await;
        assert_eq!(announced, BeaconResponse::Announced(Ok(())), "{client:?}");
        let data = ask(BeaconRequest::AttestationData { slot: PROPOSAL }).await;
        assert!(matches!(data, BeaconResponse::AttestationData { data: Ok(_), .. }), "{data:?}");
        let is_validator_duty = |path: &String| path.starts_with("/eth/v1/validator/");
        assert!(!server.refused().iter().any(is_validator_duty), "{:?}", server.refused());

        let basis = ask(BeaconRequest::ProposalBasis { slot: PROPOSAL.next() }).await;
        let BeaconResponse::ProposalBasis { basis: Ok(basis), .. } = basis else {
            panic!("{basis:?}")
        };
        assert_eq!(basis.scheduled_gas_limit, gas_limit, "{client:?}");
    }
}

/// The slot of the proposal in the following tests.
const PROPOSAL: Slot = Slot::new(1);
/// With such long slots, an import takes a second, and the payload is due after 20.
const LONG_SLOT_MS: u64 = 40_000;

/// A signed payload, and beacon nodes that are importing another operator's copy of its block.
struct Race {
    chain: SharedChain,
    servers: Vec<Server>,
    nodes: BeaconNodes,
    payload: SignedDuty,
}

impl Race {
    async fn start(clients: &[&[Behavior]]) -> Self {
        let key = SecretKey::from_bytes(&[1; 32]).unwrap();
        let mut spec = new_chain_on(ForkName::Gloas, LONG_SLOT_MS, 4);
        spec.genesis_time = spec.genesis_time.saturating_sub(LONG_SLOT_MS);
        let mut chain = Chain::new(spec, vec![key.public_key()])
            .with_blocks_every(1)
            .with_block_sizes(BlockSizes { blobs: 1, ..BlockSizes::default() });
        chain.advance(PROPOSAL);
        let spec = chain.spec().clone();
        let chain = SharedChain::new(chain);

        let mut servers = Vec::new();
        for behaviors in clients {
            servers.push(Server::start_like(chain.clone(), behaviors).await.unwrap());
        }
        let urls = Vec::from_iter(servers.iter().map(|server| server.url().parse().unwrap()));
        let (nodes, _) = connect(&urls, Timeouts::default(), |_| {}).await.unwrap();
        nodes.check().await;

        let sign = |message: NonSlashableMessage| {
            key.sign(&message.signing_root(&spec).unwrap()).to_bytes()
        };
        let reveal = sign(NonSlashableMessage::Randao { epoch: Epoch::new(0) });
        let builder = servers.first().unwrap().id();
        let block =
            chain.lock().produce(builder, PROPOSAL, Slot::new(0), &reveal.into(), false).unwrap();
        let root = block.payload.unwrap().root;
        let payload_signature = sign(NonSlashableMessage::Payload { slot: PROPOSAL, root });
        let block_signature = key.sign(&block.header.signing_root(&spec).unwrap()).to_bytes();

        chain.lock().publish_block(&block, &block_signature.into(), now()).unwrap();
        let payload = SignedDuty::Payload(Arc::new(block), payload_signature.into());
        Self { chain, servers, nodes, payload }
    }

    /// Submits the payload while Hearth's clock shows `now`.
    async fn submit(&self, now: UnixMillis) -> Result<(), BeaconFailure> {
        let duty = Duty { slot: PROPOSAL, kind: DutyKind::Payload };
        let query = BeaconRequest::Submit { duty, finished: self.payload.clone() };
        let request = RequestWithDeadline { query, until: now.saturating_add(LONG_SLOT_MS) };
        match self.nodes.answer(request, now).await {
            BeaconResponse::Submitted { outcome, .. } => outcome,
            other => unreachable!("{other:?}"),
        }
    }

    fn is_paid(&self) -> bool {
        self.chain.lock().paid_in(PROPOSAL).is_some()
    }
}

// Shows: payload-after-import
#[tokio::test]
async fn payload_waits_until_the_beacon_node_has_imported_its_block() {
    let check = async |client: &[Behavior]| {
        let race = Race::start(&[client]).await;
        assert_eq!(race.submit(now()).await, Ok(()), "{client:?}");
        assert!(race.is_paid(), "{client:?}");
        assert!(race.servers.iter().all(|server| server.refused().is_empty()), "{client:?}");
    };
    let prysm = [];
    tokio::join!(check(&prysm), check(&Behavior::NIMBUS), check(&Behavior::TEKU));
}

// Shows: payload-after-import
#[tokio::test]
async fn payload_is_sent_again_if_the_header_appears_during_the_import() {
    let race = Race::start(&[&[Behavior::HeaderDuringImport]]).await;
    assert_eq!(race.submit(now()).await, Ok(()));
    assert!(race.is_paid());
}

#[tokio::test]
async fn payload_is_sent_before_its_deadline_if_the_header_never_appears() {
    let race = Race::start(&[&[Behavior::NoHeaderOfNewBlock]]).await;
    // Moving Hearth's clock forward shortens the wait to a second.
    let last_second = race.chain.lock().spec().publish_payload_by(PROPOSAL).saturating_sub(1_000);
    assert_eq!(race.submit(last_second).await, Ok(()));
    assert!(race.is_paid());
}

#[tokio::test]
async fn beacon_node_that_never_imports_the_block_does_not_hold_up_another() {
    let race = Race::start(&[&[], &Behavior::TEKU]).await;
    race.servers.first().unwrap().stall(true);
    assert_eq!(race.submit(now()).await, Ok(()));
    assert!(race.is_paid());
}
