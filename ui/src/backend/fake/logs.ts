import { LOG_LEVELS, type LogExplanation, type LogLevel, type LogLine, type LogsReply, type LogsRequest } from "$api";

import type { Report } from "../backend";
import { START_MS } from "./clocks";

type Event = [LogLevel, string, string, string];

const EVENTS: readonly Event[] = [
  ["info", "node", "submitted to beacon node", "duty={slot}/attester validators=2 after_ms=412"],
  ["debug", "node", "duty done", "duty={slot}/attester signers=4"],
  ["debug", "p2p", "network", "event=Ping { peer: 3, rtt_ms: 64 }"],
  ["info", "node", "submitted to beacon node", "duty={slot}/sync_message validators=1 after_ms=388"],
  ["warn", "p2p", "connection lost", "peer=3"],
  ["info", "p2p", "connected", "peer=3 address=/ip4/192.0.2.40/tcp/3610"],
  ["error", "beacon", "beacon node request failed", 'about="attestation data" failure="no response within 2 s"'],
];
const EXPLANATIONS: readonly LogExplanation[] = [
  {
    event: "connection lost",
    text: "This operator isn't connected right now. Your node will try to reconnect automatically. If they stay offline, get in touch with them.",
  },
  {
    event: "submitted to beacon node",
    text: "The duty is complete, and your beacon node accepted the signature. No action is needed.",
  },
];
/** Lines before the window opened. */
const EARLIER = 3_400;
const FIRST_SLOT = 3_199_650;

function lineAt(number: number): LogLine {
  const [level, component, message, fields] =
    EVENTS[number % EVENTS.length] ?? (["info", "node", "", ""] satisfies Event);
  const slot = String(FIRST_SLOT + Math.floor(number / 4));
  return {
    number,
    at_ms: START_MS + (number - EARLIER) * 1_000,
    level,
    component,
    message,
    fields: fields.replace("{slot}", slot),
  };
}

/** Log with one line a second. */
export function logs({ level, component, slot, text, before, after, limit }: LogsRequest, nowMs: number): LogsReply {
  const last = EARLIER + Math.floor((nowMs - START_MS) / 1_000);
  const words = text.toLowerCase().split(/\s+/);
  const wanted = (line: LogLine): boolean =>
    LOG_LEVELS.indexOf(line.level) <= LOG_LEVELS.indexOf(level) &&
    (component === null || line.component === component) &&
    (slot === null || line.fields.includes(`=${slot}/`)) &&
    words.every((word) => `${line.component} ${line.message} ${line.fields}`.toLowerCase().includes(word));
  const [first, end] = [(after ?? 0) + 1, Math.min(last, (before ?? Infinity) - 1)];
  const found = Array.from({ length: Math.max(0, end - first + 1) }, (_, step) => lineAt(first + step)).filter(wanted);
  const most = Math.min(limit ?? 200, 1_000);
  return {
    lines: found.slice(-most),
    more: found.length > most,
    last,
    components: ["beacon", "node", "p2p"],
    explanations: [...EXPLANATIONS],
  };
}

/** Report as `hearth doctor report` writes it. */
export const REPORT: Report = {
  files: [
    {
      name: "about.txt",
      text: "Hearth diagnostic report\n\nprogram     0.1.0\nnode        0.1.0\nsystem      Debian GNU/Linux 13\ndata dir    ~/.local/share/hearth\n",
    },
    {
      name: "settings.json",
      text: '{\n  "beacon-nodes": ["http://127.0.0.1:5052"],\n  "peers": { "1": ["ip-1:3610"] }\n}',
    },
    { name: "log.txt", text: "2026-11-21T14:02:07.000Z INFO  p2p connected peer=3 address=/ip4/ip-1/tcp/3610" },
  ],
};
