// A run on a cluster: starts the nodes, loads them under faults, and takes everything down again.
import { rmSync } from "node:fs";
import { join } from "node:path";
import {
  ClusterError,
  DescriptionError,
  nodesOn,
  steadyUnixMs,
  type Address,
  type Cluster,
  type NodeName,
} from "../../cluster/index.js";
import type { NodeDecisions } from "../../checker/index.js";
import { createRandom, FileSink, messageOf, Recorder, systemClock } from "../../history/index.js";
import { createExecutor, kindsWith, limitsOf, needsOf, type HealReport, type Executor } from "../../nemesis/index.js";
import type { WorkloadRun } from "../../workloads/index.js";
import { quoted } from "../command-line.js";
import { frozenNote } from "../frozen-note.js";
import { isLoadedModule, ModuleError, onModuleError } from "../module-errors.js";
import { writeJson } from "../stored-runs/store.js";
import { historyHeader } from "../cluster-records.js";
import { writeDecisions } from "../decisions-file.js";
import { describeEnvironment, type Environment } from "../environment.js";
import { judgeRun, type JudgedParts } from "../judge-run.js";
import { createLoad } from "../listed-load.js";
import { performPhases } from "../phases.js";
import { noProgress } from "../progress.js";
import { RunLoop } from "../run-loop.js";
import type { BegunRun, RunInput, RunResult } from "../run.js";
import { explainBootFailure } from "./boot-failure.js";
import { DecisionCollector } from "./collect-decisions.js";
import { Freeze, type FrozenReport } from "./freeze.js";
import { patientCount, runPatientClients } from "./patient-clients.js";
import { createRealDriver } from "./real-driver.js";
import { isDiskFull, Recording } from "./recording.js";
import { recordLag } from "./runner-lag.js";
import { StatusWatch } from "./status-watch.js";
import type { RecordedRun } from "../verdict.js";
import { watchRun } from "./watch-run.js";

/** `addresses.json` of a run under way: where its nodes listen for clients. */
export interface RunAddresses {
  readonly client: Readonly<Record<string, Address>>;
}

export async function realRun(input: RunInput, begun: BegunRun): Promise<RunResult> {
  const { plan, system } = input;
  const cluster = await input.on.create({
    system,
    nodes: nodesOn(input.on, plan.nodes),
    replication: plan.replication,
    runId: begun.id,
    directory: begun.directory.path,
    prepare: plan.nemesis.faults.flatMap((fault) => needsOf(fault, kindsWith(system.faults))),
  });
  const execution = new Execution(input, cluster, begun);
  let bootMs: number;
  let failed: ModuleError | null = null;
  const release = onModuleError((error) => {
    failed ??= error;
    execution.cutByError(error);
  });
  try {
    bootMs = await execution.boot();
    await execution.perform();
  } catch (error) {
    // A broken description is the module's error.
    if (error instanceof DescriptionError && isLoadedModule(system.name))
      failed ??= new ModuleError(system.name, error);
    throw failed ?? error;
  } finally {
    await execution.end();
    release();
  }
  const { teardownMs, leftBehind, frozen } = execution;
  return { directory: begun.directory, ...execution.judge(), bootMs, teardownMs, leftBehind, frozen };
}

/** The state of one run under way. */
class Execution {
  readonly #recording: Recording;
  readonly #watch: StatusWatch;
  readonly #collector: DecisionCollector;
  #decisions: readonly NodeDecisions[] = [];
  #clock = systemClock();
  #environment: Environment | null = null;
  #run: WorkloadRun | null = null;
  #seenLive: RecordedRun["seenLive"] = null;
  readonly #freeze: Freeze | null;
  teardownMs = 0;
  leftBehind: readonly string[] = [];

  constructor(
    private readonly input: RunInput,
    private readonly cluster: Cluster,
    private readonly begun: BegunRun,
  ) {
    const { freezeForMs = null, signal, observer } = input;
    this.#recording = new Recording((text) => observer.note(text));
    this.#collector = new DecisionCollector(input.system, cluster);
    this.#watch = new StatusWatch({
      input,
      cluster,
      directory: begun.directory.path,
      recording: this.#recording,
      now: () => this.#clock(),
      onSample: (sample) => this.#collector.see(sample),
      onDivergence: () => this.#endByViolation(),
    });
    cluster.onEvent((event) => this.#recording.see(event));
    this.#freeze =
      freezeForMs === null
        ? null
        : new Freeze({
            cluster,
            directory: begun.directory.path,
            waitMs: freezeForMs,
            signal,
            statusOf: (node) => this.#watch.samples.findLast((sample) => sample.node === node) ?? null,
            note: (text) => observer.note(text),
          });
  }

  /** How many patient clients there are beside the load. */
  get #patient(): number {
    return patientCount(this.input);
  }

  get frozen(): FrozenReport | null {
    return this.#freeze?.report ?? null;
  }

  cutByError(error: unknown): void {
    this.#recording.cutByError(error);
  }

  async boot(): Promise<number> {
    const { observer, plan, signal } = this.input;
    observer.progress(noProgress(plan, "boot"));
    const report = await this.cluster.boot(signal).catch(async (error: unknown) => {
      throw await explainBootFailure(this.begun.directory.path, error);
    });
    this.#environment = describeEnvironment(this.input, report, this.input.provenance);
    writeJson(this.begun.directory.environmentFile, this.#environment);
    const { nodes } = this.cluster;
    const addresses: RunAddresses = {
      client: Object.fromEntries(nodes.map((node) => [node, this.cluster.clientAddress(node)])),
    };
    writeJson(this.#addressesFile, addresses);
    observer.note(`${plan.nodes} nodes up in ${(report.bootMs / 1000).toFixed(1)} s`);
    const image = report.details["nodes_run_in"];
    if (image !== undefined) observer.note(`they run in ${image}`);
    await this.#watch.start();
    return report.bootMs;
  }

  async perform(): Promise<void> {
    const { plan } = this.input;
    this.#clock = systemClock();
    if (this.#environment !== null) {
      this.#environment = { ...this.#environment, clock_zero_unix_ms: steadyUnixMs() };
      // The run's clock has started, so a slow disk must not delay the load.
      writeJson(this.begun.directory.environmentFile, this.#environment, { durable: false });
    }
    const recorder = new Recorder({
      clock: this.#clock,
      sink: new FileSink(this.begun.directory.historyFile),
      header: {
        ...historyHeader(this.input, this.begun.id, this.begun.startedAt),
        concurrency: plan.concurrency + this.#patient,
      },
    });
    this.#recording.begin(recorder);
    this.cluster.messages?.loadBegins(this.#clock);
    const onInterrupt = (): void => {
      this.#recording.record({ type: "runner", what: "interrupted", detail: "asked to stop" });
      this.#recording.cut({ reason: "interrupted", cause: "interrupted" });
    };
    if (this.input.signal.aborted) onInterrupt();
    else this.input.signal.addEventListener("abort", onInterrupt, { once: true });
    const lag = recordLag((record) => this.#recording.record(record));
    try {
      await this.#phases(recorder, () => lag.loadOver());
    } catch (error) {
      this.#recording.cutByError(error);
    } finally {
      this.input.signal.removeEventListener("abort", onInterrupt);
      lag.stop();
      const messages = this.cluster.messages?.counts();
      if (messages !== undefined) this.#recording.record({ type: "runner", what: "note", detail: { messages } });
      this.#recording.record({ type: "phase", phase: "end" });
      this.#recording.end();
      recorder.close();
    }
  }

  async #phases(recorder: Recorder, loadEnded: () => void): Promise<void> {
    const { plan, system } = this.input;
    const run = createLoad(this.input, this.#watch.view.groups);
    this.#run = run;
    const driver = createRealDriver({
      system,
      clientAddress: (node) => this.cluster.clientAddress(node),
      connect: this.cluster.messages?.clientOf.bind(this.cluster.messages),
      now: this.#clock,
      signal: new AbortController().signal,
    });
    const loop = new RunLoop({
      driver: system.wrapDriver?.(driver, plan) ?? driver,
      recorder,
      nodes: this.cluster.nodes,
      concurrency: plan.concurrency,
      among: { firstThread: 0, threads: plan.concurrency + this.#patient },
      operationTimeoutMs: plan.operation_timeout_ms,
    });
    const nemesis = this.#createExecutor(loop);
    const stopWatching = watchRun({
      ...this.input,
      recorder,
      loop,
      nemesis,
      clock: driver,
      setup: run.setup,
      onViolation: (seen) => {
        const { key, sentence } = (this.#seenLive = seen);
        this.#recording.record({ type: "runner", what: "note", detail: { live_violation: { key, sentence } } });
        if (this.#freeze !== null) void this.#freezeAndEnd(this.#freeze);
      },
      onEvidence: () => this.#endByViolation(),
    });
    const { view } = this.#watch;
    try {
      const end = await performPhases({
        plan,
        system,
        nodes: this.cluster.nodes,
        groups: () => view.groups,
        statusOf: (node, group) => view.statusOf(node, group),
        recorder,
        record: (record) => this.#recording.record(record),
        loop,
        run,
        ...(this.#patient === 0
          ? {}
          : {
              beside: (signal: AbortSignal) =>
                runPatientClients({ plan, driver, recorder, nodes: this.cluster.nodes, run }, signal),
            }),
        nemesis,
        nowNs: this.#clock,
        pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
        noMoreFaults: this.#recording.stop.signal,
        noMoreLoad: this.#recording.stopLoad.signal,
        // After a violation, the final reads still show which conflicting value survived.
        isBrokenOff: () => this.#recording.brokenOff !== null,
        isDecided: () => this.#recording.decided.signal.aborted,
        interrupted: AbortSignal.any([this.input.signal, this.#recording.decided.signal]),
        failed: (error) => this.#recording.cutByError(error),
        faultsOver: async () => this.#freeze?.done(),
        healed: (report) => this.#healed(report),
        loadOver: loadEnded,
      });
      if (end === null) return;
      const note = (text: string): void => this.input.observer.note(text);
      if (!end.caughtUp) note("a replica did not catch up with its group");
      this.#decisions = await this.#collector.finish(end.groups, note);
      writeDecisions(this.begun.directory, this.#decisions);
    } finally {
      stopWatching();
      driver.close();
    }
  }

  /** Ends the faults, unless the plan wants to go on or to freeze. */
  #endByViolation(): void {
    if (this.input.plan.on_violation === "continue" || this.#freeze !== null) return;
    this.#recording.cut({ reason: "a violation was seen", cause: "violation" });
  }

  /** Freezes the cluster until its release, then ends the run as after any violation. */
  async #freezeAndEnd(freeze: Freeze): Promise<void> {
    const frozen = freeze.begin();
    const reason = "a violation was seen";
    this.#recording.cutLoad({ reason, cause: "violation" });
    try {
      const { all_paused_after_ms, held_ms } = await frozen;
      this.#recording.record({ type: "runner", what: "note", detail: { frozen: { all_paused_after_ms, held_ms } } });
    } catch (error) {
      this.input.observer.note(`${frozenNote}${messageOf(error)}`);
    }
    this.#recording.cut({ reason, cause: "violation" });
  }

  /** Returns the nodes that correctly refuse to serve after disk damage. */
  #healed({ problems, linksHealed, refused }: HealReport): ReadonlySet<NodeName> {
    for (const problem of problems) this.input.observer.note(`heal: ${problem}`);
    if (!linksHealed)
      this.#recording.cut({
        reason: `the links were not seen to heal: ${problems.join("; ")}`,
        cause: "infrastructure",
      });
    for (const { node, reason } of refused)
      this.#recording.record({ type: "node", node, what: "refused", expected: true, detail: { reason } });
    return new Set(refused.map(({ node }) => node));
  }

  #createExecutor(loop: RunLoop): Executor {
    const { plan } = this.input;
    const { in_flight_at_fault: inFlight, called_during_fault: leastCalled = 0 } = plan.floors;
    const load = { underWay: () => loop.operationsUnderWay, called: () => loop.counts.called, leastCalled };
    const freeze = this.#freeze;
    return createExecutor({
      cluster: freeze === null ? this.cluster : freeze.guarded(this.cluster),
      ...(freeze === null ? {} : { nowMs: freeze.nowMs, delay: freeze.delay }),
      faults: plan.nemesis.faults,
      kinds: kindsWith(this.input.system.faults),
      random: createRandom(plan.seed, "nemesis"),
      limits: limitsOf(this.input.system.timing),
      groups: () => this.#watch.view.groups,
      leaderOf: (group) => this.#watch.view.leaderOf(group, performance.now()),
      record: (event) => this.#recording.record(event),
      clients: loop.clients,
      // A schedule without such floors keeps to its times: a script may count on them.
      ...(inFlight === undefined && leastCalled === 0 ? {} : { load }),
    });
  }

  get #addressesFile(): string {
    return join(this.begun.directory.path, "addresses.json");
  }

  async end(): Promise<void> {
    rmSync(this.#addressesFile, { force: true });
    await this.#watch.end();
    const report = await this.cluster.teardown();
    this.teardownMs = report.teardownMs;
    this.leftBehind = report.leftBehind;
    for (const thing of report.leftBehind) this.input.observer.note(`left behind: ${thing}`);
  }

  /** Judges the run. Throws ClusterError if the disk was full, because the nodes share it. */
  judge(): JudgedParts {
    let { diskFull } = this.#recording;
    try {
      const judged = this.#judge();
      if (diskFull === null) return judged;
    } catch (error) {
      if (diskFull === null && !isDiskFull(error)) throw error;
      diskFull ??= messageOf(error);
    }
    throw new ClusterError(
      `the disk is full: ${diskFull}`,
      `make room, then judge what was recorded with: minos check ${quoted(this.begun.directory.path)}`,
    );
  }

  #judge(): JudgedParts {
    const { view, samples } = this.#watch;
    const { brokenOff, endedByViolation } = this.#recording;
    const recorded = {
      groups: view.groups,
      workload: this.#run,
      samples,
      decisions: this.#decisions,
      faults: this.input.plan.nemesis.faults.length,
      checker: this.cluster.checker,
      seenLive: this.#seenLive,
      cutShort: brokenOff,
      endedByViolation,
    };
    return judgeRun(this.input, this.begun.directory, { recorded, environment: this.#environment });
  }
}
