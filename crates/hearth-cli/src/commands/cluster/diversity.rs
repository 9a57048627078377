//! `hearth cluster diversity`: shows where the operators depend on the same thing, so that a single
//! failure could stop the cluster.
//!
//! A part (`Dependency`) is a category such as the execution client or the internet provider, and
//! its name is an operator's choice in that category, such as Geth. The verdict is the node's
//! assessment of the whole cluster.

use std::collections::BTreeMap;
use std::process::ExitCode;

use anyhow::bail;
use clap::Args;
use hearth_api::commands::StatusRequest;
use hearth_api::diversity::{
    Dependency, DependencySource, DescribeOperatorRequest, DiversityReply, DiversityRequest,
    KnownDependency, OtherPart,
};
use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_text::text;
use serde::Serialize;

use crate::node::which::{ClusterArguments, operator_position};
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;

/// Options of `hearth cluster diversity`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Preview the effect of a different client, provider or connection, such as
    /// consensus=lighthouse. Nothing is changed.
    #[arg(long, value_name = "PART=NAME", value_parser = named_part)]
    what_if: Option<NamedPart>,
    /// Record what you know about an operator's setup, such as execution=geth. It's only stored on
    /// this computer. Leave the name empty to remove it.
    #[arg(long, value_name = "PART=NAME", value_parser = named_part, conflicts_with = "what_if")]
    describe: Option<NamedPart>,
    /// The operator that --what-if or --describe applies to. Default: you
    #[arg(long, value_name = "NUMBER")]
    operator: Option<u64>,
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
}

/// A `PART=NAME` argument, such as `consensus=lighthouse`.
#[derive(Clone, Debug, Eq, PartialEq)]
struct NamedPart {
    on: Dependency,
    name: String,
}

/// Parses `PART=NAME`. The `_client` at the end of a part is optional.
fn named_part(text: &str) -> Result<NamedPart, String> {
    let (part, name) =
        text.split_once('=').ok_or("give a part and its name, as in consensus=lighthouse")?;
    let part = part.trim().to_lowercase().replace(['-', ' '], "_");
    let is_meant = |on: &Dependency| {
        on.name() == part || on.name().strip_suffix("_client") == Some(part.as_str())
    };
    let on = Dependency::ALL.into_iter().find(is_meant).ok_or_else(|| {
        format!("{part} isn't one of: {}", Dependency::ALL.map(Dependency::name).join(", "))
    })?;
    Ok(NamedPart { on, name: name.trim().to_owned() })
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let wanted = arguments.which.resolve_cluster(&mut node).await?;
        let view = node.status(StatusRequest {}).await?;
        let Some(cluster) = view.cluster(wanted)? else { bail!("this node has no cluster") };
        let operator =
            arguments.operator.map(|typed| operator_position(cluster, typed)).transpose()?;

        if let Some(NamedPart { on, name }) = arguments.describe.clone() {
            let me = cluster.seats.iter().find(|seat| seat.me).map(|seat| seat.number);
            let operator = operator.or(me).unwrap_or_default();
            let request =
                DescribeOperatorRequest { cluster: Some(cluster.id), operator, on, value: name };
            let reply = node.describe_operator(request).await?;
            if arguments.node.json {
                print_json(&reply);
            } else {
                output::line("Saved on this computer. To see it, run `hearth cluster diversity`.");
            }
            return Ok(ExitCode::SUCCESS);
        }

        let part = |NamedPart { on, name }| OtherPart { operator, on, value: name };
        let what_if = arguments.what_if.clone().map(part);
        let reply = node.diversity(DiversityRequest { cluster: Some(cluster.id), what_if }).await?;
        if arguments.node.json {
            print_json(&WithParts::new(cluster, &reply));
        } else {
            output::line(text(cluster, &reply, arguments.what_if.is_none()));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// The JSON output: the node's reply, along with the current parts of all operators.
#[derive(Serialize)]
struct WithParts<'a> {
    #[serde(flatten)]
    reply: &'a DiversityReply,
    parts: Vec<PartOfOperator<'a>>,
}

#[derive(Serialize)]
struct PartOfOperator<'a> {
    operator: u8,
    #[serde(flatten)]
    part: &'a KnownDependency,
}

impl<'a> WithParts<'a> {
    fn new(cluster: &'a ClusterView, reply: &'a DiversityReply) -> Self {
        let of_seat = |seat: &'a OperatorStatus| {
            seat.dependencies.iter().map(move |part| PartOfOperator { operator: seat.number, part })
        };
        Self { reply, parts: cluster.seats.iter().flat_map(of_seat).collect() }
    }
}

/// Formats the verdict. `with_parts` adds a table of what each operator uses.
fn text(cluster: &ClusterView, reply: &DiversityReply, with_parts: bool) -> String {
    let DiversityReply { verdict, together, replay } = reply;
    let mut lines = vec![verdict.sentence.clone(), format!("{}.", verdict.summary)];
    lines.extend(verdict.change.as_ref().map(|change| change.sentence.clone()));
    lines.extend(together.iter().map(|together| together.sentence.clone()));
    lines.extend(replay.as_ref().map(|replay| format!("Last 30 days: {}", replay.sentence)));
    if with_parts {
        lines.push(String::new());
        lines.push(format!(
            "Operators: {}",
            cluster.seats.iter().map(name).collect::<Vec<_>>().join(", ")
        ));
        lines.extend(Dependency::ALL.map(|on| part_line(cluster, reply, on)));
        // The source `Owner` means that this node's user has entered the name with `--describe`.
        let is_owner = |seat: &OperatorStatus| {
            seat.dependencies.iter().any(|known| known.source == DependencySource::Owner)
        };
        if cluster.seats.iter().any(is_owner) {
            lines.push("* Entered by you.".into());
        }
    }
    lines.join("\n")
}

fn name(seat: &OperatorStatus) -> String {
    let name = seat.nickname.as_deref().map(|name| format!(" {name}")).unwrap_or_default();
    format!("{}{name}{}", seat.shown_number(), if seat.me { " (you)" } else { "" })
}

/// One row of the table: each name that's in use for this part, with the numbers of the operators
/// who use it. An asterisk marks what the user has entered by hand.
fn part_line(cluster: &ClusterView, reply: &DiversityReply, on: Dependency) -> String {
    let mut names = BTreeMap::<String, Vec<String>>::new();
    let mut unknown = Vec::new();
    for seat in &cluster.seats {
        let known = seat.dependencies.iter().find(|known| known.on == on);
        let mark = known.is_some_and(|known| known.source == DependencySource::Owner);
        let number = format!("{}{}", seat.shown_number(), if mark { "*" } else { "" });
        // An operator with several beacon nodes has several names. `None` is an unknown one.
        for name in known.map_or(&[None][..], |known| known.values.as_slice()) {
            let operators = match name {
                Some(name) => names.entry(name.clone()).or_default(),
                None => &mut unknown,
            };
            if operators.last() != Some(&number) {
                operators.push(number.clone());
            }
        }
    }

    let is_risk = |name: &str| {
        reply
            .verdict
            .risks
            .iter()
            .any(|risk| risk.on == on && risk.value.eq_ignore_ascii_case(name))
    };
    let mut shown: Vec<String> = names
        .iter()
        .map(|(name, operators)| {
            let risk = if is_risk(name) { " (RISK)" } else { "" };
            format!("{name}{risk}: {}", operators.join(", "))
        })
        .collect();
    if !unknown.is_empty() {
        shown.push(format!("unknown: {}", unknown.join(", ")));
    }
    format!("  {:<18}{}", title(on), shown.join("; "))
}

fn title(on: Dependency) -> String {
    match on {
        Dependency::BeaconNode => text!("common.dependency.beacon_node"),
        Dependency::ExecutionClient => text!("common.dependency.execution_client"),
        Dependency::ConsensusClient => text!("common.dependency.consensus_client"),
        Dependency::Provider => text!("common.dependency.provider"),
        Dependency::Connection => text!("common.dependency.connection"),
        Dependency::NodeProgram => text!("common.dependency.node_program"),
        Dependency::Signer => text!("common.dependency.signer"),
        Dependency::System => text!("common.dependency.system"),
        Dependency::Country => text!("common.dependency.country"),
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::cluster_view;
    use serde_json::json;

    use super::*;

    #[test]
    fn part_is_given_by_its_short_or_long_name() {
        for (text, expected) in [
            ("consensus=lighthouse", Some((Dependency::ConsensusClient, "lighthouse"))),
            ("Execution-Client = geth, besu", Some((Dependency::ExecutionClient, "geth, besu"))),
            ("provider=", Some((Dependency::Provider, ""))),
            ("node program=charon", Some((Dependency::NodeProgram, "charon"))),
            ("lighthouse", None),
            ("client=lighthouse", None),
            ("=lighthouse", None),
        ] {
            let part = named_part(text).ok().map(|part| (part.on, part.name));
            assert_eq!(part, expected.map(|(on, name)| (on, name.to_owned())), "{text}");
        }
    }

    #[test]
    fn each_part_lists_its_operators() {
        let known = |on, values: &[Option<&str>], source| KnownDependency {
            on,
            values: values.iter().map(|value| value.map(str::to_owned)).collect(),
            source,
        };
        let consensus = |values, source| vec![known(Dependency::ConsensusClient, values, source)];
        let seat = |number, nickname: Option<&str>, dependencies| OperatorStatus {
            number,
            nickname: nickname.map(str::to_owned),
            me: number == 1,
            dependencies,
            ..OperatorStatus::default()
        };
        let seats = vec![
            seat(
                1,
                Some("Sam"),
                consensus(&[Some("Teku"), Some("Teku")], DependencySource::Measured),
            ),
            seat(2, Some("Maya"), consensus(&[Some("Nimbus"), None], DependencySource::Reported)),
            seat(3, None, consensus(&[Some("Teku")], DependencySource::Owner)),
            seat(4, None, Vec::new()),
        ];
        let cluster = ClusterView { seats, ..cluster_view() };
        let reply = DiversityReply {
            verdict: hearth_status::diversity(&cluster),
            ..DiversityReply::default()
        };
        let text = text(&cluster, &reply, true);
        let expected = "\n\nOperators: 1 Sam (you), 2 Maya, 3, 4\n  beacon node       unknown: 1, 2, 3, 4\n  \
                        execution client  unknown: 1, 2, 3, 4\n  \
                        consensus client  Nimbus: 2; Teku (RISK): 1, 3*; unknown: 2, 4\n";
        assert!(text.contains(expected), "{text}");
        assert!(text.starts_with("If Teku fails, 2 operators are left, and you need 3."), "{text}");
        assert!(text.ends_with("* Entered by you."), "{text}");
        let json = serde_json::to_value(WithParts::new(&cluster, &reply)).unwrap();
        let second = json!({"operator": 2, "on": "consensus_client", "values": ["Nimbus", null], "source": "reported"});
        assert_eq!((&json["parts"][1], json["verdict"].is_object()), (&second, true), "{json}");
    }
}
