//! `hearth keys`: shows where this node's key shares are, and manages replacing them.
//!
//! A key ceremony can give the operators a new generation of key shares for the same validators.
//! The cluster then switches to the new shares. The old ones can still sign until enough operators
//! have destroyed theirs, so they're listed too.

pub(crate) mod combine;
mod split_xmss;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::ensure;
use clap::{Args, Subcommand};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::keys::{
    ConfirmClientRequest, ConfirmLostShareRequest, DestroyOldSharesReply, DestroyOldSharesRequest,
    KeyGeneration, KeySwitch, KeysReply, KeysRequest, OldKeyShare, OperatorKeyFacts,
};
use hearth_api::view::NodeState;
use hearth_types::ClusterId;

use self::split_xmss::text::SplitTexts;
use crate::commands::cluster::key_change::{self, Change};
use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::words::{moment, now_ms};

/// Options of `hearth keys`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Subcommands of `hearth keys`. Without one, the command shows where the key shares are.
#[derive(Subcommand)]
enum Command {
    /// Create new key shares for the same operators.
    ///
    /// Do this if a key share may have been stolen. The cluster keeps signing, and all operators
    /// have to participate.
    Renew {
        #[command(flatten)]
        options: key_change::Options,
    },
    /// Destroy your old key shares after a change.
    ///
    /// This also deletes their passwords, and any backups of them that Hearth can find.
    DestroyOld {
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Confirm that your validator client has no old key shares.
    ///
    /// If you use an external validator client, the cluster waits for this before it switches to
    /// new key shares.
    ClientCleared,
    /// Confirm that an operator's old key share is lost forever.
    ///
    /// Your node then stops waiting for that operator before it uses the new key shares. If the old
    /// key share ever signs again, the validators can be slashed.
    Lost {
        /// The operator's number.
        #[arg(value_parser = crate::given::operator_number)]
        operator: u8,
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Split your validators' new keys for Izar among the operators, or accept a split.
    ///
    /// The owner runs this with the keystores, which never leave their computer. Every other
    /// operator runs it without arguments, to compare the words and accept. Renewing a split works
    /// the same way. Izar follows drafts that may still change.
    #[command(
        after_help = "Examples:\n  hearth keys split-xmss validator_keys\n  hearth keys split-xmss"
    )]
    SplitXmss(Box<split_xmss::Arguments>),
    /// Rebuild full validator keys from the operators' key shares.
    ///
    /// This needs the backups or Charon directories of enough operators to meet the threshold. Every
    /// operator must stop their node first. The keys are encrypted with a password that you choose,
    /// and their slashing protection file forbids everything up to the end of the next epoch.
    #[command(
        after_help = "Example:\n  hearth keys combine --backup maya.hearthbackup sam.hearthbackup zoe.hearthbackup --output-dir solo"
    )]
    Combine {
        #[command(flatten)]
        arguments: Box<combine::Arguments>,
        #[command(flatten)]
        inherited: InheritedOptions,
    },
}

/// Shadows the global options of `hearth keys`, which keeps them out of the help of a subcommand
/// without a node.
#[derive(Args)]
struct InheritedOptions {
    #[arg(long, hide = true)]
    data_dir: Option<PathBuf>,
    #[arg(long, hide = true)]
    json: bool,
    #[arg(long, hide = true)]
    cluster: Option<String>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let json = arguments.node.json;
    let Some(command) = &arguments.command else {
        return with_node(arguments, async |node, cluster| show(node, cluster, json).await);
    };

    match command {
        Command::Renew { options } => with_node(arguments, async |node, cluster| {
            let same_operators = Change::Plan { cluster, leaving: Vec::new(), joins: false };
            key_change::run(node, same_operators, options, json).await
        }),
        Command::DestroyOld { yes } => {
            with_node(arguments, async |node, cluster| destroy_old(node, cluster, *yes, json).await)
        }
        Command::ClientCleared => with_node(arguments, async |node, cluster| {
            print_keys(&node.confirm_client(ConfirmClientRequest { cluster }).await?, json);
            Ok(ExitCode::SUCCESS)
        }),
        Command::Lost { operator, yes } => with_node(arguments, async |node, cluster| {
            confirm_lost(node, cluster, *operator, *yes, json).await
        }),
        Command::SplitXmss(options) => with_node(arguments, async |node, cluster| {
            split_xmss::run(options, node, cluster).await
        }),
        Command::Combine { arguments, inherited } => {
            // Ignoring `--data-dir` or `--cluster` would silently combine the key shares in another
            // directory.
            ensure!(
                inherited.data_dir.is_none() && inherited.cluster.is_none(),
                "Combining key shares doesn't use a node. Specify the operators' directories with \
                 --cluster-dir DIR."
            );
            ensure!(!inherited.json, "This command has no JSON output. Leave out --json.");
            combine::run(arguments)
        }
    }
}

/// Connects to the node, and runs an action for the cluster that the options name.
fn with_node(
    arguments: &Arguments,
    action: impl AsyncFnOnce(&mut Client, Option<ClusterId>) -> anyhow::Result<ExitCode>,
) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.resolve_cluster(&mut node).await?;
        action(&mut node, cluster).await
    })
}

async fn show(
    node: &mut Client,
    cluster: Option<ClusterId>,
    json: bool,
) -> anyhow::Result<ExitCode> {
    // Request the state first. If the node loads its clusters between the two requests, an empty
    // list of keys still comes with the state `Starting`.
    let view = node.status(StatusRequest {}).await?;
    let keys = node.keys(KeysRequest { cluster }).await?;

    match starting_text(&keys, &view.node.state) {
        Some(starting) if !json => output::line(starting),
        _ => print_keys(&keys, json),
    }

    if !json
        && let Ok(Some(cluster)) = view.cluster(cluster)
        && let Some(splits) = &cluster.splits
    {
        let state = SplitTexts::new(cluster).state(splits, now_ms());
        output::line(format!("\n{}", state.join("\n").trim_start()));
    }
    Ok(ExitCode::SUCCESS)
}

async fn confirm_lost(
    node: &mut Client,
    cluster: Option<ClusterId>,
    operator: u8,
    yes: bool,
    json: bool,
) -> anyhow::Result<ExitCode> {
    if !yes && !ask_to_confirm(&lost_question(operator), "lost") {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }

    let request = ConfirmLostShareRequest { cluster, operator, confirmed: true };
    print_keys(&node.confirm_lost_share(request).await?, json);
    Ok(ExitCode::SUCCESS)
}

async fn destroy_old(
    node: &mut Client,
    cluster: Option<ClusterId>,
    yes: bool,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let question = "Destroy your old key shares? This can't be undone. Type destroy to continue:";
    if !yes && !ask_to_confirm(question, "destroy") {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }

    let reply =
        node.destroy_old_shares(DestroyOldSharesRequest { cluster, confirmed: true }).await?;
    if json {
        print_json(&reply);
    } else {
        output::line(destroyed_text(&reply));
    }
    Ok(ExitCode::SUCCESS)
}

fn print_keys(keys: &KeysReply, json: bool) {
    if json {
        print_json(keys);
    } else {
        output::line(text(keys, now_ms()));
    }
}

/// Returns the message to show instead of an empty list while the node is starting, because it
/// doesn't know its key shares until it has loaded its clusters.
fn starting_text(keys: &KeysReply, state: &NodeState) -> Option<String> {
    match state {
        NodeState::Starting { waiting_for }
            if keys.shares.is_empty() && keys.operator_key.is_none() =>
        {
            Some(format!(
                "The node is starting: {waiting_for}. Key shares will be listed once it has loaded its \
                 clusters."
            ))
        }
        _ => None,
    }
}

fn text(keys: &KeysReply, now_ms: u64) -> String {
    match &keys.operator_key {
        None => shares_text(keys, now_ms),
        Some(key) if keys.shares.is_empty() => operator_text(key, now_ms),
        Some(key) => format!("{}\n\n{}", shares_text(keys, now_ms), operator_text(key, now_ms)),
    }
}

fn operator_text(key: &OperatorKeyFacts, now_ms: u64) -> String {
    let when = |ms| moment(ms, now_ms);
    let backup = match (key.backed_up_ms.map(when), key.tested_ms.map(when)) {
        (None, _) => "no known backup. To create one: hearth backup create FILE".to_owned(),
        (Some(made), None) => format!("last backup: {made}. To test it: hearth backup test FILE"),
        (Some(made), Some(tested)) => format!("last backup: {made}, last tested: {tested}"),
    };
    format!(
        "SSV operator key in {}\n  \
         can only be decrypted on this computer, and can never be replaced\n  \
         {backup}",
        key.folder
    )
}

fn shares_text(keys: &KeysReply, now_ms: u64) -> String {
    let when = |ms: Option<u64>| ms.map_or_else(|| "never".to_owned(), |ms| moment(ms, now_ms));
    let opens = match (keys.sealed, keys.in_keychain) {
        (true, true) => "only on this computer, using a key in the system keychain",
        (true, false) => "only on this computer",
        (false, _) => "with the password files next to them",
    };

    let mut lines = vec![
        format!(
            "Key shares for {} in {}",
            output::counted(keys.shares.len(), "validator"),
            keys.folder
        ),
        format!("  can be decrypted {opens}"),
        format!(
            "  last backup: {}, last tested: {}",
            when(keys.backed_up_ms),
            when(keys.tested_ms)
        ),
    ];
    lines.extend(keys.backups.iter().map(|path| format!("  backup: {path}")));
    lines.extend(keys.switch.as_ref().map(switch_text));
    lines.extend(keys.earlier.iter().map(|generation| generation_text(generation, now_ms)));
    lines.join("\n")
}

/// Says what a pending switch to new key shares is waiting for.
fn switch_text(switch: &KeySwitch) -> String {
    let waits = numbers(&switch.awaited);
    if switch.client_has_old {
        return "\nNew key shares are ready. Remove the old ones from your validator client, and then run: \
             hearth keys client-cleared"
            .into();
    }
    match (switch.agreed, switch.awaited.is_empty()) {
        (true, _) => "\nNew key shares will replace these within 15 minutes.".into(),
        (false, true) => {
            "\nNew key shares are ready. The operators are agreeing on when to switch.".into()
        }
        (false, false) => format!("\nNew key shares are ready. Waiting for operator {waits}."),
    }
}

/// Describes a generation of old key shares, and who still has to destroy or stop using theirs.
fn generation_text(generation: &KeyGeneration, now_ms: u64) -> String {
    let KeyGeneration { replaced_ms, needed, alive, awaited, own, unstopped, .. } = generation;
    let state = match generation.shares_to_destroy() {
        0 => format!(
            "no longer usable, because at most {alive} exist and {needed} are needed to sign"
        ),
        left => format!(
            "up to {alive} may still exist, and {needed} are enough to sign, so {} must still destroy theirs \
             (operator {})",
            output::counted(left.into(), "operator"),
            numbers(awaited)
        ),
    };

    let own = match own {
        OldKeyShare::Stopped => "\n  Yours still exists. To destroy it: hearth keys destroy-old",
        OldKeyShare::Destroyed => "\n  Yours has been destroyed.",
        OldKeyShare::None => "",
    };

    let waits = unstopped.iter().map(|operator| {
        format!(
            "\n  The new key shares can't be used until operator {operator} stops using the old one. If that \
             operator is gone for good: hearth keys lost {operator}"
        )
    });
    let waits: String = waits.collect();
    format!("\nOld key shares, replaced {}: {state}.{own}{waits}", moment(*replaced_ms, now_ms))
}

fn lost_question(operator: u8) -> String {
    format!(
        "If operator {operator}'s computer is just off or asleep, wait until it's back. Their node will then \
         switch to the new key shares automatically.\n\
         Is their old key share lost forever, on every computer and in every backup? If it ever signs again, \
         the validators can be slashed. Type lost to confirm:"
    )
}

fn destroyed_text(reply: &DestroyOldSharesReply) -> String {
    let mut lines = vec![
        "Your old key shares have been destroyed, and the other operators will be notified."
            .to_owned(),
    ];
    lines.extend(reply.backups.iter().map(|path| format!("  deleted backup: {path}")));
    lines.extend(reply.left.iter().map(|path| format!("  delete this backup yourself: {path}")));
    lines.push(
        "Delete any copies that Hearth doesn't know about, such as backups on other disks.".into(),
    );
    lines.join("\n")
}

fn numbers(operators: &[u8]) -> String {
    operators.iter().map(u8::to_string).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use hearth_api::keys::KeyShare;
    use hearth_types::ValidatorPubkey;

    use super::*;

    #[test]
    fn node_that_opens_its_clusters_has_no_list_yet() {
        let starting = NodeState::Starting { waiting_for: "opening the key shares".into() };
        let validator = ValidatorPubkey::new([1; 48]);
        let share = ValidatorPubkey::new([2; 48]);
        let known =
            KeysReply { shares: vec![KeyShare { validator, share }], ..KeysReply::default() };
        let text = starting_text(&KeysReply::default(), &starting).unwrap();
        assert!(text.contains("starting: opening the key shares."), "{text}");
        assert_eq!(starting_text(&known, &starting), None, "it waits for its beacon node");
        assert_eq!(
            starting_text(&KeysReply::default(), &NodeState::Running),
            None,
            "it has no cluster"
        );
    }

    #[test]
    fn operator_key_is_listed_with_and_without_a_cluster() {
        let mut keys =
            KeysReply { operator_key: Some(OperatorKeyFacts::default()), ..KeysReply::default() };
        let alone = text(&keys, 0);
        assert!(
            alone.starts_with("SSV operator key") && alone.contains("hearth backup create"),
            "{alone}"
        );
        keys.shares.push(KeyShare {
            validator: ValidatorPubkey::new([1; 48]),
            share: ValidatorPubkey::new([2; 48]),
        });
        let both = text(&keys, 0);
        assert!(both.starts_with("Key shares for") && both.ends_with(&alone), "{both}");
    }

    #[test]
    fn old_key_shares_are_counted_until_they_are_worthless() {
        let generation = |alive, awaited: &[u8], own| KeyGeneration {
            cluster: ClusterId::new([1; 32]),
            replaced_ms: 0,
            operators: 4,
            needed: 3,
            alive,
            awaited: awaited.to_vec(),
            own,
            backups: Vec::new(),
            duties: 8,
            unstopped: Vec::new(),
        };
        let text = |generation: &KeyGeneration| generation_text(generation, 0);
        let first = text(&generation(4, &[1, 3, 4], OldKeyShare::Stopped));
        assert!(
            first.contains("2 operators must still destroy theirs (operator 1, 3, 4)"),
            "{first}"
        );
        assert!(first.contains("hearth keys destroy-old") && !first.contains("hearth keys lost"));
        let blocked =
            KeyGeneration { unstopped: vec![3], ..generation(4, &[1, 3], OldKeyShare::Stopped) };
        assert!(text(&blocked).contains("hearth keys lost 3"));
        assert!(
            lost_question(3).contains("operator 3's computer is just off or asleep, wait"),
            "it may return"
        );
        let second = text(&generation(3, &[3, 4], OldKeyShare::Destroyed));
        assert!(
            second.contains("to sign, so one operator must still destroy theirs (operator 3, 4)."),
            "{second}"
        );
        let last = text(&generation(2, &[4], OldKeyShare::Destroyed));
        assert!(
            last.contains("no longer usable, because at most 2 exist")
                && last.contains("Yours has been destroyed"),
            "{last}"
        );
    }

    #[test]
    fn change_says_what_it_waits_for() {
        let switch = |agreed, awaited: &[u8], client_has_old| {
            let cluster = ClusterId::new([1; 32]);
            switch_text(&KeySwitch { cluster, agreed, awaited: awaited.to_vec(), client_has_old })
        };
        assert!(switch(false, &[2], true).contains("hearth keys client-cleared"));
        assert!(switch(false, &[2, 3], false).contains("Waiting for operator 2, 3"));
        assert!(switch(true, &[], false).contains("15 minutes"));
    }
}
