//! An example alert of each kind. The handbook (the document with all runbooks) is generated from
//! these, and they also provide the list of valid alert codes.

use hearth_api::alerts::AlertKind;
use hearth_api::channels::ChannelKind;
use hearth_text::text;

/// The example cluster has this many operators signing.
const HERE: u8 = 2;
/// The example cluster needs this many operators.
const NEEDED: u8 = 3;

/// Whether a kind of alert has this code.
pub fn is_alert_code(code: &str) -> bool {
    examples().iter().any(|kind| kind.code() == code)
}

/// Returns one alert of each kind, with the most severe kinds first. Names and values are
/// placeholders. `NotSigning` appears twice, because it has two runbooks.
pub(crate) fn examples() -> Vec<AlertKind> {
    let name = text!("runbook.anOperator");
    let reason = text!("runbook.aReason");
    let seat = 1;
    let here = HERE;
    let needed = NEEDED;
    let validators = 1;

    let stopped = [
        AlertKind::NotSigning { here, needed, missing: vec![name.clone()], reason: None },
        AlertKind::NotSigning { here, needed, missing: Vec::new(), reason: Some(reason.clone()) },
        AlertKind::Slashed { validators },
        AlertKind::SignedElsewhere { validators },
        AlertKind::Doppelganger { validators, validator: "1234".into(), is_confirmed: false },
        AlertKind::NoBeaconNode {
            known: 1,
            outdated: 0,
            upgrade: None,
            state: hearth_api::beacons::BeaconState::Silent,
            unexpected: None,
            address_problem: None,
            excuse: None,
        },
        AlertKind::DutiesMissed { missed: 3, lost_payload: None },
        AlertKind::DutiesMissed { missed: 1, lost_payload: Some(1234) },
        AlertKind::BudgetUsed { used: 17, allowed: 67 },
        AlertKind::LeftOut { folder: "clusters/family".into(), reason: reason.clone() },
        AlertKind::OtherChain,
        AlertKind::NoFinality,
        AlertKind::ClockOff { offset_ms: 400 },
        AlertKind::NodeKeepsExiting { times: 3, latest: "14:03".into(), reason: None },
        AlertKind::SlowStart { waiting_for: text!("starting.keyShares") },
    ];

    let operators = [
        AlertKind::OperatorOffline { seat, name: name.clone(), here, needed },
        AlertKind::OperatorNotSigning { seat, name: name.clone(), here, needed },
        AlertKind::OperatorEquivocated { seat, name: name.clone() },
        AlertKind::IncompatibleVersion { seat, name: name.clone(), reason: reason.clone() },
        AlertKind::PeerSlow { seat, name: name.clone(), limit_ms: 235 },
        AlertKind::RelayOnly { seat, name: name.clone() },
        AlertKind::ChangeRequested { seat: 2, name: name.clone() },
        AlertKind::WrongFeeRecipient { slot: 1234, paid: "0x…".into(), expected: "0x…".into() },
        AlertKind::PreferencesMissing { slot: 1234 },
        AlertKind::PreferencesConflict { names: vec![name.clone()], detail: reason.clone() },
        AlertKind::FeesWanted { fee_recipient: "0x…".into(), names: vec![name.clone()], needed },
    ];

    let url = || "http://127.0.0.1:5052".to_owned();
    let computer = [
        AlertKind::BeaconNodeDown {
            url: url(),
            outdated: false,
            upgrade: None,
            state: hearth_api::beacons::BeaconState::Silent,
            unexpected: None,
            address_problem: None,
        },
        AlertKind::BeaconNodeSlow { url: url(), limit_ms: 1_000 },
        AlertKind::BlocksUnreadable { error: "status 500".into() },
        AlertKind::DiskLow { free_mib: 900, full_in_days: None },
        AlertKind::ClientFails { reason: reason.clone(), exit: None },
        AlertKind::LidoExit { reason: reason.clone() },
        AlertKind::LidoFees { reason: reason.clone() },
        AlertKind::SafeShortfall { reason: reason.clone(), certain: true },
        AlertKind::SafeChanged { reason: reason.clone() },
        AlertKind::SafeTransactionUnknown { nonce: 2, reason: reason.clone() },
        AlertKind::SafeUnreadable { reason: reason.clone() },
        AlertKind::UnannouncedRequest { reason: reason.clone(), requests: Vec::new() },
        AlertKind::ClientsDisk { reason: reason.clone() },
        AlertKind::ClientsExposed { reason: reason.clone() },
        AlertKind::CheckpointUnconfirmed { reason: reason.clone() },
        AlertKind::ClientVersion { reason: reason.clone() },
        AlertKind::OnBattery { minutes_left: None },
        AlertKind::NodeAway { minutes: 60, asleep: true, missed: 3, unknown: 0, unknown_epochs: 0 },
        AlertKind::NodeExited { at: "14:03".into(), reason: None },
        AlertKind::ChannelFails { channel: 1, kind: ChannelKind::Ntfy, goes_to: "ntfy.sh".into() },
        AlertKind::AlertsNotSent { reason: reason.clone() },
        AlertKind::LocalSocketFailed { reason: reason.clone() },
        AlertKind::FeatureUnavailable {
            features: vec![hearth_api::incidents::UnavailableFeature {
                feature: "metrics".into(),
                target: "127.0.0.1:3620".into(),
                reason: reason.clone(),
            }],
        },
        AlertKind::SignerInNode { reason: reason.clone() },
        AlertKind::TaskRestarted { tasks: vec!["the search for relays".into()] },
        AlertKind::ConnectionFlood { address: None },
        AlertKind::UpdateUndone { version: "0.2.0".into(), reason: reason.clone() },
    ];

    let owner = || "0x…".to_owned();
    let operators_of = || "12, 220, 221, 223".to_owned();
    let chain = [
        AlertKind::OtherWithdrawalAddress { validators, found: owner(), planned: owner() },
        AlertKind::NewRules {
            days: 20,
            from_ms: 1_800_000_000_000,
            release: None,
            checked: false,
            provisional: false,
            upgrade: Some(hearth_types::IZAR.into()),
        },
        AlertKind::IzarForeignKey { validators, names: Vec::new() },
        AlertKind::IzarNoAddress { validators },
        AlertKind::IzarDeadline {
            validators,
            deadline_ms: Some(1_800_000_000_000),
            has_passed: false,
        },
        AlertKind::IzarNoSigner {
            validators,
            reason: text!("split.noSigner", reason = text!("split.none")),
            can_split: true,
        },
        AlertKind::SplitKeyDiffers { validators },
        AlertKind::SplitsUnavailable { reason: reason.clone() },
        AlertKind::SplitTrialFails,
        AlertKind::SplitEnding { validators, until_ms: 1_830_000_000_000 },
        AlertKind::SplitOffered { seat: 2, name: "Sam".into() },
        AlertKind::SplitTableMissing { reason: None },
        AlertKind::BlockUnfit { slot: 1234 },
        AlertKind::IzarTransactionPending { validators, is_late: false },
        AlertKind::OperatorsNotReady {
            from_ms: 1_800_000_000_000,
            upgrade: Some("Gloas".into()),
            outdated: vec![name],
            attests: true,
        },
        AlertKind::OperatorsOutdated {
            from_ms: 1_800_000_000_000,
            names: vec!["Sam".into()],
            loses_blocks: true,
        },
        AlertKind::ProposerConfigDiffers { names: vec!["Sam".into()] },
        AlertKind::ProposerConfigUnusable { reason: String::new() },
        AlertKind::ForkMissing {
            from_ms: 1_800_000_000_000,
            upgrade: Some("Gloas".into()),
            reason: text!("alert.forkMissing.hearth", urls = "http://127.0.0.1:5052"),
        },
        AlertKind::OperatorsLackFork {
            from_ms: 1_800_000_000_000,
            upgrade: Some("Gloas".into()),
            names: vec![text!("operator.number", number = 2)],
            unknown: Vec::new(),
        },
        AlertKind::LargeBlocksAtRisk { names: vec!["Sam".into()], upload_mbit: 100 },
        AlertKind::NoBuilders { from_ms: 1_800_000_000_000, closest: None },
        AlertKind::Leaving { validators, days: 1, unsigned: 1, announced_by: Vec::new() },
        AlertKind::SsvLiquidated { owner: owner(), operators: operators_of(), validators },
        AlertKind::SsvBalanceLow { owner: owner(), operators: operators_of(), days: 20 },
        AlertKind::SsvOperatorLeft { operator: 12, name: None, too_few: false },
        AlertKind::SsvRemoved { owner: owner(), operators: operators_of(), validators },
        AlertKind::SsvFeeAnnounced {
            operator: 12,
            name: None,
            current: "1".into(),
            announced: "2".into(),
        },
        AlertKind::SsvCopied { validators, validator: "0x…".into(), acute: true },
        AlertKind::SsvMisses { owner: owner(), validators },
        AlertKind::SsvAfterIzar { owner: owner(), validators },
        AlertKind::SsvContractReplaced { owner: owner(), validators },
        AlertKind::SsvIgnored { owner: owner(), validators, reason: reason.clone() },
        AlertKind::SsvRegistry { reason: reason.clone() },
        AlertKind::SsvLeftOut { validators },
        AlertKind::SsvCommitteesFail,
        AlertKind::SsvCopiesUnknown { reason: text!("runbook.aReason") },
        AlertKind::SsvUnknown { reason },
        AlertKind::SsvUnread,
    ];

    stopped.into_iter().chain(operators).chain(computer).chain(chain).collect()
}
