//! Turns each [`Refusal`] into the message that the operator sees.

use std::fmt;

use hearth_api::error::{InputField, UiError};
use hearth_cluster::KeysError;
use hearth_lobby::MAX_SPLIT;
use hearth_runtime::sentence;
use hearth_text::text;

use super::Refusal;

impl From<Refusal> for UiError {
    fn from(refusal: Refusal) -> Self {
        let is_history = matches!(
            refusal,
            Refusal::NoHistory | Refusal::UnusableHistory { .. } | Refusal::NotInHistory { .. }
        );
        let details = match &refusal {
            Refusal::TooManyAddresses { different, most } => {
                Some(text!("definition.tooManyAddresses", different, most))
            }
            Refusal::NotInDefinition => Some(text!("definition.notIncluded")),
            _ => None,
        };
        Self {
            details,
            field: is_history.then_some(InputField::OldHistory),
            ..Self::value_refused(refusal.to_string())
        }
    }
}

impl Refusal {
    /// Converts the refusal to an error for the operator, with the technical cause as its details.
    pub(crate) fn because(self, cause: impl ToString) -> UiError {
        UiError { details: Some(cause.to_string()), ..self.into() }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&match self {
            Self::InvalidInvitation { error } => sentence(&error.to_string()),
            Self::UnusableInvitation => sentence(&text!("lobby.invalidInvitation")),
            Self::UnknownNetwork => text!("lobby.unknownNetwork"),
            Self::CannotStart { error } => sentence(&error.to_string()),
            Self::WordsNotCompared => text!("lobby.compareFirst"),
            Self::StopUnconfirmed => text!("forming.confirmStop"),
            Self::LeaveUnconfirmed => text!("forming.confirmLeave"),

            Self::InvalidName => text!("ownSeat.name"),
            Self::InvalidListenAddress => text!("ownSeat.listen"),
            Self::NoFreePort => text!("ownSeat.noPort"),
            Self::InvalidRelay => text!("ownSeat.relay"),
            Self::InvalidPeerAddress => text!("ownSeat.address"),
            Self::UnusableRelay => text!("ownSeat.otherRelay"),

            Self::DefinitionChanged => text!("definition.changed"),
            Self::DefinitionUnread => text!("definition.source"),
            Self::DefinitionNeedsClient => text!("definition.executionClient"),
            Self::InvalidDefinition => text!("definition.invalid"),
            Self::WeakDefinition => text!("definition.weakThreshold"),
            Self::TooManyAddresses { .. } => text!("definition.useCommand"),
            Self::NotInDefinition => text!("definition.sendRecord"),

            Self::UnusableKeystores { error } => describe_keys_error(error),
            Self::KeystoresNotOpen => text!("split.notOpen"),
            Self::OtherKeystores => text!("split.otherKeys"),
            Self::RemovalFailed { error } => sentence(&error.to_string()),
            Self::KeysNotRemoved { obstacle } => text!("split.notRemoved", obstacle),
            Self::NoBeaconNode => text!("split.noBlockCheck"),
            Self::SplitNeedsHearth => text!("split.onlyHearth"),
            Self::SplitPlanChanged => text!("split.planChanged"),
            Self::NoHistory => text!("split.noHistory"),
            Self::UnusableHistory { error } => sentence(&text!("split.historyUnusable", error)),
            Self::NotInHistory { validator } => {
                text!("split.unlisted", validator = validator.abbreviated())
            }

            Self::SharedNeedsHearth => text!("shared.forming.onlyHearth"),
            Self::SharedNeedsClient => text!("shared.forming.executionClient"),

            Self::ChangeNeedsHearth => text!("change.onlyHearth"),
            Self::NewcomerUnconfirmed => text!("change.needsContact"),
            Self::OrganizerLeaves => text!("change.ownSeat"),
            Self::UnknownOperator { last } => text!("change.unknownOperator", last),
            Self::SeveralChanges => text!("change.oneAtATime"),
            Self::TooFewStay { needed } => text!("change.tooFew", needed),
            Self::TooManyLeave => text!("change.tooManyLeave"),
            Self::ThresholdTooLow { needed } => text!("change.lowThreshold", needed),
            Self::ClusterTooLarge => text!("change.tooLarge"),
            Self::OtherCluster => text!("change.otherCluster"),
            Self::ChangeNotAsInvited => text!("change.notInvitation"),
            Self::SharedPlanDiffers => text!("change.sharedPlanDiffers"),
            Self::OtherOperatorLeaves => text!("change.otherLeaver"),
            Self::NotInChange => text!("change.notIncluded"),

            Self::LossUnconfirmed => text!("oldKeys.confirmLost"),
            Self::ShareNotAwaited => text!("oldKeys.notAwaited"),
            Self::TooFewDuties { done, needed } => text!("oldKeys.tooEarly", done, needed),
            Self::NoBackup => text!("oldKeys.noBackup"),
            Self::DestructionUnconfirmed => text!("oldKeys.confirm"),

            Self::RestoreUnconfirmed => text!("import.confirmBackup"),
            Self::CharonImportUnconfirmed => text!("import.confirmCharon"),

            Self::Quoted(obstacle) => sentence(obstacle),
        })
    }
}

fn describe_keys_error(error: &KeysError) -> String {
    match error {
        // Reading is only interrupted when there are more keys than one split allows.
        KeysError::Interrupted => text!("split.tooMany", most = MAX_SPLIT),
        KeysError::NoPassword { path, unread, .. } => {
            text!("split.noPassword", path = path.display(), unread)
        }
        other => sentence(&other.to_string()),
    }
}
