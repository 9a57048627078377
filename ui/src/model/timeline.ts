// Arranges duties in a grid for the timeline. Each column is a slot, and each row is either a validator or a "family"
// of related kinds of duty.

import type { DutiesReply, DutyKind, DutyRecord, NetworkView } from "$api";

import { epochOf } from "../lib/format";
import type { DutyPlace } from "../lib/router";
import { unreachable } from "../lib/unreachable";
import { markOf } from "./chain";

/** Kinds of duty that share a row. */
export const FAMILIES = ["attest", "propose", "sync", "other"] as const;
export type Family = (typeof FAMILIES)[number];

/** Grouping of the rows. */
export type RowsBy = "family" | "validator";

/** Slot with at least one duty. */
export type Column = {
  slot: string;
  dueMs: number;
  epoch: string;
  /** Whether it is the first column of its epoch. */
  opens: boolean;
};

export type Row = { key: string };

export type Timeline = {
  /** Oldest first. Slots without a duty are left out. */
  columns: readonly Column[];
  rows: readonly Row[];
  /** Duties of a cell. */
  at(row: number, column: number): readonly DutyRecord[];
};

export function familyOf(kind: DutyKind): Family {
  switch (kind) {
    case "attester":
    case "prepare_aggregator":
    case "aggregator":
    case "payload_vote":
      return "attest";
    case "proposer":
    case "randao":
    case "payload":
    case "proposer_preferences":
    case "builder_auth":
      return "propose";
    case "sync_message":
    case "prepare_sync_contribution":
    case "sync_contribution":
    case "info_sync":
      return "sync";
    case "signature":
    case "exit":
    case "builder_registration":
      return "other";
    default:
      return unreachable(kind);
  }
}

/** Builds the grid. `duties` must be sorted newest first, as the node sends them. */
export function timeline(duties: readonly DutyRecord[], network: NetworkView, rowsBy: RowsBy): Timeline {
  const columns: Column[] = [];
  const columnOf = new Map<string, number>();
  for (const { slot, due_ms: dueMs } of [...duties].reverse()) {
    if (columnOf.has(slot)) continue;
    const epoch = epochOf(slot, network);
    columnOf.set(slot, columns.length);
    columns.push({ slot, dueMs, epoch, opens: columns.at(-1)?.epoch !== epoch });
  }

  const cells = new Map<string, DutyRecord[]>();
  const rowKeys = new Set<string>();
  for (const duty of duties) {
    for (const key of rowsBy === "family" ? [familyOf(duty.kind)] : duty.validators) {
      rowKeys.add(key);
      const cell = `${key} ${columnOf.get(duty.slot) ?? 0}`;
      cells.set(cell, [...(cells.get(cell) ?? []), duty]);
    }
  }

  const rows = sortRowKeys(rowKeys, rowsBy).map((key) => ({ key }));
  return { columns, rows, at: (row, column) => cells.get(`${rows[row]?.key} ${column}`) ?? [] };
}

function sortRowKeys(rowKeys: ReadonlySet<string>, rowsBy: RowsBy): string[] {
  if (rowsBy === "family") return FAMILIES.filter((family) => rowKeys.has(family));
  return [...rowKeys].sort((a, b) => Number(a) - Number(b));
}

/** Picks the duty that represents a cell. The order of priority is missed, late, waiting, done. */
export function foremost(duties: readonly DutyRecord[]): DutyRecord | null {
  const rank = (duty: DutyRecord): number => ["missed", "late", "waiting", "done"].indexOf(markOf(duty));
  return duties.reduce<DutyRecord | null>(
    (best, duty) => (best === null || rank(duty) < rank(best) ? duty : best),
    null,
  );
}

export function findDuty(duties: readonly DutyRecord[], place: DutyPlace): DutyRecord | null {
  return duties.find(({ slot, kind }) => slot === place.slot && kind === place.kind) ?? null;
}

/**
 * The slot before which the next page of duties begins, or `null` if there are no more. A page can end in the middle of
 * a slot's duties, so the next page includes that slot again.
 */
export function nextPageBefore({ duties, more }: DutiesReply): string | null {
  const last = duties.at(-1);
  return more && last !== undefined ? String(BigInt(last.slot) + 1n) : null;
}

/** Validators of the duties, sorted. */
export function validatorsOf(duties: readonly DutyRecord[]): string[] {
  return sortRowKeys(new Set(duties.flatMap(({ validators }) => validators)), "validator");
}
