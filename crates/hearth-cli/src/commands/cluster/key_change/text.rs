//! Terminal text for following a lobby (`Forming`), from the invitations to the end of the key
//! ceremony (DKG).
//!
//! [`describe`] turns the lobby's state into blocks of text, and [`Screen`] picks out the blocks
//! that are new since the last poll.
//!
//! Two fields mark the special cases. `Forming::record` is set if the cluster definition comes from
//! elsewhere, so that there's no organizer. A seat is `named` if it was assigned to a node record
//! (ENR) instead of being taken by invitation, as for an operator who runs Charon.

use hearth_api::forming::{Forming, FormingSeat, FormingStage};
use hearth_cluster::disclosure::announcement;

use crate::commands::cluster::setup::is_organizer;
use crate::commands::cluster::{charon_seat, old_client};
use crate::commands::doctor::reach;
use crate::output::{self, plain};
use crate::plan_text::{LINK_REVEALS_IP, PlanText, SEAT_REVEALS_IP, lido_of, plan_text};

/// Shown to a new operator after [`announcement`], which says what their node will share.
const TURN_OFF: &str = "To turn this off later, run `hearth config set explain-duties never` and `hearth config privacy --stop all`.";

/// Instructions for the organizer to pass on.
const HOW_TO_JOIN: &str = "They open it in the app, or run: hearth cluster join 'LINK'";
const HOW_TO_STAY: &str = "Existing operators don't need a link. They accept on the Home page, or run the command without 'LINK'.";

/// A piece of text that's printed as a whole, and only printed again if it changes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Block {
    /// Text for this operator. The commands in it are adapted to address this node.
    Own(String),
    /// Links, and commands for another operator's computer. They're printed unchanged.
    Verbatim(String),
}

impl Block {
    pub(crate) fn print(&self) {
        match self {
            Self::Own(text) => output::line(text),
            Self::Verbatim(text) => output::verbatim(text),
        }
    }

    pub(crate) fn text(&self) -> &str {
        match self {
            Self::Own(text) | Self::Verbatim(text) => text,
        }
    }
}

/// Remembers what the terminal showed last.
#[derive(Default)]
pub(super) struct Screen {
    blocks: Vec<Block>,
    seats: Vec<FormingSeat>,
}

impl Screen {
    /// Returns the blocks to print for this state, or `None` if it looks like the last one.
    pub(super) fn update(&mut self, forming: &Forming, now_ms: u64) -> Option<Vec<Block>> {
        let blocks = describe(forming, now_ms);
        let mut news =
            Vec::from_iter(seat_changes(&self.seats, forming).into_iter().map(Block::Own));
        let has_changed = blocks != self.blocks || !news.is_empty();
        news.extend(blocks.iter().filter(|block| !self.blocks.contains(block)).cloned());

        self.blocks = blocks;
        self.seats.clone_from(&forming.seats);
        has_changed.then_some(news)
    }
}

/// Says who has taken or left a seat.
fn seat_changes(earlier: &[FormingSeat], forming: &Forming) -> Vec<String> {
    let has_invitations = forming.record.is_none();
    if !has_invitations || !matches!(forming.stage, FormingStage::Inviting | FormingStage::Agreeing)
    {
        return Vec::new();
    }

    let mut lines = Vec::new();
    // The first seat is the organizer's from the start.
    for seat in forming.seats.iter().skip(1) {
        let number = seat.number;
        let holder = earlier.iter().find(|before| before.number == number && before.taken);
        let has_same_holder =
            seat.taken && holder.is_some_and(|holder| holder.nickname == seat.nickname);
        if has_same_holder {
            continue;
        }

        if let Some(holder) = holder {
            lines.push(format!("{} no longer has seat {number}.", name(holder)));
        }
        if seat.taken {
            let who = if number == forming.me { "You".to_owned() } else { name(seat) };
            lines.push(format!("{who} took seat {number}."));
        }
    }
    lines
}

/// Describes the lobby's whole state, including what has already been printed.
pub(super) fn describe(forming: &Forming, now_ms: u64) -> Vec<Block> {
    let mut blocks = match forming.stage {
        FormingStage::Defining => own_blocks([awaited_definition(forming)]),
        FormingStage::Inviting if is_organizer(forming) => invitations(forming, now_ms),
        FormingStage::Inviting if forming.connected => {
            own_blocks([name_pending_operators(forming, |seat| seat.taken)])
        }
        FormingStage::Inviting => own_blocks(["Connecting to the organizer"]),
        FormingStage::Agreeing => {
            let mut blocks = charon_seat::messages(forming);
            blocks.extend(own_blocks([
                plan_and_words(forming),
                name_pending_operators(forming, |seat| seat.agreed),
            ]));
            blocks
        }
        FormingStage::Lobby if forming.record.is_some() => Vec::new(),
        FormingStage::Lobby => {
            let problems = forming.seats.iter().flat_map(failed_checks);
            own_blocks(problems.chain([name_pending_operators(forming, |seat| seat.ready)]))
        }
        FormingStage::Ceremony if forming.change.is_some() => {
            own_blocks(["Creating the new key shares. The cluster keeps signing."])
        }
        FormingStage::Ceremony => own_blocks(["Creating the keys. Keep your node running."]),
        FormingStage::Formed => next_steps(forming),
        FormingStage::Refused => Vec::new(),
    };

    if is_newcomer(forming) && forming.formed.as_ref().is_some_and(|formed| formed.restart_needed) {
        blocks.extend(own_blocks([
            "Warning: your node needs a restart to start this cluster: hearth restart",
        ]));
    }
    blocks.extend(problem(forming).map(Block::Own));
    blocks.retain(|block| !block.text().is_empty());
    blocks
}

fn own_blocks(texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<Block> {
    texts.into_iter().map(|text| Block::Own(text.into())).collect()
}

/// Whether this operator is new to the cluster. In a new cluster, everyone is.
fn is_newcomer(forming: &Forming) -> bool {
    forming.change.as_ref().is_none_or(|change| change.is_newcomer)
}

pub(in crate::commands::cluster) fn name(seat: &FormingSeat) -> String {
    if !seat.nickname.is_empty() {
        return plain(&seat.nickname);
    }
    match seat.operator {
        Some(number) => format!("operator {number}"),
        None => format!("seat {}", seat.number),
    }
}

/// Names the operators who aren't done yet. Empty if there are none.
fn name_pending_operators(forming: &Forming, is_done: fn(&FormingSeat) -> bool) -> String {
    let missing: Vec<String> =
        forming.seats.iter().filter(|seat| !seat.named && !is_done(seat)).map(name).collect();
    if missing.is_empty() { String::new() } else { format!("Waiting for {}", missing.join(", ")) }
}

fn failed_checks(seat: &FormingSeat) -> Vec<String> {
    let failed = seat.checks.iter().filter(|check| !check.good);
    failed.map(|check| format!("Problem with {}: {}", name(seat), plain(&check.detail))).collect()
}

fn problem(forming: &Forming) -> Option<String> {
    let problem = format!("Problem: {}", plain(forming.trouble.as_ref()?));

    // A node whose invitation was canceled while it was offline gets no response at all.
    let is_invited = !is_organizer(forming) && forming.record.is_none();
    let needs_organizer = matches!(
        forming.stage,
        FormingStage::Inviting | FormingStage::Agreeing | FormingStage::Lobby
    );
    if is_invited && needs_organizer && !forming.connected {
        return Some(format!(
            "{problem}\n\
             If the organizer has canceled or sent you a new link, press Ctrl-C and run: hearth cluster cancel"
        ));
    }
    Some(problem)
}

fn awaited_definition(forming: &Forming) -> String {
    format!(
        "{SEAT_REVEALS_IP}\n\n\
         Your node is waiting for a cluster definition that includes this node record (ENR):\n\
         {}\n\nOnce you have it, press Ctrl-C and run: hearth cluster join --definition FILE",
        plain(forming.record.as_deref().unwrap_or_default())
    )
}

/// The invitations of the open seats, for the organizer.
fn invitations(forming: &Forming, now_ms: u64) -> Vec<Block> {
    // The node only creates invitations once the others have a way to reach it.
    if !forming.reach.way.works() {
        return own_blocks([unreachable_organizer(forming)]);
    }

    let PlanText { facts, warnings } = plan_text(&forming.plan, &[]);
    let mut blocks = Vec::new();
    if forming.plan.shared.is_some() && forming.change.is_none() {
        blocks.push(Block::Own(format!("{facts}\n")));
    }
    blocks.extend(own_blocks(warnings.iter().map(|warning| format!("Warning: {warning}\n"))));

    let open = Vec::from_iter(forming.seats.iter().filter(|seat| !seat.taken));
    if open.is_empty() {
        return blocks;
    }

    blocks.push(Block::Own(format!("{LINK_REVEALS_IP}\n")));
    blocks
        .push(Block::Verbatim(format!("Send each operator their own invitation.\n{HOW_TO_JOIN}")));
    if forming.change.is_some() {
        blocks.push(Block::Verbatim(HOW_TO_STAY.to_owned()));
    }
    for seat in open {
        let number = seat.number;
        blocks.push(if seat.expires_ms.is_some_and(|expires_ms| expires_ms <= now_ms) {
            Block::Own(format!(
                "\nThe invitation for seat {number} has expired. For a new one: hearth cluster reopen {number}"
            ))
        } else {
            Block::Verbatim(invitation(seat))
        });
    }
    blocks.extend(own_blocks([
        "\nWaiting for the others to join. Your node keeps going if you press Ctrl-C.\n  \
        To come back here: hearth cluster continue\n  \
        If the wrong person takes a seat: hearth cluster reopen SEAT\n  \
        To call it off: hearth cluster cancel\n",
    ]));
    blocks
}

/// The link of an open seat, below its heading.
pub(in crate::commands::cluster) fn invitation(seat: &FormingSeat) -> String {
    let is_reserved = !seat.nickname.is_empty() || seat.operator.is_some();
    let invitee = if is_reserved { format!(" ({})", name(seat)) } else { String::new() };
    let link = seat.link.as_deref().unwrap_or("The invitation isn't ready yet.");
    format!("\nSeat {}{invitee}:\n{link}", seat.number)
}

fn unreachable_organizer(forming: &Forming) -> String {
    let mut lines = vec![reach::text(Some(&forming.reach))];
    if forming.reach.remedy.is_some() {
        lines.push(
            "The invitations will appear here once that's fixed. Use another terminal for any commands."
                .to_owned(),
        );
    }
    if let Some(port) = reach::port_to_forward(forming) {
        lines.push(port);
        lines.push(
            "  If you know an address where the other operators can reach your node, you can start over with \
             --address HOST:PORT. Cancel first: hearth cluster cancel"
                .to_owned(),
        );
    }
    lines.join("\n")
}

/// Everything that the operator has to confirm. It's a single block, so new words never appear
/// without their plan.
fn plan_and_words(forming: &Forming) -> String {
    let mut parts = Vec::new();
    if is_newcomer(forming) {
        parts.push(format!("{}\n{TURN_OFF}", announcement()));
    }

    let (title, effect, shares_to_destroy) = match &forming.change {
        Some(change) => ("Cluster change", change.effect.as_slice(), change.shares_to_destroy),
        None => ("New cluster", &[][..], 0),
    };
    parts.push(format!("\n{title}\n\n{}", plan_text(&forming.plan, effect)));
    if shares_to_destroy > 0 {
        parts.push(format!(
            "Afterward, at least {shares_to_destroy} of the operators must destroy their old key shares."
        ));
    }

    let words: Vec<&str> = forming.words.iter().map(String::as_str).collect();
    parts.push(format!("\n{}\n\n{}", output::words(&words), comparison(forming)));
    parts.join("\n")
}

/// Says what to compare. An operator whose seat was assigned by its record may run Charon.
fn comparison(forming: &Forming) -> String {
    let has_named = forming.seats.iter().any(|seat| seat.named && seat.number != forming.me);
    match &forming.definition_hash {
        Some(hash) if has_named => format!(
            "Compare these words with everyone who runs Hearth. Charon doesn't show words, so ask Charon \
             operators to compare the definition_hash in their cluster-definition.json instead: {hash}"
        ),
        _ => "Compare these words with all operators.".to_owned(),
    }
}

fn next_steps(forming: &Forming) -> Vec<Block> {
    if !forming.plan.split.is_empty() {
        return old_client::next_steps(forming.old_history.as_ref());
    }
    if forming.change.is_some() {
        return own_blocks([
            "\nAll operators have their new key shares. Keep your node running.",
            "The cluster will switch to them within 15 minutes, and will miss two or three attestations.",
            "After that, create a new backup, because your old backups don't contain the new key shares.",
            "To see the progress: hearth keys",
        ]);
    }

    let funding = if lido_of(&forming.plan.withdrawal_address).is_some() {
        "Don't make a deposit. Instead, one of you submits the deposit data to Lido. To get the file and a \
         link to Lido's page: hearth validator deposit"
    } else if forming.plan.shared.is_some() {
        "Then follow these steps, and don't send any ETH until they ask for your payment: hearth safe"
    } else {
        "Then one of you makes the deposit: hearth validator deposit"
    };
    own_blocks([
        "\nThe cluster has its keys. Keep your node running.",
        "Next, back up your key shares: hearth backup create FILE",
        funding,
    ])
}

/// The ways forward for an operator who hasn't confirmed the words.
pub(super) fn unconfirmed_words(forming: &Forming) -> String {
    let remedy = if is_organizer(forming) {
        "If someone sees different words, a stranger may have taken their seat. Send them a new link: hearth cluster reopen SEAT"
    } else {
        "If the words differ, don't continue. Tell the other operators, and ask the organizer for a new \
         invitation."
    };
    format!(
        "You haven't confirmed the words, so the key ceremony won't start.\n{remedy}\n\
         To compare them again: hearth cluster continue\n\
         To back out: hearth cluster cancel"
    )
}

/// The effect of a failed key ceremony, and the ways forward.
pub(super) fn failed_ceremony(forming: &Forming) -> String {
    let effect = if forming.change.is_some() {
        "The cluster will keep using the old key shares."
    } else if forming.old_history.is_some() {
        old_client::NEVER_AGAIN
    } else {
        "No keys were created."
    };
    format!(
        "The key ceremony didn't finish. {effect}\n\
         To try again: hearth cluster continue\n\
         To back out: hearth cluster cancel"
    )
}
