//! Reads the pages in `docs`.

#![allow(clippy::unwrap_used, reason = "a test may fail")]

use std::collections::BTreeMap;
use std::fs;

use hearth_tests::workspace;

/// Names of the pages below a folder of `docs`. `prefix` is empty, or ends with a slash.
pub(crate) fn pages_in(prefix: &str) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(workspace().join("docs").join(prefix)).unwrap() {
        let entry = entry.unwrap();
        let name = format!("{prefix}{}", entry.file_name().to_str().unwrap());
        if entry.path().is_dir() {
            names.extend(pages_in(&format!("{name}/")));
        } else if let Some(page) = name.strip_suffix(".md") {
            names.push(page.to_owned());
        }
    }
    names
}

/// Text of a page such as `servers`, or of a section such as `stake#forced-exit`.
pub(crate) fn page(name: &str) -> String {
    match name.split_once('#') {
        Some((name, anchor)) => sections(name).remove(anchor).unwrap(),
        None => fs::read_to_string(workspace().join(format!("docs/{name}.md"))).unwrap(),
    }
}

/// Text of each main section of a page, by its anchor.
fn sections(name: &str) -> BTreeMap<String, String> {
    let page = page(name);
    let sections = page.split("\n## ").skip(1).map(|section| section.split_once('\n').unwrap());
    sections
        .map(|(title, text)| (title.to_lowercase().replace(' ', "-"), text.to_owned()))
        .collect()
}
