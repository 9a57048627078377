//! The tray icon and its menu, and the loop that keeps them and the desktop notifications up to
//! date.
//!
//! On desktops without a tray, closing the window quits the app. The node keeps running either way.
//!
//! Both are computed from each node's status snapshot (its *view*). `model` decides what the tray
//! shows for one node, `nodes` combines several, and `draw` paints the icon.

mod draw;
mod model;
mod nodes;
mod notifiers;
#[cfg(target_os = "linux")]
mod panel;
mod practice;
mod server;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use tauri::image::Image;
use tauri::menu::{IsMenuItem, Menu, MenuItem, PredefinedMenuItem, Submenu};
use tauri::tray::{MouseButton, MouseButtonState, TrayIcon, TrayIconBuilder, TrayIconEvent};
use tauri::{AppHandle, Manager, Wry};
use tokio::time::{Instant, sleep, timeout};

use crate::launch::Launcher;
use crate::nodes::local_node::Circumstances;
use crate::nodes::shown_node::{ShownNode, open_own};
use crate::nodes::{Nodes, emit_list, now_ms};
use crate::notify::{Desktop, NotificationUpdate, Notifier};
use crate::{clipboard, window};
use model::{MenuAction, MenuLine, TrayModel, status_for_chat};
use nodes::combined;
use notifiers::Notifiers;
use practice::{label_practice_notification, with_practice};

const TRAY_ID: &str = "hearth";
/// How often to look at the nodes. Desktop panels drop updates that come much faster.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);
/// How long to wait for the reason why the local node is silent. Without one, it's an outage.
const REASON_TIMEOUT: Duration = Duration::from_secs(10);
/// How often to retry adding the tray icon. The desktop may still have been starting.
const TRAY_RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// How long the menu's pause item silences notifications: one hour.
const NOTIFICATION_PAUSE_MS: u64 = 3_600_000;

/// The state behind the tray and the notifications, which lives on while the window is closed.
#[derive(Debug, Default)]
pub(crate) struct TrayState {
    /// Until when new alerts are held back, for all nodes.
    paused_until_ms: AtomicU64,
    /// Whether the desktop shows the tray.
    is_icon_shown: AtomicBool,
}

impl TrayState {
    /// Whether the app can be reached without its window.
    pub(crate) fn has_tray(&self) -> bool {
        self.is_icon_shown.load(Ordering::Relaxed)
    }

    fn is_paused(&self) -> bool {
        now_ms() < self.paused_until_ms.load(Ordering::Relaxed)
    }

    fn toggle_pause(&self) {
        let until =
            if self.is_paused() { 0 } else { now_ms().saturating_add(NOTIFICATION_PAUSE_MS) };
        self.paused_until_ms.store(until, Ordering::Relaxed);
    }
}

/// Copies a node's status to the clipboard, as a message for the other operators.
fn copy_status(app: &AppHandle, id: u64) {
    let nodes = app.state::<Nodes>();
    let Some(node) = nodes.find(id).map(|node| nodes.observe(&node)) else { return };
    if !clipboard::copy(&status_for_chat(node.linked_view(), node.node_ms(now_ms()))) {
        tracing::warn!("cannot copy to the clipboard");
    }
}

/// Adds the tray icon. Call this on the main thread. Without a tray, this only logs a message.
pub(crate) fn show(app: &AppHandle) {
    let state = app.state::<TrayState>();
    if state.has_tray() {
        return;
    }
    let model = combined(&app.state::<Nodes>().observe_all(), now_ms(), state.is_paused());
    match build(app, &model) {
        Ok(()) => state.is_icon_shown.store(true, Ordering::Relaxed),
        Err(error) => {
            const REMEDY: &str = "on GNOME, install the extension AppIndicator";
            let remedy = if cfg!(target_os = "linux") { Some(REMEDY) } else { None };
            tracing::info!(%error, remedy, "this desktop shows no tray icon");
        }
    }
}

fn build(app: &AppHandle, model: &TrayModel) -> anyhow::Result<()> {
    #[cfg(target_os = "linux")]
    panel::check()?;

    let tray = TrayIconBuilder::with_id(TRAY_ID)
        .icon(icon_image(model))
        .tooltip(&model.tooltip)
        .menu(&menu(app, model)?)
        .show_menu_on_left_click(false)
        .on_menu_event(|app, event| on_menu_click(app, event.id().as_ref()))
        .on_tray_icon_event(|tray, event| {
            if let TrayIconEvent::Click {
                button: MouseButton::Left,
                button_state: MouseButtonState::Up,
                ..
            } = event
            {
                window::navigate(tray.app_handle(), "");
            }
        })
        .build(app)?;
    drop(tray);
    Ok(())
}

fn icon_image(model: &TrayModel) -> Image<'static> {
    Image::new_owned(draw::draw(model.icon, model.spinner_frame), draw::SIZE, draw::SIZE)
}

fn menu(app: &AppHandle, model: &TrayModel) -> tauri::Result<Menu<Wry>> {
    let menu = Menu::new(app)?;
    for line in &model.menu {
        menu.append(&*menu_item(app, model.node, line)?)?;
    }
    Ok(menu)
}

/// Builds a line of the menu that acts on the node with the ID `node`.
fn menu_item(
    app: &AppHandle,
    node: u64,
    line: &MenuLine,
) -> tauri::Result<Box<dyn IsMenuItem<Wry>>> {
    // An ampersand would otherwise mark the next letter as a shortcut.
    let escape = |text: &str| text.replace('&', "&&");
    let is_enabled = true;
    Ok(match line {
        MenuLine::Item(text, action) => Box::new(MenuItem::with_id(
            app,
            action.id(node),
            escape(text),
            is_enabled,
            None::<&str>,
        )?),
        MenuLine::Node { id, title, lines } => {
            let submenu = Submenu::new(app, escape(title), is_enabled)?;
            for line in lines {
                submenu.append(&*menu_item(app, *id, line)?)?;
            }
            Box::new(submenu)
        }
        MenuLine::Separator => Box::new(PredefinedMenuItem::separator(app)?),
    })
}

fn on_menu_click(app: &AppHandle, id: &str) {
    let Some((node, action)) = MenuAction::from_id(id) else { return };
    match action {
        MenuAction::Open(to) => open_own(app, Some(node), &to),
        // An empty route brings up the window without navigating.
        MenuAction::Practice => window::navigate(app, ""),
        MenuAction::Copy => copy_status(app, node),
        MenuAction::Pause => app.state::<TrayState>().toggle_pause(),
        MenuAction::Restart => open_own(app, Some(node), "stop"),
        MenuAction::Quit => app.exit(0),
    }
}

/// Keeps the tray, the notifications and the page's list of nodes up to date until the app exits.
///
/// `expects_node` is false if the app was launched only for the demo. While that demo runs, it's
/// not a problem if the local node has never responded.
pub(crate) async fn run_update_loop(app: AppHandle, expects_node: bool) {
    let state = app.state::<TrayState>();
    let nodes = app.state::<Nodes>();
    let launcher = app.state::<Launcher>();
    let desktop = spawn_notification_thread();
    let mut drawn: Option<TrayModel> = None;
    let mut listed = Vec::new();
    let mut notifiers = Notifiers::default();
    let mut practice_notifier = Notifier::default();
    let mut circumstances = Circumstances::default();
    let mut last_attempt = Instant::now();

    loop {
        nodes.track_new_servers();
        let explained = nodes.explain_local_silence(&launcher, &mut circumstances, now_ms());
        let _unexplained = timeout(REASON_TIMEOUT, explained).await;

        let list = nodes.listed(now_ms());
        if list != listed {
            emit_list(&app, &list);
            listed = list;
        }

        // The owner's nodes.
        let practice =
            app.state::<ShownNode>().practice().map(|shown| shown.connection.view.borrow().clone());
        let mut observed = nodes.observe_all();
        let mut model = combined(&observed, now_ms(), state.is_paused());
        if !expects_node && practice.is_some() {
            observed.retain(|node| node.server.is_some() || node.view.is_some());
        }
        let paused_until_ms = state.paused_until_ms.load(Ordering::Relaxed);
        let mut notifications = notifiers.update(&observed, now_ms(), paused_until_ms);

        // The practice run, if there is one.
        if let Some(practice) = practice {
            model = with_practice(model, practice.as_deref(), now_ms());
            if !state.is_paused() {
                let practice_notifications =
                    practice_notifier.update(now_ms(), practice.as_deref());
                notifications
                    .extend(practice_notifications.into_iter().map(label_practice_notification));
            }
        } else {
            practice_notifier = Notifier::default();
        }

        for notification in notifications {
            let _without_desktop = desktop.send(notification);
        }

        // Redraw the tray if it has changed, or try again to add it if it's missing.
        if state.has_tray() && drawn.as_ref() != Some(&model) {
            let before = drawn.replace(model.clone());
            on_main_thread(&app, move |app| {
                if let Some(tray) = app.tray_by_id(TRAY_ID)
                    && let Err(error) = redraw(app, &tray, before.as_ref(), &model)
                {
                    tracing::debug!(%error, "cannot update the tray");
                }
            });
        } else if !state.has_tray() && last_attempt.elapsed() >= TRAY_RETRY_INTERVAL {
            last_attempt = Instant::now();
            on_main_thread(&app, show);
        }
        sleep(UPDATE_INTERVAL).await;
    }
}

fn on_main_thread(app: &AppHandle, work: impl FnOnce(&AppHandle) + Send + 'static) {
    let handle = app.clone();
    if let Err(error) = app.run_on_main_thread(move || work(&handle)) {
        tracing::debug!(%error, "the app is ending");
    }
}

/// Updates only what has changed, because a menu that is replaced while it is open flickers.
fn redraw(
    app: &AppHandle,
    tray: &TrayIcon,
    before: Option<&TrayModel>,
    model: &TrayModel,
) -> tauri::Result<()> {
    if before.is_none_or(|before| {
        (before.icon, before.spinner_frame) != (model.icon, model.spinner_frame)
    }) {
        tray.set_icon(Some(icon_image(model)))?;
    }
    if before.is_none_or(|before| before.tooltip != model.tooltip) {
        tray.set_tooltip(Some(&model.tooltip))?;
    }
    if before.is_none_or(|before| (before.node, &before.menu) != (model.node, &model.menu)) {
        tray.set_menu(Some(menu(app, model)?))?;
    }
    Ok(())
}

/// Starts a separate thread for notifications, because a desktop can be slow.
fn spawn_notification_thread() -> mpsc::Sender<NotificationUpdate> {
    let (sender, notifications) = mpsc::channel();
    std::thread::spawn(move || {
        let mut desktop = Desktop::new();
        for notification in notifications {
            desktop.apply(notification);
        }
    });
    sender
}
