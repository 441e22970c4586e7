// The one execution of a test: boots the cluster, loads it under faults, and takes it down again.
// Time and clients come from the cluster's runtime, so a real and a simulated run differ only there.
import { assertionChecker, type Checker, type NodeDecisions, type Violation } from "../../checker/index.js";
import {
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
  kindsWith,
  limitsOf,
  readSchedule,
  type Executor,
  type ExecutorRun,
  type HealReport,
} from "../../nemesis/index.js";
import type { WorkloadRun } from "../../workloads/index.js";
import { chooseExecutor } from "./choose-executor.js";
import { historyHeader } from "./cluster-records.js";
import { DecisionCollector } from "./collect-decisions.js";
import { compareReplicas } from "./compare-replicas.js";
import { createLoad } from "./listed-load.js";
import { isLoadedModule, ModuleError, onModuleError } from "../module-errors.js";
import { untilFirstWrite, waitsForWrite, watchWork } from "./first-write.js";
import { pacing } from "./paced/pacing.js";
import { performPhases } from "./phases.js";
import { servingIn } from "../prepare/prepare.js";
import { noProgress, type RunObserver } from "../progress.js";
import { Freeze, frozenNote } from "./real/freeze.js";
import { backgroundReaderCount, runBackgroundReaders } from "./real/background-readers.js";
import { realRuntime } from "./real/runtime.js";
import { Recording } from "./recording.js";
import { RunLoop } from "./run-loop.js";
import type { RunFolder } from "../run.js";
import { StatusWatch } from "./status-watch.js";
import type { PreparedTest } from "../prepare/test.js";
import { watchSnapshots } from "./snapshots.js";
import { watchPrefix } from "./watch-prefix.js";
import type { WrittenOnce } from "./written-once.js";

export interface ExecutionInput extends PreparedTest, Pick<ExecutorRun, "pointMemory"> {
  readonly signal: AbortSignal;
  readonly observer: RunObserver;
  readonly freezeForMs?: number | null;
  /** Check the history during the run, and end the run at a violation. Default: true. */
  readonly live?: boolean;
}

export type Executed = Awaited<ReturnType<Execution["perform"]>>;

/** Load after a violation. Later reads distinguish stale reads from lost or resurrected writes. */
const evidenceNs = 3e9;
/** Up to this rate, each call is in the file before its request leaves. */
const unbatchedRatePerS = 1_000;
const progressEveryMs = 250;
const byViolation = { reason: "a violation was seen", cause: "violation" } as const;

/** The state of one run under way. */
export class Execution {
  readonly #recording: Recording;
  readonly #runtime: Runtime;
  readonly #isVirtual: boolean;
  readonly #watch: StatusWatch;
  readonly #collector: DecisionCollector | null;
  readonly #freeze: Freeze | null;
  /** How many background readers run in addition to the load. */
  readonly #readers: number;
  #decisions: readonly NodeDecisions[] = [];
  #run: WorkloadRun | null = null;
  #executor: Executor | null = null;
  #heal: HealReport | null = null;
  #divergence: Checker | undefined;
  #seenLive: Violation | null = null;
  #writtenOnce: WrittenOnce | undefined;
  #countSnapshots: ReturnType<typeof watchSnapshots> | null = null;

  constructor(
    private readonly input: ExecutionInput,
    private readonly cluster: Cluster,
    /** Only a run in virtual time can do without one. */
    private readonly folder: RunFolder | null,
  ) {
    const { system, signal, observer, freezeForMs: waitMs = null } = input;
    const note = (text: string): void => observer.note(text);
    const directory = folder?.directory.path;
    // A simulated node has a simulated disk.
    const isFullNow = (): boolean => !this.#isVirtual && directory !== undefined && lacksRoom(directory);
    const recording = (this.#recording = new Recording(note));
    const runtime =
      cluster.runtime ?? (directory === undefined ? null : realRuntime(cluster, system, directory, recording));
    if (runtime === null) throw new Error("a run on the real clock needs a folder");
    this.#runtime = runtime;
    this.#isVirtual = runtime.inside !== undefined;
    this.#readers = backgroundReaderCount(input);
    // An empty log in place of a missing one would make every write look lost.
    this.#collector = system.decisions === undefined ? null : new DecisionCollector(runtime);
    this.#watch = new StatusWatch({
      runtime,
      recording,
      onSample: (sample) => this.#collector?.see(sample),
      onDivergence: () => this.#endByViolation(),
    });
    this.#freeze =
      waitMs === null || directory === undefined || this.#isVirtual
        ? null
        : new Freeze({ cluster, directory, waitMs, signal, statusOf: this.#watch.latest, note });
    recording.follow(cluster, isFullNow);
    runtime.inside?.onViolation?.(({ invariant, message }) => {
      recording.record({ type: "runner", what: "violated-invariant", detail: { invariant, message } });
      this.#endByViolation();
    });
  }

  /** Returns what the run has recorded. It always tears the cluster down. */
  async perform() {
    const { plan, system } = this.input;
    const recording = this.#recording;
    let failed: ModuleError | null = null;
    // An error ends a simulated run by itself.
    const release = this.#isVirtual
      ? null
      : onModuleError((error) => {
          failed ??= error;
          recording.cutByError(error);
        });
    let loaded, teardown;
    try {
      loaded = await this.#bootAndLoad();
    } catch (error) {
      // A broken description is the module's error.
      if (error instanceof DescriptionError && isLoadedModule(system.name))
        failed ??= new ModuleError(system.name, error);
      throw failed ?? error;
    } finally {
      await this.#runtime.end?.();
      teardown = await this.cluster.teardown();
      for (const thing of teardown.leftBehind) recording.note(`left behind: ${thing}`);
      release?.();
    }
    const planned = plan.nemesis.faults.length;
    return {
      ...loaded,
      ...teardown,
      groups: this.#watch.groups(),
      samples: this.#watch.samples,
      workload: this.#run,
      writtenOnce: this.#writtenOnce,
      decisions: this.#decisions,
      /** Only a run with thresholds counts them. */
      snapshots: await this.#countSnapshots?.(),
      /** Faults that must be confirmed. An executor that may skip faults must not skip them all. */
      faults: Math.max(this.#executor?.tally?.faults ?? planned, Math.min(1, planned)),
      /** Faults that found no target; `faults` does not count them. */
      skippedFaults: this.#executor?.tally?.skipped ?? 0,
      checkers: [this.cluster.checker, this.cluster.versions?.checker, this.#executor?.checker, this.#divergence],
      untriedPoints: this.#executor?.checker?.untriedPoints?.() ?? [],
      observedPoints: this.#executor?.checker?.observedPoints?.() ?? [],
      /** The violation that a check saw while the run went on. */
      seenLive: this.#seenLive,
      cutShort: recording.brokenOff,
      endedByViolation: recording.endedByViolation,
      diskFull: recording.diskFull,
      frozen: this.#freeze?.report ?? null,
    };
  }

  async #bootAndLoad() {
    const { input, folder } = this;
    const { plan, system, signal } = input;
    const recording = this.#recording;
    const report = await this.cluster.boot(signal);
    folder?.booted(report);
    const logs = folder === null ? null : `see the nodes' logs in ${folder.directory.path}/nodes`;
    const leaderless = await this.#watch.start(input, signal, logs);
    if (folder !== null && plan.thresholds !== undefined && system.snapshotLines !== undefined)
      this.#countSnapshots = watchSnapshots(system.snapshotLines, folder.directory.path, this.cluster.nodes);
    const driver = this.#runtime.begin();
    // An id or a date would make two equal simulated runs differ.
    const { id, startedAt } = (this.#isVirtual ? null : folder) ?? {
      id: `simulation-${plan.seed}`,
      startedAt: new Date(0),
    };
    const header = { ...historyHeader(input, id, startedAt), concurrency: plan.concurrency + this.#readers };
    const isBatched = plan.rate_per_s === "max" || plan.rate_per_s > unbatchedRatePerS;
    const recorder = new Recorder({ clock: () => driver.now(), sink: folder?.begin() ?? null, header, isBatched });
    // Timers are events of a simulated world, and such a run waits for nothing at its end.
    if (!this.#isVirtual) folder?.packWhile(recorder);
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
      // The cluster now reports what went wrong during its boot, so the history must be open.
      messages?.loadBegins(() => driver.now());
      await this.#runtime.drive(() => this.#phases(recorder, driver));
      await this.cluster.readLogs?.();
      if (messages !== undefined)
        recording.record({ type: "runner", what: "message-counts", detail: messages.counts() });
      // The end goes to the file with the findings, so the file of a run that is killed before has none.
      recording.closeFile(recorder);
      recording.record({ type: "phase", phase: "end" });
    } finally {
      signal.removeEventListener("abort", onInterrupt);
      recording.closeFile(recorder);
      recording.end();
    }
    return { bootMs: report.bootMs, history: recorder.history, endedNs: driver.now() };
  }

  async #phases(recorder: Recorder, driver: Driver): Promise<void> {
    const { plan, system, signal } = this.input;
    const { servers: nodes, answering, clientsRoute, onlyLeaderServes } = servingIn(this.input);
    const recording = this.#recording;
    const runtime = this.#runtime;
    const freeze = this.#freeze;
    const groups = this.#watch.groups();
    this.#run = createLoad(this.input, groups, recording.note);
    const { run, pace, writtenOnce } = pacing(this.input, this.#run, {
      leaders: this.#watch,
      runtime: freeze ?? runtime,
      recorder,
      recording,
      isViolated: () => this.#seenLive !== null,
      driver,
      firstThread: plan.concurrency + this.#readers,
      writesRest: (): boolean => loop.clients.writesRest,
      onViolation: (seen) => this.input.live !== false && this.#sawViolation(seen, driver),
    });
    this.#writtenOnce = writtenOnce;
    const loop = new RunLoop({
      driver: system.wrapDriver?.(driver, plan) ?? driver,
      recorder,
      nodes,
      clientsRoute,
      concurrency: plan.concurrency,
      among: { firstThread: 0, threads: plan.concurrency + this.#readers },
      operationTimeoutMs: plan.operation_timeout_ms,
    });
    const nemesis = (this.#executor = this.#createExecutor(loop, recorder, pace));
    const stopChecks = this.input.live === false ? null : this.#checkPrefixes(recorder, driver, run);
    const stopProgress = this.#reportProgress(recorder, driver, loop, nemesis);
    const readerOptions = { plan, driver, recorder, nodes, clientsRoute, run };
    const noteWork = plan.nemesis.faults.length > 0 && !this.#isVirtual ? watchWork(this.cluster, recording) : null;
    const end = await performPhases({
      plan,
      system: { ...system, onlyLeaderServes },
      nodes: answering,
      groups: this.#watch.groups,
      statusOf: this.#watch.statusOf,
      recorder,
      recording,
      loop,
      run,
      ...(this.#readers === 0 ? {} : { background: (over: AbortSignal) => runBackgroundReaders(readerOptions, over) }),
      nemesis,
      ...(waitsForWrite(this.input) && {
        untilFaults: () => untilFirstWrite(this.input, recorder, recording, runtime),
      }),
      nowNs: () => driver.now(),
      runtime,
      interrupted: AbortSignal.any([signal, recording.decided.signal]),
      ...(freeze === null ? {} : { faultsOver: () => freeze.done() }),
      healed: (report) => this.#healed((this.#heal = report)),
      writtenOnce,
    }).finally(() => {
      writtenOnce?.over.abort();
      stopProgress();
      stopChecks?.();
    });
    if (end === null) return;
    if (noteWork !== null) await noteWork();
    if (!end.caughtUp) recording.note("a replica did not catch up with its group");
    this.#decisions = (await this.#collector?.finish(end.groups, recording.note)) ?? [];
    const ended = { ...end, cluster: this.cluster, heal: this.#heal, history: recorder.history };
    this.#divergence = await compareReplicas({ plan, system, runtime, recording, ...ended });
  }

  /** Judges the history while it grows. Returns a function that stops this. */
  #checkPrefixes(recorder: Recorder, driver: Driver, { setup }: WorkloadRun): () => void {
    const { plan, system, on, workload } = this.input;
    return watchPrefix({
      checkers: [workload.checker, system.checker, this.#isVirtual ? undefined : assertionChecker],
      known: { initial: system.initialValue, consistency: plan.consistency, setup },
      recorder,
      clock: driver,
      isVirtual: on.isVirtual === true,
      isUrgent: this.#freeze !== null,
      onGivenUp: (why) => this.#recording.note(`the run is judged only at its end from now on: ${why}`),
      onViolation: (seen) => this.#sawViolation(seen, driver),
    });
  }

  /** The user's clock paces the progress, also in virtual time. Returns a function that stops it. */
  #reportProgress(recorder: Recorder, driver: Driver, loop: RunLoop, nemesis: Executor): () => void {
    const { plan, observer } = this.input;
    let confirmed = 0;
    const unsubscribe = recorder.subscribe((event) => {
      if (event.type === "fault" && event.stage === "confirmed-on") confirmed += 1;
    });
    const timer = setInterval(() => {
      const elapsedMs = driver.now() / 1e6;
      observer.progress({
        ...noProgress(plan, elapsedMs < plan.time_limit_ms ? "load" : "quiet"),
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

  #sawViolation(seen: Violation, driver: Driver): void {
    if (this.#seenLive !== null) return;
    const { key, message } = (this.#seenLive = seen);
    this.#recording.note(`a violation was seen: ${message}`);
    this.#recording.record({ type: "runner", what: "live-violation", detail: { key, message } });
    if (this.#freeze !== null) void this.#freezeAndEnd(this.#freeze);
    else if (this.#isVirtual) this.#endByViolation();
    else driver.at(driver.now() + evidenceNs, () => this.#endByViolation());
  }

  /** Ends the faults, unless the plan wants to go on or to freeze. */
  #endByViolation(): void {
    if (this.input.plan.on_violation === "continue" || this.#freeze !== null) return;
    // A simulated run can be repeated, and a short one reads better.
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

  /** Returns the nodes that correctly refuse to serve after disk damage. */
  #healed({ problems, linksHealed, refused: reported }: HealReport): ReadonlySet<NodeName> {
    const recording = this.#recording;
    for (const problem of problems) recording.note(`heal: ${problem}`);
    // Simulated links always heal, so silence on them is the system's.
    if (!linksHealed && !this.#isVirtual)
      recording.cut({ reason: `the links were not seen to heal: ${problems.join("; ")}`, cause: "infrastructure" });
    const refused = this.#runtime.inside?.refused() ?? reported;
    for (const { node, reason } of refused)
      recording.record({ type: "node", node, what: "refused", expected: true, detail: { reason } });
    return new Set(refused.map(({ node }) => node));
  }

  #createExecutor(loop: RunLoop, recorder: Recorder, pace: ExecutorRun["pace"]): Executor {
    const { plan, system } = this.input;
    // A paced fault may last a millisecond, so it waits until it has met an operation.
    const { in_flight_at_fault: inFlight, called_during_fault: minCalled = pace === undefined ? 0 : 1 } =
      plan.requirements;
    const load = { underWay: () => loop.operationsUnderWay, called: () => loop.counts.called, minCalled };
    const { nowMs, delay } = this.#freeze ?? this.#runtime;
    const options: ExecutorRun = {
      plan,
      cluster: this.#freeze?.guarded(this.cluster) ?? this.cluster,
      nowMs,
      delay,
      schedule: readSchedule(plan.nemesis),
      faults: plan.nemesis.faults,
      kinds: kindsWith(system.faults),
      random: createRandom(plan.seed, "nemesis"),
      limits: { ...limitsOf(system.timing), recoveryMs: plan.recovery_bound_ms },
      groups: this.#watch.groups,
      services: system.services,
      leaderOf: this.#watch.leaderOf,
      record: (event) => this.#recording.record(event),
      subscribe: (listener) => recorder.subscribe(listener),
      askStatuses: () => this.cluster.nodes.forEach((node) => this.#watch.refresh(node)),
      pace,
      pointMemory: this.input.pointMemory,
      clients: loop.clients,
      // A schedule without such requirements keeps to its times: a script may count on them.
      ...(inFlight === undefined && minCalled === 0 ? {} : { load }),
    };
    return chooseExecutor(options, this.cluster, system);
  }
}
