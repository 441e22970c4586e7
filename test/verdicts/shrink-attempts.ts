// Reads what `minos shrink` has tried.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Entry } from "../../campaign/repro/trials/journal.js";

export function attemptsOfShrink(run: string): readonly Entry[] {
  const lines = readFileSync(join(run, "shrink/attempts.jsonl"), "utf8").trim().split("\n");
  return lines.map((line) => JSON.parse(line) as Entry);
}
