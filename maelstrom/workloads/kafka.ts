// Logs with offsets: clients send messages, poll them, and commit how far they have come.
import { anyAnswer, getOrCreate, type Effect } from "../../checker/index.js";
import type { ClientRequest } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { JsonValue, Operation } from "../../history/index.js";
import { nearest, offsetLog, precedes, type Generator, type Task, type TaskSource } from "../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { programWorkload, retireAfter } from "./load.js";

type Offsets = Record<string, number>;

const step = (name: string, input: JsonValue, key: JsonValue = null): ClientRequest => ({ function: name, key, input });

/** The highest offset that a poll returned for each key. */
function highestIn(output: JsonValue): Offsets {
  const lists = Object.entries((output ?? {}) as Readonly<Record<string, readonly (readonly [number, JsonValue])[]>>);
  const highest = (pairs: (typeof lists)[number][1]): number =>
    pairs.reduce((max, [offset]) => Math.max(max, offset), 0);
  return Object.fromEntries(lists.flatMap(([key, pairs]) => (pairs.length === 0 ? [] : [[key, highest(pairs)]])));
}

/** The share of polls by a new consumer, which starts at the committed offsets. */
const newConsumerShare = 0.25;
/** A client of Maelstrom polls no key until it is assigned some. */
const unassignedShare = 0.02;

class Logs {
  readonly #inUse: { readonly key: string; sent: number }[];
  /** The highest acknowledged offset of each key. */
  readonly acknowledged = new Map<string, number>();
  /** By thread: the offsets behind those that its node has shown it. Another node may be further. */
  readonly #next = new Map<number, Offsets>();
  #keys: number;

  constructor(
    keys: number,
    private readonly sendsPerKey: number,
  ) {
    this.#inUse = Array.from({ length: keys }, (_, at) => ({ key: String(at), sent: 0 }));
    this.#keys = keys;
  }

  source = (random: Random): TaskSource => ({
    write: () => this.#send(random),
    read: (_, thread) => this.#consume(random, thread),
  });

  #send(random: Random): Task {
    const log = random.pick(this.#inUse);
    const { key } = log;
    log.sent += 1;
    if (log.sent >= this.sendsPerKey) this.#inUse[this.#inUse.indexOf(log)] = { key: String(this.#keys++), sent: 0 };
    return {
      // No message equals its offset, so a program that confuses the two is caught.
      first: step("send", 100 + 3 * log.sent, key),
      after: ({ outcome, output }) => {
        if (outcome === "ok") this.acknowledged.set(key, Math.max(Number(output), this.acknowledged.get(key) ?? 0));
        return null;
      },
    };
  }

  #consume(random: Random, thread: number): Task {
    const next = getOrCreate(this.#next, thread, (): Offsets => ({}));
    const count = random.chance(unassignedShare) ? 0 : random.integer(1, 3);
    const keys = random.shuffle(this.#inUse.map(({ key }) => key)).slice(0, count);
    const poll = (from: Offsets): ClientRequest =>
      step("poll", Object.fromEntries(keys.map((key) => [key, Math.max(0, Math.min(from[key] ?? 0, next[key] ?? 0))])));
    return {
      first: count > 0 && random.chance(newConsumerShare) ? step("list-committed", keys) : poll(next),
      after: ({ outcome, output }, { function: name }) => {
        // A new client takes its place, and has seen nothing.
        if (outcome === "info") this.#next.delete(thread);
        if (outcome !== "ok" || name === "commit") return null;
        if (name === "list-committed") return poll(output as Offsets);
        const highest = Object.entries(highestIn(output)).filter(([key]) => keys.includes(key));
        for (const [key, offset] of highest) next[key] = Math.max(offset + 1, next[key] ?? 0);
        return highest.length === 0 ? null : step("commit", Object.fromEntries(highest));
      },
    };
  }
}

const keysInPoll = 16;
const pollAgainMs = 200;

/** Polls each log from its start through each node, until all is seen or `boundMs` has passed. */
function finalPolls(acknowledged: ReadonlyMap<string, number>, nodes: number, boundMs: number): Generator {
  const readers = Array.from({ length: nodes }, () => ({
    dueMs: 0,
    next: new Map([...acknowledged.keys()].map((key) => [key, 0])),
  }));
  return {
    next({ nowMs, freeThreads }) {
      if (nowMs >= boundMs || readers.every(({ next }) => next.size === 0)) return { type: "done" };
      const dueOf = (thread: number): number =>
        (readers[thread]?.next.size ?? 0) > 0 ? (readers[thread]?.dueMs ?? 0) : boundMs;
      const thread = freeThreads.find((one) => dueOf(one) <= nowMs);
      if (thread === undefined) return { type: "wait", untilMs: Math.min(boundMs, ...freeThreads.map(dueOf)) };
      const input = Object.fromEntries([...(readers[thread]?.next ?? [])].slice(0, keysInPoll));
      return {
        type: "operation",
        operation: { ...step("poll", input), thread, intendedMs: nowMs, phase: "final-read" },
      };
    },
    update({ nowMs, operation, reply }) {
      const reader = readers[operation.thread];
      if (reader === undefined) return;
      const highest = highestIn(reply.output);
      reader.dueMs = nowMs + pollAgainMs;
      for (const [key, from] of Object.entries(operation.input as Offsets)) {
        const next = Math.max(from, (highest[key] ?? -1) + 1);
        // The key goes to the back, so that a stuck one does not block the others.
        reader.next.delete(key);
        if (next <= (acknowledged.get(key) ?? 0)) reader.next.set(key, next);
        if (next > from) reader.dueMs = nowMs;
      }
    },
  };
}

/** A program that stores no commit may list 0 for each key. */
const keysBeyondStart = (offsets: JsonValue): readonly string[] =>
  Object.entries(offsets ?? {}).flatMap(([key, offset]) => (Number(offset) > 0 ? [key] : []));

/** A commit answers nothing, so only a list shows its effect. Maelstrom lets each node keep its own commits. */
const showsCommit: Effect = {
  did: "showed the offset of a commit",
  isIn: ({ output }) => keysBeyondStart(output).length > 0,
  wasDue(list, all) {
    const commitsItsKey = (one: Operation): boolean =>
      one.function === "commit" &&
      one.node === list.node &&
      precedes(one, list) &&
      keysBeyondStart(one.input).some((key) => (list.input as readonly string[]).includes(key));
    return list.outcome === "ok" && nearest(list, all, -1, commitsItsKey) !== undefined;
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
      // Maelstrom waits for this time, and then polls for as long again.
      finalReads: (boundMs) => finalPolls(logs.acknowledged, options.nodes.length, 2 * boundMs),
    };
  },
);
