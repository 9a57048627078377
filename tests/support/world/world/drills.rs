//! Live drills: an operator is silent until the rules of the drill end it.

use std::collections::BTreeMap;

use hearth_duties::DutyEvent;
use hearth_obol_duties::{Drill, DrillEnd, Input, Output};
use hearth_types::{ChainSpec, UnixMillis};

use super::member::Member;
use super::{ProgramEvent, ProgramIndex, SLOT_MS, World, program_index};

/// Drills of all programs.
#[derive(Debug, Default)]
pub(super) struct Drills {
    /// With the instance of the program that began it. Later ones do not remember it.
    current: BTreeMap<ProgramIndex, (u32, Drill)>,
    ended: Vec<(ProgramIndex, DrillEnd)>,
}

impl Drills {
    /// Begins a drill with the next slot.
    pub(super) fn begin(
        &mut self,
        program: ProgramIndex,
        member: &mut Member,
        now: UnixMillis,
    ) -> Vec<Output> {
        let drill = Drill::new(member.me(), now.saturating_add(SLOT_MS));
        self.current.insert(program, (member.instance(), drill));
        member.step(now, member.instance(), Input::SetSilent(true))
    }

    /// Counts the result of a duty.
    pub(super) fn record(&mut self, program: ProgramIndex, event: &DutyEvent, spec: &ChainSpec) {
        if let (Some((_, drill)), DutyEvent::Finished { duty, .. }) =
            (self.current.get_mut(&program), event)
        {
            drill.record(event, spec.due(*duty));
        }
    }
}

impl World {
    /// Ends the drill of a program if one of its rules applies.
    pub(super) fn watch_drill(&mut self, program: ProgramIndex) {
        let Some((instance, drill)) = self.drills.current.get(&program) else { return };
        let Some(member) = self.members.get(program) else { return };
        let instance = *instance;
        if member.instance() != instance {
            self.drills.current.remove(&program);
            return;
        }
        let offline = self.members.iter().find(|member| !member.is_running()).map(Member::me);
        if let Some(end) = drill.reason_to_end(self.now, member.has_block_ahead(self.now), offline)
        {
            self.drills.current.remove(&program);
            self.drills.ended.push((program, end));
            self.schedule(
                self.now,
                program,
                ProgramEvent::Input { instance, input: Input::SetSilent(false) },
            );
        }
    }

    /// Reasons for the end of an operator's drills (from 1), in their order.
    pub fn drill_ends(&self, number: u8) -> Vec<DrillEnd> {
        let of_program =
            self.drills.ended.iter().filter(|(program, _)| Some(*program) == program_index(number));
        of_program.map(|(_, end)| *end).collect()
    }
}
