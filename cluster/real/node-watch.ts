// Gathers evidence about a real node while it runs, so that cluster/crashes.ts can judge its exit. By the time of the
// exit the evidence may be gone: a full disk may have room again, and a supervisor may have replaced a process.
//
// A `NodeWatch` follows the node's log and assertions, checks its disks, and tracks its servers: the processes that
// listen on a TCP port. A server that ends and is replaced reveals a crash that the node's supervisor would hide.
// If a node is designed to exit and be restarted from outside, the watch restarts it.
import { basename, join } from "node:path";
import type { ClusterEvent } from "../cluster.js";
import type { Evidence } from "../crashes.js";
import type { NodeName } from "../names.js";
import { assertionsFileIn, followAssertions, type AssertionFollower } from "./assertion-file.js";
import { lacksRoom } from "./disk-room.js";
import { LogFollower, poll } from "./log-follower.js";
import { logFile, LogTimes, logTimesFile, steadyUnixMs } from "./log-times.js";
import { linkOf, listeningSockets, readProcess, socketInodes } from "./os/index.js";
import type { RealNode } from "./real-node.js";

/** The delay before Minos restarts a node that is designed to be restarted from outside. */
const restartAfterMs = 500;
const disksEveryMs = 250;
/** Searching for servers is costly, so the interval doubles after each search. */
const firstSearchMs = 200;
/** The interval stops growing here for as long as no server has been found. */
const maxSearchMs = 2_000;
/** For this long after the end of a server, a panic in the log is attributed to it. */
const recentMs = 2_000;

const isAlive = (pid: number): boolean => (readProcess(pid)?.state ?? "exited") !== "exited";

export interface NodeWatchOptions {
  readonly node: NodeName;
  /** `<run>/nodes/<n>`. */
  readonly directory: string;
  readonly crashPatterns: readonly RegExp[];
  /** Returns the node itself, which does not exist yet when the watch is created. */
  readonly member: () => RealNode;
  readonly emit: (event: ClusterEvent) => void;
}

export class NodeWatch {
  readonly log: LogFollower;
  readonly assertions: AssertionFollower;
  /** The programs of the processes that listen on a TCP port, by pid. */
  readonly #servers = new Map<number, string>();
  #endedServers: { readonly program: string; readonly atMs: number }[] = [];
  /**
   * The programs whose last server has ended and is not replaced yet, with the time of that end. Only the last one
   * counts, because it is normal for one of several workers to end.
   */
  readonly #missing = new Map<string, number>();
  #pids: readonly number[] = [];
  #hasListened: boolean | undefined;
  #fullDisk: string | undefined;
  #stopPolling = (): void => undefined;
  /** The times of the next check of the disks and of the next search for servers, and the interval of searches. */
  #due = { disksMs: 0, searchMs: 0, searchEveryMs: firstSearchMs };
  #timer: NodeJS.Timeout | undefined;
  #restarting = Promise.resolve();

  constructor(private readonly options: NodeWatchOptions) {
    const { node, directory, crashPatterns, emit } = options;
    this.assertions = followAssertions(node, assertionsFileIn(directory), emit);
    this.log = new LogFollower(
      join(directory, logFile),
      crashPatterns,
      (line, isException) => emit({ type: "panic", node, line, ...(isException && { isException }) }),
      (detail) => emit({ type: "error", detail }),
      new LogTimes(join(directory, logTimesFile), (detail) => emit({ type: "notice", detail: `${node}: ${detail}` })),
      // If the whole node has ended, its exit is judged with the panic.
      (program) =>
        this.#pids.some(isAlive) && this.#updateEndedServers().some((server) => program.test(server.program)),
    );
  }

  evidence(): Evidence {
    this.#checkDisks();
    return { fullDisk: this.#fullDisk, hasListened: this.#hasListened, recentLog: this.log.recent };
  }

  /** Call this with each event of the node, after it was judged. A start begins the polling, and an exit ends it. */
  see(event: ClusterEvent): void {
    if (event.type !== "started" && event.type !== "exited") return;

    // Read now, because the next start may empty the file, and ends the excuses that hold for this life of the node.
    this.assertions.read(event.type === "exited");
    this.#stopPolling();
    this.#servers.clear();
    this.#missing.clear();
    this.#endedServers = [];

    if (event.type === "started") {
      this.#due = { disksMs: 0, searchMs: 0, searchEveryMs: firstSearchMs };
      this.#stopPolling = poll(() => this.#poll());
    } else if (event.restarts === true) this.#timer = setTimeout(() => this.#restart(), restartAfterMs).unref();
  }

  /** Call this before a fault starts the node, so that the two starts do not collide. */
  async cancelRestart(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#restarting;
  }

  async close(): Promise<void> {
    await this.cancelRestart();
    this.#stopPolling();
  }

  #restart(): void {
    const { node, member, emit } = this.options;
    const reportFailure = (error: unknown) =>
      emit({ type: "notice", detail: `${node} was not started again: ${String(error)}` });
    this.#restarting = member().start().catch(reportFailure);
  }

  #poll(): void {
    const nowMs = steadyUnixMs();
    const due = this.#due;
    if (nowMs >= due.disksMs) {
      due.disksMs = nowMs + disksEveryMs;
      this.#checkDisks();
      this.#updateEndedServers();
    }

    if (nowMs < due.searchMs || process.platform !== "linux") return;
    due.searchMs = nowMs + due.searchEveryMs;
    due.searchEveryMs = Math.min(2 * due.searchEveryMs, this.#servers.size > 0 ? Infinity : maxSearchMs);
    // A process may end during the search, and the next one makes up for that.
    this.#findServers().catch(() => undefined);
  }

  #checkDisks(): void {
    const { node, member, emit } = this.options;
    const fullPath = this.#fullDisk === undefined ? member().diskPaths().find(lacksRoom) : undefined;
    if (fullPath === undefined) return;

    this.#fullDisk = `the disk of ${node} had no room for more bytes or files (${fullPath})`;
    emit({ type: "notice", detail: this.#fullDisk, cause: "disk-full" });
  }

  async #findServers(): Promise<void> {
    const pids = await this.options.member().pids("search");
    this.#pids = pids;
    // The program of a zombie or of another user's process cannot be read, and neither can its sockets.
    const processes = pids
      .map((pid) => ({ pid, program: linkOf(`/proc/${pid}/exe`) }))
      .filter(({ program }) => program !== "");
    const [first] = processes;
    if (first === undefined) return;

    const listening = listeningSockets(first.pid);
    for (const { pid, program } of processes) {
      const openInodes = socketInodes(pid);
      if (listening.some(({ inode }) => openInodes.has(inode))) this.#addServer(pid, program);
    }
    this.#hasListened ||= this.#servers.size > 0;
  }

  #addServer(pid: number, program: string): void {
    const { node, emit } = this.options;
    this.#updateEndedServers();
    this.#servers.set(pid, program);

    const atMs = this.#missing.get(program);
    this.#missing.delete(program);
    if (atMs !== undefined && this.log.reportReplaced({ program, atMs }))
      emit({ type: "server-replaced", node, server: basename(program) });
  }

  /** Notices the servers that have ended, and returns those that ended recently. */
  #updateEndedServers() {
    const nowMs = steadyUnixMs();
    for (const [pid, program] of this.#servers) {
      if (isAlive(pid)) continue;
      this.#servers.delete(pid);
      this.#endedServers.push({ program, atMs: nowMs });
      if (![...this.#servers.values()].includes(program)) this.#missing.set(program, nowMs);
      this.#due = { ...this.#due, searchMs: 0, searchEveryMs: firstSearchMs };
    }

    this.#endedServers = this.#endedServers.filter(({ atMs }) => nowMs - atMs < recentMs);
    return this.#endedServers;
  }
}
