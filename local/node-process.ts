// One node over its whole life: many processes, one after the other and at the same time, one data directory, one log.
import type { ChildProcess } from "node:child_process";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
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
  type ProcessFacts,
} from "../cluster/index.js";
import { dropKept, keepFiles, putBack, readFiles, writeConfiguration, writeDamage } from "./disk.js";
import { markOf } from "./marks.js";
import { NodeProcesses } from "./node-processes.js";
import type { ChildRecord, RunRegistration } from "./registry.js";
import { spawnNode } from "./spawn.js";

export interface NodeProcessOptions {
  readonly node: NodeName;
  /** In the cluster, from 1. */
  readonly place: number;
  /** On which the node alone listens. */
  readonly ports: readonly number[];
  readonly launch: Launch;
  /** `<run>/nodes/<n>`: holds `data` and `log.txt`. */
  readonly directory: string;
  readonly log: LogFollower;
  readonly registration: RunRegistration;
  /** Null: the node reads the machine's clock, and no fault can change that. */
  readonly clock: NodeClock | null;
  /** Longest time from the stop signal to the end of the node. */
  readonly stopTimeoutMs: number;
  readonly emit: (event: ClusterEvent) => void;
}

/** What was killed or stopped by the kernel's own signals may take so long before that is an error. */
const signalGraceMs = 5_000;
/** Between two looks at a node that is to end or to stand still, and at one that lives on without the process that was started. */
const fastPollMs = 10;
const slowPollMs = 100;

/** Who ended so much later than the process that was started did not end with it. */
const togetherMs = 1_000;

interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
  readonly atMs: number;
}

interface Incarnation {
  readonly record: ChildRecord;
  /** Set before a signal is sent that asks the node to end. */
  endRequested: NodeJS.Signals | null;
  /** Processes that were sent it. */
  readonly signalled: Set<string>;
  /** Of the process that was started. */
  exit: Exit | null;
  /** A program went on in the background: how the process that was started ended says nothing of the node. */
  isOutlived: boolean;
  isAwaited: boolean;
  /** Resolves when all processes are gone and that has been reported. */
  readonly ended: Promise<void>;
  readonly reported: () => void;
}

export class NodeProcess {
  readonly node: NodeName;
  readonly log: LogFollower;
  readonly dataDirectory: string;
  readonly clock: NodeClock | null;
  readonly #processes: NodeProcesses;
  #current: Incarnation | null = null;
  #unmarked: number[] = [];
  #starting = false;
  #destroyed = false;

  constructor(private readonly options: NodeProcessOptions) {
    const { node, directory, registration, place, ports, clock, log } = options;
    this.node = node;
    this.clock = clock;
    this.log = log;
    this.dataDirectory = join(directory, "data");
    this.#processes = new NodeProcesses({
      mark: markOf(registration.token, place),
      ports,
      onUnmarked: (pid) => this.#record(pid),
    });
  }

  /** Of the process that was started last, dead or alive. */
  get pid(): number | null {
    return this.#current?.record.pid ?? null;
  }

  /** Spawns a process and records it; does not wait until it is ready. Of a node that was told to end it waits for that. */
  async start(): Promise<void> {
    if (this.#destroyed) throw new ClusterError(`${this.node} has been torn down`);
    if (this.#starting) throw new ClusterError(`${this.node} runs already`);
    this.#starting = true;
    try {
      await this.#untilGone();
      await mkdir(this.dataDirectory, { recursive: true });
      await writeConfiguration(this.dataDirectory, this.options.launch.files);
      if (this.#current === null) await this.clock?.prepare();
      this.#adopt(await this.#spawn());
    } finally {
      this.#starting = false;
    }
  }

  /** Ports and files belong to the old processes until the last of them is gone. */
  async #untilGone(): Promise<void> {
    const current = this.#current;
    if (current === null) return;
    const isAlive = this.#processes.look().state !== "exited";
    if (isAlive && current.endRequested === null) throw new ClusterError(`${this.node} runs already`);
    const graceMs = Math.max(signalGraceMs, current.endRequested === "SIGKILL" ? 0 : this.options.stopTimeoutMs);
    if (!(await endsWithin(current, graceMs)))
      throw new ClusterError(
        `${this.node} was told to end (${current.endRequested}) and has not in ${graceMs} ms`,
        `processes ${this.#processes
          .look()
          .living.map(({ pid }) => pid)
          .join(", ")}`,
      );
  }

  #adopt(child: ChildProcess): void {
    const { registration, emit, node } = this.options;
    const { pid } = child;
    if (pid === undefined) throw new ClusterError(`${node} could not be started`);
    let record: ChildRecord;
    try {
      record = registration.add(node, pid);
    } catch (error) {
      child.kill("SIGKILL");
      throw error;
    }
    if (this.#destroyed) {
      child.kill("SIGKILL");
      throw new ClusterError(`${node} was torn down while it started`);
    }
    this.#processes.begin(pid);
    this.#current = this.#watch(child, record);
    emit({ type: "started", node, pid, incarnation: incarnationOf(record) });
  }

  /**
   * Makes the node run whatever state it is in: resumed when paused, started when down, and when it was told to end a moment ago,
   * started again after it did.
   */
  async restore(): Promise<void> {
    const current = this.#current;
    const { state, living } = this.#processes.look();
    if (current !== null && state !== "exited") {
      this.#processes.signal("SIGCONT", living);
      if (current.endRequested === null) return;
    }
    await this.start();
  }

  /**
   * Asks the node to end. SIGKILL goes to all of its processes until none is left. A stop signal goes to those at the top, which know how to
   * end the others; whom they leave behind is at the top then.
   */
  end(signal: NodeJS.Signals): void {
    const current = this.#running();
    current.isOutlived ||= isOutlived(current);
    current.endRequested = signal;
    current.signalled.clear();
    this.#signalEnd(current, this.#processes.search().living);
    void this.#awaitEnd(current);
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

  /** Resolves when all of the node's processes stand still, or after a while; which it is `observe` tells. */
  async pause(): Promise<void> {
    this.#running();
    const giveUpMs = performance.now() + signalGraceMs;
    for (;;) {
      // One may have started another before it was stopped itself.
      const { state, living } = this.#processes.search();
      if (state !== "running" || performance.now() > giveUpMs) return;
      this.#processes.signal(
        "SIGSTOP",
        living.filter((one) => one.state === "running"),
      );
      await elapse(fastPollMs);
    }
  }

  /** The youngest first: who watches over others finds them awake. */
  resume(): void {
    this.#running();
    this.#processes.signal("SIGCONT", this.#processes.look().living.toReversed());
  }

  observe(): ProcessObservation {
    const current = this.#current;
    const { node } = this;
    const nothing = { node, pid: null, incarnation: null, cpuTimeMs: null, exitCode: null, exitSignal: null };
    if (current === null) return { ...nothing, state: "never-started" };
    const { record, exit } = current;
    const { state, living, cpuTimeMs, residentBytes } = this.#processes.look();
    const isGone = state === "exited";
    return {
      node,
      state,
      // Of a program that went on in the background only others are left.
      pid: isGone || living.some(({ pid }) => pid === record.pid) ? record.pid : (living[0]?.pid ?? record.pid),
      incarnation: incarnationOf(record),
      cpuTimeMs: isGone ? null : cpuTimeMs,
      residentBytes: isGone ? null : residentBytes,
      exitCode: isGone ? (exit?.code ?? null) : null,
      exitSignal: isGone ? (exit?.signal ?? null) : null,
    };
  }

  /** How the node ended last, in words; waits until the end has been seen. */
  async ending(): Promise<string> {
    await this.#current?.ended;
    const exit = this.#current?.exit ?? null;
    if (exit === null) return "not started";
    return exit.signal === null ? `exit code ${exit.code}` : exit.signal;
  }

  readonly wipe = (): Promise<void> => rm(this.dataDirectory, { recursive: true, force: true });
  readonly readDisk = (): Promise<readonly DiskFile[]> => readFiles(this.dataDirectory);
  readonly writeDamage = (damage: DamagedFile): Promise<void> => writeDamage(this.dataDirectory, damage);
  readonly keepDisk = (): Promise<readonly DiskFile[]> => keepFiles(this.dataDirectory);
  readonly rollBackDisk = (): Promise<void> => putBack(this.dataDirectory);

  /** Kills what there is of the node, paused or not, and waits until it is gone, but not for ever: the kernel may hold it. */
  async destroy(): Promise<void> {
    this.#destroyed = true;
    this.clock?.stop();
    const current = this.#current;
    if (current !== null && this.#processes.look().state !== "exited") {
      this.end("SIGKILL");
      await endsWithin(current, signalGraceMs);
    }
    await this.log.stop();
    await dropKept(this.dataDirectory);
  }

  #running(): Incarnation {
    if (this.#current === null || this.#processes.look().state === "exited")
      throw new ClusterError(`${this.node} is not running`);
    return this.#current;
  }

  #spawn(): Promise<ChildProcess> {
    const { launch, node, registration, directory, place } = this.options;
    return spawnNode({
      node,
      launch,
      directory,
      logPath: this.log.path,
      mark: markOf(registration.token, place),
      environment: { ...registration.environment(place), ...this.clock?.environment },
    });
  }

  #watch(child: ChildProcess, record: ChildRecord): Incarnation {
    let reported = (): void => undefined;
    const ended = new Promise<void>((resolve) => (reported = resolve));
    const incarnation: Incarnation = {
      record,
      endRequested: null,
      signalled: new Set(),
      exit: null,
      isOutlived: false,
      isAwaited: false,
      ended,
      reported,
    };
    const onExit = (code: number | null, signal: NodeJS.Signals | null): void => {
      incarnation.exit = { code, signal, atMs: performance.now() };
      void this.#awaitEnd(incarnation);
    };
    if (child.exitCode !== null || child.signalCode !== null) onExit(child.exitCode, child.signalCode);
    else child.once("exit", onExit);
    return incarnation;
  }

  /** From the end of the process that was started, or from when the node was told to end, until nothing of it is left. */
  async #awaitEnd(incarnation: Incarnation): Promise<void> {
    if (incarnation.isAwaited) return;
    incarnation.isAwaited = true;
    for (;;) {
      const { state, living } = this.#processes.look();
      if (state === "exited" && incarnation.exit !== null) break;
      this.#signalEnd(incarnation, living);
      if (incarnation.endRequested === null && !incarnation.isOutlived && isOutlived(incarnation)) {
        incarnation.isOutlived = true;
        const others = living.map(({ pid }) => pid).join(", ");
        const detail = `${this.node} lives on in other processes (${others}) than the one that was started`;
        this.options.emit({ type: "notice", detail });
      }
      await elapse(incarnation.endRequested === null ? slowPollMs : fastPollMs);
    }
    for (const pid of [incarnation.record.pid, ...this.#unmarked.splice(0)]) this.#forget(pid);
    await this.#reportExit(incarnation).finally(incarnation.reported);
  }

  /** Whoever bears no mark is found by others only if it is on record. */
  #record(pid: number): void {
    try {
      this.options.registration.add(`${this.node}, unmarked`, pid);
      this.#unmarked.push(pid);
    } catch (error) {
      this.options.emit({
        type: "notice",
        detail: `process ${pid} of ${this.node} is not on record: ${String(error)}`,
      });
    }
  }

  #forget(pid: number): void {
    try {
      this.options.registration.remove(pid);
    } catch (error) {
      // A record that names a process too many harms nobody: its start time tells that it is gone.
      this.options.emit({ type: "error", detail: `the end of ${this.node} could not be recorded: ${String(error)}` });
    }
  }

  async #reportExit(incarnation: Incarnation): Promise<void> {
    await this.clock?.forget(incarnation.record.pid);
    const logTail = await this.log.tail();
    this.options.emit({ type: "exited", node: this.node, ...howItEnded(incarnation), logTail });
    // A long log is read for long, and nobody has to wait for that.
    void this.log.finishLine();
  }
}

const endsWithin = ({ ended }: Incarnation, ms: number): Promise<boolean> =>
  Promise.race([ended.then(() => true), elapse(ms, false, { ref: false })]);

/** Asked while others of the node live. One that failed takes them along, if a moment later. */
function isOutlived({ exit }: Incarnation): boolean {
  return exit !== null && (exit.code === 0 || performance.now() - exit.atMs > togetherMs);
}

/**
 * A process that crashed a moment before SIGKILL reached it shows its own code or signal. After the stop signal a program ends in
 * whatever way it likes.
 */
function howItEnded({
  endRequested,
  exit,
  isOutlived,
}: Incarnation): Omit<Exit, "atMs"> & { readonly expected: boolean } {
  if (isOutlived)
    return { code: null, signal: endRequested === "SIGKILL" ? "SIGKILL" : null, expected: endRequested !== null };
  const { code = null, signal = null } = exit ?? {};
  return { code, signal, expected: endRequested === "SIGKILL" ? signal === "SIGKILL" : endRequested !== null };
}

/** The start time alone is counted in hundredths of a second; a kill and a start may both happen within one. */
const incarnationOf = ({ pid, startTime }: ChildRecord | ProcessFacts): string => `${pid}.${startTime}`;
