// Judges a run and writes its report.
import { appendFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { CertificateMismatch, findingsOf, type Verdict } from "../../checker/index.js";
import {
  ClusterError,
  type StatusSample,
  type TraceDocument,
  type TraceEvent,
  type TraceHeader,
  type Plan,
} from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import {
  formatEdn,
  openSource,
  orMalformed,
  readHistory,
  type HistoryDocument,
  type HistoryEvent,
} from "../../history/index.js";
import { systemOfPlan, writeReport, type ReportInput } from "../../reports/index.js";
import { asTyped, quoted } from "../command-line.js";
import { logExcerpt, maskLogs } from "../stored-runs/log-excerpts.js";
import { jsonLines, readJsonLines, storedNodes, writeText, type RunDirectory } from "../stored-runs/results-folder.js";
import { coverageOf } from "./coverage.js";
import type { Environment } from "../environment.js";
import { noProgress } from "../progress.js";
import type { Executed } from "../execute/execution.js";
import { isDiskFull } from "../disk-full.js";
import type { RunFolder, RunInput } from "../run.js";
import { circumstancesOf, verdictOf } from "./verdict.js";
import { DamagedFile, orDamage, withStoredFile } from "../stored-runs/damage.js";
import { hashOf, storeVerdict } from "../stored-runs/run-files.js";

/**
 * Judges the history, and writes the verdict, decided logs, faults, EDN history and report.
 * Throws ClusterError if the disk was full, because the nodes share it.
 */
export function judgeRun(input: RunInput, folder: RunFolder, executed: Executed) {
  let { diskFull } = executed;
  try {
    const judged = judgeAndStore(input, folder, executed);
    if (diskFull === null) return judged;
  } catch (error) {
    if (diskFull === null && !isDiskFull(error))
      // If the verifier contradicts the verdict, the error names the history file.
      throw error instanceof CertificateMismatch ? error.keptAt(folder.directory.historyFile) : error;
    diskFull ??= messageOf(error);
  }
  throw new ClusterError(
    `the disk is full: ${diskFull}`,
    `make room, then judge what was recorded with: minos check ${quoted(folder.directory.path)}`,
  );
}

/** Writing more as EDN would take longer than all else. */
const maxOperationsInEdn = 250_000;

function judgeAndStore(input: RunInput, folder: RunFolder, recorded: Executed) {
  const { plan, system, observer } = input;
  const { directory, environment, sink } = folder;
  const { history, samples } = recorded;
  for (const { node, decisions } of recorded.decisions)
    writeText(join(directory.path, "nodes", node, "decisions.jsonl"), jsonLines(decisions));
  observer.progress(noProgress(plan, "check"));
  maskLogs(directory);
  // The verdict is about the history in memory, so the file must hold the same.
  const stored = withStoredFile(directory.historyFile, () => hashOf(directory.historyFile));
  if (sink?.hasFailed === false && stored.copy().digest("hex") !== sink.sha256())
    throw new DamagedFile(directory.historyFile, "was changed while the run wrote it");
  const verdict = verdictOf(recorded, input, history, {
    ...(plan.requirements_not_asked === undefined ? {} : { waivedRequirements: plan.requirements_not_asked }),
    corruptions: { seed: plan.seed },
    nearFaultNs: 5 * system.timing.electionTimeoutMs * 1e6,
  });
  const findings = findingsOf(verdict, history, circumstancesOf(recorded, input));
  const ends = history.others.slice(-1).filter(isEnd);
  const lastLine = jsonLines(ends.map((event) => ({ ...event, findings })));
  appendFileSync(directory.historyFile, lastLine);
  writeText(directory.faultsFile, jsonLines(history.others.filter((event) => event.type === "fault")));
  if (history.length <= maxOperationsInEdn) writeText(directory.ednFile, formatEdn(history.events, verdict.valid));
  else
    observer.note(
      `a run this long gets no history.edn; to write it: minos report ${quoted(directory.path)} --edn FILE`,
    );
  storeVerdict(directory, verdict, stored.update(lastLine).digest("hex"));
  const coverage = coverageOf(history, input.workload.functions);
  observer.progress(noProgress(plan, "report"));
  const rerun = input.rerun(directory.planFile);
  const subject = input.subject ?? { title: systemOfPlan(plan, system.clientCommand) };
  const report = reportInputOf({ directory, plan, environment, verdict, samples, rerun });
  // The diagram of a trace needs the events themselves.
  writeReport(directory.reportFile, {
    ...report,
    subject,
    events: (report.trace === undefined && folder.packed) || history.events,
  });
  return { verdict, coverage };
}

const isEnd = (event: HistoryEvent): boolean => event.type === "phase" && event.phase === "end";

/** Throws DamagedFile. */
export function readStoredHistory({ historyFile }: RunDirectory): HistoryDocument {
  const document = withStoredFile(historyFile, () =>
    orMalformed(() => readHistory(openSource(historyFile), { format: "jsonl" })),
  );
  if (document instanceof Error) throw new DamagedFile(historyFile, `is damaged: ${document.message}`);
  // Only the header names the model, and a guess could accuse a correct system.
  if (document.header === null) throw new DamagedFile(historyFile, "lacks its header");
  return document;
}

export interface ReportOfRun {
  readonly directory: RunDirectory;
  readonly plan: Plan;
  readonly environment: Environment | DamagedFile | null;
  readonly verdict: Verdict;
  readonly samples: readonly StatusSample[];
  readonly rerun: string;
}

/** Everything that a report shows beside the history, from what the run left in its directory. */
export function reportInputOf(run: ReportOfRun): Omit<ReportInput, "events"> {
  const { directory, plan, environment, verdict, samples, rerun } = run;
  const known = environment instanceof DamagedFile ? null : environment;
  const zeroMs = known?.clock_zero_unix_ms ?? null;
  const cause = verdict.violations.find(({ timeNs }) => timeNs !== null);
  const causeNs = cause?.timeNs ?? null;
  const isOneLife = cause?.class === "crash";
  // Minos itself writes the logs of simulated nodes, so they add nothing.
  const logs =
    known?.virtual_time === true
      ? []
      : storedNodes(directory).flatMap(
          (node) => logExcerpt({ folder: join(directory.path, "nodes", node), node, zeroMs, causeNs, isOneLife }) ?? [],
        );
  const trace = orDamage(() => readTrace(directory));
  const leftOut = [environment, trace].flatMap((part) =>
    part instanceof DamagedFile ? `${part.brief}, so the report leaves it out` : [],
  );
  return {
    plan,
    environment: known,
    verdict: { ...verdict, warnings: [...verdict.warnings, ...leftOut] },
    status: samples,
    logs,
    ...(trace === null || trace instanceof DamagedFile ? {} : { trace }),
    rerun: asTyped(rerun),
  };
}

const traceEventSchema = v.object({ time_ns: v.number(), what: v.string() });

/** The trace of a simulated run or of programs; null where there is none. Throws DamagedFile. */
export function readTrace(directory: RunDirectory): TraceDocument | null {
  if (!existsSync(directory.traceFile)) return null;
  const [header, ...events] = readJsonLines(directory.traceFile);
  const { format, version } = (header ?? {}) as Partial<TraceHeader>;
  if (format !== "minos-trace" || version !== 1 || events.some((event) => !v.is(traceEventSchema, event)))
    throw new DamagedFile(directory.traceFile, "is not a readable trace");
  return { header: header as TraceHeader, events: events as readonly TraceEvent[] };
}
