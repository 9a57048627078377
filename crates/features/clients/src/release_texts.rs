//! Describes a client's release to the owner, or why none was found.

use hearth_api::clients::ClientRelease;
use hearth_api::web_pages::is_linked_page;
use hearth_text::text;
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};

use crate::makers::{NoRelease, NoReleaseKind};
use crate::package::Package;
use crate::release::{Evidence, Release};

/// Explains a failed lookup to the owner. For a rate limit, it adds the minutes to wait.
pub(crate) fn explain(NoRelease { sentence, kind }: &NoRelease, now_ms: u64) -> String {
    let NoReleaseKind::Limited { until_ms } = kind else { return sentence.clone() };
    let n = until_ms.saturating_sub(now_ms).clamp(1, HOUR_MS).div_ceil(MINUTE_MS);
    text!("clients.release.limited", sentence, n)
}

impl Package {
    /// The client's name, with its version if that's known.
    pub(crate) fn title(&self) -> String {
        self.version()
            .map_or_else(|| self.name().to_owned(), |version| format!("{} {version}", self.name()))
    }

    /// Describes the release for the owner. `None` if the owner supplied the binary.
    pub(crate) fn describe(&self, now_ms: u64) -> Option<ClientRelease> {
        let Release { version, published_ms, notes, file } = self.client.release()?;
        let age = published_ms.map(|at_ms| match now_ms.saturating_sub(at_ms) / DAY_MS {
            0 => text!("clients.release.today"),
            n => text!("clients.release.age", n),
        });
        let proof = match file.evidence {
            Evidence::Catalogue { .. } => text!("clients.release.catalogue"),
            Evidence::Digest { .. } => text!("clients.release.digest"),
            Evidence::Signature { .. } => text!("clients.release.signature"),
        };
        let runtime = self.runtime.as_ref().and_then(|it| {
            Some(text!(
                "clients.release.runtime",
                name = it.recipe.name,
                version = it.release()?.version
            ))
        });

        Some(ClientRelease {
            version: version.to_string(),
            published_ms: *published_ms,
            notes: notes.clone().filter(|url| is_linked_page(url)),
            description: Vec::from_iter([age, Some(proof), runtime].into_iter().flatten())
                .join(" "),
            files: self.files(),
        })
    }
}
