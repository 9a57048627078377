//! The life of an installation. Each step begins where the one before has ended.
//!
//! The node has a cluster, but no peers and no beacon node. So it opens its key shares, and signs
//! nothing.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use xtask::compile;
use xtask::steps::{output_of, sibling};

use super::debian::Debian;

pub(super) const PACKAGE: &str = "hearth.deb";
pub(super) const OLD_PACKAGE: &str = "hearth-old.deb";

type Step = fn(&Debian) -> Result<()>;

pub(super) const STEPS: [(&str, Step); 10] = [
    ("A server installs the package without a desktop", install),
    (
        "Without the service, a check fails, and a client saves its data at a shutdown",
        without_service,
    ),
    ("The service outlives a sign-out and a reboot", always_on),
    ("A laptop stops and starts the service through ssh, and returns after a reboot", laptop),
    ("A stop outlives a reboot, and only the owner lifts it", stop),
    ("An export outlives a late home folder and the retries of systemd", late_home),
    ("A failing service shows its error", failing_service),
    ("The service has its key while the keychain is closed", keychain),
    ("An upgrade keeps the node, its key shares and a stop", upgrade),
    ("The removal stops the node and keeps its data", remove),
];

/// Command of the app, from `src-tauri/src/launch.rs`.
const APP_START: &str = "hearth run --wait-for-cluster --kept-running-by session --data-dir $DATA";
const STOP: &str = "hearth stop --yes --data-dir $DATA";
/// Helper behind the switch *Always on*. pkexec would ask for a password.
const SWITCH: &str = "sudo PKEXEC_UID=$UID /usr/lib/hearth/always-on";
/// Line in the log of a node that has opened its key shares.
const HAS_KEY_SHARES: &str = "waiting for beacon node";
const KEY_FILE: &str = "/home/staker/.local/state/hearth/sealing-key";

fn install(debian: &Debian) -> Result<()> {
    reset(debian)?;
    debian.install_file(PACKAGE)?;
    let installed = debian.root("dpkg-query --show")?;
    ensure!(!installed.contains("libgtk") && !installed.contains("libwebkit"), "{installed}");
    debian.root("test -s /etc/ssl/certs/ca-certificates.crt")?;
    import_cluster(debian)
}

fn without_service(debian: &Debian) -> Result<()> {
    let refusal = debian.user("! systemctl start --no-ask-password hearth@staker")?;
    ensure!(
        refusal.contains("authentication required"),
        "a service that is off needs root: {refusal}"
    );
    start_in_session(debian, "hearth run")?;
    expect_reboot_check(debian, "never", "red")?;

    // Like Geth, it needs time after SIGTERM, and has no handler for SIGHUP.
    let client =
        "trap \"sleep 2; touch saved; exit\" INT TERM; touch started; while :; do sleep 1; done";
    let home = "/home/staker/clients/client";
    let launch =
        json!({ "id": "1", "program": "/bin/sh", "arguments": ["-c", client], "home": home });
    let orders = json!({ "revision": 1, "folder": "/home/staker/clients", "launches": { "execution": launch } });
    debian.user(&format!("mkdir -p clients/logs; echo '{orders}' >clients/clients.json"))?;
    debian.user("setsid --fork hearth clients run --data-dir clients >clients.log 2>&1")?;
    debian.wait_until(&format!("test -e {home}/started"))?;
    debian.reboot()?;
    debian.root(&format!("test -e {home}/saved")).context("the shutdown killed the client")?;
    expect_no_node(debian)
}

fn always_on(debian: &Debian) -> Result<()> {
    start_in_session(debian, APP_START)?;
    debian.user(&format!("{SWITCH} install; test $(hearth service-state) = on"))?;
    let node = service_node(debian)?;
    expect_reboot_check(debian, "at_boot", "good")?;

    debian.user("setsid --fork sleep 1000 >/dev/null 2>&1")?;
    debian.root("loginctl kill-user staker")?;
    debian.wait_until("! loginctl show-user staker")?;
    ensure!(service_node(debian)? == node, "the sign-out ended the node");

    debian.reboot()?;
    service_node(debian).map(drop)
}

fn laptop(debian: &Debian) -> Result<()> {
    debian.install(&["openssh-server"])?;
    debian.root("systemctl start ssh")?;
    output_of(&mut compile::hearth())?;
    let mut test = compile::development("test", ["hearth-tests"]);
    test.args(["--test", "remote", "--", "--ignored", "booted::"]);
    output_of(
        test.env("HEARTH_PROGRAM", sibling("hearth")?).env("HEARTH_BOOTED_SYSTEM", &debian.folder),
    )?;
    service_node(debian).map(drop)
}

fn stop(debian: &Debian) -> Result<()> {
    debian.user(STOP)?;
    debian.reboot()?;
    debian.user(&format!("HEARTH_AUTOMATIC_START=true timeout 120 {APP_START}"))?;
    expect_stopped(debian, "owner")?;

    for start in [APP_START, "hearth run", "sudo systemctl start hearth@staker"] {
        start_service(debian, start)?;
        debian.user(STOP)?;
        expect_stopped(debian, "owner")?;
    }
    Ok(())
}

fn late_home(debian: &Debian) -> Result<()> {
    debian.user("hearth charon export exported --yes --data-dir $DATA")?;
    debian.root("mv /home/staker /home/late")?;
    debian.reboot()?;
    debian.wait_until("test $(systemctl show -P NRestarts hearth@staker) -gt 0")?;
    debian.root("mv -T /home/late /home/staker")?;
    debian.wait_until("journalctl -b -u hearth@staker | grep 'owner stopped the node'")?;
    expect_stopped(debian, "export")?;

    start_service(debian, "sudo systemctl start hearth@staker")?;
    debian.wait_until(
        "journalctl -b -u hearth@staker | grep 'another program may have the same key shares'",
    )
}

fn failing_service(debian: &Debian) -> Result<()> {
    debian.user(&format!("{STOP}; echo 'mistyped = ' >>$DATA/settings.toml"))?;
    let error = debian.user("! timeout 120 hearth run")?;
    ensure!(error.contains("settings.toml"), "{error}");
    let status = debian.user("! hearth status")?;
    ensure!(status.contains("its service has stopped or is failing"), "{status}");

    debian.user("sed -i /mistyped/d $DATA/settings.toml")?;
    service_node(debian).map(drop)
}

fn keychain(debian: &Debian) -> Result<()> {
    debian.install(&["gnome-keyring", "dbus-user-session"])?;
    debian.user(&format!("{SWITCH} remove"))?;
    // Without the service, two starts on different days move the key into the keychain.
    for _day in 0..2 {
        sign_in_on_next_day(debian)?;
        start_in_session(debian, APP_START)?;
    }
    debian.root(&format!("test ! -e {KEY_FILE}"))?;
    debian.root("systemctl enable hearth@staker")?;
    expect_reboot_check(debian, "without_key", "red")?;

    // With it, the same starts bring the key back, and leave it in its file.
    for _day in 0..2 {
        debian.user(STOP)?;
        start_service(debian, APP_START)?;
        debian.root(&format!("test -e {KEY_FILE}"))?;
        sign_in_on_next_day(debian)?;
        service_node(debian)?;
    }
    debian.user(STOP)?;
    start_service(debian, APP_START)?;
    debian.reboot()?;
    service_node(debian)?;
    debian.root("! pgrep gnome-keyring").map(drop)
}

fn upgrade(debian: &Debian) -> Result<()> {
    reset(debian)?;
    debian.install_file(OLD_PACKAGE)?;
    import_cluster(debian)?;
    debian.user(&format!("{SWITCH} install"))?;
    let node = service_node(debian)?;

    debian.install_file(PACKAGE)?;
    ensure!(service_node(debian)? == node, "the upgrade ended the node");
    debian
        .root(&format!("! cmp -s /proc/{node}/exe /usr/bin/hearth"))
        .context("both programs are the same")?;

    // The old program still runs, so it writes the stop.
    debian.user(STOP)?;
    debian.reboot()?;
    expect_stopped(debian, "owner")?;
    start_service(debian, APP_START)?;
    expect_reboot_check(debian, "at_boot", "good")
}

fn remove(debian: &Debian) -> Result<()> {
    debian.root("apt-get remove -y hearth; test ! -e /usr/bin/hearth; ! pgrep -a hearth")?;
    let left =
        debian.root("find /etc/systemd /etc/polkit-1 /usr/share/polkit-1 -name '*hearth*'")?;
    ensure!(left.is_empty(), "files stay after the removal: {left}");
    debian.user(&format!("test -s {KEY_FILE}; test -s $DATA/validator_keys/passwords.sealed"))?;
    debian
        .user("grep '\"running\":false' $DATA/lifetime.json")
        .context("the node was killed")
        .map(drop)
}

/// Removes the packages and files of earlier steps and runs.
fn reset(debian: &Debian) -> Result<()> {
    debian.root(
        "dpkg --purge hearth gnome-keyring
         apt-get autopurge -y -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false
         rm -rf /home/staker /home/late
         install -d -o staker -g staker /home/staker",
    )?;
    Ok(())
}

fn import_cluster(debian: &Debian) -> Result<()> {
    debian.user(
        r#"address=0x1111111111111111111111111111111111111111
           hearth create cluster --cluster-dir cluster --name family --network hoodi --insecure-keys \
             --withdrawal-addresses $address --fee-recipient-addresses $address
           mkdir -p ~/.local/share
           hearth charon import cluster/node0 --data-dir $DATA
           printf 'beacon-nodes = ["http://127.0.0.1:1"]\ntime-servers = []\n' >$DATA/settings.toml"#,
    )?;
    Ok(())
}

/// Restarts the computer, dates the entry of the keychain back, and unlocks the keychain.
fn sign_in_on_next_day(debian: &Debian) -> Result<()> {
    debian.reboot()?;
    debian.user(
        r#"find ~/.local/state/hearth -name keychain.json -exec sed -i 's/"since_ms":[0-9]*/"since_ms":0/' {} +
           systemctl --user mask --now gnome-keyring-daemon.socket gnome-keyring-daemon.service
           printf password | setsid gnome-keyring-daemon --unlock --components=secrets >/dev/null 2>&1"#,
    )?;
    debian.wait_until(
        "sudo -u staker XDG_RUNTIME_DIR=/run/user/$(id -u staker) busctl --user --auto-start=no call \
         org.freedesktop.secrets /org/freedesktop/secrets/aliases/default org.freedesktop.DBus.Properties \
         Get ss org.freedesktop.Secret.Collection Locked | grep false",
    )
}

fn start_in_session(debian: &Debian, command: &str) -> Result<()> {
    debian.user(&format!("setsid --fork {command} >node.log 2>&1"))?;
    debian.wait_until(&format!("grep '{HAS_KEY_SHARES}' /home/staker/node.log"))
}

/// Runs a command that must start the service and end.
fn start_service(debian: &Debian, command: &str) -> Result<()> {
    debian.user(&format!("timeout 120 {command}"))?;
    service_node(debian).map(drop).with_context(|| format!("after {command}"))
}

/// Waits until the node of the service has opened its key shares. Returns its process id.
fn service_node(debian: &Debian) -> Result<String> {
    debian.wait_until(&format!(
        "systemctl is-active hearth@staker
         journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID hearth@staker) | grep '{HAS_KEY_SHARES}'"
    ))?;
    Ok(debian.root("systemctl show -P MainPID hearth@staker")?.trim().to_owned())
}

fn expect_stopped(debian: &Debian, reason: &str) -> Result<()> {
    debian.wait_until("test $(systemctl is-active hearth@staker) = inactive")?;
    debian.user(&format!("test $(hearth stop-reason --data-dir $DATA) = {reason}"))?;
    expect_no_node(debian)
}

fn expect_no_node(debian: &Debian) -> Result<()> {
    let status = debian.user("! hearth status")?;
    ensure!(status.contains("is stopped.") && status.contains("Its log: "), "{status}");
    Ok(())
}

fn expect_reboot_check(debian: &Debian, starts: &str, grade: &str) -> Result<()> {
    // The node repeats a measurement of the last seconds.
    let checks = "sudo -u staker hearth doctor --json --data-dir /home/staker/.local/share/hearth";
    debian.wait_until(&format!("{checks} | grep '\"starts\": \"{starts}\"'"))?;

    // The check of the beacon node fails in any case.
    let reply: Value = serde_json::from_str(&debian.root(&format!("{checks} || true"))?)?;
    let mut rows = reply.get("checks").and_then(Value::as_array).into_iter().flatten();
    let row =
        rows.find(|row| row.pointer("/measured/check").is_some_and(|check| check == "reboot"));
    ensure!(
        row.and_then(|row| row.get("grade")?.as_str()) == Some(grade),
        "expected {grade}: {reply:#}"
    );
    Ok(())
}
