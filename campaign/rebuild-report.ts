// Builds the report of a stored run again from its files. If the verdict is missing, damaged or about another history,
// the history is judged again for the report. `verdict.json` is never replaced, because it may hold a violation that no
// history shows, such as a crash.
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { composeValidity, type Verdict } from "../checker/index.js";
import type { StatusSample } from "../cluster/index.js";
import { fromHere } from "../common/index.js";
import type { HistoryDocument } from "../history/index.js";
import { gatherFaults, writeReport, type ReportInput } from "../reports/index.js";
import { judgeDocument, nextCommandsOf, reportSubjectOf, rerunLine, rerunOfStored } from "../plan/index.js";
import {
  DamagedFile,
  orDamage,
  readJsonLines,
  readStored,
  readStoredHistory,
  readStoredPlan,
  readStoredVerdict,
  reportInputOf,
  storedNodes,
  type Environment,
  type Plan,
  type RunDirectory,
} from "../run/index.js";

export interface StoredReport extends ReportInput {
  readonly plan: Plan;
  /**
   * The history as it was read. Unlike `events`, it keeps the order of each event's fields, so it can be hashed and
   * compared with the hash in a replay file.
   */
  readonly document: HistoryDocument;
  /** Whether the history was judged again. The verdict's summary then says why. */
  readonly judgedAgain: boolean;
}

const environmentSchema = v.object({ provenance: v.object({}), clock_zero_unix_ms: v.nullish(v.number()) });
const sampleSchema = v.object({
  time_ns: v.number(),
  node: v.string(),
  status: v.nullable(v.object({ groups: v.array(v.object({ group: v.number(), members: v.array(v.string()) })) })),
});

/** Writes the report to `page`, and returns its data, from which the caller may draw diagrams. Throws DamagedFile. */
export function rebuildReport(directory: RunDirectory, page = directory.reportFile): StoredReport {
  const input = readReport(directory);
  writeReport(page, input);
  return input;
}

/** Reads what the report shows. Throws DamagedFile if the plan or the history is unusable. */
export function readReport(directory: RunDirectory): StoredReport {
  const plan = readStoredPlan(directory);
  const document = readStoredHistory(directory);
  const stored = orDamage(() => readStoredVerdict(directory));
  const judgedAgain = stored instanceof DamagedFile;
  const verdict = judgedAgain ? judgeAgain(document, plan, stored.brief) : stored;

  const environment = orDamage(() => readStored(directory.environmentFile, environmentSchema) as Environment);
  const { provenance = null, virtual_time: isVirtual = false } = environment instanceof DamagedFile ? {} : environment;
  const rerun = existsSync(directory.replayFile)
    ? rerunOfStored(fromHere(directory.path))
    : rerunLine(plan, provenance, directory.planFile);
  const hadFaults = gatherFaults(document.packed.others).some(({ state }) => state !== "skipped");
  const next = nextCommandsOf(plan, { verdict, directory, hadFaults, isVirtual });
  const samples = readStatuses(directory);
  const input = reportInputOf({ directory, plan, environment, verdict, samples, rerun, next });
  return { ...input, events: document.packed.events, document, plan, subject: reportSubjectOf(plan), judgedAgain };
}

/**
 * Judges a stored history. The result is a violation or unknown, but never valid, because the checks of availability,
 * of the replicas and of the workload need the running system. `why` says what is wrong with the stored verdict.
 */
function judgeAgain(document: HistoryDocument, plan: Plan, why: string): Verdict {
  const budget = { timeMs: plan.checker.time_ms, memoryMb: plan.checker.memory_mb };
  const message = "a history alone cannot show that a run is valid";
  const ofHistory = judgeDocument(document, { asked: {}, budget }).verdict;

  const unknown = [...ofHistory.unknown, { code: "not-applicable" as const, message }];
  const verdict = { ...ofHistory, valid: composeValidity([ofHistory.valid, "unknown"]), unknown };
  const summary = ofHistory.valid === true ? `Unknown: no violation was found, but ${message}.` : ofHistory.summary;
  const note = `${why}, so Minos judged the history again`;
  return { ...verdict, summary: `${summary} ${note}.`, warnings: [note, ...verdict.warnings] };
}

/** Reads the statuses, such as role and leader, that the runner polled from all nodes. Damaged lines are skipped. */
export function readStatuses(directory: RunDirectory): readonly StatusSample[] {
  return storedNodes(directory).flatMap(
    (node) =>
      readJsonLines(join(directory.path, "nodes", node, "status.jsonl"), sampleSchema) as readonly StatusSample[],
  );
}
