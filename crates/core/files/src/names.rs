//! Tells the user's real files apart from stray copies and system files, by their names.
//!
//! Sync clients, editors and operating systems leave extra files in folders with keys, such as
//! `keystore-0 (1).json` or `.DS_Store`. A copy never counts as a key if its original exists, and a
//! key is never skipped just because of how its name is spelled.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use crate::write::parent;

/// The most entries that a folder may have when it's searched for a misspelled file name.
const MAX_FILES: usize = 10_000;

/// The names in a folder, split into those to read and those to ignore.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Sorted {
    /// The user's real files.
    pub files: BTreeSet<String>,
    /// Copies of those files, and files that other software created. Callers report them, but don't
    /// read them.
    pub ignored: BTreeSet<String>,
}

/// Separates the user's real files from copies and system files.
pub fn sort(names: impl IntoIterator<Item = String>) -> Sorted {
    let names: BTreeSet<String> = names.into_iter().collect();
    let lowercase: BTreeSet<String> = names.iter().map(|name| name.to_lowercase()).collect();

    // A name only counts as a copy if its original is there too. That may itself be a copy.
    let is_copy = |name: &String| {
        possible_originals(name).any(|original| lowercase.contains(&original.to_lowercase()))
    };
    // For example, `Keystore-0.json.txt` next to `keystore-0.json`.
    let is_other_spelling =
        |name: &String| normalize_name(name) != *name && names.contains(&normalize_name(name));

    let (left_alone, files) = names
        .iter()
        .cloned()
        .partition(|name| is_system_file(name) || is_copy(name) || is_other_spelling(name));
    Sorted { files, ignored: left_alone }
}

/// Applies [`sort`] to the names in a folder on disk.
///
/// Errors: IO errors, and `FileTooLarge` if there are more than `limit` names.
pub fn sort_folder(folder: &Path, limit: usize) -> io::Result<Sorted> {
    let mut names = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        if names.len() >= limit {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    Ok(sort(names))
}

/// Returns a name's extension in lower case, ignoring an added `.txt`. Windows hides that suffix,
/// so `keystore-0.json.txt` counts as JSON.
pub fn ending(name: &str) -> Option<String> {
    normalize_name(name).rsplit_once('.').map(|(_, ending)| ending.to_owned())
}

/// Normalizes a name: lower case, without the `.txt` that Windows editors add to another extension.
pub fn normalize_name(name: &str) -> String {
    let name = name.to_lowercase();
    match name.strip_suffix(".txt") {
        Some(rest) if [".json", ".toml", ".txt"].iter().any(|ending| rest.ends_with(ending)) => {
            rest.to_owned()
        }
        _ => name,
    }
}

/// Finds a file whose name differs from that of `path` only in letter case or an added `.txt`.
pub fn find_other_spelling(path: &Path) -> Option<String> {
    let wanted = path.file_name()?.to_string_lossy().to_lowercase();
    let with_txt_suffix = format!("{wanted}.txt");
    let names = sort_folder(parent(path), MAX_FILES).ok()?.files;
    names.into_iter().find(|name| [&wanted, &with_txt_suffix].contains(&&name.to_lowercase()))
}

/// Whether the name is typical of an operating system, an editor or a sync program. Keys never have
/// such names.
pub fn is_system_file(name: &str) -> bool {
    let name = name.to_lowercase();
    name.starts_with(['.', '~'])
        || stream_base_name(&name).is_some()
        || is_lock(&name)
        || matches!(
            name.as_str(),
            "thumbs.db" | "ehthumbs.db" | "desktop.ini" | "icon\r" | "__macosx" | "lost+found"
        )
        || matches!(
            name.as_str(),
            "$recycle.bin" | "system volume information" | "@eadir" | "#recycle"
        )
}

/// Whether this is the lock file or folder with which a validator client marks a keystore as in
/// use. A crash leaves it behind.
pub fn is_lock(name: &str) -> bool {
    name.to_lowercase().ends_with(".json.lock")
}

/// Whether this is an entry that operating systems and NAS devices create, even on a disk or in a
/// folder that the user considers empty.
pub fn is_volume_metadata(name: &str) -> bool {
    let hidden = [
        ".ds_store",
        ".fseventsd",
        ".spotlight-v100",
        ".trashes",
        ".snapshot",
        ".snapshots",
        ".zfs",
    ];
    let visible = [
        "lost+found",
        "$recycle.bin",
        "system volume information",
        "@eadir",
        "#recycle",
        "desktop.ini",
        "thumbs.db",
    ];
    hidden.iter().chain(&visible).any(|known| name.eq_ignore_ascii_case(known))
}

/// Whether a folder of this name holds deleted, replaced or incomplete files.
pub fn is_trash(name: &str) -> bool {
    let name = name.to_lowercase();
    let prefixes = [
        ".trash",
        ".stversions",
        ".snapshot",
        ".dropbox.cache",
        ".tmp.",
        "$recycle.bin",
        "#recycle",
        "lost+found",
    ];
    prefixes.iter().any(|prefix| name.starts_with(prefix))
        || matches!(name.as_str(), "__macosx" | "system volume information" | "@eadir")
}

/// If `name` is an alternate data stream, such as `a.json:Zone.Identifier`, returns the name of the
/// file that it belongs to. File systems without streams store one as a separate file, and some
/// write the colon as U+F03A.
fn stream_base_name(name: &str) -> Option<&str> {
    let (file, stream) = name.split_once([':', '\u{f03a}'])?;
    let known = [
        "zone.identifier",
        "smartscreen",
        "afp_",
        "com.apple.",
        "$data",
        "com.dropbox.",
        "ms-properties",
    ];
    let stream = stream.to_lowercase();
    let is_known_stream = known.iter().any(|known| stream.starts_with(known));
    if !file.is_empty() && is_known_stream { Some(file) } else { None }
}

/// Names of the possible originals, if `name` is a copy, an older version or an unfinished write.
fn possible_originals(name: &str) -> impl Iterator<Item = String> {
    const COPY_SUFFIXES: [&str; 14] = [
        "~",
        ".bak",
        ".backup",
        ".old",
        ".orig",
        ".save",
        ".sav",
        ".tmp",
        ".temp",
        ".new",
        ".part",
        ".partial",
        ".crdownload",
        ".download",
    ];
    let mut originals = Vec::new();

    // A suffix after the extension: `a.json.bak`.
    let lower = name.to_lowercase();
    for suffix in COPY_SUFFIXES {
        if lower.ends_with(suffix)
            && let Some(length) = name.len().checked_sub(suffix.len())
            && let Some(original) = name.get(..length)
        {
            originals.push(original.to_owned());
        }
    }

    // An Emacs auto-save file: `#a.json#`.
    if let Some(original) = name.strip_prefix('#').and_then(|rest| rest.strip_suffix('#')) {
        originals.push(original.to_owned());
    }

    // An addition before the extension: `a (1).json`.
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    for original in original_stems(stem) {
        originals.push(match extension {
            "" => original.to_owned(),
            _ => format!("{original}.{extension}"),
        });
    }

    originals.into_iter()
}

/// Returns each part of `stem` that is followed by what sync tools, browsers and file managers add
/// to the name of a copy.
fn original_stems(stem: &str) -> impl Iterator<Item = &str> {
    const MARKS: [&str; 5] = [" ", "(", "~", ".sync-conflict-", "_conf("];

    stem.char_indices().skip(1).filter_map(move |(at, _)| {
        let (original, addition) = stem.split_at_checked(at)?;
        let is_addition =
            MARKS.iter().any(|mark| addition.starts_with(mark)) || is_computer_name(addition);
        if is_addition { Some(original) } else { None }
    })
}

/// Whether this is a computer's name as OneDrive adds it, such as `-MAYA-PC`. A hyphen alone isn't
/// enough, because `deposit-data-1eth.json` is no copy of `deposit-data.json`.
fn is_computer_name(addition: &str) -> bool {
    addition.strip_prefix('-').is_some_and(|name| {
        name.starts_with(|letter: char| letter.is_ascii_uppercase())
            && !name.contains(char::is_lowercase)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sorted(names: &[&str]) -> Sorted {
        sort(names.iter().map(|name| (*name).to_owned()))
    }

    #[test]
    fn copy_counts_as_a_file_only_without_its_original() {
        for copy in [
            "keystore-0.sync-conflict-20261001-101500-ABCDEFG.json",
            "keystore-0~20261001-101500.json",
            "keystore-0 (1).json",
            "keystore-0(1).json",
            "keystore-0 (Maya's conflicted copy 2026-10-01).json",
            "keystore-0_conf(1).json",
            "keystore-0 - Copy.json",
            "keystore-0 - Copy (2).json",
            "keystore-0 - Kopie.json",
            "keystore-0 copy 2.json",
            "keystore-0-MAYA-PC.json",
            "keystore-0-DESKTOP-4F6K2LM.json",
            "keystore-0.json~",
            "keystore-0.json.bak",
            "KEYSTORE-0.JSON.OLD",
            "keystore-0.json.tmp",
            "#keystore-0.json#",
        ] {
            let both = sorted(&["keystore-0.json", "keystore-0 - Copy.json", copy]);
            assert!(both.ignored.contains(copy), "{copy}");
            assert!(both.files.contains("keystore-0.json"), "{copy}");
            assert!(
                sorted(&["keystore-1.json", copy]).files.contains(copy),
                "{copy} is the only one"
            );
        }
    }

    #[test]
    fn system_files_are_not_keys() {
        for name in [
            ".DS_Store",
            "._keystore-0.json",
            "Thumbs.db",
            "desktop.ini",
            "keystore-0.json:Zone.Identifier",
            "keystore-0.json\u{f03a}Zone.Identifier",
            ".keystore-0.json.swp",
            ".~lock.keystore-0.txt#",
            "~$keystore-0.txt",
            ".syncthing.keystore-0.json.tmp",
        ] {
            assert_eq!(sorted(&[name]).ignored.len(), 1, "{name}");
        }
        let deposits = ["deposit-data.json", "deposit-data-1eth.json", "deposit-data-2048eth.json"];
        assert_eq!(sorted(&deposits).files.len(), deposits.len());
        let own = [
            "keystore-0.json",
            "keystore-10.json",
            "keystore-m_12381_3600_0_0_0-1663.json",
            "copy.json",
            "(1).json",
        ];
        assert_eq!(sorted(&own).files.len(), own.len());
    }

    #[test]
    fn letter_case_and_added_extension_are_ignored() {
        for (name, expected) in [
            ("keystore-0.json", "keystore-0.json"),
            ("KEYSTORE-0.JSON", "keystore-0.json"),
            ("keystore-0.json.txt", "keystore-0.json"),
            ("Keystore-0.txt", "keystore-0.txt"),
            ("keystore-0.txt.txt", "keystore-0.txt"),
        ] {
            assert_eq!(normalize_name(name), expected);
        }
        assert_eq!(ending("A.JSON.txt").as_deref(), Some("json"));
        assert_eq!(ending("charon-enr-private-key"), None);
        let both = sorted(&["KEYSTORE-0.JSON", "keystore-0.json", "keystore-0.json.txt"]);
        assert_eq!(
            both.files,
            ["keystore-0.json".to_owned()].into(),
            "the one that programs write counts"
        );
        assert_eq!(sorted(&["KEYSTORE-0.JSON"]).files.len(), 1);
    }
}
