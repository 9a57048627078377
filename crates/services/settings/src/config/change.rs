//! Changes settings for `hearth config`: picks the files, checks the result as a starting node
//! would, and only then writes.
//!
//! The node has a settings file, and so does each cluster in `clusters/`. A setting's [`Scope`]
//! says which of them it belongs in. An edit without a value unsets its key.

use std::path::Path;

use hearth_model::error::{ErrorCode, UiError};
use hearth_model::settings::{
    ChangeConfigReply, ChangeConfigRequest, ConfigEdit, ConfigProblem, ConfigReply, ConfigTarget,
};

use super::files::{Files, SettingsFile};
use super::problems::SSV;
use super::risks::risk;
use super::{edit, limits};
use crate::file;
use crate::keys::{KEYS, Key, KeyPath, Kind, Scope};
use crate::settings::{Settings, check_size};

pub(crate) enum Outcome {
    /// Nothing has changed, because the owner has to confirm these risks.
    Unconfirmed(Vec<String>),
    Saved {
        changed_files: Vec<String>,
        /// Settings that were set or unset in the node's file.
        node_keys: Vec<&'static Key>,
        /// The node's file after the change.
        node: Box<Settings>,
    },
}

impl Outcome {
    pub(crate) fn reply(self, config: ConfigReply) -> ChangeConfigReply {
        match self {
            Self::Unconfirmed(unconfirmed) => {
                ChangeConfigReply { unconfirmed, changed_files: Vec::new(), config }
            }
            Self::Saved { changed_files, .. } => {
                ChangeConfigReply { unconfirmed: Vec::new(), changed_files, config }
            }
        }
    }
}

/// Applies the request's edits. Writes nothing if one of them is invalid, or if a risky change
/// hasn't been confirmed.
pub(crate) fn change(home: &Path, request: &ChangeConfigRequest) -> Result<Outcome, UiError> {
    let _turn = file::take_turn();
    let files = Files::read(home, &request.target)?;

    // Edit copies of the files. The node's file comes first.
    let mut drafts: Vec<SettingsFile> = files.all().cloned().collect();
    let mut node_keys = Vec::new();
    for edit in &request.edits {
        let meant = files_for(edit, &files, &request.target)?;
        for draft in
            drafts.iter_mut().filter(|draft| meant.iter().any(|file| file.folder == draft.folder))
        {
            *draft = edited(draft, edit, &files.node.settings)?;
            if let (None, Ok(path)) = (&draft.cluster, KeyPath::parse(&edit.key)) {
                node_keys.push(path.key);
            }
        }
    }

    let changed: Vec<_> =
        files.all().zip(&drafts).filter(|(before, after)| before.text != after.text).collect();
    let mut risks: Vec<_> =
        changed.iter().flat_map(|(before, after)| risks_of(before, after)).collect();
    risks.dedup();
    if !risks.is_empty() && !request.confirmed {
        return Ok(Outcome::Unconfirmed(risks));
    }

    for (_, after) in &changed {
        file::write(&after.folder, &after.text)?;
    }
    let changed_files = changed.iter().map(|(_, after)| after.path()).collect();
    let node = drafts.into_iter().next().map(|node| node.settings).unwrap_or_default();
    Ok(Outcome::Saved { changed_files, node_keys, node: Box::new(node) })
}

/// The files that an edit has to change in order to take effect.
fn files_for<'a>(
    edit: &ConfigEdit,
    files: &'a Files,
    target: &ConfigTarget,
) -> Result<Vec<&'a SettingsFile>, UiError> {
    let names_cluster = matches!(target, ConfigTarget::Cluster(_));
    let key = match KeyPath::parse(&edit.key) {
        Ok(path) => path.key,
        Err(unknown) => {
            // An unknown key can't be set, but it can be removed from the files that have it.
            let named = files.all().filter(|file| !names_cluster || file.cluster.is_some());
            let with_stray: Vec<_> = named.filter(|file| has_stray(file, &edit.key)).collect();
            return if edit.value.is_none() && !with_stray.is_empty() {
                Ok(with_stray)
            } else {
                Err(unknown)
            };
        }
    };

    // With several clusters and none chosen, only the node's file can be meant.
    if files.has_several_clusters() {
        if key.scope == Scope::Cluster {
            let reason =
                format!("Each cluster has its own {}. Choose one with --cluster.", key.name);
            return Err(UiError::value_refused(reason));
        }
        return Ok(vec![&files.node]);
    }
    let Some(cluster) = files.clusters.first() else { return Ok(vec![&files.node]) };

    let cluster_has_it = cluster.get(key.name).is_some();
    match (key.scope, names_cluster) {
        (Scope::Cluster, _) | (Scope::Both, true) => Ok(vec![cluster]),
        // Change the cluster's file too, because its value would hide the node's.
        (Scope::Both, false) if cluster_has_it => {
            Ok(both_or_cluster(edit, key, &files.node, cluster))
        }
        (Scope::Both | Scope::Node, false) => Ok(vec![&files.node]),
        // A node-wide setting that has ended up in a cluster's file can still be removed from it.
        (Scope::Node, true) if cluster_has_it && edit.value.is_none() => Ok(vec![cluster]),
        (Scope::Node, true) => Err(UiError::value_refused(format!(
            "{} applies to the whole node, not to one cluster. Leave out --cluster.",
            key.name
        ))),
    }
}

/// Picks both files, unless the edit is to one field of a table that the node's file doesn't have.
/// That field alone would be an incomplete table there.
fn both_or_cluster<'a>(
    edit: &ConfigEdit,
    key: &Key,
    node: &'a SettingsFile,
    cluster: &'a SettingsFile,
) -> Vec<&'a SettingsFile> {
    let lacks_table = edit.key != key.name && node.get(key.name).is_none();
    if lacks_table { vec![cluster] } else { vec![node, cluster] }
}

/// Whether a file has a value under `name`, which isn't a known setting. The `[ssv]` table doesn't
/// count.
fn has_stray(file: &SettingsFile, name: &str) -> bool {
    file.get(name).is_some_and(|value| name != SSV || !value.is_table())
}

/// Returns the file with the edit applied. Other invalid settings don't block the edit, so that
/// they can be repaired one by one.
fn edited(
    before: &SettingsFile,
    edit: &ConfigEdit,
    node: &Settings,
) -> Result<SettingsFile, UiError> {
    // Unsetting is refused if it causes a new problem, which means that it left a table incomplete.
    let Some(typed) = &edit.value else {
        let after = before.with_text(edit::unset(&before.text, &edit.key)?)?;
        return match after
            .problems
            .iter()
            .find(|problem| before.problem_with(&problem.key).is_none())
        {
            Some(ConfigProblem { key, .. }) => Err(UiError::value_refused(format!(
                "{key} is incomplete without {}. To remove the whole table: hearth config unset {key}",
                edit.key
            ))),
            None => Ok(after),
        };
    };

    let path = KeyPath::parse(&edit.key)?;
    // A redacted URL may stand for one that a cluster inherits from the node.
    let is_inherited = before.cluster.is_some()
        && path.key.scope == Scope::Both
        && (path.key.read)(&before.settings) == (path.key.read)(&Settings::default());
    let stored = (path.key.read)(if is_inherited { node } else { &before.settings });
    let set_in = |text: &str| {
        let text = edit::set(text, path, typed.reveal(), &stored)?;
        check_size(&text).map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
        before.with_text(text)
    };
    let after = set_in(&before.text)?;

    // Check a map's new entry on its own, in an empty file, so that other invalid entries don't
    // block it.
    let checked = if matches!(path.key.kind, Kind::Map(_)) { set_in("")? } else { after.clone() };
    if let Some(problem) = checked.problem_with(path.key.name) {
        return Err(refusal(path.key, problem));
    }
    limits::check(edit, path, before, &after)?;
    Ok(after)
}

fn refusal(key: &Key, problem: &ConfigProblem) -> UiError {
    let advice = match key.kind {
        Kind::Table(_) => {
            format!(" To set several fields at once: hearth config set {} FIELD=VALUE", key.name)
        }
        _ => String::new(),
    };
    UiError::value_refused(format!("Invalid value for {}: {}.{advice}", key.name, problem.reason))
}

/// Returns a warning for each risky difference between two versions of a file.
fn risks_of(before: &SettingsFile, after: &SettingsFile) -> Vec<String> {
    // Node-wide settings have no effect in a cluster's file.
    let used = KEYS.iter().filter(|key| before.cluster.is_none() || key.scope != Scope::Node);
    let risks = used.filter_map(|key| {
        // A malformed value is read as the default, but may have been meant as something else. So
        // treat its repair as a change, even if the new value is the default.
        let is_repaired =
            before.problem_with(key.name).is_some() && after.problem_with(key.name).is_none();
        let old = if is_repaired { "invalid".into() } else { (key.read)(&before.settings) };
        risk(key, &old, &(key.read)(&after.settings))
    });
    risks.map(str::to_owned).collect()
}
