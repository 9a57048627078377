//! Reads the forms of `clients.json` that earlier versions wrote.

use std::path::PathBuf;

use hearth_update::Download;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use crate::package::{Origin, Program};
use crate::recipe::Recipe;
use crate::release::Release;

/// A program as any version has stored it.
#[derive(Deserialize)]
struct StoredProgram {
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

impl<'de> Deserialize<'de> for Program {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let StoredProgram { recipe, origin } = StoredProgram::deserialize(deserializer)?;
        let origin = match origin {
            StoredOrigin::Catalogue(file) => {
                let version = recipe.version.clone();
                let version = version.ok_or_else(|| D::Error::missing_field("version"))?;
                Origin::Release(Release::listed(version, file))
            }
            StoredOrigin::Release(release) => Origin::Release(release),
            StoredOrigin::Owner(path) => Origin::Owner(path),
        };
        Ok(Self { recipe, origin })
    }
}
