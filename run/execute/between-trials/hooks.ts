// Connects the loop of trials (nemesis/executors/trials.ts) to the rest of a run. After each sequence of faults, the
// load reads all keys and shows that the system serves (swept-load.ts). After each trial, the checks follow (index.ts).
import { allowsStaleReads, canonical, isCrash } from "../../../checker/index.js";
import type { ClientRequest, Cluster, Driver, NodeName, Runtime } from "../../../cluster/index.js";
import type { InvokeEvent, JsonValue, Recorder } from "../../../history/index.js";
import { hasBursts, isBackToBack, trialsIn, type TrialHooks } from "../../../nemesis/index.js";
import { getsOf, keysChanged, readsOfLoad, signaturesOf, type WorkloadRun } from "../../../workloads/index.js";
import { waitsForWrite } from "../first-write.js";
import { listOption, withLoad } from "../listed-load.js";
import type { LoadChanges } from "../load/load-changes.js";
import { StoppedLoad } from "../load/stopped-load.js";
import type { CreateCheck, Outage } from "./check.js";
import { needNotRecover, nextFaultWasDue, TrialChecks, type Obstacle } from "./index.js";
import { servingIn } from "../../prepare/prepare.js";
import type { RunningWorkload } from "../../prepare/sharing.js";
import type { Recording } from "../recording.js";
import type { PreparedTest } from "../../prepare/test.js";
import { writeOnce, type WrittenOnce, type WrittenOnceOptions } from "./written-once.js";
import type { StatusWatch } from "../status-watch.js";
import { SweptLoad, type SweptWorkload } from "./swept-load.js";
import type { Bursts } from "../load/bursts.js";
import type { WithheldCalls } from "../load/withheld-calls.js";
import { notServing } from "../phases.js";
import { aroundDiskError } from "./disk-errors.js";
import { Questions } from "./questions.js";

interface TrialsContext extends Omit<WrittenOnceOptions, "writesRest"> {
  readonly changes: Pick<LoadChanges, "pause" | "paused" | "onBulkSample">;
  readonly checks: readonly CreateCheck[];
  readonly bursts: Bursts;
  readonly withheld: Pick<WithheldCalls, "untilFirstWrite">;
  readonly isCongested?: Runtime["isCongested"] | undefined;
  readonly driver: Driver;
  readonly workloads: readonly RunningWorkload[];
  readonly leaders: Leaders & Pick<StatusWatch, "currentGroups" | "awaitedLeaderOf">;
  readonly cluster: Cluster;
  /** How long the first boot of the cluster took. */
  readonly bootMs: number;
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  readonly recorder: Pick<Recorder, "subscribe" | "history">;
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
  return { reads, readFunctions: readsOfLoad(setup) ?? workload.reads, ownsThread };
}

/** What a run does between its trials. */
export interface BetweenTrials {
  /** The workload's run, whose load also reads all keys after each sequence of faults. */
  readonly run: WorkloadRun;
  readonly hooks: TrialHooks;
  /** The clients of the keys that are written only once, if the run has such keys. */
  readonly writtenOnce: WrittenOnce | undefined;
  /** Absent if the run has no trials. */
  readonly checks?: TrialChecks;
}

/** Why the load cannot read all keys after a fault and wait for the system, or null if it can. */
function obstacleToSweeps({ plan, system, workload }: PreparedTest): Obstacle | null {
  // Trials that follow back to back have nothing else to go by.
  if (isBackToBack(plan.nemesis)) return null;
  if (system.guaranteesRecovery === false) return needNotRecover;

  const followsScript = workload.requirements !== undefined || listOption in plan.workload.options;
  return followsScript ? { because: "further operations would alter the script of the workload" } : null;
}

const taskOfSweep = "wait until the system had served all keys and a write";
const tooFewRequests: Obstacle = { because: "the load made too few requests" };

/** Sets up the sweeps and the checks, and starts the clients of the keys that are written only once. */
export function betweenTrials(test: PreparedTest, run: WorkloadRun, context: TrialsContext): BetweenTrials {
  const { plan, system, on } = test;
  const { leaders, runtime, recorder, recording, changes, bursts, driver } = context;
  const hasTrials = trialsIn(plan.nemesis).length > 0;
  const noSweeps = obstacleToSweeps(test);

  // Under a consistency model that allows stale reads, even a run without sweeps needs keys that are written only once.
  // There an old value of an ordinary key is legal, and does not show that a write was lost.
  const needsWrittenOnce = (hasTrials && noSweeps === null) || allowsStaleReads(plan.consistency);
  const writesRest = (): boolean => changes.paused !== null;
  const writtenOnce = needsWrittenOnce ? writeOnce(test, { ...context, writesRest }) : undefined;
  if (writtenOnce !== undefined) {
    recorder.subscribe((event) => writtenOnce.see(event));
    changes.onBulkSample((key, value) => writtenOnce.add(key, value));
  }
  if (!hasTrials) return { run, writtenOnce, hooks: { untilServed: async () => true } };

  // Questions cost some time for each operation, so they are mixed into the load only if a check asks for them.
  let questions = null as Questions | null;
  const openQuestions = (): Questions => {
    questions ??= questionsOf(test, context);
    return questions;
  };
  const load = noSweeps === null ? sweptLoadOf(test, run, () => checks.holdsSweep, context) : null;
  const signatures = signaturesOf(test.workload);
  const checks: TrialChecks = new TrialChecks(
    {
      ...context,
      serving: servingIn(test),
      resumeSweep: load === null ? undefined : () => load.resumeSweep(),
      onOutage: (outage) => recordOutage(test, context, outage),
      writes: { reads: run.setup?.declared?.reads, effectOf: (name) => signatures.get(name)?.effect },
      history: recorder.history,
      openQuestions: load === null ? undefined : openQuestions,
      requestBurst: () => bursts.request("workload"),
      plan,
      system,
      isVirtual: on.isVirtual === true,
      watch: { groups: leaders.currentGroups, statusOf: leaders.statusOf },
      writtenOnce,
      pauseLoad: (of) => changes.pause(of).end,
      reduceLoad: hasBursts(plan.nemesis) ? () => bursts.reduceLoad() : undefined,
    },
    context.checks,
  );
  recorder.subscribe((event) => checks.see(event));
  const stoppedLoad = new StoppedLoad(() => changes.pause("all").end, recording);
  recorder.subscribe((event) => stoppedLoad.see(event));

  // The load goes on for a moment after a violation. No further fault begins then, because it would blur the cause.
  const goesOn = (): boolean => plan.on_violation === "continue" || !context.isViolated();
  /** Whether the latest wait for the system was cut short, and whether any wait of this trial has lacked requests. */
  const waits = { wasCutShort: false, wasUnasked: false };

  async function beforeFirstTrial(signal: AbortSignal): Promise<boolean> {
    await checks.beforeFirstTrial(signal);
    if (checks.hasStalled) recording.cut({ reason: "a check before the first fault has failed", cause: "violation" });
    return !checks.hasStalled;
  }

  async function beforeLaterTrial(signal: AbortSignal): Promise<boolean> {
    await checks.beforeLaterTrial(signal);
    return !checks.hasOutage;
  }

  const isWrite = (call: InvokeEvent, output: JsonValue): boolean =>
    keysChanged({ ...call, output }, test.workload).length > 0;
  const hooks: TrialHooks = {
    ...checks.choiceOfTrials,
    ...(waitsForWrite(test) && { beforeFirstTrial }),
    // A wait would alter the history of a simulation, whose hash a replay file holds.
    ...(on.isVirtual !== true && { beforeLaterTrial }),
    async untilServed(signal) {
      await checks.afterSequence(signal);
      await context.withheld.untilFirstWrite(signal);
      const service = (await load?.untilServed(signal)) ?? "served";
      waits.wasUnasked ||= service === "unasked";
      waits.wasCutShort = signal.aborted;
      if (service === "stalled" || service === "aborted") return false;

      await checks.whenServed(signal);
      waits.wasCutShort = signal.aborted;
      await untilLeadersAreFresh(
        { groups: leaders.groups, statusOf: leaders.statusOf, leaderOf: leaders.awaitedLeaderOf },
        runtime,
        signal,
      );
      return goesOn();
    },
    holdLoad: (forMs) => void driver.at(driver.now() + forMs * 1e6, changes.pause("workload").end),
    async untilWorkIsDone(signal) {
      await stoppedLoad.resumeAfter((stoppedNs) => checks.whileLoadIsStopped(stoppedNs, signal));
      return !checks.hasStalled;
    },
    beforeIdleSequence: (sequence, signal) => checks.beforeIdleSequence(sequence, signal),
    aroundDiskError: (inject) => aroundDiskError(inject, { ...context, writtenOnce, isWrite }),
    ...(hasBursts(plan.nemesis) && { untilMachineHasTime: (signal) => untilMachineHasTime(context, signal) }),
    beginTrial(detail, trialLoad) {
      recording.record({ type: "runner", what: "trial-begin", detail });
      bursts.changeTo(trialLoad);
    },
    beforeChange: () => bursts.untilFirstAnswer(),
    requestBurst: (of) => bursts.request(of),
    requestHeavyLoad: (forMs) => bursts.requestHeavy(forMs),
    requestBurstDuringHold: () => bursts.requestDuringHold(),
    async endTrial(detail, time) {
      if (bursts.hasShedMuch) recording.record({ type: "runner", what: "shed-load", detail });

      const ofLoad = waits.wasUnasked ? tooFewRequests : null;
      const obstacle = noSweeps ?? (waits.wasCutShort ? nextFaultWasDue : ofLoad);
      waits.wasUnasked = false;
      if (obstacle !== null) checks.skipped.push({ trial: detail.trial, task: taskOfSweep, ...obstacle });

      await checks.afterTrial(detail.trial, time);
      if (!time.stopped.aborted) recording.record({ type: "runner", what: "trial-end", detail });
      if (checks.hasStalled) recording.cut({ reason: "a check after the last trial has failed", cause: "violation" });
      return goesOn() && !checks.hasStalled && !checks.hasOutage;
    },
  };
  return { run: load === null ? run : withLoad(run, questions?.mixedInto(load) ?? load), hooks, writtenOnce, checks };
}

function questionsOf(test: PreparedTest, { runtime, leaders, removedNodes }: TrialsContext): Questions {
  const { servers, onlyLeaderServes } = servingIn(test);
  const cluster = { system: { onlyLeaderServes }, nodes: servers, groups: leaders.groups, statusOf: leaders.statusOf };

  const excusedNodes = () => notServing(cluster, new Set(removedNodes()));
  return new Questions({ runtime, boundMs: test.plan.recovery_bound_ms, excusedNodes });
}

/** A machine that stays busy for another reason must not keep a run from its trials. */
const maxYieldMs = 8_000;
const yieldPollMs = 200;

type YieldContext = Pick<TrialsContext, "runtime" | "isCongested"> & { readonly bursts: Pick<Bursts, "changeTo"> };

/**
 * Lets the cluster rest while the machine is congested. Several clusters may happen to restart their nodes at once. If
 * all others went on, their operations would time out, and the new connections would cost still more.
 */
export async function untilMachineHasTime(context: YieldContext, signal: AbortSignal): Promise<void> {
  const { bursts, runtime } = context;
  bursts.changeTo("bursts");

  const giveUpMs = runtime.nowMs() + maxYieldMs;
  while (context.isCongested?.() === true && runtime.nowMs() < giveUpMs && !signal.aborted)
    await runtime.delay(yieldPollMs, signal);
}

function recordOutage({ plan }: PreparedTest, { recording }: TrialsContext, outage: Outage): void {
  const boundMs = plan.recovery_bound_ms;
  const nodes = "notServing" in outage ? outage.notServing : [];
  const subject = nodes.length > 0 ? nodes.join(", ") : "the system";
  recording.note(`${subject} did not serve again within ${boundMs / 1000} s, so no further fault begins`);

  const unwritten = "notWriting" in outage ? outage.notWriting : [];
  const groups = unwritten.flatMap(({ group, key }) => (key === undefined ? [group] : []));
  const keys = unwritten.flatMap(({ key }) => (key === undefined ? [] : [canonical(key)]));
  const detail = { nodes, groups, ...(keys.length > 0 && { keys }), waited_ms: boundMs };
  recording.record({ type: "runner", what: "not-settled", detail });
}

function sweptLoadOf(
  test: PreparedTest,
  run: WorkloadRun,
  isSweepHeld: () => boolean,
  context: TrialsContext,
): SweptLoad {
  const { plan, on } = test;
  const { workloads, leaders, runtime, recorder, recording, removedNodes, changes } = context;

  const load = new SweptLoad({
    load: run.load,
    // Back-to-back trials fill the run, so the time after the last of them would show nothing.
    endsWithFaults: isBackToBack(plan.nemesis),
    workloads: workloads.map(sweptWorkloadOf),
    isSweepHeld,
    // Further reads would alter the history of a simulation, whose hash a replay file holds.
    readsThroughAll: on.isVirtual !== true,
    serving: servingIn(test),
    removedNodes,
    runtime,
    boundMs: plan.recovery_bound_ms,
    paused: () => changes.paused,
    bursts: context.bursts,
    onStall(nodes) {
      const notWriting = leaders.groups().map(({ group }) => ({ group }));
      recordOutage(test, context, nodes.length > 0 ? { notServing: nodes } : { notWriting });
    },
  });

  recorder.subscribe((event) => {
    load.see(event);
    // Nothing restarts a node that has crashed, so all further waits would only run out. The run ends at once instead.
    if (plan.on_violation !== "continue" && event.type === "node" && event.what === "exited" && isCrash(event))
      queueMicrotask(() => recording.decide(`${event.node} has ended`));
  });
  return load;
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
