//! Reads passwords and passphrases from a file or a hidden prompt. They're never passed as
//! arguments, because every user of the computer can see those.

use std::io::{self, IsTerminal};
use std::path::Path;

use anyhow::{Context, bail};
use hearth_api::secret::Secret;
use hearth_files::{decode, read::read_stream};
use zeroize::Zeroizing;

/// Largest secret file, far above the size of any secret.
const MAX_BYTES: u64 = 1 << 20;

/// Reads a password from the first non-empty line of `file`, or else prompts with `question`.
/// `instead` is the option that names a file, for the error when there's no terminal.
pub(crate) fn secret(file: Option<&Path>, question: &str, instead: &str) -> anyhow::Result<Secret> {
    let text = text(file, question, instead)?;
    // The line isn't trimmed, because a password may begin or end with spaces.
    Ok(text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default().into())
}

/// Like [`secret`], but reads the whole file, because a passphrase may have several lines.
pub(crate) fn passphrase(
    file: Option<&Path>,
    question: &str,
    instead: &str,
) -> anyhow::Result<Secret> {
    Ok(text(file, question, instead)?.as_str().into())
}

fn text(file: Option<&Path>, question: &str, instead: &str) -> anyhow::Result<Zeroizing<String>> {
    if let Some(file) = file {
        let cannot_read = || format!("cannot read {}", file.display());
        let content = read_stream(file, MAX_BYTES).with_context(cannot_read)?;
        return Ok(Zeroizing::new(decode(&content).with_context(cannot_read)?.into_owned()));
    }

    if !std::io::stdin().is_terminal() {
        bail!("can't prompt for input without a terminal. Add {instead} FILE");
    }
    let typed = hidden_line(&format!("{question}: ")).context("cannot read the input")?;
    Ok(Zeroizing::new(typed))
}

/// Asks for a line that the terminal does not show.
#[cfg(unix)]
fn hidden_line(question: &str) -> io::Result<String> {
    let mut terminal = unix::Terminal::open()?;
    let config = rpassword::ConfigBuilder::new().output_writer(&mut terminal).build();
    rpassword::prompt_password_with_config(question, config)
}

#[cfg(not(unix))]
fn hidden_line(question: &str) -> io::Result<String> {
    rpassword::prompt_password(question)
}

#[cfg(unix)]
mod unix {
    use std::fs::File;
    use std::io::{self, Write};

    use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};

    /// The terminal for the prompt, which restores its original mode as soon as a newline is
    /// written.
    ///
    /// After Ctrl-C, rpassword writes a newline and then ends the process with the input still
    /// hidden. Shells such as dash would stay in that mode.
    pub(super) struct Terminal {
        device: File,
        mode: Termios,
    }

    impl Terminal {
        pub(super) fn open() -> io::Result<Self> {
            let device = File::options().read(true).write(true).open("/dev/tty")?;
            let mode = tcgetattr(&device)?;
            Ok(Self { device, mode })
        }
    }

    impl Write for Terminal {
        fn write(&mut self, text: &[u8]) -> io::Result<usize> {
            match text {
                b"\n" => tcsetattr(&self.device, OptionalActions::Now, &self.mode)?,
                // After Ctrl-W, rpassword also erases characters that it has not shown.
                [b'\x08', ..] => return Ok(text.len()),
                _ => {}
            }
            self.device.write(text)
        }

        fn flush(&mut self) -> io::Result<()> {
            self.device.flush()
        }
    }
}
