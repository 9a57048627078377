//! Separate desktop for a test: a screen (Xvfb), a message bus, a panel for the tray icon and a
//! notification server.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use hearth_testkit::LATE;
use x11rb::connection::Connection as _;
use x11rb::errors::ReplyError;
use x11rb::protocol::ErrorKind;
use x11rb::protocol::xproto::{
    AtomEnum, ClientMessageEvent, ConnectionExt, EventMask, ImageFormat, MapState,
};
use x11rb::rust_connection::RustConnection;
use zbus::{Connection, OwnedObjectPath, OwnedVariant, Variant, connection, interface, proxy};

use crate::mouse::Mouse;

/// Longest wait. A web engine starts slowly on a busy machine. Only failing tests wait this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);
/// Pauses between two checks. They grow, because a long wait is for nodes that need the processor.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
const PANEL: &str = "org.kde.StatusNotifierWatcher";

/// Repeats a check until it returns something.
pub(crate) async fn eventually<T>(what: &str, condition: impl AsyncFn() -> Option<T>) -> T {
    eventually_or(what, condition, async || String::new()).await
}

/// Repeats a check until it returns something. If it never does, the message of the failure ends
/// with `explain`.
pub(crate) async fn eventually_or<T>(
    what: &str,
    condition: impl AsyncFn() -> Option<T>,
    explain: impl AsyncFn() -> String,
) -> T {
    let deadline = Instant::now() + TIMEOUT;
    let mut pause = FIRST_PAUSE;
    loop {
        if let Some(found) = condition().await {
            return found;
        }
        let late = if Instant::now() < deadline { None } else { Some(explain().await) };
        assert!(late.is_none(), "{LATE} timeout, expected: {what}\n{}", late.unwrap_or_default());
        tokio::time::sleep(pause).await;
        pause = LONGEST_PAUSE.min(pause * 3 / 2);
    }
}

/// Tray icons and notifications of the desktop.
#[derive(Clone, Default)]
struct DesktopState {
    /// Bus names of the tray icons.
    items: Arc<Mutex<Vec<String>>>,
    /// Titles of the notifications.
    notes: Arc<Mutex<Vec<String>>>,
}

/// Panel: org.kde.StatusNotifierWatcher.
struct Panel(DesktopState);

#[interface(name = "org.kde.StatusNotifierWatcher")]
impl Panel {
    fn register_status_notifier_item(
        &self,
        service: &str,
        #[zbus(header)] header: zbus::message::Header<'_>,
    ) {
        let sender = header.sender().map(ToString::to_string).unwrap_or_default();
        let name = if service.starts_with('/') { sender } else { service.to_owned() };
        self.0.items.lock().expect("no test panics here").push(name);
    }

    fn register_status_notifier_host(&self, _service: &str) {}

    #[zbus(property)]
    fn is_status_notifier_host_registered(&self) -> bool {
        true
    }

    #[zbus(property)]
    fn protocol_version(&self) -> i32 {
        0
    }

    #[zbus(property)]
    fn registered_status_notifier_items(&self) -> Vec<String> {
        self.0.items.lock().expect("no test panics here").clone()
    }
}

/// Notification server: org.freedesktop.Notifications.
struct Notifications(DesktopState);

#[interface(name = "org.freedesktop.Notifications")]
impl Notifications {
    #[expect(clippy::too_many_arguments, reason = "the interface has them")]
    fn notify(
        &self,
        _app: &str,
        _replaces: u32,
        _icon: &str,
        summary: &str,
        _body: &str,
        _actions: Vec<String>,
        _hints: std::collections::HashMap<String, OwnedVariant>,
        _timeout: i32,
    ) -> u32 {
        let mut notes = self.0.notes.lock().expect("no test panics here");
        notes.push(summary.to_owned());
        u32::try_from(notes.len()).expect("few notifications")
    }

    fn close_notification(&self, _id: u32) {}

    fn get_capabilities(&self) -> Vec<String> {
        vec!["body".into()]
    }

    fn get_server_information(&self) -> (String, String, String, String) {
        ("hearth test".into(), "hearth".into(), "0".into(), "1.2".into())
    }
}

/// Width, height and pixels of each icon.
type Pictures = Vec<(i32, i32, Vec<u8>)>;

#[proxy(interface = "org.kde.StatusNotifierItem", default_path = "/StatusNotifierItem")]
trait Item {
    #[zbus(property(emits_changed_signal = "false"))]
    fn tool_tip(&self) -> zbus::Result<(String, Pictures, String, String)>;
    #[zbus(property(emits_changed_signal = "false"))]
    fn icon_pixmap(&self) -> zbus::Result<Pictures>;
    #[zbus(property(emits_changed_signal = "false"))]
    fn menu(&self) -> zbus::Result<OwnedObjectPath>;
}

type Layout = (i32, std::collections::HashMap<String, OwnedVariant>, Vec<OwnedVariant>);

#[proxy(interface = "com.canonical.dbusmenu")]
trait Menu {
    fn get_layout(
        &self,
        parent: i32,
        depth: i32,
        properties: &[&str],
    ) -> zbus::Result<(u32, Layout)>;
    fn event(&self, id: i32, event: &str, data: &Variant<'_>, timestamp: u32) -> zbus::Result<()>;
}

/// Running desktop.
pub(crate) struct Desktop {
    /// Name of its screen.
    display: String,
    /// Address of its bus.
    bus: String,
    state: DesktopState,
    connection: Connection,
    screen: Child,
    daemon: Child,
}

impl Desktop {
    /// Starts a desktop. Its files are in `home`.
    pub(crate) async fn open(home: &Path) -> Self {
        // Xvfb chooses a free display number and prints it.
        let mut screen = Command::new("Xvfb")
            .args(["-displayfd", "1", "-screen", "0", "1280x800x24", "-nolisten", "tcp"])
            // Otherwise it restarts when its last client ends, and drops an app that connects in
            // that moment.
            .arg("-noreset")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("Xvfb is installed");
        let number = first_line(screen.stdout.take());
        let mut daemon = Command::new("dbus-daemon")
            .args(["--session", "--nofork", "--print-address=1"])
            .arg(format!("--address=unix:path={}", home.join("bus").display()))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("dbus-daemon is installed");
        let bus = first_line(daemon.stdout.take());
        let state = DesktopState::default();
        let connection = connection::Builder::address(bus.as_str())
            .name(PANEL)
            .name("org.freedesktop.Notifications")
            .serve_at("/StatusNotifierWatcher", Panel(state.clone()))
            .serve_at("/org/freedesktop/Notifications", Notifications(state.clone()))
            .build()
            .await
            .expect("no other program uses the bus");
        Self { display: format!(":{number}"), bus, state, connection, screen, daemon }
    }

    /// Lets a program use this desktop.
    pub(crate) fn lend_to(&self, command: &mut Command) {
        command.env("DISPLAY", &self.display).env("DBUS_SESSION_BUS_ADDRESS", &self.bus);
    }

    /// Makes this a desktop without a tray, such as plain GNOME.
    pub(crate) async fn remove_panel(&self) {
        assert!(self.connection.release_name(PANEL).await.expect("the bus runs"));
    }

    pub(crate) fn mouse(&self) -> Mouse {
        Mouse::connect(&self.display)
    }

    async fn item(&self) -> Option<ItemProxy<'_>> {
        let name = self.state.items.lock().expect("no test panics here").last().cloned()?;
        ItemProxy::builder(&self.connection).destination(name).build().await.ok()
    }

    /// Whether an app is running. A second one would pass its arguments to it and end.
    pub(crate) async fn has_app(&self) -> bool {
        let bus = zbus::fdo::DBusProxy::new(&self.connection).await.expect("the bus runs");
        let name = "org.hearth.app.SingleInstance".try_into().expect("a name");
        bus.name_has_owner(name).await.expect("the bus responds")
    }

    /// First line of the tray icon's tooltip. A second one has the earnings as soon as they are
    /// known.
    pub(crate) async fn tooltip(&self) -> Option<String> {
        let (_, _, title, text) = self.item().await?.tool_tip().await.ok()?;
        let tooltip = if text.is_empty() { title } else { text };
        tooltip.lines().next().map(str::to_owned)
    }

    /// Image of the tray icon: width, height, and alpha, red, green and blue of each pixel.
    pub(crate) async fn icon(&self) -> Option<(i32, i32, Vec<u8>)> {
        self.item().await?.icon_pixmap().await.ok()?.into_iter().next()
    }

    /// Menu items of the tray icon with their ids.
    async fn lines(&self) -> Option<(MenuProxy<'_>, Vec<(i32, String)>)> {
        let item = self.item().await?;
        let path = item.menu().await.ok()?;
        let name = item.inner().destination().to_owned();
        let menu =
            MenuProxy::builder(&self.connection).destination(name).path(path).build().await.ok()?;
        let (_, (_, _, children)) = menu.get_layout(0, -1, &[]).await.ok()?;
        let line = |child: OwnedVariant| {
            let (id, properties, _) = Layout::try_from(child).ok()?;
            let label =
                properties.get("label").and_then(|label| String::try_from(label.clone()).ok());
            // An underscore marks an access key. Two stand for one underscore.
            Some((id, label.unwrap_or_default().replace("__", "_")))
        };
        Some((menu, children.into_iter().filter_map(line).collect()))
    }

    /// Texts of the menu, without separators.
    pub(crate) async fn menu(&self) -> Vec<String> {
        let lines = self.lines().await.map(|(_, lines)| lines).unwrap_or_default();
        lines.into_iter().map(|(_, text)| text).filter(|text| !text.is_empty()).collect()
    }

    /// Selects a menu item. The app may end before it responds.
    pub(crate) async fn choose(&self, text: &str) {
        let (menu, lines) = self.lines().await.expect("there is a menu");
        let id = lines.iter().find(|(_, line)| line == text).map(|(id, _)| *id);
        assert!(id.is_some(), "no line {text:?} in {lines:?}");
        let response = menu.event(id.unwrap_or_default(), "clicked", &Variant::from(0), 0).await;
        let has_ended = |error: &zbus::Error| matches!(error, zbus::Error::FDO(reply) if matches!(**reply, zbus::fdo::Error::NoReply(_)));
        assert!(response.as_ref().err().is_none_or(has_ended), "{response:?}");
    }

    /// Whether a window with this title is on the screen.
    pub(crate) fn has_window(&self, title: &str) -> bool {
        self.find_window(title).expect("the screen runs").is_some()
    }

    /// Closes a window, as a click on its close button does.
    pub(crate) fn close_window(&self, title: &str) {
        let (screen, window) =
            self.find_window(title).expect("the screen runs").expect("the window is open");
        let atom = |name: &str| {
            let request = screen.intern_atom(false, name.as_bytes()).expect("the screen runs");
            request.reply().expect("an atom has a number").atom
        };
        let data = [atom("WM_DELETE_WINDOW"), 0, 0, 0, 0];
        let message = ClientMessageEvent::new(32, window, atom("WM_PROTOCOLS"), data);
        let sent = screen.send_event(false, window, EventMask::NO_EVENT, message);
        sent.expect("the screen runs").check().expect("the window is open");
    }

    /// Picture of the screen, as a PPM file. A request for WebDriver's own picture sometimes gets
    /// no response.
    pub(crate) fn picture(&self) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
        let (connection, number) = x11rb::connect(Some(&self.display))?;
        let screen = connection.setup().roots.get(number).ok_or("no screen")?;
        let (width, height) = (screen.width_in_pixels, screen.height_in_pixels);
        let image = connection
            .get_image(ImageFormat::Z_PIXMAP, screen.root, 0, 0, width, height, u32::MAX)?
            .reply()?;

        let mut file = format!("P6 {width} {height} 255\n").into_bytes();
        // A pixel has blue, green, red and an unused byte.
        file.extend(image.data.chunks(4).flat_map(|pixel| pixel.iter().take(3).rev()));
        Ok(file)
    }

    fn find_window(
        &self,
        title: &str,
    ) -> Result<Option<(RustConnection, u32)>, Box<dyn std::error::Error>> {
        let (screen, number) = x11rb::connect(Some(&self.display))?;
        let mut unseen = vec![screen.setup().roots.get(number).ok_or("no screen")?.root];
        while let Some(window) = unseen.pop() {
            match inspect(&screen, window, title) {
                Ok((true, _)) => return Ok(Some((screen, window))),
                Ok((false, children)) => unseen.extend(children),
                // The window was closed after its parent had listed it.
                Err(ReplyError::X11Error(error)) if error.error_kind == ErrorKind::Window => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(None)
    }

    /// Titles of the notifications so far.
    pub(crate) fn notes(&self) -> Vec<String> {
        self.state.notes.lock().expect("no test panics here").clone()
    }
}

impl Drop for Desktop {
    fn drop(&mut self) {
        for process in [&mut self.screen, &mut self.daemon] {
            let _ended = process.kill();
            let _reaped = process.wait();
        }
    }
}

/// Whether a window is visible with this title, and its children.
fn inspect(
    screen: &RustConnection,
    window: u32,
    title: &str,
) -> Result<(bool, Vec<u32>), ReplyError> {
    let name =
        screen.get_property(false, window, AtomEnum::WM_NAME, AtomEnum::ANY, 0, 64)?.reply()?.value;
    let is_visible = screen.get_window_attributes(window)?.reply()?.map_state == MapState::VIEWABLE;
    Ok((is_visible && name == title.as_bytes(), screen.query_tree(window)?.reply()?.children))
}

fn first_line(from: Option<std::process::ChildStdout>) -> String {
    let mut line = String::new();
    let read = from.map(|from| BufReader::new(from).read_line(&mut line));
    assert!(matches!(read, Some(Ok(1..))), "it printed no address");
    line.trim().to_owned()
}
