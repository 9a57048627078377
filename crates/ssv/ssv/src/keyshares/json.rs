//! Parses and writes the JSON format of `keyshares.json`.

use hearth_files::decode;
use hearth_types::{OwnerNonce, UnixMillis};
use jiff::Timestamp;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};

use super::error::KeysharesError;
use super::{KeyShares, MAX_BYTES};
use crate::operators::OperatorId;

/// The version that Hearth writes.
const VERSION: &str = "v1.2.0";
/// The versions that Hearth reads.
const ACCEPTED_VERSIONS: [&str; 2] = ["v1.1.0", VERSION];

/// One validator's entry in the file. None of its strings have been checked yet.
#[derive(Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) data: Data,
    pub(super) payload: Payload,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Data {
    pub(super) owner_nonce: OwnerNonce,
    pub(super) owner_address: String,
    pub(super) public_key: String,
    pub(super) operators: Vec<EntryOperator>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct EntryOperator {
    pub(super) id: OperatorId,
    #[serde(default)]
    pub(super) operator_key: String,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Payload {
    pub(super) public_key: String,
    pub(super) operator_ids: Vec<OperatorId>,
    pub(super) shares_data: String,
}

/// The fields that show which format a file has.
#[derive(Deserialize)]
struct Form {
    version: Option<String>,
    /// Only present at the top level in the single-validator format, which tools wrote in 2023.
    payload: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct FileRead {
    #[serde(default)]
    shares: Vec<Entry>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct FileWritten {
    version: &'static str,
    created_at: String,
    shares: Vec<Entry>,
}

/// Parses a file, after normalizing its text encoding. Unknown fields are ignored.
pub(super) fn parse(content: &[u8]) -> Result<Vec<Entry>, KeysharesError> {
    if content.len() as u64 > MAX_BYTES {
        return Err(KeysharesError::TooLarge);
    }

    let json = decode(content)?;
    // Check the format first, so that an old file gets a more helpful error than a parse error.
    let Form { version, payload } = read(&json)?;
    if let Some(version) = version.filter(|version| !ACCEPTED_VERSIONS.contains(&version.as_str()))
    {
        return Err(refused(&version));
    }
    if payload.is_some() {
        return Err(KeysharesError::OldForm { form: "of a single validator".to_owned() });
    }

    read(&json).map(|FileRead { shares }| shares)
}

fn read<T: DeserializeOwned>(json: &str) -> Result<T, KeysharesError> {
    // The parser's error may quote a long piece of the file, so only return its location.
    serde_json::from_str(json)
        .map_err(|error| KeysharesError::Json { line: error.line(), column: error.column() })
}

/// Returns the error for a version that isn't accepted.
///
/// Source: ssv-keyshares.md 4.3.
fn refused(version: &str) -> KeysharesError {
    let is_old = matches!(version, "v2" | "v3" | "v4") || version.starts_with("v1.0.");
    let version = version.chars().filter(char::is_ascii_graphic).take(16).collect();
    if is_old {
        KeysharesError::OldForm { form: version }
    } else {
        KeysharesError::UnknownVersion { version }
    }
}

/// Strips whitespace and any `0x` prefix from a hex string.
pub(super) fn digits(text: &str) -> &str {
    let text = text.trim();
    text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")).unwrap_or(text)
}

/// Returns the content of the file for these validators.
pub(super) fn write(validators: &[KeyShares], created: UnixMillis) -> String {
    let created =
        i64::try_from(created.get()).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let file = FileWritten {
        version: VERSION,
        created_at: created
            .unwrap_or(Timestamp::MAX)
            .strftime("%Y-%m-%dT%H:%M:%S%.3fZ")
            .to_string(),
        shares: validators.iter().map(entry).collect(),
    };
    serde_json::to_string_pretty(&file).expect("strings and numbers go into memory without error")
}

fn entry(shares: &KeyShares) -> Entry {
    let operators = shares.operators.iter();
    let public_key = shares.validator().to_string();
    Entry {
        data: Data {
            owner_nonce: shares.nonce,
            owner_address: shares.owner.to_string(),
            public_key: public_key.clone(),
            operators: operators
                .map(|(id, key)| EntryOperator { id, operator_key: key.as_str().to_owned() })
                .collect(),
        },
        payload: Payload {
            public_key,
            operator_ids: shares.operators.set().ids().to_vec(),
            shares_data: format!("0x{}", hex::encode(shares.data.to_bytes())),
        },
    }
}
