//! Builds the *offer* that the owner reviews before installing clients: the suggested pair, its
//! downloads and folder, and any warnings or obstacles.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::clients::{ClientLayer, ClientsOffer, ClientsOptions, OfferedClient};
use hearth_api::text::plain;
use hearth_text::{listed, text};
use hearth_update::this_system;

use crate::catalogue::{Catalogue, Network};
use crate::choice::{ChoiceInputs, ClientPair, LogRetention, space_gib};
use crate::keeper::can_confine;
use crate::makers::{NoRelease, NoReleaseKind};
use crate::package::{Package, Program, own_programs, typed_path};
use crate::recipe::{Layer, Recipe};
use crate::release_texts::explain;
use crate::supply::{Request, Supply};
use crate::volume::{Volume, folder_for, is_unused, measure};
use crate::{RESERVE_GIB, own_folder, rights};

/// With fewer execution clients than this to choose from, some operators in a cluster of four have
/// to run the same one.
const MIN_CLIENTS_FOR_DIVERSITY: usize = 4;

/// The facts about the node that an offer depends on.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeFacts {
    /// The network of the node's cluster.
    pub(crate) network: Option<String>,
    /// The node's operator number in its cluster.
    pub(crate) seat: Option<u8>,
    /// The other operators' clients, as pairs of operator number and client name.
    pub(crate) others: Vec<(u8, String)>,
    pub(crate) data_folder: PathBuf,
    pub(crate) uses_ssv: bool,
    /// Clients not to suggest, because they have failed to start or have no suitable release.
    pub(crate) unfit: Vec<String>,
}

/// An offer, and the installation that follows from it.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) offer: ClientsOffer,
    /// The folder for the databases.
    pub(crate) folder: PathBuf,
    /// The folder for binaries and logs. If it's `None`, the offer's obstacles say why.
    pub(crate) own_folder: Option<PathBuf>,
    pub(crate) network: Network,
    /// Whether the clients prune old history, because the full history doesn't fit the disk.
    pub(crate) short_history: bool,
    /// The files of the execution client and the consensus client. `None` unless both were found.
    pub(crate) packages: Option<[Package; 2]>,
}

/// Clients that can run on this system for a network.
pub(crate) fn available<'a>(
    catalogue: &'a Catalogue,
    network: &str,
) -> impl Iterator<Item = &'a Recipe> {
    catalogue
        .clients
        .iter()
        .filter(move |recipe| recipe.knows(network) && recipe.sources.contains_key(&this_system()))
}

/// The least free disk space with which an installation finds a pair of clients. `None` if there's
/// no pair for this network.
pub fn sufficient_gib(network: &str, for_ssv: bool) -> Option<u64> {
    let catalogue = Catalogue::built_in();
    let network = catalogue.network(network)?;
    let smallest = |layer| {
        let needs_logs = for_ssv && layer == Layer::Execution;
        let recipes = available(&catalogue, &network.name).filter(|recipe| recipe.layer == layer);
        let suitable = recipes.filter(|recipe| {
            !needs_logs || LogRetention::kept_by(recipe, false) == LogRetention::All
        });
        suitable.map(|recipe| space_gib(recipe, network, !for_ssv)).min()
    };
    Some(RESERVE_GIB + smallest(Layer::Execution)? + smallest(Layer::Consensus)?)
}

/// The names of the other available clients of the same layer.
pub(crate) fn alternatives(catalogue: &Catalogue, network: &str, recipe: &Recipe) -> Vec<String> {
    let others = available(catalogue, network)
        .filter(|other| other.layer == recipe.layer && other.name != recipe.name);
    others.map(|other| other.name.clone()).collect()
}

/// The clients that the owner has chosen, either by name or by supplying a binary.
pub(crate) struct Selection<'a> {
    /// At most one for each layer.
    pub(crate) recipes: Vec<&'a Recipe>,
    /// The versions that the owner named, as `(client, tag)`.
    tags: Vec<(&'a str, &'a str)>,
    /// The binaries that the owner supplied, including runtimes.
    own: Vec<Program>,
    network: &'a str,
}

impl<'a> Selection<'a> {
    /// Parses the owner's choice. `names` are like `geth` or `geth@1.17.5`, and `programs` are
    /// paths to binaries. Blocks.
    ///
    /// Errors: a sentence about the first entry that can't be used.
    pub(crate) fn read(
        catalogue: &'a Catalogue,
        network: &'a str,
        names: &'a [String],
        programs: &[String],
    ) -> Result<Self, String> {
        let unknown = |name: &str| {
            let known = Vec::from_iter(available(catalogue, network).map(|recipe| &recipe.name));
            text!("clients.unknownClient", name = plain(name, 40), known = listed(&known))
        };
        let own = own_programs(programs, catalogue)?;

        let mut tags = Vec::new();
        let mut named = Vec::new();
        for name in names {
            let (name, tag) = match name.split_once('@') {
                Some((name, tag)) => (name, Some(tag)),
                None => (name.as_str(), None),
            };
            let recipe = catalogue.named(name).ok_or_else(|| unknown(name))?;
            if tag.is_some() && own.iter().any(|program| program.recipe.name == recipe.name) {
                return Err(text!("clients.versionOrProgram", name = recipe.name));
            }
            tags.extend(tag.map(|tag| (recipe.name.as_str(), tag.trim())));
            named.push(recipe);
        }
        let downloaded = own.iter().filter_map(|program| catalogue.named(&program.recipe.name));
        named.extend(downloaded.filter(|recipe| recipe.layer != Layer::Runtime));

        let mut recipes: Vec<&Recipe> = Vec::new();
        for recipe in named {
            if !recipe.knows(network) {
                return Err(unknown(&recipe.name));
            }

            match recipes.iter().find(|other| other.layer == recipe.layer) {
                Some(other) if other.name != recipe.name => {
                    return Err(text!("clients.sameLayer", one = other.name, other = recipe.name));
                }
                Some(_) => {}
                None => recipes.push(recipe),
            }
        }
        Ok(Self { recipes, tags, own, network })
    }

    /// Builds the request for a client's files, with any version or binaries that the owner chose.
    pub(crate) fn request(&self, recipe: &Recipe) -> Request {
        let tag = self
            .tags
            .iter()
            .find(|(name, _)| *name == recipe.name)
            .map(|(_, tag)| (*tag).to_owned());
        Request {
            recipe: recipe.clone(),
            tag,
            given: self.own.clone(),
            network: self.network.to_owned(),
        }
    }
}

/// Chooses a pair and finds its files. A client without a suitable release gives way to the next
/// best one.
///
/// Errors: a sentence about an option that makes no sense.
pub(crate) async fn plan(
    supply: &Supply,
    options: &ClientsOptions,
    mut node: NodeFacts,
) -> Result<Plan, String> {
    // `earlier` keeps the first plan, in case skipping clients leaves no pair at all.
    let mut earlier = None;
    let mut skipped = Vec::new();
    loop {
        let input = (Arc::clone(&supply.catalogue), options.clone(), node.clone());
        let drafted =
            tokio::task::spawn_blocking(move || draft(&input.0, &input.1, &input.2)).await;
        let (mut plan, requests) = match drafted.map_err(|error| error.to_string())? {
            Ok(drafted) => drafted,
            Err(sentence) => return earlier.ok_or(sentence),
        };

        let found: [_; 2] =
            tokio::join!(supply.package(&requests[0]), supply.package(&requests[1])).into();
        let known = node.unfit.len();
        for (Request { recipe, .. }, found) in requests.iter().zip(&found) {
            if let Err(NoRelease { kind: NoReleaseKind::Unsuitable, .. }) = found
                && !node.unfit.contains(&recipe.name)
            {
                node.unfit.push(recipe.name.clone());
                skipped.push(recipe.name.clone());
            }
        }

        plan.complete(found, crate::now_ms());
        // If no further client was ruled out, this plan is final. Otherwise choose again.
        if node.unfit.len() == known {
            skipped.retain(|name| plan.offer.clients.iter().all(|client| client.name != *name));
            if !skipped.is_empty() {
                plan.offer.notes.push(text!("clients.note.skipped", names = listed(&skipped)));
            }
            return Ok(plan);
        }
        earlier.get_or_insert(plan);
    }
}

impl Plan {
    /// Adds both clients' downloads to the plan, or the reasons why there are none to its
    /// obstacles.
    fn complete(&mut self, found: [Result<Package, NoRelease>; 2], now_ms: u64) {
        let offer = &mut self.offer;
        for (client, package) in offer.clients.iter_mut().zip(&found) {
            client.release = package.as_ref().ok().and_then(|package| package.describe(now_ms));
            client.version = client.release.as_ref().map(|release| release.version.clone());
            client.needs_program = package.is_err();
            offer.obstacles.extend(package.as_ref().err().map(|lack| explain(lack, now_ms)));
        }
        offer.obstacles.dedup();

        offer.files = Some(found.iter().flatten().flat_map(Package::files).collect());
        let downloads =
            found.iter().flatten().flat_map(Package::programs).filter_map(Program::download);
        offer.download_mib = downloads.map(|download| download.bytes.div_ceil(1 << 20)).sum();
        let [execution, consensus] = found;
        self.packages = execution.ok().zip(consensus.ok()).map(<[Package; 2]>::from);
    }
}

/// Chooses a pair and builds its plan, still without downloads. Also returns the requests that look
/// those up. Blocks.
fn draft(
    catalogue: &Catalogue,
    options: &ClientsOptions,
    node: &NodeFacts,
) -> Result<(Plan, [Request; 2]), String> {
    let networks = Vec::from_iter(catalogue.networks.iter().map(|network| network.name.clone()));
    let name = options
        .network
        .as_ref()
        .or(node.network.as_ref())
        .or(networks.first())
        .cloned()
        .unwrap_or_default();
    let unknown =
        || text!("clients.unknownNetwork", name = plain(&name, 40), known = listed(&networks));
    let network = catalogue.network(&name).ok_or_else(unknown)?;
    let selection = Selection::read(catalogue, &network.name, &options.clients, &options.programs)?;
    let wanted = &selection.recipes;

    let usual = || own_folder::usual_place(&node.data_folder);
    let folder = folder_for(options.folder.as_deref().map_or_else(usual, typed_path));
    if !folder.is_absolute() {
        return Err(text!("path.absolute"));
    }
    let volume = measure(&folder)
        .map_err(|error| text!("clients.noFolder", path = folder.display(), error))?;

    // A version from a catalogue is only suggested once its publisher has tried it.
    let is_suggested =
        |it: &&Recipe| (it.version.is_none() || it.tried) && !node.unfit.contains(&it.name);
    let recipes = Vec::from_iter(available(catalogue, &network.name).filter(is_suggested));
    let needed_logs = if options.for_ssv.unwrap_or(node.uses_ssv) {
        LogRetention::All
    } else {
        LogRetention::Recent
    };
    let situation =
        ChoiceInputs { recipes: &recipes, network, computer: volume.computer, needed_logs };

    let seat = options.seat.or(node.seat);
    let unknown_seats = (1..seat.unwrap_or(1))
        .filter(|number| node.others.iter().all(|(known, _)| known != number));
    let others = Vec::from_iter(node.others.iter().map(|(_, name)| name.clone()));
    let pair = situation
        .choose(wanted, &others, unknown_seats.count())
        .ok_or_else(|| text!("clients.noPair"))?;
    let short_history = situation.has_short_history(pair);

    let mut doubts = doubts(pair, &volume);
    doubts.extend(pair.0.into_iter().filter_map(missing_library));
    if let Some(cluster_network) = &node.network
        && !cluster_network.eq_ignore_ascii_case(&network.name)
    {
        doubts.push(text!("clients.otherNetwork", name = cluster_network));
    }

    let own = own_folder::choose(&node.data_folder, &folder);
    let mut obstacles =
        Vec::from_iter(folder_obstacles(&folder, &volume, situation.needed_gib(pair)));
    if let Err(reason) = &own
        && !obstacles.contains(reason)
    {
        obstacles.push(reason.clone());
    }

    let mut remarks = Vec::from_iter(never_run(&pair.0));
    // Missing event logs are a warning if the owner needs them, and otherwise just a note.
    let about_logs = if situation.logs(pair) < needed_logs { &mut doubts } else { &mut remarks };
    about_logs.extend(missing_logs(pair.0[0], short_history));
    remarks.extend(notes(&Vec::from_iter(available(catalogue, &network.name))));

    let client = |(layer, recipe): (ClientLayer, &Recipe)| OfferedClient {
        name: recipe.name.clone(),
        layer,
        version: None,
        license: recipe.license.clone(),
        terms: recipe.terms.clone(),
        alternatives: alternatives(catalogue, &network.name, recipe),
        needs_program: true,
        runtime: recipe.runtime.clone(),
        release: None,
    };
    let hours = network.scaled(pair.0.iter().map(|it| it.hours).max().unwrap_or(0));
    let offer = ClientsOffer {
        network: network.name.clone(),
        networks,
        clients: ClientLayer::ALL.into_iter().zip(pair.0).map(client).collect(),
        reason: if situation.fits(pair) || wanted.len() == pair.0.len() {
            reason(pair, wanted.len(), &others, seat)
        } else {
            text!("clients.reason.smallest")
        },
        folder: folder.display().to_string(),
        needed_gib: situation.needed_gib(pair),
        free_gib: volume.computer.free_gib,
        download_mib: 0,
        files: None,
        hours: hours.max(1).try_into().unwrap_or(u32::MAX),
        notes: remarks,
        doubts,
        warning: rights::warning(&folder),
        obstacles,
    };

    let plan = Plan {
        offer,
        folder,
        own_folder: own.ok(),
        network: network.clone(),
        short_history,
        packages: None,
    };
    Ok((plan, pair.0.map(|recipe| selection.request(recipe))))
}

/// A sentence that names the clients whose recipes have never been run with the real binary, either
/// by Hearth's tests or by a publisher.
pub(crate) fn never_run(recipes: &[&Recipe]) -> Option<String> {
    let names = Vec::from_iter(recipes.iter().filter(|it| !it.run && !it.tried).map(|it| &it.name));
    if names.is_empty() {
        return None;
    }
    Some(text!("clients.note.neverRun", names = listed(&names)))
}

/// If an execution client prunes event logs, a sentence about what that rules out.
pub(crate) fn missing_logs(recipe: &Recipe, short_history: bool) -> Option<String> {
    let name = &recipe.name;
    match LogRetention::kept_by(recipe, short_history) {
        LogRetention::All => None,
        LogRetention::Recent if LogRetention::kept_by(recipe, false) == LogRetention::All => {
            Some(text!("clients.note.short", name))
        }
        LogRetention::Recent => Some(text!("clients.note.recentLogs", name)),
        LogRetention::Few => Some(text!("clients.note.fewLogs", name)),
    }
}

/// A sentence about a library that a client needs and this computer lacks. A test start wouldn't
/// reveal that, because it doesn't load the library.
pub(crate) fn missing_library(recipe: &Recipe) -> Option<String> {
    let windows = if cfg!(windows) { std::env::var_os("SystemRoot")? } else { return None };
    missing_library_in(Path::new(&windows), recipe)
}

fn missing_library_in(windows: &Path, recipe: &Recipe) -> Option<String> {
    let is_missing =
        recipe.needs_vc_runtime && !windows.join("System32").join("vcruntime140.dll").exists();
    if is_missing { Some(text!("clients.noVcRuntime", name = recipe.name)) } else { None }
}

/// The reasons why the databases can't go into this folder.
fn folder_obstacles(
    folder: &Path,
    volume: &Volume,
    needed_gib: u64,
) -> impl Iterator<Item = String> + use<> {
    let free_gib = volume.computer.free_gib;
    let mut obstacles = Vec::new();
    if !is_unused(folder) {
        obstacles.push(text!("clients.folderInUse", path = folder.display()));
    }
    obstacles.extend(volume.unfit.clone());
    if free_gib < needed_gib {
        obstacles.push(text!("clients.noSpace", needed_gib, free_gib));
    }
    obstacles.into_iter()
}

/// Warnings that block the installation unless the owner overrides them.
fn doubts(pair: ClientPair<'_>, volume: &Volume) -> Vec<String> {
    let needed_gib = pair.memory_gib();
    let memory_gib = volume.computer.memory_gib;

    let mut doubts = Vec::new();
    if memory_gib < needed_gib {
        doubts.push(text!("clients.noMemory", needed_gib, memory_gib));
    }
    // Virtual machines report most disks as spinning, so this is only a warning.
    if volume.spins {
        doubts.push(text!("clients.spins"));
    }
    doubts
}

/// Explains why this pair is suggested. `wanted` is the number of clients that the owner chose.
fn reason(pair: ClientPair<'_>, wanted: usize, others: &[String], seat: Option<u8>) -> String {
    let shared = Vec::from_iter(
        pair.0.iter().map(|recipe| &recipe.name).filter(|name| others.contains(name)),
    );
    match seat {
        _ if !shared.is_empty() => text!("clients.reason.shared", names = listed(&shared)),
        _ if !others.is_empty() => text!("clients.reason.unshared"),
        _ if wanted == pair.0.len() => text!("clients.reason.chosen"),
        Some(seat) => text!("clients.reason.seat", seat),
        None => text!("clients.reason.alone"),
    }
}

/// General notes for the owner, which don't depend on the chosen pair.
fn notes(available: &[&Recipe]) -> Vec<String> {
    let n = available.iter().filter(|recipe| recipe.layer == Layer::Execution).count();

    let mut notes = Vec::new();
    if n < MIN_CLIENTS_FOR_DIVERSITY {
        notes.push(text!("clients.note.few", n));
    }
    if !can_confine() {
        notes.push(text!("clients.note.unconfined"));
    }
    if !cfg!(target_os = "linux") {
        notes.push(text!("clients.note.firewall"));
    }
    notes.push(text!("clients.note.told"));
    notes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_for_an_invitation_depends_on_its_network() {
        let [practice, hoodi, mainnet] =
            ["practice", "hoodi", "mainnet"].map(|name| sufficient_gib(name, false));
        assert_eq!(practice, None);
        assert!(hoodi.is_some() && hoodi < mainnet && mainnet <= sufficient_gib("mainnet", true));
    }

    #[test]
    fn windows_is_warned_that_four_operators_must_share_an_execution_client() {
        let catalogue = Catalogue::built_in();
        for (system, is_warned) in [("windows-x86_64", true), ("linux-x86_64", false)] {
            let recipes = Vec::from_iter(
                catalogue.clients.iter().filter(|it| it.sources.contains_key(system)),
            );
            let warning = text!("clients.note.few", n = 2);
            assert_eq!(notes(&recipes).contains(&warning), is_warned, "{system}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn offer_names_the_runtime_of_a_recipe() {
        let mut catalogue = Catalogue::built_in();
        let folder = tempfile::tempdir().unwrap();
        catalogue.clients.iter_mut().find(|it| it.name == "Geth").unwrap().runtime =
            Some("Java".into());
        let options =
            ClientsOptions { clients: vec!["geth".into(), "prysm".into()], ..Default::default() };
        let node = NodeFacts { data_folder: folder.path().join("hearth"), ..NodeFacts::default() };
        let offered = draft(&catalogue, &options, &node).unwrap().0.offer.clients;
        assert_eq!(
            Vec::from_iter(offered.iter().map(|client| client.runtime.as_deref())),
            [Some("Java"), None]
        );
    }

    #[test]
    fn window_can_open_the_release_notes_of_every_client() {
        for recipe in Catalogue::built_in().clients.iter().filter(|it| it.layer != Layer::Runtime) {
            let notes = format!("{}/tag/v1.2.3", recipe.releases_page().unwrap());
            assert!(hearth_api::web_pages::is_linked_page(&notes), "{notes}");
        }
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
            (
                ClientsOptions { programs: vec!["/missing/geth".into()], ..options(&[]) },
                "/missing/geth",
            ),
        ] {
            let error = draft(&Catalogue::built_in(), &options, &NodeFacts::default()).unwrap_err();
            assert!(error.contains(words), "{options:?}: {error}");
        }
    }

    #[test]
    fn fresh_windows_is_told_that_nethermind_needs_the_runtime_of_visual_cpp() {
        let catalogue = Catalogue::built_in();
        let windows = tempfile::tempdir().unwrap();
        let is_told =
            |name| missing_library_in(windows.path(), catalogue.named(name).unwrap()).is_some();
        assert!(is_told("Nethermind") && !is_told("Geth"));

        std::fs::create_dir(windows.path().join("System32")).unwrap();
        std::fs::write(windows.path().join("System32/vcruntime140.dll"), "").unwrap();
        assert!(!is_told("Nethermind"));
    }
}
