//! Everything that the owner sees before an installation. Blocks.

use std::path::{Path, PathBuf};

use hearth_api::clients::{ClientLayer, ClientsOffer, ClientsOptions, OfferedClient};
use hearth_api::text::plain;
use hearth_text::{listed, text};
use hearth_update::this_system;

use crate::catalogue::{Catalogue, Network};
use crate::choice::{Pair, Situation};
use crate::keeper::can_confine;
use crate::package::{OwnPrograms, Package};
use crate::recipe::{Layer, Recipe};
use crate::volume::{Volume, is_unused, measure, own_folder};

/// Clients of a layer below which four operators must share one.
const DIVERSE: usize = 4;

/// Facts of the node that an offer depends on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Circumstances {
    /// Network of its cluster.
    pub(crate) network: Option<String>,
    /// Its number there.
    pub(crate) seat: Option<u8>,
    /// Numbers of other operators with the names of their clients.
    pub(crate) others: Vec<(u8, String)>,
    pub(crate) default_folder: PathBuf,
    /// Why the catalogue has no downloads, as a sentence.
    pub(crate) no_downloads: Option<String>,
}

/// An offer, and the installation that follows from it.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) offer: ClientsOffer,
    pub(crate) folder: PathBuf,
    pub(crate) network: Network,
    pub(crate) short_history: bool,
    /// `None`: a program is missing.
    pub(crate) packages: Option<[Package; 2]>,
}

/// Clients that can run on this system for a network.
pub(crate) fn available<'a>(catalogue: &'a Catalogue, network: &str) -> impl Iterator<Item = &'a Recipe> {
    catalogue
        .clients
        .iter()
        .filter(move |recipe| recipe.knows(network) && recipe.sources.contains_key(&this_system()))
}

/// Names of the other clients with the same job.
pub(crate) fn alternatives(catalogue: &Catalogue, network: &str, recipe: &Recipe) -> Vec<String> {
    let others =
        available(catalogue, network).filter(|other| other.layer == recipe.layer && other.name != recipe.name);
    others.map(|other| other.name.clone()).collect()
}

/// Clients that the owner has named or downloaded. Errors: a sentence about a name that cannot be used.
pub(crate) fn wanted<'a>(
    catalogue: &'a Catalogue,
    network: &str,
    names: &[String],
    own: &OwnPrograms<'a>,
) -> Result<Vec<&'a Recipe>, String> {
    let unknown = |name: &str| {
        let known = Vec::from_iter(available(catalogue, network).map(|recipe| &recipe.name));
        text!("clients.unknownClient", name = plain(name, 40), known = listed(&known))
    };
    let named = names.iter().map(|name| catalogue.named(name).ok_or_else(|| unknown(name)));
    let downloaded = own.0.iter().map(|(recipe, _)| *recipe).filter(|recipe| recipe.layer != Layer::Runtime);
    let mut wanted: Vec<&Recipe> = Vec::new();
    for recipe in named.chain(downloaded.map(Ok)) {
        let recipe = recipe?;
        match wanted.iter().find(|other| other.layer == recipe.layer) {
            _ if !recipe.knows(network) => return Err(unknown(&recipe.name)),
            Some(other) if other.name != recipe.name => {
                return Err(text!("clients.sameLayer", one = other.name, other = recipe.name));
            }
            Some(_) => {}
            None => wanted.push(recipe),
        }
    }
    Ok(wanted)
}

/// Errors: a sentence about an option that makes no sense.
pub(crate) fn plan(
    catalogue: &Catalogue,
    options: &ClientsOptions,
    node: &Circumstances,
) -> Result<Plan, String> {
    let networks = Vec::from_iter(catalogue.networks.iter().map(|network| network.name.clone()));
    let name =
        options.network.as_ref().or(node.network.as_ref()).or(networks.first()).cloned().unwrap_or_default();
    let unknown = || text!("clients.unknownNetwork", name = plain(&name, 40), known = listed(&networks));
    let network = catalogue.network(&name).ok_or_else(unknown)?;
    let own = OwnPrograms::find(&options.programs, catalogue)?;
    let wanted = wanted(catalogue, &network.name, &options.clients, &own)?;
    let folder = own_folder(options.folder.as_ref().map_or_else(|| node.default_folder.clone(), PathBuf::from));
    if !folder.is_absolute() {
        return Err(text!("path.absolute"));
    }
    let volume = measure(&folder).map_err(|error| text!("clients.noFolder", path = folder.display(), error))?;
    // Built-in recipes have no downloads, and none counts as tried.
    let is_suggested = |recipe: &&Recipe| {
        node.no_downloads.is_some() || (recipe.tried && own.package(recipe, catalogue).is_ok())
    };
    let recipes = Vec::from_iter(available(catalogue, &network.name).filter(is_suggested));
    let situation = Situation { recipes: &recipes, network, computer: volume.computer };
    let seat = options.seat.or(node.seat);
    let unknown = (1..seat.unwrap_or(1)).filter(|number| node.others.iter().all(|(known, _)| known != number));
    let others = Vec::from_iter(node.others.iter().map(|(_, name)| name.clone()));
    let pair = situation.choose(&wanted, &others, unknown.count()).ok_or_else(|| text!("clients.noPair"))?;
    let packages = pair.0.map(|recipe| own.package(recipe, catalogue));

    let missing = Vec::from_iter(packages.iter().filter_map(|package| package.as_ref().err().cloned()));
    let mut obstacles = Vec::from_iter(node.no_downloads.clone().filter(|_| !missing.is_empty()));
    obstacles.extend(missing.into_iter().chain(of_place(&folder, &volume, situation.needed_gib(pair))));
    let mut doubts = doubts(pair, &volume);
    if let Some(of_cluster) = node.network.as_ref().filter(|name| !name.eq_ignore_ascii_case(&network.name)) {
        doubts.push(text!("clients.otherNetwork", name = of_cluster));
    }
    let fits = situation.fits(pair);
    let short_history = volume.computer.has_short_history();
    let downloads =
        packages.iter().flatten().flat_map(Package::programs).filter_map(|program| program.download());
    let client =
        |((layer, recipe), package): ((ClientLayer, &Recipe), &Result<Package, String>)| OfferedClient {
            name: recipe.name.clone(),
            layer,
            version: package.as_ref().ok().and_then(Package::version).map(ToString::to_string),
            license: recipe.license.clone(),
            terms: recipe.terms.clone(),
            alternatives: alternatives(catalogue, &network.name, recipe),
            needs_program: package.is_err(),
            runtime: recipe.runtime.clone(),
        };
    let offer = ClientsOffer {
        network: network.name.clone(),
        networks,
        clients: ClientLayer::ALL.into_iter().zip(pair.0).zip(&packages).map(client).collect(),
        reason: if fits || wanted.len() == pair.0.len() {
            reason(pair, wanted.len(), &others, seat)
        } else {
            text!("clients.reason.smallest")
        },
        folder: folder.display().to_string(),
        needed_gib: situation.needed_gib(pair),
        free_gib: volume.computer.free_gib,
        download_mib: downloads.map(|download| download.bytes).sum::<u64>().div_ceil(1 << 20),
        hours: network
            .scaled(pair.0.iter().map(|it| it.hours).max().unwrap_or(0))
            .max(1)
            .try_into()
            .unwrap_or(u32::MAX),
        notes: notes(&Vec::from_iter(available(catalogue, &network.name)), short_history),
        doubts,
        obstacles,
    };
    let [execution, consensus] = packages;
    let packages = execution.ok().zip(consensus.ok()).map(<[Package; 2]>::from);
    Ok(Plan { offer, folder, network: network.clone(), short_history, packages })
}

/// Reasons against a folder.
fn of_place(folder: &Path, volume: &Volume, needed_gib: u64) -> impl Iterator<Item = String> + use<> {
    let free_gib = volume.computer.free_gib;
    let used = (!is_unused(folder)).then(|| text!("clients.folderInUse", path = folder.display()));
    let small = (free_gib < needed_gib).then(|| text!("clients.noSpace", needed_gib, free_gib));
    [used, volume.unfit.clone(), small].into_iter().flatten()
}

fn doubts(pair: Pair<'_>, volume: &Volume) -> Vec<String> {
    let needed_gib = pair.memory_gib();
    let memory_gib = volume.computer.memory_gib;
    let memory = (memory_gib < needed_gib).then(|| text!("clients.noMemory", needed_gib, memory_gib));
    // Virtual machines report most disks as spinning.
    memory.into_iter().chain(volume.spins.then(|| text!("clients.spins"))).collect()
}

/// `wanted`: number of clients that the owner has chosen.
fn reason(pair: Pair<'_>, wanted: usize, others: &[String], seat: Option<u8>) -> String {
    let shared = Vec::from_iter(pair.0.iter().map(|recipe| &recipe.name).filter(|name| others.contains(name)));
    match seat {
        _ if !shared.is_empty() => text!("clients.reason.shared", names = listed(&shared)),
        _ if !others.is_empty() => text!("clients.reason.unshared"),
        _ if wanted == pair.0.len() => text!("clients.reason.chosen"),
        Some(seat) => text!("clients.reason.seat", seat),
        None => text!("clients.reason.alone"),
    }
}

fn notes(available: &[&Recipe], short_history: bool) -> Vec<String> {
    let n = available.iter().filter(|recipe| recipe.layer == Layer::Execution).count();
    let notes = [
        (n < DIVERSE).then(|| text!("clients.note.few", n)),
        (!can_confine()).then(|| text!("clients.note.unconfined")),
        (!cfg!(target_os = "linux")).then(|| text!("clients.note.firewall")),
        short_history.then(|| text!("clients.note.short")),
        Some(text!("clients.note.told")),
    ];
    notes.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_is_warned_that_four_operators_must_share_an_execution_client() {
        let catalogue = Catalogue::built_in();
        for (system, is_warned) in [("windows-x86_64", true), ("linux-x86_64", false)] {
            let recipes = Vec::from_iter(catalogue.clients.iter().filter(|it| it.sources.contains_key(system)));
            let warning = text!("clients.note.few", n = 2);
            assert_eq!(notes(&recipes, false).contains(&warning), is_warned, "{system}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn offer_names_the_runtime_of_a_recipe() {
        let mut catalogue = Catalogue::built_in();
        let folder = tempfile::tempdir().unwrap();
        catalogue.clients.iter_mut().find(|it| it.name == "Geth").unwrap().runtime = Some("Java".into());
        let options = ClientsOptions { clients: vec!["geth".into(), "prysm".into()], ..Default::default() };
        let node = Circumstances { default_folder: folder.path().into(), ..Circumstances::default() };
        let offered = plan(&catalogue, &options, &node).unwrap().offer.clients;
        assert_eq!(
            Vec::from_iter(offered.iter().map(|client| client.runtime.as_deref())),
            [Some("Java"), None]
        );
    }

    #[test]
    fn option_that_makes_no_sense_is_named() {
        let options = |clients: &[&str]| ClientsOptions {
            clients: clients.iter().map(|&it| it.into()).collect(),
            ..ClientsOptions::default()
        };
        for (options, words) in [
            (options(&["gethh"]), "Nethermind"),
            (options(&["java"]), "Nethermind"),
            (options(&["geth", "RETH"]), "Geth and Reth"),
            (ClientsOptions { network: Some("goerli".into()), ..options(&[]) }, "hoodi"),
            (ClientsOptions { folder: Some("relative".into()), ..options(&[]) }, "path"),
            (ClientsOptions { programs: vec!["/missing/geth".into()], ..options(&[]) }, "/missing/geth"),
        ] {
            let error = plan(&Catalogue::built_in(), &options, &Circumstances::default()).unwrap_err();
            assert!(error.contains(words), "{options:?}: {error}");
        }
    }
}
