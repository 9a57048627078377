//! What the delivery of splits hands to the rest of the node, and what it's told in return.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_api::xmss_splits::{SplitSigning, TrialView};
use hearth_types::{OperatorIndex, Root};
use hearth_xmss::split::Description;

use super::active::OpenTable;

/// A split in this node's folder.
#[derive(Clone)]
pub(crate) struct HeldSplit {
    pub(crate) description: Arc<Description>,
    /// `None` until the table has been checked, and the signer has read it.
    pub(crate) table: Option<Arc<OpenTable>>,
    /// This node, and the operators that have said since its start that they have the split.
    pub(crate) accepted_by: BTreeSet<OperatorIndex>,
}

/// By the hash of the description.
pub(crate) type HeldSplits = BTreeMap<Root, HeldSplit>;

/// The part of the status view that follows from trial signatures.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct SigningReport {
    pub(crate) splits: BTreeMap<Root, SplitSigning>,
    /// The splits with which at least one quorum has made the trial signature.
    pub(crate) signed: BTreeSet<Root>,
    pub(crate) last_trial: Option<TrialView>,
}
