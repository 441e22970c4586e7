// Reads and writes regressions. A regression keeps a fixed bug from coming back: it is a folder with the run that
// showed the bug (`replay.json` or `plan.json`), and `regression.json`, which says what to expect of that run.
//
// A test that passes proves little if it can no longer fail. So most regressions name a known-bad build: a version of
// the system that still has the bug. `minos ci` requires that the current build passes, and that the known-bad build
// fails.
// The schemas below describe the four kinds of regression.
import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import { unknownName, UsageError, orElse } from "../../../common/index.js";
import { quoted, readJson, writeJson, foldersIn } from "../../../run/index.js";
import { readReplayFile, type ReplayFile } from "../../../extensions/simulation/replay/replay-file.js";
import { isPath, readPlanFields, withContext } from "../../../plan/index.js";
import { measureNames } from "./measures.js";

const text = v.pipe(v.string(), v.nonEmpty());
const strings = v.pipe(v.array(text), v.minLength(1));
const integerFrom = (min: number) => v.pipe(v.number(), v.safeInteger(), v.minValue(min));
const seeds = v.pipe(v.array(integerFrom(0)), v.minLength(1));
const positive = v.pipe(v.number(), v.finite(), v.gtValue(0));

/** The fields with which every `regression.json` begins. */
export const formatFields = { format: "minos-regression", version: 1 } as const;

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

/** A simulated run with its schedule of faults, in `replay.json`. */
const schedule = v.object({
  ...withKnownBad,
  kind: v.literal("schedule"),
  /** The known-bad build must show a violation of one of these classes. */
  classes: strings,
  /**
   * The verdict that the current build must get. A shrunk run is often too small to be valid, for example because it
   * has no final reads. "no violation" also accepts an unknown verdict, if the run's small size is its only reason.
   */
  expect: v.picklist(["valid", "no violation"]),
  /**
   * How often each event of the simulation, such as `receive Prepare`, must at least occur in both builds. This shows
   * that the faults still reach the code that had the bug.
   */
  events: v.pipe(v.record(v.string(), integerFrom(1)), v.minEntries(1)),
});

/** The cost of operations under `plan.json`. */
const performance = v.object({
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
const repeats = v.object({
  ...common,
  known_bad: v.exactOptional(withKnownBad.known_bad),
  kind: v.literal("repeats"),
  classes: strings,
  /** The fingerprints of failed assertions. The known-bad build must fail one of these, and not just any assertion. */
  fingerprints: v.exactOptional(strings),
  /** The known-bad build must show a split brain, and not just any loss. */
  split_brain: v.exactOptional(v.literal(true)),
  /** While the system had the bug, it failed this often in so many trials, which were spread over so many clusters. */
  measured: v.object({ failures: integerFrom(1), trials: integerFrom(1), clusters: integerFrom(1) }),
  /** What a trial must do, and what its checks must look at, in order to count (`../trials/measurement.ts`). */
  effects: v.array(text),
  /** The system must also be valid if the faults are stretched until the longest lasts this long. */
  longer_fault_ms: v.exactOptional(integerFrom(1)),
  /** The system must be valid in this many trials, which must be spread over at least so many clusters. */
  clean: v.object({ trials: integerFrom(1), clusters: integerFrom(1) }),
});

/** The failing run that a hunt has found in a Maelstrom program, in `replay.json`. It has no known-bad build. */
const huntedCase = v.object({ ...common, kind: v.literal("case"), classes: strings });

const regression = v.variant("kind", [schedule, huntedCase, performance, repeats]);

export type RegressionFile = v.InferOutput<typeof regression>;

/** Where a regression is stored. Its name is that of its folder. */
interface Location {
  readonly name: string;
  readonly folder: string;
}
export type ScheduleRegression = v.InferOutput<typeof schedule> & Location & { readonly replay: ReplayFile };
export type PerformanceRegression = v.InferOutput<typeof performance> & Location;
export type RepeatsRegression = v.InferOutput<typeof repeats> & Location;
export type CaseRegression = v.InferOutput<typeof huntedCase> & Location & { readonly replay: ReplayFile };
export type Regression = ScheduleRegression | CaseRegression | PerformanceRegression | RepeatsRegression;

/** Whether the regression stores its run as `replay.json`. The other kinds have a `plan.json`. */
const hasReplay = (file: RegressionFile) => file.kind === "schedule" || file.kind === "case";

const maxRegressions = 1_000;
const namePattern = /^[a-z0-9][a-z0-9-]{0,79}$/;

/** Reads all regressions, sorted by name. Throws UsageError naming the folder. */
export function readRegressions(root: string): readonly Regression[] {
  const names = foldersIn(root).toSorted();
  if (names.length > maxRegressions)
    throw new UsageError(
      `${root} holds more than ${maxRegressions} regressions, which is the limit`,
      "remove those that you no longer need",
    );
  if (names.length === 0)
    throw new UsageError(
      `the folder "${root}" has no regressions`,
      "a regression is a failed run that you keep (docs/ci.md); find one with a hunt, and keep it with: minos ci add RUN",
    );
  return names.map((name) => readRegression(root, name));
}

/** Selects the named regression, or all. Throws UsageError for an unknown name. */
export function chosenRegressions(regressions: readonly Regression[], only: string | undefined): readonly Regression[] {
  if (only === undefined) return regressions;
  const names = regressions.map(({ name }) => name);
  if (!names.includes(only)) throw unknownName("regression", only, names);
  return regressions.filter(({ name }) => name === only);
}

function readRegression(root: string, name: string): Regression {
  const folder = join(root, name);
  const path = join(folder, "regression.json");
  const parsed = v.safeParse(regression, readJson(path));
  if (!parsed.success) {
    const [issue] = parsed.issues;
    throw new UsageError(
      `${path} is not a valid regression: ${v.getDotPath(issue) ?? "file"}: ${issue.message}`,
      "docs/ci.md describes the fields of each kind of regression",
    );
  }

  const file = parsed.output;
  if (!hasReplay(file)) return { ...file, name, folder };
  return { ...file, name, folder, replay: readReplayFile(join(folder, "replay.json")) };
}

/** The folder of regressions, unless `--regressions` names another one. */
export const defaultRegressions = "regressions";

/** The command that runs only the regression in this folder. */
export function commandOfRegression(folder: string): string {
  const root = dirname(folder) === defaultRegressions ? "" : ` --regressions ${quoted(dirname(folder))}`;
  const plan = orElse({}, () => readPlanFields(join(folder, "plan.json")));
  return withContext(`minos ci${root} --only ${quoted(basename(folder))}`, plan);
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
  /** The replay file of a schedule or a case, or else the plan. */
  readonly run: unknown;
}

/** Writes a regression's folder, with a copy of the `patch` if there is one. Removes a new folder on failure. */
export function writeRegression(folder: string, { file, run }: RegressionDraft, patch?: string): void {
  const isNew = mkdirSync(folder, { recursive: true }) !== undefined;
  try {
    if (patch !== undefined) copyFileSync(patch, join(folder, basename(patch)));
    writeJson(join(folder, hasReplay(file) ? "replay.json" : "plan.json"), run);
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
