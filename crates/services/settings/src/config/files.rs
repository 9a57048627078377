//! Settings files, read one setting at a time so that an invalid one can be repaired.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use hearth_home::folder::{cluster_folders, refuse_newer};
use hearth_model::error::{ErrorCode, UiError};
use hearth_model::settings::{ConfigProblem, ConfigTarget};
use toml::{Table, Value};

use super::problems::check_entries;
use crate::settings::{FILE_NAME, Settings, read_text, syntax_error};

/// The settings files that a request refers to.
pub(super) struct Files {
    pub(super) node: SettingsFile,
    /// The files of the targeted clusters in `clusters/`.
    pub(super) clusters: Vec<SettingsFile>,
    /// Whether the data directory itself is one of the targeted clusters, so that the node's file
    /// is also that cluster's.
    pub(super) node_is_cluster: bool,
}

impl Files {
    pub(super) fn read(home: &Path, target: &ConfigTarget) -> Result<Self, UiError> {
        let mut folders = cluster_folders(home)
            .map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;
        match target {
            ConfigTarget::Automatic => {}
            ConfigTarget::Node => folders = vec![home.to_owned()],
            ConfigTarget::Cluster(name) => {
                folders.retain(|folder| folder != home && directory_name(folder) == *name);
                if folders.is_empty() {
                    return Err(UiError::value_refused("This node has no such cluster."));
                }
            }
        }

        let node_is_cluster = folders.iter().any(|folder| folder == home);
        let clusters = folders.iter().filter(|folder| *folder != home);
        let clusters =
            clusters.map(|folder| SettingsFile::read(folder, Some(directory_name(folder))));
        Ok(Self {
            node: SettingsFile::read(home, None)?,
            clusters: clusters.collect::<Result<_, _>>()?,
            node_is_cluster,
        })
    }

    pub(super) fn has_several_clusters(&self) -> bool {
        self.clusters.len() + usize::from(self.node_is_cluster) > 1
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &SettingsFile> {
        std::iter::once(&self.node).chain(&self.clusters)
    }
}

fn directory_name(folder: &Path) -> String {
    folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// One `settings.toml`.
#[derive(Clone)]
pub(super) struct SettingsFile {
    pub(super) folder: PathBuf,
    /// Name of the directory in `clusters/`. `None`: this is the node's file.
    pub(super) cluster: Option<String>,
    pub(super) text: String,
    table: Table,
    /// The parsed settings. A malformed one has its default value.
    pub(super) settings: Settings,
    pub(super) problems: Vec<ConfigProblem>,
}

impl SettingsFile {
    fn read(folder: &Path, cluster: Option<String>) -> Result<Self, UiError> {
        refuse_newer(folder).map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;
        let text = match read_text(folder) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            Err(error) => {
                let details = format!("{}: {error}", folder.join(FILE_NAME).display());
                return Err(UiError::because(ErrorCode::Unreadable, details));
            }
        };
        Self::parse(folder, cluster, text)
    }

    /// This file with another text.
    pub(super) fn with_text(&self, text: String) -> Result<Self, UiError> {
        Self::parse(&self.folder, self.cluster.clone(), text)
    }

    /// An invalid entry is listed in `problems`, and doesn't affect the others.
    fn parse(folder: &Path, cluster: Option<String>, text: String) -> Result<Self, UiError> {
        let path = folder.join(FILE_NAME);
        let Ok(table) = text.parse::<Table>() else {
            return Err(UiError {
                message: format!("{} isn't valid TOML ({}).", path.display(), syntax_error(&text)),
                remedy: "Correct that line in a text editor.".to_owned(),
                ..UiError::new(ErrorCode::Unreadable, None)
            });
        };

        let (settings, mut problems) = check_entries(&text, &table);
        for problem in &mut problems {
            problem.file = path.display().to_string();
            problem.cluster.clone_from(&cluster);
        }
        Ok(Self { folder: folder.to_owned(), cluster, text, table, settings, problems })
    }

    pub(super) fn path(&self) -> String {
        self.folder.join(FILE_NAME).display().to_string()
    }

    /// Value at a dotted name, whether or not that's a valid setting.
    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        let mut parts = name.split('.');
        let first = self.table.get(parts.next()?)?;
        parts.try_fold(first, |value, part| value.get(part))
    }

    pub(super) fn problem_with(&self, key: &str) -> Option<&ConfigProblem> {
        self.problems.iter().find(|problem| problem.key == key)
    }
}
