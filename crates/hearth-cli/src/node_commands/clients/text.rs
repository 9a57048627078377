//! Offers and the state of the clients as text.

use hearth_api::clients::{ClientLayer, ClientsOffer, ClientsStage, ClientsView};

use super::super::words::span;

pub(super) const fn job(layer: ClientLayer) -> &'static str {
    match layer {
        ClientLayer::Execution => "execution client",
        ClientLayer::Consensus => "consensus client",
    }
}

fn row(name: &str, value: impl std::fmt::Display) -> String {
    format!("  {name:18}{value}")
}

fn named(name: &str, version: Option<&str>) -> String {
    format!("{name} {}", version.unwrap_or("(your download)"))
}

pub(super) fn offer(offer: &ClientsOffer) -> String {
    let names = Vec::from_iter(offer.clients.iter().map(|client| client.name.as_str()));
    let mut lines = vec![format!("{} for {}. {}\n", names.join(" and "), offer.network, offer.reason)];
    for client in &offer.clients {
        lines.push(row(
            job(client.layer),
            format!("{}, {}", named(&client.name, client.version.as_deref()), client.license),
        ));
    }
    lines.push(row("folder", &offer.folder));
    lines.push(row("space", format!("{} GiB needed, {} GiB free", offer.needed_gib, offer.free_gib)));
    lines.extend(
        (offer.download_mib > 0).then(|| row("programs", format!("{} MiB to download", offer.download_mib))),
    );
    lines.push(row("time", format!("about {} h, or days with a slow disk or connection\n", offer.hours)));
    let terms = offer.clients.iter().filter_map(|client| Some((&client.name, client.terms.as_ref()?)));
    lines
        .extend(terms.map(|(name, url)| format!("The installation accepts the terms of use of {name}: {url}")));
    lines.extend(offer.notes.iter().cloned());
    lines.join("\n")
}

/// Reasons against an offer.
pub(super) fn against(offer: &ClientsOffer) -> Vec<String> {
    let mut lines = Vec::new();
    for (title, reasons) in
        [("This cannot be installed:", &offer.obstacles), ("This needs --anyway:", &offer.doubts)]
    {
        lines.extend((!reasons.is_empty()).then(|| format!("\n{title}")));
        lines.extend(reasons.iter().map(|reason| format!("  {reason}")));
    }
    if offer.clients.iter().any(|client| client.needs_program) {
        lines.push("\nName each download with --program PATH.".into());
    }
    lines
}

/// The state in one line.
pub(in super::super) fn progress(view: &ClientsView) -> String {
    let steps = [ClientsStage::Download, ClientsStage::Checkpoint, ClientsStage::CatchingUp];
    let step = steps.iter().position(|stage| *stage == view.stage).map(|at| format!("Step {} of 4: ", at + 1));
    let percent = view.percent.map(|percent| format!(" About {percent} % done."));
    let left = view.left_ms.map(|ms| format!(" About {} left.", span(ms)));
    [step, Some(view.sentence.clone()), percent, left].into_iter().flatten().collect()
}

pub(super) fn state(view: &ClientsView) -> String {
    let mut lines = vec![progress(view)];
    lines.extend(view.problems.iter().map(|problem| format!("Problem: {}", problem.reason)));
    lines.push(String::new());
    for client in &view.clients {
        let state = match client.peers {
            _ if !client.running => "not running".to_owned(),
            Some(peers) => format!("running, {}", crate::output::counted(peers as usize, "peer")),
            None => "running".to_owned(),
        };
        lines.push(row(
            job(client.layer),
            format!("{}, {state}", named(&client.name, client.version.as_deref())),
        ));
    }
    lines.extend([
        row("network", &view.network),
        row("beacon API", &view.beacon_node),
        row("folder", &view.folder),
    ]);
    let days = view.full_in_days.map(|days| format!(", enough for about {days} days")).unwrap_or_default();
    lines.extend(view.free_gib.map(|free| row("disk", format!("{free} GiB free{days}"))));
    lines.extend(view.updates.iter().map(|sentence| row("update", sentence)));
    lines.join("\n")
}
