//! Opens web pages in the system's browser: those that Hearth links to, and no others.

use hearth_api::display::DisplayRequest;
use hearth_api::error::UiError;
use hearth_api::web_pages::{is_explorer, is_linked_page};
use hearth_publisher::Repository;
use hearth_text::text;
use serde_json::Value;

use crate::node_connection::Endpoint;
use crate::opener::open_address;

/// Opens the request's URL if it's one of Hearth's fixed links, a release page, or a page of the
/// block explorer that the owner has chosen. The node at `endpoint` is asked for that explorer.
pub(crate) async fn open_page(endpoint: &Endpoint, request: &Value) -> Result<(), UiError> {
    let url = request.get("url").and_then(Value::as_str).unwrap_or_default();

    // Check against the repository that is built into the app, so that a compromised server can't
    // link to its own download.
    let is_own_page = Repository::for_this_build().is_some_and(|it| it.is_release_page(url));
    if !is_linked_page(url) && !is_own_page {
        let mut node = endpoint.connect().await?;
        let explorer = node.display(DisplayRequest {}).await?.explorer_url;
        if !explorer.is_some_and(|explorer| is_page_of(&explorer, url)) {
            return Err(UiError::value_refused(text!("explorer.none")));
        }
    }
    open_address(url).await
}

/// Whether `url` is a page of the block explorer. Its path may only contain letters, digits and
/// slashes, so that no program can interpret it as anything else.
fn is_page_of(explorer: &str, url: &str) -> bool {
    let page = url.strip_prefix(explorer).and_then(|rest| rest.strip_prefix('/'));
    is_explorer(explorer)
        && page.is_some_and(|page| page.chars().all(|c| c.is_ascii_alphanumeric() || c == '/'))
}

#[cfg(test)]
mod tests {
    use hearth_api::error::ErrorCode;
    use serde_json::json;

    use super::*;

    // Shows: web-pages
    #[test]
    fn only_pages_of_a_known_explorer_are_opened() {
        let explorer = "https://hoodi.beaconcha.in";
        for (explorer, url, opened) in [
            (explorer, "https://hoodi.beaconcha.in/validator/0x8d30", true),
            (explorer, "https://hoodi.beaconcha.in/slot/12", true),
            (explorer, "https://hoodi.beaconcha.in", false),
            (explorer, "https://hoodi.beaconcha.in.evil.example/slot/12", false),
            (explorer, "https://hoodi.beaconcha.in@evil.example/", false),
            (explorer, "https://hoodi.beaconcha.in/slot/12?next=//evil.example", false),
            (explorer, "https://hoodi.beaconcha.in/slot/$(id)", false),
            (explorer, "https://beaconcha.in/slot/12", false),
            (explorer, "file:///etc/passwd", false),
            (explorer, "", false),
            ("https://evil.example", "https://evil.example/slot/12", false),
        ] {
            assert_eq!(is_page_of(explorer, url), opened, "{url}");
        }
    }

    // Shows: web-pages
    #[tokio::test]
    async fn other_page_is_opened_only_if_the_node_confirms_it() {
        let folder = tempfile::tempdir().unwrap();
        for url in [
            "https://evil.example",
            "https://launchpad.ethereum.org.evil.example",
            "javascript:alert(1)",
        ] {
            let refused =
                open_page(&Endpoint::Folder(folder.path().into()), &json!({ "url": url }))
                    .await
                    .unwrap_err();
            assert_eq!(refused.code, ErrorCode::NotRunning, "{url}");
        }
    }
}
