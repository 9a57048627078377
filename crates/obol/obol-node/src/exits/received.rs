//! Partial exit signatures of other operators, stored across restarts because Charon sends them
//! only once.
//!
//! The file has one line for each new message: the operator's number and the message.

use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use hearth_files::write::{parent, sync_folder};
use hearth_obol::wire::{DutyGater, partial};
use hearth_obol_duties::{Cluster, PartialSet};
use hearth_types::{OperatorIndex, ShareIndex};

/// Name of the file in a cluster's folder.
const FILE_NAME: &str = "exits-heard.txt";

/// The file with the peers' partial exit signatures. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct ReceivedExits(PathBuf);

impl ReceivedExits {
    pub(crate) fn in_folder(folder: &Path) -> Self {
        Self(folder.join(FILE_NAME))
    }

    /// Appends an operator's encoded message. Blocks until it's on disk.
    pub(crate) fn append(&self, from: OperatorIndex, message: &[u8]) -> io::Result<()> {
        let mut options = OpenOptions::new();
        options.create(true).append(true);
        // Only the node's user may read the file, because enough of these signatures can exit a
        // validator.
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut file = options.open(&self.0)?;
        let is_new = file.metadata()?.len() == 0;

        // Start with a line break, so that an incomplete previous line can't damage this one.
        file.write_all(format!("\n{} {}", from.share(), hex::encode(message)).as_bytes())?;
        file.sync_all()?;
        // A new file only survives a power failure once its folder is synced too.
        if is_new { sync_folder(parent(&self.0)) } else { Ok(()) }
    }

    /// Returns the stored messages with their senders. Invalid lines are skipped.
    pub(crate) fn read(
        &self,
        cluster: &Cluster,
        duty_gater: &DutyGater<'_>,
    ) -> Vec<(OperatorIndex, PartialSet)> {
        let text = match std::fs::read(&self.0) {
            Ok(text) => String::from_utf8_lossy(&text).into_owned(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Vec::new(),
            Err(error) => {
                tracing::warn!(
                    path = %self.0.display(),
                    %error,
                    "cannot read exit signatures of peers"
                );
                return Vec::new();
            }
        };

        text.lines().filter_map(|line| parse_line(line, cluster, duty_gater)).collect()
    }
}

/// Returns the sender and the signatures in a line, or `None` if the line is invalid.
fn parse_line(
    line: &str,
    cluster: &Cluster,
    duty_gater: &DutyGater<'_>,
) -> Option<(OperatorIndex, PartialSet)> {
    let (number, message) = line.split_once(' ')?;
    let from = ShareIndex::new(number.parse().ok()?)?.operator();
    let bytes = hex::decode(message).ok()?;
    let set = partial::decode(&bytes, cluster, duty_gater).ok()?;
    Some((from, set))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hearth_crypto::SecretKey;
    use hearth_duties::DutyMessage;
    use hearth_obol_duties::{ClusterValidator, Partial};
    use hearth_testkit::chain_spec;
    use hearth_types::{
        Duty, DutyKind, Epoch, ForkName, SignatureBytes, Slot, Threshold, UnixMillis,
        ValidatorIndex, ValidatorPubkey, VoluntaryExit,
    };

    use super::*;

    #[test]
    fn stored_exits_are_read_despite_a_damaged_line() {
        let spec = chain_spec(ForkName::Fulu, 32);
        let key = |number: u8| SecretKey::from_bytes(&[number; 32]).unwrap().public_key();
        let validator = ValidatorPubkey::new(key(9).to_bytes());
        let operator = |number: u8| ShareIndex::new(number).unwrap().operator();
        let cluster = Cluster {
            me: operator(1),
            operators: 4,
            threshold: Threshold::default_for(4),
            validators: BTreeMap::from([(
                validator,
                ClusterValidator::new(key(9), (1..=4).map(key).collect()),
            )]),
        };
        let set = |from: u8| {
            let exit =
                VoluntaryExit { epoch: Epoch::new(0), validator_index: ValidatorIndex::new(5) };
            let partial = Partial {
                validator,
                share: operator(from).share(),
                message: DutyMessage::Exit(exit),
                signature: SignatureBytes::new([from; 96]),
            };
            PartialSet {
                duty: Duty { slot: Slot::new(0), kind: DutyKind::Exit },
                partials: vec![partial],
            }
        };

        let folder = tempfile::tempdir().unwrap();
        let exits = ReceivedExits::in_folder(folder.path());
        let gate = DutyGater::new(&spec, UnixMillis::new(12_000));
        assert_eq!(exits.read(&cluster, &gate), []);
        exits.append(operator(2), &partial::encode(&spec, &set(2)).unwrap()).unwrap();
        // The power fails in the middle of a line.
        let mut text = std::fs::read_to_string(folder.path().join(FILE_NAME)).unwrap();
        text.push_str("\n4 0a1");
        let torn = [text.as_bytes(), &[0, 0, 0xff]].concat();
        std::fs::write(folder.path().join(FILE_NAME), torn).unwrap();
        exits.append(operator(3), &partial::encode(&spec, &set(3)).unwrap()).unwrap();
        assert_eq!(exits.read(&cluster, &gate), [(operator(2), set(2)), (operator(3), set(3))]);
    }
}
