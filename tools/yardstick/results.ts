// What the yardstick keeps of each run.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { faultSpans, type Validity } from "../../checker/index.js";
import type { StatusSample } from "../../cluster/index.js";
import type { FaultEvent } from "../../history/index.js";
import {
  jsonLines,
  readJsonLines,
  readStoredPlan,
  readStoredVerdict,
  runDirectoryAt,
  storedNodes,
} from "../../run/index.js";
import type { Row } from "./rows.js";

export interface Outcome {
  /** Null if somebody else's program crashed or stopped serving, if its files were damaged, or if the run gave no verdict. */
  readonly seed: number | null;
  readonly valid: Validity;
  /** The classes of its violations, or else the first cause of an unknown verdict. */
  readonly found: readonly string[];
  /** It shows the symptom of its row's bug. */
  readonly isTheBug: boolean;
  /** From the start of the load to the first violation. */
  readonly foundAfterS: number | null;
  /** From the start of the load to the end of the last fault. */
  readonly underFaultsS: number;
  readonly operations: number;
  readonly faults: number;
  readonly strikes: number;
}

export interface Result extends Outcome {
  readonly row: string;
  readonly date: string;
  readonly machine: string;
}

const file = new URL("results.jsonl", import.meta.url).pathname;

export const readResults = (): readonly Result[] => (existsSync(file) ? (readJsonLines(file) as Result[]) : []);
export const keepResult = (result: Result): void => appendFileSync(file, jsonLines([result]));

/** A system that never boots must not be tried for ever. */
const maxRuns = 60;

/** What a row still lacks, such as "2 of 3 runs"; null if it is complete. `results` are its own. */
export function lackOf(
  { runs, minutes = 0 }: Pick<Row, "runs" | "minutes">,
  results: readonly Outcome[],
): string | null {
  const minutesLeft = Math.round(results.reduce((left, { underFaultsS }) => left - underFaultsS / 60, minutes));
  if (minutesLeft > 0 && results.length < maxRuns) return `${minutesLeft} min`;
  return results.length < runs ? `${runs - results.length} of ${runs} runs` : null;
}

/** A run without a verdict stays in its row, or the row would look better than it is. */
export const noVerdict: Outcome = {
  seed: null,
  valid: "unknown",
  found: ["no verdict"],
  isTheBug: false,
  foundAfterS: null,
  underFaultsS: 0,
  operations: 0,
  faults: 0,
  strikes: 0,
};

/** Reads a stored run of a row. Throws DamagedFile. */
export function outcomeOf({ bug, table }: Row, path: string): Outcome {
  const directory = runDirectoryAt(path);
  const verdict = readStoredVerdict(directory);
  const { valid, violations, unknown, counts, checkers } = verdict;
  const events = readJsonLines(directory.faultsFile) as readonly FaultEvent[];
  const spans = faultSpans(events);
  const foundNs = Math.min(...violations.map(({ timeNs }) => timeNs ?? Infinity));
  const faults = spans.flatMap(({ fault, requested }) =>
    requested !== null && requested < foundNs ? (events.findLast((event) => event.fault === fault) ?? []) : [],
  );
  const nodes = storedNodes(directory).map((name) => ({
    name,
    log: readFileSync(join(path, "nodes", name, "log.txt"), "utf8"),
    samples: readJsonLines(join(path, "nodes", name, "status.jsonl")) as readonly StatusSample[],
  }));
  const isTheBug = valid === false && (bug?.symptom.isReproduced({ verdict, faults, nodes }) ?? false);
  const classes = [...new Set(violations.map((one) => one.class))];
  const hasStopped =
    // A damaged or removed node may end without any violation.
    events.some(({ kind }) => kind === "damage-file" || kind.startsWith("member-")) ||
    classes.includes("crash") ||
    classes.includes("unavailable") ||
    unknown.some(({ code }) => code === "not-settled");
  const points = checkers.find(({ checker }) => checker === "crash-points")?.table?.rows ?? [];
  return {
    seed: hasStopped && table !== "store" ? null : readStoredPlan(directory).seed,
    valid,
    found: valid === false ? classes : unknown.slice(0, 1).map(({ cause, code }) => cause ?? code),
    isTheBug,
    foundAfterS: foundNs === Infinity ? null : Math.ceil(foundNs / 1e9),
    underFaultsS: Math.round((events.at(-1)?.time ?? 0) / 1e9),
    operations: counts.operations,
    faults: spans.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null).length,
    strikes: points.reduce((sum, row) => sum + Number(row.at(-1)), 0),
  };
}
