//! A validator client takes part in each duty of Gloas.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::to_bytes;
use hearth_crypto::SecretKey;
use hearth_duties::{Cluster, ClusterValidator, Input};
use hearth_types::{
    BuilderRequestAuth, ChainSpec, Epoch, ExecutionAddress, ForkSchedule, ForkVersion, Gwei,
    NonSlashableMessage, PayloadStatus, Preset, Proposal, ScheduledFork, SignedBuilderRequestAuth, Threshold,
    ValidatorIndex, ValidatorPubkey,
};
use ssz::Encode as _;
use tokio::sync::mpsc;

use super::*;
use crate::task_result::TaskResult;

const SLOT: Slot = Slot::new(77);
const SLOT_MS: u64 = 3_600_000;

/// The API in [`SLOT`], with the key of the client.
struct Api {
    handle: ClientHandle,
    driver: mpsc::Receiver<TaskResult>,
    key: SecretKey,
}

impl Api {
    fn new() -> Self {
        let fork = |name| ScheduledFork { name, epoch: Epoch::new(0), version: ForkVersion::new([7; 4]) };
        let forks =
            ForkSchedule::new(vec![fork(ForkName::Phase0), fork(ForkName::Gloas)], Epoch::FAR_FUTURE).unwrap();
        let genesis = hearth_home::clock::now().saturating_sub(SLOT.get() * SLOT_MS);
        let spec = ChainSpec::new(genesis, Root::new([7; 32]), SLOT_MS, 8, forks)
            .unwrap()
            .with_preset(Preset::MINIMAL);
        let key = SecretKey::from_bytes(&[9; 32]).unwrap();
        let keys = ClusterValidator::new(key.public_key(), vec![key.public_key(); 4]);
        let validators = BTreeMap::from([(ValidatorPubkey::new(key.public_key().to_bytes()), keys)]);
        let cluster = Cluster {
            me: hearth_testkit::operator(0),
            operators: 4,
            threshold: Threshold::new(3, 4).unwrap(),
            validators,
        };
        let (sender, driver) = mpsc::channel(16);
        let nodes = Arc::new(hearth_beacon::fuzz::no_nodes(spec.clone()));
        Self { handle: ClientHandle::new(&cluster, nodes, Arc::new(spec), sender), driver, key }
    }

    fn state(&self) -> State<ClientHandle> {
        State(self.handle.clone())
    }

    fn pubkey(&self) -> ValidatorPubkey {
        ValidatorPubkey::new(self.key.public_key().to_bytes())
    }

    /// The node asks for a signature. Returns how many the client has sent before.
    fn want(&self, kind: DutyKind, message: DutyMessage) -> usize {
        self.handle.want(Duty { slot: SLOT, kind }, vec![(self.pubkey(), message, Ok(()))]).len()
    }

    fn sign(&self, message: NonSlashableMessage) -> SignatureBytes {
        self.key.sign(&message.signing_root(&self.handle.0.spec).unwrap()).to_bytes()
    }

    /// Kinds of the duties whose signatures have reached the event loop since the last call.
    fn signed(&mut self) -> Vec<DutyKind> {
        let kind = |result| match result {
            TaskResult::Input(Input::SignedByClient(duty, _)) => Some(duty.kind),
            _ => None,
        };
        std::iter::from_fn(|| self.driver.try_recv().ok()).filter_map(kind).collect()
    }
}

fn headers(all: &[(&'static str, &'static str)]) -> HeaderMap {
    all.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
}

fn of_ssz() -> HeaderMap {
    headers(&[("content-type", SSZ), VERSION])
}

async fn body(response: impl IntoResponse) -> (u16, Bytes) {
    let response = response.into_response();
    (response.status().as_u16(), to_bytes(response.into_body(), usize::MAX).await.unwrap())
}

#[tokio::test]
async fn client_gets_the_agreed_block_and_envelope_and_only_their_signatures_count() {
    let mut api = Api::new();
    let all: serde_json::Value =
        serde_json::from_str(include_str!("../../../../../core/types/tests/vectors/gloas.json")).unwrap();
    let contents = [hex::decode(&all["contents"].as_str().unwrap()[2..]).unwrap(), vec![1; 2 << 17]].concat();
    let proposal =
        Arc::new(Proposal::read(&api.handle.0.spec, ForkName::Gloas, false, contents.into()).unwrap());
    let root = proposal.payload.unwrap().root;
    let epoch = api.handle.0.spec.epoch_of(SLOT);
    api.want(DutyKind::Randao, DutyMessage::Randao { epoch });
    api.want(DutyKind::Proposer, DutyMessage::Block(Arc::clone(&proposal)));
    api.want(DutyKind::Payload, DutyMessage::Payload { slot: SLOT, root });

    let (alone, of_envelope) = proposal.block_and_envelope();
    for (include_payload, expected) in [(true, &*proposal.bytes), (false, alone)] {
        let asked = json!({ "randao_reveal": api.sign(NonSlashableMessage::Randao { epoch }), "include_payload": include_payload });
        let asked = Query(serde_json::from_value(asked).unwrap());
        assert!(body(block(api.state(), Path(SLOT), asked, HeaderMap::new()).await).await.1 == expected);
        assert_eq!(api.signed(), [DutyKind::Randao]);
    }
    let served = |root| envelope(api.state(), Path((SLOT, root)), HeaderMap::new());
    assert!(body(served(proposal.header.root()).await).await.1 == of_envelope.unwrap());
    assert_eq!(body(served(Root::new([1; 32])).await).await.0, 404);

    let signature = api.key.sign(&proposal.header.signing_root(&api.handle.0.spec).unwrap()).to_bytes();
    let in_json = json!({ "message": { "slot": SLOT }, "signature": signature }).to_string();
    for (headers, signed) in
        [(of_ssz(), proposal.published(&signature)), (headers(&[VERSION]), in_json.into_bytes())]
    {
        let taken = crate::validator_api::duties::take_block(&api.handle, false, &headers, &signed).await;
        assert_eq!((taken.status().as_u16(), api.signed()), (200, vec![DutyKind::Proposer]));
    }

    let with_blobs = headers(&[("content-type", SSZ), ("eth-blob-data-included", "true")]);
    let right = api.sign(NonSlashableMessage::Payload { slot: SLOT, root });
    let in_json = json!({ "message": { "payload": { "slot_number": SLOT } }, "signature": right }).to_string();
    for (headers, signed, expected) in [
        (with_blobs.clone(), proposal.signed_payload(&signature).unwrap().bytes, (400, vec![])),
        (with_blobs, proposal.signed_payload(&right).unwrap().bytes, (200, vec![DutyKind::Payload])),
        (HeaderMap::new(), in_json.into_bytes(), (200, vec![DutyKind::Payload])),
    ] {
        let (status, _) = body(signed_envelope(api.state(), headers, signed.into()).await).await;
        assert_eq!((status, api.signed()), expected);
    }
}

#[tokio::test]
async fn client_signs_the_agreed_payload_attestation_and_no_other() {
    let mut api = Api::new();
    let validator_index = ValidatorIndex::new(7);
    let status = PayloadStatus {
        beacon_block_root: Root::new([3; 32]),
        slot: SLOT,
        payload_present: true,
        blob_data_available: true,
    };
    api.want(DutyKind::PayloadAttestation, DutyMessage::PayloadAttestation { status, validator_index });
    let (_, served) = body(payload_status(api.state(), Query(OfSlot { slot: SLOT })).await).await;
    assert_eq!(served, json!({ "version": "gloas", "data": status }).to_string());
    for (data, expected) in [(PayloadStatus { payload_present: false, ..status }, (400, 0)), (status, (200, 1))]
    {
        let signature = api.sign(NonSlashableMessage::PayloadAttestation(data));
        let votes = json!([PayloadAttestationMessage { validator_index, data, signature }]).to_string();
        let (code, _) = body(payload_votes(api.state(), HeaderMap::new(), votes.into()).await).await;
        assert_eq!((code, api.signed().len()), expected);
    }
}

#[tokio::test]
async fn preferences_of_the_client_count_if_they_are_those_of_the_node() {
    let mut api = Api::new();
    let wanted = ProposerPreferences {
        dependent_root: Root::new([4; 32]),
        proposal_slot: SLOT,
        validator_index: ValidatorIndex::new(7),
        fee_recipient: ExecutionAddress::new([7; 20]),
        target_gas_limit: 200_000_000,
    };
    let send = async |api: &Api, message| {
        let signature = api.sign(NonSlashableMessage::ProposerPreferences(message));
        let list = vec![SignedProposerPreferences { message, signature }].as_ssz_bytes();
        body(preferences(api.state(), of_ssz(), list.into()).await).await
    };
    assert_eq!(send(&api, wanted).await.0, 200);
    assert_eq!(
        api.want(DutyKind::ProposerPreferences, DutyMessage::Preferences(wanted)),
        1,
        "they have waited"
    );
    let (status, refusal) = send(&api, ProposerPreferences { target_gas_limit: 60_000_000, ..wanted }).await;
    assert_eq!((status, api.signed()), (400, vec![]));
    assert!(
        String::from_utf8_lossy(&refusal).contains("gas limit 200000000 in the validator client"),
        "{refusal:?}"
    );

    let message = BuilderRequestAuth { data: b"builder.example".to_vec(), slot: SLOT };
    let reduced = message.reduced().unwrap();
    api.want(DutyKind::BuilderAuth, DutyMessage::BuilderAuth(reduced));
    let auth =
        SignedBuilderRequestAuth { message, signature: api.sign(NonSlashableMessage::BuilderAuth(reduced)) };
    let list = vec![BuilderPreferences {
        proposer_pubkey: api.pubkey(),
        url: Vec::new(),
        auth,
        max_execution_payment: Gwei::new(0),
    }];
    let (status, _) = body(builder_preferences(api.state(), of_ssz(), list.as_ssz_bytes().into()).await).await;
    assert_eq!((status, api.signed()), (200, vec![DutyKind::BuilderAuth]));
}
