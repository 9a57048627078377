//! Extracts the content of a cluster definition or lock for display, without verifying it. The
//! *plan* is the definition, which a lock also contains.

use std::collections::BTreeMap;
use std::path::Path;

use hearth_crypto::k1::checksum_address;
use hearth_obol::cluster::{
    Addresses, Definition, DistributedValidator, LONG_MATCHING_WORDS, Lock, MATCHING_WORDS,
    MAX_VALIDATORS, OperatorEntry, cluster_words, long_matching_words, matching_words,
    threshold_warning,
};
use hearth_types::{ExecutionAddress, Threshold, operators_needed};
use serde::Serialize;

use crate::verify::{ClusterFile, ClusterFileError, VerifyOptions, fork_version};

/// Content of a definition or a lock.
#[derive(Clone, Debug, Serialize)]
pub struct ClusterFacts {
    /// `definition` or `lock`.
    pub kind: &'static str,
    /// Name of the cluster; may be empty.
    pub name: String,
    /// Version of the file.
    pub version: &'static str,
    /// When the plan was made, as in the file.
    pub created: String,
    /// Name of the network; `None` if it is not known.
    pub network: Option<String>,
    /// Genesis fork version of the network, as hex.
    pub fork_version: String,
    /// Partial signatures needed.
    pub threshold: u64,
    /// Operators that can be offline while the others still sign.
    pub may_be_offline: u64,
    /// Warning if another threshold would protect better.
    pub threshold_warning: Option<String>,
    pub operators: Vec<OperatorFacts>,
    /// Number of planned validators.
    pub planned_validators: u64,
    /// The validators, in the order of the plan.
    pub validators: Vec<ValidatorFacts>,
    /// Deposit amounts in Gwei. Empty means the default amounts.
    pub deposit_amounts_gwei: Vec<String>,
    /// Whether rewards compound.
    pub compounding: bool,
    /// Gas limit of validator registrations. Zero means the default of old files.
    pub gas_limit: u64,
    /// DKG algorithm.
    pub dkg_algorithm: String,
    /// Consensus protocol of the operators. Empty means the default.
    pub consensus_protocol: String,
    /// Author of the plan; may be empty.
    pub creator: String,
    /// Hash of the plan without keys and ENRs, as in the file.
    pub config_hash: String,
    /// Hash of the whole plan, as in the file.
    pub definition_hash: String,
    /// Lock hash, as in the file. A definition has none.
    pub lock_hash: Option<String>,
    /// Six words derived from the computed lock hash, for operators to compare. A definition has
    /// none.
    pub cluster_words: Option<[&'static str; MATCHING_WORDS]>,
    /// Six words derived from the definition hash, if that can be computed. They're the first six
    /// of `definition_words`.
    pub matching_words: Option<[&'static str; MATCHING_WORDS]>,
    /// Twelve words derived from the same hash. A malicious author could find two definitions that
    /// have the same six words.
    pub definition_words: Option<[&'static str; LONG_MATCHING_WORDS]>,
}

/// Operator in a cluster file.
#[derive(Clone, Debug, Serialize)]
pub struct OperatorFacts {
    /// Number in the cluster, from one. Also the index of the operator's key shares.
    pub number: usize,
    /// The operator's nickname. Cluster files have none, so only the caller can fill it in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Account of the operator; may be empty.
    pub address: String,
    /// ENR of the operator's node; may be empty.
    pub enr: String,
    /// Whether the operator's wallet signed the plan and the ENR.
    pub signed: bool,
}

/// Validator in a cluster file.
#[derive(Clone, Debug, Serialize)]
pub struct ValidatorFacts {
    /// Number in the cluster, from one.
    pub number: usize,
    /// Public key, as hex; a definition has none.
    pub public_key: Option<String>,
    /// Address that receives rewards and stake.
    pub withdrawal_address: String,
    /// Address that receives the transaction fees of proposed blocks.
    pub fee_recipient_address: String,
    /// Signed deposits, in Gwei.
    pub deposits_gwei: Vec<String>,
}

/// Number of operators that must be online to sign.
fn needed_of(operators: u8, threshold: u64) -> u64 {
    u8::try_from(threshold)
        .map_or(threshold, |threshold| operators_needed(operators, threshold).into())
}

/// Reads the lock or definition at `path`.
pub fn show(path: &Path, options: &VerifyOptions) -> Result<ClusterFacts, ClusterFileError> {
    let file = ClusterFile::read(path)?;
    let (plan, lock) = match &file {
        ClusterFile::Definition(definition) => (&**definition, None),
        ClusterFile::Lock(lock) => (&lock.definition, Some(&**lock)),
    };

    let operators = plan.operators.len() as u64;
    let threshold = u8::try_from(operators)
        .ok()
        .and_then(|count| Some((count, Threshold::new(plan.threshold, count).ok()?)));
    // An out-of-range threshold is used as it is.
    let needed = threshold.map_or(plan.threshold, |(count, _)| needed_of(count, plan.threshold));

    let network = fork_version(plan)
        .and_then(|version| Some(options.networks().by_fork_version(version)?.name.clone()));
    let computed = plan.compute_definition_hash().ok();

    Ok(ClusterFacts {
        kind: file.kind().name(),
        name: plan.name.clone(),
        version: plan.version.as_str(),
        created: plan.timestamp.clone(),
        network,
        fork_version: hex(&plan.fork_version),
        threshold: plan.threshold,
        may_be_offline: operators.saturating_sub(needed),
        threshold_warning: threshold
            .and_then(|(count, threshold)| threshold_warning(count, threshold)),
        operators: plan.operators.iter().zip(1..).map(operator).collect(),
        planned_validators: plan.num_validators,
        validators: validators(plan, lock),
        deposit_amounts_gwei: plan
            .deposit_amounts
            .iter()
            .flatten()
            .map(ToString::to_string)
            .collect(),
        compounding: plan.compounding,
        gas_limit: plan.target_gas_limit,
        dkg_algorithm: plan.dkg_algorithm.clone(),
        consensus_protocol: plan.consensus_protocol.clone(),
        creator: plan.creator.address.clone(),
        config_hash: hex(&plan.config_hash),
        definition_hash: hex(&plan.definition_hash),
        lock_hash: lock.map(|lock| hex(&lock.lock_hash)),
        cluster_words: lock
            .and_then(|lock| lock.compute_lock_hash().ok())
            .as_ref()
            .map(cluster_words),
        matching_words: computed.as_ref().map(matching_words),
        definition_words: computed.as_ref().map(long_matching_words),
    })
}

/// Distinct withdrawal addresses of a plan, each with its number of validators, in the order of the
/// plan.
pub fn withdrawals(plan: &Definition) -> Vec<(&str, usize)> {
    distinct(plan, |addresses| &addresses.withdrawal)
}

/// Distinct fee recipients of a plan, each with its number of validators.
pub fn fee_recipients(plan: &Definition) -> Vec<(&str, usize)> {
    distinct(plan, |addresses| &addresses.fee_recipient)
}

/// Counts the validators for each address that `of` selects, ignoring letter case.
fn distinct(plan: &Definition, of: impl Fn(&Addresses) -> &String) -> Vec<(&str, usize)> {
    let mut places = BTreeMap::new();
    let mut found: Vec<(&str, usize)> = Vec::new();
    // The earliest file versions don't limit the number of validators, so cap it here.
    for addresses in (0..MAX_VALIDATORS).map_while(|validator| plan.addresses_of(validator)) {
        let place = *places.entry(of(addresses).to_ascii_lowercase()).or_insert(found.len());
        match found.get_mut(place) {
            Some((_, validators)) => *validators += 1,
            None => found.push((of(addresses), 1)),
        }
    }
    found
}

fn operator((entry, number): (&OperatorEntry, usize)) -> OperatorFacts {
    OperatorFacts {
        number,
        name: None,
        address: entry.address.clone(),
        enr: entry.enr.clone(),
        signed: !entry.config_signature.is_empty() && !entry.enr_signature.is_empty(),
    }
}

fn validators(plan: &Definition, lock: Option<&Lock>) -> Vec<ValidatorFacts> {
    let made = lock.map_or(&[][..], |lock| &lock.validators);
    // The earliest file versions don't limit the number of validators, so cap it here.
    let planned = usize::try_from(plan.num_validators).unwrap_or(usize::MAX);
    let most = if made.is_empty() { planned.min(MAX_VALIDATORS) } else { made.len() };

    (0..most)
        .map(|position| {
            let addresses = plan.addresses_of(position).cloned().unwrap_or_default();
            let made = made.get(position);
            ValidatorFacts {
                number: position + 1,
                public_key: made.map(|validator| hex(&validator.public_key)),
                withdrawal_address: checksummed(&addresses.withdrawal),
                fee_recipient_address: checksummed(&addresses.fee_recipient),
                deposits_gwei: made.map_or_else(Vec::new, amounts),
            }
        })
        .collect()
}

fn amounts(validator: &DistributedValidator) -> Vec<String> {
    let signed = validator.deposits.iter().filter(|deposit| !deposit.signature.is_empty());
    signed.map(|deposit| deposit.amount.to_string()).collect()
}

/// Formats an address with its checksum. Other text stays unchanged.
fn checksummed(text: &str) -> String {
    text.parse::<ExecutionAddress>()
        .map_or_else(|_| text.to_owned(), |address| checksum_address(&address))
}

fn hex(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

#[cfg(test)]
mod tests {
    use hearth_obol::cluster::Version;
    use hearth_settings::Settings;
    use hearth_types::{ForkVersion, Root};

    use super::*;
    use crate::{Creation, Keys, create_cluster};

    #[test]
    fn withdrawal_addresses_are_listed_with_validator_counts() {
        let creation = Creation::for_tests(Path::new(""), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let crate::Blueprint::Options { options, .. } = creation.blueprint else {
            panic!("options")
        };
        let entries = vec![OperatorEntry::default(); 4];
        let mut plan = options.plan(None).definition(entries, 10).unwrap();
        // Nine addresses for ten validators: the eighth is not among the first.
        for (number, addresses) in plan.validators.iter_mut().enumerate() {
            addresses.withdrawal = format!("0x{:040x}", number.min(8));
        }
        let found = withdrawals(&plan);
        assert_eq!(found.len(), 9);
        assert_eq!(found[8], ("0x0000000000000000000000000000000000000008", 2));
        assert_eq!(found.iter().map(|(_, validators)| validators).sum::<usize>(), 10);
        // Before v1.5 all validators share one.
        plan.version = Version::V1_4;
        plan.shared_addresses.withdrawal = "0xab".into();
        assert_eq!(withdrawals(&plan), [("0xab", 10)]);
    }

    #[test]
    fn lock_and_its_definition_show_the_same_content_and_words() {
        let home = tempfile::tempdir().unwrap();
        let creation = Creation::for_tests(home.path(), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let created = create_cluster(&creation, Keys::Fresh(2), &mut |_, _| true).unwrap();
        let path = created.folders[1].join("cluster-lock.json");
        let testnet = Settings::load(&created.folders[1]).unwrap().testnet;
        let facts = show(&path, &VerifyOptions { testnet, ..VerifyOptions::default() }).unwrap();
        assert_eq!(facts.kind, "lock");
        assert_eq!(facts.network.as_deref(), Some("hearth-test"));
        assert_eq!(facts.lock_hash, Some(created.lock_hash.to_string()));
        assert_eq!((facts.threshold, facts.may_be_offline, facts.operators.len()), (3, 1, 4));
        assert_eq!([needed_of(7, 3), needed_of(7, 6)], [5, 6], "consensus also needs a quorum");
        assert_eq!(facts.cluster_words, Some(cluster_words(&created.lock_hash)));
        assert_eq!(facts.validators[1].deposits_gwei, ["1000000000", "32000000000"]);
        assert!(facts.threshold_warning.is_none() && !facts.operators[0].signed);

        let Ok(ClusterFile::Lock(lock)) = ClusterFile::read(&path) else { panic!("a lock") };
        let hash: [u8; 32] = lock.definition.definition_hash.clone().try_into().unwrap();
        assert_eq!(facts.matching_words, Some(matching_words(&Root::new(hash))));
        let plan = home.path().join("cluster-definition.json");
        std::fs::write(&plan, lock.definition.to_json().unwrap()).unwrap();
        let plan = show(&plan, &VerifyOptions::default()).unwrap();
        assert_eq!((plan.kind, plan.matching_words), ("definition", facts.matching_words));
        assert_eq!((plan.lock_hash, plan.network), (None, None), "the testnet was not described");
        assert_eq!(plan.validators[0].public_key, None);
        assert_eq!(plan.validators[0].withdrawal_address, facts.validators[0].withdrawal_address);
    }
}
