// Performs one hunt of a row, ends it when its bug shows, and keeps what came of it.
import { spawn } from "node:child_process";
import { appendFileSync, closeSync, existsSync, mkdirSync, openSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type { Verdict } from "../../checker/index.js";
import { exitCodes, jsonLines, readJsonLines, readStoredVerdict, type RunDirectory } from "../../run/index.js";
import { runsBelow } from "./runs-below.js";
import { huntOptionsOf, type HuntRow } from "./hunt-rows.js";
import { evidenceOf, type Circumstances } from "./results.js";

/** It has no seed, because a hunt may have made somebody else's program crash. */
export interface HuntOutcome {
  readonly seconds: number;
  /** From the start of the command to the verdict of the first run with the bug's symptom. */
  readonly foundAfterS: number | null;
  readonly runs: number;
  readonly valid: number;
  /** How many runs were unknown, by their first cause. */
  readonly unknown: Readonly<Record<string, number>>;
  /** How many runs had a violation without the bug's symptom, by their signature. */
  readonly finds: Readonly<Record<string, number>>;
}

export interface HuntResult extends HuntOutcome, Circumstances {
  readonly row: string;
}

const file = new URL("hunts.jsonl", import.meta.url).pathname;
const minos = new URL("../../dist/cli/main.js", import.meta.url).pathname;

export const readHunts = (): readonly HuntResult[] => (existsSync(file) ? (readJsonLines(file) as HuntResult[]) : []);
export const keepHunt = (result: HuntResult): void => appendFileSync(file, jsonLines([result]));

/** One run of a hunt. */
export interface HuntRun {
  readonly valid: Verdict["valid"];
  /** The signature of its worst violation, or the first cause of an unknown verdict. */
  readonly label: string;
  readonly isTheBug: boolean;
  readonly endedAfterS: number;
}

const withoutVerdict: HuntRun = { valid: "unknown", label: "no verdict", isTheBug: false, endedAfterS: 0 };

function labelOf({ violations: [worst], unknown: [first] }: Verdict): string {
  if (worst === undefined) return first?.cause ?? first?.code ?? "";
  if (worst.known !== undefined) return `known: ${worst.known.title}`;
  return worst.documented === undefined ? worst.class : `documented: ${worst.class}`;
}

function readRun({ bug }: HuntRow, directory: RunDirectory, beganMs: number): HuntRun {
  const verdict = readStoredVerdict(directory);
  const isTheBug = verdict.valid === false && (bug?.symptom.isReproduced(evidenceOf(directory, verdict)) ?? false);
  const endedAfterS = Math.ceil((statSync(directory.verdictFile).mtimeMs - beganMs) / 1000);
  return { valid: verdict.valid, label: labelOf(verdict), isTheBug, endedAfterS };
}

export function outcomeOfHunt(runs: readonly HuntRun[], seconds: number): HuntOutcome {
  const countsOf = (valid: HuntRun["valid"]) => {
    const some = runs.filter((run) => run.valid === valid && !run.isTheBug);
    return Object.fromEntries(
      [...Map.groupBy(some, ({ label }) => label)].map(([label, { length }]) => [label, length]),
    );
  };
  const times = runs.flatMap(({ isTheBug, endedAfterS }) => (isTheBug ? endedAfterS : []));
  return {
    seconds,
    foundAfterS: times.length === 0 ? null : Math.min(...times),
    runs: runs.length,
    valid: runs.filter(({ valid }) => valid === true).length,
    unknown: countsOf("unknown"),
    finds: countsOf(false),
  };
}

const pollEveryMs = 500;

/** Hunts in a folder that does not exist yet, so that nothing is remembered. Null if the command was refused or stopped. */
export async function performHunt(row: HuntRow, folder: string, stop: AbortSignal): Promise<HuntOutcome | null> {
  mkdirSync(dirname(folder), { recursive: true });
  const log = openSync(`${folder}.log`, "w");
  const beganMs = Date.now();
  const args = [minos, "hunt", ...huntOptionsOf(row).split(" "), "--results", folder];
  // Symptoms and speeds are read from the logs of all runs, so the hunt must keep them.
  const env = { ...process.env, MINOS_DISK_LIMIT_MB: "Infinity" };
  // In a process group of its own, it gets Ctrl-C only once.
  const child = spawn(process.execPath, args, { env, stdio: ["ignore", log, log], detached: true });
  closeSync(log);
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  const runs = new Map<string, HuntRun>();
  const readNewRuns = (): void => {
    for (const directory of runsBelow(folder)) {
      if (runs.has(directory.path) || !existsSync(directory.verdictFile)) continue;
      const run = readRun(row, directory, beganMs);
      runs.set(directory.path, run);
      if (run.valid !== true) console.error(`  ${run.isTheBug ? "the bug" : run.label}: ${directory.path}`);
    }
  };
  const isFound = (): boolean => [...runs.values()].some(({ isTheBug }) => isTheBug);
  let unfinished: readonly RunDirectory[];
  try {
    while (isRunning() && !isFound() && !stop.aborted) {
      await elapse(pollEveryMs);
      readNewRuns();
    }
    unfinished = runsBelow(folder).filter(({ path }) => !runs.has(path));
  } finally {
    if (isRunning()) child.kill("SIGINT");
    while (isRunning()) await elapse(pollEveryMs);
  }
  // The runs that we have interrupted do not count. They end with a verdict that says so, and the others have none.
  const failed = unfinished.filter(({ verdictFile }) => !existsSync(verdictFile)).map(() => withoutVerdict);
  if (stop.aborted || (child.exitCode === exitCodes.usage && runs.size === 0)) return null;
  return outcomeOfHunt([...runs.values(), ...failed], Math.round((Date.now() - beganMs) / 1000));
}
