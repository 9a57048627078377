// Maps the API's values to the labels that the user sees. A "seat" is one operator of a cluster.

import type {
  AlertKind,
  BeaconState,
  ChannelKind,
  ClusterStage,
  DutyKind,
  DutyStage,
  HealthState,
  Grade,
  Mark,
  Mode,
  ClusterView,
  ConnectionPath,
  OperatorStatus,
  Severity,
  ValidatorStage,
} from "$api";

import { capitalized } from "../lib/format";
import { hasText, t } from "../lib/messages";
import { unreachable } from "../lib/unreachable";

/** Returns an operator's nickname, or a numbered name for use within a sentence. */
export function operatorName(seat: OperatorStatus): string {
  return seat.nickname !== null && seat.nickname !== "" ? seat.nickname : t("seat.numbered", { number: seat.number });
}

/** Like `operatorName`, but for the start of a line or sentence. */
export function operatorTitle(seat: OperatorStatus): string {
  return seat.nickname !== null && seat.nickname !== "" ? seat.nickname : t("seats.operator", { number: seat.number });
}

/** Returns a summary such as "4 of 4 online". The UI builds it if the node only sends the count. */
export function operatorsSentence({ health, seats }: ClusterView): string {
  return health.operators ?? t("clusters.online", { here: health.here, operators: seats.length });
}

/** Whether an operator's node is connected, even if it isn't signing. */
export function isOnline({ state, me, connected }: OperatorStatus): boolean {
  return state === "unknown" ? me || connected === true : state !== "dark";
}

/** Whether an operator's node has reported that it's waiting, such as for a sync, rather than failing. */
export function operatorWaits({ self_report }: OperatorStatus): boolean {
  return self_report !== undefined && self_report.reason !== "fault";
}

/** Returns the label for an operator's state. Pass `null` if the node's status is out of date. */
export function operatorStateWord(seat: OperatorStatus | null): string {
  if (seat === null) return t("common.operator.unknown");
  const { state, connected, self_report } = seat;
  if (state === "unknown" && connected === true) return t("operatorState.connected");
  if (state === "not_signing" && operatorWaits(seat)) {
    const percent = self_report?.percent ?? null;
    return percent === null ? t("common.operator.waits") : t("operatorState.syncs", { percent });
  }
  return state === "not_signing" ? t("operatorState.not_signing") : t(`common.operator.${state}`);
}

export function pathWord(path: ConnectionPath): string {
  return path === "none" ? t("path.none") : t(`common.path.${path}`);
}

export function dutyKind(kind: DutyKind): string {
  return capitalized(t(`common.duty.${kind}`));
}

/** Result of a duty. `delay` is the inclusion delay in slots, if known. */
export function markWord(mark: Mark, delay: number | null): string {
  switch (mark) {
    case "waiting":
      return t("mark.waiting");
    case "done":
      return delay === null ? t("mark.done") : t("mark.onChain");
    case "late":
      return t("mark.late", { n: delay ?? 0 });
    case "missed":
      return t("mark.missed");
    default:
      return unreachable(mark);
  }
}

export function stageWord(stage: DutyStage): string {
  return t(`common.stage.${stage}`);
}

export function severityWord(severity: Severity): string {
  return t(`severity.${severity}`);
}

export function channelWord(kind: ChannelKind): string {
  return t(`channel.${kind}`);
}

export function beaconWord(state: BeaconState): string {
  if (state === "unknown" || state === "ready" || state === "outdated") return t(`beacon.${state}`);
  return capitalized(t(`common.beacon.${state}`));
}

export function validatorStageWord(stage: ValidatorStage): string {
  if (stage === "unknown" || stage === "not_deposited" || stage === "pending")
    return t(`validator.stageLabel.${stage}`);
  return capitalized(t(`common.validator.${stage}`));
}

export function healthWord(flame: HealthState): string {
  return t(`healthState.${flame}`);
}

export function clusterStage(stage: ClusterStage): string {
  return t(`cluster.stage.${stage}`);
}

export function modeWord(mode: Mode): string {
  return t(`mode.${mode}`);
}

/** The page that has more about an alert. `here` means that there's no other page. */
export type Fix =
  | "misses"
  | "charter"
  | "cluster"
  | "request"
  | "manage"
  | "shared"
  | "validators"
  | "beacons"
  | "clients"
  | "channels"
  | "blocks"
  | "ready"
  | "split"
  | "here";

export function fixOf(kind: AlertKind): Fix {
  switch (kind.code) {
    case "duties_missed":
    case "block_unfit":
      return "misses";
    case "budget":
      return "charter";
    case "not_signing":
    case "operator_dark":
    case "operator_not_signing":
    case "peer_slow":
    case "contradicted":
    case "misfit":
    case "relay_only":
    case "slashed":
    case "signed_elsewhere":
    case "doppelganger":
    case "preferences_conflict":
    case "preferences_missing":
    case "wrong_fee_recipient":
    case "other_withdrawal_address":
    case "leaving":
      return "cluster";
    case "change_requested":
      return "request";
    case "safe_changed":
    case "safe_shortfall":
    case "safe_transaction_unknown":
    case "safe_unreadable":
      return "shared";
    case "fees_wanted":
      return "manage";
    case "lido_exit":
    case "lido_fees":
    case "unannounced_request":
      return "validators";
    case "no_beacon_node":
    case "beacon_node_down":
    case "beacon_node_slow":
    case "blocks_unreadable":
    case "other_chain":
    case "no_finality":
      return "beacons";
    case "client_fails":
    case "clients_disk":
    case "clients_exposed":
    case "checkpoint_unconfirmed":
    case "client_version":
      return "clients";
    case "channel_fails":
    case "alerts_not_sent":
      return "channels";
    case "no_builders":
      return "blocks";
    case "new_rules":
    case "fork_missing":
    case "operators_lack_fork":
    case "operators_not_ready":
    case "operators_outdated":
    case "izar_deadline":
    case "izar_no_address":
    case "izar_foreign_key":
    case "izar_transaction_pending":
      return "ready";
    case "izar_no_signer":
      return kind.can_split === true ? "split" : "ready";
    case "split_ending":
    case "split_offered":
    case "split_table_missing":
    case "split_key_differs":
    case "split_trial_fails":
    case "splits_unavailable":
      return "split";
    case "clock_off":
    case "disk_low":
    case "on_battery":
    case "left_out":
    case "large_blocks_at_risk":
    case "proposer_config_differs":
    case "proposer_config_unusable":
    case "node_exited":
    case "node_keeps_exiting":
    case "node_away":
    case "local_socket_failed":
    case "feature_unavailable":
    case "signer_in_node":
    case "task_restarted":
    case "slow_start":
    case "connection_flood":
    case "ssv_balance_low":
    case "ssv_liquidated":
    case "ssv_removed":
    case "ssv_copied":
    case "ssv_ignored":
    case "ssv_misses":
    case "ssv_after_izar":
    case "ssv_contract_replaced":
    case "ssv_registry":
    case "ssv_left_out":
    case "ssv_committees_fail":
    case "ssv_copies_unknown":
    case "ssv_operator_left":
    case "ssv_fee_announced":
    case "ssv_unknown":
    case "ssv_unread":
    case "update_undone":
      return "here";
    default:
      return unreachable(kind);
  }
}

/** Name of an alert kind, or its code if this version doesn't have that kind. */
export function alertKindWord(code: string): string {
  const key = `alertKind.${code as AlertKind["code"]}` as const;
  return hasText(key) ? t(key) : code;
}

export function gradeWord(grade: Grade): string {
  return t(`grade.${grade}`);
}
