// One node: a process that reads and writes lines, and is started again after a kill. Its standard
// error goes to its log, with the time of arrival.
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../../common/index.js";
import {
  ClusterError,
  LimitedFile,
  logFile,
  LogFollower,
  LogTimes,
  logTimesFile,
  operatingSystem,
  sendSignal,
  steadyUnixMs,
  type ProcessObservation,
} from "../../cluster/index.js";
import { markedCommand, markOf, type RunProcesses } from "../../cluster/local/index.js";
import { isWindows, launchOf, type Command } from "./command.js";
import { OutputLines, type NodeHooks, type ProgramNode } from "./node.js";
import { isNamedAsState } from "../rough/state-names.js";

export interface NodeProgramOptions extends NodeHooks {
  readonly command: Command;
  /** `<run>/nodes/<n>`: holds the log, and the working directory `data`. */
  readonly directory: string;
  /** The node's position in the cluster, from 1. */
  readonly place: number;
  /** Finds the processes that leave the program's group. Null on Windows, which ends them by itself. */
  readonly processes: RunProcesses | null;
}

/** A process that the program left behind can keep its pipes open for ever. */
const lastOutputMs = 200;

interface Incarnation {
  readonly child: ChildProcessWithoutNullStreams;
  readonly incarnation: string;
  readonly ended: Promise<void>;
  isEndRequested: boolean;
  isOver: boolean;
}

export class NodeProgram implements ProgramNode {
  readonly #log: LimitedFile;
  readonly #times: LogTimes;
  readonly #follower: LogFollower;
  #current: Incarnation | null = null;
  #starts = 0;
  #unsent = "";
  #output: OutputLines | null = null;
  /** The processes that the last pause stopped. Only they are worth asking the system about. */
  #paused: readonly number[] = [];
  /** The same until they go on. Afterwards their pids may become those of strangers. */
  #stopped: readonly number[] = [];

  constructor(private readonly options: NodeProgramOptions) {
    const { node, directory, emit } = options;
    mkdirSync(join(directory, "data"), { recursive: true });
    this.#log = new LimitedFile(join(directory, logFile), (reason) =>
      emit({ type: "error", detail: `the log of ${node} ends here: ${reason}` }),
    );
    // A silent node has a log too.
    this.#log.append(Buffer.alloc(0));
    this.#times = new LogTimes(join(directory, logTimesFile), (detail) => emit({ type: "notice", detail }));
    const onPanic = (line: string): void => emit({ type: "panic", node, line });
    this.#follower = new LogFollower(this.#log.path, [], onPanic, (detail) => emit({ type: "error", detail }));
  }

  /** Only its first process. */
  get pids(): readonly number[] {
    return this.isRunning ? [this.#current?.child.pid ?? []].flat() : [];
  }

  get isRunning(): boolean {
    return this.#current?.isOver === false && !this.#current.isEndRequested;
  }

  get unfinishedLine(): string {
    return this.#output?.unfinished ?? "";
  }

  get unreadBytes(): number {
    return (this.#current?.child.stdin.writableLength ?? 0) + this.#unsent.length;
  }

  /** Minos does not see what a process reads, so it goes by the name. */
  stateFile(): string | undefined {
    try {
      const home = join(this.options.directory, "data");
      const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
      return files.map(({ parentPath, name }) => relative(home, join(parentPath, name))).find(isNamedAsState);
    } catch {
      // The node has not started, or has just removed a folder.
      return undefined;
    }
  }

  async start(): Promise<void> {
    const { node, command, directory, place, processes, emit } = this.options;
    if (this.isRunning) throw new ClusterError(`${node} runs already`);
    await this.#current?.ended;
    await this.#follower.beginLife();
    const launch = launchOf(command);
    const [file, ...args] = launch.command;
    const [marked, markedArgs] =
      processes === null ? [file, args] : markedCommand(markOf(processes.token, place), launch.command);
    // In a group of its own, it gets no Ctrl-C, and one signal reaches all its processes.
    const how = { cwd: join(directory, "data"), detached: !isWindows, windowsHide: true };
    const child = spawn(marked, markedArgs, {
      ...how,
      windowsVerbatimArguments: launch.isVerbatim,
      env: { ...process.env, ...processes?.environment(place) },
    });
    await once(child, "spawn").catch((error: unknown) => {
      throw new ClusterError(
        `${file} could not be started: ${messageOf(error)}`,
        isWindows ? "check that it is installed, and on PATH" : "check the program's first line (#!)",
      );
    });
    processes?.holdGroup(child);
    // A write to a dead process fails, and its exit is reported anyway.
    for (const emitter of [child, child.stdin]) emitter.on("error", () => undefined);
    const output = new OutputLines(this.options);
    this.#output = output;
    this.#unsent = "";
    this.#paused = [];
    this.#stopped = [];
    child.stdout.setEncoding("utf8").on("data", (text: string) => output.read(text));
    child.stderr.on("data", (bytes: Buffer) => this.#keep(bytes));
    this.#starts += 1;
    const incarnation = String(this.#starts);
    this.#current = { child, incarnation, isEndRequested: false, isOver: false, ended: this.#watch(child) };
    emit({ type: "started", node, pid: child.pid ?? null, incarnation });
  }

  /** Writes a line to the program. All lines of one turn of the event loop share a system call. */
  write(line: string): void {
    if (this.#unsent === "") queueMicrotask(this.#flush);
    this.#unsent += `${line}\n`;
  }

  readonly #flush = (): void => {
    this.#current?.child.stdin.write(this.#unsent);
    this.#unsent = "";
  };

  end(signal: NodeJS.Signals): void {
    if (this.#current?.isOver !== false) return;
    this.#follower.expectEnd();
    this.#current.isEndRequested = true;
    signalAll(this.#current.child, signal);
  }

  async pause(): Promise<void> {
    const { child } = this.#living();
    const all = (await this.options.processes?.ofNode(this.options.place)) ?? [];
    // A program may hide its marks, and must go on all the same.
    this.#paused = this.#stopped = [...new Set([...this.pids, ...all.map(({ pid }) => pid)])];
    signalAll(child, "SIGSTOP");
    for (const one of all) sendSignal(one, "SIGSTOP");
  }

  resume(): void {
    for (const pid of this.#stopped) sendSignal({ pid }, "SIGCONT");
    this.#stopped = [];
    if (this.#paused.length > 0) signalAll(this.#living().child, "SIGCONT");
  }

  async observe(): Promise<ProcessObservation> {
    const { node } = this.options;
    const { child, incarnation = null, isOver = false } = this.#current ?? {};
    const table = this.#paused.length === 0 || isOver ? null : await operatingSystem.processes(this.#paused);
    const living = this.#paused.flatMap((pid) => table?.factsOf(pid) ?? []).filter(({ state }) => state !== "exited");
    const isPaused = living.length > 0 && living.every(({ state }) => state === "paused");
    return {
      node,
      state: child === undefined ? "never-started" : isOver ? "exited" : isPaused ? "paused" : "running",
      pid: child?.pid ?? null,
      incarnation,
      cpuTimeMs: living.length === 0 ? null : living.reduce((sum, { cpuTimeMs }) => sum + cpuTimeMs, 0),
      exitCode: child?.exitCode ?? null,
      exitSignal: child?.signalCode ?? null,
    };
  }

  /** Kills the program and closes its log. Returns false if it did not end within `limitMs`. */
  async destroy(limitMs: number): Promise<boolean> {
    this.end("SIGKILL");
    await Promise.race([this.#current?.ended, elapse(limitMs, undefined, { ref: false })]);
    for (const stream of this.#current?.child.stdio ?? []) stream?.destroy();
    await this.#follower.stop();
    this.#times.close();
    this.#log.close();
    return this.#current?.isOver !== false;
  }

  #living(): Incarnation {
    if (this.#current === null || this.#current.isOver) throw new ClusterError(`${this.options.node} is not running`);
    return this.#current;
  }

  async #watch(child: ChildProcessWithoutNullStreams): Promise<void> {
    const closed = new Promise((resolve) => child.once("close", resolve));
    await new Promise((resolve) => child.once("exit", resolve));
    const current = this.#living();
    const expected = current.isEndRequested;
    if (!isWindows) signalAll(child, "SIGKILL");
    const { node, emit, processes, place } = this.options;
    await processes?.killNode(place).catch((error: unknown) => {
      emit({ type: "error", detail: `${node} may have left processes behind, because ${messageOf(error)}` });
    });
    await Promise.race([closed, elapse(lastOutputMs, undefined, { ref: false })]);
    for (const stream of child.stdio) stream?.destroy();
    await this.#follower.endLife((said) => {
      current.isOver = true;
      emit({ type: "exited", node, code: child.exitCode, signal: child.signalCode, expected, ...said });
    });
  }

  #keep(bytes: Buffer): void {
    this.options.onError(bytes.toString());
    if (this.#log.append(bytes)) this.#times.grown(this.#log.bytes, steadyUnixMs(), steadyUnixMs());
  }
}

/** Signals the program and the processes that it started. */
function signalAll(child: ChildProcessWithoutNullStreams, signal: NodeJS.Signals): void {
  const { pid } = child;
  if (pid === undefined) return;
  if (!isWindows) return sendSignal({ pid: -pid }, signal);
  // Windows soon gives the number of an ended process to another one.
  if (child.exitCode !== null || child.signalCode !== null) return;
  const alone = (): void => void child.kill();
  spawn("taskkill", ["/pid", String(pid), "/t", "/f"], { stdio: "ignore", windowsHide: true })
    .once("error", alone)
    .once("exit", alone);
}
