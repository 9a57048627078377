//! Renders the manual as HTML, so that a package can be read offline in any browser.
//!
//! The pages keep the layout of the repository, so `docs/install.md` becomes
//! `manual/docs/install.html` and relative links stay valid.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context, Result};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};

const INDEX: &str = "docs/README.md";
const TEMPLATE: &str = include_str!("manual.html");

/// A rendered page, with the pages that it links to and the pictures that it shows.
struct Page {
    html: String,
    linked: Vec<PathBuf>,
    pictures: Vec<PathBuf>,
}

/// Writes the manual's index to `out`, with every page that can be reached from it and the
/// pictures. `source` is the top folder of the repository.
pub(crate) fn write(source: &Path, out: &Path) -> Result<()> {
    let mut written = BTreeSet::new();
    let mut pending = vec![PathBuf::from(INDEX)];
    while let Some(path) = pending.pop() {
        if !written.insert(path.clone()) {
            continue;
        }

        let markdown = fs::read_to_string(source.join(&path))
            .with_context(|| format!("cannot read the page {}", path.display()))?;
        let page = render(&path, &markdown);
        write_file(&out.join(&path).with_extension("html"), page.html.as_bytes())?;
        for picture in page.pictures {
            let bytes = fs::read(source.join(&picture))
                .with_context(|| format!("cannot read the picture {}", picture.display()))?;
            write_file(&out.join(picture), &bytes)?;
        }
        pending.extend(page.linked);
    }
    Ok(())
}

fn write_file(path: &Path, bytes: &[u8]) -> Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(path, bytes).with_context(|| format!("cannot write {}", path.display()))
}

/// Renders the page at `path`, which is relative to the top of the repository.
fn render(path: &Path, markdown: &str) -> Page {
    let folder = path.parent().unwrap_or(Path::new(""));
    let mut events = Vec::new();
    let mut linked = Vec::new();
    let mut is_link_dropped = false;
    for mut event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match &mut event {
            Event::Start(Tag::Link { dest_url, .. }) if is_other_file(dest_url) => {
                let (file, anchor) = dest_url.split_once('#').unwrap_or((dest_url, ""));
                let target = resolve(folder, file);
                // The source code and its notes aren't in a package, so only the link's text stays.
                let (Some(name), true) = (file.strip_suffix(".md"), is_in_manual(&target)) else {
                    is_link_dropped = true;
                    continue;
                };
                linked.push(target);
                *dest_url = format!("{name}.html#{anchor}").trim_end_matches('#').to_owned().into();
            }
            Event::End(TagEnd::Link) if is_link_dropped => {
                is_link_dropped = false;
                continue;
            }
            _ => {}
        }
        events.push(event);
    }
    add_anchors(&mut events);

    let mut body = String::new();
    html::push_html(&mut body, events.into_iter());
    // Most pictures are written as HTML in the source, so they have no event of their own.
    let sources = body.split(" src=\"").skip(1).filter_map(|rest| rest.split('"').next());
    let pictures =
        sources.filter(|url| is_other_file(url)).map(|url| resolve(folder, url)).collect();

    let top = "../".repeat(folder.components().count());
    let html = TEMPLATE
        .replace("{version}", env!("CARGO_PKG_VERSION"))
        .replace("{index}", &format!("{top}{}", INDEX.replace(".md", ".html")))
        .replace("{body}", &body);
    Page { html, linked, pictures }
}

/// Whether a link leads to another file of the repository, rather than the web or its own page.
fn is_other_file(url: &str) -> bool {
    !url.starts_with('#') && !url.contains(':')
}

fn is_in_manual(path: &Path) -> bool {
    path.starts_with("docs") || path.components().count() == 1
}

/// Joins a relative link to the folder of its page, without `..` in the result.
fn resolve(folder: &Path, link: &str) -> PathBuf {
    let mut path = folder.to_owned();
    for part in Path::new(link).components() {
        match part {
            Component::ParentDir => drop(path.pop()),
            Component::Normal(name) => path.push(name),
            _ => {}
        }
    }
    path
}

/// Gives each heading the anchor that it has on GitHub, because that's what the links use.
fn add_anchors(events: &mut [Event]) {
    let mut uses = BTreeMap::<String, usize>::new();
    let mut heading = String::new();
    let mut open_id = None;
    for event in events {
        match event {
            Event::Start(Tag::Heading { id, .. }) => {
                open_id = Some(id);
                heading.clear();
            }
            Event::Text(text) | Event::Code(text) => heading.push_str(text),
            Event::End(TagEnd::Heading(_)) => {
                let name = anchor(&heading);
                let earlier = uses.entry(name.clone()).or_default();
                let name = if *earlier == 0 { name } else { format!("{name}-{earlier}") };
                *earlier += 1;

                if let Some(id) = open_id.take() {
                    *id = Some(name.into());
                }
            }
            _ => {}
        }
    }
}

fn anchor(heading: &str) -> String {
    let is_kept = |c: &char| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_');
    heading.to_lowercase().chars().filter(is_kept).collect::<String>().replace(' ', "-")
}

#[cfg(test)]
mod tests {
    use walkdir::WalkDir;
    use xtask::steps::root;

    use super::*;

    #[test]
    fn links_lead_to_pages_and_source_files_become_text() {
        let markdown = "[a](../install.md#linux) [b](../../SECURITY.md) [c](../../ui/README.md) \
                        [d](#top) [e](https://example.org/a.md)";
        let page = render(Path::new("docs/internals/files.md"), markdown);

        let links = "<a href=\"../install.html#linux\">a</a> <a href=\"../../SECURITY.html\">b</a> c \
                     <a href=\"#top\">d</a> <a href=\"https://example.org/a.md\">e</a>";
        assert!(page.html.contains(links), "{}", page.html);
        assert!(page.html.contains("href=\"../../docs/README.html\""));
        assert_eq!(page.linked, ["docs/install.md", "SECURITY.md"].map(PathBuf::from));
    }

    #[test]
    fn headings_have_the_anchors_of_github() {
        let markdown = "# Your node isn't signing\n## `settings.toml`\n## Exit\ntext\n### Exit";
        let html = render(Path::new("README.md"), markdown).html;
        for id in ["your-node-isnt-signing", "settingstoml", "exit", "exit-1"] {
            assert!(html.contains(&format!(" id=\"{id}\"")), "{id}: {html}");
        }
    }

    #[test]
    fn manual_has_no_dead_link_and_no_missing_picture() {
        let out = tempfile::tempdir().unwrap();
        write(&root(), out.path()).unwrap();

        let mut checked = 0;
        let mut dead = Vec::new();
        for page in WalkDir::new(out.path()).into_iter().map(Result::unwrap) {
            if page.path().extension().is_none_or(|extension| extension != "html") {
                continue;
            }

            let html = fs::read_to_string(page.path()).unwrap();
            let links = html.split(" href=\"").skip(1).chain(html.split(" src=\"").skip(1));
            let links = links.map(|rest| rest.split('"').next().unwrap());
            for link in links.filter(|link| !link.contains(':')) {
                checked += 1;
                if !leads_somewhere(page.path(), link) {
                    dead.push(format!("{}: {link}", page.file_name().display()));
                }
            }
        }
        assert!(checked > 500, "only {checked} links were found");
        assert!(dead.is_empty(), "{dead:#?}");
    }

    #[test]
    fn windows_uninstaller_names_each_folder_of_the_manual() {
        let out = tempfile::tempdir().unwrap();
        write(&root(), &out.path().join("manual")).unwrap();

        let script = fs::read_to_string(root().join("installers/windows/hearth.nsi")).unwrap();
        let entries = WalkDir::new(out.path()).min_depth(1).into_iter().map(Result::unwrap);
        for folder in entries.filter(|entry| entry.file_type().is_dir()) {
            let name = folder.path().strip_prefix(out.path()).unwrap().display().to_string();
            let line = format!("!insertmacro RemovePages \"{}\"", name.replace('/', "\\"));
            assert!(script.contains(&line), "{line}");
        }
    }

    fn leads_somewhere(page: &Path, link: &str) -> bool {
        let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
        let target = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
        if anchor.is_empty() {
            return target.is_file();
        }
        fs::read_to_string(target).is_ok_and(|html| html.contains(&format!(" id=\"{anchor}\"")))
    }
}
