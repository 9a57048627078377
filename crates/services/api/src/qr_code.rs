//! Draws QR codes. The app draws the ones that it shows, so that a server can't put another link in
//! front of the user's phone. The node only draws them for the UI in a browser.

use hearth_text::text;
use qrcode::{EcLevel, QrCode};

use crate::error::UiError;
use crate::forming::{LinkCode, LinkCodeRequest};

/// Responds to the `link_code` command.
pub fn draw(request: &LinkCodeRequest) -> Result<LinkCode, UiError> {
    link_code(&request.link).ok_or_else(|| UiError::value_refused(text!("linkCode.tooLong")))
}

/// Creates the QR code of a link as an SVG path of its dark modules.
fn link_code(link: &str) -> Option<LinkCode> {
    let code = QrCode::with_error_correction_level(link, EcLevel::L).ok()?;
    let size = code.width();
    let colors = code.to_colors();

    let mut path = String::new();
    for (y, row) in colors.chunks(size).enumerate() {
        let mut x = 0;
        for run in row.chunk_by(|one, other| one == other) {
            let length = run.len();
            if run.first() == Some(&qrcode::Color::Dark) {
                path.push_str(&format!("M{x} {y}h{length}v1h-{length}z"));
            }
            x += length;
        }
    }
    Some(LinkCode { size: u32::try_from(size).ok()?, path })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn qr_code_contains_all_dark_modules() {
        let link = format!("hearth://join/1/{}", "a".repeat(600));
        let LinkCode { size, path } = link_code(&link).unwrap();
        let dark = QrCode::with_error_correction_level(&link, EcLevel::L).unwrap();
        let dark =
            dark.to_colors().into_iter().filter(|color| *color == qrcode::Color::Dark).count();
        let drawn: usize = path
            .split('M')
            .skip(1)
            .map(|run| run.split(['h', 'v']).nth(1).unwrap().parse::<usize>().unwrap())
            .sum();
        assert_eq!((drawn, size >= 21), (dark, true));
        assert_eq!(link_code(&"a".repeat(5_000)), None);
    }
}
