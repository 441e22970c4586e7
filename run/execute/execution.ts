// The second stage of a run: boots the cluster, loads it under faults, takes it down again, and returns the record.
//
//   boot ─► wait for leaders ─► load and faults ─► heal ─► settle ─► final reads ─► teardown
//                               └─────────────────── phases.ts ────────────────┘
//
// This file wires the parts together. What steers the run is set up here: the wait for the system between faults
// (between-trials/), further clients that only read (real/background-readers.ts), the checks of the growing history,
// and the freeze of all nodes at a violation (real/freeze.ts). All else that takes part is an observer (observer.ts).
// Time and clients come from the cluster's runtime, so a real and a simulated run differ mostly there.
import { assertionChecker, bootsPerRestart, hasSessions, type Violation } from "../../checker/index.js";
import {
  capabilitiesOf,
  lacksRoom,
  DescriptionError,
  type Cluster,
  type Driver,
  type NodeName,
  type Runtime,
} from "../../cluster/index.js";
import { createRandom, messageOf } from "../../common/index.js";
import { Recorder } from "../../history/index.js";
import {
  defaultExecutorLimits,
  kindsWith,
  limitsOf,
  faultsOf,
  hasBursts,
  isBackToBack,
  type Executor,
  type ExecutorRun,
  type HealReport,
  type TransitionWatch,
  type TrialHooks,
} from "../../nemesis/index.js";
import { signaturesOf, type WorkloadRun } from "../../workloads/index.js";
import { chooseExecutor } from "./choose-executor.js";
import { historyHeader } from "./cluster-records.js";
import { createLoad, withLoad } from "./listed-load.js";
import type { TrialChecks } from "./between-trials/index.js";
import { isLoadedModule, ModuleError, onModuleError } from "../module-errors.js";
import { untilFirstWrite, waitsForWrite } from "./first-write.js";
import { betweenTrials } from "./between-trials/hooks.js";
import { performPhases } from "./phases.js";
import { servingIn, workloadOptionsOf } from "../prepare/prepare.js";
import { workloadsOfRun, type RunningWorkload } from "../prepare/sharing.js";
import { noProgress, noteRoutine, type RunObserver } from "../progress.js";
import { Freeze, frozenNote } from "./real/freeze.js";
import { backgroundReaderCount, runBackgroundReaders } from "./real/background-readers.js";
import { realRuntime } from "./real/runtime.js";
import { Recording } from "./recording.js";
import { RunLoop } from "./run-loop.js";
import type { RunFolder } from "../run-folder.js";
import type { RunRecord } from "../run-record.js";
import { StatusWatch, targetedGroups } from "./status-watch.js";
import type { PreparedTest } from "../prepare/test.js";
import { createTransitionWatch } from "./transitions.js";
import { watchPrefix } from "./watch-prefix.js";
import type { WrittenOnce } from "./between-trials/written-once.js";
import { WithheldCalls } from "./load/withheld-calls.js";
import { Bursts } from "./load/bursts.js";
import { limitEndAfterViolation } from "./end-after-violation.js";
import { Observers } from "./observers.js";
import type { PartOfHunt } from "../run-options.js";
import type { SharedStates } from "./observer.js";

export interface ExecutionInput extends PreparedTest, Pick<ExecutorRun, "pointMemory"> {
  /** Interrupts the run, which then heals its faults and stops its nodes. */
  readonly signal: AbortSignal;
  readonly observer: RunObserver;
  /** What the runs of a hunt pass on to each other. Default: nothing. */
  readonly sharedStates?: SharedStates | null;
  /** On a violation, freeze all nodes for this long. Default: do not freeze. */
  readonly freezeForMs?: number | null;
  readonly partOfHunt?: PartOfHunt;
  /** Check the history during the run, and end the run at a violation. Default: true. */
  readonly live?: boolean;
}

/**
 * The load and the faults go on this long after a violation. Later reads tell a stale read from a lost write, and later
 * writes tell a split brain from a failover.
 */
const loadAfterViolationNs = 3e9;
/**
 * Up to this rate, each call is in the history file before its request leaves. A faster run collects several events
 * and writes them to the file together.
 */
const unbatchedRatePerS = 1_000;
const progressEveryMs = 250;
/** A run with bursts shares its machine with many others, so its nemesis looks at its targets only this often. */
const restingPollMs = 50;
/** The reason for ending a run early when a violation was seen. */
const byViolation = { reason: "a violation was seen", cause: "violation" } as const;

/** The state of one run under way. */
export class Execution {
  readonly #recording: Recording;
  readonly #runtime: Runtime;
  readonly #isVirtual: boolean;
  readonly #watch: StatusWatch;
  readonly #observers: Observers;
  /** Null unless a violation shall freeze the cluster. */
  readonly #freeze: Freeze | null;
  /** How many threads of background readers run in addition to those of the load. */
  readonly #readerCount: number;
  /** How long the first boot of the cluster took. */
  #bootMs = 0;
  #workload: WorkloadRun | null = null;
  #executor: Executor | null = null;
  #bursts: Bursts | null = null;
  /** Recognises elections, catch-ups and the like. Only a run with trials has it. */
  #transitions: TransitionWatch | null = null;
  /** The report of the final heal, or null before it. */
  #heal: HealReport | null = null;
  /** The first violation that a check has seen while the run went on. */
  #seenLive: Violation | null = null;
  /** The first violation after which the run has gone on, because its hunt had found it before. */
  #goneOnAfter: Violation | null = null;
  /** The clients of the keys that are written only once (written-once.ts), if the run has such keys. */
  #writtenOnce: WrittenOnce | undefined;
  /** The checks between the trials, if the run has trials. */
  #checks: TrialChecks | undefined;

  constructor(
    private readonly input: ExecutionInput,
    private readonly cluster: Cluster,
    /** Where the run keeps its files. Only a run in virtual time can do without a folder. */
    private readonly folder: RunFolder | null,
  ) {
    const { signal, observer, sharedStates = null, freezeForMs: waitMs = null } = input;
    const note = (text: string): void => observer.note(text);
    const directory = folder?.directory.path;
    const recording = new Recording(note);
    this.#recording = recording;

    const runtime =
      cluster.runtime ?? (directory === undefined ? null : realRuntime(cluster, input, directory, recording));
    if (runtime === null) throw new Error("a run on real nodes needs a folder for its files, but none was given");
    this.#runtime = runtime;
    this.#isVirtual = runtime.inside !== undefined;
    this.#readerCount = backgroundReaderCount(input);

    this.#observers = new Observers({ test: input, cluster, runtime, recording, directory, sharedStates });
    this.#watch = new StatusWatch({
      runtime,
      recording,
      onSample: (sample) => {
        // The sampler runs in the background, so an error of an observer would reach nobody until the teardown.
        try {
          this.#observers.onStatus(sample);
        } catch (error) {
          recording.cutByError(error);
        }
        this.#transitions?.seeStatus(sample);
      },
      removedNodes: () => this.#removedNodes(),
      isUrgent: () => this.#transitions?.isUrgent === true,
      mayRest: () => this.#bursts?.loadRests === true && this.#transitions?.isAwaited !== true,
      onDivergence: () => this.#endByViolation(),
    });
    this.#freeze =
      waitMs === null || directory === undefined || this.#isVirtual
        ? null
        : new Freeze({ cluster, directory, waitMs, signal, statusOf: this.#watch.latest, note });

    // A simulated node has a simulated disk, which the machine's disk cannot fill.
    const isDiskFullNow = (): boolean => !this.#isVirtual && directory !== undefined && lacksRoom(directory);
    recording.follow(cluster, isDiskFullNow);
    runtime.inside?.onViolation?.(({ invariant, message }) => {
      recording.record({ type: "runner", what: "violated-invariant", detail: { invariant, message } });
      this.#endByViolation();
    });
  }

  /** Performs the run, and returns what it has recorded. The cluster is torn down in any case. */
  async perform(): Promise<RunRecord> {
    const { plan, system } = this.input;
    const recording = this.#recording;

    let moduleError: ModuleError | null = null;
    // In a real run, a user's module may throw where nobody awaits it, so its errors are caught here. A simulated run
    // needs no such listener, because any error ends it.
    const unsubscribe = this.#isVirtual
      ? null
      : onModuleError((error) => {
          moduleError ??= error;
          recording.cutByError(error);
        });

    // The results of the load and of the teardown.
    let loaded, teardown;
    try {
      loaded = await this.#bootAndLoad();
    } catch (error) {
      // A `DescriptionError` is a mistake in the `System` object. If that object comes from a module that the user
      // wrote, the mistake is reported as an error of that module.
      if (error instanceof DescriptionError && isLoadedModule(system.name))
        moduleError ??= new ModuleError(system.name, error);
      throw moduleError ?? recording.bootEnds.explain(error);
    } finally {
      await this.#runtime.end?.();
      teardown = await this.cluster.teardown();
      for (const leftover of teardown.leftBehind) recording.note(`left behind: ${leftover}`);
      unsubscribe?.();
    }

    const findings = await this.#observers.afterTeardown();
    const executor = this.#executor;
    const writtenOnce = this.#writtenOnce;
    const plannedFaults = faultsOf(plan.nemesis).length;
    return {
      ...loaded,
      ...teardown,
      groups: this.#watch.groups(),
      samples: this.#watch.samples,
      workload: this.#workload,
      writtenOnce: writtenOnce && { checker: writtenOnce.checker, coverage: writtenOnce.coverage },
      decisions: findings.decisions ?? [],
      snapshots: findings.snapshots,
      // The number of faults that must be confirmed. Skipped faults do not count, but a plan with faults needs one.
      faults: Math.max(executor?.tally?.faults ?? plannedFaults, Math.min(1, plannedFaults)),
      skippedFaults: executor?.tally?.skipped ?? 0,
      skippedChecks: this.#checks?.skipped ?? [],
      completedChecks: this.#checks?.completed ?? [],
      checkers: [
        this.cluster.checker,
        this.cluster.versions?.checker,
        executor?.checker,
        ...(this.#checks?.checkers ?? []),
        ...this.#observers.checkers,
      ],
      awaits: this.#observers.awaits,
      capabilities: capabilitiesOf(this.cluster, this.input.system),
      platform: this.cluster.platform && { hasOperator: this.cluster.platform.hasOperator },
      untriedPoints: executor?.checker?.untriedPoints?.() ?? [],
      observedPoints: executor?.checker?.observedPoints?.() ?? [],
      seenLive: this.#seenLive ?? this.#goneOnAfter,
      cutShort: recording.brokenOff,
      endedByViolation: recording.endedByViolation,
      diskFull: recording.diskFull,
      frozen: this.#freeze?.report ?? null,
    };
  }

  /** Boots the cluster, opens the history, performs the phases, and closes the history. */
  async #bootAndLoad(): Promise<Pick<RunRecord, "bootMs" | "history" | "endedNs">> {
    const { input, folder } = this;
    const { plan, system, signal } = input;
    const recording = this.#recording;

    const report = await this.cluster.boot(signal);
    this.#bootMs = report.bootMs;
    folder?.booted(report);
    const logsHint = folder === null ? null : `see the nodes' logs in ${folder.directory.path}/nodes`;
    const leaderless = await this.#watch.start(input, signal, logsHint);
    await this.#observers.afterBoot(signal);

    const driver = this.#runtime.begin();
    // A simulated run gets a fixed id and date. The id and the date of its folder differ each time, and two runs of one
    // plan must have equal histories.
    const simulatedIdentity = { id: `simulation-${plan.seed}`, startedAt: new Date(0) };
    const { id, startedAt } = this.#isVirtual || folder === null ? simulatedIdentity : folder;
    const { extensions } = this.#observers;
    const header = {
      ...historyHeader(input, id, startedAt),
      concurrency: plan.concurrency + this.#readerCount,
      ...(extensions.length > 0 && { extensions }),
    };
    const isBatched = plan.rate_per_s === "max" || plan.rate_per_s > unbatchedRatePerS;
    const recorder = new Recorder({ clock: () => driver.now(), sink: folder?.begin() ?? null, header, isBatched });
    // A real run compresses its events for the HTML report while it goes on. A simulated run is short, so this can wait
    // until its end.
    if (!this.#isVirtual) folder?.packWhileRecording(recorder);
    recording.begin(recorder);

    const onInterrupt = (): void => {
      recording.record({ type: "runner", what: "interrupted", detail: "asked to stop" });
      recording.cut({ reason: "interrupted", cause: "interrupted" });
    };
    if (signal.aborted) onInterrupt();
    else signal.addEventListener("abort", onInterrupt, { once: true });

    try {
      const limit = `${system.timing.bootTimeoutMs} ms after boot`;
      for (const { group } of leaderless)
        recording.note(`group ${group} had no leader ${limit}; the load begins without one`);
      if (leaderless[0] !== undefined) this.#runtime.inside?.leaderless?.(leaderless[0]);
      const { messages } = this.cluster;
      // This call makes the cluster report what went wrong during its boot, so it must come after the history has
      // begun.
      messages?.loadBegins(() => driver.now());
      await this.#runtime.drive(() => this.#performPhases(recorder, driver));
      await this.cluster.readLogs?.();
      // This evidence can excuse a violation, so a run that a violation has ended early needs it too.
      for (const detail of (await this.cluster.power?.notReset?.()) ?? [])
        recording.record({ type: "runner", what: "not-reset", detail });
      if (messages !== undefined)
        recording.record({ type: "runner", what: "message-counts", detail: messages.counts() });

      // The file is closed before the last event, because the judge appends that event together with its findings. So
      // the file of a run that was killed before its verdict has no "end" event.
      recording.closeFile(recorder);
      recording.record({ type: "phase", phase: "end" });
    } finally {
      signal.removeEventListener("abort", onInterrupt);
      recording.closeFile(recorder);
      recording.end();
    }
    return { bootMs: report.bootMs, history: recorder.history, endedNs: driver.now() };
  }

  /** Creates the load, the nemesis and all that watches them, and lets them work until the final reads are done. */
  async #performPhases(recorder: Recorder, driver: Driver): Promise<void> {
    const { plan, system, signal } = this.input;
    const { servers: nodes, answering, clientsRoute, onlyLeaderServes } = servingIn(this.input);
    const recording = this.#recording;
    const runtime = this.#runtime;
    const freeze = this.#freeze;
    const groups = this.#watch.groups();

    const threadCount = plan.concurrency + this.#readerCount;
    const loop = new RunLoop({
      driver: system.wrapDriver?.(driver, plan) ?? driver,
      recorder,
      nodes,
      clientsRoute,
      concurrency: plan.concurrency,
      among: { firstThread: 0, threads: threadCount },
      seed: plan.seed,
      backgroundRequests: (context) => this.#observers.backgroundRequests(context),
      operationTimeoutMs: plan.operation_timeout_ms,
      // A replay file holds the hash of a simulated history, which therefore has only what its model needs.
      recordsSessions: !this.#isVirtual || hasSessions(plan.consistency),
    });
    const { changes } = loop;
    const bursts = new Bursts(driver, hasBursts(plan.nemesis) ? runtime.isOverloaded : undefined);
    this.#bursts = bursts;
    bursts.onChange(loop.wake);
    recorder.subscribe((event) => bursts.see(event));

    this.#workload = createLoad(this.input, groups, recording.note, this.cluster.clients);
    const workloads = workloadsOfRun(this.input.workload, workloadOptionsOf(this.input, groups), this.#workload);
    const withheld = new WithheldCalls(this.input, runtime);
    if (withheld.isOn) recorder.subscribe((event) => withheld.see(event));
    const loadContext = { workloads, withheld, bursts, changes };
    const workload = withLoad(this.#workload, this.#observers.wrapLoad(this.#workload.load, loadContext));
    this.#observers.subscribeTo(recorder);

    const { run, hooks, writtenOnce, checks } = betweenTrials(this.input, workload, {
      checks: this.#observers.checks,
      workloads,
      leaders: this.#watch,
      cluster: this.cluster,
      bootMs: this.#bootMs,
      runtime: freeze ?? runtime,
      recorder,
      recording,
      isViolated: () => this.#seenLive !== null,
      removedNodes: () => this.#removedNodes(),
      driver,
      firstThread: threadCount,
      changes,
      bursts,
      withheld,
      isCongested: runtime.isCongested,
      onViolation: (violation) => {
        if (this.input.live !== false) this.#onViolation(violation, driver);
      },
    });
    this.#writtenOnce = writtenOnce;
    this.#checks = checks;

    const transitionsOver = new AbortController();
    const watchingTransitions = this.#watchTransitions(recorder, driver, transitionsOver.signal);
    const nemesis = this.#createExecutor(loop, bursts, recorder, hooks);
    this.#executor = nemesis;

    const stopChecks = this.input.live === false ? null : this.#checkPrefixes(recorder, driver, run, workloads);
    const stopProgress = this.#reportProgress(recorder, driver, loop, nemesis);
    const readerOptions = { plan, driver, recorder, nodes, clientsRoute, workloads, changes, bursts, withheld };
    const readInBackground = (signal: AbortSignal) => runBackgroundReaders(readerOptions, signal);
    const waitForFirstWrite = async (): Promise<boolean> =>
      (withheld.isOn && (await withheld.untilSystemAnswers(recording.stop.signal))) ||
      untilFirstWrite(this.input, recorder, recording, runtime);
    this.#observers.beforeLoad(loadContext);

    const { electionTimeoutMs } = system.timing;
    const cancelLimit = hasBursts(plan.nemesis)
      ? limitEndAfterViolation({
          recorder,
          recording,
          driver,
          electionTimeoutMs,
          mayBeAccepted: () => this.#mayAcceptViolation(),
        })
      : null;

    const signatures = signaturesOf(this.input.workload);
    const end = await performPhases({
      plan,
      system: { ...system, onlyLeaderServes },
      nodes: answering,
      servers: nodes,
      observers: this.#observers,
      groups: this.#watch.groups,
      statusOf: this.#watch.statusOf,
      recorder,
      recording,
      loop,
      run,
      effectOf: (name) => signatures.get(name)?.effect,
      background: this.#readerCount > 0 ? readInBackground : undefined,
      nemesis,
      untilFaults: waitsForWrite(this.input) ? waitForFirstWrite : undefined,
      nowNs: () => driver.now(),
      runtime,
      interrupted: AbortSignal.any([signal, recording.decided.signal]),
      faultsOver: freeze === null ? undefined : () => freeze.done(),
      // Only among replicas may a deposed leader still lose the writes that it accepts, which would be a worse violation.
      isLoadOfNoUse: () =>
        this.cluster.hasReplicatedPeers === false && recording.endedByViolation && !this.#mayAcceptViolation(),
      healed: (report) => this.#onHealed(report),
      writtenOnce,
    }).finally(() => {
      writtenOnce?.over.abort();
      cancelLimit?.();
      stopProgress();
      stopChecks?.();
      transitionsOver.abort();
    });
    if (watchingTransitions !== null) await watchingTransitions;

    if (end === null) return;
    if (!end.caughtUp) recording.note("a replica did not catch up with its group");
    await this.#observers.afterFinalReads({ groups: end.groups, heal: this.#heal, history: recorder.history });
  }

  /** Whether the violation that has ended the run could turn out to be a known bug or a documented weakness. */
  #mayAcceptViolation(): boolean {
    const { bugs = [], system } = this.input;
    // Only the statuses of the replicas end a run without setting `#seenLive`.
    const seenClass = this.#seenLive?.class ?? "replica divergence";
    return bugs.length > 0 || (system.documentedWeaknesses ?? []).some(({ classes }) => classes.includes(seenClass));
  }

  #removedNodes(): readonly NodeName[] {
    return this.#executor?.removedNodes?.() ?? [];
  }

  /** Records the transitions of the system until `over` aborts. Returns null if the run does not need that. */
  #watchTransitions(recorder: Recorder, driver: Driver, over: AbortSignal): Promise<void> | null {
    const transitions = createTransitionWatch(this.input, {
      cluster: this.cluster,
      runtime: this.#runtime,
      recording: this.#recording,
      statuses: this.#watch,
      nowNs: () => driver.now(),
      directory: this.folder?.directory.path,
    });
    if (transitions === null) return null;

    this.#transitions = transitions;
    recorder.subscribe((event) => transitions.see(event));
    return transitions.run(over).catch((error: unknown) => this.#recording.cutByError(error));
  }

  /** Judges the history while it grows. Returns a function that stops this. */
  #checkPrefixes(
    recorder: Recorder,
    driver: Driver,
    { setup }: WorkloadRun,
    running: readonly RunningWorkload[],
  ): () => void {
    const { plan, system, on, workload } = this.input;
    const workloads = workload.parts && running.map((part) => ({ name: part.workload.name, setup: part.setup }));
    return watchPrefix({
      checkers: [workload.checker, system.checker, this.#isVirtual ? undefined : assertionChecker],
      known: { initial: system.initialValue, consistency: plan.consistency, setup, workloads },
      recorder,
      clock: driver,
      isVirtual: on.isVirtual === true,
      isUrgent: this.#freeze !== null,
      loadRests: hasBursts(plan.nemesis),
      onGivenUp: (why) => this.#recording.note(`the run is judged only at its end from now on: ${why}`),
      onViolation: (violation) => this.#onViolation(violation, driver),
    });
  }

  /**
   * Reports the progress several times a second of real time, also in a simulation. Returns a function that stops it.
   */
  #reportProgress(recorder: Recorder, driver: Driver, loop: RunLoop, nemesis: Executor): () => void {
    const { plan, observer } = this.input;
    let confirmed = 0;
    let isReadingFinally = false;
    const unsubscribe = recorder.subscribe((event) => {
      if (event.type === "fault" && event.stage === "confirmed-on") confirmed += 1;
      if (event.type === "phase") isReadingFinally = event.phase === "final-read";
    });

    const timer = setInterval(() => {
      const elapsedMs = driver.now() / 1e6;
      const phaseOfLoad = elapsedMs < plan.time_limit_ms ? "load" : "quiet";
      observer.progress({
        ...noProgress(plan, isReadingFinally ? "final-read" : phaseOfLoad),
        ...loop.counts,
        elapsedMs,
        active: nemesis.active(),
        faultsConfirmed: confirmed,
      });
    }, progressEveryMs);

    return () => {
      clearInterval(timer);
      unsubscribe();
    };
  }

  /** Records the first violation that a check sees during the run, and begins to end the run. */
  #onViolation(violation: Violation, driver: Driver): void {
    if (this.#seenLive !== null) return;
    const { key, message, fingerprint } = violation;

    const { foundBefore = [] } = this.input.partOfHunt ?? {};
    if (foundBefore.includes(fingerprint) && this.#freeze === null) {
      if (this.#goneOnAfter !== null) return;
      this.#goneOnAfter = violation;
      const detail = { key, message, found_before: foundBefore };
      return this.#recording.record({ type: "runner", what: "live-violation", detail });
    }
    this.#seenLive = violation;

    // The result tells the violation better, and a further note says that the run ends.
    noteRoutine(this.input.observer, `a violation was seen: ${message}`);
    this.#recording.record({ type: "runner", what: "live-violation", detail: { key, message } });

    if (this.#freeze !== null) void this.#freezeAndEnd(this.#freeze);
    else if (this.#isVirtual) this.#endByViolation();
    else {
      // A resting load would send each node only one or two writes in that time.
      this.#bursts?.requestHeavy(loadAfterViolationNs / 1e6);
      driver.at(driver.now() + loadAfterViolationNs, () => this.#endByViolation());
    }
  }

  /**
   * Ends the run because of a violation, unless the plan says to go on or to freeze. In a real run only the faults end
   * at once, and the load goes on until the system has settled.
   */
  #endByViolation(): void {
    if (this.input.plan.on_violation === "continue" || this.#freeze !== null) return;
    // A simulated run can be repeated, and a short history is easier to read, so the load ends at once too.
    if (this.#isVirtual) this.#recording.cutLoad(byViolation);
    this.#recording.cut(byViolation);
  }

  /** Freezes the cluster until its release, then ends the run as after any violation. */
  async #freezeAndEnd(freeze: Freeze): Promise<void> {
    const frozen = freeze.begin();
    this.#recording.cutLoad(byViolation);
    try {
      const { all_paused_after_ms, held_ms } = await frozen;
      this.#recording.record({ type: "runner", what: "frozen", detail: { all_paused_after_ms, held_ms } });
    } catch (error) {
      this.#recording.note(`${frozenNote}${messageOf(error)}`);
    }
    this.#recording.cut(byViolation);
  }

  /** Records what the final heal has found. Returns the nodes that correctly refuse to serve after disk damage. */
  #onHealed(report: HealReport): ReadonlySet<NodeName> {
    this.#heal = report;
    const { problems, linksHealed, refused: reported } = report;
    const recording = this.#recording;
    for (const problem of problems) recording.note(`heal: ${problem}`);
    // If real links were not seen to heal, the network may be to blame for whatever follows, so the run ends without
    // blaming the system. Simulated links always heal.
    if (!linksHealed && !this.#isVirtual)
      recording.cut({
        reason: `Minos could not confirm that the links work again: ${problems.join("; ")}`,
        cause: "infrastructure",
      });
    const refused = this.#runtime.inside?.refused() ?? reported;
    for (const { node, reason } of refused)
      recording.record({ type: "node", node, what: "refused", expected: true, detail: { reason } });
    return new Set(refused.map(({ node }) => node));
  }

  #createExecutor(loop: RunLoop, bursts: Bursts, recorder: Recorder, hooks: TrialHooks): Executor {
    const { plan, system } = this.input;
    const minInFlight = plan.requirements.in_flight_at_fault;
    // In back-to-back trials, a fault may last only a millisecond. So by default it is prolonged until one operation
    // was called.
    const minCalled = plan.requirements.called_during_fault ?? (isBackToBack(plan.nemesis) ? 1 : 0);
    const load = {
      underWay: () => loop.operationsUnderWay,
      called: () => loop.counts.called,
      minCalled,
      isPaused: () => loop.changes.paused !== null || bursts.loadRests,
    };

    const confirmMs = loop.clients.background?.confirmMs ?? 0;
    const { nowMs, delay } = this.#freeze ?? this.#runtime;
    const options: Omit<ExecutorRun, "schedule"> = {
      plan,
      cluster: this.#freeze?.guarded(this.cluster) ?? this.cluster,
      nowMs,
      delay,
      kinds: kindsWith(system.faults),
      random: createRandom(plan.seed, "nemesis"),
      limits: {
        ...limitsOf(system.timing),
        ...(confirmMs > defaultExecutorLimits.confirmMs && { confirmMs }),
        ...(hasBursts(plan.nemesis) && { pollMs: restingPollMs }),
        recoveryMs: plan.recovery_bound_ms,
        slowRestartMs: bootsPerRestart * this.#bootMs,
      },
      groups: () => targetedGroups(this.#watch.groups(), { plan, system }),
      services: system.services,
      needsSurvivor: system.needsSurvivor,
      leaderOf: this.#watch.awaitedLeaderOf,
      record: (event) => this.#recording.recordFault(event),
      interrupted: AbortSignal.any([this.input.signal, this.#recording.decided.signal]),
      subscribe: (listener) => recorder.subscribe(listener),
      askStatuses: () => this.cluster.nodes.forEach((node) => this.#watch.refresh(node)),
      transitions: this.#transitions ?? undefined,
      pointMemory: this.input.pointMemory,
      clients: loop.clients,
      // The executor gets `load` only if a fault must wait for operations. Otherwise the faults keep their exact times,
      // on which a workload with a fixed script of operations may depend.
      ...(minInFlight === undefined && minCalled === 0 ? {} : { load }),
    };
    const { endByUnixMs = Infinity } = this.input.partOfHunt ?? {};
    // The teardown and the verdict are about as slow as the boot.
    const leftMs = (): number => endByUnixMs - Date.now() - this.#bootMs;
    const ofHunt = endByUnixMs === Infinity ? {} : { leftMs };
    return chooseExecutor(plan.nemesis, { ...options, hooks: { ...hooks, ...ofHunt } }, this.cluster);
  }
}
