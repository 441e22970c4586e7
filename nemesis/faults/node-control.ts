// What faults do to nodes in several calls: stop and wait, and restart.
import { partOf, type Cluster, type NodeName, type NodeStatus, type System } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import type { ClientControl } from "./client-control.js";
import { confirm, type Polling } from "./confirm.js";
import type { ExecutorLimits } from "../executors/contract.js";
import { Damager } from "./damage/damager.js";
import type { DiskDamage } from "./disk-damage.js";
import { MemberChanges, type IsPastDeadline } from "./member-changes.js";
import { createObserver, statusesOf, type Observer } from "./observe.js";
import { PointCoverage } from "./points/coverage.js";
import { PointMemory } from "./points/memory.js";
import type { Observation, Confirmation } from "./confirmation.js";
import type { FaultEvidence } from "../../history/index.js";

/** Longest wait for one call that changes the cluster: the contract's ten seconds. */
export const callTimeoutMs = 10_000;
const statusTimeoutMs = 2_000;
const statusPollMs = 100;
const firstWritesMs = 300;

export interface NodeControlOptions
  extends Polling, Pick<ExecutorLimits, "stopMs" | "bootMs" | "resolveMs" | "recoveryMs"> {
  readonly cluster: Cluster;
  readonly services?: System["services"];
  readonly pointMemory?: PointMemory | undefined;
  /** Null: no fault of clients can be carried out. */
  readonly clients: ClientControl | null;
  /** Starts the time that a membership change may take. Default: most of a call's time. */
  readonly deadline?: () => IsPastDeadline;
}

export class NodeControl {
  protected readonly cluster: Cluster;
  /** Nodes whose disks were damaged, and how: they may be refused for good. */
  readonly damaged = new Map<NodeName, DiskDamage>();
  readonly members = new MemberChanges({
    statuses: () => statusesOf(this.cluster),
    members: () => partOf(this.cluster, "members"),
    stop: (node) => this.#killIfUp(node),
    wipe: (node) => partOf(this.cluster, "disks").wipe(node, true),
    start: (node) => this.cluster.processes.start(node),
    wait: (ms) => this.wait(ms),
  });
  readonly points: PointCoverage;
  readonly observer: Observer;
  readonly files: Damager;

  constructor(private readonly options: NodeControlOptions) {
    this.cluster = options.cluster;
    this.observer = createObserver(options.cluster, options.nowMs, options.clients);
    this.points = new PointCoverage(options.cluster, options.pointMemory ?? new PointMemory(), options.services);
    this.files = new Damager(options.cluster);
  }

  /** The nodes whose files were damaged. Even a ready one may not have read the damage yet. */
  get corrupt(): readonly NodeName[] {
    return [...this.damaged].flatMap(([node, how]) => (how === "damage-file" ? node : []));
  }

  clients(): ClientControl {
    const { clients } = this.options;
    if (clients === null) throw new Error("there are no clients that a fault could target");
    return clients;
  }

  stop(node: NodeName, how: "kill" | "terminate"): Promise<void> {
    return how === "kill" ? this.cluster.processes.kill(node) : this.cluster.processes.terminate(node);
  }

  /** Stops the node, and waits until it has ended. */
  async stopAndWait(node: NodeName, how: "kill" | "terminate"): Promise<void> {
    await this.stop(node, how);
    if (!(await this.waitForState(node, "exited", how === "terminate" ? this.options.stopMs : 0)))
      throw new Error(`${node} did not end, so it was not started again`);
  }

  async restart(node: NodeName, how: "kill" | "terminate"): Promise<void> {
    await this.stopAndWait(node, how);
    await this.cluster.processes.start(node);
  }

  async #killIfUp(node: NodeName): Promise<void> {
    const { state } = await this.cluster.processes.observe(node);
    if (state !== "running" && state !== "paused") return;
    await this.cluster.processes.kill(node);
    if (!(await this.waitForState(node, "exited"))) throw new Error(`${node} did not end, so its disk was not touched`);
  }

  /** Works on membership changes, and returns the evidence. Throws if one stays open. */
  async changeMembers(work: (changes: MemberChanges, isPastDeadline: IsPastDeadline) => Promise<Observation>): Promise<FaultEvidence> {
    const { nowMs, deadline } = this.options;
    const giveUpMs = nowMs() + this.callLimitMs(true) - callTimeoutMs;
    const { confirmed, evidence } = await work(this.members, deadline?.() ?? (() => nowMs() >= giveUpMs));
    if (!confirmed) throw new Error(`the members did not change: ${JSON.stringify(evidence)}`);
    return evidence;
  }

  /** Completes and undoes the changes that faults have left open. Returns the problem, or null. */
  settleMembers(): Promise<string | null> {
    const nodes = [...this.members.changing.keys()];
    return this.changeMembers((changes, isPastDeadline) => changes.end(nodes, isPastDeadline)).then(() => null, messageOf);
  }

  /** Confirms one step of an action. It waits as long as a boot may take. */
  confirm(confirmation: Confirmation): Promise<Observation> {
    const forMs = Math.max(callTimeoutMs, this.options.bootMs);
    return confirm(confirmation, this.observer, this.options, forMs, new AbortController().signal);
  }

  /** An action that was cut short may have left its node running. */
  async startIfDown(node: NodeName): Promise<void> {
    const { state } = await this.cluster.processes.observe(node);
    if (state === "exited" || state === "never-started") await this.cluster.processes.start(node);
  }

  wait(ms: number): Promise<void> {
    return this.options.delay(ms, new AbortController().signal);
  }

  /** Gives null if the work takes longer, by the cluster's clock. Its signal aborts when the wait is over. */
  async withTimeout<T>(limitMs: number, work: (done: AbortSignal) => Promise<T>): Promise<T | null> {
    const done = new AbortController();
    try {
      return await Promise.race([work(done.signal), this.options.delay(limitMs, done.signal).then(() => null)]);
    } finally {
      done.abort();
    }
  }

  async hasExited(node: NodeName): Promise<boolean> {
    return (await this.cluster.processes.observe(node).catch(() => null))?.state === "exited";
  }

  /** Asks the node until its status fits. Null once it has exited, or `done` has aborted. */
  async waitForStatus(
    node: NodeName,
    fits: (status: NodeStatus) => boolean,
    done: AbortSignal,
  ): Promise<NodeStatus | null> {
    for (; !done.aborted; await this.options.delay(statusPollMs, done)) {
      const status = await this.cluster.status(node, AbortSignal.timeout(statusTimeoutMs)).catch(() => null);
      if (status === null ? await this.hasExited(node) : fits(status)) return status;
    }
    return null;
  }

  /** False if a started node ends, or is not ready within the time of a boot. */
  async waitUntilReady(node: NodeName): Promise<boolean> {
    const limitMs = Math.max(this.options.bootMs, callTimeoutMs / 2);
    return (await this.withTimeout(limitMs, (done) => this.waitForStatus(node, ({ ready }) => ready, done))) !== null;
  }

  /** Waits until a started node is ready and has a leader, or until `sooner` resolves. It gives up quietly. */
  async waitUntilJoined(node: NodeName, sooner: Promise<unknown>): Promise<void> {
    const until = (limitMs: number, fits: (status: NodeStatus) => boolean) =>
      this.withTimeout(limitMs, (done) => Promise.race([sooner, this.waitForStatus(node, fits, done)]));
    await until(this.options.bootMs, ({ ready }) => ready);
    await until(this.options.resolveMs, ({ groups }) => groups.every(({ leader }) => leader !== null));
  }

  /** Calls a user's code. Rejects if it fails or hangs; the limit is on the cluster's clock. */
  async callWithTimeout<T>(what: string, call: () => T): Promise<Awaited<T>> {
    const done = new AbortController();
    const late = this.options.delay(callTimeoutMs, done.signal).then(() => {
      throw new Error(`it took longer than ${callTimeoutMs} ms`);
    });
    try {
      return await Promise.race([Promise.resolve().then(call), late]);
    } catch (error) {
      throw new Error(`${what} failed: ${messageOf(error)}`, { cause: error });
    } finally {
      done.abort();
    }
  }

  /** Waits for a process state after a signal. Returns false on timeout. */
  waitForState(node: NodeName, state: "exited" | "paused", timeoutMs = 0): Promise<boolean> {
    const hasState = async (): Promise<boolean> => (await this.cluster.processes.observe(node)).state === state;
    return this.pollUntil(hasState, Math.max(callTimeoutMs / 2, timeoutMs));
  }

  /** Waits as long as a slow election takes. `isElected` may ask for statuses. Returns false on timeout. */
  waitForElection(isElected: () => Promise<boolean>): Promise<boolean> {
    return this.pollUntil(isElected, this.options.resolveMs + callTimeoutMs / 2, statusPollMs);
  }

  /** Asks at least once, and for at most `limitMs`. Returns false on timeout. */
  async pollUntil(
    isSeen: () => boolean | Promise<boolean>,
    limitMs: number,
    everyMs = this.options.pollMs,
  ): Promise<boolean> {
    const giveUpMs = this.options.nowMs() + limitMs;
    for (;;) {
      if (await isSeen()) return true;
      if (this.options.nowMs() >= giveUpMs) return false;
      await this.wait(everyMs);
    }
  }

  /** The longest wait for a majority to serve again. Clients may still hang in earlier calls. */
  get recoveryMs(): number {
    return Math.max(callTimeoutMs, this.options.recoveryMs);
  }

  /** The time limit of one call of an action. */
  callLimitMs(hasSteps: boolean): number {
    const { stopMs, bootMs, resolveMs } = this.options;
    return callTimeoutMs + stopMs + (hasSteps ? this.recoveryMs + bootMs + resolveMs : 0);
  }

  /**
   * Waits until the nodes are ready and follow one of themselves.
   * It gives up quietly, because a system may rightly wait for the other nodes.
   */
  async waitForLeaderAmong(nodes: readonly NodeName[]): Promise<void> {
    const { nowMs, bootMs, resolveMs } = this.options;
    const follows = ({ groups }: NodeStatus): boolean =>
      groups.some(({ members, leader }) =>
        nodes.some((one) => members.includes(one) && (leader === undefined || leader === one)),
      );
    for (let giveUpMs = nowMs() + bootMs + resolveMs; nowMs() < giveUpMs; await this.wait(statusPollMs)) {
      const statuses = (await statusesOf(this.cluster, nodes)).filter(({ ready }) => ready);
      if (statuses.length < nodes.length) {
        if ((await Promise.all(nodes.map((node) => this.hasExited(node)))).includes(true)) return;
        // A standby may need the absent primary even to get ready.
        if (statuses.length > 0) giveUpMs = Math.min(giveUpMs, nowMs() + resolveMs + callTimeoutMs);
        continue;
      }
      // The new leader gets a moment to write under its ballot.
      if (statuses.every(follows)) return this.wait(firstWritesMs);
      giveUpMs = Math.min(giveUpMs, nowMs() + resolveMs);
    }
  }
}
