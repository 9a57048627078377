//! Opens the manual in the system's browser. Each package includes it, so it needs no connection.

use std::env::consts::OS;
use std::path::{Path, PathBuf};

use hearth_api::error::{ErrorCode, UiError};
use hearth_publisher::Repository;
use hearth_text::text;
use serde::Deserialize;

use crate::opener::open_address;

/// The pages that the app links to.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ManualPage {
    Index,
    Servers,
}

impl ManualPage {
    /// The page's file in `docs`, without the extension.
    const fn name(self) -> &'static str {
        match self {
            Self::Index => "README",
            Self::Servers => "servers",
        }
    }
}

/// Opens the installed page, or the one in the publisher's repository if there is none.
pub(crate) async fn open_manual(page: ManualPage) -> Result<(), UiError> {
    let app = std::env::current_exe().unwrap_or_default();
    if let Some(file) = installed_page(OS, &app, page).filter(|file| file.is_file()) {
        return open_address(&file.to_string_lossy()).await;
    }

    let Some(repository) = Repository::for_this_build() else {
        return Err(UiError {
            message: text!("manual.missing.message"),
            remedy: text!("manual.missing.remedy", page = page.name()),
            ..UiError::new(ErrorCode::NotReady, None)
        });
    };
    open_address(&repository.manual_page(env!("CARGO_PKG_VERSION"), page.name())).await
}

/// Returns where the package for `system` installs a page, given the path of the app's binary.
fn installed_page(system: &str, app: &Path, page: ManualPage) -> Option<PathBuf> {
    let binaries = app.parent()?;
    let documents = match system {
        "windows" => binaries.to_owned(),
        "macos" => binaries.parent()?.join("Resources/documents"),
        _ => binaries.parent()?.join("share/doc/hearth"),
    };
    Some(documents.join("manual").join("docs").join(page.name()).with_extension("html"))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: web-pages
    #[test]
    fn page_is_where_each_package_installs_it() {
        for (system, app, documents) in [
            ("linux", "/usr/bin/hearth-app", "/usr/share/doc/hearth"),
            ("windows", "/Local/Hearth/hearth-app.exe", "/Local/Hearth"),
            (
                "macos",
                "/Applications/Hearth.app/Contents/MacOS/hearth-app",
                "/Applications/Hearth.app/Contents/Resources/documents",
            ),
        ] {
            let expected = Path::new(documents).join("manual/docs/servers.html");
            assert_eq!(installed_page(system, Path::new(app), ManualPage::Servers), Some(expected));
        }
    }

    #[test]
    fn linked_pages_are_in_the_manual() {
        let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
        for page in [ManualPage::Index, ManualPage::Servers] {
            assert!(docs.join(page.name()).with_extension("md").is_file(), "{page:?}");
        }
    }
}
