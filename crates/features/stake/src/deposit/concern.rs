//! Checks that can refuse a first deposit until the payer overrides them. For any later deposit they only warn, because
//! a refusal would strand the first one.

use hearth_api::deposit::DepositCheck;
use hearth_api::payment::{ChecklistItem, open_checklist_items};

use super::Finding;
use super::forks::ForkRisk;
use crate::host::Operators;
use crate::refusal::{Objection, Refusal};

/// Reason to doubt that a funded validator would work.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Concern {
    Fork(ForkRisk),
    /// Open items, each with the name of its operator.
    Checklist(Vec<(ChecklistItem, String)>),
    /// This node doesn't run the cluster, so it can't go through the checklist.
    ChecklistUnknown,
}

impl Concern {
    /// `None`: the checklist is complete.
    pub(crate) fn of_checklist(operators: Option<&Operators>, has_tested_backup: bool) -> Option<Self> {
        let Some(operators) = operators else { return Some(Self::ChecklistUnknown) };

        let open = open_checklist_items(&operators.seats, has_tested_backup);
        if open.is_empty() {
            return None;
        }
        Some(Self::Checklist(open.into_iter().map(|(item, seat)| (item, seat.called())).collect()))
    }

    pub(crate) const fn check(&self) -> DepositCheck {
        match self {
            Self::Fork(_) => DepositCheck::Fork,
            Self::Checklist(_) | Self::ChecklistUnknown => DepositCheck::Checklist,
        }
    }

    /// An override turns the refusal into a warning, so the confirmation still shows it.
    pub(crate) fn into_finding(self, is_first_deposit: bool, overrides: &[DepositCheck]) -> Finding {
        let can_block = match &self {
            Self::Fork(risk) => risk.blocks_first_deposit(),
            Self::Checklist(_) | Self::ChecklistUnknown => true,
        };
        if can_block && is_first_deposit && !overrides.contains(&self.check()) {
            return Err(Objection::Refuse(Refusal::Overridable(self)));
        }
        Ok(Some(self.to_string()))
    }
}
