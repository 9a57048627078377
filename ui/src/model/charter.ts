import type { CharterForm, CharterView, OperatorReport, VoteBudget } from "$api";

/** Budget in whole votes. Used votes are rounded up and the others down, so that a missed target never looks like a met one. */
export function wholeVotes({ allowed, used }: VoteBudget): { allowed: number; used: number; left: number } {
  return {
    allowed: Math.floor(allowed / 1_000),
    used: Math.ceil(used / 1_000),
    left: Math.floor((allowed - used) / 1_000),
  };
}

/** Whether an operator signed less than agreed. */
export function isBelow({ duties, signed, target }: Pick<OperatorReport, "duties" | "signed" | "target">): boolean {
  return target !== null && signed * 10_000 < target * duties;
}

/** Whether an operator has signed a charter and not left it. */
export function hasSigned(charter: CharterView, operator: number): boolean {
  return charter.signatures.some((signer) => signer.operator === operator && signer.left_ms === null);
}

/** Charter as text in the fields of a form. */
export type CharterDraft = Record<keyof CharterForm, string>;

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

/** Charter in the fields of a form; `null` if a number is missing. */
export function formIn(draft: CharterDraft): CharterForm | null {
  const numbers = {
    late_votes: hundredths(draft.late_votes),
    signed_duties: hundredths(draft.signed_duties),
    answer_hours: whole(draft.answer_hours),
    urgent_answer_hours: whole(draft.urgent_answer_hours),
    absence_hours: whole(draft.absence_hours),
    drills: whole(draft.drills),
    notice_days: whole(draft.notice_days),
  };
  if (Object.values(numbers).some(Number.isNaN)) return null;
  return { ...numbers, successor: draft.successor.trim(), tasks: lines(draft.tasks), money: lines(draft.money) };
}

function whole(text: string): number {
  return /^\s*\d{1,5}\s*$/.test(text) ? Number(text) : NaN;
}

/** Percentage with at most two decimals, in hundredths. A comma is a decimal separator, because no percentage has thousands. */
function hundredths(text: string): number {
  const share = /^\s*(\d{1,3}(?:[.,]\d{1,2})?)\s*%?\s*$/.exec(text)?.[1];
  return share === undefined ? NaN : Math.round(Number(share.replace(",", ".")) * 100);
}

function lines(text: string): string[] {
  return text
    .split(";")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}
