// One node of the local cluster, across all its restarts. It has one data directory and one log.
//
// A node may consist of many processes, which node-processes.ts tracks. So a kill or a pause must reach all of them,
// including any that are forked meanwhile, and the node has exited only when the last of them is gone. Each start
// begins a new incarnation (incarnation.ts), which records whether Minos has asked for its end.
import type { ChildProcess } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  ClusterError,
  filesUsedBy,
  sendSignal,
  type ClusterEvent,
  type DamagedFile,
  type DiskFile,
  type FileId,
  type Launch,
  type LogFollower,
  type NodeInterceptor,
  type NodeName,
  type OperatingSystem,
  type ProcessObservation,
  type ProcessFacts,
  type System,
} from "../index.js";
import { confine, type Confinement } from "./confine.js";
import { changeOwner, readFiles, wipe, writeConfiguration, writeDamage } from "./disk.js";
import { endsWithin, classifyExit, incarnationOf, isOutlived, Incarnation } from "./incarnation.js";
import type { LocalMachine } from "./local-machine.js";
import { limitLog } from "./log-limit.js";
import { markOf } from "./marks.js";
import { NodeProcesses, type NodeObservation } from "./node-processes.js";
import { pidsInFiles } from "./pid-files.js";
import type { PrivateDisk } from "./private-disk.js";
import type { ChildRecord } from "./registry.js";
import type { RunProcesses } from "./run-processes.js";
import { spawnNode } from "./spawn.js";

export interface NodeProcessOptions {
  readonly node: NodeName;
  /** The node's position in the cluster, from 1. */
  readonly position: number;
  /** The ports on which only this node listens. */
  readonly ports: readonly number[];
  readonly os: OperatingSystem;
  /** Returns the node's command and files. This is called before each start, because an upgrade changes them. */
  readonly launch: () => Launch;
  /** Whether the system wants its nodes to run with fewer rights than Minos (confine.ts). */
  readonly confined: System["confined"];
  /** Whether the node gets the scheduling policy SCHED_BATCH (spawn.ts). */
  readonly isBatch?: boolean;
  /** The node's folder, `<run>/nodes/<n>`, which holds `data` and `log.txt`. */
  readonly directory: string;
  readonly log: LogFollower;
  /** The record of the run's processes on disk. */
  readonly registration: RunProcesses;
  /** The node's disk in a run with power cuts, or null if its data is on the machine's disk. */
  readonly disk: PrivateDisk | null;
  /** What a power cut resets besides the disk. Only a node with a `disk` has this. */
  readonly machine?: LocalMachine | undefined;
  readonly interceptor?: NodeInterceptor | undefined;
  /** Returns the other nodes of the cluster, which a fault of this node's disk must not reach. */
  readonly peers: () => readonly NodeProcess[];
  /** Longest time from the stop signal to the end of the node. */
  readonly stopTimeoutMs: number;
  readonly emit: (event: ClusterEvent) => void;
}

/** How long SIGKILL or SIGSTOP may take to have an effect. */
const signalGraceMs = 5_000;
/** The interval between polls while a node ends or pauses. */
const fastPollMs = 10;
/** The interval between polls while a node runs as a daemon. */
const slowPollMs = 100;

export class NodeProcess {
  readonly node: NodeName;
  readonly log: LogFollower;
  readonly dataDirectory: string;
  readonly #processes: NodeProcesses;
  readonly #stopLimitingLog: () => void;
  #current: Incarnation | null = null;
  /** What the system's `launch` returned for the latest start. */
  #launch: Launch | null = null;
  #confinement: Confinement | null = null;
  /** The processes without a mark (marks.ts) that have been added to the run's record. */
  #unmarkedPids: number[] = [];
  #starting = false;
  #destroyed = false;

  constructor(private readonly options: NodeProcessOptions) {
    const { node, directory, registration, position, ports, log } = options;
    this.node = node;
    this.log = log;
    this.#stopLimitingLog = limitLog(log.path, (why) => {
      log.giveUp();
      options.emit({ type: "error", detail: `the log of ${node} ${why}`, endsRun: true, cause: "log" });
    });
    this.dataDirectory = options.disk?.dataDirectory ?? join(directory, "data");
    this.#processes = new NodeProcesses({
      mark: markOf(registration.token, position),
      os: options.os,
      ports,
      onUnmarked: (process) => this.#recordUnmarked(process),
    });
  }

  /** The pid of the last spawned process, dead or alive. */
  get pid(): number | null {
    return this.#current?.record.pid ?? null;
  }

  /** A warning for the user if the node keeps more rights than its system asks for, and otherwise null. */
  get warning(): string | null {
    return this.#confinement?.warning ?? null;
  }

  /** Returns the node's processes: those that are `known` from the last check, or those that a new `search` finds. */
  async pids(lookup: "known" | "search"): Promise<readonly number[]> {
    if (lookup === "search" && this.#processes.knownPids().length > 0) await this.#processes.search();
    return this.#processes.knownPids();
  }

  /** Starts the node, after any exit that Minos has requested. Does not wait until the node is ready. */
  async start(): Promise<void> {
    if (this.#destroyed)
      throw new ClusterError(`${this.node} cannot be started, because its cluster has been torn down`);
    if (this.#starting) throw new ClusterError(`${this.node} is already running`);

    this.#starting = true;
    try {
      await this.#waitForPreviousEnd();
      await this.options.machine?.booted();
      await this.options.disk?.check();
      await this.#waitForNamedZombies();
      // The files of a confined node (confine.ts) may hold passwords, so only its own user may read them.
      await mkdir(this.dataDirectory, { recursive: true, mode: this.options.confined === undefined ? 0o777 : 0o700 });
      const launch = this.options.launch();
      await writeConfiguration(this.dataDirectory, launch.files);

      // A confined node sees only the files of its own programs, so a changed launch needs a new confinement.
      if (!isDeepStrictEqual(launch, this.#launch)) this.#confinement = await this.#confine(launch);
      this.#launch = launch;
      // Minos has just written files into the data directory, so their owner is set before each start.
      const user = this.#confinement?.user ?? null;
      if (user !== null) await changeOwner(this.dataDirectory, user);

      await this.options.disk?.beforeStart();
      await this.log.beginLife();
      this.options.interceptor?.beforeStart();
      await this.#adopt(await this.#spawn(launch));
    } finally {
      this.#starting = false;
    }
  }

  /** Waits until the previous incarnation has ended, because its processes hold the node's ports and files. */
  async #waitForPreviousEnd(): Promise<void> {
    const current = this.#current;
    if (current === null) return;
    const isAlive = (await this.#processes.observe()).state !== "exited";
    if (isAlive && current.endRequested === null) throw new ClusterError(`${this.node} is already running`);

    const graceMs = Math.max(signalGraceMs, current.endRequested === "SIGKILL" ? 0 : this.options.stopTimeoutMs);
    if (!(await endsWithin(current, graceMs)))
      throw new ClusterError(
        `${this.node} got ${current.endRequested} but did not end within ${graceMs} ms`,
        `processes ${this.#processes.knownPids().join(", ")}`,
      );
  }

  /** Waits until no PID file names a zombie of the previous incarnation. pid-files.ts explains why. */
  async #waitForNamedZombies(): Promise<void> {
    const zombies = await this.#processes.zombies();
    if (zombies.length === 0) return;
    const named = await pidsInFiles(zombies, [this.options.directory, this.dataDirectory]);

    const giveUpMs = performance.now() + signalGraceMs;
    while ((await this.#processes.zombies()).some((pid) => named.has(pid))) {
      if (performance.now() > giveUpMs)
        throw new ClusterError(
          `${this.node} cannot start again, because its PID file names a zombie process, which has ended but which no parent has reaped`,
          "if Minos runs in a container, give the container an init process, as `docker run --init` does",
        );
      await elapse(fastPollMs);
    }
  }

  /** Records a spawned process, and makes it the current incarnation. Kills it if that fails. */
  async #adopt(child: ChildProcess): Promise<void> {
    const { registration, emit, node } = this.options;
    const { pid } = child;
    if (pid === undefined) throw new ClusterError(`${node} could not be started`);
    registration.holdGroup(child);

    let record: ChildRecord;
    try {
      if (this.#destroyed) throw new ClusterError(`${node} was torn down while it started`);
      // A program that ends at once may be gone before ps sees it. Its exit is still reported.
      record = registration.add(node, (await this.#processes.begin(pid)) ?? { pid, startTime: "gone" });
    } catch (error) {
      if (child.exitCode === null && child.signalCode === null) sendSignal({ pid: -pid }, "SIGKILL");
      throw error;
    }

    this.#current = this.#watchChild(child, record);
    emit({ type: "started", node, pid, incarnation: incarnationOf(record) });
  }

  /** Makes the node run: resumes it, or starts it once any requested exit has happened. */
  async restore(): Promise<void> {
    const { state, living } = await this.#processes.observe();
    const current = this.#current;
    if (current !== null && state !== "exited") {
      this.#processes.signal("SIGCONT", living);
      if (current.endRequested === null) return;
    }
    await this.start();
  }

  /**
   * Asks the node to end. SIGKILL goes to all its processes until none is left.
   * Any other signal goes only to the processes whose parent is not part of the node, so that these can stop their
   * children in order. A child gets the signal too once its parent has gone.
   */
  async end(signal: NodeJS.Signals): Promise<void> {
    const observation = await this.#processes.search();
    this.#requestEnd(this.#requireRunning(observation), signal, observation.living);
  }

  #requestEnd(current: Incarnation, signal: NodeJS.Signals, living: readonly ProcessFacts[]): void {
    current.isOutlived ||= isOutlived(current);
    this.log.expectEnd();
    this.options.interceptor?.expectEnd(signal);
    current.endRequested = signal;
    current.wasAskedToStop ||= signal !== "SIGKILL";
    current.signalled.clear();

    this.#signalEnd(current, living);
    this.#watchEnd(current);
  }

  /** Sends the requested signal to those of the living processes that must get it, and have not got it yet. */
  #signalEnd({ endRequested, signalled }: Incarnation, living: readonly ProcessFacts[]): void {
    if (endRequested === null) return;
    const pids = new Set(living.map(({ pid }) => pid));
    const isTopmost = ({ parent }: ProcessFacts): boolean => !pids.has(parent);
    const recipients = living.filter(
      (facts) => (endRequested === "SIGKILL" || isTopmost(facts)) && !signalled.has(incarnationOf(facts)),
    );
    this.#processes.signal(endRequested, recipients);
    for (const facts of recipients) signalled.add(incarnationOf(facts));
  }

  /** Sends SIGSTOP until all processes have stopped or the time is up. The caller checks the result with `observe`. */
  async pause(): Promise<void> {
    let observation = await this.#processes.search();
    this.#requireRunning(observation);

    const giveUpMs = performance.now() + signalGraceMs;
    while (observation.state === "running" && performance.now() <= giveUpMs) {
      const running = observation.living.filter((facts) => facts.state === "running");
      const recipients = this.options.os.withoutTracers(running.map(({ pid }) => pid));
      this.#processes.signal(
        "SIGSTOP",
        running.filter(({ pid }) => recipients.includes(pid)),
      );
      await elapse(fastPollMs);
      // A process may have started another before it stopped, so all processes are searched again.
      observation = await this.#processes.search();
    }
  }

  /** Resumes the youngest process first, so that a supervisor finds its children running. */
  async resume(): Promise<void> {
    const observation = await this.#processes.observe();
    this.#requireRunning(observation);
    this.#processes.signal("SIGCONT", observation.living.toReversed());
  }

  async observe(): Promise<ProcessObservation> {
    const { node } = this;
    const nothing = { node, pid: null, incarnation: null, cpuTimeMs: null, exitCode: null, exitSignal: null };
    if (this.#current === null) return { ...nothing, state: "never-started" };
    const observed = this.#current;
    const { state, living, cpuTimeMs, residentBytes } = await this.#processes.observe();
    const isGone = state === "exited";
    // The kernel shows a process as dead before Node.js has reaped it and knows its exit code, so wait for that.
    if (isGone && observed.exit === null) await endsWithin(observed, signalGraceMs);

    const { record, exit } = this.#current;
    const isSpawnedPidShown = isGone || living.some(({ pid }) => pid === record.pid);
    return {
      node,
      state,
      // If the spawned process has left a daemon behind, the oldest living process is shown in its place.
      pid: isSpawnedPidShown ? record.pid : (living[0]?.pid ?? record.pid),
      incarnation: incarnationOf(record),
      cpuTimeMs: isGone ? null : cpuTimeMs,
      residentBytes: isGone ? null : residentBytes,
      exitCode: isGone ? (exit?.code ?? null) : null,
      exitSignal: isGone ? (exit?.signal ?? null) : null,
    };
  }

  /** Waits for the node's exit and describes it. */
  async ending(): Promise<string> {
    await this.#current?.ended;
    const exit = this.#current?.exit ?? null;
    if (exit === null) return "not started";
    return exit.signal === null ? `exit code ${exit.code}` : exit.signal;
  }

  readonly diskPaths = (): readonly string[] => [this.dataDirectory, this.options.directory];
  readonly wipe = (): Promise<void> => wipe(this.dataDirectory, this.#usedByPeers());
  readonly readDisk = (isWanted?: (path: string) => boolean): Promise<readonly DiskFile[]> =>
    readFiles(this.dataDirectory, this.#usedByPeers(), isWanted);
  readonly writeDamage = (damage: DamagedFile): Promise<void> =>
    writeDamage(this.dataDirectory, this.#usedByPeers(), damage);

  #usedByPeers(): ReadonlySet<FileId> {
    const peers = this.options.peers();
    return new Set(peers.flatMap((peer) => filesUsedBy(peer.dataDirectory, peer.#processes.knownPids())));
  }

  /** Kills the node, even if paused. The wait is limited, because the kernel may hold a process. */
  async destroy(): Promise<void> {
    this.#destroyed = true;
    // A start may be under way. `NodeProcesses` runs its checks one at a time, so if that start has begun to track its
    // process, the search below waits for it and finds the process. If the search fails, the cluster later kills the
    // node's process group.
    const isNeverStarted = this.#current === null && !this.#starting;
    const observation = isNeverStarted ? null : await this.#processes.search().catch(() => null);

    const current = this.#current;
    if (current !== null && observation === null) current.endRequested = "SIGKILL";
    if (current !== null && observation !== null && observation.state !== "exited") {
      this.#requestEnd(current, "SIGKILL", observation.living);
      await endsWithin(current, signalGraceMs);
    }
    this.#stopLimitingLog();
  }

  #requireRunning({ state }: NodeObservation): Incarnation {
    if (this.#current === null || state === "exited") throw new ClusterError(`${this.node} is not running`);
    return this.#current;
  }

  async #confine(launch: Launch): Promise<Confinement | null> {
    const { confined: level, directory, disk } = this.options;
    if (level === undefined) return null;
    return confine({ level, launch, directory, dataDirectory: this.dataDirectory, enter: disk?.enter ?? [] });
  }

  #spawn(launch: Launch): Promise<ChildProcess> {
    const { node, registration, directory, position, disk, machine } = this.options;
    return spawnNode({
      node,
      launch,
      directory,
      logPath: this.log.path,
      enter: [...(disk?.enter ?? []), ...(machine?.enter ?? [])],
      confinement: this.#confinement,
      isBatch: this.options.isBatch,
      interceptor: this.options.interceptor,
      mark: markOf(registration.token, position),
      environment: registration.environment(position),
    });
  }

  #watchChild(child: ChildProcess, record: ChildRecord): Incarnation {
    const incarnation = new Incarnation(record);
    const onExit = (code: number | null, signal: NodeJS.Signals | null): void => {
      incarnation.exit = { code, signal, atMs: performance.now() };
      this.#watchEnd(incarnation);
    };
    if (child.exitCode !== null || child.signalCode !== null) onExit(child.exitCode, child.signalCode);
    else child.once("exit", onExit);
    return incarnation;
  }

  /** Begins to wait for the end of the incarnation in the background, unless that wait has begun already. */
  #watchEnd(incarnation: Incarnation): void {
    if (incarnation.isAwaited) return;
    incarnation.isAwaited = true;
    void this.#awaitEnd(incarnation)
      .catch((error: unknown) =>
        this.options.emit({ type: "error", detail: `the end of ${this.node} could not be observed: ${String(error)}` }),
      )
      .finally(incarnation.reported);
  }

  /**
   * Waits until all processes are gone, and then reports the node's exit. This is called when the spawned process has
   * exited, or when Minos has requested an end.
   */
  async #awaitEnd(incarnation: Incarnation): Promise<void> {
    const { companions = [] } = this.#launch ?? {};
    for (;;) {
      const { state, living } = await this.#processes.observe();
      if (state === "exited" && incarnation.exit !== null) break;

      this.#signalEnd(incarnation, living);
      if (incarnation.exit !== null && companions.length > 0) {
        // The spawned process has ended. A node's further programs ("companions") must end together with it.
        this.#processes.signal("SIGKILL", living);
      } else if (incarnation.endRequested === null && !incarnation.isOutlived && isOutlived(incarnation)) {
        incarnation.isOutlived = true;
        const others = living.map(({ pid }) => pid).join(", ");
        const detail = `${this.node} lives on in other processes (${others}) than the one that was started`;
        this.options.emit({ type: "notice", detail });
      }
      await elapse(incarnation.endRequested === null ? slowPollMs : fastPollMs);
    }

    this.#forget(incarnation.record.pid);
    for (const pid of this.#unmarkedPids) this.#forget(pid);
    this.#unmarkedPids = [];

    const { node, emit } = this.options;
    const exit = classifyExit(incarnation);
    await this.log.endLife(exit, (logFindings) => emit({ type: "exited", node, ...exit, ...logFindings }));
  }

  /** Adds a process without a mark (marks.ts) to the run's record, because a clean-up cannot find it otherwise. */
  #recordUnmarked({ pid, startTime }: ProcessFacts): void {
    try {
      this.options.registration.add(`${this.node}, unmarked`, { pid, startTime });
      this.#unmarkedPids.push(pid);
    } catch (error) {
      const detail = `process ${pid} of ${this.node} could not be recorded for minos clean: ${String(error)}`;
      this.options.emit({ type: "notice", detail });
    }
  }

  /** Removes a process that has ended from the run's record. */
  #forget(pid: number): void {
    try {
      this.options.registration.remove(pid);
    } catch (error) {
      // A stale entry is harmless: its start time shows that the process is gone.
      this.options.emit({ type: "error", detail: `the end of ${this.node} could not be recorded: ${String(error)}` });
    }
  }
}
