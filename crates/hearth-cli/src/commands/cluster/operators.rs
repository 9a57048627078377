//! `hearth cluster add-operator`, `hearth cluster remove-operator` and
//! `hearth cluster replace-operator`.

use std::process::ExitCode;

use clap::Args;

use super::key_change::{self, Change, Options};
use crate::given::operator_number;
use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};

/// Options of every change of operators.
#[derive(Args)]
pub(crate) struct ChangeArguments {
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(flatten)]
    node: NodeArguments,
}

/// Options of `hearth cluster remove-operator`.
#[derive(Args)]
pub(crate) struct RemoveArguments {
    /// Numbers of the operators to remove, as shown by: hearth status
    #[arg(required = true, value_parser = operator_number)]
    operators: Vec<u8>,
    #[command(flatten)]
    change: ChangeArguments,
}

/// Options of `hearth cluster replace-operator`.
#[derive(Args)]
pub(crate) struct ReplaceArguments {
    /// Number of the operator to replace, as shown by: hearth status
    #[arg(value_parser = operator_number)]
    operator: u8,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn add(arguments: &ChangeArguments) -> anyhow::Result<ExitCode> {
    plan_change(arguments, Vec::new(), true)
}

pub(super) fn remove(arguments: &RemoveArguments) -> anyhow::Result<ExitCode> {
    plan_change(&arguments.change, arguments.operators.clone(), false)
}

pub(super) fn replace(arguments: &ReplaceArguments) -> anyhow::Result<ExitCode> {
    plan_change(&arguments.change, vec![arguments.operator], true)
}

/// Organizes a change in which the `leaving` operators are removed, and a new one is invited if
/// `joins` is set.
fn plan_change(
    arguments: &ChangeArguments,
    leaving: Vec<u8>,
    joins: bool,
) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.resolve_cluster(&mut node).await?;
        let change = Change::Plan { cluster, leaving, joins };
        key_change::run(&mut node, change, &arguments.options, arguments.node.json).await
    })
}
