//! Guides the owner through taking validator keys out of their old validator client, before the
//! keys are split for a cluster or for SSV operators. `hearth_cluster::removal` has the rules.

#[cfg(test)]
mod tests;

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use hearth_api::old_client::{FoundClient, OldClientAccess, OldClientView, RemovalStep};
use hearth_api::secret::Secret;
use hearth_home::resolve_path;
use hearth_types::ExecutionAddress;
use hearth_types::typed::{PayeeAddress, bare};

use crate::given::path;
use crate::output::{plain, stderr_line};
use crate::prompt::answer;
use crate::secret::secret;
use crate::{failure, new_passphrase};

// What the owner can type instead of pressing Enter.
const STATEMENT: &str = "my old client no longer exists";
const CONNECT: &str = "connect";
const NO_API: &str = "none";
const PUT_BACK: &str = "put back";

const STOPPED: &str = "the input has ended, and no key has been split. Run the command again";

/// Without a terminal, how often the command looks whether the old client has stopped or started.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Without a terminal, how long the command waits for that.
const RESTART_TIMEOUT: Duration = Duration::from_secs(600);
/// How often the command looks whether a scheduled block has passed.
const BLOCK_INTERVAL: Duration = Duration::from_secs(3);

/// Options for removing the keys from the old validator client.
#[derive(Args, Clone, Default)]
pub(crate) struct OldClientArguments {
    /// Keymanager API of the validator client that runs the validators now, such as
    /// http://127.0.0.1:7500. Default: ask
    ///
    /// Hearth deletes the keys through it, and takes their fee recipient and signing history.
    #[arg(long, value_name = "URL")]
    keymanager_url: Option<String>,
    /// File with the token of that API. Default: ask for the token
    #[arg(long, value_name = "FILE", value_parser = path(), requires = "keymanager_url")]
    keymanager_token_file: Option<PathBuf>,
    /// New directory for an encrypted copy of the keys, because the old client may delete its
    /// keystores. Default: ask
    #[arg(long, value_name = "DIR", value_parser = path())]
    key_copy_dir: Option<PathBuf>,
    /// File with the password for that copy. Default: ask
    #[arg(long, value_name = "FILE", value_parser = path())]
    key_copy_password_file: Option<PathBuf>,
    /// State that the validator client that ran the validators no longer exists.
    ///
    /// A client that's only stopped still exists. If it ever starts with these keys, the validators
    /// can be slashed.
    #[arg(long, conflicts_with = "keymanager_url")]
    old_client_is_gone: bool,
}

/// The methods of a `Removal`, which is either in this process or in the node.
pub(crate) trait OldClientSteps {
    /// Returns the clients on this computer, and how to turn on a client's API.
    fn find(&mut self) -> anyhow::Result<(Vec<FoundClient>, String)>;
    fn connect(&mut self, access: OldClientAccess) -> anyhow::Result<()>;
    /// Writes the copy unless `folder` already has files, and reopens it.
    fn copy(&mut self, folder: &Path, password: &Secret) -> anyhow::Result<()>;
    /// Describes a block that one of the validators is about to propose.
    fn block_ahead(&mut self) -> anyhow::Result<Option<String>>;
    fn delete(&mut self) -> anyhow::Result<()>;
    fn confirm_stopped(&mut self) -> anyhow::Result<()>;
    fn state_gone(&mut self) -> anyhow::Result<()>;
    fn check(&mut self) -> anyhow::Result<OldClientView>;
    fn put_back(&mut self, copy: &Path, password: &Secret) -> anyhow::Result<()>;
}

/// Reads the owner's answer to a question. Returns `None` at the end of the input.
type Ask<'a> = &'a mut dyn FnMut(&str) -> Option<String>;

impl OldClientArguments {
    /// Connects to the old client, if the owner has its API turned on.
    pub(crate) fn connect(&self, steps: &mut impl OldClientSteps) -> anyhow::Result<OldClientView> {
        let view = self.apply(steps)?;
        let is_settled = view.is_stated_gone || (view.address.is_some() && !view.needs_token);
        if is_settled || !std::io::stdin().is_terminal() {
            return Ok(view);
        }
        Dialog { options: self, steps, ask: &mut answer }.connect()?;
        steps.check()
    }

    /// Returns once the keys are gone from the old client.
    pub(crate) fn remove(&self, steps: &mut impl OldClientSteps) -> anyhow::Result<OldClientView> {
        let view = self.apply(steps)?;
        let view = if std::io::stdin().is_terminal() {
            Dialog { options: self, steps, ask: &mut answer }.remove(view)?
        } else {
            self.remove_unattended(steps, view)?
        };
        if !view.is_stated_gone {
            stderr_line(
                "\nThe keys are gone from the old client. Leave it running, so that doppelganger \
                 protection would notice if it still signed for them.",
            );
        }
        Ok(view)
    }

    /// Offers to undo the removal, for an owner who gives up.
    pub(crate) fn offer_put_back(&self, steps: &mut impl OldClientSteps) -> anyhow::Result<()> {
        let view = self.apply(steps)?;
        if !view.can_put_back {
            return Ok(());
        }

        stderr_line(
            "No key share has left this computer, so the old client can have the keys back.",
        );
        for (what, place) in [("Encrypted keys", &view.copy), ("Signing history", &view.history)] {
            if let Some(place) = place {
                stderr_line(format!("  {what}: {}", plain(place)));
            }
        }
        if !std::io::stdin().is_terminal() {
            return Ok(());
        }

        let mut dialog = Dialog { options: self, steps, ask: &mut answer };
        let question =
            format!("Type \"{PUT_BACK}\" to import them now, or press Enter to skip this:");
        while dialog.ask(&question)?.eq_ignore_ascii_case(PUT_BACK) {
            if report(dialog.put_back(&view)) {
                break;
            }
        }
        Ok(())
    }

    /// Carries out the options that name the old client.
    fn apply(&self, steps: &mut impl OldClientSteps) -> anyhow::Result<OldClientView> {
        if self.old_client_is_gone {
            steps.state_gone()?;
        }
        let view = steps.check()?;
        let Some(address) = &self.keymanager_url else { return Ok(view) };

        // A typed token isn't asked for twice.
        let is_connected = view.address.as_deref() == Some(address.trim_end_matches('/'));
        if self.keymanager_token_file.is_none() && is_connected && !view.needs_token {
            return Ok(view);
        }
        steps.connect(access(address, self.keymanager_token_file.as_deref())?)?;
        steps.check()
    }

    fn remove_unattended(
        &self,
        steps: &mut impl OldClientSteps,
        mut view: OldClientView,
    ) -> anyhow::Result<OldClientView> {
        if view.step == RemovalStep::InClient {
            if let Some(folder) = &self.key_copy_dir {
                self.copy(steps, folder)?;
            }
            if view.address.is_some() && !view.is_stated_gone {
                ensure!(
                    view.has_copy || self.key_copy_dir.is_some(),
                    "the old client may delete its keystores, so Hearth has to save a copy first. \
                     Add --key-copy-dir DIR"
                );
                wait_for_blocks(steps)?;
                steps.delete()?;
                view = steps.check()?;
            }
        }

        let started = Instant::now();
        let mut shown = String::new();
        loop {
            let obstacle = plain(view.obstacle.as_deref().unwrap_or_default());
            match view.step {
                RemovalStep::Removed => return Ok(view),
                RemovalStep::InClient if view.address.is_none() => {
                    bail!("{obstacle} To connect to the old client, add --keymanager-url URL")
                }
                RemovalStep::InClient => bail!(obstacle),
                _ if started.elapsed() > RESTART_TIMEOUT => {
                    bail!("{obstacle} Run the command again when you're ready to do that")
                }
                _ if obstacle == shown => {}
                _ => stderr_line(&obstacle),
            }
            shown = obstacle;
            std::thread::sleep(POLL_INTERVAL);
            // A script can't press Enter, so it's taken to have stopped a client that's down.
            if view.step == RemovalStep::StopClient {
                let _still_running = steps.confirm_stopped();
            }
            view = steps.check()?;
        }
    }

    /// Saves the copy, or reopens the one that's already in `folder`.
    fn copy(&self, steps: &mut impl OldClientSteps, folder: &Path) -> anyhow::Result<()> {
        let folder = std::path::absolute(folder)?;
        let is_written = folder.read_dir().is_ok_and(|mut entries| entries.next().is_some());
        let password = if is_written {
            self.copy_password("Password of the copy")?
        } else {
            let is_from_file = self.key_copy_password_file.is_some();
            new_passphrase::choose("password", is_from_file, |it| self.copy_password(it))?
        };

        steps.copy(&folder, &password)?;
        stderr_line(format!(
            "The encrypted copy in {} opens. Keep it and its password where no client loads them.",
            folder.display()
        ));
        Ok(())
    }

    fn copy_password(&self, question: &str) -> anyhow::Result<Secret> {
        secret(self.key_copy_password_file.as_deref(), question, "--key-copy-password-file")
    }
}

/// The steps at a terminal, where a failure leads to another question.
struct Dialog<'a, Steps> {
    options: &'a OldClientArguments,
    steps: &'a mut Steps,
    ask: Ask<'a>,
}

impl<Steps: OldClientSteps> Dialog<'_, Steps> {
    /// No token is read or sent until the owner has confirmed the address.
    fn connect(&mut self) -> anyhow::Result<()> {
        stderr_line(
            "\nHearth takes the keys, their fee recipient and their signing history from the old \
             validator client through its Keymanager API. It asks you before it deletes anything.",
        );
        loop {
            let (found, how_to_enable) = self.steps.find()?;
            stderr_line(match found.first() {
                Some(FoundClient { program, address, .. }) => {
                    format!("Press Enter to connect to {program} at {address}.")
                }
                None => format!("No API was found. {how_to_enable}, and press Enter."),
            });
            let typed = self.ask(&format!(
                "You can also enter its address, type \"{NO_API}\" to remove the keys yourself, or \
                 type \"{STATEMENT}\" if it can never start again:"
            ))?;

            let address = match (typed.to_ascii_lowercase().as_str(), found.first()) {
                (NO_API, _) => return Ok(()),
                (STATEMENT, _) => return self.steps.state_gone(),
                ("", Some(client)) => &client.address,
                ("", None) => continue,
                _ => &typed,
            };
            let usual = found.iter().find(|client| client.address == *address);
            let usual = usual.and_then(|client| client.token_file.as_deref());
            let file = match usual {
                Some(usual) => self.ask_path("Token file", Some(Path::new(usual)))?,
                None => self.ask_path("Token file (or press Enter to type the token)", None)?,
            };
            if report(access(address, file.as_deref()).and_then(|it| self.steps.connect(it))) {
                return Ok(());
            }
        }
    }

    fn remove(&mut self, mut view: OldClientView) -> anyhow::Result<OldClientView> {
        if view.needs_token && !view.is_stated_gone {
            self.connect()?;
            view = self.steps.check()?;
        }

        let mut has_waited = false;
        while view.step != RemovalStep::Removed {
            let is_in_client = view.step == RemovalStep::InClient;
            // The copy comes before any advice to delete the keys.
            if is_in_client && !view.has_copy && (view.address.is_some() || !view.is_stated_gone) {
                self.copy(&view)?;
            }
            if is_in_client && view.address.is_none() && !view.is_stated_gone && !has_waited {
                wait_for_blocks(self.steps)?;
                has_waited = true;
            }

            let deletes = is_in_client && view.address.is_some();
            stderr_line(format!("\n{}", plain(view.obstacle.as_deref().unwrap_or_default())));
            let typed = self.ask(&question(&view, deletes))?;
            match typed.to_ascii_lowercase().as_str() {
                // The owner may have fixed it in the meantime.
                "" if deletes && self.steps.check()?.step == RemovalStep::InClient => {
                    report(wait_for_blocks(self.steps).and_then(|()| self.steps.delete()));
                }
                "" if view.step == RemovalStep::StopClient => {
                    report(self.steps.confirm_stopped());
                }
                CONNECT => self.connect()?,
                STATEMENT => self.steps.state_gone()?,
                PUT_BACK if view.can_put_back => {
                    ensure!(!report(self.put_back(&view)), "no key has been split");
                }
                _ => {}
            }
            view = self.steps.check()?;
        }
        Ok(view)
    }

    fn copy(&mut self, view: &OldClientView) -> anyhow::Result<()> {
        if let Some(folder) = &self.options.key_copy_dir {
            return self.options.copy(self.steps, folder);
        }

        stderr_line(
            "\nRemoving the keys may delete their keystores, so Hearth first saves an encrypted \
             copy. Choose a new directory that no validator client reads.",
        );
        loop {
            let earlier = view.copy.as_deref().map(Path::new);
            if let Some(folder) = self.ask_path("Directory for the copy", earlier)?
                && report(self.options.copy(self.steps, &folder))
            {
                return Ok(());
            }
        }
    }

    fn put_back(&mut self, view: &OldClientView) -> anyhow::Result<()> {
        if view.needs_token {
            self.connect()?;
        }
        let copy = self.options.key_copy_dir.as_deref().or(view.copy.as_deref().map(Path::new));
        let copy =
            self.ask_path("Directory of the copy", copy)?.context("no directory was given")?;
        self.steps.put_back(&copy, &self.options.copy_password("Password of the copy")?)?;
        stderr_line("The old client has the keys again, with their signing history.");
        Ok(())
    }

    fn ask(&mut self, question: &str) -> anyhow::Result<String> {
        Ok(bare(&(self.ask)(question).context(STOPPED)?).to_owned())
    }

    /// Returns an absolute path, because the node has another working directory.
    fn ask_path(&mut self, what: &str, default: Option<&Path>) -> anyhow::Result<Option<PathBuf>> {
        let shown = default.map(|path| format!(" [{}]", plain(&path.to_string_lossy())));
        let path = match self.ask(&format!("{what}{}:", shown.unwrap_or_default()))?.as_str() {
            "" => default.map(Path::to_owned),
            typed => Some(resolve_path(typed)),
        };
        Ok(path.map(std::path::absolute).transpose()?)
    }
}

fn question(view: &OldClientView, deletes: bool) -> String {
    let action = match view.step {
        _ if deletes => "remove the keys from the old client",
        RemovalStep::StopClient => "confirm that you've stopped it",
        _ => "check again",
    };
    let mut others = vec![CONNECT];
    others.extend(view.can_put_back.then_some(PUT_BACK));
    others.extend((!view.is_stated_gone).then_some(STATEMENT));
    format!("Press Enter to {action}, or type \"{}\":", others.join("\" or \""))
}

/// Asks for the token unless there's a file.
fn access(address: &str, token_file: Option<&Path>) -> anyhow::Result<OldClientAccess> {
    let ask = || secret(None, &format!("Token for {}", plain(address)), "--keymanager-token-file");
    let token_file = token_file.map(std::path::absolute).transpose()?;
    Ok(OldClientAccess {
        address: address.to_owned(),
        token: token_file.is_none().then(ask).transpose()?,
        token_file: token_file.map(|file| file.display().to_string()),
    })
}

fn wait_for_blocks(steps: &mut impl OldClientSteps) -> anyhow::Result<()> {
    let mut shown = String::new();
    while let Some(block) = steps.block_ahead()? {
        if block != shown {
            stderr_line(format!("Waiting, because {}", plain(&block)));
        }
        shown = block;
        std::thread::sleep(BLOCK_INTERVAL);
    }
    Ok(())
}

/// Shows an error that the owner can fix without leaving the dialog. Returns whether there's none.
fn report(outcome: anyhow::Result<()>) -> bool {
    outcome.inspect_err(failure::print).is_ok()
}

/// Returns the fee recipient that the owner has `given`, or else the old client's, or else asks.
/// There's no default, because a staking pool can penalize a validator for using another address.
pub(crate) fn fee_recipient(
    given: Option<ExecutionAddress>,
    view: &OldClientView,
) -> anyhow::Result<ExecutionAddress> {
    if let Some(address) = &view.fee_recipient {
        stderr_line(format!("The old client's fee recipient is {}.", plain(address)));
    }
    if let Some(address) = given.or_else(|| view.fee_recipient.as_ref()?.parse().ok()) {
        return Ok(address);
    }

    ensure!(
        std::io::stdin().is_terminal(),
        "Hearth doesn't know which fee recipient these validators have now. Add --fee-recipient \
         ADDRESS. If they belong to a staking pool, it can penalize you for using another address"
    );
    stderr_line(
        "\nEnter the fee recipient that your old validator client uses. If the validators belong to \
         a staking pool, it can penalize you for using another address.",
    );
    loop {
        let typed = answer("Fee recipient:").context(STOPPED)?;
        match typed.parse().and_then(PayeeAddress::owned) {
            Ok(address) => return Ok(address),
            Err(error) => failure::print(&error.into()),
        }
    }
}
