//! Opens one of this node's existing clusters so that its operators can change it, and works out
//! what a requested change means: who stays, who leaves, and the new threshold.
//!
//! Operators are identified by their *number* in the cluster lock, counted from 1. The lobby in
//! which they agree on the change gives them *seats*, with the organizer first.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::PlanChangeRequest;
use hearth_cluster::{
    SharedCluster, VerifyOptions, check_key_files, has_splits, is_being_replaced, read_bounded,
    refuse_near_izar,
};
use hearth_crypto::k1::NodeKey;
use hearth_files::state::AGREED_FEES;
use hearth_home::Installation;
use hearth_home::folder::{LOCK, cluster_folders};
use hearth_lobby::{ClusterTerms, ExpectedOperator, NAME_BYTES, Numbering, Organizer, SharedTerms};
use hearth_obol::change::{ChangeEffect, Switch};
use hearth_obol::cluster::{Lock, OVERRIDES_FILE, UsableLock};
use hearth_runtime::run_blocking;
use hearth_settings::Settings;
use hearth_signer::identity;
use hearth_text::text;
use hearth_types::{ExecutionAddress, LockHash, OperatorIndex, Threshold};

use super::LobbyResources;
use super::input::LocalNode;
use crate::refusal::Refusal;

/// The maximum total size of the cluster's files in one lobby message.
const MAX_CLUSTER_FILE_BYTES: usize = 900 << 10;

/// The smallest cluster that a change may leave.
const MIN_OPERATORS: u8 = 3;

/// A cluster that this node belongs to, as it is before the change.
pub(super) struct OwnCluster {
    pub(super) folder: PathBuf,
    pub(super) lock: UsableLock,
    /// The lock in JSON.
    pub(super) json: String,
    /// Settings of the running cluster.
    pub(super) settings: Settings,
    /// This node's position in the lock.
    pub(super) me: OperatorIndex,
    /// The plan of the cluster's shared stake, if its members fund the validator together.
    pub(super) shared: Option<SharedTerms>,
    /// Whether this node has a split of a key for Izar, which the change would end.
    pub(super) has_splits: bool,
}

fn unreadable(error: impl ToString) -> UiError {
    UiError::because(ErrorCode::Unreadable, error)
}

/// Whether one lobby message has room for a cluster's lock, the validator registrations that it
/// signed later, and its operators' votes for a fee recipient.
pub(super) fn fits_message(lock: &str, registrations: Option<&str>, fees: Option<&[u8]>) -> bool {
    lock.len() + registrations.map_or(0, str::len) + fees.map_or(0, <[u8]>::len)
        <= MAX_CLUSTER_FILE_BYTES
}

/// Returns the terms that describe this cluster after a change to the given threshold and number of
/// operators. The addresses are those of its first validator.
pub(super) fn terms_after(
    lock: &UsableLock,
    (threshold, operators): (Threshold, u8),
) -> ClusterTerms {
    let definition = &lock.lock().definition;
    let payee =
        |text: &str| text.parse().map_or([0; 20], |payee: ExecutionAddress| *payee.as_bytes());
    let addresses = definition.addresses_of(0);

    // Shorten the name to fit an invitation, without cutting a character in half.
    let mut name = definition.name.clone();
    let end = (0..=NAME_BYTES.min(name.len())).rev().find(|end| name.is_char_boundary(*end));
    name.truncate(end.unwrap_or_default());

    ClusterTerms {
        name: if name.is_empty() { text!("change.unnamed") } else { name },
        fork_version: *lock.fork_version().as_bytes(),
        operators,
        threshold: u8::try_from(threshold.count()).unwrap_or(u8::MAX),
        validators: u32::try_from(lock.validators().len()).unwrap_or(u32::MAX),
        withdrawal: addresses.map(|addresses| payee(&addresses.withdrawal)).unwrap_or_default(),
        fee_recipient: addresses
            .map(|addresses| payee(&addresses.fee_recipient))
            .unwrap_or_default(),
        compounding: definition.compounding,
        split: None,
        shared: None,
    }
}

/// Computes the hash of the lock in a folder. Returns `None` if the lock can't be read.
fn hash_in(folder: &Path) -> Option<LockHash> {
    Lock::from_json(&read_bounded(&folder.join(LOCK)).ok()?).ok()?.compute_lock_hash().ok()
}

/// Settings of the cluster in a folder of this node.
fn settings_of(folder: &Path, home: &Path, node: &Settings) -> Result<Settings, UiError> {
    if folder == home { Ok(node.clone()) } else { node.for_cluster(folder).map_err(unreadable) }
}

/// Returns this node's folders that hold the cluster with this lock hash. Without a hash, it
/// returns all cluster folders.
fn folders_with(cluster: Option<LockHash>, home: &Path) -> Result<Vec<PathBuf>, UiError> {
    let is_wanted = |folder: &PathBuf| cluster.is_none() || hash_in(folder) == cluster;
    Ok(cluster_folders(home).map_err(unreadable)?.into_iter().filter(is_wanted).collect())
}

/// Fails if the key shares in a folder can't be opened.
fn refuse_lost_key_shares(
    folder: &Path,
    settings: &Settings,
    installation: &Installation,
) -> Result<(), UiError> {
    if settings.validator_api.is_some() {
        // An external validator client holds the key shares, so there's nothing to check here.
        return Ok(());
    }
    let checked = check_key_files(folder, &VerifyOptions::from_settings(settings), installation);
    checked.map_err(|error| UiError {
        remedy: text!("change.lostKeyShares", path = folder.join(LOCK).display()),
        ..unreadable(error)
    })
}

impl OwnCluster {
    /// Finds one of this node's clusters by its lock hash, and returns it with its node key.
    /// Without a hash, the node must have exactly one cluster.
    pub(super) async fn find(
        resources: &LobbyResources,
        cluster: Option<LockHash>,
    ) -> Result<Option<(Box<Self>, NodeKey)>, UiError> {
        let home = resources.home.clone();
        let node = resources.settings.in_effect();
        run_blocking(move || Self::open_only(folders_with(cluster, &home)?, &home, &node)).await
    }

    /// Finds the cluster that an invitation proposes to change, like [`Self::find`].
    ///
    /// Errors: this node has the cluster's folder, but can't open its key shares. Such a node has
    /// to be replaced, and with its old node key it would otherwise take the seat that's meant for
    /// its replacement.
    pub(super) async fn find_invited(
        resources: &LobbyResources,
        cluster: LockHash,
    ) -> Result<Option<(Box<Self>, NodeKey)>, UiError> {
        let home = resources.home.clone();
        let node = resources.settings.in_effect();
        let installation = Arc::clone(&resources.installation);
        run_blocking(move || {
            let found = folders_with(Some(cluster), &home)?;
            if let Some(folder) = found.first() {
                refuse_lost_key_shares(folder, &settings_of(folder, &home, &node)?, &installation)?;
            }
            Self::open_only(found, &home, &node)
        })
        .await
    }

    /// Opens the cluster if `found` has exactly one folder, and returns `None` otherwise.
    fn open_only(
        mut found: Vec<PathBuf>,
        home: &Path,
        node: &Settings,
    ) -> Result<Option<(Box<Self>, NodeKey)>, UiError> {
        let Some(folder) = found.pop() else { return Ok(None) };
        if !found.is_empty() {
            return Ok(None);
        }

        let (own, key) = Self::open(folder, home, node)?;
        Ok(Some((Box::new(own), key)))
    }

    fn open(folder: PathBuf, home: &Path, node: &Settings) -> Result<(Self, NodeKey), UiError> {
        let settings = settings_of(&folder, home, node)?;
        let path = folder.join(LOCK);
        let json = read_bounded(&path).map_err(unreadable)?;
        // Any warnings about the lock were already reported when the cluster started.
        let (lock, _warnings) = VerifyOptions::from_settings(&settings)
            .usable_lock_in(&json, &path)
            .map_err(unreadable)?;

        let key = identity::load(&folder.join(identity::FILE_NAME)).map_err(unreadable)?;
        let me =
            lock.operator_of(&key.public()).ok_or_else(|| unreadable(text!("change.notMember")))?;
        if is_being_replaced(&folder, lock.lock_hash()) {
            return Err(UiError::because(ErrorCode::NotReady, text!("change.underWay")));
        }
        refuse_near_izar(&folder).map_err(|error| UiError::because(ErrorCode::NotReady, error))?;

        let json = String::from_utf8(json).map_err(unreadable)?;
        let shared = SharedCluster::open(&folder, &VerifyOptions::from_settings(&settings))?
            .map(|stake| stake.plan.into());
        let has_splits = has_splits(&folder);
        Ok((Self { folder, lock, json, settings, me, shared, has_splits }, key))
    }

    /// Reads the validator registrations that the cluster signed after its lock. They're read
    /// afresh each time, because the cluster can sign new ones while the invitation is open.
    pub(super) fn registrations(&self) -> Option<String> {
        std::fs::read_to_string(self.folder.join(OVERRIDES_FILE)).ok()
    }

    /// Reads the operators' votes for a fee recipient. Like the registrations, these can change
    /// while the invitation is open.
    pub(super) fn fee_votes(&self) -> Option<Vec<u8>> {
        std::fs::read(self.folder.join(AGREED_FEES)).ok()
    }

    /// ENR of this node in the lock.
    pub(super) fn record(&self) -> String {
        let me = self.lock.operators().get(self.me.position());
        me.map(|operator| operator.enr.clone()).unwrap_or_default()
    }

    /// Returns the ENRs of the operators who leave, which are those that the organizer has no seat
    /// for.
    pub(super) fn leaving(&self, organizer: &Organizer) -> Vec<String> {
        let records = self.lock.operators().iter().map(|operator| &operator.enr);
        records.filter(|record| !organizer.expects(record)).cloned().collect()
    }

    /// Returns the operators to invite: those who stay, apart from this one, followed by a blank
    /// entry if a new operator joins. `names` has the operators' names by number.
    pub(super) fn operators_to_invite(
        &self,
        request: &PlanChangeRequest,
        names: &BTreeMap<u8, String>,
    ) -> Vec<ExpectedOperator> {
        let all = (1..).zip(self.lock.operators());
        let others = all.filter(|(number, _)| {
            *number != self.me.share().get() && !request.leaving.contains(number)
        });
        let expected = others.map(|(number, operator)| ExpectedOperator {
            nickname: names.get(&number).cloned().unwrap_or_default(),
            record: Some(operator.enr.clone()),
        });
        expected.chain(request.joins.then(ExpectedOperator::default)).collect()
    }

    /// Lists the operators' numbers in seat order: this operator first, then the others who stay,
    /// and then the new one.
    pub(super) fn numbering(&self, request: &PlanChangeRequest) -> Numbering {
        let me = self.me.share().get();
        let last = u8::try_from(self.lock.operators().len()).unwrap_or(u8::MAX);
        let (leaving, staying): (Vec<u8>, Vec<u8>) = (1..=last)
            .filter(|number| *number != me)
            .partition(|number| request.leaving.contains(number));
        // A new operator takes over the number of the one who leaves, or else gets the next free
        // one.
        let new = request.joins.then(|| leaving.first().copied().unwrap_or(last.saturating_add(1)));
        Numbering { seats: std::iter::once(me).chain(staying).chain(new).collect(), leaving }
    }

    /// Validates a requested change, and returns the terms of the changed cluster.
    ///
    /// Errors: the cluster is too large for a lobby message, or the change would give away the
    /// validators or could never take effect.
    pub(super) fn terms(&self, request: &PlanChangeRequest) -> Result<ClusterTerms, Refusal> {
        let PlanChangeRequest { leaving, joins, .. } = request;
        let operators = self.lock.operators().len();
        let threshold = self.lock.threshold();
        let count_before = u8::try_from(operators).unwrap_or(u8::MAX);
        if leaving.contains(&self.me.share().get()) {
            return Err(Refusal::OrganizerLeaves);
        }
        if !leaving.iter().all(|number| (1..=count_before).contains(number)) {
            return Err(Refusal::UnknownOperator { last: count_before });
        }
        if *joins && leaving.len() > 1 {
            return Err(Refusal::SeveralChanges);
        }

        let stay = OperatorIndex::all(count_before)
            .filter(|operator| !leaving.contains(&operator.share().get()));
        let stay: BTreeSet<OperatorIndex> = stay.collect();
        let count_after =
            u8::try_from(stay.len()).unwrap_or(u8::MAX).saturating_add((*joins).into());
        if count_after < MIN_OPERATORS || stay.len() < threshold.count() {
            return Err(Refusal::TooFewStay {
                needed: threshold.count().max(MIN_OPERATORS.into()),
            });
        }

        // The operators who leave must not be able to sign with their old key shares once the
        // others have stopped theirs.
        if !Switch::new(count_before, threshold, stay).is_possible() {
            return Err(if leaving.len() > 1 {
                Refusal::TooManyLeave
            } else {
                Refusal::ThresholdTooLow { needed: threshold.count() }
            });
        }

        let threshold = match count_after.cmp(&count_before) {
            Ordering::Less => Threshold::default_for(count_after),
            Ordering::Equal => threshold,
            Ordering::Greater => ChangeEffect::grown(threshold, count_after),
        };
        let terms = ClusterTerms {
            shared: self.shared.clone(),
            ..terms_after(&self.lock, (threshold, count_after))
        };

        let fits =
            fits_message(&self.json, self.registrations().as_deref(), self.fee_votes().as_deref());
        if fits && terms.is_valid() { Ok(terms) } else { Err(Refusal::ClusterTooLarge) }
    }

    /// Returns the addresses of the cluster's running nodes by operator number, as far as this node
    /// knows them. For this node, it takes the addresses used in the lobby, with the port that the
    /// cluster listens on.
    pub(super) fn addresses(&self, local: &LocalNode) -> BTreeMap<u8, Vec<String>> {
        let cluster_listen =
            self.settings.listen.iter().find_map(|listen| listen.parse::<SocketAddr>().ok());
        let with_port = |address: &String| {
            // A multiaddr, such as one through a relay, stays as it is.
            if address.starts_with('/') {
                return Some(address.clone());
            }
            let (host, _) = address.rsplit_once(':')?;
            Some(format!("{host}:{}", cluster_listen?.port()))
        };

        let own = local.addresses.iter().filter_map(with_port).collect();
        let mut all = self.settings.peers.clone();
        all.insert(self.me.share().get(), own);
        all
    }
}

#[cfg(test)]
mod tests {
    use hearth_cluster::{Blueprint, Creation, Keys, create_cluster};
    use hearth_types::ForkVersion;

    use super::*;

    /// The first operator of a new cluster, with the folder that contains it.
    fn own_cluster(operators: u8, threshold: Option<u64>) -> (OwnCluster, tempfile::TempDir) {
        let home = tempfile::tempdir().unwrap();
        let fork_version = ForkVersion::new([0, 0xde, 0x30, 1]);
        let mut creation = Creation::for_tests(&home.path().join("made"), operators, fork_version);
        if let Blueprint::Options { options, .. } = &mut creation.blueprint {
            options.threshold = threshold;
        }
        let folder =
            create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders.remove(0);
        let settings = Settings::load(&folder).unwrap();
        (OwnCluster::open(folder.clone(), &folder, &settings).unwrap().0, home)
    }

    #[test]
    fn change_keeps_enough_operators_and_two_thirds_as_the_threshold() {
        let (own, _home) = own_cluster(4, None);
        for (leaving, joins, expected) in [
            (vec![4], true, Some((4, 3))),
            (vec![], true, Some((5, 4))),
            (vec![], false, Some((4, 3))),
            (vec![4], false, Some((3, 2))),
            // The organizer, an unknown operator, and more than the others can do without.
            (vec![1], true, None),
            (vec![5], true, None),
            (vec![3, 4], false, None),
            (vec![3, 4], true, None),
        ] {
            let request = PlanChangeRequest { leaving, joins, ..PlanChangeRequest::default() };
            let planned = own.terms(&request).ok().map(|terms| (terms.operators, terms.threshold));
            assert_eq!(planned, expected, "{request:?}");
        }
        let unknown =
            PlanChangeRequest { leaving: vec![9], joins: true, ..PlanChangeRequest::default() };
        let refused = own.terms(&unknown).unwrap_err();
        assert!(refused.to_string().contains("from 1 to 4"), "{refused:?}");
        let names = BTreeMap::from([(2, "Maya".to_owned())]);
        let request =
            PlanChangeRequest { leaving: vec![4], joins: true, ..PlanChangeRequest::default() };
        let others = own.operators_to_invite(&request, &names);
        let known: Vec<_> =
            others.iter().map(|one| (one.nickname.as_str(), one.record.is_some())).collect();
        assert_eq!(known, [("Maya", true), ("", true), ("", false)]);
    }

    #[test]
    fn new_operator_gets_the_fee_recipient_that_the_others_agreed_on_after_the_plan() {
        let (own, _home) = own_cluster(4, None);
        assert_eq!((own.registrations(), own.fee_votes()), (None, None));
        std::fs::write(own.folder.join(OVERRIDES_FILE), "[]").unwrap();
        std::fs::write(own.folder.join(AGREED_FEES), "votes").unwrap();
        assert_eq!(
            (own.registrations(), own.fee_votes()),
            (Some("[]".into()), Some(b"votes".to_vec()))
        );
    }

    #[test]
    fn change_of_a_cluster_that_no_message_has_room_for_is_not_planned() {
        let (own, _home) = own_cluster(4, None);
        std::fs::write(own.folder.join(OVERRIDES_FILE), " ".repeat(MAX_CLUSTER_FILE_BYTES))
            .unwrap();
        let refused = own.terms(&PlanChangeRequest::default()).unwrap_err();
        assert!(refused.to_string().contains("hearth charon edit"), "{refused:?}");
        // A change in progress must find its cluster again after a restart.
        assert!(OwnCluster::open(own.folder.clone(), &own.folder, &own.settings).is_ok());
    }

    #[test]
    fn operator_is_not_replaced_if_old_key_shares_could_sign_next_to_the_new_ones() {
        let (own, _home) = own_cluster(7, Some(3));
        let plan = |leaving: Vec<u8>, joins| {
            own.terms(&PlanChangeRequest { leaving, joins, ..PlanChangeRequest::default() })
        };
        assert!(plan(vec![], false).is_ok(), "all stop their old key shares");
        let refused = plan(vec![7], true).unwrap_err();
        assert!(refused.to_string().contains("only 3 operators to sign"), "{refused:?}");
    }
}
