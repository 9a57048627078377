//! URLs of the releases in a GitHub repository. The release of a version has the tag `vVERSION`.

use crate::publisher_value;
use crate::values::split_once;

const BUILD_REPOSITORY: Option<&str> = publisher_value!("HEARTH_REPOSITORY");

const _: () = if let Some(url) = BUILD_REPOSITORY {
    assert!(
        is_repository_url(url),
        "HEARTH_REPOSITORY must look like https://github.com/OWNER/NAME"
    );
};

/// A repository on GitHub or GitHub Enterprise Server. Its URL is safe to use in a shell command.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Repository {
    url: String,
}

impl Repository {
    /// The repository that published this build, if the build names one.
    pub fn for_this_build() -> Option<Self> {
        Self::parse(BUILD_REPOSITORY?)
    }

    /// Parses a URL such as `https://github.com/OWNER/NAME`.
    pub fn parse(url: &str) -> Option<Self> {
        if !is_repository_url(url) {
            return None;
        }
        Some(Self { url: url.trim_end_matches('/').trim_end_matches(".git").to_owned() })
    }

    /// URL of the REST endpoint that lists the releases. GitHub Enterprise Server has its API under
    /// `/api/v3`.
    pub fn releases_endpoint(&self) -> String {
        let (scheme, rest) = self.url.split_once("://").unwrap_or_default();
        match split_once(rest, b'/') {
            ("github.com", path) => format!("https://api.github.com/repos/{path}/releases"),
            (host, path) => format!("{scheme}://{host}/api/v3/repos/{path}/releases"),
        }
    }

    /// Web page with the notes and downloads of a release.
    pub fn release_page(&self, version: &str) -> String {
        format!("{}/releases/tag/v{version}", self.url)
    }

    /// Whether `url` is the page of a release in this repository.
    pub fn is_release_page(&self, url: &str) -> bool {
        url.strip_prefix(&self.release_page("")).is_some_and(is_plain_name)
    }

    /// Web page of a release's manual. `name` is its file in `docs`, without the extension.
    pub fn manual_page(&self, version: &str, name: &str) -> String {
        format!("{}/blob/v{version}/docs/{name}.md", self.url)
    }

    /// Shell command that downloads, verifies and installs a release on a Debian or Ubuntu server.
    pub fn server_install_command(&self, version: &str) -> String {
        let downloads = format!("{}/releases/download/v{version}", self.url);
        let package = format!("hearth_{version}_$(dpkg --print-architecture).deb");
        [
            format!("deb={package}"),
            format!("curl -fL --remote-name-all \"{downloads}/{{$deb,SHA256SUMS}}\""),
            "grep -F \"$deb\" SHA256SUMS | sha256sum -c".to_owned(),
            "sudo apt install --no-install-recommends \"./$deb\"".to_owned(),
        ]
        .join(" && ")
    }
}

/// Whether `url` has the form `https://HOST[:PORT]/OWNER/NAME`. It's `const`, so that the build can
/// check `HEARTH_REPOSITORY`.
const fn is_repository_url(url: &str) -> bool {
    let (scheme, rest) = split_once(url, b'/');
    let (between_slashes, rest) = split_once(rest, b'/');
    let (authority, path) = split_once(rest, b'/');
    let (host, port) = split_once(authority, b':');
    let (owner, rest) = split_once(path, b'/');
    let (name, rest) = split_once(rest, b'/');

    // Plain HTTP is only for a mock on this computer.
    let is_secure =
        matches!((scheme.as_bytes(), host.as_bytes()), (b"https:", _) | (b"http:", b"127.0.0.1"));
    let has_host = between_slashes.is_empty()
        && is_plain_name(host)
        && (port.is_empty() || is_plain_name(port));
    is_secure && has_host && is_plain_name(owner) && is_plain_name(name) && rest.is_empty()
}

/// Whether `name` is non-empty, and has no characters with a meaning in a URL or a shell.
const fn is_plain_name(name: &str) -> bool {
    let mut unread = name.as_bytes();
    while let [first, rest @ ..] = unread {
        if !first.is_ascii_alphanumeric() && !matches!(first, b'.' | b'-' | b'_') {
            return false;
        }
        unread = rest;
    }
    !name.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoint_follows_from_the_url() {
        let on_github = Some("https://api.github.com/repos/OWNER/NAME/releases");
        for (url, expected) in [
            ("https://github.com/OWNER/NAME", on_github),
            ("https://github.com/OWNER/NAME/", on_github),
            ("https://github.com/OWNER/NAME.git", on_github),
            (
                "https://git.example:8443/a/b",
                Some("https://git.example:8443/api/v3/repos/a/b/releases"),
            ),
            ("OWNER/NAME", None),
            ("http://git.example/a/b", None),
            ("https://git.example/a", None),
            ("https://git.example/a/b/releases", None),
            ("https://user:token@git.example/a/b", None),
            ("https://git.example/a/$b", None),
        ] {
            let endpoint = Repository::parse(url).map(|repository| repository.releases_endpoint());
            assert_eq!(endpoint.as_deref(), expected, "{url}");
        }
    }

    // Shows: web-pages
    #[test]
    fn only_its_own_release_pages_are_recognized() {
        let repository = Repository::parse("https://git.example/a/b").unwrap();
        assert!(repository.is_release_page(&repository.release_page("1.2.3-beta.1")));

        for url in [
            "https://git.example/a/other/releases/tag/v1.2.3",
            "https://git.example/a/b/releases/tag/v1/../../../../other",
            "https://git.example/a/b/releases/tag/v1.2.3?next=other",
            "https://git.example/a/b/issues/1",
        ] {
            assert!(!repository.is_release_page(url), "{url}");
        }
    }
}
