// The confirming executor carries out a schedule on a cluster, and proves that each fault took effect and then ended.
//
// A test whose faults silently fail to happen passes without showing anything. So every fault goes through these
// stages, and each stage is recorded in the history:
//
//   requested        The fault is due. `planner.ts` has resolved its targets, and their state before the fault has
//      |               been sampled, as a baseline for comparison.
//      |               The action's `begin` is called, and the targets are sampled until they show the fault.
//   confirmed-on     The fault now lasts for its `for_ms`.
//      |
//   heal-requested   The action's `end` is called, and the targets are sampled until the fault is gone.
//      |
//   confirmed-off
//
// If a confirmation does not come in time, `unconfirmed` is recorded in its place. A fault whose start is unconfirmed
// is healed at once. A fault that finds no target is recorded as `void`, and has no other stage.
//
// `trials.ts` decides when a fault is due. What a fault does, and what confirms it, is its action
// (`../faults/actions.ts`).
import { setMaxListeners } from "node:events";
import { linkName, type Cluster, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { FaultEvidence, FaultStage } from "../../history/index.js";
import { keepRestarting, confirmAllHealthy, refusedNodes } from "./bring-back.js";
import { linksOf, probesBefore, type FaultAction, type Baseline } from "../faults/actions.js";
import { Backgrounds } from "./background.js";
import { LastingChanges } from "./lasting-changes.js";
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
  type TrialExecutorOptions,
} from "./contract.js";
import { NodeControl } from "../faults/node-control.js";
import { delayWithTimer } from "./delay.js";
import { definitionOf, describeFault } from "../faults/index.js";
import { groupsDisturbed, avoidFinishedJobs } from "../faults/roles.js";
import { withTimeLimit, type Observer, type Sample } from "../faults/observe.js";
import { runTrials } from "./trials.js";
import { ExactSequences, type RequestedStep, type StepRequest } from "./exact-sequence.js";
import { isExactStep, overlapsOthers } from "../written-list.js";
import { beginsAtOnce } from "../trial.js";
import { noCrashPointEvidence, pointsChecker } from "../faults/points/checker.js";
import { numbered, numberedStepsOf, type NumberedStep, type NumberedTrial, type RecordedFault } from "./numbering.js";
import { confirmFlowing, type Observation, type Confirmation } from "../faults/confirmation.js";
import { confirmOnUsedLinks } from "../faults/unused-links.js";
import type { ClusterView } from "../faults/view.js";

/**
 * The time between two checks of the clients' operations in `#waitForLoad`. It is this short because an operation may
 * be in flight for only a millisecond or two, and a longer interval would miss it.
 */
const loadPollMs = 1;

/** How long confirmations still go on after the user has interrupted the run. */
const maxWaitAfterInterruptMs = 5_000;

const asError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)));

/** A fault that was requested and is not over. */
interface OpenFault {
  /** The fault's index in the schedule, which is its number in the history. */
  readonly fault: number;
  /** The fault as it is recorded. Once it has begun, this includes the fields that its action has chosen. */
  spec: RecordedFault;
  /** The names of the nodes or links that the fault acts on. */
  readonly targets: readonly string[];
  readonly action: FaultAction;
  /** The samples of the targets from before the fault began. */
  readonly before: readonly Sample[];
  stage: ActiveFault["stage"];
  /** How many operations the clients had called by the time when the fault's start was confirmed, or given up on. */
  calledBefore: number;
  /** The error message of the action's `begin`, or null if that call succeeded. */
  beginError?: string | null;
}

class ConfirmingExecutor implements Executor {
  tally: Executor["tally"];
  checker: Executor["checker"];
  readonly #options: TrialExecutorOptions;
  readonly #trials: readonly NumberedTrial[];
  /** All faults of the trials. The index of each is its number in the history. */
  readonly #faults: readonly RecordedFault[];
  readonly #cluster: Cluster;
  readonly #limits: ExecutorLimits;
  readonly #nowMs: () => number;
  readonly #delay: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly #polling: Polling;
  readonly #observer: Observer;
  /** The faults that were requested and are not over, by their index in the schedule. */
  readonly #openFaults = new Map<number, OpenFault>();
  /**
   * The action of each fault, by the fault's index, from the moment at which it is planned until it ends. A fault
   * thereby claims its nodes and links: later faults are planned as if it had taken effect already.
   */
  readonly #claims = new Map<number, FaultAction>();
  /** The links that any fault has acted on, by name. After `finalHeal`, each must deliver bytes again. */
  readonly #touchedLinks = new Map<string, DirectedLink>();
  /** One sentence for each fault that was not seen to end, and that `finalHeal` cannot undo. */
  readonly #maybeStillOn: string[] = [];
  /** The helpers and the shared state that each action's `begin` and `end` get. */
  readonly #control: NodeControl;
  readonly #planner: Planner;
  readonly #lastingChanges: LastingChanges;
  readonly #backgrounds = new Backgrounds();
  /**
   * The first error of the executor itself: a failed write to the history, or a bug. It stops the schedule, and `run`
   * rejects with it after healing.
   */
  #failure: Error | null = null;
  /** Aborts when the load ends or the executor fails, and so ends all waits of the schedule. */
  readonly #stop = new AbortController();
  /** When the executor first noticed that the user has interrupted the run. */
  #interruptSeenMs: number | undefined;

  constructor(options: TrialExecutorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#limits = { ...defaultExecutorLimits, ...options.limits };
    this.#nowMs = options.nowMs ?? (() => performance.now());
    this.#delay = options.delay ?? delayWithTimer;
    this.#planner = new Planner(options.kinds, options.random);
    this.#lastingChanges = new LastingChanges(options.trials, options.kinds);
    this.#trials = numbered(options.trials);
    this.#faults = this.#trials.flatMap(numberedStepsOf).map(({ spec }) => spec);

    const clients = options.clients ?? null;
    this.#polling = { nowMs: this.#nowMs, delay: this.#delay, pollMs: this.#limits.pollMs };
    const isRunOver = (): boolean => this.#isRunOver();
    this.#control = new NodeControl({ ...options, clients, isRunOver, ...this.#limits, ...this.#polling });
    this.#observer = this.#control.observer;
  }

  active(): readonly ActiveFault[] {
    // A step of an exact sequence stays in `#openFaults` after its heal, until all steps are over. It has given up its
    // claim by then, so the claims tell which faults are really on.
    const open = [...this.#openFaults.values()].filter(({ fault }) => this.#claims.has(fault));
    return open.map(({ fault, spec, targets, stage }) => ({ fault, kind: spec.kind, targets, stage }));
  }

  removedNodes(): readonly NodeName[] {
    return this.#lastingChanges.removedNodes;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { groups, hooks, timeLimitMs } = this.#options;
    const stopped = this.#stop.signal;

    // The times of a schedule count from now.
    const originMs = this.#nowMs();
    const nowMs = (): number => this.#nowMs() - originMs;
    const sleepUntil = async (atMs: number): Promise<void> => {
      while (!stopped.aborted && nowMs() < atMs) await this.#delay(atMs - nowMs(), stopped);
    };

    /** The faults whose turn has not come yet, by their index. */
    const pending = new Set(this.#faults.keys());

    /** Takes one fault through all its stages. */
    const carryOut = async ({ spec, index }: NumberedStep): Promise<void> => {
      if (stopped.aborted) return;
      pending.delete(index);
      if (spec.droppable === true && this.#control.points.hasNoCrashPoint(spec))
        return this.#recordSkipped(index, spec, noCrashPointEvidence);

      // The nodes have recovered from the last fault, so the crash points that they reach from now on belong to normal
      // service, and no longer to a start or an admin action (`../faults/points/coverage.ts`).
      this.#control.points.markAllServing();
      const open = await this.#request(spec, index, signal);
      if (open === null) return;

      await this.#begin(open);
      if (open.stage === "confirmed-on") await (open.action.untilDone?.(stopped) ?? sleepUntil(nowMs() + spec.for_ms));
      if (!this.#keepIfLasting(open)) await this.#prolongAndHeal(open, signal);
    };

    const stop = (): void => this.#stop.abort();
    // All faults of a schedule may wait on this signal at once, so Node's warning about many listeners is turned off.
    setMaxListeners(0, stopped);
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();

    const atPoints = this.#faults.filter(({ kind }) => kind === "crash-point");
    // A run with many families of faults may end before the turn of its crash points, and is no worse for that. Nor
    // is it if a step finds no target, or no point in its short time.
    const mustMeetPoint = atPoints.some(
      (spec) => spec.may_miss !== true || (spec.droppable !== true && !isExactStep(spec)),
    );
    if (atPoints.length > 0) this.checker = pointsChecker(this.#control.points, mustMeetPoint);

    await runTrials(this.#trials, {
      hooks,
      timeLimitMs,
      groupsOf: (fault) => groupsDisturbed(fault, groups()),
      gapMs: this.#limits.gapMs,
      nowMs,
      sleepUntil,
      carryOut: (step) => carryOut(step).catch((error: unknown) => this.#fail(error)),
      exactSequences: this.#createExactSequences(pending, signal),
      backgrounds: this.#backgrounds,
      beginBackground: async ({ spec, index }) => {
        if (stopped.aborted) return;
        pending.delete(index);
        const step = await this.#requestStep(spec, index, { mayWait: true }, signal);
        if (step !== null) this.#backgrounds.begin(step, this.#isOfClients(spec));
      },
      undoLastingChanges: ({ trial }) => this.#lastingChanges.undoAfter(trial, nowMs() >= timeLimitMs),
      patienceMs: Math.min(this.#limits.patienceMs, this.#limits.recoveryMs / 2),
      delay: this.#delay,
      stopped,
    }).catch((error: unknown) => this.#fail(error));
    await this.#lastingChanges.undoUpTo(Infinity);
    signal.removeEventListener("abort", stop);

    if (this.#failure !== null) {
      await Promise.all([...this.#openFaults.values()].map((open) => this.#endAndConfirm(open, signal)));
      throw this.#failure;
    }
    this.#accountForPending(pending);
  }

  /** Creates the object that carries out exact sequences. Each step is removed from `pending` when it is requested. */
  #createExactSequences(pending: Set<number>, signal: AbortSignal): ExactSequences {
    const { timeLimitMs, groups } = this.#options;
    return new ExactSequences({
      ...this.#polling,
      control: this.#control,
      stopped: this.#stop.signal,
      timeLimitMs,
      groupsOf: (fault) => groupsDisturbed(fault, groups()),
      leaderOf: this.#options.leaderOf,
      membersOf: (group) => this.#options.groups().find((layout) => layout.group === group)?.members ?? [],
      transitions: this.#options.transitions,
      writesThrough: (nodes) => this.#options.clients?.writesThrough(nodes) ?? 0,
      patienceMs: this.#limits.catchUpMs,
      request: (spec, index, how) => {
        pending.delete(index);
        // A step that may wait for its target, such as the first one, is treated like a single fault in `run`.
        if (how.mayWait) this.#control.points.markAllServing();
        return this.#requestStep(spec, index, how, signal);
      },
    });
  }

  /**
   * Deals with the faults that never became due. Of trials that follow back to back, more are drawn than fit into the
   * run, so their leftover faults are simply not counted. In any other schedule, each is recorded as skipped.
   */
  #accountForPending(pending: ReadonlySet<number>): void {
    const mayHaveLeftovers = this.#options.trials.some(beginsAtOnce);
    if (mayHaveLeftovers) {
      this.tally = { faults: this.#faults.length - pending.size, skipped: 0 };
      return;
    }

    for (const [index, spec] of this.#faults.entries()) {
      if (!pending.has(index)) continue;
      this.#recordSkipped(index, spec, {
        no_effect: { cause: "load-ended", message: "load ended before it could start" },
      });
    }
  }

  #isOfClients(spec: RecordedFault): boolean {
    return definitionOf(spec, this.#options.kinds).layer === "clients";
  }

  #fail(error: unknown): void {
    this.#failure ??= asError(error);
    this.#stop.abort();
  }

  #recordSkipped(index: number, spec: RecordedFault, evidence: FaultEvidence): void {
    this.#record({ fault: index, spec, targets: [] }, "void", evidence);
  }

  /** Writes one stage of a fault to the history. */
  #record(
    { fault, spec, targets, action }: Pick<OpenFault, "fault" | "spec" | "targets"> & Partial<OpenFault>,
    stage: FaultStage,
    evidence: FaultEvidence,
  ): void {
    const { kinds, record } = this.#options;

    // A fault is described in its first event, and again if its action has chosen fields, such as a crash point.
    const isFirstEvent = stage === "requested" || stage === "void";
    const hasChosenFields = stage === "confirmed-on" && action?.chosen !== undefined;
    const description = isFirstEvent || hasChosenFields ? { words: describeFault(spec, targets, kinds) } : {};

    try {
      record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...description });
    } catch (error) {
      // A failed write must not prevent healing, so `run` rejects only at its end.
      this.#fail(error);
    }
  }

  /**
   * Requests a step of an exact sequence or a background fault, whose start and end `exact-sequence.ts` or
   * `background.ts` then times. Returns null if it has no target.
   */
  async #requestStep(
    spec: RecordedFault,
    index: number,
    how: StepRequest,
    signal: AbortSignal,
  ): Promise<RequestedStep | null> {
    const open = await this.#request(spec, index, signal, how);
    if (open === null) return null;

    const { action } = open;
    return {
      action,
      begin: (over) => {
        // `over` aborts when the step's time is up. If the fault is a request to the system, its `begin` returns only
        // with the answer. The action's `end` gives up that wait, so it is called as soon as `over` aborts.
        if (action.isRequest === true)
          over.addEventListener("abort", () => void action.end(this.#cluster, this.#control));

        // A step's fault can be seen only while it lasts, so the wait for its confirmation also ends with `over`. A
        // step that stops nodes is the exception: they must be seen to exit before they can be started again.
        return this.#begin(open, action.startsNodes === true ? undefined : over);
      },
      end: async () => (this.#keepIfLasting(open) ? async () => undefined : this.#end(open, signal)),
      renew: async () => {
        if (definitionOf(spec, this.#options.kinds).onlySlows === true && open.stage !== "heal-requested")
          await this.#callAndCatch("the fault", () => action.begin(this.#cluster, this.#control));
      },
    };
  }

  /** Leaves a change of members on if it is to last over later trials. Returns whether it is. */
  #keepIfLasting(open: OpenFault): boolean {
    const undo = () => this.#endAndConfirm(open, new AbortController().signal);
    return open.stage === "confirmed-on" && this.#lastingChanges.keep(open.spec, open.action, undo);
  }

  /**
   * Resolves the targets of a fault that is due, samples them, and records the stage `requested`. Returns null if the
   * fault has no target. Without `mayWait`, the fault does not wait for a target, and gets only one baseline sample.
   */
  async #request(
    scheduled: RecordedFault,
    index: number,
    signal: AbortSignal,
    how: StepRequest = { mayWait: true },
  ): Promise<OpenFault | null> {
    const { nodes } = this.#cluster;
    const { mayWait } = how;
    const spec = avoidFinishedJobs(
      scheduled,
      nodes,
      nodes.filter((node) => !this.#isInService(node)),
    );

    const planned = await this.#planWithRetries(spec, index, signal, how);
    if (planned.type === "void") {
      const { cause = "no-target", reason } = planned;
      this.#recordSkipped(index, spec, { no_effect: { cause, message: reason } });
      return null;
    }

    const { action, targets } = planned;
    if (!this.#isOfClients(spec)) await this.#backgrounds.giveWayTo(action);
    const sampleCount = mayWait ? (action.probesBeforeTimes ?? 1) : 1;
    const before = await this.#sampleBaseline(action, sampleCount, signal);

    // A fault exposes more bugs if it meets an operation in flight, so it waits briefly for one. A step of an exact
    // sequence must keep to its time, and does not wait.
    if (spec.background !== true) await this.#options.hooks.beforeChange?.();
    if (!overlapsOthers(spec)) await this.#waitForLoad((load) => load.underWay() > 0, this.#limits.inFlightMs, signal);

    const open: OpenFault = { fault: index, spec, targets, action, before, stage: "requested", calledBefore: 0 };
    this.#openFaults.set(index, open);
    for (const link of linksOf(action)) this.#touchedLinks.set(linkName(link), link);
    this.#record(open, "requested", {});
    return open;
  }

  /** Injects a fault, and waits until that is confirmed, the time is up, or `over` aborts. Records the outcome. */
  async #begin(open: OpenFault, over = new AbortController().signal): Promise<void> {
    const { spec, action, before } = open;
    const begin = () => action.begin(this.#cluster, this.#control);
    const callError = await this.#callAndCatch("the fault", begin, action.hasSteps);
    this.#options.hooks.requestBurst?.();
    if (action.chosen !== undefined) open.spec = { ...spec, ...action.chosen() };

    const confirmation = this.#skippingUnusedLinks(open, false, action.confirmOn(this.#baselineOf(before)));
    const observation = await this.#confirm(confirmation, over, this.#timeToBeginMs(spec, action), action.pollMs);
    const hasRequiredCallFailed = action.callMustSucceed === true && callError !== null;
    const isConfirmed = observation.confirmed && !hasRequiredCallFailed;

    open.beginError = callError;
    if (isConfirmed) open.stage = "confirmed-on";
    open.calledBefore = this.#options.load?.called() ?? 0;
    this.#record(open, isConfirmed ? "confirmed-on" : "unconfirmed", withCallError(callError, observation.evidence));
  }

  /** How long this fault may take to show, if that can exceed the usual limit of a confirmation. Otherwise 0. */
  #timeToBeginMs(spec: RecordedFault, action: FaultAction): number {
    if (action.timeToBeginMs !== undefined) return action.timeToBeginMs;
    if (action.beginsSlowly === true) return this.#limits.stopMs;
    return isExactStep(spec) ? spec.for_ms : 0;
  }

  /** How long the end of this fault may take to show, if that can exceed the usual limit. Otherwise 0. */
  #timeToEndMs({ spec, action }: OpenFault): number {
    const { bootMs } = this.#limits;
    const { platform, nodes } = this.#cluster;
    if (action.timeToEndMs !== undefined) return action.timeToEndMs(bootMs);
    // A platform or its operator may answer any fault of a node by replacing that node.
    if (platform !== undefined && !this.#isOfClients(spec)) return platform.timeToReplaceMs(nodes) + bootMs;
    return action.startsNodes === true || overlapsOthers(spec) ? bootMs : 0;
  }

  /**
   * Plans a fault and claims its targets. If the obstacle may go away, as when there is no leader yet, this retries for
   * a while, provided that the fault may wait.
   */
  async #planWithRetries(
    spec: RecordedFault,
    index: number,
    signal: AbortSignal,
    { mayWait, participants }: StepRequest,
  ): Promise<PlannedFault> {
    const giveUpMs = this.#nowMs() + (mayWait ? this.#limits.resolveMs : 0);
    for (;;) {
      // No `await` may come between reading the claims and adding one, or two faults could claim the same targets.
      const view = withClaims({ ...(await this.#currentView(spec)), participants }, this.#firmClaims(spec));
      const planned = isExactStep(spec)
        ? this.#planner.planStep(spec, `fault ${index}`, view, this.#firmClaims(spec))
        : this.#planner.plan(spec, `fault ${index}`, view);
      if (planned.type === "planned") {
        this.#claims.set(index, planned.action);
        return planned;
      }

      if (!planned.transient || this.#nowMs() >= giveUpMs) return planned;
      if (signal.aborted) return { ...planned, reason: `load ended; ${planned.reason}` };
      await this.#delay(this.#limits.pollMs, signal);
    }
  }

  /** The claims that a new fault must respect. A background fault gives way, and a step may overlay certain others. */
  #firmClaims(spec: RecordedFault): readonly FaultAction[] {
    const isFirm = (index: number): boolean => {
      const earlier = this.#faults[index];
      if (earlier === undefined || earlier.background === true) return false;

      const mayOverlay = definitionOf(earlier, this.#options.kinds).mayBeOverlaidBy?.(earlier, spec) === true;
      const isOverlaid = isExactStep(spec) && isExactStep(earlier) && mayOverlay;
      // A step whose heal has begun cannot wait for a later one any more.
      return !isOverlaid || this.#openFaults.get(index)?.stage === "heal-requested";
    };
    return [...this.#claims].filter(([index]) => isFirm(index)).map(([, action]) => action);
  }

  /**
   * A job is a node that exits when its work is done. Once finished, it is no target, and counts for no majority. The
   * same holds for a node that a lasting change has removed from its group.
   */
  #isInService(node: NodeName): boolean {
    return this.#cluster.exits?.isFinishedJob(node) !== true && !this.removedNodes().includes(node);
  }

  /** Waits until the load has reached some state, but no longer than `forMs`. */
  async #waitForLoad(isReached: (load: LoadWatch) => boolean, forMs: number, signal: AbortSignal): Promise<void> {
    const { load } = this.#options;
    if (load === undefined || load.isPaused?.() === true) return;

    const giveUpMs = this.#nowMs() + forMs;
    while (!isReached(load) && this.#nowMs() < giveUpMs && !signal.aborted) await this.#delay(loadPollMs, signal);
  }

  /** Looks at the cluster as it is now, so that a fault can be planned. */
  async #currentView(spec: RecordedFault): Promise<ClusterView> {
    const isInService = (node: NodeName): boolean => this.#isInService(node);
    const nodes = this.#cluster.nodes.filter(isInService);
    const groups = this.#options.groups().map((group) => ({ ...group, members: group.members.filter(isInService) }));

    const damaged = [...this.#control.damaged.keys()];
    const sample = await this.#observer.poll({ processes: nodes, ready: damaged });
    const links = this.#firmClaims(spec).flatMap(linksOf);

    return {
      nodes,
      groups,
      services: this.#options.services,
      leaders: new Map(groups.map(({ group }) => [group, this.#options.leaderOf(group)])),
      processes: new Map(nodes.map((node) => [node, sample.processes.get(node)?.state ?? "never-started"])),
      threads: this.#cluster.threads,
      parts: this.#cluster,
      needsSurvivor: this.#options.needsSurvivor,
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

  #baselineOf(before: readonly Sample[]): Baseline {
    const last = before.at(-1);
    if (last === undefined)
      throw new Error("Minos needs a sample of the cluster from before a fault to confirm that fault, but has none");
    return { before, last, observationMs: this.#limits.observationMs };
  }

  /**
   * Makes a call that changes the cluster. Returns the error message if it fails or hangs, and otherwise null. An error
   * is only recorded as evidence, because the call may have taken effect all the same. `hasSteps` gives the call the
   * longer time limit of an action that does several things in a row.
   */
  async #callAndCatch(description: string, call: () => Promise<unknown>, hasSteps = false): Promise<string | null> {
    try {
      await withTimeLimit(call(), this.#control.callLimitMs(hasSteps), description);
      return null;
    } catch (error) {
      return asError(error).message;
    }
  }

  /** Waits for a confirmation, for at most `confirmMs` or `timeoutMs`, whichever is longer. */
  #confirm(
    confirmation: Confirmation,
    signal: AbortSignal,
    timeoutMs = 0,
    pollMs = this.#limits.pollMs,
  ): Promise<Observation> {
    const untilRunIsOver: Confirmation = {
      probes: () => confirmation.probes(),
      evaluate: (sample) => ({
        ...confirmation.evaluate(sample),
        ...(this.#isRunOver() && { isFinal: true }),
      }),
    };
    const polling = { ...this.#polling, pollMs };
    return confirm(untilRunIsOver, this.#observer, polling, Math.max(this.#limits.confirmMs, timeoutMs), signal);
  }

  /**
   * A node that does not come back would otherwise keep an interrupted run alive for the whole time limit of a boot.
   */
  #isRunOver(): boolean {
    if (this.#cluster.platform?.lost?.aborted === true) return true;
    if (this.#options.interrupted?.aborted !== true) return false;
    this.#interruptSeenMs ??= this.#nowMs();
    return this.#nowMs() - this.#interruptSeenMs >= maxWaitAfterInterruptMs;
  }

  /**
   * Lets a fault of links be confirmed without the links that carry no traffic (`../faults/unused-links.ts`). `healed`
   * says whether the confirmation is that of the fault's end.
   */
  #skippingUnusedLinks({ action, spec }: OpenFault, healed: boolean, confirmation: Confirmation): Confirmation {
    if (!("links" in action) || action.isSeenOnUnusedLinks?.(healed) === true) return confirmation;

    // A step of an exact sequence may be over before the usual `unusedMs` have passed, so it uses a shorter time.
    const unusedMs = overlapsOthers(spec) ? this.#limits.observationMs : this.#limits.unusedMs;
    return confirmOnUsedLinks(action.links, confirmation, { unusedMs, healed });
  }

  /**
   * Lets a fault last until the clients have called enough operations during it, and then heals it. `loadEnded` aborts
   * when the load ends.
   */
  async #prolongAndHeal(open: OpenFault, loadEnded: AbortSignal): Promise<void> {
    const { spec, stage, calledBefore, action } = open;

    // While all clients wait for another group that is down, a short fault may meet no operation, so it is prolonged.
    // The faults of a `series`, such as the repetitions of a flapping link, are short on purpose, and stay so.
    const hasMetEnoughCalls = (load: LoadWatch): boolean => load.called() - calledBefore >= load.minCalled;
    if (stage === "confirmed-on" && spec.series === undefined)
      await this.#waitForLoad(hasMetEnoughCalls, this.#limits.prolongMs, loadEnded);

    // A heal is confirmed even after the load has ended, unless only the clients' operations can show it.
    await this.#endAndConfirm(open, action.endsWithLoad === true ? loadEnded : new AbortController().signal);
  }

  /** Heals a fault and confirms that. Returns a sentence if the fault was not seen to end, and otherwise null. */
  async #endAndConfirm(open: OpenFault, signal: AbortSignal): Promise<string | null> {
    const confirmEnd = await this.#end(open, signal);
    return confirmEnd();
  }

  /** Heals a fault. Returns the function that confirms this, which a sequence calls only after all its steps. */
  async #end(open: OpenFault, signal: AbortSignal): Promise<() => Promise<string | null>> {
    const beforeHeal = await this.#observer.poll(probesBefore(open.action));
    if (open.spec.background !== true) await this.#options.hooks.beforeChange?.();
    open.stage = "heal-requested";
    this.#record(open, "heal-requested", {});

    const { action } = open;
    const end = () => action.end(this.#cluster, this.#control);
    const callError = await this.#callAndCatch("the heal", end, action.hasSteps);
    this.#options.hooks.requestBurst?.();

    // A step gives up its claim at once, because the next step of its sequence may need the same targets before this
    // end is confirmed.
    if (overlapsOthers(open.spec)) this.#claims.delete(open.fault);
    return () => this.#confirmEnd(open, beforeHeal, callError, signal);
  }

  /** Waits until a healed fault is seen to be gone, and records the outcome. Returns the problem, or null. */
  async #confirmEnd(
    open: OpenFault,
    beforeHeal: Sample,
    callError: string | null,
    signal: AbortSignal,
  ): Promise<string | null> {
    const { action } = open;
    const confirmOff = action.confirmOff(this.#baselineOf(open.before), beforeHeal);
    // A node with damaged files may rightly fail to start, so each sample is extended by the list of such nodes.
    const onAllTargets: Confirmation = {
      probes: () => confirmOff.probes(),
      evaluate: (sample) => confirmOff.evaluate({ ...sample, corrupt: this.#control.corrupt }),
    };
    // If the heal's call has failed, a silent link may well be still cut. So no link is then excused as unused.
    const confirmation = callError === null ? this.#skippingUnusedLinks(open, true, onAllTargets) : onAllTargets;
    const { confirmed, evidence } = await this.#confirm(confirmation, signal, this.#timeToEndMs(open), action.pollMs);

    this.#openFaults.delete(open.fault);
    this.#claims.delete(open.fault);
    this.#record(open, confirmed ? "confirmed-off" : "unconfirmed", withCallError(callError, evidence));
    if (confirmed) return null;

    const problem = `fault ${open.fault} (${open.spec.kind}) was not seen to end`;
    const reason = open.beginError ?? callError ?? evidence.missing ?? JSON.stringify(evidence);
    if (action.outlastsFinalHeal?.() === true) this.#maybeStillOn.push(`${problem}, and may still be on: ${reason}`);
    return problem;
  }

  async finalHeal(signal: AbortSignal): Promise<HealReport> {
    const { damaged } = this.#control;
    const problems: string[] = [];
    const addProblem = (problem: string | null): void => {
      if (problem !== null) problems.push(problem);
    };

    // First each open fault is healed by its own action.
    const openFaults = [...this.#openFaults.values()];
    await Promise.all(openFaults.map(async (open) => addProblem(await this.#endAndConfirm(open, signal))));

    // Then the cluster undoes whatever is left, and open membership changes are completed and undone.
    const links = [...this.#touchedLinks.values()].filter(({ from, to }) => !damaged.has(from) && !damaged.has(to));
    const beforeHeal = await this.#observer.poll({ links: links.length > 0 });
    const healError = await this.#callAndCatch("healing everything", () => this.#cluster.healEverything());
    if (healError !== null) problems.push(`Minos could not heal all faults: ${healError}`);
    addProblem(await this.#control.settleMembers());

    // Now all nodes with intact disks must get ready, and the links between them must deliver.
    const { nodes, exits } = this.#cluster;
    const intactNodes = nodes.filter((node) => !damaged.has(node) && exits?.isFinishedJob(node) !== true);
    const { unusedMs, bootMs, slowRestartMs, settleMs } = this.#limits;
    const linksDeliver = confirmOnUsedLinks(links, confirmFlowing(links, beforeHeal), { unusedMs, healed: true });
    const allHealthy = confirmAllHealthy(intactNodes, linksDeliver);

    const stopRestarting = new AbortController();
    const restarting = keepRestarting(this.#cluster, intactNodes, this.#delay, stopRestarting.signal);
    const { confirmed, evidence } = await this.#confirm(allHealthy, signal, Math.max(bootMs, slowRestartMs));
    stopRestarting.abort();
    await restarting;
    if (!confirmed) problems.push(`some nodes or links have not recovered: ${JSON.stringify(evidence)}`);
    if (this.#failure !== null) problems.push(`the nemesis failed: ${this.#failure.message}`);

    const refused = await refusedNodes(this.#control, nodes, this.#polling, settleMs);
    const { corrupt } = this.#control;
    return {
      healed: problems.length === 0,
      problems,
      // `confirmAllHealthy` puts `links` into the evidence only if some link does not deliver.
      linksHealed: healError === null && evidence.links === undefined,
      refused,
      ...(corrupt.length === 0 ? {} : { corrupt }),
      ...(this.#maybeStillOn.length === 0 ? {} : { stillOn: this.#maybeStillOn }),
    };
  }
}

const withCallError = (error: string | null, evidence: FaultEvidence): FaultEvidence =>
  error === null ? evidence : { ...evidence, call_error: error };

/** Creates the confirming executor. */
export const createExecutor = (options: TrialExecutorOptions): Executor => new ConfirmingExecutor(options);
