//! Vectors of the specification, if they are present.

/// Vector file; `None` if the vectors are not present.
pub(crate) fn vector(name: &str) -> Option<Vec<u8>> {
    hearth_testkit::vector(&format!("obol-cluster/{name}"))
}

/// Vector file as JSON.
pub(crate) fn vector_json(name: &str) -> Option<serde_json::Value> {
    hearth_testkit::vector_json(&format!("obol-cluster/{name}"))
}

/// Decodes hex digits with or without `0x`.
pub(crate) fn bytes(field: &serde_json::Value) -> Vec<u8> {
    let text = field.as_str().unwrap();
    hex::decode(text.strip_prefix("0x").unwrap_or(text)).unwrap()
}
