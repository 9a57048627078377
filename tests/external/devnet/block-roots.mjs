#!/usr/bin/env node
// Computes the roots of blocks in JSON, for programs that read only SSZ. The sizes are those of mainnet.
//
//   node block-roots.mjs
//
// Each line of the input is {"fork": "fulu", "blinded": false, "block": {..}}, with the block as the beacon API has it. The
// output has a line with the root for each of them.
import { createInterface } from "node:readline";
import { toHexStr, usePreset } from "./lib.mjs";

usePreset({ preset: "mainnet" });
const { sszTypesFor } = await import("@lodestar/types");

for await (const line of createInterface({ input: process.stdin })) {
  const { fork, blinded, block } = JSON.parse(line);
  const types = sszTypesFor(fork);
  const type = blinded ? types.BlindedBeaconBlock : types.BeaconBlock;
  console.log(toHexStr(type.hashTreeRoot(type.fromJson(block))));
}
