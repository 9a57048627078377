//! Commands of the owner: the key of the operator, its backup, and transactions.

use std::path::Path;
use std::sync::Arc;

use hearth_api::secret::Secret;
use hearth_api::ssv_operator::{SsvOperatorReply, SsvOperatorRequest};
use hearth_cluster::settings::Settings;
use hearth_home::Installation;
use hearth_runtime::{DriverError, absolute};
use hearth_ssv::{OperatorId, OperatorPrivateKey};
use hearth_ssv_owner::commands::OperatorKeyFile;
use hearth_text::text;

use crate::error::{OperatorError, refused};
use crate::folder::{add_operator, operator_folder, private_key, public_key, write_backup};
use crate::transactions::prepare;

/// Fewest characters in the password of a backup.
const LEAST_CHARACTERS: usize = 12;

/// Performs a request in a data folder. `number`: that of the operator, if the node has found its registration.
pub async fn answer(
    home: &Path,
    installation: Arc<Installation>,
    settings: Settings,
    number: Option<u64>,
    request: SsvOperatorRequest,
) -> Result<SsvOperatorReply, OperatorError> {
    let transaction = if let SsvOperatorRequest::Prepare { change } = &request {
        Some(prepare(&settings, &public_key(home)?, number.and_then(OperatorId::new), change).await?)
    } else {
        let home = home.to_owned();
        tokio::task::spawn_blocking(move || use_key(&home, &installation, &request))
            .await
            .map_err(|_| DriverError::Fault)??;
        None
    };
    Ok(SsvOperatorReply { public_key: public_key(home)?.to_string(), transaction })
}

fn use_key(
    home: &Path,
    installation: &Installation,
    request: &SsvOperatorRequest,
) -> Result<(), OperatorError> {
    let path = |file: &str| absolute(file).map_err(|error| refused(error.remedy));
    let back_up = |key: &OperatorPrivateKey, file: &str, password: &Secret| {
        // Other programs differ in whether white space around it counts.
        let password = password.reveal().trim();
        if password.chars().count() < LEAST_CHARACTERS {
            return Err(refused(text!("ssvOperator.shortPassword", n = LEAST_CHARACTERS)));
        }
        write_backup(key, password, &path(file)?)
    };
    match request {
        SsvOperatorRequest::Create { file, password } => {
            if let Some(folder) = operator_folder(home) {
                return Err(OperatorError::Exists(folder));
            }
            let key = OperatorPrivateKey::generate(&mut rand::rng())
                .ok_or_else(|| refused(text!("ssvOperator.noKeyMade")))?;
            back_up(&key, file, password)?;
            add_operator(home, installation, &key)
        }
        SsvOperatorRequest::Import { file, password } => {
            let key =
                OperatorKeyFile::read(&path(file)?).and_then(|file| file.open(password)).map_err(refused)?;
            add_operator(home, installation, &key)
        }
        SsvOperatorRequest::Backup { file, password } => {
            back_up(&private_key(home, installation)?, file, password)
        }
        SsvOperatorRequest::Prepare { .. } => Ok(()),
    }
}
