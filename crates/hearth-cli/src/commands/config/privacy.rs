//! `hearth config privacy`: shows or changes what this node shares with the other operators.
//!
//! A fact (`NodeFact`) is one detail about the node, such as its country. In the API, a fact is
//! `told` if it's shared.

use std::process::ExitCode;

use clap::Args;
use hearth_api::disclosure::{
    DiscloseRequest, DisclosureChange, DisclosureLine, DisclosureReply, DisclosureRequest, NodeFact,
};
use hearth_api::error::UiError;
use hearth_types::ClusterId;

use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;

/// Options of `hearth config privacy`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Detail to share, such as country. Leave it out to list all details. Use `absences` to
    /// coordinate restarts, planned downtime and live drills with the other operators.
    #[arg(value_name = "FACT", value_parser = subject)]
    fact: Option<Subject>,
    /// The value to share, if your node can't detect it automatically.
    #[arg(value_name = "VALUE")]
    value: Option<String>,
    /// Stop sharing a detail. Can be repeated. Use `all` for every detail, or `absences` to stop
    /// coordinating with the other operators.
    #[arg(long, value_name = "FACT", value_parser = subjects)]
    stop: Vec<Subjects>,
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
}

/// Something that the user can turn on or off.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Subject {
    /// Sharing one detail.
    Fact(NodeFact),
    /// Coordinating restarts, planned downtime and live drills with the other operators.
    Absences,
}

/// The value of one `--stop` option: a single subject, or every fact for `all`.
#[derive(Clone, Debug)]
struct Subjects(Vec<Subject>);

/// The command-line name of [`Subject::Absences`].
const ABSENCES: &str = "absences";

/// Returns the command-line name of a fact.
fn name(fact: NodeFact) -> String {
    fact.name().replace('_', "-")
}

fn subject(text: &str) -> Result<Subject, String> {
    let wanted = text.replace('_', "-").to_lowercase();
    if wanted == ABSENCES {
        return Ok(Subject::Absences);
    }
    let fact = NodeFact::ALL.into_iter().find(|fact| name(*fact) == wanted);
    fact.map(Subject::Fact).ok_or_else(|| {
        let names: Vec<String> =
            NodeFact::ALL.into_iter().map(name).chain([ABSENCES.to_owned()]).collect();
        format!("choose one of these: {}", names.join(", "))
    })
}

fn subjects(text: &str) -> Result<Subjects, String> {
    let all = || NodeFact::ALL.map(Subject::Fact).into();
    if text == "all" {
        Ok(Subjects(all()))
    } else {
        subject(text).map(|subject| Subjects(vec![subject]))
    }
}

impl Arguments {
    /// Builds the request for the user's changes. Returns `None` if there aren't any.
    fn request(&self, cluster: Option<ClusterId>) -> Option<DiscloseRequest> {
        let stopped =
            self.stop.iter().flat_map(|subjects| &subjects.0).map(|subject| (*subject, false));
        let decisions: Vec<_> = stopped.chain(self.fact.map(|subject| (subject, true))).collect();

        let mut request = DiscloseRequest { cluster, ..DiscloseRequest::default() };
        for (subject, told) in &decisions {
            match subject {
                Subject::Fact(fact) => {
                    let value = if *told { self.value.clone() } else { None };
                    request.changes.push(DisclosureChange { fact: *fact, told: *told, value });
                }
                Subject::Absences => request.abstains = Some(!*told),
            }
        }
        (!decisions.is_empty()).then_some(request)
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        if arguments.fact == Some(Subject::Absences) && arguments.value.is_some() {
            return Err(UiError::value_refused(
                "`absences` doesn't take a value. Run: hearth config privacy absences",
            )
            .into());
        }

        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.resolve_cluster(&mut node).await?;
        let reply = match arguments.request(cluster) {
            None => node.disclosure(DisclosureRequest { cluster }).await?,
            Some(request) => node.disclose(request).await?,
        };
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(text(&reply));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Whether the user can enter a value for this fact. The node determines the others automatically.
const fn takes_value(fact: NodeFact) -> bool {
    !fact.is_condition()
        && !matches!(
            fact,
            NodeFact::BeaconFingerprints | NodeFact::OldKeyShares | NodeFact::Builders
        )
}

fn text(DisclosureReply { lines, abstains }: &DisclosureReply) -> String {
    let line = |DisclosureLine { fact, text, told, .. }: &DisclosureLine| {
        let told = if *told { "yes" } else { "no" };
        let name = name(*fact);
        let text = match text.as_str() {
            "" if takes_value(*fact) => {
                format!("nothing to share. To set it: hearth config privacy {name} VALUE")
            }
            "" => "nothing to share".to_owned(),
            known => known.to_owned(),
        };
        format!("  {told:<3}  {name:<16}  {text}")
    };

    let mut page = vec!["What the other operators can see about your node:".to_owned()];
    page.extend(lines.iter().map(line));
    let takes_part = if *abstains { "no" } else { "yes" };
    page.push(format!(
        "  {takes_part:<3}  {ABSENCES:<16}  coordination of restarts, downtime and live drills"
    ));
    page.push("\nShare a detail:  hearth config privacy country DE".into());
    page.push("Stop sharing:    hearth config privacy --stop country".into());
    page.push(
        "Changes reach the others within a minute. Keep in mind that they can pass on anything they've seen."
            .into(),
    );
    page.join("\n")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        arguments: Arguments,
    }

    fn changes(words: &str) -> Option<Vec<(NodeFact, bool, Option<String>)>> {
        let changes = request(words)?.changes.into_iter();
        Some(changes.map(|DisclosureChange { fact, told, value }| (fact, told, value)).collect())
    }

    fn request(words: &str) -> Option<DiscloseRequest> {
        let command =
            Command::try_parse_from(["tell"].into_iter().chain(words.split_whitespace())).ok()?;
        Some(command.arguments.request(None).unwrap_or_default())
    }

    #[test]
    fn facts_are_told_and_stopped_by_name() {
        assert_eq!(changes(""), Some(vec![]));
        assert_eq!(changes("country DE"), Some(vec![(NodeFact::Country, true, Some("DE".into()))]));
        assert_eq!(changes("beacon-nodes"), Some(vec![(NodeFact::BeaconNodes, true, None)]));
        let stopped = vec![(NodeFact::Disk, false, None), (NodeFact::BeaconNodes, false, None)];
        assert_eq!(changes("--stop disk --stop beacon_nodes"), Some(stopped));
        assert_eq!(changes("--stop all").map(|all| all.len()), Some(NodeFact::ALL.len()));
        assert_eq!(changes("shoes 43"), None);
    }

    #[test]
    fn agreements_have_their_own_switch() {
        for (words, abstains) in [
            ("absences", Some(false)),
            ("--stop absences", Some(true)),
            ("--stop all --stop absences", Some(true)),
            ("--stop all", None),
            ("country DE", None),
        ] {
            assert_eq!(request(words).unwrap().abstains, abstains, "{words}");
        }
    }

    #[test]
    fn page_shows_each_fact_with_its_content() {
        let line = |fact, text: &str, told| DisclosureLine {
            fact,
            title: String::new(),
            text: text.into(),
            told,
        };
        let lines = vec![
            line(NodeFact::Country, "DE", true),
            line(NodeFact::Provider, "", true),
            line(NodeFact::Disk, "", false),
        ];
        let page = text(&DisclosureReply { lines, abstains: true });
        for expected in [
            "  yes  country           DE\n",
            "  yes  provider          nothing to share. To set it: hearth config privacy provider VALUE\n",
            "  no   disk              nothing to share\n",
            "  no   absences          coordination of restarts",
        ] {
            assert!(page.contains(expected), "{page}");
        }
    }

    #[test]
    fn manual_names_each_fact_as_the_command_does() {
        let page = include_str!("../../../../../docs/privacy.md");
        for fact in NodeFact::ALL {
            assert!(page.contains(&format!("`{}`", name(fact))), "{fact:?}");
        }
        assert!(page.contains(&format!("`{ABSENCES}`")));
    }
}
