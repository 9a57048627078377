//! Lets the owner choose the registration file for a validator's new key, and its keystore.
//!
//! Both are read on this computer, even if the node runs on a server. The UI can't name a path, and
//! only gets a summary.

use std::path::{Path, PathBuf};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::rehearsal::{PracticeIzar, PracticeIzarStage};
use hearth_text::text;
use hearth_types::ValidatorPubkey;
use hearth_wallet::RegistrationFileError;
use serde::Deserialize;
use serde_json::{Value, json};
use tauri::AppHandle;

use crate::file_dialog::choose;
use crate::wallet::{WalletHandle, lock, parse};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChooseRegistrationRequest {
    validator: ValidatorPubkey,
    what: Wanted,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Wanted {
    File,
    /// The keystore for the file that was chosen last.
    Keystore,
}

/// Opens a file dialog, and checks the registration. Returns `null` if the owner selected nothing.
pub(crate) async fn choose_registration(
    app: &AppHandle,
    wallet: &WalletHandle,
    request: Value,
) -> Result<Value, UiError> {
    let ChooseRegistrationRequest { validator, what } = parse(request)?;
    let chosen = choose(app, json!({ "what": "file" })).await?;
    let Some(chosen) = chosen.as_str().map(PathBuf::from) else { return Ok(Value::Null) };

    let (file, keystore) = match what {
        Wanted::File => (lock(&wallet.registration_file).insert(chosen).clone(), None),
        Wanted::Keystore => {
            let file = lock(&wallet.registration_file).clone();
            (file.ok_or_else(|| UiError::new(ErrorCode::BadRequest, None))?, Some(chosen))
        }
    };

    check_registration(wallet, &file, validator, keystore.as_deref())
}

/// Checks the file that a practice run has created, in place of a dialog.
pub(crate) fn choose_practice_registration(
    wallet: &WalletHandle,
    izar: Option<PracticeIzar>,
    request: Value,
) -> Result<Value, UiError> {
    let ChooseRegistrationRequest { validator, .. } = parse(request)?;
    let Some(PracticeIzarStage::Register { file, .. }) = izar.map(|izar| izar.stage) else {
        return Err(UiError::value_refused(text!("rehearsal.noRegistration")));
    };
    check_registration(wallet, Path::new(&file), validator, None)
}

fn check_registration(
    wallet: &WalletHandle,
    file: &Path,
    validator: ValidatorPubkey,
    keystore: Option<&Path>,
) -> Result<Value, UiError> {
    match wallet.reviewer.open_registration(file, validator, keystore) {
        Ok(summary) => Ok(json!({ "kind": "checked", "summary": summary })),
        Err(RegistrationFileError::NoKeystore) => Ok(json!({ "kind": "needs_keystore" })),
        Err(error) => Err(error.into()),
    }
}
