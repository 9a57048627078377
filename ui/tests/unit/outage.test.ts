import { expect, test } from "vitest";

import { START_MS } from "../../src/backend/fake/clocks";
import { HOODI, World } from "../../src/backend/fake/world";
import { lostSince } from "../../src/model/outage";
import { restartSentence } from "../../src/model/restart";

const EPOCH_MS = HOODI.slot_ms * HOODI.slots_per_epoch;
/** Start of an epoch. */
const NOW_MS = HOODI.genesis_ms + Math.ceil((START_MS - HOODI.genesis_ms) / EPOCH_MS) * EPOCH_MS;

const [cluster] = new World().view(NOW_MS).clusters;
if (cluster === undefined) throw new Error("the fake has a cluster");

test("the good time for a restart is shown until it has passed", () => {
  const restart = { good: true, at_ms: 9, sentence: "Now." };
  expect([
    restartSentence({ restart }, 8),
    restartSentence({ restart }, 9),
    restartSentence({ restart: null }, 8),
  ]).toEqual(["Now.", null, null]);
});

test("an outage costs an attestation of each validator in each epoch", () => {
  const miss = { attestation: "100", block: "0", sync_message: "0" };
  const view = { earnings: { ...cluster.earnings, miss }, validators: 2 };
  const lost = (ms: number): bigint | null => lostSince(NOW_MS, NOW_MS + ms, view, HOODI);
  expect([EPOCH_MS - 1, EPOCH_MS, 3.5 * EPOCH_MS].map(lost)).toEqual([null, 200n, 600n]);
  expect(
    lostSince(NOW_MS, NOW_MS + EPOCH_MS, { ...view, earnings: { ...view.earnings, miss: null } }, HOODI),
  ).toBeNull();
  expect(lostSince(NOW_MS, NOW_MS + EPOCH_MS, view, null)).toBeNull();
});
