// The helpers that the actions of faults (`actions.ts`) share. Each action's `begin` and `end` get the run's one
// `NodeControl` as their second argument, after the cluster.
//
// The class offers what takes more than one call to the cluster, such as stopping a node and waiting until it has
// exited, or waiting for an election. Its waits use the executor's clock, which is virtual in a simulation. It also
// holds the state that outlives a single fault: the damaged nodes, the open membership changes, and the crash points
// (`crash-point.ts`) that the nodes have reached.
import { partOf, type Cluster, type NodeName, type NodeStatus, type System } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import type { ClientControl } from "./client-control.js";
import { confirm, type Polling } from "./confirm.js";
import type { ExecutorLimits } from "../executors/contract.js";
import type { BurstOf, TrialHooks } from "../executors/trials.js";
import { Damager } from "./damage/damager.js";
import type { DiskDamage } from "./disk-damage.js";
import { MemberChanges, type IsPastDeadline } from "./member-changes.js";
import { createObserver, statusesOf, type Observer } from "./observe.js";
import { PointCoverage } from "./points/coverage.js";
import { PointMemory } from "./points/memory.js";
import type { Observation, Confirmation } from "./confirmation.js";
import type { FaultEvidence } from "../../history/index.js";

/** Longest wait for one call that changes the cluster. A `Cluster` must complete each call within this time. */
export const callTimeoutMs = 10_000;
/** Longest wait for a node to tell its status. */
const statusTimeoutMs = 2_000;
const statusPollMs = 100;
/** `waitForLeaderAmong` waits this much longer once there is a leader, so that it can make its first writes. */
const firstWritesMs = 300;

export interface NodeControlOptions
  extends Polling, Pick<ExecutorLimits, "stopMs" | "bootMs" | "resolveMs" | "recoveryMs"> {
  readonly cluster: Cluster;
  /** The service that each node runs, if the system has several, such as gateways and storage nodes. */
  readonly services?: System["services"];
  /** Knows at which crash points earlier runs have injected faults. */
  readonly pointMemory?: PointMemory | undefined;
  /** The clients of the load. With null, no fault that needs them can be carried out. */
  readonly clients: ClientControl | null;
  /** Lets the run choose the writes that follow an error of a disk, and wakes a resting load. */
  readonly hooks?:
    | Pick<TrialHooks, "aroundDiskError" | "requestBurst" | "requestHeavyLoad" | "requestBurstDuringHold">
    | undefined;
  /**
   * Called when work on a membership change begins. Returns the function that tells whether its time is up. By
   * default, a change may take most of the time limit of an action's `begin` or `end`.
   */
  readonly deadline?: () => IsPastDeadline;
  /** Whether the run is over, by Ctrl-C or by a crash, so that no wait for the system is worth its time limit. */
  readonly isRunOver?: () => boolean;
}

export class NodeControl {
  protected readonly cluster: Cluster;
  /** The nodes whose disks were damaged, and by which kind of fault. Such a node may refuse to serve for good. */
  readonly damaged = new Map<NodeName, DiskDamage>();
  /** Carries out membership changes, and knows those that are not undone yet. */
  readonly members = new MemberChanges({
    statuses: () => statusesOf(this.cluster),
    members: () => partOf(this.cluster, "members"),
    stop: (node) => this.#killIfUp(node),
    wipe: (node) => partOf(this.cluster, "disks").wipe(node, true),
    start: (node) => this.cluster.processes.start(node),
    wait: (ms) => this.wait(ms),
  });
  /** The crash points that the nodes have reached, and how many faults were injected at each. */
  readonly points: PointCoverage;
  /** Takes samples of nodes and links. */
  readonly observer: Observer;
  /** Damages files, and undoes that. */
  readonly files: Damager;

  constructor(private readonly options: NodeControlOptions) {
    this.cluster = options.cluster;
    this.observer = createObserver(options.cluster, options.nowMs, options.clients);
    this.points = new PointCoverage(options.cluster, options.pointMemory ?? new PointMemory(), options.services);
    this.files = new Damager(options.cluster);
  }

  /**
   * The nodes that have had the fault `damage-file`. Such a node stays in the list even if it is ready, because it may
   * not have read the damaged bytes yet.
   */
  get corrupt(): readonly NodeName[] {
    return [...this.damaged.keys()].filter((node) => this.damaged.get(node) === "damage-file");
  }

  clients(): ClientControl {
    const { clients } = this.options;
    if (clients === null) throw new Error("there are no clients that a fault could target");
    return clients;
  }

  /** See `TrialHooks.aroundDiskError`. */
  aroundDiskError(inject: () => Promise<boolean>): Promise<number> {
    return this.options.hooks?.aroundDiskError?.(inject) ?? inject().then(() => 0);
  }

  /** Makes a load that rests between bursts send some operations now. Call it while a fault waits for operations. */
  requestBurst(of?: BurstOf): void {
    this.options.hooks?.requestBurst?.(of);
  }

  /** Asks for one burst after the other for this long, if the load rests. */
  requestHeavyLoad(forMs: number): void {
    this.options.hooks?.requestHeavyLoad?.(forMs);
  }

  requestBurstDuringHold(): void {
    this.options.hooks?.requestBurstDuringHold?.();
  }

  /** Sends SIGKILL, or the system's own stop signal. */
  stop(node: NodeName, stopMode: "kill" | "terminate"): Promise<void> {
    return stopMode === "kill" ? this.cluster.processes.kill(node) : this.cluster.processes.terminate(node);
  }

  /** Stops the node, and waits until it has exited. Throws if it does not. */
  async stopAndWait(node: NodeName, stopMode: "kill" | "terminate"): Promise<void> {
    await this.stop(node, stopMode);
    const hasExited = await this.waitForState(node, "exited", stopMode === "terminate" ? this.options.stopMs : 0);
    if (!hasExited) throw new Error(`${node} did not end, so it was not started again`);
  }

  async restart(node: NodeName, stopMode: "kill" | "terminate"): Promise<void> {
    await this.stopAndWait(node, stopMode);
    await this.cluster.processes.start(node);
  }

  async #killIfUp(node: NodeName): Promise<void> {
    const { state } = await this.cluster.processes.observe(node);
    if (state !== "running" && state !== "paused") return;
    await this.cluster.processes.kill(node);
    if (!(await this.waitForState(node, "exited"))) throw new Error(`${node} did not end, so its disk was not touched`);
  }

  /**
   * Calls `work` with the object that carries out membership changes, and with a function that tells when to give up.
   * Returns the evidence of `work`. Throws if a change was not completed in time.
   */
  async changeMembers(
    work: (changes: MemberChanges, isPastDeadline: IsPastDeadline) => Promise<Observation>,
  ): Promise<FaultEvidence> {
    const { nowMs, deadline } = this.options;
    // Give up one `callTimeoutMs` before the executor would, so that the error can say which step has failed.
    const giveUpMs = nowMs() + this.callLimitMs(true) - callTimeoutMs;
    const isPastDeadline = deadline?.() ?? (() => this.#mustGiveUp(giveUpMs));
    const { confirmed, evidence } = await work(this.members, isPastDeadline);
    if (!confirmed) throw new Error(`the members did not change: ${JSON.stringify(evidence)}`);
    return evidence;
  }

  #mustGiveUp(giveUpMs: number): boolean {
    return this.options.nowMs() >= giveUpMs || this.options.isRunOver?.() === true;
  }

  /** Completes and undoes the changes that faults have left open. Returns the problem, or null. */
  settleMembers(): Promise<string | null> {
    const nodes = [...this.members.changing.keys()];
    return this.changeMembers((changes, isPastDeadline) => changes.end(nodes, isPastDeadline)).then(
      () => null,
      messageOf,
    );
  }

  /** Waits for a confirmation in the middle of an action, for as long as a boot or a call of the cluster may take. */
  confirm(confirmation: Confirmation): Promise<Observation> {
    const forMs = Math.max(callTimeoutMs, this.options.bootMs);
    return confirm(confirmation, this.observer, this.options, forMs, new AbortController().signal);
  }

  /** Starts the node if it is down. It may still be running, if the action that was to stop it was cut short. */
  async startIfDown(node: NodeName): Promise<void> {
    const { state } = await this.cluster.processes.observe(node);
    if (state === "exited" || state === "never-started") await this.cluster.processes.start(node);
  }

  nowMs(): number {
    return this.options.nowMs();
  }

  wait(ms: number): Promise<void> {
    return this.options.delay(ms, new AbortController().signal);
  }

  /**
   * Returns the result of `work`, or null if it takes longer than `limitMs`. The signal `done` aborts in either case.
   */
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

  /** Asks the node until its status is as wanted. Returns null once the node has exited, or `done` or the run is over. */
  async waitForStatus(
    node: NodeName,
    isWanted: (status: NodeStatus) => boolean,
    done: AbortSignal,
  ): Promise<NodeStatus | null> {
    while (!done.aborted && this.options.isRunOver?.() !== true) {
      const status = await this.cluster.status(node, AbortSignal.timeout(statusTimeoutMs)).catch(() => null);
      if (status !== null && isWanted(status)) return status;
      if (status === null && (await this.hasExited(node))) return null;
      await this.options.delay(statusPollMs, done);
    }
    return null;
  }

  /** Waits until a started node is ready. Returns false if it exits, or is not ready within the time of a boot. */
  async waitUntilReady(node: NodeName): Promise<boolean> {
    const limitMs = Math.max(this.options.bootMs, callTimeoutMs / 2);
    const status = await this.withTimeout(limitMs, (done) => this.waitForStatus(node, ({ ready }) => ready, done));
    return status !== null;
  }

  /** Waits until a started node is ready and knows a leader, or until `stopEarly` resolves. A timeout is no error. */
  async waitUntilJoined(node: NodeName, stopEarly: Promise<unknown>): Promise<void> {
    const waitFor = (limitMs: number, isWanted: (status: NodeStatus) => boolean) =>
      this.withTimeout(limitMs, (done) => Promise.race([stopEarly, this.waitForStatus(node, isWanted, done)]));
    await waitFor(this.options.bootMs, ({ ready }) => ready);
    await waitFor(this.options.resolveMs, ({ groups }) => groups.every(({ leader }) => leader !== null));
  }

  /** Calls a user's code. If that fails or hangs, rejects with an Error that begins with `description`. */
  async callWithTimeout<T>(description: string, call: () => T): Promise<Awaited<T>> {
    const done = new AbortController();
    const timeout = this.options.delay(callTimeoutMs, done.signal).then(() => {
      throw new Error(`the call took longer than ${callTimeoutMs} ms`);
    });

    try {
      return await Promise.race([Promise.resolve().then(call), timeout]);
    } catch (error) {
      throw new Error(`${description} failed: ${messageOf(error)}`, { cause: error });
    } finally {
      done.abort();
    }
  }

  /**
   * Waits until the node's process is in this state. Returns false after `timeoutMs` or half of `callTimeoutMs`,
   * whichever is longer.
   */
  waitForState(node: NodeName, state: "exited" | "paused", timeoutMs = 0): Promise<boolean> {
    const hasState = async (): Promise<boolean> => (await this.cluster.processes.observe(node)).state === state;
    return this.pollUntil(hasState, Math.max(callTimeoutMs / 2, timeoutMs));
  }

  /** Polls `isElected` for as long as a slow election takes. It polls only as often as nodes are asked for statuses. */
  waitForElection(isElected: () => Promise<boolean>): Promise<boolean> {
    return this.pollUntil(isElected, this.options.resolveMs + callTimeoutMs / 2, statusPollMs);
  }

  /** Tests the condition at least once, and then until it holds or `limitMs` have passed. Returns whether it held. */
  async pollUntil(
    condition: () => boolean | Promise<boolean>,
    limitMs: number,
    everyMs = this.options.pollMs,
  ): Promise<boolean> {
    const giveUpMs = this.options.nowMs() + limitMs;
    for (;;) {
      if (await condition()) return true;
      if (this.#mustGiveUp(giveUpMs)) return false;
      await this.wait(everyMs);
    }
  }

  /** The longest wait for a majority to serve again. It allows for clients that still hang in earlier calls. */
  get recoveryMs(): number {
    return Math.max(callTimeoutMs, this.options.recoveryMs);
  }

  /**
   * The time limit of an action's `begin` or `end`. An action with `hasSteps` does several things in a row, so its
   * limit also allows for a recovery, a boot and an election.
   */
  callLimitMs(hasSteps: boolean): number {
    const { stopMs, bootMs, resolveMs } = this.options;
    return callTimeoutMs + stopMs + (hasSteps ? this.recoveryMs + bootMs + resolveMs : 0);
  }

  /**
   * Waits until the nodes are ready and all name one of `nodes` as their leader. A timeout is no error, because a
   * system may rightly wait for its remaining members. The wait also ends if one of the nodes has exited.
   */
  async waitForLeaderAmong(nodes: readonly NodeName[]): Promise<void> {
    const { nowMs, bootMs, resolveMs } = this.options;
    // A system without leaders leaves `leader` undefined in its status, and that counts as having found one.
    const followsOneOfThem = ({ groups }: NodeStatus): boolean => {
      const groupsOfNodes = groups.filter(({ members }) => nodes.some((node) => members.includes(node)));
      const leaders = groupsOfNodes.map(({ leader }) => leader);
      return (
        leaders.length > 0 && leaders.every((leader) => leader === undefined || nodes.some((node) => node === leader))
      );
    };

    let giveUpMs = nowMs() + bootMs + resolveMs;
    while (!this.#mustGiveUp(giveUpMs)) {
      const statuses = await statusesOf(this.cluster, nodes);
      const readyStatuses = statuses.filter(({ ready }) => ready);

      if (readyStatuses.length < nodes.length) {
        const exits = await Promise.all(nodes.map((node) => this.hasExited(node)));
        if (exits.includes(true)) return;
        // A node may need a member outside of `nodes` even to get ready, as a standby needs its primary. To avoid a
        // long wait in vain, the time limit is shortened once one node has booted.
        if (readyStatuses.length > 0) giveUpMs = Math.min(giveUpMs, nowMs() + resolveMs + callTimeoutMs);
      } else if (readyStatuses.every(followsOneOfThem)) {
        return this.wait(firstWritesMs);
      } else {
        // All have booted, so only the time of an election is left.
        giveUpMs = Math.min(giveUpMs, nowMs() + resolveMs);
      }

      await this.wait(statusPollMs);
    }
  }
}
