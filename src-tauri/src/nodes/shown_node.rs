//! Tracks which node the window shows: one of the owner's real nodes, or that of a practice run.
//!
//! A practice run is a cluster on a simulated chain, and the *page* is the web UI in the window. A
//! loaded page belongs to one node. The window reloads when the node changes, so that nothing typed
//! for one node can reach another. The connections to the owner's nodes stay open during a practice
//! run, for the tray and the notifications.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_api::error::UiError;
use serde::Deserialize;
use tauri::{AppHandle, Emitter, Manager};

use crate::launch::Launcher;
use crate::node_connection::{self, Endpoint, NodeConnection};
use crate::nodes::{Node, Nodes, now_ms};
use crate::practice::{Practice, PracticeKind};
use crate::window;

/// The practice run that the window shows.
#[derive(Debug)]
pub(crate) struct ShownPractice {
    pub(crate) id: u64,
    pub(crate) practice: Practice,
    pub(crate) connection: NodeConnection,
}

/// Which node the window shows. Without a practice run, it's [`Nodes::shown`].
#[derive(Debug, Default)]
pub(crate) struct ShownNode {
    practice: Mutex<Option<Arc<ShownPractice>>>,
    /// The ID of the most recent practice run.
    last_id: AtomicU64,
    /// Held while a practice run starts, so that two can't start at once.
    starting: tokio::sync::Mutex<()>,
    /// A route for a real node that is on hold until the practice run ends.
    waiting_route: Mutex<Option<WaitingRoute>>,
}

#[derive(Debug)]
struct WaitingRoute {
    /// The ID of its node, or `None` for the one that was shown before the practice run.
    node: Option<u64>,
    route: String,
}

impl ShownNode {
    pub(crate) fn practice(&self) -> Option<Arc<ShownPractice>> {
        lock(&self.practice).clone()
    }
}

/// Starts a background connection to the node or practice run with this ID. The events are named
/// after the ID, so only that node's page gets them.
pub(crate) fn connect(app: &AppHandle, endpoint: Endpoint, id: u64) -> NodeConnection {
    let (connection, source) = NodeConnection::new(endpoint);
    let app = app.clone();
    tauri::async_runtime::spawn(node_connection::run_connection(source, move |event| {
        // A page that isn't loaded gets no events. It requests the whole state when it opens.
        if shown_id(&app) == Some(id) {
            let _ = app.emit(&format!("node/{id}"), event);
        }
    }));
    connection
}

/// The ID of the node that the window shows, or `None` while the app is still starting.
fn shown_id(app: &AppHandle) -> Option<u64> {
    match app.state::<ShownNode>().practice() {
        Some(practice) => Some(practice.id),
        None => Some(app.try_state::<Nodes>()?.shown().id),
    }
}

/// Loads a new page for one of the owner's nodes. Without a route, it opens where the node's setup
/// stands.
pub(crate) fn show(app: &AppHandle, node: &Node, route: Option<&str>) {
    let nodes = app.state::<Nodes>();
    nodes.set_shown(node.id);
    match &node.server {
        Some(server) => server.sign_in_if_signed_out(),
        None => {
            let app = app.clone();
            tauri::async_runtime::spawn(async move {
                app.state::<Nodes>().wake_local(&app.state::<Launcher>()).await;
            });
        }
    }

    let route = route.unwrap_or_else(|| nodes.observe(node).landing_route(now_ms()));
    let shows_practice = false;
    window::load_new_page(app, shows_practice, route);
}

/// Starts a practice run and shows it. Does nothing if one is already running.
pub(crate) async fn start_practice(app: &AppHandle, kind: PracticeKind) -> Result<(), UiError> {
    let shown = app.state::<ShownNode>();
    let _starting = shown.starting.lock().await;
    if shown.practice().is_some() {
        return Ok(());
    }

    let practice = Practice::start(app.state::<Launcher>().program(), kind).await?;
    let id = shown.last_id.fetch_add(1, Ordering::Relaxed) + 1;
    let connection = connect(app, Endpoint::Folder(practice.process.folder.clone()), id);
    *lock(&shown.practice) = Some(Arc::new(ShownPractice { id, practice, connection }));

    let route = if kind == PracticeKind::Rehearsal { "/plan" } else { "/" };
    let shows_practice = true;
    window::load_new_page(app, shows_practice, route);
    Ok(())
}

/// The screen to open after a practice run.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AfterPractice {
    Home,
    /// The route that was put on hold during the practice run. It's only used if the user leaves in
    /// response to it. Someone who chose to stay and leaves later wouldn't expect it.
    WaitingRoute,
    /// The first step of starting a real cluster.
    Start,
}

/// Ends the practice run, and shows the owner's node again.
pub(crate) fn leave_practice(app: &AppHandle, next: AfterPractice) {
    let shown = app.state::<ShownNode>();
    let Some(left) = lock(&shown.practice).take() else { return };
    std::thread::spawn(move || left.practice.process.end());

    let waiting = lock(&shown.waiting_route).take();
    let (node, route) = match (next, &waiting) {
        (AfterPractice::WaitingRoute, Some(waiting)) => (waiting.node, waiting.route.as_str()),
        (AfterPractice::Home | AfterPractice::WaitingRoute, _) => (None, "/"),
        (AfterPractice::Start, _) => (None, "/start"),
    };
    if let Some(other) = node.and_then(|id| hidden_node(app, id)) {
        return show(app, &other, Some(route));
    }
    let shows_practice = false;
    window::load_new_page(app, shows_practice, route);
}

/// Opens a route on the real node with this ID. Without an ID, as for an invitation, it's the node
/// that the owner has chosen to see. During a practice run, the route is put on hold, and the page
/// offers to leave the practice run.
pub(crate) fn open_own(app: &AppHandle, node: Option<u64>, route: &str) {
    // An open menu may still offer a server that has been removed.
    let is_gone = node.is_some_and(|id| app.state::<Nodes>().find(id).is_none());
    if route.is_empty() || is_gone {
        return window::navigate(app, "");
    }

    let shown = app.state::<ShownNode>();
    if shown.practice().is_some() {
        // Never put the `stop` dialog on hold. Right after a practice run, the user could think
        // that it stops the practice run, when it stops the real node.
        let waiting = WaitingRoute { node, route: route.to_owned() };
        *lock(&shown.waiting_route) = if route == "stop" { None } else { Some(waiting) };
        return window::navigate(app, "leave");
    }

    match node.and_then(|id| hidden_node(app, id)) {
        Some(other) => {
            show(app, &other, Some(route));
            window::navigate(app, "");
        }
        None => window::navigate(app, route),
    }
}

/// The node with this ID, unless the owner has already chosen to see it.
fn hidden_node(app: &AppHandle, id: u64) -> Option<Arc<Node>> {
    let nodes = app.state::<Nodes>();
    if nodes.shown().id == id { None } else { nodes.find(id) }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
