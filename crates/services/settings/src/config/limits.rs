//! Applies the app's limits to values set with `hearth config`. A starting node tolerates a value
//! beyond these limits, but shortens or ignores it.

use hearth_beacon::NodeUrl;
use hearth_model::display::{ChangeDisplayRequest, ValidatorLabel};
use hearth_model::error::UiError;
use hearth_model::settings::{ChangeSettingsRequest, ConfigEdit};

use super::edit::list_items;
use super::files::SettingsFile;
use crate::keys::KeyPath;
use crate::{display, file};

/// Converts an edit to the request that the app would send. Returns `None` if it unsets a key, or
/// has a key that isn't listed here.
fn as_settings_request(edit: &ConfigEdit) -> Option<ChangeSettingsRequest> {
    let typed = edit.value.as_ref()?.reveal();
    let mut request = ChangeSettingsRequest::default();
    match edit.key.as_str() {
        "nickname" => request.nickname = Some(typed.to_owned()),
        "beacon-nodes" => request.beacon_nodes = Some(list_items(typed)),
        "execution-client" => request.execution_client = Some(list_items(typed).join(" ")),
        "listen" => request.listen = Some(list_items(typed)),
        "time-servers" => request.time_servers = Some(list_items(typed)),
        _ => return None,
    }
    Some(request)
}

/// Checks an edit that has changed a file from `before` to `after`.
pub(super) fn check(
    edit: &ConfigEdit,
    path: KeyPath<'_>,
    before: &SettingsFile,
    after: &SettingsFile,
) -> Result<(), UiError> {
    // Both `changed_text` calls are dry runs: only their errors matter.
    if let Some(request) = as_settings_request(edit) {
        return file::changed_text("", &before.settings, &request).map(drop);
    }

    let mut request = ChangeDisplayRequest { labels: Vec::new(), explorer: None };
    match (path.key.name, &after.settings.ssv.directory) {
        ("ssv.directory", Some(url)) => {
            url.parse::<NodeUrl>()
                .map_err(|error| UiError::value_refused(file::url_remedy(error)))?;
        }
        ("explorer", _) => request.explorer.clone_from(&after.settings.explorer),
        ("labels", _) => {
            let labels = after.settings.labels.iter();
            let changed =
                labels.filter(|(pubkey, label)| before.settings.labels.get(pubkey) != Some(label));
            request.labels = changed
                .map(|(pubkey, label)| ValidatorLabel { pubkey: *pubkey, label: label.clone() })
                .collect();
        }
        _ => {}
    }
    display::changed_text(&after.text, &request).map(drop)
}
