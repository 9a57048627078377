import { expect, test } from "vitest";

import { classifyPrompt, copyCommand } from "../../src/screens/server/ssh";

const newHost = (verb: string, end: string): string =>
  `The authenticity of host '[cupboard]:2222' can't be established.\nED25519 key fingerprint ${verb} SHA256:a+b/9${end}\nContinue (yes/no)?`;

test.each([newHost("is", "."), newHost("is:", "")])("a new host's fingerprint is found in %j", (text) => {
  expect(classifyPrompt({ kind: "confirmation", text, has_known_origin: true })).toEqual({
    kind: "host_key",
    host: "[cupboard]:2222",
    algorithm: "ED25519",
    fingerprint: "SHA256:a+b/9",
    author: "ssh",
  });
});

test("a warning about a host's other keys is not folded away", () => {
  const text = newHost("is", ".").replace(".\n", "\nbut keys of different type are already known for this host.\n");
  expect(classifyPrompt({ kind: "confirmation", text, has_known_origin: true }).kind).toBe("other");
});

test.each([
  ["Enter passphrase for key '/home/sam/.ssh/id_ed25519':", "passphrase", "ssh"],
  ["sam@cupboard's password:", "password", "ssh"],
  ["Enter PIN for ED25519-SK key:", "other", "ssh"],
  ["(sam@cupboard) Password:", "password", "server"],
  ["(sam@cupboard) Password: or your recovery phrase", "other", "server"],
  ["(sam@cupboard) Enter passphrase for key '/home/sam/.ssh/id_ed25519':", "other", "server"],
  ["(sam@cupboard)\nEnter passphrase for key '/home/sam/.ssh/id_ed25519':", "other", "server"],
])("the prompt %j asks for: %s", (text, kind, author) => {
  expect(classifyPrompt({ kind: "secret", text, has_known_origin: true })).toEqual({ kind, author });
});

test.each(["Enter passphrase for key '/home/sam/.ssh/id_ed25519':", "sam@cupboard's password:"])(
  "with an old or unknown ssh, Hearth doesn't vouch for %j",
  (text) => {
    expect(classifyPrompt({ kind: "secret", text, has_known_origin: false })).toEqual({
      kind: "other",
      author: "unknown",
    });
  },
);

test("a server can't imitate the question about a new host", () => {
  const text = `(sam@cupboard)\n${newHost("is", ".")}`;
  expect(classifyPrompt({ kind: "confirmation", text, has_known_origin: true })).toEqual({
    kind: "other",
    author: "server",
  });
});

test.each([
  ["sam@cupboard", "scp a.deb sam@cupboard:"],
  [" cupboard:2222 ", "scp -P 2222 a.deb cupboard:"],
  ["sam@[2001:db8::1]", "scp a.deb sam@[2001:db8::1]:"],
  ["sam@cupboard; id", "scp a.deb USER@SERVER:"],
  ["$(id)@cupboard:2222", "scp -P 2222 a.deb USER@SERVER:"],
  ["-V", "scp a.deb USER@SERVER:"],
])("the package is copied to %j", (destination, command) => {
  expect(copyCommand("a.deb", destination)).toBe(command);
});
