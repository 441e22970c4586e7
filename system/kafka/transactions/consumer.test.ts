// What a consumer gets of a partition. Each record is written as "PRODUCER:VALUE", and its place is its offset. The
// values "commit" and "abort" stand for markers, and the producer "-" sends outside of transactions.
import { expect, test } from "vitest";
import { consume, visibleRecords, type FetchedPartition, type FetchedRecord } from "./consumer.js";
import { Router } from "./router.js";

function recordsOf(text: string): FetchedRecord[] {
  return text.split(" ").map((word, offset) => {
    const [producerId = "", value = "", log = "k0"] = word.split(":");
    const isControlRecord = value === "commit" || value === "abort";
    return {
      offset: String(offset),
      key: isControlRecord ? Buffer.from([0, 0, 0, value === "abort" ? 0 : 1]) : Buffer.from(log),
      value: Buffer.from(JSON.stringify(value)),
      isControlRecord,
      batchContext: { producerId, inTransaction: producerId !== "-" },
    };
  });
}

type Aborted = readonly (readonly [producerId: string, firstOffset: number])[];

const abortedOf = (aborted: Aborted) =>
  aborted.map(([producerId, firstOffset]) => ({ producerId, firstOffset: String(firstOffset) }));

test.each<readonly [claim: string, partition: string, aborted: Aborted, from: number, visible: string]>([
  ["markers are never visible", "A:x A:commit B:y B:abort", [], 0, "x y"],
  ["an aborted record is dropped", "A:x A:abort", [["A", 0]], 0, ""],
  [
    "other producers stay visible during an aborted transaction",
    "A:x B:y -:z A:w A:abort B:commit",
    [["A", 0]],
    0,
    "y z",
  ],
  ["a producer's commit before its abort stays visible", "A:x A:commit A:y A:abort", [["A", 2]], 0, "x"],
  ["a producer's commit after its abort stays visible", "A:x A:abort A:y A:commit", [["A", 0]], 0, "y"],
  [
    "the aborted transactions may be listed in any order",
    "A:x A:abort A:y A:commit A:z A:abort",
    [
      ["A", 4],
      ["A", 0],
    ],
    0,
    "y",
  ],
  ["a transaction that began before the fetch is dropped", "A:x A:y A:abort A:z A:commit", [["A", 0]], 1, "z"],
  ["a fetch may begin at an abort marker", "A:x A:abort A:y A:commit", [["A", 0]], 1, "y"],
  ["a transaction whose marker comes after the fetch is dropped", "A:x B:y B:commit A:z", [["A", 0]], 0, "y"],
  ["another producer's abort marker ends nothing", "A:x B:abort A:y A:abort", [["A", 0]], 0, ""],
])("%s", (_, partition, aborted, from, visible) => {
  const messages = recordsOf(partition).slice(from);
  const records = visibleRecords({ messages, abortedTransactions: abortedOf(aborted) });
  expect(records.map(({ value }) => JSON.parse(String(value)) as string).join(" ")).toBe(visible);
});

/** Consumes `k0` from a broker that answers each fetch with the next `perFetch` records of the partition. */
function consumed(partition: string, { aborted = [] as Aborted, perFetch = 1, from = 0, max = 9, end = 0 }) {
  const records = recordsOf(partition);
  const lastStableOffset = String(end || records.length);
  const next = (): FetchedPartition => ({
    highWatermark: "99",
    lastStableOffset,
    abortedTransactions: abortedOf(aborted),
    messages: records.splice(0, perFetch),
  });
  const query = async () => ({
    topicMetadata: [{ partitionMetadata: [{ leader: 1 }] }],
    get responses() {
      return [{ partitions: [next()] }];
    },
  });

  const socket = { writable: true, destroy: () => undefined };
  const router = new Router({ count: 1, open: async () => ({ socket, query }) }, 1);
  const limits = { signal: new AbortController().signal, requestTimeoutMs: 1_000 };
  return consume(router, { log: "k0", partition: 0, from, isolation: "read-committed", max }, limits);
}

test("a poll reads past markers, aborted records and the records of other logs", async () => {
  const partition = "A:x A:abort B:y:k8 B:commit B:z B:commit";
  expect(await consumed(partition, { aborted: [["A", 0]] })).toEqual([[4, "z"]]);
});

test("a poll returns nothing before its offset, and no more than its limit", async () => {
  expect(await consumed("A:w A:x A:y A:z A:commit", { perFetch: 5, from: 1, max: 2 })).toEqual([
    [1, "x"],
    [2, "y"],
  ]);
});

test("a poll is empty only if it has read up to the last stable offset", async () => {
  expect(await consumed("A:x:k8 A:commit", {})).toEqual([]);
  await expect(consumed("A:x:k8 A:commit", { end: 3 })).rejects.toThrow("returned no record");
});
