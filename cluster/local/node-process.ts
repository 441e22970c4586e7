// One node across its restarts: many processes, one data directory and one log.
import type { ChildProcess } from "node:child_process";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  ClusterError,
  sendSignal,
  type ClusterEvent,
  type DamagedFile,
  type DiskFile,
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
import { readFiles, writeConfiguration, writeDamage } from "./disk.js";
import { endsWithin, howItEnded, incarnationOf, isOutlived, Incarnation } from "./incarnation.js";
import { markOf } from "./marks.js";
import { NodeProcesses, type NodeObservation } from "./node-processes.js";
import type { PrivateDisk } from "./private-disk.js";
import type { ChildRecord } from "./registry.js";
import type { RunProcesses } from "./run-processes.js";
import { spawnNode } from "./spawn.js";

export interface NodeProcessOptions {
  readonly node: NodeName;
  /** The node's position in the cluster, from 1. */
  readonly place: number;
  /** The ports on which only this node listens. */
  readonly ports: readonly number[];
  readonly os: OperatingSystem;
  /** Asked before each start. */
  readonly launch: () => Launch;
  readonly confined: System["confined"];
  /** `<run>/nodes/<n>`: holds `data` and `log.txt`. */
  readonly directory: string;
  readonly log: LogFollower;
  readonly registration: RunProcesses;
  /** Null: its data are on the machine's disk. */
  readonly disk: PrivateDisk | null;
  readonly interceptor?: NodeInterceptor | undefined;
  /** Longest time from the stop signal to the end of the node. */
  readonly stopTimeoutMs: number;
  readonly emit: (event: ClusterEvent) => void;
}

/** How long SIGKILL or SIGSTOP may take to have an effect. */
const signalGraceMs = 5_000;
/** Poll intervals: fast while a node ends or pauses, slow while it runs as a daemon. */
const fastPollMs = 10;
const slowPollMs = 100;

export class NodeProcess {
  readonly node: NodeName;
  readonly log: LogFollower;
  readonly dataDirectory: string;
  readonly #processes: NodeProcesses;
  #current: Incarnation | null = null;
  #launch: Launch | null = null;
  #confinement: Confinement | null = null;
  #unmarked: number[] = [];
  #starting = false;
  #destroyed = false;

  constructor(private readonly options: NodeProcessOptions) {
    const { node, directory, registration, place, ports, log } = options;
    this.node = node;
    this.log = log;
    this.dataDirectory = options.disk?.dataDirectory ?? join(directory, "data");
    this.#processes = new NodeProcesses({
      mark: markOf(registration.token, place),
      os: options.os,
      ports,
      onUnmarked: (process) => this.#record(process),
    });
  }

  /** The pid of the last spawned process, dead or alive. */
  get pid(): number | null {
    return this.#current?.record.pid ?? null;
  }

  /** Null unless the node keeps more rights than its system asks for. */
  get warning(): string | null {
    return this.#confinement?.warning ?? null;
  }

  async pids(how: "known" | "search"): Promise<readonly number[]> {
    if (how === "search" && this.#processes.knownPids().length > 0) await this.#processes.search();
    return this.#processes.knownPids();
  }

  /** Waits for a requested exit, then spawns and records a process. Does not wait until ready. */
  async start(): Promise<void> {
    if (this.#destroyed) throw new ClusterError(`${this.node} has been torn down`);
    if (this.#starting) throw new ClusterError(`${this.node} runs already`);
    this.#starting = true;
    try {
      await this.#untilGone();
      await this.options.disk?.check();
      // The files of a confined node may hold passwords.
      await mkdir(this.dataDirectory, { recursive: true, mode: this.options.confined === undefined ? 0o777 : 0o700 });
      const launch = this.options.launch();
      await writeConfiguration(this.dataDirectory, launch.files);
      // A confined node sees only the files of its own programs.
      if (!isDeepStrictEqual(launch, this.#launch)) this.#confinement = await this.#confine(launch);
      this.#launch = launch;
      await this.options.disk?.beforeStart();
      await this.log.beginLife();
      this.options.interceptor?.beforeStart();
      await this.#adopt(await this.#spawn(launch));
    } finally {
      this.#starting = false;
    }
  }

  /** Ports and files belong to the old processes until the last of them is gone. */
  async #untilGone(): Promise<void> {
    const current = this.#current;
    if (current === null) return;
    const isAlive = (await this.#processes.observe()).state !== "exited";
    if (isAlive && current.endRequested === null) throw new ClusterError(`${this.node} runs already`);
    const graceMs = Math.max(signalGraceMs, current.endRequested === "SIGKILL" ? 0 : this.options.stopTimeoutMs);
    if (!(await endsWithin(current, graceMs)))
      throw new ClusterError(
        `${this.node} got ${current.endRequested} but did not end within ${graceMs} ms`,
        `processes ${this.#processes.knownPids().join(", ")}`,
      );
  }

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
    this.#current = this.#watch(child, record);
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
   * A stop signal goes only to the topmost processes, and later to their orphans.
   */
  async end(signal: NodeJS.Signals): Promise<void> {
    const observation = await this.#processes.search();
    this.#requestEnd(this.#running(observation), signal, observation.living);
  }

  #requestEnd(current: Incarnation, signal: NodeJS.Signals, living: readonly ProcessFacts[]): void {
    current.isOutlived ||= isOutlived(current);
    this.log.expectEnd();
    this.options.interceptor?.expectEnd(signal);
    current.endRequested = signal;
    current.signalled.clear();
    this.#signalEnd(current, living);
    this.#watchEnd(current);
  }

  #signalEnd({ endRequested, signalled }: Incarnation, living: readonly ProcessFacts[]): void {
    if (endRequested === null) return;
    const pids = new Set(living.map(({ pid }) => pid));
    const isTop = ({ parent }: ProcessFacts): boolean => !pids.has(parent);
    const due = living.filter(
      (one) => (endRequested === "SIGKILL" || isTop(one)) && !signalled.has(incarnationOf(one)),
    );
    this.#processes.signal(endRequested, due);
    for (const one of due) signalled.add(incarnationOf(one));
  }

  /** Resolves when all processes have stopped or the time is up. Check with `observe`. */
  async pause(): Promise<void> {
    let observation = await this.#processes.search();
    this.#running(observation);
    const giveUpMs = performance.now() + signalGraceMs;
    while (observation.state === "running" && performance.now() <= giveUpMs) {
      const running = observation.living.filter((one) => one.state === "running");
      const due = this.options.os.withoutTracers(running.map(({ pid }) => pid));
      this.#processes.signal(
        "SIGSTOP",
        running.filter(({ pid }) => due.includes(pid)),
      );
      await elapse(fastPollMs);
      // A process may have started another before it stopped.
      observation = await this.#processes.search();
    }
  }

  /** Resumes the youngest process first, so that a supervisor finds its children running. */
  async resume(): Promise<void> {
    const observation = await this.#processes.observe();
    this.#running(observation);
    this.#processes.signal("SIGCONT", observation.living.toReversed());
  }

  async observe(): Promise<ProcessObservation> {
    const { node } = this;
    const nothing = { node, pid: null, incarnation: null, cpuTimeMs: null, exitCode: null, exitSignal: null };
    if (this.#current === null) return { ...nothing, state: "never-started" };
    const observed = this.#current;
    const { state, living, cpuTimeMs, residentBytes } = await this.#processes.observe();
    const isGone = state === "exited";
    // The kernel shows a zombie before Node.js has reaped it, and only then is its exit code known.
    if (isGone && observed.exit === null) await endsWithin(observed, signalGraceMs);
    const { record, exit } = this.#current;
    return {
      node,
      state,
      // A daemon runs under another pid.
      pid: isGone || living.some(({ pid }) => pid === record.pid) ? record.pid : (living[0]?.pid ?? record.pid),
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
  readonly wipe = (): Promise<void> => rm(this.dataDirectory, { recursive: true, force: true });
  readonly readDisk = (isWanted?: (path: string) => boolean): Promise<readonly DiskFile[]> =>
    readFiles(this.dataDirectory, isWanted);
  readonly writeDamage = (damage: DamagedFile): Promise<void> => writeDamage(this.dataDirectory, damage);

  /** Kills the node, even if paused. The wait is limited, because the kernel may hold a process. */
  async destroy(): Promise<void> {
    this.#destroyed = true;
    // A start that is under way ends before this search. If the search fails, the cluster kills the node's group.
    const observation =
      this.#current === null && !this.#starting ? null : await this.#processes.search().catch(() => null);
    const current = this.#current;
    if (current !== null && observation === null) current.endRequested = "SIGKILL";
    if (current !== null && observation !== null && observation.state !== "exited") {
      this.#requestEnd(current, "SIGKILL", observation.living);
      await endsWithin(current, signalGraceMs);
    }
  }

  #running({ state }: NodeObservation): Incarnation {
    if (this.#current === null || state === "exited") throw new ClusterError(`${this.node} is not running`);
    return this.#current;
  }

  async #confine(launch: Launch): Promise<Confinement | null> {
    const { confined: how, directory, disk } = this.options;
    return how === undefined ? null : confine({ how, launch, directory, enter: disk?.enter ?? [] });
  }

  #spawn(launch: Launch): Promise<ChildProcess> {
    const { node, registration, directory, place } = this.options;
    return spawnNode({
      node,
      launch,
      directory,
      logPath: this.log.path,
      enter: this.options.disk?.enter ?? [],
      confinement: this.#confinement,
      interceptor: this.options.interceptor,
      mark: markOf(registration.token, place),
      environment: registration.environment(place),
    });
  }

  #watch(child: ChildProcess, record: ChildRecord): Incarnation {
    const incarnation = new Incarnation(record);
    const onExit = (code: number | null, signal: NodeJS.Signals | null): void => {
      incarnation.exit = { code, signal, atMs: performance.now() };
      this.#watchEnd(incarnation);
    };
    if (child.exitCode !== null || child.signalCode !== null) onExit(child.exitCode, child.signalCode);
    else child.once("exit", onExit);
    return incarnation;
  }

  #watchEnd(incarnation: Incarnation): void {
    if (incarnation.isAwaited) return;
    incarnation.isAwaited = true;
    void this.#awaitEnd(incarnation)
      .catch((error: unknown) =>
        this.options.emit({ type: "error", detail: `the end of ${this.node} could not be observed: ${String(error)}` }),
      )
      .finally(incarnation.reported);
  }

  /** Waits until all processes are gone, after the spawned one exits or an end is requested. */
  async #awaitEnd(incarnation: Incarnation): Promise<void> {
    const { companions = [] } = this.#launch ?? {};
    for (;;) {
      const { state, living } = await this.#processes.observe();
      if (state === "exited" && incarnation.exit !== null) break;
      this.#signalEnd(incarnation, living);
      if (incarnation.exit !== null && companions.length > 0) this.#processes.signal("SIGKILL", living);
      else if (incarnation.endRequested === null && !incarnation.isOutlived && isOutlived(incarnation)) {
        incarnation.isOutlived = true;
        const others = living.map(({ pid }) => pid).join(", ");
        const detail = `${this.node} lives on in other processes (${others}) than the one that was started`;
        this.options.emit({ type: "notice", detail });
      }
      await elapse(incarnation.endRequested === null ? slowPollMs : fastPollMs);
    }
    for (const pid of [incarnation.record.pid, ...this.#unmarked.splice(0)]) this.#forget(pid);
    const { node, emit } = this.options;
    await this.log.endLife((said) => emit({ type: "exited", node, ...howItEnded(incarnation), ...said }));
  }

  /** Records an unmarked process, because a clean-up cannot find it otherwise. */
  #record({ pid, startTime }: ProcessFacts): void {
    try {
      this.options.registration.add(`${this.node}, unmarked`, { pid, startTime });
      this.#unmarked.push(pid);
    } catch (error) {
      const detail = `process ${pid} of ${this.node} is not on record: ${String(error)}`;
      this.options.emit({ type: "notice", detail });
    }
  }

  #forget(pid: number): void {
    try {
      this.options.registration.remove(pid);
    } catch (error) {
      // A stale entry is harmless: its start time shows that the process is gone.
      this.options.emit({ type: "error", detail: `the end of ${this.node} could not be recorded: ${String(error)}` });
    }
  }
}
