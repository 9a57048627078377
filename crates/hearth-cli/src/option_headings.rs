//! Sorts the options of a long `--help` under headings.
//!
//! The headings are assigned here instead of on the options, because many options are shared with
//! commands whose help is too short to need any.

use clap::{Arg, Command};

/// The most options that a command lists without headings, or under a single one.
const MAX_OPTIONS_PER_HEADING: usize = 10;

/// A command's name (or the start of it), a heading, and the options under that heading. The first
/// row that matches decides. Any other option stays at the top, under "Options".
#[rustfmt::skip]
const HEADINGS: &[(&str, &str, &str)] = &[
    ("hearth run", "Duties", "graffiti builders early-votes if-leader-differs validator-api-address"),
    ("hearth run", "Other services", "execution-client obol-api time-servers no-updates"),
    ("hearth run", "Logging and metrics", "monitoring-address events log-format log-level log-file"),
    ("hearth run", "Safety checks", "private-key-file-lock no-verify"),
    ("hearth demo", "Cluster", "operators clients validators dkg ssv tell"),
    ("hearth demo", "Chain", "fork slot-ms slots-per-epoch all-duties full-blocks"),
    ("hearth demo", "Failures and attacks", "kill chaos flood ask stolen"),
    ("hearth cluster create", "Shared stake", "member wallet"),
    ("hearth cluster create", "Charon operators", "charon enr operator-name charon-version"),
    ("hearth cluster create", "Your seat", "nickname address"),
    ("hearth cluster charter", "Targets", "late-votes signed-duties answer-hours urgent-answer-hours absence-hours drills notice-days"),
    ("hearth charon create", "Deposits and rewards", "withdrawal-addresses fee-recipient-addresses deposit-amounts compounding target-gas-limit"),
    ("hearth charon create", "Existing validators", "split-existing-keys slashing-protection"),
    ("hearth charon edit", "New validators", "num-validators withdrawal-addresses fee-recipient-addresses"),
    ("hearth charon edit", "Cluster lock checks", "execution-client no-verify"),
    ("hearth clients install", "Choice of clients", "client program seat for-ssv"),
    ("hearth keys combine", "Key shares", "backup passphrase-file cluster-dir"),
    ("hearth keys combine", "Full keys", "output-dir password-file output-history slashing-protection"),
    ("hearth keys split-xmss", "Without prompts", "password-file no-other-client start code accept wait"),
    ("hearth keys split-xmss", "Private networks", "first-epoch epochs period"),
    ("hearth safe sign", "Confirmations and overrides", "confirm-assignment new-wallet asked-by confirm-checked override-fork-check override-checklist"),
    ("hearth ssv", "Deposit", "withdrawal-address compounding deposit-amount"),
    ("hearth ssv", "Operators", "operator operators-file operators-from new-operator"),
    ("hearth ssv split", "Slashing protection", "beacon-node slashing-protection ran-in-ssv-network never-ran"),
    ("hearth ssv split", "Keys", "keys-dir password-file split-validators output-file"),
    ("hearth", "Old validator client", "keymanager-url keymanager-token-file key-copy-dir key-copy-password-file old-client-is-gone"),
    ("hearth", "Existing validators", "split-keys-dir split-validators password-file"),
    ("hearth", "Connections to other operators", "p2p-tcp-address peer relay obol-relays"),
    ("hearth", "Wallet", "browser safe output-file"),
    ("hearth", "Custom testnet", "testnet-name testnet-fork-version testnet-chain-id testnet-genesis-timestamp"),
    ("hearth", "Logging", "log-format log-level log-file"),
];

/// Adds the headings to every command that has many options.
pub(crate) fn apply(tree: Command) -> Command {
    apply_to(tree, "hearth", 0)
}

/// `inherited` is the number of global options that the command will get from its parents.
fn apply_to(command: Command, path: &str, inherited: usize) -> Command {
    let global = visible_options(&command).filter(|option| option.is_global_set()).count();
    let command = command.mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        apply_to(inner, &path, inherited + global)
    });
    if inherited + visible_options(&command).count() <= MAX_OPTIONS_PER_HEADING {
        return command;
    }

    command.mut_args(|option| match heading(path, &option) {
        Some(heading) if option.get_help_heading().is_none() => option.help_heading(heading),
        _ => option,
    })
}

fn visible_options(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|option| !option.is_hide_set() && !option.is_positional())
}

fn heading(path: &str, option: &Arg) -> Option<&'static str> {
    let long = option.get_long()?;
    let row = HEADINGS.iter().find(|(command, _, options)| {
        path.starts_with(command) && options.split(' ').any(|name| name == long)
    });
    row.map(|(_, heading, _)| *heading)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::commands::tree;
    use crate::help::visible_commands;

    #[test]
    fn long_help_has_headings() {
        let mut tree = tree();
        tree.build();
        let mut too_long = Vec::new();
        for (path, command) in visible_commands(&tree) {
            let mut sections = BTreeMap::<_, Vec<_>>::new();
            for option in visible_options(command).filter(|option| option.get_id() != "help") {
                sections.entry(option.get_help_heading()).or_default().extend(option.get_long());
            }
            sections.retain(|_, options| options.len() > MAX_OPTIONS_PER_HEADING);
            too_long.extend(sections.values().map(|options| format!("{path}: {options:?}")));
        }
        assert!(too_long.is_empty(), "add options to HEADINGS: {too_long:#?}");
    }

    #[test]
    fn every_listed_option_is_under_its_heading() {
        let tree = tree();
        let commands = visible_commands(&tree);
        let mut unused = Vec::new();
        for (start, heading, names) in HEADINGS {
            let listed: Vec<_> = commands
                .iter()
                .filter(|(path, _)| path.starts_with(start))
                .flat_map(|(_, command)| visible_options(command))
                .filter(|option| option.get_help_heading() == Some(heading))
                .filter_map(Arg::get_long)
                .collect();
            let missing = names.split(' ').filter(|name| !listed.contains(name));
            unused.extend(missing.map(|name| format!("{start} --{name}")));
        }
        assert!(unused.is_empty(), "remove from HEADINGS: {unused:#?}");
    }
}
