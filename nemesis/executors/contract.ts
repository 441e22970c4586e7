// The interface of an executor, which carries out a schedule of faults on a cluster.
//
// A run calls `run` during its *load*, the time in which the clients send operations, and `finalHeal` before its final
// reads. There are two executors: `confirming.ts` and `overlapping.ts`. This file has what both share: their options,
// time limits and final report.
import type { Checker } from "../../checker/index.js";
import type { PointsChecker } from "../faults/points/checker.js";
import type { PointMemory } from "../faults/points/memory.js";
import { normalTimingOf } from "../../cluster/index.js";
import type { Cluster, GroupLayout, NodeName, Runtime, System, SystemTiming } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { FaultEvent, HistoryEvent } from "../../history/index.js";
import type { ClientControl } from "../faults/client-control.js";
import type { FaultKinds } from "../faults/index.js";
import type { Transitions } from "./await-transition.js";
import type { TrialHooks } from "./trials.js";
import type { OverlappingSchedule } from "../schedule.js";
import type { Trial } from "../trial.js";

/** A fault event without its time, which the run adds when it writes the event to the history. */
export type FaultRecord = Omit<FaultEvent, "time">;

export const defaultExecutorLimits = {
  /** Longest wait for the confirmation that a fault has begun, or that it has ended. */
  confirmMs: 10_000,
  /** Longest wait for a started node to get ready. It applies only if it is longer than `confirmMs`. */
  bootMs: 0,
  /** The final heal waits at least this long for a node to get ready, so that a slow start is not taken for a hang. */
  slowRestartMs: 0,
  /** Longest wait for a process to exit after the stop signal. It applies only if it is longer than `confirmMs`. */
  stopMs: 0,
  /** Time between two samples of a target. */
  pollMs: 25,
  /** A link without traffic for this long cannot show a fault, so its confirmation skips it. */
  unusedMs: 2_000,
  /** To confirm a fault, a paused process's CPU time or a cut link's byte count must stay unchanged for this long. */
  observationMs: 150,
  /** Longest wait for a fault's target to exist, such as a leader. After that, the fault is skipped. */
  resolveMs: 3_000,
  /** Longest wait for the system under background faults. After that, they are ended, and the wait goes on. */
  patienceMs: 3_000,
  /** Longest wait of a step for the catch-up of a node that is back and ready. After that, none is expected. */
  catchUpMs: 3_000,
  /**
   * If a fault ends later than planned, the next fault of its group is postponed, so that a gap stays between the two.
   * The gap is this long, or as long as was planned if that is shorter.
   */
  gapMs: 2_000,
  /** How long a fault waits for an operation in flight before it starts anyway. */
  inFlightMs: 500,
  /** A fault during which too few operations were called is prolonged by at most this time. */
  prolongMs: 1_500,
  /** A running node with a damaged disk counts as refusing to serve if it is not ready after this time. */
  settleMs: 5_000,
  /** How long a majority of the nodes may take until it serves again. A run passes its plan's `recovery_bound_ms`. */
  recoveryMs: 10_000,
};
export type ExecutorLimits = Readonly<typeof defaultExecutorLimits>;

/** Even the fastest system needs about this long to connect to a node again. */
const minCatchUpMs = 750;

/** The limits that depend on how fast a system boots, stops and elects a leader. */
export function limitsOf(timing: SystemTiming): Partial<ExecutorLimits> {
  const { electionTimeoutMs, bootTimeoutMs, stopTimeoutMs = 0 } = normalTimingOf(timing);
  const settleMs = Math.max(defaultExecutorLimits.settleMs, bootTimeoutMs);
  const resolveMs = Math.max(defaultExecutorLimits.resolveMs, 4 * electionTimeoutMs);
  // A leader finds a node that is back within a few heartbeats, so this wait follows the speed of the run.
  const catchUpMs = Math.max(minCatchUpMs, 2 * timing.electionTimeoutMs);
  // Ending a background fault gives up on nothing, so this wait may follow the speed too.
  const patienceMs = Math.max(defaultExecutorLimits.patienceMs, 4 * timing.electionTimeoutMs);
  return { bootMs: bootTimeoutMs, stopMs: stopTimeoutMs, settleMs, resolveMs, catchUpMs, patienceMs };
}

export interface ExecutorOptions {
  readonly cluster: Cluster;
  /** The definition of each kind of fault that the schedule may have. */
  readonly kinds: FaultKinds;
  readonly random: Random;
  /** The groups as the nodes report them. */
  readonly groups: () => readonly GroupLayout[];
  /** The service that each node belongs to, if the system has several tiers, such as gateways and storage nodes. */
  readonly services?: System["services"];
  /** See `System.needsSurvivor`. */
  readonly needsSurvivor?: boolean | undefined;
  /** The leader that a group's members name in their latest statuses, or null if they do not agree. */
  readonly leaderOf: (group: number) => NodeName | null;
  /** Writes a stage of a fault to the history. */
  readonly record: (event: FaultRecord) => void;
  /** Lets faults wait for operations, because a fault without load shows nothing. */
  readonly load?: LoadWatch;
  /** The transitions of the system as they are sighted, for the steps that wait for one. */
  readonly transitions?: Transitions | undefined;
  /** The clients of the load. Without them, client faults are never confirmed. */
  readonly clients?: ClientControl;
  /** Records which crash points this run sees and tries, and knows the same about earlier runs. */
  readonly pointMemory?: PointMemory | undefined;
  /**
   * Aborts when the user interrupts the run, or a crash has decided its verdict. All faults are still healed, but nobody
   * waits long for a node then.
   */
  readonly interrupted?: AbortSignal | undefined;
  /** Milliseconds of one monotonic clock; default `performance.now`. */
  readonly nowMs?: () => number;
  /** Resolves after `ms`, or early when `signal` aborts; default `setTimeout`. */
  readonly delay?: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly limits?: Partial<ExecutorLimits>;
}

/** What a run gives to the confirming executor. */
export interface TrialExecutorOptions extends ExecutorOptions {
  readonly trials: readonly Trial[];
  /** The length of the load. */
  readonly timeLimitMs: number;
  /** Waits for the system, and checks it between the trials. */
  readonly hooks: TrialHooks;
}

/** What a run gives to the executor of a schedule whose faults overlap. */
export interface ExecutorRun extends ExecutorOptions {
  readonly plan: { readonly time_limit_ms: number; readonly recovery_bound_ms: number };
  readonly schedule: Required<OverlappingSchedule>;
  readonly nowMs: Runtime["nowMs"];
  readonly delay: Runtime["delay"];
  /** Calls the listener with each later event of the history. */
  readonly subscribe: (listener: (event: HistoryEvent) => void) => unknown;
  /** Asks the nodes for their statuses at once, so that `groups` and `leaderOf` are up to date. */
  readonly askStatuses: () => void;
}

/**
 * A cluster that can begin and end a fault within a millisecond, as a simulation can. Only such a cluster lets faults
 * overlap freely, and it brings its own executor for them.
 */
export interface ClusterWithExecutor extends Cluster {
  overlappingExecutor(run: ExecutorRun): Executor;
}

export const hasExecutor = (cluster: Cluster): cluster is ClusterWithExecutor => "overlappingExecutor" in cluster;

/** What an executor sees of the load. */
export interface LoadWatch {
  /** Operations in flight. A fault waits briefly for one. */
  readonly underWay: () => number;
  /** Operations called so far. */
  readonly called: () => number;
  /** A fault is prolonged, by at most `prolongMs`, until this many operations were called during it. */
  readonly minCalled: number;
  /** Whether the load is paused. No fault waits for operations then. Default: it never is. */
  readonly isPaused?: () => boolean;
}

/** A fault that was requested and is not over. */
export interface ActiveFault {
  /** The fault's number in the history. */
  readonly fault: number;
  readonly kind: string;
  readonly targets: readonly string[];
  readonly stage: "requested" | "confirmed-on" | "heal-requested";
}

/** The state in which the final heal has left the cluster. */
export interface HealReport {
  /** Whether all faults are confirmed off, all intact nodes are ready, and all links that had a fault deliver. */
  readonly healed: boolean;
  /** One sentence for each problem that the final heal has left. */
  readonly problems: readonly string[];
  /** Whether all links that had a fault deliver again. If not, the network may be why the system does not serve. */
  readonly linksHealed: boolean;
  /** One sentence for each fault that may still be on, and so may be why the system does not serve. */
  readonly stillOn?: readonly string[];
  /** Nodes that rightly stopped serving after disk damage. The final reads skip them. */
  readonly refused: readonly RefusedNode[];
  /** Nodes with damaged files. Unless they are in `refused`, they get final reads, but need not answer them. */
  readonly corrupt?: readonly NodeName[];
}

/** A node that does not serve because a fault has damaged its disk. */
export interface RefusedNode {
  readonly node: NodeName;
  /** What was done to the node's disk, and how the node has reacted. */
  readonly reason: string;
}

export interface Executor {
  /**
   * Counts the faults that began, and those that were skipped for lack of a target. It is set only if the schedule does
   * not tell how many faults the run has had: their number may depend on how fast the system recovers,
   * or on the messages that it sends (triggers).
   */
  readonly tally?: { readonly faults: number; readonly skipped: number } | undefined;
  /** A checker for what only the executor knows, such as the crash points at which it has injected faults. */
  readonly checker?: (Checker & Partial<PointsChecker>) | undefined;
  /**
   * Executes the schedule and resolves when every fault is over. Times count from this call.
   * When `signal` aborts, pending faults are recorded as skipped, running confirmations finish, and
   * active faults are healed. Rejects only when `record` throws, after healing.
   */
  run(signal: AbortSignal): Promise<void>;
  /**
   * Heals active faults, then the whole cluster, and confirms it. Safe after an interrupted `run`,
   * and safe to call twice. Never rejects.
   */
  finalHeal(signal: AbortSignal): Promise<HealReport>;
  /** The nodes that a lasting change of members has taken out of their groups now (`lasting-changes.ts`). */
  removedNodes?(): readonly NodeName[];
  /** The active faults, for a progress line. */
  active(): readonly ActiveFault[];
}
