// Builds the tree of this machine's processes from the lines of program/exits.c, and gives each node its failed ones.
//
// A process belongs to a node if it descends from the node's first process. That includes a daemon whose parent has gone.
// It excludes health checks and `docker exec`, which the container engine starts from outside.
import { constants } from "node:os";
import { basename } from "node:path";
import type { ProcessStatus } from "../../../history/index.js";
import { fatalSignalOf, type ExitStatus } from "../../crashes.js";
import { runtimeOfFile } from "./runtimes.js";

/** A process that has ended by a signal, or with another code than 0. Times are those of `steadyUnixMs`. */
export interface FailedProcess extends ProcessStatus {
  readonly pid: number;
  readonly parentPid: number;
  readonly startedMs: number;
  readonly endedMs: number;
  /** For how long the process has waited for a processor. The kernel tells that only to root, and otherwise it is 0. */
  readonly processorWaitMs: number;
  /** Who has sent the SIGABRT of which the process died. */
  readonly abortedBy?: "self" | "other" | "unknown" | undefined;
  /** How soon after the last failure of this program the parent has started it again. Infinity if it had not failed. */
  readonly restartedAfterMs: number;
  /** The runtime that the program's file shows (runtimes.ts), if it shows one. */
  readonly runtime?: string | undefined;
}

interface Process {
  readonly pid: number;
  readonly parent: Process | undefined;
  readonly startedMs: number;
  program: string;
  /** The path of the program's file, as the process sees it. */
  path: string;
  /** Whether the process is still a copy of its parent, and has executed no program of its own. */
  isFork: boolean;
  state: "running" | "ended" | "failed";
  /** The latest failure among the children, for each of their programs. */
  failedChildren?: Map<string, FailedProcess>;
}

type Listener = (process: Process, failure: FailedProcess) => void;

/** Ended processes are forgotten after each so many forks. */
const forksPerSweep = 10_000;
/** So many failures are kept, because a node has run for a while before Minos learns its pid. */
const maxRecentFailures = 2_000;
/** A wrapper passes on the signal of its child within this time. */
const passOnMs = 1_000;

export class ProcessTree {
  readonly #processes = new Map<number, Process>();
  readonly #recentFailures: Parameters<Listener>[] = [];
  readonly #listeners = new Set<Listener>();
  #forkCount = 0;

  /** `clockOffsetMs` turns the kernel's times into those of `steadyUnixMs`. */
  constructor(private readonly clockOffsetMs: number) {}

  /**
   * Reports the past and future failures among the descendants of a process, until the returned function is called.
   * Pids are reused, so the process must have started after `sinceMs`.
   */
  follow(pid: number, sinceMs: number, onFailure: (failure: FailedProcess) => void): () => void {
    const listener: Listener = (process, failure) => {
      let ancestor = process.parent;
      while (ancestor !== undefined && ancestor.pid !== pid) ancestor = ancestor.parent;
      if (ancestor === undefined || ancestor.startedMs < sinceMs) return;

      // The node may run in a container, so the path begins at the root of its first process.
      onFailure({ ...failure, runtime: runtimeOfFile(`/proc/${pid}/root/${process.path}`) });
    };

    for (const recent of this.#recentFailures) listener(...recent);
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  take(line: string): void {
    const [word, pid, time, ...rest] = line.split(" ");
    const atMs = Number(time) + this.clockOffsetMs;
    if (word === "fork") return this.#fork(Number(pid), Number(rest[0]), atMs);

    const process = this.#processes.get(Number(pid));
    if (process === undefined || process.state === "failed") return;

    if (word === "exec") {
      process.path = rest.join(" ");
      process.program = basename(process.path);
      process.isFork = false;
      // If another thread than the main one executes a program, the kernel first reports the end of the main thread.
      process.state = "running";
    } else if (rest[0] === "0") process.state = "ended";
    else {
      const [status, waitMs = 0, sender] = rest;
      const details = { processorWaitMs: Number(waitMs), abortedBy: sender as FailedProcess["abortedBy"] };
      this.#fail(process, { ...statusOf(Number(status)), ...details, endedMs: atMs });
    }
  }

  #fork(pid: number, parentPid: number, startedMs: number): void {
    const parent = this.#processes.get(parentPid);
    const { program = "", path = "" } = parent ?? {};
    this.#processes.set(pid, { pid, parent, startedMs, program, path, isFork: true, state: "running" });

    this.#forkCount += 1;
    if (this.#forkCount % forksPerSweep !== 0) return;
    for (const process of this.#processes.values())
      if (process.state !== "running") this.#processes.delete(process.pid);
  }

  #fail(process: Process, exit: ExitStatus & Pick<FailedProcess, "endedMs" | "processorWaitMs" | "abortedBy">): void {
    const { pid, parent, program, startedMs, isFork } = process;
    process.state = "failed";
    if (parent === undefined) return;

    // All forks of a server have the same program, so nothing shows that one of them replaces another.
    const previous = isFork ? undefined : parent.failedChildren?.get(program);
    const restartedAfterMs = startedMs - (previous?.endedMs ?? -Infinity);
    const failure = { ...exit, pid, parentPid: parent.pid, program, startedMs, restartedAfterMs };
    parent.failedChildren ??= new Map();
    parent.failedChildren.set(program, failure);
    if (passesOnSignal(process, failure)) return;

    this.#recentFailures.push([process, failure]);
    if (this.#recentFailures.length > maxRecentFailures) this.#recentFailures.shift();
    for (const listener of this.#listeners) listener(process, failure);
  }
}

/** Whether the process only repeats the fatal signal of its child, as shells and other wrappers do. */
function passesOnSignal({ failedChildren }: Process, failure: FailedProcess): boolean {
  const signal = fatalSignalOf(failure);
  if (signal === undefined || failedChildren === undefined) return false;
  return [...failedChildren.values()].some(
    (child) => fatalSignalOf(child) === signal && failure.endedMs - child.endedMs < passOnMs,
  );
}

/** A status of wait(2) has the signal in its low seven bits, and the exit code in its second byte. */
function statusOf(waitStatus: number): ExitStatus {
  const number = waitStatus & 0x7f;
  if (number === 0) return { code: waitStatus >> 8, signal: null };

  const name = Object.entries(constants.signals).find(([, known]) => known === number)?.[0];
  return { code: null, signal: name ?? `signal ${number}` };
}
