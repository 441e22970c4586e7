// The failure to look for. A run with another failure is inconclusive: it may have ended too early.
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { readJson, readStoredVerdict, runDirectoryAt, UsageError, type Plan } from "../../../run/index.js";
import { checkedPlan, parseContent } from "../../../plan/index.js";
import { classesOf } from "../../batch/run-summary.js";
import { readReplayFile } from "../replay-file.js";

export interface Failure {
  readonly classes: readonly string[];
  /** Null if the record has none. Until they are known, any violation of the classes counts. */
  readonly fingerprints: readonly string[] | null;
}

export interface RecordedFailure {
  readonly plan: Plan;
  readonly failure: Failure;
  readonly summary: string;
}

const violated = v.object({ title: v.string(), classes: v.array(v.string()) });

/** Reads a replay file, or the folder of a stored run or regression. Throws UsageError. */
export function readFailure(path: string): RecordedFailure {
  const recorded = failureAt(path);
  refuseProgram(recorded.plan, path);
  return recorded;
}

/** Throws UsageError for the plan of a program. */
export function refuseProgram({ program }: Plan, path: string): void {
  if (program !== undefined)
    throw new UsageError(
      `${path} is the plan of a program, which has no builds to compare`,
      "repeat a run with minos run --plan; minos ci add takes the replay file of minos hunt --program",
    );
}

function failureAt(path: string): RecordedFailure {
  const at = (name: string): string => join(path, name);
  if (existsSync(at("regression.json"))) {
    const { classes, title } = parseContent(violated, readJson(at("regression.json")), at("regression.json"));
    const { plan, summary } = existsSync(at("replay.json"))
      ? readReplayFile(at("replay.json"))
      : { plan: checkedPlan(readJson(at("plan.json")), at("plan.json")), summary: title };
    return { plan, summary, failure: { classes, fingerprints: null } };
  }
  if (existsSync(at("verdict.json"))) return ofStoredRun(path);
  if (existsSync(at("replay.json"))) return ofReplayFile(at("replay.json"));
  if (existsSync(at("plan.json"))) throw new UsageError(`${path} has no verdict: its run did not end`);
  return ofReplayFile(path);
}

function ofReplayFile(path: string): RecordedFailure {
  const { plan, summary, classes, fingerprints = null, valid } = readReplayFile(path);
  if (valid !== false) throw new UsageError(`${path} holds no violation: there is nothing to look for`);
  return { plan, summary, failure: { classes, fingerprints } };
}

function ofStoredRun(path: string): RecordedFailure {
  const plan = checkedPlan(readJson(join(path, "plan.json")), join(path, "plan.json"));
  const { valid, violations, summary } = readStoredVerdict(runDirectoryAt(path));
  if (valid !== false) throw new UsageError(`${path} holds no violation: there is nothing to look for`, summary);
  if (plan.canary !== undefined) throw new UsageError(`${path}: its clients lied, and the system is not to blame`);
  const fingerprints = [...new Set(violations.map(({ fingerprint }) => fingerprint))];
  return { plan, summary, failure: { classes: classesOf({ violations }), fingerprints } };
}
