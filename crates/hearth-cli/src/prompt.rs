//! Questions that a command asks in the terminal.

use std::io::{IsTerminal, Write};

use crate::output;

/// Asks for confirmation. Returns whether the owner types `phrase`, and `false` without a terminal.
pub(crate) fn agreed(question: &str, phrase: &str) -> bool {
    if !std::io::stdin().is_terminal() {
        output::stderr_line("This command needs a confirmation. Without a terminal, add --yes.");
        return false;
    }
    answer(question).is_some_and(|answer| answer.trim().eq_ignore_ascii_case(phrase))
}

/// Asks for a line. `None`: the input has ended.
pub(crate) fn answer(question: &str) -> Option<String> {
    let _shown = write!(std::io::stderr(), "{question} ").and_then(|()| std::io::stderr().flush());
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).is_ok_and(|bytes| bytes > 0).then_some(answer)
}

