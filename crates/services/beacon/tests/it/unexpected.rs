//! Addresses at which something answers, but not the expected API.

use std::time::Duration;

use hearth_beacon::{
    BeaconError, BeaconNode, ExecutionClient, Problem, Timeouts, check_nodes, search,
};
use hearth_model::beacons::UnexpectedResponse::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::support::{Act, FakeNode, unused_url};

const PATIENT: Timeouts =
    Timeouts { query: Duration::from_secs(60), submit: Duration::from_secs(60) };
const DASHBOARD: &str = "\n<!DOCTYPE html><html><head><title>Grafana</title></head></html>";

#[tokio::test]
async fn status_and_address_test_name_what_answered() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = hearth_beacon::connect(&[node.url()], PATIENT, |_| {}).await.unwrap();
    assert_eq!(nodes.status().borrow()[0].unexpected, None);

    for (status, body, expected) in [
        (403, r#"{"status":403,"title":"unknown host"}"#, HostRejected),
        (403, r#"{"message":"Host not authorized."}"#, HostRejected),
        (403, "", Forbidden),
        (401, DASHBOARD, LoginRequired),
        (401, "missing token\n", EngineApi),
        (200, DASHBOARD, WebPage),
        (404, DASHBOARD, WebPage),
        (404, "404 page not found", OtherApi),
        (200, "", OtherApi),
        (200, r#"{"jsonrpc":"2.0","error":{"code":-32700}}"#, OtherApi),
        (302, "", Redirect),
        (
            400,
            "<html><title>400 The plain HTTP request was sent to HTTPS port</title>",
            TlsRequired,
        ),
        (429, "", RateLimited),
        (502, DASHBOARD, BadGateway),
        (503, "starting", ServerError),
    ] {
        node.script_all(&Act::Say(status, body.to_owned()));

        nodes.check().await;
        let checked = nodes.status().borrow()[0].clone();
        assert_eq!(
            (checked.unexpected, checked.usable()),
            (Some(expected), false),
            "{status} {body}"
        );

        let found = check_nodes(vec![node.url()], PATIENT).await.remove(0);
        assert_eq!(found.unexpected, Some(expected), "{status} {body}");
        assert!(!found.error.unwrap().contains('<'), "{status} {body}");
    }
}

#[tokio::test]
async fn other_protocols_and_tls_mismatches_are_not_silence() {
    for (scheme, reply, expected) in [
        ("http", &b"\x13/multistream/1.0.0\n"[..], NotHttp),
        ("http", b"", Disconnects),
        ("https", b"", Disconnects),
        ("https", b"HTTP/1.1 400 Bad Request\r\n\r\n", TlsUnsupported),
        ("https", b"\x15\x03\x03\x00\x02\x02\x28", TlsRejected),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let node = BeaconNode::new(url.parse().unwrap(), PATIENT).unwrap();
        let server = async {
            let (mut connection, _) = listener.accept().await.unwrap();
            connection.read_u8().await.unwrap();
            connection.write_all(reply).await.unwrap();
            connection.shutdown().await.unwrap();
            connection
        };

        let (response, _connection) = tokio::join!(node.syncing(), server);
        let error = response.unwrap_err();
        assert_eq!(error.unexpected(), Some(expected), "{error}");
    }
}

#[test]
fn silence_and_the_failure_of_one_request_do_not_blame_the_address() {
    let status = |status| Problem::Status { status, message: String::new(), failures: Vec::new() };
    let expired = rustls::Error::InvalidCertificate(rustls::CertificateError::Expired);
    for (route, problem, expected) in [
        ("eth_chainId", Problem::Connection("Connection refused (os error 111)".into()), None),
        ("eth_chainId", Problem::Timeout { budget_ms: 1 }, None),
        ("eth_getLogs", status(400), None),
        ("eth_getLogs", status(403), None),
        ("eth_getLogs", status(401), Some(LoginRequired)),
        ("eth_getLogs", Problem::Connection(expired.to_string()), Some(BadCertificate)),
    ] {
        let error = BeaconError { node: unused_url().redacted(), route, problem };
        assert_eq!(error.unexpected(), expected, "{error}");
    }
}

#[tokio::test]
async fn execution_client_gets_its_own_advice_without_its_credentials() {
    let node = FakeNode::healthy().await;
    let client = ExecutionClient::new(node.url_with("maya:hunter2", "/v3/hunter2")).unwrap();
    for (status, body, advice) in [
        (403, "invalid host specified\n", "--http.vhosts"),
        (401, "missing token\n", "Engine API"),
        (404, r#"{"message":"Route POST:/v3/hunter2 not found"}"#, "port 8545"),
        (200, r#"{"error":{"code":-32601,"message":"no such method"}}"#, "eth namespace"),
        (200, DASHBOARD, "Grafana"),
    ] {
        node.script("/v3/hunter2", [Act::Say(status, body.to_owned())]);
        let shown = client.chain_id().await.unwrap_err().describe();
        assert!(shown.contains(advice) && !shown.contains("hunter2"), "{shown}");
    }
}

// Shows: no-secret-output
#[tokio::test]
async fn secrets_that_a_client_repeats_are_removed_from_its_error() {
    let node = FakeNode::healthy().await;
    let url = node.url_with("maya:pw(hunter3)", "/v3/hunter2-0123456789");
    let execution = ExecutionClient::new(url.clone()).unwrap();
    let beacon = BeaconNode::new(url, PATIENT).unwrap();

    // The API key, the password in two spellings, and the Authorization header.
    let echo = "no hunter2-0123456789 pw(hunter3) pw%28hunter3%29 bWF5YTpwdyhodW50ZXIzKQ";
    let rpc_error = |message: &str| format!(r#"{{"error":{{"code":-1,"message":"{message}"}}}}"#);
    for (status, body) in [
        (200, rpc_error(echo)),
        (401, rpc_error(echo)),
        (401, rpc_error(&echo.replace("pw(", "pw\\u0028"))),
        // Errors are cut off after 200 characters, which is within the API key here.
        (200, rpc_error(&format!("{}{echo}", " ".repeat(190)))),
        (403, echo.to_owned()),
        (400, format!(r#"{{"message":"no","failures":[{{"index":0,"message":"{echo}"}}]}}"#)),
        (200, format!(r#"{{"data":"{echo}"}}"#)),
        (200, format!("<html><title>{echo}</title></html>")),
    ] {
        for route in ["", "/eth/v1/node/syncing"] {
            let path = format!("/v3/hunter2-0123456789{route}");
            node.script(&path, [Act::Say(status, body.clone())]);
        }
        let errors = [execution.chain_id().await.unwrap_err(), beacon.syncing().await.unwrap_err()];
        let shown = format!("{:?}", errors.map(|error| error.problem));
        assert!(shown.contains("no …"), "{body}: {shown}");
        assert!(!shown.contains("hunter") && !shown.contains("bWF5"), "{body}: {shown}");
    }
}

#[tokio::test]
async fn search_lists_a_rejected_host_name_but_no_web_page() {
    let node = FakeNode::healthy().await;
    let address = node.url().to_string().trim_start_matches("http://").parse().unwrap();
    for (status, body, listed) in [(403, "Host not authorized", 1), (200, DASHBOARD, 0)] {
        node.script_all(&Act::Say(status, body.to_owned()));
        assert_eq!(search(vec![address]).await.len(), listed, "{body}");
    }
}
