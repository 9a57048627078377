//! Saves proofs of equivocation: two conflicting messages that one operator has signed.
//!
//! Each proof is a JSON file in the cluster's folder, so that the node's owner can show it to the
//! other operators. Anyone with the cluster lock can verify it.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use hearth_crypto::{PublicKey, Signature};
use hearth_duties::{Equivocation, SignedData};
use hearth_files::write::replace_private;
use hearth_obol::wire::notes::NoteContradiction;
use hearth_obol_duties::Cluster;
use hearth_types::{
    AttestationData, Duty, LockHash, OperatorIndex, ShareIndex, SigningRoot, ValidatorPubkey,
};
use serde::Serialize;

/// Subfolder for the proofs.
const FOLDER: &str = "evidence";
/// The maximum number of proofs to store. More would tell the owner nothing new.
const MAX_FILES: usize = 200;

/// Folder for proofs.
#[derive(Clone, Debug)]
pub(crate) struct EvidenceFolder {
    folder: PathBuf,
    lock_hash: LockHash,
    cluster: Arc<Cluster>,
    /// Locked while a proof is checked and written. Proofs that arrive in the meantime are dropped,
    /// to limit their cost.
    checking: Arc<Mutex<()>>,
}

/// Proof that an operator equivocated.
#[derive(Clone, Debug)]
pub(crate) struct EquivocationProof {
    pub(crate) operator: OperatorIndex,
    pub(crate) duty: Duty,
    pub(crate) proof: Equivocation,
}

/// Reason for not storing a proof.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EvidenceError {
    /// A signature does not match the operator's key share, so any peer could have sent it.
    #[error("one of the two signatures wasn't made with the operator's key share")]
    NoProof,
    #[error("there are already {MAX_FILES} proofs")]
    Enough,
    #[error("another proof is being checked")]
    Busy,
    #[error("cannot write the file: {0}")]
    Unwritable(#[from] std::io::Error),
}

/// The content of a proof's file.
#[derive(Serialize)]
struct Proof<'a> {
    format: &'static str,
    cluster: LockHash,
    /// Number of the operator, from 1.
    operator: u8,
    #[serde(skip_serializing_if = "Option::is_none")]
    duty: Option<String>,
    #[serde(flatten)]
    statements: Statements<'a>,
}

/// The two conflicting messages. Bytes are written as hex.
#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Statements<'a> {
    /// Consensus messages of Obol's protocol, signed with the operator's node key.
    ConsensusMessages { first: String, second: String },
    /// Partial signatures with the operator's key share of a validator.
    PartialSignatures {
        validator: ValidatorPubkey,
        share: ShareIndex,
        first: Signed<'a>,
        second: Signed<'a>,
    },
    /// Notes (an operator's statements to the cluster), encoded as in the notes protocol and signed
    /// with the operator's node key.
    Notes { first: String, second: String },
}

/// An attestation with a verified partial signature.
#[derive(Serialize)]
struct Signed<'a> {
    attestation: &'a AttestationData,
    signing_root: SigningRoot,
    signature: String,
}

impl EvidenceFolder {
    pub(crate) fn in_folder(data: &Path, lock_hash: LockHash, cluster: Arc<Cluster>) -> Self {
        Self { folder: data.join(FOLDER), lock_hash, cluster, checking: Arc::default() }
    }

    /// Stores a proof, and returns the file's path. Partial signatures are verified first. This
    /// blocks: it computes for milliseconds and waits for the disk.
    pub(crate) fn store_equivocation(
        &self,
        evidence: &EquivocationProof,
    ) -> Result<PathBuf, EvidenceError> {
        let EquivocationProof { operator, duty, proof } = evidence;
        let _lock = self.checking.try_lock().map_err(|_| EvidenceError::Busy)?;

        let statements = match proof {
            Equivocation::Votes { first, second } => Statements::ConsensusMessages {
                first: to_prefixed_hex(&first.0),
                second: to_prefixed_hex(&second.0),
            },
            Equivocation::Partials { validator, share, first, second } => {
                let keys = self.cluster.validators.get(validator);
                let key =
                    keys.and_then(|keys| keys.share_key(*share)).ok_or(EvidenceError::NoProof)?;
                let first = verify_partial(&key, first)?;
                let second = verify_partial(&key, second)?;
                Statements::PartialSignatures {
                    validator: *validator,
                    share: *share,
                    first,
                    second,
                }
            }
        };

        let what = match statements {
            Statements::PartialSignatures { .. } => "signatures",
            _ => "messages",
        };
        let name = format!("slot-{}-{what}", duty.slot);
        self.write(*operator, &name, Some(duty.to_string()), statements)
    }

    /// Stores two contradictory notes from one operator, whose signatures have already been
    /// verified. This blocks until the file is written.
    pub(crate) fn store_contradiction(
        &self,
        contradiction: &NoteContradiction,
    ) -> Result<PathBuf, EvidenceError> {
        let NoteContradiction { author, at, notes: [first, second] } = contradiction;
        let _lock = self.checking.try_lock().map_err(|_| EvidenceError::Busy)?;
        let statements =
            Statements::Notes { first: to_prefixed_hex(first), second: to_prefixed_hex(second) };
        self.write(*author, &format!("notes-{at}"), None, statements)
    }

    fn write(
        &self,
        operator: OperatorIndex,
        name: &str,
        duty: Option<String>,
        statements: Statements<'_>,
    ) -> Result<PathBuf, EvidenceError> {
        std::fs::create_dir_all(&self.folder)?;
        if std::fs::read_dir(&self.folder)?.count() >= MAX_FILES {
            return Err(EvidenceError::Enough);
        }

        let number = operator.share().get();
        let path = self.folder.join(format!("operator-{number}-{name}.json"));
        let proof = Proof {
            format: "hearth evidence 1",
            cluster: self.lock_hash,
            operator: number,
            duty,
            statements,
        };
        replace_private(&path, &serde_json::to_vec_pretty(&proof).map_err(std::io::Error::other)?)?;
        Ok(path)
    }
}

fn to_prefixed_hex(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

/// Checks that the key share `key` made a partial signature, and converts it for the file.
fn verify_partial<'a>(
    key: &PublicKey,
    signed: &'a SignedData,
) -> Result<Signed<'a>, EvidenceError> {
    let SignedData { data, root, signature } = signed;
    let read = Signature::from_bytes(signature.as_bytes()).map_err(|_| EvidenceError::NoProof)?;
    if !read.verify(key, root) {
        return Err(EvidenceError::NoProof);
    }
    let signature = to_prefixed_hex(signature.as_bytes());
    Ok(Signed { attestation: data, signing_root: *root, signature })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hearth_crypto::SecretKey;
    use hearth_duties::Proof as SignedVote;
    use hearth_obol_duties::ClusterValidator;
    use hearth_types::{Checkpoint, CommitteeIndex, Epoch, Root, Slot, Threshold};

    use super::*;

    const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([5; 48]);

    fn secret(number: u8) -> SecretKey {
        SecretKey::from_bytes(&[number; 32]).unwrap()
    }

    fn operator(number: u8) -> OperatorIndex {
        ShareIndex::new(number).unwrap().operator()
    }

    fn folder(data: &Path) -> EvidenceFolder {
        let keys = |numbers: [u8; 4]| numbers.map(|number| secret(number).public_key()).to_vec();
        let validator = ClusterValidator::new(secret(9).public_key(), keys([1, 2, 3, 4]));
        let cluster = Cluster {
            me: operator(1),
            operators: 4,
            threshold: Threshold::default_for(4),
            validators: BTreeMap::from([(VALIDATOR, validator)]),
        };
        EvidenceFolder::in_folder(data, LockHash::new([7; 32]), Arc::new(cluster))
    }

    fn signed(by: u8, head: u8) -> SignedData {
        let checkpoint = |epoch| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([1; 32]) };
        let data = AttestationData {
            slot: Slot::new(64),
            index: CommitteeIndex::new(0),
            beacon_block_root: Root::new([head; 32]),
            source: checkpoint(1),
            target: checkpoint(2),
        };
        let root = SigningRoot::new([head; 32]);
        SignedData { data, root, signature: secret(by).sign(&root).to_bytes() }
    }

    fn evidence(slot: u64, proof: Equivocation) -> EquivocationProof {
        EquivocationProof { operator: operator(2), duty: Duty::attester(Slot::new(slot)), proof }
    }

    fn partials(first: SignedData, second: SignedData) -> Equivocation {
        let first = Box::new(first);
        let second = Box::new(second);
        Equivocation::Partials {
            validator: VALIDATOR,
            share: ShareIndex::new(2).unwrap(),
            first,
            second,
        }
    }

    // Shows: equivocation
    #[test]
    fn conflicting_signatures_are_stored_with_everything_to_verify() {
        let data = tempfile::tempdir().unwrap();
        let path = folder(data.path())
            .store_equivocation(&evidence(64, partials(signed(2, 1), signed(2, 8))))
            .unwrap();
        let read: serde_json::Value =
            serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        assert_eq!((&read["kind"], &read["operator"]), (&"partial_signatures".into(), &2.into()));
        for (which, head) in [("first", 1), ("second", 8)] {
            let signature = format!("0x{}", hex::encode(signed(2, head).signature.as_bytes()));
            assert_eq!(read[which]["signature"], signature);
            let attestation: AttestationData =
                serde_json::from_value(read[which]["attestation"].clone()).unwrap();
            assert_eq!(attestation, signed(2, head).data);
        }
    }

    #[test]
    fn signature_of_another_key_share_is_no_proof() {
        let data = tempfile::tempdir().unwrap();
        let folder = folder(data.path());
        for bad in [partials(signed(2, 1), signed(3, 8)), partials(signed(3, 1), signed(2, 8))] {
            assert!(matches!(
                folder.store_equivocation(&evidence(64, bad)),
                Err(EvidenceError::NoProof)
            ));
        }
        assert!(!data.path().join(FOLDER).exists());
    }

    #[test]
    fn messages_are_stored_unchanged_up_to_a_limit() {
        let data = tempfile::tempdir().unwrap();
        let folder = folder(data.path());
        let votes = || {
            let vote = |byte| SignedVote(Arc::from([byte; 3]));
            Equivocation::Votes { first: vote(1), second: vote(2) }
        };
        let path = folder.store_equivocation(&evidence(0, votes())).unwrap();
        assert!(path.ends_with("operator-2-slot-0-messages.json"));
        let text = std::fs::read_to_string(path).unwrap();
        assert!(text.contains("\"0x010101\"") && text.contains("\"0x020202\""), "{text}");
        for slot in 1..MAX_FILES as u64 {
            folder.store_equivocation(&evidence(slot, votes())).unwrap();
        }
        assert!(matches!(
            folder.store_equivocation(&evidence(999, votes())),
            Err(EvidenceError::Enough)
        ));
    }

    #[test]
    fn contradicting_notes_are_stored_as_received() {
        let data = tempfile::tempdir().unwrap();
        let author = operator(2);
        let at = hearth_types::UnixMillis::new(1_700);
        let contradiction = NoteContradiction { author, at, notes: [vec![1], vec![2, 3]] };
        let path = folder(data.path()).store_contradiction(&contradiction).unwrap();
        assert!(path.ends_with("operator-2-notes-1700.json"));
        let read: serde_json::Value =
            serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let found =
            ["kind", "first", "second"].map(|field| read[field].as_str().unwrap_or_default());
        assert_eq!((found, read.get("duty")), (["notes", "0x01", "0x0203"], None));
    }

    #[test]
    fn only_one_proof_is_checked_at_a_time() {
        let data = tempfile::tempdir().unwrap();
        let folder = folder(data.path());
        let pending = folder.checking.lock().unwrap();
        let proof = || partials(signed(2, 1), signed(2, 8));
        assert!(matches!(
            folder.clone().store_equivocation(&evidence(64, proof())),
            Err(EvidenceError::Busy)
        ));
        drop(pending);
        folder.store_equivocation(&evidence(64, proof())).unwrap();
    }
}
