// The phases of every run. The history marks the start of each with a "phase" event.
//
//   load         Clients send operations while the nemesis injects its faults.
//   heal         The nemesis ends whatever is still broken. The load goes on.
//   quiet        The load goes on until the system has settled (settling.ts), or the recovery bound has passed.
//                While the writes of some key keep failing, it goes on until that is decided (stall-watch.ts).
//   final-read   Every key is read through every server. Then the observers and lagging replicas get their time.
import { defaultLoadAfterReturnMs } from "../../cluster/index.js";
import type { ClientRequest, GroupLayout, GroupStatus, NodeName, Runtime, System } from "../../cluster/index.js";
import { transactionFunction, type JsonValue, type Recorder, type RunnerDetails } from "../../history/index.js";
import type { HealReport, Executor } from "../../nemesis/index.js";
import { finalReads, readsOfLoad, type WorkloadRun } from "../../workloads/index.js";
import type { Plan } from "../prepare/plan.js";
import { type Debt, type Progress, awaitProgress, condition } from "./await-progress.js";
import type { Observers } from "./observers.js";
import type { Recording } from "./recording.js";
import type { RunLoop } from "./run-loop.js";
import { Settling } from "./settling.js";
import { watchStalls } from "./stall-watch.js";
import type { WrittenOnce } from "./between-trials/written-once.js";
import {
  canonical,
  endsUnsettled,
  growingRun,
  isWeaker,
  linearizable,
  resultsOf,
  type Effect,
} from "../../checker/index.js";

export interface PhasesOptions {
  readonly plan: Pick<
    Plan,
    "recovery_bound_ms" | "assumed_recovery_bound_ms" | "operation_timeout_ms" | "consistency" | "convergence"
  >;
  readonly system: Pick<System, "timing" | "initialValue" | "groupOfKey" | "onlyLeaderServes" | "guaranteesRecovery">;
  /** The servers that must each answer. */
  readonly nodes: readonly NodeName[];
  /** All servers that get clients. Default: `nodes`. */
  readonly servers?: readonly NodeName[];
  readonly groups: () => readonly GroupLayout[];
  readonly statusOf: (node: NodeName, group: number) => Pick<GroupStatus, "decidedIndex" | "leader"> | null;
  readonly recorder: Pick<Recorder, "subscribe" | "history">;
  /** Takes the records, and tells whether and why the run ends early. */
  readonly recording: Recording;
  readonly loop: RunLoop;
  readonly run: WorkloadRun;
  readonly observers?: Pick<Observers, "hasWaitedInVain" | "prolongFinalReads">;
  /** What counts as an effect of a function of the workload. */
  readonly effectOf?: (name: string) => Effect | undefined;
  /** Runs additional clients until the signal aborts. */
  readonly background?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** The keys that are written only once have final reads of their own (written-once.ts). */
  readonly writtenOnce?: Pick<WrittenOnce, "readFinally" | "unreadableKeys"> | undefined;
  readonly nemesis: Executor;
  /** The clock that stamps events. */
  readonly nowNs: () => number;
  readonly runtime: Pick<Runtime, "delay" | "loadOver" | "inside">;
  /** Ends the final reads. */
  readonly interrupted: AbortSignal;
  /** Resolves when the faults may begin, or to false if they never may. It is called before the load begins. */
  readonly untilFaults?: (() => Promise<boolean>) | undefined;
  /** Called when the faults are over. Resolves when the final heal may begin. */
  readonly faultsOver?: (() => Promise<void>) | undefined;
  /** Whether more load could add nothing to the verdict. It then goes on only until the system serves. Default: never. */
  readonly isLoadOfNoUse?: () => boolean;
  /** Called after the final heal. Returns the nodes that refuse to serve because their files are damaged. */
  readonly healed: (report: HealReport) => ReadonlySet<NodeName>;
}

const pollEveryMs = 20;
const pause = ({ runtime }: PhasesOptions): Promise<void> => runtime.delay(pollEveryMs, new AbortController().signal);
/** Stands in for the report of the final heal, if a node's mistake has decided the verdict and the heal is skipped. */
const skippedHeal: HealReport = { healed: true, problems: [], linksHealed: true, refused: [] };

/**
 * A slow load may not reach every node and group. So after this time, the wait for the system to settle ignores the
 * nodes and groups that have had no request.
 */
const unaskedMs = 1_000;

/** A run that has already waited a whole bound in vain gives its final reads only this long. */
const readsAfterStallMs = 3_000;

export interface PhasesResult {
  /** The groups without the nodes that refuse to serve. */
  readonly groups: readonly GroupLayout[];
  /** Whether all their replicas have caught up in time. */
  readonly caughtUp: boolean;
}

/** Performs all phases. Returns null if the run ended before its final reads were done. */
export async function performPhases(options: PhasesOptions): Promise<PhasesResult | null> {
  const { recorder, recording, run, groups, statusOf, nowNs, interrupted, writtenOnce } = options;
  const declared = run.setup?.declared;
  const settling = new Settling({
    nodes: options.nodes,
    groups,
    groupOfKey: (key) => options.system.groupOfKey(key, groups()),
    reads: declared?.reads,
    onlyWrites: readsOfLoad(run.setup)?.length === 0 && declared?.finalReads.length === 0,
    afterReturnMs: options.system.timing.loadAfterReturnMs ?? defaultLoadAfterReturnMs,
  });
  const unsubscribe = recorder.subscribe((event) => settling.see(event));
  const boundMs = options.plan.recovery_bound_ms;
  const nowMs = (): number => nowNs() / 1e6;

  const { sinceNs, refused, corrupt } = await loadAndHeal(options, settling).finally(unsubscribe);
  const dropped = run.load.droppedArrivals?.() ?? 0;
  if (dropped > 0) recording.record({ type: "runner", what: "dropped-arrivals", detail: { count: dropped } });
  options.runtime.loadOver?.();

  // After a violation, the final reads still show which conflicting value survived.
  if (recording.brokenOff !== null || recording.decided.signal.aborted) return null;
  recording.record({ type: "phase", phase: "final-read" });
  const [silent] = await Promise.all([readFinally(options, refused, corrupt), writtenOnce?.readFinally(interrupted)]);
  const excused = () => new Set([...notServing(options, refused), ...corrupt]);
  if (writtenOnce !== undefined) {
    for (const detail of await writtenOnce.unreadableKeys(excused, interrupted))
      recording.record({ type: "runner", what: "unreadable-keys", detail });
  }

  const servingGroups = groups().map(({ group, members }) => ({
    group,
    members: members.filter((member) => !refused.has(member) && !silent.has(member)),
  }));
  const caughtUp = await waitForCatchUp({
    groups: servingGroups,
    statusOf,
    healedMs: sinceNs / 1e6,
    boundMs,
    nowMs,
    pause: () => pause(options),
    signal: interrupted,
  });
  return recording.decided.signal.aborted ? null : { groups: servingGroups, caughtUp };
}

/**
 * Makes the final reads. Returns the nodes with damaged files that left a read unanswered, which counts as a refusal.
 */
async function readFinally(options: PhasesOptions, refused: Quiet["refused"], corrupt: Quiet["corrupt"]) {
  const { recorder, recording, loop, run, plan, interrupted, observers } = options;
  const damagedNodeByProcess = new Map<number, NodeName | undefined>();
  const silent = new Set<NodeName>();

  // A final read is repeated until it is answered, so a node counts as silent only if its last read did not succeed.
  const unsubscribe = recorder.subscribe((event) => {
    if (event.type === "invoke") {
      const damagedNode = corrupt.find((name) => name === event.node);
      damagedNodeByProcess.set(event.process, damagedNode);
    }
    const node = "process" in event ? damagedNodeByProcess.get(event.process) : undefined;
    if (node === undefined) return;
    if (event.type === "ok") silent.delete(node);
    else silent.add(node);
  });

  const hasStalled = observers?.hasWaitedInVain(recorder.history) === true;
  const boundMs = hasStalled ? Math.min(readsAfterStallMs, plan.recovery_bound_ms) : plan.recovery_bound_ms;
  const reads = run.finalReads(boundMs, notServing(options, refused));
  const cancelReconnect = reconnectIfReadsFail(options);
  await loop.drive(reads, interrupted).finally(() => {
    cancelReconnect();
    unsubscribe();
  });
  const detail = { reason: "its files were damaged, and it did not answer all final reads" };
  for (const node of silent) recording.record({ type: "node", node, what: "refused", expected: true, detail });

  const without = () => new Set([...notServing(options, refused), ...silent]);
  const readAgain = () => loop.drive(run.finalReads(plan.recovery_bound_ms, without()), interrupted);
  await untilConverged(options, readAgain);

  const ask = (requests: readonly ClientRequest[]) =>
    loop.drive(finalReads(requests, options.servers ?? options.nodes, boundMs, without()), interrupted);
  await observers?.prolongFinalReads({ history: recorder.history, interrupted, ask, readAgain });
  return silent;
}

/** Load and faults, the final heal, and the time that the system needs after it. */
async function loadAndHeal(options: PhasesOptions, settling: Settling): Promise<Quiet> {
  const { loop, run, nemesis, recording, nowNs } = options;
  const noMoreFaults = recording.stop.signal;
  const noMoreLoad = recording.stopLoad.signal;

  /** The errors of the load, the readers and the nemesis. The first is thrown when all of them have ended. */
  const failures: unknown[] = [];
  const fail = (error: unknown): void => {
    failures.push(error);
    recording.cutByError(error);
  };

  const loadEnded = new AbortController();
  const endLoad = (): void => loadEnded.abort();
  noMoreLoad.addEventListener("abort", endLoad, { once: true });
  if (noMoreLoad.aborted) endLoad();
  // Until this is set, the load is asked to go on beyond its time limit.
  let hasSettled = false;
  let isLoadRunning = true;
  /** Tells whether failing writes need more tries before they can be judged. It is set in the quiet phase. */
  let isStallUndecided = (): boolean => false;

  recording.record({ type: "phase", phase: "load" });
  const mayBegin = options.untilFaults?.();
  const loading = loop
    .drive(run.load, loadEnded.signal, () => !hasSettled || isStallUndecided())
    .catch(fail)
    .finally(() => {
      isLoadRunning = false;
    });
  const backgroundOver = new AbortController();
  const background = options.background?.(backgroundOver.signal).catch(fail);

  if (mayBegin === undefined || (await mayBegin)) await nemesis.run(noMoreFaults).catch(fail);
  await options.faultsOver?.();

  recording.record({ type: "phase", phase: "heal" });
  // Never interrupt healing: it must not leave paused nodes or cut links.
  const report = recording.decided.signal.aborted ? skippedHeal : await nemesis.finalHeal(new AbortController().signal);
  const quiet = { sinceNs: nowNs(), refused: options.healed(report), corrupt: report.corrupt ?? [] };
  // A fault that may still be on is recorded as an interruption, so that the checkers do not require a recovery.
  for (const detail of report.stillOn ?? []) recording.record({ type: "runner", what: "interrupted", detail });
  // If the final heal had problems, a node may have returned only now, so the wait for answers starts from here.
  if (!report.healed) settling.returned(quiet.sinceNs);

  recording.record({ type: "phase", phase: "quiet" });
  if (options.system.guaranteesRecovery !== false) {
    const { plan, system, groups, recorder, effectOf } = options;
    const groupOfKey = (key: JsonValue): number => system.groupOfKey(key, groups());
    const { history } = recorder;
    const reconnect = options.runtime.inside === undefined ? (): void => loop.reconnect() : null;
    isStallUndecided = watchStalls({ plan, history, groupOfKey, setup: run.setup, effectOf, nowNs, reconnect });
    await untilSettled(options, settling, quiet, () => isLoadRunning);
  }
  hasSettled = true;

  // The system may settle long before the load reaches its time limit. From here on, whatever would have ended the
  // faults, such as a violation, ends the load instead.
  noMoreFaults.addEventListener("abort", endLoad, { once: true });
  if (noMoreFaults.aborted) endLoad();
  await loading;
  noMoreFaults.removeEventListener("abort", endLoad);
  backgroundOver.abort();
  await background;
  noMoreLoad.removeEventListener("abort", endLoad);

  if (failures.length > 0) throw failures[0];
  return quiet;
}

/**
 * The nodes that need not answer now. Besides those that refuse to serve, these are the followers of a system in which
 * only the leader serves. A node counts as a follower while its status names another leader.
 */
export function notServing(
  {
    system,
    nodes,
    groups,
    statusOf,
  }: Pick<PhasesOptions, "nodes" | "groups" | "statusOf"> & { readonly system: Pick<System, "onlyLeaderServes"> },
  refused: Quiet["refused"],
): Quiet["refused"] {
  if (system.onlyLeaderServes !== true) return refused;
  const follows = (node: NodeName): boolean =>
    groups().every(({ group, members }) => !members.includes(node) || (statusOf(node, group)?.leader ?? node) !== node);
  return new Set([...refused, ...nodes.filter(follows)]);
}

/** The state after the final heal. */
interface Quiet {
  /** When the heal ended. */
  readonly sinceNs: number;
  /** The nodes that refuse to serve because their files are damaged, which is correct. */
  readonly refused: ReadonlySet<NodeName>;
  /** The nodes that run on damaged files. They need not answer, but their answers must be right. */
  readonly corrupt: readonly NodeName[];
}

/** Waits until every node answers and every group accepts a write, or records a time-out. */
async function untilSettled(
  options: PhasesOptions,
  settling: Settling,
  { sinceNs, refused, corrupt }: Quiet,
  isLoadRunning: () => boolean,
): Promise<void> {
  const { nowNs, recording, plan } = options;
  for (;;) {
    if (options.isLoadOfNoUse?.() === true) settling.skipWait(nowNs());
    const fromNs = settling.countsFromNs;
    if (fromNs === null || recording.brokenOff !== null) return;

    const sinceMs = (nowNs() - fromNs) / 1e6;
    const without = new Set([...notServing(options, refused), ...corrupt]);
    const missing = settling.missing({ asked: sinceMs >= unaskedMs, without });
    const hasAllAnswered = missing.nodes.length === 0 && missing.groups.length === 0;
    if (sinceMs >= 0 && (hasAllAnswered || !isLoadRunning())) return;

    const waitedMs = nowNs() / 1e6 - Math.max(fromNs, sinceNs) / 1e6;
    if (waitedMs >= plan.recovery_bound_ms) {
      const detail = { ...missing, waited_ms: Math.round(waitedMs) };
      return recording.record({ type: "runner", what: "not-settled", detail });
    }
    await pause(options);
  }
}

/**
 * Gives the final reads new clients if one of them has still no answer after half of the recovery bound. A client that
 * keeps a broken connection looks just like a node that has not recovered. But clients that answer must stay, even if
 * their answers are not the expected ones, because their restart could free a leaked lock. Returns the function that cancels this.
 */
function reconnectIfReadsFail(options: PhasesOptions): () => void {
  const { plan, runtime, recorder } = options;
  const { history } = recorder;
  const firstRead = history.length;
  const hasFailingRead = (): boolean => {
    const reads = history.where((index) => index >= firstRead && history.completedNs(index) <= options.nowNs());
    const lastOutcomes = new Map(
      Array.from(reads, (read) => [canonical([read.node, read.function, read.key]), read.outcome]),
    );
    return [...lastOutcomes.values()].some((outcome) => outcome !== "ok");
  };

  const done = new AbortController();
  const reconnect = (): void => {
    if (!done.signal.aborted && hasFailingRead()) options.loop.reconnect();
  };
  // The clients of a simulation need no such test.
  if (runtime.inside === undefined) void runtime.delay(plan.recovery_bound_ms / 2, done.signal).then(reconnect);
  return () => done.abort();
}

interface CatchUpOptions {
  readonly groups: readonly GroupLayout[];
  /** The node's current status in the group; null if it does not answer. */
  readonly statusOf: (node: NodeName, group: number) => Pick<GroupStatus, "decidedIndex"> | null;
  /** When all faults were healed. */
  readonly healedMs: number;
  /** The recovery bound. */
  readonly boundMs: number;
  readonly nowMs: () => number;
  readonly pause: () => Promise<void>;
  readonly signal?: AbortSignal;
}

/**
 * Gives lagging replicas time to get what their group has decided by now, before they are judged. False on time-out.
 *
 * The judge accuses a replica that has stood still for the second half of its bound. So from then on, a move begins
 * that half anew, until about two bounds have passed since the heal.
 */
export async function waitForCatchUp(options: CatchUpOptions): Promise<boolean> {
  const { groups, statusOf, healedMs, boundMs, nowMs, pause, signal = new AbortController().signal } = options;
  // A node whose status has no index gets null, and is not waited for. A node that does not answer gets 0, and so lags.
  const decidedIndexOf = (node: NodeName, group: number): number | null => {
    const status = statusOf(node, group);
    return status === null ? 0 : (status.decidedIndex ?? null);
  };

  const required = groups.flatMap(({ group, members }) => {
    // Each member must reach the highest index that any member of its group has decided.
    const target = members.reduce((max, node) => Math.max(max, decidedIndexOf(node, group) ?? 0), 0);
    return members.map((node) => ({ node, group, target }));
  });
  const isBehind = ({ node, group, target }: (typeof required)[number]): boolean =>
    (decidedIndexOf(node, group) ?? target) < target;
  const hasCaughtUp = (): boolean => !required.some(isBehind);

  // A replica that falls back and returns, as after a restart, has made no progress.
  const highestPositions = new Map<string, number>();
  const debtOf = ({ node, group }: (typeof required)[number]): Debt => {
    const name = `${node} ${group}`;
    const position = Math.max(decidedIndexOf(node, group) ?? 0, highestPositions.get(name) ?? 0);
    highestPositions.set(name, position);
    return { name, position };
  };

  const clock = { nowMs, delay: pause };
  const pausesMs = { first: pollEveryMs, longest: pollEveryMs };
  const firstHalf = condition(hasCaughtUp, { boundMs: healedMs + boundMs / 2 - nowMs(), pausesMs });
  await awaitProgress(firstHalf, clock, signal);

  const secondHalf: Progress = {
    // The judge sees only the sampled statuses, which lag behind the nodes. So the wait is prolonged by the time that it
    // takes to sample each node once more.
    boundMs: boundMs / 2 + sampleAllowanceMs,
    // Together with the first half, three further halves make two recovery bounds.
    maxBounds: 3,
    pausesMs,
    look: () => (hasCaughtUp() ? "done" : required.filter(isBehind).map(debtOf)),
  };
  await awaitProgress(secondHalf, clock, signal);
  return hasCaughtUp();
}

/** Within this time, each node that runs has reported a new status. */
const sampleAllowanceMs = 1_000;

/**
 * A system that is not linearizable may need time before its replicas agree, so its final reads are repeated with
 * growing pauses. Calls `read` until the checker asks for no more time, or the recovery bound has passed.
 */
async function untilConverged(options: PhasesOptions, read: () => Promise<unknown>): Promise<void> {
  const { plan, system, recorder, recording, runtime, interrupted, nowNs } = options;
  const { consistency } = plan;
  if (!isWeaker(consistency) || recorder.history.hasFunction(transactionFunction)) return;
  const recordOutcome = (outcome: RunnerDetails["convergence"]["outcome"]) =>
    recording.record({ type: "runner", what: "convergence", detail: { outcome } });
  if (plan.convergence === "off" || system.guaranteesRecovery === false) return recordOutcome("off");

  const { history } = recorder;
  const { initialValue: initial, onlyLeaderServes = false } = system;
  const known = { mode: "run", consistency, initial, onlyLeaderServes, isUnsettled: endsUnsettled(history) } as const;
  /** Whether the checker finds that the replicas have not converged yet. */
  const lags = (): boolean =>
    resultsOf(linearizable("register"), growingRun({ ...known, history, faults: [] })).some(({ unknown }) =>
      unknown.some(({ code }) => code === "not-settled"),
    );

  const endNs = nowNs() + plan.recovery_bound_ms * 1e6;
  for (let pauseMs = 100, isLast = false; !interrupted.aborted && lags(); pauseMs *= 2) {
    if (isLast) return recordOutcome("missed");
    const leftMs = Math.max(0, Math.ceil((endNs - nowNs()) / 1e6));
    isLast = leftMs <= pauseMs;
    await runtime.delay(Math.min(pauseMs, leftMs), interrupted);
    await read();
  }
}
