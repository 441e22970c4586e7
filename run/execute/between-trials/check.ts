// What a check between trials is. An observer creates it (../observer.ts), and it then follows every trial.
//
// Most damage heals: the next write replaces a lost one, a snapshot repairs a wrong replica, and a stuck follower
// catches up once the load has ended. So a run that looked only at its end would call many broken systems valid, and
// could not tell which trial has done the damage. A check implements the hooks that it needs, and most need only the
// last:
//
//   beforeIdleSequence ─► faults ─► afterSequence ─► the system serves ─► whenServed ─► … ─► afterTrial
//   ─► the gap between the trials ─► beforeLaterTrial
import type { Violation, WriteStallsOptions, WrittenSubject } from "../../../checker/index.js";
import type { Cluster, NodeName, Runtime, Serving } from "../../../cluster/index.js";
import type { History, TimeNs } from "../../../history/index.js";
import type { Paused, Sequence, TimeForChecks, Trial } from "../../../nemesis/index.js";
import type { PreparedTest } from "../../prepare/test.js";
import type { Recording } from "../recording.js";
import type { StatusWatch } from "../status-watch.js";
import type { Aftermath } from "./aftermath.js";
import type { ResumedSweep } from "./swept-load.js";
import type { WrittenOnce } from "./written-once.js";
import type { Questions } from "./questions.js";
import type { RunningWorkload } from "../../prepare/sharing.js";
import type { Observer } from "../observer.js";

/** The hook `betweenTrials` of an observer. */
export type CreateCheck = NonNullable<Observer["betweenTrials"]>;

/** A check has `see` and `checker` as an observer does, so that they cost nothing in a run without that check. */
export interface Check extends Pick<Observer, "see" | "checker"> {
  /** The name of the checker under which the verdict reports the check's violations. */
  readonly name: string;
  /** What the check does. If it is left out, this completes "Minos did not …" in the list of what was not tested. */
  readonly task: string;
  /** Set if a hunt must not count a trial after which this check was left out, because its damage may have gone unseen. */
  readonly isRequired?: true;

  /**
   * All faults of a trial are over, the system has served, and the load runs. Resolves to undefined if all is well. The
   * hook must return soon once `time.signal` aborts, and then counts as skipped unless it returns a violation.
   */
  afterTrial?(time: TimeForChecks): Promise<CheckOutcome | undefined>;
  /**
   * Lets the check choose among the trials of the plan, each of which waits for this answer. A trial that it does not take is
   * left out. Only the first check with this hook is asked.
   */
  takesTrial?(trial: Trial, signal: AbortSignal): Promise<boolean>;
  /** The first fault is due, and waits for this hook. A plan that keeps its own times does not call it. */
  beforeFirstTrial?(signal: AbortSignal): Promise<"done" | "stalled">;
  /**
   * The next trial is due, and waits for this hook. The load may have run for seconds since `afterTrial`, and may have
   * met a new failure. The hook must return at once if it has not.
   */
  beforeLaterTrial?(signal: AbortSignal): Promise<Outage | undefined>;
  /** The clients have rested, and this sequence is about to begin. */
  beforeIdleSequence?(sequence: Sequence, signal: AbortSignal): Promise<void>;
  /**
   * The faults of a sequence are over, and the load has been off since one of them (../load/stopped-load.ts). The system
   * has not served yet. The load goes on when this hook returns.
   */
  whileLoadIsStopped?(stoppedNs: TimeNs, signal: AbortSignal): Promise<"done" | "stalled">;
  /** The faults of a sequence are over, and the wait for the system is about to begin. */
  afterSequence?(signal: AbortSignal): Promise<void>;
  /** The system has served after a sequence. The next one waits for this hook. */
  whenServed?(signal: AbortSignal): Promise<void>;
  /** Whether the reads that follow a restart must wait. In some systems a read is a write, and changes the replicas. */
  readonly holdsSweep?: boolean;
}

/** What has missed the recovery bound. No further fault begins, and the end of the run judges it. */
export type Outage =
  | { readonly notServing: readonly NodeName[] }
  /** The keys, or the whole groups, that have accepted no write within the bound. */
  | { readonly notWriting: readonly WrittenSubject[] };

export type CheckOutcome =
  /** The check has looked and all is well, even if that took longer than `time.signal` allowed. */
  | "done"
  /** The check has recorded a wait that was in vain. No further fault begins, because it could repair the system. */
  | "stalled"
  | Outage
  /** The run ends, and its verdict has this violation. */
  | { readonly violation: Pick<Violation, "class" | "message"> }
  /** The check could not look. The text completes "because …" in the list of what was not tested. */
  | { readonly skippedBecause: string };

export interface CheckContext extends Pick<PreparedTest, "plan" | "system"> {
  readonly cluster: Cluster;
  /** The run's clock, which is virtual in a simulation. A check must use no other. */
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  readonly isVirtual: boolean;
  readonly recording: Pick<Recording, "record" | "nowNs" | "note">;
  /** The groups with their current members, and the status that each node has given last (cluster/status.ts). */
  readonly watch: Pick<StatusWatch, "groups" | "statusOf">;
  /** Knows the nodes that are down or damaged, which a check must not accuse. */
  readonly aftermath: Aftermath;
  readonly serving: Serving;
  /** Lets the load finish its latest sweep through each server. Absent if the load makes no sweeps. */
  readonly resumeSweep?: (() => ResumedSweep) | undefined;
  /** Says which of the load's operations are writes, and what counts as their effects. */
  readonly writes: Pick<WriteStallsOptions, "reads" | "effectOf">;
  /** How long the first boot of the cluster took. */
  readonly bootMs: number;
  /** The keys that are written only once, if the run has any. */
  readonly writtenOnce: Pick<WrittenOnce, "keys" | "beginSweep" | "unreadableKeys"> | undefined;
  /** The growing history, and the workloads that fill it. */
  readonly history: History;
  readonly workloads: readonly RunningWorkload[];
  /** Lets the check make requests beside the load. Call it while the check is created. Absent without sweeps. */
  readonly openQuestions?: (() => Pick<Questions, "ask" | "untilIdle">) | undefined;
  /** Makes a load that rests between its bursts send some operations. */
  readonly requestBurst: () => void;
  /** Lets that part of the load rest, until the returned function is called. */
  readonly pauseLoad: (of: Paused) => () => void;
  /** Lets a steady load send only bursts, until the returned function is called. Absent if no trial of the run has bursts. */
  readonly reduceLoad?: (() => () => void) | undefined;
  /** Ends the run because of a violation that a checker will report, such as the check's own `checker`. */
  readonly onViolation: (violation: Violation) => void;
  /** Records an outage in the history. */
  readonly onOutage: (outage: Outage) => void;
}

/** A wait that has taken this long may well have met something that is stuck. */
const suspiciousWaitMs = 3_000;

/**
 * The signal for a wait that begins now. The fixed time of the next fault ends a short wait. After a long one, that
 * fault is postponed instead, because it could repair what is stuck.
 */
export function signalOfWait(
  { signal, stopped }: TimeForChecks,
  { runtime }: Pick<CheckContext, "runtime">,
): AbortSignal {
  if (signal.aborted) return signal;
  const suspiciousFromMs = runtime.nowMs() + suspiciousWaitMs;

  const cutShort = new AbortController();
  signal.addEventListener("abort", () => {
    if (runtime.nowMs() < suspiciousFromMs) cutShort.abort();
  });
  return AbortSignal.any([stopped, cutShort.signal]);
}
