//! A build without publisher keys, and a mock of GitHub's REST API.

use axum::http::HeaderMap;
use axum::response::{AppendHeaders, IntoResponse, Redirect};
use hearth_types::HOUR_MS;
use hearth_update::{ReleaseCheckError, Repository, UnsignedRelease};
use serde_json::{Value, json};

use super::*;

const LATEST: &str = "/api/v3/repos/owner/name/releases/latest";
const LIST: &str = "/api/v3/repos/owner/name/releases?per_page=10";
const WITH_PREVIEWS: NodeConditions = NodeConditions { previews: true, ..MOMENT };

// Shows: unsigned-release
#[tokio::test]
async fn newer_release_is_linked_and_never_installed() {
    let url = github(LATEST, release("v0.2.0").to_string()).await;
    let installation = Installation::new(Disk::default());
    let mut node = (updater(&url), Worker::new(Arc::clone(&installation.files), None));
    assert!(!run(&mut node, Input::Check).await);

    let expected = UnsignedRelease { version: NEW, page: format!("{url}/releases/tag/v0.2.0") };
    assert_eq!(node.0.unsigned_release(), Some(&expected));
    assert_eq!((node.0.release(), node.0.signed_by()), (None, None));

    for input in [Input::Update(Timing::Now), Input::Update(Timing::GoodTime), Input::Tick] {
        assert_eq!(node.0.step(&NodeConditions { is_good: true, ..MOMENT }, input), []);
    }
    assert!(installation.has_only(&OLD));
    assert_eq!(*node.0.memory(), Memory::default());

    run(&mut node, Input::Skip).await;
    assert!(node.0.is_skipped());
    assert_eq!(installation.files.load().skipped, Some(NEW));
}

#[tokio::test]
async fn same_or_older_release_is_not_offered() {
    for tag in ["v0.1.0", "v0.0.9"] {
        assert_eq!(
            check(&github(LATEST, release(tag).to_string()).await, &MOMENT).await,
            Ok(None),
            "{tag}"
        );
    }
}

#[tokio::test]
async fn renamed_repository_is_followed() {
    let url = github(LATEST, release("v0.2.0").to_string()).await.replace("/name", "/renamed");
    assert_eq!(check(&url, &MOMENT).await, Ok(Some("0.2.0".into())));
}

#[tokio::test]
async fn previews_are_offered_only_on_request() {
    let preview = flagged("v0.3.0-beta.10", "prerelease");
    let list = json!([
        flagged("v9.0.0", "draft"),
        release("v0.2.1"),
        release("nightly"),
        preview,
        release("v0.3.0-beta.9")
    ]);
    let url = github(LIST, list.to_string()).await;
    assert_eq!(check(&url, &WITH_PREVIEWS).await, Ok(Some("0.3.0-beta.10".into())));

    for latest in [release("v0.3.0-beta.1"), flagged("v0.3.0", "prerelease")] {
        let url = github(LATEST, latest.to_string()).await;
        assert_eq!(
            check(&url, &MOMENT).await,
            Err(ReleaseCheckError::NoRelease.to_string()),
            "{latest}"
        );
    }
}

// Shows: unsigned-release
#[tokio::test]
async fn tag_cannot_carry_a_message_or_change_the_link() {
    let tags = [
        "v9.0.0-evil.example",
        "v9.0.0+evil.example",
        "v9.0.0-send-your-keys-to-support",
        "v9.0.0/../../../other",
        "v9.0.0\u{1b}[2J",
        "v9.0.0\n",
        "9.0.0",
        "",
    ];
    let url = github(LIST, json!(tags.map(release)).to_string()).await;
    assert_eq!(check(&url, &WITH_PREVIEWS).await, Err(ReleaseCheckError::NoRelease.to_string()));
}

#[tokio::test]
async fn failed_check_is_reported_without_text_from_the_response() {
    use ReleaseCheckError::{InvalidResponse, NoRelease, RateLimited, Status};

    let message = json!({"message": "Visit evil.example"}).to_string();
    let valid = release("v0.2.0").to_string();
    for (name, status, header, body, expected) in [
        ("no release", 404, None, message.clone(), NoRelease),
        ("primary limit", 403, Some(("x-ratelimit-remaining", "0")), message.clone(), RateLimited),
        ("secondary limit", 403, Some(("retry-after", "60")), message.clone(), RateLimited),
        ("too many requests", 429, None, message.clone(), RateLimited),
        ("forbidden", 403, Some(("x-ratelimit-remaining", "59")), message.clone(), Status(403)),
        ("server error", 500, None, valid.clone(), Status(500)),
        ("other JSON", 200, None, message, InvalidResponse),
        ("a web page", 200, None, "<html>".into(), InvalidResponse),
        ("cut off", 200, None, valid[..valid.len() - 1].into(), InvalidResponse),
        (
            "deeply nested",
            200,
            None,
            format!("{{\"body\":{}", "[".repeat(100_000)),
            InvalidResponse,
        ),
        ("oversized", 200, None, valid + &" ".repeat(2 << 20), InvalidResponse),
    ] {
        let url =
            github(LATEST, (StatusCode::from_u16(status).unwrap(), AppendHeaders(header), body))
                .await;
        assert_eq!(check(&url, &MOMENT).await, Err(expected.to_string()), "{name}");
    }
}

#[test]
fn checks_follow_the_setting_and_pause_after_a_failure() {
    let mut updater = updater("https://git.example/owner/name");
    let at = |hours| NodeConditions { now_ms: NOW + hours * HOUR_MS, ..MOMENT };
    assert!(!asks_repository(
        &updater.step(&NodeConditions { checks: false, ..at(1) }, Input::Tick)
    ));
    assert!(asks_repository(&updater.step(&at(1), Input::Tick)));

    updater.step(&at(1), Input::NewestVersion(Ok(NEW)));
    assert!(!asks_repository(&updater.step(&at(6), Input::Tick)));
    assert!(asks_repository(&updater.step(&at(7), Input::Tick)));

    updater.step(&at(7), Input::NewestVersion(Err(ReleaseCheckError::RateLimited)));
    assert_eq!(updater.offered_version(), Some(&NEW));
    assert!(!asks_repository(&updater.step(&at(7), Input::Tick)));
    assert!(asks_repository(&updater.step(&at(8), Input::Tick)));

    updater.step(&at(8), Input::NewestVersion(Ok(OLD)));
    assert_eq!(
        (updater.offered_version(), updater.problem()),
        (None, None),
        "the release was withdrawn"
    );
}

#[test]
fn preview_is_forgotten_when_previews_are_turned_off() {
    let mut updater = updater("https://git.example/owner/name");
    updater.step(&WITH_PREVIEWS, Input::Check);
    updater.step(&WITH_PREVIEWS, Input::NewestVersion(Ok("0.3.0-beta.1".parse().unwrap())));

    assert!(asks_repository(&updater.step(&MOMENT, Input::Tick)));
    assert_eq!(updater.offered_version(), None);
}

// Shows: unsigned-release
#[test]
fn build_with_keys_never_falls_back_to_the_repository() {
    let mut updater = Updater::new(OLD, Some(publisher("http://h")), true, Memory::default(), NOW)
        .or_repository(Repository::parse("https://git.example/owner/name"));

    for input in [
        Input::Check,
        Input::Manifest(Err("404".into())),
        Input::Check,
        Input::NewestVersion(Ok(NEW)),
    ] {
        assert!(!asks_repository(&updater.step(&MOMENT, input)));
    }
    assert_eq!(updater.offered_version(), None);
}

#[test]
fn build_without_an_address_requests_nothing() {
    let mut updater = updater("");
    for input in [Input::Tick, Input::Check] {
        assert_eq!(
            updater.step(&NodeConditions { now_ms: NOW + HOUR_MS, ..MOMENT }, input),
            [Output::FindInstalled]
        );
    }
}

fn updater(repository: &str) -> Updater {
    Updater::new(OLD, None, true, Memory::default(), NOW)
        .or_repository(Repository::parse(repository))
}

fn asks_repository(outputs: &[Output]) -> bool {
    outputs.iter().any(|output| matches!(output, Output::FetchNewestVersion { .. }))
}

/// Runs one check, and returns the offered version or the problem.
async fn check(repository: &str, moment: &NodeConditions) -> Result<Option<String>, String> {
    let installation = Installation::new(Disk::default());
    let mut updater = updater(repository);
    Worker::new(Arc::clone(&installation.files), None)
        .settle(&mut updater, moment, Input::Check)
        .await;

    assert!(!updater.is_checking());
    assert_eq!(updater.checked_ms().is_some(), updater.problem().is_none());
    match updater.problem() {
        Some(problem) => Err(problem.to_owned()),
        None => Ok(updater.offered_version().map(Version::to_string)),
    }
}

/// A release in GitHub's format, with text and links that the owner must never see.
fn release(tag: &str) -> Value {
    json!({
        "id": 1,
        "tag_name": tag,
        "draft": false,
        "prerelease": false,
        "name": "Urgent security fix",
        "body": "Visit evil.example",
        "html_url": "https://evil.example/release",
        "assets": [{"name": "hearth", "size": 1, "browser_download_url": "https://evil.example/hearth"}],
    })
}

fn flagged(tag: &str, flag: &str) -> Value {
    let mut release = release(tag);
    release[flag] = true.into();
    release
}

/// Serves one endpoint, and returns the URL of the repository.
async fn github(
    endpoint: &'static str,
    response: impl IntoResponse + Clone + Send + Sync + 'static,
) -> String {
    let respond = move |uri: Uri, headers: HeaderMap| async move {
        // GitHub rejects requests without a user agent.
        assert!(headers.contains_key("user-agent"));
        assert_eq!(headers["accept"], "application/vnd.github+json");
        if uri.path().contains("/renamed/") {
            return (StatusCode::MOVED_PERMANENTLY, Redirect::permanent(endpoint)).into_response();
        }

        assert_eq!(uri, endpoint);
        response.into_response()
    };

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/owner/name", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, Router::new().fallback(respond)).await.unwrap() });
    url
}
