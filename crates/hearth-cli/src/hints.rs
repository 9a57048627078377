//! Finds the `hearth …` commands in a text, and completes them so that they work when pasted.
//!
//! Messages come from many crates and from the node, and none of them knows how the user reaches
//! that node. So they suggest plain commands, and the terminal output adds options such as
//! `--data-dir`.

use std::ops::Range;

use clap::{Arg, Command};

const PROGRAM: &str = "hearth ";
/// Characters after a word that belong to the sentence around the command.
const PUNCTUATION: [char; 8] = ['.', ',', ';', ':', ')', '`', '?', '”'];

/// A command inside one line of text.
pub(crate) struct Hint<'a> {
    /// From `hearth` to the last word that clearly belongs to the command. An option can always be
    /// added at the end.
    pub(crate) range: Range<usize>,
    /// The subcommands that it names, starting with the outermost.
    pub(crate) path: Vec<&'a Command>,
}

/// A word of a line, without the punctuation after it. Quotes keep several words together.
struct Word<'a> {
    text: &'a str,
    end: usize,
    /// Whether punctuation, a gap or the end of the line follows.
    is_last: bool,
}

/// Finds the commands in a line. `tree` must be built, so that subcommands have the global options.
pub(crate) fn find<'a>(line: &str, tree: &'a Command) -> Vec<Hint<'a>> {
    let mut hints: Vec<Hint<'a>> = Vec::new();
    for (start, _) in line.match_indices(PROGRAM) {
        let is_inside_last = hints.last().is_some_and(|last| start < last.range.end);
        if starts_word(line, start) && !is_inside_last {
            hints.extend(read_hint(line, start, tree));
        }
    }
    hints
}

/// Whether `hearth` at this position is a word of its own, and not the end of a path or a name.
pub(crate) fn starts_word(line: &str, position: usize) -> bool {
    let before = line.get(..position).and_then(|before| before.chars().next_back());
    before.is_none_or(|before| before.is_whitespace() || ['(', '`', '“'].contains(&before))
}

/// Reads the command that starts with `hearth` at `start`. Returns `None` if no subcommand follows.
///
/// The hard part is where a command ends in running text, as in "see hearth status again".
fn read_hint<'a>(line: &str, start: usize, tree: &'a Command) -> Option<Hint<'a>> {
    let words = words_after(line, start + PROGRAM.len());
    let mut path: Vec<&Command> = Vec::new();
    let mut end = start;

    // First come the subcommands.
    for word in &words {
        let Some(inner) = path.last().unwrap_or(&tree).find_subcommand(word.text) else { break };
        path.push(inner);
        end = word.end;
    }
    let command = *path.last()?;

    // Then options and positional values, for as long as they clearly belong to the command. A
    // command is set off from the prose if it starts the line or follows a colon.
    let is_in_backticks = line.get(..start).is_some_and(|before| before.ends_with('`'));
    let is_set_off =
        line.get(..start).is_some_and(|before| before.ends_with(": ") || before.trim().is_empty());
    let mut rest = words.get(path.len()..).unwrap_or_default();
    let mut positionals = 0;
    loop {
        let (last_word, remaining) = match rest {
            [flag, value, remaining @ ..] if takes_value(command, flag.text) => (value, remaining),
            // The reader has to add this option's value, so nothing may be inserted after it.
            [flag] if takes_value(command, flag.text) => break,
            [flag, remaining @ ..] if is_flag(flag.text) => (flag, remaining),
            [value, remaining @ ..] => {
                let Some(positional) = positional_at(command, positionals) else { break };
                let leads_to_value =
                    remaining.first().is_some_and(|next| looks_like_value(next.text));
                let is_choice =
                    positional.get_possible_values().iter().any(|it| it.matches(value.text, false));
                let is_first_of_two =
                    leads_to_value && positional_at(command, positionals + 1).is_some();
                let ends_command_line = is_set_off && value.end == line.len();

                // Without any of these signs, the word is probably part of the sentence.
                if !(is_in_backticks
                    || ends_command_line
                    || is_choice
                    || looks_like_value(value.text)
                    || is_first_of_two)
                {
                    break;
                }
                positionals += 1;
                (value, remaining)
            }
            [] => break,
        };
        end = last_word.end;
        rest = remaining;
    }

    Some(Hint { range: start..end, path })
}

/// The words from a position up to the next punctuation.
fn words_after(line: &str, mut position: usize) -> Vec<Word<'_>> {
    let mut words = Vec::new();
    while let Some(word) = word_at(line, position) {
        position = word.end + 1;
        let is_last = word.is_last;
        words.push(word);
        if is_last {
            break;
        }
    }
    words
}

fn word_at(line: &str, position: usize) -> Option<Word<'_>> {
    let rest = line.get(position..)?;
    let quoted_length = quoted_length(rest)?;
    let unquoted = rest.get(quoted_length..)?.split([' ', '`']).next()?;
    let whole = rest.get(..quoted_length + unquoted.len())?;

    // A lone dot is the current directory.
    let text = if whole == "." { whole } else { whole.trim_end_matches(PUNCTUATION) };
    if text.is_empty() {
        return None;
    }
    let is_last = !rest.get(text.len()..)?.starts_with(' ');
    Some(Word { text, end: position + text.len(), is_last })
}

/// The length of the quoted part that a text starts with. Returns `None` if a quote isn't closed.
fn quoted_length(text: &str) -> Option<usize> {
    let mut rest = text;
    while let Some(quote @ ('"' | '\'')) = rest.chars().next() {
        let (_, after) = rest.get(1..)?.split_once(quote)?;
        // An escaped apostrophe closes the quotes and reopens them, as in `'it'\''s'`.
        rest = after.strip_prefix(r"\'").unwrap_or(after);
    }
    Some(text.len() - rest.len())
}

fn is_flag(word: &str) -> bool {
    word.starts_with('-') && word.contains(char::is_alphabetic)
}

fn takes_value(command: &Command, word: &str) -> bool {
    let option = match word.strip_prefix("--") {
        Some(long) => find_option(command, long),
        None => command
            .get_arguments()
            .find(|it| it.get_short().is_some_and(|short| word == format!("-{short}"))),
    };
    option
        .is_some_and(|option| option.get_action().takes_values() && !option.is_require_equals_set())
}

fn find_option<'a>(command: &'a Command, long: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|option| {
        option.get_long() == Some(long)
            || option.get_all_aliases().unwrap_or_default().contains(&long)
    })
}

/// The positional argument that receives the value at this index. The last one may take several
/// values.
fn positional_at(command: &Command, index: usize) -> Option<&Arg> {
    let takes_many = |last: &&Arg| last.get_num_args().is_some_and(|range| range.max_values() > 1);
    command
        .get_positionals()
        .nth(index)
        .or_else(|| command.get_positionals().last().filter(takes_many))
}

/// Whether a word is a placeholder, a number, a code or a path, rather than English.
fn looks_like_value(word: &str) -> bool {
    let is_placeholder = word.len() > 1 && word.chars().all(|letter| letter.is_ascii_uppercase());
    let is_english =
        word.trim_start_matches('(').chars().all(|it| it.is_alphabetic() || it == '-' || it == '’')
            || (word.contains('\'') && !word.starts_with('\''));
    is_placeholder || !(is_english || is_flag(word))
}

/// Adds options to each command in a line that accepts them and doesn't have them yet.
///
/// `options` has long names with values that are already quoted for a shell.
pub(crate) fn complete(line: &str, tree: &Command, options: &[(&str, String)]) -> String {
    let hints = find(line, tree);
    let mut completed = String::new();
    let mut copied = 0;
    for (index, hint) in hints.iter().enumerate() {
        completed += line.get(copied..hint.range.end).unwrap_or_default();
        copied = hint.range.end;

        // The command may continue after a word that looks like English, so look for its options up
        // to the next command, a backtick or the end of the sentence.
        let next_start = hints.get(index + 1).map_or(line.len(), |next| next.range.start);
        let own_text = line.get(hint.range.start..next_start).unwrap_or_default();
        let own_text = own_text.split('`').next().unwrap_or_default();
        let own_text = own_text.split(". ").next().unwrap_or_default();

        let command_text = line.get(hint.range.clone()).unwrap_or_default();
        let has_option = |long: &str| {
            let mut words = own_text.split([' ', '=']).chain(command_text.split([' ', '=']));
            words.any(|word| word.trim_end_matches(PUNCTUATION).strip_prefix("--") == Some(long))
        };

        let Some(command) = hint.path.last() else { continue };
        let needs_subcommand = command.is_subcommand_required_set();
        // A command that needs no node may inherit the option from its parent, and hide it.
        let uses_node =
            find_option(command, "data-dir").is_some_and(|option| !option.is_hide_set());
        if needs_subcommand || has_option("help") || !uses_node {
            continue;
        }

        // Leave a command alone if it already has a different `--data-dir`.
        let is_ours = |(long, value): &(&str, String)| {
            *long == "data-dir" && own_text.contains(&format!("--{long} {value}"))
        };
        let is_for_another_node = has_option("data-dir") && !options.iter().any(is_ours);
        if is_for_another_node {
            continue;
        }

        for (long, value) in options {
            if find_option(command, long).is_some() && !has_option(long) {
                completed += &format!(" --{long} {value}");
            }
        }
    }
    completed + line.get(copied..).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    static TREE: std::sync::LazyLock<Command> = std::sync::LazyLock::new(|| {
        let mut tree = crate::commands::tree();
        tree.build();
        tree
    });

    #[test]
    fn data_directory_is_added_where_the_command_ends() {
        // `@` marks where the option belongs.
        for expected in [
            "hearth status@",
            "To see why: hearth validator duties --misses@. Then fix it.",
            "Run `hearth validator resume@` again, or hearth status@, and wait.",
            "Run hearth validator exit@ again",
            "Use hearth backup test@ to check it",
            "  Back up.   (hearth backup create FILE@)",
            "  compound    hearth validator compound 0 --browser@",
            "hearth alerts fix not_signing@",
            "hearth config set beacon-nodes URL@",
            "hearth clients resync consensus@",
            "To use Geth instead: hearth clients switch geth@",
            "hearth cluster join 'hearth://join/a b'@ or ask for a link",
            r"Run hearth backup test '$5 for Sam'\''s old disk'@ again",
            "Run hearth backup test '$5 for Sam''s old disk'@ again",
            "hearth cluster create NAME --network hoodi --withdrawal-address 0x…@",
            "Add a member: hearth cluster create NAME@ --member",
            "Run: hearth backup create FILE@, then hearth backup test FILE@",
            "hearth logs -n 20@ shows more",
            "Charon's name works too: hearth exit 0@",
            // These stay as they are.
            "hearth status --data-dir other",
            "hearth config skip phone --data-dir=other",
            "hearth logs some words --data-dir other",
            "Use it directly (hearth run --data-dir)",
            "hearth validator force-exit --help",
            "hearth demo, hearth keys combine and hearth validator need no node",
            "/srv/hearth status and my-hearth run and hearth is a word",
        ] {
            let completed =
                complete(&expected.replace('@', ""), &TREE, &[("data-dir", "\"my node\"".into())]);
            assert_eq!(completed, expected.replace('@', " --data-dir \"my node\""));
        }
    }

    #[test]
    fn only_commands_that_take_an_option_get_it() {
        let options =
            [("cluster", "family".into()), ("data-dir", "d".into()), ("state-dir", "s".into())];
        for (line, expected) in [
            ("hearth keys", "hearth keys --cluster family --data-dir d --state-dir s"),
            ("hearth status --data-dir d", "hearth status --data-dir d --state-dir s"),
            ("hearth keys --data-dir other", "hearth keys --data-dir other"),
            ("hearth demo", "hearth demo"),
        ] {
            assert_eq!(complete(line, &TREE, &options), expected);
        }
    }

    proptest! {
        #[test]
        fn completing_only_adds_the_option(
            words in proptest::collection::vec(
                proptest::sample::select(vec![
                    "hearth ", "status ", "validator ", "exit ", "logs ", "-n ", "0 ", "`", "'", "\"", ". ", "é…", " ",
                ]),
                0..12,
            ),
        ) {
            let line = words.concat();
            let completed = complete(&line, &TREE, &[("data-dir", "d".into())]);
            prop_assert_eq!(completed.replace(" --data-dir d", ""), line);
        }
    }
}
