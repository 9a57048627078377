//! Compatibility with scripts written for Charon, Obol's distributed validator client.
//!
//! Before the command line is parsed, this translates `CHARON_…` environment variables and flags
//! such as `--no-verify=false`. An option that only Charon has gets an *answer*: it's ignored with
//! a notice, refused with an alternative, or used to find the data directory. Options that both
//! clients have are declared by the commands themselves.
//!
//! Source: obol-cluster.md 13.

mod absent;

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use anyhow::bail;
use clap::{Arg, ArgAction, Command};

use crate::data_folder::folder_of;
use absent::{ABSENT, Answer, FLAGS, alternative_command};

/// Commands that both Charon and Hearth have, by the first word of Charon's name for them.
const SHARED: [&str; 9] =
    ["run", "dkg", "edit", "create", "enr", "combine", "exit", "deposit", "relay"];

/// Hearth's own names for those commands, which accept Charon's options too. The `validator`
/// commands do more than Charon's `exit` and `deposit`, so Charon's variables must not affect them.
const EQUIVALENTS: [([&str; 2], &str); 6] = [
    (["keys", "combine"], "combine"),
    (["charon", "create"], "create"),
    (["charon", "dkg"], "dkg"),
    (["charon", "edit"], "edit"),
    (["cluster", "enr"], "enr"),
    (["cluster", "relay"], "relay"),
];

/// The translated command line, and the notices to show to the user.
pub(crate) struct Translated {
    pub(crate) arguments: Vec<OsString>,
    pub(crate) notices: Vec<String>,
}

/// Translates the command line `given`, and the environment that `variable` reads. `program` is
/// Hearth's command tree.
///
/// Errors: Charon has an option or a command that Hearth neither supports nor can ignore, or an
/// option or a variable has an unusable value.
pub(crate) fn translate(
    program: &Command,
    given: impl IntoIterator<Item = OsString>,
    variable: impl Fn(&str) -> Option<OsString>,
) -> anyhow::Result<Translated> {
    let given: Vec<OsString> = given.into_iter().collect();
    // Charon's `alpha edit` is `edit` in Hearth, so the loop below drops the word `alpha`.
    let is_alpha_edit = given
        .windows(2)
        .any(|pair| matches!(pair, [alpha, edit] if alpha == "alpha" && edit == "edit"));

    // Walk down the command tree, for as long as the words are subcommands.
    let mut given = given.into_iter().peekable();
    let mut arguments: Vec<OsString> = given.next().into_iter().collect();
    let mut command = program;
    let mut path = Vec::new();
    let mut directories = Vec::new();
    loop {
        // Nearly every command has these options, so they may come before its name. Set them aside,
        // and put them back after the name.
        if let Some(option) = given.next_if(|word| is_directory_option(word)) {
            let has_value = option.to_string_lossy().contains('=');
            directories.push(option);
            if !has_value {
                directories.extend(given.next());
            }
            continue;
        }

        if path.is_empty() && given.peek().is_some_and(|word| word == "alpha") && is_alpha_edit {
            given.next();
        }

        let Some(inner) = given.peek().and_then(|word| command.find_subcommand(word)) else {
            break;
        };
        path.push(inner.get_name());
        command = inner;
        arguments.extend(given.next());
    }

    let first = charon_name(&path);
    let mut given = directories.into_iter().chain(given).peekable();
    if let Some(word) = given.peek().and_then(|word| word.to_str())
        && let Some(instead) = alternative_command(first, word)
    {
        bail!("{word} is a Charon command. In Hearth, use: {instead}");
    }

    if !SHARED.contains(&first) {
        arguments.extend(given);
        return Ok(Translated { arguments, notices: Vec::new() });
    }

    // Translate the options first, because they take priority over the variables.
    let mut translation =
        Translation { command, first, named: BTreeSet::new(), folder: None, notices: Vec::new() };
    let options = translation.options(given)?;
    let variables = translation.variables(variable)?;

    let folder = translation.folder.map(|folder| {
        let mut option = OsString::from("--data-dir=");
        option.push(folder);
        option
    });
    // The given options go last, because everything after a `--` among them is a value.
    arguments.extend(folder.into_iter().chain(variables).chain(options));
    Ok(Translated { arguments, notices: translation.notices })
}

fn is_directory_option(word: &OsStr) -> bool {
    parts(word).is_some_and(|(name, _)| name == "data-dir" || name == "state-dir")
}

/// The first word of Charon's name for the command at `path`, or else of Hearth's.
fn charon_name<'a>(path: &[&'a str]) -> &'a str {
    match EQUIVALENTS.iter().find(|(own, _)| path.starts_with(own)) {
        Some((_, name)) => name,
        None => path.first().copied().unwrap_or_default(),
    }
}

/// The state of the translation of one command line.
struct Translation<'a> {
    /// The subcommand that will run.
    command: &'a Command,
    /// The first word of Charon's name for that command.
    first: &'a str,
    /// Names of the options on the command line.
    named: BTreeSet<String>,
    /// The data directory, if one of Charon's options points to a file in it.
    folder: Option<PathBuf>,
    notices: Vec<String>,
}

impl<'a> Translation<'a> {
    /// Translates the words that follow the command's name.
    fn options(
        &mut self,
        mut given: impl Iterator<Item = OsString>,
    ) -> anyhow::Result<Vec<OsString>> {
        let mut arguments = Vec::new();
        while let Some(argument) = given.next() {
            let Some((name, value)) = parts(&argument) else {
                let is_end = argument == "--";
                arguments.push(argument);
                if is_end {
                    arguments.extend(given);
                    break;
                }
                continue;
            };

            if let Some(option) = self.declared(&name) {
                // Charon accepts `--flag=true` and `--flag=false`, but clap's flags take no value.
                match value.as_deref().and_then(boolean) {
                    Some(true) if is_flag(option) => arguments.push(format!("--{name}").into()),
                    Some(false) if is_flag(option) => {}
                    _ => arguments.push(argument),
                }
            } else if let Some(answer) = self.absent(&name) {
                let value = match value {
                    Some(value) => value,
                    None if FLAGS.contains(&name.as_str()) => "true".into(),
                    None => given.next().unwrap_or_default().to_string_lossy().into_owned(),
                };
                self.answer(&format!("--{name}"), answer, &value)?;
            } else {
                // Neither client has this option, so leave it for clap to report.
                arguments.push(argument);
            }
            self.named.insert(name);
        }

        Ok(arguments)
    }

    /// Converts the `CHARON_…` environment variables into options. An option on the command line,
    /// or in Hearth's own variable, takes priority.
    fn variables(
        &mut self,
        variable: impl Fn(&str) -> Option<OsString>,
    ) -> anyhow::Result<Vec<OsString>> {
        let mut arguments = Vec::new();
        let mut used = Vec::new();
        for option in self.command.get_arguments() {
            let names = names(option);

            // All commands share one data directory, so data_folder.rs reads its variables.
            if names.contains(&"data-dir") && option.get_default_values().is_empty() {
                continue;
            }

            let own_variable = option.get_env().and_then(OsStr::to_str);
            let has_own_value =
                own_variable.and_then(&variable).is_some_and(|value| !value.is_empty());
            if has_own_value || names.iter().any(|name| self.named.contains(*name)) {
                continue;
            }

            let found = names.iter().find_map(|name| read_charon_variable(name, &variable));
            let Some((name, value)) = found else { continue };
            let Some(long) = names.first() else { continue };
            match boolean(&value) {
                Some(true) if is_flag(option) => arguments.push(format!("--{long}").into()),
                Some(false) if is_flag(option) => {}
                None if is_flag(option) => bail!("{name} is {value}, but it must be true or false"),
                _ => arguments.push(format!("--{long}={value}").into()),
            }
            used.push(name);
        }

        if !used.is_empty() {
            self.notices.push(format!("Using {} from the environment", used.join(", ")));
        }

        self.answer_charon_only_variables(&variable)?;
        Ok(arguments)
    }

    /// Handles the environment variables for options that Charon has and Hearth doesn't.
    fn answer_charon_only_variables(
        &mut self,
        variable: &impl Fn(&str) -> Option<OsString>,
    ) -> anyhow::Result<()> {
        let first = self.first;
        for (_, options, answer) in
            ABSENT.iter().filter(|(commands, _, _)| commands.contains(&first))
        {
            for option in *options {
                // `data_folder/choice.rs` reads the variables that point to the data directory.
                let is_known = *answer == Answer::Folder || self.declared(option).is_some();
                if is_known || self.named.contains(*option) {
                    continue;
                }
                if let Some((name, value)) = read_charon_variable(option, variable) {
                    self.answer(&name, *answer, &value)?;
                }
            }
        }
        Ok(())
    }

    /// The command's option with this name or alias, if Hearth has one.
    fn declared(&self, name: &str) -> Option<&'a Arg> {
        self.command.get_arguments().find(|option| names(option).contains(&name))
    }

    /// Looks up the answer to an option that only Charon has.
    fn absent(&self, name: &str) -> Option<Answer> {
        let is_it = |(commands, options, _): &&(&[&str], &[&str], Answer)| {
            commands.contains(&self.first) && options.contains(&name)
        };
        ABSENT.iter().find(is_it).map(|(_, _, answer)| *answer)
    }

    /// Applies the answer to an option or a variable that only Charon has: adds a notice, fails, or
    /// sets the data directory.
    fn answer(&mut self, option: &str, answer: Answer, value: &str) -> anyhow::Result<()> {
        // Turning off a feature that Hearth doesn't have changes nothing.
        if boolean(value) == Some(false) {
            return Ok(());
        }

        match answer {
            Answer::Unneeded(reason) => {
                self.notices.push(format!("{option} has no effect: {reason}"))
            }
            Answer::Refused(instead) => {
                bail!("Hearth doesn't support Charon's {option}: {instead}")
            }
            Answer::Folder => {
                let Some(folder) = folder_of(value) else {
                    bail!(
                        "{option} {value}: specify the directory with --data-dir DIR instead. It \
                         must contain cluster-lock.json and charon-enr-private-key"
                    );
                };
                if self.folder.as_ref().is_some_and(|other| *other != folder) {
                    bail!("the cluster lock and the node key must be in the same directory");
                }
                self.folder = Some(folder);
            }
        }
        Ok(())
    }
}

/// Returns the name and value of Charon's environment variable for `option`, unless it's unset or
/// empty.
fn read_charon_variable(
    option: &str,
    variable: &impl Fn(&str) -> Option<OsString>,
) -> Option<(String, String)> {
    let name = format!("CHARON_{}", option.replace('-', "_").to_uppercase());
    let value = unquoted(&variable(&name)?.into_string().ok()?).to_owned();
    if value.is_empty() {
        return None;
    }
    Some((name, value))
}

/// Strips the quotes and the Windows line ending from a variable's value. `docker --env-file` and
/// lists in compose files leave them in.
fn unquoted(value: &str) -> &str {
    let value = value.trim_end_matches('\r');
    let within = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote);
    within('"').or_else(|| within('\'')).unwrap_or(value)
}

/// Splits `--name=value`. Returns `None` for a value or a short option.
fn parts(argument: &OsStr) -> Option<(String, Option<String>)> {
    let text = argument.to_str()?.strip_prefix("--").filter(|text| !text.is_empty())?;
    Some(match text.split_once('=') {
        Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
        None => (text.to_owned(), None),
    })
}

/// An option's long name, followed by its aliases.
fn names(option: &Arg) -> Vec<&str> {
    option.get_long().into_iter().chain(option.get_all_aliases().unwrap_or_default()).collect()
}

fn is_flag(option: &Arg) -> bool {
    matches!(option.get_action(), ArgAction::SetTrue)
}

/// Parses a boolean in any form that Charon accepts.
fn boolean(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::tree;

    /// Translates a command line with these variables. Returns it without the program's name, then
    /// the messages.
    fn translated(line: &str, variables: &[(&str, &str)]) -> Result<(String, String), String> {
        let variable = |name: &str| {
            let found = variables.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| OsString::from(value))
        };
        let given = ["hearth"].into_iter().chain(line.split(' ')).map(OsString::from);
        let Translated { arguments, notices } =
            translate(&tree(), given, variable).map_err(|error| error.to_string())?;
        assert!(tree().try_get_matches_from(&arguments).is_ok(), "{arguments:?}");
        let words: Vec<&str> =
            arguments.iter().skip(1).map(|word| word.to_str().unwrap()).collect();
        Ok((words.join(" "), notices.join("\n")))
    }

    #[test]
    fn command_lines_of_charon_work() {
        for (line, expected, notice) in [
            (
                "run --beacon-node-endpoints http://b:5052",
                "run --beacon-node-endpoints http://b:5052",
                "",
            ),
            ("run --builder-api=true --no-verify=false", "run --builder-api", ""),
            (
                "run --lock-file .charon/cluster-lock.json --private-key-file=.charon/charon-enr-private-key",
                "run --data-dir=.charon",
                "",
            ),
            ("run --lock-file cluster-lock.json", "run --data-dir=.", ""),
            (
                "charon dkg --timeout 2m --shutdown-delay 5s",
                "charon dkg --timeout 2m",
                "--shutdown-delay",
            ),
            ("validator --data-dir d list --json", "validator list --data-dir d --json", ""),
            (
                "run --log-format console --log-output-path=a.log",
                "run --log-format console --log-output-path=a.log",
                "",
            ),
            (
                "dkg --timeout 2m --shutdown-delay 5s --publish=false",
                "dkg --timeout 2m",
                "--shutdown-delay",
            ),
            (
                "dkg --p2p-relays https://relay.example",
                "dkg --p2p-relays https://relay.example",
                "",
            ),
            (
                "alpha edit replace-operator --old-operator-enr a --new-operator-enr b --timeout 10m \
                 --lock-file c/cluster-lock.json --validator-keys-dir=c/validator_keys --publish=false",
                "edit replace-operator --data-dir=c --old-operator-enr a --new-operator-enr b --timeout 10m",
                "",
            ),
            (
                "edit remove-operators --operator-enrs-to-remove a,b --new-threshold 0 --shutdown-delay 5s",
                "edit remove-operators --operator-enrs-to-remove a,b --new-threshold 0",
                "--shutdown-delay",
            ),
            (
                "relay --p2p-max-reservations 512 --auto-p2pkey",
                "relay --p2p-max-reservations 512",
                "--auto-p2pkey",
            ),
            (
                "deposit sign --deposit-amounts=8,16 --withdrawal-addresses 0x1",
                "deposit sign --deposit-amounts=8,16",
                "--withdrawal-addresses",
            ),
            (
                "deposit fetch --validator-public-keys 0x1 --deposit-data-dir=.",
                "deposit fetch",
                "all validators",
            ),
        ] {
            let (arguments, notices) = translated(line, &[]).unwrap();
            assert_eq!(arguments, expected, "{line}");
            assert!(
                notices.contains(notice) && notices.is_empty() == notice.is_empty(),
                "{line}: {notices}"
            );
        }
    }

    #[test]
    fn option_that_only_charon_has_names_the_alternative() {
        for (line, reason) in [
            ("dkg --publish", "launchpad"),
            ("dkg --keymanager-address http://v:7500", "validator_keys"),
            ("dkg --zipped", "hearth backup create"),
            ("create dkg --operator-addresses 0x1", "--operator-enrs"),
            ("run --simnet-beacon-mock", "hearth demo"),
            (
                "run --lock-file a/cluster-lock.json --private-key-file b/charon-enr-private-key",
                "same directory",
            ),
            ("run --lock-file other.json", "--data-dir"),
            ("exit sign --all", "hearth validator exit VALIDATOR"),
            ("alpha test all", "hearth doctor"),
            (
                "alpha edit recreate-private-keys --keymanager-address http://v:7500",
                "validator_keys",
            ),
            ("edit add-validators --unverified", "has to verify"),
        ] {
            let error = translated(line, &[]).unwrap_err();
            assert!(error.contains(reason), "{line}: {error}");
        }
    }

    #[test]
    fn variables_are_read_as_compose_files_spell_them() {
        for (variable, expected) in [
            (("CHARON_BUILDER_API", "\"true\""), "run --builders"),
            (("CHARON_BUILDER_API", "true\r"), "run --builders"),
            (("CHARON_NICKNAME", "''"), "run"),
            (("CHARON_MONITORING_ADDRESS", ":3620"), "run --monitoring-address=:3620"),
            (("CHARON_LOG_FORMAT", "logfmt"), "run --log-format=logfmt"),
        ] {
            assert_eq!(translated("run", &[variable]).unwrap().0, expected, "{variable:?}");
        }
    }

    #[test]
    fn every_variable_of_the_compose_example_has_an_effect() {
        let compose = include_str!("../../../installers/container/compose.yml");
        let variables: Vec<(&str, &str)> = (compose.lines())
            .filter_map(|line| line.trim().split_once(": "))
            .filter(|(name, _)| name.starts_with("CHARON_"))
            .map(|(name, value)| match value.split_once(":-") {
                Some((_, usual)) => (name, usual.trim_end_matches('}')),
                None if value.starts_with('$') => (name, "https://relay.example"),
                None => (name, value),
            })
            .collect();
        // The owner has to choose the relays, and may choose none.
        assert!(compose.contains("${CHARON_P2P_RELAYS?") && !compose.contains("https://"));
        let (arguments, notices) = translated("run", &variables).unwrap();
        assert_eq!(
            (arguments.split(' ').count(), notices.lines().count()),
            (1 + variables.len(), 1),
            "{notices}"
        );
        assert!(
            arguments.contains("--monitoring-address=0.0.0.0:3620")
                && compose.contains(":3620/readyz")
        );
    }

    #[test]
    fn variables_of_charon_stand_for_options() {
        let variables = [
            ("CHARON_BEACON_NODE_ENDPOINTS", "http://b:5052"),
            ("CHARON_BUILDER_API", "true"),
            ("CHARON_NO_VERIFY", "false"),
            ("CHARON_LOG_LEVEL", "debug"),
            ("CHARON_NICKNAME", ""),
            ("CHARON_FEATURE_SET", "stable"),
            ("HEARTH_LOG", "info"),
        ];
        let (arguments, notices) = translated("run", &variables).unwrap();
        assert_eq!(
            arguments, "run --beacon-node=http://b:5052 --builders",
            "HEARTH_LOG has priority"
        );
        assert!(
            notices.contains("CHARON_BUILDER_API") && notices.contains("CHARON_FEATURE_SET"),
            "{notices}"
        );
        let (arguments, _) = translated("run --beacon-node http://own:5052", &variables).unwrap();
        assert_eq!(arguments, "run --builders --beacon-node http://own:5052");
        assert_eq!(translated("status", &variables).unwrap().0, "status");
        let refused = translated("dkg", &[("CHARON_PUBLISH", "true")]).unwrap_err();
        assert!(refused.contains("CHARON_PUBLISH"), "{refused}");
        let invalid = translated("run", &[("CHARON_BUILDER_API", "maybe")]).unwrap_err();
        assert!(invalid.contains("true or false"), "{invalid}");
    }
}
