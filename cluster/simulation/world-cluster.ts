// The cluster of a simulated run: a world, which is also the run's clock and a checker of invariants.
// It reads no real clock, so equal plan, build and seed give the same history, byte for byte.
import type { Checker } from "../../checker/index.js";
import type {
  CapabilityName,
  ClusterOptions,
  DeterministicSystem,
  Inside,
  NodeName,
  Runtime,
  StatusSample,
} from "../index.js";
import { SimulatedCluster } from "./cluster.js";
import { createSimulatedDriver } from "./driver.js";
import { judgeInvariants, type InvariantViolation } from "./invariants.js";
import { parseSettings } from "./settings.js";
import type { Trace } from "./trace.js";
import { World } from "./world.js";

export interface WorldClusterOptions extends Pick<ClusterOptions, "system" | "nodes" | "replication" | "plan"> {
  readonly deterministic: DeterministicSystem;
  /** Default true. */
  readonly invariants?: boolean;
  readonly trace?: Trace | undefined;
}

/** The option of a plan's nemesis that pins settings of the world. */
export const settingsOption = "settings";

const sampleEveryNs = 100e6;
/** A run that takes longer than its load by this much hangs. */
const graceNs = 600e9;

export class WorldCluster extends SimulatedCluster {
  readonly #snapshots = new Map<NodeName, number>();
  #onSnapshot: Parameters<Required<Inside>["onSnapshot"]>[0] | null = null;
  #onViolation: Parameters<Required<Inside>["onViolation"]>[0] | null = null;
  #originNs: number | null = null;

  constructor(private readonly options: WorldClusterOptions) {
    const { system, nodes, replication, plan, deterministic, invariants = true, trace } = options;
    super(system, nodes);
    const needsFiles = plan?.nemesis.faults.some(({ kind }) => kind === "damage-file") === true;
    this.made = new World({
      seed: plan?.seed ?? 0,
      nodes: nodes.length,
      replication,
      system: deterministic,
      systemSettings: plan?.settings,
      pinned: { ...parseSettings(plan?.nemesis.options[settingsOption]), ...(needsFiles ? { usesFiles: 1 } : {}) },
      invariants,
      trace,
      onViolation: (violation) => this.#onViolation?.(violation),
      onWrite: ({ name, node }) => {
        if (this.#onSnapshot === null) return;
        const { group = 0, snapshotIndex = 0 } = node?.inspect() ?? {};
        if (snapshotIndex === (this.#snapshots.get(name) ?? 0)) return;
        this.#snapshots.set(name, snapshotIndex);
        this.#onSnapshot(name, group);
      },
    });
  }

  override whyUnsupported(name: CapabilityName): string | null {
    return name === "damage-file" && this.options.deterministic.storage === undefined
      ? `the simulated nodes of ${this.system.name} have no files (storage)`
      : super.whyUnsupported(name);
  }

  /** The time on the history's clock. */
  get elapsedNs(): number {
    return this.world.queue.nowNs - (this.#originNs ?? 0);
  }

  /** The broken invariants, with their times on the history's clock. */
  get violations(): readonly InvariantViolation[] {
    const seen = this.world.invariants?.violations ?? [];
    return seen.map((one) => ({ ...one, timeNs: one.timeNs - (this.#originNs ?? 0) }));
  }

  get checker(): Checker | undefined {
    const { invariants } = this.world;
    return invariants === null ? undefined : judgeInvariants(this.violations, invariants.checks);
  }

  readonly #inside: Inside = {
    statusOf: (name) => {
      const { node, state } = this.world.nodeNamed(name);
      return node !== null && state === "running" ? node.status() : null;
    },
    incarnationOf: (name) => this.world.nodeNamed(name).incarnation,
    refused: () => this.world.nodes.flatMap(({ name, lost }) => (lost === null ? [] : { node: name, reason: lost })),
    leaderless: ({ group, members: [member] }) => {
      const { invariants } = this.world;
      const message = `group ${group} had no leader that its members agree on ${this.system.timing.bootTimeoutMs} ms after boot, before any fault`;
      if (invariants === null || member === undefined) throw new Error(message);
      invariants.serves(this.world.nodeNamed(member), false, () => message);
    },
    logOf: (name) => this.world.log(name),
    trace: () => this.options.trace?.text() ?? "",
    counts: () => this.world.counts,
    onSnapshot: (listener) => void (this.#onSnapshot = listener),
    onViolation: (listener) => void (this.#onViolation = listener),
  };

  readonly runtime: Runtime = {
    inside: this.#inside,
    nowMs: () => this.world.queue.nowNs / 1e6,
    delay: (ms, signal) => this.world.delay(ms, signal),
    sample: (take) => {
      take(this.nodes.map((name) => this.#sample(name)));
      this.world.queue.after(sampleEveryNs, () => this.runtime.sample(take));
    },
    idle: async () => this.world.runUntil(this.world.queue.nowNs + sampleEveryNs),
    begin: () => {
      this.#originNs = this.world.queue.nowNs;
      this.options.trace?.begin(this.#originNs);
      return createSimulatedDriver(this.world);
    },
    drive: (phases) => {
      const limitNs = this.world.queue.nowNs + (this.options.plan?.time_limit_ms ?? 0) * 1e6 + graceNs;
      return this.world.drive(phases(), limitNs);
    },
    decisions: (name, group, from) => {
      const { node } = this.world.nodeNamed(name);
      if (node?.status().groups.some((one) => one.group === group) === true) return node.decisions(from);
      throw new Error(`it does not serve group ${group}`);
    },
  };

  #sample(name: NodeName): StatusSample {
    const { state, cpuNs } = this.world.nodeNamed(name);
    const status = this.#inside.statusOf(name);
    const error = status === null ? `no answer: ${state}` : null;
    return { time_ns: this.elapsedNs, node: name, status, error, cpu_time_ms: cpuNs / 1e6, resident_bytes: null };
  }
}
