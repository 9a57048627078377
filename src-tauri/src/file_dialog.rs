//! Lets the owner choose a path in the system's file dialog.

use hearth_api::error::{ErrorCode, UiError};
use serde::Deserialize;
use serde_json::Value;
use tauri::{AppHandle, Manager};
use tauri_plugin_dialog::{DialogExt, FilePath};
use tokio::sync::oneshot;

/// The kind of path that the UI asks for.
#[derive(Debug, Deserialize, PartialEq)]
#[serde(tag = "what", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Wanted {
    /// Existing file.
    File,
    /// One or more existing files.
    Files,
    /// Existing folder.
    Folder,
    /// New file, with a suggested name.
    NewFile { name: String },
}

/// Opens the dialog for a [`Wanted`] request. Returns the selected path, or `null` if the owner
/// didn't select one or it isn't valid Unicode. For [`Wanted::Files`], it returns a list of paths.
pub(crate) async fn choose(app: &AppHandle, request: Value) -> Result<Value, UiError> {
    let wanted: Wanted = serde_json::from_value(request)
        .map_err(|error| UiError::because(ErrorCode::BadRequest, error))?;

    let mut dialog = app.dialog().file();
    if let Some(window) = app.webview_windows().values().next() {
        dialog = dialog.set_parent(window);
    }

    let (sender, receiver) = oneshot::channel();
    let send_one = |sender: oneshot::Sender<Option<Value>>| {
        move |path: Option<FilePath>| drop(sender.send(path.and_then(path_text).map(Value::String)))
    };
    match wanted {
        Wanted::File => dialog.pick_file(send_one(sender)),
        Wanted::Files => dialog.pick_files(move |paths| {
            let texts: Option<Vec<String>> =
                paths.and_then(|paths| paths.into_iter().map(path_text).collect());
            drop(sender.send(texts.map(Value::from)));
        }),
        Wanted::Folder => dialog.pick_folder(send_one(sender)),
        Wanted::NewFile { name } => dialog.set_file_name(name).save_file(send_one(sender)),
    }

    // The owner may have closed the dialog without selecting anything.
    Ok(receiver.await.ok().flatten().unwrap_or(Value::Null))
}

fn path_text(selected: FilePath) -> Option<String> {
    selected.into_path().ok()?.into_os_string().into_string().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn page_can_request_four_types_of_path() {
        let read = |value| serde_json::from_value::<Wanted>(value).ok();
        assert_eq!(read(json!({"what": "file"})), Some(Wanted::File));
        assert_eq!(read(json!({"what": "files"})), Some(Wanted::Files));
        assert_eq!(read(json!({"what": "folder"})), Some(Wanted::Folder));
        assert_eq!(
            read(json!({"what": "new_file", "name": "a"})),
            Some(Wanted::NewFile { name: "a".into() })
        );
        assert_eq!(read(json!({"what": "new_file"})), None);
        assert_eq!(read(json!({"what": "everything"})), None);
    }
}
