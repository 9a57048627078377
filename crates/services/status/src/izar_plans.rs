//! Works out what will become of each of the owner's validators at Izar, from the owner's choices
//! and the registrations on the chain. The readiness page, the tasks and the alerts all use this.
//!
//! Invariant: a stored choice only counts while the validator allows it. So "let it be exited"
//! never hides a registered key or `0x00` credentials.

use std::collections::BTreeMap;

use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
use hearth_api::forks::built_in_gloas_ms;
use hearth_api::izar::{IzarChoice, KeyObstacle, key_obstacle, who_signs};
use hearth_api::key_registration::{KeyOrigin, KeyStage, KeyStatus};
use hearth_api::view::NodeView;
use hearth_api::xmss_splits::SplitView;
use hearth_text::text;
use hearth_types::{ClusterId, ForkName, ValidatorIndex, ValidatorPubkey};

use crate::date::utc_date;
use crate::split_cover::Cover;

/// All choices, in display order.
pub(crate) const CHOICES: [IzarChoice; 4] =
    [IzarChoice::Keep, IzarChoice::KeepSolo, IzarChoice::Exit, IzarChoice::NotOwner];

/// The outlook at Izar for all of the owner's validators.
#[derive(Debug, Default)]
pub struct IzarPlans {
    /// The start of Izar, if it's scheduled. Where beacon nodes differ, the earliest date counts.
    pub(crate) izar_ms: Option<u64>,
    /// When registration closes, if Izar is scheduled.
    pub(crate) deadline_ms: Option<u64>,
    pub(crate) is_past_deadline: bool,
    pub(crate) has_begun: bool,
    /// Whether Izar is scheduled, or planned for this network. Only then is the owner reminded.
    pub(crate) is_expected: bool,
    pub(crate) groups: Vec<Group>,
}

/// The validators of one cluster, or those on SSV Network.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) cluster: Option<ClusterId>,
    pub(crate) kind: GroupKind,
    /// Why the operators couldn't use a new key.
    pub(crate) obstacle: Option<KeyObstacle>,
    pub(crate) validators: Vec<Plan>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum GroupKind {
    Cluster,
    SharedStake,
    Ssv,
}

/// The outlook for one validator.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) pubkey: ValidatorPubkey,
    pub(crate) index: Option<ValidatorIndex>,
    /// The stored choice if it's allowed, or else the default, if there is one.
    pub(crate) choice: Option<IzarChoice>,
    pub(crate) allowed: Vec<IzarChoice>,
    pub(crate) outlook: Outlook,
    pub(crate) cover: Cover,
    /// When its duties end, if it's exiting.
    pub(crate) exit_ms: Option<u64>,
    /// Whether a registration that was handed to a wallet can still be included before Izar.
    pub(crate) is_outstanding: bool,
    /// Whether the node can't tell at the moment if it has a registration.
    pub(crate) is_unread: bool,
    /// Whether the deadline has passed, and a new registration could cancel an earlier one.
    pub(crate) is_too_late_to_replace: bool,
}

/// Where a validator stands.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Outlook {
    /// The node hasn't read the validator from the chain.
    Unread,
    NotOnChain,
    /// Someone other than this node's user decides.
    NotOwned,
    /// It has `0x00` credentials.
    NoAddress,
    /// It has started to exit, or has exited, other than through Izar.
    Leaving,
    /// It has a registration whose files this node hasn't seen. The named operators claim it.
    ForeignKey(Vec<String>),
    Undecided,
    /// The Ethereum clients can't show whether it's registered.
    Unconfirmed,
    /// The owner wants to keep it, and has yet to register.
    ToRegister,
    /// Its registration isn't finalized.
    Registering,
    /// It's registered, and nobody is known to sign with the key.
    NoSigner,
    /// It's registered, and a solo client signs with the key.
    Solo,
    /// It's registered, and the cluster's ready splits sign for it until this time.
    Split(u64),
    /// Izar exits it, or has done so.
    Exits,
}

impl IzarPlans {
    /// `validators` has the validators of each cluster, and `choices` the owner's stored choices.
    pub fn new(
        view: &NodeView,
        validators: &BTreeMap<ClusterId, &[ValidatorDetail]>,
        choices: &BTreeMap<ValidatorPubkey, IzarChoice>,
    ) -> Self {
        let izar_ms = view.fork_start_ms(ForkName::Izar);
        let now_ms = view.at_ms;
        let keys = &view.node.stake.keys;
        // One beacon node may still have a date that was postponed, so the chain must confirm it.
        // While the fork is in dispute, the deadline is that of the later date.
        let has_begun = izar_ms.is_some_and(|ms| ms <= now_ms)
            && view.node.stake.is_after_izar
            && keys.deadline_ms.is_none_or(|ms| ms <= now_ms);
        let is_past_deadline = keys.deadline_ms.is_some_and(|ms| ms <= now_ms);

        let mut statuses = BTreeMap::from_iter(keys.validators.iter().map(|it| (it.validator, it)));
        let plan = |kind, pubkey, detail, status, splits: &[SplitView]| {
            let cover = Cover::new(splits, pubkey, izar_ms.unwrap_or_default().max(now_ms));
            let has_split = splits.iter().any(|split| {
                split.summary.validator == pubkey && split.has_registered_key == Some(true)
            });
            Facts {
                kind,
                izar_ms,
                now_ms,
                has_begun,
                is_past_deadline,
                detail,
                status,
                cover,
                has_split,
            }
            .plan(pubkey, choices.get(&pubkey).copied())
        };

        let mut groups = Vec::new();
        for cluster in view.own_clusters() {
            let kind =
                if cluster.shared.is_some() { GroupKind::SharedStake } else { GroupKind::Cluster };
            let details = validators.get(&cluster.id).copied().unwrap_or_default().iter();
            let plans = details.map(|it| {
                plan(
                    kind,
                    it.pubkey,
                    Some(it),
                    statuses.remove(&it.pubkey),
                    cluster.accepted_splits(),
                )
            });
            groups.push(Group {
                cluster: Some(cluster.id),
                kind,
                obstacle: key_obstacle(&cluster.seats, cluster.threshold),
                validators: plans.collect(),
            });
        }

        // The remaining registrations are those of the SSV accounts that the node follows.
        if !view.node.paid_fees.is_empty() && !statuses.is_empty() {
            let plans = statuses
                .into_values()
                .map(|it| plan(GroupKind::Ssv, it.validator, None, Some(it), &[]));
            groups.push(Group {
                cluster: None,
                kind: GroupKind::Ssv,
                obstacle: Some(KeyObstacle::Ssv),
                validators: plans.collect(),
            });
        }

        Self {
            izar_ms,
            deadline_ms: keys.deadline_ms,
            is_past_deadline,
            has_begun,
            is_expected: izar_ms.is_some() || has_target_dates(view),
            groups,
        }
    }

    /// Whether this cluster is to sign for a validator after Izar.
    pub(crate) fn is_kept_in(&self, cluster: ClusterId) -> bool {
        self.groups.iter().any(|group| group.cluster == Some(cluster) && group.keeps_validator())
    }

    pub(crate) fn validators(&self) -> impl Iterator<Item = &Plan> {
        self.groups.iter().flat_map(|group| &group.validators)
    }
}

/// Whether the node is on one of Ethereum's public networks, for which Heze and Izar are planned.
pub(crate) fn has_target_dates(view: &NodeView) -> bool {
    !view.node.practice && view.network.as_ref().and_then(built_in_gloas_ms).is_some()
}

impl Group {
    /// Whether the cluster is to sign for one of these validators after Izar.
    pub(crate) fn keeps_validator(&self) -> bool {
        let is_kept =
            |plan: &Plan| plan.choice == Some(IzarChoice::Keep) || plan.cover != Cover::None;
        self.validators.iter().any(is_kept)
    }

    /// Whether a split is the way to get a signer for `plan`, as far as this node knows.
    pub(crate) fn can_split(&self, plan: &Plan) -> bool {
        let is_possible = matches!(self.obstacle, None | Some(KeyObstacle::UnknownClients(_)));
        (is_possible && self.kind == GroupKind::Cluster) || plan.cover != Cover::None
    }

    /// Says why nobody signs with the registered key of `plan`, and what that costs.
    pub(crate) fn describe_missing_signer(&self, plan: &Plan) -> String {
        let reason = match plan.cover {
            Cover::None if self.obstacle.is_some() => return who_signs(self.obstacle.as_ref()),
            Cover::None => text!("split.none"),
            Cover::Unready | Cover::Until(_) => text!("split.unready"),
            Cover::StartsLate(from_ms) => text!("split.startsLate", date = utc_date(from_ms)),
        };
        text!("split.noSigner", reason)
    }
}

impl Plan {
    /// Whether the owner still has to decide, or to get a registration finalized.
    pub(crate) fn is_open(&self) -> bool {
        match self.outlook {
            Outlook::Undecided | Outlook::ToRegister | Outlook::Registering => true,
            Outlook::Unconfirmed => self.choice != Some(IzarChoice::Exit),
            _ => false,
        }
    }
}

/// What is known about one validator.
struct Facts<'a> {
    kind: GroupKind,
    izar_ms: Option<u64>,
    now_ms: u64,
    has_begun: bool,
    is_past_deadline: bool,
    /// `None` for a validator on SSV Network.
    detail: Option<&'a ValidatorDetail>,
    status: Option<&'a KeyStatus>,
    cover: Cover,
    /// Whether this node's user has accepted a split of the registered key.
    has_split: bool,
}

impl Facts<'_> {
    fn plan(&self, pubkey: ValidatorPubkey, stored: Option<IzarChoice>) -> Plan {
        let allowed = Vec::from_iter(CHOICES.into_iter().filter(|choice| self.allows(*choice)));
        let is_own_key = self.status.is_some_and(|it| it.origin == Some(KeyOrigin::Own));
        let default = match self.kind {
            // The owner has shown a registration file since, so the default no longer applies.
            GroupKind::Ssv if stored == Some(IzarChoice::Keep) => None,
            GroupKind::SharedStake | GroupKind::Ssv => Some(IzarChoice::Exit),
            GroupKind::Cluster if is_own_key || self.has_split => Some(IzarChoice::Keep),
            GroupKind::Cluster => None,
        };
        let choice = stored.into_iter().chain(default).find(|choice| allowed.contains(choice));
        let outlook = self.outlook(choice);
        let stage = self.status.map(|status| status.stage);

        Plan {
            pubkey,
            index: self.detail.and_then(|detail| detail.index),
            choice,
            allowed,
            is_unread: matches!(outlook, Outlook::Unread | Outlook::Unconfirmed)
                || (outlook == Outlook::Undecided && stage == Some(KeyStage::Unknown)),
            outlook,
            cover: self.cover,
            exit_ms: self.detail.and_then(|detail| detail.exit_ms),
            is_too_late_to_replace: self.is_past_deadline && stage != Some(KeyStage::None),
            is_outstanding: !self.has_begun
                && self.status.is_some_and(|status| status.outstanding.is_some()),
        }
    }

    fn allows(&self, choice: IzarChoice) -> bool {
        let stage = self.status.map(|status| status.stage);
        if self.has_begun && stage == Some(KeyStage::None) {
            return false;
        }

        match choice {
            IzarChoice::Exit => self
                .status
                .is_none_or(|status| status.has_address && status.stage <= KeyStage::None),
            // One member would hold the whole key.
            _ if self.kind == GroupKind::SharedStake => false,
            IzarChoice::Keep => self.kind == GroupKind::Cluster,
            IzarChoice::KeepSolo | IzarChoice::NotOwner => true,
        }
    }

    /// The first rule that applies gives the result.
    fn outlook(&self, choice: Option<IzarChoice>) -> Outlook {
        if choice == Some(IzarChoice::NotOwner) {
            return Outlook::NotOwned;
        }
        let Some(status) = self.status else {
            let is_absent = self.detail.is_some_and(|it| it.stage == ValidatorStage::NotDeposited);
            // After Izar, a validator that isn't found may only have changed its key.
            return if is_absent && !self.has_begun {
                Outlook::NotOnChain
            } else {
                Outlook::Unread
            };
        };
        if !status.has_address {
            return Outlook::NoAddress;
        }
        if self.has_begun && status.stage == KeyStage::None {
            return Outlook::Exits;
        }
        if let Some(exit_ms) = self.detail.and_then(|detail| detail.exit_ms) {
            // A registered validator has duties with its new key until it has exited.
            let outlasts_izar = self.izar_ms.is_some_and(|ms| exit_ms > ms.max(self.now_ms));
            if status.stage == KeyStage::None || !outlasts_izar {
                return Outlook::Leaving;
            }
            if status.stage == KeyStage::Unknown {
                return Outlook::Unread;
            }
        }
        // Accepting a split of the finalized key makes it the user's own. A later registration that
        // is still on its way has another stage.
        if status.stage == KeyStage::Finalized {
            match (self.has_split, self.cover) {
                (false, Cover::None) => {}
                (false, _) => return Outlook::Unread,
                (true, Cover::Until(until_ms)) => return Outlook::Split(until_ms),
                (true, _) if choice == Some(IzarChoice::KeepSolo) => return Outlook::Solo,
                (true, _) => return Outlook::NoSigner,
            }
        }

        match &status.origin {
            Some(KeyOrigin::Foreign) => return Outlook::ForeignKey(Vec::new()),
            Some(KeyOrigin::Announced { names }) => return Outlook::ForeignKey(names.clone()),
            Some(KeyOrigin::Own) | None => {}
        }

        match (status.stage, choice) {
            (KeyStage::Finalized, Some(IzarChoice::KeepSolo)) => Outlook::Solo,
            (KeyStage::Finalized, _) => Outlook::NoSigner,
            (KeyStage::Queued | KeyStage::InHead, _) => Outlook::Registering,
            (_, None) if !self.has_begun => Outlook::Undecided,
            (KeyStage::Unknown, _) => Outlook::Unconfirmed,
            (KeyStage::None, Some(IzarChoice::Exit)) => Outlook::Exits,
            (KeyStage::None, _) => Outlook::ToRegister,
        }
    }
}
