//! A key ceremony with the servers of four operators.

use std::collections::BTreeMap;

use hearth_home::clock;
use hearth_ssv::ceremony::{CeremonyError, Rule, Terms, Violation};
use hearth_ssv::{Operator, OperatorId, OperatorPrivateKey, Operators};
use hearth_ssv_dkg_client::{ClientError, Connections, ServerUrl};
use hearth_ssv_node::run_ssv_operator;
use hearth_types::{ForkVersion, Gwei, OwnerNonce};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

fn private_key(position: usize) -> OperatorPrivateKey {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ssv/ssv/tests/vectors/operators.json");
    let vectors: serde_json::Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    OperatorPrivateKey::parse(vectors["operators"][position]["private"].as_str().unwrap()).unwrap()
}

/// Server with the key at this position.
async fn start(id: u64, position: usize, stop: &CancellationToken) -> (Operator, ServerUrl) {
    let id = OperatorId::new(id).unwrap();
    let key = private_key(position);
    let operator = Operator { id, key: key.public_key().clone() };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap()).parse().unwrap();
    tokio::spawn(run_ssv_operator(id, key, listener, stop.clone()));
    (operator, url)
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_create_a_validator_over_https() {
    let stop = CancellationToken::new();
    let mut operators = Vec::new();
    let mut servers = BTreeMap::new();
    for (id, position) in (1..).zip(0..4) {
        let (operator, url) = start(id, position, &stop).await;
        servers.insert(operator.id, url);
        operators.push(operator);
    }
    let operators = Operators::new(operators).unwrap();
    let connections = Connections::new(servers.clone()).unwrap();
    let version = connections.greet(operators.iter()).await.unwrap();
    let owner = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed".parse().unwrap();
    let amount = Gwei::new(32_000_000_000);
    let genesis = ForkVersion::new([0x10, 0, 9, 0x10]);
    let terms = Terms::new(owner, OwnerNonce::after(3), [1; 32], amount, genesis).unwrap();
    let mut answers = 0;
    let mut answered = |_: OperatorId| {
        answers += 1;
        true
    };
    let finished = connections.create(&operators, terms, &version, &mut answered).await.unwrap();
    assert_eq!((finished.validators.len(), answers), (1, 12), "three answers of each operator");
    assert_eq!(finished.validators[0].key_shares.operators(), &operators);
    assert!(connections.inform(&finished, clock::now()).await.is_empty());

    let stopped = connections.create(&operators, terms, &version, &mut |_| false).await;
    assert!(matches!(stopped, Err(ClientError::Stopped)));
    let (impostor, url) = start(3, 5, &stop).await;
    servers.insert(impostor.id, url);
    let failed = Connections::new(servers).unwrap().greet(operators.iter()).await;
    let expected = Violation { operator: impostor.id, rule: Rule::Signature };
    let Err(ClientError::Ceremony(CeremonyError::Violation(found))) = &failed else {
        panic!("{failed:?}")
    };
    assert_eq!(*found, expected);
    stop.cancel();
}

#[tokio::test(flavor = "multi_thread")]
async fn server_on_this_computer_is_asked_only_if_the_owner_typed_its_address() {
    let stop = CancellationToken::new();
    let (operator, typed) = start(1, 0, &stop).await;
    let connect = |url| Connections::new(BTreeMap::from([(operator.id, url)])).unwrap();
    for host in ["127.0.0.1", "localhost", "2130706433", "0x7f.1", "[::ffff:127.0.0.1]"] {
        let listed =
            connect(ServerUrl::listed(&typed.to_string().replace("127.0.0.1", host)).unwrap());
        let refused = listed.greet([(operator.id, &operator.key)]).await.unwrap_err().to_string();
        assert!(refused.contains("an address in your home network"), "{host}: {refused}");
        assert!(listed.answering(std::slice::from_ref(&operator)).await.is_empty(), "{host}");
    }

    assert_eq!(connect(typed).answering(std::slice::from_ref(&operator)).await.len(), 1);
    stop.cancel();
}
