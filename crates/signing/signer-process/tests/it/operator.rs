//! One operator's computer, with a real signer on real files. It does what a node would.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use hearth_home::Installation;
use hearth_signer::splits::{ShareKey, SplitFolder, SplitRefusal, SplitSeal, StoredSplit};
use hearth_signer_process::{
    AcceptSplit, Chain, CloseGap, FinishTable, HexBytes, NewShareKey, OpenHistory, Perform,
    ReadSplits, ReadTable, Registrations, Round1, Round2, Seat, SignerState, SplitReport, Tick,
};
use hearth_slashing::leaves::SplitTask;
use hearth_slashing::{Fence, FenceUpdate, Gap};
use hearth_types::{ClusterId, OperatorIndex, Slot};
use hearth_xmss::XmssSignature;
use hearth_xmss::split::{Parts, SecondRound};
use hearth_xmss::testing::{context, read_leaf};
use tempfile::TempDir;

use crate::duties::{SPEC, time};
use crate::owner::Dealt;

pub(crate) const DATA: &str = "data";
pub(crate) const STATE: &str = "state";

/// The content of each file on a computer.
pub(crate) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// In memory where the system allows it, because waiting for flushes would take most of the time.
fn new_computer() -> TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap()
}

pub(crate) struct Operator {
    pub(crate) seat: Seat,
    computer: TempDir,
    signer: Option<SignerState>,
    /// The attestations and blocks that its history has lost. Fencing them off is the node's job.
    pub(crate) gap: Option<Gap>,
}

impl Operator {
    pub(crate) fn new(operator: OperatorIndex) -> Self {
        let seat = Seat { cluster: ClusterId::new([1; 32]), operator };
        let mut new = Self { seat, computer: new_computer(), signer: None, gap: None };
        new.start(0);
        new
    }

    pub(crate) fn four() -> Vec<Self> {
        OperatorIndex::all(4).map(Self::new).collect()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.computer.path().join(name)
    }

    pub(crate) fn folder<T>(&self, work: impl FnOnce(SplitFolder<'_>) -> std::io::Result<T>) -> T {
        work(SplitFolder(&self.path(DATA))).unwrap()
    }

    pub(crate) fn stored(&self) -> Vec<StoredSplit> {
        self.folder(|folder| folder.splits()?.into_iter().collect())
    }

    pub(crate) fn seal(&self) -> SplitSeal {
        Installation::at(self.path(STATE)).split_seal(&self.path(DATA), self.seat).unwrap()
    }

    pub(crate) fn stop(&mut self) {
        self.signer = None;
    }

    pub(crate) const fn is_running(&self) -> bool {
        self.signer.is_some()
    }

    pub(crate) fn start(&mut self, now: u64) {
        self.stop();
        fs::create_dir_all(self.path(DATA)).unwrap();
        let installation = Installation::at(self.path(STATE));
        self.signer = Some(SignerState::for_seat(self.path(DATA), installation, Some(self.seat)));

        let history = OpenHistory {
            chain: Chain::from(&*SPEC),
            marker: None,
            epoch: SPEC.epoch_of(Slot::new(now)),
            now: time(now),
            registered: Registrations::Unwatched,
            knows_previous: false,
        };
        self.ask(history).unwrap();
        let fence = Fence { epoch: self.gap.map(Gap::fence_epoch).unwrap_or_default() };
        let (validators, update) =
            (vec![context(4, 3).validator], FenceUpdate { fence, fenced: self.gap });
        self.ask(CloseGap { agreed: Vec::new(), validators, update }).unwrap();
    }

    pub(crate) fn ask<R: Perform>(&mut self, request: R) -> R::Reply {
        request.perform(self.signer.as_mut().unwrap()).unwrap()
    }

    pub(crate) fn report(&mut self) -> SplitReport {
        self.ask(ReadSplits).unwrap()
    }

    pub(crate) fn tick(&mut self, now: u64, head: Option<u64>) {
        self.ask(Tick { now: time(now), head: head.map(Slot::new) }).unwrap();
    }

    pub(crate) fn share_key(&mut self) -> ShareKey {
        self.ask(NewShareKey).unwrap()
    }

    /// The request for this operator's share.
    pub(crate) fn offer(&self, key: &ShareKey, dealt: &Dealt) -> AcceptSplit {
        let encrypted_share = HexBytes(dealt.shares[self.seat.operator.position()].clone());
        AcceptSplit { key: key.clone(), description: dealt.json.clone(), encrypted_share }
    }

    pub(crate) fn accept(&mut self, key: &ShareKey, dealt: &Dealt) -> Result<(), SplitRefusal> {
        let stored = self.ask(self.offer(key, dealt))?;
        self.folder(|folder| folder.store(&stored));
        self.read_table(dealt, &dealt.table)
    }

    pub(crate) fn read_table(&mut self, dealt: &Dealt, table: &[u8]) -> Result<(), SplitRefusal> {
        for (piece, offset) in table.chunks(100_000).zip((0..).step_by(100_000)) {
            self.ask(ReadTable { split: dealt.name, offset, piece: HexBytes(piece.to_vec()) })?;
        }
        self.ask(FinishTable {
            split: dealt.name,
            vrf_cache: dealt.vrf_cache.clone().map(HexBytes),
        })
    }

    pub(crate) fn round_1(
        &mut self,
        dealt: &Dealt,
        task: &SplitTask,
        now: u64,
    ) -> Result<Vec<u8>, SplitRefusal> {
        Ok(self
            .ask(Round1 { split: dealt.name, task: task.clone(), now: time(now), decision: None })?
            .0)
    }

    pub(crate) fn round_2(
        &mut self,
        dealt: &Dealt,
        task: &SplitTask,
        now: u64,
        others: &Parts,
    ) -> Result<SecondRound, SplitRefusal> {
        let others = others.iter().map(|(operator, parts)| (*operator, HexBytes(parts.clone())));
        let request =
            Round1 { split: dealt.name, task: task.clone(), now: time(now), decision: None };
        self.ask(Round2(request, others.collect()))
    }

    /// The files as a crash would leave them.
    pub(crate) fn files(&self) -> Files {
        fn add(root: &Path, folder: &Path, files: &mut Files) {
            for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
                if path.is_dir() {
                    add(root, &path, files);
                } else {
                    files.insert(
                        path.strip_prefix(root).unwrap().to_owned(),
                        fs::read(path).unwrap(),
                    );
                }
            }
        }
        let mut files = Files::new();
        add(self.computer.path(), self.computer.path(), &mut files);
        files
    }

    /// Stops the signer. Takes each file from `copy` if `is_restored`, and keeps it otherwise.
    pub(crate) fn restore(&mut self, copy: &Files, is_restored: impl Fn(&Path) -> bool) {
        let mut files = self.files();
        self.stop();
        files.retain(|path, _| !is_restored(path));
        files.extend(copy.clone().into_iter().filter(|(path, _)| is_restored(path)));

        self.computer = new_computer();
        fs::create_dir(self.path(DATA)).unwrap();
        for (path, content) in files {
            let path = self.computer.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
    }
}

/// Runs both rounds, and returns the verified signature.
pub(crate) fn sign(
    operators: &mut [Operator],
    dealt: &Dealt,
    task: &SplitTask,
    now: u64,
) -> Result<XmssSignature, SplitRefusal> {
    let (mut first, mut second, mut randomizer) = (Parts::new(), Parts::new(), [0; 20]);
    for operator in &mut *operators {
        first.insert(operator.seat.operator, operator.round_1(dealt, task, now)?);
    }
    for operator in operators {
        let round = operator.round_2(dealt, task, now, &first)?;
        randomizer = round.randomizer;
        second.insert(operator.seat.operator, round.parts);
    }
    let leaf = read_leaf(&dealt.combiner, &dealt.table, task.signable(&SPEC))?;
    Ok(dealt.combiner.combine(&leaf, &randomizer, &second)?)
}
