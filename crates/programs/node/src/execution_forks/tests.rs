use super::*;

// Mainnet's dates, in seconds.
const SHANGHAI: u64 = 1_681_338_455;
const FULU: u64 = 1_764_798_551;
const BPO_2: u64 = 1_767_747_671;
const GLOAS: u64 = 1_800_974_423;
/// An invented fork after Gloas.
const LATER: u64 = GLOAS + 5_000_000;

/// Geth 1.17.5 and 1.17.12 on an empty data directory for mainnet.
const OLD_GETH: ExecutionSchedule =
    ExecutionSchedule { chain_id: 1, current_s: None, next_s: Some(SHANGHAI), last_s: Some(BPO_2) };
const NEW_GETH: ExecutionSchedule = ExecutionSchedule { last_s: Some(GLOAS), ..OLD_GETH };

fn synced(current_s: u64, next_s: Option<u64>) -> ExecutionSchedule {
    ExecutionSchedule { chain_id: 1, current_s: Some(current_s), next_s, last_s: next_s }
}

fn required(network: &str, starts_s: &[u64]) -> RequiredForks {
    let starts_ms = Vec::from_iter(starts_s.iter().map(|seconds| seconds * 1_000));
    let newest_ms = starts_ms.last().copied().unwrap_or_default();
    RequiredForks { network: network.into(), newest_ms, starts_ms, managed_client: None }
}

/// Whether the clients are ready shortly before Gloas, and the first fork that one of them lacks.
fn outcome(required: &RequiredForks, clients: &[Option<ExecutionSchedule>]) -> (bool, Option<u64>) {
    let schedules = clients.iter().map(|schedule| ("url".to_owned(), *schedule)).collect();
    let readiness = compare(required, schedules, UnixMillis::new((GLOAS - 1_000) * 1_000));
    (readiness.is_ready(), readiness.missing_fork_ms.map(|ms| ms / 1_000))
}

const READY: (bool, Option<u64>) = (true, None);
const UNKNOWN: (bool, Option<u64>) = (false, None);

#[test]
fn clients_are_only_ready_if_each_confirms_the_fork() {
    let required = required("mainnet", &[GLOAS]);
    for (name, clients, expected) in [
        ("up to date", &[Some(NEW_GETH)][..], READY),
        ("outdated", &[Some(OLD_GETH)], (false, Some(GLOAS))),
        ("no client", &[], UNKNOWN),
        ("no response", &[None], UNKNOWN),
        ("one of two is outdated", &[Some(OLD_GETH), Some(NEW_GETH)], (false, Some(GLOAS))),
        ("one of two is silent", &[None, Some(NEW_GETH)], UNKNOWN),
    ] {
        assert_eq!(outcome(&required, clients), expected, "{name}");
    }
}

#[test]
fn client_on_another_chain_is_neither_ready_nor_outdated() {
    const HOODI: u64 = 560_048;
    for (network, chain_id, client, expected) in [
        ("mainnet", HOODI, NEW_GETH, UNKNOWN),
        ("mainnet", HOODI, OLD_GETH, UNKNOWN),
        ("mainnet", 1_337, NEW_GETH, UNKNOWN),
        ("devnet", 1, NEW_GETH, UNKNOWN),
        ("devnet", 1_337, NEW_GETH, READY),
    ] {
        let client = Some(ExecutionSchedule { chain_id, ..client });
        let required = required(network, &[GLOAS]);
        assert_eq!(outcome(&required, &[client]), expected, "{chain_id} on {network}");
    }
}

#[test]
fn client_needs_every_required_fork() {
    let without_gloas = synced(BPO_2, None);
    for (name, starts_s, client, expected) in [
        ("nothing is scheduled", &[FULU][..], without_gloas, READY),
        ("all forks are from genesis", &[], synced(0, None), READY),
        ("both are missing", &[GLOAS, LATER], without_gloas, (false, Some(GLOAS))),
        ("one is missing", &[GLOAS, LATER], synced(BPO_2, Some(GLOAS)), (false, Some(LATER))),
        ("syncing hides the fork", &[FULU], OLD_GETH, UNKNOWN),
    ] {
        assert_eq!(outcome(&required("mainnet", starts_s), &[Some(client)]), expected, "{name}");
    }
}

#[test]
fn response_outlasts_a_restart_but_not_a_long_outage() {
    let mut response = LastResponse::default();
    for schedule in [OLD_GETH, NEW_GETH] {
        response.record(Some(schedule));
        (0..TOLERATED_FAILURES).for_each(|_| response.record(None));
        assert_eq!(response.schedule, Some(schedule));
    }
    response.record(None);
    assert_eq!(response.schedule, None);
}

#[test]
fn outdated_client_stays_outdated_until_it_responds_again() {
    let mut response = LastResponse { schedule: Some(OLD_GETH), failures: 0, is_outdated: true };
    (0..1_000).for_each(|_| response.record(None));
    assert_eq!(response.schedule, Some(OLD_GETH));
    response.record(Some(NEW_GETH));
    assert_eq!(response.schedule, Some(NEW_GETH));
}

#[test]
fn managed_client_is_asked_once_whatever_the_settings_name() {
    let forks = RequiredForks { managed_client: Some("managed".into()), ..required("hoodi", &[]) };
    for (configured, expected) in [
        (None, &["managed"][..]),
        (Some("managed"), &["managed"]),
        (Some("http://nas:8545"), &["http://nas:8545", "managed"]),
        (Some("https://rpc.example.org"), &["managed"]),
    ] {
        assert_eq!(Vec::from_iter(client_urls(configured.map(str::to_owned), &forks)), expected);
    }
}
