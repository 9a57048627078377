//! Reads the forms of `clients.json` that earlier versions wrote.

use std::path::PathBuf;

use hearth_update::Download;
use serde::Deserialize;

use crate::package::{Origin, Program};
use crate::recipe::Recipe;
use crate::release::Release;

/// A program as any version has stored it.
#[derive(Deserialize)]
pub(crate) struct StoredProgram {
    recipe: Box<Recipe>,
    origin: StoredOrigin,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum StoredOrigin {
    /// Up to 0.3.0, a download that a catalogue lists. Its version is in the recipe.
    Catalogue(Download),
    Release(Release),
    Owner(PathBuf),
}

impl TryFrom<StoredProgram> for Program {
    type Error = &'static str;

    fn try_from(StoredProgram { recipe, origin }: StoredProgram) -> Result<Self, Self::Error> {
        let origin = match origin {
            StoredOrigin::Catalogue(file) => Origin::Release(Release::listed(
                recipe.version.clone().ok_or("missing field `version`")?,
                file,
            )),
            StoredOrigin::Release(release) => Origin::Release(release),
            StoredOrigin::Owner(path) => Origin::Owner(path),
        };
        Ok(Self { recipe, origin })
    }
}
