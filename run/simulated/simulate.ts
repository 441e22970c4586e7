// One run in virtual time, in memory, with the same generators, run loop, nemesis and recorder as a
// real one. It reads no clock: equal plan, build and seed give the same history, byte for byte.
import { setMaxListeners } from "node:events";
import type { NodeDecisions } from "../../checker/index.js";
import type { DeterministicSystem, GroupLayout, NodeName } from "../../cluster/index.js";
import { createRandom, Recorder, type AppendSink, type HistoryEvent } from "../../history/index.js";
import { createExecutor, kindsWith, type Executor } from "../../nemesis/index.js";
import {
  createSimulatedDriver,
  describeSettings,
  parseSettings,
  SimulatedCluster,
  World,
  type InvariantName,
  type InvariantViolation,
  type Trace,
  type WorldCounts,
  type WorldSettings,
} from "../../simulation/index.js";
import type { WorkloadRun } from "../../workloads/index.js";
import type { PreparedTest } from "../test.js";
import { historyHeader, recordOfClusterEvent } from "../cluster-records.js";
import { createLoad } from "../listed-load.js";
import { performPhases } from "../phases.js";
import { RunLoop } from "../run-loop.js";
import type { RecordedRun } from "../verdict.js";
import { watchPrefix } from "../watch-prefix.js";
import { DecisionCollector } from "./collect-decisions.js";
import { judgeInvariants } from "./judge-invariants.js";
import { ServingWatch } from "./play-scenes.js";
import { parseScenes } from "./scenes.js";
import { SimulatedStatusWatch } from "./status-watch.js";
import { SwarmNemesis, swarmName } from "./swarm.js";
import { parseTriggers } from "./triggers.js";

export interface SimulateInput extends PreparedTest {
  readonly deterministic: DeterministicSystem;
  /** Null: keep events only in memory. */
  readonly sink: AppendSink | null;
  /** Default true. */
  readonly invariants?: boolean;
  /** Check the history during the run, and end the load at a violation; default true. */
  readonly live?: boolean;
  readonly trace?: Trace;
  /** Ends the load early; then the run is unknown at best. */
  readonly signal?: AbortSignal;
}

export interface SimulatedRun extends RecordedRun {
  readonly events: readonly HistoryEvent[];
  readonly workload: WorkloadRun;
  readonly violations: readonly InvariantViolation[];
  readonly invariantChecks: Readonly<Record<InvariantName, number>> | null;
  /** Faults of a swarm that found no target; `faults` does not count them. */
  readonly skippedFaults: number;
  readonly counts: WorldCounts;
  readonly simulatedMs: number;
  readonly bootMs: number;
  readonly settings: string;
  /** The world's knobs, to be pinned in a plan. */
  readonly knobs: WorldSettings;
  readonly notes: readonly string[];
  /** Each node's log, by name. */
  readonly logs: ReadonlyMap<NodeName, readonly string[]>;
}

/** A run that takes longer than its load by this much hangs. */
const graceNs = 600e9;
/** A simulated run has no date; a date would make two equal runs differ. */
const startedAt = new Date(0);

/** The option of a plan's nemesis that pins knobs of the world. */
export const settingsOption = "settings";

export async function simulate(input: SimulateInput): Promise<SimulatedRun> {
  return new SimulatedExecution(input).perform();
}

class SimulatedExecution {
  readonly #world: World;
  readonly #cluster: SimulatedCluster;
  readonly #watch: SimulatedStatusWatch;
  readonly #decisions: DecisionCollector;
  readonly #stop = new AbortController();
  readonly #notes: string[] = [];
  #swarm: SwarmNemesis | null = null;
  #seenLive: RecordedRun["seenLive"] = null;
  #recorder: Recorder | null = null;
  #originNs = 0;
  #cutShort: { readonly reason: string; readonly violation: boolean } | null = null;

  constructor(private readonly input: SimulateInput) {
    // Every fault of a swarm waits on it.
    setMaxListeners(0, this.#stop.signal);
    const { plan, deterministic, invariants, trace } = input;
    this.#decisions = new DecisionCollector(input.system);
    this.#world = new World({
      seed: plan.seed,
      nodes: plan.nodes,
      replication: plan.replication,
      system: deterministic,
      systemSettings: plan.settings,
      onViolation: (violation) => this.#onViolation(violation),
      onWrite: (node) => this.#decisions.wrote(node),
      pinned: parseSettings(plan.nemesis.options[settingsOption]),
      ...(invariants === undefined ? {} : { invariants }),
      ...(trace === undefined ? {} : { trace }),
    });
    this.#watch = new SimulatedStatusWatch(this.#world, (record) => this.#record(record));
    this.#cluster = new SimulatedCluster({ system: input.system, nodes: this.#world.names, world: this.#world });
    this.#cluster.onEvent((event) => this.#record(recordOfClusterEvent(event)));
  }

  async perform(): Promise<SimulatedRun> {
    const { plan, system, sink, signal } = this.input;
    const world = this.#world;
    const { bootMs } = await this.#cluster.boot(new AbortController().signal);
    this.#watch.sampleForEver();
    const leaderless = this.#watch.waitForLeaders(plan, system);
    this.#originNs = world.queue.nowNs;
    this.input.trace?.begin(this.#originNs);
    const recorder = new Recorder({
      clock: () => world.queue.nowNs - this.#originNs,
      sink,
      header: historyHeader(this.input, `simulation-${plan.seed}`, startedAt),
    });
    this.#recorder = recorder;
    this.#watch.keepFrom(this.#originNs);
    if (leaderless !== null) this.#holdElection(leaderless);
    const onInterrupt = (): void => this.#cut("interrupted", false);
    signal?.addEventListener("abort", onInterrupt, { once: true });
    const run = createLoad(this.input, this.#watch.view.groups);
    if (this.input.live !== false) this.#judgeLive(recorder, run);
    let decisions: readonly NodeDecisions[] = [];
    try {
      const limitNs = world.queue.nowNs + plan.time_limit_ms * 1e6 + graceNs;
      await world.drive(this.#phases(recorder, run), limitNs);
      decisions = this.#decisions.finish(world, this.#watch.view.groups);
      this.#record({ type: "phase", phase: "end" });
    } finally {
      this.#recorder = null;
      recorder.close();
      signal?.removeEventListener("abort", onInterrupt);
    }
    // Convert to the history's clock.
    const violations = (world.invariants?.violations ?? []).map((one) => ({
      ...one,
      timeNs: one.timeNs - this.#originNs,
    }));
    const invariantChecks = world.invariants?.checks ?? null;
    return {
      events: recorder.events,
      samples: this.#watch.samples,
      decisions,
      groups: this.#watch.view.groups,
      workload: run,
      violations,
      invariantChecks,
      checker:
        invariantChecks === null
          ? undefined
          : judgeInvariants(violations, invariantChecks, this.#watch.view.groups.length),
      seenLive: this.#seenLive,
      cutShort: this.#cutShort?.reason ?? null,
      endedByViolation: this.#cutShort?.violation ?? false,
      faults: this.#swarm?.carriedOut ?? plan.nemesis.faults.length,
      skippedFaults: this.#swarm?.skipped ?? 0,
      counts: world.counts,
      simulatedMs: (world.queue.nowNs - this.#originNs) / 1e6,
      bootMs,
      settings: describeSettings(world.settings),
      knobs: world.settings,
      notes: this.#notes,
      logs: new Map(world.names.map((name) => [name, world.log(name)])),
    };
  }

  #judgeLive(recorder: Recorder, { setup }: WorkloadRun): void {
    const { plan, system } = this.input;
    watchPrefix({
      checkers: [this.input.workload.checker, system.checker],
      known: { initial: system.initialValue, isolation: plan.isolation, setup },
      recorder,
      clock: createSimulatedDriver(this.#world),
      isVirtual: true,
      onGivenUp: (why) => this.#notes.push(why),
      onViolation: (seen) => {
        const { key, sentence } = (this.#seenLive = seen);
        this.#record({ type: "runner", what: "note", detail: { live_violation: { key, sentence } } });
        if (plan.on_violation !== "continue") this.#cut(sentence, true);
      },
    });
  }

  async #phases(recorder: Recorder, run: WorkloadRun): Promise<void> {
    const { plan } = this.input;
    const world = this.#world;
    const driver = createSimulatedDriver(world);
    const loop = new RunLoop({
      driver: this.input.system.wrapDriver?.(driver, plan) ?? driver,
      recorder,
      nodes: world.names,
      concurrency: plan.concurrency,
      operationTimeoutMs: plan.operation_timeout_ms,
    });
    const nemesis = this.#createExecutor(loop);
    await performPhases({
      plan,
      system: this.input.system,
      nodes: world.names,
      groups: () => this.#watch.view.groups,
      statusOf: (name, group) => this.#watch.look(name)?.groups.find((entry) => entry.group === group) ?? null,
      recorder,
      record: (record) => this.#record(record),
      loop,
      run,
      nemesis,
      nowNs: () => world.queue.nowNs - this.#originNs,
      pause: (ms) => world.delay(ms, new AbortController().signal),
      noMoreFaults: this.#stop.signal,
      // End the load at a violation: a simulated run can be repeated, and a short one reads better.
      noMoreLoad: this.#stop.signal,
      isBrokenOff: () => this.#cutShort !== null && !this.#cutShort.violation,
      interrupted: new AbortController().signal,
      failed: (error) => this.#cut(String(error), false),
      healed: ({ problems }) => {
        this.#notes.push(...problems.map((problem) => `heal: ${problem}`));
        return this.#recordRefused();
      },
      loadOver: () => undefined,
    });
  }

  /** Records and returns nodes that refuse to serve after disk damage, as they must. */
  #recordRefused(): ReadonlySet<NodeName> {
    const lost = this.#world.nodes.filter((node) => node.lost !== null);
    for (const { name, lost: reason } of lost)
      this.#record({ type: "node", node: name, what: "refused", expected: true, detail: { reason } });
    return new Set(lost.map(({ name }) => name));
  }

  #createExecutor(loop: RunLoop): Executor {
    const { plan } = this.input;
    const world = this.#world;
    const options = {
      faults: plan.nemesis.faults,
      kinds: kindsWith(this.input.system.faults),
      random: createRandom(plan.seed, "nemesis"),
      groups: () => this.#watch.view.groups,
      record: (event: Parameters<Recorder["record"]>[0]) => this.#record(event),
    };
    const nowMs = (): number => world.queue.nowNs / 1e6;
    if (plan.nemesis.name === swarmName) {
      const scenes = parseScenes(plan.nemesis.options["scenes"]);
      const serving = new ServingWatch((key) => this.input.system.groupOfKey(key, this.#watch.view.groups));
      if (scenes.length > 0) this.#recorder?.subscribe((event) => serving.feed(event));
      const swarm = new SwarmNemesis({
        ...options,
        world,
        cluster: this.#cluster,
        recoveryBoundMs: plan.recovery_bound_ms,
        triggers: parseTriggers(plan.nemesis.options["triggers"]),
        scenes,
        serving,
        endMs: plan.time_limit_ms,
        leaderOf: (group) => {
          for (const name of world.names) this.#watch.look(name);
          return this.#watch.view.leaderOf(group, nowMs());
        },
      });
      this.#swarm = swarm;
      return swarm;
    }
    return createExecutor({
      ...options,
      cluster: this.#cluster,
      clients: loop.clients,
      leaderOf: (group) => this.#watch.view.leaderOf(group, nowMs()),
      nowMs,
      delay: (ms, signal) => world.delay(ms, signal),
    });
  }

  /** Before any fault, a group without a leader is the system's fault. */
  #holdElection({ group, members }: GroupLayout): void {
    const { invariants } = this.#world;
    const sentence = `group ${group} had no leader that its members agree on ${this.input.system.timing.bootTimeoutMs} ms after boot, before any fault`;
    const [member] = members;
    if (invariants === null || member === undefined) throw new Error(sentence);
    invariants.serves(this.#world.nodeNamed(member), false, () => sentence);
  }

  #onViolation({ invariant, sentence }: InvariantViolation): void {
    this.#record({ type: "runner", what: "note", detail: { violated_invariant: invariant, sentence } });
    if (this.input.plan.on_violation !== "continue") this.#cut(sentence, true);
  }

  #cut(reason: string, violation: boolean): void {
    this.#cutShort ??= { reason, violation };
    this.#stop.abort();
  }

  #record(record: Parameters<Recorder["record"]>[0]): void {
    this.#recorder?.record(record);
  }
}
