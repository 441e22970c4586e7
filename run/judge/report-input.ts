// Reads from a run's folder what its report shows. A run that has just ended uses this, and so do the commands that
// show a stored run again.
import { join } from "node:path";
import { existsSync } from "node:fs";
import * as v from "valibot";
import { failuresOf, type Verdict } from "../../checker/index.js";
import type { StatusSample, TraceDocument, TraceEvent, TraceHeader } from "../../cluster/index.js";
import { fromHere } from "../../common/index.js";
import { openSource, orMalformed, readOwnHistory, type HistoryDocument } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import type { OfferedCommand, ReportInput } from "../../reports/index.js";
import { asTyped, quoted } from "../command-line.js";
import type { Environment } from "../environment.js";
import type { Plan } from "../prepare/plan.js";
import { DamagedFile, orDamage, withStoredFile } from "../stored-runs/damage.js";
import { limitsOfLog, logSizeIn, readNodeLog } from "../stored-runs/report-logs.js";
import { readJsonLines, storedLogSources, type RunDirectory } from "../stored-runs/results-folder.js";

/** Reads the history file of a run. Throws DamagedFile. */
export function readStoredHistory({ historyFile }: RunDirectory): HistoryDocument {
  const document = withStoredFile(historyFile, () => orMalformed(() => readOwnHistory(openSource(historyFile))));
  if (document instanceof Error) throw new DamagedFile(historyFile, `is damaged: ${document.message}`);
  // Only the header names the model to check against. Guessing one could accuse a correct system, so this is an error.
  if (document.header === null) throw new DamagedFile(historyFile, "lacks its header");
  return document;
}

export interface ReportOfRun {
  readonly directory: RunDirectory;
  readonly plan: Plan;
  /** The content of environment.json, or why it could not be read, or null if the run has none. */
  readonly environment: Environment | DamagedFile | null;
  readonly verdict: Verdict;
  readonly samples: readonly StatusSample[];
  /** The command that repeats the run. */
  readonly rerun: string;
  readonly next: readonly OfferedCommand[];
}

/** Everything that a report shows beside the history. A damaged file is left out, with a warning. */
export function reportInputOf(run: ReportOfRun): Omit<ReportInput, "events"> {
  const { directory, plan, samples, rerun, next } = run;
  // A report tells the story of an overdue suspect like that of a violation, under the heading "Unknown".
  const verdict = { ...run.verdict, violations: failuresOf(run.verdict) };
  const environment = run.environment instanceof DamagedFile ? null : run.environment;
  // Minos itself writes the logs of simulated nodes, so they would add nothing to the report.
  const logs =
    environment?.virtual_time === true ? [] : logsOf({ ...run, verdict }, environment?.clock_zero_unix_ms ?? null);
  const trace = orDamage(() => readTrace(directory));

  const traceCommand = asTyped(`minos trace ${quoted(fromHere(directory.path))}`);

  const damagedFiles = [run.environment, trace].filter((part) => part instanceof DamagedFile);
  const warnings = damagedFiles.map(({ brief }) => `${brief}, so the report leaves it out`);
  return {
    plan,
    environment,
    verdict: { ...verdict, warnings: [...verdict.warnings, ...warnings] },
    faultKinds: builtInKinds(),
    status: samples,
    logs,
    readLines: (fileName) => readJsonLines(join(directory.path, fileName)),
    ...(trace === null || trace instanceof DamagedFile ? {} : { trace, traceCommand }),
    rerun: asTyped(rerun),
    next: next.map(({ label, command }) => ({ label, command: asTyped(command) })),
  };
}

/** The log of each node and service. If one is too large, the first violation that has a time decides which lines matter most. */
function logsOf({ directory, verdict }: ReportOfRun, zeroMs: number | null) {
  const violationNs = verdict.violations.find(({ timeNs }) => timeNs !== null)?.timeNs ?? null;
  const sources = storedLogSources(directory);
  const sizes = sources.map(({ folder }) => logSizeIn(folder));

  return sources.flatMap(({ name, folder, isService }) => {
    const limits = limitsOfLog(logSizeIn(folder), sizes);
    const log = readNodeLog({ folder, node: name, zeroMs, violationNs, limits });
    return log === null ? [] : { ...log, isService };
  });
}

const traceEventSchema = v.object({ time_ns: v.number(), what: v.string() });

/** The trace of the messages between nodes, or null if the run has none. Throws DamagedFile. */
export function readTrace(directory: RunDirectory): TraceDocument | null {
  if (!existsSync(directory.traceFile)) return null;

  const [header, ...events] = readJsonLines(directory.traceFile);
  const { format, version } = (header ?? {}) as Partial<TraceHeader>;
  const isReadable =
    format === "minos-trace" && version === 1 && !events.some((event) => !v.is(traceEventSchema, event));
  if (!isReadable) throw new DamagedFile(directory.traceFile, "is not a readable trace");
  return { header: header as TraceHeader, events: (events as readonly TraceEvent[]).map(withGroup) };
}

/** The first traces come from a store with a single group, and so their states name none. */
const withGroup = (event: TraceEvent): TraceEvent =>
  event.what === "state" ? { ...event, state: { ...event.state, group: event.state?.group ?? 0 } } : event;
