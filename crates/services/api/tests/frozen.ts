/** What every version sends and reads, as in Hearth 0.3.0. Never edit this file. */

type Commands = {
  update: { request: UpdateRequest; reply: UpdatesView; acts: true };
  restart: { request: RestartRequest; reply: RestartReply; acts: true };
  stop: { request: StopRequest; reply: StopReply; acts: true };
};

type DutyUnderWay = { slot: string, kind: DutyKind, };
type Fit = "works" | "too_old" | "unknown";
type Hello = { protocol: number, build: string, level: number, role: Role, };
type Installation = { "kind": "by_itself" } | { "kind": "command", command: string, } | { "kind": "by_hand" };
type OperatorVersion = { cluster: string, number: number, name: string, program: string | null, fits: Fit, };
type ReleaseView = { version: string, notes: Array<string>, security: boolean, has_next_fork: boolean, has_fork_after_next: boolean, installation: Installation, page?: string, };
type RestartChoice = "show" | "when_safe" | "now" | "cancel";
type RestartReply = { waiting: boolean, sentence: string, consequence: string, };
type RestartRequest = { choice: RestartChoice, };
type Role = "node" | "cli" | "window" | "tray" | "other";
type StopReply = { stopping: boolean, finishing: DutyUnderWay | null, within_ms: number, consequence: string, };
type StopRequest = { confirmed: boolean, };
type UpdateChoice = "check" | "at_good_time" | "now" | "cancel" | "skip";
type UpdateRequest = { choice: UpdateChoice, };
type UpdateState = { "kind": "unavailable" } | { "kind": "current" } | { "kind": "available" } | { "kind": "skipped" } | { "kind": "fetching", percent: number, } | { "kind": "waiting", until_ms: number | null, } | { "kind": "restarting" } | { "kind": "trial", from: string, } | { "kind": "installed", version: string, };
type UpdatesView = { state: UpdateState, release: ReleaseView | null, checking: boolean, checked_ms: number | null, signed_by: string | null, previews: boolean | null, problem: string | null, undone: string | null, operators: Array<OperatorVersion>, turn: string | null, };
