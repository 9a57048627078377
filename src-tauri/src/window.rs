//! Opens the app's only window, and tells the web UI inside it (the *page*) which route to show.
//!
//! A route can arrive before the page is ready, such as from a link that launches the app. It then
//! waits in [`PendingNavigation`] until the page is listening.
//!
//! On Windows, building a window inside an event handler, such as the tray's or the one for a
//! second launch, can deadlock the app. So [`navigate`] only leaves a request, which
//! [`serve_requests`] carries out on another thread.
//!
//! Source: Tauri, `WebviewWindowBuilder::new`, "Known issues".

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hearth_text::text;
use tauri::webview::PageLoadEvent;
use tauri::{
    App, AppHandle, Emitter, Manager, WebviewUrl, WebviewWindow, WebviewWindowBuilder, WindowEvent,
};
use tokio::sync::Notify;

const WINDOW_LABEL: &str = "main";
/// A new window is shown after this long even if its page hasn't loaded, so that the user can close
/// it.
const LOAD_TIMEOUT: Duration = Duration::from_secs(10);

/// Where a new window appears.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Placement {
    InFront,
    Minimized,
}

/// The window's state, and the route that its page will open once it's listening.
#[derive(Debug, Default)]
pub(crate) struct PendingNavigation {
    /// The route that hasn't been delivered to the page yet.
    pending_route: Mutex<Option<String>>,
    /// Whether the current page is listening for routes.
    page_listens: AtomicBool,
    /// Holds a request to show the window until it's served. Requests that pile up count as one.
    show_requested: Notify,
    /// Whether the window shows a practice run, which changes its title.
    shows_practice: AtomicBool,
    /// Where a new window will appear. It's only set while that window is still hidden, waiting for
    /// its page to load.
    placement: Mutex<Option<Placement>>,
}

impl PendingNavigation {
    fn placement(&self) -> MutexGuard<'_, Option<Placement>> {
        self.placement.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores a route for the page, unless it's empty.
    fn queue_route(&self, to: &str) {
        if !to.is_empty() {
            *self.pending_route.lock().unwrap_or_else(PoisonError::into_inner) =
                Some(to.to_owned());
        }
    }

    fn take_route(&self) -> Option<String> {
        self.pending_route.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    fn request_window(&self, to: &str) {
        self.queue_route(to);
        self.show_requested.notify_one();
    }

    /// Calls `show` on a blocking thread after each request. The calls never overlap, because Tauri
    /// only lists a window once it's built, and a second call would build another one.
    async fn serve(&self, show: impl FnOnce() + Clone + Send + 'static) {
        loop {
            self.show_requested.notified().await;
            if let Err(error) = tokio::task::spawn_blocking(show.clone()).await {
                crate::report_no_window(&error);
            }
        }
    }
}

/// Opens the window during the app's setup, where it's safe to build one directly. Only the setup
/// has an [`App`].
pub(crate) fn open_at_startup(app: &App, placement: Placement) -> tauri::Result<()> {
    build_window(app.handle(), placement)
}

/// Carries out the requests of [`navigate`], including any that arrived before the setup. Start
/// this after [`open_at_startup`] has returned, or both could build a window.
pub(crate) async fn serve_requests(app: AppHandle) {
    let handle = app.clone();
    let show = move || {
        bring_to_front(&handle);
        if handle.state::<PendingNavigation>().page_listens.load(Ordering::Relaxed) {
            send_pending_route(&handle);
        }
    };
    app.state::<PendingNavigation>().serve(show).await;
}

/// Builds the window. It shows only the page that is built into the app.
fn build_window(app: &AppHandle, placement: Placement) -> tauri::Result<()> {
    *app.state::<PendingNavigation>().placement() = Some(placement);

    // A development build loads the page from Vite's server (see the `screens-within` feature).
    let dev_server_url = if tauri::is_dev() { app.config().build.dev_url.clone() } else { None };
    let window = WebviewWindowBuilder::new(app, WINDOW_LABEL, WebviewUrl::default())
        .title(title(app))
        .inner_size(1080.0, 720.0)
        .min_inner_size(760.0, 560.0)
        .visible(false)
        .on_page_load(|window, load| {
            if load.event() == PageLoadEvent::Finished {
                reveal_new_window(&window);
            }
        })
        .on_navigation(move |url| {
            is_app_url(url.scheme(), url.host_str())
                || dev_server_url.as_ref().is_some_and(|own| own.origin() == url.origin())
        })
        .on_new_window(|_url, _features| tauri::webview::NewWindowResponse::Deny)
        .build()?;
    #[cfg(target_os = "linux")]
    crate::graphics::draw_icon_behind(&window)?;

    let handle = app.clone();
    window.on_window_event(move |event| {
        if matches!(event, WindowEvent::Destroyed) {
            handle.state::<PendingNavigation>().page_listens.store(false, Ordering::Relaxed);
        }
    });

    // Show the window eventually, even if its page never loads.
    let app = app.clone();
    tauri::async_runtime::spawn(async move {
        tokio::time::sleep(LOAD_TIMEOUT).await;
        if let Some(window) = app.get_webview_window(WINDOW_LABEL) {
            reveal_new_window(&window);
        }
    });
    Ok(())
}

/// Shows a new window that is still hidden. Does nothing if it has been shown before, such as when
/// its page reloads.
fn reveal_new_window(window: &WebviewWindow) {
    let Some(placement) = window.state::<PendingNavigation>().placement().take() else { return };
    let placed = window.show().and_then(|()| match placement {
        Placement::InFront => window.set_focus(),
        Placement::Minimized => window.minimize(),
    });
    if let Err(error) = placed {
        crate::report_no_window(&error);
    }
}

fn title(app: &AppHandle) -> String {
    let shows_practice = app.state::<PendingNavigation>().shows_practice.load(Ordering::Relaxed);
    if shows_practice { text!("demo.window") } else { "Hearth".into() }
}

/// Reloads the page to discard all of its state, because the window is switching to another node.
/// The new page opens the route `to`.
pub(crate) fn load_new_page(app: &AppHandle, shows_practice: bool, to: &str) {
    let pending = app.state::<PendingNavigation>();
    pending.shows_practice.store(shows_practice, Ordering::Relaxed);
    pending.page_listens.store(false, Ordering::Relaxed);
    pending.queue_route(to);

    let Some(window) = app.get_webview_window(WINDOW_LABEL) else { return };
    let reload = "history.replaceState(null, '', '#/'); location.reload()";
    if let Err(error) = window.set_title(&title(app)).and_then(|()| window.eval(reload)) {
        tracing::debug!(%error, "the app is ending");
    }
}

/// Shows the window at `to`: a route of the page, or `stop` or `leave` for a dialog. An empty `to`
/// keeps the current route.
///
/// This returns before the window appears, so it's safe to call from an event handler.
pub(crate) fn navigate(app: &AppHandle, to: &str) {
    app.state::<PendingNavigation>().request_window(to);
}

/// Records that the page is now listening, and sends it the pending route.
pub(crate) fn on_page_listening(app: &AppHandle) {
    app.state::<PendingNavigation>().page_listens.store(true, Ordering::Relaxed);
    send_pending_route(app);
}

fn send_pending_route(app: &AppHandle) {
    if let Some(to) = app.state::<PendingNavigation>().take_route() {
        // The page may have just closed. The owner can open it again.
        let _ = app.emit_to(WINDOW_LABEL, "go", to);
    }
}

/// Brings the window to the front, or opens it.
fn bring_to_front(app: &AppHandle) {
    let shown = match app.get_webview_window(WINDOW_LABEL) {
        Some(window) => {
            // A new window is still hidden. It will come to the front once its page has loaded.
            if let Some(placement) = app.state::<PendingNavigation>().placement().as_mut() {
                *placement = Placement::InFront;
                return;
            }
            window.unminimize().and_then(|()| window.show()).and_then(|()| window.set_focus())
        }
        None => build_window(app, Placement::InFront),
    };
    if let Err(error) = shown {
        tracing::warn!(%error, "cannot bring the window to the front");
    }
}

/// Whether a URL belongs to the app's built-in page. Its origin is `tauri://localhost`, except on
/// Windows, where the host is `tauri.localhost`.
fn is_app_url(scheme: &str, host: Option<&str>) -> bool {
    match scheme {
        "tauri" => host == Some("localhost"),
        "http" | "https" => host == Some("tauri.localhost"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, mpsc};

    use tokio::sync::mpsc::unbounded_channel;

    use super::*;

    #[test]
    fn only_the_apps_own_page_is_shown() {
        for (scheme, host, own) in [
            ("tauri", Some("localhost"), true),
            ("http", Some("tauri.localhost"), true),
            ("https", Some("example.org"), false),
            ("http", Some("localhost"), false),
            ("tauri", None, false),
            ("file", None, false),
            ("data", None, false),
            ("javascript", None, false),
        ] {
            assert_eq!(is_app_url(scheme, host), own, "{scheme}://{host:?}");
        }
    }

    #[tokio::test]
    async fn link_that_starts_the_app_waits_for_its_window() {
        // macOS passes it before the setup. Without this state, the app would panic.
        let main = include_str!("main.rs");
        let state = main.find(".manage(PendingNavigation::default())");
        let setup = main.find(".setup(");
        assert!(state.is_some() && state < setup);

        let pending = PendingNavigation::default();
        pending.request_window("/join/1/aB");

        let (shown, mut calls) = unbounded_channel();
        tokio::select! {
            () = pending.serve(move || shown.send(()).unwrap()) => panic!("it stopped serving"),
            _ = calls.recv() => assert_eq!(pending.take_route().as_deref(), Some("/join/1/aB")),
        }
    }

    #[tokio::test]
    async fn requests_during_a_build_wait_for_it_and_keep_their_link() {
        let pending = PendingNavigation::default();
        let (started, mut calls) = unbounded_channel();
        // Each call blocks until the test lets it finish, like a window that is being built.
        let (finish, may_finish) = mpsc::channel();
        let may_finish = Arc::new(Mutex::new(may_finish));
        let show = move || {
            started.send(std::thread::current().id()).unwrap();
            let _test_has_ended = may_finish.lock().unwrap().recv();
        };

        let requests = async {
            pending.request_window("");
            assert_ne!(calls.recv().await.unwrap(), std::thread::current().id());

            pending.request_window("/join/1/aB");
            tokio::task::yield_now().await;
            let is_still_waiting = tokio::select! {
                biased;
                () = pending.show_requested.notified() => true,
                () = std::future::ready(()) => false,
            };
            assert!(is_still_waiting, "the request was served while a window was being built");

            pending.request_window("");
            finish.send(()).unwrap();
            calls.recv().await.unwrap();
        };
        tokio::select! {
            biased;
            () = pending.serve(show) => panic!("it stopped serving"),
            () = requests => {}
        }
        assert_eq!(pending.take_route().as_deref(), Some("/join/1/aB"));
    }

    /// The deadlock only happens on Windows, so this checks the source code instead.
    #[test]
    fn no_event_handler_can_build_a_window() {
        let (code, _tests) = include_str!("window.rs").split_once("#[cfg(test)]").unwrap();
        let callers = |call: &str| {
            let mut function = "";
            let mut found = Vec::new();
            for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
                if let Some((_, signature)) = line.split_once("fn ") {
                    function = signature.split('(').next().unwrap();
                } else if line.contains(call) {
                    found.push(function);
                }
            }
            found
        };
        assert_eq!(callers("WebviewWindowBuilder::"), ["build_window"]);
        assert_eq!(callers("build_window("), ["open_at_startup", "bring_to_front"]);
        assert_eq!(callers("bring_to_front("), ["serve_requests"]);
    }

    // Shows: window-content
    #[test]
    fn page_gets_events_and_loads_nothing_external() {
        let read = |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap();
        let config = read(include_str!("../tauri.conf.json"));
        let security = &config["app"]["security"];
        let policy = security["csp"].as_str().unwrap();
        assert!(
            policy.starts_with("default-src 'none'")
                && !policy.contains('*')
                && !policy.contains("unsafe")
        );
        assert!(
            config["build"].get("devUrl").is_none() && !tauri::is_dev(),
            "nothing is served from elsewhere"
        );
        assert_eq!(config["app"]["withGlobalTauri"], false);
        assert_eq!(security["freezePrototype"], true);
        assert_eq!(security["capabilities"], serde_json::json!(["main"]));
        let capability = read(include_str!("../capabilities/main.json"));
        assert_eq!(capability["windows"], serde_json::json!(["main"]));
        let granted = serde_json::json!(["core:event:allow-listen", "core:event:allow-unlisten"]);
        assert_eq!(capability["permissions"], granted);
    }
}
