// Splits a validator key with an npm package of SSV Network, and checks files of key shares with it.
//
//     node key-shares.cjs PACKAGE TASK
//
// PACKAGE is the folder of an installed @ssv-labs/ssv-sdk or ssv-keys, and TASK a JSON file. Prints the number of
// validators in each file, or the reason why the package refuses it.

const { readFileSync, writeFileSync } = require("node:fs");

const [packageFolder, taskFile] = process.argv.slice(2);
const { SSVKeys, KeyShares, KeySharesItem } = require(packageFolder);

async function split({ keystore, password, operators, ownerAddress, ownerNonce, output }) {
  const keys = new SSVKeys();
  const { privateKey, publicKey } = await keys.extractKeys(readFileSync(keystore, "utf8"), password);
  const encryptedShares = await keys.buildShares(privateKey, operators);
  const item = new KeySharesItem();
  item.update({ ownerAddress, ownerNonce, operators, publicKey });
  await item.buildPayload({ publicKey, operators, encryptedShares }, { ownerAddress, ownerNonce, privateKey });
  const file = new KeyShares();
  file.add(item);
  writeFileSync(output, file.toJson());
}

async function check(path) {
  const file = await KeyShares.fromJson(readFileSync(path, "utf8"));
  file.validate();
  for (const { data, payload } of file.list()) {
    await new KeySharesItem().validateSingleShares(payload.sharesData, data);
  }
  return file.list().length;
}

async function main() {
  const task = JSON.parse(readFileSync(taskFile, "utf8"));
  // This also loads the library that checks signatures, so it comes first.
  await split(task);
  const results = [];
  for (const path of task.check) results.push(await check(path).catch(String));
  console.log(JSON.stringify(results));
}

main().catch((error) => {
  console.error(error);
  process.exitCode = 1;
});
