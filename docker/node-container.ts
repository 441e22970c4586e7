// One node: its container, its log and its state in the engine.
import { constants } from "node:os";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import {
  ClusterError,
  made,
  type Cgroups,
  type ClusterEvent,
  type DamagedFile,
  type DiskFile,
  type Launch,
  type LogFollower,
  type LoopDisk,
  type NodeClock,
  type NodeName,
  type ProcessObservation,
  type RealNode,
} from "../cluster/index.js";
import { ask, EngineError, inspect, startLimit } from "./engine.js";
import { endsContainer, type ContainerEvent } from "./events.js";
import { dataDirectory } from "./host-files.js";
import type { ContainerLimits } from "./limits.js";
import { ContainerLog } from "./log.js";
import { diskFiles, NodeDisk } from "./node-disk.js";
import { NodeLimits } from "./node-limits.js";
import { cpuTimeOfTree, isFrozen, readCgroups, throttledTime, treeOf } from "./process.js";
import { continueProcesses, processesOf, stopProcesses } from "./signals.js";
import { NamespaceTools } from "./tools.js";

export interface NodeContainerOptions {
  readonly docker: Docker;
  readonly node: NodeName;
  readonly launch: Launch;
  readonly create: (image: string) => Docker.ContainerCreateOptions;
  readonly follower: LogFollower;
  /** The limits when no fault is active. */
  readonly limits: ContainerLimits;
  readonly clock: NodeClock | null;
  /** The volume of its data directory. Null: that is a part of the container. */
  readonly volume: LoopDisk | "limited" | null;
  readonly emit: (event: ClusterEvent) => void;
  /** Whether the engine is shutting down. Asked when a node got a signal from outside Minos. */
  readonly isEngineStopping: () => Promise<boolean>;
}

type StopSignal = Parameters<RealNode["end"]>[0];

/** The state of a container from one start to its exit. */
class Life {
  /** The stop that this cluster requested. A matching exit is not a crash. */
  asked: StopSignal | "out-of-memory" | null = null;
  outOfMemory = false;
  /** The engine sent an ending signal, for Minos or another client. */
  signalled = false;
  /** Resolves when the exit event has been emitted. */
  readonly reported: Promise<void>;
  readonly markReported: () => void;

  constructor() {
    let markReported = () => undefined as void;
    this.reported = new Promise((resolve) => (markReported = resolve));
    this.markReported = markReported;
  }
}

/** An exit event takes about 50 ms. After this time the event stream must be lost. */
const reportWithinMs = 2_000;

const pauseAttempts = 5;
const pauseRetryMs = 100;
/** The tools are rarely needed once a cut is confirmed. */
const toolsIdleMs = 20_000;

export class NodeContainer implements RealNode {
  readonly node: NodeName;
  readonly log: ContainerLog;
  readonly clock: NodeClock | null;
  readonly limits: NodeLimits;
  #container: Docker.Container | null = null;
  #life: Life | null = null;
  #tools: NamespaceTools | null = null;
  #closed = false;
  /** The saved copy of the disk. */
  #kept: Buffer | null = null;
  /** The container is new and its disk not yet restored. A start now would be an unwanted wipe. */
  #withoutDisk = false;
  /** The control groups since the last start; null if the host cannot see them. */
  #cgroups: Cgroups | null = null;
  /** The processes got SIGSTOP and no SIGCONT yet. */
  #held = false;

  constructor(readonly options: NodeContainerOptions) {
    this.node = options.node;
    this.clock = options.clock;
    this.limits = new NodeLimits({ ...options, container: () => this.container() });
    const { node, emit, follower } = options;
    this.log = new ContainerLog(
      follower.path,
      (detail) => emit({ type: "error", detail: `${node}: ${detail}` }),
      follower,
    );
  }

  /** Creates the container. Its data directory holds only the configuration files. */
  async create(image: string): Promise<void> {
    const { docker, launch, create, node } = this.options;
    // This comes first: the engine would create a missing mount directory that only root can write.
    await this.clock?.prepare();
    const container = await ask(`create the container of ${node}`, (abortSignal) =>
      docker.createContainer({ ...create(image), abortSignal }),
    );
    this.#container = container;
    this.#life = null;
    this.#tools = null;
    await this.#disk().create(launch.files, launch.program.kind === "image");
  }

  async start(): Promise<void> {
    const { docker, emit, node } = this.options;
    const container = this.container();
    const { State } = await this.#inspect();
    if (State.Running) throw new ClusterError(`${node} runs already`);
    if (this.#withoutDisk) throw new ClusterError(`the disk of ${node} could not be put back, so it is not started`);
    // Otherwise the previous exit could look like a crash after this start.
    if (this.#life !== null) await Promise.race([this.#life.reported, elapse(reportWithinMs)]);
    if (this.#life !== null) await this.#disk().renew(this.options.launch);
    if (this.options.volume !== "limited") await this.options.volume?.beforeStart();
    await this.log.follow(docker, container, node);
    this.#life = new Life();
    await ask(`start ${node}`, (abortSignal) => container.start({ abortSignal }), startLimit);
    const { pid, incarnation } = await this.observe();
    this.#cgroups = pid === null ? null : readCgroups(pid, container.id);
    if (incarnation !== null) emit({ type: "started", node, pid, incarnation });
  }

  async end(signal: StopSignal): Promise<void> {
    const life = this.#life;
    if (life === null) throw new ClusterError(`${this.node} has not been started`);
    const before = life.asked;
    life.asked = signal;
    try {
      await ask(`send ${signal} to ${this.node}`, () => this.container().kill({ signal }));
    } catch (error) {
      // It did not run, so its end was not asked for.
      if (error instanceof EngineError && error.status === 409) life.asked = before;
      throw error;
    }
  }

  /** Stops all processes by signals, before `pause`. Returns false if that is not possible. */
  async suspendNow(): Promise<boolean> {
    const cgroups = this.#cgroups;
    if (cgroups === null) return false;
    this.#held = true;
    return stopProcesses(cgroups);
  }

  async pause(): Promise<void> {
    try {
      await this.#pause();
    } finally {
      // From here on the engine holds them, so that its own `unpause` is enough to let them go.
      if (this.#held && this.#cgroups !== null) continueProcesses(this.#cgroups);
      this.#held = false;
    }
  }

  /** Retries, because a busy kernel cannot always freeze all threads before the engine gives up. */
  async #pause(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await ask(`pause ${this.node}`, () => this.container().pause());
      } catch (error) {
        const unfrozen = error instanceof EngineError && /unable to freeze/i.test(error.reason);
        if (!unfrozen || attempt === pauseAttempts) throw error;
        await elapse(pauseRetryMs);
      }
    }
  }

  async resume(): Promise<void> {
    await ask(`resume ${this.node}`, () => this.container().unpause());
  }

  /** Lowers the memory limit until the kernel kills the node. Null restores the limit. */
  async limitMemory(how: "until-killed" | null): Promise<void> {
    if (how === null) return this.limits.restoreMemory();
    if (this.#life === null) throw new ClusterError(`${this.node} has not been started`);
    this.#life.asked = "out-of-memory";
    await this.limits.exhaustMemory();
  }

  /** Resumes a paused node, or starts one that has exited or is exiting. */
  async restore(): Promise<void> {
    const { state } = await this.observe();
    if (state === "paused") await this.resume();
    await this.limits.restore();
    const asked = this.#life?.asked === "out-of-memory" ? null : (this.#life?.asked ?? null);
    if (asked !== null) {
      // The signal may not have had its effect yet.
      await ask(`wait for the end of ${this.node}`, () => this.container().wait()).catch((error: unknown) => {
        if (!(error instanceof EngineError) || error.status !== null) throw error;
      });
    }
    const now = await this.observe();
    if (now.state !== "running") await this.start();
    else if (asked !== null) throw new ClusterError(`${this.node} did not end after its stop signal`);
  }

  async observe(): Promise<ProcessObservation> {
    const { Id, State } = await this.#inspect();
    const never = State.Status === "created";
    const ended = !State.Running;
    const pid = State.Pid > 0 ? State.Pid : null;
    const cgroups = pid === null ? null : readCgroups(pid, Id);
    // The kernel must confirm the engine's state, if we can see its control groups.
    const paused = State.Paused && (cgroups === null || isFrozen(cgroups) !== false);
    const signal = State.ExitCode > 128 ? signalName(State.ExitCode - 128) : null;
    const engineStats = pid !== null && cgroups === null ? await this.#stats() : null;
    return {
      node: this.node,
      state: never ? "never-started" : ended ? "exited" : paused ? "paused" : "running",
      pid,
      incarnation: never ? null : `${Id.slice(0, 12)} started ${State.StartedAt}`,
      cpuTimeMs: pid === null ? null : cgroups === null ? (engineStats?.cpuTimeMs ?? null) : cpuTimeOfTree(pid),
      throttledMs: cgroups === null ? (engineStats?.throttledMs ?? null) : throttledTime(cgroups),
      outOfMemory: ended && !never && (this.#life?.outOfMemory ?? false),
      exitCode: never || !ended || signal !== null ? null : State.ExitCode,
      exitSignal: never || !ended ? null : signal,
    };
  }

  async pids(how: "known" | "search"): Promise<readonly number[]> {
    if (how === "known") return (this.#cgroups && processesOf(this.#cgroups)) ?? [];
    const { Id, State } = await this.#inspect();
    return readCgroups(State.Pid, Id) === null ? [] : treeOf(State.Pid);
  }

  /** Asks the engine for CPU times, for hosts whose own kernel does not run the container. */
  async #stats(): Promise<{ readonly cpuTimeMs: number; readonly throttledMs: number } | null> {
    const options = { stream: false as const, "one-shot": true };
    const stats = await ask(`measure ${this.node}`, () => this.container().stats(options)).catch(() => null);
    if (stats === null) return null;
    const { cpu_usage: usage, throttling_data: throttling } = stats.cpu_stats;
    return { cpuTimeMs: usage.total_usage / 1e6, throttledMs: throttling.throttled_time / 1e6 };
  }

  /** Tries a connection from inside the container. Returns null if the node is down or paused. */
  async dial(host: string, port: number): Promise<"accepted" | "refused" | null> {
    const able = async () => (await this.observe()).state === "running";
    this.#tools ??= new NamespaceTools(this.options.docker, this.container(), toolsIdleMs);
    for (let attempt = 1; await able(); attempt++) {
      try {
        return await this.#tools.dial(host, port);
      } catch (error) {
        // The tools may have ended unnoticed when the container restarted.
        if (attempt === 2 && (await able())) throw error;
      }
    }
    return null;
  }

  /** Handles an engine event for this container. */
  async take(event: ContainerEvent): Promise<void> {
    const life = this.#life;
    if (life === null || this.#closed || event.containerId !== this.#container?.id) return;
    if (event.action === "oom") life.outOfMemory = true;
    if (endsContainer(event)) life.signalled = true;
    if (event.action !== "die") return;
    try {
      await this.#reportEnd(life, event.exitCode);
    } finally {
      life.markReported();
    }
  }

  async #reportEnd(life: Life, code: number | null): Promise<void> {
    const { node, emit, limits } = this.options;
    // The kernel's OOM kill has the same exit code as our SIGKILL.
    const state = await this.#inspect().then(
      ({ State }) => State,
      () => null,
    );
    const outOfMemory = life.outOfMemory || state?.OOMKilled === true;
    if (outOfMemory)
      this.log.note(`minos: the kernel ended a process of ${node}: out of memory (limit ${limits.memoryMb} MB)`);
    const signal = code !== null && code > 128 ? signalName(code - 128) : null;
    const { asked } = life;
    const isAsked =
      asked === "out-of-memory" ? outOfMemory : asked === "SIGKILL" ? signal === "SIGKILL" : asked !== null;
    emit({
      type: "exited",
      node,
      code: signal === null ? code : null,
      signal,
      expected: isAsked || (life.signalled && (await this.options.isEngineStopping())),
      logTail: await this.log.tail(),
    });
    void this.options.follower.finishLine();
  }

  /** Recreates the container with an empty disk. */
  async wipe(): Promise<void> {
    await this.#volumeToEmpty()?.empty();
    const { Config } = await this.#inspect();
    const container = this.container();
    await ask(`remove the container of ${this.node}`, () => container.remove({ force: true, v: true }));
    await this.create(Config.Image);
  }

  async keepDisk(): Promise<readonly DiskFile[]> {
    this.#kept = await this.#disk().pack();
    return diskFiles(this.#kept);
  }

  /** Recreates the container with the saved disk. */
  async rollBackDisk(): Promise<void> {
    this.#volumeToEmpty();
    const kept = this.#kept;
    if (kept === null) throw new ClusterError(`nothing was kept of the disk of ${this.node}`);
    this.#withoutDisk = true;
    await this.wipe();
    await this.#disk().unpack(kept);
    this.#kept = null;
    this.#withoutDisk = false;
  }

  async readDisk(): Promise<readonly DiskFile[]> {
    return diskFiles(await this.#disk().pack());
  }

  writeDamage(damage: DamagedFile): Promise<void> {
    return this.#disk().writeDamage(damage);
  }

  /** Copies files of the data directory to the host. Skips missing ones. */
  async collect(paths: readonly string[], directory: string): Promise<void> {
    if (this.#container !== null) await this.#disk().collect(paths, directory);
  }

  /** A command that joins the container's namespaces, because `docker exec` fails while paused. */
  async attachLine(): Promise<string> {
    const { Name, Config } = await this.#inspect();
    const name = Name.replace(/^\//, "");
    const program = this.options.launch.program.kind === "image" ? "sh" : "node";
    return (
      `docker run --rm -it --pid container:${name} --network container:${name} --cap-add SYS_PTRACE --user 0 ` +
      `--entrypoint ${program} ${Config.Image}  (its files are below /proc/1/root${dataDirectory}; ` +
      `or docker unpause ${name} && docker exec -it ${name} ${program})`
    );
  }

  async ending(): Promise<string> {
    const { exitCode, exitSignal } = await this.observe();
    return exitSignal ?? `code ${exitCode}`;
  }

  container(): Docker.Container {
    return made(this.#container, `a container for ${this.node}`);
  }

  /** Stops reporting this container's exit. */
  expectEnd(): void {
    this.#closed = true;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.clock?.stop();
    this.#tools?.close();
    this.log.close();
    await this.options.follower.stop();
  }

  /** Returns the volume, which survives the container. Throws if it cannot be emptied. */
  #volumeToEmpty(): LoopDisk | null {
    if (this.options.volume !== "limited") return this.options.volume;
    throw new ClusterError("a disk of a limited size cannot be emptied or set back in the same run");
  }

  #disk(): NodeDisk {
    return new NodeDisk(this.node, this.container());
  }

  #inspect(): Promise<Docker.ContainerInspectInfo> {
    return inspect(this.container(), this.node);
  }
}

function signalName(number: number): string | null {
  return Object.entries(constants.signals).find(([, value]) => value === number)?.[0] ?? null;
}
