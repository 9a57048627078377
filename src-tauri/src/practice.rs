//! Practice runs: real nodes on a simulated chain, which the app shows instead of the owner's node.
//!
//! There are two kinds. In a *rehearsal*, the owner forms a cluster and Hearth plays the other
//! operators. A *demo* has a cluster that is already running.
//!
//! [`Practice::handle_command`] handles the UI's commands during a practice run. It has no
//! `AppHandle`, so it can't reach the owner's node, a wallet, a dialog or a system setting.

mod files;
mod process;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::rehearsal::{OWN_NODE, RehearsalCommand};
use hearth_api::wallet::WalletResult;
use hearth_remote::Service;
use hearth_text::text;
use hearth_wallet::PlanSource;
use serde_json::{Value, json};

use crate::named_files::NamedFiles;
use crate::node_connection::{Endpoint, LocalNode};
use crate::opener::show_file;
use crate::registration::choose_practice_registration;
use crate::report::{CollectedReport, read_stopped_node_log};
use crate::split_key::{KeySplitter, Place};
use crate::wallet::{SaveTextRequest, WalletHandle, parse};
use files::PracticeFiles;
pub(crate) use process::PracticeKind;
use process::{CommandOutput, DemoProcess};

/// A running rehearsal or demo. It shares no transaction, file or setting with the owner's node.
#[derive(Debug)]
pub(crate) struct Practice {
    pub(crate) process: DemoProcess,
    /// The `hearth` binary.
    program: PathBuf,
    files: PracticeFiles,
    named_files: NamedFiles,
    report: CollectedReport,
    wallet: WalletHandle,
    splitter: KeySplitter,
    /// Simulates the setting that starts the app at sign-in.
    starts_at_login: AtomicBool,
    /// Simulates the service that starts the node at boot.
    always_on: AtomicBool,
}

impl Practice {
    /// Starts a practice run. Returns once the node that the app will show is responding.
    pub(crate) async fn start(program: &Path, kind: PracticeKind) -> Result<Self, UiError> {
        let process = DemoProcess::start(program, kind).await?;
        Ok(Self {
            files: PracticeFiles::create(&process.files)?,
            process,
            program: program.to_owned(),
            named_files: NamedFiles::default(),
            report: CollectedReport::default(),
            wallet: WalletHandle::default(),
            splitter: KeySplitter::default(),
            starts_at_login: AtomicBool::new(false),
            always_on: AtomicBool::new(false),
        })
    }

    /// Handles a command from the UI. Commands that start with `app_` are simulated here, or
    /// refused if they aren't listed. The rest go to the practice node, with their paths redirected
    /// into the practice run's folder.
    pub(crate) async fn handle_command(
        &self,
        command: &str,
        request: Value,
    ) -> Result<Value, UiError> {
        let folder = &self.process.folder;
        Ok(match command {
            "app_rehearsal" => json!(self.process.state()),
            "app_rehearse" => json!(self.simulate(parse(request)?).await?.hash),
            // The simulation takes the place of the owner's wallet.
            "app_sign_in_browser" => {
                let payment = RehearsalCommand::Pay { transaction: parse(request)? };
                json!(WalletResult::Sent { hash: self.simulate(payment).await?.hash })
            }
            "app_sign_message" => {
                let done =
                    self.simulate(RehearsalCommand::Sign { message: parse(request)? }).await?;
                json!({ "signature": done.signature })
            }
            "app_shared_plan" => self.forward(command, request).await?,
            "app_start_node" => {
                json!(self.simulate(RehearsalCommand::Start { operator: OWN_NODE }).await?.hash)
            }
            "app_stop_reason" | "app_cancel_signing" => Value::Null,
            "app_starts_at_login" => json!(simulate_setting(&self.starts_at_login, &request)),
            "app_always_on" => {
                json!(if simulate_setting(&self.always_on, &request) {
                    Service::On
                } else {
                    Service::Off
                })
            }
            "app_choose" => json!(self.files.choose(&parse(request)?)),
            "app_split_key" => {
                let files = &self.process.files;
                let place = Place {
                    program: self.program.clone(),
                    node: Endpoint::Folder(folder.clone()),
                    work: Some(files.join("dealt-splits")),
                };
                self.splitter.handle(place, request, async { Ok(json!(files)) }).await?
            }
            "app_choose_registration" => {
                let izar = self.process.state().and_then(|state| state.izar);
                choose_practice_registration(&self.wallet, izar, request)?
            }
            "app_save_text" => {
                let SaveTextRequest { name, text } = parse(request)?;
                json!(self.files.save(&name, &text)?)
            }
            "app_show_file" => {
                show_file(&request, &self.named_files).await.map(|()| Value::Null)?
            }
            "app_stopped_log" => read_stopped_node_log(&self.program, folder, request).await?,
            "app_collect_report" => self.report.collect(&self.program, folder).await?,
            "app_save_report" => {
                self.report.save(&self.files.confine(request, folder)).map(|()| Value::Null)?
            }
            _ if command.starts_with("app_") || asks_for_deposit_file(&request) => {
                return Err(refused());
            }
            _ => self.forward(command, self.files.confine(request, folder)).await?,
        })
    }

    /// Sends a command to the practice node, checks any transactions in its reply, and remembers
    /// the paths that the reply mentions.
    async fn forward(&self, command: &str, request: Value) -> Result<Value, UiError> {
        let reply = self
            .wallet
            .forward(&LocalNode(&self.process.folder), &PlanSource::Node, command, request)
            .await?;
        self.named_files.remember_paths(command, &reply);
        Ok(reply)
    }

    /// Runs a command in the simulation. Payments and signatures first have to pass the same checks
    /// as a request to a real wallet.
    async fn simulate(&self, command: RehearsalCommand) -> Result<CommandOutput, UiError> {
        match &command {
            RehearsalCommand::Pay { transaction } => self.wallet.ensure_reviewed(transaction)?,
            RehearsalCommand::Sign { message } => self.wallet.ensure_message_reviewed(message)?,
            _ => {}
        }
        self.process.run(command).await
    }
}

/// Simulates a system setting: stores the requested value, if any, and returns the current one.
fn simulate_setting(switch: &AtomicBool, request: &Value) -> bool {
    if let Some(wanted) = request.get("wanted").and_then(Value::as_bool) {
        switch.store(wanted, Ordering::Relaxed);
    }
    switch.load(Ordering::Relaxed)
}

/// Whether a request asks for a deposit as a file, instead of as a transaction.
fn asks_for_deposit_file(request: &Value) -> bool {
    request.get("file_for").is_some_and(|receiver| !receiver.is_null())
}

fn refused() -> UiError {
    UiError {
        message: text!("demo.refused.message"),
        remedy: text!("demo.refused.remedy"),
        ..UiError::new(ErrorCode::NotAllowed, None)
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::process::Command;

    use hearth_api::wallet::{SafeMessage, Transaction};

    use super::*;
    use crate::wallet::tests::prepare;

    /// Rehearsal without nodes. It confirms one command, and ends.
    async fn rehearsal(place: &Path) -> Practice {
        let state = json!({"kind": "state", "state": {"folder": place.join("node"), "files": place.join("files"),
            "wallet": "0x7e57", "open_invitations": 0, "operators": []}});
        let done = json!({"kind": "done", "id": 1, "hash": null});
        let script = format!("#!/bin/sh\necho '{state}'\nread request\necho '{done}'\n");
        let program = place.join("hearth");
        // A file that this process has open for writing could not be run.
        let write = r#"printf %s "$0" > "$1" && chmod +x "$1""#;
        assert!(
            Command::new("sh")
                .args(["-c", write, &script])
                .arg(&program)
                .status()
                .unwrap()
                .success()
        );
        Practice::start(&program, PracticeKind::Rehearsal).await.unwrap()
    }

    #[tokio::test]
    async fn program_that_ends_at_once_starts_no_practice() {
        for kind in [PracticeKind::Rehearsal, PracticeKind::Demo] {
            let error = Practice::start(Path::new("false"), kind).await.unwrap_err();
            assert_eq!(error.code, ErrorCode::NotRunning, "{kind:?}");
        }
    }

    // Shows: practice-window
    #[tokio::test]
    async fn practice_opens_no_page_and_saves_nothing_that_a_wallet_could_pay() {
        let place = tempfile::tempdir().unwrap();
        let practice = rehearsal(place.path()).await;
        for (command, request) in [
            ("app_open_page", json!({})),
            ("app_open_settings", json!({})),
            (
                "app_save_transaction",
                json!({"transaction": Transaction::default(), "form": "safe"}),
            ),
            ("prepare_stake", json!({"file_for": "launchpad"})),
            ("app_later_command", json!({})),
        ] {
            assert_eq!(
                practice.handle_command(command, request).await,
                Err(refused()),
                "{command}"
            );
        }
    }

    #[tokio::test]
    async fn practice_wallet_pays_only_a_transaction_of_its_node_and_only_while_it_runs() {
        let place = tempfile::tempdir().unwrap();
        let practice = rehearsal(place.path()).await;
        let transaction = prepare(&WalletHandle::default(), "1").await.unwrap();
        let pay =
            async || practice.handle_command("app_sign_in_browser", transaction.clone()).await;
        assert_eq!(pay().await.unwrap_err().code, ErrorCode::BadRequest);
        let signed =
            practice.handle_command("app_sign_message", json!(SafeMessage::default())).await;
        assert_eq!(signed.unwrap_err().code, ErrorCode::BadRequest);

        prepare(&practice.wallet, "1").await.unwrap();
        assert_eq!(pay().await.unwrap(), json!(WalletResult::Sent { hash: None }));
        assert_eq!(pay().await.unwrap_err().code, ErrorCode::NotRunning);
    }
}
