//! The file in which the app keeps its own copies of the shared stake plans that the member has
//! confirmed on this computer, keyed by cluster ID.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Mutex;

use hearth_api::error::{ErrorCode, UiError};
use hearth_files::write::{parent, replace_private};
use hearth_types::ClusterId;
use serde_json::json;

use super::copy::PlanCopy;

/// Reads all copies. A missing or damaged file counts as empty, so the member is asked to confirm
/// the plan again.
pub(super) fn read(file: &Path) -> BTreeMap<ClusterId, PlanCopy> {
    fs::read(file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

/// Returns the stored copy that has the same plan as `copy`, or else `copy` itself. Matching by
/// plan means that a server can't reset the stored copy by giving the cluster a new ID.
pub(super) fn stored_copy_or(file: &Path, copy: PlanCopy) -> PlanCopy {
    read(file)
        .into_values()
        .find(|stored| stored.roster.plan() == copy.roster.plan())
        .unwrap_or(copy)
}

/// Applies `change` to a cluster's copy, and saves the file.
///
/// Copies of the same plan under earlier cluster IDs are overwritten too. Otherwise they would
/// still list a wallet that has been replaced.
pub(super) fn update(
    file: &Path,
    cluster: ClusterId,
    change: impl FnOnce(Option<PlanCopy>) -> Result<PlanCopy, UiError>,
) -> Result<(), UiError> {
    static ONE_WRITER: Mutex<()> = Mutex::new(());
    let _guard = ONE_WRITER.lock();

    // A file that can't be read may be intact, and replacing it would lose its record of payments.
    if let Err(error) = fs::read(file)
        && error.kind() != ErrorKind::NotFound
    {
        return Err(UiError::because(ErrorCode::Unwritable, error));
    }

    let mut copies = read(file);
    let copy = change(copies.remove(&cluster))?;
    for earlier in copies.values_mut().filter(|stored| stored.roster.plan() == copy.roster.plan()) {
        earlier.clone_from(&copy);
    }
    copies.insert(cluster, copy);

    let content = format!("{:#}\n", json!(copies));
    let written =
        fs::create_dir_all(parent(file)).and_then(|()| replace_private(file, content.as_bytes()));
    written.map_err(|error| UiError::because(ErrorCode::Unwritable, error))
}
