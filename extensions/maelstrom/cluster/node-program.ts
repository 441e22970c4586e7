// One node of a program in real time: a process that reads and writes lines, and is started again after a kill. Each
// start begins a new "incarnation" of the node. Standard error goes to the node's log, with the time of its arrival.
//
// A program may start further processes, as a shell script or `go run` does. Signals must reach all of them, so the
// program gets a process group of its own, and `RunProcesses` finds those that leave the group.
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join, relative } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { entriesBelow, messageOf } from "../../../common/index.js";
import {
  ClusterError,
  LimitedFile,
  logFile,
  LogFollower,
  MaskedLog,
  originalLogOf,
  type LogFinding,
  LogTimes,
  logTimesFile,
  operatingSystem,
  sendSignal,
  steadyUnixMs,
  type ProcessObservation,
} from "../../../cluster/index.js";
import { markedCommand, markOf, type RunProcesses } from "../../../cluster/local/index.js";
import { isWindows, launchOf, type Command } from "./command.js";
import { OutputLines, type NodeHooks, type ProgramNode } from "./node.js";
import { isNamedAsState } from "../rough/state-names.js";

export interface NodeProgramOptions extends NodeHooks {
  readonly command: Command;
  /** `<run>/nodes/<n>`: holds the log, and the working directory `data`. */
  readonly directory: string;
  /** The node's position in the cluster, from 1. */
  readonly position: number;
  /**
   * Finds the processes that leave the program's process group. Null on Windows, which by itself ends the programs
   * together with Minos.
   */
  readonly processes: RunProcesses | null;
}

/**
 * How long to wait for the last output after an exit. A process that the program left behind can keep the pipes open.
 */
const lastOutputMs = 200;

interface Incarnation {
  readonly child: ChildProcessWithoutNullStreams;
  /** The number of this start of the node, from "1". */
  readonly incarnation: string;
  /** Resolves when the exit has been reported. */
  readonly ended: Promise<void>;
  /** Whether Minos has sent a signal to end the process, so that its exit is no crash. */
  isEndRequested: boolean;
  /** Whether the exit of the process has been reported. */
  isOver: boolean;
}

export class NodeProgram implements ProgramNode {
  readonly #log: LimitedFile;
  readonly #maskedLog: MaskedLog;
  /** Records when each part of the log arrived. */
  readonly #times: LogTimes;
  /** Reads the log as it grows, to find the messages of a crash. */
  readonly #follower: LogFollower;
  #current: Incarnation | null = null;
  #starts = 0;
  /** The lines that wait to be written to standard input. */
  #unsent = "";
  #output: OutputLines | null = null;
  /** The processes that the last pause stopped. `observe` asks the operating system only about these. */
  #lastPausedPids: readonly number[] = [];
  /**
   * The same processes, but only until they are resumed. They must get no further signal after that, because they may
   * end, and unrelated processes may get their pids.
   */
  #pidsToResume: readonly number[] = [];

  constructor(private readonly options: NodeProgramOptions) {
    const { node, directory, emit } = options;
    mkdirSync(join(directory, "data"), { recursive: true });

    this.#maskedLog = new MaskedLog(join(directory, logFile), (detail) => emit({ type: "error", detail }));
    this.#log = new LimitedFile(originalLogOf(join(directory, logFile)), (reason) =>
      emit({ type: "error", detail: `the log of ${node} ends here: ${reason}` }),
    );
    // Appending nothing creates the file, so that a node which never writes has a log too.
    this.#log.append(Buffer.alloc(0));
    this.#times = new LogTimes(join(directory, logTimesFile), (detail) => emit({ type: "notice", detail }));
    const onPanic = (finding: LogFinding): void => emit({ ...finding, node });
    this.#follower = new LogFollower(this.#log.path, [], onPanic, (detail) => emit({ type: "error", detail }));
  }

  /** The pid of the program's first process, while it runs. */
  get pids(): readonly number[] {
    const pid = this.#current?.child.pid;
    return this.isRunning && pid !== undefined ? [pid] : [];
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

  /**
   * A file in which the program seems to keep its state. Minos does not see which files a real process reads, so it
   * judges by the names of the files.
   */
  stateFile(): string | undefined {
    try {
      const home = join(this.options.directory, "data");
      const files = entriesBelow(home).filter((entry) => entry.isFile());
      return files.map(({ parentPath, name }) => relative(home, join(parentPath, name))).find(isNamedAsState);
    } catch {
      // The node has not started, or has just removed a folder.
      return undefined;
    }
  }

  async start(): Promise<void> {
    const { node, command, directory, position, processes, emit } = this.options;
    if (this.isRunning) throw new ClusterError(`${node} is already running`);
    await this.#current?.ended;
    await this.#follower.beginLife();

    const launch = launchOf(command);
    const [file, ...args] = launch.command;
    // The command gets a mark, by which `RunProcesses` recognizes all processes of this node.
    const [marked, markedArgs] =
      processes === null ? [file, args] : markedCommand(markOf(processes.token, position), launch.command);
    // In a process group of its own, the program gets no Ctrl-C, and one signal reaches all its processes.
    const spawnOptions = { cwd: join(directory, "data"), detached: !isWindows, windowsHide: true };
    const child = spawn(marked, markedArgs, {
      ...spawnOptions,
      windowsVerbatimArguments: launch.isVerbatim,
      env: { ...process.env, ...processes?.environment(position) },
    });
    await once(child, "spawn").catch((error: unknown) => {
      throw new ClusterError(
        `${file} could not be started: ${messageOf(error)}`,
        isWindows ? "check that it is installed, and on PATH" : "check the program's first line (#!)",
      );
    });

    processes?.holdGroup(child);
    // A write to a dead process fails. That error is ignored, because `#awaitExit` reports the exit itself.
    for (const emitter of [child, child.stdin]) emitter.on("error", () => undefined);

    const output = new OutputLines(this.options);
    this.#output = output;
    this.#unsent = "";
    this.#lastPausedPids = [];
    this.#pidsToResume = [];
    child.stdout.setEncoding("utf8").on("data", (text: string) => output.read(text));
    child.stderr.on("data", (bytes: Buffer) => this.#logStandardError(bytes));

    this.#starts += 1;
    const incarnation = String(this.#starts);
    this.#current = { child, incarnation, isEndRequested: false, isOver: false, ended: this.#awaitExit(child) };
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
    const { child } = this.#livingIncarnation();
    const members = (await this.options.processes?.ofNode(this.options.position)) ?? [];
    // `RunProcesses` finds processes by marks that a program can hide. The first process is stopped below in any case,
    // so its pid is added to the list even if it was not found. Otherwise `resume` might miss it.
    this.#lastPausedPids = [...new Set([...this.pids, ...members.map(({ pid }) => pid)])];
    this.#pidsToResume = this.#lastPausedPids;

    signalAll(child, "SIGSTOP");
    for (const member of members) sendSignal(member, "SIGSTOP");
  }

  resume(): void {
    for (const pid of this.#pidsToResume) sendSignal({ pid }, "SIGCONT");
    this.#pidsToResume = [];
    if (this.#lastPausedPids.length > 0) signalAll(this.#livingIncarnation().child, "SIGCONT");
  }

  async observe(): Promise<ProcessObservation> {
    const { node } = this.options;
    const { child, incarnation = null, isOver = false } = this.#current ?? {};
    const table =
      this.#lastPausedPids.length === 0 || isOver ? null : await operatingSystem.processes(this.#lastPausedPids);
    const living = this.#lastPausedPids
      .flatMap((pid) => table?.factsOf(pid) ?? [])
      .filter(({ state }) => state !== "exited");
    const isPaused = living.length > 0 && living.every(({ state }) => state === "paused");

    let state: ProcessObservation["state"] = isPaused ? "paused" : "running";
    if (child === undefined) state = "never-started";
    else if (isOver) state = "exited";

    return {
      node,
      state,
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
    this.#maskedLog.close();
    return this.#current?.isOver !== false;
  }

  #livingIncarnation(): Incarnation {
    if (this.#current === null || this.#current.isOver) throw new ClusterError(`${this.options.node} is not running`);
    return this.#current;
  }

  /**
   * Waits for the exit of the first process, kills what it left behind, reads its last output, and reports the exit.
   */
  async #awaitExit(child: ChildProcessWithoutNullStreams): Promise<void> {
    const closed = new Promise((resolve) => child.once("close", resolve));
    await new Promise((resolve) => child.once("exit", resolve));
    const current = this.#livingIncarnation();
    const expected = current.isEndRequested;

    if (!isWindows) signalAll(child, "SIGKILL");
    const { node, emit, processes, position } = this.options;
    await processes?.killNode(position).catch((error: unknown) => {
      emit({ type: "error", detail: `${node} may have left processes behind, because ${messageOf(error)}` });
    });

    await Promise.race([closed, elapse(lastOutputMs, undefined, { ref: false })]);
    for (const stream of child.stdio) stream?.destroy();
    const status = { code: child.exitCode, signal: child.signalCode };
    await this.#follower.endLife(status, (fromLog) => {
      current.isOver = true;
      emit({ type: "exited", node, ...status, expected, ...fromLog });
    });
  }

  #logStandardError(bytes: Buffer): void {
    this.options.onError(bytes.toString());
    if (this.#log.append(bytes)) this.#times.grown(this.#log.bytes, steadyUnixMs(), steadyUnixMs());
    this.#maskedLog.copy();
  }
}

/** Signals the program and the processes that it started. */
function signalAll(child: ChildProcessWithoutNullStreams, signal: NodeJS.Signals): void {
  const { pid } = child;
  if (pid === undefined) return;
  if (!isWindows) return sendSignal({ pid: -pid }, signal);

  // Windows soon gives the pid of an ended process to another one, so an ended process must not be killed by its pid.
  if (child.exitCode !== null || child.signalCode !== null) return;
  const killChildAlone = (): void => void child.kill();
  spawn("taskkill", ["/pid", String(pid), "/t", "/f"], { stdio: "ignore", windowsHide: true })
    .once("error", killChildAlone)
    .once("exit", killChildAlone);
}
