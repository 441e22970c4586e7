// Connects the nemesis and the load of a run with paced faults, in which each fault begins as soon as the system serves
// again. The nemesis gets a `Pace`, by which it waits for that. The load gets a sweep after each fault, which is one
// read of each key (paced-load.ts). A run of trials also gets its looks (../looks/looks.ts).
import { allowsStaleReads, isCrash } from "../../../checker/index.js";
import type { ClientRequest, Driver, NodeName, Runtime } from "../../../cluster/index.js";
import type { Recorder } from "../../../history/index.js";
import { timingOf, type Pace } from "../../../nemesis/index.js";
import { getsOf, type WorkloadRun } from "../../../workloads/index.js";
import { withLoad } from "../listed-load.js";
import type { LoadChanges } from "../load/load-changes.js";
import { Looks, type LooksOptions } from "../looks/looks.js";
import { servingIn } from "../../prepare/prepare.js";
import type { RunningWorkload } from "../../prepare/sharing.js";
import type { Recording } from "../recording.js";
import type { PreparedTest } from "../../prepare/test.js";
import { writeOnce, type WrittenOnce, type WrittenOnceOptions } from "../written-once.js";
import type { StatusWatch } from "../status-watch.js";
import { PacedLoad, type SweptWorkload } from "./paced-load.js";

interface PacingContext extends Omit<WrittenOnceOptions, "writesRest"> {
  readonly changes: Pick<LoadChanges, "pause" | "paused">;
  readonly driver: Driver;
  readonly workloads: readonly RunningWorkload[];
  readonly leaders: Leaders & Pick<StatusWatch, "currentGroups">;
  readonly cluster: LooksOptions["cluster"];
  /** How long the first boot of the cluster took. */
  readonly bootMs: number;
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  readonly recorder: Pick<Recorder, "subscribe">;
  readonly recording: Recording;
  /** Whether a check of the growing history has seen a violation. */
  readonly isViolated: () => boolean;
  /** The nodes that a lasting change of members has taken out of their groups. */
  readonly removedNodes: () => readonly NodeName[];
}

/**
 * Some workloads keep replacing their keys with new ones. A sweep then reads only the newest keys. Their number is this
 * factor times the number of keys that are in use at once. A workload beside others is slower, and replaces fewer keys.
 */
const sweptGenerations = { alone: 4, besideOthers: 2 } as const;

function sweptWorkloadOf({ workload, options, keys, setup, ownsThread, rateShare }: RunningWorkload): SweptWorkload {
  const generations = rateShare < 1 ? sweptGenerations.besideOthers : sweptGenerations.alone;
  const readsOf = workload.readsOf ?? (workload.functions.includes("get") ? getsOf : () => []);
  const reads = (): readonly ClientRequest[] => {
    const swept = workload.createsKeys === true ? keys().slice(-generations * options.keys) : keys();
    // A read that changes the state, such as a dequeue, is left out. It must wait for the final reads.
    return readsOf(swept, options).filter((request) => workload.reads?.includes(request.function) ?? true);
  };
  return { reads, readFunctions: setup?.declared?.reads ?? workload.reads, ownsThread };
}

interface Pacing {
  /** The workload's run. With paced faults, its load also reads all keys after each fault. */
  readonly run: WorkloadRun;
  /** Absent unless the faults are paced. */
  readonly pace?: Pace;
  /** The clients of the keys that are written only once, if the run has such keys. */
  readonly writtenOnce?: WrittenOnce | undefined;
  /** Absent unless the faults are trials on real nodes. */
  readonly looks?: Looks | undefined;
}

/**
 * Sets up the pacing, and starts the clients of the keys that are written only once (../written-once.ts). If the faults
 * are not paced, the workload's run is returned unchanged.
 */
export function pacing(
  test: PreparedTest,
  run: WorkloadRun,
  {
    workloads,
    leaders,
    runtime,
    recorder,
    recording,
    isViolated,
    removedNodes,
    cluster,
    bootMs,
    changes,
    ...clients
  }: PacingContext,
): Pacing {
  const { plan, system, on } = test;
  const isPaced = timingOf(plan.nemesis) === "paced";

  const writesRest = (): boolean => changes.paused !== null;

  // Paced runs have keys that are written only once. So have runs whose consistency model allows stale reads, because
  // there an old value of an ordinary key is legal, and does not show that a fault has lost a write.
  const writtenOnce =
    isPaced || allowsStaleReads(plan.consistency) ? writeOnce(test, { ...clients, runtime, writesRest }) : undefined;
  if (writtenOnce !== undefined) recorder.subscribe((event) => writtenOnce.see(event));
  if (!isPaced) return { run, writtenOnce };

  const groups = leaders.groups();
  const boundMs = plan.recovery_bound_ms;
  const load = new PacedLoad({
    load: run.load,
    workloads: workloads.map(sweptWorkloadOf),
    isSweepHeld: (): boolean => looks?.holdsSweep === true,
    serving: servingIn(test),
    removedNodes,
    runtime,
    boundMs,
    paused: () => changes.paused,
    onStall(nodes) {
      recording.note(`the system has not served for ${boundMs / 1000} s, so no further fault begins`);
      const detail = { nodes, groups: nodes.length > 0 ? [] : groups.map(({ group }) => group), waited_ms: boundMs };
      recording.record({ type: "runner", what: "not-settled", detail });
    },
  });

  const hasLooks = on.isVirtual !== true && plan.nemesis.faults.some(({ trial }) => trial !== undefined);
  const { onViolation } = clients;
  const pauseLoad: LooksOptions["pauseLoad"] = (of) => changes.pause(of).end;
  const looks = hasLooks
    ? new Looks({
        plan,
        system,
        cluster,
        runtime,
        recording,
        watch: { groups: leaders.currentGroups, statusOf: leaders.statusOf },
        bootMs,
        writtenOnce,
        pauseLoad,
        onViolation,
      })
    : undefined;

  const endsAtViolation = plan.on_violation !== "continue";
  recorder.subscribe((event) => {
    load.see(event);
    looks?.see(event);
    // Nothing restarts a node that has crashed, so all further waits would only run out. The run ends at once instead.
    if (endsAtViolation && event.type === "node" && event.what === "exited" && isCrash(event))
      queueMicrotask(() => recording.decide(`${event.node} has ended`));
  });

  // The load goes on for a moment after a violation. No further fault begins then, because it would blur the cause.
  const goesOn = (): boolean => !endsAtViolation || !isViolated();
  const pace: Pace = {
    timeLimitMs: plan.time_limit_ms,
    holdLoad: (forMs) => void clients.driver.at(clients.driver.now() + forMs * 1e6, pauseLoad("workload")),
    async untilServed(signal) {
      await looks?.afterFault(signal);
      // The two sweeps have different clients, so they can go on side by side.
      const untilSwept = (looks ?? writtenOnce)?.beginSweep();
      if (!(await load.untilServed(signal))) return false;
      await untilSwept?.(signal);
      await untilLeadersAreFresh(leaders, runtime, signal);
      return goesOn();
    },
    beforeIdleFault: async (fault, signal) => looks?.beforeIdleFault(fault, signal),
    aroundDiskError: (inject) => looks?.aroundDiskError(inject) ?? inject(),
    beginTrial: (detail) => recording.record({ type: "runner", what: "trial-begin", detail }),
    async endTrial(detail, signal) {
      await looks?.afterTrial(signal);
      if (!signal.aborted) recording.record({ type: "runner", what: "trial-end", detail });
      return goesOn();
    },
  };
  return { run: withLoad(run, load), pace, writtenOnce, looks };
}

export type Leaders = Pick<StatusWatch, "groups" | "leaderOf" | "statusOf">;

/** The statuses are up to date after this time, because each node is asked for its status at least twice in it. */
const freshWithinMs = 1_000;
const pollEveryMs = 10;

/**
 * Waits while a majority names a leader that does not name itself, for at most `freshWithinMs`. A system may serve
 * under a new leader before the statuses show it. Without this wait, the next fault would hit the old leader.
 */
export async function untilLeadersAreFresh(
  { groups, leaderOf, statusOf }: Leaders,
  runtime: Pick<Runtime, "nowMs" | "delay">,
  signal: AbortSignal,
): Promise<void> {
  const isStale = ({ group }: { readonly group: number }): boolean => {
    const leader = leaderOf(group);
    return leader !== null && statusOf(leader, group)?.leader !== leader;
  };

  const giveUpMs = runtime.nowMs() + freshWithinMs;
  while (groups().some(isStale) && runtime.nowMs() < giveUpMs && !signal.aborted)
    await runtime.delay(pollEveryMs, signal);
}
