// Reads and writes regressions. A regression keeps a fixed bug from coming back: it is a folder with the run that
// showed the bug (`replay.json` or `plan.json`), and `regression.json`, which says what to expect of that run.
//
// A test that passes proves little if it can no longer fail. So most regressions name a known-bad build: a version of
// the system that still has the bug. `minos ci` requires that the current build passes, and that the known-bad build
// fails.
// Each kind of regression is a `RegressionKind`, and `kinds.ts` lists them. The schemas below are those of the base.
import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import { unknownName, UsageError, orElse } from "../../../common/index.js";
import { bugFields, quoted, readJson, writeJson } from "../../../run/index.js";
import { isPath, readPlanFields, withContext } from "../../../plan/index.js";
import type { Row } from "../../results/results.js";
import { convertedRegression } from "./earlier-regressions.js";
import { measureNames } from "./measures.js";
import type { RepeatObserver } from "../trials/repeater.js";
import type { Outcome } from "./check.js";
import type { CiContext } from "./cluster-runs.js";

const text = v.pipe(v.string(), v.nonEmpty());
const strings = v.pipe(v.array(text), v.minLength(1));
const integerFrom = (min: number) => v.pipe(v.number(), v.safeInteger(), v.minValue(min));
const seeds = v.pipe(v.array(integerFrom(0)), v.minLength(1));
const positive = v.pipe(v.number(), v.finite(), v.gtValue(0));

/** The fields with which every `regression.json` begins. */
export const formatFields = { format: "minos-regression", version: 2 } as const;

/** The fields that all kinds have. */
const common = {
  format: v.literal(formatFields.format),
  version: v.literal(formatFields.version),
  /** What went wrong, in a sentence. */
  title: text,
  /** How long the regression took when it was created. `minos ci` plans its budget with this. */
  took_ms: v.pipe(v.number(), v.minValue(0)),
};

/** The fields of the kinds that have a known-bad build. */
const withKnownBad = {
  ...common,
  /**
   * The build that must fail: the id of a mutant (a deliberate bug of the included store), or the path of a patch
   * (`docs/simulation.md`) or of a module, relative to the regression's folder.
   */
  known_bad: text,
};

/** The parts from which each kind builds its schema. */
export const regressionFields = { common, withKnownBad, strings, integerFrom };

/** The cost of operations under `plan.json`. */
export const performanceSchema = v.object({
  ...withKnownBad,
  kind: v.literal("performance"),
  measure: v.picklist(measureNames),
  /**
   * The measured cost of the current build when the regression was created. In simulation it has the measure's unit.
   * On real clusters it is the ratio to the cost of the known-bad build, because machines differ in speed.
   */
  baseline: positive,
  /** The relative increase that counts as noise. Twice as much counts as slower. */
  band: positive,
  seeds,
});

/** Trials of `plan.json`, which failed on a real cluster. A known-bad build is optional. */
export const repeatsSchema = v.object({
  ...common,
  known_bad: v.exactOptional(withKnownBad.known_bad),
  kind: v.literal("repeats"),
  ...bugFields,
  /** The bug is still open, so the regression is expected to fail (docs/ci.md#park-an-open-bug). */
  parked: v.exactOptional(v.boolean()),
  /** While the system had the bug, it failed this often in so many trials, which were spread over so many clusters. */
  measured: v.object({ failures: integerFrom(1), trials: integerFrom(1), clusters: integerFrom(1) }),
  /** What a trial must do, and what its checks must look at, in order to count (`../trials/measurement.ts`). */
  effects: v.array(text),
  /**
   * The system must also be valid if the faults are stretched until the longest lasts this long. With 0, they are not stretched.
   * Default: the length that `minos ci add` would choose for the plan.
   */
  longer_fault_ms: v.exactOptional(integerFrom(0)),
  /** If a read of a start has failed, a fix is accepted once this many of the start's other reads were tried. Default: all must be. */
  max_other_reads: v.exactOptional(integerFrom(0)),
  /** The links of the known bugs that may keep a varied fault from being tested. Default: none may. */
  may_be_hidden_by: v.exactOptional(v.array(text)),
  /** The system must be valid in this many trials, which must be spread over at least so many clusters. */
  clean: v.object({ trials: integerFrom(1), clusters: integerFrom(1) }),
});

const commonSchema = v.object({ ...common, kind: text, known_bad: v.exactOptional(withKnownBad.known_bad) });

/** What every `regression.json` holds. Its kind has further fields. */
export type RegressionFile = v.InferOutput<typeof commonSchema>;

/** Where a regression is stored. Its name is that of its folder. */
export interface RegressionLocation {
  readonly name: string;
  readonly folder: string;
}

export type Regression = RegressionFile & RegressionLocation;
export type PerformanceRegression = v.InferOutput<typeof performanceSchema> & RegressionLocation;
export type RepeatsRegression = v.InferOutput<typeof repeatsSchema> & RegressionLocation;

export interface RenewOptions {
  /** How long to search for the bug. */
  readonly huntMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

/** One run for several regressions. The first call of `outcomeOf` makes it. */
export interface SharedRun<R extends Regression = Regression> {
  readonly hasBegun: boolean;
  outcomeOf(regression: R, context: CiContext): Promise<Outcome>;
}

/** A kind of regression. Its methods get only regressions of that kind. */
export interface RegressionKind<R extends Regression = Regression> {
  /** The value of `kind` in `regression.json`. */
  readonly name: R["kind"];
  /** Reads the regression in a folder. Throws UsageError. */
  read(location: RegressionLocation): R;
  /** The rows with which `minos ci add` says what `minos ci` will require of a new regression. */
  requirementsOf?(regression: R): readonly Row[];
  /** Runs the regression. A rejection means that Minos failed, not the system. */
  perform(regression: R, context: CiContext): Promise<Outcome>;
  /** Present if several regressions of this kind can get their outcomes from one run. Those with equal keys do. */
  readonly sharing?: {
    keyOf(regression: R): string;
    runOf(regressions: readonly R[]): SharedRun<R>;
  };
  /** Present if `minos ci renew` can search for another run that shows the bug. */
  readonly renewal?: {
    /** Why the regression no longer detects its bug, or null if it still does. */
    whyNeeded(regression: R): Promise<string | null>;
    /** Rewrites the regression's folder. Throws UsageError if the bug is not found. */
    perform(regression: R, options: RenewOptions): Promise<RegressionFile>;
  };
}

/** Returns a test of whether a regression is of this kind. */
export const isOfKind =
  <R extends Regression>({ name }: RegressionKind<R>) =>
  (regression: Regression): regression is R =>
    regression.kind === name;

const namePattern = /^[a-z0-9][a-z0-9-]{0,79}$/;

/** Selects the named regression, or all. Throws UsageError for an unknown name. */
export function chosenRegressions(regressions: readonly Regression[], only: string | undefined): readonly Regression[] {
  if (only === undefined) return regressions;
  const names = regressions.map(({ name }) => name);
  if (!names.includes(only)) throw unknownName("regression", only, names);
  return regressions.filter(({ name }) => name === only);
}

/** Reads the `regression.json` of a folder by a schema. Throws a UsageError that names the file and the field. */
export function readRegressionFile<File>(schema: v.GenericSchema<unknown, File>, location: RegressionLocation) {
  const path = join(location.folder, "regression.json");
  const parsed = v.safeParse(schema, convertedRegression(readJson(path)));
  if (parsed.success) return { ...parsed.output, ...location };

  const [issue] = parsed.issues;
  throw new UsageError(
    `${path} is not a valid regression: ${v.getDotPath(issue) ?? "file"}: ${issue.message}`,
    "docs/ci.md describes the kinds of regressions",
  );
}

/** The folder of regressions, unless `--regressions` names another one. */
export const defaultRegressions = "regressions";

/** The command that runs the regression in this folder, and with `withOthers` also the regressions beside it. */
export function commandOfRegression(folder: string, { withOthers = false } = {}): string {
  const root = dirname(folder) === defaultRegressions ? "" : ` --regressions ${quoted(dirname(folder))}`;
  const plan = orElse({}, () => readPlanFields(join(folder, "plan.json")));
  const only = withOthers ? "" : ` --only ${quoted(basename(folder))}`;
  return withContext(`minos ci${root}${only}`, plan);
}

/** The id of the known-bad build, or its path from the working directory. */
export function knownBadBuildOf({
  known_bad: knownBad,
  folder,
}: Pick<PerformanceRegression, "known_bad" | "folder">): string {
  return isPath(knownBad) ? join(folder, knownBad) : knownBad;
}

/** A new regression that is not written yet. */
export interface RegressionDraft {
  readonly file: RegressionFile;
  /** The run that showed the bug, and the name of its file. */
  readonly run: unknown;
  readonly runFile: "plan.json" | "replay.json";
  /** Sentences that the user should read, such as which paths work only on this machine. */
  readonly notes?: readonly string[];
}

/** What a mode needs to make a regression. */
export interface DraftInput extends CiContext, RepeatObserver {
  /** The folder that the regression will get. */
  readonly folder: string;
  /** The build that has the bug, or null if there is none besides the current one. */
  readonly knownBad: string | null;
  /** The time for measuring how often a real run fails. */
  readonly budgetMs: number;
  /** Whether the bug stays open for now, so that its regression is expected to fail. */
  readonly park?: boolean;
}

/** The error for a failed run at `path` that cannot become a regression without a known-bad build. */
export const noKnownBad = (path: string): UsageError =>
  new UsageError(
    `${path} needs a build that still has the bug, so that Minos can confirm that the regression detects it`,
    "fix the system, and then add --known-bad PATCH.json with a patch that reverts the fix (docs/ci.md)",
  );

/** Writes a regression's folder, with a copy of the `patch` if there is one. Removes a new folder on failure. */
export function writeRegression(folder: string, { file, run, runFile }: RegressionDraft, patch?: string): void {
  const isNew = mkdirSync(folder, { recursive: true }) !== undefined;
  try {
    if (patch !== undefined) copyFileSync(patch, join(folder, basename(patch)));
    writeJson(join(folder, runFile), run);
    // Written last, because this file makes the folder a regression.
    writeJson(join(folder, "regression.json"), file);
  } catch (error) {
    if (isNew) rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}

/** Throws UsageError for a name that is taken or not fit for a folder. */
export function regressionFolder(root: string, name: string): string {
  if (!namePattern.test(name))
    throw new UsageError(
      `"${name}" cannot be the name of a regression`,
      "give --name up to 80 lower-case letters, digits and dashes",
    );
  const folder = join(root, name);
  if (existsSync(folder))
    throw new UsageError(`the regression ${folder} already exists`, "choose another name with --name");
  return folder;
}

/** The processor time of this process since `before`. It depends much less on the machine's load than wall time. */
export function processorMsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return Math.ceil((user + system) / 1000);
}
