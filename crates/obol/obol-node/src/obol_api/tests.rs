use std::sync::Mutex;

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use hearth_api::deposit::{PlanDepositsRequest, SignDepositsRequest};
use hearth_cluster::{ClusterMember, Creation, Keys, VerifyOptions, create_cluster};
use hearth_duties::DutyMessage;
use hearth_home::folder::DataFolder;
use hearth_home::{Installation, RollbackMarkerFile};
use hearth_obol::cluster::read_collected_registrations;
use hearth_obol_duties::Partial;
use hearth_settings::Settings;
use hearth_signer::Signer;
use hearth_slashing::SlashingDb;
use hearth_types::{
    Epoch, ForkName, ForkSchedule, ForkVersion, Gwei, Root, ScheduledFork, UnixMillis,
    ValidatorIndex, ValidatorRegistration, VoluntaryExit,
};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::*;
use crate::signing::{SigningThread, SigningThreadContext};

const GENESIS: ForkVersion = ForkVersion::new([0, 0xde, 0x30, 1]);
const OTHER: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

/// Stand-in for the service. It needs three signatures for an exit.
#[derive(Default)]
struct Service {
    is_published: bool,
    /// Submitted messages, each with the number of its operator.
    exits: Vec<(u64, Value)>,
    deposits: Vec<(u64, Value)>,
    registrations: Vec<(u64, Value)>,
}

impl Service {
    /// Response to a request. `None`: not found.
    fn answer(&mut self, method: &str, path: &str, body: &Value) -> Option<Value> {
        let parts: Vec<&str> = path.split('/').skip(1).collect();
        let list = |name: &str| body[name].as_array().unwrap().clone();
        let by = |share: &str| share.parse::<u64>().unwrap();
        match (method, &parts[..]) {
            ("POST", ["v1", "lock"]) => self.is_published = body["lock_hash"].is_string(),
            _ if !self.is_published => return None,
            ("POST", ["v1", "exp", "partial_exits", _]) => {
                let share = body["share_idx"].as_u64().unwrap();
                self.exits.extend(list("partial_exits").into_iter().map(|exit| (share, exit)));
            }
            ("GET", ["v1", "exp", "exit", _, _, validator]) => return self.exit(validator),
            ("POST", ["v1", "deposit_data", "partial_deposits", _, share]) => {
                self.deposits
                    .extend(list("partial_deposit_data").into_iter().map(|it| (by(share), it)));
            }
            ("GET", ["v1", "deposit_data", _, _]) => {
                let partials = self.deposits.iter().map(|(_, deposit)| {
                    json!({ "partial_public_key": "", "partial_deposit_signature": deposit["signature"] })
                });
                let first = &self.deposits.first()?.1;
                let amounts = json!([{ "amount": first["amount"], "partials": partials.collect::<Vec<_>>() }]);
                return Some(json!({
                    "withdrawal_credentials": first["withdrawal_credentials"],
                    "amounts": amounts,
                }));
            }
            ("POST", ["v1", "fee_recipient", "partial", _, share]) => {
                let new = list("partial_registrations").into_iter().map(|it| (by(share), it));
                self.registrations.extend(new);
            }
            ("POST", ["v1", "fee_recipient", _]) => {
                let partials = self.registrations.iter().map(|(share, registration)| {
                    json!({ "share_index": share, "signature": registration["signature"] })
                });
                let message = &self.registrations.first()?.1["message"];
                assert!(
                    self.registrations.iter().all(|(_, it)| it["message"] == *message),
                    "they must join"
                );
                let partials = partials.collect::<Vec<_>>();
                let registration = json!({ "message": message, "partial_signatures": partials });
                return Some(
                    json!({ "validators": [{ "builder_registrations": [registration] }] }),
                );
            }
            _ => panic!("unknown request {method} {path}"),
        }
        Some(json!({}))
    }

    fn exit(&self, validator: &str) -> Option<Value> {
        let of_validator = self.exits.iter().filter(|(_, exit)| exit["public_key"] == validator);
        let signed: Vec<_> =
            of_validator.map(|(by, exit)| (*by, &exit["signed_exit_message"])).collect();
        if signed.len() < 3 {
            return None;
        }
        let message = &signed.first()?.1["message"];
        let signature =
            |share| signed.iter().find(|(by, _)| *by == share).map(|(_, exit)| &exit["signature"]);
        let signatures: Vec<Value> =
            (1..=4).map(|share| signature(share).cloned().unwrap_or_else(|| "".into())).collect();
        let epoch = &message["epoch"];
        let index = &message["validator_index"];
        Some(json!({ "epoch": epoch, "validator_index": index, "signatures": signatures }))
    }
}

/// Address of a new stand-in.
async fn service() -> String {
    serve(Arc::default()).await
}

async fn serve(service: Arc<Mutex<Service>>) -> String {
    let router =
        Router::new().fallback(move |method: Method, uri: Uri, head: HeaderMap, body: Bytes| {
            let body: Value = serde_json::from_slice(&body).unwrap_or_default();
            let is_refused =
                uri.path().contains("/exp/exit/") && !head.contains_key("authorization");
            let reply = match service.lock().unwrap().answer(method.as_str(), uri.path(), &body) {
                _ if is_refused => (StatusCode::UNAUTHORIZED, String::new()),
                Some(reply) => (StatusCode::OK, reply.to_string()),
                None => (StatusCode::NOT_FOUND, String::new()),
            };
            async move { reply }
        });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    url
}

/// Operators of a cluster with one validator, and their signing threads.
struct Operators {
    folder: tempfile::TempDir,
    each: Vec<(Arc<ObolApi>, SigningThread)>,
}

impl Operators {
    async fn start(obol_api: Option<String>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let creation = Creation::for_tests(folder.path(), 4, GENESIS);
        let created = tokio::task::spawn_blocking(move || {
            create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders
        });
        let folders = created.await.unwrap();
        let each = tokio::task::spawn_blocking(move || {
            folders.into_iter().map(|folder| operator(folder, obol_api.clone())).collect()
        });
        Self { folder, each: each.await.unwrap() }
    }

    fn api(&self, position: usize) -> &Arc<ObolApi> {
        &self.each[position].0
    }
}

fn operator(folder: PathBuf, obol_api: Option<String>) -> (Arc<ObolApi>, SigningThread) {
    let settings = Settings { obol_api, ..Settings::load(&folder).unwrap() };
    let options = VerifyOptions::from_settings(&settings);
    let installation = Installation::at(folder.join("state"));
    let member =
        ClusterMember::open(&DataFolder::open(&folder).unwrap(), &options, &installation, |_| {});
    let ClusterMember { identity, cluster, keyring, lock_hash: id, stake: plan, .. } =
        member.unwrap();
    let fork = |name, version| ScheduledFork { name, epoch: Epoch::new(0), version };
    let forks =
        vec![fork(ForkName::Phase0, GENESIS), fork(ForkName::Capella, ForkVersion::new([4; 4]))];
    let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    // Before genesis no duty is due.
    let genesis = UnixMillis::new(u64::MAX / 2);
    let spec = Arc::new(ChainSpec::new(genesis, Root::new([7; 32]), 12_000, 32, forks).unwrap());
    let signer = Signer::new(keyring, SlashingDb::in_memory(spec.genesis_validators_root).unwrap());
    let marker = RollbackMarkerFile::open(&installation, id, cluster.me.share()).unwrap();
    let signing_cluster =
        SigningThreadContext { results: mpsc::channel(1).0, marker, spec: Arc::clone(&spec) };
    let mut signer =
        hearth_signer_process::SignerState::open(folder.clone(), signer, ChainSpec::clone(&spec));
    signer.set_deposit_credentials(
        cluster.validators.keys().map(|it| (*it, plan.withdrawal_credentials(it).unwrap())),
    );
    let signing = SigningThread::with_open_history(signer, signing_cluster).unwrap();
    let api = ObolApi {
        settings: SettingsHandle::new(&folder, settings),
        options,
        id,
        identity,
        cluster,
        plan,
        registrations: RegistrationFile::in_folder(&folder, GENESIS),
        folder,
        spec,
        signing: signing.weak_sender().into(),
    };
    (Arc::new(api), signing)
}

#[tokio::test]
async fn deposit_is_complete_once_enough_operators_signed_it() {
    let operators = Operators::start(Some(service().await)).await;
    let eight =
        || SignDepositsRequest { amounts: vec![Gwei::new(8_000_000_000)], ..Default::default() };
    for position in 0..3 {
        let reply = operators.api(position).sign_deposits(eight()).await.unwrap();
        assert_eq!(reply.deposits, 1);
        let fetched = operators.api(0).fetch_deposits().await.unwrap();
        let expected = if position == 2 { (1, 0, 0) } else { (0, 1, 0) };
        assert_eq!((fetched.files.len(), fetched.incomplete, fetched.elsewhere), expected);
    }
    assert!(operators.folder.path().join("node0/deposit-data-8eth.json").exists());

    std::fs::write(operators.api(3).folder.join(hearth_files::state::SHARED_PLAN), "").unwrap();
    assert!(
        operators.api(3).sign_deposits(eight()).await.unwrap_err().remedy.contains("shared stake")
    );
}

#[tokio::test]
async fn exit_signatures_of_other_operators_arrive_once_enough_signed() {
    let operators = Operators::start(Some(service().await)).await;
    let exit =
        VoluntaryExit { epoch: Epoch::new(194_048), validator_index: ValidatorIndex::new(7) };
    let message = NonSlashableMessage::VoluntaryExit {
        epoch: exit.epoch,
        validator_index: exit.validator_index,
    };
    for (position, expected) in [(0, &[][..]), (3, &[]), (1, &[1, 4]), (0, &[2, 4])] {
        let api = operators.api(position);
        let (validator, keys) = api.cluster.validators.first_key_value().unwrap();
        let signature = api.sign(vec![(*validator, message)]).await.unwrap()[0].to_bytes();
        let share = api.cluster.me.share();
        let own =
            Partial { validator: *validator, share, message: DutyMessage::Exit(exit), signature };
        let others = api.exchange(&[own], &mut Default::default()).await;
        let shares: Vec<u8> = others.iter().map(|partial| partial.share.get()).collect();
        assert_eq!(shares, expected, "operator {share}");
        let root = message.signing_root(&api.spec).unwrap();
        for Partial { share, signature, .. } in others {
            let key = keys.share_key(share).unwrap();
            assert!(Signature::from_bytes(signature.as_bytes()).unwrap().verify(&key, &root));
        }
    }
}

#[tokio::test]
async fn fee_recipient_changes_once_enough_operators_signed_it() {
    let operators = Operators::start(Some(service().await)).await;
    let paid = |position: usize| {
        let registrations = operators.api(position).registrations.read().unwrap();
        registrations.first().map(|signed| signed.message.fee_recipient)
    };
    for position in 0..3 {
        assert_eq!(paid(position), None);
        operators
            .api(position)
            .propose_fee_recipient(crate::peer_protocols::typed_fee_recipient(OTHER, None).unwrap())
            .await
            .unwrap();
    }
    assert_eq!(paid(2), Some(OTHER.parse().unwrap()));
    assert_eq!(paid(0), None, "it looks from time to time");
    assert!(operators.api(0).fetch_fee_recipients().await.unwrap());
    assert_eq!(paid(0), Some(OTHER.parse().unwrap()));
}

#[tokio::test]
async fn operator_joins_only_registrations_that_another_one_signed() {
    let operators = Operators::start(None).await;
    let api = operators.api(0);
    let (validator, _) = api.cluster.validators.first_key_value().unwrap();
    let registration = |timestamp_s| ValidatorRegistration {
        fee_recipient: OTHER.parse().unwrap(),
        gas_limit: 36_000_000,
        timestamp_s,
        pubkey: *validator,
    };
    let message = NonSlashableMessage::ValidatorRegistration(registration(9_000));
    let signature = operators.api(1).sign(vec![(*validator, message)]).await.unwrap()[0].to_bytes();
    for (name, timestamp_s, now_s, is_joined) in [
        ("signed", 9_000, 9_000, true),
        ("invented", 9_001, 9_001, false),
        ("from the future", 9_000, 5_000, false),
    ] {
        let partials = json!([{ "share_index": 2, "signature": signature }]);
        let found = json!({ "message": registration(timestamp_s), "partial_signatures": partials });
        let reply = json!({ "validators": [{ "builder_registrations": [found] }] }).to_string();
        let collected = read_collected_registrations(reply.as_bytes()).unwrap();
        let latest = api.latest_registrations(&collected, now_s).unwrap();
        assert_eq!(latest.contains_key(validator), is_joined, "{name}");
    }
}

// Shows: obol-api-after-consent
#[tokio::test]
async fn nothing_is_sent_while_the_service_is_off() {
    let operators = Operators::start(None).await;
    let api = operators.api(0);
    let refused = api.sign_deposits(SignDepositsRequest::default()).await.unwrap_err();
    assert_eq!(refused.code, ErrorCode::NotReady);
    assert_eq!(api.fetch_deposits().await.unwrap_err(), refused);
    api.propose_fee_recipient(crate::peer_protocols::typed_fee_recipient(OTHER, None).unwrap())
        .await
        .unwrap();
    assert!(api.fetch_fee_recipients().await.unwrap());
}

/// The service lists deposits for any address and amount. The owner sees some deposits, and the
/// request names others.
// Shows: dishonest-proposer
#[tokio::test]
async fn node_signs_only_the_deposits_that_it_has_shown() {
    let service = Arc::new(Mutex::new(Service { is_published: true, ..Service::default() }));
    let operators = Operators::start(Some(serve(Arc::clone(&service)).await)).await;
    let api = operators.api(0);
    let eth = |amount: u64| vec![Gwei::new(amount * 1_000_000_000)];
    let planned = api.plan.new_deposits(&[], &eth(1)).unwrap()[0].withdrawal_credentials;
    let foreign = [&planned[..12], &[0x66; 20]].concat();
    for (credentials, shown, named) in [&planned[..], &foreign]
        .into_iter()
        .flat_map(|one| [(one, 1, 1), (one, 1, 8), (one, 8, 1), (one, 8, 8)])
    {
        let credentials = format!("0x{}", hex::encode(credentials));
        let signature = format!("0x{}", "00".repeat(96));
        let listed = json!({"withdrawal_credentials": credentials, "amount": "32000000000", "signature": signature});
        service.lock().unwrap().deposits = vec![(2, listed)];
        assert!(!api.fetch_deposits().await.is_ok_and(|fetched| !fetched.files.is_empty()));
        let view = api
            .plan_deposits(&PlanDepositsRequest { amounts: eth(shown), ..Default::default() })
            .unwrap();
        let request = SignDepositsRequest {
            amounts: eth(named),
            seen: Some(view.hash),
            ..Default::default()
        };
        assert_eq!(api.sign_deposits(request).await.is_ok(), shown == named);
        let signed = service.lock().unwrap().deposits.split_off(1);
        assert_eq!(signed.len(), usize::from(shown == named));
        for (_, deposit) in signed {
            let address = &deposit["withdrawal_credentials"].as_str().unwrap()[26..];
            let sentence = format!(
                "one deposit of {shown} eth, with the stake and rewards going to 0x{address}."
            );
            assert_eq!(
                (view.sentences.concat().to_lowercase(), address),
                (sentence, &*hex::encode(&planned[12..]))
            );
            assert_eq!(deposit["amount"], json!(format!("{shown}000000000")));
        }
    }
}
