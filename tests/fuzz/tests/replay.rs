//! Runs every target with all files of its corpus.

#![allow(clippy::panic, clippy::unwrap_used, reason = "a test may fail")]

use std::collections::BTreeSet;
use std::io::Read as _;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

use hearth_fuzz::{TARGETS, check};

#[test]
fn corpus_files_break_no_guarantee() {
    for (name, target) in TARGETS {
        let files = files(&folder("corpus").join(name));
        assert!(!files.is_empty(), "the corpus of {name} is empty");
        for (file, input) in files.iter().flat_map(|file| inputs_in(file)) {
            assert!(
                catch_unwind(|| check(target, &input)).is_ok(),
                "{name} breaks a guarantee: {file}"
            );
        }
    }
}

/// A file, or all files of an archive, with their names.
fn inputs_in(file: &Path) -> Vec<(String, Vec<u8>)> {
    if !file.ends_with("found.zip") {
        return vec![(file.display().to_string(), std::fs::read(file).unwrap())];
    }
    let mut archive = zip::ZipArchive::new(std::fs::File::open(file).unwrap()).unwrap();
    let count = archive.len();
    let entry = |position| {
        let mut entry = archive.by_index(position).unwrap();
        let mut input = Vec::new();
        entry.read_to_end(&mut input).unwrap();
        (entry.name().unwrap().into_owned(), input)
    };
    (0..count).map(entry).collect()
}

#[test]
fn targets_have_a_program_a_corpus_and_a_dictionary() {
    let targets: BTreeSet<String> = TARGETS.iter().map(|(name, _)| (*name).to_owned()).collect();
    for parts in ["fuzz_targets", "corpus", "dictionaries"] {
        let stem = |path: PathBuf| path.file_stem().unwrap().to_str().unwrap().to_owned();
        let found: BTreeSet<String> = files(&folder(parts)).into_iter().map(stem).collect();
        assert_eq!(found, targets, "{parts}");
    }
}

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

/// Sorted paths in a folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries =
        std::fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files
}
