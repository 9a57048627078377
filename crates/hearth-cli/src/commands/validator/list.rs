//! `hearth validator list`: a table of the validators with their state, balance, earnings and
//! attestation success rate.

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::cluster::{ClusterReply, ClusterRequest, ValidatorDetail, ValidatorStage};
use hearth_api::commands::StatusRequest;
use hearth_api::earnings::Coin;
use hearth_api::feature::Feature;
use hearth_api::trends::{TrendsReply, TrendsRequest, ValidatorFigures};
use hearth_api::view::NodeView;
use hearth_text::text;
use hearth_types::ClusterId;
use serde_json::{Value, json};

use crate::node::which::ClusterArguments;
use crate::node::{Labels, NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::words::moment;
use crate::words::now_ms;

const TITLES: [&str; 6] = ["Index", "Key", "State", "Balance", "Earned", "Success"];

/// Options of `hearth validator list`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    /// Show the validators of all clusters and committees in one list.
    #[arg(long, conflicts_with = "cluster")]
    all: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let wanted = arguments.which.resolve_cluster(&mut node).await?;
        let view = node.status(StatusRequest {}).await?;
        let coin = view.network.as_ref().map(|network| network.coin.clone()).unwrap_or_default();
        let labels = arguments.node.labels();

        let layout = Layout::choose(arguments, wanted, &view);
        if layout == Layout::OneCluster {
            let table = Table::read(&mut node, wanted).await?;
            if arguments.node.json {
                print_json(&table.json());
            } else {
                table.print(&coin, &labels);
            }
            return Ok(ExitCode::SUCCESS);
        }

        let mut tables = Vec::new();
        for cluster in &view.clusters {
            tables.push(Table::read(&mut node, Some(cluster.id)).await?);
        }
        if arguments.node.json {
            print_json(
                &json!({ "validators": tables.iter().flat_map(Table::json_rows).collect::<Vec<_>>() }),
            );
        } else if layout == Layout::OneList {
            print_one_list(&tables, &coin, &labels);
        } else {
            for table in &tables {
                output::line(format!("Cluster {:?}", table.facts.name));
                table.print(&coin, &labels);
                output::line("");
            }
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// How the validators are grouped in the output.
#[derive(Eq, PartialEq)]
enum Layout {
    /// A single cluster's table.
    OneCluster,
    /// The validators of all clusters, with a column for the cluster.
    OneList,
    /// A separate table for each cluster.
    TablePerCluster,
}

impl Layout {
    fn choose(arguments: &Arguments, wanted: Option<ClusterId>, view: &NodeView) -> Self {
        if arguments.all {
            Self::OneList
        } else if wanted.is_some() || view.cluster(None).is_ok() {
            // `--cluster` selects one, or the node has an unambiguous default.
            Self::OneCluster
        } else if !view.clusters.iter().any(|cluster| cluster.has(Feature::OwnValidators)) {
            Self::OneList
        } else if arguments.node.json {
            // JSON has no form for several tables.
            Self::OneCluster
        } else {
            Self::TablePerCluster
        }
    }
}

fn print_one_list(tables: &[Table], coin: &Coin, labels: &Labels) {
    let title = "Cluster";
    let width =
        tables.iter().map(|table| table.facts.name.chars().count()).fold(title.len(), usize::max);

    output::line(format!("{title:<width$}  {}", columns(TITLES)));
    for table in tables {
        let name = output::plain(&table.facts.name);
        for (validator, figures) in table.rows() {
            output::line(format!("{name:<width$}  {}", line(validator, figures, coin, labels)));
        }
    }
    print_notes(tables);
}

/// Prints the footnotes that explain the figures.
fn print_notes(tables: &[Table]) {
    if let Some(since_ms) = tables.iter().filter_map(|table| table.trends.validators_since_ms).min()
    {
        let since = moment(since_ms, now_ms());
        output::line(format!(
            "\nEarned is the total since {since}. Success covers attestations in the last 30 days."
        ));
    }
    if tables.iter().flat_map(|table| &table.trends.days).any(|day| day.earned.unknown_hours > 0) {
        output::line(
            "Earnings are incomplete, because some hours of data are missing. For a daily breakdown of one \
             cluster, use --json.",
        );
    }
}

/// Validators of one cluster, with their figures.
struct Table {
    facts: ClusterReply,
    trends: TrendsReply,
}

impl Table {
    async fn read(node: &mut Client, cluster: Option<ClusterId>) -> anyhow::Result<Self> {
        let trends = node.trends(TrendsRequest { cluster, validators: true }).await?;
        let facts = node.cluster(ClusterRequest { cluster }).await?;
        Ok(Self { facts, trends })
    }

    fn rows(&self) -> impl Iterator<Item = (&ValidatorDetail, Option<&ValidatorFigures>)> {
        let figures: BTreeMap<_, _> =
            self.trends.validators.iter().map(|it| (Some(it.index), it)).collect();
        self.facts
            .validators
            .iter()
            .map(move |validator| (validator, figures.get(&validator.index).copied()))
    }

    fn json_rows(&self) -> impl Iterator<Item = Value> {
        let cluster = self.facts.cluster;
        self.rows().map(move |(validator, figures)| json!({ "cluster": cluster, "validator": validator, "figures": figures }))
    }

    fn json(&self) -> Value {
        json!({
            "cluster": self.facts.cluster,
            "name": self.facts.name,
            "validators": self.json_rows().collect::<Vec<_>>(),
            "earned_since_ms": self.trends.validators_since_ms,
            "days": self.trends.days,
        })
    }

    fn print(&self, coin: &Coin, labels: &Labels) {
        output::line(columns(TITLES));
        self.rows()
            .for_each(|(validator, figures)| output::line(line(validator, figures, coin, labels)));
        print_notes(std::slice::from_ref(self));
    }
}

fn columns([index, key, state, balance, earned, success]: [&str; 6]) -> String {
    format!("{index:>8}  {key:<11}  {state:<10}  {balance:>14}  {earned:>10}  {success:>7}")
}

fn line(
    validator: &ValidatorDetail,
    figures: Option<&ValidatorFigures>,
    coin: &Coin,
    labels: &Labels,
) -> String {
    let state = match validator.stage {
        ValidatorStage::Unknown => "unknown".into(),
        ValidatorStage::NotDeposited => "not found".into(),
        ValidatorStage::Unfunded => "unfunded".into(),
        ValidatorStage::Pending => "waiting".into(),
        ValidatorStage::Active if validator.exit_ms.is_some() => "exiting".into(),
        ValidatorStage::Active => text!("common.validator.active"),
        ValidatorStage::Inactive => text!("common.validator.inactive"),
        ValidatorStage::Slashed => text!("common.validator.slashed"),
    };

    // The success rate in thousandths, or `None` if there were no duties.
    let success = figures.and_then(|it| {
        (u64::from(it.done) * 1_000).checked_div(u64::from(it.done) + u64::from(it.missed))
    });

    let [index, balance, earned, success] = [
        validator.index.map(|index| index.to_string()),
        figures.map(|it| coin.amount(it.balance.get())),
        figures.and_then(|it| it.earned).map(|gwei| coin.change(gwei)),
        success.map(|permille| format!("{}.{}%", permille / 10, permille % 10)),
    ]
    .map(|text| text.unwrap_or_else(|| "-".into()));

    let key = validator.pubkey.abbreviated().to_string();
    columns([&index, &key, &state, &balance, &earned, &success]) + &labels.after(&validator.pubkey)
}

#[cfg(test)]
mod tests {
    use hearth_types::{Gwei, ValidatorIndex, ValidatorPubkey};

    use super::*;

    #[test]
    fn validator_has_its_figures_and_unknown_ones_are_not_zero() {
        let pubkey = ValidatorPubkey::new([0xab; 48]);
        let index = ValidatorIndex::new(7);
        let validator = ValidatorDetail {
            pubkey,
            index: Some(index),
            stage: ValidatorStage::Active,
            activation_ms: None,
            exit_ms: None,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: None,
        };
        let figures = ValidatorFigures {
            index,
            balance: Gwei::new(32_010_000_000),
            earned: Some(-5_000_000),
            done: 1_999,
            missed: 1,
        };
        let labels = Labels([(pubkey, "Family".to_owned())].into());
        let words = |figures| {
            line(&validator, figures, &Coin::default(), &labels)
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
        };
        assert_eq!(words(Some(&figures)), "7 0xabab…abab active 32.01 ETH -0.005 99.9% \"Family\"");
        assert_eq!(words(None), "7 0xabab…abab active - - - \"Family\"");

        let exiting = ValidatorDetail { exit_ms: Some(1), ..validator };
        assert!(line(&exiting, None, &Coin::default(), &labels).contains(" exiting "));
    }
}
