// Reads the stored run of a find on real nodes, in the form in which Minos can repeat parts of it.
import { existsSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import type { ModelledObject, Violation } from "../../../checker/index.js";
import { overheadMsOn } from "../../../cluster/index.js";
import { messageOf, UsageError } from "../../../common/index.js";
import type { FaultEvent } from "../../../history/index.js";
import {
  numbered,
  numberedStepsOf,
  splitIntoTrials,
  type FaultKinds,
  type RecordedFault,
  type ScheduleLimits,
} from "../../../nemesis/index.js";
import { isVirtualBackend, planFileOf, prepareRun, type ClusterSettings } from "../../../plan/index.js";
import {
  certainByMs,
  DamagedFile,
  narrowedToCrash,
  readStoredText,
  runDirectoryAt,
  scheduleLimits,
  signatureOf,
  violationsOfFailure,
  workloadOptionsOf,
  type Plan,
  type PreparedTest,
  type RunDirectory,
  type Signature,
} from "../../../run/index.js";
import { sharesOf } from "../../../workloads/index.js";
import { codeUnderTest, type CodeUnderTest } from "../code-under-test.js";
import { injectedFaults, type InjectedFault } from "../injected-faults.js";
import { aimedAtSuspects } from "./suspects.js";
import { commandOfRegression } from "../regressions/regressions.js";
import { assertViolation, type StoredRepro } from "../repro.js";

/** How a failure shows: the class of its violation, and the workload that has seen it if the run had several. */
export interface Symptom {
  readonly class: string;
  readonly workload: string | null;
}

export interface Find {
  /** The real path of the run's folder. */
  readonly folder: string;
  /** The plan of the recorded run, with the changes that the user has asked for. */
  readonly plan: Plan;
  readonly summary: string;
  /** Which violations count as the same failure. */
  readonly signature: Signature;
  readonly symptom: Symptom;
  /** The first violation of the recorded run that is this failure. */
  readonly violation?: Violation | undefined;
  /** The faults that began before the violation, in their order. Each has the numbers of its trial and its sequence. */
  readonly injected: readonly InjectedFault[];
  /** When the violation showed, in milliseconds since the run began. Infinity if it has no such time. */
  readonly seenMs: number;
  /** The trial that fits the window of the violation best, and the last one that fits at all. Absent without trials. */
  readonly suspectedTrials?: { readonly best: number; readonly last: number };
  /** The window of the violation, if it says that the damage was done before it showed, as that of a lost effect does. */
  readonly narrowWindow?: Violation["window"];
  /** If a model of objects has seen the violation: the writes that its object has had, with the latest first. */
  readonly modelWrites?: readonly string[];
  readonly limits: ScheduleLimits;
  /** The guess at the time that a run takes besides its load, until runs have shown it. */
  readonly overheadMs: number;
  /** How many clients and keys each workload has had. Empty if the run had only one workload. */
  readonly sizesByWorkload: ReadonlyMap<string, Pick<Plan, "concurrency" | "keys">>;
  /**
   * A workload that brings its own faults times its operations to fit them, so such faults can neither move nor loop.
   */
  readonly hasFixedTimes: boolean;
  /** Identifies the code and the settings that would run now. It changes with most fixes, but not with all. */
  readonly build: string;
  /** Tells whether the user has changed that code since the find was read. */
  readonly code?: CodeUnderTest;
}

export interface FindOptions {
  /** The classes that count as the failure. Default: see `signatureOf`. */
  readonly classes?: readonly string[] | undefined;
  /** The user's options for the cluster, such as the path of Toxiproxy. */
  readonly cluster?: ClusterSettings;
}

/**
 * Loads the system of a stored run, and lists its trials. The caller must have checked that the plan's code may run.
 * Throws UsageError, or ClusterError if this machine cannot repeat the run.
 */
export async function readFind(repro: StoredRepro, { classes, cluster = {} }: FindOptions = {}): Promise<Find> {
  const { path, plan, summary, violations = [] } = repro;
  assertViolation(repro);
  if (isVirtualBackend(plan.on))
    throw new UsageError(
      `${path} is a simulated run, and this command needs a run on real nodes`,
      "minos hunt shrinks the simulated runs that it finds",
    );
  if (existsSync(join(path, "regression.json")))
    throw new UsageError(
      `${path} is a regression, and this command needs a stored run`,
      `to repeat the regression, run: ${commandOfRegression(path)}`,
    );

  // Resolve links first: the path may be `results/latest`, which moves with every new run.
  const directory = runDirectoryAt(realpathSync(path));

  const prepared = await prepareRun({ flags: {}, file: planFileOf(plan, directory.planFile) }, cluster);
  const limits = await scheduleLimits(prepared);
  const signature = narrowedToCrash(signatureOf(violations, classes), violations);
  const matching = violationsOfFailure(signature, violations);

  // Faults that began after the violation cannot have caused it.
  const seenMs = certainByMs(matching);
  const all = existsSync(directory.faultsFile) ? faultsOfRun(directory, limits.kinds) : plannedFaults(plan);
  const injected = withPlaces(all, plan).filter(({ startNs }) => startNs / 1e6 < seenMs + 1);

  const { trial, window } = matching[0] ?? {};
  const { system_version: version, settings } = prepared.plan;
  const code = await codeUnderTest([prepared.plan]);
  // The run has gone on after a frequent violation, which would end each repeat before this failure.
  const isBehindOthers = violations.some(
    ({ wasFoundBefore, window: where }) =>
      wasFoundBefore && !matching[0]?.wasFoundBefore && where?.object === undefined,
  );
  return {
    folder: directory.path,
    plan: isBehindOthers ? { ...plan, on_violation: "continue" } : plan,
    summary,
    signature,
    symptom: symptomOf(matching[0] ?? { class: "violation" }),
    violation: matching[0],
    injected: injected.map((fault) => aimedAtSuspects(fault, window)),
    seenMs,
    ...(trial && { suspectedTrials: { best: trial.trial, last: (window?.trials?.at(-1) ?? trial).trial } }),
    ...(window !== undefined && window.toNs / 1e6 < seenMs && { narrowWindow: window }),
    ...(window?.object !== undefined && { modelWrites: modelWritesOf(window.object) }),
    limits,
    overheadMs: overheadMsOn(prepared.on),
    sizesByWorkload: sizesByWorkloadOf(prepared, limits),
    hasFixedTimes: prepared.workload.ownFaults != null || plan.nemesis.type === "overlapping",
    code,
    build: [code.id, version, settings].join(" "),
  };
}

/** The writes of an object in the form of the option `model_writes`. */
const modelWritesOf = ({ model, writes }: ModelledObject): readonly string[] =>
  writes.map((write) => `${model}.${write}`);

export const symptomOf = (violation: Pick<Violation, "class" | "workload">): Symptom => ({
  class: violation.class,
  workload: violation.workload ?? null,
});

function sizesByWorkloadOf(prepared: PreparedTest, { groups }: ScheduleLimits): Find["sizesByWorkload"] {
  const { parts } = prepared.workload;
  const shares = parts === undefined ? [] : sharesOf(parts, workloadOptionsOf(prepared, groups));
  return new Map(shares.map(({ workload, options: { concurrency, keys } }) => [workload.name, { concurrency, keys }]));
}

/** The faults of a plan in the form in which its history has them. */
const recordedFaultsOf = ({ nemesis }: Pick<Plan, "nemesis">): readonly RecordedFault[] =>
  nemesis.type === "overlapping"
    ? nemesis.faults
    : numbered(nemesis.trials)
        .flatMap(numberedStepsOf)
        .map(({ spec }) => spec);

/**
 * Sorts the faults, and gives each its place in the plan's trials. An overlapping schedule has no trials, so there the
 * faults that overlap count as one, which lets the search remove them together.
 */
function withPlaces(injected: readonly InjectedFault[], plan: Plan): readonly InjectedFault[] {
  const sorted = injected.toSorted((one, other) => one.index - other.index);
  if (plan.nemesis.type === "overlapping") {
    const byStart = sorted.toSorted((one, other) => one.fault.at_ms - other.fault.at_ms);
    const numbers = splitIntoTrials(byStart.map(({ fault }) => fault)).flatMap((faults, index) =>
      faults.map(() => index + 1),
    );
    return byStart.map((kept, position) => ({ ...kept, fault: { ...kept.fault, trial: numbers[position] ?? 1 } }));
  }

  const planned = recordedFaultsOf(plan);
  return sorted.map((kept) => {
    const { trial = 1, sequence } = planned[kept.index] ?? {};
    return { ...kept, fault: { ...kept.fault, trial, ...(sequence !== undefined && { sequence }) } };
  });
}

/** The faults of a plan at their planned times, for a run of which only the plan and the verdict were kept. */
export const plannedFaults = (plan: Pick<Plan, "nemesis">): readonly InjectedFault[] =>
  recordedFaultsOf(plan).map((fault, index) => {
    const endNs = (fault.at_ms + fault.for_ms) * 1e6;
    return { index, fault, targets: [], startNs: fault.at_ms * 1e6, healNs: endNs, endNs };
  });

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
