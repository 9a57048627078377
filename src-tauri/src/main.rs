//! Hearth's desktop app: a Tauri shell with one window, a tray icon and desktop notifications.
//!
//! The app performs no validator duties. Those belong to the *node* (`hearth run`), a separate
//! process that keeps running after the app quits. It watches all of the owner's [`nodes`]: the one
//! on this computer, and one on each server that it reaches over SSH. The window shows one of
//! them at a time, or a simulated one in a [`practice`] run.
//!
//! The *page* is the web UI in the window (`ui/`), and the *owner* is the person who runs the node.
//! The page gets the node's state as events from [`node_connection`], which speaks `hearth-api`
//! over the node's local socket. It sends every request through the single Tauri command in
//! [`rpc`].
//!
//! ```text
//! rpc, node_connection     the page's requests, and the events that it gets back
//! nodes                    the owner's nodes and servers, and which one the window shows
//! practice                 a practice run
//! launch, supervise        starting the local node, and restarting it after a crash
//! always_on, login         starting the node at boot, and the app at sign-in
//! window, closing          the window, and quitting on a desktop that has no tray
//! tray, notify             the tray icon and desktop notifications
//! instance, deep_link      one app per user, and `hearth://` links
//! local_network            the Local Network permission on macOS
//! wallet                   handing reviewed transactions to the owner's wallet
//! opener, web_page, manual opening files, system settings, web pages and the manual
//! named_files              the files that the page may show in the file manager
//! report                   logs and diagnostics reports
//! file_dialog, clipboard, graphics, program     small platform helpers
//! ```
#![cfg_attr(not(debug_assertions), windows_subsystem = "windows")]

mod always_on;
mod clipboard;
mod closing;
mod deep_link;
mod file_dialog;
#[cfg(target_os = "linux")]
mod graphics;
mod instance;
mod launch;
mod local_network;
mod login;
mod manual;
mod named_files;
mod node_connection;
mod nodes;
mod notify;
mod opener;
mod practice;
mod program;
mod registration;
mod report;
mod rpc;
mod seat_command;
mod split_key;
mod supervise;
mod tray;
mod wallet;
mod web_page;
mod window;

use std::env::consts::OS;
use std::path::Path;
use std::process::ExitCode;

use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::ErrorCode;
use hearth_api::message::Role;
use hearth_api::view::Mode;
use hearth_remote::{Login, Service};
use tauri::{App, AppHandle, Manager, RunEvent};
use tauri_plugin_window_state::StateFlags;

use launch::{Launcher, StartCause};
use named_files::NamedFiles;
use nodes::Nodes;
use nodes::shown_node::{self, ShownNode, open_own};
use practice::PracticeKind;
use tray::TrayState;
use window::{PendingNavigation, Placement};

#[cfg(test)]
hearth_testkit::temporary_home!();

/// Argument that starts the app with the demo.
const DEMO_FLAG: &str = "--demo";

fn main() -> ExitCode {
    hearth_text::embed!("../../ui/messages");
    #[cfg(target_os = "linux")]
    #[allow(unsafe_code, reason = "it changes the environment")]
    // SAFETY: nothing has started a thread.
    unsafe {
        graphics::choose_drawing();
    }
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();
    if !has_screen() {
        tracing::error!(
            remedy = "run the node without the app: hearth run",
            "cannot open a window without a screen"
        );
        return ExitCode::FAILURE;
    }

    let mut builder = tauri::Builder::default();
    let uses_instance_plugin = instance::socket(OS, Path::new("")).is_none();
    if uses_instance_plugin {
        let single_instance = tauri_plugin_single_instance::init(|app, arguments, _| {
            on_second_start(app, &arguments)
        });
        builder = builder.plugin(single_instance);
    }

    let built = builder
        .plugin(tauri_plugin_dialog::init())
        // Don't restore the window's visibility, or it would appear before its page has loaded.
        .plugin(
            tauri_plugin_window_state::Builder::new()
                .with_state_flags(!StateFlags::VISIBLE)
                .build(),
        )
        // This state has to exist before setup, because on macOS the link that launches the app
        // arrives that early.
        .manage(PendingNavigation::default())
        .manage(ShownNode::default())
        .invoke_handler(tauri::generate_handler![rpc::rpc])
        .setup(|app| {
            // Tauri would panic if the setup returned an error, such as a missing web view.
            if let Err(error) = start(app) {
                report_no_window(&format_args!("{error:#}"));
                std::process::exit(1);
            }
            tauri::async_runtime::spawn(window::serve_requests(app.handle().clone()));
            Ok(())
        })
        .build(tauri::generate_context!());

    match built {
        Ok(app) => {
            app.run(|app, event| on_event(app, &event));
            ExitCode::SUCCESS
        }
        Err(error) => {
            report_no_window(&error);
            ExitCode::FAILURE
        }
    }
}

fn report_no_window(error: &dyn std::fmt::Display) {
    tracing::error!(%error, "cannot open the window");
}

/// Sets up the app's state and tray, connects to the nodes, and opens the first window.
fn start(app: &mut App) -> anyhow::Result<()> {
    app.manage(Launcher::for_this_computer(app.path().local_data_dir()?));
    app.manage(Nodes::new(app.handle())?);
    app.manage(TrayState::default());
    app.manage(NamedFiles::default());

    // If the app is already running, pass it our arguments and exit.
    #[cfg(unix)]
    if let Some(socket) = instance::socket(OS, &app.path().app_local_data_dir()?) {
        let arguments: Vec<String> = std::env::args().collect();
        let handle = app.handle().clone();
        match instance::claim(&socket, &arguments) {
            Ok(Some(first)) => {
                instance::listen(first, move |arguments| on_second_start(&handle, &arguments))
            }
            Ok(None) => std::process::exit(0),
            Err(error) => tracing::warn!(%error, "cannot detect another running app"),
        }
    }

    // This has to come before `ssh` and the node, which both use the local network.
    local_network::request_access();

    tray::show(app.handle());
    let arguments: Vec<String> = std::env::args().collect();
    let only_demo = has_flag(&arguments, DEMO_FLAG);

    // Reconnect to the saved servers. SSH may only prompt the owner if
    // they opened the app themselves to see their node.
    let shows_prompts = !only_demo && !has_flag(&arguments, login::HIDDEN_FLAG);
    let login = if shows_prompts { Login::ByOwner } else { Login::Automatic };
    app.state::<Nodes>().resume(app.handle(), login);

    let expects_node = !only_demo;
    tauri::async_runtime::spawn(tray::run_update_loop(app.handle().clone(), expects_node));
    if only_demo {
        tauri::async_runtime::spawn(start_with_demo(app.handle().clone()));
        return Ok(());
    }

    let node_start = tauri::async_runtime::spawn(start_node(app.handle().clone()));
    open_first_window(app, &arguments).inspect_err(|_| {
        // The app is about to exit, so wait for the node's launch to finish. On Windows, a process
        // that is still being created would stay suspended.
        let _failed = tauri::async_runtime::block_on(node_start);
    })
}

fn has_flag(arguments: &[String], flag: &str) -> bool {
    arguments.iter().any(|argument| argument == flag)
}

/// Opens the window at startup, unless the app was started hidden and has a tray icon.
fn open_first_window(app: &App, arguments: &[String]) -> anyhow::Result<()> {
    let hidden = has_flag(arguments, login::HIDDEN_FLAG);
    match deep_link::first_route(arguments.iter().map(String::as_str)) {
        Some(route) => window::navigate(app.handle(), &route),
        None if hidden && app.state::<TrayState>().has_tray() => {}
        // Without a tray, the owner could not reach a hidden window.
        None if hidden => window::open_at_startup(app, Placement::Minimized)?,
        None => window::open_at_startup(app, Placement::InFront)?,
    }
    Ok(())
}

/// Makes sure that the local node is running when the app starts, and that it's restarted if it
/// exits unexpectedly. A node that its owner stopped stays stopped, and so does one that the app
/// [holds](nodes::local_node).
async fn start_node(app: AppHandle) {
    let launcher = app.state::<Launcher>();
    let nodes = app.state::<Nodes>();
    if nodes.holds_local() {
        if nodes.shown().server.is_none() {
            nodes.wake_local(&launcher).await;
        }
        return;
    }

    match Client::connect(launcher.folder(), Role::Window).await {
        // The node is already running. Supervise it, unless a service does that.
        Ok(mut node) => {
            let needs_supervision = match node.status(StatusRequest {}).await {
                Ok(view) => view.node.mode == Mode::WhileSignedIn,
                // A node of another version doesn't say what started it. It may be an update on
                // trial, which can only be rolled back after a crash if something starts it again.
                Err(error) if error.code.is_version_mismatch() => {
                    launcher.service().await != Some(Service::On)
                }
                Err(_) => false,
            };
            if needs_supervision {
                launcher.adopt();
            }
        }
        Err(error) if error.code == ErrorCode::NotRunning => {
            if let Err(error) = launcher.start(StartCause::Automatic) {
                tracing::error!(details = error.details, "cannot start the node");
            }
        }
        Err(error) => tracing::warn!(details = error.details, "node runs but does not answer"),
    }
}

/// Starts the demo, and opens the window when it is ready.
async fn start_with_demo(app: AppHandle) {
    if let Err(error) = shown_node::start_practice(&app, PracticeKind::Demo).await {
        tracing::error!(details = error.details, "cannot start the demo");
    }
    window::navigate(&app, "/");
}

/// Handles the arguments of another launch of the app, while this one is running.
fn on_second_start(app: &AppHandle, arguments: &[String]) {
    if has_flag(arguments, DEMO_FLAG) {
        tauri::async_runtime::spawn(start_with_demo(app.clone()));
        return;
    }

    let route = deep_link::first_route(arguments.iter().map(String::as_str));
    if route.is_some() || !has_flag(arguments, login::HIDDEN_FLAG) {
        open_own(app, None, route.as_deref().unwrap_or_default());
    }
}

fn on_event(app: &AppHandle, event: &RunEvent) {
    match event {
        // The last window was closed. An explicit quit would carry an exit code.
        RunEvent::ExitRequested { code: None, api, .. } => {
            api.prevent_exit();
            if !app.state::<TrayState>().has_tray() {
                tauri::async_runtime::spawn(closing::end_without_a_tray(app.clone()));
            }
        }
        RunEvent::Exit => {
            if let Some(shown) = app.state::<ShownNode>().practice() {
                shown.practice.process.end();
            }
        }
        #[cfg(target_os = "macos")]
        RunEvent::Opened { urls } => {
            if let Some(route) = deep_link::first_route(urls.iter().map(|url| url.as_str())) {
                open_own(app, None, &route);
            }
        }
        #[cfg(target_os = "macos")]
        RunEvent::Reopen { .. } => window::navigate(app, ""),
        _ => {}
    }
}

/// Whether there is a screen. Without one, GTK would panic.
fn has_screen() -> bool {
    let is_set = |variable| std::env::var_os(variable).is_some_and(|value| !value.is_empty());
    cfg!(not(target_os = "linux")) || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY")
}
