// Measures hunts and runs of programs. A part that was cut short goes on where it stopped.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../../common/index.js";
import { machine, writePart } from "../results.js";
import { finds } from "./finds.js";
import { noAlarm } from "./no-alarm.js";
import type { Part } from "./part.js";
import { publicPrograms } from "./public.js";
import { realTime } from "./real-time.js";
import { replays } from "./replays.js";
import { shrunkCases } from "./shrink.js";
import { speed } from "./speed.js";

const parts: Readonly<Record<string, Part>> = {
  finds,
  "no-alarm": noAlarm,
  "real-time": realTime,
  shrink: shrunkCases,
  public: publicPrograms,
  speed,
  replays,
};

const options = { write: { type: "boolean" }, fresh: { type: "boolean" } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [name = "", ...args] = positionals;
const part = parts[name];
if (part === undefined) {
  console.error("usage: npm run bench -- programs PART [--fresh] [--write]");
  for (const [known, { title }] of Object.entries(parts)) console.error(`  ${known}: ${title}`);
  process.exit(2);
}

const folder = join(packageInfo().root, ".cache/bench-programs", name);
if (values.fresh === true) rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });

async function once<T>(what: string, measure: () => T | Promise<T>): Promise<T> {
  const path = join(folder, `${encodeURIComponent(what)}.measured.json`);
  if (!existsSync(path)) writeFileSync(path, JSON.stringify(await measure()));
  const text = readFileSync(path, "utf8");
  console.error(`${what}: ${text.slice(0, 200)}`);
  return JSON.parse(text) as T;
}

const result = await part.measure({ folder, args, once });
const text = `## ${part.title}\n\n\`npm run bench -- programs ${name}\` on ${machine()}.\n\n${result}`;
console.log(text);
if (values.write === true) await writePart(`programs-${name}`, text);
