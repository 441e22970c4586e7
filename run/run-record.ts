// What the execution of a run hands to its judge.
//
//   prepare/ ──► PreparedTest ──► execute/ ──► RunRecord ──► judge/ ──► Verdict
//
// `execute/` and `judge/` never import each other, so the judge knows of a run only its test and this record. Facts
// that belong to a moment of the run, such as the evidence of a fault, are events in the record's history.
import type { Checker, NodeDecisions, ProgressSubject, Violation } from "../checker/index.js";
import type { Capabilities, GroupLayout, StatusSample } from "../cluster/index.js";
import type { History, TimeNs } from "../history/index.js";
import type { WorkloadRun } from "../workloads/index.js";
import type { FrozenReport } from "./frozen-report.js";

/** Everything that a run has recorded, from the boot of its cluster to the teardown. */
export interface RunRecord {
  /** The operations of the clients, and the events of the faults, the nodes and the runner. */
  readonly history: History;
  /** The time at which the history ended, on the clock of its events. */
  readonly endedNs: TimeNs;
  /** The workload as it ran, with the keys that it used. Null if the run ended before its load was made. */
  readonly workload: WorkloadRecord | null;

  /** How long the cluster took to start. */
  readonly bootMs: number;
  /** How long it took to stop the cluster and to remove it. */
  readonly teardownMs: number;
  /** What the teardown could not remove, in words. */
  readonly leftBehind: readonly string[];

  /** Which faults the cluster could have injected. */
  readonly capabilities: Capabilities;
  /** Present if a platform such as Kubernetes managed the nodes. */
  readonly platform?: { readonly hasOperator: boolean } | undefined;
  /** The replication groups, with the members that the nodes reported last. */
  readonly groups: readonly GroupLayout[];
  /** The statuses that the nodes reported since the load began. */
  readonly samples: readonly StatusSample[];
  /** What the log of each node has decided. The list is empty if the system does not give its logs. */
  readonly decisions: readonly NodeDecisions[];
  /** The snapshots in the nodes' logs. They are counted only if the plan has `thresholds`, which make them frequent. */
  readonly snapshots: SnapshotCounts | undefined;
  /**
   * What came of the keys that were written only once, if the run had such keys
   * (execute/between-trials/written-once.ts).
   */
  readonly writtenOnce: WrittenOnceRecord | undefined;
  /** The checks between trials that had to be left out. */
  readonly skippedChecks: readonly SkippedCheck[];
  /** The checks between trials that have looked. */
  readonly completedChecks: readonly CompletedCheck[];
  /** Checkers of what only the execution has seen: those of the cluster, of the nemesis and of the observers. */
  readonly checkers: readonly (Checker | undefined)[];
  /** What the observers wait for. The judge needs these subjects to word a wait that was in vain. */
  readonly awaits: readonly ProgressSubject[];

  /**
   * How many faults the history must show as confirmed. Faults that were skipped do not count, but a plan that has
   * faults always needs one.
   */
  readonly faults: number;
  /** How many faults were skipped, because they found no target. */
  readonly skippedFaults: number;
  /** The crash points that any node has come to, such as "sync wal/#.log". */
  readonly observedPoints: readonly string[];
  /** The observed crash points at which no fault was injected. */
  readonly untriedPoints: readonly string[];

  /** The first violation that a check saw while the run went on, or null. The verdict must not contradict it. */
  readonly seenLive: Violation | null;
  /** Whether the run ended early because of a violation. */
  readonly endedByViolation: boolean;
  /** Why the run ended early for any other reason, or null if it did not. */
  readonly cutShort: CutShort | null;
  /** What showed that the disk of the run's folder was full, or null. Such a run gets no verdict. */
  readonly diskFull: string | null;
  /** What was saved of the nodes, if a violation froze the cluster. */
  readonly frozen: FrozenReport | null;
}

export interface WorkloadRecord extends Pick<WorkloadRun, "keys" | "setup"> {
  readonly parts?: readonly WorkloadRecord[] | undefined;
}

/** Why a run ended early. Unless the run has a violation, its verdict is unknown. */
export interface CutShort {
  /** A message for people. */
  readonly reason: string;
  readonly cause: "interrupted" | "infrastructure" | "client" | "log" | "violation";
}

/** How many lines of all nodes' logs report a snapshot, from the end of the boot on. */
export interface SnapshotCounts {
  /** The snapshots that a node took. Null if `System.snapshotLines` has no pattern for such lines. */
  readonly taken: number | null;
  /** The snapshots that a node got from another one. Null if `System.snapshotLines` has no pattern for such lines. */
  readonly sent: number | null;
}

/** The keys that are written once are not in the history, so the record has the checker that has seen their reads. */
export interface WrittenOnceRecord {
  readonly checker: Checker;
  readonly coverage: WrittenOnceCoverage;
}

/** How much the keys that are written once have covered. The judge lists the rest as not tested. */
export interface WrittenOnceCoverage {
  /** At least one such key was written and read back. */
  readonly hasKeys: boolean;
  /** Each node that must serve has answered all reads of these keys that it was given. */
  readonly isReadEverywhere: boolean;
  /** The values had many sizes, which needs a system that states its `maxValueBytes`. */
  readonly hasLargeValues: boolean;
}

/** A check that has looked after one trial (execute/between-trials/). */
export interface CompletedCheck {
  readonly trial: number;
  readonly name: string;
  /** Whether it has seen a violation, or has waited in vain. */
  readonly hasObjected: boolean;
}

/** A check that was left out after one trial (execute/between-trials/). */
export interface SkippedCheck {
  readonly trial: number;
  /** What the check does. It completes "Minos did not …". */
  readonly task: string;
  /** The reason. It completes "because …". */
  readonly because: string;
  /** What the user can change to get the check, if anything. */
  readonly advice?: string;
  /** Set if a hunt must not count the trial without this check. */
  readonly isRequired?: true;
}
