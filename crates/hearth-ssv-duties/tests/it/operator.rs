//! Operator with the real gate, workflow and signer. The test has its clock, its peers and its beacon node.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;

use hearth_duties::{BeaconRequest, BeaconResponse, DutyEvent, Signable};
use hearth_home::Installation;
use hearth_signer_process::{
    DutyMessages, HeldShare, HexBytes, Hold, Message, OpenHistory, Perform, Registrations, Sign,
    SignAsOperator, SignerState,
};
use hearth_slashing::RollbackMarker;
use hearth_ssv::OperatorPrivateKey;
use hearth_ssv_duties::wire::Envelope;
use hearth_ssv_duties::{Gate, Input, Output, Terms, Workflow};
use hearth_types::{ChainSpec, Epoch, UnixMillis, ValidatorPubkey};

pub(crate) const TERMS: Terms =
    Terms { domain: [0, 0, 0, 0x77], gas_limit: Terms::USUAL_GAS_LIMIT, builders: false };

pub(crate) struct Operator {
    pub(crate) gate: Gate,
    pub(crate) workflow: Workflow,
    pub(crate) marker: RollbackMarker,
    signer: SignerState,
}

/// All that follows from an input.
#[derive(Default)]
pub(crate) struct Effects {
    pub(crate) sent: Vec<Envelope>,
    pub(crate) signed: Vec<(ValidatorPubkey, Signable)>,
    pub(crate) reports: Vec<DutyEvent>,
    pub(crate) has_seen_copy: bool,
}

/// Copy of a key, as its file gives one.
pub(crate) fn copy(key: &OperatorPrivateKey) -> OperatorPrivateKey {
    OperatorPrivateKey::parse(key.as_pem()).unwrap()
}

impl Operator {
    /// Starts with the signing history in `folder`. Only the signer keeps it from signing after a gap.
    pub(crate) fn start(
        spec: &Arc<ChainSpec>,
        key: &OperatorPrivateKey,
        (folder, marker): (&Path, Option<RollbackMarker>),
        now: UnixMillis,
    ) -> Self {
        let mut signer = SignerState::new(folder.to_owned(), Installation::at(folder.to_owned()));
        signer.keep_operator_key(copy(key));
        let slot = spec.slot_at(now).unwrap();
        let (chain, epoch, registered) = ((&**spec).into(), spec.epoch_of(slot), Registrations::Unwatched);
        let open = OpenHistory { chain, marker, epoch, now, registered, knows_previous: false };
        let marker = open.perform(&mut signer).unwrap().unwrap().history.mark;
        let mut workflow = Workflow::new(Arc::clone(spec), TERMS, now);
        workflow.step(now, Input::SendsFrom(slot));
        Self { gate: Gate::new(Arc::clone(spec), TERMS.domain), workflow, marker, signer }
    }

    /// Gives key shares to the signer.
    pub(crate) fn hold(&mut self, shares: BTreeMap<ValidatorPubkey, HeldShare>, now: Epoch) {
        assert_eq!(Hold { shares, now }.perform(&mut self.signer).unwrap().unwrap().unusable, [].into());
    }

    /// Applies an input. `beacon` answers at once.
    pub(crate) fn step(
        &mut self,
        now: UnixMillis,
        input: Input,
        mut beacon: impl FnMut(BeaconRequest) -> BeaconResponse,
    ) -> Effects {
        let (mut inputs, mut effects) = (VecDeque::from([input]), Effects::default());
        while let Some(input) = inputs.pop_front() {
            for (committee, output) in self.workflow.step(now, input) {
                match output {
                    Output::Sign(job) => {
                        let messages = job.messages().map(|(of, signable)| (of, message(signable))).collect();
                        let signed =
                            Sign(DutyMessages { messages, decision: None }).perform(&mut self.signer).unwrap();
                        effects.signed.extend(
                            job.messages().zip(&signed).filter(|(_, one)| one.is_ok()).map(|(one, _)| one),
                        );
                        let signed = signed.into_iter().map(|one| one.map_err(|refusal| refusal.to_string()));
                        inputs.push_back(Input::Signed(committee, job, signed.collect()));
                    }
                    Output::Send(draft) => {
                        let signature = SignAsOperator(HexBytes(draft.to_sign())).perform(&mut self.signer);
                        let message = draft.signed(signature.unwrap().unwrap().0);
                        effects.sent.push(message.envelope().clone());
                        inputs.push_back(Input::Sent(message));
                    }
                    Output::Publish(decision) => effects.sent.push(decision),
                    Output::Ask(run, request) => {
                        inputs.push_back(Input::Answer(committee, run, beacon(request.query)))
                    }
                    Output::Report(report) => effects.reports.push(report),
                    Output::Copy => effects.has_seen_copy = true,
                    Output::Validators(_)
                    | Output::Next(_)
                    | Output::Absent(_)
                    | Output::OtherRecipient(..) => {}
                }
            }
        }
        effects
    }
}

const fn message(signable: Signable) -> Message {
    match signable {
        Signable::Vote(_, data) => Message::Vote(data),
        Signable::Block(header) => Message::Block(header),
        Signable::Free(message) => Message::Free(message),
    }
}
