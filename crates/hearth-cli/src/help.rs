//! The visible commands, for `hearth --help`, shell completions, man pages and the manual.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use clap::builder::PossibleValuesParser;
use clap::{Arg, Command, ValueHint};
use hearth_types::Network;

/// Headings with their commands. The first group is in the order that a new user needs them.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Get started", &["demo", "run", "cluster", "backup", "validator"]),
    ("Every day", &["status", "logs", "alerts", "doctor", "config", "stop", "restart", "update"]),
    ("Advanced", &["clients", "keys", "slashing", "safe", "ssv", "charon"]),
    ("Other", &["version", "completions"]),
];

/// Lists the commands under headings, which clap can't do.
pub(crate) fn in_groups(tree: Command) -> Command {
    let header = *tree.get_styles().get_header();
    let literal = *tree.get_styles().get_literal();

    let mut list = String::new();
    for (title, names) in GROUPS {
        list += &format!("{header}{title}:{header:#}\n");
        for name in names {
            let about = tree
                .find_subcommand(name)
                .and_then(Command::get_about)
                .cloned()
                .unwrap_or_default();
            list += &format!("  {literal}{name:<11}{literal:#}  {about}\n");
        }
    }

    tree.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{list}\n\
         For options and examples: hearth COMMAND --help"
    ))
}

/// Every command that the help lists, with its full name, such as `hearth backup create`.
pub(crate) fn visible_commands(tree: &Command) -> Vec<(String, &Command)> {
    fn collect<'a>(parent: &'a Command, path: &str, found: &mut Vec<(String, &'a Command)>) {
        for command in visible_subcommands(parent) {
            let path = format!("{path} {}", command.get_name());
            found.push((path.clone(), command));
            collect(command, &path, found);
        }
    }

    let mut found = Vec::new();
    collect(tree, "hearth", &mut found);
    found
}

/// The subcommands that aren't hidden. This also leaves out the `help` subcommand that clap adds,
/// which repeats the whole tree.
fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|command| !command.is_hide_set() && command.get_name() != "help")
}

/// Prints the completions of the visible commands and options.
pub(crate) fn completions(shell: clap_complete::Shell, tree: &Command) -> ExitCode {
    crate::output::verbatim(completion_script(shell, tree));
    ExitCode::SUCCESS
}

fn completion_script(shell: clap_complete::Shell, tree: &Command) -> String {
    let mut tree = without_hidden(tree).version(env!("HEARTH_VERSION_TEXT"));
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut tree, "hearth", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// Copies what a shell should offer. clap_complete would also offer hidden commands and options.
fn without_hidden(command: &Command) -> Command {
    let options = command.get_arguments().filter(|option| !option.is_hide_set());
    Command::new(command.get_name().to_owned())
        .about(command.get_about().cloned().unwrap_or_default())
        .disable_help_subcommand(true)
        .args(options.map(for_completion))
        .subcommands(visible_subcommands(command).map(without_hidden))
}

/// Copies an option without its `requires` and `conflicts_with` rules, which could refer to hidden
/// options.
fn for_completion(option: &Arg) -> Arg {
    let mut copy = Arg::new(option.get_id())
        .short(option.get_short())
        .action(option.get_action().clone())
        .global(option.is_global_set())
        .help(option.get_help().cloned().unwrap_or_default());
    if let Some(long) = option.get_long() {
        copy = copy.long(long.to_owned());
    }
    if !option.get_action().takes_values() {
        return copy;
    }

    if option.get_long() == Some("network") {
        let networks = Network::public().map(|network| network.name.to_string());
        return copy.value_parser(PossibleValuesParser::new(networks));
    }
    let values = option.get_possible_values();
    if !values.is_empty() {
        return copy.value_parser(PossibleValuesParser::new(values));
    }

    // Without a hint, shells offer file names for every value.
    let mut value_names = option.get_value_names().unwrap_or_default().iter();
    let is_path = option.get_value_hint() == ValueHint::AnyPath
        || value_names.any(|name| name.contains("FILE"));
    copy.value_hint(if is_path { ValueHint::AnyPath } else { ValueHint::Other })
}

/// Writes a man page for each visible command, such as `hearth-backup-create.1`.
pub(crate) fn write_man_pages(tree: &Command, folder: &Path) -> anyhow::Result<ExitCode> {
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(tree.clone(), folder))
        .with_context(|| format!("cannot write the man pages to {}", folder.display()))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::tree;

    #[test]
    fn every_command_is_in_one_group_and_the_help_fits_a_screen() {
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        grouped.sort_unstable();
        let mut tree = tree();
        let mut visible = Vec::from_iter(visible_subcommands(&tree).map(Command::get_name));
        visible.sort_unstable();
        assert_eq!(grouped, visible);

        let help = tree.render_help().to_string();
        let listed = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        assert_eq!(listed.take(5).collect::<Vec<_>>(), GROUPS[0].1, "{help}");
        assert!(help.lines().count() <= 32, "{help}");
        assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
    }

    #[test]
    fn only_visible_commands_get_a_man_page() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(write_man_pages(&tree(), folder.path()).unwrap(), ExitCode::SUCCESS);

        let page = std::fs::read_to_string(folder.path().join("hearth-backup-create.1")).unwrap();
        assert!(page.contains("hearth backup create") && page.contains(r"\-\-data\-dir"), "{page}");
        assert!(folder.path().join("hearth.1").exists());
        assert!(!folder.path().join("hearth-signer.1").exists());
        assert!(!folder.path().join("hearth-dkg.1").exists());
    }

    #[test]
    fn completions_offer_networks_and_nothing_hidden() {
        use clap_complete::Shell::{Bash, Fish, PowerShell, Zsh};

        for shell in [Bash, Fish, PowerShell, Zsh] {
            let script = completion_script(shell, &tree());
            assert!(script.contains("force-exit") && script.contains("data-dir"), "{shell}");
            for hidden in
                ["key-splitter", "run-script", "report-exit", "kept-running-by", "state-dir"]
            {
                assert!(!script.contains(hidden), "{shell} offers {hidden}");
            }
        }

        let script = completion_script(Bash, &tree());
        for case in script.split("--network)").skip(1) {
            assert!(case.lines().nth(1).unwrap().contains("hoodi"), "{case:.200}");
        }
    }

    #[test]
    fn manual_lists_every_command() {
        let tree = tree();
        let commands = visible_commands(&tree);
        let mut page =
            String::from("# Commands\n\nAdd `--help` to a command for its options and examples.\n");
        for (title, names) in GROUPS {
            page += &format!("\n## {title}\n\n| Command | What it does |\n| --- | --- |\n");
            for name in names {
                for (path, command) in
                    commands.iter().filter(|(path, _)| path.split(' ').nth(1) == Some(name))
                {
                    let about = command.get_about().unwrap().to_string().replace('|', "\\|");
                    page += &format!("| `{path}` | {about} |\n");
                }
            }
        }

        hearth_testkit::assert_generated("docs/commands.md", &page);
    }
}
