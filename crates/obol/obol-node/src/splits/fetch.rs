//! Gets the files of accepted splits from the peers or the owner, checks them, and has the signer
//! read them.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hearth_api::error::UiError;
use hearth_api::xmss_splits::{
    FilePosition, MAX_UPLOAD_BYTES, SplitFile, UploadSplitReply, UploadSplitRequest, UploadedPiece,
};
use hearth_home::clock;
use hearth_obol::wire::splits::{PIECE_BYTES, SplitRequest, decode_piece};
use hearth_signer_process::{FinishTable, HexBytes, ReadSplits, ReadTable};
use hearth_text::text;
use hearth_types::{OperatorIndex, Root};
use hearth_xmss::split::{CombinerLoader, Description};
use tokio::time::{Instant, sleep, timeout};

use super::Delivery;
use super::active::OpenTable;
use super::show::describe;
use super::state::{InSigner, Stored};
use super::tables::table_bytes;
use super::transfer::{Phase, Piece, Problem, Source};

/// How often the node looks for lost files, and retries what its disk or its signer has refused.
const UPKEEP_INTERVAL: Duration = Duration::from_mins(1);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How much of a table is checked in one go.
const CHECK_BYTES: usize = 1 << 20;

/// What a round of work has achieved.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Outcome {
    Idle,
    DiskFailed,
    Unanswered,
    Progress,
}

impl Delivery {
    pub(super) async fn keep_tables(&self) {
        let mut next_upkeep = Instant::now();
        self.read_signer().await;
        self.delete_other_tables().await;

        loop {
            if Instant::now() >= next_upkeep {
                next_upkeep = Instant::now() + UPKEEP_INTERVAL;
                self.look_for_losses().await;
            }
            match self.work_on_tables().await {
                Outcome::Progress => {}
                Outcome::Unanswered => sleep(RETRY_INTERVAL).await,
                Outcome::DiskFailed => sleep(UPKEEP_INTERVAL).await,
                Outcome::Idle => {
                    let _timed_out = timeout(UPKEEP_INTERVAL, self.has_table_work.notified()).await;
                }
            }
        }
    }

    /// Does the most urgent step. Files on the disk go first, because duties may be waiting.
    pub(super) async fn work_on_tables(&self) -> Outcome {
        let (unknown, complete, unread) = {
            let state = self.state();
            let is_unread =
                |it: &&Stored| it.table.is_some() && it.in_signer == InSigner::LacksTable;
            let unread = state.splits.values().find(is_unread);
            let unread = unread.map(|stored| Arc::clone(&stored.description));
            (state.first_in(Phase::Unknown), state.first_in(Phase::Checking), unread)
        };

        if let Some(description) = unknown {
            let _tables = self.tables_lock.lock().await;
            self.survey(description.sha256()).await;
        } else if let Some(description) = complete {
            self.check(&description).await;
        } else if let Some(description) = unread {
            let read = self.show_to_signer(&description).await;
            let in_signer = read.map_or_else(InSigner::Refused, |()| InSigner::Ready);
            if let InSigner::Refused(reason) = &in_signer {
                tracing::warn!(reason, "signer cannot read a split's table");
            }
            self.with_split(description.sha256(), |stored| stored.in_signer = in_signer);
        } else {
            let mut outcome = Outcome::Idle;
            let splits = Vec::from_iter(self.state().splits.keys().copied());
            for split in splits {
                outcome = outcome.max(self.fetch_piece(split).await);
            }
            return outcome;
        }
        Outcome::Progress
    }

    /// Changes a split, unless it has been destroyed.
    fn with_split<T>(&self, split: Root, change: impl FnOnce(&mut Stored) -> T) -> Option<T> {
        self.update(|state| state.splits.get_mut(&split).map(change))
    }

    fn phase(&self, split: Root) -> Option<Phase> {
        Some(self.state().splits.get(&split)?.transfer.phase())
    }

    async fn until_transfers_are_allowed(&self) {
        while !self.may_transfer() {
            sleep(Duration::from_millis(self.node.spec.slot_ms() / 48 + 1)).await;
        }
    }

    /// Finds out what's on the disk, if that's unknown. The caller has locked the tables.
    async fn survey(&self, split: Root) -> Option<()> {
        if self.phase(split)? != Phase::Unknown {
            return None;
        }
        let description = Arc::clone(&self.state().splits.get(&split)?.description);
        let survey = self.on_tables(move |tables| Ok(tables.survey(&description))).await.ok()?;
        self.with_split(split, |stored| stored.transfer.on_survey(survey, clock::now()))
    }

    async fn check(&self, description: &Description) {
        let split = description.sha256();
        let table = self.open_table(description).await;
        match &table {
            Ok(_) => tracing::info!(%split, "checked a split's table"),
            Err(error) => tracing::warn!(%split, %error, "fetching a split's table again"),
        }

        self.with_split(split, |stored| {
            stored.transfer.on_check(table.is_ok(), clock::now());
            stored.table = table.ok().map(Arc::new);
        });
    }

    /// Hashes the table in steps, so that a shutdown doesn't have to wait for all of it.
    async fn open_table(&self, description: &Description) -> io::Result<OpenTable> {
        let split = description.sha256();
        let mut loader = Box::new(CombinerLoader::new(description.clone()));

        // The last step reads past the end, and so notices a file that is too long.
        for offset in (0..=table_bytes(description)).step_by(CHECK_BYTES) {
            let at = FilePosition { file: SplitFile::Table, offset };
            loader = self
                .on_tables(move |tables| {
                    let piece = tables.read(split, at, CHECK_BYTES)?;
                    loader.update(&piece).map_err(io::Error::other)?;
                    Ok(loader)
                })
                .await?;
        }

        let combiner = self.on_tables(move |_| loader.finish().map_err(io::Error::other)).await?;
        let path = |file| self.tables.path(split, file);
        Ok(OpenTable {
            combiner,
            path: path(SplitFile::Table),
            vrf_cache: description.vrf_cache_sha256().map(|_| path(SplitFile::VrfCache)),
            is_suspect: AtomicBool::new(false),
        })
    }

    /// Streams the files to the signer. Duties wait behind each request, so they're small.
    async fn show_to_signer(&self, description: &Description) -> Result<(), String> {
        fn reason(error: impl ToString) -> String {
            error.to_string()
        }

        let split = description.sha256();
        for offset in (0..table_bytes(description)).step_by(PIECE_BYTES) {
            let at = FilePosition { file: SplitFile::Table, offset };
            let piece = self.on_tables(move |tables| tables.read(split, at, PIECE_BYTES)).await;
            let request = ReadTable { split, offset, piece: HexBytes(piece.map_err(reason)?) };
            self.until_transfers_are_allowed().await;
            self.ask_signer(request).await.map_err(reason)?.map_err(reason)?;
        }

        let mut vrf_cache = None;
        if description.vrf_cache_sha256().is_some() {
            let cache = self.on_tables(move |tables| tables.read_vrf_cache(split)).await;
            vrf_cache = Some(HexBytes(cache.map_err(reason)?));
        }
        self.until_transfers_are_allowed().await;
        self.ask_signer(FinishTable { split, vrf_cache }).await.map_err(reason)?.map_err(reason)
    }

    fn next_request(&self, split: Root) -> Option<(OperatorIndex, FilePosition)> {
        let mut state = self.state();
        let holders = state.holders(split, &self.node.members);
        state.splits.get_mut(&split)?.transfer.next_request(&holders, clock::now())
    }

    async fn fetch_piece(&self, split: Root) -> Outcome {
        // An upload's piece may be on its way to the disk, and must not lose its turn.
        let request = {
            let _tables = self.tables_lock.lock().await;
            self.next_request(split)
        };
        let Some((peer, at)) = request else { return Outcome::Idle };
        let request = match at.file {
            SplitFile::VrfCache => SplitRequest::VrfCache { split, offset: at.offset },
            SplitFile::Table => SplitRequest::Table { split, offset: at.offset },
        };
        self.until_transfers_are_allowed().await;
        let response = self.ask(peer, &request).await.unwrap_or_default();

        let mut outcome = Outcome::Unanswered;
        if let Some(bytes) = decode_piece(&response) {
            let piece = Piece { at, length: bytes.len(), is_last: bytes.len() < PIECE_BYTES };
            let _tables = self.tables_lock.lock().await;
            outcome = self.store(split, Source::Peer(peer), piece, bytes.to_vec()).await;
        }
        if outcome == Outcome::Unanswered {
            self.with_split(split, |stored| stored.transfer.on_failure());
        }
        outcome
    }

    /// Writes a piece, if it's the one that is due. The caller has locked the tables.
    async fn store(&self, split: Root, source: Source, piece: Piece, bytes: Vec<u8>) -> Outcome {
        if !self.state().splits.get(&split).is_some_and(|it| it.transfer.admits(source, piece)) {
            return Outcome::Unanswered;
        }

        match self.on_tables(move |tables| tables.write(split, piece, &bytes)).await {
            Ok(()) => {
                self.with_split(split, |stored| stored.transfer.on_stored(piece, clock::now()));
                Outcome::Progress
            }
            Err(error) => {
                tracing::warn!(%split, %error, "cannot store a split's table");
                let reason = error.to_string();
                self.with_split(split, |it| it.transfer.on_not_stored(reason, clock::now()));
                Outcome::DiskFailed
            }
        }
    }

    /// Takes a piece from the owner's computer.
    pub async fn upload(&self, request: UploadSplitRequest) -> Result<UploadSplitReply, UiError> {
        let UploadSplitRequest { split, piece, .. } = request;
        if piece.is_some() {
            self.until_transfers_are_allowed().await;
        }

        let _tables = self.tables_lock.lock().await;
        self.survey(split).await;
        self.with_split(split, |stored| stored.transfer.on_upload(clock::now()))
            .ok_or_else(|| UiError::value_refused(text!("splits.unknownSplit")))?;

        if let Some(piece) = piece
            && self.phase(split) == Some(Phase::Fetching(piece.at))
        {
            self.store_uploaded(split, piece).await?;
        }

        self.has_table_work.notify_one();
        match self.phase(split) {
            Some(Phase::Fetching(at)) => Ok(UploadSplitReply { wanted: Some(at) }),
            _ => Ok(UploadSplitReply { wanted: None }),
        }
    }

    async fn store_uploaded(&self, split: Root, uploaded: UploadedPiece) -> Result<(), UiError> {
        let refused = |problem: &Problem| UiError::value_refused(describe(problem));
        let bytes = hex::decode(uploaded.bytes).ok().filter(|it| it.len() <= MAX_UPLOAD_BYTES);
        let bytes = bytes.ok_or_else(|| refused(&Problem::WrongCopy))?;

        let piece = Piece { at: uploaded.at, length: bytes.len(), is_last: uploaded.is_last };
        if self.store(split, Source::Owner, piece, bytes).await == Outcome::Unanswered {
            return Err(refused(&Problem::WrongCopy));
        }

        self.survey(split).await;
        match self.state().splits.get(&split).and_then(|it| it.transfer.problem.as_ref()) {
            Some(problem) => Err(refused(problem)),
            None => Ok(()),
        }
    }

    /// Has the files checked again that have gone, or that a duty couldn't read.
    pub(super) async fn look_for_losses(&self) {
        let held = self.held().borrow().clone();
        for (split, held) in &held {
            let Some(table) = &held.table else { continue };
            let description = Arc::clone(&held.description);
            let looked = self.on_tables(move |tables| Ok(tables.look_complete(&description))).await;
            if table.is_suspect.load(Ordering::Relaxed) || looked.is_ok_and(|is_there| !is_there) {
                self.with_split(*split, Stored::doubt);
            }
        }

        if !held.is_empty() {
            self.read_signer().await;
        }
    }

    /// Asks the signer which splits it can use.
    pub(super) async fn read_signer(&self) {
        let _shares = self.shares_lock.lock().await;
        let Ok(report) = self.ask_signer(ReadSplits).await else { return };
        let (splits, problems) = match report {
            Ok(report) => (report.splits, report.problems),
            Err(refusal) => (Default::default(), vec![refusal.to_string()]),
        };

        self.update(|state| {
            for problem in problems.iter().filter(|problem| !state.problems.contains(problem)) {
                tracing::warn!(problem, "signer cannot use a split");
            }
            state.problems = problems;

            for (split, stored) in &mut state.splits {
                // The files may be the cause of a refusal, so they're checked before the next try.
                if matches!(stored.in_signer, InSigner::Refused(_)) {
                    stored.doubt();
                }
                stored.in_signer = match splits.get(split) {
                    Some(true) => InSigner::Ready,
                    Some(false) => InSigner::LacksTable,
                    None => InSigner::Missing,
                };
            }
        });
    }

    /// Deletes the tables of destroyed splits. The owner may still put back a damaged split.
    pub(super) async fn delete_other_tables(&self) {
        let _tables = self.tables_lock.lock().await;
        if self.state().has_unreadable_split {
            return;
        }
        let splits = self.state().splits.keys().copied().collect();
        if let Err(error) = self.on_tables(move |tables| tables.keep_only(&splits)).await {
            tracing::warn!(%error, "cannot delete the table of a destroyed split");
        }
    }
}
