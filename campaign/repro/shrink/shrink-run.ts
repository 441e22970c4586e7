// Shrinks a stored real run: reads its folder, and runs each candidate as a plan file.
import { existsSync, mkdirSync, realpathSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { messageOf, type FaultEvent } from "../../../history/index.js";
import { isSwarm, type FaultKinds } from "../../../nemesis/index.js";
import { isVirtualBackend, planFileOf, prepareRun, refuseCode, type ClusterSettings } from "../../../plan/index.js";
import {
  DamagedFile,
  readStoredPlan,
  readStoredText,
  readStoredVerdict,
  runDirectoryAt,
  runWithHistoryAt,
  scheduleLimits,
  UsageError,
  writeJson,
  type RunDirectory,
} from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { asRecorded, early, planFileFor, struckUntil, type Candidate, type Struck } from "./candidate.js";
import { firstSeenMs, sameFailure } from "../same-failure.js";
import { searchFaults, type SearchLimits, type SearchOptions } from "./search.js";

export interface ShrinkRequest {
  readonly allowCode: boolean;
  /** The classes that count as the failure. Default: see `sameFailure`. */
  readonly classes: readonly string[] | undefined;
  readonly cluster: ClusterSettings;
}

export type FailedRun = Awaited<ReturnType<typeof readFailedRun>>;
export type ShrunkRun = Awaited<ReturnType<typeof shrinkRun>>;

/** Reads a run's folder and loads its system. Throws UsageError, or ClusterError if this machine cannot repeat it. */
export async function readFailedRun(path: string, { allowCode, classes, cluster }: ShrinkRequest) {
  // Any other run moves the link `latest`.
  const directory = runDirectoryAt(realpathSync(runWithHistoryAt(path).path));
  const plan = readStoredPlan(directory);
  const file = planFileOf(plan, directory.planFile);
  if (!allowCode) refuseCode(file.options, directory.planFile);
  const { valid, violations, summary } = readStoredVerdict(directory);
  if (valid !== false) throw new UsageError(`${path} holds no violation: there is nothing to shrink`, summary);
  if (isVirtualBackend(plan.on))
    throw new UsageError(`${path} is a simulated run`, "minos hunt shrinks the simulated runs that it finds");
  const failure = sameFailure(violations, classes);
  const prepared = await prepareRun({ flags: {}, file }, cluster);
  const limits = { ...(await scheduleLimits(prepared)), isSwarm: isSwarm(plan.nemesis) };
  const untilMs = firstSeenMs(violations.filter(failure.matches));
  const struck = readStruck(directory, untilMs, limits.kinds);
  // A workload that brings its own faults expects them at their times.
  const timings =
    prepared.workload.ownFaults == null
      ? { early: early(limits), asRecorded: asRecorded(limits, untilMs) }
      : { early: asRecorded(limits, Infinity), asRecorded: asRecorded(limits, Infinity) };
  return { directory, plan, summary, failure, struck, kinds: limits.kinds, cluster, ...timings };
}

const faultEvent = v.looseObject({ fault: v.number(), time: v.number(), stage: v.string() });

/** The file has the fault events of the history, which may be too long to read again. */
function readStruck({ faultsFile }: RunDirectory, untilMs: number, kinds: FaultKinds): readonly Struck[] {
  // A violation may end a run before its first paced fault.
  if (statSync(faultsFile, { throwIfNoEntry: false })?.size === 0) return [];
  const lines = readStoredText(faultsFile).trimEnd().split("\n");
  try {
    const events = lines.map((line) => JSON.parse(line) as FaultEvent);
    v.parse(v.array(faultEvent), events);
    return struckUntil(events, untilMs, kinds);
  } catch (error) {
    throw new DamagedFile(faultsFile, `is damaged: ${messageOf(error)}`);
  }
}

export interface ShrinkRunOptions extends SearchLimits, Pick<SearchOptions, "onRun"> {
  /** The file of the `minos` program. */
  readonly program: string | undefined;
  readonly onStart: (candidate: Candidate) => void;
}

/** Works in a new folder inside the run's. Its `planFile` has the best plan at any time. */
export async function shrinkRun(failed: FailedRun, options: ShrinkRunOptions) {
  const { plan, cluster } = failed;
  const { program, signal, onStart } = options;
  const folder = newFolderIn(failed.directory.path);
  // With the name plan.json, a plan still needs --allow-code.
  const [planFile, triedFile] = [join(folder, "plan.json"), join(folder, "candidate.json")];
  const flags = {
    plan: triedFile,
    results: join(folder, "runs"),
    toxiproxy: cluster.toxiproxy,
    "base-image": cluster.baseImage,
    // No user waits to inspect frozen nodes.
    "on-violation": plan.on_violation === "freeze" ? "end" : null,
  };
  const words = Object.entries(flags).flatMap(([name, value]) => (value == null ? [] : [`--${name}`, value]));
  const result = await searchFaults({
    ...failed,
    ...options,
    onBest: (best) => writeJson(planFile, planFileFor(plan, best)),
    run: async (candidate) => {
      writeJson(triedFile, planFileFor(plan, candidate));
      onStart(candidate);
      for await (const [, run] of batch([{ words }], { workers: 1, program, signal })) return run;
      return null;
    },
  }).finally(() => rmSync(triedFile, { force: true }));
  return { ...result, folder, planFile };
}

function newFolderIn(path: string): string {
  let number = 1;
  while (existsSync(join(path, `shrink-${number}`))) number += 1;
  const folder = join(path, `shrink-${number}`);
  try {
    mkdirSync(folder);
  } catch (error) {
    throw new UsageError(`the run's folder cannot be written: ${messageOf(error)}`, "shrink a copy of it");
  }
  return folder;
}
