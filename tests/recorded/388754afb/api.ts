export const PROTOCOL = 1;
export const LEVEL = 25;
export const HEARTBEAT_MS = 5000;
export const STALE_MS = 15000;
export const MAX_PRACTICE_OPERATORS = 7;
export const REAL_MONEY_WARNING = "Testnets only. Don't use real money yet.";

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

export const TYPED_FACTS: readonly NodeFact[] = ["provider", "country", "connection", "wake"];
export const CONDITION_FACTS: readonly NodeFact[] = ["program", "alerts", "checks", "beacon_nodes", "disk", "backup", "unseen"];
export const JUDGED_PARTS: readonly Dependency[] = ["execution_client", "consensus_client", "provider", "connection"];
export const TYPED_PARTS: readonly Dependency[] = ["execution_client", "consensus_client", "provider", "signer", "system", "country"];
export const ALERT_SUBJECT: readonly string[] = ["code", "seat", "url", "channel", "folder", "at", "from", "owner", "operators", "operator"];

export type Commands = {
  status: { request: StatusRequest; reply: NodeView; acts: false };
  cluster: { request: ClusterRequest; reply: ClusterReply; acts: false };
  alerts: { request: AlertsRequest; reply: AlertsReply; acts: false };
  snooze: { request: SnoozeRequest; reply: AlertsReply; acts: true };
  set_cause: { request: SetCauseRequest; reply: AlertsReply; acts: true };
  logs: { request: LogsRequest; reply: LogsReply; acts: false };
  checks: { request: ChecksRequest; reply: ChecksReply; acts: true };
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
  away: { request: AwayRequest; reply: AwayReply; acts: true };
  allow_contact: { request: AllowContactRequest; reply: AllowContactReply; acts: true };
  drill: { request: DrillRequest; reply: DrillReply; acts: true };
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
  stake_address: { request: StakeAddressRequest; reply: StakeAddressReply; acts: true };
  shared_stake: { request: SharedStakeRequest; reply: SharedStakeView; acts: false };
  prepare_shared: { request: PrepareSharedRequest; reply: PrepareSharedReply; acts: true };
  change_shared: { request: ChangeSharedRequest; reply: SharedStakeView; acts: true };
  find_keystores: { request: FindKeystoresRequest; reply: FindKeystoresReply; acts: true };
  open_keystores: { request: OpenKeystoresRequest; reply: OpenKeystoresReply; acts: true };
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
  current: Array<OperatorAbsence>,
  request: OwnAbsenceRequest | null,
  drills: Array<DrillView>,
  contacts: Array<ContactView>,
  informed: Array<number>,
  signed: string | null, };

export type Account = { "kind": "told",
  trace: Trace,
  leader: number | null,
  round: number | null,
  signers: Array<number>,
  code: string | null,
  clock_offset_ms: number | null, } | { "kind": "unsupported" } | { "kind": "silent" } | { "kind": "offline" };

export type AddressProof = { "kind": "sender" } | { "kind": "pasted",
  address: string, } | { "kind": "waived" };

export type AddressShare = {
  address: string,
  validators: number, };

export type AfterReboot = "unknown" | "at_boot" | "without_key" | "after_unlock" | "at_sign_in" | "never";

export type Alert = {
  kind: AlertKind,
  cluster: string | null,
  severity: Severity,
  since_ms: number,
  recovering_since_ms: number | null,
  resolved_ms: number | null,
  title: string,
  text: string,
  action: string | null,
  why: string,
  rests: Suppression | null,
  steps: Array<RunbookStep>,
  waiting: string,
  cause: string | null, };

export type AlertKind = { "code": "not_signing",
  here: number,
  needed: number,
  missing: Array<string>,
  reason: string | null, } | { "code": "duties_missed",
  missed: number, } | { "code": "budget",
  used: number,
  allowed: number, } | { "code": "operator_dark",
  seat: number,
  name: string,
  here: number,
  needed: number, } | { "code": "operator_not_signing",
  seat: number,
  name: string,
  here: number,
  needed: number, } | { "code": "node_away",
  minutes: number,
  asleep: boolean,
  missed: number,
  unknown: number, } | { "code": "no_beacon_node",
  known: number,
  outdated: number,
  state: BeaconState,
  unexpected?: UnexpectedResponse,
  excuse?: BeaconExcuse, } | { "code": "beacon_node_down",
  url: string,
  outdated: boolean,
  state: BeaconState,
  unexpected?: UnexpectedResponse, } | { "code": "beacon_node_slow",
  url: string,
  limit_ms: number, } | { "code": "blocks_unreadable",
  error: string, } | { "code": "peer_slow",
  seat: number,
  name: string,
  limit_ms: number, } | { "code": "clock_off",
  offset_ms: number, } | { "code": "disk_low",
  free_mib: number,
  full_in_days: number | null, } | { "code": "on_battery",
  minutes_left: number | null, } | { "code": "channel_fails",
  channel: number,
  kind: ChannelKind,
  goes_to: string, } | { "code": "left_out",
  folder: string,
  reason: string, } | { "code": "contradicted",
  seat: number,
  name: string, } | { "code": "misfit",
  seat: number,
  name: string,
  reason: string, } | { "code": "slashed",
  validators: number, } | { "code": "other_withdrawal_address",
  validators: number,
  found: string,
  planned: string, } | { "code": "signed_elsewhere",
  validators: number, } | { "code": "doppelganger",
  validators: number,
  validator: string,
  is_confirmed: boolean, } | { "code": "other_chain" } | { "code": "no_finality" } | { "code": "leaving",
  validators: number,
  days: number,
  unsigned: number,
  announced_by: Array<string>, } | { "code": "lido_exit",
  reason: string, } | { "code": "lido_fees",
  reason: string, } | { "code": "unannounced_request",
  reason: string,
  requests: Array<string>, } | { "code": "safe_changed",
  reason: string, } | { "code": "safe_transaction_unknown",
  nonce: number,
  reason: string, } | { "code": "safe_shortfall",
  reason: string,
  certain: boolean, } | { "code": "safe_unreadable",
  reason: string, } | { "code": "fees_wanted",
  fee_recipient: string,
  names: Array<string>,
  needed: number, } | { "code": "preferences_conflict",
  names: Array<string>,
  detail: string, } | { "code": "preferences_missing",
  slot: number, } | { "code": "wrong_fee_recipient",
  slot: number,
  paid: string,
  expected: string, } | { "code": "change_requested",
  seat: number, name: string, } | { "code": "new_rules",
  days: number,
  from_ms: number,
  release: string | null,
  checked: boolean, } | { "code": "operators_not_ready",
  from_ms: number,
  outdated: Array<string>,
  other_blocks: Array<string>,
  attests: boolean,
  proposes: boolean, } | { "code": "fork_missing",
  from_ms: number,
  reason: string, } | { "code": "operators_lack_fork",
  from_ms: number,
  names: Array<string>,
  unknown: Array<string>, } | { "code": "no_builders",
  from_ms: number, } | { "code": "relay_only",
  seat: number,
  name: string, } | { "code": "node_exited",
  at: string,
  reason: string | null, } | { "code": "node_keeps_exiting",
  times: number,
  latest: string,
  reason: string | null, } | { "code": "task_restarted",
  tasks: Array<string>, } | { "code": "alerts_not_sent",
  reason: string, } | { "code": "local_socket_failed",
  reason: string, } | { "code": "signer_in_node",
  reason: string, } | { "code": "slow_start",
  waiting_for: string, } | { "code": "connection_flood",
  address: string | null, } | { "code": "ssv_balance_low",
  owner: string,
  operators: string,
  days: number, } | { "code": "ssv_liquidated",
  owner: string,
  operators: string,
  validators: number, } | { "code": "ssv_removed",
  owner: string,
  operators: string,
  validators: number, } | { "code": "ssv_misses",
  owner: string,
  validators: number, } | { "code": "ssv_ignored",
  owner: string,
  validators: number,
  reason: string, } | { "code": "ssv_registry",
  reason: string, } | { "code": "ssv_copied",
  validators: number,
  validator: string,
  acute: boolean, } | { "code": "ssv_left_out",
  validators: number, } | { "code": "ssv_committees_fail" } | { "code": "ssv_copies_unknown",
  reason: string, } | { "code": "ssv_operator_left",
  operator: number,
  name?: string,
  too_few: boolean, } | { "code": "ssv_fee_announced",
  operator: number,
  name?: string,
  current: string,
  announced: string, } | { "code": "ssv_unknown",
  reason: string, } | { "code": "ssv_unread" } | { "code": "client_fails",
  reason: string,
  exit?: ClientExit, } | { "code": "clients_disk",
  reason: string, } | { "code": "clients_exposed",
  reason: string, } | { "code": "checkpoint_unconfirmed",
  reason: string, } | { "code": "client_version",
  reason: string, } | { "code": "update_undone",
  version: string,
  reason: string, };

export type AlertsReply = {
  current: Array<Alert>,
  past: Array<Alert>, };

export type AlertsRequest = {
  past: number, };

export type AllowContactReply = Record<symbol, never>;

export type AllowContactRequest = {
  goes_to: string,
  allowed: boolean, };

export type AnnounceDepositReply = Record<symbol, never>;

export type AnnounceDepositRequest = {
  cluster: string | null,
  progress: DepositProgress, };

export type AssignSeatRequest = { seat: number,
  record: string,
  nickname: string,
  address: string,
  charon_1_10?: boolean, };

export type AwayReply = {
  sentence: string, };

export type AwayRequest = {
  until_ms: number | null, };

export type BackUpRequest = {
  cluster: string | null,
  path: string,
  passphrase: string, };

export type BackupCheck = "not_reported" | "confirmed" | "missing" | "tested";

export type BackupReply = {
  path: string, bytes: number,
  cluster: string,
  lock_hash: string,
  operator: number,
  validators: number,
  made_ms: number,
  sheet: string | null,
  left_behind?: Array<string>, };

export type BeaconExcuse = "first_sync" | "no_cluster";

export type BeaconState = "unknown" | "ready" | "no_execution" | "stalled" | "refusing" | "syncing" | "other_network" | "outdated" | "silent" | "unexpected_response";

export type BeaconView = {
  url: string,
  version: string | null,
  execution_client: string | null,
  state: BeaconState,
  unexpected?: UnexpectedResponse,
  head_slot: string | null,
  latency_ms: number | null,
  head_delay_ms: number | null, last_error: string | null,
  blocks_error?: string,
  forks_ms?: Array<number>, };

export type BeginCeremonyRequest = {
  keys_removed?: boolean,
  history?: string,
  without_history?: boolean, };

export type BudgetStatus = {
  month: VoteBudget,
  day: VoteBudget, };

export type ChainCheck = "unknown" | "following" | "no_execution" | "syncing" | "no_beacon_node" | "offline" | "incompatible" | "not_reported" | "older_version";

export type Change = { "part": "node", "now": NodeInfo } | { "part": "network", "now": NetworkView | null } | { "part": "beacons", "now": Array<BeaconView> } | { "part": "cluster", "now": ClusterView } | { "part": "clusters", "now": Array<ClusterView> } | { "part": "left_out", "now": Array<FailedCluster> } | { "part": "checks", "now": Array<Check> } | { "part": "channels", "now": Array<ChannelView> } | { "part": "telling", "now": NotificationSettings } | { "part": "alerts", "now": Array<Alert> } | { "part": "health", "now": Health };

export type ChangeCharterRequest = {
  cluster: string | null, change: CharterChange, };

export type ChangeClientsReply = {
  effects: Array<string>,
  files?: Array<string>,
  clients: ClientsView | null, };

export type ChangeClientsRequest = { order: ClientsOrder,
  confirmed: boolean,
  files?: Array<string>, };

export type ChangeConfigReply = {
  unconfirmed: Array<string>,
  changed_files: Array<string>, config: ConfigReply, };

export type ChangeConfigRequest = { target: ConfigTarget, edits: Array<ConfigEdit>,
  confirmed: boolean, };

export type ChangeDisplayRequest = {
  labels: Array<ValidatorLabel>,
  explorer: string | null, };

export type ChangeSettingsRequest = {
  cluster: string | null,
  beacon_nodes: Array<string> | null,
  nickname: string | null,
  time_servers: Array<string> | null,
  listen: Array<string> | null,
  peers: Array<PeerAddresses> | null,
  relays: Array<string> | null,
  metrics: string | null,
  keep_awake?: boolean,
  battery_limit?: number,
  obol_api?: string,
  execution_client?: string,
  check_updates?: boolean,
  preview_releases?: boolean,
  explain_duties?: ExplainDuties,
  builders?: boolean,
  builder_urls?: Array<string>,
  gas_limit?: string,
  ssv_ceremonies?: string, };

export type ChangeSharedRequest = { cluster: string | null, change: SharedChange, };

export type ChannelKind = "webhook" | "ntfy" | "telegram" | "email";

export type ChannelTarget = { "kind": "webhook",
  url: string, } | { "kind": "ntfy",
  server: string,
  topic: string,
  token: string | null, } | { "kind": "telegram",
  server: string,
  chat: string,
  token: string, } | { "kind": "email",
  server: string,
  security: MailSecurity,
  user: string | null, password: string | null,
  from: string,
  to: string, };

export type ChannelView = {
  id: number,
  kind: ChannelKind,
  goes_to: string,
  least: Severity,
  last: Delivery | null, };

export type ChannelsReply = {
  channels: Array<ChannelView>,
  telling: NotificationSettings,
  heartbeat: HeartbeatView | null, };

export type ChannelsRequest = Record<symbol, never>;

export type CharterChange = { "kind": "propose", form: CharterForm, } | { "kind": "sign",
  hash: string, } | { "kind": "leave" };

export type CharterForm = {
  late_votes: number,
  signed_duties: number,
  answer_hours: number,
  urgent_answer_hours: number,
  absence_hours: number,
  drills: number,
  notice_days: number,
  successor: string,
  tasks: Array<string>,
  money: Array<string>, };

export type CharterLine = { name: string, value: string, };

export type CharterReply = {
  sentence: string,
  charters: Array<CharterView>,
  draft: CharterForm,
  needed: number,
  me: number, };

export type CharterRequest = {
  cluster: string | null, };

export type CharterSigner = {
  operator: number,
  signed_ms: number,
  left_ms: number | null, };

export type CharterState = "applies" | "starts" | "proposed" | "past";

export type CharterView = {
  hash: string,
  words: Array<string>,
  state: CharterState, form: CharterForm,
  lines: Array<CharterLine>,
  signatures: Array<CharterSigner>, };

export type Check = { measured: Measured, grade: Grade,
  title: string,
  found: string,
  why: string,
  remedy: string | null, };

export type CheckDepositRequest = {
  cluster: string | null,
  keyshares: string | null,
  overrides?: Array<DepositCheck>, };

export type ChecksReply = {
  checks: Array<Check>, };

export type ChecksRequest = Record<symbol, never>;

export type ClientExit = "out_of_memory" | "killed" | "other";

export type ClientLayer = "execution" | "consensus";

export type ClientLogReply = {
  lines: Array<string>, };

export type ClientLogRequest = { layer: ClientLayer,
  lines: number, };

export type ClientMessage = { "hello": Hello } | { "call": {
  id: number,
  command: string,
  request: unknown, } } | { "subscribe": {
  id: number, } };

export type ClientRelease = { version: string,
  published_ms: number | null,
  notes: string | null,
  description: string,
  files: Array<string>, };

export type ClientRemedy = { "kind": "switch",
  client: string, } | { "kind": "go_back",
  version: string, } | { "kind": "proceed" };

export type ClientView = { name: string, layer: ClientLayer,
  version: string | null,
  failed_version: string | null,
  running: boolean,
  peers: number | null,
  alternatives: Array<string>,
  update: ClientRelease | null,
  replacement: string | null,
  remedy: ClientRemedy | null,
  added_options: Array<string>,
  replaced_options?: Array<string>,
  dropped_options: Array<string>, };

export type ClientsOffer = {
  network: string,
  networks: Array<string>,
  clients: Array<OfferedClient>,
  reason: string,
  folder: string,
  needed_gib: number,
  free_gib: number,
  download_mib: number,
  files?: Array<string>,
  hours: number,
  notes: Array<string>,
  warning?: string,
  doubts: Array<string>,
  obstacles: Array<string>, };

export type ClientsOptions = {
  network: string | null,
  folder: string | null,
  clients: Array<string>,
  programs: Array<string>,
  seat: number | null,
  for_ssv?: boolean, };

export type ClientsOrder = { "kind": "install", options: ClientsOptions,
  anyway: boolean, } | { "kind": "start" } | { "kind": "stop" } | { "kind": "update",
  now: boolean, } | { "kind": "switch",
  client: string | null,
  programs: Array<string>,
  resync?: boolean, } | { "kind": "options", layer: ClientLayer,
  add: Array<string>,
  drop: Array<string>,
  reset: boolean, } | { "kind": "proceed", layer: ClientLayer, } | { "kind": "cancel", layer: ClientLayer, } | { "kind": "resync", layer: ClientLayer, } | { "kind": "remove" };

export type ClientsProblem = { topic: ClientsTopic, severity: Severity,
  reason: string,
  exit?: ClientExit, };

export type ClientsStage = "download" | "checkpoint" | "catching_up" | "ready" | "stopped" | "removing";

export type ClientsTopic = "program" | "disk" | "checkpoint" | "version" | "folder";

export type ClientsView = {
  stage: ClientsStage,
  sentence: string,
  first_sync?: boolean,
  percent: number | null,
  left_ms: number | null,
  clients: Array<ClientView>,
  network: string,
  folder: string,
  beacon_node: string,
  free_gib: number | null,
  full_in_days: number | null,
  confined: boolean,
  updates: Array<string>,
  problems: Array<ClientsProblem>, };

export type ClockSource = "nobody" | "time_servers" | "operators";

export type ClusterChangeView = {
  cluster: string,
  leaving: Array<number>,
  effect: Array<string>,
  needs_contact: boolean,
  is_newcomer: boolean,
  shares_to_destroy: number, };

export type ClusterPlan = {
  name: string,
  network: string,
  network_known: boolean,
  real_money: boolean,
  operators: number,
  threshold: number,
  validators: number,
  withdrawal_address: string,
  withdrawals: Array<AddressShare>,
  fee_recipient: string,
  compounding: boolean,
  threshold_warning: string | null,
  address_warning: string | null,
  split: string[],
  shared?: PlannedStake, };

export type ClusterReply = {
  cluster: string,
  name: string,
  network: string | null,
  created: string,
  lock_version: string,
  needed: number,
  words: string,
  cluster_words: Array<string>,
  operators: Array<OperatorDetail>,
  validators: Array<ValidatorDetail>, };

export type ClusterRequest = {
  cluster: string | null, };

export type ClusterStage = "unknown" | "queued" | "active" | "exited";

export type ClusterView = {
  id: string,
  name: string,
  stage: ClusterStage,
  refuses: string | null,
  silent: boolean,
  needed: number,
  threshold: number,
  seats: Array<OperatorStatus>,
  validators: number,
  slashed: number,
  signed_elsewhere: number,
  waiting_validators: number,
  doppelganger: DoppelgangerView | null,
  other_chain: number,
  leaving: ExitingValidators | null,
  fee_wish: FeeRecipientProposal | null,
  absences: AbsencesView,
  features: Array<Feature> | null,
  ignores_builder_urls: boolean,
  is_committee: boolean,
  for_customers: boolean,
  asks_disclosure: boolean,
  budget: BudgetStatus | null,
  deposit: DepositView,
  shared?: SharedStakeView,
  next_duty: NextDuty | null,
  upcoming: UpcomingDuties,
  strip: Array<DutyMark>,
  effectiveness: Effectiveness,
  earnings: EarningsView,
  router: RouterState,
  diversity: DiversityView,
  health: Health,
  gloas: GloasView,
  pause: string | null,
  resumes_ms: number | null,
  another_signs: boolean,
  needed_until_ms: number | null, };

export type Coin = { symbol: string,
  gwei: number, };

export type Committee = { terms: CommitteeTerms,
  invited_by: string | null,
  seats: Array<CommitteeSeat>,
  reach: Reachability | null,
  steps: Array<SetupStep>,
  due: CommitteeAction | null,
  verdict: string | null,
  price: string | null,
  warnings: Array<string>,
  trouble: string | null,
  can_change: boolean,
  validators: string[],
  keyshares: string | null,
  cancel_warning: string | null,
  finished: boolean,
  yearly?: YearlyPrice,
  name?: string, };

export type CommitteeAction = "set_client" | "create_key" | "test_key_backup" | "invite" | "compare_words" | "set_account" | "register_operator" | "admit_owner" | "choose" | "begin" | "backup" | "register" | "set_fee_recipient" | "deposit";

export type CommitteeReply = {
  committee: Committee | null,
  prepared: SsvPrepared | null,
  quote?: RegistrationQuote, };

export type CommitteeRequest = { "action": "show" } | { "action": "refresh" } | { "action": "plan", terms: CommitteeTerms,
  seat: OwnSeat,
  name?: string, } | { "action": "join", link: string,
  seat: OwnSeat, } | { "action": "reopen",
  seat: number, } | { "action": "confirm_words",
  seat: number, words: Array<string>, } | { "action": "set_account", account: string, } | { "action": "choose",
  professionals: Array<SsvServer>, } | { "action": "begin",
  operators: Array<SeatOperator>, } | { "action": "backup",
  folder: string, } | { "action": "quote",
  days: number, } | { "action": "prepare",
  days: number | null, } | { "action": "cancel",
  confirmed: boolean, };

export type CommitteeSeat = {
  number: number,
  kind: SeatKind,
  name: string,
  operator: SeatOperator | null,
  state: string,
  ready: boolean,
  link: string | null,
  code: LinkCode | null,
  words: Array<string>, };

export type CommitteeTerms = {
  network: string,
  seats: Array<SeatKind>,
  account: string,
  withdrawal_address: string,
  validators: number,
  compounding: boolean,
  amount_eth: number, };

export type ConfigEdit = {
  key: string,
  value: Secret | null, };

export type ConfigEntry = {
  key: string,
  cluster: string | null,
  value: unknown, source: ConfigSource,
  saved: unknown,
  file: string | null,
  restart_needed: boolean,
  overridden: boolean, };

export type ConfigProblem = { key: string, reason: string,
  file: string,
  cluster: string | null, };

export type ConfigReply = { settings: Array<ConfigEntry>,
  running: boolean,
  problems: Array<ConfigProblem>, };

export type ConfigRequest = { target: ConfigTarget, };

export type ConfigSource = "default" | "node_file" | "cluster_file" | "command_line" | "last_start" | "practice";

export type ConfigTarget = "automatic" | "node" | { "cluster": string };

export type ConfirmClientRequest = {
  cluster: string | null, };

export type ConfirmLostShareRequest = {
  cluster: string | null,
  operator: number,
  confirmed: boolean, };

export type ConfirmOperatorReply = Record<symbol, never>;

export type ConfirmOperatorRequest = {
  cluster: string | null,
  seat: number,
  confirmed: boolean,
  backup?: boolean, };

export type ConfirmWordsRequest = {
  definition_hash: string,
  knows_newcomer: boolean, };

export type ConnectionPath = "direct" | "relay" | "none";

export type ContactView = {
  operator: number,
  goes_to: string,
  allowed: boolean | null, };

export type ControllerKind = "unknown" | "account" | "delegated_account" | "safe" | "validator_manager" | "split" | "lido_vault" | "unknown_contract";

export type CreateEnrRequest = {
  seat: OwnSeat, };

export type DataPart = {
  digits: string, meaning: string, };

export type Delivery = {
  at_ms: number,
  error: string | null, };

export type Dependency = "execution_client" | "consensus_client" | "provider" | "connection" | "node_program" | "signer" | "system" | "country";

export type DependencySource = "measured" | "reported" | "owner";

export type DepositCheck = "fork" | "checklist";

export type DepositDetail = {
  pubkey: string,
  amount: string,
  withdrawal_address: string, };

export type DepositFile = {
  path: string,
  hash: string,
  deposits: Array<DepositDetail>, };

export type DepositProgress = "not_made" | "making" | "made";

export type DepositQueue = {
  place: number | null,
  active_ms: number | null, };

export type DepositReply = {
  network: string,
  real_money: boolean,
  launchpad: string | null,
  top_up: string | null,
  lido: string | null,
  withheld?: string,
  overridable?: DepositCheck,
  warnings?: Array<string>,
  files: Array<DepositFile>, };

export type DepositRequest = {
  cluster: string | null,
  overrides?: Array<DepositCheck>, };

export type DepositStep = { "kind": "unknown" } | { "kind": "first",
  validators: number,
  amount: string,
  whole: boolean,
  blind: boolean, } | { "kind": "settling",
  validators: number, } | { "kind": "rest",
  validators: number,
  amount: string,
  missing: string, } | { "kind": "complete" } | { "kind": "vanished" } | { "kind": "elsewhere",
  validators: number,
  found: string,
  planned: string, };

export type DepositVerdict = { "kind": "pay", next: NextDeposit, } | { "kind": "manager", next: NextDeposit, reason: string, } | { "kind": "lido", reason: string,
  warnings?: Array<string>, } | { "kind": "refuse", reason: string,
  overridable?: DepositCheck, } | { "kind": "unknown", reason: string, };

export type DepositView = {
  step: DepositStep,
  stake: string,
  said: Array<DepositWord>,
  queue: DepositQueue | null,
  validators: string[], };

export type DepositWord = {
  seat: number,
  made: boolean,
  at_ms: number, };

export type DescribeOperatorReply = Record<symbol, never>;

export type DescribeOperatorRequest = {
  cluster: string | null,
  operator: number, on: Dependency,
  value: string, };

export type DestroyOldSharesReply = {
  backups: Array<string>,
  left: Array<string>, };

export type DestroyOldSharesRequest = {
  cluster: string | null,
  confirmed: boolean, };

export type DiscloseRequest = {
  cluster: string | null,
  changes: Array<DisclosureChange>,
  abstains?: boolean, };

export type DisclosureChange = { fact: NodeFact,
  told: boolean,
  value: string | null, };

export type DisclosureLine = { fact: NodeFact, title: string,
  text: string,
  told: boolean, };

export type DisclosureReply = {
  lines: Array<DisclosureLine>,
  abstains: boolean, };

export type DisclosureRequest = {
  cluster: string | null, };

export type DisplayRequest = Record<symbol, never>;

export type DisplaySettings = {
  labels: Array<ValidatorLabel>,
  explorer: string | null,
  explorer_url: string | null,
  explorers: Array<string>, };

export type DiversityReply = {
  verdict: DiversityView,
  together: Array<OfflineTogether>,
  replay: WhatIfReply | null, };

export type DiversityRequest = {
  cluster: string | null,
  what_if: OtherPart | null, };

export type DiversityView = {
  risks: Array<SharedRisk>,
  safe: Array<Dependency>,
  uncertain: boolean,
  sentence: string,
  summary: string,
  change: SuggestedChange | null, };

export type DoppelgangerView = {
  validators: number,
  validator: string,
  is_confirmed: boolean, };

export type Downtime = {
  from_ms: number,
  from: string,
  to_ms: number,
  told: boolean, };

export type DrillChoice = { "kind": "show" } | { "kind": "propose",
  failure: DrillKind,
  others_told: boolean, } | { "kind": "agree",
  operator: number, } | { "kind": "end" };

export type DrillEnd = "complete" | "time_over" | "block_ahead" | "duties_missed" | "operator_offline" | "requested";

export type DrillFigures = {
  duties: number,
  done: number,
  on_time: number,
  more_rounds: number,
  complete_ms: number | null, };

export type DrillKind = "leave" | "unplug";

export type DrillReply = {
  current: Array<DrillView>,
  obstacles: Array<string>,
  results: Array<DrillResult>,
  unasked: Array<number>, };

export type DrillReport = {
  by: number,
  end: DrillEnd | null,
  during: DrillFigures,
  before: DrillFigures, };

export type DrillRequest = {
  cluster: string | null, choice: DrillChoice, };

export type DrillResult = {
  operator: number,
  kind: DrillKind,
  at_ms: number,
  reports: Array<DrillReport>,
  sentence: string, };

export type DrillView = {
  operator: number,
  kind: DrillKind,
  running: boolean,
  agreed: Array<number>,
  open: Array<number>,
  duties: number,
  until_ms: number,
  sentence: string, };

export type DutiesReply = {
  duties: Array<DutyRecord>,
  more: boolean, };

export type DutiesRequest = {
  cluster: string | null,
  validator: string | null,
  only_misses: boolean,
  before: string | null,
  limit: number | null, };

export type DutyCause = {
  operator: number | null, stage: DutyStage,
  sentence: string, };

export type DutyKind = "proposer" | "attester" | "signature" | "exit" | "builder_registration" | "randao" | "prepare_aggregator" | "aggregator" | "sync_message" | "prepare_sync_contribution" | "sync_contribution" | "info_sync" | "payload_vote" | "proposer_preferences" | "payload" | "builder_auth";

export type DutyMark = { slot: string,
  kind: DutyKind, mark: Mark,
  delay: number | null, };

export type DutyOutcome = { "kind": "waiting" } | { "kind": "sent" } | { "kind": "missed",
  stage: DutyStage,
  code: string,
  sentence: string,
  suggestion: string | null,
  detail: string, };

export type DutyRecord = {
  cluster: string, slot: string,
  kind: DutyKind,
  due_ms: number,
  validator_count: number,
  validators: Array<string>,
  trace: Trace,
  leader: number | null,
  round: number | null,
  signers: Array<number>,
  outcome: DutyOutcome,
  on_chain: OnChain | null, };

export type DutyStage = "fetch" | "agree" | "sign" | "collect" | "submit";

export type DutyUnderWay = { slot: string,
  kind: DutyKind, };

export type Earned = {
  gwei: number,
  moved: string,
  withdrawn: string,
  deposited: string,
  unknown_hours: number,
  estimated?: boolean, };

export type EarnedDay = {
  from_ms: number,
  since_ms: number, earned: Earned, };

export type EarningsView = {
  balance: string | null,
  at_ms: number,
  day: Earned,
  week: Earned,
  total: Earned,
  since_ms: number,
  missed_blocks: number,
  miss: MissCost | null,
  headline: string,
  sentence: string,
  paid_back?: PaidBack,
  first_block?: FirstBlock, };

export type Effectiveness = {
  day: number | null,
  week: number | null,
  month: number | null, };

export type ErrorCode = "not_running" | "not_trusted" | "node_too_old" | "program_too_old" | "connection_lost" | "timed_out" | "unknown_command" | "bad_request" | "value_refused" | "not_allowed" | "busy" | "too_much" | "not_ready" | "unreadable" | "unwritable" | "file_refused" | "not_delivered" | "internal";

export type ExitDetail = {
  operators: Array<number>,
  stage: ExitStage,
  refusal: string | null, };

export type ExitReply = {
  agreed: boolean,
  nonce: string | null, };

export type ExitRequest = {
  cluster: string | null,
  validators: string[],
  nonce: string | null, };

export type ExitStage = "agreeing" | "released" | "on_chain";

export type ExitingValidators = {
  validators: number,
  until_ms: number,
  unsigned: number,
  announced_by: Array<number>, };

export type ExplainDuties = "never" | "agreed" | "always";

export type ExplainDutyReply = {
  cause: DutyCause | null,
  operators: Array<OperatorAccount>,
  off: boolean, };

export type ExplainDutyRequest = {
  cluster: string, slot: string,
  kind: DutyKind, };

export type FailedCluster = {
  folder: string,
  reason: string,
  cluster: string | null, };

export type FailureEffect = "continues" | "stops" | "wrong_chain";

export type Feature = "own_validators" | "operator_key" | "signing_history" | "peer_checks" | "peer_addresses" | "key_shares" | "key_changes" | "deposits" | "exits" | "fee_recipient" | "builder_urls" | "absences" | "live_drills" | "duty_explanations" | "charter" | "descriptions" | "disclosure" | "unknown";

export type FeeAnnouncement = {
  yearly_fee: string,
  from_ms: number,
  until_ms: number, };

export type FeeRecipientProposal = {
  fee_recipient: string,
  operators: Array<number>, };

export type FetchDepositsReply = {
  files: Array<string>,
  incomplete: number,
  elsewhere: number, };

export type FetchDepositsRequest = {
  cluster: string | null, };

export type FileReceiver = "launchpad" | "manager";

export type FindBeaconsReply = {
  found: Array<FoundBeacon>,
  looked_at: Array<string>, };

export type FindBeaconsRequest = {
  urls: Array<string>, };

export type FindKeystoresReply = {
  places: Array<KeystorePlace>, };

export type FindKeystoresRequest = Record<symbol, never>;

export type FirstBlock = { slot: string, at_ms: number,
  gwei: string | null, };

export type Fit = "works" | "too_old" | "unknown";

export type FollowedRequest = { id: number, kind: StakeKind, validator: string,
  title: string,
  at_ms: number, stage: RequestStage,
  text: string,
  until_ms: number | null,
  hash: string | null, };

export type FormedCluster = {
  cluster: string,
  words: Array<string>,
  validators: Array<string>,
  restart_needed: boolean, };

export type Forming = {
  stage: FormingStage,
  record: string | null,
  signed: boolean,
  me: number,
  plan: ClusterPlan,
  change: ClusterChangeView | null,
  definition_hash: string | null,
  words: Array<string>,
  seats: Array<FormingSeat>,
  connected: boolean,
  addresses: Array<string>,
  reach: Reachability,
  trouble: string | null,
  silent: Array<number>,
  needs_keystores: boolean,
  keys_to_remove?: KeysToRemove,
  old_history?: OldHistoryView,
  step: number | null,
  saving: [number, number] | null,
  formed: FormedCluster | null,
  folder: string, };

export type FormingReply = {
  forming: Forming | null, };

export type FormingRequest = {
  code_of: number | null, };

export type FormingSeat = {
  number: number,
  operator: number | null,
  nickname: string,
  named: boolean,
  taken: boolean,
  here: boolean,
  rtt_ms: number | null,
  agreed: boolean,
  ready: boolean,
  version: string,
  checks: Array<SeatCheck>,
  step: number | null,
  link: string | null,
  page_link: string | null,
  charon_message?: string,
  code: LinkCode | null,
  expires_ms: number | null, };

export type FormingStage = "inviting" | "defining" | "agreeing" | "gathering" | "ceremony" | "formed" | "refused";

export type FoundBeacon = {
  url: string,
  state: BeaconState,
  version: string | null,
  network: string | null,
  latency_ms: number | null,
  error: string | null,
  execution_client?: string, };

export type FoundHistory = {
  program: string,
  path: string,
  export: string | null, };

export type GloasView = {
  from_ms: number | null,
  outdated: Array<number>,
  other_blocks: Array<number>,
  lacks_builders: boolean, };

export type Grade = "good" | "unknown" | "amber" | "red";

export type Health = { flame: HealthState,
  sentence: string,
  here: number,
  spare: number,
  operators?: string, };

export type HealthState = "lit" | "low" | "needs_you" | "working" | "ash" | "dark";

export type HeartbeatView = {
  goes_to: string,
  last: Delivery | null,
  withheld: string | null, };

export type Hello = {
  protocol: number,
  build: string,
  level: number,
  role: Role, };

export type HistoryReply = {
  from_ms: number,
  until_ms: number,
  total: Tally,
  steps: Array<Step>,
  validators: Array<ValidatorTally>,
  operators: Array<OperatorTally>, };

export type HistoryRequest = {
  cluster: string | null,
  period: Period, };

export type IdleReason = "beacon_node" | "execution_client" | "syncing" | "slashing_protection" | "other_program" | "drill" | "fault";

export type ImportCharonRequest = {
  path: string,
  history: string | null,
  confirmed: boolean, };

export type ImportedValidator = {
  pubkey: string,
  before: RecordReach,
  after: RecordReach,
  slashable: number, };

export type InputField = "name" | "network" | "operators" | "validators" | "withdrawal_address" | "fee_recipient" | "old_history";

export type Installation = { "kind": "by_itself" } | { "kind": "command", command: string, } | { "kind": "by_hand" };

export type InviteReply = {
  link: string,
  organiser: string,
  plan: ClusterPlan,
  committee?: CommitteeTerms,
  seat: number,
  change: string | null,
  leaving: Array<number>,
  expires_ms: number,
  obstacle: string | null,
  relay_learns: string | null,
  disk_bytes?: number, };

export type KeepAwake = { "kind": "not_needed" } | { "kind": "turned_off" } | { "kind": "held" } | { "kind": "refused", reason: string, };

export type KeyGeneration = {
  cluster: string,
  replaced_ms: number,
  operators: number,
  needed: number,
  alive: number,
  awaited: Array<number>,
  own: OldKeyShare,
  backups: Array<string>,
  duties: number,
  unstopped: Array<number>, };

export type KeyShare = {
  validator: string,
  share: string, };

export type KeySwitch = {
  cluster: string,
  agreed: boolean,
  awaited: Array<number>,
  client_has_old: boolean, };

export type KeysReply = {
  shares: Array<KeyShare>,
  sealed: boolean,
  folder: string,
  backed_up_ms: number | null,
  practised_ms: number | null,
  in_keychain: boolean,
  backups: Array<string>,
  earlier: Array<KeyGeneration>,
  switch: KeySwitch | null,
  operator_key?: OperatorKeyFacts, };

export type KeysRequest = {
  cluster: string | null, };

export type KeysToRemove = {
  folder: string,
  validators: Array<SplitValidator>, };

export type KeystorePlace = {
  program: string, folder: string,
  history: string | null,
  export: string | null, };

export type KnownDependency = { on: Dependency,
  values: Array<string | null>,
  source: DependencySource, };

export type LeaveFormingRequest = {
  confirmed: boolean, };

export type LinkCode = {
  size: number,
  path: string, };

export type LinkCodeRequest = { link: string, };

export type LiquidatedValidators = {
  operators: Array<number>,
  validators: number, };

export type LockCheck = "unknown" | "proven" | "confirmed" | "not_reported" | "older_version" | "in_validator_client" | "other_lock" | "no_key_share";

export type LogExplanation = {
  event: string,
  text: string, };

export type LogLevel = "error" | "warn" | "info" | "debug" | "trace";

export type LogLine = {
  number: number,
  at_ms: number, level: LogLevel,
  component: string, message: string,
  fields: string, };

export type LogsReply = {
  lines: Array<LogLine>,
  more: boolean,
  last: number,
  components: Array<string>,
  explanations: Array<LogExplanation>, };

export type LogsRequest = {
  level: LogLevel,
  component: string | null,
  slot: string | null,
  text: string,
  before: number | null,
  after: number | null,
  limit: number | null, };

export type MailSecurity = "tls" | "start_tls" | "none";

export type Mark = "waiting" | "done" | "late" | "missed";

export type Measured = { "check": "clock",
  offset_ms: number | null,
  source: ClockSource, } | { "check": "beacon_node",
  url: string | null,
  state: BeaconState,
  unexpected?: UnexpectedResponse,
  latency_ms: number | null,
  head_delay_ms: number | null,
  replaced: boolean,
  blocks_error?: string, } | { "check": "reachability",
  dialled_in: Array<string>,
  direct: number,
  relayed: number,
  others: number,
  router: RouterState, } | { "check": "ssv_peers",
  peers: number,
  inbound: number,
  needed: boolean,
  port: number,
  discovery_port: number, } | { "check": "ssv_registry",
  registered: boolean,
  problem: string | null, } | { "check": "disk",
  free_mib: number | null,
  full_in_days: number | null, } | { "check": "memory",
  available_mib: number | null, } | { "check": "sleep",
  setting: SleepSetting,
  slept: number,
  awake: KeepAwake, } | { "check": "power",
  source: PowerSource,
  minutes_left: number | null, } | { "check": "reboot",
  starts: AfterReboot,
  guarded_folder?: string, };

export type MissCost = {
  attestation: string,
  block: string,
  sync_message: string, };

export type Mode = "unknown" | "foreground" | "while_signed_in" | "always_on";

export type MonthReport = {
  month: string,
  words: Array<string>,
  observers: Array<number>,
  votes: number,
  on_time: number,
  network_missed: number,
  charter: string | null, budget: VoteBudget | null,
  operators: Array<OperatorReport>, };

export type MuteKindRequest = {
  kind: string,
  muted: boolean, };

export type NetworkView = { name: string,
  test: boolean,
  genesis_ms: number,
  slot_ms: number,
  slots_per_epoch: number,
  coin: Coin,
  unknown_from_ms: number | null,
  gloas_from_ms?: number, };

export type NetworkVotes = {
  on_time: number,
  of: number, };

export type NewClusterReply = { folder: string,
  name: string,
  cluster: string,
  operator: number,
  validators: number,
  warnings: Array<string>,
  restart_needed: boolean,
  settings: Array<string>,
  history?: string,
  left_behind?: Array<string>, };

export type NextDeposit = { validator: string,
  has_transaction: boolean,
  file_amount?: string,
  controller: StakeAddressReply, };

export type NextDuty = { slot: string,
  kind: DutyKind,
  due_ms: number, };

export type NodeCondition = {
  at_ms: number,
  facts: Array<ReportedFact>,
  unseen: Array<number> | null,
  backup_tested: boolean | null,
  newest_fork_ms?: number, };

export type NodeFact = "consensus_client" | "execution_client" | "signer" | "system" | "provider" | "country" | "connection" | "wake" | "old_key_shares" | "program" | "alerts" | "checks" | "beacon_nodes" | "disk" | "backup" | "unseen";

export type NodeIncidents = {
  exit: UnexpectedExit | null,
  absence: Downtime | null,
  channels_unreadable: string | null,
  socket_failed: string | null,
  signer_in_node: string | null,
  restarted_tasks: Array<string>, };

export type NodeInfo = {
  version: string,
  mode: Mode,
  practice?: boolean,
  state: NodeState,
  started_ms: number,
  quiet: boolean,
  lacks_finality: boolean,
  incidents: NodeIncidents,
  awake: KeepAwake,
  restart: RestartTime | null,
  setup?: SetupView,
  tasks?: Array<OwnerTask>,
  updates: UpdatesView,
  clients: ClientsView | null,
  ssv_operator?: SsvOperatorView,
  stake: StakeView,
  paid_fees?: Array<PaidFees>, };

export type NodeSettings = {
  beacon_nodes: Array<string>,
  nickname: string,
  time_servers: Array<string>,
  listen: Array<string>,
  peers: Array<PeerAddresses>,
  relays: Array<string>,
  metrics: string | null,
  keep_awake: boolean | null,
  battery_limit: number,
  obol_api: string | null,
  execution_client: string | null,
  ssv_ceremonies: string | null,
  check_updates: boolean,
  preview_releases: boolean,
  explain_duties: ExplainDuties,
  builders: boolean,
  builder_urls: Array<string>,
  gas_limit: number | null, };

export type NodeState = { "kind": "starting",
  waiting_for: string, } | { "kind": "running" } | { "kind": "stopping" };

export type NodeView = {
  seq: number,
  at_ms: number,
  slot: string | null,
  node: NodeInfo,
  network: NetworkView | null,
  beacons: Array<BeaconView>,
  clusters: Array<ClusterView>,
  left_out: Array<FailedCluster>,
  checks: Array<Check>,
  channels: Array<ChannelView>,
  telling: NotificationSettings,
  alerts: Array<Alert>,
  health: Health, };

export type NotificationSettings = {
  quiet: QuietHours | null,
  digest: boolean,
  muted: Array<string>, };

export type OfferedClient = { name: string, layer: ClientLayer,
  version: string | null, license: string,
  terms: string | null,
  alternatives: Array<string>,
  needs_program: boolean,
  runtime: string | null,
  release: ClientRelease | null, };

export type OfflineTogether = {
  operators: Array<number>,
  outages: number,
  sentence: string, };

export type OldHistoryView = {
  found: FoundHistory | null,
  sent: string | null,
  summary?: string,
  warning?: string,
  outdated: Array<number>, };

export type OldKeyShare = "none" | "stopped" | "destroyed";

export type OnChain = {
  delays: Array<number | null>,
  best: number | null,
  settled: boolean,
  network: NetworkVotes | null, };

export type OpenKeystoresReply = {
  validators: Array<SplitValidator>,
  withdrawal_address: string | null,
  compounding: boolean,
  left_out: Array<string>,
  warning?: string, };

export type OpenKeystoresRequest = {
  folder: string,
  password: Secret | null,
  validator: string | null, };

export type OperatorAbsence = {
  operator: number, reason: AbsenceReason, from_ms: number,
  until_ms: number,
  agreed: boolean, };

export type OperatorAccount = {
  number: number,
  account: Account, };

export type OperatorChange = { "kind": "register",
  owner: string, yearly_fee: string,
  is_public: boolean, } | { "kind": "admit", account: string, } | { "kind": "dismiss", account: string, } | { "kind": "set_fee", yearly_fee: string, } | { "kind": "withdraw" };

export type OperatorDay = {
  from_ms: number,
  number: number,
  signed: number,
  of: number,
  rtt_ms: number | null, };

export type OperatorDetail = {
  number: number,
  account: string,
  enr: string, };

export type OperatorKeyFacts = { folder: string,
  backed_up_ms: number | null,
  tested_ms: number | null, };

export type OperatorRecord = {
  day: OwnVotes,
  months: Array<OwnMonth>, };

export type OperatorReport = {
  operator: number,
  charter: string | null,
  target: number | null,
  duties: number,
  signed: number,
  few_observers: Array<number>,
  outages: number,
  answered: number,
  longest_outage_hours: number,
  absence_hours: number,
  drills: number,
  drills_in_year: number,
  left_ms: number | null, };

export type OperatorState = "here" | "slow" | "not_signing" | "dark" | "unknown";

export type OperatorStatus = {
  number: number,
  registry_number?: number,
  nickname: string | null,
  me: boolean,
  state: OperatorState,
  connected?: boolean,
  self_report?: SelfReport,
  path: ConnectionPath,
  dialled_in: boolean,
  rtt_ms: number | null,
  last_seen_ms: number | null,
  client: string | null,
  latest_fork?: number,
  version: string | null,
  clock_offset_ms: number | null,
  started_ms: number | null,
  lock: LockCheck,
  chain: ChainCheck,
  backup: BackupCheck,
  asks_change: boolean,
  lacks_selections?: boolean,
  misfit: string | null,
  condition: NodeCondition | null,
  contradicted_ms: number | null,
  dependencies: Array<KnownDependency>,
  managed_clients: Array<{ name: string, version: string, failed: string | null, ready: boolean }>, };

export type OperatorTally = {
  number: number,
  signed: number,
  of: number, };

export type OperatorTerms = {
  yearly_fee: string,
  announced?: FeeAnnouncement,
  earnings: string,
  token_earnings: string | null,
  is_private: boolean, };

export type OperatorVersion = {
  cluster: string,
  number: number,
  name: string,
  program: string | null,
  fits: Fit, };

export type OtherPart = {
  operator: number | null,
  on: Dependency,
  value: string, };

export type OwnAbsenceRequest = { reason: AbsenceReason,
  granted: boolean,
  sentence: string, };

export type OwnMonth = {
  month: string, votes: OwnVotes, };

export type OwnPart = { "kind": "unregistered" } | { "kind": "works" } | { "kind": "waits",
  reason: string, } | { "kind": "fails",
  reason: string, };

export type OwnSeat = {
  nickname: string,
  listen: string | null,
  address: string | null,
  relay: string | null, };

export type OwnVotes = {
  signed: number,
  missed: number,
  undecided: number, };

export type OwnerTask = {
  rank: TaskRank,
  cluster: string | null,
  text: string,
  subject: TaskSubject, };

export type PaidBack = { gwei: string,
  address: string | null,
  at_ms: number,
  partial?: boolean,
  sentence: string, };

export type PaidFees = { account: string,
  operators: Array<number>,
  validators: number,
  cluster: string | null,
  name: string,
  days: number | null, liquidated: boolean,
  sentence: string,
  stake_eth?: number,
  unknown?: string, };

export type PeerAddresses = {
  number: number,
  addresses: Array<string>, };

export type PendingChange = {
  text: string,
  until_ms: number | null, };

export type PerformanceReply = {
  since_ms: number,
  until_ms: number,
  after: VoteSums,
  before: VoteSums,
  watched: Array<string>,
  steps: Array<VoteStep>,
  sentence: string,
  results: Array<PerformanceResult>, };

export type PerformanceRequest = {
  cluster: string | null,
  since_ms: number | null, };

export type PerformanceResult = {
  name: string,
  value: string,
  detail: string, };

export type Period = "day" | "week" | "month";

export type PlanChangeRequest = {
  cluster: string | null,
  leaving: Array<number>,
  joins: boolean,
  seat: OwnSeat, };

export type PlanClusterRequest = {
  name: string,
  network: string,
  operators: number,
  threshold: number | null,
  validators: number,
  withdrawal_address: string,
  fee_recipient: string,
  compounding: boolean,
  split?: Array<string>,
  shared?: StakeToShare,
  seat: OwnSeat, };

export type PlanConsolidationRequest = {
  validator: string | null, };

export type PlanDepositsReply = {
  sentences: Array<string>,
  hash: string, };

export type PlanDepositsRequest = {
  cluster: string | null,
  validators: string[],
  amounts: string[], };

export type PlanSeatsRequest = {
  seats: Array<SeatKind>, };

export type PlannedMember = {
  wallet: string,
  part: string, };

export type PlannedStake = {
  risk: string,
  safe: string,
  threshold: number,
  members: Array<PlannedMember>,
  own_wallet: string | null, };

export type PowerSource = "unknown" | "mains_only" | "mains" | "battery";

export type PracticeOperator = {
  id: number,
  name: string,
  state: PracticeOperatorState,
  words: Array<string>,
  problem: string | null,
  outside?: boolean, };

export type PracticeOperatorState = "running" | "stopped" | "lost";

export type PracticeWallet = {
  name: string | null,
  address: string,
  balance_wei: string, };

export type PrepareSharedReply = {
  sheet: TransactionSheet,
  transfers: Array<SharedTransfer>, asks: SharedQuestion | null,
  proposal: string | null,
  domain_hash: string | null,
  message_hash: string | null,
  hash: string, transaction: Transaction | null, message: SafeMessage | null,
  fee_wei?: string, };

export type PrepareSharedRequest = { cluster: string | null, action: SharedAction,
  seen: string | null,
  confirmations: SharedConfirmations,
  overrides?: Array<DepositCheck>, };

export type PrepareStakeReply = {
  title: string,
  effects: Array<string>,
  warnings: Array<string>,
  hash: string,
  request: number | null,
  transaction: Transaction | null,
  file?: PreparedFile,
  sheet?: TransactionSheet, };

export type PrepareStakeRequest = { kind: StakeKind,
  validator: string,
  amount: string | null,
  target: string | null,
  anyway: boolean,
  seen: string | null,
  keyshares?: string,
  proof?: AddressProof,
  file_for?: FileReceiver,
  overrides?: Array<DepositCheck>, };

export type PreparedFile = {
  file: DepositFile,
  instructions: Array<string>,
  page: string | null, };

export type ProgressReply = {
  percent: number | null, };

export type ProgressRequest = Record<symbol, never>;

export type QuietHours = {
  from_minute: number,
  to_minute: number, };

export type ReachWay = "checking" | "direct" | "relay" | "untested" | "entered" | "one_home" | "none";

export type Reachability = {
  way: ReachWay,
  found: string,
  remedy: string | null,
  relay_learns: string | null,
  needs_relay: boolean, };

export type ReadChangeRequest = {
  cluster: string | null,
  operator: number, };

export type ReadInviteRequest = {
  link: string,
  file: string | null, };

export type RecordKeys = "validators" | "shares";

export type RecordReach = {
  source: string | null,
  target: string | null,
  block: string | null, };

export type RecordedValidator = {
  pubkey: string,
  reach: RecordReach,
  entries: number, };

export type RegistrationQuote = {
  days: number, sheet: TransactionSheet, };

export type RehearsalCommand = { "kind": "invite" } | { "kind": "stop",
  operator: number, } | { "kind": "start",
  operator: number, } | { "kind": "lose",
  operator: number, } | { "kind": "lose_computer" } | { "kind": "pay", transaction: Transaction, } | { "kind": "sign", message: SafeMessage, };

export type RehearsalMessage = { "kind": "state", state: RehearsalState, } | { "kind": "done",
  id: number,
  hash: string | null,
  signature?: string, } | { "kind": "failed",
  id: number, error: UiError, };

export type RehearsalRequest = {
  id: number, command: RehearsalCommand, };

export type RehearsalState = {
  folder: string,
  files: string,
  wallet: string,
  wallets?: Array<PracticeWallet>,
  open_invitations: number,
  operators: Array<PracticeOperator>, };

export type ReleaseView = { version: string,
  notes: Array<string>,
  security: boolean,
  has_next_fork: boolean,
  installation: Installation,
  page?: string, };

export type RemoveChannelRequest = {
  id: number, };

export type ReopenSeatRequest = { seat: number, };

export type ReportNote = {
  operator: number,
  kind: string, subject: string, at_ms: string, until_ms: string, body: string,
  signature: string, };

export type ReportReply = { report: MonthReport,
  is_final: boolean,
  sentence: string,
  advice: string | null,
  months: Array<string>,
  notes: Array<ReportNote>,
  more: boolean, };

export type ReportRequest = {
  cluster: string | null,
  month: string | null,
  notes_from: number | null, };

export type ReportStakeRequest = {
  request: number, result: WalletResult, };

export type ReportedFact = { fact: NodeFact, title: string,
  text: string, };

export type RequestStage = "prepared" | "sent" | "in_block" | "accepted" | "queued" | "done" | "ignored" | "unknown";

export type RestartChoice = "show" | "when_safe" | "now" | "cancel";

export type RestartReply = {
  waiting: boolean,
  sentence: string,
  consequence: string, };

export type RestartRequest = { choice: RestartChoice, };

export type RestartTime = {
  good: boolean,
  at_ms: number,
  sentence: string, };

export type RestoreBackupRequest = {
  path: string,
  passphrase: string,
  confirmed: boolean, };

export type ResumeReply = Record<symbol, never>;

export type ResumeRequest = {
  cluster: string | null,
  owner?: string, };

export type Role = "node" | "cli" | "window" | "tray" | "other";

export type RouterState = { "state": "unknown" } | { "state": "silent" } | { "state": "refuses",
  reason: string, } | { "state": "nested",
  address: string, } | { "state": "open",
  outside: Array<string>, };

export type RunbookStep = {
  say: string,
  done: boolean | null,
  then: StepAction | null, };

export type SafeMessage = {
  title: string, chain_id: number, safe: string,
  signer: string, to: string,
  value_wei: string,
  data: string,
  operation: number,
  nonce: string, };

export type SaveInviteRequest = { seat: number,
  path: string, };

export type SearchHomeReply = {
  found: Array<FoundBeacon>,
  checked: number,
  total: number,
  networks: Array<string>, };

export type SearchHomeRequest = {
  checked: number, };

export type SeatCheck = {
  kind: SeatCheckKind,
  good: boolean, detail: string, };

export type SeatCheckKind = "clock" | "disk" | "folder" | "version" | "reach";

export type SeatKind = "me" | "friend" | "professional" | "charon";

export type SeatOperator = {
  number: number,
  account: string, };

export type SeatPlan = { protocol: SeatProtocol,
  needed: number,
  cost: string,
  trust: string,
  steps: Array<string>, };

export type SeatProtocol = "obol" | "ssv";

export type Secret = string;

export type SelfReport = { reason: IdleReason,
  until_ms: number | null,
  percent: number | null,
  text: string, };

export type ServerMessage = { "hello": Hello } | { "reply": {
  id: number,
  reply: unknown, } } | { "failed": {
  id: number | null, error: UiError, } } | { "event": {
  id: number, event: ViewEvent, } };

export type SetCauseRequest = {
  kind: AlertKind,
  cluster: string | null,
  since_ms: number,
  cause: string, };

export type SetChannelRequest = {
  id: number | null,
  target: ChannelTarget | null,
  least: Severity, };

export type SetDefinitionRequest = {
  source: string,
  peers: Array<PeerAddresses>,
  charon_1_10: boolean, };

export type SetDigestRequest = {
  on: boolean, };

export type SetFeeRecipientReply = {
  agreed: boolean,
  operators: Array<number>, };

export type SetFeeRecipientRequest = {
  cluster: string | null,
  fee_recipient: string,
  withdraw: boolean, };

export type SetHeartbeatRequest = {
  url: string | null, };

export type SetQuietHoursRequest = {
  hours: QuietHours | null, };

export type SetReachRequest = {
  obol_relays: boolean,
  relay: string | null,
  one_home: boolean | null, };

export type SetReadyRequest = {
  ready: boolean, };

export type SettingsReply = {
  settings: NodeSettings,
  file: string,
  restart_needed: boolean,
  command_line: Array<string>,
  networks: Array<string>,
  obol_relays: Array<string>,
  relay_learns: string,
  operators_see: string, };

export type SettingsRequest = {
  cluster: string | null, };

export type SetupChoiceReply = Record<symbol, never>;

export type SetupStep = { kind: SetupStepKind, state: SetupStepState, title: string,
  text: string,
  waiting_for: Array<string>,
  can_skip: boolean,
  command: string | null, };

export type SetupStepKind = "name" | "plan" | "clients" | "boot" | "phone" | "operator_key" | "invite" | "words" | "seats" | "operators" | "keys" | "backup" | "registration" | "deposit" | "first_duty";

export type SetupStepState = "done" | "running" | "open" | "skipped" | "waiting" | "later";

export type SetupView = {
  steps: Array<SetupStep>,
  next: SetupStepKind | null,
  guided: boolean,
  cluster: string | null,
  committee?: boolean, };

export type Severity = "info" | "warning" | "critical";

export type SharedAction = { "kind": "trial",
  wallet: string | null, } | { "kind": "create",
  reserve: number | null, } | { "kind": "pay" } | { "kind": "propose", proposal: SharedIntent, } | { "kind": "sign", hash: string, } | { "kind": "execute", hash: string, };

export type SharedAssignment = { position: number, amount_wei: string, };

export type SharedChange = { "kind": "signed",
  hash: string,
  signature: string, } | { "kind": "import", text: string, } | { "kind": "sent", result: WalletResult, } | { "kind": "confirm_wallet", address: string,
  replaced: number | null, } | { "kind": "claim", amount_wei: string, } | { "kind": "acknowledge" } | { "kind": "reread" } | { "kind": "set_plan", text: string,
  wallet: string | null, };

export type SharedConfirmations = {
  assignment: boolean,
  wallet: string | null,
  replaced: number | null,
  doubt: boolean, };

export type SharedIntent = { "kind": "deposit" } | { "kind": "refund",
  only_excess: boolean,
  assignment: Array<SharedAssignment>,
  reserved: Array<number>, } | { "kind": "payout",
  reserved: Array<number>, } | { "kind": "force_exit" } | { "kind": "replace_wallet", position: number, wallet: string, } | { "kind": "release", position: number, } | { "kind": "cancel" };

export type SharedKind = "trial" | "create" | "pay" | "deposit" | "refund" | "refund_excess" | "payout" | "force_exit" | "replace_wallet" | "release" | "cancel";

export type SharedMember = { position: number,
  wallet: string,
  wallet_to_confirm: string | null,
  operator: number | null,
  name: string | null,
  own: boolean,
  part: string,
  has_trial: boolean,
  paid_wei: string | null,
  overpaid_wei?: string,
  staked_wei: string | null,
  waiting_wei: string | null,
  paid_out_wei: string | null,
  earned_wei: string | null,
  reserve: string,
  reserve_wei: string | null,
  reserve_exists: boolean, };

export type SharedObstacle = { kind: SharedObstacleKind,
  reason: string, };

export type SharedObstacleKind = "changed" | "new_wallet" | "unreadable" | "unsupported" | "no_plan";

export type SharedOffer = { kind: SharedKind,
  refusal: string | null, };

export type SharedPayment = { amount_wei: string, at_ms: number, result: WalletResult, };

export type SharedProposal = {
  hash: string, kind: SharedKind,
  title: string,
  signed_by: Array<number>,
  missing: Array<number>,
  needed: number,
  can_sign: boolean,
  can_execute: boolean,
  refusal: string | null,
  text: string, };

export type SharedQuestion = { "kind": "assignment", text: string, } | { "kind": "doubt", text: string, } | { "kind": "wallet", text: string, };

export type SharedReceipt = {
  hash: string,
  kind: SharedKind | null,
  amount_wei: string | null,
  transfers: Array<SharedTransfer>, block: number, is_final: boolean,
  at_ms: number | null,
  transaction: string | null, };

export type SharedRisk = { on: Dependency,
  value: string,
  effect: FailureEffect,
  operators: Array<number>,
  sentence: string, };

export type SharedShortfall = {
  missing_wei: string,
  unverified_wei: string,
  reason: string,
  alert: Severity | null, };

export type SharedStakeRequest = { cluster: string | null, };

export type SharedStakeView = {
  plan: string, chain_id: number,
  safe: string,
  validator: string,
  threshold: number,
  risk: string, step: SharedStep,
  summary: string,
  headline?: string,
  detail?: string, obstacle: SharedObstacle | null,
  unknown_transaction: UnknownTransaction | null,
  settling: boolean,
  balance_wei: string | null,
  unknown_origin_wei: string | null,
  asks_for_claim?: boolean,
  claimed_wei?: string,
  refunded?: boolean, shortfall?: SharedShortfall,
  members: Array<SharedMember>,
  payment: SharedPayment | null,
  proposals: Array<SharedProposal>,
  offers: Array<SharedOffer>,
  exit_agreed?: boolean,
  new_wallet_trial?: string,
  history?: Array<SharedReceipt>,
  history_is_partial?: boolean,
  finalizing_since_ms?: number,
  payout_fee_wei?: string,
  stake_returned?: boolean, };

export type SharedStep = "trial" | "create" | "pay" | "deposit" | "staking" | "exited";

export type SharedTransfer = { position: number,
  name: string, to: string, amount_wei: string,
  reserved: boolean, };

export type SheetParty = { name: string,
  address: string | null, };

export type SignDepositsReply = {
  deposits: number, };

export type SignDepositsRequest = {
  cluster: string | null,
  validators: string[],
  amounts: string[],
  seen?: string, };

export type SkipStepRequest = { step: SetupStepKind,
  skipped: boolean, };

export type SlashingExportReply = {
  path: string,
  validators: number,
  bytes: number, };

export type SlashingExportRequest = {
  cluster: string | null,
  path: string,
  keys: RecordKeys,
  complete: boolean, };

export type SlashingImportReply = {
  imported: boolean,
  validators: Array<ImportedValidator>,
  silent: number,
  strangers: number,
  summary?: string,
  warning?: string, };

export type SlashingImportRequest = {
  cluster: string | null,
  path: string,
  more_paths?: Array<string>,
  confirmed: boolean, };

export type SlashingReply = {
  validators: Array<RecordedValidator>,
  bytes: number, };

export type SlashingRequest = {
  cluster: string | null, };

export type SleepSetting = { "kind": "unknown" } | { "kind": "never" } | { "kind": "when_idle",
  minutes: number, };

export type SnoozeRequest = {
  kind: AlertKind,
  cluster: string | null,
  until_ms: number | null, };

export type SplitValidator = { pubkey: string, index: string, };

export type SsvCeremony = {
  servers: Array<SsvServer>,
  validators: number,
  withdrawal_address: string,
  compounding: boolean,
  amount_eth: number,
  folder: string, };

export type SsvCeremonyFiles = {
  folder: string,
  deposit: string, };

export type SsvChange = { "kind": "add_balance",
  days: number, } | { "kind": "reactivate",
  days: number, } | { "kind": "fee_recipient",
  address: string, } | { "kind": "exit" } | { "kind": "remove" } | { "kind": "withdraw" };

export type SsvChecked = { file: string,
  shares: SsvShares,
  remaining: number,
  chain: SsvTransaction | null,
  warning?: string, };

export type SsvCluster = {
  owner: string,
  operators: Array<number>,
  left: Array<number>,
  needed: number,
  validators: number,
  balance: string,
  state: SsvClusterState,
  stake_eth: number | null,
  runway_days: number | null,
  deposit: [string, number] | null, };

export type SsvClusterState = "funded" | "low" | "critical" | "liquidated" | "empty";

export type SsvCoverage = {
  days: number,
  stake_eth: number | null, };

export type SsvDirectoryReply = {
  server: string | null,
  loaded_ms: number | null,
  matching: number,
  found: Array<SsvListed>,
  requested: Array<SsvListed>, };

export type SsvDirectoryRequest = {
  network: string,
  search: string,
  order: SsvOrder,
  numbers: Array<number>, };

export type SsvDuties = { pubkey: string,
  state: SsvValidatorState,
  attested: number,
  due: number, };

export type SsvFailure = { task: SsvTaskKind, error: UiError,
  retry_ms: number | null, };

export type SsvFollowRequest = { account: string, };

export type SsvKeys = {
  keystores: string,
  validators?: Array<string>,
  password: string,
  history: string | null,
  ran_in_ssv_network?: boolean,
  file: string,
  confirmed: boolean, };

export type SsvKnownPart = {
  operator: number, on: Dependency,
  value: string, };

export type SsvListed = { number: number,
  name: string,
  verified: boolean,
  private: boolean,
  record: string,
  fee: string,
  validators: number,
  parts: Array<string>,
  server: string, };

export type SsvMade = {
  file: string,
  ceremony: SsvCeremonyFiles | null,
  shares: SsvShares,
  warnings: Array<string>, };

export type SsvOperator = { number: number,
  name?: string,
  account: string,
  fee: string,
  validators: number,
  private: boolean, };

export type SsvOperatorReply = {
  public_key: string,
  transaction: Transaction | null,
  settings: Array<string>,
  remaining: Array<string>,
  left_behind?: Array<string>,
  sheet?: TransactionSheet, };

export type SsvOperatorRequest = { "action": "create",
  file: string, password: string, } | { "action": "import",
  file: string,
  password: string, } | { "action": "backup",
  file: string, password: string, } | { "action": "backup_with_settings",
  file: string, password: string, } | { "action": "test_backup",
  file: string, password: string, } | { "action": "prepare", change: OperatorChange, };

export type SsvOperatorView = {
  sentence: string,
  public_key: string,
  number: number | null,
  owner: string | null,
  validators: number,
  unusable: number,
  peers: number,
  inbound_peers: number,
  address: string,
  terms: OperatorTerms | null,
  problem: string | null,
  part: OwnPart,
  port: number,
  discovery_port: number,
  liquidated: number,
  own_liquidated: Array<LiquidatedValidators>,
  record: OperatorRecord, };

export type SsvOperators = {
  requested: Array<number>,
  found: Array<SsvOperator>,
  unusable: string | null,
  needed: number | null,
  warnings: Array<string>,
  verdict?: string,
  price?: string,
  yearly?: YearlyPrice, };

export type SsvOrder = "record" | "fee" | "validators" | "name";

export type SsvPrepared = {
  effects: Array<string>,
  warnings: Array<string>,
  phrase: string | null,
  transaction: Transaction,
  sheet?: TransactionSheet, };

export type SsvProgress = { task: SsvTaskKind,
  step: SsvStep,
  done: number,
  total: number, };

export type SsvReply = {
  running: SsvProgress | null,
  failed: SsvFailure | null,
  operators: SsvOperators | null,
  made: SsvMade | null,
  checked: SsvChecked | null,
  watched: SsvWatched | null,
  prepared?: SsvPrepared, };

export type SsvRequest = Record<symbol, never>;

export type SsvServer = {
  operator: number,
  address: string,
  account?: string, };

export type SsvShares = {
  owner: string,
  operators: Array<number>,
  needed: number,
  validators: Array<SsvValidator>, };

export type SsvStartRequest = {
  network: string, task: SsvTask, };

export type SsvStep = "chain" | "directory" | "candidates" | "ceremony" | "keystores" | "duties" | "encryption";

export type SsvStopRequest = Record<symbol, never>;

export type SsvTask = { "kind": "operators",
  numbers: Array<number>,
  known: Array<SsvKnownPart>, } | { "kind": "load_directory" } | { "kind": "suggest",
  seats: number,
  numbers: Array<number>,
  known: Array<SsvKnownPart>, } | { "kind": "create",
  registration: SsvTerms,
  ceremony: SsvCeremony, } | { "kind": "split",
  registration: SsvTerms, keys: SsvKeys, } | { "kind": "check",
  file: string,
  coverage: SsvCoverage, } | { "kind": "watch",
  subject: string, } | { "kind": "prepare",
  subject: string,
  operators: Array<number>, change: SsvChange,
  preview?: boolean, };

export type SsvTaskKind = "operators" | "make" | "check" | "watch";

export type SsvTerms = {
  operators: Array<string>,
  owner: string,
  nonce: number | null, };

export type SsvTransaction = {
  contract: string,
  value: string,
  days: number,
  lacks_ether: boolean,
  stake: string | null,
  warnings: Array<string>,
  transaction: Transaction | null,
  sheet?: TransactionSheet, };

export type SsvValidator = { pubkey: string,
  nonce: number, };

export type SsvValidatorState = "unknown" | "waiting" | "active" | "exited";

export type SsvWatched = {
  subject: string,
  at_ms: number,
  clusters: Array<SsvCluster>,
  more_clusters: number,
  ignored: Array<string>,
  warnings: Array<string>,
  validators: Array<SsvDuties>,
  no_duties: string | null, };

export type StakeAddressReply = {
  kind: ControllerKind,
  summary: string,
  details: Array<string>,
  warning: boolean,
  found_client?: string, };

export type StakeAddressRequest = { address: string,
  network: string | null, };

export type StakeKind = "deposit" | "add" | "compound" | "withdraw" | "force_exit" | "move";

export type StakeOffer = { kind: StakeKind,
  refusal: string | null,
  most: string | null, };

export type StakeReply = { pubkey: string,
  index: string | null,
  summary: string,
  withdrawal_address: string | null,
  pending: Array<PendingChange>,
  actions: Array<StakeOffer>,
  targets: string[],
  emergency_sheet: string, };

export type StakeRequest = {
  validator: string, };

export type StakeToShare = {
  members: Array<PlannedMember>,
  own_wallet: string, };

export type StakeView = {
  requests: Array<FollowedRequest>,
  announced: Array<string>,
  unannounced: Array<UnannouncedRequest>,
  lido: UnannouncedRequest | null,
  lido_fees?: string, };

export type StatusRequest = Record<symbol, never>;

export type Step = {
  from_ms: number,
  tally: Tally, };

export type StepAction = { "kind": "open", place: StepPlace, } | { "kind": "run",
  command: string, } | { "kind": "copy", text: string, } | { "kind": "measure" };

export type StepPlace = "cluster" | "misses" | "beacons" | "log" | "exit" | "force_exit";

export type StopReply = {
  stopping: boolean,
  finishing: DutyUnderWay | null,
  within_ms: number,
  consequence: string, };

export type StopRequest = {
  confirmed: boolean, };

export type SuggestedChange = {
  operators: Array<number>,
  on: Dependency,
  from: string,
  hours: number,
  sentence: string, };

export type Suppression = { "kind": "snoozed",
  until_ms: number, } | { "kind": "muted" };

export type SyncCommitteeTerm = { from_ms: number, until_ms: number,
  validators: number, };

export type TakeSeatRequest = { link: string,
  wallet?: string,
  seat: OwnSeat, };

export type Tally = {
  done: number,
  missed: number,
  unknown: number,
  mean_sent_ms: number | null,
  included: number,
  mean_delay_milli: number | null, };

export type TaskRank = "critical" | "wait" | "warning" | "note" | "question";

export type TaskSubject = { "kind": "pause" } | { "kind": "stopped" } | { "kind": "own_part" } | { "kind": "lobby" } | { "kind": "committee" } | { "kind": "beacon_node" } | { "kind": "clients" } | { "kind": "absent",
  seat: number, } | { "kind": "selections" } | { "kind": "change",
  seat: number, } | { "kind": "exit" } | { "kind": "fee_recipient" } | { "kind": "alert",
  code: string, } | { "kind": "backup" } | { "kind": "backup_test" } | { "kind": "old_shares" } | { "kind": "deposit" } | { "kind": "shared_stake" } | { "kind": "activation" } | { "kind": "consolidation",
  validator: string, } | { "kind": "step", step: SetupStepKind, } | { "kind": "awake" } | { "kind": "disclosure" } | { "kind": "setting" } | { "kind": "unknown" };

export type TestBackupRequest = {
  cluster: string | null,
  path: string,
  passphrase: string, };

export type TestChannelRequest = {
  id: number, };

export type Trace = {
  fetched_ms: number | null,
  agreed_ms: number | null,
  signed_ms: number | null,
  complete_ms: number | null,
  sent_ms: number | null, };

export type Transaction = {
  title: string,
  chain_id: number,
  from: string | null,
  from_safe: boolean,
  to: string,
  value_wei: string,
  fee_unread: boolean,
  parts: Array<DataPart>, };

export type TransactionSheet = {
  title: string,
  effect: string,
  amount: string | null,
  from: SheetParty,
  to: SheetParty,
  duration: string,
  block_ms: number,
  permanent: boolean,
  warnings: Array<string>,
  background: Array<string>, };

export type TrendsReply = {
  days: Array<EarnedDay>,
  operators: Array<OperatorDay>,
  validators: Array<ValidatorFigures>,
  validators_since_ms: number | null, };

export type TrendsRequest = {
  cluster: string | null,
  validators: boolean, };

export type UiError = {
  code: ErrorCode,
  message: string,
  stake: string,
  remedy: string,
  details: string | null,
  field?: InputField,
  overridable?: DepositCheck, };

export type UnannouncedRequest = {
  severity: Severity,
  reason: string,
  id?: string, };

export type UnexpectedExit = {
  at_ms: number,
  at: string,
  times: number,
  reason: string | null,
  told: boolean, };

export type UnexpectedResponse = "host_rejected" | "login_required" | "forbidden" | "engine_api" | "web_page" | "other_api" | "not_http" | "disconnects" | "redirect" | "tls_required" | "tls_unsupported" | "tls_rejected" | "bad_certificate" | "rate_limited" | "bad_gateway" | "server_error";

export type UnknownTransaction = { nonce: number,
  reason: string, };

export type UpcomingDuties = {
  block_ms: number | null,
  block_every_ms: number | null,
  sync_committee: SyncCommitteeTerm | null,
  sync_known_until_ms: number | null, };

export type Update = {
  after: number,
  seq: number,
  at_ms: number,
  slot: string | null,
  changes: Array<Change>, };

export type UpdateChoice = "check" | "at_good_time" | "now" | "cancel" | "skip";

export type UpdateRequest = { choice: UpdateChoice, };

export type UpdateState = { "kind": "unavailable" } | { "kind": "current" } | { "kind": "available" } | { "kind": "skipped" } | { "kind": "fetching",
  percent: number, } | { "kind": "waiting",
  until_ms: number | null, } | { "kind": "restarting" } | { "kind": "trial",
  from: string, } | { "kind": "installed",
  version: string, };

export type UpdatesView = {
  state: UpdateState,
  release: ReleaseView | null,
  checking: boolean,
  checked_ms: number | null,
  signed_by: string | null,
  previews: boolean | null,
  problem: string | null,
  undone: string | null,
  operators: Array<OperatorVersion>,
  turn: string | null, };

export type ValidatorDetail = {
  pubkey: string,
  index: string | null,
  stage: ValidatorStage,
  activation_ms: number | null,
  exit_ms: number | null,
  paid_out: boolean,
  fee_recipient: string,
  withdrawal_address: string,
  exit: ExitDetail | null, };

export type ValidatorFigures = { index: string, balance: string,
  earned: number | null,
  done: number,
  missed: number, };

export type ValidatorLabel = {
  pubkey: string, label: string, };

export type ValidatorStage = "unknown" | "not_deposited" | "pending" | "inactive" | "active" | "slashed";

export type ValidatorTally = { validator: string, tally: Tally, };

export type ViewEvent = { "snapshot": NodeView } | { "update": Update };

export type VoteBudget = {
  allowed: number,
  used: number, };

export type VoteStep = {
  from_ms: number, sums: VoteSums, };

export type VoteSums = {
  votes: number,
  on_time: number,
  network_votes: number,
  network_on_time: number,
  rewarded: number,
  earned: number,
  ideal: number,
  saved: number,
  stake: number, };

export type WalletResult = { "kind": "unknown" } | { "kind": "sent",
  hash: string | null, } | { "kind": "not_sent" };

export type WatchReply = {
  validators: Array<WatchedValidator>, };

export type WatchRequest = {
  add: Array<string>,
  remove: Array<string>, };

export type WatchedValidator = { index: string,
  since_ms: number,
  slashed: boolean,
  sums: VoteSums,
  result: string, };

export type WhatIfReply = {
  operators: Array<number>,
  duties: number,
  lost: number,
  unknown: number,
  cost: string | null,
  sentence: string, };

export type WhatIfRequest = {
  cluster: string | null,
  operators: Array<number>,
  client: string | null, };

export type YearlyPrice = {
  fees: string,
  rewards: string, };
