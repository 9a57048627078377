//! Signing after Izar: each operator's signer and combiner, and the parts that it sends.

use std::sync::Arc;

use hearth_duties::NoSignature;
use hearth_obol::wire::parts::{self, PARTS_PROTOCOL};
use hearth_obol_duties::{
    Input, SignatureParts, SigningRound, SplitOutcome, SplitReply, SplitRequest, SplitStep,
};
use hearth_testkit::LeafOracle;
use hearth_types::{Duty, IzarDuty, OperatorIndex};
use hearth_xmss::split::{Signable, SplitError};
use rand::RngExt as _;
use rand_chacha::ChaCha20Rng;

use super::splits::Split;
use super::tally::SentParts;
use super::timing::second_round_ms;
use super::{BadParts, Frame, ProgramEvent, ProgramIndex, World, number_of};
use crate::clients::Route;

impl World {
    /// Shows a running program's signer the time, and its beacon node's head.
    pub(super) fn tick(&mut self, program: ProgramIndex) {
        if self.splits.is_empty() || !self.is_running(program) {
            return;
        }

        let is_synced = !self.faults.beacon_node(self.now, number_of(program)).refuses
            && self.clients_of(program).delay_ms(Route::Duties).is_some();
        let head = if is_synced { Some(self.chain.head()) } else { None };
        if let Some((clock, member)) = self.clocks.get(program).zip(self.members.get_mut(program)) {
            member.tick(clock.shows(self.now), head);
        }
    }

    /// Does a step for a program, and schedules its reply. A signer does one step at a time.
    pub(super) fn request_split(
        &mut self,
        program: ProgramIndex,
        instance: u32,
        SplitRequest { duty, validator, step }: SplitRequest,
    ) {
        let split = self.splits.signing_in(validator, self.chain.spec().epoch_of(duty.slot));
        let split = split.expect("the workflow only asks for duties that a split covers");

        let needs_signer = !matches!(step, SplitStep::Combine(..));
        let (outcome, duration_ms) = self
            .step_split(program, duty, &split, step)
            .unwrap_or_else(|refusal| (SplitOutcome::Refused(refusal), 0));

        let mut done = self.now.saturating_add(duration_ms);
        if needs_signer {
            let busy_until = self.busy_signers.entry(program).or_default();
            done = done.max(busy_until.saturating_add(duration_ms));
            *busy_until = done;
        }
        let input = Input::Split(SplitReply { duty, validator, outcome });
        self.schedule(done, program, ProgramEvent::Input { instance, input });
    }

    /// Returns the result of a step, and the milliseconds that it takes.
    fn step_split(
        &mut self,
        program: ProgramIndex,
        duty: Duty,
        split: &Arc<Split>,
        step: SplitStep,
    ) -> Result<(SplitOutcome, u64), NoSignature> {
        let spec = self.chain.spec().clone();
        let izar = spec.izar().expect("only a chain with Izar has splits");
        let programs = self.clocks.get(program).zip(self.members.get_mut(program));
        let (clock, member) = programs.expect("this program has asked");
        let (by, now) = (member.me(), clock.shows(self.now));
        let signable = |object: &IzarDuty| Signable::of(object, izar, spec.genesis_validators_root);

        let (object, others) = match step {
            SplitStep::Reveal => {
                let tree = split.signer(by).vrf_tree(None).map_err(NoSignature::refused)?;
                let reveal = tree.prove(duty.slot).map_err(NoSignature::refused)?.into();
                member.note_reveal(duty.slot, &reveal);
                return Ok((SplitOutcome::Revealed(reveal), 1));
            }
            SplitStep::Combine(object, parts) => {
                let leaf = split.dealt.leaf(signable(&object));
                let combined =
                    leaf.and_then(|it| split.dealt.combiner.combine_messages(&it, &parts));
                let combined = combined.map(Into::into).map_err(|error| error.to_string());
                let duration_ms = self.rng.random_range(self.timing.combining.clone());
                return Ok((SplitOutcome::Combined(combined), duration_ms));
            }
            SplitStep::FirstRound(object, proof) => {
                member.permit(now, duty, split, &object, proof)?;
                (object, None)
            }
            SplitStep::SecondRound(object, others) => {
                member.permit(now, duty, split, &object, None)?;
                (object, Some(others))
            }
        };

        let (signer, signable) = (split.signer(by), signable(&object));
        let (round, bytes, randomizer) = match others {
            None => {
                (SigningRound::First, signer.round_1(signable).map_err(NoSignature::refused)?, None)
            }
            Some(others) => match signer.round_2(signable, &others) {
                Err(SplitError::NoQuorum) => return Ok((SplitOutcome::NoQuorum, 1)),
                Err(error) => return Err(NoSignature::refused(error)),
                Ok(second) => {
                    let randomizer = second.randomizer;
                    (SigningRound::Second, second.into_message(), Some(randomizer))
                }
            },
        };

        if member.is_honest() {
            let epoch = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
            LeafOracle::check_time(&spec, izar.epoch, &object, epoch);
        }
        let description = &split.description;
        let sent = SentParts { duty, object: *object, description, signable, randomizer };
        self.tally.count_parts(program, by, sent, &mut self.chain);

        let duration_ms = match randomizer {
            Some(randomizer) => second_round_ms(randomizer),
            None => self.rng.random_range(self.timing.signing.clone()),
        };
        Ok((SplitOutcome::Parts(round, bytes), duration_ms))
    }

    /// Sends a program's parts to one peer, or else to all of them.
    pub(super) fn send_parts(
        &mut self,
        program: ProgramIndex,
        only_to: Option<OperatorIndex>,
        honest: &SignatureParts,
    ) {
        let Some(member) = self.members.get(program) else { return };
        let peers = member.peers().filter(|peer| only_to.is_none_or(|to| to == *peer));
        for (to, fault) in Vec::from_iter(peers.map(|to| (to, member.bad_parts_for(to)))) {
            for (after_ms, sent) in falsify(fault, honest, &mut self.rng) {
                let frame =
                    Frame::Partials { protocol: PARTS_PROTOCOL, bytes: parts::encode(&sent) };
                self.send(program, to, &frame, after_ms);
            }
        }
    }
}

/// What one peer gets in place of the honest parts, with the delay of each in milliseconds.
fn falsify(
    fault: Option<BadParts>,
    honest: &SignatureParts,
    rng: &mut ChaCha20Rng,
) -> Vec<(u64, SignatureParts)> {
    let Some(fault) = fault else { return vec![(0, honest.clone())] };

    // Half of the time, the first bytes stay right. Those of round 2 are the randomizer.
    let mut wrong = honest.clone();
    let kept = if rng.random() { 0 } else { 20 };
    wrong.bytes.iter_mut().skip(kept).for_each(|byte| *byte = rng.random());

    match fault {
        BadParts::Wrong => vec![(0, wrong)],
        BadParts::Missing => Vec::new(),
        BadParts::Late => vec![(rng.random_range(100..20_000), honest.clone())],
        BadParts::TwoFaced => {
            [wrong, honest.clone()].map(|parts| (rng.random_range(0..20), parts)).into()
        }
    }
}
