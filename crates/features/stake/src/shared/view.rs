//! Builds the view of a shared stake that the app and the command line show: its members and their
//! money, the open proposals, and an offer for each action, with the reason if it isn't possible.
//!
//! A *proposal* is a Safe transaction that needs the members' signatures. A *trial* is the test
//! signature that proves that a wallet works. A member's *reserve* is a second Safe that holds
//! their money when it can't go to their wallet, and a *release* pays it out.

use std::collections::BTreeMap;

use hearth_api::alerts::Severity;
use hearth_api::shared_stake::{
    SharedKind, SharedMember, SharedObstacle, SharedObstacleKind, SharedOffer, SharedProposal,
    SharedShortfall, SharedStakeView, UnknownTransaction,
};
use hearth_api::sheet::rounded_ether;
use hearth_api::wallet::MIN_REQUEST_WEI;
use hearth_shared_stake::{
    Action, OpenProposal, ProposalKind, RefundScope, Refusal as Rule, Request, Rules, Shortfall,
};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{MemberIndex, Wei};

use super::api_forms::api_kind;
use super::session::Session;
use super::sheet::title;
use super::summary::{describe_obstacle, summarize};
use crate::deposit::abbreviate_address;
use crate::refusal::{Refusal, require};

/// How long the view warns about a Safe transaction that matches no proposal: a week of blocks.
const REPORTED_BLOCKS: u64 = 50_400;
/// The actions that get an offer.
const KINDS: [SharedKind; 12] = [
    SharedKind::Trial,
    SharedKind::Create,
    SharedKind::Pay,
    SharedKind::Deposit,
    SharedKind::Refund,
    SharedKind::RefundExcess,
    SharedKind::Payout,
    SharedKind::Settlement,
    SharedKind::ForceExit,
    SharedKind::ReplaceWallet,
    SharedKind::Release,
    SharedKind::Cancel,
];

/// Narrows an operator's number or a count of members to the type that the API uses.
fn saturating_u8(number: usize) -> u8 {
    u8::try_from(number).unwrap_or(u8::MAX)
}

impl Session {
    /// `names` are the operators' names, by operator number.
    pub(crate) fn view(&self, names: &BTreeMap<u8, String>) -> SharedStakeView {
        let state = self.state();
        let plan = self.state().plan();
        let offer = |kind| SharedOffer {
            kind,
            refusal: self.check_offer(kind).err().map(|refusal| refusal.to_string()),
        };
        // This node's trial of a new wallet, which is meant to replace a member's.
        let own_trial = state
            .replacement_candidates()
            .into_iter()
            .find(|(_, trial)| trial.node == self.cluster.own_node);
        let executed = state.note(&self.cluster).executed;

        let mut view = SharedStakeView {
            plan: plan.to_string(),
            chain_id: state.roster().safe().chain_id,
            safe: checksum_address(&plan.safe()),
            validator: self.cluster.validator.pubkey.to_string(),
            threshold: plan.threshold(),
            risk: plan.risk_warning(),
            step: self.stored.step,
            obstacle: self.obstacle(),
            shortfall: self.shortfall(),
            members: self.members(names),
            payment: self.unseen_payment(),
            offers: KINDS.map(offer).into(),
            exit_agreed: executed
                .iter()
                .any(|proposal| matches!(proposal.action, Action::ForceExit { .. })),
            new_wallet_trial: own_trial.map(|(_, trial)| trial.to_string()),
            ..SharedStakeView::default()
        };

        let mut awaited = Vec::new();
        if let Some(rules) = self.last_rules() {
            awaited = rules.awaited_members();
            self.add_money(&mut view, &rules);
            self.add_history(&mut view, &rules);

            let open = rules.proposals();
            view.exit_agreed |= open.iter().any(|proposal| {
                proposal.kind == ProposalKind::ForceExit && proposal.missing_signatures == 0
            });
            // The Safe's last transaction isn't finalized yet. A dry run of a cancellation also
            // detects that for a transaction that matches no proposal.
            view.settling = open.iter().any(|proposal| proposal.is_executed)
                || rules.propose(&Request::Cancel) == Err(Rule::ExecutionNotFinal);
            let waiting = open.into_iter().filter(|proposal| !proposal.is_executed);
            view.proposals = waiting.map(|proposal| self.api_proposal(proposal, &rules)).collect();
            view.unknown_transaction = self.unknown_transaction(&rules);
        }

        let stake = self.reading.as_ref().map(|reading| reading.stake);
        summarize(&view, stake, self.due_payment().ok(), &awaited).add_to(view)
    }

    /// The amount that this member can pay into the Safe now.
    pub(crate) fn due_payment(&self) -> Result<Wei, Refusal> {
        Ok(self.rules()?.verify()?.payment()?.wei())
    }

    /// Lists the members. Their amounts are left empty, for [`Self::add_money`] to fill in.
    pub(crate) fn members(&self, names: &BTreeMap<u8, String>) -> Vec<SharedMember> {
        let state = self.state();
        let plan = self.state().plan();
        let planned = plan.members().iter().zip(plan.reserves());
        let present =
            state.roster().wallets().into_iter().zip(state.node_index_by_member(&self.cluster));
        let own_index = self.cluster.nodes.iter().position(|node| *node == self.cluster.own_node);

        let mut members = Vec::new();
        for (position, (planned, present)) in MemberIndex::enumerate(planned.zip(present)) {
            let (member, reserve) = planned;
            let (wallet, node_index) = present;
            let own = state.own_position(&self.cluster) == Some(position);
            let node_index = if own { own_index } else { node_index };
            // Operator numbers start at 1.
            let operator = node_index.map(|index| saturating_u8(index + 1));

            members.push(SharedMember {
                position,
                wallet: checksum_address(&wallet),
                operator,
                name: operator.and_then(|number| names.get(&number).cloned()),
                own,
                part: member.part,
                has_trial: state.has_trial(position),
                reserve: checksum_address(reserve),
                ..SharedMember::default()
            });
        }
        members
    }

    /// Adds the Safe's balance and each member's account to the view.
    fn add_money(&self, view: &mut SharedStakeView, rules: &Rules<'_>) {
        let accounts = rules.accounts();
        view.balance_wei = Some(accounts.balance);
        view.unknown_origin_wei = accounts.unknown_origin.nonzero();
        view.asks_for_claim =
            rules.claimable().is_some() && view.obstacle.is_none() && rules.verify().is_ok();
        view.claimed_wei = rules.claimed();
        view.refunded = accounts.is_refunded;

        let reserves = self.reading.iter().flat_map(|reading| &reading.reserves);
        for ((member, account), reserve) in
            view.members.iter_mut().zip(accounts.members).zip(reserves)
        {
            member.paid_wei = account.paid;
            member.overpaid_wei = account.overpaid.nonzero();
            member.staked_wei = account.in_validator;
            member.waiting_wei = account.in_safe;
            member.paid_out_wei = account.paid_out;
            member.earned_wei = account.earned.map(|wei| wei.to_string());
            member.reserve_wei = account.in_reserve.nonzero();
            member.reserve_exists = reserve.contract.is_some();
        }

        // Only ask the member to confirm a new wallet once its transaction is finalized.
        if rules.check_last_execution_finalized().is_ok() {
            for owner in rules.new_owners() {
                if let Some(member) = view.members.get_mut(owner.position.as_usize()) {
                    member.wallet_to_confirm =
                        Some(abbreviate_address(&checksum_address(&owner.new)));
                }
            }
        }
    }

    /// Describes money that is missing from the Safe, or that has left it and can't be traced. This
    /// comes from the stored state, so it is still shown while the Safe can't be read.
    fn shortfall(&self) -> Option<SharedShortfall> {
        let Shortfall { missing, unverified } = self.state().reported_shortfall();
        let mut sentences = Vec::new();
        if !missing.is_zero() {
            sentences.push(text!("shared.shortfall.missing", amount = rounded_ether(missing)));
        }
        if !unverified.is_zero() {
            sentences
                .push(text!("shared.shortfall.unverified", amount = rounded_ether(unverified)));
        }
        if sentences.is_empty() {
            return None;
        }

        let alert = match self.state().unacknowledged_shortfall() {
            new if !new.missing.is_zero() => Some(Severity::Critical),
            new if !new.unverified.is_zero() => Some(Severity::Warning),
            _ => None,
        };
        Some(SharedShortfall {
            missing_wei: missing,
            unverified_wei: unverified,
            reason: sentences.join(" "),
            alert,
        })
    }

    /// The most serious thing that stands in the way. A change to the Safe comes first, so it is
    /// still shown while the Safe can't be read.
    fn obstacle(&self) -> Option<SharedObstacle> {
        let rules = self.last_rules();
        let verification_error = rules.as_ref().and_then(|rules| rules.verify().err());
        let change = rules.as_ref().and_then(Rules::safe_change);

        if let Some(change) = change {
            let reason = Rule::Changed(change).to_string();
            return Some(SharedObstacle { kind: SharedObstacleKind::Changed, reason });
        }
        if let Some(failure) = &self.failure {
            let reason = failure.to_string();
            return Some(SharedObstacle { kind: SharedObstacleKind::Unreadable, reason });
        }

        let (kind, rule) = match verification_error {
            Some(rule @ Rule::WalletUnconfirmed { .. }) => (SharedObstacleKind::NewWallet, rule),
            Some(rule @ (Rule::Contract(_) | Rule::Plan(_))) => {
                (SharedObstacleKind::Unsupported, rule)
            }
            _ if self.reading.as_ref()?.finalized.is_none() => {
                (SharedObstacleKind::Unreadable, Rule::NoFinalState)
            }
            _ => return None,
        };
        let reason = rule.to_string();
        Some(SharedObstacle { kind, reason })
    }

    /// Warns about the Safe's newest transaction that matches no proposal. Leaves it out if it is
    /// over a week old, or from before this node first read the Safe.
    fn unknown_transaction(&self, rules: &Rules<'_>) -> Option<UnknownTransaction> {
        let latest = *rules.accounts().unknown_executions.last()?;
        let week_ago = self.reading.as_ref()?.head.saturating_sub(REPORTED_BLOCKS);
        let since = self.stored.first_block?.max(week_ago);
        if latest.block <= since {
            return None;
        }

        let reason = match latest.hash {
            Some(_) => text!("shared.unknown.inBlock", block = latest.block),
            // The transaction has no log. After a failed read, that doesn't mean that it was
            // pruned.
            None if self.failure.is_some() => return None,
            None => text!("shared.unknown.pruned"),
        };
        Some(UnknownTransaction { nonce: self.stored.unknown.1, reason })
    }

    fn api_proposal(&self, open: OpenProposal, rules: &Rules<'_>) -> SharedProposal {
        let OpenProposal {
            hash, kind, entry, signed_by, missing_signatures: missing, review, ..
        } = open;
        let review = self.check_review(review);
        SharedProposal {
            hash,
            kind: api_kind(kind),
            title: title(kind, &entry.proposal.action),
            missing: self
                .state()
                .plan()
                .positions()
                .filter(|position| !signed_by.contains(position))
                .collect(),
            signed_by,
            needed: saturating_u8(missing),
            can_sign: review.as_ref().is_ok_and(|review| rules.signer(review).is_ok()),
            can_execute: review.is_ok() && missing == 0,
            refusal: review.err().map(|refusal| refusal.to_string()),
            text: entry.to_string(),
        }
    }

    /// Does a dry run of an action, and returns the reason if the member can't take it now.
    fn check_offer(&self, kind: SharedKind) -> Result<(), Refusal> {
        let refund =
            |scope| Request::Refund { scope, assignment: BTreeMap::new(), reserved: Vec::new() };
        match kind {
            SharedKind::Trial => {
                let own = self.members(&BTreeMap::new()).into_iter().find(|member| member.own);
                require(own.is_none_or(|own| !own.has_trial), Refusal::TrialPassed)
            }
            SharedKind::Create => Ok(self.rules()?.create(None).map(drop)?),
            SharedKind::Pay => self.due_payment().map(drop),
            SharedKind::Deposit => self.check_proposal(&Request::Deposit),
            SharedKind::Refund => self.check_proposal(&refund(RefundScope::All)),
            SharedKind::RefundExcess => self.check_proposal(&refund(RefundScope::Excess)),
            SharedKind::Payout => self.check_proposal(&Request::Payout { reserved: Vec::new() }),
            SharedKind::Settlement => self.check_settlement(),
            SharedKind::ForceExit => {
                self.check_proposal(&Request::ForceExit { fee_wei: MIN_REQUEST_WEI })
            }
            // A replacement begins with the new wallet's trial, so it only needs a Safe that
            // accepts proposals at all. A cancellation stands in for any proposal.
            SharedKind::ReplaceWallet => Ok(self.rules()?.propose(&Request::Cancel).map(drop)?),
            SharedKind::Release => {
                // Possible if any reserve can be released. Empty reserves don't explain a refusal.
                let positions = self.state().plan().positions();
                let each =
                    positions.map(|position| self.check_proposal(&Request::Release { position }));
                let empty = Err(Rule::ReserveEmpty.into());
                each.filter(|offer| *offer != empty).reduce(Result::or).unwrap_or(empty)
            }
            SharedKind::Cancel => self.check_proposal(&Request::Cancel),
        }
    }

    /// A settlement is offered in place of a payout that the node can't prove fair.
    fn check_settlement(&self) -> Result<(), Refusal> {
        match self.rules()?.propose(&Request::Payout { reserved: Vec::new() }) {
            // The amounts aren't known yet, so a cancellation stands in for the proposal.
            Err(Rule::SettlementNeeded) => self.check_proposal(&Request::Cancel),
            Err(rule) => Err(rule.into()),
            Ok(_) => Err(Refusal::Quoted(text!("shared.node.noSettlementNeeded"))),
        }
    }

    /// Checks that this member could propose and sign `request` now.
    fn check_proposal(&self, request: &Request) -> Result<(), Refusal> {
        let rules = self.rules()?;
        match rules.propose(request) {
            // The member resolves these while preparing the proposal.
            Err(Rule::AssignmentNeeded { .. } | Rule::ReserveNotCreated)
                if self.failure.is_none() =>
            {
                Ok(())
            }
            review => Ok(rules.signer(&self.check_review(review)?).map(drop)?),
        }
    }
}

/// View of a shared stake whose files cannot be opened.
pub(crate) fn unopened_view(refusal: &Refusal) -> SharedStakeView {
    let kind = match refusal {
        Refusal::NoSharedPlan { .. } => SharedObstacleKind::NoPlan,
        _ => SharedObstacleKind::Unreadable,
    };
    let obstacle = Some(SharedObstacle { kind, reason: refusal.to_string() });
    describe_obstacle(kind).add_to(SharedStakeView { obstacle, ..SharedStakeView::default() })
}
