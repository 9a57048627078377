//! Commands of the owner: the key of the operator, its backup, and transactions.

use std::path::Path;
use std::sync::Arc;

use hearth_api::secret::Secret;
use hearth_api::ssv_operator::{SsvOperatorReply, SsvOperatorRequest};
use hearth_home::Installation;
use hearth_home::folder::cluster_folders;
use hearth_runtime::{DriverError, absolute};
use hearth_settings::Settings;
use hearth_ssv::{OperatorId, OperatorPrivateKey};
use hearth_text::text;
use toml::Table;

use crate::error::{OperatorError, refused};
use crate::folder::{add_operator, operator_folder, private_key, public_key, write_backup};
use crate::key_file::OperatorKeyFile;
use crate::moving_in::NodeConfig;
use crate::transactions::prepare;

/// Fewest characters in the password of a backup.
const MIN_CHARACTERS: usize = 12;

/// Result of a request.
pub struct Answer {
    /// Reply for the owner.
    pub reply: SsvOperatorReply,
    /// Settings that have come with an imported key, in the form of `settings.toml`.
    pub settings: Table,
}

/// Performs a request in a data folder. `number`: that of the operator, if the node has found its registration.
pub async fn answer(
    home: &Path,
    installation: Arc<Installation>,
    settings: Settings,
    number: Option<u64>,
    request: SsvOperatorRequest,
) -> Result<Answer, OperatorError> {
    let (transaction, settings) = if let SsvOperatorRequest::Prepare { change } = &request {
        (
            Some(prepare(&settings, &public_key(home)?, number.and_then(OperatorId::new), change).await?),
            Table::new(),
        )
    } else {
        let home = home.to_owned();
        let used = tokio::task::spawn_blocking(move || use_key(&home, &installation, &settings, &request));
        (None, used.await.map_err(|_| DriverError::Fault)??)
    };
    let reply =
        SsvOperatorReply { public_key: public_key(home)?.to_string(), transaction, settings: Vec::new() };
    Ok(Answer { reply, settings })
}

fn use_key(
    home: &Path,
    installation: &Installation,
    own: &Settings,
    request: &SsvOperatorRequest,
) -> Result<Table, OperatorError> {
    let path = |file: &str| absolute(file).map_err(|error| refused(error.remedy));
    let back_up = |key: &OperatorPrivateKey, file: &str, password: &Secret| {
        // Other programs differ in whether white space around it counts.
        let password = password.reveal().trim();
        if password.chars().count() < MIN_CHARACTERS {
            return Err(refused(text!("ssvOperator.shortPassword", n = MIN_CHARACTERS)));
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
            add_operator(home, installation, &key)?;
        }
        SsvOperatorRequest::Import { file, password } => {
            let path = path(file)?;
            if let Some(config) = NodeConfig::read(&path)? {
                let has_clusters = !cluster_folders(home).is_ok_and(|folders| folders.is_empty());
                let settings = config.settings(own, has_clusters)?;
                add_operator(home, installation, &config.key(password)?)?;
                return Ok(settings);
            }
            let key = OperatorKeyFile::read(&path).and_then(|file| file.open(password)).map_err(refused)?;
            add_operator(home, installation, &key)?;
        }
        SsvOperatorRequest::Backup { file, password } => {
            back_up(&private_key(home, installation)?, file, password)?;
        }
        SsvOperatorRequest::Prepare { .. } => {}
    }
    Ok(Table::new())
}
