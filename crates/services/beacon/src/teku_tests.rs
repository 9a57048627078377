//! Decodes the response bodies from Teku's own tests. Their values are arbitrary, so they don't
//! form one chain.

use hearth_duties::ValidatorRecord;
use hearth_types::{
    AttestationData, AttesterDuty, Epoch, ForkName, Gwei, ProposerDuty, SyncContribution, SyncDuty,
    ValidatorIndex,
};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::balances::{BalanceEntry, ValidatorBalance};
use crate::rewards::Rewards;
use crate::stake::StakeEntry;
use crate::wire::{
    self, BlockHeader, Clients, Committee, Config, Genesis, HeaderData, RootData, ValidatorEntry,
};
use crate::{network, published_payload};

#[test]
fn versions_and_mainnet_config_are_decoded() {
    let Some(teku) = Fixtures::find() else { return };
    let execution_client =
        |name| teku.decode::<Clients>(name).execution_client.map(|client| client.name);
    assert_eq!(execution_client("GetVersionV2Response").as_deref(), Some("Geth"));
    assert_eq!(execution_client("GetVersionV2ResponseNoExecutionClient"), None);

    let genesis = json!({
        "genesis_time": "1606824023",
        "genesis_validators_root": "0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95",
        "genesis_fork_version": "0x00000000",
    });
    let genesis: Genesis = serde_json::from_str(&genesis.to_string()).unwrap();
    let config: Config = serde_json::from_slice(&teku.body("mainnetConfig")).unwrap();
    let spec = network::chain_spec(&genesis, &config, None).unwrap();
    assert_eq!((spec.slot_ms(), spec.slots_per_epoch()), (12_000, 32));
    assert_eq!(spec.forks.at(Epoch::new(364_032)).unwrap().name, ForkName::Electra);
}

#[test]
fn duties_and_their_data_are_decoded() {
    let Some(teku) = Fixtures::find() else { return };
    let [attester]: [AttesterDuty; 1] = teku.decode("postAttesterDuties");
    assert_eq!(
        (attester.validator_index.get(), attester.slot.get(), attester.committees_at_slot),
        (1, 1, 2)
    );
    let [proposer]: [ProposerDuty; 1] = teku.decode("getProposerDutiesV2");
    assert_eq!((proposer.validator_index.get(), proposer.slot.get()), (2, 800));
    let [member]: [SyncDuty; 1] = teku.decode("postSyncDuties");
    assert_eq!((member.validator_index.get(), member.places.len()), (1, 2));

    let data: AttestationData = teku.decode("getAttestationData");
    assert_eq!((data.source.epoch.get(), data.target.epoch.get()), (543_464_712, 542_310_465));
    assert_eq!(teku.decode::<SyncContribution>("getSyncCommitteeContribution").slot.get(), 1);

    let refusal = wire::refusal(&teku.body("errorListBadRequest")).unwrap();
    let failures =
        Vec::from_iter(refusal.failures.iter().map(|entry| (entry.index, entry.message.as_str())));
    assert_eq!(failures, [(0, "Darn"), (1, "Incorrect")]);
}

#[test]
fn blocks_and_committees_are_decoded() {
    let Some(teku) = Fixtures::find() else { return };
    let header = BlockHeader::from(teku.decode::<HeaderData>("getBlockHeader"));
    assert_eq!((header.slot.get(), header.canonical), (1, true));
    assert!(teku.decode::<RootData>("getBlockRoot").root.to_string().starts_with("0x235bc3"));
    let [committee]: [Committee; 1] = teku.decode("getStateCommittees");
    assert_eq!(committee.validators, [1, 2].map(ValidatorIndex::new));

    let payload = published_payload::from_json(&teku.body("getExecutionPayload")).unwrap();
    assert!(payload.block_hash.to_string().starts_with("0x6b0ac1"));
    assert!(!payload.withdrawals.is_empty());
}

#[test]
fn validators_and_rewards_are_decoded() {
    let Some(teku) = Fixtures::find() else { return };
    let [first, _]: [ValidatorEntry; 2] = teku.decode("getStateValidatorsTest");
    assert!(ValidatorRecord::from(first).active);
    let [first, _]: [BalanceEntry; 2] = teku.decode("getStateValidatorsTest");
    assert_eq!(ValidatorBalance::from(first).effective_balance, Gwei::new(32_000_000_000));
    assert_eq!(teku.decode::<Vec<StakeEntry>>("getStateValidatorsTest").len(), 2);

    let validator = ValidatorIndex::new(0);
    let rewards = teku.decode::<Rewards>("getAttestationRewards").for_validators(&[validator]);
    assert_eq!(rewards.attested(), [(validator, true)].into());
    assert_eq!(rewards.ideal[&Gwei::new(1_000_000_000)].head, 2_500);
}

struct Fixtures(std::path::PathBuf);

impl Fixtures {
    fn find() -> Option<Self> {
        hearth_testkit::vectors("client-answers/teku").map(Self)
    }

    fn body(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.0.join(name).with_extension("json")).unwrap()
    }

    fn decode<T: DeserializeOwned>(&self, name: &str) -> T {
        wire::verified_data(&self.body(name)).expect(name)
    }
}
