// Executes a schedule on a cluster and confirms each step. The schedule decides when a fault
// starts, `planner.ts` resolves its targets, and each action's confirmations judge the evidence.
import { setMaxListeners } from "node:events";
import { linkName, type Cluster, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { FaultEvidence, FaultStage } from "../../history/index.js";
import { keepRestarting, confirmAllHealthy, refusedNodes } from "./bring-back.js";
import { linksOf, probesBefore, type FaultAction, type Baseline } from "../faults/actions.js";
import { Planner } from "./planner.js";
import { confirm, type Polling } from "../faults/confirm.js";
import { withClaims, type PlannedFault } from "../faults/planning.js";
import {
  defaultExecutorLimits,
  type ActiveFault,
  type HealReport,
  type LoadWatch,
  type Executor,
  type ExecutorLimits,
  type ExecutorOptions,
} from "./contract.js";
import { NodeControl } from "../faults/node-control.js";
import { delayWithTimer } from "./delay.js";
import { describeFault, type Fault } from "../faults/index.js";
import { groupsDisturbed, avoidFinishedJobs } from "../faults/roles.js";
import { withTimeLimit, type Observer, type Sample } from "../faults/observe.js";
import { runPaced } from "./pace.js";
import { Sequences, type Step } from "./sequence.js";
import { isStep } from "../faults/definition.js";
import { noCrashPointEvidence, pointsChecker } from "../faults/points/checker.js";
import { runTimetable, type TimetableOptions } from "./timetable.js";
import { confirmFlowing, type Observation, type Confirmation } from "../faults/confirmation.js";
import { confirmOnUsedLinks } from "../faults/unused-links.js";
import type { ClusterView } from "../faults/view.js";

/** How often the load is polled. Many operations take hardly longer. */
const loadPollMs = 1;

const asError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)));

/** A fault that was requested and is not over. */
interface OpenFault {
  readonly fault: number;
  spec: Fault;
  readonly targets: readonly string[];
  readonly action: FaultAction;
  readonly before: readonly Sample[];
  stage: ActiveFault["stage"];
  /** Operations called before it was confirmed. */
  calledBefore: number;
  /** The error of the call that was to start it. */
  problem?: string | null;
}

class ConfirmingExecutor implements Executor {
  tally: Executor["tally"];
  checker: Executor["checker"];
  readonly #options: ExecutorOptions;
  readonly #cluster: Cluster;
  readonly #limits: ExecutorLimits;
  readonly #nowMs: () => number;
  readonly #delay: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly #polling: Polling;
  readonly #observer: Observer;
  readonly #open = new Map<number, OpenFault>();
  /** The action of each fault, from its plan to its end. */
  readonly #claims = new Map<number, FaultAction>();
  /** Links that any fault has touched: each must deliver in the end. */
  readonly #touched = new Map<string, DirectedLink>();
  readonly #stillOn: string[] = [];
  readonly #control: NodeControl;
  readonly #planner: Planner;
  /** A failed history write, or a bug. The schedule stops, faults are healed, `run` rejects. */
  #failure: Error | null = null;
  /** Ends the waits of the schedule. */
  readonly #stop = new AbortController();

  constructor(options: ExecutorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#limits = { ...defaultExecutorLimits, ...options.limits };
    this.#nowMs = options.nowMs ?? (() => performance.now());
    this.#delay = options.delay ?? delayWithTimer;
    const clients = options.clients ?? null;
    this.#planner = new Planner(options.kinds, options.random);
    this.#polling = { nowMs: this.#nowMs, delay: this.#delay, pollMs: this.#limits.pollMs };
    this.#control = new NodeControl({ ...options, clients, ...this.#limits, ...this.#polling });
    this.#observer = this.#control.observer;
  }

  active(): readonly ActiveFault[] {
    const open = [...this.#open.values()].filter(({ fault }) => this.#claims.has(fault));
    return open.map(({ fault, spec, targets, stage }) => ({ fault, kind: spec.kind, targets, stage }));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { faults, groups, pace } = this.#options;
    const originMs = this.#nowMs();
    const stopped = this.#stop.signal;
    const nowMs = (): number => this.#nowMs() - originMs;
    const sleepUntil = async (atMs: number): Promise<void> => {
      while (!stopped.aborted && nowMs() < atMs) await this.#delay(atMs - nowMs(), stopped);
    };
    const pending = new Map(faults.entries());
    const carryOut = async (spec: Fault, index: number): Promise<void> => {
      if (stopped.aborted) return;
      pending.delete(index);
      if (this.#control.points.hasNoCrashPoint(spec)) return this.#record({ fault: index, spec, targets: [] }, "void", noCrashPointEvidence);
      this.#control.points.markAllServing();
      const open = await this.#request(spec, index, signal);
      if (open !== null) await this.#begin(open);
      if (open?.stage === "confirmed-on") await sleepUntil(nowMs() + spec.for_ms);
      if (open !== null) await this.#heal(open, signal);
    };
    const stop = (): void => this.#stop.abort();
    // All faults of a schedule may wait on this signal at once.
    setMaxListeners(0, stopped);
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
    if (faults.some(({ kind }) => kind === "crash-point")) this.checker = pointsChecker(this.#control.points);
    const options: TimetableOptions = {
      groupsOf: (fault) => groupsDisturbed(fault, groups()),
      gapMs: this.#limits.gapMs,
      nowMs,
      sleepUntil,
      carryOut: (spec, index) => carryOut(spec, index).catch((error: unknown) => this.#fail(error)),
    };
    if (pace === undefined) await runTimetable(faults, options);
    else {
      const sequences = new Sequences({
        ...this.#polling,
        control: this.#control,
        stopped,
        timeLimitMs: pace.timeLimitMs,
        groupsOf: options.groupsOf,
        leaderOf: this.#options.leaderOf,
        request: (spec, index, mayWait) => {
          pending.delete(index);
          if (mayWait) this.#control.points.markAllServing();
          return this.#requestStep(spec, index, mayWait, signal);
        },
      });
      await runPaced(faults, options, sequences, pace, stopped).catch((error: unknown) => this.#fail(error));
    }
    signal.removeEventListener("abort", stop);
    if (this.#failure !== null) {
      await Promise.all([...this.#open.values()].map((open) => this.#healOpen(open, signal)));
      throw this.#failure;
    }
    if (pace !== undefined) this.tally = { faults: faults.length - pending.size, skipped: 0 };
    else
      for (const [fault, spec] of pending)
        this.#record({ fault, spec, targets: [] }, "void", {
          no_effect: { cause: "load-ended", message: "load ended before it could start" },
        });
  }

  #fail(error: unknown): void {
    this.#failure ??= asError(error);
    this.#stop.abort();
  }

  #record(
    { fault, spec, targets, action }: Pick<OpenFault, "fault" | "spec" | "targets"> & Partial<OpenFault>,
    stage: FaultStage,
    evidence: FaultEvidence,
  ): void {
    const { kinds, record } = this.#options;
    const isNew =
      stage === "requested" || stage === "void" || (stage === "confirmed-on" && action?.chosen !== undefined);
    const description = isNew ? { words: describeFault(spec, targets, kinds) } : {};
    try {
      record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...description });
    } catch (error) {
      // A failed write must not prevent healing, so `run` rejects only at its end.
      this.#fail(error);
    }
  }

  /** Most steps do not wait for a target. A step can show only while it lasts, but a stop must be complete before the start. */
  async #requestStep(spec: Fault, index: number, mayWait: boolean, signal: AbortSignal): Promise<Step | null> {
    const open = await this.#request(spec, index, signal, mayWait);
    if (open === null) return null;
    const { action } = open;
    return {
      action,
      begin: (over) => {
        if (action.isRequest === true)
          over.addEventListener("abort", () => void action.end(this.#cluster, this.#control));
        return this.#begin(open, action.startsNodes === true ? undefined : over);
      },
      end: () => this.#end(open, signal),
    };
  }

  /** Gives a due fault its targets, and records that. Null: it found none. */
  async #request(given: Fault, index: number, signal: AbortSignal, mayWait = true): Promise<OpenFault | null> {
    const { nodes, exits } = this.#cluster;
    const spec = exits === undefined ? given : avoidFinishedJobs(given, nodes, nodes.filter(exits.isFinishedJob));
    const planned = await this.#resolve(spec, index, signal, mayWait ? this.#limits.resolveMs : 0);
    if (planned.type === "void") {
      const { cause = "no-target", reason } = planned;
      this.#record({ fault: index, spec, targets: [] }, "void", { no_effect: { cause, message: reason } });
      return null;
    }
    const { action, targets } = planned;
    const before = await this.#sampleBaseline(action, mayWait ? (action.probesBeforeTimes ?? 1) : 1, signal);
    if (!isStep(spec)) await this.#untilLoad((load) => load.underWay() > 0, this.#limits.inFlightMs, signal);
    const open: OpenFault = { fault: index, spec, targets, action, before, stage: "requested", calledBefore: 0 };
    this.#open.set(index, open);
    for (const link of linksOf(action)) this.#touched.set(linkName(link), link);
    this.#record(open, "requested", {});
    return open;
  }

  /** Starts a fault, and waits for its confirmation or for `over`. */
  async #begin(open: OpenFault, over = new AbortController().signal): Promise<void> {
    const { spec, action, before } = open;
    const problem = await this.#call("the fault", () => action.begin(this.#cluster, this.#control), action.hasSteps);
    if (action.chosen !== undefined) open.spec = { ...spec, ...action.chosen() };
    const watched = await this.#confirm(
      this.#confirmLinks(open, false, action.confirmOn(this.#seen(before))),
      over,
      action.beginsSlowly === true ? this.#limits.stopMs : isStep(spec) ? spec.for_ms : 0,
    );
    const isUndone = action.callMustSucceed === true && problem !== null;
    const seen = isUndone ? { ...watched, confirmed: false } : watched;
    open.problem = problem;
    if (seen.confirmed) open.stage = "confirmed-on";
    open.calledBefore = this.#options.load?.called() ?? 0;
    this.#record(open, seen.confirmed ? "confirmed-on" : "unconfirmed", withCallError(problem, seen.evidence));
  }

  /** Plans a fault, and waits a bounded time for a missing target. */
  async #resolve(spec: Fault, index: number, signal: AbortSignal, waitMs: number): Promise<PlannedFault> {
    const giveUpMs = this.#nowMs() + waitMs;
    for (;;) {
      // Nothing may wait between reading the claims and adding one.
      const view = withClaims(await this.#view(), [...this.#claims.values()]);
      const planned = isStep(spec)
        ? this.#planner.planStep(spec, `fault ${index}`, view, [...this.#claims.values()])
        : this.#planner.plan(spec, `fault ${index}`, view);
      if (planned.type === "planned") this.#claims.set(index, planned.action);
      if (planned.type === "planned" || !planned.transient || this.#nowMs() >= giveUpMs) return planned;
      if (signal.aborted) return { ...planned, reason: `load ended; ${planned.reason}` };
      await this.#delay(this.#limits.pollMs, signal);
    }
  }

  /** Waits for the load, but no longer than `forMs`. */
  async #untilLoad(isReached: (load: LoadWatch) => boolean, forMs: number, signal: AbortSignal): Promise<void> {
    const { load } = this.#options;
    if (load === undefined) return;
    const giveUpMs = this.#nowMs() + forMs;
    while (!isReached(load) && this.#nowMs() < giveUpMs && !signal.aborted) await this.#delay(loadPollMs, signal);
  }

  async #view(): Promise<ClusterView> {
    // A job that has finished is no target, and counts for no majority.
    const isLeft = (node: NodeName): boolean => this.#cluster.exits?.isFinishedJob(node) !== true;
    const nodes = this.#cluster.nodes.filter(isLeft);
    const groups = this.#options.groups().map((group) => ({ ...group, members: group.members.filter(isLeft) }));
    const damaged = [...this.#control.damaged.keys()];
    const sample = await this.#observer.poll({ processes: nodes, ready: damaged });
    const links = [...this.#claims.values()].flatMap(linksOf);
    return {
      nodes,
      groups,
      services: this.#options.services,
      leaders: new Map(groups.map(({ group }) => [group, this.#options.leaderOf(group)])),
      processes: new Map(nodes.map((node) => [node, sample.processes.get(node)?.state ?? "never-started"])),
      busyLinks: new Set(links.map(linkName)),
      lost: new Set([...this.#control.corrupt, ...damaged.filter((node) => !sample.ready.get(node))]),
      changing: this.#control.members.changing,
    };
  }

  async #sampleBaseline(action: FaultAction, times: number, signal: AbortSignal): Promise<readonly Sample[]> {
    const samples = [await this.#observer.poll(probesBefore(action))];
    while (samples.length < times) {
      await this.#delay(this.#limits.pollMs, signal);
      samples.push(await this.#observer.poll(probesBefore(action)));
    }
    return samples;
  }

  #seen(before: readonly Sample[]): Baseline {
    const last = before.at(-1);
    if (last === undefined) throw new Error("a fault is confirmed against a sample from before it");
    return { before, last, observationMs: this.#limits.observationMs };
  }

  /** Returns the error of a failed or hung call as evidence. Only observation confirms a fault. */
  async #call(what: string, action: () => Promise<unknown>, hasSteps = false): Promise<string | null> {
    try {
      await withTimeLimit(action(), this.#control.callLimitMs(hasSteps), what);
      return null;
    } catch (error) {
      return asError(error).message;
    }
  }

  /** Waits for a confirmation. `timeoutMs` extends the limit for a slow system. */
  #confirm(confirmation: Confirmation, signal: AbortSignal, timeoutMs = 0): Promise<Observation> {
    return confirm(confirmation, this.#observer, this.#polling, Math.max(this.#limits.confirmMs, timeoutMs), signal);
  }

  #confirmLinks({ action, spec }: OpenFault, healed: boolean, confirmation: Confirmation): Confirmation {
    if (!("links" in action) || action.isSeenOnUnusedLinks?.(healed) === true) return confirmation;
    const { unusedMs, observationMs } = this.#limits;
    return confirmOnUsedLinks(action.links, confirmation, { unusedMs: isStep(spec) ? observationMs : unusedMs, healed });
  }

  /** Heals a fault and waits for its confirmation. */
  async #heal(open: OpenFault, loading: AbortSignal): Promise<void> {
    const { spec, stage, calledBefore, action } = open;
    const hasSeenCalls = (load: LoadWatch): boolean => load.called() - calledBefore >= load.minCalled;
    // If all clients wait for another group that is down, a short fault may see no calls, so
    // prolong it. The faults of a series are short on purpose, and count as one.
    if (stage === "confirmed-on" && spec.series === undefined)
      await this.#untilLoad(hasSeenCalls, this.#limits.prolongMs, loading);
    // Clients get no more answers if the load ended early.
    await this.#healOpen(open, action.endsWithLoad === true ? loading : new AbortController().signal);
  }

  async #healOpen(open: OpenFault, signal: AbortSignal): Promise<string | null> {
    return (await this.#end(open, signal))();
  }

  /** Ends a fault. The returned function waits for the confirmation, and gives the problem if none comes. */
  async #end(open: OpenFault, signal: AbortSignal): Promise<() => Promise<string | null>> {
    const beforeHeal = await this.#observer.poll(probesBefore(open.action));
    open.stage = "heal-requested";
    this.#record(open, "heal-requested", {});
    const { action } = open;
    const problem = await this.#call("the heal", () => action.end(this.#cluster, this.#control), action.hasSteps);
    if (isStep(open.spec)) this.#claims.delete(open.fault);
    return () => this.#confirmEnd(open, beforeHeal, problem, signal);
  }

  async #confirmEnd(open: OpenFault, beforeHeal: Sample, problem: string | null, signal: AbortSignal) {
    const { action } = open;
    const off = action.confirmOff(this.#seen(open.before), beforeHeal);
    const confirmation: Confirmation = {
      probes: () => off.probes(),
      evaluate: (one) => off.evaluate({ ...one, corrupt: this.#control.corrupt }),
    };
    const seen = await this.#confirm(
      // After a heal that failed, a silent link may well be a cut one.
      problem === null ? this.#confirmLinks(open, true, confirmation) : confirmation,
      signal,
      action.startsNodes === true || isStep(open.spec) ? this.#limits.bootMs : 0,
    );
    this.#open.delete(open.fault);
    this.#claims.delete(open.fault);
    this.#record(open, seen.confirmed ? "confirmed-off" : "unconfirmed", withCallError(problem, seen.evidence));
    if (seen.confirmed) return null;
    const message = `fault ${open.fault} (${open.spec.kind}) was not seen to end`;
    const why = open.problem ?? problem ?? seen.evidence.missing ?? JSON.stringify(seen.evidence);
    if (action.outlastsFinalHeal?.() === true) this.#stillOn.push(`${message}, and may still be on: ${why}`);
    return message;
  }

  async finalHeal(signal: AbortSignal): Promise<HealReport> {
    const problems: string[] = [];
    const note = (problem: string | null) => problem !== null && problems.push(problem);
    await Promise.all([...this.#open.values()].map(async (open) => note(await this.#healOpen(open, signal))));
    const links = [...this.#touched.values()].filter(
      ({ from, to }) => !this.#control.damaged.has(from) && !this.#control.damaged.has(to),
    );
    const beforeHeal = await this.#observer.poll({ links: links.length > 0 });
    const problem = await this.#call("healing everything", () => this.#cluster.healEverything());
    note(problem === null ? null : `healing everything: ${problem}`);
    note(await this.#control.settleMembers());
    const { nodes, exits } = this.#cluster;
    const whole = nodes.filter((node) => !this.#control.damaged.has(node) && exits?.isFinishedJob(node) !== true);
    const confirmation = confirmAllHealthy(
      whole,
      confirmOnUsedLinks(links, confirmFlowing(links, beforeHeal), { unusedMs: this.#limits.unusedMs, healed: true }),
    );
    const watched = new AbortController();
    const back = keepRestarting(this.#cluster, whole, this.#delay, watched.signal);
    const seen = await this.#confirm(confirmation, signal, this.#limits.bootMs);
    watched.abort();
    await back;
    if (!seen.confirmed) note(`the cluster is not whole: ${JSON.stringify(seen.evidence)}`);
    if (this.#failure !== null) note(`the nemesis failed: ${this.#failure.message}`);
    const refused = await refusedNodes(this.#control, nodes, this.#polling, this.#limits.settleMs);
    const linksHealed = problem === null && seen.evidence.links === undefined;
    return {
      healed: problems.length === 0,
      problems,
      linksHealed,
      refused,
      ...(this.#control.corrupt.length === 0 ? {} : { corrupt: this.#control.corrupt }),
      ...(this.#stillOn.length === 0 ? {} : { stillOn: this.#stillOn }),
    };
  }
}

const withCallError = (error: string | null, seen: FaultEvidence): FaultEvidence =>
  error === null ? seen : { ...seen, call_error: error };

export const createExecutor = (options: ExecutorOptions): Executor => new ConfirmingExecutor(options);
