// The last stage of a run that has a folder: judges its record, and writes the verdict, the report and the other files
// that follow from the history. verdict.ts makes the verdict itself.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { CertificateMismatch, failuresOf, findingsOf, type Verdict } from "../../checker/index.js";
import { ClusterError } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { maskedEvent, redactedValue, ednWriter } from "../../history/index.js";
import { gatherFaults, notesOf, sentencesOf, storyPartsOf, summaryOf, systemOfPlan } from "../../reports/index.js";
import { writeReport, type PackedHistory, type ReportSummary, type StoryParts } from "../../reports/index.js";
import { quoted } from "../command-line.js";
import { jsonLines, writeText, type RunDirectory } from "../stored-runs/results-folder.js";
import { coverageOf, type Coverage } from "./coverage.js";
import { noProgress } from "../progress.js";
import type { RunRecord } from "../run-record.js";
import { isDiskFull } from "../disk-full.js";
import type { Environment } from "../environment.js";
import type { PreparedTest } from "../prepare/test.js";
import type { RunInput } from "../run-options.js";
import { reachedBy, type Reached } from "./reached.js";
import { reportInputOf, type ReportOfRun } from "./report-input.js";
import { circumstancesOf, verdictOf } from "./verdict.js";
import { DamagedFile, withStoredFile } from "../stored-runs/damage.js";
import { hashOf, storeVerdict } from "../stored-runs/run-files.js";

export interface JudgedRun {
  readonly verdict: Verdict;
  readonly summary: ReportSummary;
  /** Which faults hit which operations. */
  readonly coverage: Coverage;
  readonly reached: Reached;
  /** The sentences that tell what the first violation is, and how it came about. Empty if there is none. */
  readonly story: readonly string[];
  /** The advice and the remarks that stand apart from the story of an id. */
  readonly notes: readonly string[];
  /** The sentences of `story` and `notes`, by their subject, and the promise that was broken. */
  readonly storyParts: StoryParts;
}

/** What the judge needs of the folder of a run. */
export interface JudgedFiles {
  readonly directory: RunDirectory;
  readonly environment: Environment;
  /** The hash of what the run has written to its history file, or null if it could not write all. */
  readonly historySha256: string | null;
  /** The history in the form that the report needs, if that was prepared during the load. */
  readonly packed: PackedHistory | null;
}

/** Makes the verdict of a run, and the files that follow from it, in this process or in another one. */
export type Judge = (input: RunInput, files: JudgedFiles, record: RunRecord) => Promise<JudgedRun>;

type JudgedInput = PreparedTest & Pick<RunInput, "observer" | "memory" | "rerun" | "next">;

export interface Judging {
  /**
   * Calls the synchronous check of the history. A caller that owns the process can let a signal break it off. The verdict
   * and the report are written outside of it, because a signal must not discard a verdict that is already stored.
   */
  around<Result>(work: () => Result): Promise<Result>;
  /** Whether a batch has started the run. */
  readonly isOfBatch?: boolean;
}

export const judgeHere =
  (judging: Judging): Judge =>
  (input, files, record) =>
    judgeRun(input, files, record, judging);

/** Whether a verdict has anything that a hunt may show as a find. */
const hasFind = (verdict: Verdict): boolean =>
  failuresOf(verdict).length > 0 ||
  verdict.unknown.some(({ suspected, withheld }) => (suspected ?? withheld) !== undefined);

/**
 * Judges the history, and writes the verdict, the decided logs, the faults, the history as EDN and the report.
 * Rejects with ClusterError if the disk was full at any time: the nodes share that disk, so their failures would prove
 * nothing.
 */
export async function judgeRun(
  input: JudgedInput,
  folder: JudgedFiles,
  record: RunRecord,
  judging: Judging,
): Promise<JudgedRun> {
  let { diskFull } = record;
  try {
    const { verdict, historySha256 } = await judging.around(() => judgeHistory(input, folder, record));
    storeVerdict(folder.directory, verdict, historySha256);
    const coverage = coverageOf(record.history, input.workload.functions);
    const reached = reachedBy({ verdict, record, systemChecker: input.system.checker?.name }, input.plan.workload.name);

    input.observer.progress(noProgress(input.plan, "report"));
    const { directory } = folder;
    const faults = gatherFaults(record.history.others);
    const hadFaults = faults.some(({ state }) => state !== "skipped");
    const next = await input.next({ verdict, directory, hadFaults, isVirtual: input.on.isVirtual === true });
    const result = { verdict, rerun: input.rerun(directory.planFile), next };
    const summary = summaryOf({ ...result, faults });

    // Few people open the many runs of a hunt that have found nothing, and `minos report` writes their pages then.
    const isOfHunt = judging.isOfBatch === true && input.memory !== null;
    const writeForReaders = () => {
      writeEdn(input, directory, record, verdict);
      return writeReportOfRun(input, folder, record, result);
    };
    const story = isOfHunt && !hasFind(verdict) ? null : unlessItHidesViolation(input, verdict, writeForReaders);
    const told = story === null ? { story: [], notes: [] } : { story: sentencesOf(story), notes: notesOf(story) };
    if (diskFull === null) return { verdict, summary, coverage, reached, ...told, storyParts: storyPartsOf(story) };
  } catch (error) {
    if (diskFull === null && !isDiskFull(error)) {
      // A CertificateMismatch means that a second, independent check contradicts the verdict. Such an error is
      // completed with the path of the history, so that it can be reported.
      throw error instanceof CertificateMismatch ? error.keptAt(folder.directory.historyFile) : error;
    }
    diskFull ??= messageOf(error);
  }

  throw new ClusterError(
    `the disk is full: ${diskFull}`,
    `make room, then judge what was recorded with: minos check ${quoted(folder.directory.path)}`,
  );
}

/** Calls `write`. If the verdict is a violation, an error becomes a note, so that it does not replace the verdict. */
function unlessItHidesViolation<T>({ observer }: JudgedInput, { valid }: Verdict, write: () => T): T | null {
  try {
    return write();
  } catch (error) {
    // A full disk may have caused the violation.
    if (valid !== false || isDiskFull(error)) throw error;
    observer.note(`the report could not be written: ${messageOf(error)}`);
    return null;
  }
}

/** For the measures of test strength, a read is near a fault within this many election time-outs. */
const nearFaultInElectionTimeouts = 5;

/** Checks the history, and completes its files. Returns the verdict, and the hash of the file that it is about. */
function judgeHistory(input: JudgedInput, folder: JudgedFiles, record: RunRecord) {
  const { plan, system, observer } = input;
  const { directory } = folder;
  const { history } = record;

  for (const { node, decisions } of record.decisions) {
    writeText(join(directory.path, "nodes", node, "decisions.jsonl"), jsonLines(decisions));
  }
  observer.progress(noProgress(plan, "check"));

  // The verdict is about the history in memory, so the file must hold the same.
  const fileHash = withStoredFile(directory.historyFile, () => hashOf(directory.historyFile));
  if (folder.historySha256 !== null && fileHash.copy().digest("hex") !== folder.historySha256) {
    throw new DamagedFile(directory.historyFile, "was changed while the run wrote it");
  }

  const unmasked = verdictOf(record, input, history, {
    ...(plan.requirements_not_asked === undefined ? {} : { waivedRequirements: plan.requirements_not_asked }),
    corruptions: { seed: plan.seed },
    nearFaultNs: nearFaultInElectionTimeouts * system.timing.electionTimeoutMs * 1e6,
  });
  // All decisions are made, so from here on a mask changes only what is shown.
  const verdict = redactedValue(unmasked);

  // The file still lacks its last event, the end of the run, because that line also carries the findings.
  const findings = findingsOf(verdict, history, circumstancesOf(record, input));
  const lastEvent = history.others.at(-1);
  const hasEnd = lastEvent?.type === "phase" && lastEvent.phase === "end";
  const lastLine = jsonLines(hasEnd ? [maskedEvent({ ...lastEvent, findings })] : []);
  appendFileSync(directory.historyFile, lastLine);

  writeText(directory.faultsFile, jsonLines(history.others.filter((event) => event.type === "fault").map(maskedEvent)));
  return { verdict, historySha256: fileHash.update(lastLine).digest("hex") };
}

/** A longer history is not written as EDN, because that would take more time than all other work after the run. */
const maxOperationsInEdn = 250_000;

/** Writes the history in Jepsen's format, or tells the user how to get it. */
function writeEdn({ observer }: JudgedInput, directory: RunDirectory, { history }: RunRecord, verdict: Verdict): void {
  const ednPieces = ednWriter();
  if (ednPieces === undefined) return;

  if (history.length <= maxOperationsInEdn) {
    writeText(directory.ednFile, ednPieces(history.events, verdict.valid));
    return;
  }
  observer.note(`a run this long gets no history.edn; to write it: minos report ${quoted(directory.path)} --edn FILE`);
}

/** Returns the story of the violation, or null if there is none. */
function writeReportOfRun(
  input: JudgedInput,
  folder: JudgedFiles,
  { history, samples }: RunRecord,
  result: Pick<ReportOfRun, "verdict" | "rerun" | "next">,
) {
  const { plan, system } = input;
  const { directory, environment } = folder;
  const subject = input.subject ?? { title: systemOfPlan(plan, system.clientCommand) };
  const report = reportInputOf({ directory, plan, environment, samples, ...result });

  // A report with a trace of messages draws a diagram, which needs the events as objects. Any other report can use the
  // compact form that was prepared during the load (see `RunFolder.packWhileRecording`).
  const packed = report.trace === undefined ? folder.packed : null;
  return writeReport(directory.reportFile, { ...report, subject, events: packed ?? history.events });
}
