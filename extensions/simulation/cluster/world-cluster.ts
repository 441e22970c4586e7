// The cluster of a simulated run. `SimulatedCluster` (`cluster.ts`) provides the faults. This subclass builds the
// world (`world.ts`) from the run's plan. It also gives the run its clock and timers (`runtime`), a view into the nodes
// (`inside`), and a checker for the invariants. It reads no real clock, so equal plan, build and seed give the same
// history, byte for byte.
import type { Checker } from "../../../checker/index.js";
import type {
  CapabilityName,
  ClusterOptions,
  DeterministicSystem,
  Inside,
  NodeName,
  Runtime,
  StatusSample,
} from "../../../cluster/index.js";
import { SimulatedCluster } from "./cluster.js";
import { createSimulatedDriver } from "./driver.js";
import { judgeInvariants, type InvariantViolation } from "./invariants.js";
import type { SimulatedNode } from "./node.js";
import { parseSettings } from "./settings.js";
import type { Trace } from "./trace.js";
import { World } from "./world.js";
import { storeSimulation } from "../run/node-files.js";

export interface WorldClusterOptions extends Omit<ClusterOptions, "runId" | "directory"> {
  readonly deterministic: DeterministicSystem;
  /** Whether to check the invariants of `invariants.ts` while the world runs. Default: true. */
  readonly invariants?: boolean;
  readonly trace?: Trace | undefined;
}

/** The name of the option in a plan's nemesis that fixes settings of the world, which the seed would otherwise draw. */
export const settingsOption = "settings";

/** The status of every node is sampled this often. */
const sampleEveryNs = 100e6;
/** A run that lasts this much longer than its time limit is taken to hang. */
const graceNs = 600e9;

export class WorldCluster extends SimulatedCluster {
  /** The log index of the last snapshot that each node was seen to have. */
  readonly #snapshotIndexes = new Map<NodeName, number>();
  /** The listeners that the run has set through `inside`, or null. */
  #onSnapshot: Parameters<Required<Inside>["onSnapshot"]>[0] | null = null;
  #onViolation: Parameters<Required<Inside>["onViolation"]>[0] | null = null;
  /** The world's time at which the history's clock reads 0. Null until the load begins. */
  #originNs: number | null = null;

  constructor(private readonly options: WorldClusterOptions) {
    const { system, nodes, replication, plan, deterministic, invariants = true, trace } = options;
    super(system, nodes);

    // A simulated disk has files only in one of its two modes (see `disk.ts`). A plan that damages a file needs that
    // mode.
    const needsFiles = options.prepare?.includes("damage-file") === true;
    const pinnedByPlan = parseSettings(options.scheduleOptions?.[settingsOption]);
    const pinned = needsFiles ? { ...pinnedByPlan, usesFiles: 1 } : pinnedByPlan;

    this.createdWorld = new World({
      seed: plan?.seed ?? 0,
      nodes: nodes.length,
      replication,
      system: deterministic,
      systemSettings: plan?.settings,
      pinned,
      invariants,
      trace,
      onViolation: (violation) => this.#onViolation?.(violation),
      onWrite: (node) => this.#reportNewSnapshot(node),
    });
  }

  /** Tells the listener if the node's latest snapshot is another one than after its previous write. */
  #reportNewSnapshot({ name, node }: SimulatedNode): void {
    if (this.#onSnapshot === null) return;

    const { group = 0, snapshotIndex = 0 } = node?.inspect() ?? {};
    if (snapshotIndex === (this.#snapshotIndexes.get(name) ?? 0)) return;

    this.#snapshotIndexes.set(name, snapshotIndex);
    this.#onSnapshot(name, group);
  }

  override whyUnsupported(name: CapabilityName): string | null {
    if (name === "damage-file" && this.options.deterministic.storage === undefined) {
      return `the simulated nodes of ${this.system.name} keep no files on their disks`;
    }
    return super.whyUnsupported(name);
  }

  /** The time on the history's clock. */
  get elapsedNs(): number {
    return this.world.queue.nowNs - (this.#originNs ?? 0);
  }

  /** The broken invariants, with their times on the history's clock. */
  get violations(): readonly InvariantViolation[] {
    const violations = this.world.invariants?.violations ?? [];
    return violations.map((violation) => ({ ...violation, timeNs: violation.timeNs - (this.#originNs ?? 0) }));
  }

  /** A checker that reports the broken invariants, or undefined if invariants are not checked. */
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
    refused: () => {
      const lostNodes = [];
      for (const { name, lost } of this.world.nodes) if (lost !== null) lostNodes.push({ node: name, reason: lost });
      return lostNodes;
    },
    // Reports a group that has elected no leader after booting, as a broken invariant of its first member.
    leaderless: ({ group, members: [member] }) => {
      const { invariants } = this.world;
      const message = `group ${group} had no leader that its members agree on ${this.system.timing.bootTimeoutMs} ms after boot, before any fault`;
      if (invariants === null || member === undefined) throw new Error(message);
      invariants.serves(this.world.nodeNamed(member), false, () => message);
    },
    logOf: (name) => this.world.log(name),
    store: (run) => storeSimulation(this.#inside, this.options.trace?.text() ?? "", run),
    counts: () => this.world.counts,
    onSnapshot: (listener) => {
      this.#onSnapshot = listener;
    },
    onViolation: (listener) => {
      this.#onViolation = listener;
    },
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
      if (node?.status().groups.some((status) => status.group === group) === true) return node.decisions(from);
      throw new Error(`${name} is not a running member of group ${group}`);
    },
  };

  /** A node's status and processor time right now, in the form in which a run records them. */
  #sample(name: NodeName): StatusSample {
    const { state, cpuNs } = this.world.nodeNamed(name);
    const status = this.#inside.statusOf(name);
    const error = status === null ? `no answer: ${state}` : null;
    return { time_ns: this.elapsedNs, node: name, status, error, cpu_time_ms: cpuNs / 1e6, resident_bytes: null };
  }
}
