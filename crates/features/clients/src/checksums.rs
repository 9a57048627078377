//! Parses a list of checksums in the format that `sha256sum` writes. Does no I/O.

/// Why a list has no usable checksum for a file.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum BadList {
    /// No line names the file. The list may belong to another release.
    NoEntry,
    /// The file's lines have different hashes, or the hash isn't a SHA-256.
    Ambiguous,
}

/// Returns the SHA-256 that `list` gives for the file with exactly this name, in lowercase. The
/// name contains the version, which ties the list to one release.
pub(crate) fn checksum_of(list: &[u8], name: &str) -> Result<String, BadList> {
    let list = String::from_utf8_lossy(list);
    // Accept any line ending, because an OpenPGP text signature stays valid if a server changes
    // them.
    let entries = list.split(['\r', '\n']).filter_map(entry);
    let mut hashes = entries.filter(|(_, listed)| *listed == name).map(|(hash, _)| hash);

    let first = hashes.next().ok_or(BadList::NoEntry)?;
    let is_sha256 = first.len() == 64 && hex::check_raw(first);
    if is_sha256 && hashes.all(|other| other.eq_ignore_ascii_case(first)) {
        Ok(first.to_ascii_lowercase())
    } else {
        Err(BadList::Ambiguous)
    }
}

/// Splits a line into its hash and file name. Before the name, `sha256sum` writes a second space
/// for a text file, or `*` for a binary one.
fn entry(line: &str) -> Option<(&str, &str)> {
    let (hash, rest) = line.split_once(' ')?;
    let path = rest.strip_prefix([' ', '*']).unwrap_or(rest);
    Some((hash, path.strip_prefix("./").unwrap_or(path)))
}

#[cfg(test)]
mod tests {
    use super::BadList::*;
    use super::*;

    #[test]
    fn only_agreeing_lines_with_the_whole_name_give_a_checksum() {
        let [own, other] = ["ab", "cd"].map(|byte| byte.repeat(32));
        for (list, expected) in [
            ("OTHER  b-2.zip\nOWN  a-2.zip\n", Ok(())),
            ("OWN  a-2.zip\r\nOTHER  b-2.zip\r\n", Ok(())),
            ("OWN *a-2.zip", Ok(())),
            ("OWN  ./a-2.zip", Ok(())),
            ("# Grüße\n\nOWN a-2.zip", Ok(())),
            ("UPPER  a-2.zip\nOWN *a-2.zip", Ok(())),
            ("", Err(NoEntry)),
            ("OWN  a-1.zip", Err(NoEntry)),
            ("OWN  a-2.zip.asc\nOWN  data-2.zip\nOWN  old/a-2.zip\nOWN  b a-2.zip", Err(NoEntry)),
            ("# OWN  a-2.zip", Err(NoEntry)),
            ("OWN  a-2.zip\nOTHER *a-2.zip", Err(Ambiguous)),
            ("OWN  a-2.zip\nOTHER  b-2.zip\rOTHER  a-2.zip", Err(Ambiguous)),
            ("OWNOWN  a-2.zip", Err(Ambiguous)),
            ("../x  a-2.zip", Err(Ambiguous)),
        ] {
            let content = list
                .replace("OWN", &own)
                .replace("OTHER", &other)
                .replace("UPPER", &own.to_uppercase());
            assert_eq!(
                checksum_of(content.as_bytes(), "a-2.zip"),
                expected.map(|()| own.clone()),
                "{list:?}"
            );
        }
        assert_eq!(checksum_of(b"\xff \xfe\0", "a-2.zip"), Err(NoEntry));
    }
}
