//! The commands in groups by task, for `hearth --help` and the manual, with their completions and man pages.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use clap::Command;

/// Titles with their commands. The first group is in the order of a first day.
const GROUPS: [(&str, &[&str]); 9] = [
    ("First day", &["demo", "run", "plan", "invite", "join", "committee", "status"]),
    ("Stake", &["validators", "deposit", "stake", "safe", "fee-recipient", "exit", "exit-by-file"]),
    ("Keys and backups", &["backup", "keys", "edit", "slashing", "combine", "cluster", "enr"]),
    ("Every day", &["duties", "performance", "clients", "away", "update", "restart", "stop"]),
    ("Problems", &["alerts", "checks", "beacons", "reach", "logs", "diagnostics", "resume"]),
    ("Notifications", &["channels", "metrics", "report-exit"]),
    ("Improve a cluster", &["diversity", "drill", "watch", "charter", "report", "tell"]),
    ("Other programs and networks", &["create", "dkg", "import", "export", "ssv"]),
    ("Servers", &["settings", "skip", "relay", "completions"]),
];

/// Lists the commands in groups. clap has only one list, so each group is rendered as a program of its own.
pub(crate) fn in_groups(program: Command) -> Command {
    let header = *program.get_styles().get_header();
    let group = |(title, names): &(&str, &[&'static str])| {
        let commands = (0..).zip(*names).filter_map(|(order, name)| {
            let about = program.find_subcommand(name)?.get_about()?.clone();
            Some(Command::new(*name).about(about).display_order(order))
        });
        let list =
            Command::new("hearth").max_term_width(110).disable_help_subcommand(true).subcommands(commands);
        let list = list.help_template("{subcommands}").render_help();
        format!("{header}{title}:{header:#}\n{}\n\n", list.ansi().to_string().trim_end())
    };
    let groups: String = GROUPS.iter().map(group).collect();
    program.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}{header}Options:{header:#}\n{{options}}\n\n\
         For the details of a command: hearth COMMAND --help"
    ))
}

/// Prints the completions of all commands and options.
pub(crate) fn completions(shell: clap_complete::Shell, mut program: Command) -> ExitCode {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut program, "hearth", &mut script);
    crate::output::line(String::from_utf8_lossy(&script));
    ExitCode::SUCCESS
}

/// Writes a man page for each visible command, such as `hearth-backup-create.1`.
pub(crate) fn write_man_pages(program: Command, folder: &Path) -> anyhow::Result<ExitCode> {
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(program, folder))
        .with_context(|| format!("cannot write the man pages to {}", folder.display()))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use clap::CommandFactory;

    use super::*;
    use crate::Cli;

    fn visible(command: &Command) -> impl Iterator<Item = &Command> {
        command.get_subcommands().filter(|command| !command.is_hide_set())
    }

    #[test]
    fn every_command_is_in_one_group() {
        let program = Cli::command();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        grouped.sort_unstable();
        assert_eq!(grouped, Vec::from_iter(visible(&program).map(Command::get_name).collect::<BTreeSet<_>>()));
        let help = in_groups(program.clone()).render_help().to_string();
        let listed = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        assert_eq!(listed.filter(|word| !word.is_empty()).take(7).collect::<Vec<_>>(), GROUPS[0].1, "{help}");
    }

    #[test]
    fn only_visible_commands_get_a_man_page() {
        let folder = tempfile::tempdir().unwrap();
        write_man_pages(Cli::command(), folder.path()).unwrap();

        let page = std::fs::read_to_string(folder.path().join("hearth-backup-create.1")).unwrap();
        assert!(page.contains("hearth backup create") && page.contains(r"\-\-data\-dir"), "{page}");
        assert!(folder.path().join("hearth.1").exists());
        assert!(!folder.path().join("hearth-signer.1").exists());
    }

    fn rows(above: &str, command: &Command) -> String {
        let name = format!("{above} {}", command.get_name());
        let row = format!("| `{name}` | {} |\n", command.get_about().unwrap().to_string().replace('|', "\\|"));
        visible(command).fold(row, |all, below| all + &rows(&name, below))
    }

    #[test]
    fn manual_lists_every_command() {
        let program = Cli::command();
        let mut page = String::from("# Commands\n\nAdd `--help` for the options of a command.\n");
        for (title, names) in GROUPS {
            page += &format!("\n## {title}\n\n| Command | What it does |\n| --- | --- |\n");
            page.extend(names.iter().map(|name| rows("hearth", program.find_subcommand(name).unwrap())));
        }
        hearth_testkit::assert_generated("docs/commands.md", &page);
    }
}
