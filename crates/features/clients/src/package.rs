//! Files of a client: downloads of the catalogue, or those of the owner.

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};

use hearth_text::text;
use hearth_update::{Download, Version, this_system};
use serde::{Deserialize, Serialize};

use crate::catalogue::Catalogue;
use crate::recipe::Recipe;

/// Folder with one folder for each downloaded program.
pub(crate) const PROGRAMS: &str = "programs";
/// Digits of its hash in the name of that folder.
const HASH_DIGITS: usize = 12;

/// A client with everything that it needs.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Package {
    pub(crate) client: Program,
    pub(crate) runtime: Option<Program>,
}

/// A recipe with its files.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Program {
    pub(crate) recipe: Box<Recipe>,
    pub(crate) origin: Origin,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Origin {
    Catalogue(Download),
    /// Path of the program.
    Owner(PathBuf),
}

/// Downloads of the owner, with their recipes.
#[derive(Debug, Default)]
pub(crate) struct OwnPrograms<'a>(pub(crate) Vec<(&'a Recipe, PathBuf)>);

impl<'a> OwnPrograms<'a> {
    /// Finds the recipe for each path. Blocks. Errors: a sentence about the first path that has none.
    pub(crate) fn find(paths: &[String], catalogue: &'a Catalogue) -> Result<Self, String> {
        let find = |path: &String| {
            let given = Path::new(path);
            let name = given.file_name().unwrap_or_default().to_string_lossy();
            // Windows would run a script through its shell.
            let real = given.canonicalize().ok().filter(|real| real.is_file() && name.ends_with(EXE_SUFFIX));
            let real = real.filter(|_| given.is_absolute()).ok_or_else(|| text!("clients.noProgram", path))?;
            let is_archive = [".zip", ".gz"].iter().any(|ending| name.to_lowercase().ends_with(ending));
            let recipe = catalogue.clients.iter().find(|recipe| !is_archive && recipe.is_called(&name));
            let recipe = recipe.ok_or_else(|| text!("clients.unknownProgram", path))?;
            if is_executable(&real) { Ok((recipe, real)) } else { Err(text!("clients.notExecutable", path)) }
        };
        paths.iter().map(find).collect::<Result<_, _>>().map(Self)
    }

    fn program(&self, recipe: &Recipe) -> Option<Program> {
        let own = self.0.iter().find(|(known, _)| known.name == recipe.name);
        let own = own.map(|(_, path)| Origin::Owner(path.clone()));
        let origin = own.or_else(|| recipe.files.get(&this_system()).cloned().map(Origin::Catalogue))?;
        Some(Program { recipe: recipe.clone().into(), origin })
    }

    /// Package of a client. Errors: a sentence with the download that is missing.
    pub(crate) fn package(&self, recipe: &Recipe, catalogue: &Catalogue) -> Result<Package, String> {
        let program = |recipe: &Recipe| {
            let name = &recipe.name;
            let url = recipe.sources.get(&this_system());
            self.program(recipe).ok_or_else(|| match url {
                Some(url) => text!("clients.needsProgram", name, url),
                None => text!("clients.otherSystem", name),
            })
        };
        let runtime =
            |name: &String| program(catalogue.named(name).ok_or_else(|| text!("clients.otherSystem", name))?);
        Ok(Package { client: program(recipe)?, runtime: recipe.runtime.as_ref().map(runtime).transpose()? })
    }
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
    pub(crate) fn programs(&self) -> impl Iterator<Item = &Program> {
        std::iter::once(&self.client).chain(&self.runtime)
    }

    pub(crate) fn name(&self) -> &str {
        &self.client.recipe.name
    }

    /// `None`: the owner has downloaded it.
    pub(crate) fn version(&self) -> Option<&Version> {
        self.client.download().map(|_| &self.client.recipe.version)
    }

    /// The program that is started.
    pub(crate) fn started(&self) -> &Program {
        self.runtime.as_ref().unwrap_or(&self.client)
    }
}

impl Program {
    pub(crate) const fn download(&self) -> Option<&Download> {
        match &self.origin {
            Origin::Catalogue(download) => Some(download),
            Origin::Owner(_) => None,
        }
    }

    /// Folder with its files. It is relative to the folder of the clients, unless it belongs to the owner.
    pub(crate) fn home(&self) -> PathBuf {
        let Recipe { name, version, program, .. } = &*self.recipe;
        match &self.origin {
            Origin::Catalogue(download) => {
                let hash = download.sha256.get(..HASH_DIGITS).unwrap_or_default();
                Path::new(PROGRAMS).join(format!("{name}-{version}-{hash}").to_lowercase())
            }
            Origin::Owner(path) => path.ancestors().nth(program.split('/').count()).unwrap_or(path).to_owned(),
        }
    }

    /// Its file, in the same way.
    pub(crate) fn file(&self) -> PathBuf {
        match &self.origin {
            Origin::Catalogue(_) => self.home().join(file_of(&self.recipe)),
            Origin::Owner(path) => path.clone(),
        }
    }

    /// Files that it must be able to read, in the same way.
    pub(crate) fn readable(&self) -> PathBuf {
        if self.recipe.needs_folder { self.home() } else { self.file() }
    }
}

/// Path of a program in its folder.
pub(crate) fn file_of(recipe: &Recipe) -> String {
    format!("{}{EXE_SUFFIX}", recipe.program)
}
