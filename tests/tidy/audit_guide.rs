//! Checks that the files, items and tests that the guide for auditors cites exist.

use std::fs;
use std::path::PathBuf;

use hearth_tests::workspace;
use regex::Regex;

/// A name in backticks, the word "in", and a link to the file that has it.
const CITATION: &str = r"`([\w:]+)`\s+in\s+\[[^\]]+\]\(([^)]+)\)";

fn resolve(link: &str) -> PathBuf {
    workspace().join("docs/internals").join(link)
}

fn read(link: &str) -> String {
    fs::read_to_string(resolve(link)).expect(link).replace("\r\n", "\n")
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

#[test]
fn linked_files_exist() {
    let page = read("audit.md");
    for link in regex(r"\]\(([^)#]+)").captures_iter(&page) {
        assert!(resolve(&link[1]).exists(), "audit.md: {} does not exist", &link[1]);
    }
}

#[test]
fn cited_items_are_defined_in_their_files() {
    let page = read("audit.md");
    for citation in regex(CITATION).captures_iter(&page) {
        let source = read(&citation[2]);
        // In `Type::method`, the file must have both.
        for name in citation[1].split("::") {
            let definition = regex(&format!(r"\b(fn|struct|enum|const|impl(<.*>)?) {name}\b"));
            assert!(definition.is_match(&source), "audit.md: {} has no {name}", &citation[2]);
        }
    }
}

#[test]
fn every_invariant_cites_code_and_tests() {
    let page = read("audit.md");
    let citation = regex(CITATION);
    let tables = page.split("| Invariant | Code | Tests |\n").skip(1);
    let rows: Vec<&str> = tables
        .flat_map(|table| table.lines().skip(1).take_while(|line| line.starts_with('|')))
        .collect();
    assert!(rows.len() > 10, "audit.md: {} invariants", rows.len());

    for row in rows {
        let mut cells = row.split('|').skip(2);
        let code = cells.next().unwrap_or_default();
        let tests = cells.next().unwrap_or_default();
        for cell in [code, tests] {
            // A name in any other form would go unchecked.
            let has_other_names = citation.replace_all(cell, "").contains('`');
            assert!(citation.is_match(cell) && !has_other_names, "audit.md: {row}");
        }

        for test in citation.captures_iter(tests) {
            let name = &test[1];
            let definition =
                regex(&format!(r"#\[(tokio::)?test\b.*\s+(#\[.*\s+)*(async )?fn {name}\("));
            assert!(definition.is_match(&read(&test[2])), "audit.md: {name} is not a test");
        }
    }
}
