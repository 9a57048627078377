//! The user-facing message for each refusal.

use std::fmt;

use hearth_api::error::UiError;
use hearth_lobby::MAX_OPERATORS;
use hearth_runtime::sentence;
use hearth_text::text;

use super::{Refusal, SeatsRefusal};
use crate::commands::ChangeRefusal;

impl From<Refusal> for UiError {
    fn from(refusal: Refusal) -> Self {
        let usual = Self::value_refused(refusal.to_string());
        match refusal {
            Refusal::HasOtherPlan => Self { message: text!("checklist.refused.hasPlan"), ..usual },
            Refusal::CancelUnconfirmed { warning } => Self { message: warning, ..usual },
            _ => usual,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&match self {
            Self::NetworkWithoutSsv => text!("ssv.otherNetwork"),
            Self::ValidatorCount { most } => text!("ssv.validators", most),
            Self::InvalidAddress { error } => sentence(&error.to_string()),
            Self::InvalidDeposit { error } => sentence(&error.to_string()),
            Self::NeedsNonce => text!("ssv.needsNonce"),
            Self::KeystoresClosed => text!("ssv.handover.closed"),
            Self::SplitUnplanned => text!("ssv.handover.unplanned"),
            Self::DaysOutOfRange => sentence(&ChangeRefusal::DaysOutOfRange.to_string()),

            Self::InvalidServer { operator, error } => {
                text!("ssv.server", operator, reason = sentence(&error.to_string()))
            }
            Self::NoListedServer(error) => error.to_string(),
            Self::OtherOperatorAccount { operator } => text!("ssv.choice.otherAccount", operator),
            Self::ProfessionalCount { seats } => {
                text!("checklist.refused.professionals", n = seats)
            }
            Self::OperatorsChanged => text!("checklist.refused.changed"),

            Self::NoPlan => text!("checklist.refused.noPlan"),
            Self::HasOtherPlan => text!("checklist.refused.endFirst"),
            Self::SeatsOfCluster => text!("checklist.refused.cluster"),
            Self::NoFriendSeat { seat } => text!("checklist.refused.seat", seat),
            Self::AlreadyRegistered => text!("checklist.refused.registered"),
            Self::CancelUnconfirmed { .. } => text!("checklist.refused.confirm"),
            Self::UnusableBackupFolder => text!("checklist.refused.folder"),
            Self::BackupDiffers { folder } => {
                text!("checklist.refused.copy", folder = folder.display())
            }

            Self::InvalidInvitation { error } => sentence(&error.to_string()),
            Self::NoCommitteeInvitation => text!("checklist.refused.link"),
            Self::InvitationLost => text!("step.invite.refused"),
            Self::InvalidLinkTerms => text!("link.terms"),
            Self::NoInvitedSeat => text!("link.noSeat"),
            Self::OtherWords => text!("link.otherWords"),

            Self::Quoted(sentences) => sentences.clone(),
        })
    }
}

impl From<SeatsRefusal> for UiError {
    fn from(refusal: SeatsRefusal) -> Self {
        let message = match refusal {
            SeatsRefusal::ClusterSize => text!("plan.operators", most = MAX_OPERATORS),
            SeatsRefusal::CommitteeSize => text!("seatPlan.size"),
            SeatsRefusal::OwnSeatCount => text!("seatPlan.oneSeat"),
            SeatsRefusal::CharonInCommittee => text!("seatPlan.mixed"),
        };
        Self { message, ..Self::value_refused(text!("seatPlan.remedy")) }
    }
}
