use hearth_api::commands::{DutiesReply, DutiesRequest};
use hearth_api::duty::{DutyOutcome, DutyRecord, DutyStage, NetworkVotes, OnChain, Trace};
use hearth_api::history::{Effectiveness, HistoryRequest, Period, Tally};
use hearth_status::Miss;
use hearth_types::{ClusterId, DutyKind, HOUR_MS, MINUTE_MS, Slot, ValidatorIndex};
use rusqlite::params;

use super::super::duties::KEPT_HOURS;
use super::super::totals::list_query;
use super::*;

const CLUSTER: ClusterId = ClusterId::new([1; 32]);
const OTHER: ClusterId = ClusterId::new([2; 32]);
/// A full day since 1970, so that steps of every length begin here.
const DAY: u64 = 20_000 * 24 * HOUR_MS;

fn duty(slot: u64, due_ms: u64, validators: &[u64], missed: bool) -> DutyRecord {
    let outcome = match missed {
        false => DutyOutcome::Sent,
        true => Miss {
            stage: DutyStage::Agree,
            code: "no_consensus",
            detail: "",
            needed: 3,
            arrived: 1,
            missing: &[],
        }
        .outcome(),
    };
    DutyRecord {
        cluster: CLUSTER,
        slot: Slot::new(slot),
        kind: DutyKind::Attester,
        due_ms,
        validator_count: u32::try_from(validators.len()).unwrap(),
        validators: validators.iter().copied().map(ValidatorIndex::new).collect(),
        trace: Trace { sent_ms: (!missed).then_some(40), ..Trace::default() },
        leader: None,
        round: None,
        signers: if missed { vec![1] } else { vec![1, 2, 4] },
        outcome,
        on_chain: None,
    }
}

fn found(record: DutyRecord, delays: &[Option<u8>], settled: bool) -> DutyRecord {
    let on_chain =
        OnChain { delays: delays.to_vec(), best: Some(1), settled, network: None, payload: None };
    DutyRecord { on_chain: Some(on_chain), ..record }
}

fn store_with(duties: &[DutyRecord]) -> (tempfile::TempDir, Store) {
    let folder = tempfile::tempdir().unwrap();
    let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
    for duty in duties {
        store.keep(duty).unwrap();
    }
    (folder, store)
}

fn request_for(period: Period) -> HistoryRequest {
    HistoryRequest { cluster: Some(CLUSTER), period }
}

fn counted(done: u32, missed: u32) -> Tally {
    Tally { done, missed, mean_sent_ms: (done > 0).then_some(40), ..Tally::default() }
}

#[test]
fn duties_are_counted_by_step_by_validator_and_by_operator() {
    let (_folder, store) = store_with(&[
        duty(1, DAY, &[7, 8], false),
        duty(2, DAY + HOUR_MS, &[7], true),
        duty(3, DAY + HOUR_MS, &[8], false),
        DutyRecord { cluster: OTHER, ..duty(3, DAY, &[9], true) },
    ]);
    let reply = store.history(&request_for(Period::Day), DAY + 2 * HOUR_MS).unwrap();
    assert_eq!(reply.total, counted(3, 1));
    let steps: Vec<(u64, Tally)> =
        reply.steps.iter().map(|step| (step.from_ms - DAY, step.tally)).collect();
    assert_eq!(steps, [(0, counted(2, 0)), (HOUR_MS, counted(1, 1))]);
    let validators: Vec<(u64, Tally)> =
        reply.validators.iter().map(|of| (of.validator.get(), of.tally)).collect();
    assert_eq!(validators, [(7, counted(1, 1)), (8, counted(2, 0))], "the most misses first");
    let operators: Vec<(u8, u32, u32)> =
        reply.operators.iter().map(|of| (of.number, of.signed, of.of)).collect();
    assert_eq!(operators, [(1, 3, 3), (2, 2, 3), (4, 2, 3)]);
    let both = store
        .history(&HistoryRequest { cluster: None, period: Period::Day }, DAY + HOUR_MS)
        .unwrap();
    assert_eq!(both.total, counted(3, 2));
}

#[test]
fn recorded_file_without_inherited_duties_and_own_votes_keeps_its_duties_and_gets_both_tables() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history.sqlite");
    let recorded =
        include_bytes!("../../../../../../tests/recorded/c73fb448/folder/history.sqlite");
    std::fs::write(&path, recorded).unwrap();
    let rows = |connection: &rusqlite::Connection| {
        ["duties", "inherited", "own_votes"].map(|table| {
            connection
                .query_row(&format!("SELECT count(*) FROM {table}"), [], |row| row.get::<_, i64>(0))
                .ok()
        })
    };
    let before = rows(&rusqlite::Connection::open(&path).unwrap());
    assert!(matches!(before, [Some(1..), None, None]), "{before:?}");

    let mut store = Store::open(&path).unwrap();
    assert_eq!(rows(&store.connection), [before[0], Some(0), Some(0)]);
    store.keep(&duty(1, DAY, &[7], false)).unwrap();
    let reply = store.history(&request_for(Period::Day), DAY + HOUR_MS).unwrap();
    assert_eq!(Vec::from_iter(reply.operators.iter().map(|it| (it.signed, it.of))), [(1, 1); 3]);
}

#[test]
fn duties_of_a_cluster_are_read_in_the_order_of_their_slots() {
    let selection =
        |slot| DutyRecord { kind: DutyKind::PrepareAggregator, ..duty(slot, DAY, &[7], false) };
    let (_folder, store) = store_with(&[
        duty(9, DAY, &[7], true),
        selection(8),
        duty(8, DAY, &[7], false),
        duty(7, DAY - HOUR_MS, &[7], false),
        DutyRecord { cluster: OTHER, ..duty(9, DAY, &[9], false) },
    ]);
    // A record of another version.
    store.connection.execute("UPDATE duties SET record = '{}' WHERE slot = 9", []).unwrap();
    let read = |since_ms, most| {
        let slots = move |duties: &mut dyn Iterator<Item = DutyRecord>| {
            duties.take(most).map(|duty| (duty.slot.get(), duty.kind)).collect::<Vec<_>>()
        };
        store.read_duties(CLUSTER, since_ms, slots).unwrap()
    };
    let attester = DutyKind::Attester;
    let selection = DutyKind::PrepareAggregator;
    assert_eq!(read(DAY, 9), [(8, attester), (8, selection)]);
    assert_eq!(read(DAY - HOUR_MS, 2), [(7, attester), (8, attester)]);
    assert!(read(DAY + HOUR_MS, 9).is_empty());
}

#[test]
fn each_period_ends_with_the_current_step() {
    let now = DAY + 2 * HOUR_MS;
    for (name, age_ms, day, week, month) in [
        ("now", 0, 1, 1, 1),
        ("23 hours", 23 * HOUR_MS, 1, 1, 1),
        ("24 hours", 24 * HOUR_MS, 0, 1, 1),
        ("6 days", 6 * 24 * HOUR_MS, 0, 1, 1),
        ("7 days", 7 * 24 * HOUR_MS, 0, 0, 1),
        ("29 days", 29 * 24 * HOUR_MS, 0, 0, 1),
        ("30 days", 30 * 24 * HOUR_MS, 0, 0, 0),
    ] {
        let (_folder, store) = store_with(&[duty(1, now - age_ms, &[7], false)]);
        let done = [Period::Day, Period::Week, Period::Month]
            .map(|period| store.history(&request_for(period), now).unwrap().total.done);
        assert_eq!(done, [day, week, month], "{name}");
    }
}

#[test]
fn effectiveness_covers_whole_periods() {
    let now = DAY + 2 * HOUR_MS;
    let whole_day = 24 * HOUR_MS;
    for (name, age_ms, expected) in [
        ("24 hours", whole_day, [Some(1_000); 3]),
        ("26 hours", 26 * HOUR_MS, [None, Some(1_000), Some(1_000)]),
        ("7 days", 7 * whole_day, [None, Some(1_000), Some(1_000)]),
        ("7 days and 2 hours", 7 * whole_day + 2 * HOUR_MS, [None, None, Some(1_000)]),
        ("30 days", 30 * whole_day, [None, None, Some(1_000)]),
        ("30 days and 2 hours", 30 * whole_day + 2 * HOUR_MS, [None; 3]),
    ] {
        let (_folder, store) = store_with(&[duty(1, now - age_ms, &[7], false)]);
        let Effectiveness { day, week, month } = store.effectiveness(CLUSTER, now).unwrap();
        assert_eq!([day, week, month], expected, "{name}");
    }
}

#[test]
fn totals_of_hours_equal_the_sums_of_their_validators() {
    fn rows(store: &Store, query: &str) -> Vec<(Vec<u8>, [i64; 8])> {
        let mut rows =
            store.connection.prepare(&format!("{query} ORDER BY hour, cluster")).unwrap();
        let numbers =
            |row: &rusqlite::Row<'_>| std::array::from_fn(|column| row.get(column + 1).unwrap());
        let rows = rows.query_map([], |row| Ok((row.get(0)?, numbers(row)))).unwrap();
        rows.collect::<Result<_, _>>().unwrap()
    }
    let check = |store: &Store, hours: usize, name: &str| {
        let totals = rows(store, "SELECT * FROM hour_totals");
        let plain =
            "SELECT cluster, hour, count(*), sum(done), sum(missed), sum(sent), sum(sent_ms),
                         sum(included), sum(delay) FROM validators GROUP BY hour, cluster";
        assert_eq!((totals.len(), &totals), (hours, &rows(store, plain)), "{name}");
    };
    let (folder, mut store) = store_with(&[]);
    for (name, record, hours) in [
        ("done", duty(1, DAY, &[7, 8], false), 1),
        ("missed", duty(2, DAY, &[7], true), 1),
        ("submitted late", duty(2, DAY, &[7], false), 1),
        ("on the chain", found(duty(2, DAY, &[7], false), &[Some(3)], true), 1),
        ("another hour", duty(3, DAY + HOUR_MS, &[8], false), 2),
        ("another cluster", DutyRecord { cluster: OTHER, ..duty(3, DAY, &[9], true) }, 3),
    ] {
        store.keep(&record).unwrap();
        check(&store, hours, name);
    }
    let results = BTreeMap::from([(ValidatorIndex::new(7), true), (ValidatorIndex::new(8), false)]);
    store.settle_absence((CLUSTER, DAY / HOUR_MS + 2), 2, &results).unwrap();
    check(&store, 4, "results of an absence");
    let moved = "UPDATE OR IGNORE validators SET cluster = ?2 WHERE cluster = ?1";
    store.connection.execute(moved, params![OTHER.as_bytes().as_slice(), [3_u8; 32]]).unwrap();
    check(&store, 4, "a changed cluster");
    drop(store);
    let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
    check(&store, 4, "a restart");
    store.keep(&duty(4, DAY + (KEPT_HOURS + 1) * HOUR_MS, &[7], false)).unwrap();
    check(&store, 3, "two old hours removed");
}

#[test]
fn missed_duty_is_in_the_next_digest_after_its_result() {
    // The digest comes at nine, or when the quiet hours end.
    for minute in [0, 1, 30, 59] {
        let last_digest = DAY + 9 * HOUR_MS + minute * MINUTE_MS;
        // The result of the first duty was not known then. The second one was missed just after it.
        for due_ms in [last_digest - 15 * MINUTE_MS, last_digest] {
            let (_folder, store) = store_with(&[duty(1, due_ms, &[7], true)]);
            let digest = last_digest + 24 * HOUR_MS;
            // The status view reads the history every minute.
            for read_ms in [digest - MINUTE_MS, digest] {
                let effectiveness = store.effectiveness(CLUSTER, read_ms).unwrap();
                assert_eq!(effectiveness.day, Some(0), "at 9:{minute:02}, {}", digest - due_ms);
            }
        }
    }
}

#[test]
fn late_success_replaces_a_missed_duty_and_counts_once() {
    let (_folder, mut store) = store_with(&[duty(1, DAY, &[7], true), duty(1, DAY, &[7], true)]);
    assert_eq!(store.history(&request_for(Period::Day), DAY).unwrap().total, counted(0, 1));
    store.keep(&duty(1, DAY, &[7], false)).unwrap();
    store.keep(&duty(1, DAY, &[7], false)).unwrap();
    assert_eq!(store.history(&request_for(Period::Day), DAY).unwrap().total, counted(1, 0));
    assert_eq!(
        store.duties(&DutiesRequest::default()).unwrap().duties,
        [duty(1, DAY, &[7], false)]
    );
}

#[test]
fn result_on_the_chain_overrides_that_of_the_node() {
    let (_folder, mut store) = store_with(&[
        found(duty(1, DAY, &[7, 8], false), &[Some(1), Some(2)], true),
        found(duty(2, DAY, &[7], true), &[Some(3)], true),
        duty(3, DAY, &[8], false),
    ]);
    let of_validators = |store: &Store| -> Vec<_> {
        let reply = store.history(&request_for(Period::Day), DAY).unwrap();
        let counts = |of: hearth_api::history::ValidatorTally| {
            let Tally { done, missed, included, mean_delay_milli, .. } = of.tally;
            (of.validator.get(), done, missed, included, mean_delay_milli)
        };
        reply.validators.into_iter().map(counts).collect()
    };
    assert_eq!(of_validators(&store), [(7, 2, 0, 2, Some(2_000)), (8, 2, 0, 1, Some(2_000))]);

    store.keep(&found(duty(3, DAY, &[8], false), &[None], false)).unwrap();
    assert_eq!(of_validators(&store), [(7, 2, 0, 2, Some(2_000)), (8, 2, 0, 1, Some(2_000))]);
    store.keep(&found(duty(3, DAY, &[8], false), &[None], true)).unwrap();
    assert_eq!(of_validators(&store), [(8, 1, 1, 1, Some(2_000)), (7, 2, 0, 2, Some(2_000))]);
    let misses = DutiesRequest { only_misses: true, ..DutiesRequest::default() };
    let slots =
        |reply: DutiesReply| reply.duties.iter().map(|duty| duty.slot.get()).collect::<Vec<_>>();
    assert_eq!(
        slots(store.duties(&misses).unwrap()),
        [3],
        "the other operators performed the missed duty"
    );
    let total = store.history(&request_for(Period::Day), DAY).unwrap().total;
    assert_eq!((total.done, total.missed, total.mean_sent_ms), (3, 1, Some(40)));
}

#[test]
fn file_of_the_first_version_is_migrated() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history.sqlite");
    let old = Connection::open(&path).unwrap();
    let old_tables =
        TABLES.replace("        sent INTEGER NOT NULL DEFAULT 0, included INTEGER NOT NULL DEFAULT 0, delay INTEGER NOT NULL DEFAULT 0,\n", "");
    assert_ne!(old_tables, TABLES);
    old.execute_batch(&format!("{old_tables} PRAGMA user_version = 1;")).unwrap();
    let mut record = serde_json::to_value(duty(1, DAY, &[7], false)).unwrap();
    record.as_object_mut().unwrap().remove("on_chain");
    let hour = number(DAY / HOUR_MS);
    let cluster = CLUSTER.as_bytes().as_slice();
    old.execute(
        "INSERT INTO duties VALUES (?1, 1, ?2, ?3, 0, ?4)",
        params![cluster, DutyKind::Attester.number(), hour, record.to_string()],
    )
    .unwrap();
    old.execute("INSERT INTO validators VALUES (?1, ?2, 7, 1, 0, 40)", params![cluster, hour])
        .unwrap();
    drop(old);

    let mut store = Store::open(&path).unwrap();
    assert_eq!(store.history(&request_for(Period::Day), DAY).unwrap().total, counted(1, 0));
    store.keep(&found(duty(1, DAY, &[7], false), &[Some(1)], true)).unwrap();
    let expected = Tally { included: 1, mean_delay_milli: Some(1_000), ..counted(1, 0) };
    assert_eq!(store.history(&request_for(Period::Day), DAY).unwrap().total, expected);
}

#[test]
fn file_without_the_newer_tables_gets_them_and_stays_readable_for_its_program() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history.sqlite");
    let old = Connection::open(&path).unwrap();
    old.execute_batch(&format!("{TABLES} PRAGMA user_version = 2;")).unwrap();
    let included = found(duty(1, DAY, &[7], false), &[Some(1)], true);
    let mut record = serde_json::to_value(&included).unwrap();
    record["on_chain"].as_object_mut().unwrap().remove("network").unwrap();
    old.execute(
        "INSERT INTO duties VALUES (?1, 1, ?2, ?3, 0, ?4)",
        params![
            CLUSTER.as_bytes().as_slice(),
            DutyKind::Attester.number(),
            number(DAY / HOUR_MS),
            record.to_string()
        ],
    )
    .unwrap();
    drop(old);

    let mut store = Store::open(&path).unwrap();
    assert_eq!(store.duties(&DutiesRequest::default()).unwrap().duties, [included]);
    let mut compared = found(duty(2, DAY, &[7], false), &[Some(1)], true);
    compared.on_chain.as_mut().unwrap().network = Some(NetworkVotes { on_time: 97, of: 100 });
    store.keep(&compared).unwrap();
    let after = store.performance(CLUSTER, (None, DAY)).unwrap().after;
    assert_eq!((after.votes, after.network_votes, after.network_on_time), (1, 100, 97));
    // Earlier programs rename a file with a higher number.
    let layout: i64 =
        store.connection.pragma_query_value(None, "user_version", |row| row.get(0)).unwrap();
    assert_eq!(layout, 2);
}

#[test]
fn lists_are_newest_first_filtered_and_paged() {
    let kept: Vec<DutyRecord> =
        (1..=6).map(|slot| duty(slot, DAY + slot, &[slot % 2], slot % 3 == 0)).collect();
    let (_folder, store) = store_with(&kept);
    let all = DutiesRequest::default();
    for (name, request, slots, more) in [
        ("all", all.clone(), vec![6, 5, 4, 3, 2, 1], false),
        ("misses", DutiesRequest { only_misses: true, ..all.clone() }, vec![6, 3], false),
        (
            "one validator",
            DutiesRequest { validator: Some(ValidatorIndex::new(1)), ..all.clone() },
            vec![5, 3, 1],
            false,
        ),
        ("a page", DutiesRequest { limit: Some(2), ..all.clone() }, vec![6, 5], true),
        (
            "the next",
            DutiesRequest { limit: Some(2), before: Some(Slot::new(5)), ..all.clone() },
            vec![4, 3],
            true,
        ),
        (
            "the last",
            DutiesRequest { limit: Some(2), before: Some(Slot::new(3)), ..all.clone() },
            vec![2, 1],
            false,
        ),
        (
            "one cluster",
            DutiesRequest { cluster: Some(CLUSTER), ..all.clone() },
            vec![6, 5, 4, 3, 2, 1],
            false,
        ),
        ("another cluster", DutiesRequest { cluster: Some(OTHER), ..all }, vec![], false),
    ] {
        let reply = store.duties(&request).unwrap();
        let found: Vec<u64> = reply.duties.iter().map(|duty| duty.slot.get()).collect();
        assert_eq!((found, reply.more), (slots, more), "{name}");
    }
}

#[test]
fn lists_do_not_read_or_sort_all_duties() {
    let (_folder, store) = store_with(&[]);
    for cluster in [None, Some(CLUSTER)] {
        for only_misses in [false, true] {
            let query =
                list_query(&DutiesRequest { cluster, only_misses, ..DutiesRequest::default() });
            let mut plan =
                store.connection.prepare(&format!("EXPLAIN QUERY PLAN {query}")).unwrap();
            let steps = plan
                .query_map(params![None::<i64>, 1], |row| row.get::<_, String>("detail"))
                .unwrap();
            let steps = steps.collect::<Result<Vec<_>, _>>().unwrap().join("; ");
            // There are few misses. Of all duties, only those of an hour or a slot may be sorted.
            let is_short = if only_misses {
                steps.contains("USING INDEX missed_duties")
            } else {
                !steps.contains("TEMP B-TREE FOR ORDER BY")
            };
            assert!(is_short, "{query}: {steps}");
        }
    }
}

#[test]
fn duties_older_than_a_month_are_removed() {
    let (_folder, mut store) = store_with(&[duty(1, DAY, &[7], false)]);
    store.keep(&duty(2, DAY + (KEPT_HOURS + 1) * HOUR_MS, &[7], false)).unwrap();
    let reply = store.duties(&DutiesRequest::default()).unwrap();
    assert_eq!(reply.duties.len(), 1);
    let rows: i64 = store
        .connection
        .query_row("SELECT count(*) FROM validators", [], |row| row.get(0))
        .unwrap();
    assert_eq!(rows, 1);
}

#[test]
fn old_duties_are_removed_also_after_the_clock_was_ahead() {
    let (_folder, mut store) =
        store_with(&[duty(9, 2 * DAY, &[7], false), duty(1, DAY, &[7], false)]);
    store.keep(&duty(2, DAY + (KEPT_HOURS + 1) * HOUR_MS, &[7], false)).unwrap();
    let reply = store.duties(&DutiesRequest::default()).unwrap();
    let slots: Vec<u64> = reply.duties.iter().map(|duty| duty.slot.get()).collect();
    assert_eq!(slots, [9, 2]);
}

#[test]
fn unreadable_file_is_renamed_and_replaced() {
    type Spoil = fn(&Path);
    let newer: Spoil = |path| {
        let connection = Connection::open(path).unwrap();
        connection.pragma_update(None, "user_version", SCHEMA_VERSION + 1).unwrap();
    };
    let garbage: Spoil = |path| std::fs::write(path, "no database".repeat(500)).unwrap();
    let zeros: Spoil = |path| std::fs::write(path, [0; 8_192]).unwrap();
    let half: Spoil = |path| {
        let mut store = Store::open(path).unwrap();
        (1..99).for_each(|slot| store.keep(&duty(slot, DAY, &[7], false)).unwrap());
        drop(store);
        let whole = std::fs::read(path).unwrap();
        std::fs::write(path, &whole[..whole.len() / 2]).unwrap();
    };
    for (name, spoil) in
        [("garbage", garbage), ("zeros", zeros), ("half", half), ("a newer version's", newer)]
    {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.sqlite");
        let unreadable = folder.path().join("history.unreadable.sqlite");
        std::fs::write(&unreadable, "an earlier one").unwrap();
        spoil(&path);
        let mut store = Store::open(&path).unwrap();
        store.keep(&duty(1, DAY, &[7], false)).unwrap();
        assert!(folder.path().join("history.unreadable-2.sqlite").exists(), "{name}");
        assert_eq!(std::fs::read(&unreadable).unwrap(), b"an earlier one", "{name}");
        drop(store);
        let store = Store::open(&path).unwrap();
        assert_eq!(store.duties(&DutiesRequest::default()).unwrap().duties.len(), 1, "{name}");
    }
}

#[test]
fn history_has_no_file_in_mapped_memory() {
    let (folder, _store) = store_with(&[duty(1, DAY, &[7], false)]);
    let exists = |name| folder.path().join(name).exists();
    assert_eq!(["history.sqlite-wal", "history.sqlite-shm"].map(exists), [true, false]);
}

#[test]
fn locked_history_keeps_its_name() {
    let (folder, store) = store_with(&[duty(1, DAY, &[7], false)]);
    drop(store);
    let path = folder.path().join("history.sqlite");
    let other = Connection::open(&path).unwrap();
    other.execute_batch("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE").unwrap();
    assert!(Store::open(&path).is_err());
    drop(other);
    let store = Store::open(&path).unwrap();
    assert_eq!(store.duties(&DutiesRequest::default()).unwrap().duties.len(), 1);
}
