//! A node and its clients, over a real socket and over pipes that are as slow as a test needs.

#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail as tests do"
)]

use std::sync::Arc;
use std::time::Duration;

use hearth_api::checks::{ChecksReply, ChecksRequest};
use hearth_api::client::Client;
use hearth_api::commands::{
    AlertsReply, AlertsRequest, DutiesReply, DutiesRequest, Request, Responder, StatusRequest,
    StopReply, StopRequest,
};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::follow::ViewEvent;
use hearth_api::frame::{Decoder, MAX_FRAME_BYTES, encode};
use hearth_api::health::HealthState;
use hearth_api::message::{API_VERSION, Hello, Role, ServerMessage};
use hearth_api::publish::ViewSender;
use hearth_api::server::ConnectionServer;
use hearth_api::view::{NodeState, NodeView};
use hearth_types::Slot;
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

#[cfg(unix)]
mod over_a_real_socket {
    use hearth_api::server::{MAX_CONNECTIONS, Server};
    use hearth_api::socket_path::socket_path_of;
    use tokio::net::UnixStream;

    use super::*;

    #[tokio::test]
    async fn clients_find_a_node_by_its_folder_and_follow_it() {
        let node = Node::start();
        let mut cli = Client::connect(node.folder.path(), Role::Cli).await.unwrap();
        assert_eq!(cli.status(StatusRequest {}).await.unwrap(), at(0));

        let mut window =
            Client::connect(node.folder.path(), Role::Window).await.unwrap().follow().unwrap();
        assert!(matches!(window.next().await.unwrap(), ViewEvent::Snapshot(_)));
        node.sender.send(at(7));
        assert!(matches!(window.next().await.unwrap(), ViewEvent::Update(_)));
        assert_eq!(window.view().unwrap().at_ms, 7);

        // The reply arrives although the handler stops the server.
        let reply = cli.stop(StopRequest { confirmed: true }).await.unwrap();
        assert!(reply.stopping);
        assert_eq!(window.next().await.unwrap_err().code, ErrorCode::ConnectionLost);
        node.serving.await.unwrap();
        let after = Client::connect(node.folder.path(), Role::Cli).await.unwrap_err();
        assert_eq!(after.code, ErrorCode::NotRunning);
    }

    #[tokio::test]
    async fn garbage_on_a_hundred_connections_blocks_no_client() {
        let node = Node::start();
        let place = socket_path_of(node.folder.path()).unwrap();
        let mut garbage = Vec::new();
        for n in 0..100_u8 {
            let Ok(mut stream) = UnixStream::connect(&place).await else { continue };
            let _refused = stream.write_all(&[n.wrapping_mul(37); 50]).await;
            garbage.push(stream);
        }
        // Each receives an error or is just closed. When all are closed, other clients can connect
        // again.
        for mut stream in garbage {
            let _reset = stream.read_to_end(&mut Vec::new()).await;
        }
        let mut cli = Client::connect(node.folder.path(), Role::Cli).await.unwrap();
        assert!(cli.status(StatusRequest {}).await.is_ok());
        node.end().await;
    }

    #[tokio::test]
    async fn connection_above_the_limit_is_refused_with_a_reason() {
        let node = Node::start();
        let mut open = Vec::new();
        for _ in 0..MAX_CONNECTIONS {
            open.push(Client::connect(node.folder.path(), Role::Tray).await.unwrap());
        }
        let refused = Client::connect(node.folder.path(), Role::Cli).await.unwrap_err();
        assert_eq!(refused.code, ErrorCode::Busy);
        node.end().await;
    }

    struct Node {
        folder: tempfile::TempDir,
        sender: ViewSender,
        stop: CancellationToken,
        serving: tokio::task::JoinHandle<()>,
    }

    impl Node {
        fn start() -> Self {
            let folder = tempfile::tempdir().unwrap();
            let sender = ViewSender::new(at(0));
            let stop = CancellationToken::new();
            let server = Server::bind(folder.path()).unwrap();
            let handler = Fake { sender: sender.clone(), stop: stop.clone() };
            let serving = tokio::spawn(server.serve(sender.watch(), handler, stop.clone()));
            Self { folder, sender, stop, serving }
        }

        async fn end(self) {
            self.stop.cancel();
            self.serving.await.unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn slow_observer_delays_nothing_and_gets_the_whole_view() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    // Smaller than one event: the node waits in the middle of it.
    let mut observer = raw(&sender, &stop, 64).await;
    observer.send(&json!({"subscribe": {"id": 5}})).await;
    assert!(observer.receive().await["event"]["event"]["snapshot"].is_object());

    sender.send(at(1));
    // When the first byte of the update is here, the node is sending it. Then the observer pauses.
    let first = observer.stream.read_u8().await.unwrap();
    observer.decoder.push(&[first]);
    let began = Instant::now();
    for n in 2..10_000 {
        sender.send(at(n));
    }
    assert_eq!(began.elapsed(), Duration::ZERO, "publishing waited");
    tokio::time::sleep(Duration::from_secs(3)).await;

    assert_eq!(observer.receive().await["event"]["event"]["update"]["at_ms"], 1);
    let next = observer.receive().await;
    assert_eq!(next["event"]["event"]["snapshot"]["at_ms"], 9_999, "{next}");
}

#[tokio::test(start_paused = true)]
async fn observer_that_reads_nothing_is_disconnected() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    let mut observer = raw(&sender, &stop, 64).await;
    observer.send(&json!({"subscribe": {"id": 1}})).await;
    let began = Instant::now();
    observer.attending.await.unwrap();
    assert!(began.elapsed() < Duration::from_secs(30), "{:?}", began.elapsed());
    drop(observer.stream);
}

#[tokio::test(start_paused = true)]
async fn events_are_sent_at_most_ten_times_a_second() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    let mut window = client(&sender, &stop, Role::Window).await.follow().unwrap();
    window.next().await.unwrap();
    let publishing = {
        let sender = sender.clone();
        tokio::spawn(async move {
            for n in 1..=1_000 {
                sender.send(at(n));
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
        })
    };
    let began = Instant::now();
    let mut events = 0;
    while window.view().is_none_or(|view| view.at_ms < 1_000) {
        window.next().await.unwrap();
        events += 1;
    }
    publishing.await.unwrap();
    let tenths = began.elapsed().as_millis() / 100;
    assert!(
        (15..=25).contains(&tenths) && events <= tenths + 1,
        "{events} events in {tenths} tenths of a second"
    );
}

#[tokio::test(start_paused = true)]
async fn client_requests_the_whole_view_after_a_gap() {
    let (ours, mut node) = duplex(1 << 16);
    let serving = tokio::spawn(async move {
        let mut decoder = Decoder::default();
        let view = |seq| NodeView { seq, at_ms: seq, ..NodeView::default() };
        send(&mut node, &ServerMessage::Hello(Hello::for_role(Role::Node))).await;
        assert!(receive(&mut node, &mut decoder).await["hello"].is_object());
        let first =
            receive(&mut node, &mut decoder).await["subscribe"]["id"].as_u64().unwrap() as u32;
        send(
            &mut node,
            &ServerMessage::Event { id: first, event: ViewEvent::Snapshot(Box::new(view(1))) },
        )
        .await;
        // The update from 1 to 2 is lost.
        let update = ViewEvent::Update(hearth_api::follow::difference(&view(2), &view(3)));
        send(&mut node, &ServerMessage::Event { id: first, event: update.clone() }).await;
        let second =
            receive(&mut node, &mut decoder).await["subscribe"]["id"].as_u64().unwrap() as u32;
        assert_ne!(first, second);
        // A late event of the first subscription is not applied to the second.
        send(&mut node, &ServerMessage::Event { id: first, event: update }).await;
        send(
            &mut node,
            &ServerMessage::Event { id: second, event: ViewEvent::Snapshot(Box::new(view(9))) },
        )
        .await;
    });
    let mut subscription = Client::over(ours, Role::Window).await.unwrap().follow().unwrap();
    subscription.next().await.unwrap();
    assert_eq!(subscription.view().unwrap().seq, 1);
    assert!(matches!(subscription.next().await.unwrap(), ViewEvent::Snapshot(_)));
    assert_eq!(subscription.view().unwrap().seq, 9);
    serving.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn client_only_sends_frozen_commands_to_a_node_of_another_version() {
    for (api_version, code) in
        [(API_VERSION - 1, ErrorCode::NodeTooOld), (API_VERSION + 1, ErrorCode::ProgramTooOld)]
    {
        let (ours, mut node) = duplex(1 << 16);
        let hello = ServerMessage::Hello(Hello { api_version, ..Hello::for_role(Role::Node) });
        send(&mut node, &hello).await;
        let mut cli = Client::over(ours, Role::Cli).await.unwrap();
        assert_eq!(cli.status(StatusRequest {}).await.unwrap_err().code, code);

        let serving = async {
            let mut decoder = Decoder::default();
            assert_eq!(receive(&mut node, &mut decoder).await["hello"]["protocol"], 1);
            let call = receive(&mut node, &mut decoder).await["call"].take();
            assert_eq!(call["command"], "stop");

            let id = serde_json::from_value(call["id"].clone()).unwrap();
            let reply = json!({"stopping": true, "within_ms": 0, "consequence": ""});
            send(&mut node, &ServerMessage::Reply { id, reply }).await;
        };
        let (reply, ()) = tokio::join!(cli.stop(StopRequest { confirmed: true }), serving);
        assert!(reply.unwrap().stopping);
        assert_eq!(cli.follow().unwrap_err().code, code);
    }
}

#[tokio::test(start_paused = true)]
async fn node_only_accepts_frozen_commands_from_a_client_of_another_version() {
    for (version, code) in [(API_VERSION - 1, "program_too_old"), (API_VERSION + 1, "node_too_old")]
    {
        let sender = ViewSender::new(at(0));
        let stop = CancellationToken::new();
        let mut program = unread(&sender, &stop, 1 << 16);
        program.send(&json!({"hello": {"protocol": 1, "level": version, "role": "cli"}})).await;
        assert_eq!(program.receive().await["hello"]["level"], API_VERSION);

        program.send(&json!({"subscribe": {"id": 1}})).await;
        assert_eq!(program.receive().await["failed"]["error"]["code"], code);

        for command in Request::NAMES {
            program.send(&json!({"call": {"id": 2, "command": command, "request": {}}})).await;
            let is_refused = program.receive().await["failed"]["error"]["code"] == code;
            assert_eq!(is_refused, !["stop", "restart", "update"].contains(command), "{command}");
        }

        let request = json!({"confirmed": true});
        program.send(&json!({"call": {"id": 3, "command": "stop", "request": request}})).await;
        assert_eq!(program.receive().await["reply"]["reply"]["stopping"], true);
        assert!(stop.is_cancelled());
    }
}

#[tokio::test(start_paused = true)]
async fn invalid_messages_end_the_connection_with_a_reason() {
    let hello = json!({"hello": Hello::for_role(Role::Cli)});
    let framed = |value: &Value| encode(value).unwrap();
    for (name, bytes, code) in [
        ("garbage", b"GET / HTTP/1.1\r\n\r\n".to_vec(), "connection_lost"),
        ("an empty message", vec![0; 4], "connection_lost"),
        ("a call before hello", framed(&json!({"subscribe": {"id": 1}})), "bad_request"),
        ("nothing", Vec::new(), "timed_out"),
        ("garbage after hello", [framed(&hello), vec![0xff; 4]].concat(), "connection_lost"),
        (
            "nonsense after hello",
            [framed(&hello), framed(&json!({"dance": 1}))].concat(),
            "connection_lost",
        ),
    ] {
        let sender = ViewSender::new(at(0));
        let stop = CancellationToken::new();
        let mut program = unread(&sender, &stop, 1 << 16);
        program.stream.write_all(&bytes).await.unwrap();
        assert_eq!(program.receive().await["hello"]["role"], "node", "{name}");
        let told = program.receive().await;
        assert_eq!(told["failed"]["error"]["code"], code, "{name}: {told}");
        assert_eq!(program.stream.read(&mut [0; 16]).await.unwrap(), 0, "{name}: still connected");
    }
}

#[tokio::test(start_paused = true)]
async fn refused_call_does_not_end_the_connection() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    let mut tray = client(&sender, &stop, Role::Tray).await;
    let refused = tray.stop(StopRequest { confirmed: true }).await.unwrap_err();
    assert_eq!(refused.code, ErrorCode::NotAllowed);
    assert!(!stop.is_cancelled());
    let too_much = tray
        .duties(DutiesRequest { limit: Some(666), ..DutiesRequest::default() })
        .await
        .unwrap_err();
    assert_eq!(too_much.code, ErrorCode::TooMuch);
    assert_eq!(tray.alerts(AlertsRequest::default()).await.unwrap(), AlertsReply::default());
}

/// Time that the action `checks` takes.
const LONG_ACTION: Duration = Duration::from_secs(3_600);

#[tokio::test(start_paused = true)]
async fn long_action_returns_its_result_and_an_endless_read_ends() {
    let sender = ViewSender::new(at(0));
    let mut cli = client(&sender, &CancellationToken::new(), Role::Cli).await;
    assert_eq!(cli.checks(ChecksRequest {}).await, Ok(ChecksReply::default()));
    assert_eq!(cli.settings(Default::default()).await.unwrap_err().code, ErrorCode::TimedOut);
}

#[tokio::test(start_paused = true)]
async fn action_is_finished_after_its_caller_has_left() {
    let sender = ViewSender::new(at(0));
    let mut watcher = sender.watch();
    let mut cli = client(&sender, &CancellationToken::new(), Role::Cli).await;
    tokio::time::timeout(Duration::from_secs(1), cli.checks(ChecksRequest {})).await.unwrap_err();
    drop(cli);
    tokio::time::timeout(2 * LONG_ACTION, watcher.changed()).await.unwrap();
    assert_eq!(sender.current().at_ms, 7);
}

#[tokio::test(start_paused = true)]
async fn call_to_a_silent_node_times_out() {
    let (ours, mut node) = duplex(1 << 16);
    send(&mut node, &ServerMessage::Hello(Hello::for_role(Role::Node))).await;
    let mut cli = Client::over(ours, Role::Cli).await.unwrap();
    assert_eq!(cli.checks(ChecksRequest {}).await.unwrap_err().code, ErrorCode::TimedOut);
}

#[tokio::test(start_paused = true)]
async fn late_reply_is_not_taken_for_another() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    let mut cli = client(&sender, &stop, Role::Cli).await;
    let slow = DutiesRequest { limit: Some(1), ..DutiesRequest::default() };
    tokio::time::timeout(Duration::from_secs(1), cli.duties(slow)).await.unwrap_err();
    tokio::time::sleep(Duration::from_secs(10)).await;
    let reply = cli.duties(DutiesRequest::default()).await.unwrap();
    assert!(!reply.more, "this is the reply to the first call");
}

#[tokio::test(start_paused = true)]
async fn panicking_handler_ends_only_its_connection() {
    let sender = ViewSender::new(at(0));
    let stop = CancellationToken::new();
    let mut first = client(&sender, &stop, Role::Cli).await;
    let error = first
        .duties(DutiesRequest { limit: Some(13), ..DutiesRequest::default() })
        .await
        .unwrap_err();
    assert_eq!(error.code, ErrorCode::Internal);
    let mut second = client(&sender, &stop, Role::Cli).await;
    assert_eq!(second.status(StatusRequest {}).await.unwrap().health.state, HealthState::Unknown);
}

/// View of a running node at that time. It has its own slot, because a view that differs only in
/// its time is not sent at once.
fn at(at_ms: u64) -> NodeView {
    let mut view = NodeView { at_ms, slot: Some(Slot::new(at_ms)), ..NodeView::default() };
    view.node.state = NodeState::Running;
    view
}

/// Node that stops on request, and misbehaves at certain limits.
struct Fake {
    sender: ViewSender,
    stop: CancellationToken,
}

impl Responder for Fake {
    async fn respond(self: Arc<Self>, request: Request) -> Result<Value, UiError> {
        match request {
            Request::Status(_) => Ok(json!(*self.sender.current())),
            Request::Duties(request) => Ok(json!(duties(request).await?)),
            Request::Alerts(_) => Ok(json!(AlertsReply::default())),
            Request::Stop(request) => Ok(json!(self.stop(&request))),
            Request::Checks(_) => {
                tokio::time::sleep(LONG_ACTION).await;
                self.sender.send(at(7));
                Ok(json!(ChecksReply::default()))
            }
            Request::Settings(_) => std::future::pending().await,
            _ => Err(UiError::new(ErrorCode::NotReady, None)),
        }
    }
}

impl Fake {
    fn stop(&self, request: &StopRequest) -> StopReply {
        if request.confirmed {
            self.stop.cancel();
        }
        let consequence = "Four continues without this node.".into();
        StopReply { stopping: request.confirmed, finishing: None, within_ms: 0, consequence }
    }
}

async fn duties(request: DutiesRequest) -> Result<DutiesReply, UiError> {
    match request.limit {
        Some(1) => {
            tokio::time::sleep(Duration::from_secs(5)).await;
            Ok(DutiesReply { duties: Vec::new(), more: true })
        }
        Some(13) => panic!("a fault in the handler"),
        Some(666) => Err(UiError::because(ErrorCode::Internal, "x".repeat(MAX_FRAME_BYTES))),
        _ => Ok(DutiesReply::default()),
    }
}

async fn client(sender: &ViewSender, stop: &CancellationToken, role: Role) -> Client {
    Client::over(unread(sender, stop, 1 << 16).stream, role).await.unwrap()
}

/// Program that sends raw bytes.
struct Raw {
    stream: DuplexStream,
    decoder: Decoder,
    attending: tokio::task::JoinHandle<()>,
}

/// Program that has exchanged hellos with the node.
async fn raw(sender: &ViewSender, stop: &CancellationToken, buffer: usize) -> Raw {
    let mut raw = unread(sender, stop, buffer);
    assert!(raw.receive().await["hello"].is_object());
    raw.send(&json!({"hello": Hello::for_role(Role::Window)})).await;
    raw
}

fn unread(sender: &ViewSender, stop: &CancellationToken, buffer: usize) -> Raw {
    let (stream, theirs) = duplex(buffer);
    let handler = Fake { sender: sender.clone(), stop: stop.clone() };
    let server = ConnectionServer::new(sender.watch(), handler, stop.clone());
    let attending = tokio::spawn(async move { server.handle(theirs).await });
    Raw { stream, decoder: Decoder::default(), attending }
}

impl Raw {
    async fn send(&mut self, message: &Value) {
        self.stream.write_all(&encode(message).unwrap()).await.unwrap();
    }

    async fn receive(&mut self) -> Value {
        receive(&mut self.stream, &mut self.decoder).await
    }
}

async fn receive(stream: &mut (impl AsyncRead + Unpin), decoder: &mut Decoder) -> Value {
    loop {
        if let Some(message) = decoder.take().unwrap() {
            return message;
        }
        let mut chunk = [0; 1024];
        let read = stream.read(&mut chunk).await.unwrap();
        assert_ne!(read, 0, "the other side closed");
        decoder.push(&chunk[..read]);
    }
}

async fn send(stream: &mut (impl AsyncWrite + Unpin), message: &ServerMessage) {
    stream.write_all(&encode(message).unwrap()).await.unwrap();
}
