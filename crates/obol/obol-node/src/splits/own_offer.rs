//! The splits that this node offers, with the encrypted shares that others have yet to fetch.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use hearth_files::ReadError;
use hearth_files::write::{replace_private, wipe};
use hearth_obol::wire::splits::{OfferedSplit, Parcel, SplitStatus};
use hearth_signer::splits::SPLITS_FOLDER;
use hearth_types::{OperatorIndex, Root};
use hearth_xmss::split::Description;
use serde::{Deserialize, Serialize};

/// Twice the largest request that an offer can arrive in.
const MAX_FILE_BYTES: u64 = 8 << 20;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct OwnSplit {
    pub(super) description: String,
    /// As hex, in the operators' order. `None` once that operator has accepted the split.
    pub(super) shares: Vec<Option<String>>,
    /// This node's share, until its signer has accepted the whole offer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) own_share: Option<String>,
}

/// It's empty if there is no offer.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct OwnOffer(pub(super) Vec<(OfferedSplit, OwnSplit)>);

impl OwnOffer {
    pub(super) fn summary(&self) -> Vec<OfferedSplit> {
        self.0.iter().map(|(offered, _)| *offered).collect()
    }

    /// The others only hear of an offer that this node's own signer has accepted.
    pub(super) fn announced(&self) -> Vec<OfferedSplit> {
        let is_accepted = self.0.iter().all(|(_, own)| own.own_share.is_none());
        if is_accepted { self.summary() } else { Vec::new() }
    }

    pub(super) fn take_own_parcels(&mut self) -> Vec<Parcel> {
        let take = |(_, own): &mut (OfferedSplit, OwnSplit)| {
            Some(Parcel { share: own.own_share.take()?, description: own.description.clone() })
        };
        self.0.iter_mut().filter_map(take).collect()
    }

    pub(super) fn parcel(&self, split: Root, operator: OperatorIndex) -> Option<Parcel> {
        let (_, own) = self.0.iter().find(|(offered, _)| offered.split == split)?;
        let share = own.shares.get(operator.position())?.clone()?;
        Some(Parcel { description: own.description.clone(), share })
    }

    /// Drops an operator's shares once it has all splits, and the whole offer with the last share.
    pub(super) fn drop_shares_of(&mut self, operator: OperatorIndex, status: &SplitStatus) {
        if self.0.iter().any(|(offered, _)| status.holding(offered.split).is_none()) {
            return;
        }
        for (_, own) in &mut self.0 {
            if let Some(share) = own.shares.get_mut(operator.position()) {
                *share = None;
            }
        }

        if self.0.iter().all(|(_, own)| own.shares.iter().all(Option::is_none)) {
            self.0.clear();
        }
    }

    pub(super) fn read(cluster_folder: &Path) -> io::Result<Self> {
        let json = match hearth_files::read(&path(cluster_folder), MAX_FILE_BYTES) {
            Err(ReadError::Io(error)) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self::default());
            }
            json => json?,
        };

        let mut offer = Self::default();
        for own in serde_json::from_slice::<Vec<OwnSplit>>(&json)? {
            let description =
                Description::parse(own.description.as_bytes()).map_err(io::Error::other)?;
            offer.0.push((OfferedSplit::from(&description), own));
        }
        Ok(offer)
    }

    pub(super) fn write(&self, cluster_folder: &Path) -> io::Result<()> {
        let path = path(cluster_folder);
        if self.0.is_empty() {
            return if path.exists() { wipe(&path) } else { Ok(()) };
        }
        let splits = Vec::from_iter(self.0.iter().map(|(_, own)| own));
        replace_private(&path, &serde_json::to_vec(&splits)?)
    }
}

fn path(cluster_folder: &Path) -> PathBuf {
    cluster_folder.join(SPLITS_FOLDER).join("offer.json")
}
