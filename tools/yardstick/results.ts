// What the yardstick keeps of each run.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { faultSpans, type Validity, type Verdict } from "../../checker/index.js";
import type { StatusSample } from "../../cluster/index.js";
import { type FaultEvent, type HistoryEvent } from "../../history/index.js";
import {
  jsonLines,
  readJsonLines,
  readStoredPlan,
  readStoredVerdict,
  runDirectoryAt,
  storedNodes,
  type RunDirectory,
} from "../../run/index.js";
import type { Row } from "./rows.js";
import type { Evidence } from "./symptoms.js";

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

export interface Circumstances {
  readonly date: string;
  readonly machine: string;
  /** The most yardsticks that ran beside this one, and the machine's mean load average, if they were noted. */
  readonly beside?: number;
  readonly load?: number;
  /** The commit that was checked out when the measurement began. */
  readonly commit?: string;
  /** The commit that added the result, if its own commit is not known. */
  readonly recordedIn?: string;
}

/** Tells results of different builds apart. Only the data files name builds, and no page does. */
export const buildOf = ({ commit, recordedIn }: Circumstances): string | undefined => commit ?? recordedIn;

export interface Result extends Outcome, Circumstances {
  readonly row: string;
  /** Only a run of `--again` has this: when that command began. */
  readonly again?: string;
}

/** Whether a run showed the row's bug in time. */
export const isFind = ({ bug }: Row, { isTheBug, foundAfterS }: Outcome): boolean =>
  isTheBug && (foundAfterS ?? Infinity) <= (bug?.withinS ?? 0);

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

const firstViolationNs = ({ violations }: Verdict): number =>
  Math.min(...violations.map(({ timeNs }) => timeNs ?? Infinity));

/** Reads what a run with a violation has left. */
export function evidenceOf(directory: RunDirectory, verdict: Verdict): Evidence {
  const events = readJsonLines(directory.faultsFile) as readonly FaultEvent[];
  const faultsBefore = (timeNs: number) =>
    faultSpans(events).flatMap(({ fault, requested }) => {
      const last = events.findLast((event) => event.fault === fault);
      return last === undefined || requested === null || requested >= timeNs ? [] : { ...last, beganNs: requested };
    });
  const nodes = storedNodes(directory).map((name) => ({
    name,
    log: readFileSync(join(directory.path, "nodes", name, "log.txt"), "utf8"),
    samples: readJsonLines(join(directory.path, "nodes", name, "status.jsonl")) as readonly StatusSample[],
  }));
  const history = readJsonLines(directory.historyFile) as readonly HistoryEvent[];
  return {
    verdict,
    faults: faultsBefore(firstViolationNs(verdict)),
    faultsBefore,
    nodes,
    replaced: history.flatMap((event) => {
      if (event.type !== "node" || event.what !== "leader-change") return [];
      const { from, group } = event.detail;
      return from === event.node ? [] : { node: from, group, timeNs: event.time };
    }),
    interrupted: history.flatMap((event) =>
      event.type === "runner" && event.what === "broken-connection" ? (event.detail.arrived_during ?? []) : [],
    ),
    askedNodes: history.flatMap((event) => (event.type === "invoke" ? [event.node] : [])),
  };
}

/** Reads a stored run of a row. Throws DamagedFile. */
export function outcomeOf({ bug, table, goesOn }: Row, path: string): Outcome {
  const directory = runDirectoryAt(path);
  const verdict = readStoredVerdict(directory);
  const { valid, violations, unknown, counts, checkers } = verdict;
  const events = readJsonLines(directory.faultsFile) as readonly FaultEvent[];
  // The first violation of a run that goes on may be another bug's, so only its end bounds the time.
  const spans = faultSpans(events);
  const endNs = events.at(-1)?.time ?? 0;
  const foundNs = goesOn === true && valid === false ? endNs : firstViolationNs(verdict);
  const isTheBug = valid === false && (bug?.symptom.isReproduced(evidenceOf(directory, verdict)) ?? false);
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
    underFaultsS: Math.round(endNs / 1e9),
    operations: counts.operations,
    faults: spans.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null).length,
    strikes: points.reduce((sum, row) => sum + Number(row.at(-1)), 0),
  };
}
