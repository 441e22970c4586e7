// Finds the servers among the processes of a node, and notices when one ends or is replaced.
//
// A server is a process that listens on a TCP port. Minos finds the servers by their sockets, and then checks that they
// live. It cannot read the sockets of another user's process, as in a container if Minos is not root. Every process of
// such a node may be the server, and the one that ends together with a listening socket was.
import { basename } from "node:path";
import { steadyUnixMs } from "./log-times.js";
import { linkOf, listeningSockets, readProcess, readText, socketInodes, type TcpSocket } from "./os/index.js";
import type { ProcessEnd } from "./exits/process-ends.js";
import type { FailedProcess } from "./exits/process-tree.js";

const isAlive = (pid: number): boolean => (readProcess(pid)?.state ?? "exited") !== "exited";

interface KnownProcess {
  program: string;
  role: "server" | "maybe-server" | "other";
  /** The inodes of the sockets on which the process listened at the last search. */
  listeningInodes: readonly string[];
}

export interface ProcessListener {
  /** A process that listened has ended with a status that /proc does not show, and the node runs on. */
  onEnded(end: ProcessEnd): void;
  /** A program that had no server left has one again. */
  onReplaced(program: string): void;
}

/** The processes of one life of a node. */
export class NodeProcesses {
  readonly #processes = new Map<number, KnownProcess>();
  /** The inodes of the sockets that listened at the last search. */
  #listeningInodes: readonly string[] = [];
  /** The processes that have been seen to listen, including those that have ended since. */
  readonly #listenerPids = new Set<number>();
  /** The programs of which no server is running any more. */
  readonly #missing = new Set<string>();
  /** Whether a search has found a process. */
  #hasFoundAny = false;
  /** When the node was first seen to be ready. */
  #readyAtMs = Infinity;
  /** Whether the node has listened on a port. Undefined until a search could look at the sockets of a process. */
  hasListened: boolean | undefined;
  /** The ports on which a process of the node has been seen to listen. */
  readonly ownPorts = new Set<number>();
  /** If the sockets of a process cannot be read: all ports that were open in its network namespace. */
  readonly possiblePorts = new Set<number>();

  constructor(private readonly listener: ProcessListener) {}

  /** Whether a server is known, or as much as Minos may know of one. */
  get hasServer(): boolean {
    return this.#possibleServers().length > 0;
  }

  /** Takes the node's current processes, and looks for servers among them. */
  search(pids: readonly number[]): void {
    const livingPids = pids.filter(isAlive);
    const [firstPid] = livingPids;
    if (firstPid === undefined) return;

    this.#hasFoundAny = true;
    const listeners = listeningSockets(firstPid);
    this.#listeningInodes = listeners.map(({ inode }) => inode);
    for (const pid of livingPids) this.#inspect(pid, listeners);
  }

  #inspect(pid: number, listeners: readonly TcpSocket[]): void {
    const known: KnownProcess = this.#processes.get(pid) ?? { program: "", role: "other", listeningInodes: [] };
    this.#processes.set(pid, known);

    // The executable of another user's process cannot be read, and neither can its sockets.
    const executable = linkOf(`/proc/${pid}/exe`);
    if (executable === "") {
      known.program = readText(`/proc/${pid}/cmdline`)?.split("\0")[0] ?? "";
      if (known.role === "other" && this.#listeningInodes.length > 0) known.role = "maybe-server";
      for (const { localPort } of listeners) this.possiblePorts.add(localPort);
      return;
    }

    const openInodes = socketInodes(pid);
    const ownListeners = listeners.filter(({ inode }) => openInodes.has(inode));
    for (const { localPort } of ownListeners) this.ownPorts.add(localPort);
    known.listeningInodes = ownListeners.map(({ inode }) => inode);
    const isListening = ownListeners.length > 0;
    this.hasListened ||= isListening;
    if (!isListening) return;

    known.program = executable;
    known.role = "server";
    this.#listenerPids.add(pid);
    if (this.#missing.delete(executable)) this.listener.onReplaced(executable);
  }

  /** Notices the processes that have ended. Returns whether a server was among them. */
  update(): boolean {
    const nowMs = steadyUnixMs();
    const ended: KnownProcess[] = [];
    for (const [pid, known] of this.#processes) {
      if (isAlive(pid)) continue;
      this.#processes.delete(pid);
      ended.push(known);
    }

    const servers = ended.filter(({ role }) => role === "server" || (role === "maybe-server" && this.#hasLostSocket()));
    for (const server of servers) this.#noteEndOfServer(server, nowMs);
    return servers.length > 0;
  }

  #noteEndOfServer({ program, listeningInodes }: KnownProcess, atMs: number): void {
    const keptInodes = [...this.#processes.values()].flatMap((known) => known.listeningInodes);
    const isWorker = listeningInodes.length > 0 && listeningInodes.every((inode) => keptInodes.includes(inode));
    if (this.haveAllEnded) return;

    const unseen = { code: null, signal: null, startedMs: -Infinity, restartedAfterMs: Infinity, heldUpMs: 0 };
    const stage = this.#stageAt(atMs);
    this.listener.onEnded({ ...unseen, program: basename(program), endedMs: atMs, isServer: !isWorker, stage });

    const hasSibling = [...this.#processes.values()].some(
      (known) => known.role === "server" && known.program === program,
    );
    if (!hasSibling) this.#missing.add(program);
  }

  /** Whether a socket that listened at the last search is closed. */
  #hasLostSocket(): boolean {
    const [livingPid] = this.#processes.keys();
    if (livingPid === undefined) return true;

    const inodes = new Set(listeningSockets(livingPid).map(({ inode }) => inode));
    return this.#listeningInodes.some((inode) => !inodes.has(inode));
  }

  /** The memory that the known processes hold. */
  residentBytes(): number {
    return [...this.#processes.keys()].reduce((sum, pid) => sum + (readProcess(pid)?.residentBytes ?? 0), 0);
  }

  get haveAllEnded(): boolean {
    return this.#hasFoundAny && this.#processes.size === 0;
  }

  #possibleServers(): readonly KnownProcess[] {
    return [...this.#processes.values()].filter(({ role }) => role !== "other");
  }

  noteReady(): void {
    this.#readyAtMs = Math.min(this.#readyAtMs, steadyUnixMs());
  }

  #stageAt(atMs: number): ProcessEnd["stage"] {
    return atMs < this.#readyAtMs ? "starting" : "running";
  }

  /** Adds to a failed process what its place in the node was. */
  endOf({ pid, parentPid, ...failure }: Omit<FailedProcess, "processorWaitMs">): Omit<ProcessEnd, "heldUpMs"> {
    const isServer = this.#listenerPids.delete(pid) && !this.#listenerPids.has(parentPid);
    return { ...failure, isServer, stage: this.#stageAt(failure.endedMs) };
  }
}
