// A node that is a pod, or rather the pods that controllers make for it one after another.
//
// On other backends only Minos starts and stops a node. Here the kubelet restarts every container that ends, and a
// controller may replace the pod at any time. So this class follows the API server, and reports each container that it
// sees as one life of the node (lives.ts). To keep a killed node down, the agent stops the next container as soon as it
// starts, and that life begins when the fault ends:
//
//   Minos       kill ............................ start
//   container   ---x     new, stopped at once ... goes on ---->
//   events       exited                           started
import type { V1Pod } from "@kubernetes/client-node";
import { certainCrashOf, ClusterError, StreamedLog } from "../../../cluster/index.js";
import type { NodeName, ProcessObservation, RealNode } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import type { Agents } from "../agent/agents.js";
import type { Undo } from "../agent/program/protocol.js";
import { rejectFileAccess } from "../unsupported.js";
import { waitFor } from "../wait-for.js";
import type { BackOffs } from "./back-off.js";
import { Lives, type Life, type LivesOptions } from "./lives.js";
import { endsOf, exitStatusOf, graceSOf, idsOf, isReady, isTerminating, latestIdOf, machineOf } from "./pod-facts.js";
import { mainStatusOf, runningIdOf, statusesOf, uidOf } from "./pod-facts.js";
import { patienceMsOf } from "./probes.js";

export interface PodNodeOptions extends LivesOptions {
  readonly agents: Pick<Agents, "on">;
  readonly backOffs: Pick<BackOffs, "skip">;
}

interface Suspension {
  readonly podUid: string;
  readonly undo: Undo;
}

/** A call of a cluster has ten seconds. If the start takes longer, the fault's confirmation goes on waiting. */
const startWithinMs = 8_000;

export class PodNode implements RealNode {
  readonly node: NodeName;
  readonly log: StreamedLog;
  readonly isRemote = true;
  #pod: V1Pod | null = null;
  readonly #lives: Lives;
  /** The containers that have become a life, or never will, because they ended during the boot or while they were held. */
  readonly #settledIds = new Set<string>();
  /** The state in which a fault keeps the node, whatever the kubelet and the controllers do. */
  #held: "down" | "paused" | null = null;
  #heldSinceMs = 0;
  #suspension: Suspension | null = null;
  readonly #pausedContainers = new Map<string, Undo>();
  /** Restarts during the boot are ordinary, so lives count only from `takeOver` until `close`. */
  #stage: "booting" | "running" | "closed" = "booting";
  /** The pod whose removal a fault has last asked for. */
  #removedPodUid: string | undefined;
  #killTimer: NodeJS.Timeout | undefined;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: PodNodeOptions) {
    const { node, follower, emit } = options;
    this.node = node;
    this.log = new StreamedLog(follower.path, (why) => emit({ type: "error", detail: `${node}: ${why}` }), follower);
    this.#lives = new Lives(options, this.log);
  }

  /** Whether clients may connect. Nobody must get an answer from a node before the history says that it has started. */
  get takesConnections(): boolean {
    return this.#stage === "booting" || this.#lives.current !== null;
  }

  /** Why the node cannot be ready, or null. With `needsProbe`, the pod must have been ready since the node's start. */
  whyNotReady(needsProbe: boolean): string | null {
    if (this.#stage === "booting") return null;
    if (this.#held !== null) return `it is ${this.#held}`;
    if (this.#lives.current === null) return "its container does not run";
    return needsProbe && !this.#lives.current.wasReady ? "its pod has not passed its readiness probe" : null;
  }

  /** Takes the node's current pod. `changed` is the pod that the API server has told of, which may be gone. */
  update(pod: V1Pod | null, changed: V1Pod): void {
    // Each description gets its own turn, because a later one may no longer tell an exit.
    const follow = async (): Promise<void> => {
      const life = this.#lives.current;
      if (life !== null && uidOf(changed) === uidOf(life.pod)) life.pod = changed;
      if (pod === this.#pod) return;

      this.#pod = pod;
      await this.#follow();
    };
    this.#inTurn(follow).catch((error: unknown) => this.#note(messageOf(error)));
  }

  /** Call this before a fault removes the node's pod, so that no controller is said to have done that by itself. */
  expectRemoval(): void {
    this.#removedPodUid = this.#pod?.metadata?.uid;
  }

  takeOver(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#stage === "booting") this.#stage = "running";
      await this.#follow();
    });
  }

  /** Runs the changes of the node one after another, because those of Minos and those of Kubernetes overlap. */
  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  /** Brings the events and the faults of the node in line with its current pod. */
  async #follow(): Promise<void> {
    const { backOffs } = this.options;
    const pod = this.#pod;
    const status = mainStatusOf(pod ?? {});
    const runningId = runningIdOf(status);
    if (this.#stage === "booting" && pod !== null) await this.#followBoot(pod);
    if (this.#held !== null) for (const { id } of endsOf(status)) this.#settledIds.add(id);
    if (this.#stage !== "running") return;

    await this.#followLife(runningId);
    if (pod === null || machineOf(pod) === "") return;

    if (this.#held !== null && this.#suspension?.podUid !== uidOf(pod)) await this.#suspend(pod, runningId);
    if (this.#held === null) await this.#followNewContainers(pod, runningId);
    if (this.#lives.current !== null && isReady(pod)) this.#lives.current.wasReady = true;
    if (runningId === undefined) void this.log.drained().then(() => backOffs.skip(pod, status));
  }

  /** Follows the log during the boot, and reports a mistake or a fatal signal that the kubelet's restart would hide. */
  async #followBoot(pod: V1Pod): Promise<void> {
    const { node, logs, emit } = this.options;
    const status = mainStatusOf(pod);

    for (const end of endsOf(status).filter(({ id }) => !this.#settledIds.has(id))) {
      this.#settledIds.add(end.id);
      const lines = await logs.follow(pod, end.id, { into: this.log });
      const crash = end.exitCode === 0 ? null : certainCrashOf(node, { program: node, ...exitStatusOf(end) }, lines);
      if (crash !== null) emit(crash);
    }
    await logs.follow(pod, latestIdOf(status), { into: this.log });
  }

  async #followLife(runningId: string | undefined): Promise<void> {
    const life = this.#lives.current;
    if (life === null) return;

    const isPodGone = uidOf(this.#pod ?? {}) !== uidOf(life.pod);
    const isLeaving = isPodGone || isTerminating(life.pod);
    if (isLeaving && this.#removedPodUid === uidOf(life.pod) && life.request === null) this.#limitStop(life);
    if (runningId === life.containerId) return;

    clearTimeout(this.#killTimer);
    await this.#lives.end(life, isPodGone);
  }

  /** A container may have ended, and even have a successor, before the kubelet has reported that it runs. */
  async #followNewContainers(pod: V1Pod, runningId: string | undefined): Promise<void> {
    for (const id of idsOf(mainStatusOf(pod))) {
      if (this.#settledIds.has(id) || this.#lives.current !== null) continue;
      this.#settledIds.add(id);

      await this.#lives.begin(pod, id, await this.options.agents.on(machineOf(pod)));
      await this.#followLife(runningId);
    }
  }

  /** Call this when a stop that a fault has asked for has begun. Kills the container after its grace period. */
  #limitStop(life: Life): void {
    life.request = "stop";
    this.options.follower.expectEnd();

    const kill = () => void life.agent.ask("signal", life.containerId, "SIGKILL").catch(() => undefined);
    this.#killTimer = setTimeout(kill, graceSOf(life.pod) * 1000).unref();
  }

  #note(problem: string): void {
    if (this.#stage !== "closed") this.options.emit({ type: "error", detail: `${this.node}: ${problem}` });
  }

  async #suspend(pod: V1Pod, containerId: string | undefined): Promise<void> {
    // Until the pod has an address, the next container would be its sandbox, which must not be stopped.
    if (pod.status?.podIP === undefined) return;

    await this.#suspension?.undo();
    const agent = await this.options.agents.on(machineOf(pod));
    const undo = await agent.begin("suspend", uidOf(pod), containerId === undefined ? [] : [containerId]);
    this.#suspension = { podUid: uidOf(pod), undo };
  }

  #hold(state: "down" | "paused"): void {
    if (this.#held === null) this.#heldSinceMs = performance.now();
    this.#held = state;
  }

  async #release(): Promise<void> {
    if (this.#held !== null && this.#pod !== null) await this.#discardIfDoomed(this.#pod);
    await this.#suspension?.undo();
    this.#suspension = null;
    this.#held = null;
    await this.#follow();
  }

  /**
   * The kubelet also probes a container that has been held since its start. If it may have begun to stop that one, the
   * node would wake up to a SIGTERM or a late SIGKILL. So the node gets a fresh container.
   */
  async #discardIfDoomed(pod: V1Pod): Promise<void> {
    const { agents, probeEvents } = this.options;
    const id = runningIdOf(mainStatusOf(pod));
    if (id === undefined || this.#settledIds.has(id)) return;

    const mayHaveFailedProbe = performance.now() - this.#heldSinceMs >= patienceMsOf(pod);
    if (!mayHaveFailedProbe && !probeEvents.announcesStop(pod, id)) return;

    this.#settledIds.add(id);
    const agent = await agents.on(machineOf(pod));
    await agent.ask("signal", id, "SIGKILL");
  }

  #livingLife(): Life {
    const life = this.#lives.current;
    if (life === null) throw new ClusterError(`${this.node} does not run`);
    return life;
  }

  /** Kubernetes may be restarting the node just when a fault begins. The fault then hits the next container. */
  async #waitForContainer(): Promise<void> {
    const isSettled = async () =>
      this.#held !== null || this.#stage !== "running" || (await this.observe()).state !== "exited";
    await waitFor(isSettled, startWithinMs);
  }

  async end(signal: "SIGKILL" | "SIGTERM" | "SIGINT"): Promise<void> {
    await this.#waitForContainer();
    await this.#inTurn(async () => {
      // If Kubernetes has not brought the node back yet, the fault only keeps it down.
      const life = this.#held === "down" ? this.#livingLife() : this.#lives.current;
      if (this.#suspension === null && this.#pod !== null) await this.#suspend(this.#pod, undefined);
      this.#hold("down");

      // If the container has just ended by itself, that exit is judged when the kubelet reports it.
      if (life === null || !(await life.agent.ask("signal", life.containerId, signal))) return;
      if (signal !== "SIGKILL") return this.#limitStop(life);

      life.request = "kill";
      this.options.follower.expectEnd();
      // The kubelet would take a second to notice.
      if (await waitFor(() => this.hasNoProcess(), startWithinMs, 10)) await this.#followLife(undefined);
    });
  }

  async hasNoProcess(): Promise<boolean> {
    const life = this.#lives.latest;
    if (life === null || this.#stage !== "running") return false;
    return life.exit !== null || (await life.agent.ask("observe", life.containerId)) === null;
  }

  async start(): Promise<void> {
    if (this.#held !== "down" && this.#lives.current !== null)
      throw new ClusterError(`${this.node} is already running`);

    const previous = this.#lives.latest;
    await this.#inTurn(() => this.#release());
    await waitFor(() => this.#lives.latest !== previous || this.#stage === "closed", startWithinMs, 10);
  }

  async pause(): Promise<void> {
    await this.#waitForContainer();
    await this.#inTurn(async () => {
      const { pod, containerId } = this.#livingLife();
      await this.#suspend(pod, containerId);
      this.#hold("paused");
    });
  }

  async resume(): Promise<void> {
    if (this.#held === "paused") await this.#inTurn(() => this.#release());
  }

  async restore(): Promise<void> {
    for (const name of this.#pausedContainers.keys()) await this.setContainerPaused(name, false);
    await (this.#held === "down" ? this.start() : this.resume());
  }

  async observe(): Promise<ProcessObservation> {
    const life = this.#lives.latest;
    const facts = life?.exit === null ? await life.agent.ask("observe", life.containerId) : null;

    let state: ProcessObservation["state"] = facts?.isPaused === true ? "paused" : "running";
    if (life === null) state = "never-started";
    else if (facts === null) state = "exited";
    return {
      node: this.node,
      state,
      // A pid would be that of another machine.
      pid: null,
      incarnation: life?.containerId.slice(0, 12) ?? null,
      cpuTimeMs: facts?.cpuTimeMs ?? null,
      exitCode: life?.exit?.code ?? null,
      exitSignal: life?.exit?.signal ?? null,
      ...(state === "exited" && this.#held === null && { awaitsRestart: true }),
    };
  }

  /** The containers of the pod that run, which are the node's programs for the fault `pause-program`. */
  async observeContainers(): Promise<readonly { readonly name: string; readonly isPaused: boolean }[]> {
    const life = this.#lives.latest;
    if (life?.exit !== null) return [];

    const observed = statusesOf(life.pod).map(async (status) => {
      const id = runningIdOf(status);
      const facts = id === undefined ? null : await life.agent.ask("observe", id);
      return facts === null ? [] : [{ name: status.name, isPaused: facts.isPaused }];
    });
    return (await Promise.all(observed)).flat();
  }

  async setContainerPaused(name: string, isPaused: boolean): Promise<void> {
    await this.#pausedContainers.get(name)?.();
    this.#pausedContainers.delete(name);
    if (!isPaused) return;

    const { pod, agent } = this.#livingLife();
    const id = runningIdOf(statusesOf(pod).find((status) => status.name === name));
    if (id === undefined) throw new ClusterError(`${this.node} has no running container ${name}`);
    this.#pausedContainers.set(name, await agent.begin("suspend", uidOf(pod), [id]));
  }

  async ending(): Promise<string> {
    return this.#lives.latest?.exit?.signal ?? `code ${this.#lives.latest?.exit?.code}`;
  }

  close(): void {
    this.#stage = "closed";
    clearTimeout(this.#killTimer);
    this.log.close();
  }

  // The node's processes and files are on another machine.
  readonly pids = async (): Promise<readonly number[]> => [];
  readonly diskPaths = (): readonly string[] => [];
  readonly wipe = rejectFileAccess;
  readonly readDisk = rejectFileAccess;
  readonly writeDamage = rejectFileAccess;
}
