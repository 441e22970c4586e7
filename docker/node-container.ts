// One node: its container, its log, and what the engine says of both.
import { constants } from "node:os";
import type { Readable } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import {
  ClusterError,
  type ClusterEvent,
  type DamagedFile,
  type DiskFile,
  type Launch,
  type LogFollower,
  type NodeClock,
  type NodeName,
  type ProcessObservation,
  type RealNode,
} from "../cluster/index.js";
import { ask, EngineError } from "./engine.js";
import { endsContainer, type ContainerEvent } from "./events.js";
import { dataDirectory } from "./host-files.js";
import type { ContainerLimits } from "./limits.js";
import { ContainerLog } from "./log.js";
import { diskFiles, NodeDisk } from "./node-disk.js";
import { NodeLimits } from "./node-limits.js";
import { cpuTimeOfTree, isFrozen, readCgroups, throttledTime, type Cgroups } from "./process.js";
import { continueProcesses, stopProcesses } from "./signals.js";
import { NamespaceTools } from "./tools.js";

export interface NodeContainerOptions {
  readonly docker: Docker;
  readonly node: NodeName;
  readonly launch: Launch;
  readonly create: (image: string) => Docker.ContainerCreateOptions;
  readonly follower: LogFollower;
  /** What it has when no fault takes some away. */
  readonly limits: ContainerLimits;
  readonly clock: NodeClock | null;
  /** Its data directory is a volume, not a part of the container. */
  readonly hasVolume: boolean;
  readonly emit: (event: ClusterEvent) => void;
  /** Whether somebody ends the whole cluster, as an engine does that is stopped. Asked of a node that was told to end by others. */
  readonly isEngineStopping: () => Promise<boolean>;
}

type StopSignal = Parameters<RealNode["end"]>[0];

/** From one start to the end that follows it. */
class Life {
  /** A stop that this cluster asked for: an exit that fits it is no crash. */
  asked: StopSignal | "out-of-memory" | null = null;
  outOfMemory = false;
  /** Through the engine, by whomever. */
  signalled = false;
  /** Resolved when the engine's account of the end has been passed on. */
  readonly reported: Promise<void>;
  readonly markReported: () => void;

  constructor() {
    let markReported = () => undefined as void;
    this.reported = new Promise((resolve) => (markReported = resolve));
    this.markReported = markReported;
  }
}

/** The event of an end comes within 50 ms; without it for so long the event stream is lost, which is told elsewhere. */
const reportWithinMs = 2_000;

const pauseAttempts = 5;
const pauseRetryMs = 100;
/** After a cut is confirmed nobody asks for a while. */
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
  /** What was on its disk once, to be put back. */
  #kept: Buffer | null = null;
  /** Made anew, and its disk not put back yet: started so it would have lost all, which nobody asked for. */
  #withoutDisk = false;
  /** Of the latest start; null: the host cannot see them. */
  #cgroups: Cgroups | null = null;
  /** Processes were told to stop, and not yet to go on. */
  #held = false;

  constructor(readonly options: NodeContainerOptions) {
    this.node = options.node;
    this.clock = options.clock;
    this.limits = new NodeLimits({ ...options, container: () => this.container() });
    const { node, emit, follower } = options;
    this.log = new ContainerLog(follower.path, (detail) => emit({ type: "error", detail: `${node}: ${detail}` }));
  }

  /** With an empty data directory and the system's configuration files in it. */
  async create(image: string): Promise<void> {
    const { docker, launch, create, node } = this.options;
    // Before the container, whose mount it is; an engine that does not find the directory would make one that only root can write.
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
    // Else the end of the life before could be taken for one of the new life, which nobody asked for.
    if (this.#life !== null) await Promise.race([this.#life.reported, elapse(reportWithinMs)]);
    // Attached before the start, so that not one line is missed.
    const output = await ask(`read the output of ${node}`, () =>
      container.attach({ stream: true, stdout: true, stderr: true }),
    );
    this.log.attach(docker, output as unknown as Readable);
    this.#life = new Life();
    await ask(`start ${node}`, (abortSignal) => container.start({ abortSignal }));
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

  /** Ahead of a pause, which ends it: stops all processes by signals. False where that cannot be done from here. */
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

  /** On a busy machine the kernel cannot always freeze all threads at once; the engine gives up soon, so it is asked again. */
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

  /** Lowers the limit of its memory until the kernel ends it; null: the limit that it had before. */
  async limitMemory(how: "until-killed" | null): Promise<void> {
    if (how === null) return this.limits.restoreMemory();
    if (this.#life === null) throw new ClusterError(`${this.node} has not been started`);
    this.#life.asked = "out-of-memory";
    await this.limits.exhaustMemory();
  }

  /** Resumed if it is paused, started if it is down or on its way there. */
  async restore(): Promise<void> {
    const { state } = await this.observe();
    if (state === "paused") await this.resume();
    await this.limits.restore();
    const asked = this.#life?.asked === "out-of-memory" ? null : (this.#life?.asked ?? null);
    if (asked !== null) {
      // A signal may have been sent that has not had its effect yet, or just now.
      await ask(`wait for the end of ${this.node}`, () => this.container().wait()).catch((error: unknown) => {
        if (!(error instanceof EngineError) || error.status !== null) throw error;
      });
    }
    const now = await this.observe();
    if (now.state !== "running") await this.start();
    else if (asked !== null) throw new ClusterError(`${this.node} did not end though it was told to`);
  }

  async observe(): Promise<ProcessObservation> {
    const { Id, State } = await this.#inspect();
    const never = State.Status === "created";
    const ended = !State.Running;
    const pid = State.Pid > 0 ? State.Pid : null;
    const cgroups = pid === null ? null : readCgroups(pid, Id);
    // Both must say so: the engine that it was paused, the kernel, where it can be seen, that nothing runs.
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

  /** As the engine tells it, for a host whose own kernel does not run the container. */
  async #stats(): Promise<{ readonly cpuTimeMs: number; readonly throttledMs: number } | null> {
    const options = { stream: false as const, "one-shot": true };
    const stats = await ask(`measure ${this.node}`, () => this.container().stats(options)).catch(() => null);
    if (stats === null) return null;
    const { cpu_usage: usage, throttling_data: throttling } = stats.cpu_stats;
    return { cpuTimeMs: usage.total_usage / 1e6, throttledMs: throttling.throttled_time / 1e6 };
  }

  /**
   * One connection attempt from inside the node's container.
   * @returns null when none can be made there, as the node is down or paused
   */
  async dial(host: string, port: number): Promise<"accepted" | "refused" | null> {
    const able = async () => (await this.observe()).state === "running";
    this.#tools ??= new NamespaceTools(this.options.docker, this.container(), toolsIdleMs);
    for (let attempt = 1; await able(); attempt++) {
      try {
        return await this.#tools.dial(host, port);
      } catch (error) {
        // The program may have ended with an earlier life of the container, and nobody had heard.
        if (attempt === 2 && (await able())) throw error;
      }
    }
    return null;
  }

  /** What the engine tells of this node's container. */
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
    // The kernel's own kill for want of memory has the same exit code as ours.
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

  /** The next start begins on an empty disk: the container is made anew. */
  async wipe(): Promise<void> {
    this.#demandOwnDisk();
    const { Config } = await this.#inspect();
    const container = this.container();
    await ask(`remove the container of ${this.node}`, () => container.remove({ force: true, v: true }));
    await this.create(Config.Image);
  }

  async keepDisk(): Promise<readonly DiskFile[]> {
    this.#kept = await this.#disk().pack();
    return diskFiles(this.#kept);
  }

  /** The next start begins on the disk that was kept: the container is made anew. */
  async rollBackDisk(): Promise<void> {
    this.#demandOwnDisk();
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

  /** Copies files of the data directory to the host. Those that do not exist are passed over. */
  async collect(paths: readonly string[], directory: string): Promise<void> {
    if (this.#container !== null) await this.#disk().collect(paths, directory);
  }

  /** The engine lets nobody into a paused container, but beside it: into its namespaces, from where its files are seen too. */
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
    if (this.#container === null) throw new ClusterError(`${this.node} has no container yet`);
    return this.#container;
  }

  /** From here on its end is nobody's business. */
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

  /** A container that is made anew would find a volume as it was. */
  #demandOwnDisk(): void {
    if (this.options.hasVolume)
      throw new ClusterError("a disk of a limited size cannot be emptied or set back in the same run");
  }

  #disk(): NodeDisk {
    return new NodeDisk(this.node, this.container());
  }

  #inspect(): Promise<Docker.ContainerInspectInfo> {
    return ask(`inspect ${this.node}`, (abortSignal) => this.container().inspect({ abortSignal }));
  }
}

function signalName(number: number): string | null {
  return Object.entries(constants.signals).find(([, value]) => value === number)?.[0] ?? null;
}
