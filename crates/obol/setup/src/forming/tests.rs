//! Orders of the owner that no lobby follows.

use hearth_api::forming::OwnSeat;
use hearth_cluster::{ClusterOptions, DkgAlgorithm, VerifyOptions, create_definition};
use hearth_crypto::k1::NodeKey;
use hearth_lobby::SeatSecret;
use hearth_obol::enr::Enr;
use hearth_settings::{Settings, Testnet};
use hearth_types::{Network, UnixMillis};

use super::*;

const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

// Shows: weak-threshold
#[tokio::test]
async fn app_neither_plans_nor_joins_two_of_four_on_mainnet() {
    let place = tempfile::tempdir().unwrap();
    let home = place.path().to_owned();
    let networks = Networks::known();
    let settings = SettingsHandle::new(&home, Default::default());
    let installation = Arc::new(Installation::at(home.join("state")));
    let importer = ClusterImporter::new(&home, VerifyOptions::default(), Arc::clone(&installation));
    let resources = LobbyResources::new(home.clone(), settings, installation, importer);
    let request = PlanClusterRequest {
        name: "Family".into(),
        network: "mainnet".into(),
        operators: 4,
        threshold: Some(2),
        validators: 1,
        withdrawal_address: ADDRESS.into(),
        fee_recipient: ADDRESS.into(),
        compounding: false,
        split: None,
        shared: None,
        seat: OwnSeat::default(),
    };
    let keys = [1, 2, 3, 4].map(|byte| NodeKey::from_bytes(&[byte; 32]).unwrap());
    let terms = input::terms(&request, &networks).unwrap();
    let seat = (2, SeatSecret::generate(&mut rand::rng()));
    let organizer = (&keys[0].public(), "Sam".to_owned());
    let invite = Invite::new(
        terms,
        organizer,
        vec!["127.0.0.1:1".into()],
        seat,
        UnixMillis::new(u64::MAX / 2),
    );
    let invited = TakeSeatRequest { link: invite.link(&keys[0]), ..TakeSeatRequest::default() };
    for order in [
        LobbyOrder::Plan(request, Keystores::default(), CheckedSplit::NO_KEYS),
        LobbyOrder::TakeSeat(invited, CheckedSplit::NO_KEYS),
    ] {
        let refused = Box::pin(execute(&resources, &mut None, order)).await.unwrap_err();
        assert!(format!("{refused:?}").contains("at least 3 of 4"), "{refused:?}");
    }

    let options = ClusterOptions {
        name: "Family".into(),
        network: networks.by_name("mainnet").unwrap().clone(),
        threshold: Some(2),
        withdrawal_addresses: vec![ADDRESS.into()],
        fee_recipients: vec![ADDRESS.into()],
        deposit_amounts_eth: Vec::new(),
        compounding: false,
        gas_limit: 60_000_000,
        consensus_protocol: String::new(),
        dkg_algorithm: DkgAlgorithm::Default,
    };
    create_definition(
        &home,
        &options,
        1,
        &keys.each_ref().map(|key| Enr::create(key).text().to_owned()),
    )
    .unwrap();
    let file = home.join("cluster-definition.json").display().to_string();
    let refused =
        named::load_definition(&file, &VerifyOptions::default(), &keys[1].public()).unwrap_err();
    assert!(format!("{refused:?}").contains("at least 3 of 4"), "{refused:?}");
}

#[tokio::test]
async fn real_node_and_practice_node_refuse_the_invitations_of_each_other() {
    let place = tempfile::tempdir().unwrap();
    let real = Settings::default();
    let practice =
        Settings { testnet: Testnet::from_network(&Network::practice()), ..Settings::default() };
    for (settings, network, address, reason) in [
        (&real, "practice", "127.0.0.1:1", "from a practice run"),
        (&practice, "mainnet", "127.0.0.1:1", "for a real node"),
        (&practice, "practice", "192.0.2.1:1", "for a real node"),
    ] {
        let request = PlanClusterRequest {
            name: "Family".into(),
            network: network.into(),
            operators: 4,
            validators: 1,
            withdrawal_address: ADDRESS.into(),
            fee_recipient: ADDRESS.into(),
            ..PlanClusterRequest::default()
        };
        let terms = input::terms(&request, &Networks::known().with(Network::practice())).unwrap();
        let key = NodeKey::from_bytes(&[1; 32]).unwrap();
        let seat = (2, SeatSecret::generate(&mut rand::rng()));
        let organizer = (&key.public(), "Sam".to_owned());
        let invite = Invite::new(
            terms,
            organizer,
            vec![address.into()],
            seat,
            UnixMillis::new(u64::MAX / 2),
        );

        let home = place.path().to_owned();
        let settings = SettingsHandle::new(&home, settings.clone());
        let installation = Arc::new(Installation::at(home.join("state")));
        let importer =
            ClusterImporter::new(&home, VerifyOptions::default(), Arc::clone(&installation));
        let resources = LobbyResources::new(home, settings, installation, importer);
        let (node, _task) =
            FormingHandle::open(resources, &TaskMonitor::default(), CancellationToken::new());

        let read = node
            .read_invite(ReadInviteRequest { link: invite.link(&key), file: None })
            .await
            .unwrap();
        assert!(read.obstacle.unwrap().contains(reason), "{network} at {address}");
        // Without a name, no lobby would connect even if the check were missing.
        let take = LobbyOrder::TakeSeat(
            TakeSeatRequest { link: read.link, ..TakeSeatRequest::default() },
            CheckedSplit::NO_KEYS,
        );
        assert!(
            node.order(take).await.unwrap_err().remedy.contains(reason),
            "{network} at {address}"
        );
    }
}

#[test]
fn plan_or_invitation_with_the_vault_of_lido_needs_its_network_its_fee_recipient_and_no_compounding()
 {
    let [lido, _] = hearth_api::lido::LIDO;
    let terms = |network: &str, fee_recipient: &str, compounding| {
        let request = PlanClusterRequest {
            name: "Family".into(),
            network: network.into(),
            operators: 4,
            validators: 1,
            withdrawal_address: lido.vault.into(),
            fee_recipient: fee_recipient.into(),
            compounding,
            ..PlanClusterRequest::default()
        };
        describe_unacceptable_terms(
            &input::terms(&request, &Networks::known()).unwrap(),
            &Networks::known(),
        )
    };
    assert_eq!(terms("mainnet", lido.fee_recipient, false), None);
    for refused in [
        terms("hoodi", lido.fee_recipient, false),
        terms("mainnet", ADDRESS, false),
        terms("mainnet", lido.fee_recipient, true),
    ] {
        assert!(refused.unwrap().contains(lido.fee_recipient));
    }
}
