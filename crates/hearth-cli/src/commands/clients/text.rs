//! Terminal text for `hearth clients`: the clients that the node offers to install, and the state
//! of the installed ones.

use hearth_api::alerts::Severity;
use hearth_api::clients::{
    ClientLayer, ClientRelease, ClientRemedy, ClientView, ClientsOffer, ClientsStage, ClientsView,
};
use hearth_text::text;

use crate::output;
use crate::words::span;

pub(super) fn layer_name(layer: ClientLayer) -> String {
    match layer {
        ClientLayer::Execution => text!("common.dependency.execution_client"),
        ClientLayer::Consensus => text!("common.dependency.consensus_client"),
    }
}

fn row(name: &str, value: impl std::fmt::Display) -> String {
    format!("  {name:18}{value}")
}

fn name_and_version(name: &str, version: Option<&str>) -> String {
    format!("{name} {}", version.unwrap_or("(your download)"))
}

fn release(release: &ClientRelease) -> impl Iterator<Item = String> {
    std::iter::once(&release.description).chain(&release.notes).map(|line| row("", line))
}

/// The commands that the user can run if a client is waiting for their decision.
fn decisions(client: &ClientView) -> Vec<String> {
    let layer = match client.layer {
        ClientLayer::Execution => "execution",
        ClientLayer::Consensus => "consensus",
    };
    let name = client.name.to_lowercase();
    let mut lines = match &client.remedy {
        None => Vec::new(),
        Some(ClientRemedy::Switch { client }) => {
            let target = output::argument(&client.to_lowercase());
            vec![format!("To use {client} instead: hearth clients switch {target}")]
        }
        Some(ClientRemedy::GoBack { version }) => {
            let target = output::argument(&format!("{name}@{version}"));
            vec![format!("To downgrade and resync: hearth clients switch {target} --resync")]
        }
        Some(ClientRemedy::Proceed) => vec![
            format!("To start it anyway: hearth clients proceed {layer}"),
            format!("To remove an option: hearth clients options {layer} --drop OPTION"),
        ],
    };
    lines.extend(
        client
            .replacement
            .iter()
            .map(|next| format!("To cancel the switch to {next}: hearth clients cancel {layer}")),
    );
    lines
}

/// Describes the pair of clients that the node suggests, and what they need.
pub(super) fn offer(offer: &ClientsOffer) -> String {
    let names = Vec::from_iter(offer.clients.iter().map(|client| client.name.as_str()));
    let mut lines =
        vec![format!("{} for {}. {}\n", names.join(" and "), offer.network, offer.reason)];
    for client in &offer.clients {
        let name = if client.needs_program {
            client.name.clone()
        } else {
            name_and_version(&client.name, client.version.as_deref())
        };
        lines.push(row(&layer_name(client.layer), format!("{name}, {}", client.license)));
        lines.extend(client.release.iter().flat_map(release));
    }

    lines.push(row("directory", &offer.folder));
    lines.push(row(
        "space",
        format!("{} GiB needed, {} GiB free", offer.needed_gib, offer.free_gib),
    ));
    lines.extend(
        (offer.download_mib > 0)
            .then(|| row("binaries", format!("{} MiB to download", offer.download_mib))),
    );
    lines.push(row(
        "time",
        format!("about {} h, or days with a slow disk or connection\n", offer.hours),
    ));

    let terms =
        offer.clients.iter().filter_map(|client| Some((&client.name, client.terms.as_ref()?)));
    lines.extend(
        terms.map(|(name, url)| format!("By installing, you accept {name}'s terms of use: {url}")),
    );
    lines.extend(offer.notes.iter().cloned());
    lines.extend(offer.warning.iter().map(|warning| format!("\nWarning: {warning}")));
    lines.join("\n")
}

/// Lists the reasons against an offer: obstacles, which prevent the installation, and doubts, which
/// `--anyway` overrules.
pub(super) fn objections(offer: &ClientsOffer) -> Vec<String> {
    let mut lines = Vec::new();
    for (title, reasons) in [
        ("These clients can't be installed:", &offer.obstacles),
        ("To install despite these problems, add --anyway:", &offer.doubts),
    ] {
        lines.extend((!reasons.is_empty()).then(|| format!("\n{title}")));
        lines.extend(reasons.iter().map(|reason| format!("  {reason}")));
    }
    if offer.clients.iter().any(|client| client.needs_program) {
        lines.push(
            "\nYou can also download a client yourself, and pass it with --program PATH.".into(),
        );
    }
    lines
}

/// Summarizes the clients' state in one line.
pub(crate) fn progress(view: &ClientsView) -> String {
    // The fourth step is `Ready`, which is shown without a number.
    let steps = [ClientsStage::Download, ClientsStage::Checkpoint, ClientsStage::CatchingUp];
    let step = steps
        .iter()
        .position(|stage| *stage == view.stage)
        .map(|at| format!("Step {} of 4: ", at + 1));
    let percent = view.percent.map(|percent| format!(" About {percent}% done."));
    let left = view.left_ms.map(|ms| format!(" About {} left.", span(ms)));
    [step, Some(view.sentence.clone()), percent, left].into_iter().flatten().collect()
}

/// Describes the installed clients in full.
pub(super) fn state(view: &ClientsView) -> String {
    let mut lines = vec![progress(view)];
    let problems = view.problems.iter().filter(|problem| problem.severity > Severity::Info);
    lines.extend(problems.map(|problem| format!("Problem: {}", problem.reason)));
    lines.push(String::new());

    for client in &view.clients {
        let state = match client.peers {
            _ if !client.running => "not running".to_owned(),
            Some(peers) => format!("running, {}", crate::output::counted(peers as usize, "peer")),
            None => "running".to_owned(),
        };
        lines.push(row(
            &layer_name(client.layer),
            format!("{}, {state}", name_and_version(&client.name, client.version.as_deref())),
        ));

        let mut added = client.added_options.clone();
        added.retain(|name| !client.replaced_options.contains(name));
        for (word, options) in [
            ("with", &added),
            ("replaced", &client.replaced_options),
            ("without", &client.dropped_options),
        ] {
            if !options.is_empty() {
                lines.push(row("", format!("{word} {}", options.join(" "))));
            }
        }
    }

    lines.extend([
        row("network", &view.network),
        row("beacon API", &view.beacon_node),
        row("directory", &view.folder),
    ]);
    if let Some(free) = view.free_gib {
        let days = match view.full_in_days {
            Some(days) => format!(", enough for about {days} days"),
            None => String::new(),
        };
        lines.push(row("disk", format!("{free} GiB free{days}")));
    }

    lines.extend(view.updates.iter().map(|sentence| row("update", sentence)));
    for client in &view.clients {
        let Some(update) = &client.update else { continue };
        let name = &client.name;
        lines.push(row(
            "update",
            format!("{name} {} is available: hearth clients update", update.version),
        ));
        lines.extend(release(update));
    }

    let decisions = Vec::from_iter(view.clients.iter().flat_map(decisions));
    if !decisions.is_empty() {
        lines.push(format!("\n{}", decisions.join("\n")));
    }
    lines.join("\n")
}
