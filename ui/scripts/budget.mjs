// Fails if the shipped scripts are too large, or contain code for tests and development.
import { readdirSync, readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";

const MAX_BYTES = 202 * 1024;
const FOREIGN = ["hearthFake", "new WebSocket"];

const folder = new URL("../dist/assets/", import.meta.url);
const scripts = readdirSync(folder).filter((name) => name.endsWith(".js"));
const texts = scripts.map((name) => readFileSync(new URL(name, folder), "utf8"));
const bytes = texts.reduce((sum, text) => sum + gzipSync(text).length, 0);
console.log(`JavaScript: ${bytes} bytes after gzip, of ${MAX_BYTES} allowed`);
const found = FOREIGN.filter((mark) => texts.some((text) => text.includes(mark)));
if (found.length > 0) console.error(`the shipped scripts contain ${found.join(", ")}`);
process.exit(scripts.length === 0 || bytes > MAX_BYTES || found.length > 0 ? 1 : 0);
