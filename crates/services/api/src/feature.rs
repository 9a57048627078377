//! What a cluster's runner (its Obol or SSV implementation) supports. Clients check for a feature,
//! and never for the protocol.

use hearth_text::text;
use serde::{Deserialize, Serialize};

use crate::error::UiError;

/// Something that a runner may support. Duties, status, alerts and history aren't listed, because
/// every runner has them.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Feature {
    /// The operators chose the validators and each other. Any account can create a cluster that
    /// lacks this feature, so such a cluster is never preferred as the default, and doesn't delay
    /// updates.
    OwnValidators,
    /// One operator key and one signing history serve all clusters of the runner.
    OperatorKey,
    /// Summary, export and import of the signing history, and resuming stopped validators.
    SigningHistory,
    /// The other operators confirm the signing history and the roots of blocks.
    PeerChecks,
    /// Per-cluster settings for the operators' network addresses.
    PeerAddresses,
    /// Backup of the key shares.
    KeyShares,
    /// Replacing the key shares, and changing the operators.
    KeyChanges,
    /// Deposits for its validators.
    Deposits,
    /// Voluntary exits.
    Exits,
    /// Proposals of a fee recipient.
    FeeRecipient,
    /// Requesting blocks from the builders in the `builder-urls` setting.
    BuilderUrls,
    /// Planned downtime, agreed between the operators.
    Absences,
    /// Live drills.
    LiveDrills,
    /// Asking the other operators what they saw of a missed duty.
    DutyExplanations,
    /// Charter and monthly reports.
    Charter,
    /// The owner's descriptions of the operators' nodes.
    Descriptions,
    /// Sharing details about this node with the other operators.
    Disclosure,
}

impl Feature {
    /// Returns the error for any command that needs this feature. `cluster` is the name of the
    /// cluster that lacks it, or `None` if they all do.
    pub fn refusal(self, cluster: Option<&str>) -> UiError {
        let cluster =
            cluster.map_or_else(|| text!("feature.anyCluster"), |name| format!("\"{name}\""));
        let message = text!("feature.missing", feature = self.title(), cluster);
        let remedy = if self == Self::Absences {
            text!("feature.remedyAbsences")
        } else {
            text!("feature.remedy")
        };
        UiError { message, ..UiError::value_refused(remedy) }
    }

    fn title(self) -> String {
        match self {
            Self::OwnValidators => text!("feature.ownValidators"),
            Self::OperatorKey => text!("feature.operatorKey"),
            Self::SigningHistory => text!("feature.signingHistory"),
            Self::PeerChecks => text!("feature.peerChecks"),
            Self::PeerAddresses => text!("feature.peerAddresses"),
            Self::KeyShares => text!("feature.keyShares"),
            Self::KeyChanges => text!("feature.keyChanges"),
            Self::Deposits => text!("feature.deposits"),
            Self::Exits => text!("feature.exits"),
            Self::FeeRecipient => text!("feature.feeRecipient"),
            Self::BuilderUrls => text!("feature.builderUrls"),
            Self::Absences => text!("feature.absences"),
            Self::LiveDrills => text!("feature.liveDrills"),
            Self::DutyExplanations => text!("feature.dutyExplanations"),
            Self::Charter => text!("feature.charter"),
            Self::Descriptions => text!("feature.descriptions"),
            Self::Disclosure => text!("feature.disclosure"),
        }
    }
}
