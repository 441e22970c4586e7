// Registers on one server, which flushes each write to a log before it answers. Its planted bug needs no fault and no race: it
// acknowledges every third write without making it.
import { appendFileSync, closeSync, fsyncSync, openSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";

const hasBug = true;

const [folder, host, ...ports] = process.argv.slice(2);
const log = openSync(join(folder, "log"), "a+");
const directory = openSync(folder, "r");
fsyncSync(directory);
closeSync(directory);

const lines = readFileSync(log, "utf8").split("\n").slice(0, -1);
const registers = new Map(lines.map((line) => JSON.parse(line)));
let writeCount = 0;

function answer({ name, key, value }) {
  if (name !== "put") return registers.get(key) ?? null;

  writeCount += 1;
  console.log(`put ${key}`);
  if (hasBug && writeCount % 3 === 0) return null;

  appendFileSync(log, `${JSON.stringify([key, value])}\n`, { flush: true });
  registers.set(key, value);
  return null;
}

function serve(request, response) {
  json(request)
    .then((message) => response.end(JSON.stringify(answer(message))))
    .catch(() => response.destroy());
}

for (const port of new Set(ports)) createServer(serve).listen(Number(port), host);
process.once("SIGTERM", () => process.exit(0));
