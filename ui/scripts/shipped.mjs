// Fails if the shipped scripts contain code for tests and development.
import { readdirSync, readFileSync } from "node:fs";

const FOREIGN = ["hearthFake", "new WebSocket"];

const folder = new URL("../dist/assets/", import.meta.url);
const scripts = readdirSync(folder).filter((name) => name.endsWith(".js"));
const texts = scripts.map((name) => readFileSync(new URL(name, folder), "utf8"));
const found = FOREIGN.filter((mark) => texts.some((text) => text.includes(mark)));
if (scripts.length === 0) console.error("the build has no scripts");
if (found.length > 0) console.error(`the shipped scripts contain ${found.join(", ")}`);
process.exit(scripts.length === 0 || found.length > 0 ? 1 : 0);
