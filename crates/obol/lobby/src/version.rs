//! The version of Hearth that a node announces in a lobby. Both sides refuse one that is too old.

use hearth_obol::wire::is_compatible_hearth;

/// An organizer on 0.3.0 only starts a key ceremony if every announced version is `hearth/0.1` up
/// to its last dot. So the real version follows this prefix without dots: `hearth/0.1.0+1_2_3`.
const PREFIX: &str = "hearth/0.1.0+";

/// The version that this node announces.
pub fn announced_version() -> String {
    format!("{PREFIX}{}", env!("CARGO_PKG_VERSION").replace('.', "_"))
}

/// Returns the real version behind an announced one, such as `hearth/1.2.3`.
pub fn decode_version(announced: &str) -> String {
    match announced.strip_prefix(PREFIX) {
        Some(version) => format!("hearth/{}", version.replace('_', ".")),
        None => announced.to_owned(),
    }
}

/// Whether this node can run a key ceremony with one that announces this version.
pub(crate) fn is_compatible(announced: &str) -> bool {
    decode_version(announced).strip_prefix("hearth/").is_some_and(is_compatible_hearth)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_from_0_3_0_on_are_compatible() {
        for (announced, expected) in [
            ("", false),
            ("hearth/0.1.0", false),
            ("hearth/0.1.0+0_2_0", false),
            ("hearth/0.1.0+0_3_0", true),
            ("hearth/0.1.0+0_4_0-beta_1", true),
            ("hearth/1.0.0", true),
            (&announced_version(), true),
        ] {
            assert_eq!(is_compatible(announced), expected, "{announced}");
        }
    }

    #[test]
    fn organizer_on_0_3_0_accepts_the_announced_version() {
        let announced = announced_version();
        assert_eq!(announced.rsplit_once('.').map(|(series, _)| series), Some("hearth/0.1"));
        assert_eq!(decode_version(&announced), concat!("hearth/", env!("CARGO_PKG_VERSION")));
    }
}
