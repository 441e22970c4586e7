// One read of each key, during the load. Pure: no I/O and no clock.
import type { ClientRequest, NodeName } from "../../cluster/index.js";

/** A server that has refused a read gets the next one after this time. */
const retryAfterMs = 50;

interface Server {
  readonly unasked: ClientRequest[];
  open: number;
  /** Until it answers, it gets one read at a time. */
  answers: boolean;
  restsUntilMs: number;
}

/** Any server may answer a read. The `requiredNodes` must each answer all. */
export class Sweep {
  readonly #unanswered: Set<ClientRequest>;
  readonly #servers: ReadonlyMap<NodeName, Server>;

  constructor(
    reads: readonly ClientRequest[],
    servers: readonly NodeName[],
    private readonly requiredNodes: readonly NodeName[],
  ) {
    this.#unanswered = new Set(reads);
    this.#servers = new Map(
      servers.map((node, place) => {
        // Each begins at another key, so that they share the work.
        const first = Math.floor((place * reads.length) / servers.length);
        const unasked = [...reads.slice(first), ...reads.slice(0, first)];
        return [node, { unasked, open: 0, answers: false, restsUntilMs: 0 }];
      }),
    );
  }

  /** Some server has answered each read. */
  get hasReadAll(): boolean {
    return this.#unanswered.size === 0;
  }

  /** The servers that have yet to answer. */
  get pendingServers(): readonly NodeName[] {
    return [...this.#servers].flatMap(([node, { unasked, open }]) =>
      this.requiredNodes.includes(node) && unasked.length + open > 0 ? node : [],
    );
  }

  /** The next read for this server, or null. Call `completed` for each. */
  take(node: NodeName, nowMs: number): ClientRequest | null {
    const server = this.#servers.get(node);
    if (server === undefined || (!server.answers && (server.open > 0 || nowMs < server.restsUntilMs))) return null;
    for (let read; (read = server.unasked.pop()) !== undefined;) {
      if (!this.#unanswered.has(read) && !this.requiredNodes.includes(node)) continue;
      server.open += 1;
      return read;
    }
    return null;
  }

  completed(node: NodeName, read: ClientRequest, isAnswered: boolean, nowMs: number): void {
    const server = this.#servers.get(node);
    if (server === undefined) return;
    server.open -= 1;
    server.answers = isAnswered;
    if (isAnswered) return void this.#unanswered.delete(read);
    server.unasked.unshift(read);
    server.restsUntilMs = nowMs + retryAfterMs;
  }
}
