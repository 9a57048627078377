import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import type { Backend, CommandName, ReplyTo } from "../../src/backend/backend";
import { permille } from "../../src/model/chart";
import { ChannelsModel } from "../../src/model/channels.svelte";
import { severalAddresses } from "../../src/screens/forming/plan";
import { reachOf } from "../../src/screens/forming/words";

type Message = { call?: { id: number; command: string }; reply?: { id: number; reply: unknown } };

/** First reply to each command, from a node of an earlier version. See tests/recorded/README.md. */
const replies = new Map<string, unknown>();
const commands = new Map<number, string>();
for (const line of readFileSync("../tests/recorded/api.jsonl", "utf8").trim().split("\n")) {
  const { call, reply } = JSON.parse(line) as Message;
  if (call !== undefined) commands.set(call.id, call.command);
  const command = commands.get(reply?.id ?? -1);
  if (reply !== undefined && command !== undefined && !replies.has(command)) replies.set(command, reply.reply);
}

function replyTo<C extends CommandName>(command: C): ReplyTo<C> {
  if (!replies.has(command)) throw new Error(`there is no reply to ${command}`);
  return replies.get(command) as ReplyTo<C>;
}

test("the share of duties done is known", () => {
  expect(permille(replyTo("history").total)).toBe(833);
});

test("the heartbeat is off", async () => {
  const channels = new ChannelsModel({
    call: (command: CommandName) => Promise.resolve(replyTo(command)),
  } as unknown as Backend);
  expect([await channels.load(), channels.heartbeat]).toEqual([true, null]);
});

test("a plan has one withdrawal address, and nothing is known about the ways to this node", () => {
  const { forming } = replyTo("plan_cluster");
  if (forming === null) throw new Error("the node forms a cluster");
  expect([severalAddresses(forming.plan), reachOf(forming)]).toEqual([[], null]);
});
