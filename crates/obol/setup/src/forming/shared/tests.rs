use hearth_api::error::InputField;
use hearth_cluster::{Creation, Keys, StoredPlan, VerifyOptions, create_cluster};
use hearth_crypto::k1::NodeKey;
use hearth_lobby::SeatSecret;
use hearth_settings::Settings;
use hearth_types::typed::PRACTICE_WALLETS;
use hearth_types::{ForkVersion, Gwei, Network, UnixMillis};

use super::*;
use crate::forming::*;

fn address(byte: u8) -> String {
    ExecutionAddress::new([byte; 20]).to_string()
}

fn request() -> PlanClusterRequest {
    let members = [4, 2, 3, 1]
        .map(|byte| PlannedMember { wallet: address(byte), part: Gwei::new(8_000_000_000) });
    let shared = Some(StakeToShare { members: members.to_vec(), own_wallet: address(1) });
    PlanClusterRequest {
        name: "Friends".into(),
        network: "hoodi".into(),
        operators: 4,
        validators: 1,
        shared,
        ..PlanClusterRequest::default()
    }
}

fn with_wallet(wallet: String) -> PlanClusterRequest {
    let mut request = request();
    request.shared.as_mut().unwrap().members[0].wallet = wallet;
    request
}

fn seat() -> OwnSeat {
    let address = Some(format!("127.0.0.1:{}", hearth_p2p::free_ports(1).unwrap()[0]));
    OwnSeat { nickname: "Sam".into(), listen: address.clone(), address, relay: None }
}

struct Node {
    resources: LobbyResources,
    lobby: Option<Lobby>,
}

impl Node {
    fn new(home: PathBuf, settings: Settings) -> Self {
        let settings = SettingsHandle::new(&home, Settings { map_ports: false, ..settings });
        let installation = Arc::new(Installation::at(home.join("state")));
        let importer =
            ClusterImporter::new(&home, VerifyOptions::default(), Arc::clone(&installation));
        Self { resources: LobbyResources::new(home, settings, installation, importer), lobby: None }
    }

    async fn order(&mut self, order: LobbyOrder) -> Result<(), UiError> {
        Box::pin(execute(&self.resources, &mut self.lobby, order)).await
    }

    async fn plan(&mut self, request: PlanClusterRequest) -> Result<(), UiError> {
        self.order(LobbyOrder::Plan(request, Keystores::default(), CheckedSplit::NO_KEYS)).await
    }

    async fn take(&mut self, link: &str, wallet: Option<u8>, seat: OwnSeat) -> Result<(), UiError> {
        let request = TakeSeatRequest { link: link.into(), wallet: wallet.map(address), seat };
        self.order(LobbyOrder::TakeSeat(request, CheckedSplit::NO_KEYS)).await
    }

    fn lobby(&self) -> &Lobby {
        self.lobby.as_ref().unwrap()
    }

    fn stored(&self) -> StoredPlan {
        StoredPlan::read(self.lobby().folder()).unwrap().unwrap()
    }
}

#[tokio::test]
async fn organizer_cannot_plan_what_a_shared_stake_leaves_out() {
    let place = tempfile::tempdir().unwrap();
    let mut node = Node::new(place.path().to_owned(), Settings::default());
    let unlisted = request().shared.map(|stake| StakeToShare { own_wallet: address(9), ..stake });
    for (request, reason) in [
        (PlanClusterRequest { network: "sepolia".into(), ..request() }, "only work on Hoodi"),
        (PlanClusterRequest { validators: 2, ..request() }, "one new validator"),
        (PlanClusterRequest { compounding: true, ..request() }, "one new validator"),
        (PlanClusterRequest { split: Some(Vec::new()), ..request() }, "one new validator"),
        (PlanClusterRequest { fee_recipient: address(1), ..request() }, "Leave both empty"),
        (PlanClusterRequest { withdrawal_address: address(1), ..request() }, "Leave both empty"),
        (PlanClusterRequest { operators: 5, ..request() }, "each of the 5 operators"),
        (PlanClusterRequest { threshold: Some(2), ..request() }, "threshold"),
        (PlanClusterRequest { shared: unlisted, ..request() }, "This wallet isn't in the plan"),
        (with_wallet(address(1)), "twice"),
        (with_wallet(PRACTICE_WALLETS[3].to_string()), "can't be used"),
    ] {
        let refused = node.plan(request).await.unwrap_err().remedy;
        assert!(refused.contains(reason), "{reason}: {refused}");
    }
    let refused =
        node.plan(PlanClusterRequest { network: "mainnet".into(), ..request() }).await.unwrap_err();
    assert!(
        refused.field == Some(InputField::Network) && refused.remedy.contains("outside review")
    );
}

#[tokio::test]
async fn seat_needs_an_allowed_plan_with_the_pasted_wallet() {
    let place = tempfile::tempdir().unwrap();
    let mut node = Node::new(place.path().to_owned(), Settings::default());
    let (preview, _task) = FormingHandle::open(
        node.resources.clone(),
        &TaskMonitor::default(),
        CancellationToken::new(),
    );
    let networks = Networks::known().with(Network::practice());
    let on = |network: &str, request: PlanClusterRequest| ClusterTerms {
        fork_version: *networks.by_name(network).unwrap().fork_version.as_bytes(),
        ..input::terms(&PlanClusterRequest { network: "practice".into(), ..request }, &networks)
            .unwrap()
    };
    let key = NodeKey::from_bytes(&[1; 32]).unwrap();
    for (terms, wallet, reason, is_in_preview) in [
        (on("mainnet", request()), Some(2), "outside review", true),
        (on("hoodi", with_wallet(PRACTICE_WALLETS[3].to_string())), Some(2), "can't be used", true),
        (on("hoodi", request()), None, "from your own wallet", false),
        (on("hoodi", with_wallet(address(9))), Some(4), "This wallet isn't in the plan", false),
        (
            ClusterTerms { shared: None, ..on("hoodi", request()) },
            Some(2),
            "doesn't give your wallet a share",
            false,
        ),
    ] {
        let secret = (2, SeatSecret::generate(&mut rand::rng()));
        let organizer = (&key.public(), "Sam".to_owned());
        let link = Invite::new(
            terms,
            organizer,
            Vec::from_iter(seat().address),
            secret,
            UnixMillis::new(u64::MAX / 2),
        )
        .link(&key);
        // Without a name, no lobby would connect even if the check were missing.
        let refused = node.take(&link, wallet, OwnSeat::default()).await.unwrap_err().remedy;
        assert!(refused.contains(reason), "{reason}: {refused}");
        let read = preview.read_invite(ReadInviteRequest { link, file: None }).await.unwrap();
        assert_eq!(read.obstacle.is_some_and(|it| it.contains(reason)), is_in_preview, "{reason}");
    }
}

#[tokio::test]
async fn plan_and_wallet_are_stored_from_the_start_and_survive_a_restart() {
    let place = tempfile::tempdir().unwrap();
    let [mut sam, mut maya] =
        ["sam", "maya"].map(|name| Node::new(place.path().join(name), Settings::default()));
    sam.plan(PlanClusterRequest { seat: seat(), ..request() }).await.unwrap();
    maya.take(&sam.lobby().invitation_link(2).unwrap().0, Some(2), seat()).await.unwrap();
    let charon = sam.order(LobbyOrder::AssignSeat(AssignSeatRequest::default())).await.unwrap_err();
    assert!(
        charon.remedy.contains("must run Hearth")
            && sam.lobby().show().seats[2].charon_message.is_none()
    );

    let planned = sam.stored().plan;
    for (node, own) in [(&mut maya, 2), (&mut sam, 1)] {
        node.lobby.take().unwrap().close().await;
        node.lobby = Box::pin(Lobby::resume(&node.resources)).await;
        assert_eq!(
            node.stored(),
            StoredPlan { plan: planned.clone(), wallet: address(own).parse().ok() }
        );
        let shown = node.lobby().show().plan;
        let PlannedStake { risk, safe, own_wallet, .. } = shown.shared.unwrap();
        assert_eq!([&shown.withdrawal_address, &shown.fee_recipient], [&safe; 2]);
        assert!(risk.starts_with("Any 3 of these 4 wallets") && own_wallet == Some(address(own)));
        assert!(
            node.order(LobbyOrder::SetReady(true))
                .await
                .unwrap_err()
                .remedy
                .contains("execution client")
        );

        let folder = node.lobby().folder().to_owned();
        node.order(LobbyOrder::Leave(LeaveFormingRequest { confirmed: true })).await.unwrap();
        assert!(!folder.exists());
    }
}

#[tokio::test]
async fn new_operator_gets_the_plan_and_no_part() {
    let place = tempfile::tempdir().unwrap();
    let planned =
        input::terms(&request(), &Networks::known()).unwrap().shared_plan().unwrap().clone();
    let creation =
        Creation::for_tests(&place.path().join("made"), 4, ForkVersion::new([0, 0xde, 0x30, 1]))
            .paying(planned.safe());
    let home =
        create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders.remove(0);
    StoredPlan { plan: planned.clone(), wallet: address(1).parse().ok() }.write(&home).unwrap();
    let settings = Settings::load(&home).unwrap();
    let [mut sam, mut new] =
        [home, place.path().join("new")].map(|home| Node::new(home, settings.clone()));
    let change = PlanChangeRequest { joins: true, seat: seat(), ..PlanChangeRequest::default() };
    sam.order(LobbyOrder::PlanChange(change, BTreeMap::new())).await.unwrap();

    let (link, _) = sam.lobby().invitation_link(5).unwrap();
    assert!(
        new.take(&link, Some(4), seat())
            .await
            .unwrap_err()
            .remedy
            .contains("doesn't give your wallet a share")
    );
    new.take(&link, None, seat()).await.unwrap();
    assert_eq!(new.stored(), StoredPlan { plan: planned, wallet: None });
}
