import { render } from "@testing-library/svelte";
import { expect, test } from "vitest";

import HexText from "../../src/components/HexText.svelte";
import { groupsOf, splitAtHexValues } from "../../src/lib/hex";

const ADDRESS = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const KEY = `0x${"0123456789abcdef".repeat(6)}`;

test("groups keep every digit and its case", () => {
  expect(groupsOf(ADDRESS).join(" ")).toBe("0x 5aAe b605 3F3E 94C9 b9A0 9f33 6694 35E7 Ef1B eAed");
  expect(groupsOf("22895118ab")).toEqual(["2289", "5118", "ab"]);
  expect(groupsOf("")).toEqual([]);
});

test.each([
  [`Deposit for ${KEY}, on Mainnet`, ["Deposit for ", KEY, " on Mainnet"]],
  [`Unless ${ADDRESS}, stop.`, ["Unless ", ADDRESS, ", stop."]],
  [`${KEY}00`, [`${KEY}00`]],
  ["Validator 0x9636…94e8", ["Validator 0x9636…94e8"]],
])("the values in %j", (text, pieces) => {
  expect(splitAtHexValues(text)).toEqual(pieces);
});

test("a sentence keeps its exact text, so a selected value can be pasted", () => {
  const text = `Move ${KEY} to ${ADDRESS}.`;
  const { container } = render(HexText, { props: { text } });
  expect(container.textContent).toBe(text);
  expect(container.querySelectorAll(".hex")).toHaveLength(2);
});
