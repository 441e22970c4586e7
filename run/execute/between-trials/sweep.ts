// A sweep is one read of each key, which the load makes after each sequence of faults (swept-load.ts). Any server may
// answer a read, and the servers share the work. But the required servers must answer all of them, because a fault may
// have taken any key from one node alone. This class only keeps track of who has answered what. It has no I/O and no clock.
import type { ClientRequest, NodeName } from "../../../cluster/index.js";

interface Server {
  /** The reads that this server has not been given, or has refused. The last one comes next. */
  readonly unasked: ClientRequest[];
  /** How many reads are under way at this server. */
  openCount: number;
  /** Whether its last read succeeded. Until one has, the server gets one read at a time. */
  isAnswering: boolean;
  restsUntilMs: number;
}

export class Sweep {
  /** The reads that no server has answered. */
  readonly #unanswered: Set<ClientRequest>;
  readonly #servers = new Map<NodeName, Server>();

  constructor(
    reads: readonly ClientRequest[],
    servers: readonly NodeName[],
    /** The servers that must each answer all reads. */
    private readonly requiredNodes: readonly NodeName[],
    /** A server that has refused a read gets the next one after this time. */
    private readonly retryAfterMs = 50,
  ) {
    this.#unanswered = new Set(reads);
    for (const [index, node] of servers.entries()) {
      // Each server begins at another key, so that they share the work.
      const first = Math.floor((index * reads.length) / servers.length);
      const unasked = [...reads.slice(first), ...reads.slice(0, first)];
      this.#servers.set(node, { unasked, openCount: 0, isAnswering: false, restsUntilMs: 0 });
    }
  }

  /** Whether each read has been answered by some server. */
  get hasReadAll(): boolean {
    return this.#unanswered.size === 0;
  }

  /** The required servers that have not answered all reads yet. */
  get pendingServers(): readonly NodeName[] {
    return [...this.#servers]
      .filter(([node, { unasked, openCount }]) => this.requiredNodes.includes(node) && unasked.length + openCount > 0)
      .map(([node]) => node);
  }

  /**
   * The next read for this server among those that `fits` accepts, or null if it shall get none now. Call `completed`
   * for each read.
   */
  take(node: NodeName, nowMs: number, fits: (read: ClientRequest) => boolean = () => true): ClientRequest | null {
    const server = this.#servers.get(node);
    if (server === undefined) return null;
    if (!server.isAnswering && (server.openCount > 0 || nowMs < server.restsUntilMs)) return null;

    for (;;) {
      const index = server.unasked.findLastIndex(fits);
      const [read] = index < 0 ? [] : server.unasked.splice(index, 1);
      if (read === undefined) return null;
      if (this.#unanswered.has(read) || this.requiredNodes.includes(node)) {
        server.openCount += 1;
        return read;
      }
    }
  }

  /** Takes the outcome of a read. One that was not answered goes to the end of the server's queue. */
  completed(node: NodeName, read: ClientRequest, isAnswered: boolean, nowMs: number): void {
    const server = this.#servers.get(node);
    if (server === undefined) return;

    server.openCount -= 1;
    server.isAnswering = isAnswered;
    if (isAnswered) {
      this.#unanswered.delete(read);
    } else {
      server.unasked.unshift(read);
      server.restsUntilMs = nowMs + this.retryAfterMs;
    }
  }
}
