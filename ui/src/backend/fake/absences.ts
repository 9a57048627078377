import type { AbsencesView, DrillChoice, DrillReply, DrillView, RestartChoice, RestartReply } from "$api";

import { START_MS } from "./clocks";
import type { FakeCluster } from "./world";

export const NO_ABSENCES: AbsencesView = {
  current: [],
  request: null,
  drills: [],
  contacts: [],
  informed: [],
  signed: null,
};

const HOUR_MS = 3_600_000;

/** Absences of a cluster at the start. One operator wants messages while its node is offline. */
export const FIRST_ABSENCES: AbsencesView = {
  ...NO_ABSENCES,
  contacts: [{ operator: 3, goes_to: "ntfy.sh", allowed: null }],
};

function own({ seats }: FakeCluster): number {
  return seats.find(({ me }) => me)?.number ?? 0;
}

/** Announces an absence, or ends it. */
export function announceAbsence(cluster: FakeCluster, untilMs: number | null, nowMs: number): void {
  const operator = own(cluster);
  const others = cluster.absences.current.filter((absence) => absence.operator !== operator);
  const absence = { operator, reason: "announced" as const, from_ms: nowMs, until_ms: untilMs ?? 0, agreed: true };
  cluster.absences = { ...cluster.absences, current: untilMs === null ? others : [...others, absence] };
}

/** Decides about a contact. */
export function allowContact(cluster: FakeCluster, goesTo: string, allowed: boolean): void {
  const contacts = cluster.absences.contacts.map((contact) =>
    contact.goes_to === goesTo ? { ...contact, allowed } : contact,
  );
  cluster.absences = { ...cluster.absences, contacts };
}

/** State of a restart after a decision. The fake never restarts. */
export function restart(choice: RestartChoice, waiting: boolean, consequence: string): RestartReply {
  const waits = choice === "when_safe" || (waiting && choice !== "cancel");
  const sentence =
    choice === "now"
      ? "The node is restarting."
      : waits
        ? "1 of 3 operators have agreed so far."
        : "Restarting now won't affect any duties.";
  return { waiting: waits, sentence, consequence };
}

/** Live drills after a decision. The others never answer. */
export function drill(cluster: FakeCluster, choice: DrillChoice, nowMs: number): DrillReply {
  const me = own(cluster);
  let { drills } = cluster.absences;
  if (choice.kind === "propose") {
    const open = cluster.seats
      .filter(({ number, client }) => number !== me && client === "hearth")
      .map(({ number }) => number);
    const proposal: DrillView = {
      operator: me,
      kind: choice.failure,
      running: false,
      agreed: [],
      open,
      duties: 0,
      until_ms: nowMs + 24 * HOUR_MS,
      sentence: `Sam has proposed a drill. ${open.length} operators haven't responded yet.`,
    };
    drills = [...drills.filter(({ operator }) => operator !== me), proposal];
  } else if (choice.kind === "agree") {
    drills = drills.map((one) =>
      one.operator === choice.operator
        ? { ...one, open: one.open.filter((seat) => seat !== me), agreed: [...one.agreed, me] }
        : one,
    );
  } else if (choice.kind === "end") {
    drills = drills.filter(({ operator }) => operator !== me);
  }
  cluster.absences = { ...cluster.absences, drills };
  const hasSpare = cluster.seats.length - cluster.awaySinceMs.size > cluster.needed;
  return {
    current: drills,
    obstacles: hasSpare ? [] : [`${cluster.needed + 1} operators must be online.`],
    results: [RESULT],
    unasked: [],
  };
}

/** Drill of Maya that waits for the owner of this node. */
export const PROPOSED_DRILL: DrillView = {
  operator: 1,
  kind: "leave",
  running: false,
  agreed: [3],
  open: [2],
  duties: 0,
  until_ms: START_MS + 22 * HOUR_MS,
  sentence: "Maya has proposed a drill. 1 operator hasn't responded yet.",
};

/** Drill of this node. */
export const CURRENT_DRILL: DrillView = {
  operator: 2,
  kind: "leave",
  running: true,
  agreed: [1, 3],
  open: [],
  duties: 3,
  until_ms: START_MS + HOUR_MS / 2,
  sentence: "Sam has paused signing for a drill.",
};

const RESULT: DrillReply["results"][number] = {
  operator: 1,
  kind: "leave",
  at_ms: START_MS - 9 * 24 * HOUR_MS,
  reports: [],
  sentence: "8 of 8 duties were completed without Maya. Signing took 0.3 s longer than in the previous 24 hours.",
};
