//! Quotes the values in the shell commands that Hearth suggests.
//!
//! Quoting is for local values, such as paths and settings. Free text from a peer or a server never
//! belongs in a suggested command, even in quotes. Use a number or a placeholder instead.

use crate::system::System;

/// PowerShell accepts typographic quotes in place of plain ones.
const POWERSHELL_SINGLE_QUOTES: [char; 5] = ['\'', '‘', '’', '‚', '‛'];
const POWERSHELL_DOUBLE_QUOTES: [char; 4] = ['"', '“', '”', '„'];

/// Formats `text` as a single argument, for PowerShell on Windows and for a POSIX shell elsewhere.
/// It only adds quotes if they're needed.
pub fn quote(system: System, text: &str) -> String {
    if is_safe_without_quotes(system, text) {
        return text.to_owned();
    }

    // Double quotes come first, because they also work in Command Prompt.
    if is_safe_in_double_quotes(system, text) {
        return format!("\"{text}\"");
    }

    let mut quoted = String::from('\'');
    for c in text.chars() {
        match system {
            System::Windows if POWERSHELL_SINGLE_QUOTES.contains(&c) => quoted.extend([c, c]),
            System::Linux | System::MacOs if c == '\'' => quoted.push_str(r"'\''"),
            _ => quoted.push(c),
        }
    }
    quoted + "'"
}

fn is_safe_without_quotes(system: System, text: &str) -> bool {
    let is_safe = |c: char| {
        c.is_alphanumeric()
            || matches!(c, '/' | '.' | '-' | '_' | ':' | '+' | '@')
            || (c == '\\' && system == System::Windows)
    };
    // PowerShell reads `@name` as a variable.
    !text.is_empty() && !text.starts_with('@') && text.chars().all(is_safe)
}

fn is_safe_in_double_quotes(system: System, text: &str) -> bool {
    if text.contains(['$', '`']) {
        return false;
    }

    match system {
        // A backslash at the end would escape the closing quote.
        System::Windows => !text.contains(POWERSHELL_DOUBLE_QUOTES) && !text.ends_with('\\'),
        System::Linux | System::MacOs => !text.contains(['"', '\\', '!']),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_one_argument_in_every_shell() {
        for (text, posix, powershell) in [
            ("http://nas.local:5052", "http://nas.local:5052", "http://nas.local:5052"),
            ("", r#""""#, r#""""#),
            ("@home", r#""@home""#, r#""@home""#),
            ("it's a;b", r#""it's a;b""#, r#""it's a;b""#),
            (r"My\x20Disk", r"'My\x20Disk'", r"My\x20Disk"),
            (r"C:\My Disk", r"'C:\My Disk'", r#""C:\My Disk""#),
            (r"C:\My Disk\", r"'C:\My Disk\'", r"'C:\My Disk\'"),
            ("wow!", "'wow!'", r#""wow!""#),
            ("a $HOME's", r"'a $HOME'\''s'", "'a $HOME''s'"),
            ("`x` \"y\"", "'`x` \"y\"'", "'`x` \"y\"'"),
            ("“Sam’s”", "\"“Sam’s”\"", "'“Sam’’s”'"),
        ] {
            assert_eq!(quote(System::Linux, text), posix);
            assert_eq!(quote(System::MacOs, text), posix);
            assert_eq!(quote(System::Windows, text), powershell);
        }
    }
}
