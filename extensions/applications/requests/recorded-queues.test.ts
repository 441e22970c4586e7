// Replays the traffic of real job queues, and checks that each id has its whole way and no step of another.
//
// In each recording, a web server stores 50 orders, and enqueues a job that carries only the number of the order. A worker reads the
// order, has its effect, and marks it. The first 16 ids come one by one, the next 26 every 50 ms, and the last 8 at once. The counters
// of orders and of jobs part, because two orders are never enqueued and two are enqueued twice. Two other jobs fail once.
// The texts of Lua scripts were replaced by their hashes.
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { nodeName } from "../../../cluster/names.js";
import { Conversation } from "./conversation.js";
import type { Side } from "./protocols/protocol.js";
import { recordingTrace } from "./testing/recording-trace.js";

type Line =
  | { readonly submit: number }
  | { readonly effect: number }
  | {
      readonly connection: number;
      readonly from: string;
      readonly to: string;
      readonly side: Side;
      readonly bytes: string;
    };

const effect = "effect";
const unusual = { neverEnqueued: [9, 39], enqueuedTwice: [12, 42], failingOnce: [15, 45] };

/** The steps of the ids, by their positions from 1 on. A step that is known only at its answer ends with "answer". */
function waysIn(recording: string): ReadonlyMap<number, readonly string[]> {
  const text = brotliDecompressSync(readFileSync(new URL(`testing/queues/${recording}.jsonl.br`, import.meta.url)));
  const { trace } = recordingTrace();
  const conversations = new Map<number, Conversation>();
  const ways = new Map<number, string[]>();
  const note = (id: number, step: string): number => ways.getOrInsert(id % 100, []).push(step);

  for (const json of text.toString().trim().split("\n")) {
    const line = JSON.parse(json) as Line;
    if ("submit" in line) trace.ids.add(line.submit);
    if ("effect" in line) note(line.effect, effect);
    if (!("bytes" in line)) continue;

    const link = { from: nodeName(line.from), to: nodeName(line.to) };
    const conversation = conversations.getOrInsertComputed(line.connection, () => new Conversation(trace, link));
    conversation.read(line.side, Buffer.from(line.bytes, "latin1"), 0, ({ step, moment, ids, idsOfAnswer }) => {
      for (const id of moment === "request" ? ids : idsOfAnswer)
        note(id, moment === "request" ? step : `${step} answer`);
    });
  }
  return ways;
}

/** One poll may hand out both jobs of an id, and their steps may come in any order. */
const withoutFetches = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name !== "fetch").toSorted();

interface Steps {
  readonly enqueue: RegExp;
  readonly fetch: RegExp;
  readonly finish: RegExp;
}

const celery = { enqueue: /^api.*LPUSH/, fetch: /BRPOP.* answer$/, finish: /HDEL unacked/ };
const amqp = {
  enqueue: /^api.*basic\.publish/,
  fetch: /basic\.deliver (?:mail|celery) /,
  finish: /^worker.*basic\.n?ack$/,
};
const mysql = { enqueue: /INSERT INTO jobs/, fetch: /SKIP LOCKED answer$/, finish: /DELETE FROM jobs/ };

test.each<[string, number, Steps]>([
  ["bullmq", 3, { enqueue: /^api.*EVAL/, fetch: /EVAL.* answer$/, finish: /EVAL 97d8c4d \S+$/ }],
  ["celery", 3, celery],
  ["celery-pickle-amqp", 3, amqp],
  ["rq", 3, { enqueue: /^api.*RPUSH/, fetch: /BLMOVE.* answer$/, finish: /XADD rq:results/ }],
  ["huey", 3, { ...celery, finish: /HDEL/ }],
  ["asynq", 3, { enqueue: /^api.*EVAL/, fetch: /EVAL.* answer$/, finish: /EVAL 1241eaa/ }],
  ["amqp", 3, amqp],
  ["jetstream", 3, { enqueue: /^api.*PUB mail/, fetch: /MSG mail/, finish: /PUB JS\.ACK/ }],
  ["redis-streams", 3, { enqueue: /XADD/, fetch: /XREADGROUP.* answer$/, finish: /XACK/ }],
  ["mysql", 3, mysql],
  // Here the first 16 ids come almost at once, and their orders and jobs get their numbers in different orders.
  ["mysql-after-burst", 17, mysql],
])(
  "with %s, each id has its own whole way from the id number %i on",
  (recording, first, { enqueue, fetch, finish }) => {
    const patterns = {
      insert: /INSERT INTO orders/,
      enqueue,
      fetch,
      read: /SELECT mail .*\?$/,
      effect: /^effect$/,
      mark: /UPDATE orders/,
      finish,
    };
    const namesOf = (way: readonly string[]): readonly string[] =>
      way.flatMap((step) => Object.entries(patterns).find(([, pattern]) => pattern.test(step))?.[0] ?? []);
    const whole = Object.keys(patterns);

    const ways = [...waysIn(recording)].filter(([position]) => position >= first);

    expect(ways).toHaveLength(51 - first);
    for (const [position, way] of ways) {
      const names = namesOf(way);
      const message = `the id number ${position}`;
      if (unusual.neverEnqueued.includes(position)) expect(way, message).toHaveLength(1);
      else if (unusual.enqueuedTwice.includes(position))
        expect(withoutFetches(names), message).toEqual(withoutFetches([...whole, ...whole.slice(1)]));
      else if (unusual.failingOnce.includes(position))
        expect(
          names.filter((name) => name === "read" || name === "mark"),
          message,
        ).toEqual(["read", "read", "mark"]);
      else expect(names, message).toEqual(whole);
    }
  },
);
