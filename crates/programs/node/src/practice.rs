//! Keeps a practice node away from real keys and from other computers, by refusing such requests.
//!
//! A practice node runs on a simulated chain. It's part of either a temporary demo or a *practice
//! run* (`rehearsal` in code), in which the owner sets up a cluster and Hearth plays the other
//! operators. A practice run has its own network, so it can allow a few more requests than a demo.

use std::sync::Arc;

use hearth_api::commands::{ChangeSettingsRequest, CommitteeRequest, Request, Responder};
use hearth_api::error::UiError;
use hearth_api::forming::OwnSeat;
use hearth_api::rehearsal::MAX_PRACTICE_OPERATORS;
use hearth_api::ssv::SsvTask;
use hearth_api::ssv_operator::SsvOperatorRequest;
use hearth_settings::Settings;
use hearth_text::text;
use hearth_types::Network;
use serde_json::Value;

/// The settings that a practice node may change, because none of them points to another computer.
const LOCAL_KEYS: &[&str] = &[
    "nickname",
    "graffiti",
    "keep-awake",
    "battery-limit",
    "explain-duties",
    "builders",
    "gas-limit",
];

/// Wraps a request handler. On a practice node, it refuses unsafe requests before the handler sees
/// them.
pub(crate) struct PracticeGuard<H> {
    handler: Arc<H>,
    /// The settings of a practice node, or `None` if this is a real node.
    practice: Option<Settings>,
}

impl<H> PracticeGuard<H> {
    pub(crate) fn new(handler: H, settings: Settings) -> Self {
        let practice = if settings.is_practice() { Some(settings) } else { None };
        Self { handler: Arc::new(handler), practice }
    }
}

impl<H: Responder> Responder for PracticeGuard<H> {
    async fn respond(self: Arc<Self>, mut request: Request) -> Result<Value, UiError> {
        if let Some(settings) = &self.practice {
            if let Request::FindBeacons(search) = &mut request
                && search.urls.is_empty()
            {
                // An empty list would search the usual ports, and find real beacon nodes.
                search.urls.clone_from(&settings.beacon_nodes);
            }
            if let Some(message) = refusal(&request, settings) {
                return Err(UiError {
                    message,
                    ..UiError::value_refused(text!("practice.remedy"))
                });
            }
        }
        Box::pin(Arc::clone(&self.handler).respond(request)).await
    }
}

/// Returns why a practice node refuses a request, or `None` if it's allowed. The match has no
/// wildcard, so a new command won't compile until someone decides about it.
fn refusal(request: &Request, settings: &Settings) -> Option<String> {
    use Request::*;

    let no_network = || Some(text!("practice.noNetwork"));
    let no_clients = || Some(text!("practice.noClients"));
    let no_keys = || Some(text!("practice.noKeys"));
    let is_demo = !settings.is_practice_run();
    match request {
        // Real Ethereum clients, updates and notification channels.
        SuggestClients(_) | ChangeClients(_) | SearchHome(_) => no_clients(),
        FindBeacons(search) if search.urls != settings.beacon_nodes => no_clients(),
        FindBeacons(_) => None,
        Update(_) => Some(text!("practice.noUpdates")),
        SetChannel(_) | TestChannel(_) | SetHeartbeat(_) | AllowContact(_) => {
            Some(text!("practice.noChannels"))
        }

        // Requests that could bring in real keys. `MoveIn` imports from Charon, and `BringBack`
        // restores a backup.
        MoveIn(_)
        | FindKeystores(_)
        | OpenKeystores(_)
        | SsvOpenKeystores(_)
        | OldClient(_)
        | SsvOperator(SsvOperatorRequest::Import { .. }) => no_keys(),
        // A practice run's files can be told from real ones by their network, but a demo's can't.
        CheckDeposit(check) if check.keyshares.is_some() && is_demo => no_keys(),
        PrepareStake(prepare) if prepare.keyshares.is_some() && is_demo => no_keys(),
        BringBack(_) | SsvOperator(_) if is_demo => no_keys(),
        CheckDeposit(_) | PrepareStake(_) | BringBack(_) | SsvOperator(_) => None,

        // SSV tasks are only allowed on the practice network, and without other operators' servers.
        SsvStart(start) if is_demo || start.network != Network::practice().name => no_network(),
        SsvStart(start) => match &start.task {
            SsvTask::PlanSplit { .. } | SsvTask::Split { .. } => no_keys(),
            SsvTask::Create { ceremony, .. } => {
                let names_server = ceremony.servers.iter().any(|server| !server.address.is_empty());
                if names_server { no_network() } else { None }
            }
            SsvTask::Operators { .. }
            | SsvTask::LoadDirectory
            | SsvTask::Suggest { .. }
            | SsvTask::Check { .. }
            | SsvTask::Watch { .. }
            | SsvTask::Prepare { .. } => None,
        },

        // Requests and settings that could reach another computer.
        SetReach(_) | PrepareRecord(_) | SetDefinition(_) | NameSeat(_) | SignDeposits(_)
        | FetchDeposits(_) => no_network(),
        ChangeSettings(change) if !stays_local(change) => no_network(),
        ChangeSettings(_) => None,
        ChangeConfig(change) => {
            let is_local = change.edits.iter().all(|edit| LOCAL_KEYS.contains(&edit.key.as_str()));
            if is_local { None } else { no_network() }
        }

        // Forming a cluster or an SSV committee is allowed if it's small enough to simulate, and
        // has no network addresses.
        PlanCluster(plan) if plan.operators > MAX_PRACTICE_OPERATORS => {
            Some(text!("practice.operators", most = MAX_PRACTICE_OPERATORS))
        }
        PlanCluster(plan) if has_address(&plan.seat) => no_network(),
        PlanChange(plan) if has_address(&plan.seat) => no_network(),
        TakeSeat(take) if has_address(&take.seat) => no_network(),
        PlanCluster(_) | PlanChange(_) | TakeSeat(_) => None,

        Committee(CommitteeRequest::Plan { terms, .. })
            if terms.seats.len() > usize::from(MAX_PRACTICE_OPERATORS) =>
        {
            Some(text!("practice.operators", most = MAX_PRACTICE_OPERATORS))
        }
        Committee(CommitteeRequest::Plan { seat, .. } | CommitteeRequest::Join { seat, .. }) => {
            if is_demo || has_address(seat) {
                no_network()
            } else {
                None
            }
        }
        Committee(CommitteeRequest::Choose { professionals }) => {
            let names_server = professionals.iter().any(|server| !server.address.is_empty());
            if names_server { no_network() } else { None }
        }

        // Everything else is allowed.
        Status(_)
        | Progress(_)
        | Duties(_)
        | ExplainDuty(_)
        | History(_)
        | Trends(_)
        | Performance(_)
        | Watch(_)
        | Charter(_)
        | ChangeCharter(_)
        | MonthlyReport(_)
        | Cluster(_)
        | Diversity(_)
        | WhatIf(_)
        | DescribeOperator(_)
        | Alerts(_)
        | Logs(_)
        | Checks(_)
        | Readiness(_)
        | ChooseIzar(_)
        | Settings(_)
        | ClientLog(_)
        | Display(_)
        | ChangeDisplay(_)
        | Disclosure(_)
        | Disclose(_)
        | Channels(_)
        | RemoveChannel(_)
        | SetQuietHours(_)
        | SetDigest(_)
        | MuteKind(_)
        | Snooze(_)
        | SetCause(_)
        | Keys(_)
        | BackUp(_)
        | PractiseRestore(_)
        | ConfirmClient(_)
        | ConfirmLostShare(_)
        | DestroyOldShares(_)
        | Deposit(_)
        | AnnounceDeposit(_)
        | ConfirmOperator(_)
        | PlanDeposits(_)
        | Stake(_)
        | ReportStake(_)
        | RecordValidator(_)
        | StakeAddress(_)
        | Forming(_)
        | ReadInvite(_)
        | ReadChange(_)
        | SaveInvite(_)
        | ReopenSeat(_)
        | Agree(_)
        | SetReady(_)
        | BeginCeremony(_)
        | LeaveForming(_)
        | Ssv(_)
        | SsvStop(_)
        | SsvFollow(_)
        | SsvDirectory(_)
        | Slashing(_)
        | SlashingExport(_)
        | SlashingImport(_)
        | Resume(_)
        | Exit(_)
        | SetFeeRecipient(_)
        | Away(_)
        | Drill(_)
        | PlanSplits(_)
        | ChangeSplits(_)
        | UploadSplit(_)
        | Restart(_)
        | Stop(_)
        | SkipStep(_)
        | PlanConsolidation(_)
        | PlanSeats(_)
        | LinkCode(_)
        | Committee(_)
        | SharedStake(_)
        | PrepareShared(_)
        | ChangeShared(_)
        | Config(_)
        | LoadProposerConfig(_) => None,
    }
}

/// Whether this operator's seat (its place in the cluster) sets a listening address, a public
/// address or a relay.
fn has_address(seat: &OwnSeat) -> bool {
    [&seat.listen, &seat.address, &seat.relay]
        .into_iter()
        .flatten()
        .any(|text| !text.trim().is_empty())
}

/// Whether a change only touches settings that can't point to another computer.
fn stays_local(change: &ChangeSettingsRequest) -> bool {
    // Copy the harmless fields. If the copy equals the original, no other field was set.
    let local = ChangeSettingsRequest {
        cluster: change.cluster,
        nickname: change.nickname.clone(),
        keep_awake: change.keep_awake,
        battery_limit: change.battery_limit,
        explain_duties: change.explain_duties,
        builders: change.builders,
        gas_limit: change.gas_limit.clone(),
        ..ChangeSettingsRequest::default()
    };
    *change == local
}

#[cfg(test)]
mod tests {
    use hearth_api::message::Role;
    use serde_json::json;

    use super::*;

    /// Handler that only returns its request as text.
    struct Echo;

    impl Responder for Echo {
        async fn respond(self: Arc<Self>, request: Request) -> Result<Value, UiError> {
            Ok(format!("{request:?}").into())
        }
    }

    async fn call(in_demo: bool, command: &str, request: &Value) -> Result<Value, UiError> {
        let settings = Settings {
            in_demo,
            beacon_nodes: vec!["http://127.0.0.1:7".into()],
            ..Settings::default()
        };
        let request = Request::read(Role::Cli, command, request.clone()).unwrap();
        Arc::new(PracticeGuard::new(Echo, settings)).respond(request).await
    }

    #[tokio::test]
    async fn only_a_practice_node_refuses_real_keys_and_other_computers() {
        for (command, request, reason) in [
            ("find_beacons", json!({"urls": ["http://node.example"]}), "simulated"),
            ("search_home", json!({}), "simulated"),
            (
                "allow_contact",
                json!({"goes_to": "ntfy.example", "allowed": true}),
                "doesn't send messages",
            ),
            ("find_keystores", json!({}), "real keys"),
            ("old_client", json!({"action": "find", "validators": []}), "real keys"),
            ("move_in", json!({"path": "/charon", "confirmed": true}), "real keys"),
            (
                "bring_back",
                json!({"path": "/backup", "passphrase": "a", "confirmed": true}),
                "real keys",
            ),
            ("set_reach", json!({"obol_relays": true}), "other computer"),
            ("set_definition", json!({"source": "https://plan.example"}), "other computer"),
            (
                "change_settings",
                json!({"nickname": "Sam", "time_servers": ["time.example"]}),
                "other computer",
            ),
            (
                "change_config",
                json!({"edits": [{"key": "testnet", "value": null}]}),
                "other computer",
            ),
            ("take_seat", json!({"seat": {"listen": "0.0.0.0:3610"}}), "other computer"),
            ("plan_cluster", json!({"operators": 8}), "up to 7"),
        ] {
            let refused = call(true, command, &request).await.unwrap_err();
            assert!(refused.message.contains(reason), "{command}: {refused}");
            assert!(call(false, command, &request).await.is_ok(), "{command}");
        }
    }

    #[test]
    fn rehearsal_uses_ssv_network_without_real_keys_networks_or_servers() {
        let demo = Settings { in_demo: true, ..Settings::default() };
        let rehearsal = Settings {
            testnet: hearth_settings::Testnet::from_network(&Network::practice()),
            ..demo.clone()
        };
        let task =
            |network: &str, task: Value| ("ssv_start", json!({"network": network, "task": task}));
        let create = |address: &str| json!({"kind": "create", "registration": {}, "ceremony": {"servers": [{"address": address}]}});
        let key = |action: &str| {
            ("ssv_operator", json!({"action": action, "file": "/key", "password": "a"}))
        };
        for ((command, fields), is_allowed) in [
            (task("practice", json!({"kind": "load_directory"})), true),
            (task("mainnet", json!({"kind": "load_directory"})), false),
            (task("practice", json!({"kind": "split", "file": "/a"})), false),
            (task("practice", create("")), true),
            (task("practice", create("dkg.example")), false),
            (("committee", json!({"action": "join", "link": "", "seat": {}})), true),
            (
                (
                    "committee",
                    json!({"action": "join", "link": "", "seat": {"relay": "relay.example"}}),
                ),
                false,
            ),
            (
                (
                    "committee",
                    json!({"action": "choose", "professionals": [{"address": "dkg.example"}]}),
                ),
                false,
            ),
            (key("create"), true),
            (key("import"), false),
        ] {
            let request = Request::read(Role::Window, command, fields.clone()).unwrap();
            assert_eq!(refusal(&request, &rehearsal).is_none(), is_allowed, "{fields}");
            assert!(refusal(&request, &demo).is_some(), "{fields}");
        }
    }

    #[tokio::test]
    async fn practice_node_takes_a_name_and_finds_only_its_own_beacon_node() {
        assert!(call(true, "change_settings", &json!({"nickname": "Sam"})).await.is_ok());
        let search = call(true, "find_beacons", &json!({})).await.unwrap();
        assert!(search.to_string().contains("127.0.0.1:7"), "{search}");
    }
}
