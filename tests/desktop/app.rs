//! The app on a separate desktop, controlled through WebDriver as a person does with mouse and
//! keyboard.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use fantoccini::{Client, ClientBuilder, Locator};
use hearth_tests::{free_ports, hearth};
use serde_json::{Value, json};

use crate::session::{Desktop, eventually, eventually_or};

/// Reason to skip a test of the app.
pub(crate) const NO_APP: &str =
    "HEARTH_APP is not set to a built app, as cargo xtask test --long does";

/// Process group that ends with its test.
pub(crate) struct Group(Child);

impl Group {
    pub(crate) fn start(mut command: Command, log: &Path) -> Self {
        let file = std::fs::File::create(log).expect("the log can be written");
        command
            .stdin(Stdio::null())
            .stdout(file.try_clone().expect("a handle"))
            .stderr(file)
            .process_group(0);
        Self(command.spawn().expect("the program starts"))
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _ended =
            Command::new("kill").args(["-KILL", "--", &format!("-{}", self.0.id())]).status();
        let _reaped = self.0.wait();
    }
}

/// App with its data folder and desktop.
pub(crate) struct Setup {
    pub(crate) app: PathBuf,
    pub(crate) home: tempfile::TempDir,
    /// Data folder of the node.
    pub(crate) node: String,
    /// `None`: the desktop of this process.
    desktop: Option<Desktop>,
}

impl Setup {
    /// Creates an empty data folder, as after an installation, and a desktop.
    pub(crate) async fn empty(app: PathBuf) -> Self {
        let mut setup = Self::on_this_desktop(app);
        setup.desktop = Some(Desktop::open(setup.home.path()).await);
        setup
    }

    /// Creates an empty data folder for an app on the desktop of this process.
    pub(crate) fn on_this_desktop(app: PathBuf) -> Self {
        let home = tempfile::tempdir().expect("a temporary folder");
        let node = home.path().join("data");
        std::fs::create_dir(&node).expect("the folder is ours");
        // Tests send no request to other computers.
        std::fs::write(node.join("settings.toml"), "time-servers = []\n")
            .expect("the folder is ours");
        let setup = Self { app, home, node: node.display().to_string(), desktop: None };
        setup.set_animations(false);
        setup
    }

    /// Without a graphics card, each frame of an animation takes the processor from the nodes.
    pub(crate) fn set_animations(&self, wanted: bool) {
        let folder = self.home.path().join(".config/gtk-3.0");
        std::fs::create_dir_all(&folder).expect("the folder is ours");
        let settings = format!("[Settings]\ngtk-enable-animations={wanted}\n");
        std::fs::write(folder.join("settings.ini"), settings).expect("the folder is ours");
    }

    pub(crate) fn desktop(&self) -> &Desktop {
        self.desktop.as_ref().expect("the app has its own desktop")
    }

    /// Sets the app's environment: home folder with its own programs, screen and bus.
    pub(crate) fn configure(&self, command: &mut Command) {
        command.env("HEARTH_DATA_DIR", &self.node).env("HEARTH_PROGRAM", hearth());
        command.env("HOME", self.home.path()).env("XDG_RUNTIME_DIR", self.home.path());
        let programs = std::env::var("PATH").unwrap_or_default();
        command.env("PATH", format!("{}:{programs}", self.home.path().join("bin").display()));
        if let Some(desktop) = &self.desktop {
            desktop.lend_to(command);
        }
        command.env_remove("WAYLAND_DISPLAY").env("GDK_BACKEND", "x11").env("NO_AT_BRIDGE", "1");
    }

    /// Saves a picture of the screen, if `HEARTH_SHELL_PICTURES` names a folder.
    pub(crate) async fn save_picture(&self, client: &Client, name: &str) {
        let Some(folder) = std::env::var_os("HEARTH_SHELL_PICTURES") else { return };
        let drawn = "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))";
        client.execute_async(drawn, Vec::new()).await.expect("the page is drawn");
        let picture = self.desktop().picture().expect("the screen runs");
        std::fs::write(Path::new(&folder).join(format!("{name}.ppm")), picture)
            .expect("the folder is there");
    }

    /// Starts the app through WebDriver, with these arguments.
    pub(crate) async fn window(&self, arguments: &[&str]) -> (Group, Client) {
        let port = free_ports(1)[0];
        let mut driver = Command::new("WebKitWebDriver");
        driver
            .arg(format!("--port={port}"))
            .env("TAURI_AUTOMATION", "true")
            .env("TAURI_WEBVIEW_AUTOMATION", "true");
        self.configure(&mut driver);
        let driver = Group::start(driver, &self.home.path().join("driver.log"));
        let address = format!("http://127.0.0.1:{port}");
        let options = json!({"webkitgtk:browserOptions": {"binary": self.app, "args": arguments}});
        let Value::Object(options) = options else { unreachable!("it was written so") };
        let client = eventually("a session", async || {
            ClientBuilder::new(hyper_util::client::legacy::connect::HttpConnector::new())
                .capabilities(options.clone())
                .connect(&address)
                .await
                .ok()
        })
        .await;
        (driver, client)
    }
}

impl Drop for Setup {
    /// Ends the node that the app started, because it continues without the app.
    fn drop(&mut self) {
        let _ended = Command::new("pkill")
            .args(["-KILL", "-f", "--", &format!("--data-dir {}( |$)", self.node)])
            .status();
    }
}

/// Path of the enabled button with this text or label.
pub(crate) fn button(name: &str) -> String {
    format!(
        "//button[(contains(normalize-space(.), '{name}') or @aria-label='{name}') and not(@aria-disabled='true')]"
    )
}

/// Text of the first match of a path. It takes one request, while WebDriver's own search takes two.
pub(crate) async fn text_at(client: &Client, path: &str) -> Option<String> {
    let script = "return document.evaluate(arguments[0], document).iterateNext()?.textContent";
    serde_json::from_value(client.execute(script, vec![json!(path)]).await.ok()?).ok()
}

/// Waits until the tooltip of the flame in the top bar has a text.
pub(crate) async fn shows(client: &Client, text: &str) {
    let state = async || text_at(client, "//header//*[contains(@class, 'state')]/@title").await;
    eventually(text, async || state().await.filter(|state| state.contains(text))).await;
}

/// Waits for the screen with this heading. On Home, only screen readers get it.
pub(crate) async fn is_at(client: &Client, heading: &str) {
    eventually(heading, async || text_at(client, "//h1").await.filter(|shown| shown == heading))
        .await;
}

/// App of one operator, controlled by the test.
pub(crate) struct AppSession {
    pub(crate) setup: Setup,
    pub(crate) client: Client,
    _driver: Group,
}

impl AppSession {
    /// Starts the app for the first time. `arguments`: a link, if a click on it starts the app.
    pub(crate) async fn new(setup: Setup, arguments: &[&str]) -> Self {
        let (driver, client) = setup.window(arguments).await;
        shows(&client, "No cluster yet.").await;
        Self { setup, client, _driver: driver }
    }

    /// Repeats a check until it returns something. A failure shows the text of the window.
    pub(crate) async fn expect<T>(&self, what: &str, condition: impl AsyncFn() -> Option<T>) -> T {
        eventually_or(what, condition, async || self.shown().await.unwrap_or_default()).await
    }

    async fn shown(&self) -> Option<String> {
        self.client.find(Locator::Css("body")).await.ok()?.text().await.ok()
    }

    /// Presses the button with this text or label.
    pub(crate) async fn press(&self, name: &str) {
        let button = button(name);
        self.expect(name, async || {
            let found = self.client.find(Locator::XPath(&button)).await.ok()?;
            // The page may replace the button between the two requests.
            found.click().await.ok()
        })
        .await;
    }

    /// Ticks the statement of a form.
    pub(crate) async fn confirm(&self) {
        self.expect("a ticked statement", async || {
            let ticked = self.client.find(Locator::Css("main input[type=checkbox]:checked")).await;
            if ticked.is_err() {
                let found =
                    self.client.find(Locator::Css("main input[type=checkbox]")).await.ok()?;
                found.click().await.ok()?;
            }
            ticked.ok().map(drop)
        })
        .await;
    }

    /// Types a text into the field with this label.
    pub(crate) async fn fill(&self, label: &str, text: &str) {
        let field = format!("//div[label[normalize-space(.)='{label}']]//input");
        self.expect(label, async || {
            let found = self.client.find(Locator::XPath(&field)).await.ok()?;
            found.clear().await.ok()?;
            found.send_keys(text).await.ok()
        })
        .await;
    }

    /// Waits until there are this many elements, and returns their texts.
    pub(crate) async fn texts(&self, css: &str, count: usize) -> Vec<String> {
        self.expect(css, async || {
            let mut texts = Vec::new();
            for found in self.client.find_all(Locator::Css(css)).await.ok()? {
                // Includes text that does not fit on the screen.
                texts.push(found.prop("textContent").await.ok()??);
            }
            (texts.len() == count).then_some(texts)
        })
        .await
    }

    /// Waits for a text on the page.
    pub(crate) async fn wait_for_text(&self, text: &str) {
        self.wait_for(&format!("//main//*[contains(normalize-space(text()), \"{text}\")]")).await;
    }

    /// Waits for the element with this path.
    pub(crate) async fn wait_for(&self, path: &str) {
        self.expect(path, async || text_at(&self.client, path).await).await;
    }

    /// Presses a button with the Enter key. A click in the same place of the next screen would be a
    /// double click.
    async fn enter(&self, name: &str) -> Option<()> {
        let button = format!("//main{}", button(name));
        let found = self.client.find(Locator::XPath(&button)).await.ok()?;
        found.send_keys(&char::from(fantoccini::key::Key::Enter).to_string()).await.ok()
    }

    /// Answers the questions from the first page to the one for this operator's name.
    pub(crate) async fn start(&self) {
        for answer in ["Start", "On this computer", "A new validator"] {
            self.expect(answer, async || self.enter(answer).await).await;
        }
    }

    /// Continues from this operator's name to the lobby of a cluster for four operators.
    pub(crate) async fn plan(&self) {
        let address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
        for answer in ["Next", "Use these seats"] {
            self.expect(answer, async || self.enter(answer).await).await;
        }
        self.fill("Cluster name", "Sunday hearth").await;
        self.expect("Next", async || self.enter("Next").await).await;
        self.fill("Withdrawal address", address).await;
        self.press("Next").await;
        self.press("Save the plan").await;
        self.skip_to_lobby().await;
    }

    /// Leaves the clients, the start at boot and the phone for later.
    pub(crate) async fn skip_to_lobby(&self) {
        self.expect("the lobby", async || {
            self.enter("Later").await;
            let heading = text_at(&self.client, "//h1").await?;
            ["Invite your friends", "Sunday hearth", "Call your friends"]
                .contains(&heading.as_str())
                .then_some(())
        })
        .await;
    }

    /// Link in the invitation to a seat.
    pub(crate) async fn invitation(&self, seat: usize) -> String {
        self.press(&format!("Invite an operator to seat {seat}")).await;
        let message = self.texts("dialog .message", 1).await.concat();
        self.press("Close").await;
        message.lines().last().expect("the message ends with the link").to_owned()
    }

    /// Words that all operators compare.
    pub(crate) async fn words(&self) -> Vec<String> {
        self.texts("ol[aria-label='Words to compare'] li", 6).await
    }

    /// Answers that the words match, and waits until the page has taken the answer. The button is
    /// in the same place as "Take this seat", so a click could be dropped as a double click.
    pub(crate) async fn confirm_words(&self) {
        let question = "//main//button[contains(normalize-space(.), 'They match')]";
        self.wait_for(question).await;
        self.expect("confirmed words", async || {
            self.enter("They match").await;
            text_at(&self.client, question).await.is_none().then_some(())
        })
        .await;
    }

    /// Gets ready, and starts the key ceremony if this is the organizer. On a busy computer an
    /// operator can miss the start. Then all try again.
    pub(crate) async fn create_keys(&self) {
        let named = ["I'm ready", "Try again together", "Start the key ceremony"];
        let named =
            named.map(|name| format!("contains(normalize-space(.), \"{name}\")")).join(" or ");
        let button = format!("//main//button[({named}) and not(@aria-disabled='true')]");
        let ready = "//main//*[contains(normalize-space(text()), 'The keys are ready')]";
        self.expect("a cluster", async || {
            let is_ready = self.client.find(Locator::XPath(ready)).await.is_ok();
            if !is_ready && let Ok(found) = self.client.find(Locator::XPath(&button)).await {
                let _replaced = found.click().await;
                // A faster click on the same place would belong to a double click, which counts
                // once.
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            is_ready.then_some(())
        })
        .await;
    }
}
