//! Wraps a line at the terminal's width, without breaking anything that the user may copy.

use std::ops::Range;

use textwrap::{Options, WordSeparator, WordSplitter, core::display_width};

/// Replaces the spaces inside a command while the line is wrapped. It's in Unicode's private use
/// area.
const GLUE: &str = "\u{e000}";
/// Other programs that messages suggest. Their commands run to the end of the line.
const OTHER_PROGRAMS: [&str; 10] = [
    "sudo ",
    "ssh ",
    "docker ",
    "journalctl ",
    "systemctl ",
    "launchctl ",
    "curl ",
    "chown ",
    "mv ",
    "mkdir ",
];

/// Wraps at spaces, so that keys, links and paths stay whole. `commands` are byte ranges that stay
/// on one line.
pub(super) fn wrap(line: &str, width: usize, commands: &[Range<usize>]) -> String {
    if display_width(line) <= width || line.contains(GLUE) {
        return line.to_owned();
    }

    // Replace the spaces inside commands, so that the line can't break there.
    let other_command = OTHER_PROGRAMS.iter().filter_map(|program| line.find(program)).min();
    let mut glued = String::new();
    for (position, character) in line.char_indices() {
        let is_in_command = commands.iter().any(|command| command.contains(&position))
            || other_command.is_some_and(|start| position >= start);
        if character == ' ' && is_in_command {
            glued += GLUE;
        } else {
            glued.push(character);
        }
    }

    let text = glued.trim_start_matches(' ');
    let first_indent = " ".repeat(glued.len() - text.len());
    let indent = " ".repeat(hanging_indent(line, width));
    let options = Options::new(width)
        .initial_indent(&first_indent)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation);

    let mut lines = textwrap::wrap(text, options);
    lines.retain(|line| !line.trim().is_empty());
    lines.join("\n").replace(GLUE, " ")
}

/// The column in which continuation lines start. In a table row, that's where the last cell in the
/// left half of the screen starts. Otherwise it's the line's own indentation.
fn hanging_indent(line: &str, width: usize) -> usize {
    // Two spaces in a row mark the start of a cell.
    let cells = line.match_indices("  ").filter_map(|(gap, _)| {
        let cell = line.get(gap..)?.trim_start_matches(' ');
        let before = line.get(..line.len() - cell.len())?;
        // A command in parentheses after a sentence isn't a cell.
        if gap > 0 && cell.starts_with('(') { None } else { Some(display_width(before)) }
    });
    cells.filter(|column| *column <= width / 2).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words_and_keep_their_column() {
        for (line, expected) in [
            ("This one fits.", "This one fits."),
            (
                "The validator isn't on the beacon chain yet.",
                "The validator isn't on the\nbeacon chain yet.",
            ),
            (
                "  Chain   No deposit yet. A small one comes first.",
                "  Chain   No deposit yet. A\n          small one comes\n          first.",
            ),
            ("    (no_consensus: reached round 3)", "    (no_consensus: reached\n    round 3)"),
            (
                "  Link: hearth://join/a-long-link-that-must-stay-whole",
                "  Link:\n  hearth://join/a-long-link-that-must-stay-whole",
            ),
            (
                "    0x0123456789012345678901234567890123456789",
                "    0x0123456789012345678901234567890123456789",
            ),
            (
                "Turn it on: sudo systemctl enable --now hearth@maya",
                "Turn it on:\nsudo systemctl enable --now hearth@maya",
            ),
        ] {
            assert_eq!(wrap(line, 28, &[]), expected);
        }
    }

    #[test]
    fn command_stays_on_one_line() {
        let line = "Next, run hearth backup create FILE --data-dir node and wait.";
        let command = 10..51;
        assert_eq!(
            wrap(line, 28, &[command]),
            "Next, run\nhearth backup create FILE --data-dir node\nand wait."
        );
    }
}
