//! Parsers for values on the command line: paths, addresses, and texts that begin with a hyphen.

use std::ffi::OsStr;
use std::path::PathBuf;

use clap::builder::{PathBufValueParser, StringValueParser, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Command, Error};
use hearth_home::resolve_path;
use hearth_types::typed::{AddressError, PayeeAddress, Prefixed};

use crate::output;

/// Parses the path of a file or directory. This expands `~`, because shells don't do that after an
/// equals sign, and service files never do.
pub(crate) fn path() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().map(|path| {
        let Some(text) = path.to_str() else { return path };
        let meant = resolve_path(text);
        if text.starts_with('~') && meant == path && path.exists() {
            output::stderr_line(format!(
                "Using {text} in the current directory, where an earlier version created it. Move it to your \
                 home directory, which is what ~ normally means."
            ));
        }
        meant
    })
}

/// Parses an address that will receive funds. Rejects the zero address and the practice wallets.
pub(crate) fn payee(text: &str) -> Result<Prefixed<PayeeAddress>, AddressError> {
    let payee: Prefixed<PayeeAddress> = text.parse()?;
    payee.for_lookup().owned().map(|_| payee)
}

/// Parses a text that may begin with a hyphen, such as the ID of a Telegram group. The argument
/// needs `allow_hyphen_values`.
///
/// A text that's one of the command's own options is rejected, because the user has then left out
/// the value.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FreeText;

impl TypedValueParser for FreeText {
    type Value = String;

    fn parse_ref(
        &self,
        command: &Command,
        argument: Option<&Arg>,
        value: &OsStr,
    ) -> Result<String, Error> {
        let text = StringValueParser::new().parse_ref(command, argument, value)?;
        if command.get_arguments().any(|option| is_option(option, &text)) {
            let option = argument.map(ToString::to_string).unwrap_or_default();
            let message = format!("{option} needs a value, but {text} is another option");
            return Err(command.clone().error(ErrorKind::InvalidValue, message));
        }
        Ok(text)
    }
}

/// Whether `text` is this option's long name, one of its aliases, or its short name.
fn is_option(option: &Arg, text: &str) -> bool {
    if let Some(name) = text.strip_prefix("--") {
        let name = name.split('=').next();
        let aliases = option.get_all_aliases().unwrap_or_default();
        return name.is_some_and(|name| option.get_long() == Some(name) || aliases.contains(&name));
    }
    let letter = text.strip_prefix('-').and_then(|rest| rest.parse::<char>().ok());
    letter.is_some() && option.get_short() == letter
}

/// Parses an address of this computer with a port.
pub(crate) fn socket(text: &str) -> Result<std::net::SocketAddr, &'static str> {
    hearth_types::typed::parse_socket(text)
        .ok_or("enter an address on this computer with a port, such as 127.0.0.1:3620")
}

/// Parses an operator's number, where people may well type a name.
pub(crate) fn operator_number(text: &str) -> Result<u8, &'static str> {
    text.parse().map_err(|_| "enter the operator's number, such as 4, as shown by hearth status")
}
