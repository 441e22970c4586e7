// Gathers evidence while a real node runs, because it is gone by the time of the node's end: a disk
// may be free again, and a supervisor may have replaced a process.
import { basename, join } from "node:path";
import type { ClusterEvent } from "../cluster.js";
import type { Evidence } from "../crashes.js";
import type { NodeName } from "../names.js";
import { assertionsFileIn, followAssertions } from "./assertion-file.js";
import { lacksRoom } from "./disk-room.js";
import { LogFollower, poll } from "./log-follower.js";
import { logFile, LogTimes, logTimesFile, steadyUnixMs } from "./log-times.js";
import { linkOf, listeningSockets, readProcess, socketInodes } from "./os/index.js";
import type { RealNode } from "./real-node.js";

/** How long a node that counts on a supervisor stays down. */
const restartAfterMs = 500;
const disksEveryMs = 250;
/** The search for servers is costly, so its interval doubles. The maximum applies only until one is found. */
const firstSearchMs = 200;
const maxSearchMs = 2_000;
/** A line belongs to the end of a server for this long. */
const recentMs = 2_000;

const isAlive = (pid: number): boolean => (readProcess(pid)?.state ?? "exited") !== "exited";

export interface NodeWatchOptions {
  readonly node: NodeName;
  /** `<run>/nodes/<n>`. */
  readonly directory: string;
  readonly crashPatterns: readonly RegExp[];
  readonly member: () => RealNode;
  readonly emit: (event: ClusterEvent) => void;
}

export class NodeWatch {
  readonly log: LogFollower;
  readonly assertions: ReturnType<typeof followAssertions>;
  /** The programs of the processes that listen on a TCP port, by pid. */
  readonly #servers = new Map<number, string>();
  #ended: { readonly program: string; readonly atMs: number }[] = [];
  /** When the last server of a program ended, until another replaces it. The end of one worker of several is normal. */
  readonly #missing = new Map<string, number>();
  #pids: readonly number[] = [];
  #hasListened: boolean | undefined;
  #fullDisk: string | undefined;
  #stopPolling = (): void => undefined;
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
      (program) => this.#pids.some(isAlive) && this.#recentlyEnded().some((one) => program.test(one.program)),
    );
  }

  evidence(): Evidence {
    this.#checkDisks();
    return { fullDisk: this.#fullDisk, hasListened: this.#hasListened, recentLog: this.log.recent };
  }

  /** Takes the judged events of its node. */
  see(event: ClusterEvent): void {
    if (event.type !== "started" && event.type !== "exited") return;
    // The next start may empty the file, and ends the rules of this life.
    this.assertions.read(event.type === "exited");
    this.#stopPolling();
    this.#servers.clear();
    this.#missing.clear();
    this.#ended = [];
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
    const failed = (error: unknown) =>
      emit({ type: "notice", detail: `${node} was not started again: ${String(error)}` });
    this.#restarting = member().start().catch(failed);
  }

  #poll(): void {
    const nowMs = steadyUnixMs();
    const due = this.#due;
    if (nowMs >= due.disksMs) {
      due.disksMs = nowMs + disksEveryMs;
      this.#checkDisks();
      this.#recentlyEnded();
    }
    if (nowMs < due.searchMs || process.platform !== "linux") return;
    due.searchMs = nowMs + due.searchEveryMs;
    due.searchEveryMs = Math.min(2 * due.searchEveryMs, this.#servers.size > 0 ? Infinity : maxSearchMs);
    // A process may end during the search, and the next one makes up for that.
    this.#findServers().catch(() => undefined);
  }

  #checkDisks(): void {
    const { node, member, emit } = this.options;
    const full = this.#fullDisk === undefined ? member().diskPaths().find(lacksRoom) : undefined;
    if (full === undefined) return;
    this.#fullDisk = `the disk of ${node} had no room for more bytes or files (${full})`;
    emit({ type: "notice", detail: this.#fullDisk, cause: "disk-full" });
  }

  async #findServers(): Promise<void> {
    const pids = (this.#pids = await this.options.member().pids("search"));
    // The program of a zombie or of another user's process cannot be read, and neither can its sockets.
    const programs = pids
      .map((pid) => [pid, linkOf(`/proc/${pid}/exe`)] as const)
      .filter(([, program]) => program !== "");
    if (programs[0] === undefined) return;
    const listening = listeningSockets(programs[0][0]);
    for (const [pid, program] of programs) {
      const held = socketInodes(pid);
      if (listening.some(({ inode }) => held.has(inode))) this.#addServer(pid, program);
    }
    this.#hasListened ||= this.#servers.size > 0;
  }

  #addServer(pid: number, program: string): void {
    const { node, emit } = this.options;
    this.#recentlyEnded();
    this.#servers.set(pid, program);
    const atMs = this.#missing.get(program);
    this.#missing.delete(program);
    if (atMs !== undefined && this.log.reportReplaced({ program, atMs }))
      emit({ type: "server-replaced", node, server: basename(program) });
  }

  #recentlyEnded() {
    const nowMs = steadyUnixMs();
    for (const [pid, program] of this.#servers) {
      if (isAlive(pid)) continue;
      this.#servers.delete(pid);
      this.#ended.push({ program, atMs: nowMs });
      if (![...this.#servers.values()].includes(program)) this.#missing.set(program, nowMs);
      this.#due = { ...this.#due, searchMs: 0, searchEveryMs: firstSearchMs };
    }
    return (this.#ended = this.#ended.filter(({ atMs }) => nowMs - atMs < recentMs));
  }
}
