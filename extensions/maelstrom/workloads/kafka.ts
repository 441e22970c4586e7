// Maelstrom's workload `kafka`: logs with offsets. A writer sends a message to a log. A consumer polls a few logs from
// where it stands, and commits the highest offsets that it got. Some consumers first ask for the committed offsets, as
// a new one would. The checker is that of the general workload `log`.
import { anyAnswer, type Effect } from "../../../checker/index.js";
import type { ClientRequest } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import { nearest, precedes, type Generator, type Task, type TaskSource } from "../../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { programWorkload, retireAfter } from "./load.js";
import { offsetLog } from "../../streams/index.js";

/** An offset for each of some keys. */
type Offsets = Record<string, number>;

type Pair = readonly [offset: number, message: JsonValue];

function requestOf(name: string, input: JsonValue, key: JsonValue = null): ClientRequest {
  return { function: name, key, input };
}

/** The highest offset that a poll returned for each key. Keys without a message are left out. */
function highestIn(output: JsonValue): Offsets {
  const batches = Object.entries((output ?? {}) as Readonly<Record<string, readonly Pair[]>>);
  const highest = (pairs: readonly Pair[]): number => pairs.reduce((max, [offset]) => Math.max(max, offset), 0);
  return Object.fromEntries(
    batches.filter(([, pairs]) => pairs.length > 0).map(([key, pairs]) => [key, highest(pairs)]),
  );
}

/** The share of polls by a new consumer, which starts at the committed offsets. */
const newConsumerShare = 0.25;
/** The share of polls that name no key. A client of Maelstrom sends such polls until it is assigned some keys. */
const unassignedShare = 0.02;

/** What the clients know of the logs. Creates their tasks. */
class Logs {
  /** The logs that get messages. After `sendsPerKey` sends, a new log takes the place of an old one. */
  readonly #inUse: { readonly key: string; sent: number }[];
  /** The highest acknowledged offset of each key. */
  readonly acknowledged = new Map<string, number>();
  /**
   * For each thread and key: the offset after the last message that the thread has polled. Each thread has its own
   * offsets. A shared offset could come from a node with more messages, and lie beyond the end of the log on this
   * thread's node.
   */
  readonly #next = new Map<number, Offsets>();
  /** How many logs there have been so far, which is also the name of the next. */
  #keyCount: number;

  constructor(
    keyCount: number,
    private readonly sendsPerKey: number,
  ) {
    this.#inUse = Array.from({ length: keyCount }, (_, index) => ({ key: String(index), sent: 0 }));
    this.#keyCount = keyCount;
  }

  source = (random: Random): TaskSource => ({
    write: () => this.#send(random),
    read: (_, thread) => this.#consume(random, thread),
  });

  #send(random: Random): Task {
    const log = random.pick(this.#inUse);
    const { key } = log;
    log.sent += 1;
    if (log.sent >= this.sendsPerKey) {
      this.#inUse[this.#inUse.indexOf(log)] = { key: String(this.#keyCount), sent: 0 };
      this.#keyCount += 1;
    }

    return {
      // The messages 103, 106, … differ from the offsets that logs usually give, which catches a program that confuses
      // the two.
      first: requestOf("send", 100 + 3 * log.sent, key),
      after: ({ outcome, output }) => {
        if (outcome === "ok") this.acknowledged.set(key, Math.max(Number(output), this.acknowledged.get(key) ?? 0));
        return null;
      },
    };
  }

  /** Creates the task of a consumer: perhaps `list-committed`, then a poll, and a commit if the poll got messages. */
  #consume(random: Random, thread: number): Task {
    const next = this.#next.getOrInsertComputed(thread, (): Offsets => ({}));
    const count = random.chance(unassignedShare) ? 0 : random.integer(1, 3);
    const keys = random.shuffle(this.#inUse.map(({ key }) => key)).slice(0, count);
    // A committed offset may be ahead of what this thread's node has. So a poll begins at the offset in `from`, or at
    // the one up to which this thread has already read, whichever is lower.
    const poll = (from: Offsets): ClientRequest => {
      const offsets = keys.map((key) => [key, Math.max(0, Math.min(from[key] ?? 0, next[key] ?? 0))] as const);
      return requestOf("poll", Object.fromEntries(offsets));
    };

    return {
      first: count > 0 && random.chance(newConsumerShare) ? requestOf("list-committed", keys) : poll(next),
      after: ({ outcome, output }, { function: name }) => {
        // After an indeterminate outcome the thread gets a new client, which has seen nothing.
        if (outcome === "info") this.#next.delete(thread);
        if (outcome !== "ok" || name === "commit") return null;
        if (name === "list-committed") return poll(output as Offsets);

        const highest = Object.entries(highestIn(output)).filter(([key]) => keys.includes(key));
        for (const [key, offset] of highest) next[key] = Math.max(offset + 1, next[key] ?? 0);
        return highest.length === 0 ? null : requestOf("commit", Object.fromEntries(highest));
      },
    };
  }
}

/** The most keys in one final poll. */
const keysInPoll = 16;
/** The pause after a final poll that got nothing new. */
const pollAgainMs = 200;

/** Polls each log from its start through each node, until all is seen or `boundMs` has passed. */
function finalPolls(acknowledged: ReadonlyMap<string, number>, nodeCount: number, boundMs: number): Generator {
  // One reader for each node, on the thread with the node's index. `next` has the logs that it has yet to finish.
  const readers = Array.from({ length: nodeCount }, () => ({
    dueMs: 0,
    next: new Map([...acknowledged.keys()].map((key) => [key, 0])),
  }));

  return {
    next({ nowMs, freeThreads }) {
      if (nowMs >= boundMs || readers.every(({ next }) => next.size === 0)) return { type: "done" };

      const dueOf = (thread: number): number => {
        const reader = readers[thread];
        return reader !== undefined && reader.next.size > 0 ? reader.dueMs : boundMs;
      };
      const thread = freeThreads.find((free) => dueOf(free) <= nowMs);
      if (thread === undefined) return { type: "wait", untilMs: Math.min(boundMs, ...freeThreads.map(dueOf)) };

      const input = Object.fromEntries([...(readers[thread]?.next ?? [])].slice(0, keysInPoll));
      return {
        type: "operation",
        operation: { ...requestOf("poll", input), thread, intendedMs: nowMs, phase: "final-read" },
      };
    },
    update({ nowMs, operation, reply }) {
      const reader = readers[operation.thread];
      if (reader === undefined) return;

      const highest = highestIn(reply.output);
      reader.dueMs = nowMs + pollAgainMs;
      for (const [key, from] of Object.entries(operation.input as Offsets)) {
        const next = Math.max(from, (highest[key] ?? -1) + 1);
        // Deleting the key and setting it again moves it to the end of the map, so a stuck log does not block the
        // others.
        reader.next.delete(key);
        if (next <= (acknowledged.get(key) ?? 0)) reader.next.set(key, next);
        if (next > from) reader.dueMs = nowMs;
      }
    },
  };
}

/** The keys whose offset is above 0. A program that stores no commit may list 0 for each key, so 0 proves nothing. */
const keysBeyondStart = (offsets: JsonValue): readonly string[] =>
  Object.entries(offsets ?? {})
    .filter(([, offset]) => Number(offset) > 0)
    .map(([key]) => key);

/**
 * The effect (workloads/effects.ts) of `list-committed`. The reply to a commit has no content, so only a later listing
 * shows that the commit was stored. Maelstrom lets each node keep its own commits, so a listing is only expected to
 * show a commit that went through the same node.
 */
const showsCommit: Effect = {
  did: "showed the offset of a commit",
  isIn: ({ output }) => keysBeyondStart(output).length > 0,
  wasDue(listing, operations) {
    const commitsItsKey = (operation: Operation): boolean =>
      operation.function === "commit" &&
      operation.node === listing.node &&
      precedes(operation, listing) &&
      keysBeyondStart(operation.input).some((key) => (listing.input as readonly string[]).includes(key));
    return listing.outcome === "ok" && nearest(listing, operations, -1, commitsItsKey) !== undefined;
  },
  enoughCalls: 10,
};

export const kafka = programWorkload(
  {
    name: "kafka",
    description: "Clients append to logs, poll them from an offset, and commit offsets.",
    checker: offsetLog,
    calls: calls.kafka,
    effects: { commit: anyAnswer, "list-committed": showsCommit },
    reads: ["poll", "list-committed"],
    notTested: { "stale-reads": "A poll may end before the newest message, so a stale one is no violation." },
    options: [retireAfter],
    dependsOnAnswers: true,
    converges: true,
    overlaps: true,
  },
  ({ options, numberOption }) => {
    const logs = new Logs(options.keys, numberOption(retireAfter.name));
    return {
      source: logs.source,
      readShare: 0.5,
      // Maelstrom waits for the recovery time, and then polls for as long again.
      finalReads: (boundMs) => finalPolls(logs.acknowledged, options.nodes.length, 2 * boundMs),
    };
  },
);
