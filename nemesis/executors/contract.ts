// The interface of an executor, which carries a schedule out: its options, limits, events and final report.
import type { Checker } from "../../checker/index.js";
import type { PointsChecker } from "../faults/points/checker.js";
import type { PointMemory } from "../faults/points/memory.js";
import type { Cluster, GroupLayout, NodeName, Plan, Runtime, System, SystemTiming } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { FaultEvent, HistoryEvent } from "../../history/index.js";
import type { ClientControl } from "../faults/client-control.js";
import type { Fault, FaultKinds } from "../faults/index.js";
import type { Pace } from "./pace.js";
import type { Schedule } from "../schedule.js";

/** A fault event without its time. The executor records it as soon as the stage is reached. */
export type FaultRecord = Omit<FaultEvent, "time">;

export const defaultExecutorLimits = {
  /** Longest wait for a confirmation, on or off. */
  confirmMs: 10_000,
  /** Longest wait for a started node to get ready, if longer than `confirmMs`. */
  bootMs: 0,
  /** Longest wait for a process to exit after the stop signal, if longer than `confirmMs`. */
  stopMs: 0,
  /** Time between two samples of a target. */
  pollMs: 25,
  /** A link without traffic for this long cannot show a fault, so its confirmation skips it. */
  unusedMs: 2_000,
  /** How long a paused process's CPU time, or a cut link's byte count, must stay unchanged. */
  observationMs: 150,
  /** Longest wait for a target to exist (a leader to be known). A new fault is skipped after it. */
  resolveMs: 3_000,
  /** Minimum gap after the confirmed end of a late fault, before the group's next one starts. */
  gapMs: 2_000,
  /** How long a fault waits for an operation in flight before it starts anyway. */
  inFlightMs: 500,
  /** How much longer a fault may last until enough operations were called during it. */
  prolongMs: 1_500,
  /** A running node with a damaged disk counts as refused if it is not ready after this time. */
  settleMs: 5_000,
  /** How long a majority may take until it serves again: the plan's bound of recovery. */
  recoveryMs: 10_000,
};
export type ExecutorLimits = Readonly<typeof defaultExecutorLimits>;

/** Derives limits from a system's timing. */
export function limitsOf(timing: SystemTiming): Partial<ExecutorLimits> {
  const { electionTimeoutMs, bootTimeoutMs, stopTimeoutMs = 0 } = timing;
  const settleMs = Math.max(defaultExecutorLimits.settleMs, bootTimeoutMs);
  const resolveMs = Math.max(defaultExecutorLimits.resolveMs, 4 * electionTimeoutMs);
  return { bootMs: bootTimeoutMs, stopMs: stopTimeoutMs, settleMs, resolveMs };
}

export interface ExecutorOptions {
  readonly cluster: Cluster;
  readonly faults: readonly Fault[];
  /** The definitions of their kinds. */
  readonly kinds: FaultKinds;
  readonly random: Random;
  /** The groups as the nodes report them. */
  readonly groups: () => readonly GroupLayout[];
  readonly services?: System["services"];
  /** The leader that a group's members agree on now (from the admin path), or null. */
  readonly leaderOf: (group: number) => NodeName | null;
  readonly record: (event: FaultRecord) => void;
  /** Lets faults wait for operations, because a fault without load shows nothing. */
  readonly load?: LoadWatch;
  /** Set if the faults are paced. They then keep to it, and not to a fixed schedule. */
  readonly pace?: Pace | undefined;
  /** The clients of the load. Without them, client faults are never confirmed. */
  readonly clients?: ClientControl;
  /** Takes note of the crash points, and knows which of them earlier runs have tried. */
  readonly pointMemory?: PointMemory | undefined;
  /** Milliseconds of one monotonic clock; default `performance.now`. */
  readonly nowMs?: () => number;
  /** Resolves after `ms`, or early when `signal` aborts; default `setTimeout`. */
  readonly delay?: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly limits?: Partial<ExecutorLimits>;
}

/** What a run gives to either executor, and to the host of overlapping faults. */
export interface ExecutorRun extends ExecutorOptions {
  readonly plan: Plan;
  readonly schedule: Required<Schedule>;
  readonly nowMs: Runtime["nowMs"];
  readonly delay: Runtime["delay"];
  /** Calls the listener with each later event of the history. */
  readonly subscribe: (listener: (event: HistoryEvent) => void) => unknown;
  /** Brings `groups` and `leaderOf` up to date at once. */
  readonly askStatuses: () => void;
}

export interface LoadWatch {
  /** Operations in flight. A fault waits briefly for one. */
  readonly underWay: () => number;
  /** Operations called so far. A fault is prolonged until `minCalled` fall into it. */
  readonly called: () => number;
  readonly minCalled: number;
}

export interface ActiveFault {
  readonly fault: number;
  readonly kind: string;
  readonly targets: readonly string[];
  readonly stage: "requested" | "confirmed-on" | "heal-requested";
}

export interface HealReport {
  /** All faults are confirmed off, all nodes are ready, and all touched links deliver. */
  readonly healed: boolean;
  /** One sentence for each remaining problem. */
  readonly problems: readonly string[];
  /** All touched links deliver again. If not, the network may be why the system does not serve. */
  readonly linksHealed: boolean;
  /** One sentence for each fault that may still be on, and so may be why the system does not serve. */
  readonly stillOn?: readonly string[];
  /** Nodes that rightly stopped serving after disk damage. The final reads skip them. */
  readonly refused: readonly RefusedNode[];
  /** Nodes with damaged files. They get final reads unless they have refused, but need not answer. */
  readonly corrupt?: readonly NodeName[];
}

export interface RefusedNode {
  readonly node: NodeName;
  /** What was done to its disk, and what was seen of it since. */
  readonly reason: string;
}

export interface Executor {
  /** If the schedule does not say how many faults there are: those that began, and those without a target. */
  readonly tally?: { readonly faults: number; readonly skipped: number } | undefined;
  /** Judges what only the executor knows of its faults. */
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
  /** The active faults, for a progress line. */
  active(): readonly ActiveFault[];
}
