//! Tests of ENRs.

use hearth_crypto::k1::NodeKey;
use hearth_obol::enr::{Enr, EnrError, MAX_ENR_BYTES};
use proptest::prelude::*;

use crate::cluster::support::rows;
use crate::cluster::vectors::bytes;

/// ENR of the node key whose 32 bytes are all 1, computed from EIP-778 in Python.
const RECORD: &str = "enr:-HW4QEp-BLhP30tqTGFbR9n2PdUKWP9qc0zphIRmn8_jpm4BYkgekztXQaPA_znRW8RvNYHo0pUwyPEwUGGeZu26XlKAgmlkgnY0iXNlY3AyNTZrMaEDG4TFVnsSZECZXT7VqroFZdceGDRgSBn_nBf16dXdB48";

/// ENR of the same key with an IPv4 address and ports.
const RELAY: &str = "enr:-Iu4QGeHShpH5C_7ngsVemrVnOwK9sQm0kg6TmWyDFEBGJT5C_SGe2VNG8UHX0xP3bE6piBmAwFjl_f29wThi17T33uAgmlkgnY0gmlwhMAAAgeJc2VjcDI1NmsxoQMbhMVWexJkQJldPtWqugVl1x4YNGBIGf-cF_Xp1d0Hj4N0Y3CCDhqDdWRwgg4u";

#[test]
fn enrs_match_an_independent_computation() {
    let plain = Enr::create(&NodeKey::from_bytes(&[1; 32]).unwrap());
    assert_eq!((plain.text(), plain.tcp()), (RECORD, None));
    let relay = Enr::parse(RELAY).unwrap();
    assert_eq!(relay.public_key(), plain.public_key());
    assert_eq!(relay.tcp().unwrap().to_string(), "192.0.2.7:3610");
}

#[test]
fn enrs_match_other_tools() {
    for row in rows("enr/valid.json") {
        let enr = Enr::parse(row["enr"].as_str().unwrap()).unwrap();
        assert_eq!(enr.public_key().to_bytes()[..], bytes(&row["public_key"]));
        assert_eq!(enr.text(), row["enr"].as_str().unwrap());
        if let Some(key) = row.get("private_key") {
            let key = NodeKey::from_hex(key.as_str().unwrap()).unwrap();
            assert_eq!(Enr::create(&key), enr);
        }
    }
}

#[test]
fn padding_is_ignored() {
    assert_eq!(Enr::parse(&format!("{RECORD}==")), Enr::parse(RECORD));
    for row in rows("enr/padding.json") {
        let padded = Enr::parse(row["enr"].as_str().unwrap()).unwrap();
        assert_eq!(padded.text(), row["same_as"].as_str().unwrap());
    }
}

#[test]
fn malformed_enrs_are_rejected_with_a_reason() {
    for row in rows("enr/invalid.json") {
        let error = Enr::parse(row["enr"].as_str().unwrap()).unwrap_err();
        match row["why"].as_str().unwrap() {
            "missing enr: prefix" => assert_eq!(error, EnrError::Prefix),
            "not base64url" => assert_eq!(error, EnrError::Base64),
            _ => assert!(matches!(error, EnrError::Invalid(_)), "{row}: {error}"),
        }
    }
    for (text, expected) in [
        ("", EnrError::Prefix),
        (&format!("{RECORD}AA"), EnrError::Base64),
        (&format!(" {RECORD}"), EnrError::Prefix),
        (&format!("enr:{}", "A".repeat(MAX_ENR_BYTES)), EnrError::TooLong(MAX_ENR_BYTES + 4)),
    ] {
        assert_eq!(Enr::parse(text), Err(expected), "{text:?}");
    }
}

// Shows: record-length
#[test]
fn records_that_break_eip_778_are_rejected() {
    for (name, text) in [
        ("nothing", "enr:"),
        ("an empty list", "enr:wA"),
        ("no list", "enr:gA"),
        ("too few elements", "enr:wwECAw"),
        ("a key without a value", "enr:xQECAwQF"),
        ("a key twice", "enr:xgECYTFhMg"),
        ("another scheme", "enr:yAECgmlkgnY1"),
        ("no public key", "enr:yAECgmlkgnY0"),
        ("a wrong signature", &RECORD.replacen("QEp-", "QEp_", 1)),
        ("a byte after the end", &format!("{RECORD}A")),
        ("bytes after the end", &format!("{RECORD}AAAA")),
        ("a list that runs past the end", &RECORD[..100]),
        ("a value that runs past the end", "enr:xQECYYMB"),
        ("a length of 64 bits", "enr:____________"),
    ] {
        assert!(matches!(Enr::parse(text), Err(EnrError::Invalid(_))), "{name}");
    }
}

#[test]
fn enr_is_found_in_pasted_text() {
    let expected = Enr::parse(RECORD).unwrap();
    let (head, tail) = RECORD.split_at(76);
    for text in [
        RECORD,
        &format!(" {RECORD}\r\n"),
        &format!("\"{RECORD}\""),
        &format!("<{RECORD}>,"),
        &format!("\u{feff}{RECORD}"),
        &format!("{head}\n{tail}"),
        &format!("> {head}\n> {tail}\n> See you, Sam"),
        &format!("- my ENR: {RECORD} - Sam"),
        &format!("Enr: {}", &RECORD[4..]),
        &RECORD[4..],
        &format!("„{}“", &RECORD[4..]),
        &format!("{RECORD}=="),
    ] {
        assert_eq!(Enr::find(text), [Ok(expected.clone())], "{text:?}");
        assert_eq!(Enr::find_one(text), Ok(expected.clone()), "{text:?}");
    }
}

#[test]
fn all_enrs_are_found_with_any_separator() {
    let own = |seed| Enr::create(&NodeKey::from_bytes(&[seed; 32]).unwrap());
    let one = own(1);
    let two = own(2);
    for separator in [",", ", ", " ", "\n", "\r\n\r\n", ";", "\nSam: "] {
        let text = format!("{}{separator}{}", one.text(), two.text());
        assert_eq!(Enr::find(&text), [Ok(one.clone()), Ok(two.clone())], "{separator:?}");
        assert_eq!(Enr::find_one(&text), Err(EnrError::Several(2)));
    }
    let damaged = format!("{} {}", &one.text()[..100], two.text());
    let found = Enr::find(&damaged);
    assert!(matches!(&found[..], [Err(_), Ok(second)] if *second == two), "{found:?}");
    for text in ["", "Hi Maya"] {
        assert_eq!(Enr::find(text), [Err(EnrError::Prefix)], "{text:?}");
    }
    assert!(matches!(Enr::find("enr:")[..], [Err(EnrError::Invalid(_))]));
}

proptest! {
    #[test]
    fn enr_of_every_key_survives_a_round_trip(seed in any::<[u8; 32]>()) {
        let Ok(key) = NodeKey::from_bytes(&seed) else { return Ok(()) };
        let enr = Enr::create(&key);
        prop_assert!(enr.text().starts_with("enr:-HW4Q"));
        prop_assert_eq!(*enr.public_key(), key.public());
        prop_assert_eq!(Enr::parse(enr.text()), Ok(enr));
    }

    #[test]
    fn changed_character_never_gives_another_key(position in 4..160_usize, to in "[A-Za-z0-9_-]") {
        let Some(changed) = RECORD.get(..position).zip(RECORD.get(position + 1..)).map(|(head, tail)| format!("{head}{to}{tail}")) else { return Ok(()) };
        // Decoding ignores the last bits, but never changes the key.
        if let Ok(enr) = Enr::parse(&changed) {
            prop_assert_eq!(*enr.public_key(), *Enr::parse(RECORD).unwrap().public_key());
        }
    }

    #[test]
    fn decoding_never_panics_on_random_text(text in "\\PC*", base in "[A-Za-z0-9_-]{0,300}") {
        let _ = Enr::parse(&text);
        let _ = Enr::parse(&format!("enr:{text}"));
        let _ = Enr::parse(&format!("enr:{base}"));
        let _ = Enr::find(&format!("{text} enr:-{base}{text}"));
    }
}
