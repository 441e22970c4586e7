// `minos shrink`: looks for a shorter plan with fewer faults that fails like a stored run of a real cluster. This file
// reads the run's faults, and runs each candidate as a `minos run --plan`. `search.ts` decides which ones to try.
import { existsSync, mkdirSync, realpathSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { messageOf, UsageError, orUsageError } from "../../../common/index.js";
import { type FaultEvent } from "../../../history/index.js";
import { timingOf, type FaultKinds } from "../../../nemesis/index.js";
import { isVirtualBackend, planFileOf, prepareRun, assertNoCode, type ClusterSettings } from "../../../plan/index.js";
import {
  DamagedFile,
  readStoredText,
  runDirectoryAt,
  runWithHistoryAt,
  scheduleLimits,
  writeJson,
  type RunDirectory,
} from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { injectedFaults, type InjectedFault } from "../injected-faults.js";
import { assertViolation, type StoredRepro } from "../repro.js";
import { firstSeenMs, matches, signatureOf } from "../signature.js";
import { asRecorded, compacted, inOrder, planFileFor, type Candidate } from "./candidate.js";
import { searchFaults, type SearchLimits, type SearchOptions } from "./search.js";

export interface ShrinkRequest {
  /** Whether the commands and modules that the plan names may run. */
  readonly allowCode: boolean;
  /** The classes that count as the failure. Default: see `signatureOf`. */
  readonly classes: readonly string[] | undefined;
  /** The user's options for the cluster, such as the path of Toxiproxy. */
  readonly cluster: ClusterSettings;
}

export type PreparedShrink = Awaited<ReturnType<typeof prepareShrink>>;
export type ShrunkRun = Awaited<ReturnType<typeof shrinkRun>>;

/**
 * Loads the system of a run, and lists its faults. Throws UsageError, or ClusterError if this machine cannot repeat it.
 */
export async function prepareShrink(repro: StoredRepro, { allowCode, classes, cluster }: ShrinkRequest) {
  const { path, plan, summary, violations = [] } = repro;
  // Resolve links first: the path may be `store/latest`, which moves with every new run.
  const directory = runDirectoryAt(realpathSync(runWithHistoryAt(path).path));
  const file = planFileOf(plan, directory.planFile);
  if (!allowCode) assertNoCode(plan, directory.planFile);
  assertViolation(repro);
  if (isVirtualBackend(plan.on))
    throw new UsageError(`${path} is a simulated run`, "minos hunt shrinks the simulated runs that it finds");

  const signature = signatureOf(violations, classes);
  const prepared = await prepareRun({ flags: {}, file }, cluster);
  const limits = await scheduleLimits(prepared);
  // Faults that began after the violation cannot have caused it.
  const untilMs = firstSeenMs(violations.filter((violation) => matches(signature, violation)));
  const injected = inOrder(faultsOfRun(directory, limits.kinds)).filter(
    ({ startNs }) => Math.floor(startNs / 1e6) <= untilMs,
  );

  // A workload that brings its own faults sends its operations at times that fit these faults. So such faults are never
  // moved, and the load keeps its length.
  const timings =
    prepared.workload.ownFaults == null
      ? { compacted: compacted(limits, timingOf(plan.nemesis)), asRecorded: asRecorded(limits, untilMs) }
      : { compacted: asRecorded(limits, Infinity), asRecorded: asRecorded(limits, Infinity) };
  return { directory, plan, summary, signature, injected, kinds: limits.kinds, cluster, ...timings };
}

const faultEvent = v.looseObject({ type: v.literal("fault"), fault: v.number(), time: v.number(), stage: v.string() });

/**
 * Reads the faults from `faults.jsonl`, which has a copy of the history's fault events. That file is used because the
 * history itself may be too long to read.
 */
function faultsOfRun({ faultsFile }: RunDirectory, kinds: FaultKinds): readonly InjectedFault[] {
  // The file is empty if a violation ended the run before its first fault. That is no damage.
  if (statSync(faultsFile, { throwIfNoEntry: false })?.size === 0) return [];
  const lines = readStoredText(faultsFile).trimEnd().split("\n");
  try {
    const events = lines.map((line) => JSON.parse(line) as FaultEvent);
    v.parse(v.array(faultEvent), events);
    return injectedFaults(events, kinds);
  } catch (error) {
    throw new DamagedFile(faultsFile, `is damaged: ${messageOf(error)}`);
  }
}

export interface ShrinkRunOptions extends SearchLimits, Pick<SearchOptions, "onRun"> {
  /** The file of the `minos` program. */
  readonly executable: string | undefined;
  readonly onStart: (candidate: Candidate) => void;
}

/**
 * Shrinks in a new folder `shrink-N` inside the run's folder. At any time, `planFile` there has the best plan so far.
 */
export async function shrinkRun(prepared: PreparedShrink, options: ShrinkRunOptions) {
  const { plan, cluster } = prepared;
  const { executable, signal, onStart } = options;
  const folder = createShrinkFolder(prepared.directory.path);
  // The name matters: `minos run` treats a `plan.json` as a stored plan, whose code runs only with --allow-code.
  const planFile = join(folder, "plan.json");
  const candidateFile = join(folder, "candidate.json");

  const flags = {
    plan: candidateFile,
    results: join(folder, "runs"),
    toxiproxy: cluster.toxiproxy,
    "base-image": cluster.baseImage,
    // Nobody is there to inspect the frozen nodes of a candidate, so its run ends at a violation instead.
    "on-violation": plan.on_violation === "freeze" ? "end" : null,
  };
  const args = Object.entries(flags)
    .filter(([, value]) => value != null)
    .flatMap(([name, value]) => [`--${name}`, String(value)]);

  const result = await searchFaults({
    ...prepared,
    ...options,
    onBest: (best) => writeJson(planFile, planFileFor(plan, best)),
    run: async (candidate) => {
      writeJson(candidateFile, planFileFor(plan, candidate));
      onStart(candidate);
      for await (const [, run] of batch([{ args }], { workers: 1, executable, signal })) return run;
      return null;
    },
  }).finally(() => rmSync(candidateFile, { force: true }));
  return { ...result, folder, planFile };
}

function createShrinkFolder(path: string): string {
  let number = 1;
  while (existsSync(join(path, `shrink-${number}`))) number += 1;
  const folder = join(path, `shrink-${number}`);
  orUsageError("the run's folder cannot be written", () => mkdirSync(folder), "shrink a copy of it");
  return folder;
}
