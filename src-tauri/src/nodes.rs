//! The list of the owner's nodes: the one on this computer, and one on each saved server.
//!
//! The app stays connected to all of them, for the tray and the notifications. The window shows one
//! at a time. Any server may be compromised, so whatever the app remembers of a node's replies
//! belongs to that [`Node`] alone.

pub(crate) mod local_node;
mod saved;
pub(crate) mod server;
pub(crate) mod shown_node;
pub(crate) mod standing;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

use hearth_api::error::{ErrorCode, UiError};
use hearth_remote::{Destination, Login};
use serde::Serialize;
use tauri::{AppHandle, Emitter, Manager};

use crate::launch::Launcher;
use crate::node_connection::{Endpoint, NodeConnection};
use crate::report::CollectedReport;
use crate::split_key::KeySplitter;
use crate::wallet::WalletHandle;
use saved::{Saved, SavedServer};
use server::Server;
use shown_node::connect;
use standing::{Absence, Observation, Standing};

/// The ID of the node on this computer.
const LOCAL_NODE: u64 = 0;
/// Servers get IDs above this one, and practice runs below it. No ID is ever used twice.
const SERVER_IDS: u64 = 1 << 32;

/// One of the owner's nodes.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) id: u64,
    /// `None` for the node on this computer.
    pub(crate) server: Option<Arc<Server>>,
    pub(crate) connection: NodeConnection,
    /// The transactions that this node has prepared.
    pub(crate) wallet: WalletHandle,
    pub(crate) report: CollectedReport,
    pub(crate) splitter: KeySplitter,
}

impl Node {
    fn connect(app: &AppHandle, server: Option<Arc<Server>>) -> Arc<Self> {
        let (id, endpoint) = match &server {
            Some(server) => (server.id, server.endpoint()),
            None => (LOCAL_NODE, Endpoint::Folder(app.state::<Launcher>().folder().to_owned())),
        };
        Arc::new(Self {
            id,
            server,
            connection: connect(app, endpoint, id),
            wallet: WalletHandle::default(),
            report: CollectedReport::default(),
            splitter: KeySplitter::default(),
        })
    }

    fn server_name(&self) -> Option<String> {
        self.server.as_ref().map(|server| server.name())
    }
}

#[derive(Debug)]
pub(crate) struct Nodes {
    /// The app's own data folder, where the list is saved.
    folder: PathBuf,
    local: Arc<Node>,
    list: Mutex<List>,
}

#[derive(Debug, Default)]
struct List {
    servers: Vec<Arc<Node>>,
    /// The ID of the node that the window shows, unless a practice run covers it.
    shown: u64,
    /// The ID of the node that was shown before that one.
    shown_before: u64,
    /// The server that the owner is signing in to for the first time. It isn't listed yet.
    new_server: Option<Arc<Server>>,
    /// How many servers have been given an ID.
    server_count: u64,
    /// Whether the app must not start the local node automatically. See [`local_node`].
    holds_local: bool,
    /// Why it's no outage if the local node is silent.
    local_absence: Option<Absence>,
}

/// A node as the page lists it. It has no text from the node, so that no server can write on the
/// page of another.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub(crate) struct ListedNode {
    id: u64,
    server: Option<String>,
    is_shown: bool,
    #[serde(flatten)]
    standing: Standing,
}

impl Nodes {
    /// Creates a list with only the local node. [`Self::resume`] adds the saved servers.
    pub(crate) fn new(app: &AppHandle) -> tauri::Result<Self> {
        let folder = app.path().app_local_data_dir()?;
        Ok(Self { folder, local: Node::connect(app, None), list: Mutex::default() })
    }

    /// Connects to the saved servers. `login` applies to the one that was shown last. The others
    /// never prompt the owner.
    pub(crate) fn resume(&self, app: &AppHandle, login: Login) {
        let (saved, shown) = Saved::read(&self.folder);
        self.list().holds_local = saved.holds_local;

        for SavedServer { destination } in saved.servers {
            let Ok(destination) = destination.parse::<Destination>() else { continue };
            let is_shown = shown.as_ref() == Some(&destination);
            let login = if is_shown { login } else { Login::Automatic };
            // Its node may have taken a seat while the app was closed.
            let is_new = false;
            let server = Server::open(app, self.next_server_id(), destination, login, is_new);
            let node = Node::connect(app, Some(server));

            let mut list = self.list();
            if is_shown {
                list.shown = node.id;
            }
            list.servers.push(node);
        }
    }

    /// The local node, followed by the servers in the order in which they were added.
    pub(crate) fn all(&self) -> Vec<Arc<Node>> {
        [&self.local].into_iter().chain(&self.list().servers).cloned().collect()
    }

    pub(crate) fn find(&self, id: u64) -> Option<Arc<Node>> {
        self.all().into_iter().find(|node| node.id == id)
    }

    pub(crate) fn find_server(&self, name: &str) -> Option<Arc<Node>> {
        self.all().into_iter().find(|node| node.server_name().as_deref() == Some(name))
    }

    pub(crate) fn shown(&self) -> Arc<Node> {
        let list = self.list();
        Arc::clone(list.servers.iter().find(|node| node.id == list.shown).unwrap_or(&self.local))
    }

    /// Records which node the window shows, and gives up any first sign-in that the previous page
    /// has begun.
    pub(crate) fn set_shown(&self, id: u64) {
        self.set_new_server(None);
        let mut list = self.list();
        list.shown_before = std::mem::replace(&mut list.shown, id);
        self.try_to_save(&list);
    }

    pub(crate) fn next_server_id(&self) -> u64 {
        let mut list = self.list();
        list.server_count += 1;
        SERVER_IDS + list.server_count
    }

    pub(crate) fn new_server(&self) -> Option<Arc<Server>> {
        self.list().new_server.clone()
    }

    /// Replaces the server that the owner is signing in to for the first time.
    pub(crate) fn set_new_server(&self, server: Option<Arc<Server>>) {
        let earlier = std::mem::replace(&mut self.list().new_server, server);
        if let Some(earlier) = earlier {
            earlier.sign_out();
        }
    }

    /// Moves the new server with this ID to the list. Returns `None` if the owner has given it up.
    pub(crate) fn add_new_server(
        &self,
        app: &AppHandle,
        id: u64,
    ) -> Result<Option<Arc<Node>>, UiError> {
        let mut list = self.list();
        let Some(server) = list.new_server.take_if(|server| server.id == id) else {
            return Ok(None);
        };

        let node = Node::connect(app, Some(server));
        list.servers.push(Arc::clone(&node));
        if let Err(error) = self.save(&list) {
            list.servers.pop();
            return Err(error);
        }
        Ok(Some(node))
    }

    /// Removes a server from the list, and returns the node to show instead.
    pub(crate) fn remove_server(&self, id: u64) -> Result<Arc<Node>, UiError> {
        let mut list = self.list();
        let before = list.servers.clone();
        list.servers.retain(|node| node.id != id);
        if let Err(error) = self.save(&list) {
            list.servers = before;
            return Err(error);
        }

        let next = list.servers.iter().find(|node| node.id == list.shown_before);
        Ok(Arc::clone(next.unwrap_or(&self.local)))
    }

    /// Records which new servers have a node by now. From then on, their silence is an outage.
    pub(crate) fn track_new_servers(&self) {
        for node in &self.list().servers {
            let NodeConnection { view, has_other_version, .. } = &node.connection;
            let has_responded = view.borrow().is_some() || *has_other_version.borrow();
            if has_responded && let Some(server) = &node.server {
                server.end_setup();
            }
        }
    }

    /// Whether the app has ever had a server. If so, the local node's key shares may have moved
    /// there.
    pub(crate) fn has_had_server(&self) -> bool {
        Saved::exists(&self.folder)
    }

    /// What the app knows about a node at this moment.
    pub(crate) fn observe(&self, node: &Node) -> Observation {
        let absence = match &node.server {
            Some(server) if server.is_new() => Some(Absence::NewServer),
            Some(_) => None,
            None => self.list().local_absence,
        };
        Observation {
            id: node.id,
            server: node.server_name(),
            view: node.connection.view.borrow().clone(),
            has_other_version: *node.connection.has_other_version.borrow(),
            link: node.server.as_ref().map(|server| server.state()),
            absence,
        }
    }

    pub(crate) fn observe_all(&self) -> Vec<Observation> {
        self.all().iter().map(|node| self.observe(node)).collect()
    }

    pub(crate) fn listed(&self, now_ms: u64) -> Vec<ListedNode> {
        let shown = self.shown().id;
        let to_listed = |node: Observation| ListedNode {
            id: node.id,
            is_shown: node.id == shown,
            standing: node.standing(now_ms),
            server: node.server,
        };
        self.observe_all().into_iter().map(to_listed).collect()
    }

    fn save(&self, list: &List) -> Result<(), UiError> {
        let servers = || list.servers.iter().filter_map(|node| node.server.as_ref());
        let to_saved = |server: &Arc<Server>| SavedServer { destination: server.name() };
        let shown = servers().find(|server| server.id == list.shown).map(|server| server.name());
        let saved = Saved {
            servers: servers().map(to_saved).collect(),
            holds_local: list.holds_local,
            shown: Some(shown.unwrap_or_default()),
        };

        saved.write(&self.folder).map_err(|error| UiError::because(ErrorCode::Unwritable, error))
    }

    /// Saves a change that the app can do without at its next start.
    fn try_to_save(&self, list: &List) {
        if let Err(error) = self.save(list) {
            tracing::debug!(details = error.details, "cannot save the list of nodes");
        }
    }

    fn list(&self) -> MutexGuard<'_, List> {
        self.list.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends the list to the page.
pub(crate) fn emit_list(app: &AppHandle, list: &[ListedNode]) {
    // It's fine if nothing is listening, because a page asks for the list when it loads.
    let _ = app.emit("nodes", list);
}

pub(crate) fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}
