//! Builds the report's `settings.json` from the values that `hearth config` lists, which have
//! already had their secrets hidden.

use hearth_api::error::UiError;
use hearth_api::settings::{ConfigEntry, ConfigProblem, ConfigReply, ConfigSource};
use hearth_settings::keys::{KeyPath, Kind};
use serde_json::{Map, Value, json};

use super::redact::Redactor;

/// Returns the settings that aren't at their defaults, and any problems with the files. A cluster's
/// settings are under `clusters`. The result is fully redacted.
pub(super) fn describe_settings(
    config: Result<ConfigReply, UiError>,
    redactor: &mut Redactor,
) -> Value {
    let config = match config {
        Ok(config) => config,
        Err(UiError { message, details, .. }) => {
            let problem = format!("{message} {}", details.unwrap_or_default());
            return json!({ "problems": [redactor.text(problem.trim_end())] });
        }
    };

    let mut settings = Map::new();
    let mut clusters = Map::new();
    // The validators' labels are private, and don't help with troubleshooting.
    let is_shown =
        |entry: &&ConfigEntry| entry.source != ConfigSource::Default && entry.key != "labels";
    for entry in config.settings.iter().filter(is_shown) {
        let section = match &entry.cluster {
            Some(cluster) => {
                clusters.entry(redactor.text(cluster)).or_insert_with(|| json!({})).as_object_mut()
            }
            None => Some(&mut settings),
        };
        if let Some(section) = section {
            section.insert(entry.key.clone(), describe_value(entry, redactor));
        }
    }

    if !clusters.is_empty() {
        settings.insert("clusters".into(), clusters.into());
    }
    if !config.problems.is_empty() {
        let describe = |ConfigProblem { file, key, reason, .. }: &ConfigProblem| {
            redactor.text(&format!("{key} in {file}: {reason}"))
        };
        settings.insert("problems".into(), config.problems.iter().map(describe).collect());
    }
    settings.into()
}

/// Returns the value in effect. If it doesn't come from a file, this adds its source and the saved
/// value.
fn describe_value(entry: &ConfigEntry, redactor: &mut Redactor) -> Value {
    let has_addresses = KeyPath::parse(&entry.key).is_ok_and(|path| {
        matches!(path.kind, Kind::Url | Kind::Urls | Kind::List | Kind::Map(Kind::List))
    });
    let mut redacted = |value: &Value| {
        let mut value = value.clone();
        if has_addresses {
            redactor.addresses(&mut value);
        } else {
            redactor.json(&mut value);
        }
        value
    };

    let value = redacted(&entry.value);
    match entry.source {
        ConfigSource::NodeFile | ConfigSource::ClusterFile => value,
        source => json!({ "value": value, "source": source, "saved": redacted(&entry.saved) }),
    }
}
