//! A rate limiter for work that peers can trigger, such as writes to the disk.
//!
//! Such work is done in batches, called *rounds*. They're unrelated to consensus rounds.

use std::time::Duration;

use tokio::time::Instant;

/// Shortest time between two rounds.
const MIN_ROUND_INTERVAL: Duration = Duration::from_secs(1);

/// Allows one round per second. This limits the cost of a peer that always has something new.
#[derive(Default)]
pub(super) struct Rounds {
    /// When the last round began, or `None` if the next one may begin immediately.
    last: Option<Instant>,
}

impl Rounds {
    /// Whether the next round may begin.
    pub(super) fn is_due(&self) -> bool {
        self.last.is_none_or(|last| last.elapsed() >= MIN_ROUND_INTERVAL)
    }

    /// Records that a round begins now.
    pub(super) fn begin(&mut self) {
        self.last = Some(Instant::now());
    }

    /// Lets the next round begin immediately. This is for work that our own operator caused.
    pub(super) const fn reset(&mut self) {
        self.last = None;
    }
}

#[cfg(test)]
mod tests {
    use hearth_files::state::{AGREED_FEES, SWITCH_STEPS};
    use hearth_home::folder::CHANGES;
    use hearth_obol::change::SwitchStep;
    use hearth_obol::wire::fee_recipient::FEES_PROTOCOL;
    use hearth_obol::wire::notes::NOTES_PROTOCOL;
    use hearth_obol::wire::switch::SWITCH_PROTOCOL;
    use hearth_testkit::operator;
    use hearth_types::ExecutionAddress;

    use super::super::switch::tests::{Home, steps};
    use super::super::*;
    use super::MIN_ROUND_INTERVAL;
    use crate::signing_gate::epoch_at;

    // Shows: endless-votes
    #[tokio::test]
    async fn endless_news_of_a_peer_is_stored_in_rounds() {
        let home = Home::new().await;
        let change = home.changed(CHANGES, None);
        let node = home.node.context();
        let operators = home.node.operators.clone();
        let now = clock::now();
        let folder = home.cluster();
        let installation = home.installation();
        let mut protocols = PeerProtocols::open(
            &folder,
            &installation,
            Members { id: node.id, cluster: node.cluster, node_keys: &operators },
            &Settings::default(),
            node.spec,
            node.status,
        );

        let sam = operator(1);
        let key = NodeKey::from_bytes(&[2; 32]).unwrap();
        let mut votes = FeeRecipientVotes::new(node.id, operators.clone(), node.cluster.threshold);
        let mut notes = Notes::new(node.id, operators);
        let mut switch = home.previous(None).switch().unwrap();
        let mut news = |number: u8| {
            votes.vote(sam, &key, ExecutionAddress::new([number; 20]), now);
            let kind = "absence".to_owned();
            let until = now.saturating_add(3_600_000);
            let note = Note { kind, subject: Vec::new(), at: now, until, body: vec![number] };
            notes.add_own(sam, &key, note).unwrap();
            // An earlier epoch replaces a later one.
            let stopped = epoch_at(node.spec, now).saturating_add(7 - u64::from(number));
            let switch = steps(&mut switch, &[3], SwitchStep::Stopped(stopped));
            let notes = notes.drain_new_notes().unwrap();
            [(FEES_PROTOCOL, votes.write()), (NOTES_PROTOCOL, notes), (SWITCH_PROTOCOL, switch)]
        };
        let files =
            [folder.join(AGREED_FEES), folder.join("notes.signed"), change.join(SWITCH_STEPS)];
        let mut stored = async |number| {
            for (protocol, answer) in news(number) {
                let reply =
                    ProtocolEvent::Reply { from: sam, protocol, answer, rtt: Duration::ZERO };
                assert!(protocols.handle(reply, &node).is_none(), "{protocol}");
            }
            protocols.all().into_iter().for_each(|exchange| exchange.on_turn(&node));
            node.tasks.close();
            node.tasks.wait().await;
            files.each_ref().map(|file| std::fs::remove_file(file).is_ok())
        };
        tokio::time::pause();
        assert_eq!(stored(1).await, [true; 3], "the first round begins at once");
        assert_eq!(stored(2).await, [false; 3], "the next one waits");
        tokio::time::advance(MIN_ROUND_INTERVAL).await;
        assert_eq!(stored(3).await, [true; 3], "a second later");
    }
}
