// Reads and writes replay files. A replay file holds the plan and the result of one simulated run. A simulation is
// deterministic, so the plan is enough to get the same history again, and the file stores only the history's hash.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";
import type { fields } from "../../../nemesis/index.js";
import {
  patchSchema,
  readPatch,
  commandOnFile,
  checkedPlan,
  isVirtualBackend,
  nextCommandsOf,
  parseContent,
  patchFileOf,
  sourceOf,
  storedTest,
  withKnownBad,
} from "../../../plan/index.js";
import { UsageError } from "../../../common/index.js";
import {
  assertNotOutdated,
  makeFolder,
  readJson,
  readStoredHistory,
  run as runTest,
  signatureOf,
  writeJson,
  writeText,
  type Plan,
  type RunObserver,
  type SourceOptions,
} from "../../../run/index.js";
import { historyHash } from "../run/simulate-and-judge.js";
import { classesOf, loadSchema, type EndedRun, type StoredRepro } from "../../../campaign/index.js";
import { convertedReplay } from "./earlier-replays.js";
import type { System } from "../../../cluster/index.js";

/** The format version of a replay file. */
export const replayVersion = 2;

/** The fields of a replay file besides its format and its plan. "A program" is one that speaks Maelstrom's protocol. */
const resultFields = v.object({
  /** A copy of the patch with which the user has put a bug into the system, if the plan's settings name one. */
  patch: v.exactOptional(patchSchema),
  /** The sentence of the run's verdict. */
  summary: v.string(),
  valid: v.union([v.boolean(), v.literal("unknown")]),
  /** The distinct classes and fingerprints of the run's violations. */
  classes: v.array(v.string()),
  fingerprints: v.array(v.string()),
  /** The hash of `history.jsonl`, without the checkers' findings in its last line. A replay must give the same hash. */
  history_sha256: v.string(),
  /** Only for a program: the version of Node.js that ran it. Under another version, the replay may differ. */
  node: v.exactOptional(v.string()),
  /** Only for a program: the options of the hunt that found this run. */
  hunt: v.exactOptional(loadSchema),
  /** Only for a program and for a regression: of `runs` runs with other timings, `shown` had a violation too (see `variations.ts`). */
  variations: v.exactOptional(v.object({ shown: v.number(), runs: v.number() })),
});

export interface ReplayFile extends fields.Frozen<v.InferOutput<typeof resultFields>> {
  readonly format: "minos-replay";
  readonly version: typeof replayVersion;
  /** The whole plan: seed, size, load, schedule of faults, build. */
  readonly plan: Plan;
}

/**
 * Reads and validates a replay file. Throws a UsageError that names the file. The plan may name modules or commands,
 * so call `assertNoCode` before running a file that is not trusted.
 */
export function readReplayFile(path: string): ReplayFile {
  const file = convertedReplay(readJson(path)) as Partial<ReplayFile> | null;
  if (file?.format === "minos-replay") assertNotOutdated(file, path, replayVersion);
  const hasFormat = file?.format === "minos-replay" && file.version === replayVersion;
  if (!hasFormat || file.plan === undefined)
    throw new UsageError(`${path} is not a replay file`, "minos hunt writes one when it finds a violation");

  const plan = checkedPlan(file.plan, path);
  if (!isVirtualBackend(plan.on))
    throw new UsageError(`${path} is damaged: the plan in it does not describe a simulated run`);

  const rest = parseContent(resultFields, file, path);
  if (rest.patch !== undefined && patchFileOf(plan) === null)
    throw new UsageError(`${path} is damaged: it contains a patch that its plan does not name`);

  // Only a Maelstrom program (`isEditedInPlace`) stores its hunt. `options` has the path of that program.
  const { isEditedInPlace, options } = sourceOf(plan);
  if (rest.hunt !== undefined && !(isEditedInPlace && isDeepStrictEqual(sourceOf(rest.hunt).options, options)))
    throw new UsageError(`${path} is damaged: its fields "hunt" and "plan" name different programs`);
  return { format: "minos-replay", version: replayVersion, plan, ...rest };
}

/** The replay file that a path names: that of a regression's folder, or the path itself. Null for a run's folder. */
export function replayFileAt(path: string): string | null {
  const inFolder = join(path, "replay.json");
  if (existsSync(inFolder)) return inFolder;
  return existsSync(join(path, "plan.json")) ? null : path;
}

/** The failure that the replay file at `given` records. Null for a run's folder. Throws UsageError. */
export function readReplayRepro(given: string): StoredRepro | null {
  const path = replayFileAt(given);
  if (path === null) return null;

  const replay = readReplayFile(path);
  const { plan, valid, summary, classes, fingerprints } = replay;
  // Normally a signature ignores violations that the system's documentation allows. A replay file does not say whether
  // the documentation allows its own violation. If it does, that very violation would be ignored. So none is.
  const signature = { ...signatureOf(classes.map((name) => ({ class: name }))), excludesDocumented: false };
  return {
    path,
    plan,
    signature,
    valid,
    summary,
    classes,
    fingerprints,
    unpack: (parent) => unpackPlan(replay, parent),
  };
}

/**
 * Writes the file's patch, if it has one, into a folder below `parent`. Returns the plan, which then names that copy.
 */
export function unpackPlan({ plan, patch }: ReplayFile, parent: string): Plan {
  const patchPath = patchFileOf(plan);
  if (patch === undefined || patchPath === null) return plan;

  const hash = createHash("sha256").update(JSON.stringify(patch)).digest("hex");
  const folder = join(parent, `patch-${hash.slice(0, 16)}`);
  makeFolder(folder);
  const path = join(folder, basename(patchPath));
  // `writeJson` would mask whatever looks like a secret, and so change the patch's code.
  writeText(path, JSON.stringify(patch, null, 2));
  return withKnownBad(plan, path);
}

/** Embeds the patch that a plan names. A path would work on one machine only, and only until the patch changes. */
function packPlan(plan: Plan): Pick<ReplayFile, "plan" | "patch"> {
  const path = patchFileOf(plan);
  return path === null ? { plan } : { plan: withKnownBad(plan, basename(path)), patch: readPatch(path) };
}

/** The content of the replay file for a simulated run that has ended. */
export function replayOf({ plan, run, verdict }: EndedRun): ReplayFile {
  return {
    format: "minos-replay",
    version: replayVersion,
    ...packPlan(plan),
    summary: verdict.summary,
    valid: verdict.valid,
    classes: classesOf(verdict),
    fingerprints: [...new Set(verdict.violations.map(({ fingerprint }) => fingerprint))],
    history_sha256: historyHash(run.events),
    ...(sourceOf(plan).isEditedInPlace ? { node: process.version } : {}),
  };
}

/** The same replay file with other options for where its system comes from, such as another path of the program. */
export const withSource = (file: ReplayFile, options: SourceOptions): ReplayFile => ({
  ...file,
  plan: { ...file.plan, ...options },
  ...(file.hunt === undefined ? {} : { hunt: { ...file.hunt, ...options } }),
});

/** The command that replays the file at `path`. */
export const rerunOfReplay = (path: string, plan: Plan): string => commandOnFile("minos replay", path, plan);

/**
 * Simulates the plan of a replay file, and stores the run with its report. The run gets a replay file of its own, so that
 * its folder can repeat it wherever it is moved.
 */
export async function runReplay(
  file: string,
  options: { plan: Plan; system: System; resultsFolder: string; observer: RunObserver; signal?: AbortSignal },
) {
  const { plan, system, resultsFolder, ...ofRun } = options;
  const run = await runTest(storedTest(plan, system), {
    ...ofRun,
    results: resultsFolder,
    rerun: () => rerunOfReplay(file, plan),
    next: (ended) => nextCommandsOf(plan, ended),
  });

  const { events } = readStoredHistory(run.directory);
  writeJson(
    run.directory.replayFile,
    replayOf({ plan: { ...plan, build: system.buildHash }, run: { events }, verdict: run.verdict }),
  );
  return run;
}
