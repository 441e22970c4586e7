// Shrinks a stored real run: lists its faults, and runs each candidate as a plan file.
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
import { asRecorded, early, inOrder, planFileFor, type Candidate } from "./candidate.js";
import { searchFaults, type SearchLimits, type SearchOptions } from "./search.js";

export interface ShrinkRequest {
  readonly allowCode: boolean;
  /** The classes that count as the failure. Default: see `signatureOf`. */
  readonly classes: readonly string[] | undefined;
  readonly cluster: ClusterSettings;
}

export type PreparedShrink = Awaited<ReturnType<typeof prepareShrink>>;
export type ShrunkRun = Awaited<ReturnType<typeof shrinkRun>>;

/** Loads the system of a run, and lists its faults. Throws UsageError, or ClusterError if this machine cannot repeat it. */
export async function prepareShrink(repro: StoredRepro, { allowCode, classes, cluster }: ShrinkRequest) {
  const { path, plan, summary, violations = [] } = repro;
  // Any other run moves the link `latest`.
  const directory = runDirectoryAt(realpathSync(runWithHistoryAt(path).path));
  const file = planFileOf(plan, directory.planFile);
  if (!allowCode) assertNoCode(plan, directory.planFile);
  assertViolation(repro);
  if (isVirtualBackend(plan.on))
    throw new UsageError(`${path} is a simulated run`, "minos hunt shrinks the simulated runs that it finds");
  const signature = signatureOf(violations, classes);
  const prepared = await prepareRun({ flags: {}, file }, cluster);
  const limits = await scheduleLimits(prepared);
  const untilMs = firstSeenMs(violations.filter((one) => matches(signature, one)));
  const injected = inOrder(faultsOfRun(directory, limits.kinds)).filter(
    ({ startNs }) => Math.floor(startNs / 1e6) <= untilMs,
  );
  // A workload that brings its own faults expects them at their times.
  const timings =
    prepared.workload.ownFaults == null
      ? { early: early(limits, timingOf(plan.nemesis)), asRecorded: asRecorded(limits, untilMs) }
      : { early: asRecorded(limits, Infinity), asRecorded: asRecorded(limits, Infinity) };
  return { directory, plan, summary, signature, injected, kinds: limits.kinds, cluster, ...timings };
}

const faultEvent = v.looseObject({ type: v.literal("fault"), fault: v.number(), time: v.number(), stage: v.string() });

/** The file has the fault events of the history, which may be too long to read again. */
function faultsOfRun({ faultsFile }: RunDirectory, kinds: FaultKinds): readonly InjectedFault[] {
  // A violation may end a run before its first paced fault.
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

/** Works in a new folder inside the run's. Its `planFile` has the best plan at any time. */
export async function shrinkRun(prepared: PreparedShrink, options: ShrinkRunOptions) {
  const { plan, cluster } = prepared;
  const { executable, signal, onStart } = options;
  const folder = newFolderIn(prepared.directory.path);
  // With the name plan.json, a plan still needs --allow-code.
  const planFile = join(folder, "plan.json");
  const triedFile = join(folder, "candidate.json");
  const flags = {
    plan: triedFile,
    results: join(folder, "runs"),
    toxiproxy: cluster.toxiproxy,
    "base-image": cluster.baseImage,
    // No user waits to inspect frozen nodes.
    "on-violation": plan.on_violation === "freeze" ? "end" : null,
  };
  const args = Object.entries(flags).flatMap(([name, value]) => (value == null ? [] : [`--${name}`, value]));
  const result = await searchFaults({
    ...prepared,
    ...options,
    onBest: (best) => writeJson(planFile, planFileFor(plan, best)),
    run: async (candidate) => {
      writeJson(triedFile, planFileFor(plan, candidate));
      onStart(candidate);
      for await (const [, run] of batch([{ args }], { workers: 1, executable, signal })) return run;
      return null;
    },
  }).finally(() => rmSync(triedFile, { force: true }));
  return { ...result, folder, planFile };
}

function newFolderIn(path: string): string {
  let number = 1;
  while (existsSync(join(path, `shrink-${number}`))) number += 1;
  const folder = join(path, `shrink-${number}`);
  orUsageError("the run's folder cannot be written", () => mkdirSync(folder), "shrink a copy of it");
  return folder;
}
