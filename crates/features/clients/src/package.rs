//! A *package* is the set of files that one client needs. Each is either a release that Hearth
//! downloads, or a file that the owner supplied.

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};

use hearth_text::text;
use hearth_types::typed::parse_path;
use hearth_update::Version;
use serde::{Deserialize, Serialize};

use crate::catalogue::Catalogue;
use crate::recipe::Recipe;
use crate::release::{Artifact, Evidence, Release};

/// Folder with one folder for each downloaded program.
pub(crate) const PROGRAMS: &str = "programs";
/// How many digits of the download's id go into the name of a program's folder.
const HASH_DIGITS: usize = 12;

/// A client with everything that it needs.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Package {
    /// The client itself.
    pub client: Program,
    /// The runtime that the client needs, such as Java.
    pub runtime: Option<Program>,
}

/// A client or runtime: its recipe, which says how to run it, and the origin of its files.
///
/// The module `migrations` deserializes it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Program {
    pub recipe: Box<Recipe>,
    /// Source of its files.
    pub origin: Origin,
}

/// Source of a program's files.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// Hearth downloads them.
    Release(Release),
    /// The path of a binary that the owner supplied.
    Owner(PathBuf),
}

/// Parses a path that was typed into the app, where no shell has expanded `~`.
pub(crate) fn typed_path(text: &str) -> PathBuf {
    parse_path(text, std::env::home_dir().as_deref(), cfg!(windows))
}

/// Checks the paths of the binaries that the owner supplied, and finds each one's recipe by its
/// file name. Blocks.
///
/// Errors: a sentence about the first path that isn't a known, executable binary.
pub(crate) fn own_programs(
    paths: &[String],
    catalogue: &Catalogue,
) -> Result<Vec<Program>, String> {
    let find = |path: &String| {
        let given = typed_path(path);
        let name = given.file_name().unwrap_or_default().to_string_lossy();

        // Require `.exe` on Windows, which would run a script through its shell.
        let real = match given.canonicalize() {
            Ok(real) if given.is_absolute() && real.is_file() && name.ends_with(EXE_SUFFIX) => real,
            _ => return Err(text!("clients.noProgram", path)),
        };

        let is_archive = [".zip", ".gz"].iter().any(|ending| name.to_lowercase().ends_with(ending));
        let recipe = catalogue.clients.iter().find(|recipe| !is_archive && recipe.is_called(&name));
        let recipe = recipe.ok_or_else(|| text!("clients.unknownProgram", path))?;

        // Keep the path as given, rather than its target. A package manager points its symlink at
        // each new version, and deletes the old one.
        let program =
            Program { recipe: recipe.clone().into(), origin: Origin::Owner(given.clone()) };
        if is_executable(&real) { Ok(program) } else { Err(text!("clients.notExecutable", path)) }
    };
    paths.iter().map(find).collect()
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    rustix::fs::access(path, rustix::fs::Access::EXEC_OK).is_ok()
}

#[cfg(not(unix))]
const fn is_executable(_: &Path) -> bool {
    true
}

impl Package {
    /// The package with the releases that a catalogue lists. `None` if the client or its runtime
    /// has none for this system.
    pub(crate) fn listed(recipe: &Recipe, catalogue: &Catalogue) -> Option<Self> {
        let program = |recipe: &Recipe| {
            Some(Program {
                origin: Origin::Release(recipe.listed()?),
                recipe: recipe.clone().into(),
            })
        };
        let runtime = match &recipe.runtime {
            Some(name) => Some(program(catalogue.named(name)?)?),
            None => None,
        };
        Some(Self { client: program(recipe)?, runtime })
    }

    pub(crate) fn programs(&self) -> impl Iterator<Item = &Program> {
        std::iter::once(&self.client).chain(&self.runtime)
    }

    pub(crate) fn name(&self) -> &str {
        &self.client.recipe.name
    }

    /// The client's version. `None` if the owner supplied the binary.
    pub(crate) fn version(&self) -> Option<&Version> {
        self.client.release().map(|release| &release.version)
    }

    /// Whether the client's download comes from a signed catalogue.
    pub(crate) fn is_listed(&self) -> bool {
        self.client
            .download()
            .is_some_and(|file| matches!(file.evidence, Evidence::Catalogue { .. }))
    }

    /// The ids of the files that Hearth downloads for this package.
    pub(crate) fn files(&self) -> Vec<String> {
        self.programs().filter_map(|program| Some(program.download()?.id())).collect()
    }

    /// Whether all of the package's downloads are among the `files` that the owner has seen.
    pub(crate) fn is_among(&self, files: &[String]) -> bool {
        self.files().iter().all(|file| files.contains(file))
    }

    /// The program to execute: the runtime if there is one, and otherwise the client.
    pub(crate) fn started(&self) -> &Program {
        self.runtime.as_ref().unwrap_or(&self.client)
    }
}

impl Program {
    pub(crate) const fn release(&self) -> Option<&Release> {
        match &self.origin {
            Origin::Release(release) => Some(release),
            Origin::Owner(_) => None,
        }
    }

    pub(crate) fn download(&self) -> Option<&Artifact> {
        self.release().map(|release| &release.file)
    }

    /// The folder with the program's files. For a download, it's relative to Hearth's own folder
    /// for the clients. For a binary that the owner supplied, it's absolute.
    pub(crate) fn home(&self) -> PathBuf {
        let Recipe { name, program, .. } = &*self.recipe;
        match &self.origin {
            Origin::Release(Release { version, file, .. }) => {
                let hash = String::from_iter(file.id().chars().take(HASH_DIGITS));
                Path::new(PROGRAMS).join(format!("{name}-{version}-{hash}").to_lowercase())
            }
            Origin::Owner(path) => {
                // The other files are next to the symlink's target. From there, go up as many
                // levels as the recipe's `program` path has.
                let real = path.canonicalize().unwrap_or_else(|_| path.clone());
                real.ancestors().nth(program.split('/').count()).unwrap_or(&real).to_owned()
            }
        }
    }

    /// The program's binary. The path is relative in the same cases as [`Self::home`].
    pub(crate) fn file(&self) -> PathBuf {
        match &self.origin {
            Origin::Release(_) => self.home().join(file_of(&self.recipe)),
            Origin::Owner(path) => path.clone(),
        }
    }

    /// What the program must be able to read: its whole folder, or only its binary. The path is
    /// relative in the same cases as [`Self::home`].
    pub(crate) fn readable(&self) -> PathBuf {
        if self.recipe.needs_folder { self.home() } else { self.file() }
    }
}

/// The path of a recipe's binary within its folder.
pub(crate) fn file_of(recipe: &Recipe) -> String {
    format!("{}{EXE_SUFFIX}", recipe.program)
}

#[cfg(test)]
mod tests {
    use hearth_update::this_system;

    use serde_json::json;

    use super::*;

    #[test]
    fn program_that_an_earlier_version_has_stored_keeps_its_folder() {
        let file = json!({ "name": "erigon.tar.gz", "url": "https://a/b", "bytes": 1, "sha256": "ab".repeat(32) });
        let recipe = json!({
            "name": "Erigon", "layer": "execution", "version": "3.6.1", "program": "erigon",
            "sources": { this_system(): "https://a/b" }, "files": { this_system(): file }, "proof": { "sums": "https://a/c" },
        });
        let stored = json!({ "recipe": recipe, "origin": { "catalogue": file } });
        let program: Program = serde_json::from_value(stored).unwrap();
        assert_eq!(program.home(), Path::new("programs/erigon-3.6.1-abababababab"));
        let written = serde_json::to_value(&program).unwrap();
        assert_eq!(written["origin"]["release"]["version"], "3.6.1");
        assert_eq!(serde_json::from_value::<Program>(written).unwrap(), program);
    }
}
