//! Tests the app's side against malicious or unresponsive servers. `tests/remote` uses the real
//! `ssh`.

use std::future::{pending, poll_fn};

use hearth_api::error::ErrorCode;
use hearth_api::message::{Hello, Role, ServerMessage};
use hearth_api::paths::FileKind;
use serde_json::{Value, json};
use tokio::io::{AsyncWriteExt, copy, duplex, repeat};
use tokio::sync::watch;
use tokio_util::compat::FuturesAsyncReadCompatExt;
use yamux::Mode;

use crate::content::{Header, send_file};
use crate::keystores::pack_keystores;
use crate::link::keep_pinging;
use crate::serve::reply;
use crate::ssh::after_marker;
use crate::transfer_folder::TransferFolder;
use crate::wire::{Ask, Stream, multiplex, now_ms, receive, send};
use crate::{Access, LaptopFiles, LinkState, Phase, ProblemKind, Session};

fn server<F: Future<Output = ()> + Send>(
    answer: impl Fn(Ask, Stream) -> F + Copy + Send + 'static,
) -> Session {
    let (near, far) = duplex(1 << 16);
    let (session, carrier) = Session::over(near);
    tokio::spawn(carrier);
    tokio::spawn(async move {
        let mut connection = multiplex(far, Mode::Server);
        while let Some(Ok(stream)) = poll_fn(|cx| connection.poll_next_inbound(cx)).await {
            tokio::spawn(async move {
                let mut stream = stream.compat();
                let ask = receive(&mut stream).await.unwrap();
                answer(ask, stream).await;
            });
        }
    });
    session
}

// Shows: hostile-server
#[tokio::test]
async fn endless_file_is_refused_and_leaves_nothing() {
    let laptop = tempfile::tempdir().unwrap();
    for bytes in [u64::MAX, 1_000] {
        let session = server(move |_, mut stream| async move {
            reply(&mut stream, ()).await.unwrap();
            send(&mut stream, &Header { bytes, sha256: [0; 32] }).await.unwrap();
            let _refused = copy(&mut repeat(7), &mut stream).await;
        });
        let saved =
            LaptopFiles::default().save_copy(&session, "/a", &laptop.path().join("a")).await;
        assert_eq!(saved.unwrap_err().code, ErrorCode::FileRefused);
        assert_eq!(laptop.path().read_dir().unwrap().count(), 0);
    }
}

// Shows: hostile-server
#[tokio::test]
async fn only_the_owner_chooses_paths_of_the_laptop() {
    let session = server(|ask, mut stream| async move {
        reply(&mut stream, matches!(ask, Ask::Reserve(_)).then_some("/named")).await.unwrap();
        if matches!(ask, Ask::Node) {
            send(&mut stream, &ServerMessage::Hello(Hello::for_role(Role::Node))).await.unwrap();
            let reply = json!({"path": "/named", "sheet": "/named"});
            send(&mut stream, &ServerMessage::Reply { id: 1, reply }).await.unwrap();
            while receive::<Value>(&mut stream).await.is_ok() {}
        } else if matches!(ask, Ask::Fetch(_)) {
            send_file(&mut stream, b"of the server".to_vec()).await.unwrap();
        }
    });
    let laptop = tempfile::tempdir().unwrap();
    let [backup, other] = ["a", "a.emergency.txt"].map(|name| laptop.path().join(name));
    std::fs::write(&other, "private").unwrap();
    let files = LaptopFiles::default();
    let call = |command, path: Value| {
        files.call(&session, command, json!({"path": path, "passphrase": ""}))
    };

    assert_eq!(call("back_up", json!(backup)).await.unwrap_err().code, ErrorCode::ValueRefused);
    files.allow(&backup, Access::Create);
    assert_eq!(
        call("back_up", json!(backup)).await.unwrap(),
        json!({"path": backup, "sheet": null})
    );

    files.allow(&other, Access::Create);
    assert_eq!(call("back_up", json!(other)).await.unwrap_err().code, ErrorCode::Unwritable);
    for path in [json!("/named"), json!(other)] {
        assert!(files.chosen(&json!({"path": path}), "path", Access::Show).is_err());
        assert_eq!(call("practise_restore", path).await.unwrap_err().code, ErrorCode::ValueRefused);
    }
    assert_eq!(std::fs::read_to_string(&other).unwrap(), "private");
}

// Shows: chosen-keystores
#[tokio::test]
async fn server_gets_only_the_chosen_keystores_and_only_for_one_request() {
    let laptop = tempfile::tempdir().unwrap();
    let write = |name: &str, content: &[u8]| {
        let path = laptop.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    };
    let keystore =
        |number: u8| json!({"pubkey": format!("{number:096x}"), "crypto": {}}).to_string();
    let keystores =
        (0..18).map(|number| write(&format!("{number}.json"), keystore(number).as_bytes()));
    let [chosen, more @ .., other] = &Vec::from_iter(keystores)[..] else { unreachable!() };
    let password = write("chosen.txt", b"the password");
    let wallet = write("all-accounts.keystore.json", br#"{"crypto": {}}"#);
    let copy = vec![("../a.json".into(), keystore(0).into()), ("a.txt".into(), b"secret".to_vec())];
    let copy = write("copy.zip", &crate::pack(copy).unwrap());

    let files = LaptopFiles::default();
    let too_many = Vec::from_iter(more.iter().chain([chosen]));
    for file in too_many.iter().copied().chain([&password, &wallet]) {
        files.allow(file, Access::Read);
    }
    // This server fails every request with another code.
    let session = server(|_, _| async {});
    for refused in [vec![other], vec![chosen, &password], vec![&wallet], too_many] {
        let sent = files.call(&session, "open_keystores", json!({"files": refused})).await;
        assert_eq!(sent.unwrap_err().code, ErrorCode::ValueRefused, "{refused:?}");
    }

    let home = tempfile::tempdir().unwrap();
    let transfers = TransferFolder::next_to(&home.path().join("hearth"));
    for file in [chosen.clone(), copy] {
        let archive = pack_keystores(&[file]).unwrap();
        let (upload, folder) = transfers.upload(FileKind::Keystores, &archive).unwrap();
        let stored = std::fs::read_to_string(folder.join(format!("keystore-0x{:096}.json", 0)));
        assert_eq!((stored.unwrap(), folder.read_dir().unwrap().count()), (keystore(0), 1));

        drop(upload);
        assert!(!folder.exists());
    }
}

// Shows: hostile-server
#[tokio::test]
async fn stream_of_the_server_ends_the_login() {
    let (near, far) = duplex(1 << 16);
    let (session, carrier) = Session::over(near);
    let mut connection = multiplex(far, Mode::Server);
    let mut stream = poll_fn(|cx| connection.poll_new_outbound(cx)).await.unwrap().compat();
    tokio::spawn(poll_fn(move |cx| connection.poll_next_inbound(cx)));
    stream.write_all(b"hello").await.unwrap();
    carrier.await;
    assert_eq!(session.node().await.unwrap_err().code, ErrorCode::ConnectionLost);
}

#[tokio::test]
async fn greeting_has_a_limit_and_the_marker_names_the_older_side() {
    assert_eq!(after_marker(repeat(b'a')).await.unwrap_err().kind, ProblemKind::Unexpected);
    for (output, expected) in [
        (&b"\xff Welcome\nhearth-remote 1\n"[..], Ok(true)),
        (b"Welcome\n", Ok(false)),
        (b"hearth-remote 0\n", Err(ProblemKind::OldHearth)),
        (b"hearth-remote 2\n", Err(ProblemKind::OldApp)),
    ] {
        assert_eq!(
            after_marker(output).await.map(|rest| rest.is_some()).map_err(|it| it.kind),
            expected
        );
    }
}

#[tokio::test(start_paused = true)]
async fn ping_gives_the_time_of_the_server() {
    let session =
        server(
            |_, mut stream| async move { reply(&mut stream, now_ms() - 600_000).await.unwrap() },
        );
    let (published, mut state) = watch::channel(LinkState::default());
    tokio::spawn(async move { keep_pinging(&session, &published).await });
    let offset_ms =
        state.wait_for(|state| state.clock_offset_ms != 0).await.unwrap().clock_offset_ms;
    assert_eq!(offset_ms / 60_000, -10);
}

#[tokio::test(start_paused = true)]
async fn silent_server_ends_the_login() {
    let session = server(|_, stream| async move {
        let _open = stream;
        pending::<()>().await;
    });
    let (published, state) = watch::channel(LinkState::default());
    keep_pinging(&session, &published).await;
    assert_eq!(state.borrow().phase, Phase::Silent);
}

#[tokio::test(start_paused = true)]
async fn command_keeps_its_turn_until_the_node_closes_the_connection() {
    for (closes, expected) in [(true, 40), (false, 16)] {
        let session = server(move |_, mut stream| async move {
            reply(&mut stream, ()).await.unwrap();
            send(&mut stream, &ServerMessage::Hello(Hello::for_role(Role::Node))).await.unwrap();
            send(&mut stream, &ServerMessage::Reply { id: 1, reply: json!({}) }).await.unwrap();
            let _ended = copy(&mut stream, &mut tokio::io::sink()).await;
            if !closes {
                pending::<()>().await;
            }
        });
        let mut answered = 0;
        for _command in 0..40 {
            answered += usize::from(session.call("alerts", json!({})).await.is_ok());
        }
        assert_eq!(answered, expected);
    }
}
