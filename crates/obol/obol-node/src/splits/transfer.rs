//! Decides which piece of a split's files to get next, and from whom. It has no I/O and no clock.
//!
//! Only a whole file can be checked, so a wrong one doesn't show who sent the wrong piece. A
//! transfer first takes pieces from anyone. After a wrong file, it takes each copy from a single
//! source, and tries them in turn. One honest source is then enough.

use hearth_api::xmss_splits::{FilePosition, SplitFile};
use hearth_types::{MINUTE_MS, OperatorIndex, SECOND_MS, UnixMillis};
use hearth_xmss::MAX_CACHE_BYTES;

/// How long a source keeps its turn without sending anything.
const PATIENCE_MS: u64 = 5 * MINUTE_MS;
/// How much time each piece wins back, so that a trickle can't keep the turn.
const MS_PER_PIECE: u64 = 30 * SECOND_MS;
/// Unanswered requests in a row after which another peer continues the file.
const MAX_FAILURES: u8 = 3;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Source {
    /// The upload from the computer with the dealer.
    Owner,
    Peer(OperatorIndex),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Phase {
    /// Waits for a [`Survey`].
    Unknown,
    Fetching(FilePosition),
    /// The table has its full length, and waits to be checked.
    Checking,
    Checked,
}

/// What is on the disk.
#[derive(Clone, Copy, Debug)]
pub(super) struct Survey {
    /// Whether the VRF cache matches the description, or the split has none.
    pub(super) has_vrf_cache: bool,
    pub(super) table_bytes: u64,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Problem {
    NotStored(String),
    WrongCopy,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Piece {
    pub(super) at: FilePosition,
    pub(super) length: usize,
    pub(super) is_last: bool,
}

impl Piece {
    pub(super) const fn end(self) -> u64 {
        self.at.offset.saturating_add(self.length as u64)
    }
}

/// A source's time to send pieces.
#[derive(Clone, Copy, Debug)]
struct Turn {
    source: Source,
    until: UnixMillis,
    failures: u8,
    /// Whether it ended with a wrong file.
    was_wrong: bool,
}

#[derive(Debug)]
pub(super) struct Transfer {
    table_bytes: u64,
    phase: Phase,
    turn: Option<Turn>,
    /// Whether a new source has to start its file again.
    needs_single_source: bool,
    /// When the last piece arrived, or the wait for one began.
    pub(super) progress: UnixMillis,
    pub(super) problem: Option<Problem>,
}

impl Transfer {
    pub(super) const fn new(table_bytes: u64, now: UnixMillis) -> Self {
        Self {
            table_bytes,
            phase: Phase::Unknown,
            turn: None,
            needs_single_source: false,
            progress: now,
            problem: None,
        }
    }

    pub(super) const fn phase(&self) -> Phase {
        self.phase
    }

    /// How much more space the table will take.
    pub(super) const fn missing_bytes(&self) -> u64 {
        match self.phase {
            Phase::Fetching(FilePosition { file: SplitFile::Table, offset }) => {
                self.table_bytes.saturating_sub(offset)
            }
            Phase::Unknown | Phase::Fetching(_) => self.table_bytes,
            Phase::Checking | Phase::Checked => 0,
        }
    }

    pub(super) fn percent(&self) -> u8 {
        if self.phase == Phase::Checked {
            return 100;
        }
        let stored = self.table_bytes - self.missing_bytes();
        (stored * 99 / self.table_bytes.max(1)) as u8
    }

    pub(super) fn on_survey(&mut self, survey: Survey, now: UnixMillis) {
        self.progress = now;
        if survey.has_vrf_cache {
            self.phase = match survey.table_bytes {
                offset if offset < self.table_bytes => fetching(SplitFile::Table, offset),
                _ => Phase::Checking,
            };
        } else if self.turn.is_some() {
            self.discard(SplitFile::VrfCache, now);
        } else {
            self.phase = fetching(SplitFile::VrfCache, 0);
        }
    }

    pub(super) fn on_check(&mut self, is_intact: bool, now: UnixMillis) {
        if is_intact {
            *self = Self { phase: Phase::Checked, ..Self::new(self.table_bytes, now) };
        } else {
            self.discard(SplitFile::Table, now);
        }
    }

    /// Has checked files checked again.
    pub(super) fn doubt(&mut self) {
        if self.phase == Phase::Checked {
            self.phase = Phase::Unknown;
        }
    }

    fn discard(&mut self, file: SplitFile, now: UnixMillis) {
        self.phase = fetching(file, 0);
        self.problem = Some(Problem::WrongCopy);
        self.progress = now;

        // Without a turn, the file was already on the disk, and may have been damaged there.
        if let Some(turn) = &mut self.turn {
            turn.was_wrong = true;
            turn.until = now.saturating_add(PATIENCE_MS);
            self.needs_single_source = true;
        }
    }

    /// Returns whom to ask for which piece. `holders` say that they have the files.
    pub(super) fn next_request(
        &mut self,
        holders: &[OperatorIndex],
        now: UnixMillis,
    ) -> Option<(OperatorIndex, FilePosition)> {
        if !matches!(self.phase, Phase::Fetching(_)) {
            return None;
        }

        if !self.turn.is_some_and(|turn| self.continues(turn, now)) {
            let last = self.turn.map(|turn| turn.source);
            let position = holders.iter().position(|peer| Some(Source::Peer(*peer)) == last);
            let next = holders.iter().cycle().nth(position.map_or(0, |position| position + 1))?;
            let next = Source::Peer(*next);

            // Otherwise a lone liar could keep the connection busy.
            let is_resting = |turn: Turn| turn.source == next && turn.was_wrong && now < turn.until;
            if self.turn.is_some_and(is_resting) {
                return None;
            }
            self.begin_turn(next, self.needs_single_source, now);
        }

        match (self.turn?.source, self.phase) {
            (Source::Peer(peer), Phase::Fetching(at)) => Some((peer, at)),
            _ => None,
        }
    }

    fn continues(&self, turn: Turn, now: UnixMillis) -> bool {
        let is_replaceable = turn.failures >= MAX_FAILURES && !self.needs_single_source;
        !turn.was_wrong && now < turn.until && !is_replaceable
    }

    /// The owner goes before any peer, and doesn't build on what a peer has sent.
    pub(super) fn on_upload(&mut self, now: UnixMillis) {
        if matches!(self.phase, Phase::Fetching(_)) {
            self.begin_turn(Source::Owner, true, now);
        }
    }

    fn begin_turn(&mut self, source: Source, wants_own_copy: bool, now: UnixMillis) {
        let follows_another = self.turn.is_some_and(|turn| turn.source != source);
        if let Phase::Fetching(at) = &mut self.phase
            && follows_another
            && wants_own_copy
        {
            at.offset = 0;
        }

        let until = now.saturating_add(PATIENCE_MS);
        self.turn = Some(Turn { source, until, failures: 0, was_wrong: false });
    }

    /// The request got no piece that could be stored.
    pub(super) const fn on_failure(&mut self) {
        if let Some(turn) = &mut self.turn {
            turn.failures = turn.failures.saturating_add(1);
        }
    }

    /// Whether a piece may be written to the disk.
    pub(super) fn admits(&self, source: Source, piece: Piece) -> bool {
        let fits = match piece.at.file {
            SplitFile::VrfCache => piece.end() <= MAX_CACHE_BYTES as u64,
            SplitFile::Table if piece.is_last => piece.end() == self.table_bytes,
            SplitFile::Table => piece.end() <= self.table_bytes,
        };
        let has_turn = self.turn.is_some_and(|turn| turn.source == source && !turn.was_wrong);
        fits && has_turn && self.phase == Phase::Fetching(piece.at)
    }

    pub(super) fn on_stored(&mut self, piece: Piece, now: UnixMillis) {
        self.phase = match piece.at.file {
            SplitFile::VrfCache if piece.is_last => Phase::Unknown,
            SplitFile::Table if piece.end() == self.table_bytes => Phase::Checking,
            file => fetching(file, piece.end()),
        };
        self.progress = now;
        self.problem = None;

        if let Some(turn) = &mut self.turn {
            turn.failures = 0;
            turn.until =
                turn.until.saturating_add(MS_PER_PIECE).min(now.saturating_add(PATIENCE_MS));
        }
    }

    /// Our own disk has failed, so the source keeps its turn.
    pub(super) fn on_not_stored(&mut self, reason: String, now: UnixMillis) {
        self.problem = Some(Problem::NotStored(reason));
        if let Some(turn) = &mut self.turn {
            turn.until = now.saturating_add(PATIENCE_MS);
        }
    }
}

const fn fetching(file: SplitFile, offset: u64) -> Phase {
    Phase::Fetching(FilePosition { file, offset })
}

#[cfg(test)]
mod tests;
