// Decides which workloads can share a cluster, and what each of them gets of a run that has several.
//
// Separate keys keep most workloads apart (workloads/combined.ts). They do not if the system ignores its keys, or if
// the workloads need different promises of it. A test that names such workloads together is refused, because one of
// them could accuse a correct system. A hunt puts them into different sets, each of which gets runs of its own.
import { isolationLevelNamed, isWeaker, implies } from "../../checker/index.js";
import { UsageError } from "../../common/index.js";
import { hasKeyPrefix, type JsonValue } from "../../history/index.js";
import {
  combineWorkloads,
  partsOf,
  registerMixes,
  sharesOf,
  whyAlone,
  type Workload,
  type WorkloadOptions,
  type WorkloadRun,
} from "../../workloads/index.js";
import { consistencyOf, modelsOfParts } from "./consistency.js";
import type { CompleteTest } from "./test.js";

/** The parts of a test that decide whether workloads can share its cluster. */
export type SharedTest = Pick<CompleteTest, "system" | "consistency" | "load">;

/** Why these workloads cannot run at the same time in this test, or null if they can. */
function whyNotTogether(parts: readonly Workload[], { system, consistency, load }: SharedTest): string | null {
  const whyOneIsAlone = parts.map(whyAlone).find((why) => why !== null);
  if (whyOneIsAlone !== undefined) return whyOneIsAlone;
  if ((load?.keys ?? system.defaults?.keys) === 1)
    return "the test has only one key, as a system does that ignores its keys";

  const models = modelsOfParts(parts, system, consistency);
  // A weaker model changes how the whole run ends, so either all workloads have it or none has.
  const conflicting = new Set(
    models.some(isWeaker) ? models : models.filter((model) => model !== "linearizable" && model !== undefined),
  );
  if (conflicting.size > 1) {
    const needs = parts.map(({ name }, index) => `${name}: ${models[index] ?? "the rules of its checker"}`);
    return `they are judged by different consistency models (${needs.join("; ")})`;
  }

  const level = isolationLevelNamed(consistency ?? system.defaults?.consistency ?? "");
  const demanding = parts.find(
    ({ needsIsolation }) => level !== null && needsIsolation !== undefined && !implies(level, needsIsolation),
  );
  return demanding === undefined ? null : `${demanding.name} needs ${demanding.needsIsolation}, and ${level} is weaker`;
}

/** Throws UsageError if the test has several workloads that cannot share its cluster. */
export function assertCanShare(test: SharedTest & Pick<CompleteTest, "workload">): void {
  const { name, parts } = test.workload;
  const why = parts === undefined ? null : whyNotTogether(parts, test);
  if (why === null) return;

  const hint =
    "test each workload in a run of its own; docs/workloads.md#several-workloads-at-once says which can run together";
  throw new UsageError(`the workloads ${name} cannot share a cluster: ${why}`, hint);
}

/**
 * Sorts workloads into few sets that can each share a cluster, and returns one workload for each set. `partsOf` gives
 * its members. The order is kept, so the first candidate is in the first set, and gets its largest share.
 *
 * Two kinds of candidates are left out: those that the test's consistency model cannot judge, and those that only mix
 * the functions of an earlier workload of registers differently.
 */
export function workloadSets(candidates: readonly Workload[], test: SharedTest): readonly Workload[] {
  const judgeable = candidates.flatMap(partsOf).filter((workload) => canBeJudged(workload, test));
  const wanted = judgeable.filter((workload, index) => !addsNothing(workload, judgeable.slice(0, index)));

  const sets: Workload[][] = [];
  for (const workload of wanted) {
    const fitting = sets.find((members) => whyNotTogether([...members, workload], test) === null);
    if (fitting === undefined) sets.push([workload]);
    else fitting.push(workload);
  }
  return sets.map(combineWorkloads);
}

function canBeJudged(workload: Workload, { system, consistency }: SharedTest): boolean {
  try {
    consistencyOf(workload, system, consistency);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

function addsNothing(workload: Workload, earlier: readonly Workload[]): boolean {
  const covers = (other: Workload): boolean =>
    other.name === workload.name ||
    (registerMixes.includes(other) &&
      registerMixes.includes(workload) &&
      workload.functions.every((name) => other.functions.includes(name)));
  return earlier.some(covers);
}

/** One workload of a run, which may be its only one. */
export interface RunningWorkload {
  readonly workload: Workload;
  /** The options as this workload sees them. */
  readonly options: WorkloadOptions;
  /** The workload's part of the run's rate, from 0 to 1. */
  readonly rateShare: number;
  /** The run's current keys that belong to the workload. */
  keys(): readonly JsonValue[];
  readonly setup: WorkloadRun["setup"];
  ownsKey(key: JsonValue): boolean;
  ownsThread(thread: number): boolean;
}

/** Each workload of a run. `options` are those of the whole run, and `run` is null if the load was never created. */
export function workloadsOfRun(
  workload: Workload,
  options: WorkloadOptions,
  run:
    | (Pick<WorkloadRun, "keys" | "setup"> & { readonly parts?: readonly Pick<WorkloadRun, "setup">[] | undefined })
    | null,
): readonly RunningWorkload[] {
  const allKeys = () => run?.keys ?? [];
  if (workload.parts === undefined) {
    const owns = (): boolean => true;
    return [{ workload, options, rateShare: 1, keys: allKeys, setup: run?.setup, ownsKey: owns, ownsThread: owns }];
  }

  return sharesOf(workload.parts, options).map(({ firstThread, ...share }, index) => {
    const ownsKey = (key: JsonValue): boolean => hasKeyPrefix(key, share.options.keyPrefix);
    return {
      ...share,
      keys: () => allKeys().filter(ownsKey),
      setup: run?.parts?.[index]?.setup,
      ownsKey,
      ownsThread: (thread) => thread >= firstThread && thread < firstThread + share.options.concurrency,
    };
  });
}
