// Made from crates/services/api; do not edit. To refresh: UPDATE=1 cargo test -p hearth-api typescript

export const PROTOCOL = 1;
export const API_VERSION = 33;
export const HEARTBEAT_MS = 5000;
export const STALE_MS = 15000;
export const MAX_PRACTICE_OPERATORS = 7;
export const MAX_NAME_BYTES = 32;
export const MAX_LOG_LINES = 1000;
export const MAX_PAYMENT_DAYS = 3650;
export const REAL_MONEY_WARNING = "Testnets only. Don't use real money yet.";
export const NOTHING_CHANGED = "Nothing was changed. The node is running as before.";

export const GUIDES = {
  windows: "https://prysm.offchainlabs.com/docs/get-started/quickstart/",
  macos: "https://prysm.offchainlabs.com/docs/get-started/quickstart/",
  linux: "https://ethdocker.com",
  own_computer: "https://docs.dappnode.io",
};

export const SSV_PAGES = {
  mainnet: { app: "https://app.ssv.network", explorer: "https://explorer.ssv.network" },
  hoodi: { app: "https://app.hoodi.ssv.network", explorer: "https://explorer.ssv.network/hoodi" },
};

export const LIDO = [
  { network: "mainnet", vault: "0xB9D7934878B5FB9610B3fE8A5e441e8fad7E293f", feeRecipient: "0x388C818CA8B9251b393131C08a736A67ccB19297" },
  { network: "hoodi", vault: "0x4473dCDDbf77679A643BdB654dbd86D67F8d32f2", feeRecipient: "0x9b108015fe433F173696Af3Aa0CF7CDb3E104258" },
];

export const GLOAS_NETWORKS = ["mainnet", "hoodi", "sepolia"];

export const ETHER: Coin = { symbol: "ETH", gwei: 1000000000 };
export const PUBLIC_NETWORKS = [
  { name: "mainnet", chain: 1, test: false, coin: { symbol: "ETH", gwei: 1000000000 } },
  { name: "hoodi", chain: 560048, test: true, coin: { symbol: "ETH", gwei: 1000000000 } },
  { name: "sepolia", chain: 11155111, test: true, coin: { symbol: "ETH", gwei: 1000000000 } },
  { name: "gnosis", chain: 100, test: false, coin: { symbol: "GNO", gwei: 32000000000 } },
  { name: "chiado", chain: 10200, test: true, coin: { symbol: "GNO", gwei: 32000000000 } },
  { name: "goerli", chain: 5, test: true, coin: { symbol: "ETH", gwei: 1000000000 } },
];

export const PERIOD_STEP_MS = { day: 3600000, week: 21600000, month: 86400000 };

export const TYPED_FACTS: readonly NodeFact[] = ["provider", "country", "connection", "wake"];
export const CONDITION_FACTS: readonly NodeFact[] = ["program", "alerts", "checks", "beacon_nodes", "disk", "backup", "unseen"];
export const JUDGED_PARTS: readonly Dependency[] = ["beacon_node", "execution_client", "consensus_client", "provider", "connection"];
export const TYPED_PARTS: readonly Dependency[] = ["execution_client", "consensus_client", "provider", "signer", "system", "country"];
export const CLIENT_PARTS: readonly Dependency[] = ["execution_client", "consensus_client"];
export const ALERT_SUBJECT: readonly string[] = ["code", "seat", "url", "channel", "folder", "at", "from", "owner", "operators", "operator", "provisional"];
export const LOG_LEVELS: readonly LogLevel[] = ["error", "warn", "info", "debug", "trace"];
export const JUDGED_DUTIES: readonly DutyKind[] = ["proposer", "attester", "sync_message"];
export const SIGNING_STATES: readonly OperatorState[] = ["here", "slow"];
export const ABSENT_STATES: readonly OperatorState[] = ["not_signing", "dark"];
export const ALLOWS_DEPOSIT: readonly ChainCheck[] = ["following", "not_reported"];
export const SAME_LOCK: readonly LockCheck[] = ["proven", "confirmed"];
export const LOCK_NEEDS_MANUAL_CHECK: readonly LockCheck[] = ["not_reported", "in_validator_client"];
export const BACKUP_DONE: readonly BackupCheck[] = ["confirmed", "tested"];
export const BLOCKING_STAGES: readonly RequestStage[] = ["prepared", "sent", "in_block", "accepted"];
export const OPEN_STAGES: readonly RequestStage[] = ["prepared", "sent", "in_block", "accepted", "queued"];
export const PAYING_KINDS: readonly StakeKind[] = ["deposit", "add"];
export const CLIENTS_ON_THE_WAY: readonly ClientsStage[] = ["download", "checkpoint", "catching_up"];
export const WORKING_WAYS: readonly ReachWay[] = ["direct", "relay", "untested", "entered", "one_home"];

export type Commands = {
  status: { request: StatusRequest; reply: NodeView; acts: false };
  cluster: { request: ClusterRequest; reply: ClusterReply; acts: false };
  alerts: { request: AlertsRequest; reply: AlertsReply; acts: false };
  snooze: { request: SnoozeRequest; reply: AlertsReply; acts: true };
  set_cause: { request: SetCauseRequest; reply: AlertsReply; acts: true };
  logs: { request: LogsRequest; reply: LogsReply; acts: false };
  checks: { request: ChecksRequest; reply: ChecksReply; acts: true };
  readiness: { request: ReadinessRequest; reply: ReadinessReply; acts: false };
  choose_izar: { request: ChooseIzarRequest; reply: ReadinessReply; acts: true };
  duties: { request: DutiesRequest; reply: DutiesReply; acts: false };
  explain_duty: { request: ExplainDutyRequest; reply: ExplainDutyReply; acts: true };
  history: { request: HistoryRequest; reply: HistoryReply; acts: false };
  trends: { request: TrendsRequest; reply: TrendsReply; acts: false };
  performance: { request: PerformanceRequest; reply: PerformanceReply; acts: false };
  watch: { request: WatchRequest; reply: WatchReply; acts: true };
  diversity: { request: DiversityRequest; reply: DiversityReply; acts: false };
  what_if: { request: WhatIfRequest; reply: WhatIfReply; acts: false };
  charter: { request: CharterRequest; reply: CharterReply; acts: false };
  change_charter: { request: ChangeCharterRequest; reply: CharterReply; acts: true };
  monthly_report: { request: ReportRequest; reply: ReportReply; acts: false };
  describe_operator: { request: DescribeOperatorRequest; reply: DescribeOperatorReply; acts: true };
  disclosure: { request: DisclosureRequest; reply: DisclosureReply; acts: true };
  disclose: { request: DiscloseRequest; reply: DisclosureReply; acts: true };
  exit: { request: ExitRequest; reply: ExitReply; acts: true };
  set_fee_recipient: { request: SetFeeRecipientRequest; reply: SetFeeRecipientReply; acts: true };
  load_proposer_config: { request: LoadProposerConfigRequest; reply: LoadProposerConfigReply; acts: true };
  away: { request: AwayRequest; reply: AwayReply; acts: true };
  allow_contact: { request: AllowContactRequest; reply: AllowContactReply; acts: true };
  drill: { request: DrillRequest; reply: DrillReply; acts: true };
  plan_splits: { request: PlanSplitsRequest; reply: SplitPlan; acts: true };
  change_splits: { request: ChangeSplitsRequest; reply: SplitsView; acts: true };
  upload_split: { request: UploadSplitRequest; reply: UploadSplitReply; acts: true };
  find_beacons: { request: FindBeaconsRequest; reply: FindBeaconsReply; acts: true };
  search_home: { request: SearchHomeRequest; reply: SearchHomeReply; acts: true };
  settings: { request: SettingsRequest; reply: SettingsReply; acts: false };
  change_settings: { request: ChangeSettingsRequest; reply: SettingsReply; acts: true };
  config: { request: ConfigRequest; reply: ConfigReply; acts: false };
  change_config: { request: ChangeConfigRequest; reply: ChangeConfigReply; acts: true };
  skip_step: { request: SkipStepRequest; reply: SetupChoiceReply; acts: true };
  plan_consolidation: { request: PlanConsolidationRequest; reply: SetupChoiceReply; acts: true };
  display: { request: DisplayRequest; reply: DisplaySettings; acts: false };
  change_display: { request: ChangeDisplayRequest; reply: DisplaySettings; acts: true };
  suggest_clients: { request: ClientsOptions; reply: ClientsOffer; acts: true };
  change_clients: { request: ChangeClientsRequest; reply: ChangeClientsReply; acts: true };
  client_log: { request: ClientLogRequest; reply: ClientLogReply; acts: false };
  channels: { request: ChannelsRequest; reply: ChannelsReply; acts: false };
  set_channel: { request: SetChannelRequest; reply: ChannelsReply; acts: true };
  remove_channel: { request: RemoveChannelRequest; reply: ChannelsReply; acts: true };
  test_channel: { request: TestChannelRequest; reply: ChannelsReply; acts: true };
  set_quiet_hours: { request: SetQuietHoursRequest; reply: ChannelsReply; acts: true };
  set_digest: { request: SetDigestRequest; reply: ChannelsReply; acts: true };
  set_heartbeat: { request: SetHeartbeatRequest; reply: ChannelsReply; acts: true };
  mute_kind: { request: MuteKindRequest; reply: ChannelsReply; acts: true };
  keys: { request: KeysRequest; reply: KeysReply; acts: false };
  back_up: { request: BackUpRequest; reply: BackupReply; acts: true };
  practise_restore: { request: TestBackupRequest; reply: BackupReply; acts: true };
  progress: { request: ProgressRequest; reply: ProgressReply; acts: false };
  confirm_client: { request: ConfirmClientRequest; reply: KeysReply; acts: true };
  confirm_lost_share: { request: ConfirmLostShareRequest; reply: KeysReply; acts: true };
  destroy_old_shares: { request: DestroyOldSharesRequest; reply: DestroyOldSharesReply; acts: true };
  bring_back: { request: RestoreBackupRequest; reply: NewClusterReply; acts: true };
  move_in: { request: ImportCharonRequest; reply: NewClusterReply; acts: true };
  ssv_operator: { request: SsvOperatorRequest; reply: SsvOperatorReply; acts: true };
  deposit: { request: DepositRequest; reply: DepositReply; acts: false };
  check_deposit: { request: CheckDepositRequest; reply: DepositVerdict; acts: true };
  announce_deposit: { request: AnnounceDepositRequest; reply: AnnounceDepositReply; acts: true };
  confirm_operator: { request: ConfirmOperatorRequest; reply: ConfirmOperatorReply; acts: true };
  plan_deposits: { request: PlanDepositsRequest; reply: PlanDepositsReply; acts: false };
  sign_deposits: { request: SignDepositsRequest; reply: SignDepositsReply; acts: true };
  fetch_deposits: { request: FetchDepositsRequest; reply: FetchDepositsReply; acts: true };
  stake: { request: StakeRequest; reply: StakeReply; acts: true };
  prepare_stake: { request: PrepareStakeRequest; reply: PrepareStakeReply; acts: true };
  report_stake: { request: ReportStakeRequest; reply: StakeView; acts: true };
  record_validator: { request: RecordValidatorRequest; reply: StakeView; acts: true };
  stake_address: { request: StakeAddressRequest; reply: StakeAddressReply; acts: true };
  shared_stake: { request: SharedStakeRequest; reply: SharedStakeView; acts: false };
  prepare_shared: { request: PrepareSharedRequest; reply: PrepareSharedReply; acts: true };
  change_shared: { request: ChangeSharedRequest; reply: SharedStakeView; acts: true };
  find_keystores: { request: FindKeystoresRequest; reply: FindKeystoresReply; acts: true };
  open_keystores: { request: OpenKeystoresRequest; reply: OpenKeystoresReply; acts: true };
  old_client: { request: OldClientRequest; reply: OldClientReply; acts: true };
  forming: { request: FormingRequest; reply: FormingReply; acts: true };
  plan_cluster: { request: PlanClusterRequest; reply: FormingReply; acts: true };
  plan_change: { request: PlanChangeRequest; reply: FormingReply; acts: true };
  set_reach: { request: SetReachRequest; reply: FormingReply; acts: true };
  read_invite: { request: ReadInviteRequest; reply: InviteReply; acts: true };
  link_code: { request: LinkCodeRequest; reply: LinkCode; acts: true };
  read_change: { request: ReadChangeRequest; reply: InviteReply; acts: true };
  take_seat: { request: TakeSeatRequest; reply: FormingReply; acts: true };
  prepare_record: { request: CreateEnrRequest; reply: FormingReply; acts: true };
  set_definition: { request: SetDefinitionRequest; reply: FormingReply; acts: true };
  save_invite: { request: SaveInviteRequest; reply: FormingReply; acts: true };
  name_seat: { request: AssignSeatRequest; reply: FormingReply; acts: true };
  reopen_seat: { request: ReopenSeatRequest; reply: FormingReply; acts: true };
  agree: { request: ConfirmWordsRequest; reply: FormingReply; acts: true };
  set_ready: { request: SetReadyRequest; reply: FormingReply; acts: true };
  begin_ceremony: { request: BeginCeremonyRequest; reply: FormingReply; acts: true };
  leave_forming: { request: LeaveFormingRequest; reply: FormingReply; acts: true };
  plan_seats: { request: PlanSeatsRequest; reply: SeatPlan; acts: true };
  committee: { request: CommitteeRequest; reply: CommitteeReply; acts: true };
  ssv: { request: SsvRequest; reply: SsvReply; acts: true };
  ssv_start: { request: SsvStartRequest; reply: SsvReply; acts: true };
  ssv_open_keystores: { request: SsvKeystoresRequest; reply: SsvReply; acts: true };
  ssv_directory: { request: SsvDirectoryRequest; reply: SsvDirectoryReply; acts: true };
  ssv_stop: { request: SsvStopRequest; reply: SsvReply; acts: true };
  ssv_follow: { request: SsvFollowRequest; reply: SsvReply; acts: true };
  slashing: { request: SlashingRequest; reply: SlashingReply; acts: false };
  slashing_export: { request: SlashingExportRequest; reply: SlashingExportReply; acts: true };
  slashing_import: { request: SlashingImportRequest; reply: SlashingImportReply; acts: true };
  resume: { request: ResumeRequest; reply: ResumeReply; acts: true };
  update: { request: UpdateRequest; reply: UpdatesView; acts: true };
  restart: { request: RestartRequest; reply: RestartReply; acts: true };
  stop: { request: StopRequest; reply: StopReply; acts: true };
};

export type AbsenceReason = "restart" | "update" | "announced" | "drill";

export type AbsencesView = {
  /** The absences that haven't ended, ordered by operator. */
  current: Array<OperatorAbsence>,
  /** Request of this operator, if there is one. */
  request: OwnAbsenceRequest | null,
  /** Live drills that are proposed or in progress. */
  drills: Array<DrillView>,
  /** Ways to send messages to the other operators while their nodes are offline. */
  contacts: Array<ContactView>,
  /** Numbers of the operators that this node has sent a message to through `contacts`. */
  informed: Array<number>,
  /** Slot of the latest duty that this node has signed since its start. */
  signed: string | null, };

export type Account = { "kind": "told",
  /** Time of each stage on its node. */
  trace: Trace,
  /** Number of the operator that led the deciding round. */
  leader: number | null,
  /** The deciding round. */
  round: number | null,
  /** Numbers of the operators whose partial signature arrived there. */
  signers: Array<number>,
  /** Code of the reason if the duty failed there. */
  code: string | null,
  /** The true time minus the time on the operator's computer, if their node knows it. */
  clock_offset_ms: number | null, } | { "kind": "unsupported" } | { "kind": "silent" } | { "kind": "offline" };

export type AddressProblem = "localhost_in_container" | "container_host" | "other_container" | "outside_docker" | "outside_dappnode";

export type AddressProof = { "kind": "sender" } | { "kind": "pasted",
  /** The pasted text. */
  address: string, } | { "kind": "waived" };

export type AddressShare = {
  /** The address, with checksum. */
  address: string,
  /** Number of validators that use it. */
  validators: number, };

export type AfterReboot = "unknown" | "at_boot" | "without_key" | "after_unlock" | "at_sign_in" | "never";

export type Alert = {
  /** Kind of the alert, with its data. */
  kind: AlertKind,
  /** The affected cluster, or `None` if the alert concerns the whole node. */
  cluster: string | null,
  /** Severity of the alert. */
  severity: Severity,
  /** When the problem began, which can be before the alert was raised. */
  since_ms: number,
  /** When the problem went away, if the alert is being kept until it's clear that the problem
 * won't return. Such an alert doesn't affect the node's health. */
  recovering_since_ms: number | null,
  /** When the alert ended; `None` while it lasts. */
  resolved_ms: number | null,
  /** Summary in a few words without a full stop. */
  title: string,
  /** Description of the problem and its effect on the stake. */
  text: string,
  /** Suggested action for the owner; `None` if there is none. */
  action: string | null,
  /** Explains when alerts of this kind start and end. */
  why: string,
  /** Set if the owner has snoozed or muted the alert. The alert engine doesn't fill this in. */
  rests: Suppression | null,
  /** Troubleshooting steps, at most [`MAX_STEPS`]. Set for current alerts. */
  steps: Array<RunbookStep>,
  /** A sentence on what it costs to leave the problem for later. Set for current alerts. */
  waiting: string,
  /** What caused an alert that has ended, in the owner's words. Empty if the owner gave no cause,
 * and `None` if they haven't been asked yet. */
  cause: string | null, };

export type AlertKind = { "code": "not_signing",
  /** Operators that are online. */
  here: number,
  /** Operators needed to sign. */
  needed: number,
  /** Names of the missing operators. */
  missing: Array<string>,
  /** Why this node refuses to sign, if it does. */
  reason: string | null, } | { "code": "duties_missed",
  /** Duties missed since the start. */
  missed: number,
  /** The slot of the latest missed proposal, if its block is on chain but its payload isn't. */
  lost_payload?: number, } | { "code": "budget",
  /** Attestations that were late or missed within a day, beyond the network's own miss rate. */
  used: number,
  /** How many late or missed attestations the charter allows per month. */
  allowed: number, } | { "code": "operator_dark",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string,
  /** Operators that are online. */
  here: number,
  /** Operators needed to sign. */
  needed: number, } | { "code": "operator_not_signing",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string,
  /** Operators that sign. */
  here: number,
  /** Operators needed to sign. */
  needed: number, } | { "code": "node_away",
  /** Length of the absence. */
  minutes: number,
  /** Whether the computer slept. */
  asleep: boolean,
  /** Attestations from that time that aren't on chain. */
  missed: number,
  /** Attestations from that time whose result is unknown. */
  unknown: number,
  /** Epochs from Izar on for which it's unknown whether they had duties. */
  unknown_epochs?: number, } | { "code": "no_beacon_node",
  /** Number of beacon nodes. */
  known: number,
  /** Beacon nodes that do not support the current network upgrade. */
  outdated: number,
  /** The name of that upgrade, if it's known. */
  upgrade?: string,
  /** State of the first beacon node. */
  state: BeaconState,
  /** What kind of response came back, if the state is `unexpected_response`. */
  unexpected?: UnexpectedResponse,
  /** Why the address may not work from where the node runs, if the state is `silent`. */
  address_problem?: AddressProblem,
  /** Why the outage is less urgent than usual, if it is. */
  excuse?: BeaconExcuse, } | { "code": "beacon_node_down",
  /** Address of the beacon node. */
  url: string,
  /** Whether it does not support the current network upgrade. */
  outdated: boolean,
  /** The name of that upgrade, if it's known. */
  upgrade?: string,
  /** State of the beacon node. */
  state: BeaconState,
  /** What kind of response came back, if the state is `unexpected_response`. */
  unexpected?: UnexpectedResponse,
  /** Why the address may not work from where the node runs, if the state is `silent`. */
  address_problem?: AddressProblem, } | { "code": "beacon_node_slow",
  /** Address of the beacon node. */
  url: string,
  /** The response time at which a beacon node counts as slow. */
  limit_ms: number, } | { "code": "blocks_unreadable",
  /** Error of the first beacon node. */
  error: string, } | { "code": "peer_slow",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string,
  /** The round-trip time at which an operator counts as slow. */
  limit_ms: number, } | { "code": "clock_off",
  /** True time minus the computer's. */
  offset_ms: number, } | { "code": "disk_low",
  /** Free space. */
  free_mib: number,
  /** Days until the disk is full. */
  full_in_days: number | null, } | { "code": "on_battery",
  /** Minutes until the battery is empty. */
  minutes_left: number | null, } | { "code": "channel_fails",
  /** Number of the channel. */
  channel: number,
  /** Kind of the channel. */
  kind: ChannelKind,
  /** Target of the channel, without its secret part. */
  goes_to: string, } | { "code": "left_out",
  /** Name of the cluster's directory. */
  folder: string,
  /** The reason, as a sentence without its full stop. */
  reason: string, } | { "code": "contradicted",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string, } | { "code": "misfit",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string,
  /** The reason, as a sentence without its full stop. */
  reason: string, } | { "code": "slashed",
  /** Number of slashed validators. */
  validators: number, } | { "code": "other_withdrawal_address",
  /** Number of affected validators. */
  validators: number,
  /** Address on the chain. */
  found: string,
  /** Address in the plan. */
  planned: string, } | { "code": "signed_elsewhere",
  /** Number of affected validators. */
  validators: number, } | { "code": "doppelganger",
  /** Number of affected validators. */
  validators: number,
  /** The index of one affected validator, or the start of its public key. */
  validator: string,
  /** Whether there is evidence that no quorum signed. */
  is_confirmed: boolean, } | { "code": "other_chain" } | { "code": "no_finality" } | { "code": "leaving",
  /** Number of exiting validators. */
  validators: number,
  /** Whole days until the last exiting validator has no more duties. */
  days: number,
  /** How many of the exits no operator is known to have signed or announced. */
  unsigned: number,
  /** Names of the operators that have announced one of the exits. */
  announced_by: Array<string>, } | { "code": "lido_exit",
  /** Describes the requests, or why they can't be read, in whole sentences. */
  reason: string, } | { "code": "lido_fees",
  /** The validators and the rule, in whole sentences. */
  reason: string, } | { "code": "unannounced_request",
  /** The requests in whole sentences. */
  reason: string,
  /** IDs of all the requests, including those that `reason` counts but doesn't describe. */
  requests: Array<string>, } | { "code": "safe_changed",
  /** The difference, in whole sentences. */
  reason: string, } | { "code": "safe_transaction_unknown",
  /** Nonce of the latest such transaction. */
  nonce: number,
  /** The transaction, in whole sentences. */
  reason: string, } | { "code": "safe_shortfall",
  /** The amounts, in whole sentences. */
  reason: string,
  /** Whether this member's money is certainly missing. */
  certain: boolean, } | { "code": "safe_unreadable",
  /** The cause, in whole sentences. */
  reason: string, } | { "code": "fees_wanted",
  /** The proposed address. */
  fee_recipient: string,
  /** Names of the operators that propose it. */
  names: Array<string>,
  /** How many operators must propose the address for it to take effect. */
  needed: number, } | { "code": "preferences_conflict",
  /** Names of these operators. */
  names: Array<string>,
  /** What differs, as in the log. */
  detail: string, } | { "code": "preferences_missing",
  /** Slot of the latest such block. */
  slot: number, } | { "code": "wrong_fee_recipient",
  /** Slot of the latest such block. */
  slot: number,
  /** The address in the block. */
  paid: string,
  /** The validator's fee recipient. */
  expected: string, } | { "code": "change_requested",
  /** Number of the operator. */
  seat: number, name: string, } | { "code": "new_rules",
  /** Whole days until the upgrade. */
  days: number,
  /** When the upgrade activates. */
  from_ms: number,
  /** A Hearth release that supports the upgrade, if one is known. */
  release: string | null,
  /** Whether the node knows the publisher's newest release. */
  checked: boolean,
  /** Only set in alerts from version 0.3.0, which knew Heze from a draft. */
  provisional: boolean,
  /** The name of the upgrade, if it's known. */
  upgrade?: string, } | { "code": "izar_deadline",
  /** Number of these validators. */
  validators: number,
  /** When registration closes, if that is known. */
  deadline_ms: number | null, has_passed: boolean, } | { "code": "izar_no_address",
  /** Number of these validators. */
  validators: number, } | { "code": "izar_foreign_key",
  /** Number of these validators. */
  validators: number,
  /** The operators who say that they made the registrations. Empty if any is unclaimed. */
  names: Array<string>, } | { "code": "izar_no_signer",
  /** Number of these validators. */
  validators: number,
  /** Why their operators can't sign, in whole sentences. */
  reason: string,
  /** Whether the next step is to split the keys among the operators. */
  can_split?: boolean, } | { "code": "split_ending",
  /** Number of these validators. */
  validators: number,
  /** When the first of them ends. */
  until_ms: number, } | { "code": "split_offered",
  /** Number of the operator. */
  seat: number, name: string, } | { "code": "split_table_missing",
  /** Why the table can't be stored or was discarded, if that's known. */
  reason: string | null, } | { "code": "splits_unavailable", reason: string, } | { "code": "split_key_differs",
  /** Number of these validators. */
  validators: number, } | { "code": "split_trial_fails" } | { "code": "block_unfit",
  /** Slot of the latest such block. */
  slot: number, } | { "code": "izar_transaction_pending",
  /** Number of validators with such a transaction. */
  validators: number,
  /** Whether one would replace an earlier registration after the deadline. */
  is_late: boolean, } | { "code": "operators_not_ready",
  /** Start of the upgrade. */
  from_ms: number,
  /** The name of the upgrade, if it's known. */
  upgrade?: string,
  /** Operators whose clients don't support it. */
  outdated: Array<string>,
  /** Whether enough operators remain to sign. */
  attests: boolean, } | { "code": "operators_outdated",
  /** Start of Gloas. */
  from_ms: number,
  /** The operators who must update. */
  names: Array<string>,
  /** Whether blocks are affected too, because the cluster includes Charon. */
  loses_blocks: boolean, } | { "code": "proposer_config_differs",
  /** The operators that report this. */
  names: Array<string>, } | { "code": "proposer_config_unusable",
  /** Why not, as a whole sentence. */
  reason: string, } | { "code": "fork_missing",
  /** Start of the upgrade. */
  from_ms: number,
  /** The name of the upgrade, if it's known. */
  upgrade?: string,
  /** Says where that date came from and which clients are affected, in whole sentences. */
  reason: string, } | { "code": "operators_lack_fork",
  /** Start of the upgrade. */
  from_ms: number,
  /** The name of the upgrade, if it's known. */
  upgrade?: string,
  /** The operators that report this. */
  names: Array<string>,
  /** Operators that report nothing. */
  unknown: Array<string>, } | { "code": "large_blocks_at_risk",
  /** The operators who run Charon. */
  names: Array<string>,
  /** The upload that the operator who builds a block needs, in Mbit/s. */
  upload_mbit: number, } | { "code": "no_builders",
  /** Start of the upgrade. */
  from_ms: number,
  /** The count of the builder that is closest to a threshold. Absent if the owner lists none. */
  closest?: BuilderCount, } | { "code": "relay_only",
  /** Number of the operator. */
  seat: number,
  /** Name of the operator. */
  name: string, } | { "code": "node_exited",
  /** Local time of the exit, such as `14:03`. */
  at: string,
  /** The cause as a sentence without its full stop, if it is known. */
  reason: string | null, } | { "code": "node_keeps_exiting",
  /** Number of unexpected exits. */
  times: number,
  /** Local time of the latest exit. */
  latest: string,
  /** The cause of the latest exit, if it is known. */
  reason: string | null, } | { "code": "task_restarted",
  /** Names of these tasks. */
  tasks: Array<string>, } | { "code": "alerts_not_sent",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "local_socket_failed",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "feature_unavailable",
  /** These features, each with the cause. */
  features: Array<UnavailableFeature>, } | { "code": "signer_in_node",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "slow_start",
  /** The current startup step, worded to follow "Starting: …". */
  waiting_for: string, } | { "code": "connection_flood",
  /** Address from which most of them connect, if there is one. */
  address: string | null, } | { "code": "ssv_balance_low",
  /** Account that registered them. */
  owner: string,
  /** Numbers of their operators, such as `12, 220, 221, 223`. */
  operators: string,
  /** Whole days until they can be liquidated. */
  days: number, } | { "code": "ssv_liquidated",
  /** Account that registered them. */
  owner: string,
  /** Numbers of their operators. */
  operators: string,
  /** Number of validators. */
  validators: number, } | { "code": "ssv_removed",
  /** Account that had registered them. */
  owner: string,
  /** Numbers of their operators. */
  operators: string,
  /** Number of validators. */
  validators: number, } | { "code": "ssv_misses",
  /** Account that has registered them. */
  owner: string,
  /** Number of validators. */
  validators: number, } | { "code": "ssv_after_izar",
  /** Account that has registered them. */
  owner: string,
  /** Number of validators. */
  validators: number, } | { "code": "ssv_contract_replaced",
  /** Account that had registered them. */
  owner: string,
  /** Number of validators. */
  validators: number, } | { "code": "ssv_ignored",
  /** Account that has registered them. */
  owner: string,
  /** Number of validators. */
  validators: number,
  /** Why the first of these validators is ignored, as a sentence without its full stop. */
  reason: string, } | { "code": "ssv_registry",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "ssv_copied",
  /** Number of these validators. */
  validators: number,
  /** The abbreviated public key of the validator that is most at risk. */
  validator: string,
  /** Whether that validator could be slashed or miss duties as things stand. */
  acute: boolean, } | { "code": "ssv_left_out",
  /** Number of these validators. */
  validators: number, } | { "code": "ssv_committees_fail" } | { "code": "ssv_copies_unknown",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "ssv_operator_left",
  /** Number of the operator. */
  operator: number,
  /** The name that the operator claims in SSV's directory. */
  name?: string,
  /** Whether any validator is left with too few operators to sign. */
  too_few: boolean, } | { "code": "ssv_fee_announced",
  /** Number of the operator. */
  operator: number,
  /** The name that the operator claims in SSV's directory. */
  name?: string,
  /** The current yearly fee per 32 ETH of stake, in ETH. */
  current: string,
  /** The announced fee, in the same unit. */
  announced: string, } | { "code": "ssv_unknown",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "code": "ssv_unread" } | { "code": "client_fails",
  /** The problem in whole sentences. */
  reason: string,
  /** How the client exited, if the problem is that it keeps exiting. */
  exit?: ClientExit, } | { "code": "clients_disk",
  /** The problem in whole sentences. */
  reason: string, } | { "code": "clients_exposed",
  /** The folder and the remedy, in whole sentences. */
  reason: string, } | { "code": "checkpoint_unconfirmed",
  /** The problem in whole sentences. */
  reason: string, } | { "code": "client_version",
  /** The problem in whole sentences. */
  reason: string, } | { "code": "update_undone",
  /** Version that failed. */
  version: string,
  /** Description of the failure, as a sentence. */
  reason: string, };

export type AlertsReply = {
  /** Current alerts, most severe first. */
  current: Array<Alert>,
  /** Ended alerts, newest first. */
  past: Array<Alert>, };

export type AlertsRequest = {
  /** Maximum number of ended alerts to return. Defaults to zero. */
  past: number, };

export type AllowContactReply = Record<symbol, never>;

export type AllowContactRequest = {
  /** The server or address, as in [`ContactView::goes_to`]. */
  goes_to: string,
  /** Whether messages may be sent. */
  allowed: boolean, };

export type AnnounceDepositReply = Record<symbol, never>;

export type AnnounceDepositRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** State of the deposit. */
  progress: DepositProgress, };

export type AssignSeatRequest = { seat: number,
  /** ENR of the node, which begins with `enr:`. */
  record: string,
  /** Name of its operator. */
  nickname: string,
  /** The seat's address in the ceremony, `host:port`; may be empty. */
  address: string, };

export type AwayReply = {
  /** The next step, as a sentence. */
  sentence: string, };

export type AwayRequest = {
  /** When the absence ends, at most 72 hours from now. `None` means that the operator is back. */
  until_ms: number | null, };

export type BackUpRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Path of the new file, on the node's computer. */
  path: string,
  /** Passphrase for the new file. */
  passphrase: string, };

export type BackupCheck = "not_reported" | "confirmed" | "missing" | "tested";

export type BackupReply = {
  /** Path of the file. */
  path: string, bytes: number,
  /** The cluster's name. */
  cluster: string,
  /** The hash of the cluster lock. */
  lock_hash: string,
  /** The number of the operator that made the backup. */
  operator: number,
  /** The number of validators. The key share of each was decrypted and found in the lock. */
  validators: number,
  /** Creation time. */
  made_ms: number,
  /** The path of the emergency sheet, a document that is written next to a new backup. `None` if
 * it wasn't written. */
  sheet: string | null,
  /** Sentences about the parts of the node that aren't in the backup. */
  left_behind?: Array<string>, };

export type BeaconExcuse = "first_sync" | "no_cluster";

export type BeaconState = "unknown" | "ready" | "no_execution" | "stalled" | "refusing" | "syncing" | "other_network" | "outdated" | "silent" | "unexpected_response";

export type BeaconView = {
  /** The beacon node's address without secrets. */
  url: string,
  /** The client name and version that the beacon node reports. */
  version: string | null,
  /** The execution client behind this beacon node. Not every beacon node reports this. */
  execution_client: string | null,
  /** Whether the beacon node is usable, and if not, why. */
  state: BeaconState,
  /** What answered, if the state is `unexpected_response`. */
  unexpected?: UnexpectedResponse,
  /** Why the address may not work from where the node runs, if the state is `silent`. */
  address_problem?: AddressProblem,
  /** The slot of the beacon node's head block. */
  head_slot: string | null,
  /** How long the beacon node took to respond to a sync status request. */
  latency_ms: number | null,
  /** How long after the start of a slot the beacon node has that slot's block (the 95th
 * percentile of the last 20 blocks). */
  head_delay_ms: number | null, last_error: string | null,
  /** The error, if every request for a block has failed for an epoch. The beacon node is still
 * used for duties. */
  blocks_error?: string,
  /** The start times of the forks in the beacon node's schedule. Empty if the schedule is
 * unknown. */
  forks_ms?: Array<number>, };

export type BeginCeremonyRequest = {
  /** For a split whose old validator client hasn't returned a signing history through its
 * Keymanager API: the path of that history. Defaults to the one next to the keystores, if it
 * can be read without an export. */
  history?: string,
  /** For a split: whether to go on without any such file. */
  without_history?: boolean, };

export type BudgetStatus = {
  /** Budget of the month so far, from the notes of all operators. */
  month: VoteBudget,
  /** `allowed` is the budget for a whole month, and `used` is what the last 24 hours have used.
 * Both are based on this node's own observations. */
  day: VoteBudget, };

export type BuilderCount = { listed: number, unknown: number, operators: number, needed: number, };

export type BuilderList = {
  /** Number of the operator. */
  operator: number,
  /** One origin for each host. Another operator's are all public. */
  origins: Array<string>,
  /** Whether the operator uses no builders other than these. */
  is_complete: boolean, };

export type BuilderSupport = { host: string,
  /** Numbers of the operators that list it and have `builders` on. */
  listed_by: Array<number>,
  /** Numbers of the operators that may or may not use it. */
  unknown: Array<number>, };

export type BuildersView = {
  /** Whether this node is running with `builders` on. */
  enabled: boolean,
  /** Each builder that an operator is known to use, starting with the most widely used. */
  support: Array<BuilderSupport>,
  /** This node's list, and those that the other operators share. */
  lists: Array<BuilderList>, };

export type ChainCheck = "unknown" | "following" | "no_execution" | "syncing" | "no_beacon_node" | "offline" | "incompatible" | "not_reported";

export type Change = { "part": "node", "now": NodeInfo } | { "part": "network", "now": NetworkView | null } | { "part": "beacons", "now": Array<BeaconView> } | { "part": "cluster", "now": ClusterView } | { "part": "clusters", "now": Array<ClusterView> } | { "part": "left_out", "now": Array<FailedCluster> } | { "part": "checks", "now": Array<Check> } | { "part": "channels", "now": Array<ChannelView> } | { "part": "telling", "now": NotificationSettings } | { "part": "alerts", "now": Array<Alert> } | { "part": "health", "now": Health };

export type ChangeCharterRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, change: CharterChange, };

export type ChangeClientsReply = {
  /** How the change affects the clients' data and the clusters, one sentence each. Empty if it
 * disturbs nothing. */
  effects: Array<string>,
  /** IDs of the downloads that the order installs, or `None` if there are none. */
  files?: Array<string>,
  /** The new state; `None` without clients. */
  clients: ClientsView | null, };

export type ChangeClientsRequest = { order: ClientsOrder,
  /** Whether to carry out the order. If `false`, it's only checked. */
  confirmed: boolean,
  /** IDs of the downloads that the owner was shown in an offer or an earlier reply. If set, the
 * order installs no other files. */
  files?: Array<string>, };

export type ChangeConfigReply = {
  /** Risks that the owner has to confirm first. If there are any, nothing has changed. */
  unconfirmed: Array<string>,
  /** Paths of the files that have changed. */
  changed_files: Array<string>, config: ConfigReply, };

export type ChangeConfigRequest = { target: ConfigTarget, edits: Array<ConfigEdit>,
  /** Whether the user has confirmed a risky edit: one that changes who signs, or affects a safety
 * check. */
  confirmed: boolean, };

export type ChangeDisplayRequest = {
  /** The new names. An empty name removes the label. Validators that aren't listed keep their
 * names. */
  labels: Array<ValidatorLabel>,
  /** The explorer to link to. An empty string turns links off, and `None` leaves the setting
 * unchanged. */
  explorer: string | null, };

export type ChangeSettingsRequest = {
  /** The cluster to change. Only the per-cluster settings can be changed this way: the listen
 * addresses, and the addresses of the other operators. */
  cluster: string | null,
  /** The beacon nodes, in order of preference. A redacted address, as shown in [`NodeSettings`],
 * stands for the stored address with its secrets. */
  beacon_nodes: Array<string> | null,
  /** Name that other operators see. */
  nickname: string | null,
  /** Time servers to compare the clock with; empty turns the comparison off. */
  time_servers: Array<string> | null,
  /** Addresses on which the node listens for other operators, `ip:port`. */
  listen: Array<string> | null,
  /** The addresses of the other operators. This replaces the whole list, so an operator that
 * isn't listed loses its addresses. */
  peers: Array<PeerAddresses> | null,
  /** Relays for connections with other operators, `/ip4/…/tcp/…/p2p/<id>`. */
  relays: Array<string> | null,
  /** Address of the Prometheus metrics, `ip:port`; empty turns them off. */
  metrics: string | null,
  /** Whether to keep the computer awake while validators are active. Takes effect at once. */
  keep_awake?: boolean,
  /** The battery percentage at which the clusters stop, or 0 to never stop. Takes effect at once. */
  battery_limit?: number,
  /** URL of Obol's API; empty turns it off. Takes effect at once. */
  obol_api?: string,
  /** The URL of an execution client, which is used for contract wallets and SSV Network. An empty
 * string removes it. A redacted address, as shown in [`NodeSettings`], stands for the stored
 * address with its secrets. */
  execution_client?: string,
  /** The URL of another execution client, which scans SSV Network's event logs instead. It has
 * the same form as `execution_client`, and takes effect at once. */
  log_client?: string,
  /** Whether the node checks for Hearth updates automatically. Takes effect at once. */
  check_updates?: boolean,
  /** Whether updates include preview releases. Takes effect at once. */
  preview_releases?: boolean,
  /** Clusters in which the operators explain missed duties to each other. Takes effect at once. */
  explain_duties?: ExplainDuties,
  /** Whether to use blocks from builders. */
  builders?: boolean,
  /** The URLs of the builders to request bids from, starting with the Gloas fork. */
  builder_urls?: Array<string>,
  /** The gas limit that the cluster votes for, starting with the Gloas fork. An empty string
 * removes it. */
  gas_limit?: string,
  /** The address at which this node's SSV operator takes part in key ceremonies (DKG). An empty
 * string turns that off. */
  ssv_ceremonies?: string, };

export type ChangeSharedRequest = { cluster: string | null, change: SharedChange, };

export type ChangeSplitsRequest = { cluster: string | null, action: SplitAction, };

export type ChannelKind = "webhook" | "ntfy" | "telegram" | "email";

export type ChannelTarget = { "kind": "webhook",
  /** Address of the webhook. */
  url: string, } | { "kind": "ntfy",
  /** The server, such as `https://ntfy.sh`. */
  server: string,
  /** The topic. Anyone who knows it can read it, unless the server requires a token. */
  topic: string,
  /** Access token, if the server requires one. */
  token: string | null, } | { "kind": "telegram",
  /** The server of the bot API, such as `https://api.telegram.org`. */
  server: string,
  /** Number of the chat, or `@name` of a public one. */
  chat: string,
  /** The bot's token. */
  token: string, } | { "kind": "email",
  /** Mail server, `host` or `host:port`. */
  server: string,
  /** How the connection is encrypted. */
  security: MailSecurity,
  /** Account on the server, if it requires one. */
  user: string | null, password: string | null,
  /** The sender's address. */
  from: string,
  /** Address of the recipient. */
  to: string, };

export type ChannelView = {
  /** Number that stays the same while the channel exists. */
  id: number,
  /** Kind of the channel. */
  kind: ChannelKind,
  /** Target without its secret part. */
  goes_to: string,
  /** Minimum severity of alerts that are sent. */
  least: Severity,
  /** The result of the latest message, or `None` if none was sent since the node started. */
  last: Delivery | null, };

export type ChannelsReply = {
  /** In the order in which they were added. */
  channels: Array<ChannelView>,
  /** Settings for notifications. */
  telling: NotificationSettings,
  /** The heartbeat; `None` if it is off. */
  heartbeat: HeartbeatView | null, };

export type ChannelsRequest = Record<symbol, never>;

export type CharterChange = { "kind": "propose", form: CharterForm, } | { "kind": "sign",
  /** The charter's hash. */
  hash: string, } | { "kind": "leave" };

export type CharterForm = {
  /** The share of the cluster's attestations that may be late or missed, on top of the network's
 * own miss rate, in basis points. */
  late_votes: number,
  /** The share of duties that each operator must sign, in basis points. */
  signed_duties: number,
  /** An offline operator must be back online within this many hours. */
  answer_hours: number,
  /** The limit that applies instead of `answer_hours` while the cluster can't afford to lose
 * another operator. */
  urgent_answer_hours: number,
  /** How many hours of planned downtime a month don't count against an operator. */
  absence_hours: number,
  /** The number of drills a year. */
  drills: number,
  /** How many days' notice an operator must give before leaving. */
  notice_days: number,
  /** Who replaces an operator that leaves, as free text. */
  successor: string,
  /** Which operator takes care of which task, as free text. */
  tasks: Array<string>,
  /** How the operators divide costs and earnings, as free text. Hearth doesn't move any money. */
  money: Array<string>, };

export type CharterLine = { name: string, value: string, };

export type CharterReply = {
  /** The state of the charter as a sentence. */
  sentence: string,
  /** The charter that is in effect, followed by the proposals and then by past charters. */
  charters: Array<CharterView>,
  /** Suggested terms to start a new proposal from. */
  draft: CharterForm,
  /** How many operators must sign a charter. */
  needed: number,
  /** Number of this operator. */
  me: number, };

export type CharterRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type CharterSigner = {
  /** Number of the operator. */
  operator: number,
  /** When the operator signed. */
  signed_ms: number,
  /** When the operator left the charter, if they did. */
  left_ms: number | null, };

export type CharterState = "applies" | "starts" | "proposed" | "past";

export type CharterView = {
  /** The hash that identifies the charter. */
  hash: string,
  /** Six words derived from the hash, which operators compare before they sign. */
  words: Array<string>,
  /** The charter's state for this operator. */
  state: CharterState, form: CharterForm,
  /** The charter's terms as display text. */
  lines: Array<CharterLine>,
  /** All signatures. */
  signatures: Array<CharterSigner>, };

export type Check = { measured: Measured, grade: Grade,
  /** Name of the check, in a word or two. */
  title: string,
  /** Result as a sentence. */
  found: string,
  /** Why it matters. */
  why: string,
  /** Suggested action; `None` if there is none. */
  remedy: string | null, };

export type CheckDepositRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Instead of a cluster: the path of `keyshares.json` from a key ceremony in SSV Network. */
  keyshares: string | null,
  /** Checks for a first deposit that should only warn instead of refusing. */
  overrides?: Array<DepositCheck>, };

export type ChecksReply = {
  /** The list, in display order. */
  checks: Array<Check>, };

export type ChecksRequest = Record<symbol, never>;

export type ChooseIzarRequest = { choice: IzarChoice, validators: string[], };

export type ClientExit = "out_of_memory" | "killed" | "other";

export type ClientLayer = "execution" | "consensus";

export type ClientLogReply = {
  /** The lines, the oldest one first. */
  lines: Array<string>, };

export type ClientLogRequest = { layer: ClientLayer,
  /** How many lines to return. Only the last 256 KiB of the log are available. */
  lines: number, };

export type ClientMessage = { "hello": Hello } | { "call": {
  /** Number that the program chooses. The reply has the same one. */
  id: number,
  /** Name of the command. */
  command: string,
  /** Request of the command. */
  request: unknown, } } | { "subscribe": {
  /** Number that the program chooses. The events have the same one. */
  id: number, } };

export type ClientRelease = { version: string,
  /** Time of its publication. */
  published_ms: number | null,
  /** Address of its release notes. */
  notes: string | null,
  /** Says how old the release is and how it's verified, in whole sentences. */
  description: string,
  /** IDs of the downloads for the client and its runtime, to pass in
 * [`ChangeClientsRequest::files`]. */
  files: Array<string>, };

export type ClientRemedy = { "kind": "switch",
  /** The client's name. */
  client: string, } | { "kind": "go_back",
  /** That version. */
  version: string, } | { "kind": "proceed" };

export type ClientView = { name: string, layer: ClientLayer,
  /** The client's version, or `None` if the owner supplied the binary. */
  version: string | null,
  /** Version that kept exiting on this computer. */
  failed_version: string | null,
  /** Whether its process runs. */
  running: boolean,
  /** The client's peer count, or `None` if it doesn't respond. */
  peers: number | null,
  /** Clients that can replace it on this system. */
  alternatives: Array<string>,
  /** Newer version that waits for the owner's approval. */
  update: ClientRelease | null,
  /** Name and version of a replacement that the owner has asked for, and can cancel. */
  replacement: string | null,
  /** A suggested fix, if the client failed to start or may fail to. */
  remedy: ClientRemedy | null,
  /** Names of the command-line options that the owner has added. The values are left out, because
 * they may be secret. */
  added_options: Array<string>,
  /** The added options that override one of Hearth's own. */
  replaced_options?: Array<string>,
  /** Names of Hearth's options that the owner has removed without a replacement. */
  dropped_options: Array<string>, };

export type ClientsOffer = {
  /** Name of the network. */
  network: string,
  /** All networks. */
  networks: Array<string>,
  /** The execution client and the consensus client. */
  clients: Array<OfferedClient>,
  /** Why Hearth chose this pair of clients. */
  reason: string,
  /** Folder for their databases. */
  folder: string,
  /** Space that they need, with room to grow. */
  needed_gib: number,
  /** Free space. */
  free_gib: number,
  /** Size of the programs that are downloaded. */
  download_mib: number,
  /** IDs of the downloads, to pass in [`ChangeClientsRequest::files`]. */
  files?: Array<string>,
  /** Estimated time until they follow the chain. */
  hours: number,
  /** Things that the owner should know before installing. */
  notes: Array<string>,
  /** Warning that another user can replace the folder, with the command that prevents it. */
  warning?: string,
  /** Reasons not to install, which the owner can override. */
  doubts: Array<string>,
  /** Reasons why the clients can't be installed. */
  obstacles: Array<string>, };

export type ClientsOptions = {
  /** Name of the network. Defaults to the cluster's network, or else Hoodi. */
  network: string | null,
  /** The directory for binaries and data. If it already has other files, Hearth creates a
 * subdirectory. */
  folder: string | null,
  /** Names of clients, each with an optional version: `geth`, `geth@1.17.5`. */
  clients: Array<string>,
  /** Paths of client binaries that the owner has downloaded. The file name identifies the client. */
  programs: Array<string>,
  /** This operator's number. Defaults to its number in the cluster, or in the cluster being
 * formed, or else 1. */
  seat: number | null,
  /** Whether the execution client must keep all event logs, as SSV requires. By default, it does
 * if the node uses SSV Network. */
  for_ssv?: boolean, };

export type ClientsOrder = { "kind": "install", options: ClientsOptions,
  /** Whether to install in spite of [`ClientsOffer::doubts`]. */
  anyway: boolean, } | { "kind": "start" } | { "kind": "stop" } | { "kind": "update",
  /** Whether to install them immediately, instead of taking turns with the other operators. */
  now: boolean, } | { "kind": "switch",
  /** Name of the new client, with an optional version after `@`. Defaults to the client in
 * `programs`. */
  client: string | null,
  /** Paths of programs that the owner has downloaded. */
  programs: Array<string>,
  /** Whether to sync from scratch, because the new version can't read the existing data. */
  resync?: boolean, } | { "kind": "options", layer: ClientLayer,
  /** Options to add, each as `--name` or `--name=value`. Each one replaces any existing
 * options with the same name. */
  add: Array<string>,
  /** Names of options to leave out. */
  drop: Array<string>,
  /** Whether to undo all earlier changes first. */
  reset: boolean, } | { "kind": "proceed", layer: ClientLayer, } | { "kind": "cancel", layer: ClientLayer, } | { "kind": "resync", layer: ClientLayer, } | { "kind": "remove" };

export type ClientsProblem = { topic: ClientsTopic, severity: Severity,
  /** The problem in whole sentences. */
  reason: string,
  /** How the client exited, if the problem is that it keeps exiting. */
  exit?: ClientExit, };

export type ClientsStage = "download" | "checkpoint" | "catching_up" | "ready" | "stopped" | "removing";

export type ClientsTopic = "program" | "disk" | "checkpoint" | "version" | "folder";

export type ClientsView = {
  /** Current step. */
  stage: ClientsStage,
  /** The state in a sentence or two. */
  sentence: string,
  /** Whether the clients are making progress toward the head of the chain, and have never reached
 * it before. */
  first_sync?: boolean,
  /** Estimated progress of the current stage. */
  percent: number | null,
  /** Estimated time left in the current stage. */
  left_ms: number | null,
  /** The execution client and the consensus client. */
  clients: Array<ClientView>,
  /** Name of their network. */
  network: string,
  /** Folder with their databases. */
  folder: string,
  /** Address of the beacon API. */
  beacon_node: string,
  /** Address of the execution client's JSON-RPC API. */
  execution_client?: string,
  /** Free space on that disk. */
  free_gib: number | null,
  /** Days until Hearth stops the clients for lack of disk space. `None` if that's unknown or more
 * than a year away. */
  full_in_days: number | null,
  /** Whether the operating system can block the clients' access to Hearth's directories. */
  confined: boolean,
  /** The state of any updates and of a switch to another client, one sentence each. */
  updates: Array<string>,
  /** Problems, the most severe one first. */
  problems: Array<ClientsProblem>, };

export type ClockSource = "nobody" | "time_servers" | "operators";

export type ClusterChangeView = {
  /** Hash of its lock. */
  cluster: string,
  /** Numbers of the operators that are leaving. If the organizer runs an older version, the other
 * nodes only learn these once all seats are taken. */
  leaving: Array<number>,
  /** Sentences on who leaves, who joins and who could take the key, based on the plan that this
 * node will carry out. Empty until all seats are taken. */
  effect: Array<string>,
  /** Whether each operator must confirm that they have spoken with the new one. This is required
 * when an operator joins a cluster with real money. */
  needs_contact: boolean,
  /** Whether this operator is new. */
  is_newcomer: boolean,
  /** How many operators must destroy their old key shares afterwards to make the remaining old
 * shares useless. */
  shares_to_destroy: number, };

export type ClusterPlan = {
  /** The cluster's name. */
  name: string,
  /** Name of its network, or the fork version of an unknown one. */
  network: string,
  /** Whether this node knows the network. */
  network_known: boolean,
  /** Whether its stakes are real money. */
  real_money: boolean,
  /** Number of operators. */
  operators: number,
  /** Partial signatures needed. */
  threshold: number,
  /** Number of validators. */
  validators: number,
  /** Address for stakes and rewards, with checksum. If there are several, `withdrawals` shows how
 * many validators use each. */
  withdrawal_address: string,
  /** Each different withdrawal address, in the order of the validators. */
  withdrawals: Array<AddressShare>,
  /** Address for the fees of blocks, with checksum. */
  fee_recipient: string,
  /** Whether rewards are added to the stake. */
  compounding: boolean,
  /** A warning for the user, if the threshold gives less protection than it could. */
  threshold_warning: string | null,
  /** A warning for the user, if a typo in a withdrawal address would go unnoticed. */
  address_warning: string | null,
  /** Existing validators whose keys the organizer has and splits. Empty: the keys are new. */
  split: string[],
  /** Members and Safe, if the operators share the stake. */
  shared?: PlannedStake, };

export type ClusterReply = {
  /** The hash of the cluster lock. */
  cluster: string,
  /** Name from the cluster definition. */
  name: string,
  /** The name of the cluster's network, if it's a public network. */
  network: string | null,
  /** Creation time from the cluster definition. */
  created: string,
  /** The format version of the lock file. */
  lock_version: string,
  /** The threshold: how many partial signatures make up a validator's signature. */
  needed: number,
  /** Six words that identify the cluster definition. */
  words: string,
  /** Six words that identify the cluster lock. All operators compare them before the first
 * deposit. They aren't secret. */
  cluster_words: Array<string>,
  /** The cluster's operators, in order. */
  operators: Array<OperatorDetail>,
  /** The cluster's validators, in the order of the lock. */
  validators: Array<ValidatorDetail>, };

export type ClusterRequest = {
  /** The hash of the cluster lock. */
  cluster: string | null, };

export type ClusterStage = "unknown" | "queued" | "active" | "exited";

export type ClusterView = {
  /** Hash of its lock. */
  id: string,
  /** Name from the cluster definition. */
  name: string,
  /** State of its validators. */
  stage: ClusterStage,
  /** Why the node must not sign for this cluster, worded to follow "This node does not sign: …".
 * `None` if it may sign. */
  refuses: string | null,
  /** Whether `refuses` only reports that this node's own signatures are missing, and nothing is
 * known to keep it from signing. */
  silent: boolean,
  /** Operators that must be online to sign: enough for consensus and for a group signature. */
  needed: number,
  /** How many partial signatures make a group signature. The same number of operators must sign
 * an exit. */
  threshold: number,
  /** The cluster's operators, in the order of the cluster definition. */
  seats: Array<OperatorStatus>,
  /** Validators of the cluster. */
  validators: number,
  /** Number of slashed validators. */
  slashed: number,
  /** Number of validators for which nothing is signed, because the chain has attestations that
 * the cluster did not make. */
  signed_elsewhere: number,
  /** In a committee, the number of validators that doppelganger protection is holding back on
 * this node. */
  waiting_validators: number,
  /** Those of the waiting validators for which another client seems to be attesting. */
  doppelganger: DoppelgangerView | null,
  /** For how many of the latest duties in a row the operators proposed attestations to a chain
 * that this node's beacon nodes don't follow. */
  other_chain: number,
  /** Exiting validators that still have duties. */
  leaving: ExitingValidators | null,
  /** A fee recipient that some operators propose, but not yet enough of them. */
  fee_wish: FeeRecipientProposal | null,
  /** Absences of its operators. */
  absences: AbsencesView,
  /** The features that the cluster's runner supports. */
  features: Array<Feature>,
  /** Whether the settings list builders that the cluster's runner doesn't use. */
  ignores_builder_urls: boolean,
  /** Whether it is a committee in which no account of this node's owner has a validator. */
  for_customers: boolean,
  /** Whether to ask the owner which facts about this node the other operators may see. */
  asks_disclosure: boolean,
  /** How many late or missed attestations the charter (the operators' agreement) allows. `None`
 * if there's no charter. */
  budget: BudgetStatus | null,
  /** State of the deposit for its validators. */
  deposit: DepositView,
  /** The stake, if its operators share it through a Safe. No wallet then pays a deposit directly. */
  shared?: SharedStakeView,
  /** The validators' keys for Izar, if the cluster has any or is about to get them. */
  splits?: SplitsView,
  /** Next duty; `None` if none is known. */
  next_duty: NextDuty | null,
  /** Next block and sync committee. */
  upcoming: UpcomingDuties,
  /** Latest duties, oldest first; at most [`STRIP_DUTIES`]. */
  strip: Array<DutyMark>,
  /** Share of duties that were done. */
  effectiveness: Effectiveness,
  /** Balance and earnings. */
  earnings: EarningsView,
  /** State of the port mapping on the router. */
  router: RouterState,
  /** An assessment of the clients and infrastructure that the operators have in common. */
  diversity: DiversityView,
  /** Health of the cluster. */
  health: Health,
  /** Effects of the network upgrade Gloas. */
  gloas: GloasView,
  /** Why the cluster is in a planned wait and when that ends, in whole sentences. Only set while
 * the wait doesn't need an alert. */
  pause: string | null,
  /** Earliest end of that wait, if too few operators sign until then. */
  resumes_ms: number | null,
  /** Whether all operators are waiting, because another client seems to be signing for the
 * validators. */
  another_signs: boolean,
  /** End of the last possible duty, if all validators have an exit on the chain. */
  needed_until_ms: number | null, };

export type Coin = { symbol: string,
  /** Gwei of the beacon chain in one coin. */
  gwei: number, };

export type Committee = { terms: CommitteeTerms,
  /** The name that the committee's owner chose for themselves. `None` if this node is the owner. */
  invited_by: string | null,
  /** All seats, by number. */
  seats: Array<CommitteeSeat>,
  /** How friends reach the owner's node, while it accepts their connections. `set_reach` changes
 * it. */
  reach: Reachability | null,
  /** The checklist. At most one step is open. */
  steps: Array<SetupStep>,
  /** The action that the open step needs. `None` if the node is waiting or working, or if the
 * step's text gives another remedy. */
  due: CommitteeAction | null,
  /** An assessment of the clients and infrastructure that the operators have in common, once all
 * are known. */
  verdict: string | null,
  /** The operators' yearly price and the expected rewards, in sentences. */
  price: string | null,
  /** Warnings about these operators. */
  warnings: Array<string>,
  /** Latest problem, in whole sentences. */
  trouble: string | null,
  /** Whether `choose` and `reopen` are accepted. */
  can_change: boolean,
  /** Validators of the key ceremony. */
  validators: string[],
  /** Path of their key shares, for `check_deposit`. Only the owner has it. */
  keyshares: string | null,
  /** The costs and duties that would continue after `cancel`, in whole sentences. `None` if
 * nothing would cost money. */
  cancel_warning: string | null,
  /** Whether the first duty has been done. A new plan can then replace this one. */
  finished: boolean,
  /** The figures of `price`. */
  yearly?: YearlyPrice,
  /** Name from the plan. Only the owner has it. */
  name?: string, };

export type CommitteeAction = "set_client" | "create_key" | "test_key_backup" | "invite" | "compare_words" | "set_account" | "register_operator" | "admit_owner" | "choose" | "begin" | "backup" | "register" | "set_fee_recipient" | "deposit";

export type CommitteeReply = {
  /** `None`: the node has no plan. */
  committee: Committee | null,
  /** The transaction, after `prepare`. */
  prepared: SsvPrepared | null,
  /** The price, after `quote`. */
  quote?: RegistrationQuote, };

export type CommitteeRequest = { "action": "show" } | { "action": "refresh" } | { "action": "plan", terms: CommitteeTerms,
  /** Name and addresses of this node, for friends. */
  seat: OwnSeat,
  /** A local name for the committee. */
  name?: string, } | { "action": "join", link: string,
  /** Name and addresses of this node. */
  seat: OwnSeat, } | { "action": "reopen",
  /** Number of the seat. */
  seat: number, } | { "action": "confirm_words",
  /** Number of the friend's seat. */
  seat: number, words: Array<string>, } | { "action": "set_account", account: string, } | { "action": "choose",
  /** One entry for each professional seat. Their accounts are read from the chain. */
  professionals: Array<SsvServer>, } | { "action": "begin",
  /** Numbers and accounts as the owner saw them, in the order of the seats. */
  operators: Array<SeatOperator>, } | { "action": "backup",
  /** Existing folder outside of the data folder. */
  folder: string, } | { "action": "quote",
  /** How many days of fees the validators' balance must cover. */
  days: number, } | { "action": "prepare",
  /** How many days of fees the validators' balance must cover. Defaults to 180. */
  days: number | null, } | { "action": "cancel",
  /** Whether the owner has accepted `cancel_warning`. */
  confirmed: boolean, };

export type CommitteeSeat = {
  /** The seat's number, from one. */
  number: number,
  /** The seat's kind, as this node sees it: for a friend, the owner is a friend. */
  kind: SeatKind,
  /** Name that its operator claims. Empty if unknown. */
  name: string,
  /** The seat's SSV operator, once it's registered on chain. */
  operator: SeatOperator | null,
  /** The seat's state in a few words. Empty if unknown. */
  state: string,
  /** Whether it is ready for the key ceremony. */
  ready: boolean,
  /** Invitation to a free seat. Anyone with the link can take the seat. */
  link: string | null,
  /** Words that this node still has to confirm for the seat. */
  words: Array<string>, };

export type CommitteeTerms = {
  /** Ethereum network. */
  network: string,
  /** All seats. Their numbers begin at one. */
  seats: Array<SeatKind>,
  /** Account that registers the validators and pays the fees. */
  account: string,
  /** Address for stake and rewards. A deposit fixes it forever. */
  withdrawal_address: string,
  /** Number of validators. */
  validators: number,
  /** Whether rewards are added to the stake. */
  compounding: boolean,
  /** Deposit of each validator, in ETH. */
  amount_eth: number, };

export type ConfigEdit = {
  /** Name in `settings.toml`, with dots for the parts of a table, such as `peers.2`. */
  key: string,
  /** New value as the owner typed it. `None` removes the setting from the file. */
  value: Secret | null, };

export type ConfigEntry = {
  /** Name in `settings.toml`, such as `beacon-nodes` or `ssv.listen`. */
  key: string,
  /** Directory in `clusters/` of the cluster that this value applies to. `None`: it's the node's
 * value. */
  cluster: string | null,
  /** Value in effect. */
  value: unknown, source: ConfigSource,
  /** Value according to the files and the defaults. */
  saved: unknown,
  /** Path of the file that has the saved value. `None`: it's the default. */
  file: string | null,
  /** Whether the node needs a restart to use the saved value. */
  restart_needed: boolean,
  /** Whether the node was started with an option or an environment variable for this setting. */
  overridden: boolean, };

export type ConfigProblem = { key: string, reason: string,
  /** Path of the file. */
  file: string,
  /** Directory in `clusters/` that has the file. `None`: it's the node's file. */
  cluster: string | null,
  /** The dotted name of the invalid entry, such as `peers.2`, if `key` is a table. */
  entry: string | null,
  /** The line in the file, from 1. */
  line: number | null,
  /** Whether unsetting `entry`, or else `key`, solves the problem without deleting other values. */
  removable: boolean, };

export type ConfigReply = { settings: Array<ConfigEntry>,
  /** Whether the values are those of a running node. Otherwise they come from the files alone. */
  running: boolean,
  /** Invalid settings in the files. */
  problems: Array<ConfigProblem>, };

export type ConfigRequest = { target: ConfigTarget, };

export type ConfigSource = "default" | "node_file" | "cluster_file" | "command_line" | "last_start" | "practice";

export type ConfigTarget = "automatic" | "node" | { "cluster": string };

export type ConfirmClientRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type ConfirmLostShareRequest = {
  /** The lock hash of the cluster whose new key shares are waiting. Defaults to the node's only
 * cluster. */
  cluster: string | null,
  /** Number of the operator. */
  operator: number,
  /** Whether the owner has read the effect and confirms it. */
  confirmed: boolean, };

export type ConfirmOperatorReply = Record<symbol, never>;

export type ConfirmOperatorRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Number of the operator. */
  seat: number,
  /** `false` withdraws the confirmation. */
  confirmed: boolean,
  /** `true` if the confirmation is about the backup. By default, it's about the lock. */
  backup?: boolean, };

export type ConfirmWordsRequest = {
  /** Hash of the definition that the words belong to. */
  definition_hash: string,
  /** Whether this operator has spoken with the new one. Required if
 * [`ClusterChangeView::needs_contact`] is set. */
  knows_newcomer: boolean, };

export type ConnectionPath = "direct" | "relay" | "none";

export type ContactView = {
  /** Number of the operator. */
  operator: number,
  /** The ntfy server, such as `ntfy.sh`, or the email address. */
  goes_to: string,
  /** Whether the owner allows it, or `None` if they haven't decided. */
  allowed: boolean | null, };

export type ControllerKind = "unknown" | "account" | "delegated_account" | "safe" | "validator_manager" | "split" | "lido_vault" | "unknown_contract";

export type CreateEnrRequest = {
  /** Name and addresses of this operator. */
  seat: OwnSeat, };

export type DataPart = {
  /** Hex digits without `0x`. */
  digits: string, meaning: string, };

export type DealtSplit = {
  /** The exact text of the file. */
  description: string,
  /** Each operator's encrypted share, in their order. */
  shares: Array<string>, };

export type Delivery = {
  /** Time of the attempt. */
  at_ms: number,
  /** Why it failed; `None` if it succeeded. */
  error: string | null, };

export type Dependency = "beacon_node" | "execution_client" | "consensus_client" | "provider" | "connection" | "node_program" | "signer" | "system" | "country";

export type DependencySource = "measured" | "reported" | "owner";

export type DepositCheck = "fork" | "checklist";

export type DepositDetail = {
  /** Key of the validator. */
  pubkey: string,
  /** Amount in Gwei. */
  amount: string,
  /** Address that receives stake and rewards, if this is the first deposit for the validator. */
  withdrawal_address: string, };

export type DepositFile = {
  /** Path of the file. */
  path: string,
  /** SHA-256 of the file in hex, the same on every operator's computer. */
  hash: string,
  /** Deposits in the file. */
  deposits: Array<DepositDetail>, };

export type DepositProgress = "not_made" | "making" | "made";

export type DepositQueue = {
  /** Place in the queue, counted from 1. `None`: the chain has added the deposit to its
 * validator. */
  place: number | null,
  /** Estimated time of the first duty. `None`: more stake is needed first, or the node cannot
 * estimate it. */
  active_ms: number | null, };

export type DepositReply = {
  /** Name of the network. */
  network: string,
  /** Whether the stake is real money. */
  real_money: boolean,
  /** Web page for deposits, if known. */
  launchpad: string | null,
  /** Web page that adds stake to an existing validator, if known. */
  top_up: string | null,
  /** Lido's web page, if Lido provides the stake. In that case no operator may deposit, and the
 * files are meant to be uploaded to that page. */
  lido: string | null,
  /** Why the node is withholding the files, in full sentences. */
  withheld?: string,
  /** The check that caused the files to be withheld, if the user can override it. */
  overridable?: DepositCheck,
  /** Warnings to read before the upload to Lido, which has no confirmation dialog. */
  warnings?: Array<string>,
  /** The files. There are none if they were not kept, for example on a restored node. */
  files: Array<DepositFile>, };

export type DepositRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** The checks that should only warn, instead of refusing a first deposit. */
  overrides?: Array<DepositCheck>, };

export type DepositStep = { "kind": "unknown" } | { "kind": "first",
  /** The number of validators without a deposit. */
  validators: number,
  /** Amount for each, in Gwei. */
  amount: string,
  /** Whether `amount` is the full planned stake, so that no smaller deposit can be tried
 * first. */
  whole: boolean,
  /** Set if the beacon node doesn't report pending deposits. A deposit may then only show up
 * weeks after it was made. */
  blind: boolean, } | { "kind": "settling",
  /** The number of validators whose deposit isn't finalized. */
  validators: number, } | { "kind": "rest",
  /** The number of validators that need more stake. */
  validators: number,
  /** The amount of the signed deposit for each validator, in Gwei. */
  amount: string,
  /** The most that any one validator still lacks, in Gwei. */
  missing: string, } | { "kind": "complete" } | { "kind": "vanished" } | { "kind": "elsewhere",
  /** Number of affected validators. */
  validators: number,
  /** The withdrawal address on the chain, or the withdrawal credentials if they contain no
 * address. */
  found: string,
  /** Address in the plan. */
  planned: string, };

export type DepositVerdict = { "kind": "pay", next: NextDeposit, } | { "kind": "manager", next: NextDeposit, reason: string, } | { "kind": "lido", reason: string,
  /** The warnings that `reason` includes. */
  warnings?: Array<string>, } | { "kind": "refuse", reason: string,
  /** The check that refuses, if the payer can override it. */
  overridable?: DepositCheck, } | { "kind": "unknown", reason: string, };

export type DepositView = {
  /** Next step, according to the chain. */
  step: DepositStep,
  /** Smallest stake of a validator, in Gwei. */
  stake: string,
  /** The operators' announcements that are still open. An announcement ends when its author
 * withdraws it, or when a finalized block settles it. */
  said: Array<DepositWord>,
  /** The progress of a deposit that the chain has received. `None` if there is no such deposit,
 * or if a validator has already had duties. */
  queue: DepositQueue | null,
  /** The first ten validators that need the next deposit. */
  validators: string[], };

export type DepositWord = {
  /** Number of the operator. */
  seat: number,
  /** Whether the deposit was made. Otherwise the operator is making it. */
  made: boolean,
  /** Time of the announcement, by the operator's clock. */
  at_ms: number, };

export type DescribeOperatorReply = Record<symbol, never>;

export type DescribeOperatorRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Number of the operator. */
  operator: number, on: Dependency,
  /** The part's name, or several with a comma between them. Empty: not known. */
  value: string, };

export type DestroyOldSharesReply = {
  /** Deleted backups. */
  backups: Array<string>,
  /** The backups that remain, which the user has to delete by hand. */
  left: Array<string>, };

export type DestroyOldSharesRequest = {
  /** The lock hash of the cluster that has the new key shares. Defaults to the node's only
 * cluster. */
  cluster: string | null,
  /** Whether the owner has read the effect and confirms it. */
  confirmed: boolean, };

export type DiscloseRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Decisions. All other facts stay as they are. */
  changes: Array<DisclosureChange>,
  /** Whether this node opts out of coordinating restarts, planned downtime and live drills
 * (failure tests on running validators) with the other operators. */
  abstains?: boolean, };

export type DisclosureChange = { fact: NodeFact,
  /** Whether to share the fact with the other operators. */
  told: boolean,
  /** The new content, for a fact that the owner types in. `None` leaves it unchanged. */
  value: string | null, };

export type DisclosureLine = { fact: NodeFact, title: string,
  /** Exact content that the others get. Empty: there is nothing to report. */
  text: string,
  /** Whether the fact is shared with the other operators. */
  told: boolean, };

export type DisclosureReply = {
  /** One for each fact, in display order. */
  lines: Array<DisclosureLine>,
  /** Whether this node opts out of coordinating restarts, planned downtime and live drills
 * (failure tests on running validators) with the other operators. */
  abstains: boolean, };

export type DisclosureRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type DisplayRequest = Record<symbol, never>;

export type DisplaySettings = {
  /** Names that the owner gave to validators. */
  labels: Array<ValidatorLabel>,
  /** Explorer that the owner chose; `None`: no links. */
  explorer: string | null,
  /** The chosen explorer's URL for the node's network, if it covers that network. Append
 * `/validator/PUBKEY` or `/slot/SLOT` to link to a page. */
  explorer_url: string | null,
  /** The explorers that are available for the node's network. */
  explorers: Array<string>, };

export type DiversityReply = {
  /** The verdict, after the change if there is one. */
  verdict: DiversityView,
  /** Operators that were offline at the same times. */
  together: Array<OfflineTogether>,
  /** How past duties would have gone without all the operators that would depend on the new part.
 * `None` if the request had no change. */
  replay: WhatIfReply | null, };

export type DiversityRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Change to try out. Nothing is stored. */
  what_if: OtherPart | null, };

export type DiversityView = {
  /** All risks, the most severe one first. */
  risks: Array<SharedRisk>,
  /** The dependencies in [`Dependency::JUDGED`] that are no risk, whatever the unknown parts turn
 * out to be. */
  safe: Array<Dependency>,
  /** Whether the verdict could be worse, because some parts are unknown. */
  uncertain: boolean,
  /** The verdict in a sentence. Empty until it is known. */
  sentence: string,
  /** Number of safe dependencies in a few words. */
  summary: string,
  /** Easiest improvement; `None` if there is no risk, or if no single change helps. */
  change: SuggestedChange | null, };

export type DoppelgangerView = {
  /** How many validators are affected. */
  validators: number,
  /** Index of one of them, or the start of its public key. */
  validator: string,
  /** Whether there is evidence that no quorum signed. Otherwise this node may only be cut off
 * from its committee. */
  is_confirmed: boolean, };

export type Downtime = {
  /** When the node was last known to run. */
  from_ms: number,
  /** The same time as local time, such as `22:14`. */
  from: string,
  /** When the downtime ended. */
  to_ms: number,
  /** Whether a notification channel has delivered a message about it. */
  told: boolean, };

export type DrillChoice = { "kind": "show" } | { "kind": "propose",
  /** Failure to test. */
  failure: DrillKind,
  /** Whether the owner has told the operators whose nodes can't respond to a proposal, such
 * as those who run Charon. */
  others_told: boolean, } | { "kind": "agree",
  /** Number of that operator. */
  operator: number, } | { "kind": "end" };

export type DrillEnd = "complete" | "time_over" | "block_ahead" | "duties_missed" | "operator_offline" | "requested";

export type DrillFigures = {
  /** Number of duties. */
  duties: number,
  /** Duties that were done. */
  done: number,
  /** Duties that were included in the first possible block. */
  on_time: number,
  /** Duties that needed more than one consensus round. */
  more_rounds: number,
  /** Median time until enough partial signatures had arrived, or `None` if it's unknown. */
  complete_ms: number | null, };

export type DrillKind = "leave" | "unplug";

export type DrillReply = {
  /** Drills that are proposed or in progress. */
  current: Array<DrillView>,
  /** Reasons why this node cannot begin a drill at the moment, each as a sentence. */
  obstacles: Array<string>,
  /** Results of past drills, newest first. */
  results: Array<DrillResult>,
  /** Numbers of the other operators that are online, but whose nodes can't respond to a proposal. */
  unasked: Array<number>, };

export type DrillReport = {
  /** Number of the operator that made the report. */
  by: number,
  /** Reason for the end, if that node knows it. */
  end: DrillEnd | null,
  /** Duties of the drill. */
  during: DrillFigures,
  /** Duties of the 24 hours before. */
  before: DrillFigures, };

export type DrillRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, choice: DrillChoice, };

export type DrillResult = {
  /** Operator whose node was tested. */
  operator: number,
  /** The tested failure. */
  kind: DrillKind,
  /** Time of the result. */
  at_ms: number,
  /** The reports of all operators that sent one, ordered by operator. */
  reports: Array<DrillReport>,
  /** The result in a few sentences. It's based on this node's report, or else on the first report
 * from another node. */
  sentence: string, };

export type DrillView = {
  /** Operator whose node is tested. */
  operator: number,
  /** The tested failure. */
  kind: DrillKind,
  /** Whether it is in progress. Otherwise it waits for the other operators, or for a good time. */
  running: boolean,
  /** The operators that have agreed, not counting the one being tested. */
  agreed: Array<number>,
  /** The operators that still have to agree. */
  open: Array<number>,
  /** Attestation duties so far. */
  duties: number,
  /** The deadline for agreeing or, if the drill is running, the time when it ends. */
  until_ms: number,
  /** The state in a sentence. */
  sentence: string, };

export type DutiesReply = {
  /** Newest first. */
  duties: Array<DutyRecord>,
  /** Whether more duties match than the limit allowed. */
  more: boolean, };

export type DutiesRequest = {
  /** Only duties of this cluster. */
  cluster: string | null,
  /** Only duties of this validator. */
  validator: string | null,
  /** Only missed duties. */
  only_misses: boolean,
  /** Only duties of earlier slots, to continue a list. */
  before: string | null,
  /** Maximum number. Default: [`DEFAULT_DUTIES`], never more than [`MAX_DUTIES`]. */
  limit: number | null, };

export type DutyCause = {
  /** Number of the operator, or `None` if no single operator caused it. */
  operator: number | null, stage: DutyStage,
  /** The cause as a sentence. */
  sentence: string, };

export type DutyKind = "proposer" | "attester" | "signature" | "exit" | "builder_registration" | "randao" | "prepare_aggregator" | "aggregator" | "sync_message" | "prepare_sync_contribution" | "sync_contribution" | "info_sync" | "payload_vote" | "proposer_preferences" | "payload" | "builder_auth";

export type DutyMark = { slot: string,
  /** Kind of the duty. */
  kind: DutyKind, mark: Mark,
  /** The duty's largest inclusion delay in slots, if known: see [`OnChain`]. */
  delay: number | null, };

export type DutyOutcome = { "kind": "waiting" } | { "kind": "sent" } | { "kind": "missed",
  /** Stage that failed. */
  stage: DutyStage,
  /** Code of the reason, as in Charon's tracker. */
  code: string,
  /** The reason as a sentence. */
  sentence: string,
  /** Suggested action, if any. */
  suggestion: string | null,
  /** Technical details. */
  detail: string, };

export type DutyRecord = {
  /** Cluster that had the duty. */
  cluster: string, slot: string,
  /** Kind of the duty. */
  kind: DutyKind,
  /** Latest time at which it was due. */
  due_ms: number,
  /** Number of validators with this duty. */
  validator_count: number,
  /** The validators with this duty. Empty if they are unknown. */
  validators: Array<string>,
  /** When the duty reached each stage. */
  trace: Trace,
  /** Number of the operator that led the deciding round. */
  leader: number | null,
  /** The deciding round. */
  round: number | null,
  /** Numbers of the operators whose partial signature arrived, including this one. */
  signers: Array<number>,
  /** Result on this node. */
  outcome: DutyOutcome,
  /** Result on the chain; `None` if it was not checked. See [`is_judged_by_chain`]. */
  on_chain: OnChain | null, };

export type DutyStage = "fetch" | "agree" | "sign" | "collect" | "submit";

export type DutyUnderWay = { slot: string,
  /** Kind of the duty. */
  kind: DutyKind, };

export type Earned = {
  /** Rewards minus penalties in Gwei. */
  gwei: number,
  /** Stake that left without a withdrawal, such as by a consolidation, in Gwei. It isn't a loss. */
  moved: string,
  /** Stake that was paid to the withdrawal address, in Gwei. It isn't a loss. */
  withdrawn: string,
  /** Stake that was deposited, in Gwei. It isn't a gain. */
  deposited: string,
  /** The number of hours whose earnings are unknown. The sums don't include them. */
  unknown_hours: number,
  /** Whether some rewards couldn't be separated exactly from changes in stake. */
  estimated?: boolean, };

export type EarnedDay = {
  /** Start of the day. */
  from_ms: number,
  /** The start of the first hour that the earnings cover. It can be before this day if the node
 * was off. */
  since_ms: number, earned: Earned, };

export type EarningsView = {
  /** Balance of all validators in Gwei; `None` until a beacon node has reported it. */
  balance: string | null,
  /** Time of that balance. */
  at_ms: number,
  /** Last 24 hours. */
  day: Earned,
  /** Last 7 days. */
  week: Earned,
  /** Everything since [`Self::since_ms`]. */
  total: Earned,
  /** Time of the first known balance. */
  since_ms: number,
  /** Blocks that were missed in the last 7 days. */
  missed_blocks: number,
  /** Cost of missed duties; `None` until it is known. */
  miss: MissCost | null,
  /** Balance and earnings of the week in a few words, such as `32.0214 ETH, +0.016 this week`.
 * Empty until the balance is known. */
  headline: string,
  /** The week in a sentence. Empty until the balance is known. */
  sentence: string,
  /** The final payouts of exited validators, as far as this node has read the blocks with them. */
  paid_back?: PaidBack,
  /** The cluster's first block. Only set if this node has followed the validators since before
 * their activation. */
  first_block?: FirstBlock, };

export type Effectiveness = {
  /** Last 24 hours. */
  day: number | null,
  /** Last 7 days. */
  week: number | null,
  /** Last 30 days. */
  month: number | null, };

export type ErrorCode = "not_running" | "not_trusted" | "node_too_old" | "program_too_old" | "connection_lost" | "timed_out" | "unknown_command" | "bad_request" | "value_refused" | "not_allowed" | "busy" | "too_much" | "not_ready" | "unreadable" | "unwritable" | "file_refused" | "not_delivered" | "internal";

export type ExecutionClientState = { "kind": "responds", chain_id: number, } | { "kind": "port_closed", port: number, } | { "kind": "unusable",
  /** The cause, as a sentence without its full stop. */
  reason: string, };

export type ExecutionClientView = {
  /** The client's address, without credentials. */
  url: string, state: ExecutionClientState, };

export type ExecutionReadiness = {
  /** The start of the beacon nodes' newest fork at the time of the check. */
  newest_fork_ms: number,
  /** The start of the first fork that one of the `outdated` clients lacks. */
  missing_fork_ms: number | null,
  /** Clients that have the newest fork, and any upcoming fork before it. */
  ready: Array<string>,
  /** Clients that lack one of those forks. */
  outdated: Array<string>,
  /** Clients that gave no conclusive response, or that are on another network. */
  unknown: Array<string>, };

export type ExitDetail = {
  /** Numbers of the operators that have signed the exit. */
  operators: Array<number>,
  /** Stage of the exit. */
  stage: ExitStage,
  /** Reason why no beacon node accepted the signed exit at the last attempt. */
  refusal: string | null, };

export type ExitReply = {
  /** Whether this operator has signed the exits now. `false`: the request was not confirmed. */
  agreed: boolean,
  /** Nonce that confirms the request. It is valid for ten minutes. */
  nonce: string | null,
  /** What the operator must read before they confirm the exit. */
  warnings?: Array<string>, };

export type ExitRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Public keys of the validators. */
  validators: string[],
  /** To confirm the exit, send the request once without a nonce, and then again with the nonce
 * from the reply. Nothing is signed without a valid nonce, so replaying a recorded request has
 * no effect. */
  nonce: string | null,
  /** Sign even for a validator that lacks its stake. That exit takes effect if the stake is ever
 * completed. */
  override_stake_check?: boolean, };

export type ExitStage = "agreeing" | "released" | "on_chain";

export type ExitingValidators = {
  /** Number of validators. */
  validators: number,
  /** Time at which the last of them has no more duties. */
  until_ms: number,
  /** How many of the exits no operator has signed or announced, as far as this node knows. */
  unsigned: number,
  /** Numbers of the operators that have announced a forced exit or a consolidation of one of
 * them. */
  announced_by: Array<number>, };

export type ExplainDuties = "never" | "agreed" | "always";

export type ExplainDutyReply = {
  /** The cause, if the accounts show one. */
  cause: DutyCause | null,
  /** Accounts of the operators, in the order of the cluster. */
  operators: Array<OperatorAccount>,
  /** Whether this node has the exchange of accounts turned off, so that only its own is listed. */
  off: boolean, };

export type ExplainDutyRequest = {
  /** Cluster that had the duty. */
  cluster: string, slot: string,
  /** Kind of the duty. */
  kind: DutyKind, };

export type FailedCluster = {
  /** Name of its folder. */
  folder: string,
  /** The reason, as a sentence without its full stop. */
  reason: string,
  /** The cluster's lock hash, if the cluster can still be backed up. That's the case if its only
 * problem is that it's on a different network than the beacon nodes. */
  cluster: string | null, };

export type FailureEffect = "continues" | "stops" | "wrong_chain";

export type Feature = "own_validators" | "operator_key" | "signing_history" | "peer_checks" | "peer_addresses" | "key_shares" | "key_changes" | "deposits" | "exits" | "fee_recipient" | "builder_urls" | "absences" | "live_drills" | "duty_explanations" | "charter" | "descriptions" | "disclosure";

export type FeeAnnouncement = {
  /** Fee in ETH for a year and 32 ETH of stake. */
  yearly_fee: string,
  /** Earliest time of the confirmation. */
  from_ms: number,
  /** Latest time of the confirmation. */
  until_ms: number, };

export type FeeRecipientProposal = {
  /** The address, with its checksum. */
  fee_recipient: string,
  /** Numbers of these operators. */
  operators: Array<number>, };

export type FetchDepositsReply = {
  /** Deposit files with new deposits. */
  files: Array<string>,
  /** The number of deposits that too few operators have signed. */
  incomplete: number,
  /** The number of deposits that were ignored because operators signed them for a withdrawal
 * address other than the planned one. */
  elsewhere: number, };

export type FetchDepositsRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type FilePosition = { file: SplitFile, offset: number, };

export type FileReceiver = "launchpad" | "manager";

export type FindBeaconsReply = {
  /** The beacon nodes that responded. Addresses that the request named are listed even if they
 * didn't respond. */
  found: Array<FoundBeacon>,
  /** Addresses that were checked. */
  looked_at: Array<string>, };

export type FindBeaconsRequest = {
  /** The addresses to check, at most [`Self::MAX_ADDRESSES`]. If this is empty, the node checks
 * the usual ports on this computer, and the clients of Eth Docker and Dappnode. */
  urls: Array<string>, };

export type FindKeystoresReply = {
  /** The folders on the node's computer that the node's user account can read. */
  places: Array<KeystorePlace>, };

export type FindKeystoresRequest = Record<symbol, never>;

export type FirstBlock = { slot: string, at_ms: number,
  /** What the proposer earned in that epoch, not counting tips. `None` if it's unknown. */
  gwei: string | null, };

export type Fit = "works" | "too_old" | "unknown";

export type FollowedRequest = { id: number, kind: StakeKind, validator: string,
  /** The request's purpose in a few words. */
  title: string,
  /** When the transaction was handed to the owner. */
  at_ms: number, stage: RequestStage,
  /** The progress and the next step, in whole sentences. */
  text: string,
  /** Expected time of its effect. */
  until_ms: number | null,
  /** The transaction hash, if the wallet reported it. */
  hash: string | null, };

export type FormedCluster = {
  /** Hash of its lock. */
  cluster: string,
  /** Six words that identify it. All operators compare them before the first deposit. Not a
 * secret. */
  words: Array<string>,
  /** Public keys of its validators. */
  validators: Array<string>,
  /** Whether the node must restart before it performs the cluster's duties. */
  restart_needed: boolean, };

export type Forming = {
  /** Current stage. */
  stage: FormingStage,
  /** ENR of this node, which begins with `enr:`, if the cluster is planned elsewhere. */
  record: string | null,
  /** Whether the operators' wallets have signed the definition. */
  signed: boolean,
  /** Number of this node's seat. The organizer has the first. */
  me: number,
  /** Plan of the cluster. */
  plan: ClusterPlan,
  /** The existing cluster that is changed. `None`: the cluster is new. */
  change: ClusterChangeView | null,
  /** Hash of the definition, once all seats are taken. */
  definition_hash: string | null,
  /** The words derived from that hash, which all operators compare. They aren't secret. There are
 * six if every operator's node has added random bytes to the definition. Otherwise there are
 * twelve, because the definition's author could search for two definitions with the same six. */
  words: Array<string>,
  /** All seats, by number. */
  seats: Array<FormingSeat>,
  /** Whether the organizer's node responds. On the organizer's own node, whether other nodes can
 * reach it. */
  connected: boolean,
  /** Addresses of this node in the ceremony. */
  addresses: Array<string>,
  /** How the other operators reach this node. The organizer's node only creates invitations once
 * it's reachable. */
  reach: Reachability,
  /** The latest problem, as text for the user. `None` once it's resolved. */
  trouble: string | null,
  /** Numbers of the operators that did not respond in the last key ceremony. Empty if it failed
 * for another reason. */
  silent: Array<number>,
  /** Whether the organizer has to open the keystores again, because a node forgets the keys to
 * split when it restarts. */
  needs_keystores: boolean,
  /** The keys to remove from the old validator client. Set for the organizer of a split, once the
 * keystores are open. */
  keys_to_remove?: KeysToRemove,
  /** For the organizer of a split: the signing history of the old validator client. */
  old_history?: OldHistoryView,
  /** Current step of the ceremony, from 0 (connecting) to 7 (done). */
  step: number | null,
  /** While the key shares are being saved: how many have been written, and the total. */
  saving: [number, number] | null,
  /** The new cluster. */
  formed: FormedCluster | null,
  /** The cluster's folder. */
  folder: string, };

export type FormingReply = {
  /** A node forms one cluster at a time. */
  forming: Forming | null, };

export type FormingRequest = Record<symbol, never>;

export type FormingSeat = {
  /** The seat's number, from one. */
  number: number,
  /** The operator's number in the cluster that is being changed. For a new operator, it's the
 * number that they will get. `None` if the cluster is new, or the organizer's node doesn't
 * say. */
  operator: number | null,
  /** Name that its operator chose. */
  nickname: string,
  /** Whether the organizer assigned the seat to a node by its ENR. Such a node only takes part in
 * the ceremony, and not in the earlier stages. */
  named: boolean,
  /** Whether an operator has taken it. */
  taken: boolean,
  /** Whether the operator's node is connected. */
  here: boolean,
  /** Round-trip time to the operator's node before the ceremony. Only the organizer's node is
 * connected to all the others. */
  rtt_ms: number | null,
  /** Whether the operator has confirmed the words. */
  agreed: boolean,
  /** Whether the operator is ready to start. */
  ready: boolean,
  /** Program and version of the operator's node. */
  version: string,
  /** Checks of the operator's computer. */
  checks: Array<SeatCheck>,
  /** Current step of the operator's node in the ceremony, while it is connected. */
  step: number | null,
  /** Link of the invitation to the seat. Anyone with the link can take the seat, so it is for one
 * person. */
  link: string | null,
  /** Web page that passes the link to the app, if this build of Hearth has such a page. */
  page_link: string | null,
  /** A message to send to an operator who runs Charon, with the commands that they need to run
 * next. Only set on the organizer's node. */
  charon_message?: string,
  /** Expiry of the invitation in Unix milliseconds. */
  expires_ms: number | null, };

export type FormingStage = "inviting" | "defining" | "agreeing" | "gathering" | "ceremony" | "formed" | "refused";

export type FoundBeacon = {
  /** The beacon node's address without secrets. */
  url: string,
  /** Whether the beacon node is usable, and if not, why. */
  state: BeaconState,
  /** The client name and version that the beacon node reports. */
  version: string | null,
  /** The name of the beacon node's network, if the network has one. */
  network: string | null,
  /** Response time. */
  latency_ms: number | null,
  /** The beacon node's error message. */
  error: string | null,
  /** An execution client on the same chain that the search found next to it. */
  execution_client?: string, };

export type FoundClient = {
  /** The client that the token file belongs to, or else all clients that use this port. */
  program: string, address: string,
  /** The client's token file, if it's in the usual place. */
  token_file: string | null, };

export type FoundHistory = {
  /** Name of the client. */
  program: string,
  /** Path of the database. */
  path: string,
  /** The command that exports the database to an EIP-3076 file. `None` if Hearth can read the
 * database directly. */
  export: string | null, };

export type GloasView = {
  /** Start of the upgrade, if it is scheduled. */
  from_ms: number | null,
  /** Numbers of the operators whose clients don't support Gloas. */
  outdated: Array<number>,
  /** Numbers of the operators whose clients need Charon 2's form of a block. */
  other_blocks: Array<number>,
  /** Whether the owner uses builders, but has listed none. */
  lacks_builders: boolean,
  /** Which builders the operators use. */
  builders?: BuildersView,
  /** The proposer config that Charon 2 operators sign. */
  proposer_config?: ProposerConfigView, };

export type Grade = "good" | "unknown" | "amber" | "red";

export type Health = { flame: HealthState,
  /** The state in a sentence. */
  sentence: string,
  /** Operators that are online. */
  here: number,
  /** How many more operators can go offline without stopping the signing. Zero if it has stopped. */
  spare: number,
  /** The operators of a cluster in a few words, such as `4 of 4 online`. It agrees with
 * `sentence`. */
  operators?: string, };

export type HealthState = "lit" | "low" | "needs_you" | "working" | "ash" | "dark";

export type HeartbeatView = {
  /** Server that is called. */
  goes_to: string,
  /** The result of the latest call, or `None` if there hasn't been one since the node started. */
  last: Delivery | null,
  /** Why the node is currently holding back its calls, as a sentence without its full stop.
 * `None` if it isn't. */
  withheld: string | null, };

export type Hello = {
  /** Always 1. Hearth 0.3.0 disconnects from anything else, so it couldn't be restarted. */
  protocol: number,
  /** The sender's software version, for display. */
  build: string,
  /** The sender's [`API_VERSION`]. */
  level: number,
  /** Kind of the sender. */
  role: Role, };

export type HistoryReply = {
  /** Start of the history: a full hour. */
  from_ms: number,
  /** End of the history: now. */
  until_ms: number,
  /** Totals of all duties. */
  total: Tally,
  /** Totals by time, oldest first, without empty steps. */
  steps: Array<Step>,
  /** Totals by validator. */
  validators: Array<ValidatorTally>,
  /** Signatures by operator. */
  operators: Array<OperatorTally>, };

export type HistoryRequest = {
  /** Only duties of this cluster. */
  cluster: string | null,
  /** Period up to now. */
  period: Period, };

export type IdleReason = "beacon_node" | "execution_client" | "syncing" | "slashing_protection" | "other_program" | "drill" | "fault";

export type ImportCharonRequest = {
  /** Path of the folder, on the node's computer. */
  path: string,
  /** The path of the slashing protection file (EIP-3076) from Charon's validator client, if there
 * is one. */
  history: string | null,
  /** The path of Charon's proposer config, if it isn't in the usual place. */
  proposer_config?: string,
  /** Whether the owner has stopped Charon and its validator client permanently. */
  confirmed: boolean, };

export type ImportedValidator = {
  /** Public key of the validator. */
  pubkey: string,
  /** The high-water marks before the import. */
  before: RecordReach,
  /** The high-water marks after the import. */
  after: RecordReach,
  /** How many messages in the file conflict with each other or with the history, and could get
 * the validator slashed. */
  slashable: number, };

export type InputField = "name" | "network" | "operators" | "validators" | "withdrawal_address" | "fee_recipient" | "old_history";

export type Installation = { "kind": "by_itself" } | { "kind": "command", command: string, } | { "kind": "by_hand" };

export type InviteReply = {
  /** The invitation link, without any surrounding text. It's what accepts the seat. */
  link: string,
  /** Name that the organizer chose. It is not verified. */
  organiser: string,
  /** Plan of the cluster. */
  plan: ClusterPlan,
  /** The terms, if the seat is in an SSV committee. Use the `committee` command to accept such a
 * seat. */
  committee?: CommitteeTerms,
  /** The offered seat. */
  seat: number,
  /** Lock hash of the existing cluster that is changed. `None`: the cluster is new. */
  change: string | null,
  /** Numbers of the operators that leave that cluster. */
  leaving: Array<number>,
  /** Expiry of the invitation in Unix milliseconds. */
  expires_ms: number,
  /** Why the seat cannot be taken, if so. */
  obstacle: string | null,
  /** If the invitation uses a relay, explains what that means for privacy. This node would use
 * the relay too. */
  relay_learns: string | null,
  /** How much disk space the Ethereum clients need on this network. `None` if Hearth can't run
 * clients for it. */
  disk_bytes?: number, };

export type IzarChoice = "keep" | "keep_solo" | "exit" | "not_owner";

export type IzarGroup = {
  /** `None` for the validators on SSV Network. */
  cluster: string | null, name: string,
  /** The choices that at least one of the validators allows. */
  options: Array<IzarOption>, validators: Array<IzarValidator>, };

export type IzarOption = { choice: IzarChoice, title: string,
  /** What it costs. */
  cost: string,
  /** Who will hold the key. */
  key: string,
  /** What to do, and by when. */
  steps: string, };

export type IzarValidator = {
  /** Its BLS key. */
  pubkey: string, index: string | null, state: Readiness,
  /** Its situation and the next step, in whole sentences. */
  text: string,
  /** The choice in effect. `None` while the owner hasn't decided. */
  choice: IzarChoice | null,
  /** The choices that the owner may make. */
  allowed: Array<IzarChoice>,
  /** Whether the next step is to create and register a key. */
  needs_key: boolean,
  /** The command that creates that key, if the validator's index is known. */
  key_command: string | null,
  /** Whether a registration could still be included, and can be canceled. */
  can_cancel: boolean, };

export type KeepAwake = { "kind": "not_needed" } | { "kind": "turned_off" } | { "kind": "held" } | { "kind": "refused", reason: string, };

export type KeyGeneration = {
  /** The lock hash of the cluster that these key shares belonged to. */
  cluster: string,
  /** When the node switched to newer key shares. */
  replaced_ms: number,
  /** The number of operators that held a key share. */
  operators: number,
  /** The threshold: how many key shares it takes to reconstruct the validator keys. */
  needed: number,
  /** How many key shares may still exist, because their operators haven't reported destroying
 * them. Such a report isn't proof. */
  alive: number,
  /** The numbers of the current operators that haven't destroyed their old key share. */
  awaited: Array<number>,
  /** This operator's key share. */
  own: OldKeyShare,
  /** The paths of the backups of this operator's old key share that are still where this node
 * wrote them. */
  backups: Array<string>,
  /** How many duties the newer key shares have performed. This must reach
 * [`DUTIES_BEFORE_DESTROYING`] before the old shares are destroyed. */
  duties: number,
  /** The numbers of the current operators that haven't stopped using their old key share, if
 * that's all that keeps the new shares from signing. The user can confirm that such a share is
 * lost. */
  unstopped: Array<number>, };

export type KeyOrigin = { "kind": "own" } | { "kind": "announced", names: Array<string>, } | { "kind": "foreign" };

export type KeyRegistration = {
  /** The call's data, rebuilt from the entry's fields. Hex digits with `0x`. */
  calldata: string,
  /** The public fields of the key's keystore. The entry's signature doesn't cover `vrf_root`. */
  keystore: unknown,
  /** The SHA-256 of the registration file. */
  file_hash: string, };

export type KeyRegistrations = {
  /** When registration closes. `None` while Izar has no date, or before the chain has been read. */
  deadline_ms: number | null,
  /** A validator is missing here until the chain has been read, and while it isn't on the chain. */
  validators: Array<KeyStatus>, };

export type KeyShare = {
  /** Validator of the share. */
  validator: string,
  /** Public key of the share. */
  share: string, };

export type KeyStage = "unknown" | "none" | "queued" | "in_head" | "finalized";

export type KeyStatus = { validator: string,
  /** Whether it has a withdrawal address, unlike one with `0x00` credentials. */
  has_address: boolean, stage: KeyStage,
  /** `None` if there is no registration, or its stage is unknown. */
  origin: KeyOrigin | null,
  /** The ID of a transaction that was handed out and can still get into a block, where it would
 * replace this registration. It can be canceled. */
  outstanding: number | null,
  /** Only at [`KeyStage::Finalized`]. */
  registered?: unknown, };

export type KeySwitch = {
  /** Lock hash of the changed cluster. */
  cluster: string,
  /** Whether all operators have agreed on the epoch of the switch, which then begins within 15
 * minutes. */
  agreed: boolean,
  /** Numbers of the operators that are not ready, or have not agreed on an epoch. */
  awaited: Array<number>,
  /** Whether the owner must remove the old key shares from the validator client, and confirm it. */
  client_has_old: boolean, };

export type KeysReply = {
  /** One key share for each validator. Empty while the node has no cluster. */
  shares: Array<KeyShare>,
  /** Whether the keystore passwords are encrypted so that they only open on this computer.
 * Otherwise they are stored next to the keystores, as Charon does. */
  sealed: boolean,
  /** Folder of the keystores. */
  folder: string,
  /** Time of the latest backup, as far as this folder has a record of it. */
  backed_up_ms: number | null,
  /** Time of the latest backup test. */
  practised_ms: number | null,
  /** Whether the key that decrypts the passwords is in the system keychain. */
  in_keychain: boolean,
  /** The paths of the backups that are still where this node wrote them. */
  backups: Array<string>,
  /** Whether a split of a key for Izar has become ready or been destroyed since the latest backup. */
  lacks_split?: boolean,
  /** Those of `backups` that still have the share of a destroyed split. */
  old_split_backups?: Array<string>,
  /** Earlier key shares of the same validators, newest first. */
  earlier: Array<KeyGeneration>,
  /** The pending switch to new key shares, if there is one. */
  switch: KeySwitch | null,
  /** The node's SSV operator key, which doesn't belong to any cluster. */
  operator_key?: OperatorKeyFacts, };

export type KeysRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type KeysToRemove = {
  /** The folder from which the node opened the keystores. `None` if the app sent them. */
  folder: string | null,
  /** The validators whose index a beacon node reported when the keystores were opened. The
 * cluster definition has the public keys of all validators. */
  validators: Array<SplitValidator>, };

export type KeystorePlace = {
  /** The validator client or deposit tool that uses the folder. */
  program: string, folder: string,
  /** The path of that client's signing history (slashing protection database), if it's in the
 * usual place. */
  history: string | null,
  /** Command that exports that history to a file (EIP-3076). */
  export: string | null, };

export type KnownDependency = { on: Dependency,
  /** The part's name. An operator with several beacon nodes has one entry for each, which is
 * `None` if it's unknown. */
  values: Array<string | null>,
  /** Source of the names. */
  source: DependencySource, };

export type LeaveFormingRequest = {
  /** Whether the owner has read the effect and confirms it. */
  confirmed: boolean, };

export type LifetimeChoice = { first_epoch: number | null, epochs: number | null,
  /** In slots. */
  period: number | null, };

export type LinkCode = {
  /** The number of modules (small squares) along each side. */
  size: number,
  /** SVG path of the dark modules, each of size one. */
  path: string, };

export type LinkCodeRequest = { link: string, };

export type LiquidatedValidators = {
  /** Numbers of the operators. */
  operators: Array<number>,
  /** Number of validators. */
  validators: number, };

export type LoadProposerConfigReply = {
  /** Whether the node has taken it. If not, it changes a fee recipient and needs a confirmation. */
  is_loaded: boolean,
  /** Number of the revision. */
  revision: number,
  /** Hash of the revision. */
  revision_hash: string,
  /** Its fee recipients, with their checksums. They apply from Gloas on. */
  fee_recipients: Array<string>,
  /** The fee recipients that it replaces, with their checksums. */
  replaced_recipients: Array<string>,
  /** Its gas limit, which applies while any operator runs Charon. */
  gas_limit: number, };

export type LoadProposerConfigRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Path of any operator's copy of the file. */
  path: string,
  /** The `revision_hash` from an earlier reply, once the user has confirmed its fee recipients. */
  confirmed_hash: string | null, };

export type LockCheck = "unknown" | "proven" | "confirmed" | "not_reported" | "in_validator_client" | "other_lock" | "no_key_share";

export type LogExplanation = {
  /** The event's [`LogLine::message`]. For lines read from a log file, it's the start of the
 * message. */
  event: string,
  /** The event's meaning, and what to do. */
  text: string, };

export type LogLevel = "error" | "warn" | "info" | "debug" | "trace";

export type LogLine = {
  /** Number of the line since the node's start, from 1. */
  number: number,
  /** Time of the event. */
  at_ms: number, level: LogLevel,
  /** Part of the program, such as `p2p`. */
  component: string, message: string,
  /** The event's data: `key=value`, separated by spaces. */
  fields: string, };

export type LogsReply = {
  /** Oldest first. */
  lines: Array<LogLine>,
  /** Whether older lines match too, but didn't fit in the reply. */
  more: boolean,
  /** Number of the log's latest line, matching or not; 0 if there is none. */
  last: number,
  /** All components that have lines in the log. */
  components: Array<string>,
  /** Explanations for those events in `lines` that have one. */
  explanations: Array<LogExplanation>, };

export type LogsRequest = {
  /** Only lines of this level or more severe ones. Default: all. */
  level: LogLevel,
  /** Only lines of this part of the program: see [`LogLine::component`]. */
  component: string | null,
  /** Only lines about this slot or one of its duties. */
  slot: string | null,
  /** Only lines that contain all of these words, in any order and ignoring case. */
  text: string,
  /** Only lines before this number, to continue a list. */
  before: number | null,
  /** Only lines after this number, to follow the log. */
  after: number | null,
  /** Maximum number. Default: [`DEFAULT_LINES`], never more than [`MAX_LINES`]. */
  limit: number | null, };

export type MailSecurity = "tls" | "start_tls" | "none";

export type Mark = "waiting" | "done" | "late" | "missed";

export type Measured = { "check": "clock",
  /** The true time minus the computer's time, so a positive value means that the clock is
 * behind. `None` if no source is available. */
  offset_ms: number | null,
  /** Source of the true time. */
  source: ClockSource, } | { "check": "beacon_node",
  /** The beacon node's address; `None` if none is set. */
  url: string | null,
  /** Whether it can be used. */
  state: BeaconState,
  /** What kind of response came back, if the state is `unexpected_response`. */
  unexpected?: UnexpectedResponse,
  /** Why the address may not work from where the node runs, if the state is `silent`. */
  address_problem?: AddressProblem,
  /** Latest response time. */
  latency_ms: number | null,
  /** The 95th percentile of the delay from the start of a slot until the beacon node has that
 * slot's block. */
  head_delay_ms: number | null,
  /** Whether another beacon node is standing in while this one can't be used. */
  replaced: boolean,
  /** The error, if the beacon node's blocks can't be read. */
  blocks_error?: string, } | { "check": "execution_client",
  /** Its address, and how it responded. */
  client: ExecutionClientView,
  /** The beacon nodes' network, once it's known. */
  network: string | null, } | { "check": "reachability",
  /** Operators that have opened a connection to this node, which proves that it's reachable
 * for them. */
  dialled_in: Array<string>,
  /** Operators with a direct connection. */
  direct: number,
  /** Operators that are connected only through a relay. */
  relayed: number,
  /** Other operators, in all clusters. */
  others: number,
  /** State of the port mapping on the router. */
  router: RouterState, } | { "check": "ssv_peers",
  /** Connected nodes. */
  peers: number,
  /** How many of those connections are inbound. */
  inbound: number,
  /** Whether the operator has validators. Without any, it doesn't look for peers. */
  needed: boolean,
  /** The node's TCP port. */
  port: number,
  /** The node's UDP port. 0: discovery is off. */
  discovery_port: number, } | { "check": "ssv_registry",
  /** Whether the node has found its operator in the registry. */
  registered: boolean,
  /** Why the registry can't be read, if it can't. */
  problem: string | null, } | { "check": "disk",
  /** Free space. */
  free_mib: number | null,
  /** Days until the disk is full, at the rate of the last few hours. */
  full_in_days: number | null, } | { "check": "memory",
  /** Memory that is still available to programs. */
  available_mib: number | null, } | { "check": "sleep",
  /** The sleep setting. */
  setting: SleepSetting,
  /** Number of times that it slept since the node's start. */
  slept: number,
  /** Whether the node keeps it awake. */
  awake: KeepAwake, } | { "check": "power",
  /** Mains or battery. */
  source: PowerSource,
  /** Minutes until the battery is empty. */
  minutes_left: number | null, } | { "check": "reboot",
  /** When the node would start. */
  starts: AfterReboot,
  /** The directory of the Ethereum clients that Hearth runs, if it's in a location where
 * macOS can deny access to a background service. */
  guarded_folder?: string, };

export type MissCost = {
  /** Attestation of one validator, with the mean effective balance of the cluster's validators. */
  attestation: string,
  /** Block, without its tips. */
  block: string,
  /** Sync committee message. */
  sync_message: string, };

export type Mode = "unknown" | "foreground" | "while_signed_in" | "always_on";

export type MonthReport = {
  /** The month in UTC, such as `2026-11`. */
  month: string,
  /** Six words derived from all the statistics. Operators who have the same notes see the same
 * words. */
  words: Array<string>,
  /** The numbers of the operators that contributed observations. */
  observers: Array<number>,
  /** The number of attestations that the cluster had to make. */
  votes: number,
  /** How many of the attestations were included in the first possible block. */
  on_time: number,
  /** How many attestations would have been late or missed at the network's miss rate, in
 * millionths of an attestation. */
  network_missed: number,
  /** The hash of the cluster's charter. */
  charter: string | null, budget: VoteBudget | null,
  /** All operators. */
  operators: Array<OperatorReport>, };

export type MuteKindRequest = {
  /** Code of the kind, such as `relay_only`. */
  kind: string,
  /** Whether it is muted. */
  muted: boolean, };

export type NetworkView = { name: string,
  /** Whether this is a testnet, whose ether has no value. */
  test: boolean,
  /** Start of slot 0. */
  genesis_ms: number,
  /** Length of a slot. */
  slot_ms: number,
  /** Slots in an epoch. */
  slots_per_epoch: number,
  /** Currency of the stake. */
  coin: Coin,
  /** Start of a network upgrade that this version does not support, if the beacon nodes report
 * one. Nothing is signed from then on. */
  unknown_from_ms: number | null,
  /** Start of Gloas, if the beacon nodes have scheduled it. */
  gloas_from_ms?: number,
  /** Start of Izar, if it's scheduled. Where beacon nodes differ, the earliest date counts. */
  izar_from_ms?: number, };

export type NetworkVotes = {
  /** Validators whose attestation is in the first block after the slot. */
  on_time: number,
  /** The total number of validators with a duty in the slot. */
  of: number, };

export type NewClusterReply = { folder: string,
  /** The cluster's name; may be empty. */
  name: string,
  /** The hash of the cluster lock. */
  cluster: string,
  /** Number of this node's operator in the cluster. */
  operator: number,
  /** The number of validators. The node has a key share for each of them. */
  validators: number,
  /** Warnings for the owner. */
  warnings: Array<string>,
  /** Whether the node must restart before it performs the cluster's duties. */
  restart_needed: boolean,
  /** The names of the settings that were restored from the backup. */
  settings: Array<string>,
  /** Sentences about the validators that an imported signing history protects. */
  history?: string,
  /** Sentences about an imported proposer config. */
  proposer_config?: string,
  /** The origins of that config's builders. The node doesn't use them unless the user adds them. */
  builders?: Array<string>,
  /** Sentences about the parts of the old node that weren't carried over. */
  left_behind?: Array<string>, };

export type NextDeposit = { validator: string,
  /** Whether Hearth can build a transaction for the deposit. If not, only the deposit file is
 * available. */
  has_transaction: boolean,
  /** Amount of each deposit in its file, in Gwei. `None` if there is no file. */
  file_amount?: string,
  /** Controller of its withdrawal address. */
  controller: StakeAddressReply, };

export type NextDuty = { slot: string,
  /** Kind of the duty. */
  kind: DutyKind,
  /** Due time. */
  due_ms: number, };

export type NodeCondition = {
  /** Time of the report, by the clock of that node. */
  at_ms: number,
  /** Reported facts, in display order. */
  facts: Array<ReportedFact>,
  /** The numbers of the operators that the node hasn't seen for a few minutes. `None` if it
 * doesn't report this. */
  unseen: Array<number> | null,
  /** Whether the node's owner has tested a backup. `None` if the node doesn't report this. */
  backup_tested: boolean | null,
  /** The start time of the newest fork that any of the node's beacon nodes has scheduled, or of
 * the fork before the one that its execution client lacks. `None` if the node doesn't report
 * this. */
  newest_fork_ms?: number, };

export type NodeFact = "consensus_client" | "execution_client" | "beacon_fingerprints" | "signer" | "system" | "provider" | "country" | "connection" | "wake" | "old_key_shares" | "builders" | "program" | "alerts" | "checks" | "beacon_nodes" | "disk" | "backup" | "unseen";

export type NodeIncidents = {
  /** The latest unexpected exit; `None` if there was none in the last hour. */
  exit: UnexpectedExit | null,
  /** The latest long downtime, or `None` if the node has been back for more than an hour. */
  absence: Downtime | null,
  /** Why the notification channels cannot be read, as a sentence without its full stop. No alert
 * is sent meanwhile. */
  channels_unreadable: string | null,
  /** Why the node can't open its local socket, as a sentence without its full stop. The app can't
 * connect in the meantime. */
  socket_failed: string | null,
  /** Why the key shares are in the node's own process instead of a separate signer, as a sentence
 * without its full stop. */
  signer_in_node: string | null,
  /** Names of the background tasks that failed within the last hour, and are being restarted. */
  restarted_tasks: Array<string>,
  /** Features that duties don't need, and that haven't been able to start. */
  unavailable: Array<UnavailableFeature>, };

export type NodeInfo = {
  /** Version of the node's program. */
  version: string,
  /** Program or session that keeps the node running. */
  mode: Mode,
  /** Whether the node is part of a practice run or a demo. If so, it has no real keys and doesn't
 * contact other computers. */
  practice?: boolean,
  /** State of the node. */
  state: NodeState,
  /** Start time. */
  started_ms: number,
  /** Whether it's currently quiet hours, during which only critical alerts are sent. */
  quiet: boolean,
  /** Whether its beacon node has reported that the chain does not finalize. */
  lacks_finality: boolean,
  /** Unexpected exits and other incidents of its process. */
  incidents: NodeIncidents,
  /** Whether it keeps its computer awake. */
  awake: KeepAwake,
  /** Next good time to restart it; `None` while it has no duties. */
  restart: RestartTime | null,
  /** The setup checklist. `None` until the clusters have been opened. */
  setup?: SetupView,
  /** The owner's to-do list, most urgent first. `None` in the same cases as `setup`. */
  tasks?: Array<OwnerTask>,
  /** Updates of its programs. */
  updates: UpdatesView,
  /** Ethereum clients that Hearth runs; `None` if it runs none. */
  clients: ClientsView | null,
  /** The latest check of the execution clients' fork schedules. `None` before the first one. */
  execution_readiness?: ExecutionReadiness,
  /** The execution client in its settings. `None` if there is none, or until it has been checked. */
  execution_client?: ExecutionClientView,
  /** The SSV operator that the node runs, if any. */
  ssv_operator?: SsvOperatorView,
  /** Transactions that change the stake. */
  stake: StakeView,
  /** How long the owner's accounts have paid their SSV operators for. */
  paid_fees?: Array<PaidFees>, };

export type NodeSettings = {
  /** Beacon nodes in order of preference, without secrets in their addresses. */
  beacon_nodes: Array<string>,
  /** Name that other operators see. */
  nickname: string,
  /** Time servers to compare the clock with. */
  time_servers: Array<string>,
  /** Addresses on which the node listens for other operators. */
  listen: Array<string>,
  /** Addresses of other operators, by their number. */
  peers: Array<PeerAddresses>,
  /** Relays for connections with other operators. */
  relays: Array<string>,
  /** Address of the Prometheus metrics, if they are on. */
  metrics: string | null,
  /** Whether to keep the computer awake while validators are active. `None` means that the user
 * hasn't decided yet, and the node keeps it awake in the meantime. */
  keep_awake: boolean | null,
  /** The battery percentage at which the clusters stop, or 0 to never stop. */
  battery_limit: number,
  /** The URL of Obol's API, without secrets. Operators that run Charon upload partial signatures
 * there. `None` if it's turned off. */
  obol_api: string | null,
  /** URL of an execution client without its secrets, if there is one. */
  execution_client: string | null,
  /** URL of the execution client that scans SSV Network instead, without its secrets. */
  log_client: string | null,
  /** The address at which this node's SSV operator takes part in key ceremonies (DKG), if it
 * does. */
  ssv_ceremonies: string | null,
  /** Whether the node checks for Hearth updates automatically. */
  check_updates: boolean,
  /** Whether updates include preview releases. */
  preview_releases: boolean,
  /** Clusters in which the operators explain missed duties to each other. */
  explain_duties: ExplainDuties,
  /** Whether to use blocks from builders. */
  builders: boolean,
  /** The URLs of the builders to request bids from, starting with the Gloas fork. */
  builder_urls: Array<string>,
  /** The gas limit that the cluster votes for, starting with the Gloas fork, if one is set. */
  gas_limit: number | null, };

export type NodeState = { "kind": "starting",
  /** What the node is waiting for, worded to follow "Starting: …". */
  waiting_for: string, } | { "kind": "running" } | { "kind": "stopping" };

export type NodeView = {
  /** Number of this view since the node's start. Set when it is published. */
  seq: number,
  /** Time of this view. */
  at_ms: number,
  /** Slot at that time; `None` before genesis or while the network is unknown. */
  slot: string | null,
  /** The node itself. */
  node: NodeInfo,
  /** Chain of the node; `None` until a beacon node has reported it. */
  network: NetworkView | null,
  /** The node's beacon nodes, in order of preference. */
  beacons: Array<BeaconView>,
  /** Clusters of the node. */
  clusters: Array<ClusterView>,
  /** Clusters in its folder that do not run, with the reason. */
  left_out: Array<FailedCluster>,
  /** Checks of its surroundings, in display order. */
  checks: Array<Check>,
  /** Notification channels, in the order of their creation. */
  channels: Array<ChannelView>,
  /** Settings for notifications. */
  telling: NotificationSettings,
  /** Current alerts, most severe first. */
  alerts: Array<Alert>,
  /** Health of the node. */
  health: Health, };

export type NotificationSettings = {
  /** Hours in which only critical alerts are sent. */
  quiet: QuietHours | null,
  /** Whether to send a digest to the channels at 9:00. It's sent on Mondays, and on other days if
 * anything happened. */
  digest: boolean,
  /** Codes of the muted kinds of alerts, in alphabetical order. */
  muted: Array<string>, };

export type OfferView = { from: number, is_own: boolean,
  /** The [`offer_hash`]. */
  code: SplitCode,
  /** Accepting fails unless the descriptions say the same. */
  splits: Array<SplitSummary>, accepted_by: Array<number>, declined_by: Array<number>, };

export type OfferedClient = { name: string, layer: ClientLayer,
  /** The client's version, or `None` if the owner supplied the binary. */
  version: string | null, license: string,
  /** URL of any terms of use that the owner accepts by installing the client. */
  terms: string | null,
  /** Clients that can replace it on this system. */
  alternatives: Array<string>,
  /** Whether the owner has to supply the binary, because Hearth can't download it. */
  needs_program: boolean,
  /** The runtime that the client needs, such as Java. */
  runtime: string | null,
  /** The client's release, or `None` if the owner supplied the binary. */
  release: ClientRelease | null, };

export type OfflineTogether = {
  /** The operators' numbers. */
  operators: Array<number>,
  /** Outages that began together in the last 30 days. */
  outages: number,
  /** The finding as a sentence. */
  sentence: string, };

export type OldClientAccess = {
  /** The only address that the token is sent to. */
  address: string,
  /** The file with the token, on the node's computer. */
  token_file: string | null,
  /** The token itself, which is used instead of a file. It's never saved. */
  token: Secret | null, };

export type OldClientReply = { client: OldClientView,
  /** The clients that `find` has found. */
  found: Array<FoundClient>,
  /** Set by `find`: how to turn the Keymanager API on. */
  how_to_enable: string | null,
  /** Set by `check_blocks` and `delete`: why the keys can't be deleted yet. Try again later. */
  block_ahead: string | null,
  /** Set by `write_copy`: where the copy is. */
  path: string | null, };

export type OldClientRequest = { validators: Array<string>, } & ({ "action": "find" } | { "action": "connect", access: OldClientAccess, } | { "action": "write_copy", folder: string, password: Secret, } | { "action": "reopen_copy", folder: string, files: Array<string>, password: Secret, } | { "action": "check_blocks" } | { "action": "delete" } | { "action": "client_stopped" } | { "action": "state_gone" } | { "action": "check" } | { "action": "put_back", folder: string, files: Array<string>, password: Secret, });

export type OldClientView = { step: RemovalStep,
  /** Sentences that say why the keys don't count as removed yet, and what to do next. */
  obstacle: string | null,
  /** The address of the Keymanager API, once the owner has confirmed it. */
  address: string | null,
  /** Whether the owner has to provide the token again. */
  needs_token: boolean,
  /** The old client's fee recipient, with checksum. If it has none, or the validators have
 * different ones, this is `None` and the owner has to be asked. */
  fee_recipient: string | null,
  /** The old client's graffiti, if it's the same for all of the validators. */
  graffiti: string | null,
  /** The folder from which the encrypted copy of the keys was last reopened. */
  copy: string | null,
  /** Whether the copy has been reopened in this session, which deleting the keys requires. */
  has_copy: boolean,
  /** The folder with the signing history that the client returned when it deleted the keys. */
  history: string | null,
  /** Whether the owner has stated in this session that the old client no longer exists. */
  is_stated_gone: boolean,
  /** Whether the keys can be imported into the old client again. */
  can_put_back: boolean, };

export type OldHistoryView = {
  /** The signing history that was found next to the opened keystores. */
  found: FoundHistory | null,
  /** The file with the history that the latest key ceremony sent to the other operators, or
 * `None` if it sent none. */
  sent: string | null,
  /** Sentences about the validators that the sent history protects. */
  summary?: string,
  /** Warning if the sent history lacks recent attestations. */
  warning?: string, };

export type OldKeyShare = "none" | "stopped" | "destroyed";

export type OnChain = {
  /** The inclusion delay for each of [`DutyRecord::validators`], in the same order. This is the
 * number of slots from the duty to the block that includes the attestation, so it's at least
 * 1. It's `None` if no block includes the attestation.
 *
 * The delay is 0 for a proposal whose block is on chain, and for an attestation that is on
 * chain in an unknown block. A proposal that lost its self-built payload has no delay, even
 * though its block is on chain.
 *
 * Source: consensus-specs, phase0/beacon-chain.md, `PendingAttestation.inclusion_delay`. */
  delays: Array<number | null>,
  /** Best possible inclusion delay: slots to the first block after the duty's slot. It is more
 * than 1 if a slot stayed empty, which is not the cluster's fault. */
  best: number | null,
  /** Whether the search is complete: everything was found, or it's too late to be included. */
  settled: boolean,
  /** Attestations of the whole network in the same slot, if they are known. */
  network: NetworkVotes | null,
  /** What became of the block's execution payload. Only present for a proposal whose block is on
 * chain, from the Gloas fork on. */
  payload?: PayloadOnChain, };

export type OpenKeystoresReply = {
  /** The validators that can be split. */
  validators: Array<SplitValidator>,
  /** The validators' withdrawal address, with checksum. */
  withdrawal_address: string | null,
  /** Whether all of these validators are compounding. */
  compounding: boolean,
  /** A sentence for each validator that can't be split, and for each unused file that may contain
 * a key. */
  left_out: Array<string>,
  /** Sentences about a risk of the split. */
  warning?: string, };

export type OpenKeystoresRequest = {
  /** Folder with the keystores, and possibly their passwords. */
  folder: string,
  /** Keystores on the app's computer, if the node runs on a server. The app sends these, and sets
 * `folder` to their place on the server, which only exists during the request. */
  files: Array<string>,
  /** Password to try besides those in the folder. */
  password: Secret | null,
  /** Validator whose withdrawal address the cluster gets. Default: the first one that can be
 * split. */
  validator: string | null, };

export type OperatorAbsence = {
  /** Number of the operator. */
  operator: number, reason: AbsenceReason, from_ms: number,
  /** The time by which the absence ends at the latest. */
  until_ms: number,
  /** Whether enough operators have agreed. Until they do, the absence is only a request. */
  agreed: boolean, };

export type OperatorAccount = {
  /** Number of the operator. */
  number: number,
  /** The operator's account, or the reason why there is none. */
  account: Account, };

export type OperatorChange = { "kind": "register",
  /** Account that owns it, and gets its earnings. */
  owner: string, yearly_fee: string,
  /** Whether any account may register validators with it. */
  is_public: boolean, } | { "kind": "admit", account: string, } | { "kind": "dismiss", account: string, } | { "kind": "set_fee", yearly_fee: string, } | { "kind": "withdraw" };

export type OperatorDay = {
  /** Start of the day. */
  from_ms: number,
  /** Number of the operator. */
  number: number,
  /** Attestation duties for which the operator's partial signature arrived in time. */
  signed: number,
  /** Attestation duties that the operator could have signed. */
  of: number,
  /** Mean round-trip time. `None`: it was not connected, or is this node. */
  rtt_ms: number | null, };

export type OperatorDetail = {
  /** Number of the operator: its share index. */
  number: number,
  /** The operator's wallet address. Empty if the definition was created without wallets. */
  account: string,
  /** The ENR of the operator's node. */
  enr: string, };

export type OperatorKeyFacts = { folder: string,
  /** Time of the latest backup, as far as this folder has a record of it. */
  backed_up_ms: number | null,
  /** Time of the latest backup test. */
  tested_ms: number | null, };

export type OperatorReadiness = {
  /** The operator's name. If there are several clusters, it includes the cluster's. */
  name: string, state: Readiness,
  /** The reason, in whole sentences. */
  text: string, };

export type OperatorRecord = {
  /** The last 24 hours. */
  day: OwnVotes,
  /** Months with duties, newest first. At most 13. */
  months: Array<OwnMonth>, };

export type OperatorReport = {
  /** Number of the operator. */
  operator: number,
  /** The hash of the charter that applies to the operator. */
  charter: string | null,
  /** The share of duties that the operator has to sign, in basis points. */
  target: number | null,
  /** The number of duties that count toward the target. */
  duties: number,
  /** How many of those duties the operator signed. */
  signed: number,
  /** The operators that observed this one. Only filled in if they are too few to outvote a faulty
 * observer. */
  few_observers: Array<number>,
  /** The number of outages, which are runs of hours in which the operator signed nothing. */
  outages: number,
  /** How many of the outages ended within the charter's time limits. */
  answered: number,
  /** The length of the longest outage. */
  longest_outage_hours: number,
  /** The hours of planned downtime. */
  absence_hours: number,
  /** How often the operator had planned downtime for a drill in this month. */
  drills: number,
  /** The number of drills in the twelve months up to and including this one. This is 0 in reports
 * from earlier versions. */
  drills_in_year: number,
  /** When the operator gave notice of leaving the charter, if that was in this month. */
  left_ms: number | null, };

export type OperatorState = "here" | "slow" | "not_signing" | "dark" | "unknown";

export type OperatorStatus = {
  /** Number in the cluster, counted from 1: the share index. */
  number: number,
  /** The operator's number in an external registry, such as SSV Network's. */
  registry_number?: number,
  /** Name that the operator chose. */
  nickname: string | null,
  /** Whether it is this node. */
  me: boolean,
  /** Whether it signs. `hearth-status` decides this from its connection, its signatures and its
 * report. */
  state: OperatorState,
  /** Whether messages of another operator arrive; `None` until that is known. */
  connected?: boolean,
  /** The operator's own report that it does not sign. */
  self_report?: SelfReport,
  /** How this node is connected to the operator. */
  path: ConnectionPath,
  /** Whether the operator has opened a connection to this node since it started, which proves
 * that this node is reachable for them. */
  dialled_in: boolean,
  /** Round trip time. */
  rtt_ms: number | null,
  /** Time of the last message from it. */
  last_seen_ms: number | null,
  /** The client that the operator runs, such as Hearth or Charon. */
  client: string | null,
  /** The number of the newest fork that another operator says it supports, or `None` if unknown. */
  latest_fork?: number,
  /** Whether it runs a version of Hearth that has Gloas, but not Charon 2's forms of its duties. */
  has_older_forms?: boolean,
  /** Whether it reports another proposer config than the one that this node has. */
  has_other_proposer_config?: boolean,
  /** Version of its program. */
  version: string | null,
  /** The operator's clock minus the local one. */
  clock_offset_ms: number | null,
  /** Start time of its node, by its own clock. */
  started_ms: number | null,
  /** Whether it has this cluster's lock and its key share. */
  lock: LockCheck,
  /** Whether its node follows the chain. */
  chain: ChainCheck,
  /** Whether another operator has a tested backup. */
  backup: BackupCheck,
  /** Whether the operator has asked this one to take part in a change to the cluster, and is
 * waiting. */
  asks_change: boolean,
  /** Whether it keeps signing attestations without their selection proofs. */
  lacks_selections?: boolean,
  /** Why its node may be incompatible with this one, as a sentence without its full stop. */
  misfit: string | null,
  /** The condition that the operator's node reports. `None` if it reports none, as with Charon. */
  condition: NodeCondition | null,
  /** The start of the newest fork on the operator's beacon nodes, if it reports that its execution
 * client is outdated. Its condition then names an earlier fork, which both clients have. */
  beacon_only_fork_ms?: number,
  /** Whether the operator reports that its execution client has its beacon nodes' forks. */
  execution_ready?: boolean,
  /** When the operator last signed two conflicting messages for one duty. */
  contradicted_ms: number | null,
  /** The clients and infrastructure that the operator's node depends on, as far as they are
 * known. */
  dependencies: Array<KnownDependency>,
  /** Clients that Hearth updates for another operator, as that operator reports them. */
  managed_clients: Array<{ name: string, version: string, failed: string | null, ready: boolean }>, };

export type OperatorTally = {
  /** Number of the operator. */
  number: number,
  /** Duties for which the operator's partial signature arrived in time. */
  signed: number,
  /** Duties that the operator could have signed. */
  of: number, };

export type OperatorTerms = {
  /** Fee in ETH for a year and 32 ETH of stake. */
  yearly_fee: string,
  /** Higher fee that its owner has announced and not confirmed. */
  announced?: FeeAnnouncement,
  /** ETH that its owner can withdraw. */
  earnings: string,
  /** SSV tokens that its owner can withdraw. `None`: the contract has not answered. */
  token_earnings: string | null,
  /** Whether the operator only accepts accounts on its allowlist. */
  is_private: boolean, };

export type OperatorVersion = {
  /** Name of the cluster. */
  cluster: string,
  /** Number of the operator. */
  number: number,
  /** Name of the operator. */
  name: string,
  /** Program and version; `None` if they are not known. */
  program: string | null,
  /** Whether the operator's client works with the newest signed release, or with this version if
 * there is none. */
  fits: Fit, };

export type OtherPart = {
  /** Number of the operator. Default: this node's. */
  operator: number | null,
  /** Part to replace. */
  on: Dependency,
  /** Name of the new one. */
  value: string, };

export type OwnAbsenceRequest = { reason: AbsenceReason,
  /** Whether the operator may be absent now. */
  granted: boolean,
  /** The request's progress in a sentence. */
  sentence: string, };

export type OwnMonth = {
  /** The month, such as `2026-11`. */
  month: string, votes: OwnVotes, };

export type OwnPart = { "kind": "unregistered" } | { "kind": "works" } | { "kind": "waits",
  /** The cause as a sentence without its full stop. */
  reason: string, } | { "kind": "fails",
  /** The cause as a sentence without its full stop. */
  reason: string, };

export type OwnSeat = {
  /** Name that the other operators see. */
  nickname: string,
  /** The `ip:port` on which the node listens for the other operators. Defaults to a free port on
 * all interfaces. */
  listen: string | null,
  /** The `host:port` at which the other operators reach the node. By default, the node finds out
 * which addresses work. */
  address: string | null,
  /** An additional relay through which the node can be reached, as `/ip4/…/tcp/…/p2p/<id>`. The
 * relays in the node's settings are always used. If there are none, the node uses those of
 * this build's publisher. */
  relay: string | null, };

export type OwnVotes = {
  /** The operator signed them. */
  signed: number,
  /** The operator did not sign them while other operators did, or while it was off or could not
 * sign. */
  missed: number,
  /** The operator was ready, but no operator of the committee signed. */
  undecided: number, };

export type OwnerTask = {
  /** The task's urgency. */
  rank: TaskRank,
  /** The task's cluster; `None` for the whole node. */
  cluster: string | null,
  /** The task in whole sentences. */
  text: string,
  /** What the task is about, which determines its buttons and its command. */
  subject: TaskSubject, };

export type PaidBack = { gwei: string,
  /** The address that was paid. `None` if the validators have different withdrawal addresses. */
  address: string | null,
  /** Time of the latest payout. */
  at_ms: number,
  /** Whether the sum is incomplete: another validator's stake has left, but this node hasn't seen
 * a payout for it. Defaults to false. */
  partial?: boolean,
  /** Amount and address, in a sentence. */
  sentence: string, };

export type PaidFees = { account: string,
  /** Numbers of the operators. */
  operators: Array<number>,
  /** Number of validators. */
  validators: number,
  /** The ID of these operators' committee in the view, if this node is one of them. */
  cluster: string | null,
  /** The name from the committee's plan, or else the operators' numbers. */
  name: string,
  /** Whole days until the operators can stop. `None`: there are no fees, or they have stopped. */
  days: number | null, liquidated: boolean,
  /** The state in a few words, such as `Fees paid for 179 days`. */
  sentence: string,
  /** Stake that the fees are for, in ETH. */
  stake_eth?: number,
  /** Why the latest read has failed. The other values are then from an earlier one. */
  unknown?: string, };

export type PayloadOnChain = {
  /** Whether a builder had to deliver the payload. If it didn't, the duty still counts as done. */
  from_builder: boolean,
  /** Whether the next block built on the payload. `None` until that block has been read. */
  included: boolean | null,
  /** The fee recipient of a builder's bid, or of a self-built payload. `None` if no beacon node
 * has provided that payload. */
  fee_recipient: string | null, };

export type PeerAddresses = {
  /** The operator's number in the cluster. */
  number: number,
  /** `host:port`, `ip:port` or multiaddrs, which are tried in turn. */
  addresses: Array<string>, };

export type PendingChange = {
  /** The change, as a sentence. */
  text: string,
  /** Expected time. */
  until_ms: number | null, };

export type PerformanceReply = {
  /** Start of the time that is shown: a full hour. 0 if nothing is known. */
  since_ms: number,
  /** The period's end: now. */
  until_ms: number,
  /** The sums from `since_ms` on. */
  after: VoteSums,
  /** The sums from before `since_ms`. */
  before: VoteSums,
  /** The watched validators that `before` was taken from. Empty if it's from the cluster itself. */
  watched: Array<string>,
  /** Both periods divided into intervals, oldest first. Empty intervals are left out. */
  steps: Array<VoteStep>,
  /** The comparison with the network in a sentence. */
  sentence: string,
  /** All results. */
  results: Array<PerformanceResult>, };

export type PerformanceRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** The start of the period to show. Earlier attestations go into `before`. Defaults to the
 * cluster's first duty. */
  since_ms: number | null, };

export type PerformanceResult = {
  /** The result's name, such as "Before and after". */
  name: string,
  /** The result's value, such as "+1.31 points". */
  value: string,
  /** The numbers behind it, or why there is none, as a sentence without its full stop. */
  detail: string, };

export type Period = "day" | "week" | "month";

export type PlanChangeRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Numbers of the operators that leave. They take no part, so they need not be reachable. */
  leaving: Array<number>,
  /** Whether a new operator joins. */
  joins: boolean,
  /** Name and addresses of the organizer. */
  seat: OwnSeat, };

export type PlanClusterRequest = {
  /** The cluster's name. */
  name: string,
  /** Name of its network. */
  network: string,
  /** Number of operators. */
  operators: number,
  /** Partial signatures needed. Default: two thirds, rounded up. */
  threshold: number | null,
  /** Number of validators. */
  validators: number,
  /** Address for stakes and rewards, with checksum. */
  withdrawal_address: string,
  /** Address for the fees of blocks, with checksum. For a split, it must be the old validator
 * client's, or one that the owner has entered. */
  fee_recipient: string,
  /** Whether rewards are added to the stake. */
  compounding: boolean,
  /** The validators from `open_keystores` whose keys should be split. By default, new keys are
 * generated. */
  split?: Array<string>,
  /** The members of a shared stake. If set, `withdrawal_address` and `fee_recipient` must be
 * empty, because they are derived from the members. */
  shared?: StakeToShare,
  /** Name and addresses of the organizer. */
  seat: OwnSeat, };

export type PlanConsolidationRequest = {
  /** The validator's index or public key. `None` cancels the plan. */
  validator: string | null, };

export type PlanDepositsReply = {
  /** Sentences that state the amounts and withdrawal addresses of the deposits. */
  sentences: Array<string>,
  /** Identifies these deposits. Pass it as `seen` in the request that signs them. */
  hash: string, };

export type PlanDepositsRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Public keys of the validators. Default: all of the cluster. */
  validators: string[],
  /** The amounts in Gwei. Each validator gets one deposit per amount. */
  amounts: string[], };

export type PlanSeatsRequest = {
  /** All seats. */
  seats: Array<SeatKind>, };

export type PlanSplitsRequest = { cluster: string | null,
  /** Default: all that have a registered key. */
  validators: string[], lifetime: LifetimeChoice,
  /** The hash of the encryption keys, once the owner has compared its words. All operators must
 * then be online. Without it, the plan has no [`SplitPlan::recipients`]. */
  confirmed_keys: string | null, };

export type PlannedMember = {
  /** Address with checksum. */
  wallet: string,
  /** The member's contribution to the 32 ETH. */
  part: string, };

export type PlannedSplit = { summary: SplitSummary, context: unknown, record: unknown, lifetime: unknown,
  /** The leaves that any operator remembers. The other operators are only asked for a plan with
 * recipients. */
  remembered: unknown, };

export type PlannedStake = {
  /** Explains to the user how the money could be lost. Show this before anything else. */
  risk: string,
  /** Address of the Safe, with checksum. This node has derived it from the plan. */
  safe: string,
  /** How many wallets must sign a Safe transaction. */
  threshold: number,
  /** The members in the order of the Safe's owners, which isn't the order of the seats. */
  members: Array<PlannedMember>,
  /** The wallet that this operator has pasted, with checksum. */
  own_wallet: string | null, };

export type PowerSource = "unknown" | "mains_only" | "mains" | "battery";

export type PracticeIzar = { stage: PracticeIzarStage,
  /** The directory with the new keystores. */
  keystores: string,
  /** Their password, which protects nothing of value. */
  password: string, };

export type PracticeIzarStage = { "kind": "opening" } | { "kind": "register", validator: string, file: string, } | { "kind": "finalizing" } | { "kind": "split" } | { "kind": "forking" } | { "kind": "signing" } | { "kind": "too_late" };

export type PracticeOperator = {
  /** Id for commands, from 2. It can differ from the number in the cluster. */
  id: number,
  /** Nickname. */
  name: string,
  /** State of its node. */
  state: PracticeOperatorState,
  /** The words that its node shows for comparison: first those for the plan, and later those for
 * the cluster. */
  words: Array<string>,
  /** Reason why it cannot take its next step. */
  problem: string | null,
  /** Whether the owner's plan, cluster or committee has no seat for it. */
  outside?: boolean, };

export type PracticeOperatorState = "running" | "stopped" | "lost";

export type PracticeWallet = {
  /** Nickname of the friend who has it. `None`: the owner. */
  name: string | null,
  /** Address with checksum. */
  address: string,
  /** Balance in wei, as a decimal number. */
  balance_wei: string, };

export type PrepareSharedReply = {
  /** Title, effect and warnings. */
  sheet: TransactionSheet,
  /** Money that goes to members, or the payment of this member to the Safe. */
  transfers: Array<SharedTransfer>, asks: SharedQuestion | null,
  /** The proposal being signed or executed, as hex bytes, so that the app can rebuild it. */
  proposal: string | null,
  /** For a message: the domain hash, which is the first hash that a hardware wallet shows. */
  domain_hash: string | null,
  /** For a message: the message hash, which is the second hash that a hardware wallet shows. */
  message_hash: string | null,
  /** Identifies what the owner has read. For a message it is the Safe's hash, which the wallet
 * signs. */
  hash: string, transaction: Transaction | null, message: SafeMessage | null,
  /** Estimated network fee of a transaction, in the first reply. `None`: unknown, or it is only a
 * message. */
  fee_wei?: string, };

export type PrepareSharedRequest = { cluster: string | null, action: SharedAction,
  /** In the second call, [`PrepareSharedReply::hash`] from the first reply. */
  seen: string | null,
  /** Answers to [`PrepareSharedReply::asks`], in the second call. */
  confirmations: SharedConfirmations,
  /** Checks for a first deposit that should only warn instead of refusing. */
  overrides?: Array<DepositCheck>, };

export type PrepareStakeReply = {
  /** The request's purpose in a few words. */
  title: string,
  /** The request's amounts, times and permanence, and the account that must send it. */
  effects: Array<string>,
  /** Reasons to think again. */
  warnings: Array<string>,
  /** Identifies what the owner has read. */
  hash: string,
  /** The ID under which the node tracks the request. `None` in the first reply, for a
 * cancellation, and for a forced exit that couldn't be stored. */
  request: number | null,
  /** The transaction. `None` in the first reply. */
  transaction: Transaction | null,
  /** The deposit file, if that was asked for instead. */
  file?: PreparedFile,
  /** Summary of the transaction. */
  sheet?: TransactionSheet, };

export type PrepareStakeRequest = { kind: StakeKind,
  /** Index or public key of the validator. */
  validator: string,
  /** Amount of a top-up or a partial withdrawal, in Gwei. */
  amount: string | null,
  /** Index or public key of the target of a consolidation. */
  target: string | null,
  /** Whether to make a deposit even though another operator has announced that they are making
 * it. */
  anyway: boolean,
  /** In the second call, [`PrepareStakeReply::hash`] from the first reply. */
  seen: string | null,
  /** For a deposit in SSV Network: the path of `keyshares.json` from its key ceremony. */
  keyshares?: string,
  /** For a deposit or a top-up: proof that the payer intends this withdrawal address. Without it,
 * the withdrawal address must send the transaction. */
  proof?: AddressProof,
  /** Asks for a deposit file instead of a transaction. The file covers all validators that need
 * the same deposit. */
  file_for?: FileReceiver,
  /** Checks for a first deposit that should only warn instead of refusing. */
  overrides?: Array<DepositCheck>,
  /** The key to register for Izar. */
  registration?: KeyRegistration, };

export type PreparedFile = {
  /** The file, with only the validators that need it. */
  file: DepositFile,
  /** Steps for the payer, in whole sentences. */
  instructions: Array<string>,
  /** Web page for these steps, if known. */
  page: string | null, };

export type ProgressReply = {
  /** How much is done. `None` if no work with countable steps is in progress. */
  percent: number | null, };

export type ProgressRequest = Record<symbol, never>;

export type ProposerConfigView = {
  /** The revision that this node has, if it still applies. */
  revision: number | null,
  /** The config's fee recipients, if they differ from the current ones until Gloas begins. */
  from_gloas: Array<string>,
  /** Why the file in the cluster's directory isn't being used. */
  problem: string | null,
  /** Why the operators can't propose a new fee recipient, and what they can do instead. */
  change_refusal: string | null, };

export type QuietHours = {
  /** Start in minutes after midnight. */
  from_minute: number,
  /** End in minutes after midnight. */
  to_minute: number, };

export type ReachWay = "checking" | "direct" | "relay" | "untested" | "entered" | "one_home" | "none";

export type Reachability = {
  /** The best way that was found. */
  way: ReachWay,
  /** Result in a sentence. */
  found: string,
  /** Suggested action, if no way works or the best one is not certain. */
  remedy: string | null,
  /** What a relay means for privacy, if the node uses or needs one. */
  relay_learns: string | null,
  /** Whether a relay would help, but the node has none. The owner can then allow Obol's relays. */
  needs_relay: boolean, };

export type ReadChangeRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Number of that operator. */
  operator: number, };

export type ReadInviteRequest = {
  /** The link, or a message that contains it. */
  link: string,
  /** Path of a file with the link, instead of `link`. */
  file: string | null, };

export type Readiness = "ready" | "unknown" | "not_ready";

export type ReadinessReply = {
  /** The worst state of any upgrade or validator. */
  state: Readiness,
  /** The answer in one sentence. */
  sentence: string,
  /** The upcoming upgrades, earliest first. */
  upgrades: Array<UpgradeReadiness>,
  /** What Izar does, and which drafts that follows, in whole sentences. */
  izar: string,
  /** The owner's validators, by cluster. */
  groups: Array<IzarGroup>, };

export type ReadinessRequest = Record<symbol, never>;

export type RecordKeys = "validators" | "shares";

export type RecordReach = {
  /** Highest source epoch of an attestation. */
  source: string | null,
  /** Highest target epoch of an attestation. */
  target: string | null,
  /** Highest slot of a block. */
  block: string | null, };

export type RecordValidatorRequest = {
  /** Index or public key of the validator. */
  validator: string, fact: ValidatorFact, };

export type RecordedValidator = {
  /** Public key of the validator. */
  pubkey: string,
  /** The highest epochs and slot that have been signed for the validator. */
  reach: RecordReach,
  /** The number of messages that are stored individually. Older messages are covered by `reach`. */
  entries: number, };

export type RegistrationQuote = {
  /** How many days of fees the amount covers. */
  days: number, sheet: TransactionSheet, };

export type RehearsalCommand = { "kind": "invite" } | { "kind": "stop",
  /** Id of its operator. */
  operator: number, } | { "kind": "start",
  /** Id of its operator. */
  operator: number, } | { "kind": "lose",
  /** Id of its operator. */
  operator: number, } | { "kind": "lose_computer" } | { "kind": "schedule_izar" } | { "kind": "pay", transaction: Transaction, } | { "kind": "sign", message: SafeMessage, };

export type RehearsalMessage = { "kind": "state", state: RehearsalState, } | { "kind": "done",
  /** Number of the request. */
  id: number,
  /** Hash of a transaction. */
  hash: string | null,
  /** Signature of a message: `0x` and 65 bytes. */
  signature?: string, } | { "kind": "failed",
  /** The request's ID, or 0 if the line wasn't a valid request. */
  id: number, error: UiError, };

export type RehearsalRequest = {
  /** Number that the reply repeats. */
  id: number, command: RehearsalCommand, };

export type RehearsalState = {
  /** The data directory of the user's own node. */
  folder: string,
  /** A directory for the user's backups. It only lasts as long as the practice run. */
  files: string,
  /** Address of the practice wallet, with checksum. */
  wallet: string,
  /** All practice wallets: that of the owner, then those of the friends in the order of their
 * invitations. */
  wallets?: Array<PracticeWallet>,
  /** Invitations that no practice operator has received. */
  open_invitations: number,
  /** The practice operators. */
  operators: Array<PracticeOperator>,
  /** Only after [`RehearsalCommand::ScheduleIzar`]. */
  izar?: PracticeIzar, };

export type ReleaseView = { version: string,
  /** Changes that matter to owners, in plain words. */
  notes: Array<string>,
  /** Whether it closes a security hole. */
  security: boolean,
  /** Whether it supports a network upgrade that this version does not. */
  has_next_fork: boolean,
  /** Whether it also supports the upgrade after that one. */
  has_fork_after_next: boolean,
  /** How it is installed. */
  installation: Installation,
  /** Web page of an unsigned release. The node knows only its version, and doesn't install it. */
  page?: string, };

export type RemovalStep = "in_client" | "stop_client" | "start_client" | "removed";

export type RemoveChannelRequest = {
  /** Number of the channel. */
  id: number, };

export type ReopenSeatRequest = { seat: number, };

export type ReportNote = {
  /** Number of the operator. */
  operator: number,
  /** Kind of the note. */
  kind: string, subject: string, at_ms: string, until_ms: string, body: string,
  /** Signature of the operator's node key. */
  signature: string, };

export type ReportReply = { report: MonthReport,
  /** Whether the month has closed, so that the report can no longer change. */
  is_final: boolean,
  /** The result as a sentence. */
  sentence: string,
  /** Advice, if the budget is used up. */
  advice: string | null,
  /** Months with a report, newest first. */
  months: Array<string>,
  /** The notes starting at `notes_from`, as many as fit in one reply. */
  notes: Array<ReportNote>,
  /** Whether there are more notes after those in `notes`. */
  more: boolean, };

export type ReportRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** The month, such as `2026-11`. Default: the current one. */
  month: string | null,
  /** The index of the first note to return. By default, no notes are returned. */
  notes_from: number | null, };

export type ReportStakeRequest = {
  /** The request's number. */
  request: number, result: WalletResult,
  /** Whether Hearth itself has seen that no wallet signed it. On the owner's word alone, a
 * registration that wasn't sent is still tracked. */
  is_unsigned?: boolean, };

export type ReportedFact = { fact: NodeFact, title: string,
  /** The fact's complete content. Empty: there is nothing to report. */
  text: string, };

export type RequestStage = "prepared" | "sent" | "in_block" | "accepted" | "queued" | "done" | "ignored" | "unknown";

export type RestartChoice = "show" | "when_safe" | "now" | "cancel";

export type RestartReply = {
  /** Whether the node is waiting for a good time to restart. */
  waiting: boolean,
  /** The state as a sentence. */
  sentence: string,
  /** Effect of a restart at this moment, with a sentence for each cluster. */
  consequence: string, };

export type RestartRequest = { choice: RestartChoice, };

export type RestartTime = {
  /** Whether a restart disturbs no duty at the moment. */
  good: boolean,
  /** If `good` is set, when the good time ends. Otherwise, when it begins. */
  at_ms: number,
  /** The advice as a sentence, in the node's time zone. */
  sentence: string, };

export type RestoreBackupRequest = {
  /** Path of the file, on the node's computer. */
  path: string,
  /** Passphrase of the file. */
  passphrase: string,
  /** Whether the user has confirmed that the node that made the backup will never sign again. */
  confirmed: boolean, };

export type ResumeReply = Record<symbol, never>;

export type ResumeRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** For SSV committees, the account whose validators to resume. Defaults to the only account
 * that has stopped validators. */
  owner?: string, };

export type Role = "node" | "cli" | "window" | "tray" | "other";

export type RouterState = { "state": "unknown" } | { "state": "silent" } | { "state": "refuses",
  /** The router's reason. */
  reason: string, } | { "state": "nested",
  /** The router's own address, which is not reachable from the internet. */
  address: string, } | { "state": "open",
  /** Addresses on the internet, as `ip:port`. */
  outside: Array<string>, };

export type RunbookStep = {
  /** The step as a sentence. */
  say: string,
  /** Whether the node can see that the step is done. `None` if only the owner can tell. */
  done: boolean | null,
  /** An action that helps with the step, or `None` if it's only a matter of waiting. */
  then: StepAction | null, };

export type SafeMessage = {
  /** The purpose in a few words. */
  title: string, chain_id: number, safe: string,
  /** Wallet that must sign. */
  signer: string, to: string,
  /** A decimal number. */
  value_wei: string,
  /** Hex digits with `0x`. */
  data: string,
  /** 0 for a call, 1 for a delegatecall. */
  operation: number,
  /** A decimal string, because the nonce of a trial (a message that only proves control of a
 * wallet) is too large for a JavaScript number. */
  nonce: string, };

export type SaveInviteRequest = { seat: number,
  /** Path of the new file. */
  path: string, };

export type SearchHomeReply = {
  /** The beacon nodes that responded in this batch. */
  found: Array<FoundBeacon>,
  /** How many addresses have been checked so far. The search is complete when this equals
 * `total`. */
  checked: number,
  /** The number of addresses on the home network, or 0 if this computer isn't on a private
 * network. */
  total: number,
  /** The searched networks, such as `192.168.1.0/24`. */
  networks: Array<string>, };

export type SearchHomeRequest = {
  /** How many addresses the earlier batches have checked. Copy this from the previous reply. */
  checked: number, };

export type SeatCheck = {
  /** Kind of the check. */
  kind: SeatCheckKind,
  /** Whether the result is good. */
  good: boolean, detail: string, };

export type SeatCheckKind = "clock" | "disk" | "folder" | "version" | "reach";

export type SeatKind = "me" | "friend" | "professional" | "charon";

export type SeatOperator = {
  /** The operator's number in SSV Network. */
  number: number,
  /** Account that it belongs to. */
  account: string, };

export type SeatPlan = { protocol: SeatProtocol,
  /** Operators needed to sign. */
  needed: number,
  /** What these seats cost, in a sentence. */
  cost: string,
  /** The operators that the owner must trust, in a sentence. */
  trust: string,
  /** Names of the steps after the plan. */
  steps: Array<string>, };

export type SeatProtocol = "obol" | "ssv";

export type Secret = string;

export type SelfReport = { reason: IdleReason,
  /** When the operator expects to sign again. */
  until_ms: number | null,
  /** Sync progress of the operator's Ethereum clients. */
  percent: number | null,
  /** The whole report as text, worded to follow the operator's name in a sentence. */
  text: string, };

export type ServerMessage = { "hello": Hello } | { "reply": {
  /** Number of the call. */
  id: number,
  /** The reply of that command. */
  reply: unknown, } } | { "failed": {
  /** Number of the call; `None` if the connection ends. */
  id: number | null, error: UiError, } } | { "event": {
  /** Number of the subscription. */
  id: number, event: ViewEvent, } };

export type SetCauseRequest = {
  /** The alert's [`Alert::kind`]. */
  kind: AlertKind,
  /** The alert's [`Alert::cluster`]. */
  cluster: string | null,
  /** The alert's [`Alert::since_ms`]. */
  since_ms: number,
  /** The cause in one line. Empty if the owner doesn't want to give one. */
  cause: string, };

export type SetChannelRequest = {
  /** Channel to change; `None` adds one. */
  id: number | null,
  /** New target; `None` keeps the current one. */
  target: ChannelTarget | null,
  /** Minimum severity of alerts that are sent. */
  least: Severity, };

export type SetDefinitionRequest = {
  /** Path of its file, or its `https` address. If empty, the current definition stays and only
 * the other fields change. */
  source: string,
  /** Known addresses of the other operators. */
  peers: Array<PeerAddresses>, };

export type SetDigestRequest = {
  /** Whether the digest is on. */
  on: boolean, };

export type SetFeeRecipientReply = {
  /** Whether this is the fee recipient from now on. */
  agreed: boolean,
  /** Numbers of the operators that propose the address, if there aren't enough of them yet. */
  operators: Array<number>, };

export type SetFeeRecipientRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** The address, with its checksum. */
  fee_recipient: string,
  /** Withdraws this operator's open proposal instead. The address is not used. */
  withdraw: boolean, };

export type SetHeartbeatRequest = {
  /** The URL that the service provided. `None` turns the heartbeat off and deletes the URL. */
  url: string | null, };

export type SetQuietHoursRequest = {
  /** The hours; `None` turns them off. */
  hours: QuietHours | null, };

export type SetReachRequest = {
  /** Whether to use Obol's public relays. The node doesn't contact them until this is set. */
  obol_relays: boolean,
  /** Another relay, `/ip4/…/tcp/…/p2p/<id>` or the `https` address of its page. */
  relay: string | null,
  /** Whether all operators are in one home network. */
  one_home: boolean | null, };

export type SetReadyRequest = {
  /** Whether the operator is ready. */
  ready: boolean, };

export type SettingsReply = {
  /** Settings in the file. */
  settings: NodeSettings,
  /** Path of the file. */
  file: string,
  /** Whether the node must restart before the saved settings take effect. */
  restart_needed: boolean,
  /** The fields of `settings` that are overridden by the command line or an environment variable. */
  command_line: Array<string>,
  /** Networks for which a cluster can be planned. */
  networks: Array<string>,
  /** Public relays of Obol. The node uses them only if the owner adds them. */
  obol_relays: Array<string>,
  /** A sentence that tells the user what a relay learns about them. */
  relay_learns: string,
  /** Text that tells the user what the operators of a new cluster can see of each other's nodes. */
  operators_see: string, };

export type SettingsRequest = {
  /** The cluster whose own settings to return, or `None` for the node's settings. */
  cluster: string | null, };

export type SetupChoiceReply = Record<symbol, never>;

export type SetupStep = { kind: SetupStepKind, state: SetupStepState, title: string,
  /** The step's state in whole sentences. Empty if the state says everything. */
  text: string,
  /** Names of the operators that it waits for. */
  waiting_for: Array<string>,
  /** Whether `skip_step` accepts it. */
  can_skip: boolean,
  /** Command that continues it. */
  command: string | null, };

export type SetupStepKind = "name" | "plan" | "clients" | "boot" | "phone" | "operator_key" | "invite" | "words" | "seats" | "operators" | "keys" | "backup" | "registration" | "deposit" | "first_duty";

export type SetupStepState = "done" | "running" | "open" | "skipped" | "waiting" | "later";

export type SetupView = {
  /** Steps that apply to this node, in order. */
  steps: Array<SetupStep>,
  /** Step to show: one that needs the owner, or else the one in progress. */
  next: SetupStepKind | null,
  /** Whether the node is new, so that the user is guided through the steps. Otherwise, open steps
 * only appear in the to-do list. */
  guided: boolean,
  /** The cluster that the steps after the key ceremony refer to, once the node has opened it. */
  cluster: string | null,
  /** Whether the steps are those of a planned committee. Default: no. */
  committee?: boolean, };

export type Severity = "info" | "warning" | "critical";

export type ShareKeysView = {
  /** The operators who have started a handover, and haven't made their offer yet. */
  started_by: Array<number>,
  /** The operators whose keys this node doesn't have. */
  missing: Array<number>,
  /** The [`keys_hash`], once none is missing. */
  code: SplitCode | null, };

export type SharedAction = { "kind": "trial",
  /** A new wallet that will replace a member's. Defaults to this member's current wallet. */
  wallet: string | null, } | { "kind": "create",
  /** Creates the reserve of this position instead. */
  reserve: number | null, } | { "kind": "pay" } | { "kind": "propose", proposal: SharedIntent, } | { "kind": "sign", hash: string, } | { "kind": "execute", hash: string, };

export type SharedAssignment = { position: number, amount_wei: string, };

export type SharedChange = { "kind": "signed",
  /** [`PrepareSharedReply::hash`]. */
  hash: string,
  /** 65 bytes in hex. */
  signature: string, } | { "kind": "import", text: string, } | { "kind": "sent", result: WalletResult, } | { "kind": "confirm_wallet", address: string,
  /** That owner's position. The app requires it when the node runs on a server. */
  replaced: number | null, } | { "kind": "claim", amount_wei: string, } | { "kind": "acknowledge" } | { "kind": "reread" } | { "kind": "set_plan", text: string,
  /** This member's wallet. */
  wallet: string | null, };

export type SharedConfirmations = {
  /** Whether the signer confirms that the money of unknown origin is assigned to the right
 * members. */
  assignment: boolean,
  /** The new wallet's address, as given by its owner. */
  wallet: string | null,
  /** The position of the member who asked for the replacement. The new wallet gets their share. */
  replaced: number | null,
  /** Whether the member has checked a payment, a stake or amounts that the node cannot explain. */
  doubt: boolean, };

export type SharedIntent = { "kind": "deposit" } | { "kind": "refund",
  /** Returns only what members have paid above their parts. */
  only_excess: boolean,
  /** Owners of the money of unknown origin. */
  assignment: Array<SharedAssignment>,
  /** Positions whose amounts go to their reserves, as in `Payout`. */
  reserved: Array<number>, } | { "kind": "payout",
  /** Positions whose amounts go to their reserves. The node adds those whose wallets reject
 * ETH. */
  reserved: Array<number>, } | { "kind": "settlement",
  /** What each member gets. A member who isn't listed gets nothing. */
  amounts: Array<SharedAssignment>,
  /** Positions whose amounts go to their reserves, as in `Payout`. */
  reserved: Array<number>, } | { "kind": "force_exit" } | { "kind": "replace_wallet", position: number, wallet: string, } | { "kind": "release", position: number, } | { "kind": "cancel" };

export type SharedKind = "trial" | "create" | "pay" | "deposit" | "refund" | "refund_excess" | "payout" | "settlement" | "force_exit" | "replace_wallet" | "release" | "cancel";

export type SharedMember = { position: number,
  /** The wallet that this node has confirmed. */
  wallet: string,
  /** A different wallet that the Safe now has at this position. It's abbreviated, because the
 * user has to paste the full address to confirm it. */
  wallet_to_confirm: string | null,
  /** Number of the operator whose trial this wallet has signed. */
  operator: number | null,
  /** Name of that operator. */
  name: string | null,
  /** Whether this is the owner of this node. */
  own: boolean,
  /** The member's contribution to the 32 ETH, in Gwei. */
  part: string,
  /** Whether the member's wallet has signed a trial. */
  has_trial: boolean,
  /** Payments minus refunds, including those that aren't finalized. */
  paid_wei: string | null,
  /** Payments above the contribution. They stay in the Safe until they are refunded. */
  overpaid_wei?: string,
  /** The member's share of the validator's balance. */
  staked_wei: string | null,
  /** The member's share of the Safe's balance. */
  waiting_wei: string | null,
  /** Sum of all payouts. */
  paid_out_wei: string | null,
  /** Rewards less penalties. It can be negative. */
  earned_wei: string | null,
  /** Address of the Safe that keeps this member's money while their wallet rejects ETH. */
  reserve: string,
  /** Balance of that reserve. `None`: it has none. */
  reserve_wei: string | null,
  /** Whether the reserve has been created. It must exist before its money can be released. */
  reserve_exists: boolean, };

export type SharedObstacle = { kind: SharedObstacleKind,
  /** The problem and its remedy, in whole sentences. */
  reason: string, };

export type SharedObstacleKind = "changed" | "new_wallet" | "unreadable" | "unsupported" | "no_plan";

export type SharedOffer = { kind: SharedKind,
  /** Why the action isn't possible, in whole sentences. `None` if it is. */
  refusal: string | null, };

export type SharedPayment = { amount_wei: string, at_ms: number, result: WalletResult, };

export type SharedProposal = {
  /** The Safe's hash of the transaction. */
  hash: string, kind: SharedKind,
  /** The purpose in a few words. */
  title: string,
  /** Positions that have signed. */
  signed_by: Array<number>,
  /** Positions that have not. */
  missing: Array<number>,
  /** How many more signatures the proposal needs. */
  needed: number,
  /** Whether it is allowed, and lacks this member's signature. */
  can_sign: boolean,
  /** Whether it is allowed, and has enough signatures. */
  can_execute: boolean,
  /** Reason why it is not allowed, in whole sentences. */
  refusal: string | null,
  /** The proposal with its signatures, for [`SharedChange::Import`] on another node. */
  text: string, };

export type SharedQuestion = { "kind": "assignment", text: string, } | { "kind": "doubt", text: string, } | { "kind": "wallet", text: string, };

export type SharedReceipt = {
  /** The Safe's own hash, as in [`SharedProposal::hash`]. */
  hash: string,
  /** `None`: no proposal on this node explains it. */
  kind: SharedKind | null,
  /** The total that was transferred or deposited, including to addresses outside the plan. `None`
 * if it's nothing or unknown. */
  amount_wei: string | null,
  /** Its transfers to members. */
  transfers: Array<SharedTransfer>, block: number, is_final: boolean,
  /** Time of the block. `None`: the execution client hasn't returned it. */
  at_ms: number | null,
  /** The Ethereum transaction hash, as a block explorer lists it. `None` if the execution client
 * hasn't returned it. */
  transaction: string | null, };

export type SharedRisk = { on: Dependency,
  /** The part's name. */
  value: string,
  /** Effect of its failure. */
  effect: FailureEffect,
  /** Numbers of the operators that depend on it. */
  operators: Array<number>,
  /** The effect in a sentence. */
  sentence: string, };

export type SharedShortfall = {
  /** What this member is due, but the Safe no longer covers. */
  missing_wei: string,
  /** The money, across all members, that this node can't verify either way. */
  unverified_wei: string,
  /** In whole sentences. */
  reason: string,
  /** Severity of its alert. `None` after [`SharedChange::Acknowledge`]. */
  alert: Severity | null, };

export type SharedStakeRequest = { cluster: string | null, };

export type SharedStakeView = {
  /** The plan as text. With [`SharedObstacleKind::NoPlan`], this and all the lists are empty. */
  plan: string, chain_id: number,
  /** Address of the Safe. */
  safe: string,
  /** Public key of the validator. */
  validator: string,
  /** How many wallets must sign a Safe transaction. */
  threshold: number,
  /** The risk of that threshold, in whole sentences. */
  risk: string, step: SharedStep,
  /** The state or the next step, in one sentence. */
  headline: string,
  /** The sentences below the headline. */
  detail?: string, obstacle: SharedObstacle | null,
  /** The Safe's latest transaction that matches no known proposal. It's reported for a week. */
  unknown_transaction: UnknownTransaction | null,
  /** Whether the Safe's last transaction isn't finalized yet. Until it is, nothing is signed
 * except a forced exit. */
  settling: boolean,
  /** Balance of the Safe. `None` until it is read. */
  balance_wei: string | null,
  /** Money of unknown origin, which can be assigned to a member if the signers confirm it. `None`
 * if there is none. */
  unknown_origin_wei: string | null,
  /** Whether this member should say how much of that money they sent, with
 * [`SharedChange::Claim`]. */
  asks_for_claim?: boolean,
  /** How much of that money this member says they sent. */
  claimed_wei?: string,
  /** Whether all payments were refunded before the stake was complete. */
  refunded?: boolean, shortfall?: SharedShortfall,
  /** The members, ordered by position. */
  members: Array<SharedMember>,
  /** This member's pending payment, until it's in a block. No other payment can be made
 * meanwhile. */
  payment: SharedPayment | null,
  /** Proposals for the Safe's next transaction. Only one of them can run. */
  proposals: Array<SharedProposal>,
  /** Whether this member can begin each [`SharedKind`] of action. */
  offers: Array<SharedOffer>,
  /** Whether enough wallets have signed a forced exit. */
  exit_agreed?: boolean,
  /** The trial that a new wallet has signed on this node, as text to pass to the member who
 * proposes the replacement. */
  new_wallet_trial?: string,
  /** The Safe's latest transactions, newest first. */
  history?: Array<SharedReceipt>,
  /** Whether the Safe has executed more transactions than `history` lists. */
  history_is_partial?: boolean,
  /** Time of the newest execution or member's payment that is in a block, but isn't finalized
 * yet. */
  finalizing_since_ms?: number,
  /** Estimated network fee for sending a payout now. `None`: unknown. */
  payout_fee_wei?: string,
  /** Whether the validator has exited, and the node has verified that the members received
 * everything. */
  stake_returned?: boolean, };

export type SharedStep = "trial" | "create" | "pay" | "deposit" | "staking" | "exited";

export type SharedTransfer = { position: number,
  /** The member's display name. */
  name: string, to: string, amount_wei: string,
  /** Whether `to` is the member's reserve. */
  reserved: boolean, };

export type SheetParty = { name: string,
  /** `None` if it's any wallet, a validator, or unknown. The address is abbreviated while the
 * payer still has to prove it. */
  address: string | null, };

export type SignDepositsReply = {
  /** Number of signed deposits. */
  deposits: number, };

export type SignDepositsRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Public keys of the validators. Default: all of the cluster. */
  validators: string[],
  /** The amounts in Gwei. Each validator gets one deposit per amount. */
  amounts: string[],
  /** The hash that `plan_deposits` returned. If the deposits now have a different hash, the node
 * signs nothing. By default, this isn't checked. */
  seen?: string, };

export type SigningEpochs = { from: string, until: string, from_ms: number, until_ms: number, };

export type SkipStepRequest = { step: SetupStepKind,
  /** `false` opens it again. */
  skipped: boolean, };

export type SlashingExportReply = {
  /** Path of the file. */
  path: string,
  /** The number of validators in the file. */
  validators: number,
  /** Size of the file. */
  bytes: number,
  /** Path of a second file (EIP-8559), if the validators' leanXMSS keys have used leaves. */
  used_leaves: string | null, };

export type SlashingExportRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Absolute path of the new file. */
  path: string,
  /** Which public keys to write to the file. */
  keys: RecordKeys,
  /** Whether to export every stored message, instead of only the high-water marks. Both give the
 * same protection. */
  complete: boolean, };

export type SlashingImportReply = {
  /** Whether the file was imported. `false`: the request was not confirmed. */
  imported: boolean,
  /** Validators of this cluster that are in the file, in the order of their keys. */
  validators: Array<ImportedValidator>,
  /** How many of this cluster's validators aren't in the file. What the other client signed for
 * them remains unknown. */
  silent: number,
  /** How many validators in the file don't belong to this cluster. They are ignored. */
  strangers: number,
  /** Sentences about the validators that the file protects. */
  summary?: string,
  /** Sentences about the validators for which the file's history is empty or old. */
  warning?: string, };

export type SlashingImportRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Absolute path of a file, a folder or a database. It identifies the validators by their group
 * public keys or by those of this operator's shares. */
  path: string,
  /** More paths to import along with `path`. */
  more_paths?: Array<string>,
  /** Whether the owner has read the effect and confirms it. */
  confirmed: boolean, };

export type SlashingReply = {
  /** Validators, in the order of their keys. */
  validators: Array<RecordedValidator>,
  /** Size on the disk. */
  bytes: number, };

export type SlashingRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null, };

export type SleepSetting = { "kind": "unknown" } | { "kind": "never" } | { "kind": "when_idle",
  /** The idle time, or zero if it's unknown. */
  minutes: number, };

export type SnoozeRequest = {
  /** The alert's [`Alert::kind`]. */
  kind: AlertKind,
  /** The alert's [`Alert::cluster`]. */
  cluster: string | null,
  /** When the snooze ends. `None` ends it immediately. */
  until_ms: number | null, };

export type SplitAction = { "kind": "start" } | { "kind": "cancel" } | { "kind": "offer", splits: Array<DealtSplit>, } | { "kind": "accept", offer: string, } | { "kind": "decline", offer: string, };

export type SplitCode = { hash: string, words: Array<string>, };

export type SplitFile = "vrf_cache" | "table";

export type SplitHolder = { operator: number,
  /** It's only 100 once the table has been checked. */
  table_percent: number,
  /** Whether its node can't store the table, for example because its disk is full. */
  cannot_store: boolean, };

export type SplitPlan = { cluster: string, is_private_network: boolean, splits: Array<PlannedSplit>,
  /** The validators that were left out, because they have no finalized registration. */
  unregistered: string[],
  /** The space that each operator needs for all tables. */
  disk_bytes: number,
  /** The free space on this node's disk, if it's known. */
  free_bytes: number | null,
  /** What this node sends if every other operator fetches the tables from it. */
  upload_bytes: number,
  /** Each operator's encryption key. Their [`keys_hash`] is the confirmed one. */
  recipients: Array<string>, };

export type SplitSigning = {
  /** Whether this node has verified every quorum's trial signature. */
  is_ready: boolean,
  /** The part of its lifetime in which it signs. `None` until a renewal's takeover is agreed. */
  epochs: SigningEpochs | null, };

export type SplitSummary = { validator: string, index: string, first_epoch: string, epochs: number, from_ms: number, until_ms: number, table_bytes: number, };

export type SplitValidator = { pubkey: string, index: string, };

export type SplitView = {
  /** The SHA-256 of the description. */
  hash: string, summary: SplitSummary,
  /** Whether the chain has this split's key for the validator. `None` if that's unknown. */
  has_registered_key: boolean | null,
  /** This node, and each operator that says that it has accepted the split. */
  operators: Array<SplitHolder>, table: TableState, signing: SplitSigning, };

export type SplitsView = {
  /** Only while this node has an encryption key. */
  keys: ShareKeysView | null,
  /** This node's offer until all operators have accepted it, and those that wait for its user. */
  offers: Array<OfferView>,
  /** The splits that this node has accepted, by validator and first epoch. */
  splits: Array<SplitView>,
  /** Whether Izar has begun, and one of the splits signs in this epoch. The status task sets this. */
  is_signing: boolean, last_trial: TrialView | null,
  /** Why the signer can't use any splits, or can't open one of them. */
  problems: Array<string>, };

export type SsvCeremony = {
  /** Address of each operator's server for ceremonies. */
  servers: Array<SsvServer>,
  /** Number of validators. */
  validators: number,
  /** Address for stake and rewards. A deposit fixes it forever. */
  withdrawal_address: string,
  /** Whether rewards are added to the stake. */
  compounding: boolean,
  /** Deposit of each validator, in ETH. */
  amount_eth: number,
  /** An existing directory on the node's computer. The files go into a new directory inside it. */
  folder: string, };

export type SsvCeremonyFiles = {
  /** Folder with all files. It needs a backup. */
  folder: string,
  /** Deposit file for the launchpad. */
  deposit: string, };

export type SsvChange = { "kind": "add_balance",
  /** Days that the balance must last. */
  days: number, } | { "kind": "reactivate",
  /** Days that the balance must last. */
  days: number, } | { "kind": "fee_recipient",
  /** The address, as the owner entered it. */
  address: string, } | { "kind": "exit" } | { "kind": "remove" } | { "kind": "withdraw" };

export type SsvChecked = { file: string,
  /** The owner, the operators, and the validators to register next. There are no validators if
 * all of them are already registered. */
  shares: SsvShares,
  /** Number of validators that need another registration afterwards. */
  remaining: number,
  /** Values from the chain. `None` if all validators are registered. */
  chain: SsvTransaction | null, };

export type SsvCluster = {
  /** Account that registered the validators. */
  owner: string,
  /** Numbers of the operators. */
  operators: Array<number>,
  /** Operators that have left the network. */
  left: Array<number>,
  /** Operators needed to sign. */
  needed: number,
  /** Number of validators. */
  validators: number,
  /** Balance with its currency, such as `0.12 ETH`. */
  balance: string,
  /** Whether the operators run the validators. */
  state: SsvClusterState,
  /** The stake that `runway_days` assumes, in ETH. `None` if there's no runway, or the fees are
 * paid in SSV tokens. */
  stake_eth: number | null,
  /** Days until the validators can be liquidated, which stops the operators. `None` if there are
 * no fees, or the operators aren't running the validators. */
  runway_days: number | null,
  /** Recommended deposit in ETH, and the days that it lasts. `None`: the owner must first migrate
 * from SSV tokens to ETH. */
  deposit: [string, number] | null, };

export type SsvClusterState = "funded" | "low" | "critical" | "liquidated" | "empty";

export type SsvCoverage = {
  /** How many days the balance must last before the operators could stop. */
  days: number,
  /** The stake of each validator, in ETH, to which the fees are proportional. If the beacon chain
 * or the deposit file shows more, that amount is used. If `None`, one of those two must show
 * the stake. */
  stake_eth: number | null, };

export type SsvDirectoryReply = {
  /** Server that has the directory, without secrets. `None`: this network has none. */
  server: string | null,
  /** Time of the download. `None`: the owner has not loaded it. */
  loaded_ms: number | null,
  /** Number of operators that match. */
  matching: number,
  /** The first of the matching operators. */
  found: Array<SsvListed>,
  /** Operators with the requested numbers. */
  requested: Array<SsvListed>, };

export type SsvDirectoryRequest = {
  /** Ethereum network. */
  network: string,
  /** Words that must all occur in an operator's number, name, clients, provider or country. */
  search: string,
  /** Order of the results. */
  order: SsvOrder,
  /** Operators to return in `requested`, whether or not they match the search. */
  numbers: Array<number>, };

export type SsvDuties = { pubkey: string,
  /** The validator's progress on the chain. */
  state: SsvValidatorState,
  /** Number of attestations on the chain, in the latest epochs. */
  attested: number,
  /** Number of attestations that were due. */
  due: number, };

export type SsvFailure = { task: SsvTaskKind, error: UiError,
  /** Time from which another attempt can succeed, if only waiting helps. */
  retry_ms: number | null,
  /** Set if the task failed because of the account's fee recipient. */
  fee_recipient: SsvFeeRecipient | null, };

export type SsvFeeRecipient = { account: string,
  /** The address that the account pays now. */
  current: string,
  /** How many validators the account has registered already. */
  validators: number,
  /** The other address that the owner has named, if any. */
  confirmed: string | null, };

export type SsvFollowRequest = { account: string, };

export type SsvKeystoresRequest = {
  /** Folder with the keystores, and possibly their passwords. */
  folder: string,
  /** Instead of a folder: keystores on the app's computer, which the app sends to a server. */
  files: Array<string>,
  /** Password to try besides those in the folder. */
  password: Secret | null,
  /** Validators to split. Empty: all of the folder. */
  validators: Array<string>, };

export type SsvKnownPart = {
  /** Number of the operator. */
  operator: number, on: Dependency,
  /** The part's name, or several clients with a comma between them. */
  value: string, };

export type SsvListed = { number: number,
  /** The operator's name. Show it only with the number, because any operator can take any name. */
  name: string,
  /** Whether SSV Network has verified it. */
  verified: boolean,
  /** Whether the operator only accepts accounts on its allowlist. */
  private: boolean,
  /** The percentage of duties performed over 30 days, such as `99.87`. */
  record: string,
  /** Fee for a year and 32 ETH of stake, in ETH. */
  fee: string,
  /** Number of its validators. */
  validators: number,
  /** The operator's clients, provider and country. */
  parts: Array<string>,
  /** Address of its server for key ceremonies. */
  server: string, };

export type SsvMade = {
  /** File that registers the validators. */
  file: string,
  /** Files of a key ceremony. */
  ceremony: SsvCeremonyFiles | null,
  /** Owner, operators and validators. */
  shares: SsvShares,
  /** After a split: the fee recipient that the owner has confirmed. */
  fee_recipient: string | null,
  /** Warnings for the owner. */
  warnings: Array<string>, };

export type SsvOpened = { validators: Array<string>,
  /** Warnings for the owner, such as keystores that were not used. */
  warnings: Array<string>,
  /** The fee recipient that the owner has confirmed. `None` until the split is planned. */
  fee_recipient: string | null, };

export type SsvOperator = { number: number,
  /** Name that it claims in the directory. */
  name?: string,
  /** Account that it belongs to. */
  account: string,
  /** Fee for a year and 32 ETH of stake, in ETH. */
  fee: string,
  /** Number of its validators. */
  validators: number,
  /** Whether the operator only accepts accounts on its allowlist. */
  private: boolean, };

export type SsvOperatorReply = {
  /** Public key of the operator. */
  public_key: string,
  /** The prepared transaction. */
  transaction: Transaction | null,
  /** Names of the settings that an import has added to `settings.toml`. */
  settings: Array<string>,
  /** The steps that remain before an operator with a new key can start working, as sentences. */
  remaining: Array<string>,
  /** Sentences about the parts of the node that the backup doesn't include. */
  left_behind?: Array<string>,
  /** Summary of the transaction. */
  sheet?: TransactionSheet, };

export type SsvOperatorRequest = { "action": "create",
  /** New file for the backup. */
  file: string, password: string, } | { "action": "import",
  /** A backup, `encrypted_private_key.json` of another program, the key as text, or the
 * settings of the SSV node. */
  file: string,
  /** Password of the file, if it has one. */
  password: string, } | { "action": "backup",
  /** New file. */
  file: string, password: string, } | { "action": "backup_with_settings",
  /** New file. */
  file: string, password: string, } | { "action": "test_backup",
  /** Path of the backup. */
  file: string, password: string, } | { "action": "prepare", change: OperatorChange, };

export type SsvOperatorView = {
  /** The operator's state in a sentence. */
  sentence: string,
  /** The operator's public key, as the contract has it. */
  public_key: string,
  /** The operator's number. `None`: it is not registered, or the registry is not read yet. */
  number: number | null,
  /** Account that has registered it. */
  owner: string | null,
  /** Number of its validators. */
  validators: number,
  /** The number of additional validators whose key shares the operator can't use. */
  unusable: number,
  /** Number of nodes that it is connected to. */
  peers: number,
  /** How many of those connections are inbound. */
  inbound_peers: number,
  /** The address that other nodes can use to add this one as a peer. */
  address: string,
  /** The operator's terms and earnings. `None`: the contract has not answered. */
  terms: OperatorTerms | null,
  /** Reason why the registry cannot be read, or is incomplete. */
  problem: string | null,
  /** State of its registry, peers and signer. */
  part: OwnPart,
  /** TCP port for its peers. */
  port: number,
  /** UDP port for peer discovery. 0: discovery is off. */
  discovery_port: number,
  /** The number of additional validators that were liquidated, because their balance ran out. */
  liquidated: number,
  /** The liquidated validators that the operator's own account registered. */
  own_liquidated: Array<LiquidatedValidators>,
  /** The operator's signatures in all committees. */
  record: OperatorRecord, };

export type SsvOperators = {
  /** Requested numbers. Empty: the operators with the most validators. */
  requested: Array<number>,
  /** Operators of the network, by number or by validators. */
  found: Array<SsvOperator>,
  /** Reason why these operators cannot run a validator together. */
  unusable: string | null,
  /** Operators needed to sign. `None`: the choice is not complete. */
  needed: number | null,
  /** Warnings about this choice. */
  warnings: Array<string>,
  /** A sentence on the clients and infrastructure that the operators have in common. `None` if
 * the choice isn't complete. */
  verdict?: string,
  /** The yearly price and expected rewards, in sentences. `None` if the choice isn't complete. */
  price?: string,
  /** The figures of `price`. */
  yearly?: YearlyPrice, };

export type SsvOrder = "record" | "fee" | "validators" | "name";

export type SsvPrepared = {
  /** The change's effects, as sentences. */
  effects: Array<string>,
  /** The change's risks, as sentences. */
  warnings: Array<string>,
  /** A phrase that the owner must type to get the transaction. `None` if the change puts no duty
 * at risk. */
  phrase: string | null,
  /** The transaction for the owner's wallet. */
  transaction: Transaction,
  /** Summary of the transaction. */
  sheet?: TransactionSheet, };

export type SsvProgress = { task: SsvTaskKind,
  /** The task's current step. */
  step: SsvStep,
  /** Finished parts of the step. */
  done: number,
  /** All parts of the step. Zero: unknown. */
  total: number, };

export type SsvReply = {
  /** Current task. */
  running: SsvProgress | null,
  /** Latest task, if it failed. */
  failed: SsvFailure | null,
  /** Operators from the latest search. */
  operators: SsvOperators | null,
  /** Keystores that are waiting for their split. */
  opened: SsvOpened | null,
  /** Latest key shares. */
  made: SsvMade | null,
  /** Latest check before a registration. */
  checked: SsvChecked | null,
  /** Latest state of registered validators. */
  watched: SsvWatched | null,
  /** Transaction of the latest task. The next task removes it. */
  prepared?: SsvPrepared, };

export type SsvRequest = Record<symbol, never>;

export type SsvServer = {
  /** Number of the operator. */
  operator: number,
  /** The server's URL, such as `https://dkg.example.org:3030`. If it's empty, the URL is taken
 * from the directory, and `account` is required. */
  address: string,
  /** Account of the operator, as the owner has confirmed it. The chain must have the same one. */
  account?: string, };

export type SsvShares = {
  /** Account that must register the validators. */
  owner: string,
  /** Numbers of the operators. */
  operators: Array<number>,
  /** Operators needed to sign. */
  needed: number,
  /** The validators, in the order of their registration. */
  validators: Array<SsvValidator>, };

export type SsvStartRequest = {
  /** Ethereum network, `mainnet` or `hoodi`. */
  network: string, task: SsvTask, };

export type SsvStep = "chain" | "directory" | "candidates" | "ceremony" | "keystores" | "duties" | "encryption";

export type SsvStopRequest = Record<symbol, never>;

export type SsvTask = { "kind": "operators",
  /** The operators' numbers. Empty: those with the most validators. */
  numbers: Array<number>,
  /** What the owner knows about the operators' clients and infrastructure. */
  known: Array<SsvKnownPart>, } | { "kind": "load_directory" } | { "kind": "suggest",
  /** Number of all seats. */
  seats: number,
  /** Operators that have a seat already. */
  numbers: Array<number>,
  /** What the owner knows about the operators' clients and infrastructure. */
  known: Array<SsvKnownPart>, } | { "kind": "create",
  /** Operators and owner. */
  registration: SsvTerms,
  /** The new validators. */
  ceremony: SsvCeremony, } | { "kind": "plan_split",
  /** Operators and owner. */
  registration: SsvTerms,
  /** The address that the owner has confirmed for the validators' fees. */
  fee_recipient: string, } | { "kind": "split",
  /** The old client's signing history (EIP-3076), on the node's computer. It's only needed if
 * that client still exists, and hasn't returned one. */
  history: string | null,
  /** Path of the new file with the key shares. */
  file: string, } | { "kind": "check",
  /** Path of the file, on the node's computer. */
  file: string,
  /** Time and stake that the balance must cover. */
  coverage: SsvCoverage,
  /** The address that the owner has confirmed for the validators' fees. Validators without a
 * deposit need none. */
  fee_recipient: string | null, } | { "kind": "watch",
  /** Public key of a validator, or the account that registered it. */
  subject: string, } | { "kind": "prepare",
  /** Public key of a validator, or an account for all its validators with these operators. */
  subject: string,
  /** Numbers of the operators. May be empty if the subject has only one group of operators. */
  operators: Array<number>, change: SsvChange,
  /** Whether this is only a preview. If so, the node doesn't start monitoring the account
 * until `ssv_follow` is called. */
  preview?: boolean, };

export type SsvTaskKind = "operators" | "make" | "check" | "watch";

export type SsvTerms = {
  /** Each operator as `NUMBER`, or as `NUMBER=KEY` if there's no execution client to look up the
 * key. */
  operators: Array<string>,
  /** Account that will register the validators. */
  owner: string,
  /** How many validators this account has registered so far. If `None`, it's read from the chain. */
  nonce: number | null, };

export type SsvTransaction = {
  /** Contract that receives it. */
  contract: string,
  /** The transaction's value in ETH, for fees and collateral. */
  value: string,
  /** Days that this value lasts. */
  days: number,
  /** Whether the owner's account has less than `value`. */
  lacks_ether: boolean,
  /** Stake that the value covers, with its source. */
  stake: string | null,
  /** Reasons why there may be more stake. */
  warnings: Array<string>,
  /** The transaction for the owner's wallet. */
  transaction: Transaction | null,
  /** Summary of the transaction. */
  sheet?: TransactionSheet, };

export type SsvValidator = { pubkey: string,
  /** The owner's registration nonce. The key shares are only valid for this one registration. */
  nonce: number, };

export type SsvValidatorState = "unknown" | "waiting" | "active" | "exited";

export type SsvWatched = {
  /** The requested validator or account. */
  subject: string,
  /** Time of this state. */
  at_ms: number,
  /** Groups of validators with the same owner and operators. */
  clusters: Array<SsvCluster>,
  /** Number of further groups. */
  more_clusters: number,
  /** Registrations that the operators ignore or cannot use, with the reason and the action. */
  ignored: Array<string>,
  /** Warnings about the stake. */
  warnings: Array<string>,
  /** Latest duties of the validators, up to a hundred. */
  validators: Array<SsvDuties>,
  /** Why the duties are unknown. */
  no_duties: string | null, };

export type StakeAddressReply = {
  /** Kind of the address. */
  kind: ControllerKind,
  /** The accounts that can take the stake, and the reason for a warning, in whole sentences. */
  summary: string,
  /** Owners, roles, recipients and advice, one to a line. */
  details: Array<string>,
  /** Whether to show the summary as a warning. */
  warning: boolean,
  /** A synced execution client that was found next to a beacon node, if the settings don't name
 * one. It's up to the owner whether to use it. */
  found_client?: string, };

export type StakeAddressRequest = { address: string,
  /** Name of the address's network. Defaults to the node's network. */
  network: string | null, };

export type StakeKind = "deposit" | "add" | "compound" | "withdraw" | "force_exit" | "move" | "register_key" | "cancel_key";

export type StakeNotice = { kind: StakeNoticeKind, validator: string,
  /** The notice, in whole sentences. */
  text: string, };

export type StakeNoticeKind = "needs_index" | "new_sheet" | "automatic_exit";

export type StakeOffer = { kind: StakeKind,
  /** Reason why it is impossible, in whole sentences. */
  refusal: string | null,
  /** Largest amount of a top-up or a partial withdrawal, in Gwei. */
  most: string | null, };

export type StakeReply = { pubkey: string,
  /** The validator's index, if that is known. */
  index: string | null,
  /** The validator's balance and kind, or the reason why they are unknown, in whole sentences. */
  summary: string,
  /** The validator's withdrawal address, taken from the chain or else from the cluster's plan. */
  withdrawal_address: string | null,
  /** Changes that are waiting in the chain's queues, including those that Hearth didn't prepare. */
  pending: Array<PendingChange>,
  /** Whether each kind of transaction is possible, except for `Deposit`. */
  actions: Array<StakeOffer>,
  /** The validators in this node's clusters that this one can be consolidated into. */
  targets: string[],
  /** A text with everything that is needed to force an exit. */
  emergency_sheet: string,
  /** After Izar, the form of the validator's key that requests use, if that is known. */
  request_key?: string,
  /** Whether the owner may enter the index: the validator is missing after Izar, or its index was
 * entered before. */
  takes_index?: boolean,
  /** Whether the emergency sheet has a new key that the last saved one lacks. */
  has_new_sheet?: boolean,
  /** The deposit tool's command that creates its key for Izar, once it's on the beacon chain. */
  key_command?: string, };

export type StakeRequest = {
  /** The validator's index or public key. */
  validator: string, };

export type StakeToShare = {
  /** One for each operator, in any order. */
  members: Array<PlannedMember>,
  /** The organizer's wallet among them. */
  own_wallet: string, };

export type StakeView = {
  /** Open requests and those from the last few weeks, newest first. */
  requests: Array<FollowedRequest>,
  /** Requests that other operators have announced, as whole sentences. */
  announced: Array<string>,
  /** Requests that this node has not prepared, the most severe first. */
  unannounced: Array<UnannouncedRequest>,
  /** Lido's requests to exit validators, or the reason why the node cannot see them. */
  lido: UnannouncedRequest | null,
  /** Describes any Lido validators whose fee recipient isn't Lido's, in whole sentences. */
  lido_fees?: string,
  /** At most one notice of each kind. */
  notices?: Array<StakeNotice>,
  /** Whether Izar has begun, so that only the withdrawal address can exit a validator. */
  is_after_izar?: boolean,
  /** The validators' new keys for Izar. */
  keys: KeyRegistrations, };

export type StatusRequest = Record<symbol, never>;

export type Step = {
  /** Start of the step. */
  from_ms: number,
  /** Duties in the step. */
  tally: Tally, };

export type StepAction = { "kind": "open", place: StepPlace, } | { "kind": "run",
  /** The command, quoted for the shell. */
  command: string, } | { "kind": "copy", text: string, } | { "kind": "measure" };

export type StepPlace = "cluster" | "misses" | "beacons" | "log" | "exit" | "force_exit" | "split";

export type StopReply = {
  /** Whether the node is stopping. `false` if the request wasn't confirmed. */
  stopping: boolean,
  /** Duty that the node finishes first. */
  finishing: DutyUnderWay | null,
  /** Longest time until the node has stopped. */
  within_ms: number,
  /** Effect on the clusters, with a sentence for each. */
  consequence: string, };

export type StopRequest = {
  /** Whether the owner has read the effect and confirms it. */
  confirmed: boolean, };

export type SuggestedChange = {
  /** Numbers of the operators that make the change. */
  operators: Array<number>,
  /** Part to replace. */
  on: Dependency,
  /** Name of the part to replace. The replacement should be one that no operator uses yet. */
  from: string,
  /** Estimated work. */
  hours: number,
  /** A few sentences on the change, the effort and the result. */
  sentence: string, };

export type Suppression = { "kind": "snoozed",
  /** End of the snooze. */
  until_ms: number, } | { "kind": "muted" };

export type SyncCommitteeTerm = { from_ms: number, until_ms: number,
  /** How many of the cluster's validators are members. */
  validators: number, };

export type TableState = { "kind": "fetching",
  /** When the last piece arrived, or this node began to wait for one. */
  progress_ms: number,
  /** Why the last piece couldn't be stored, or the last copy was discarded. */
  problem: string | null, } | { "kind": "checking" } | { "kind": "checked" };

export type TakeSeatRequest = { link: string,
  /** Address from this operator's own wallet. A new cluster with a shared stake requires it. */
  wallet?: string,
  /** Name and addresses of this operator. */
  seat: OwnSeat, };

export type Tally = {
  /** Duties that were done. */
  done: number,
  /** Duties that were missed. */
  missed: number,
  /** Duties with an unknown result, because this node was offline and no beacon node can report
 * it. */
  unknown: number,
  /** Mean time from the due time until the beacon node accepted a duty; `None` if it accepted
 * none. */
  mean_sent_ms: number | null,
  /** Attestations that a block includes. */
  included: number,
  /** Mean delay of the included attestations in thousandths of a slot, 1,000 at best; `None` if
 * there are none. */
  mean_delay_milli: number | null, };

export type TaskRank = "critical" | "wait" | "warning" | "note" | "question";

export type TaskSubject = { "kind": "pause" } | { "kind": "stopped" } | { "kind": "own_part" } | { "kind": "lobby" } | { "kind": "committee" } | { "kind": "beacon_node" } | { "kind": "clients" } | { "kind": "absent",
  /** The operator's number. */
  seat: number, } | { "kind": "selections" } | { "kind": "change",
  /** The operator's number. */
  seat: number, } | { "kind": "exit" } | { "kind": "fee_recipient" } | { "kind": "alert",
  /** Code of its kind. */
  code: string, } | { "kind": "backup" } | { "kind": "backup_test" } | { "kind": "old_shares" } | { "kind": "deposit" } | { "kind": "shared_stake" } | { "kind": "activation" } | { "kind": "consolidation",
  /** Index of the validator whose stake moves. */
  validator: string, } | { "kind": "izar" } | { "kind": "split" } | { "kind": "stake",
  /** The validator's public key. */
  validator: string, notice: StakeNoticeKind, } | { "kind": "step", step: SetupStepKind, } | { "kind": "awake" } | { "kind": "disclosure" } | { "kind": "setting" };

export type TestBackupRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Path of the file, on the node's computer. */
  path: string,
  /** Passphrase of the file. */
  passphrase: string, };

export type TestChannelRequest = {
  /** Number of the channel. */
  id: number, };

export type Trace = {
  /** The beacon node answered with the data of the duty. Known once the duty has a result. */
  fetched_ms: number | null,
  /** The operators reached consensus. */
  agreed_ms: number | null,
  /** The local key share signed. */
  signed_ms: number | null,
  /** Enough partial signatures were available. */
  complete_ms: number | null,
  /** The beacon node accepted it. */
  sent_ms: number | null, };

export type Transaction = {
  /** The transaction's purpose in a few words, such as `Withdraw 1.5 ETH from validator 7`. */
  title: string,
  /** Id of its chain. */
  chain_id: number,
  /** Account that must send it. `None`: any, or Hearth does not know it. */
  from: string | null,
  /** Whether that account is a Safe. */
  from_safe: boolean,
  /** Contract that receives it. */
  to: string,
  /** The transaction's value in wei, as a decimal number. */
  value_wei: string,
  /** Whether the value is a guess, because Hearth couldn't read the request fee. Calling `to`
 * without any data returns the fee. */
  fee_unread: boolean,
  /** The transaction's data, in order. */
  parts: Array<DataPart>,
  /** For a cancellation, the nonce of the transaction that it replaces, if that is known. */
  nonce?: number, };

export type TransactionSheet = {
  /** The purpose in a few words, without an address. */
  title: string,
  /** The result, in a sentence. */
  effect: string,
  /** The amount that moves, with its unit. `None` if only the network fee is paid. */
  amount: string | null,
  /** Where the amount comes from. If there's no amount, the transaction's sender. */
  from: SheetParty,
  /** Who receives the amount. If there's no amount, the contract that is called. */
  to: SheetParty,
  /** Time until the effect, in a few words. */
  duration: string,
  /** How soon after it's sent the transaction should be in a block. */
  block_ms: number,
  /** Whether the effect can't be undone by a later transaction. */
  permanent: boolean,
  /** The transaction's risks, each with what to do about it. They must stay visible. */
  warnings: Array<string>,
  /** Further details, which may be shown collapsed. */
  background: Array<string>, };

export type TrendsReply = {
  /** The earnings for each day since the first known balance, oldest first. Earnings from a time
 * when the node was off count for the day on which it came back. */
  days: Array<EarnedDay>,
  /** Each operator on each of the last 30 days with data, oldest first. */
  operators: Array<OperatorDay>,
  /** Validators that the chain knows, by index. */
  validators: Array<ValidatorFigures>,
  /** The time from which the earnings in `validators` are counted, or `None` if there are none. */
  validators_since_ms: number | null, };

export type TrendsRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Whether to list each validator. That takes a moment for thousands. */
  validators: boolean, };

export type TrialOperator = { number: number,
  /** Whether its parts were in a quorum with a valid signature. */
  proven: boolean,
  /** Whether its signer says that it signs no attestations for now. */
  sits_out: boolean,
  /** When its floor is reached. `None` while it has none, because its clock isn't confirmed. */
  until_ms: number | null,
  /** Whether it skips the other duties of the current period. */
  only_attests: boolean, };

export type TrialView = { at_ms: number,
  /** Whether a threshold of operators is proven, and doesn't sit out. */
  can_sign: boolean,
  /** This node, and the operators that answered. */
  operators: Array<TrialOperator>, };

export type UiError = {
  /** Code for programs. */
  code: ErrorCode,
  /** Description of the error. */
  message: string,
  /** Effect on the owner's stake. */
  stake: string,
  /** Suggested action. */
  remedy: string,
  /** Technical details. */
  details: string | null,
  /** The input field that the user has to correct, if the error is about a single field. */
  field?: InputField,
  /** The check that has refused a deposit, if the owner can override it. */
  overridable?: DepositCheck, };

export type UnannouncedRequest = {
  /** Critical if stake leaves the cluster. */
  severity: Severity,
  /** The request, in whole sentences. */
  reason: string,
  /** Identifies a request of a withdrawal address while it waits. Equal requests have the same
 * id. */
  id?: string, };

export type UnavailableFeature = {
  /** The feature's name as a noun phrase, such as `metrics`. */
  feature: string,
  /** The address or path that can't be opened. */
  target: string,
  /** The cause as a sentence without its full stop. */
  reason: string, };

export type UnexpectedExit = {
  /** Time of the exit, accurate to a minute. */
  at_ms: number,
  /** The same time as local time, such as `14:03`. */
  at: string,
  /** The number of unexpected exits in the hour up to and including this one. */
  times: number,
  /** The cause as a sentence without its full stop, if it is known. */
  reason: string | null,
  /** Whether a notification channel has delivered a message about it. */
  told: boolean, };

export type UnexpectedResponse = "host_rejected" | "login_required" | "forbidden" | "engine_api" | "web_page" | "other_api" | "not_http" | "disconnects" | "redirect" | "tls_required" | "tls_unsupported" | "tls_rejected" | "bad_certificate" | "rate_limited" | "bad_gateway" | "server_error";

export type UnknownTransaction = { nonce: number,
  /** In whole sentences. */
  reason: string, };

export type UpcomingDuties = {
  /** Time of the next block; `None` if none is assigned. The chain assigns blocks one or two
 * epochs ahead. */
  block_ms: number | null,
  /** Average time between two blocks of the cluster's validators; `None` if it is not known. */
  block_every_ms: number | null,
  /** Current or next sync committee with validators of the cluster. */
  sync_committee: SyncCommitteeTerm | null,
  /** The end of the last sync committee period whose members are known, or `None` if none are. */
  sync_known_until_ms: number | null, };

export type Update = {
  /** [`NodeView::seq`] of the view that this update applies to. */
  after: number,
  /** [`NodeView::seq`] of the resulting view. */
  seq: number,
  /** [`NodeView::at_ms`] of the resulting view. */
  at_ms: number,
  /** [`NodeView::slot`] of the resulting view. */
  slot: string | null,
  /** Parts that differ; none if only time has passed. */
  changes: Array<Change>, };

export type UpdateChoice = "check" | "at_good_time" | "now" | "cancel" | "skip";

export type UpdateRequest = { choice: UpdateChoice, };

export type UpdateState = { "kind": "unavailable" } | { "kind": "current" } | { "kind": "available" } | { "kind": "skipped" } | { "kind": "fetching",
  /** Part that has arrived. */
  percent: number, } | { "kind": "waiting",
  /** When it will restart. `None` means as soon as enough other operators are online. */
  until_ms: number | null, } | { "kind": "restarting" } | { "kind": "trial",
  /** The version to roll back to. */
  from: string, } | { "kind": "installed",
  /** That version. */
  version: string, };

export type UpdatesView = {
  /** Progress of an update. */
  state: UpdateState,
  /** Newest release, if it is newer than the node. */
  release: ReleaseView | null,
  /** Whether the node is checking for a release right now. */
  checking: boolean,
  /** Time of the last successful check. */
  checked_ms: number | null,
  /** The public keys that signed the publisher's response to that check, in minisign format and
 * separated by commas. */
  signed_by: string | null,
  /** Whether the node also uses preview releases. `None` if the publisher has none. */
  previews: boolean | null,
  /** Why the last check or update changed nothing, or was undone, as a sentence. */
  problem: string | null,
  /** Version that failed on this computer, until the owner decides about it. */
  undone: string | null,
  /** Versions of the other operators. */
  operators: Array<OperatorVersion>,
  /** A sentence on which operator is trying the release first, and when this node will follow.
 * `None` if this node isn't waiting for its turn. */
  turn: string | null, };

export type UpgradeReadiness = { name: string,
  /** Its start, if it's scheduled. */
  from_ms: number | null,
  /** Its start in UTC, or else its target date. */
  date: string,
  /** The worst state in `operators`. */
  state: Readiness,
  /** This node, and then the other operators of each cluster. For Izar, a last entry sums up the
 * owner's validators. */
  operators: Array<OperatorReadiness>, };

export type UploadSplitReply = {
  /** `None` once everything has arrived. Keep the files until the view shows the table as
 * checked, because the node asks for them again if the check fails. */
  wanted: FilePosition | null, };

export type UploadSplitRequest = { cluster: string | null,
  /** The SHA-256 of the description. */
  split: string, piece: UploadedPiece | null, };

export type UploadedPiece = { at: FilePosition, bytes: string,
  /** Whether the file ends here. */
  is_last: boolean, };

export type ValidatorDetail = {
  /** The validator's group public key. */
  pubkey: string,
  /** The validator's index; `None` while the chain does not have the validator. */
  index: string | null,
  /** State of the validator. */
  stage: ValidatorStage,
  /** When the validator's duties start, in Unix milliseconds, once the chain has scheduled that. */
  activation_ms: number | null,
  /** When the validator's duties end, in Unix milliseconds. Set once the chain has an exit,
 * whether it came from the operators or from the withdrawal address. */
  exit_ms: number | null,
  /** Whether the validator has exited and its balance has been withdrawn. */
  paid_out: boolean,
  /** The address that receives the fees from the validator's blocks. */
  fee_recipient: string,
  /** The address that receives the stake after an exit. */
  withdrawal_address: string,
  /** The progress of the validator's exit, once any operator has signed it. */
  exit: ExitDetail | null, };

export type ValidatorFact = { "kind": "index", index: string, } | { "kind": "sheet_saved" };

export type ValidatorFigures = { index: string, balance: string,
  /** Rewards minus penalties in Gwei. `None`: they are not known. */
  earned: number | null,
  /** Attestations of the last 30 days that were done. */
  done: number,
  /** Attestations of the last 30 days that were missed. */
  missed: number, };

export type ValidatorLabel = {
  /** Public key of the validator. */
  pubkey: string, label: string, };

export type ValidatorStage = "unknown" | "not_deposited" | "unfunded" | "pending" | "inactive" | "active" | "slashed";

export type ValidatorTally = { validator: string, tally: Tally, };

export type ViewEvent = { "snapshot": NodeView } | { "update": Update };

export type VoteBudget = {
  /** The total that the charter allows. */
  allowed: number,
  /** The attestations that were late or missed, minus those that the network's miss rate
 * explains. */
  used: number, };

export type VoteStep = {
  /** Start of the step. */
  from_ms: number, sums: VoteSums, };

export type VoteSums = {
  /** Attestations that are compared with the network. */
  votes: number,
  /** How many of `votes` were on time. */
  on_time: number,
  /** All attestations of the network in their slots. A slot counts once for each of
 * [`Self::votes`] in it. */
  network_votes: number,
  /** How many of `network_votes` were on time. */
  network_on_time: number,
  /** Attestations whose rewards are known, including missed ones. */
  rewarded: number,
  /** Rewards minus penalties of the `rewarded` attestations, in Gwei. */
  earned: number,
  /** The highest possible rewards for the `rewarded` attestations, in Gwei. */
  ideal: number,
  /** The rewards and avoided penalties of the attestations that the other operators made without
 * this one, in Gwei. */
  saved: number,
  /** The validator's effective balance in ether, summed over the `rewarded` attestations. */
  stake: number, };

export type WalletResult = { "kind": "unknown" } | { "kind": "sent",
  /** The transaction's hash, if the wallet reported it. */
  hash: string | null, } | { "kind": "not_sent" };

export type WatchReply = {
  /** By their index. */
  validators: Array<WatchedValidator>, };

export type WatchRequest = {
  /** Validators to watch from now on. */
  add: Array<string>,
  /** Validators to watch no longer. Their votes stay stored. */
  remove: Array<string>, };

export type WatchedValidator = { index: string,
  /** When the node started watching the validator. */
  since_ms: number,
  /** Whether the chain has slashed it. */
  slashed: boolean,
  /** Sums of all its stored votes. */
  sums: VoteSums,
  /** The sums in words, such as "98.07 % of 6750 votes on time". */
  result: string, };

export type WhatIfReply = {
  /** Numbers of the operators that were left out. */
  operators: Array<number>,
  /** Duties that were done, and whose signers are known. */
  duties: number,
  /** How many of `duties` would have had too few signers. */
  lost: number,
  /** Duties whose signers aren't fully known. They aren't included in `duties`. */
  unknown: number,
  /** Estimated cost of the lost duties in Gwei; `None` if the cost of a duty is not known. */
  cost: string | null,
  /** The result in a few sentences. */
  sentence: string, };

export type WhatIfRequest = {
  /** Cluster, by the hash of its lock. Default: the node's only one. */
  cluster: string | null,
  /** Numbers of the operators to leave out. */
  operators: Array<number>,
  /** A client that is assumed to have failed. All operators that depend on it are left out too. */
  client: string | null, };

export type YearlyPrice = {
  /** Fees of the operators and of the network. */
  fees: string,
  /** Expected rewards, before these fees. */
  rewards: string, };
