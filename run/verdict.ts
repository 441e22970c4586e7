// Gives the judge what a run has recorded, and the checkers of its workload, system and cluster.
import {
  judge,
  type Checker,
  type JudgeInput,
  type NodeDecisions,
  type Verdict,
  type Violation,
} from "../checker/index.js";
import { nodesOn, type GroupLayout, type StatusSample } from "../cluster/index.js";
import type { HistoryEvent } from "../history/index.js";
import { blindSpots } from "../nemesis/index.js";
import type { WorkloadRun } from "../workloads/index.js";
import { judgedStatuses } from "./cluster-records.js";
import { effectiveFaults, withDocumentation } from "./documented.js";
import type { PreparedTest } from "./test.js";

/** The judge's input besides the history. */
export interface RecordedRun {
  readonly groups: readonly GroupLayout[];
  /** Null: the run ended before its load began. */
  readonly workload: Pick<WorkloadRun, "keys" | "setup"> | null;
  readonly samples: readonly StatusSample[];
  readonly decisions: readonly NodeDecisions[];
  /** Faults that must be confirmed. */
  readonly faults: number;
  /** The cluster's checker, if it has one. */
  readonly checker: Checker | undefined;
  /** The violation that a check saw while the run went on. */
  readonly seenLive: Violation | null;
  /** Why the run ended before its time, if it did. */
  readonly cutShort: string | null;
  /** Whether a violation ended the run. Any other early end prevents a valid verdict. */
  readonly endedByViolation: boolean;
}

/** Judges a run. `more` adds to or overrides the settings from the plan. */
export function verdictOf(
  run: RecordedRun,
  test: PreparedTest,
  events: readonly HistoryEvent[],
  more: Partial<JudgeInput>,
): Verdict {
  const { plan, system } = test;
  const faults = effectiveFaults(events);
  const unseen = [...blindSpots(faults.map(({ kind }) => kind)), ...(hidesReplicas(run) ? [replicasUnseen] : [])];
  const verdict = judge({
    mode: "run",
    events,
    checker: test.workload.checker,
    others: [system.checker, run.checker],
    isolation: plan.isolation,
    initial: system.initialValue,
    budget: { timeMs: plan.checker.time_ms, memoryMb: plan.checker.memory_mb },
    floors: plan.floors,
    expectedFaults: run.faults,
    nodes: nodesOn(test.on, plan.nodes),
    keys: run.workload?.keys ?? [],
    setup: run.workload?.setup,
    onlyLeaderServes: system.onlyLeaderServes ?? false,
    groups: run.groups,
    groupOfKey: (key) => system.groupOfKey(key, run.groups),
    ...(system.owesRecovery === false
      ? {}
      : { recoveryBoundMs: plan.recovery_bound_ms, statuses: judgedStatuses(run.samples), decisions: run.decisions }),
    interrupted: run.endedByViolation ? null : run.cutShort,
    endedByViolation: run.endedByViolation,
    cannotSee: unseen.map(({ sentence }) => sentence),
    ...more,
  });
  return withDocumentation(verdict, system.documentedWeaknesses ?? [], faults);
}

/** A run with statuses that lack `decidedIndex` cannot see this. */
export const replicasUnseen = {
  topic: "replicas that lag or differ",
  sentence: "A replica that lags or differs where no client reads it: the status has no decidedIndex.",
};

const hidesReplicas = ({ samples }: RecordedRun): boolean =>
  samples.length > 0 && !samples.some(({ status }) => status?.groups.some((one) => one.decidedIndex !== undefined));

/** The live and the batch checker contradict each other: a bug in Minos. Exit code 255. */
export class CheckersDisagree extends Error {
  override readonly name = "CheckersDisagree";
}

/** Throws CheckersDisagree if only a prefix was not linearizable. Other checkers may be a user's. */
export function demandAgreement({ seenLive }: RecordedRun, verdict: Verdict, directory?: string): void {
  const batch = verdict.checkers.find(({ checker }) => checker === "linearizability")?.valid;
  if (seenLive?.checker !== "linearizability" || batch !== true) return;
  const kept = directory === undefined ? "" : `; both are kept in ${directory}`;
  throw new CheckersDisagree(
    `the live checker saw a violation where the check of the whole history finds none: ${seenLive.sentence}${kept}`,
  );
}
