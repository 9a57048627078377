//! Messages as the servers of the channels receive them, and errors when they reject them.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "helpers of a test fail as tests do"
)]

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use hearth_api::alerts::Severity;
use hearth_api::channels::{ChannelTarget, MailSecurity};
use hearth_channels::{
    AlertMessage, AlertMessageKind, AlertSender, DeliveryAttempt, DeliveryError,
};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

fn message() -> AlertMessage {
    AlertMessage {
        kind: AlertMessageKind::Alert(Severity::Critical),
        title: "Hearth: Tomás is offline".into(),
        text: "It is so. Plug it in.".into(),
    }
}

/// Server that rejects long messages as the real ones do, and that requests a pause or another chat
/// number.
async fn strict_server() -> String {
    let take = |axum::Json(body): axum::Json<Value>| async move {
        let length =
            |field: &str| body[field].as_str().map_or(0, |text| text.encode_utf16().count());
        let is_ntfy = body["topic"].is_string();
        let no = |status: StatusCode, said: Value| (status, said.to_string());
        if is_ntfy && body["message"].as_str().is_some_and(|text| text.len() >= 4_096) {
            return no(
                StatusCode::PAYLOAD_TOO_LARGE,
                json!({"code": 41301, "error": "attachment too large"}),
            );
        }
        if length("content") > 2_000
            || (!is_ntfy && body["chat_id"].is_string() && length("text") > 4_096)
        {
            return no(StatusCode::BAD_REQUEST, json!({"description": "message is too long"}));
        }
        match body["chat_id"].as_str() {
            Some("-1") => no(
                StatusCode::BAD_REQUEST,
                json!({"ok": false, "error_code": 400, "parameters": {"migrate_to_chat_id": -1_001_234_567_890_i64},
                    "description": "Bad Request: group chat was upgraded to a supergroup chat"}),
            ),
            Some("-2") => no(
                StatusCode::TOO_MANY_REQUESTS,
                json!({"ok": false, "error_code": 429, "parameters": {"retry_after": 40}, "description": "Too Many Requests"}),
            ),
            None | Some("-100" | "-1001234567890") => no(StatusCode::OK, json!({"ok": true})),
            Some(_) => no(StatusCode::FORBIDDEN, json!({"ok": false})),
        }
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().fallback(post(take));
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    url
}

#[tokio::test]
async fn every_server_accepts_a_message_of_any_length() {
    let sender = AlertSender::new().unwrap();
    let url = strict_server().await;
    let long = AlertMessage { text: "- Disk: 2 h 0 min, över_\n".repeat(1_000), ..message() };
    let webhook = ChannelTarget::Webhook { url: format!("{url}/hook").as_str().into() };
    for target in [webhook, ntfy(url.clone()), telegram(url)] {
        assert_eq!(sender.deliver(&target, &long).await, Ok(()), "{target:?}");
    }
}

#[tokio::test]
async fn new_chat_numbers_and_requested_pauses_are_followed() {
    let sender = AlertSender::new().unwrap();
    let url = strict_server().await;
    let chat = |chat: &str| ChannelTarget::Telegram {
        server: url.clone(),
        chat: chat.into(),
        token: "12:hunter2".into(),
    };
    assert_eq!(sender.deliver(&chat("-1"), &message()).await, Ok(()));
    let outcome = sender.deliver(&chat("-2"), &message()).await;
    assert_eq!(
        DeliveryAttempt::from_delivery(&outcome),
        DeliveryAttempt::Failed { wait_ms: 40_000 },
        "{outcome:?}"
    );
}

/// Server that passes the posted bodies and the caller's authorization to the test, and repeats
/// them in its response.
async fn server(
    path: &str,
    status: StatusCode,
) -> (String, mpsc::Receiver<(Value, Option<String>)>) {
    let (heard, hearing) = mpsc::channel(4);
    let take = move |headers: HeaderMap, axum::Json(body): axum::Json<Value>| async move {
        let authorization =
            headers.get("authorization").map(|value| value.to_str().unwrap().to_owned());
        let said = format!("no:\u{1b}[2J {body} {authorization:?}");
        heard.send((body, authorization)).await.unwrap();
        (status, [("location", "http://127.0.0.1:9/elsewhere")], said)
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route(path, post(take));
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    (url, hearing)
}

fn ntfy(server: String) -> ChannelTarget {
    ChannelTarget::Ntfy { server, topic: "hunter2".into(), token: Some("tk_hunter3".into()) }
}

fn telegram(server: String) -> ChannelTarget {
    ChannelTarget::Telegram { server, chat: "-100".into(), token: "12:hunter2".into() }
}

#[tokio::test]
async fn each_channel_uses_the_format_of_its_server() {
    let sender = AlertSender::new().unwrap();
    let text = "Hearth: Tomás is offline\nIt is so. Plug it in.";
    let (url, mut heard) = server("/hook", StatusCode::NO_CONTENT).await;
    let webhook = ChannelTarget::Webhook { url: format!("{url}/hook").as_str().into() };
    sender.deliver(&webhook, &message()).await.unwrap();
    let body = json!({"text": text, "mrkdwn": false, "content": text, "allowed_mentions": {"parse": []},
        "title": "Hearth: Tomás is offline", "message": "It is so. Plug it in.", "state": "critical"});
    assert_eq!(heard.recv().await.unwrap(), (body, None));

    let (url, mut heard) = server("/", StatusCode::OK).await;
    sender.deliver(&ntfy(url), &message()).await.unwrap();
    let body = json!({"topic": "hunter2", "title": "Hearth: Tomás is offline", "message": "It is so. Plug it in.",
        "priority": 5, "tags": ["rotating_light"]});
    assert_eq!(heard.recv().await.unwrap(), (body, Some("Bearer tk_hunter3".into())));

    let (url, mut heard) = server("/bot12:hunter2/sendMessage", StatusCode::OK).await;
    sender.deliver(&telegram(url), &message()).await.unwrap();
    let body = json!({"chat_id": "-100", "text": text, "disable_notification": false});
    assert_eq!(heard.recv().await.unwrap(), (body, None));
}

#[tokio::test]
async fn rejection_has_no_secrets_and_redirects_are_not_followed() {
    let sender = AlertSender::new().unwrap();
    for status in
        [StatusCode::FORBIDDEN, StatusCode::INTERNAL_SERVER_ERROR, StatusCode::TEMPORARY_REDIRECT]
    {
        let (url, _heard) = server("/", status).await;
        match sender.deliver(&ntfy(url), &message()).await {
            Err(DeliveryError::Refused { status: told, said, .. }) => {
                assert_eq!(told, status.as_u16());
                assert!(
                    said.starts_with("no:") && !said.contains("hunter") && !said.contains('\u{1b}'),
                    "{said}"
                );
            }
            other => panic!("{other:?}"),
        }
    }
}

// Shows: no-secret-output
#[tokio::test]
async fn rejection_repeats_no_login_and_no_chat_id() {
    let sender = AlertSender::new().unwrap();
    let silent = AlertMessage { title: String::new(), text: String::new(), ..message() };

    let (url, _heard) = server("/", StatusCode::FORBIDDEN).await;
    let server_with_login = url.replace("://", "://maya:pw(hunter3)@");
    let target =
        ChannelTarget::Ntfy { server: server_with_login, topic: "ours".into(), token: None };
    let error = sender.deliver(&target, &silent).await.unwrap_err().to_string();
    assert!(error.contains("Basic …"), "{error}");

    let (url, _heard) = server("/bot12:hunter2/sendMessage", StatusCode::FORBIDDEN).await;
    let error = sender.deliver(&telegram(url), &silent).await.unwrap_err().to_string();
    assert!(error.contains(r#""chat_id":"…""#), "{error}");
}

#[tokio::test]
async fn error_of_a_missing_server_has_no_secrets() {
    let sender = AlertSender::new().unwrap();
    // A port that was free a moment ago.
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    drop(listener);
    let error = sender.deliver(&telegram(url), &message()).await.unwrap_err();
    assert!(
        matches!(&error, DeliveryError::Failed(said) if !said.contains("hunter2")),
        "{error:?}"
    );
}

fn email(server: String) -> ChannelTarget {
    ChannelTarget::Email {
        server,
        security: MailSecurity::None,
        user: None,
        password: None,
        from: "node@example.org".into(),
        to: "maya@example.org".into(),
    }
}

// Shows: mail-server-memory
#[tokio::test]
async fn mail_server_cannot_fill_the_memory() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = listener.local_addr().unwrap().to_string();
    let serving = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        // A line without an end, until the node closes the connection.
        while stream.write_all(&[b'2'; 4_096]).await.is_ok() {}
    });
    let error = AlertSender::new().unwrap().deliver(&email(server), &message()).await.unwrap_err();
    assert_eq!(error, DeliveryError::Failed("the mail server sent too much".into()));
    serving.await.unwrap();
}

// Shows: mail-server-lines
#[tokio::test]
async fn mail_server_cannot_keep_a_thread_busy_with_short_lines() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = listener.local_addr().unwrap().to_string();
    let serving = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(&b"220-\r\n".repeat(1_000)).await.unwrap();
    });
    let error = AlertSender::new().unwrap().deliver(&email(server), &message()).await.unwrap_err();
    assert_eq!(error, DeliveryError::Failed("the mail server sent too much".into()));
    serving.await.unwrap();
}

#[tokio::test]
async fn email_has_sender_recipient_and_an_encoded_subject() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let serving = tokio::spawn(async move {
        let (stream, _) = listener.accept().await.unwrap();
        let (reading, mut writing) = stream.into_split();
        let mut lines = BufReader::new(reading).lines();
        writing.write_all(b"220 here\r\n").await.unwrap();
        let mut heard = Vec::new();
        let mut in_data = false;
        while let Some(line) = lines.next_line().await.unwrap() {
            let answer: &[u8] = match line.as_str() {
                "." => {
                    in_data = false;
                    b"250 taken\r\n"
                }
                _ if in_data => b"",
                "DATA" => {
                    in_data = true;
                    b"354 continue\r\n"
                }
                _ => b"250 yes\r\n",
            };
            writing.write_all(answer).await.unwrap();
            let end = line == ".";
            heard.push(line);
            if end {
                break;
            }
        }
        heard.join("\n")
    });
    AlertSender::new().unwrap().deliver(&email(address.to_string()), &message()).await.unwrap();
    let heard = serving.await.unwrap();
    for expected in [
        "MAIL FROM:<node@example.org>",
        "RCPT TO:<maya@example.org>",
        "To: maya@example.org",
        "Subject: Hearth: =?utf-8?b?VG9tw6Fz?= is offline",
        "It is so. Plug it in.",
    ] {
        assert!(heard.contains(expected), "{expected} is missing in {heard}");
    }
    let names_itself =
        |line: &str| line.starts_with("Message-ID: <") && line.ends_with("@example.org>");
    assert!(heard.lines().any(names_itself), "{heard}");
}
