//! Entry points for `hearth-fuzz` to this crate's parsers of foreign data. No released program calls them.

use hearth_api::error::UiError;
use hearth_api::settings::ChangeSettingsRequest;
use hearth_cluster::settings::Settings;

use crate::settings_file::changed_text;

/// Reads a relay's addresses from its web page.
pub fn relay_page(page: &[u8]) -> Result<Vec<String>, String> {
    crate::relay_finder::read(page)
}

/// Text of `settings.toml` after a change. `None`: the old text is invalid.
pub fn change_settings(text: &str, change: &ChangeSettingsRequest) -> Option<Result<String, UiError>> {
    hearth_cluster::settings::check_size(text).ok()?;
    let before: Settings = toml::from_str(text).ok()?;
    Some(changed_text(text, &before, change))
}
