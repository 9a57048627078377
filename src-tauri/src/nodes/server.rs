//! A server that runs one of the owner's nodes, and the page's requests about its SSH connection.

mod commands;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use hearth_api::error::UiError;
use hearth_api::secret::Secret;
use hearth_remote::{Destination, LaptopFiles, Link, LinkState, Login, Phase, ProblemKind, Ssh};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tauri::{AppHandle, Emitter, Manager};

use crate::launch::Launcher;
use crate::named_files::NamedFiles;
use crate::node_connection::Endpoint;
use crate::nodes::Nodes;
use crate::nodes::shown_node::show;
use crate::wallet::parse;

/// A server, and the app's SSH connection to it.
#[derive(Debug)]
pub(crate) struct Server {
    /// The ID of its node.
    pub(crate) id: u64,
    destination: Destination,
    link: Arc<Link>,
    /// The paths on this computer that the owner has chosen for this server in a dialog. No others
    /// are read or written.
    chosen_files: LaptopFiles,
    /// The paths that the server's node has mentioned in its replies. They're paths on the server,
    /// and mean nothing on this computer.
    mentioned_paths: NamedFiles,
    /// True from when the owner adds this server until its node first responds, its service is on,
    /// or the app restarts.
    is_new: AtomicBool,
}

/// Which connection a [`ServerRequest`] is about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target<'a> {
    /// The server of the page's own node. `None` for the local node.
    Own(Option<&'a Arc<Server>>),
    /// The server that the owner is adding.
    New,
}

/// A request from the screens that manage a connection.
#[derive(Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
enum ServerRequest {
    /// Sends the current state to the UI.
    Show,
    /// Signs in to a new server, and switches to its node.
    Connect {
        destination: String,
    },
    SignIn,
    /// Answers an SSH prompt, such as for a password.
    Answer {
        prompt: u32,
        answer: Secret,
    },
    /// Signs out of the server, which stays in the list.
    SignOut,
    /// Removes the server from the list, and switches to another node.
    Leave,
}

/// The state of a connection, as the page gets it.
#[derive(Clone, Serialize)]
struct LinkEvent {
    /// The server's name, which the page shows with every prompt.
    destination: String,
    #[serde(flatten)]
    state: LinkState,
}

impl Server {
    /// Starts connecting in the background, and sends each change of the connection's state to the
    /// UI.
    pub(crate) fn open(
        app: &AppHandle,
        id: u64,
        destination: Destination,
        login: Login,
        is_new: bool,
    ) -> Arc<Self> {
        let ssh =
            Ssh { program: "ssh".into(), askpass: app.state::<Launcher>().program().to_owned() };
        let (link, connection_task) = Link::to(destination.clone(), ssh, login);
        tauri::async_runtime::spawn(connection_task);

        let mut state = link.state();
        let server = Arc::new(Self {
            id,
            destination,
            link: Arc::new(link),
            chosen_files: LaptopFiles::default(),
            mentioned_paths: NamedFiles::default(),
            is_new: AtomicBool::new(is_new),
        });

        let (app, watched) = (app.clone(), Arc::downgrade(&server));
        tauri::async_runtime::spawn(async move {
            while state.changed().await.is_ok() {
                let Some(server) = watched.upgrade() else { return };
                server.emit_state(&app);
            }
        });
        server
    }

    pub(crate) fn name(&self) -> String {
        self.destination.to_string()
    }

    pub(crate) fn state(&self) -> LinkState {
        self.link.state().borrow().clone()
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        Endpoint::Server(Arc::clone(&self.link))
    }

    pub(crate) fn is_new(&self) -> bool {
        self.is_new.load(Ordering::Relaxed)
    }

    /// Records that the server's node is expected to run from now on.
    pub(crate) fn end_setup(&self) {
        self.is_new.store(false, Ordering::Relaxed);
    }

    pub(crate) fn sign_out(&self) {
        self.link.sign_out();
    }

    /// Signs in with prompts, if that's all that the connection lacks.
    pub(crate) fn sign_in_if_signed_out(&self) {
        if let Phase::Failed { problem } = self.state().phase
            && problem.kind == ProblemKind::SignedOut
        {
            self.link.sign_in();
        }
    }

    /// Sends the state of the connection to the page, if it's this server's page or is adding this
    /// server. So the page of one server never shows a prompt or a banner of another listed one.
    fn emit_state(&self, app: &AppHandle) {
        // The lock keeps an older state from being sent after a newer one.
        static IN_ORDER: Mutex<()> = Mutex::new(());
        let _turn = IN_ORDER.lock();

        let nodes = app.state::<Nodes>();
        let event = if nodes.new_server().is_some_and(|server| server.id == self.id) {
            "new-server".to_owned()
        } else if nodes.shown().id == self.id {
            format!("server/{}", self.id)
        } else {
            return;
        };
        // It's fine if nothing is listening, because the UI asks for the state when it loads.
        let _ = app.emit(&event, LinkEvent { destination: self.name(), state: self.state() });
    }
}

/// Handles a [`ServerRequest`]. The UI gets the resulting state as an event, not as a reply.
pub(crate) async fn handle_request(
    app: &AppHandle,
    target: Target<'_>,
    request: Value,
) -> Result<(), UiError> {
    let nodes = app.state::<Nodes>();
    let server = match target {
        Target::Own(server) => server.cloned(),
        Target::New => nodes.new_server(),
    };

    match (parse(request)?, server) {
        (ServerRequest::Connect { destination }, _) => connect(app, destination.parse()?).await?,
        (_, None) => {}
        (ServerRequest::Show, Some(server)) => server.emit_state(app),
        (ServerRequest::SignIn, Some(server)) => server.link.sign_in(),
        (ServerRequest::Answer { prompt, answer }, Some(server)) => {
            server.link.answer(prompt, answer)
        }
        (ServerRequest::SignOut, Some(server)) => server.sign_out(),
        (ServerRequest::Leave, Some(server)) => {
            let next = nodes.remove_server(server.id)?;
            server.sign_out();
            show(app, &next, None);
        }
    }
    Ok(())
}

/// Signs in to a new server. If that succeeds, this adds it to the list and shows its node.
///
/// A failed sign-in isn't returned as an error, because the UI gets the reason with the
/// connection's state.
async fn connect(app: &AppHandle, destination: Destination) -> Result<(), UiError> {
    let nodes = app.state::<Nodes>();
    if let Some(listed) = nodes.find_server(&destination.to_string()) {
        show(app, &listed, None);
        return Ok(());
    }

    let is_new = true;
    let server = Server::open(app, nodes.next_server_id(), destination, Login::ByOwner, is_new);
    nodes.set_new_server(Some(Arc::clone(&server)));
    server.emit_state(app);

    let mut state = server.link.state();
    let settled =
        state.wait_for(|state| matches!(state.phase, Phase::Connected | Phase::Failed { .. }));
    let is_connected = settled.await.is_ok_and(|state| state.phase == Phase::Connected);
    if !is_connected {
        server.sign_out();
        return Ok(());
    }

    let settled = nodes.settle_local(&app.state::<Launcher>()).await;
    match settled.and_then(|()| nodes.add_new_server(app, server.id)) {
        Ok(Some(node)) => show(app, &node, Some("/")),
        Ok(None) => {}
        Err(error) => {
            server.sign_out();
            return Err(error);
        }
    }
    Ok(())
}
