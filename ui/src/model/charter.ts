// A charter is an agreement that a cluster's operators sign. It sets targets, such as the share of duties that each of
// them signs, and a budget for late or missed attestations ("votes"). Its percentages are stored in hundredths of a
// percent.

import type { CharterForm, CharterView, OperatorReport, VoteBudget } from "$api";

/**
 * Converts a budget from thousandths of a vote to whole votes. `used` is rounded up and the rest down, so that a missed
 * target never looks as if it was met.
 */
export function wholeVotes({ allowed, used }: VoteBudget): { allowed: number; used: number; left: number } {
  return {
    allowed: Math.floor(allowed / 1_000),
    used: Math.ceil(used / 1_000),
    left: Math.floor((allowed - used) / 1_000),
  };
}

/** Whether an operator signed a smaller share of the duties than the charter's target. */
export function isBelow({ duties, signed, target }: Pick<OperatorReport, "duties" | "signed" | "target">): boolean {
  return target !== null && signed * 10_000 < target * duties;
}

/** Whether an operator has signed a charter and not left it. */
export function hasSigned(charter: CharterView, operator: number): boolean {
  return charter.signatures.some((signer) => signer.operator === operator && signer.left_ms === null);
}

/** A charter as the raw text of its form fields. */
export type CharterDraft = Record<keyof CharterForm, string>;

/** Converts a charter to the text of its form fields. */
export function draftOf(form: CharterForm): CharterDraft {
  return {
    late_votes: String(form.late_votes / 100),
    signed_duties: String(form.signed_duties / 100),
    answer_hours: String(form.answer_hours),
    urgent_answer_hours: String(form.urgent_answer_hours),
    absence_hours: String(form.absence_hours),
    drills: String(form.drills),
    notice_days: String(form.notice_days),
    successor: form.successor,
    tasks: form.tasks.join("; "),
    money: form.money.join("; "),
  };
}

/** Parses the form fields into a charter. Returns `null` if a number is missing or invalid. */
export function formIn(draft: CharterDraft): CharterForm | null {
  const numbers = {
    late_votes: parseHundredths(draft.late_votes),
    signed_duties: parseHundredths(draft.signed_duties),
    answer_hours: parseInteger(draft.answer_hours),
    urgent_answer_hours: parseInteger(draft.urgent_answer_hours),
    absence_hours: parseInteger(draft.absence_hours),
    drills: parseInteger(draft.drills),
    notice_days: parseInteger(draft.notice_days),
  };
  if (Object.values(numbers).some(Number.isNaN)) return null;
  return {
    ...numbers,
    successor: draft.successor.trim(),
    tasks: parseList(draft.tasks),
    money: parseList(draft.money),
  };
}

function parseInteger(text: string): number {
  return /^\s*\d{1,5}\s*$/.test(text) ? Number(text) : NaN;
}

/**
 * Parses a percentage with at most two decimals into hundredths, or `NaN`. A comma is read as a decimal separator,
 * since a percentage never needs a thousands separator.
 */
function parseHundredths(text: string): number {
  const share = /^\s*(\d{1,3}(?:[.,]\d{1,2})?)\s*%?\s*$/.exec(text)?.[1];
  return share === undefined ? NaN : Math.round(Number(share.replace(",", ".")) * 100);
}

function parseList(text: string): string[] {
  return text
    .split(";")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}

/** The command that exports a month's report, or `null` if `month`, which may come from a server, isn't `YYYY-MM`. */
export function reportCommand(month: string): string | null {
  return /^\d{4}-\d\d$/.test(month) ? `hearth cluster report ${month} --json` : null;
}
