// The final polls of the workloads on logs, which read each log to its end through each node.
//
// An empty poll may be stale, so it does not prove that the log ends there. The final reads therefore send a "last
// message" to each log, and repeat that until one gets an offset at least as high as any that is known. They then poll
// up to that offset. A node that has lost the tail of a log can show the last message only by skipping or replacing the
// lost ones, and the checker notices both.
import type { ClientRequest, JsonValue } from "../../../cluster/index.js";
import {
  finalRead,
  retryAfterMs,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
} from "../../../workloads/index.js";
import { isOffset, offsetAfter } from "./operations.js";

/**
 * At most this many last messages are stored in one log. One is not always enough, because a log that has lost its tail
 * needs several to reach its old length again.
 */
const maxLastMessages = 100;

/** The part of a log that is to be read: from the offset `from` up to a last message at `highest` or beyond. */
export interface LogToRead {
  readonly key: string;
  readonly from: number;
  /** The highest known offset, or -1. */
  readonly highest: number;
}

/** How a workload polls, and how it sends a last message. */
export interface FinalRequests {
  poll(key: string, from: number): ClientRequest;
  /** Each call gives a message with a new value. */
  lastMessage(key: string): ClientRequest;
  /** Finds the offset of a last message in the answer to its request. */
  offsetIn(output: JsonValue): JsonValue | undefined;
}

/** The end of one log, which all of its readers share. */
interface End {
  readonly key: string;
  /** The highest offset that the polls must reach. */
  offset: number;
  /** How many more last messages may be stored. This drops to 0 as soon as one gets `offset` or a higher offset. */
  sendsLeft: number;
  /** Whether the send of a last message is open. Only one reader sends at a time. */
  isSending: boolean;
}

/** The progress of reading one log through one node. */
interface Reader {
  readonly end: End;
  /** The index of the node. */
  readonly node: number;
  /** The offset of the next poll. */
  from: number;
  /** The earliest time of the next request. Infinity while a request is open. */
  dueMs: number;
  /**
   * Whether the last request was a send. A reader sends and polls in turn, so a log that refuses sends is still read.
   */
  hasJustSent: boolean;
}

export class FinalPolls implements Generator {
  #readers: readonly Reader[];
  readonly #readerByThread = new Map<number, Reader>();

  /** The nodes in `without` get no request. */
  constructor(
    logs: readonly LogToRead[],
    private readonly requests: FinalRequests,
    private readonly nodes: readonly string[],
    private readonly boundMs: number,
    without: ReadonlySet<string> = new Set(),
  ) {
    this.#readers = logs.flatMap(({ key, from, highest }) => {
      const end = { key, offset: highest, sendsLeft: maxLastMessages, isSending: false };
      return nodes
        .map((_, node) => ({ end, node, from, dueMs: 0, hasJustSent: false }))
        .filter(({ node }) => !without.has(nodes[node] ?? ""));
    });
  }

  next({ nowMs, freeThreads }: GeneratorContext): GeneratorStep {
    this.#readers = this.#readers.filter(({ end, from }) => end.sendsLeft > 0 || from <= end.offset);
    if (nowMs >= this.boundMs || this.#readers.length === 0) return { type: "done" };

    const freeThreadByNode = this.nodes.map((_, node) => freeThreads.find((free) => free % this.nodes.length === node));

    // The reader that has waited longest comes first, so that a stuck log does not block the others.
    let reader: Reader | undefined;
    for (const candidate of this.#readers) {
      const hasThread = freeThreadByNode[candidate.node] !== undefined;
      if (hasThread && candidate.dueMs < (reader?.dueMs ?? this.boundMs)) reader = candidate;
    }
    const thread = reader && freeThreadByNode[reader.node];
    if (reader === undefined || thread === undefined) return { type: "wait", untilMs: this.boundMs };
    if (reader.dueMs > nowMs) return { type: "wait", untilMs: reader.dueMs };

    reader.dueMs = Infinity;
    this.#readerByThread.set(thread, reader);
    return finalRead(this.#requestOf(reader), thread, nowMs);
  }

  #requestOf(reader: Reader): ClientRequest {
    const { end } = reader;
    reader.hasJustSent = end.sendsLeft > 0 && !end.isSending && !reader.hasJustSent;
    if (!reader.hasJustSent) return this.requests.poll(end.key, reader.from);

    end.isSending = true;
    return this.requests.lastMessage(end.key);
  }

  update({ nowMs, operation, reply }: GeneratorUpdate): void {
    const reader = this.#readerByThread.get(operation.thread);
    if (reader === undefined)
      throw new Error(`the workload got an answer from client thread ${operation.thread}, which has no open request`);

    const { end, from } = reader;
    const output = reply.outcome === "ok" ? reply.output : null;
    if (reader.hasJustSent) end.isSending = false;
    else reader.from = offsetAfter(from, output);

    const offset = reader.hasJustSent ? this.requests.offsetIn(output) : undefined;
    const isStored = isOffset(offset);
    if (isStored) {
      end.sendsLeft = offset >= end.offset ? 0 : end.sendsLeft - 1;
      end.offset = Math.max(end.offset, offset);
    }

    const hasProgressed = isStored || reader.from > from;
    reader.dueMs = hasProgressed ? nowMs : nowMs + retryAfterMs;
  }
}
