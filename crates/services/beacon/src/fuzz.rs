//! Entry points of `hearth-fuzz` to the parsers of data from beacon nodes and execution clients.
//! Not used in releases.

use std::fmt::Display;
use std::sync::LazyLock;

use hearth_duties::ValidatorRecord;
use hearth_types::{
    AggregatedAttestation, AttestationData, AttesterDuty, ChainSpec, CommitteeIndex, Epoch,
    ForkName, PayloadStatus, ProposerDuty, PtcDuty, Root, Slot, SyncContribution, SyncDuty,
    ValidatorIndex,
};
use serde::de::DeserializeOwned;

use crate::block_id::BlockId;
use crate::error::{EntryFailure, Problem};
use crate::heads::HeadEvent;
use crate::inclusion::CommitteePositions;
use crate::nodes::BeaconNodes;
use crate::validator_entry::RawEntry;
use crate::wire::{
    self, Block, BlockData, Clients, Committee, Config, Genesis, HeaderData, Refusal, RefusedEntry,
    RootData, ScheduleEntry, Syncing, ValidatorEntry, Version, data, verified_data,
};
use crate::{balances, batch, check, execution, network, published_payload, rewards, ssz, stake};

/// Chain as a node describes it.
struct Chain {
    genesis: Genesis,
    config: Config,
    spec: ChainSpec,
    committees: Vec<Committee>,
    block: Block,
}

static CHAIN: LazyLock<Option<Chain>> = LazyLock::new(|| {
    let genesis: Genesis = data(include_bytes!("../tests/vectors/genesis.json")).ok()?;
    let config: Config = data(include_bytes!("../tests/vectors/spec.json")).ok()?;
    let spec = network::chain_spec(&genesis, &config, None).ok()?;
    let committees = data(include_bytes!("../tests/vectors/committees.json")).ok()?;
    let block = data::<BlockData>(include_bytes!("../tests/vectors/block.json")).ok()?.into();
    Some(Chain { genesis, config, spec, committees, block })
});

/// Creates a client without nodes.
pub fn no_nodes(spec: ChainSpec) -> BeaconNodes {
    BeaconNodes::new(Vec::new(), spec)
}

/// Parses a body as the response of every route, with all later checks. Returns the errors that
/// would be logged.
///
/// Panics if data passes that does not match the request.
pub fn read_as_every_answer(body: &[u8]) -> Vec<String> {
    let Some(chain) = CHAIN.as_ref() else { return Vec::new() };
    let mut errors = ReadErrors(Vec::new());
    about_the_chain(body, chain, &mut errors);
    about_duties(body, &chain.spec, &mut errors);
    about_blocks(body, chain, &mut errors);
    if let Some(Refusal { message, failures }) = wire::refusal(body) {
        let failure = |RefusedEntry { index, message }| EntryFailure { index, message };
        let failures = failures.into_iter().map(failure).collect();
        errors.note(batch::parse_rejections(Problem::Status { status: 400, message, failures }, 2));
    }
    crate::registrations::read_any(body);
    errors.0.extend(execution::read_any(body).map(|refusal| refusal.to_string()));
    for line in String::from_utf8_lossy(body).lines() {
        let _told = HeadEvent::parse_line(line).map(|news| news.changes_proposers(&chain.spec));
    }
    errors.0
}

/// Errors found in the responses.
struct ReadErrors(Vec<String>);

impl ReadErrors {
    fn note<T, E: Display>(&mut self, read: Result<T, E>) -> Option<T> {
        read.map_err(|error| self.0.push(error.to_string())).ok()
    }

    fn data<T: DeserializeOwned>(&mut self, body: &[u8]) -> Option<T> {
        self.note(verified_data(body))
    }
}

fn about_the_chain(body: &[u8], chain: &Chain, errors: &mut ReadErrors) {
    let Chain { genesis, config, spec, .. } = chain;
    let chains = [
        data::<Genesis>(body).ok().map(|genesis| network::chain_spec(&genesis, config, None)),
        data::<Config>(body).ok().map(|config| network::chain_spec(genesis, &config, None)),
        data::<Vec<ScheduleEntry>>(body)
            .ok()
            .map(|s| network::chain_spec(genesis, config, Some(&s))),
    ];
    for told in chains.into_iter().flatten() {
        let Some(told) = errors.note(told) else { continue };
        errors.note(network::merge(spec, &told, Epoch::new(4)));
        errors.note(network::agree_until(&told, spec, Epoch::new(4)));
    }
    errors.data::<Version>(body);
    errors.data::<Clients>(body);
    errors.data::<Syncing>(body);
    for entry in errors.data::<Vec<RawEntry>>(body).unwrap_or_default() {
        errors.note(entry.decode::<stake::StakeEntry>());
    }
    if let Some(entries) = errors.data::<Vec<ValidatorEntry>>(body) {
        errors
            .note(check::validators(&[], entries.into_iter().map(ValidatorRecord::from).collect()));
    }
    if let Some(entries) = errors.data::<Vec<stake::StakeEntry>>(body) {
        errors.note(stake::check_requested(
            &[],
            entries.into_iter().map(stake::ValidatorStake::from).collect(),
        ));
    }
    errors.data::<Vec<crate::queue_reads::PendingDeposit>>(body);
    if let Some(entries) = errors.data::<Vec<balances::BalanceEntry>>(body) {
        let _balances: Vec<_> = entries.into_iter().map(balances::ValidatorBalance::from).collect();
    }
    errors.data::<rewards::Rewards>(body);
}

fn about_duties(body: &[u8], spec: &ChainSpec, errors: &mut ReadErrors) {
    let epoch = Epoch::new(4);
    let asked = [7, 12].map(ValidatorIndex::new);
    if let Some(duties) = errors.note(wire::duties::<AttesterDuty>(body)) {
        errors.note(check::attester_duties(spec, epoch, &asked, duties));
    }
    if let Some(duties) = errors.data::<Vec<SyncDuty>>(body) {
        errors.note(check::sync_duties(&asked, duties));
    }
    if let Some(duties) = errors.data::<Vec<ProposerDuty>>(body) {
        errors.note(check::proposer_duties(spec, epoch, duties));
    }
    if let Some(duties) = errors.data::<Vec<PtcDuty>>(body) {
        errors.note(check::payload_duties(spec, epoch, &asked, duties));
    }
    errors.note(wire::dependent_root(body));
    errors.data::<PayloadStatus>(body);
    if let Some(vote) = errors.data::<AttestationData>(body)
        && let Some(vote) = errors.note(check::attestation_data(spec, Slot::new(34), vote))
    {
        assert_eq!((vote.slot, vote.target.epoch), (Slot::new(34), epoch));
        assert!(vote.source.epoch <= vote.target.epoch);
    }
    if let Some(aggregate) = errors.data::<AggregatedAttestation>(body) {
        let of = aggregate.data;
        if let Some(aggregate) =
            errors.note(check::aggregate(&of, CommitteeIndex::new(0), aggregate))
        {
            assert_eq!(aggregate.committee(), Some(CommitteeIndex::new(0)));
        }
    }
    if let Some(contribution) = errors.data::<SyncContribution>(body) {
        let asked = (Slot::new(34), 0, Root::new([0; 32]));
        errors.note(check::contribution(asked, contribution));
    }
}

fn about_blocks(
    body: &[u8],
    Chain { committees, block, spec, .. }: &Chain,
    errors: &mut ReadErrors,
) {
    for fork in [ForkName::Fulu, ForkName::Gloas, ForkName::Izar] {
        errors.note(ssz::block(&spec.preset, fork, body));
    }
    errors.note(ssz::envelope(&spec.preset, ForkName::Gloas, body));
    errors.data::<RootData>(body);
    errors.data::<published_payload::EnvelopeData>(body);
    if let Some(header) = errors.data::<HeaderData>(body) {
        errors.note(check::header(BlockId::Head, header.into()));
    }
    if let Some(block) = errors.data::<BlockData>(body).map(Block::from) {
        let places = CommitteePositions::find_in_committees(committees, |_| true);
        for attestation in &block.attestations {
            errors.note(attestation.leaves_by_attester(&places));
        }
    }
    if let Some(committees) = errors.data::<Vec<Committee>>(body) {
        for attestation in &block.attestations {
            errors.note(
                attestation
                    .attesters(&CommitteePositions::find_in_committees(&committees, |_| true)),
            );
        }
        errors.note(check::committees(Slot::new(34), committees));
    }
}
