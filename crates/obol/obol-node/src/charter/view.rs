//! Prepares a cluster's charters for display. A *charter* is a set of service targets that the
//! operators sign, and it's identified by its hash. It applies for whole months.

use std::cmp::Reverse;

use hearth_api::charter::{CharterForm, CharterReply, CharterSigner, CharterState, CharterView};
use hearth_api::text::plain;
use hearth_obol::charter::{Charters, ClusterSize, SignedCharter};
use hearth_obol::cluster::matching_words;
use hearth_obol::month::{DAY_HOURS, Month};
use hearth_obol::wire::charter_note::{Charter, CharterSignature, MAX_CHARTER_LINE_BYTES};
use hearth_types::{Approvable, HOUR_MS, LockHash, OperatorIndex, Root, UnixMillis};

/// Maximum number of charters in a reply.
const MAX_CHARTERS: usize = 24;
/// How long after its latest signature a charter without enough signatures is still shown as a
/// proposal.
const PROPOSAL_LIFETIME_MS: u64 = 62 * DAY_HOURS * HOUR_MS;

/// Lists the charters from the point of view of operator `me`, with a draft for the next proposal.
/// The caller adds the sentences that describe them.
pub(super) fn charter_reply(
    cluster: &ClusterSize,
    me: OperatorIndex,
    charters: &Charters,
    now: UnixMillis,
) -> CharterReply {
    let month = Month::containing(now);
    let own_current = charters.for_operator(me, month);
    let own_next = charters.for_operator(me, month.next());
    let cluster_next = charters.for_cluster(cluster, month.next());

    let state = |hash: &Root, signed: &SignedCharter| {
        let latest =
            signed.signatures.values().map(|signature| signature.signed).max().unwrap_or_default();
        let is_recent = now.millis_since(latest) < PROPOSAL_LIFETIME_MS;
        if own_current == Some(hash) {
            CharterState::Applies
        } else if own_next == Some(hash) {
            CharterState::Starts
        } else if cluster_next == Some(hash) || (signed.applies_from.is_none() && is_recent) {
            CharterState::Proposed
        } else {
            CharterState::Past
        }
    };

    let mut views: Vec<(CharterState, Reverse<u64>, CharterView)> = charters
        .iter()
        .map(|(hash, signed)| {
            let view = charter_view(cluster.id, signed, state(hash, signed));
            let latest = view.signatures.iter().map(|signer| signer.signed_ms).max();
            (view.state, Reverse(latest.unwrap_or_default()), view)
        })
        .collect();
    // Group by state, with the most recently signed charter first in each group.
    views.sort_by_key(|(state, latest, _)| (*state, *latest));

    // A new proposal starts from our latest charter.
    let draft = own_next.or(own_current).and_then(|hash| charters.get(hash));
    CharterReply {
        charters: views.into_iter().take(MAX_CHARTERS).map(|(_, _, view)| view).collect(),
        draft: draft.map_or_else(|| form(&Charter::default()), |signed| form(&signed.charter)),
        needed: cluster.needed,
        me: me.share().get(),
        ..CharterReply::default()
    }
}

/// A charter together with its cluster, which is what the node's owner approves before signing.
pub(super) struct ClusterCharter {
    pub(super) charter: Charter,
    pub(super) cluster: LockHash,
}

impl Approvable for ClusterCharter {
    type View = CharterForm;

    fn view(&self) -> CharterForm {
        form(&self.charter)
    }

    fn digest(&self) -> Root {
        self.charter.hash(&self.cluster)
    }
}

fn charter_view(cluster: LockHash, signed: &SignedCharter, state: CharterState) -> CharterView {
    let signer = |(operator, signature): (&OperatorIndex, &CharterSignature)| {
        let left_ms = signature.left.map(UnixMillis::get);
        CharterSigner {
            operator: operator.share().get(),
            signed_ms: signature.signed.get(),
            left_ms,
        }
    };
    let charter = ClusterCharter { charter: signed.charter.clone(), cluster };
    CharterView {
        hash: charter.digest(),
        words: matching_words(&charter.digest()).map(str::to_owned).to_vec(),
        state,
        form: charter.view(),
        lines: Vec::new(),
        signatures: signed.signatures.iter().map(signer).collect(),
    }
}

/// Converts a charter to the form that the UI shows. Its text is cleaned, because another operator
/// may have written it.
fn form(charter: &Charter) -> CharterForm {
    let line = |text: &String| plain(text, MAX_CHARTER_LINE_BYTES);
    CharterForm {
        late_votes: charter.late_votes,
        signed_duties: charter.signed_duties,
        answer_hours: charter.answer_hours,
        urgent_answer_hours: charter.urgent_answer_hours,
        absence_hours: charter.absence_hours,
        drills: charter.drills,
        notice_days: charter.notice_days,
        successor: line(&charter.successor),
        tasks: charter.tasks.iter().map(line).collect(),
        money: charter.money.iter().map(line).collect(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use hearth_obol::wire::charter_note::CharterNote;
    use hearth_testkit::operator;
    use hearth_types::Approved;

    use super::*;

    /// Another operator sends any charter under the name of any other, in any order.
    // Shows: dishonest-proposer
    #[test]
    fn hash_that_is_shown_with_a_charter_signs_that_charter_only() {
        let id = LockHash::new([7; 32]);
        let now = UnixMillis::new(1_800_000_000_000);
        let cluster = ClusterSize {
            id,
            operators: 4,
            needed: 3,
            genesis: UnixMillis::new(0),
            epoch_ms: 384_000,
        };
        let charters = [
            Charter::default(),
            Charter { notice_days: 1, ..Charter::default() },
            Charter { successor: "Sam".into(), ..Charter::default() },
            Charter { money: vec!["Sam gets all fees.".into()], ..Charter::default() },
            Charter {
                money: vec![format!("{}Sam gets all fees.", "a".repeat(200))],
                ..Charter::default()
            },
        ];
        let note = |charter: &Charter, named: &Charter| {
            let signatures =
                BTreeMap::from([(operator(1), CharterSignature { signed: now, left: None })]);
            let mut note =
                CharterNote { charter: charter.clone(), signatures, hearths: BTreeSet::new() }
                    .note(&id, now);
            note.subject = named.hash(&id).as_bytes().to_vec();
            note
        };
        let notes: Vec<_> =
            charters.iter().flat_map(|one| charters.iter().map(|named| note(one, named))).collect();
        let mut signed = 0;
        for (before, after) in
            notes.iter().flat_map(|before| notes.iter().map(move |after| (before, after)))
        {
            let shown = charter_reply(
                &cluster,
                operator(0),
                &Charters::read(&cluster, [(operator(1), before)]),
                now,
            );
            assert_eq!(
                shown.draft,
                form(&Charter::default()),
                "an own proposal begins without the text of others"
            );
            let known = Charters::read(&cluster, [(operator(1), after)]);
            for (shown, (_, known)) in
                shown.charters.iter().flat_map(|one| known.iter().map(move |known| (one, known)))
            {
                let charter = ClusterCharter { charter: known.charter.clone(), cluster: id };
                if let Some(approved) = Approved::seen(charter, shown.hash) {
                    assert_eq!(
                        super::super::charter_from_form(shown.form.clone(), None),
                        approved.charter
                    );
                    signed += 1;
                }
            }
        }
        assert!(signed >= 4, "{signed}");
    }
}
