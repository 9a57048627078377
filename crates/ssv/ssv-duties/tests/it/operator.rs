//! Operator with the real message validation, workflow, standing and signer. The test has its
//! clock, its peers and its beacon node.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use hearth_beacon::{BlockReadRequest, BlockReadResponse};
use hearth_duties::{BeaconResponse, DutyEvent, ProposalTerms, RequestWithDeadline, Signable};
use hearth_home::Installation;
use hearth_signer_process::{OpenHistory, Registrations, SignerHandle, SignerState};
use hearth_slashing::RollbackMarker;
use hearth_ssv::OperatorPrivateKey;
use hearth_ssv_duties::wire::{Decode, PARTIALS, PartialSignatureMessages, SignedSsvMessage};
use hearth_ssv_duties::{
    Committee, CommitteeId, Input, MessageValidator, OperatorConfig, Output, RunId,
};
use hearth_ssv_node::operator::{self, Environment, RegistryStatus, Roster};
use hearth_types::{
    ChainSpec, Epoch, Gwei, OperatorIndex, SignatureBytes, SigningRoot, Slot, UnixMillis,
    ValidatorIndex, ValidatorPubkey,
};
use hearth_world::signed_once::SignedOnce;

pub(crate) const CONFIG: OperatorConfig = OperatorConfig {
    domain: [0, 0, 0, 0x77],
    terms: ProposalTerms {
        gas_limit: None,
        builders: Vec::new(),
        max_execution_payment: Gwei::new(0),
    },
    registration_gas_limit: None,
    builders: false,
};

pub(crate) struct Operator {
    pub(crate) message_validator: MessageValidator,
    pub(crate) marker: RollbackMarker,
    /// Validators that another runner of its node has.
    pub(crate) contested: BTreeSet<ValidatorPubkey>,
    /// Whether it finds no peers.
    pub(crate) is_alone: bool,
    /// Slot in which its beacon node has stopped.
    pub(crate) frozen_head: Option<Slot>,
    /// Number of the committees whose topics it has.
    committees: usize,
    /// Messages that the signer has been asked for.
    asked: BTreeMap<SigningRoot, Signable>,
    signed: SignedOnce<ValidatorIndex>,
    spec: Arc<ChainSpec>,
    pub(crate) real: operator::Operator,
}

/// Event for an operator.
pub(crate) enum News {
    Input(Input),
    Roster(Roster),
    Reading(RegistryStatus),
    Blocks(BlockReadResponse),
}

/// All that follows from an event.
#[derive(Default)]
pub(crate) struct Effects {
    pub(crate) sent: Vec<(CommitteeId, SignedSsvMessage)>,
    pub(crate) signed: Vec<(ValidatorIndex, Signable, SignatureBytes)>,
    pub(crate) reports: Vec<DutyEvent>,
    pub(crate) absent: Option<BTreeSet<OperatorIndex>>,
    pub(crate) has_seen_copy: bool,
    pub(crate) wanted_blocks: Option<BlockReadRequest>,
}

/// The committee and the run that have made a request to the beacon nodes.
pub(crate) type Requester = (CommitteeId, Option<RunId>);

/// Copy of a key, as its file gives one.
pub(crate) fn copy(key: &OperatorPrivateKey) -> OperatorPrivateKey {
    OperatorPrivateKey::parse(key.as_pem()).unwrap()
}

impl Operator {
    /// Starts with the signing history in `folder`.
    pub(crate) fn start(
        spec: &Arc<ChainSpec>,
        config: OperatorConfig,
        key: &OperatorPrivateKey,
        (folder, marker): (&Path, Option<RollbackMarker>),
        now: UnixMillis,
    ) -> Self {
        let mut signer = SignerState::new(folder.to_owned(), Installation::at(folder.to_owned()));
        signer.use_key_for_duties(copy(key));
        let mut signer = SignerHandle::InProcess(Box::new(signer));
        let chain = (&**spec).into();
        let epoch = spec.epoch_of(spec.slot_at(now).unwrap());
        let open = OpenHistory {
            chain,
            marker: marker.clone(),
            epoch,
            now,
            registered: Registrations::Unwatched,
            knows_previous: false,
        };
        let opened = signer.call(open).unwrap().unwrap();
        let marker = opened.history.mark.clone().until_last_use(marker.as_ref());
        let in_use = marker.signed;
        Self {
            message_validator: MessageValidator::new(Arc::clone(spec), CONFIG.domain, None),
            marker,
            contested: BTreeSet::new(),
            is_alone: false,
            frozen_head: None,
            committees: 0,
            asked: BTreeMap::new(),
            signed: SignedOnce::default(),
            spec: Arc::clone(spec),
            real: operator::Operator::new(Arc::clone(spec), config, signer, opened, in_use, now)
                .unwrap(),
        }
    }

    pub(crate) fn next_tick(&self) -> UnixMillis {
        self.real.next_tick()
    }

    /// Applies an event. `beacon` takes a request, and returns the response if it has one at once.
    pub(crate) fn step(
        &mut self,
        now: UnixMillis,
        news: News,
        beacon: impl FnMut(Requester, RequestWithDeadline) -> Option<BeaconResponse>,
    ) -> Effects {
        let Self {
            spec,
            marker,
            contested,
            is_alone,
            frozen_head,
            committees,
            asked,
            signed,
            real,
            ..
        } = self;
        let mut env = TestEnvironment {
            spec,
            now,
            beacon,
            marker,
            contested,
            is_alone: *is_alone,
            frozen_head: *frozen_head,
            committees,
            asked,
            signed,
            is_signed_already: false,
            effects: Default::default(),
        };
        match news {
            News::Input(input) => real.step(input, &mut env),
            News::Roster(roster) => real.set_roster(roster, &mut env),
            News::Blocks(response) => real.on_blocks_response(response, &mut env),
            News::Reading(reading) => real.set_registry_status(reading, &mut env),
        }
        .unwrap();
        env.effects
    }
}

struct TestEnvironment<'a, B> {
    spec: &'a ChainSpec,
    now: UnixMillis,
    beacon: B,
    marker: &'a mut RollbackMarker,
    contested: &'a BTreeSet<ValidatorPubkey>,
    is_alone: bool,
    frozen_head: Option<Slot>,
    committees: &'a mut usize,
    asked: &'a mut BTreeMap<SigningRoot, Signable>,
    signed: &'a mut SignedOnce<ValidatorIndex>,
    /// Whether the current output publishes a message without signing it.
    is_signed_already: bool,
    effects: Effects,
}

impl<B: FnMut(Requester, RequestWithDeadline) -> Option<BeaconResponse>> Environment
    for TestEnvironment<'_, B>
{
    fn now(&self) -> UnixMillis {
        self.now
    }

    fn head(&self) -> Slot {
        self.frozen_head.or(self.spec.slot_at(self.now)).unwrap()
    }

    fn claim(&mut self, validators: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey> {
        &validators & self.contested
    }

    fn hears(&self) -> bool {
        *self.committees > 0 && !self.is_alone
    }

    fn set_committees(&mut self, committees: &[Committee]) {
        *self.committees = committees.len();
        if committees.is_empty() {
            self.signed.forget_preferences();
        }
    }

    fn has_signed(&mut self, target: Epoch) {
        self.marker.signed = self.marker.signed.max(target);
    }

    fn read_blocks(&mut self, request: BlockReadRequest) {
        self.effects.wanted_blocks = Some(request);
    }

    fn publish(&mut self, committee: CommitteeId, message: &SignedSsvMessage) {
        if message.content.kind == PARTIALS && !self.is_signed_already {
            let PartialSignatureMessages { slot, items, .. } =
                PartialSignatureMessages::from_ssz_bytes(&message.content.data).unwrap();
            for item in &items {
                let signable = self.asked[&item.root];
                self.signed.record(slot, item.validator, signable);
                self.effects.signed.push((item.validator, signable, item.signature));
            }
        }
        self.effects.sent.push((committee, message.clone()));
    }

    fn perform(&mut self, committee: CommitteeId, output: &Output) -> Option<Input> {
        self.is_signed_already = matches!(output, Output::Publish(_));
        match output {
            Output::BeaconRequest(run, request) => {
                let response = (self.beacon)((committee, *run), request.clone())?;
                return Some(Input::BeaconResponse(committee, *run, response));
            }
            Output::Sign(job) => self
                .asked
                .extend(job.messages().map(|(_, one)| (one.root(self.spec).unwrap(), one))),
            Output::Report(report) => self.effects.reports.push(report.clone()),
            Output::Absent(operators) => self.effects.absent = Some(operators.clone()),
            Output::DuplicateNode => self.effects.has_seen_copy = true,
            _ => {}
        }
        None
    }
}
