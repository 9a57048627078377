//! The demo without the live view, which prints one line per slot.

use hearth_demo::{Change, Demo, DemoVerdict, SlotView, View};
use hearth_types::Slot;

use crate::output;

/// Runs the demo until its last slot, and returns the result. Prints a line for each slot unless
/// `quiet` is set.
pub(crate) async fn watch(mut demo: Demo, quiet: bool) -> anyhow::Result<DemoVerdict> {
    let print_izar = |view: &View| {
        if let Some(sentence) = view.izar_sentence()
            && !quiet
        {
            output::line(sentence);
        }
    };
    print_izar(demo.view());

    let mut printed = None;
    loop {
        match demo.next().await {
            Change::Operator => {}
            Change::Handover => print_izar(demo.view()),
            Change::Settled(slot) => {
                // A slot's attestations are included in the next block, so its line is printed one
                // slot later.
                let complete = slot.saturating_sub(1);
                if !quiet && slot > Slot::new(0) && printed != Some(complete) {
                    print_slot(demo.view(), complete);
                    printed = Some(complete);
                }
            }
            Change::Over => return Ok(demo.verdict()),
        }
    }
}

/// Prints a slot's line. From Izar on, another one follows with the duties other than attesting.
fn print_slot(view: &View, slot: Slot) {
    let Some(seen) = view.slots.get(&slot) else { return };
    let izar = view.izar.as_ref().map(|izar| izar.first_slot);
    if izar == Some(slot) {
        output::line("Izar has begun. The cluster now signs with leanXMSS.");
    }
    output::line(describe(slot, seen));

    let done = Vec::from_iter(
        seen.served.iter().filter(|(_, counts)| counts.done > 0).map(|(name, _)| *name),
    );
    if izar.is_some_and(|izar| izar <= slot) && !done.is_empty() {
        output::line(format!("           also: {}", done.join(", ")));
    }
}

/// Describes a slot in one line.
pub(crate) fn describe(slot: Slot, seen: &SlotView) -> String {
    let mut text = format!("slot {slot:>4}  ");
    if seen.duties == 0 {
        return text + "no duty";
    }

    match (seen.leader, seen.round, seen.decided_ms.values().min()) {
        (Some(leader), Some(round), Some(after)) => {
            text +=
                &format!("led by operator {leader}, round {round}, decided after {after:>4} ms, ");
        }
        _ => text += "not decided, ",
    }

    let signers: Vec<String> = seen.signers.iter().map(u8::to_string).collect();
    let signed = if signers.is_empty() { "no operator".to_owned() } else { signers.join(" ") };
    text += &format!("signed by {signed}, ");

    match (seen.included, seen.distance) {
        (included, Some(distance)) if included == seen.duties => {
            text + &format!("included {}", blocks(distance))
        }
        (0, _) => text + "NOT included",
        (included, _) => text + &format!("only {included} of {} included", seen.duties),
    }
}

/// Puts an attestation's inclusion distance into words.
pub(crate) fn blocks(distance: u64) -> String {
    match distance {
        1 => "in the next block".into(),
        more => format!("{more} blocks later"),
    }
}
