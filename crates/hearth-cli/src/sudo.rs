//! Keeps root from leaving files that a user's node can't use.
//!
//! On a user's node, root can only run the commands that write nothing. The others are refused
//! before they start. Root's own nodes, such as one in a container, aren't affected.
//!
//! Root is also kept from writing to a user's state directory, which holds the secret that unlocks
//! their key shares.

mod access;
mod ownership;

use std::path::{Path, PathBuf};

use clap::{ArgMatches, Command};

use self::access::Access;
use self::ownership::{caller_who_owns, node_owner, state_owner};
use crate::accounts::{Account, elevated_user, is_root, users};
use crate::data_folder::{self, absolute, display_path, has_node, nodes_of_home, same_command};
use crate::failure::CodedError;
use crate::installation::state_folder;
use crate::{invocation, output};

/// Refuses a command that root shouldn't run. Call it before the command touches any file.
pub(crate) fn check(tree: &Command, matches: &ArgMatches) -> anyhow::Result<()> {
    let (name, options) = innermost(matches);
    let access = Access::for_command(&name, options);
    if !is_root() || access == Access::None {
        return Ok(());
    }

    // For `create dkg`, the output directory becomes the data directory.
    let has_output_dir = name.ends_with("create dkg");
    let given = if has_output_dir {
        options.get_one::<PathBuf>("output_dir").map(PathBuf::as_path)
    } else {
        invocation::data_dir()
    };
    let directory = given.map_or_else(|| default_folder(&name, access), Path::to_owned);
    let is_chosen = given.is_some() || has_node(&directory);

    // Find the user's node that this command is about. If no data directory was chosen, that's any
    // user's node, because the command would report it as missing or create a second one.
    let unmentioned = if is_chosen { None } else { first_users_node() };
    let users_node = unmentioned.or_else(|| Some((node_owner(&directory)?, absolute(&directory))));
    let is_roots_node = is_chosen && users_node.is_none();

    if let Some((user, node)) = users_node {
        let takes_data_dir = takes_data_dir(tree, &name);
        // Don't suggest `--data-dir` for a new node. That would put a new key into an existing
        // node, or skip the checks on a new default directory.
        let is_for_new_node = (access == Access::Create && name != "run") || !has_node(&node);
        let target = if takes_data_dir && !is_for_new_node { Some(node.as_path()) } else { None };

        let reason = format!("{} belongs to {}", display_path(&node), user.name);
        let next_step = run_as(&user, target);
        if access == Access::Read && is_chosen {
            output::stderr_line(format!(
                "This command doesn't need root, because {reason}. {next_step}\n"
            ));
            return Ok(());
        }
        if takes_data_dir || has_output_dir || name == "prepare-service" {
            return Err(refusal(&reason, &next_step));
        }
    }

    if access == Access::Read { Ok(()) } else { check_state_folder(&directory, is_roots_node) }
}

/// Refuses to replace a binary that its user can update without root.
pub(crate) fn check_update(program: &Path) -> anyhow::Result<()> {
    if !is_root() {
        return Ok(());
    }
    let Some(user) = program.parent().and_then(caller_who_owns) else { return Ok(()) };

    let reason = format!("{} belongs to {}", display_path(program), user.name);
    Err(refusal(&reason, &run_as(&user, None)))
}

/// Whether this process is root and the data directory belongs to a user, so that nothing may be
/// written to it.
pub(crate) fn is_users_directory(directory: &Path) -> bool {
    is_root() && node_owner(directory).is_some()
}

/// Warns before root writes output that the user who ran sudo couldn't use. This is for files
/// outside their node, which [`check`] already protects.
pub(crate) fn warn_after_sudo(path: &Path) {
    if let Some(warning) = ownership_warning(path) {
        output::stderr_line(format!("Warning: {warning}\n"));
    }
}

/// A warning for output that root is about to create among the files of the user who typed sudo.
pub(crate) fn ownership_warning(path: &Path) -> Option<String> {
    if !is_root() {
        return None;
    }

    let user = output::argument(&caller_who_owns(path)?.name);
    let path = output::argument(&absolute(path));
    Some(format!(
        "Hearth is running as root, so {user} won't be able to use what it writes to {path}. To fix that afterward, \
         run: sudo chown -R {user} {path}"
    ))
}

/// The whole name of the command, such as `backup create`, and the options of its last word.
fn innermost(mut matches: &ArgMatches) -> (String, &ArgMatches) {
    let mut words = Vec::new();
    while let Some((word, inner)) = matches.subcommand() {
        words.push(word);
        matches = inner;
    }
    (words.join(" "), matches)
}

/// The data directory that the command `name` is going to use without `--data-dir`.
fn default_folder(name: &str, access: Access) -> PathBuf {
    match access {
        // An import reads `.charon`, so that's never its default.
        Access::Create if name.contains("import") => data_folder::DEFAULT.into(),
        Access::Create => data_folder::default_for_new_node(),
        _ => data_folder::default_for_existing_node(),
    }
}

/// Whether a command has `--data-dir`. The others work on files, and not on a node.
fn takes_data_dir(tree: &Command, name: &str) -> bool {
    let mut tree = tree.clone();
    tree.build();

    let command = name.split(' ').try_fold(&tree, |command, word| command.find_subcommand(word));
    let mut options = command.into_iter().flat_map(Command::get_arguments);
    options.any(|option| option.get_long() == Some("data-dir") && !option.is_hide_set())
}

/// The first node found among the users that root could mean, with its owner.
fn first_users_node() -> Option<(Account, PathBuf)> {
    let mut nodes = users().into_iter().flat_map(|user| nodes_of_home(&user.home));
    nodes.find_map(|node| Some((node_owner(&node.directory)?, node.directory)))
}

/// Fails if root would write to a user's state directory.
fn check_state_folder(data_directory: &Path, is_roots_node: bool) -> anyhow::Result<()> {
    let state = state_folder();
    let Some(user) = state_owner(&state, data_directory) else { return Ok(()) };

    let reason = format!("the state directory {} belongs to {}", display_path(&state), user.name);
    let next_step = if is_roots_node { run_with_roots_home() } else { run_as(&user, None) };
    Err(refusal(&reason, &next_step))
}

fn refusal(reason: &str, next_step: &str) -> anyhow::Error {
    let message =
        format!("Hearth is running as root, but {reason}. Nothing was changed.\n{next_step}");
    CodedError::new("wrong_user", message).into()
}

/// Tells the user how to run the same command as `user`, with `directory` as its data directory.
fn run_as(user: &Account, directory: Option<&Path>) -> String {
    let name = output::argument(&user.name);
    let is_caller = elevated_user().as_ref() == Some(user);
    match (same_command(directory), directory) {
        (Some(command), _) if is_caller => {
            format!("Run it as {name}, without sudo or a root shell:\n  {command}")
        }
        (Some(command), _) => format!("Run it as {name}:\n  sudo -u {name} -H {command}"),
        (None, Some(directory)) => {
            format!(
                "Run the same command as {name}, with --data-dir {}",
                output::argument(directory)
            )
        }
        (None, None) => format!("Run the same command as {name}."),
    }
}

fn run_with_roots_home() -> String {
    match same_command(None) {
        Some(command) => {
            format!(
                "For a node that root runs, use root's own home directory:\n  sudo -H {command}"
            )
        }
        None => "For a node that root runs, run the same command with sudo -H, and without -E."
            .to_owned(),
    }
}
