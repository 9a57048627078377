// Builds the CSV exports of duties, validators and earnings.

import type { Coin, DutyRecord, EarnedDay, SharedMember } from "$api";

import { count, t } from "../lib/messages";
import { exact } from "../lib/money";
import { markOf } from "./chain";
import type { ValidatorRow } from "./validator-table";

const DUTY_COLUMNS = [
  "cluster",
  "slot",
  "kind",
  "due",
  "validators",
  "result",
  "outcome",
  "stage",
  "code",
  "reason",
  "agreed_ms",
  "signed_ms",
  "complete_ms",
  "sent_ms",
  "leader",
  "round",
  "signers",
  "inclusion_delays",
  "best_inclusion_delay",
];

/** Duties as CSV. Column names are the same in every language, because programs read them. */
export function dutiesCsv(duties: readonly DutyRecord[]): string {
  const lines = duties.map((duty) => {
    const missed = duty.outcome.kind === "missed" ? duty.outcome : null;
    return [
      duty.cluster,
      duty.slot,
      duty.kind,
      new Date(duty.due_ms).toISOString(),
      duty.validators.join(" "),
      markOf(duty),
      duty.outcome.kind,
      missed?.stage,
      missed?.code,
      missed?.sentence,
      duty.trace.agreed_ms,
      duty.trace.signed_ms,
      duty.trace.complete_ms,
      duty.trace.sent_ms,
      duty.leader,
      duty.round,
      duty.signers.join(" "),
      duty.on_chain?.delays.map((delay) => delay ?? "none").join(" "),
      duty.on_chain?.best,
    ];
  });
  return toCsv([DUTY_COLUMNS, ...lines]);
}

/** Validators as CSV, with amounts in coins. */
export function validatorsCsv(rows: readonly ValidatorRow[], coin: Coin): string {
  const head = [
    "name",
    "index",
    "public_key",
    "withdrawal_address",
    "state",
    "currency",
    "balance",
    "earned",
    "earned_since",
    "unknown_hours",
    "done_30_days",
    "missed_30_days",
    "note",
  ];
  const lines = rows.map(
    ({ label, index, pubkey, withdrawal_address: address, stage, figures, sinceMs, unknownHours, estimated }) => {
      const [balance, earned] = [figures?.balance ?? null, figures?.earned ?? null].map((gwei) =>
        gwei === null ? null : exact(gwei, coin),
      );
      const since = earned === null || sinceMs === null ? null : new Date(sinceMs).toISOString();
      return [
        label,
        index,
        pubkey,
        address,
        stage,
        coin.symbol,
        balance,
        earned,
        since,
        since === null ? null : unknownHours,
        figures?.done,
        figures?.missed,
        accuracyNote(unknownHours, estimated),
      ];
    },
  );
  return toCsv([head, ...lines]);
}

/**
 * Earnings per UTC day as CSV, with amounts in coins. If the user is one of the `members` of a shared stake, three
 * extra columns show their share, in proportion to their contribution.
 */
export function earningsCsv(
  days: readonly EarnedDay[],
  coin: Coin,
  members: readonly Pick<SharedMember, "own" | "part">[] = [],
): string {
  const totalStake = members.reduce((sum, { part }) => sum + BigInt(part), 0n);
  const contribution = BigInt(members.find(({ own }) => own)?.part ?? 0);
  const ownShare = (whole: bigint | string | number) =>
    exact(String((BigInt(whole) * contribution) / totalStake), coin);
  const isMember = contribution > 0n;

  const lines = days.map(({ from_ms: fromMs, since_ms: sinceMs, earned }) => {
    const { gwei, withdrawn, deposited, moved, unknown_hours: unknown } = earned;
    const amounts = [gwei, withdrawn, deposited, moved].map((one) => exact(one, coin));
    return [
      new Date(fromMs).toISOString().slice(0, 10),
      coin.symbol,
      ...amounts,
      unknown,
      new Date(sinceMs).toISOString(),
      accuracyNote(unknown, earned.estimated === true),
      ...(isMember ? [totalStake, gwei, withdrawn].map(ownShare) : []),
    ];
  });

  const head = [
    "day_utc",
    "currency",
    "earned",
    "withdrawn",
    "deposited",
    "moved",
    "unknown_hours",
    "covers_from",
    "note",
  ];
  if (isMember) head.push("my_part", "my_earned", "my_withdrawn_to_safe");
  return toCsv([head, ...lines]);
}

/**
 * Explains why a row's amounts aren't exact. It uses full sentences, because the file's reader may not have the manual.
 */
function accuracyNote(unknownHours: number, estimated: boolean): string {
  const incomplete = unknownHours === 0 ? "" : count("earnings.incomplete", unknownHours);
  return estimated ? `${incomplete} ${t("earnings.estimated")}`.trim() : incomplete;
}

type Field = string | number | null | undefined;

function toCsv(lines: readonly (readonly Field[])[]): string {
  return lines.map((line) => line.map(escapeField).join(",")).join("\r\n");
}

/**
 * The text in front of a formula. Depending on its settings, a spreadsheet starts a new cell at a comma, a semicolon, a
 * tab or a line break, even inside our quotes. It may then skip spaces, quotes and invisible characters.
 */
const BEFORE_FORMULA = /(?:^|[,;\p{Cc}\p{Zl}\p{Zp}])[\s\p{C}"]*(?=[=+\-@＝＋－＠])/gu;
const NEGATIVE_NUMBER = /^-\d+(\.\d+)?$/;

/** Escapes one field. Any part that a spreadsheet could run as a formula is prefixed with an apostrophe. */
function escapeField(value: Field): string {
  if (value === null || value === undefined) return "";
  const text = String(value);
  if (NEGATIVE_NUMBER.test(text)) return text;

  const harmless = text.replaceAll(BEFORE_FORMULA, "$&'");
  return /[",;\t\r\n]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}
