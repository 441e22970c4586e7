// A client for tests. Its system is a folder with one file for each key. MODE names a mistake.
import { randomUUID } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

const [folder] = process.argv.slice(2);

function get(key) {
  try {
    return JSON.parse(readFileSync(join(folder, key), "utf8"));
  } catch {
    return null;
  }
}

function put(key, value) {
  const draft = join(folder, `.${randomUUID()}`);
  writeFileSync(draft, JSON.stringify(value));
  renameSync(draft, join(folder, key));
  return null;
}

for await (const line of createInterface({ input: process.stdin })) {
  const { id, f, key, input } = JSON.parse(line);
  if (f === "put" && process.env.MODE === "prints") console.log("writing", key);
  if (f === "open") console.error(`process ${process.pid} is open`);
  const ok = f === "describe" ? { settings: ["MODE"] } : f === "get" ? get(key) : f === "put" ? put(key, input) : null;
  console.log(JSON.stringify({ id, ok }));
}
