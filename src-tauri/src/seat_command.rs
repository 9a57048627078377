//! Builds the shell command with which one of the user's own computers takes a seat in a cluster.
//!
//! The invitation comes from the node that the window shows, which may be a compromised server. So
//! it's decoded here and encoded again, and none of the node's text reaches the user's shell. The
//! node that takes the seat checks the signature and shows the plan. The app can't use
//! `hearth-lobby` for this, because it must not link any code that handles keys.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hearth_api::error::UiError;
use hearth_text::text;
use minicbor::Decode;
use serde::{Deserialize, Serialize};

const LINK_PREFIX: &str = "hearth://join/";
/// Nodes don't read longer links.
const MAX_LINK_BYTES: usize = 8_192;
/// Length of the signature that follows the invitation.
const SIGNATURE_BYTES: usize = 64;
/// Selects the service's node, even if the current directory has another one.
const DATA_DIR: &str = "--data-dir ~/.local/share/hearth";

#[derive(Deserialize)]
pub(crate) struct SeatCommandRequest {
    link: String,
    /// The seat that the user wants to fill.
    seat: u8,
    /// The URL that the user has typed for that computer's beacon node, if any.
    beacon_node: Option<String>,
}

#[derive(Serialize)]
pub(crate) struct SeatCommand {
    /// The invitation, as the app has encoded it.
    link: String,
    command: String,
}

/// The part of an invitation that the app reads. Other fields only have to be valid CBOR.
#[derive(Decode)]
#[cbor(map)]
struct Invitation {
    #[n(4)]
    seat: u8,
}

/// Builds a command for a Linux computer that has the package. It starts the service, takes the
/// seat, and makes a backup after the key ceremony. The user still confirms the plan and the words.
pub(crate) fn seat_command(request: &SeatCommandRequest) -> Result<SeatCommand, UiError> {
    let seat = request.seat;
    let link = encode_again(&request.link, seat)
        .ok_or_else(|| UiError::value_refused(text!("seatCommand.invalidLink")))?;

    let mut steps = vec![
        "hearth prepare-service".to_owned(),
        "sudo systemctl enable --now hearth@$USER".to_owned(),
    ];
    if let Some(url) = &request.beacon_node {
        if !is_plain_url(url) {
            return Err(UiError::value_refused(text!("seatCommand.invalidUrl")));
        }
        steps.push(format!("hearth config set beacon-nodes '{url}' {DATA_DIR}"));
    }
    steps.extend([
        format!("hearth cluster join '{link}' --nickname 'Computer {seat}' {DATA_DIR}"),
        format!("hearth backup create ~/seat-{seat}.hearthbackup {DATA_DIR}"),
    ]);
    Ok(SeatCommand { link, command: steps.join(" && ") })
}

/// Parses a link to `seat`, and builds a new one from its version number and its bytes.
fn encode_again(link: &str, seat: u8) -> Option<String> {
    if link.len() > MAX_LINK_BYTES {
        return None;
    }
    let (version, data) = link.strip_prefix(LINK_PREFIX)?.split_once('/')?;
    let version: u8 = version.parse().ok()?;
    let bytes = URL_SAFE_NO_PAD.decode(data).ok()?;

    let (body, _signature) = bytes.split_last_chunk::<SIGNATURE_BYTES>()?;
    let invitation: Invitation = minicbor::decode(body).ok()?;
    if invitation.seat != seat {
        return None;
    }
    Some(format!("{LINK_PREFIX}{version}/{}", URL_SAFE_NO_PAD.encode(&bytes)))
}

/// Whether this is an HTTP URL that no shell treats specially between single quotes.
fn is_plain_url(url: &str) -> bool {
    let rest = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://"));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~:/?[]@&=%+".contains(c);
    rest.is_some_and(|rest| !rest.is_empty() && rest.chars().all(is_plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A real node's invitation to seat 2.
    const LINK: &str = "hearth://join/1/pwCoAGZzZWNvbmQBRBAACRACBAMDBAIFVFqutgU_PpTJuaCfM2aUNefvG-rt\
        BlRarrYFPz6UybmgnzNmlDXn7xvq7Qf1AVghA2v23EDPKXEHOAFjhEFDrVoYiJx0PbiEYspHuXi8fQktAmNTYW0DgW4x\
        MjcuMC4wLjE6MzY1MAQCBVDEoy2rpHKKVfxmuzzV_KpVBhprPoEEAZBdiB6CJH5NN2c-jNyFVe0bZf0j6BEHnQKniz8M\
        w690P9MsMdlSamliRaTur_S_Hu0UP5wKL8m5YiCdg0ZWMg";

    fn command(link: &str, seat: u8, beacon_node: Option<&str>) -> Option<String> {
        let beacon_node = beacon_node.map(str::to_owned);
        let request = SeatCommandRequest { link: link.to_owned(), seat, beacon_node };
        seat_command(&request).ok().map(|built| built.command)
    }

    #[test]
    fn command_starts_the_service_takes_the_seat_and_makes_a_backup() {
        let expected = "hearth prepare-service && sudo systemctl enable --now hearth@$USER \
            && hearth cluster join 'LINK' --nickname 'Computer 2' --data-dir ~/.local/share/hearth \
            && hearth backup create ~/seat-2.hearthbackup --data-dir ~/.local/share/hearth";
        assert_eq!(command(LINK, 2, None), Some(expected.replace("LINK", LINK)));
    }

    #[test]
    fn link_is_refused_unless_it_is_exactly_an_invitation_to_that_seat() {
        for link in [
            format!("{LINK}'; echo '"),
            format!("{LINK}\n"),
            format!("$(echo) {LINK}"),
            LINK.replace("/1/", "/1'/"),
            LINK.replace("/1/", "//"),
            format!("{LINK}{}", "A".repeat(MAX_LINK_BYTES)),
            format!("hearth://join/1/{}", "A".repeat(200)),
            "hearth://join/1/".to_owned(),
        ] {
            assert_eq!(command(&link, 2, None), None, "{link:.400}");
        }
        assert_eq!(command(LINK, 3, None), None);
    }

    #[test]
    fn link_in_the_command_is_the_apps_own_encoding() {
        assert_eq!(encode_again(&LINK.replace("/1/", "/+01/"), 2).as_deref(), Some(LINK));
    }

    #[test]
    fn beacon_node_is_set_before_joining_and_cannot_leave_its_quotes() {
        let built = command(LINK, 2, Some("http://[::1]:5052/?a=1&b=2")).unwrap();
        let expected = "$USER && hearth config set beacon-nodes 'http://[::1]:5052/?a=1&b=2' \
            --data-dir ~/.local/share/hearth && hearth cluster join";
        assert!(built.contains(expected), "{built}");

        for url in ["", "--yes", "http://", "http://a'b", "http://a\\", "http://a\nb", "http://a b"]
        {
            assert_eq!(command(LINK, 2, Some(url)), None, "{url}");
        }
    }
}
