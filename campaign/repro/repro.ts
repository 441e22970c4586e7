// A repro is a failure that can be run again: the plan of the failed run, and the signature by which the same failure
// is recognised in a new run (`run/judge/signature.ts`). Shrinking, replays and regressions all start from one.
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { failuresOf, type Validity, type Violation } from "../../checker/index.js";
import { checkedPlan, parseContent, sourceOf } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import {
  noFailure,
  noRequirements,
  readJson,
  readStoredVerdict,
  runDirectoryAt,
  signatureOf,
  type Plan,
  type Signature,
} from "../../run/index.js";
import { classesOf } from "../batch/run-summary.js";
import { modesOfExtensions } from "../extension.js";

/** `P` is the form in which a runner takes the plan, such as the path of its file. */
export interface Repro<P = Plan> {
  readonly plan: P;
  readonly signature: Signature;
}

/** A repro together with what its files say about the recorded run. */
export interface StoredRepro extends Repro {
  /** The file or folder that it was read from. */
  readonly path: string;
  /** Absent if the run did not end. */
  readonly valid?: Validity;
  readonly summary: string;
  /** The classes of all recorded violations, the worst first. */
  readonly classes: readonly string[];
  /** The fingerprints of all recorded violations. Absent for a regression, and for a run that did not end. */
  readonly fingerprints?: readonly string[] | undefined;
  /** The recorded violations in full. Only the folder of a run has them. */
  readonly violations?: readonly Violation[];
  /** Writes the files that a replay file embeds to a folder below `parent`. Returns the plan, which then names them. */
  readonly unpack?: (parent: string) => Plan;
}

const regressionSchema = v.object({
  title: v.string(),
  classes: v.optional(v.array(v.string()), []),
  split_brain: v.optional(v.boolean()),
});

/**
 * Reads a replay file, or the folder of a run or of a regression. Throws a UsageError that names the file.
 * Two checks are left to the caller: that the plan runs no untrusted code (`assertNoCode`), and that the run had
 * a violation (`assertViolation`).
 */
export function readRepro(path: string): StoredRepro {
  const repro = readRecordedRun(path);
  const regressionFile = join(path, "regression.json");
  if (!existsSync(regressionFile)) return { ...repro, path };

  // In the folder of a regression, `regression.json` says which failure to expect.
  const {
    title,
    classes,
    split_brain: isSplitBrain,
  } = parseContent(regressionSchema, readJson(regressionFile), regressionFile);
  const expected = { path, valid: classes.length === 0, summary: repro.summary || title };
  return { ...repro, ...expected, classes, signature: { classes, isSplitBrain }, fingerprints: undefined };
}

function readRecordedRun(path: string): StoredRepro {
  for (const { replayFiles } of modesOfExtensions()) {
    const repro = replayFiles?.read(path) ?? null;
    if (repro !== null) return repro;
  }
  return readRunFolder(path);
}

function readRunFolder(path: string): StoredRepro {
  const directory = runDirectoryAt(path);
  const planFile = join(path, "plan.json");
  const plan = checkedPlan(withAllRequirements(readJson(planFile), path), planFile);
  if (!existsSync(directory.verdictFile)) return { path, plan, signature: noFailure, summary: "", classes: [] };

  const verdict = readStoredVerdict(directory);
  const { valid, summary } = verdict;
  const violations = failuresOf(verdict);
  const signature = signatureOf(violations);
  const classes = classesOf({ violations });
  const fingerprints = [...new Set(violations.map(({ fingerprint }) => fingerprint))];
  return { path, plan, signature, valid, summary, classes, fingerprints, violations };
}

/** The plan of a regression may leave requirements of test strength to `minos run`. As a repro, it has none of these. */
function withAllRequirements(plan: unknown, path: string): unknown {
  if (!existsSync(join(path, "regression.json")) || !v.is(hasRequirements, plan)) return plan;
  return { ...plan, requirements: { ...noRequirements, ...plan.requirements } };
}

const hasRequirements = v.looseObject({ requirements: v.record(v.string(), v.unknown()) });

/** Whether the recorded run had a violation, or something overdue that a repeat can look for. */
export const hasFailure = ({ valid, violations = [] }: StoredRepro): boolean =>
  valid === false || violations.length > 0;

/** Throws UsageError unless the recorded run had such a failure. */
export function assertViolation(repro: StoredRepro): void {
  const { path, valid, summary } = repro;
  if (valid === undefined)
    throw new UsageError(`${path} has no verdict: its run did not end`, "give a run that has ended with a violation");
  if (!hasFailure(repro))
    throw new UsageError(`${path} holds no violation, so there is no failure to reproduce`, summary);
}

/** Throws UsageError unless the recorded run had a violation that another build of its system could fix. */
export function assertBugOfBuild(repro: StoredRepro): void {
  const { path, plan } = repro;
  if (sourceOf(plan).isEditedInPlace) throw noBuildsToCompare(path);
  assertViolation(repro);
  // In a canary run, Minos itself has falsified answers.
  if (plan.canary !== undefined)
    throw new UsageError(
      `${path} is a canary run: Minos falsified some answers on purpose, so its violation is no bug of the system`,
      "name a run that was made without --canary",
    );
}

/** The error for a Maelstrom program. Minos knows only its current files, and so cannot compare two builds of it. */
export const noBuildsToCompare = (path: string): UsageError =>
  new UsageError(
    `${path} is the plan of a Maelstrom program, and Minos cannot compare two builds of such a program`,
    "to repeat this run, use minos run --plan; to keep a regression, give minos ci add only the replay file that minos hunt --program writes",
  );
