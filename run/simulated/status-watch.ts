// Samples the statuses of simulated nodes and tracks the leaders.
import {
  LeaderWatch,
  sparesOf,
  type GroupLayout,
  type NodeName,
  type NodeStatus,
  type StatusSample,
  type System,
} from "../../cluster/index.js";
import type { OtherRecord } from "../../history/index.js";
import type { World } from "../../simulation/index.js";
import type { Plan } from "../plan.js";
import { recordOfLeaderChange } from "../cluster-records.js";
import { ClusterView } from "../cluster-view.js";

const sampleEveryNs = 100_000_000;

export class SimulatedStatusWatch {
  readonly view = new ClusterView();
  /** The samples taken during the recording. */
  readonly samples: StatusSample[] = [];
  readonly #latest = new Map<NodeName, StatusSample>();
  readonly #leaders: LeaderWatch;
  #originNs: number | null = null;

  constructor(
    private readonly world: World,
    record: (record: OtherRecord) => void,
  ) {
    this.#leaders = new LeaderWatch((change) => {
      const changed = recordOfLeaderChange(change);
      if (changed !== null) record(changed);
    });
  }

  /** Asks every node now and every 100 ms from now on. */
  sampleForEver(): void {
    for (const name of this.world.names) this.#sample(name);
    if (this.#originNs !== null) this.#leaders.update(this.world.queue.nowNs - this.#originNs, this.#latest);
    this.world.queue.after(sampleEveryNs, () => this.sampleForEver());
  }

  /** Keeps samples from now on, with their times since `originNs`. */
  keepFrom(originNs: number): void {
    this.#originNs = originNs;
  }

  /** Runs the world until all groups have leaders. On time-out, returns a group without one. */
  waitForLeaders(plan: Plan, system: System): GroupLayout | null {
    const { queue } = this.world;
    const expected = Math.max(1, Math.floor((plan.nodes - sparesOf(system)) / plan.replication));
    const limitNs = queue.nowNs + system.timing.bootTimeoutMs * 1e6;
    const known = (): boolean => this.view.groups.length >= expected;
    const leaderless = (): GroupLayout | undefined =>
      this.view.groups.find(({ group }) => this.view.leaderOf(group, queue.nowNs / 1e6) === null);
    while (!known() || leaderless() !== undefined) {
      if (queue.nowNs > limitNs) break;
      this.world.runUntil(queue.nowNs + sampleEveryNs);
    }
    if (!known())
      throw new Error(
        `only ${this.view.groups.length} of ${expected} groups were known ${system.timing.bootTimeoutMs} simulated ms after boot`,
      );
    return leaderless() ?? null;
  }

  /** Null: the node does not answer. */
  look(name: NodeName): NodeStatus | null {
    const node = this.world.nodeNamed(name);
    const status = node.node !== null && node.state === "running" ? node.node.status() : null;
    this.view.update(name, status, this.world.queue.nowNs / 1e6);
    return status;
  }

  #sample(name: NodeName): void {
    const status = this.look(name);
    if (this.#originNs === null) return;
    const node = this.world.nodeNamed(name);
    const error = status === null ? `no answer: ${node.state}` : null;
    const timeNs = this.world.queue.nowNs - this.#originNs;
    const sample = { time_ns: timeNs, node: name, status, error, cpu_time_ms: node.cpuNs / 1e6, resident_bytes: null };
    this.samples.push(sample);
    this.#latest.set(name, sample);
  }
}
