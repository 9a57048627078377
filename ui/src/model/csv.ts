import type { Coin, DutyRecord, EarnedDay, SharedMember } from "$api";

import { count, t } from "../lib/messages";
import { exact } from "../lib/money";
import { markOf } from "./chain";
import { hasEstimate, type ValidatorRow } from "./validator-table";

const HEAD = [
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
  return csv([HEAD, ...lines]);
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
        note(unknownHours, estimated),
      ];
    },
  );
  return csv([head, ...lines]);
}

/** Earnings of each day of UTC as CSV, with amounts in coins. A shared stake adds the part of this member. */
export function earningsCsv(
  days: readonly EarnedDay[],
  coin: Coin,
  members: readonly Pick<SharedMember, "own" | "part">[] = [],
): string {
  const stake = members.reduce((sum, { part }) => sum + BigInt(part), 0n);
  const part = BigInt(members.find(({ own }) => own)?.part ?? 0);
  const ownPart = (whole: bigint | string | number) => exact(String((BigInt(whole) * part) / stake), coin);
  const isMember = part > 0n;
  const lines = days.map(({ from_ms: fromMs, since_ms: sinceMs, earned }) => {
    const { gwei, withdrawn, deposited, moved, unknown_hours: unknown } = earned;
    const amounts = [gwei, withdrawn, deposited, moved].map((one) => exact(one, coin));
    return [
      new Date(fromMs).toISOString().slice(0, 10),
      coin.symbol,
      ...amounts,
      unknown,
      new Date(sinceMs).toISOString(),
      note(unknown, hasEstimate(earned)),
      ...(isMember ? [stake, gwei, withdrawn].map(ownPart) : []),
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
  return csv([head, ...lines]);
}

/** Sentences for a row whose amounts are not exact. The file may reach a reader who has no manual. */
function note(unknownHours: number, estimated: boolean): string {
  const incomplete = unknownHours === 0 ? "" : count("earnings.incomplete", unknownHours);
  return estimated ? `${incomplete} ${t("earnings.estimated")}`.trim() : incomplete;
}

type Field = string | number | null | undefined;

function csv(lines: readonly (readonly Field[])[]): string {
  return lines.map((line) => line.map(field).join(",")).join("\r\n");
}

/** Escaped field. A name cannot become a formula in a spreadsheet. */
function field(value: Field): string {
  if (value === null || value === undefined) return "";
  const text = String(value);
  const harmless = /^[=+\-@\t\r]/.test(text) && !/^-\d+(\.\d+)?$/.test(text) ? `'${text}` : text;
  return /[",\r\n]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}
