//! Asks a Linux desktop whether it shows tray icons. The tray library adds an icon without an error
//! even where nothing shows it, and an app without a window would then be out of reach.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use zbus::{Connection, Proxy};

const WATCHER: &str = "org.kde.StatusNotifierWatcher";
/// The main thread waits for the answer.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Fails unless the desktop has a panel for tray icons. Blocks.
pub(super) fn check() -> Result<()> {
    let answer = tauri::async_runtime::block_on(async {
        tokio::time::timeout(TIMEOUT, is_registered()).await
    });
    ensure!(answer.context("the desktop doesn't answer")??, "no panel is registered");
    Ok(())
}

async fn is_registered() -> zbus::Result<bool> {
    let bus = Connection::session().await?;
    let watcher = Proxy::new(&bus, WATCHER, "/StatusNotifierWatcher", WATCHER).await?;
    watcher.get_property("IsStatusNotifierHostRegistered").await
}
