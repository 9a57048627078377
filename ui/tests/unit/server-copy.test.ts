import { expect, test } from "vitest";

import { copyFolderCommand } from "../../src/screens/existing/server-copy";

test("the command replaces the server's copy of the keystores", () => {
  expect(copyFolderCommand("/keys", "sam@nuc:2222")).toBe(
    "ssh ssh://sam@nuc:2222 'rm -rf hearth-keystores; mkdir -m 700 hearth-keystores'; " +
      "scp -r /keys scp://sam@nuc:2222/hearth-keystores/copy",
  );
});

test.each([
  ["~/my keys", "nuc", "~/'my keys' scp://nuc/"],
  ["/sam's $keys", "nuc", String.raw`'/sam'\''s $keys' scp://nuc/`],
  ["-keys", "[::1]", "./-keys 'scp://[::1]/"],
  ["", "nuc; reboot", "FOLDER scp://USER@SERVER/"],
])("a shell reads the folder %j and the server %j as names", (folder, server, expected) => {
  expect(copyFolderCommand(folder, server)).toContain(`scp -r ${expected}hearth-keystores/copy`);
});
