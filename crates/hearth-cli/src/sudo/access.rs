//! Classifies each command by what it does to a node's files, so that root can be kept from writing
//! to a user's node. A new command counts as writing until it's listed here.

use clap::ArgMatches;

/// Commands that need no node, or that Hearth itself starts, with all their subcommands.
const UNRELATED: [&str; 17] = [
    "version",
    "completions",
    "man-pages",
    "relay",
    "cluster relay",
    "cluster show",
    "cluster verify",
    "signer",
    "key-splitter",
    "xmss-owner",
    "keychain-entry",
    "run-script",
    "remote",
    "service-state",
    "stop-reason",
    "has-keys",
    "peer-ports",
];

/// Commands that only read files or talk to the running node, with all their subcommands.
const READING_GROUPS: [&str; 2] = ["alerts", "config get"];
/// More commands that only read. Their subcommands aren't included unless they're listed too.
const READING: [&str; 18] = [
    "status",
    "logs",
    "stop",
    "restart",
    "doctor",
    "doctor beacons",
    "doctor network",
    "config",
    "config list",
    "clients",
    "clients logs",
    "cluster away",
    "cluster diversity",
    "cluster enr",
    "validator list",
    "validator duties",
    "validator performance",
    "enr",
];

/// Commands that create a node in the default directory, and never use the service's.
const CREATING: [&str; 5] =
    ["charon import", "charon create enr", "charon create dkg", "create enr", "create dkg"];

/// What a command does to a node's files.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Access {
    /// It needs no check.
    None,
    /// It only reads them, or talks to the running node.
    Read,
    /// It may change them.
    Write,
    /// It may create a new node.
    Create,
}

impl Access {
    /// `name` is a whole command, such as `backup create`, and `options` are those of its last
    /// word.
    pub(super) fn for_command(name: &str, options: &ArgMatches) -> Self {
        let is_in = |group: &&str| name == *group || name.starts_with(&format!("{group} "));
        let has_flag = |id: &str| matches!(options.try_get_one::<bool>(id), Ok(Some(true)));

        match name {
            // Root must be able to replace its own binary. The command itself takes care not to
            // write to a user's directory.
            "update" => Self::None,
            "stop" if has_flag("temporary") => Self::Write,
            "run" if has_flag("wait_for_cluster") => Self::Create,
            _ if UNRELATED.iter().any(is_in) => Self::None,
            _ if READING.contains(&name) || READING_GROUPS.iter().any(is_in) => Self::Read,
            _ if CREATING.contains(&name) => Self::Create,
            _ => Self::Write,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::tree;
    use crate::sudo::innermost;

    #[cfg(target_os = "linux")]
    #[test]
    fn listed_commands_exist() {
        let tree = tree();
        for name in [&UNRELATED[..], &READING_GROUPS, &READING, &CREATING].concat() {
            let found =
                name.split(' ').try_fold(&tree, |command, word| command.find_subcommand(word));
            assert!(found.is_some(), "{name}");
        }
    }

    #[test]
    fn only_commands_that_write_no_file_count_as_reading() {
        for (line, expected) in [
            ("hearth status", Access::Read),
            ("hearth alerts channels", Access::Read),
            ("hearth stop --yes", Access::Read),
            ("hearth stop --temporary", Access::Write),
            ("hearth doctor report", Access::Write),
            ("hearth clients run", Access::Write),
            ("hearth backup create FILE", Access::Write),
            ("hearth run", Access::Write),
            ("hearth run --wait-for-cluster", Access::Create),
            ("hearth update", Access::None),
        ] {
            let matches = tree().try_get_matches_from(line.split(' ')).unwrap();
            let (name, options) = innermost(&matches);
            assert_eq!(Access::for_command(&name, options), expected, "{line}");
        }
    }
}
