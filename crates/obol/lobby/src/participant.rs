//! An invited operator's side of the lobby, where operators agree on a cluster before its key
//! ceremony. It builds the reports for the organizer, and checks the cluster definition in the
//! replies against the invitation.
//!
//! The definition first arrives as a *draft*, and is completed with random bytes from every node
//! (see [`crate::contribution`]). The operators then confirm it by comparing six words derived from
//! its hash.

use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_obol::cluster::Definition;
use hearth_text::text;
use hearth_types::{ClockAccuracy, Root, UnixMillis};
use minicbor::{Decode, Encode};
use rand::CryptoRng;
use thiserror::Error;

use crate::change::ClusterChange;
use crate::contribution::{Bytes32, Contribution, Contributions, hash_of};
use crate::invite::Invite;
use crate::message::{
    Check, CheckKind, MESSAGE_VERSION, OrganizerReply, ParticipantStatus, Refusal, Report,
    Revealed, SeatState, prove,
};
use crate::organizer::CannotStart;
use crate::terms::{Difference, Field, has_seat};
use crate::version::{announced_version, is_compatible};

/// The lobby as a participant knows it. Encoded fields must survive a restart.
#[derive(Clone, Debug, Encode, Decode)]
#[cbor(map)]
pub struct Participant {
    #[n(0)]
    invite: Invite,
    /// Record of this node (ENR).
    #[n(1)]
    record: String,
    #[n(2)]
    status: ParticipantStatus,
    #[cbor(n(3), with = "crate::kept")]
    definition: Option<Definition>,
    /// State of all seats in the last reply, with the addresses of the others.
    #[n(4)]
    seats: Vec<SeatState>,
    /// Smallest difference to the organizer's clock that explains the last reply, in milliseconds.
    #[cbor(skip)]
    clock_offset_ms: Option<u64>,
    /// Contributions to the definition. `None` if an older version of Hearth created it, where the
    /// organizer alone chose the identifier.
    #[n(5)]
    contributions: Option<Contributions>,
    /// Random bytes of this node for the next definition. Never stored: after a restart there are
    /// new bytes, so that none are revealed for two drafts.
    #[cbor(skip)]
    own: Option<Contribution>,
    /// The draft for which this node has revealed its random bytes.
    #[cbor(skip)]
    draft: Option<Draft>,
    /// The organizer's change of a cluster.
    #[cbor(skip)]
    change: Option<ClusterChange>,
    /// Hash of the plan that this node has computed from `change`.
    #[cbor(skip)]
    planned: Option<Root>,
    /// Signing history in the last reply.
    #[cbor(skip)]
    history: Option<String>,
}

/// Everything that was fixed before any bytes were revealed.
#[derive(Clone, Debug)]
struct Draft {
    definition: Definition,
    basis: Bytes32,
}

/// Effect of a reply.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReplyEffect {
    /// Only the state of the seats was updated.
    State,
    /// The definition changed or was removed. All confirmations are void.
    Changed,
    /// The ceremony with this number starts.
    StartCeremony(u32),
}

/// Reason why a participant does not continue.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum JoinError {
    /// The organizer refused.
    #[error("{}", .0.words())]
    Refused(Refusal),
    /// The reply cannot be read.
    #[error("{}", text!("lobby.unreadable"))]
    Unreadable,
    /// The organizer's version of Hearth is too old.
    #[error("{}", text!("lobby.organizerOutdated"))]
    Outdated,
    /// A seat of a shared stake belongs to a node that takes no part in the lobby, and so never
    /// sees the plan.
    #[error("{}", text!("shared.forming.absentMember"))]
    AbsentMember,
    /// The definition differs from the invitation.
    #[error(transparent)]
    Differs(#[from] Difference),
}

impl Participant {
    /// Accepts an invitation with the record of this node.
    pub fn new(invite: Invite, record: String, nickname: String) -> Self {
        let status = ParticipantStatus { nickname, ..ParticipantStatus::default() };
        Self {
            invite,
            record,
            status,
            definition: None,
            seats: Vec::new(),
            clock_offset_ms: None,
            contributions: None,
            own: None,
            draft: None,
            change: None,
            planned: None,
            history: None,
        }
    }

    /// The accepted invitation.
    pub const fn invite(&self) -> &Invite {
        &self.invite
    }

    /// All seats as of the last reply.
    pub fn seats(&self) -> &[SeatState] {
        &self.seats
    }

    /// Status of this participant.
    pub const fn status(&self) -> &ParticipantStatus {
        &self.status
    }

    /// The definition, once it exists.
    pub const fn definition(&self) -> Option<&Definition> {
        self.definition.as_ref()
    }

    /// Change of a cluster that the organizer sent.
    pub const fn change(&self) -> Option<&ClusterChange> {
        self.change.as_ref()
    }

    /// The signing history that the organizer sent, if this cluster splits the keys of existing
    /// validators. It hasn't been validated.
    pub fn history(&self) -> Option<&str> {
        if self.invite.terms.split.is_some() { self.history.as_deref() } else { None }
    }

    /// Sets the hash of this node's own plan of the change.
    pub const fn plan_change(&mut self, hash: Root) {
        self.planned = Some(hash);
    }

    /// Hash of the definition, or of the planned change.
    pub fn hash(&self) -> Option<Root> {
        self.planned.or_else(|| hash_of(self.definition.as_ref()?))
    }

    /// Whether the nodes of all operators contributed to the definition.
    pub fn has_all_contributions(&self) -> bool {
        self.contributions.as_ref().is_some_and(Contributions::are_from_all)
    }

    /// Migrates a stored lobby, as [`Organizer::migrate`](crate::Organizer::migrate) does.
    pub fn migrate(&mut self) {
        if self.definition.is_some() && self.contributions.is_none() {
            self.reset_agreement();
        }
    }

    /// Comparison of this computer's clock with the organizer's. `None` before the first reply.
    pub fn clock_check(&self) -> Option<Check> {
        let offset_ms = self.clock_offset_ms?;
        let good = ClockAccuracy::from_offset_ms(offset_ms) != ClockAccuracy::Wrong;
        let detail = text!("ownCheck.clock", offset_ms);
        Some(Check { kind: CheckKind::Clock, good, detail })
    }

    /// Creates the next report. `key` is the key of this node, which belongs to its record.
    pub fn report(&self, key: &NodeKey, leaving: bool, now: UnixMillis) -> Option<Report> {
        let organizer = self.invite.organizer()?;
        let seat_key = self.invite.seat_key()?;
        Some(Report {
            record: self.record.clone(),
            proof: prove(key, &organizer, &seat_key.public()),
            status: ParticipantStatus { version: announced_version(), ..self.status.clone() },
            has: self.hash().map(|hash| *hash.as_bytes()),
            sent_ms: now.get(),
            leaving,
            version: Some(MESSAGE_VERSION),
            commitment: self.own.as_ref().map(|own| own.commitment(&key.public())),
            revealed: self
                .own
                .as_ref()
                .zip(self.draft.as_ref())
                .map(|(own, draft)| Revealed { basis: draft.basis, bytes: own.reveal() }),
        })
    }

    /// Handles a reply of the organizer. `asked` and `now` are the times of request and reply.
    pub fn receive(
        &mut self,
        reply: OrganizerReply,
        key: &NodePublicKey,
        (asked, now): (UnixMillis, UnixMillis),
        rng: &mut impl CryptoRng,
    ) -> Result<ReplyEffect, JoinError> {
        match reply {
            OrganizerReply::Refused(refusal) => Err(JoinError::Refused(refusal)),
            OrganizerReply::Seated {
                seats,
                hash,
                definition: draft,
                ceremony,
                now_ms,
                version: _,
                contributions,
                change,
                history,
            } => {
                self.seats = seats;
                self.history = history;

                // The reply was written at some time between `asked` and `now`. Only a time outside
                // that range counts as an offset, so that a slow connection isn't a wrong clock.
                let behind_ms = asked.get().saturating_sub(now_ms);
                let ahead_ms = now_ms.saturating_sub(now.get());
                self.clock_offset_ms = Some(behind_ms.max(ahead_ms));

                if let Some(organizer) = self.seats.first()
                    && !is_compatible(&organizer.status.version)
                {
                    self.reset_agreement();
                    return Err(JoinError::Outdated);
                }

                let hash = hash.map(Root::new);
                let has_same_plan = hash.is_some() && hash == self.hash();
                if has_same_plan {
                    return Ok(self.join_if_started(hash, ceremony));
                }

                // The organizer has no plan yet, or a different one, so ours is void.
                let had_plan = self.definition.is_some() || self.change.is_some();
                self.reset_agreement();

                let has_plan = if self.invite.change().is_some() {
                    self.change = change.map(|change| *change);
                    self.change.is_some()
                } else {
                    let contributions = contributions.unwrap_or_default();
                    self.contribute(draft, &contributions, key, rng)?;
                    if hash.is_some() {
                        self.complete(contributions, hash)?;
                    }
                    self.definition.is_some()
                };
                Ok(if had_plan || has_plan { ReplyEffect::Changed } else { ReplyEffect::State })
            }
        }
    }

    /// Joins the organizer's ceremony if it's a new one, and this operator has confirmed the plan
    /// with this hash and is ready.
    fn join_if_started(&mut self, hash: Option<Root>, ceremony: u32) -> ReplyEffect {
        let starts =
            self.status.agrees(hash) && self.status.ready && ceremony > self.status.last_ceremony;
        if !starts {
            return ReplyEffect::State;
        }

        self.status.last_ceremony = ceremony;
        self.status.outcome = None;
        ReplyEffect::StartCeremony(ceremony)
    }

    /// Removes the definition and its confirmation, after a change.
    fn reset_agreement(&mut self) {
        self.change = None;
        self.planned = None;
        self.definition = None;
        self.contributions = None;
        self.status.agreed = None;
        self.status.ready = false;
    }

    /// Commits to random bytes, and accepts the draft once it includes that commitment. From then
    /// on, reports reveal the bytes. The same bytes are never revealed for two drafts, because an
    /// operator that knew them could search for the words of the second.
    fn contribute(
        &mut self,
        draft: Option<String>,
        contributions: &Contributions,
        key: &NodePublicKey,
        rng: &mut impl CryptoRng,
    ) -> Result<(), JoinError> {
        let is_current =
            |draft: &Draft| contributions.basis(&draft.definition) == Some(draft.basis);
        if self.draft.as_ref().is_some_and(|draft| !is_current(draft)) {
            self.draft = None;
            self.own = None;
        }

        let commitment =
            self.own.get_or_insert_with(|| Contribution::generate(rng)).commitment(key);
        // The organizer may not have received this commitment yet.
        if self.draft.is_some() || contributions.commitment_at(self.invite.seat) != Some(commitment)
        {
            return Ok(());
        }

        let Some(json) = draft else { return Ok(()) };
        let mut definition =
            Definition::from_json(json.as_bytes()).map_err(|_| JoinError::Unreadable)?;
        definition.rehash().map_err(|_| JoinError::Unreadable)?;
        self.check(&definition, key)?;
        if self.invite.terms.shared.is_some() && !contributions.are_from_all() {
            return Err(JoinError::AbsentMember);
        }
        // A draft must not have an identifier yet.
        if !definition.uuid.is_empty() {
            return Err(JoinError::Unreadable);
        }

        let basis = contributions.basis(&definition).ok_or(JoinError::Unreadable)?;
        self.draft = Some(Draft { basis, definition });
        Ok(())
    }

    /// Creates the definition from the draft and all revealed bytes. It must be equal to the
    /// organizer's.
    fn complete(
        &mut self,
        contributions: Contributions,
        hash: Option<Root>,
    ) -> Result<(), JoinError> {
        let Some(Draft { definition, .. }) = &self.draft else { return Ok(()) };
        let completed =
            contributions.complete(definition).filter(|completed| hash_of(completed) == hash);
        self.definition = Some(completed.ok_or(JoinError::Unreadable)?);
        self.contributions = Some(contributions);
        self.draft = None;
        self.own = None;
        Ok(())
    }

    /// Confirms the words of the definition with this hash.
    pub fn agree(&mut self, hash: Root) -> Result<(), CannotStart> {
        if self.hash() != Some(hash) {
            return Err(CannotStart::Changed);
        }
        self.status.agreed = Some(*hash.as_bytes());
        Ok(())
    }

    /// Sets whether this participant is ready to start.
    pub fn set_ready(&mut self, ready: bool) {
        self.status.ready = ready && self.status.agrees(self.hash());
    }

    /// Updates the status of this participant, except for its confirmation.
    pub fn set_own_status(&mut self, status: ParticipantStatus) {
        let ParticipantStatus { agreed, ready, last_ceremony, .. } = self.status;
        self.status = ParticipantStatus { agreed, ready, last_ceremony, ..status };
        self.status.trim();
    }

    /// Checks that the definition matches the invitation, with this node and the organizer's at
    /// their seats.
    fn check(&self, definition: &Definition, key: &NodePublicKey) -> Result<(), Difference> {
        self.invite.terms.check(definition)?;
        let organizer = self.invite.organizer();
        let seated = has_seat(definition, self.invite.seat, key)
            && organizer.is_some_and(|organizer| has_seat(definition, 1, &organizer));
        if seated {
            return Ok(());
        }
        let invited = text!("difference.ownSeat", seat = self.invite.seat);
        let found = text!("difference.otherNode");
        Err(Difference { field: Field::Seats, invited, found })
    }
}
