//! Operators that restart during a key ceremony. They resume and all get the same cluster. If the
//! others did not wait, all start again.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "helpers of a test fail as tests do"
)]

mod meeting;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use hearth_obol::cluster::{Definition, DkgAlgorithm};
use hearth_setup::{CeremonyError, DkgProgress, DkgResult, StopSignals, run_ceremony};
use hearth_testkit::{LATE, late_if};
use tokio::sync::{SemaphorePermit, mpsc};

use meeting::{OPERATORS, PARALLEL, dkg_config, folder, free_ports, installation, plan};

/// Far longer than a restart takes.
const LONG: Duration = Duration::from_secs(60);
/// Wait for an operator that does not return.
const SHORT: Duration = Duration::from_secs(4);
/// Last step at which an operator waits for others.
const LAST_STEP: i64 = 7;

/// Four operators on one computer.
struct Friends {
    place: tempfile::TempDir,
    definition: Definition,
    ports: Vec<u16>,
    timeout: Duration,
    _room: SemaphorePermit<'static>,
}

fn never(_: &[DkgProgress]) -> bool {
    false
}

/// Whether the operator has reached this step. If all others are ahead, it may pass several steps
/// at once.
fn at(step: i64) -> impl Fn(&[DkgProgress]) -> bool {
    move |news| matches!(news.last(), Some(DkgProgress::Step(now)) if *now >= step)
}

/// Progress and result of one operator.
struct Run {
    news: Vec<DkgProgress>,
    end: Result<DkgResult, CeremonyError>,
}

impl Run {
    /// Checks that the ceremony resumed at this step or a later one.
    fn has_resumed(&self, step: i64) {
        let since = self.news.iter().find_map(|news| match news {
            DkgProgress::Back(since) => Some(*since),
            _ => None,
        });
        assert!(since.is_some_and(|since| since >= step), "step {step}: {:?}", self.news);
        assert!(!self.news.contains(&DkgProgress::Restarted), "step {step}: {:?}", self.news);
    }
}

impl Friends {
    async fn new(algorithm: DkgAlgorithm, timeout: Duration) -> Self {
        let room = PARALLEL.acquire().await.unwrap();
        let place = tempfile::tempdir().unwrap();
        let definition = plan(place.path(), algorithm, 2);
        Self { place, definition, ports: free_ports(), timeout, _room: room }
    }

    fn place(&self) -> &Path {
        self.place.path()
    }

    /// Takes part until the end, or until `until` is true of the progress.
    async fn part(&self, me: u8, until: impl Fn(&[DkgProgress]) -> bool) -> Run {
        let (sender, mut progress) = mpsc::unbounded_channel();
        let halt = StopSignals::default();
        let config = dkg_config(self.place(), &self.definition, (me, &self.ports), self.timeout);
        let installation = installation(self.place(), me);
        let ceremony = run_ceremony(config, &installation, sender, halt.clone());
        tokio::pin!(ceremony);
        let mut news = Vec::new();
        loop {
            tokio::select! {
                biased;
                Some(one) = progress.recv() => {
                    news.push(one);
                    if until(&news) {
                        halt.pause.cancel();
                    }
                }
                end = &mut ceremony => return Run { news, end },
            }
        }
    }

    /// Takes part, and stops for a restart when `when` is true.
    async fn stops(&self, me: u8, when: impl Fn(&[DkgProgress]) -> bool) -> Run {
        let run = self.part(me, when).await;
        let paused = match &run.end {
            Err(CeremonyError::Unconfirmed { why, .. }) => matches!(**why, CeremonyError::Paused),
            end => matches!(end, Err(CeremonyError::Paused)),
        };
        assert!(paused, "{:?}, after {:?}", run.end, run.news);
        run
    }

    /// Takes part, and restarts when `when` is true.
    async fn restarts(&self, me: u8, when: impl Fn(&[DkgProgress]) -> bool) -> Run {
        self.stops(me, when).await;
        self.part(me, never).await
    }

    /// Takes part, and restarts at every step.
    async fn restarts_at_each_step(&self, me: u8) -> Run {
        self.stops(me, at(1)).await;
        for step in 1..LAST_STEP {
            self.stops(me, at(step + 1)).await.has_resumed(step);
        }
        let last = self.part(me, never).await;
        last.has_resumed(LAST_STEP);
        last
    }

    /// Checks that all have the same cluster and no leftover secrets.
    fn have_one_cluster(&self, runs: &[Run], what: &str) {
        let mut locks = BTreeSet::new();
        let failed = |(number, run): (u8, &Run)| {
            let error = run.end.as_ref().err()?;
            Some(format!("operator {number}: {error}, after {:?}", run.news))
        };
        let failures: Vec<String> = (1..).zip(runs).filter_map(failed).collect();
        let mark =
            late_if(runs.iter().any(|run| matches!(run.end, Err(CeremonyError::Silence { .. }))));
        assert!(failures.is_empty(), "{mark} {what}:\n{}", failures.join("\n"));
        for me in (0..).zip(runs).map(|(me, _)| me) {
            let folder = folder(self.place(), me);
            locks.insert(std::fs::read(folder.join("cluster-lock.json")).unwrap());
            assert!(folder.join("validator_keys/keystore-insecure-1.json").exists(), "{what}");
            assert!(!folder.join("ceremony.sealed").exists(), "{what}: secrets are left");
        }
        assert_eq!(locks.len(), 1, "{what}");
    }
}

// Shows: interrupted-ceremony
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_operator_resumes_at_any_step() {
    let each = [DkgAlgorithm::Default, DkgAlgorithm::Pedersen].map(|algorithm| async move {
        let friends = Friends::new(algorithm, LONG).await;
        let others = futures::future::join_all((0..3).map(|me| friends.part(me, never)));
        let (mut runs, back) = futures::join!(others, friends.restarts_at_each_step(3));
        runs.push(back);
        friends.have_one_cluster(&runs, &format!("{algorithm:?}"));
    });
    futures::future::join_all(each).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_operator_can_end_after_all_have_their_files() {
    let all_are_done = |news: &[DkgProgress]| {
        news.iter().filter(|one| matches!(one, DkgProgress::At(_, 8))).count()
            == usize::from(OPERATORS) - 1
    };
    let friends = Friends::new(DkgAlgorithm::Default, LONG).await;
    let others = futures::future::join_all((0..3).map(|me| friends.part(me, never)));
    let (mut runs, back) = futures::join!(others, friends.restarts(3, all_are_done));
    runs.push(back);
    friends.have_one_cluster(&runs, "at the end");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_operators_resume_after_a_power_cut() {
    let each = [1, 2, 4, 6].map(|step| async move {
        let friends = Friends::new(DkgAlgorithm::Default, LONG).await;
        let all =
            futures::future::join_all((0..OPERATORS).map(|me| friends.restarts(me, at(step))))
                .await;
        friends.have_one_cluster(&all, &format!("step {step}"));
    });
    futures::future::join_all(each).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_start_again_if_the_others_did_not_wait() {
    let mut friends = Friends::new(DkgAlgorithm::Default, SHORT).await;
    let others = futures::future::join_all((0..3).map(|me| friends.part(me, never)));
    let (others, away) = futures::join!(others, friends.part(3, at(2)));
    // On a busy machine the others can time out before it pauses.
    assert!(matches!(away.end, Err(CeremonyError::Paused)), "{LATE} {:?}", away.end);
    for run in &others {
        let error = run.end.as_ref().expect_err("one was missing").to_string();
        // On a busy machine another operator may be late too.
        let waited = error
            .split_once(" didn't respond")
            .is_some_and(|(operators, _)| operators.contains('4'));
        assert!(waited || error.contains("aborted the ceremony"), "{error}");
    }
    friends.timeout = LONG;
    let again = futures::future::join_all((0..OPERATORS).map(|me| friends.part(me, never))).await;
    assert!(again[3].news.contains(&DkgProgress::Restarted), "{:?}", again[3].news);
    friends.have_one_cluster(&again, "started again");
}

/// A hanging disk, or a computer that slept with all of them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_long_pause_is_not_blamed_on_the_others() {
    let friends = Friends::new(DkgAlgorithm::Default, SHORT).await;
    // One task runs all operators.
    let hold_up = |news: &[DkgProgress]| {
        if news.last() == Some(&DkgProgress::Step(2)) {
            std::thread::sleep(SHORT + Duration::from_secs(1));
        }
        false
    };
    let others = futures::future::join_all((0..3).map(|me| friends.part(me, never)));
    let (mut runs, held_up) = futures::join!(others, friends.part(3, hold_up));
    runs.push(held_up);
    friends.have_one_cluster(&runs, "after a pause of all");
}

/// The power fails before the last operator writes its files, or between two of them. The others
/// have finished.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn finished_key_share_survives_a_power_cut_while_writing() {
    let mut friends = Friends::new(DkgAlgorithm::Default, LONG).await;
    let ours = folder(friends.place(), 3);
    let journal = RefCell::new(Vec::new());
    let note = |news: &[DkgProgress]| {
        if news.last() == Some(&DkgProgress::Step(6)) {
            *journal.borrow_mut() = std::fs::read(ours.join("ceremony.sealed")).unwrap();
        }
        false
    };
    let others = futures::future::join_all((0..3).map(|me| friends.part(me, never)));
    let (mut runs, last) = futures::join!(others, friends.part(3, note));
    runs.push(last);
    friends.have_one_cluster(&runs, "at first");
    let lock = std::fs::read(ours.join("cluster-lock.json")).unwrap();

    friends.timeout = SHORT;
    for written in [&[][..], &["validator_keys"], &["validator_keys", "deposit-data.json"]] {
        for entry in std::fs::read_dir(&ours).unwrap().flatten() {
            let name = entry.file_name().into_string().unwrap();
            if written.contains(&name.as_str()) || name.starts_with("charon-enr") {
                continue;
            }
            let path = entry.path();
            if path.is_dir() { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) }
                .unwrap();
        }
        std::fs::write(ours.join("ceremony.sealed"), &*journal.borrow()).unwrap();
        // The journal stays until the files are written.
        let obstacle = ours.join("deposit-data-1eth.json");
        std::fs::write(&obstacle, "another file").unwrap();
        for _try in 0..2 {
            let run = friends.part(3, never).await;
            assert!(matches!(run.end, Err(CeremonyError::Kept(_))), "{written:?}: {:?}", run.end);
            assert!(ours.join("ceremony.sealed").exists(), "{written:?}");
        }
        std::fs::remove_file(obstacle).unwrap();
        let run = friends.part(3, never).await;
        let Err(CeremonyError::Unconfirmed { result, .. }) = &run.end else {
            panic!("{written:?}: {:?}, after {:?}", run.end, run.news);
        };
        assert_eq!(
            (result.number, std::fs::read(ours.join("cluster-lock.json")).unwrap() == lock),
            (4, true)
        );
        assert!(ours.join("validator_keys/keystore-insecure-1.json").exists(), "{written:?}");
        assert!(!ours.join("ceremony.sealed").exists(), "{written:?}: secrets are left");
    }
}

hearth_testkit::temporary_home!();
