//! Watches the file with a cluster's updated validator registrations, and passes them to the duty
//! workflow.
//!
//! A registration names a validator's fee recipient and gas limit. The first ones are in the
//! cluster lock, and later ones go in this file. Charon, its operators and this node can all write
//! it.

use std::time::Duration;

use hearth_cluster::{FileState, RegistrationFile, RegistrationFileError};
use hearth_obol_duties::Input;
use hearth_types::{SignedObject, ValidatorRegistration};
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::task_result::TaskResult;

/// The task that reads the file whenever it changes.
pub(crate) struct RegistrationWatch {
    pub(crate) file: RegistrationFile,
    /// The time between two checks for a change. Each check costs one system call.
    pub(crate) pause: Duration,
    /// The cluster's event loop.
    pub(crate) driver: mpsc::Sender<TaskResult>,
}

impl RegistrationWatch {
    /// Runs until it is dropped.
    pub(crate) async fn run(&self) {
        let mut last_state = None;
        let mut last_logged_error = None;
        loop {
            let file = self.file.clone();
            let previous_state = last_state;
            match tokio::task::spawn_blocking(move || read_if_changed(&file, previous_state)).await
            {
                // The file hasn't changed.
                Ok(Ok(None)) => {}
                Ok(Ok(Some((state, registrations)))) => {
                    last_state = Some(state);
                    last_logged_error = None;
                    let registered = TaskResult::Input(Input::ExternalRegistrations(registrations));
                    if self.driver.send(registered).await.is_err() {
                        return;
                    }
                }
                // Another process may still be writing the file. Keep trying, but don't repeat the
                // warning.
                Ok(Err(error)) => {
                    let error = Some(error.to_string());
                    if error != last_logged_error {
                        tracing::warn!(error, "keeping fee recipients, registrations unreadable");
                        last_logged_error = error;
                    }
                }
                Err(error) => tracing::warn!(%error, "cannot read registrations"),
            }
            sleep(self.pause).await;
        }
    }
}

type Content = (FileState, Vec<SignedObject<ValidatorRegistration>>);

/// Returns the file's state and content, or `None` if its state is still `last_state`.
fn read_if_changed(
    file: &RegistrationFile,
    last_state: Option<FileState>,
) -> Result<Option<Content>, RegistrationFileError> {
    // Read the state before the content, so that the next check finds a change in between.
    let state = file.state()?;
    if last_state == Some(state) { Ok(None) } else { Ok(Some((state, file.read()?))) }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_types::{ExecutionAddress, ForkVersion, ValidatorPubkey};

    use super::*;

    const GENESIS: ForkVersion = ForkVersion::new([0, 0, 9, 0x10]);

    fn registration(timestamp_s: u64) -> SignedObject<ValidatorRegistration> {
        let secret = SecretKey::from_bytes(&[5; 32]).unwrap();
        let message = ValidatorRegistration {
            fee_recipient: ExecutionAddress::new([7; 20]),
            gas_limit: 36_000_000,
            timestamp_s,
            pubkey: ValidatorPubkey::new(secret.public_key().to_bytes()),
        };
        SignedObject { message, signature: secret.sign(&message.signing_root(GENESIS)).to_bytes() }
    }

    #[tokio::test(start_paused = true)]
    async fn changed_file_takes_effect_while_the_node_runs() {
        let folder = tempfile::tempdir().unwrap();
        let file = RegistrationFile::in_folder(folder.path(), GENESIS);
        let (driver, mut received) = mpsc::channel(1);
        let watch =
            RegistrationWatch { file: file.clone(), pause: Duration::from_secs(12), driver };
        let watching = tokio::spawn(async move { watch.run().await });
        let mut next = async || match received.recv().await {
            Some(TaskResult::Input(Input::ExternalRegistrations(registrations))) => registrations,
            _ => panic!("the watch has ended"),
        };
        assert_eq!(next().await, [], "there is no file");
        file.add(&[registration(1)]).unwrap();
        assert_eq!(next().await, [registration(1)]);
        // Another program copies a newer file over it, in two steps.
        let whole = std::fs::read(file.path()).unwrap();
        std::fs::write(file.path(), &whole[..whole.len() / 2]).unwrap();
        assert!(read_if_changed(&file, None).is_err());
        std::fs::write(file.path(), [&whole[..], b"\n"].concat()).unwrap();
        assert_eq!(next().await, [registration(1)]);
        watching.abort();
    }
}
