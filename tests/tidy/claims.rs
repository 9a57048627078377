//! Compares the claims in tables of the documents with their tests. The last column of such a table
//! has a short name, and the line `// Shows: NAME` is above the test that fails if the claim is
//! false. The warning in the README is compared with the one of the program, and the page on
//! slashing protection with the list of known slashings.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_api::earnings::REAL_MONEY_WARNING;
use hearth_api::slashings::known_slashings;

/// Pages with claims.
const PAGES: [&str; 3] = [SECURITY, "docs/internals/fault-tolerance.md", SLASHING_PROTECTION];
const SECURITY: &str = "docs/internals/security.md";
const SLASHING_PROTECTION: &str = "docs/internals/slashing-protection.md";
/// Heading of a section of [`SECURITY`], on a line of its own.
const WHO_CAN_DO_WHAT: &str = "\n## Who can do what to the stake\n";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .expect("the tests are in a folder of the project")
}

fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).expect("a folder of the project") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

/// Names of claims above tests, each with the file of one such test.
fn shown_by_tests() -> BTreeMap<String, PathBuf> {
    let mut files = Vec::new();
    for folder in ["crates", "tests", "src-tauri/src"] {
        sources(&root().join(folder), &mut files);
    }
    let mut shown = BTreeMap::new();
    for file in files {
        let text = std::fs::read_to_string(&file).expect("a source file");
        let mut lines = text.lines().map(str::trim).peekable();
        while let Some(line) = lines.next() {
            let Some(names) = line.strip_prefix("// Shows: ") else { continue };
            let next = lines.peek().copied().unwrap_or_default();
            assert!(next.starts_with("#["), "{}: no test follows {line:?}", file.display());
            shown.extend(names.split(", ").map(|name| (name.to_owned(), file.clone())));
        }
    }
    shown
}

/// Last cells of the rows in tables whose last column is `test` or `Test`.
fn claims(page: &str) -> Vec<&str> {
    let mut claims = Vec::new();
    let mut in_table = false;
    for line in page.lines() {
        let cell = line.strip_suffix('|').and_then(|row| row.rsplit('|').next()).map(str::trim);
        match cell {
            None => in_table = false,
            Some("test" | "Test") => in_table = true,
            Some(cell) if in_table && !cell.starts_with("---") => claims.push(cell),
            Some(_) => {}
        }
    }
    claims
}

/// The security page's section on who can do what, without its heading.
fn who_can_do_what() -> String {
    let page = std::fs::read_to_string(root().join(SECURITY)).expect("a page of the project");
    let page = page.replace("\r\n", "\n");
    let (_, rest) = page.split_once(WHO_CAN_DO_WHAT).expect("the section on who can do what");
    rest.split_once("\n## ").map_or(rest, |(section, _)| section).to_owned()
}

#[test]
fn claims_have_tests_and_marked_tests_have_claims() {
    let shown = shown_by_tests();
    let mut claimed = BTreeSet::new();
    for page in PAGES {
        let text = std::fs::read_to_string(root().join(page)).expect("a page of the project");
        let rows = claims(&text);
        assert!(rows.len() > 10, "{page}: {} claims", rows.len());
        for row in rows {
            let names: Vec<&str> = row.split('`').skip(1).step_by(2).collect();
            assert!(!names.is_empty(), "{page}: a claim has no test: {row:?}");
            for name in names {
                assert!(shown.contains_key(name), "{page}: no test shows `{name}`");
                claimed.insert(name.to_owned());
            }
        }
    }
    let unclaimed: Vec<_> = shown.iter().filter(|(name, _)| !claimed.contains(*name)).collect();
    assert!(unclaimed.is_empty(), "tests of unknown claims: {unclaimed:?}");
}

#[test]
fn program_warns_of_real_money_as_long_as_the_readme_does() {
    let readme = std::fs::read_to_string(root().join("README.md")).expect("a page of the project");
    let warning = REAL_MONEY_WARNING.unwrap_or("real money");
    assert_eq!(readme.contains(warning), REAL_MONEY_WARNING.is_some(), "{REAL_MONEY_WARNING:?}");
}

#[test]
fn page_on_slashing_protection_has_exactly_the_known_slashings() {
    let page =
        std::fs::read_to_string(root().join(SLASHING_PROTECTION)).expect("a page of the project");
    let listed: Vec<&str> = page.lines().filter(|line| line.contains("| [report](https")).collect();
    let rows = known_slashings().iter().map(|known| {
        let texts = format!("{} | {} | {}", known.network, known.validators, known.cause);
        format!("| {} | {texts} | {} | [report]({}) |", known.date, known.prevention, known.source)
    });
    assert_eq!(listed, rows.collect::<Vec<_>>());
}

// Shows: usual-thresholds
#[test]
fn pages_have_the_thresholds_of_the_program() {
    let guide = "docs/how-it-works.md";
    let guide_text = std::fs::read_to_string(root().join(guide)).expect("a page of the project");
    for (name, page) in [(SECURITY, who_can_do_what()), (guide, guide_text)] {
        for operators in [3_u8, 4, 7, 10] {
            let needed = hearth_types::Threshold::default_for(operators).count();
            let row = format!("| {operators} | {needed} | {} |", usize::from(operators) - needed);
            assert!(page.contains(&row), "{name}: {row}");
        }
    }
}

#[test]
fn section_on_who_can_do_what_states_nothing_outside_its_tables() {
    let section = who_can_do_what();
    let rows = claims(&section).len();
    assert!(rows > 10, "{rows} claims");
    let text = section.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    // Two lines explain the section. Each table has two lines of heading.
    assert_eq!(text.count(), 2 + 2 * section.matches("| Test |").count() + rows);
}
