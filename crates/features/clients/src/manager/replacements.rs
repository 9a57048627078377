//! Applies the owner's decisions that replace a client's binary or its options: approving an
//! update, switching clients, changing options, and canceling.
//!
//! Most of them only plan a replacement, in [`Installed::next`]. The manager installs it later,
//! once it's downloaded and has passed its *test start* (a run with `--help`).

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::clients::ClientLayer;
use hearth_text::{listed, text};
use hearth_types::MINUTE_MS;

use super::{Host, Manager, blocking};
use crate::choice::space_gib;
use crate::offer::{Selection, missing_library, missing_logs, never_run};
use crate::options::OwnOptions;
use crate::package::Package;
use crate::recipe::Layer;
use crate::release_texts::explain;
use crate::setup::{Installed, Next, Setup, TestStart};
use crate::supply::is_tag_of;
use crate::volume::{free_gib, used_bytes};
use crate::{GIB, RESERVE_GIB, now_ms};

/// What the owner should know about a decision before confirming it.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// Sentences for the owner.
    pub(super) effects: Vec<String>,
    /// Ids of the files that the decision installs.
    pub(super) files: Vec<String>,
    /// Whether it stops a client without coordinating with the other operators.
    pub(super) interrupts: bool,
}

impl Outcome {
    /// An outcome with a single effect, which stops a client.
    pub(super) fn interruption(effect: String) -> Self {
        Self { effects: vec![effect], files: Vec::new(), interrupts: true }
    }

    /// Adds a package's description and file ids.
    fn add_package(&mut self, package: &Package) {
        let release = package.describe(now_ms());
        self.effects.extend(release.map(|it| format!("{}. {}", package.title(), it.description)));
        self.files.extend(package.files());
    }
}

pub(super) fn resync_effect(layer: ClientLayer, name: &str) -> String {
    match layer {
        ClientLayer::Execution => text!("clients.effect.resyncExecution", name),
        ClientLayer::Consensus => text!("clients.effect.resyncConsensus", name),
    }
}

/// A warning, if the pending replacement deletes the data of a client that has already run.
fn loss_of_data(client: &Installed) -> Option<String> {
    if client.test != TestStart::Passed {
        return None;
    }

    let next = client.next.as_ref()?;
    let name = next.package.name();
    let from = client.package.name();
    let is_execution = next.package.client.recipe.layer == Layer::Execution;
    if name == from {
        let layer = if is_execution { ClientLayer::Execution } else { ClientLayer::Consensus };
        return if next.resyncs { Some(resync_effect(layer, name)) } else { None };
    }

    if is_execution { Some(text!("clients.effect.switchExecution", name, from)) } else { None }
}

/// Approves the available updates. If `seen` is given, only updates whose files are all in it are
/// approved. With `now`, they skip the cluster's rolling update. Returns `None` if nothing was
/// approved.
pub(super) fn approve_updates(
    setup: &mut Setup,
    now: bool,
    seen: Option<&[String]>,
) -> Option<Outcome> {
    let mut outcome = Outcome { interrupts: now, ..Outcome::default() };
    for layer in ClientLayer::ALL {
        let client = setup.client_mut(layer);
        let is_update =
            |next: &Next| next.in_turn || client.news.newer.as_ref() == Some(&next.package);
        // With `now`, an update that's already planned can be brought forward too.
        let waiting = match &client.next {
            Some(next) if now && is_update(next) => Some(&next.package),
            _ => None,
        };
        let is_seen = |package: &&Package| seen.is_none_or(|seen| package.is_among(seen));
        let package = client.update().into_iter().chain(waiting).find(is_seen).cloned();
        if let Some(package) = package {
            outcome.add_package(&package);
            client.approve(package, !now);
        }
    }

    outcome.effects.push(if now {
        text!("clients.effect.update")
    } else {
        text!("clients.effect.inTurn")
    });
    if outcome.files.is_empty() { None } else { Some(outcome) }
}

/// The files that a request approves if it names none: those of the updates that were shown
/// `before` the request, and those of the replacements that are already planned.
pub(super) fn implied_files(before: &Setup, setup: &Setup) -> Vec<String> {
    let mut files = Vec::new();
    for layer in ClientLayer::ALL {
        files.extend(before.client(layer).news.newer.iter().flat_map(Package::files));
        files.extend(setup.client(layer).next.iter().flat_map(|next| next.package.files()));
    }
    files
}

/// Changes the options of the pending replacement. If there is none, plans one with the same binary
/// and the new options.
pub(super) fn change_options(
    client: &mut Installed,
    add: &[String],
    drop: &[String],
    reset: bool,
) -> Result<Outcome, String> {
    let next = client.next.clone().unwrap_or_else(|| client.successor(client.package.clone()));
    let recipe = &next.package.client.recipe;
    let before = if reset { OwnOptions::default() } else { next.options.clone() };
    let options = before.change(recipe, add, drop)?;
    if options == next.options {
        return Err(text!("clients.option.same"));
    }

    let name = next.package.title();
    let mut effects = vec![if next.package == client.package {
        text!("clients.effect.options", name)
    } else {
        text!("clients.effect.optionsOfNext", name)
    }];
    if options.overrules(recipe) {
        effects.push(text!("clients.effect.overruled"));
    }
    effects.extend(loss_of_data(client));

    let interrupts = !next.in_turn;
    client.next = Some(Next { options, test: TestStart::Due, ..next });
    Ok(Outcome { effects, files: Vec::new(), interrupts })
}

/// Accepts a binary although its test start didn't list some of the options that Hearth passes.
pub(super) fn proceed(client: &mut Installed) -> Result<Outcome, String> {
    let (package, TestStart::Lacks(options)) = client.latest() else {
        return Err(text!("clients.noQuestion"));
    };
    let mut effects =
        vec![text!("clients.effect.proceed", name = package.title(), options = listed(options))];
    effects.extend(loss_of_data(client));

    let files = package.files();
    *client.latest_test_mut() = TestStart::Passed;
    Ok(Outcome {
        effects,
        files,
        interrupts: client.next.as_ref().is_some_and(|next| !next.in_turn),
    })
}

/// Cancels the replacement that the owner asked for. If none is pending, but one has been installed
/// and hasn't started successfully yet, goes back to the client that it replaced.
pub(super) fn cancel(setup: &mut Setup, layer: ClientLayer) -> Result<Outcome, String> {
    let is_waiting = setup.client(layer).next.as_ref().is_some_and(Next::is_of_owner);
    if !is_waiting && setup.fall_back(layer).is_some() {
        let name = setup.client(layer).package.title();
        return Ok(Outcome::interruption(text!("clients.effect.fallBack", name)));
    }

    let client = setup.client_mut(layer);
    client.next.take_if(|next| next.is_of_owner()).ok_or_else(|| text!("clients.noReplacement"))?;
    Ok(Outcome {
        effects: vec![text!("clients.effect.cancel", name = client.package.title())],
        ..Outcome::default()
    })
}

impl<H: Host> Manager<H> {
    /// Plans a switch to another client, version or binary, and lists its effects.
    pub(super) async fn switch(
        &mut self,
        setup: &mut Setup,
        client: Option<String>,
        programs: Vec<String>,
        resyncs: bool,
    ) -> Result<Outcome, String> {
        self.catalogue_cache.refresh(MINUTE_MS, now_ms()).await;
        let supply = self.catalogue_cache.supply(&self.answers, now_ms()).await?;
        let catalogue = Arc::clone(&supply.catalogue);
        let network = setup.network.name.clone();
        let read = move || {
            let selection = Selection::read(&catalogue, &network, client.as_slice(), &programs)?;
            let [recipe] = selection.recipes[..] else { return Err(text!("clients.switchOne")) };
            Ok(selection.request(recipe))
        };
        let mut request = blocking(read).await.map_err(|error| error.to_string())??;

        let layer = if request.recipe.layer == Layer::Execution {
            ClientLayer::Execution
        } else {
            ClientLayer::Consensus
        };
        let old = setup.client(layer);
        let is_same_client = request.recipe.name == old.package.name();
        // Naming just the current client, with no version or binary, cancels a pending switch.
        let is_bare = request.tag.is_none() && request.given.is_empty();
        if is_same_client && is_bare && old.next.as_ref().is_some_and(|next| !next.in_turn) {
            return cancel(setup, layer);
        }

        // The previous version is still on disk, so going back to it needs no server.
        let is_named = |package: &Package| {
            request.tag.as_ref().zip(package.version()).is_some_and(|(tag, it)| is_tag_of(tag, it))
        };
        let former =
            old.former.as_ref().filter(|former| is_same_client && is_named(&former.package));
        request.given.extend(former.iter().flat_map(|former| former.package.programs()).cloned());

        let package = supply.package(&request).await.map_err(|lack| explain(&lack, now_ms()))?;
        let name = package.name();
        let is_older = is_same_client
            && package.version().is_some()
            && package.version() < old.package.version();
        if package == old.package {
            return Err(text!("clients.runsAlready", name));
        }
        if is_older && request.tag.is_none() {
            return Err(text!("clients.onlyOlder", name = package.title()));
        }

        let mut next = Next { resyncs, ..old.successor(package.clone()) };
        if let Some(former) = former {
            next.options = former.options.clone();
        }

        let mut outcome = Outcome { interrupts: true, ..Outcome::default() };
        let from = old.package.name();
        outcome.effects.push(match layer {
            _ if old.test != TestStart::Passed => {
                text!(
                    "clients.effect.substitute",
                    name = package.title(),
                    from = old.package.title()
                )
            }
            _ if is_same_client && resyncs => resync_effect(layer, name),
            _ if is_older => text!("clients.effect.older", name),
            _ if is_same_client => text!("clients.effect.program", name),
            ClientLayer::Execution => text!("clients.effect.switchExecution", name, from),
            ClientLayer::Consensus => text!("clients.effect.switchConsensus", name, from),
        });
        outcome.add_package(&package);

        let recipe = &request.recipe;
        if !is_same_client {
            next.short_history = history_for(setup, layer, &package).await?;
            if let Some(is_short) = next.short_history {
                outcome.effects.extend(missing_logs(recipe, is_short));
            }
            outcome.effects.extend(never_run(&[recipe]));
            outcome.effects.extend(missing_library(recipe));
            if old.options != next.options {
                outcome.effects.push(text!("clients.effect.optionsLost", from));
            }
        }
        if let Some(url) = &recipe.terms {
            outcome.effects.push(text!("clients.terms", name, url));
        }

        setup.client_mut(layer).next = Some(next);
        Ok(outcome)
    }
}

/// Checks that a different client fits on the disk, and returns whether it has to keep a short
/// history. That's `None` for a consensus client. Errors: it doesn't fit.
async fn history_for(
    setup: &Setup,
    layer: ClientLayer,
    package: &Package,
) -> Result<Option<bool>, String> {
    let is_execution = layer == ClientLayer::Execution;
    let folder = setup.folder.clone();
    let data = ClientLayer::ALL.map(|layer| {
        BTreeSet::from_iter(setup.client(layer).with_fallback().map(|it| folder.join(&it.data)))
    });
    let used_gib =
        |data: BTreeSet<PathBuf>| data.iter().map(|path| used_bytes(path) / GIB).sum::<u64>();
    let measure = move || (free_gib(&folder).unwrap_or_default(), data.map(used_gib));
    let (mut free_gib, [execution_gib, consensus_gib]) =
        blocking(measure).await.map_err(|error| error.to_string())?;

    if is_execution {
        // The old execution client's data counts as free, but the consensus client may still grow.
        let consensus = &setup.client(ClientLayer::Consensus).package.client.recipe;
        let growth_gib = space_gib(consensus, &setup.network, false).saturating_sub(consensus_gib);
        free_gib = (free_gib + execution_gib).saturating_sub(growth_gib);
    }

    let needed =
        |is_short| RESERVE_GIB + space_gib(&package.client.recipe, &setup.network, is_short);
    let is_short = if is_execution { needed(false) > free_gib } else { setup.short_history };
    if free_gib < needed(is_short) {
        return Err(text!("clients.noSpace", needed_gib = needed(is_short), free_gib));
    }

    Ok(if is_execution { Some(is_short) } else { None })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::tests::{package, setup};

    #[test]
    fn approval_holds_only_for_the_file_that_the_owner_has_seen() {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        let planned =
            |setup: &Setup| ClientLayer::ALL.map(|layer| setup.client(layer).latest().0.title());
        setup.client_mut(ClientLayer::Execution).set_newest(Some(package("Geth", 3)), 0);
        setup.client_mut(ClientLayer::Consensus).set_newest(Some(package("Prysm", 2)), 0);
        for now in [false, true] {
            assert!(approve_updates(&mut setup, now, Some(&package("Geth", 2).files())).is_none());
        }
        let seen = package("Geth", 3).files();
        approve_updates(&mut setup, false, Some(&seen)).unwrap();

        let geth = setup.client_mut(ClientLayer::Execution);
        geth.set_newest(Some(package("Geth", 4)), 0);
        geth.plan_unasked(Some(package("Geth", 4)));
        assert!(approve_updates(&mut setup, true, Some(&seen)).unwrap().interrupts);
        assert_eq!(planned(&setup), ["Geth 1.3.0", "Prysm 1.1.0"]);
    }

    #[test]
    fn each_answer_that_releases_a_replacement_warns_of_the_data_that_it_deletes() {
        let nat = vec!["--nat".to_owned()];
        for (from, resyncs, effects) in [("Geth", false, 0), ("Geth", true, 1), ("Besu", false, 1)]
        {
            let mut client = setup(package("Geth", 1), package("Prysm", 1))
                .client(ClientLayer::Execution)
                .clone();
            client.package.client.recipe.name = from.into();
            client.test = TestStart::Passed;
            let test = TestStart::Lacks(nat.clone());
            client.next = Some(Next { resyncs, test, ..client.successor(package("Geth", 2)) });
            let warnings = [
                resync_effect(ClientLayer::Execution, "Geth"),
                text!("clients.effect.switchExecution", name = "Geth", from),
            ];
            for outcome in
                [proceed(&mut client.clone()), change_options(&mut client, &[], &nat, false)]
            {
                let found =
                    outcome.unwrap().effects.into_iter().filter(|it| warnings.contains(it)).count();
                assert_eq!(found, effects, "from {from}, resyncs: {resyncs}");
            }
        }
    }

    #[test]
    fn missing_option_waits_until_the_owner_proceeds_or_drops_it_and_a_failure_cannot_be_overruled()
    {
        let waiting = |test| {
            let mut geth = setup(package("Geth", 1), package("Prysm", 1))
                .client(ClientLayer::Execution)
                .clone();
            geth.approve(package("Geth", 2), true);
            *geth.latest_test_mut() = test;
            geth
        };
        let nat = vec!["--nat".to_owned()];
        assert!(proceed(&mut waiting(TestStart::Failed(String::new()))).is_err());
        assert!(proceed(&mut waiting(TestStart::Due)).is_err());
        let mut geth = waiting(TestStart::Lacks(nat.clone()));
        proceed(&mut geth).unwrap();
        assert_eq!(geth.latest().1, &TestStart::Passed);

        change_options(&mut geth, &[], &nat, false).unwrap();
        let next = geth.next.unwrap();
        assert_eq!((next.options.dropped, next.test, next.in_turn), (nat, TestStart::Due, true));
        assert_eq!(geth.options, OwnOptions::default());
    }

    #[test]
    fn request_without_files_approves_only_a_shown_or_planned_version() {
        let before = setup(package("Geth", 1), package("Prysm", 1));
        let mut after = before.clone();
        after.client_mut(ClientLayer::Execution).set_newest(Some(package("Geth", 2)), 0);
        assert!(implied_files(&before, &after).is_empty());
        assert_eq!(implied_files(&after, &after), package("Geth", 2).files());
        after.client_mut(ClientLayer::Execution).plan_unasked(Some(package("Geth", 2)));
        assert_eq!(implied_files(&before, &after), package("Geth", 2).files());
    }

    #[test]
    fn options_approve_no_update_of_a_catalogue_and_pass_to_its_next_one() {
        let mut geth =
            setup(package("Geth", 1), package("Prysm", 1)).client(ClientLayer::Execution).clone();
        let nat = vec!["--nat".to_owned()];
        geth.plan_unasked(Some(package("Geth", 2)));
        change_options(&mut geth, &[], &nat, false).unwrap();
        geth.plan_unasked(Some(package("Geth", 3)));
        let next = geth.next.unwrap();
        assert!(!next.is_of_owner());
        assert_eq!((next.package, next.options.dropped), (package("Geth", 3), nat));
    }
}
