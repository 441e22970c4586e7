// Reads the records of a log at an isolation level.
//
// A partition holds the records of all transactions, also of aborted ones, and a marker for the end of each. At
// `read_committed`, a broker answers only up to the first transaction that is still open. It leaves the aborted records
// in its answer, and names the producer and the first offset of each aborted transaction. The consumer must drop that
// producer's records from there to its next abort marker:
//
//   offset     0    1    2         3    4          5
//   record     A:x  B:y  A:abort   A:z  B:commit   A:commit        aborted: A from 0        visible: y and z
import { storedValue, type JsonValue } from "../../../cluster/index.js";
import type { ConsumerIsolation } from "../../../history/index.js";
import { fetchBytes, topic } from "../partition.js";
import { exchangeOf, withChecksums } from "../wire.js";
import type { Request } from "./encoding.js";
import type { Limits, Router } from "./router.js";

/** A record in the answer to a fetch, in the terms of kafkajs. */
export interface FetchedRecord {
  readonly offset: string;
  readonly key: Buffer;
  readonly value: Buffer;
  /** Whether the record is a marker, which a coordinator has written. */
  readonly isControlRecord: boolean;
  readonly batchContext: { readonly producerId: string; readonly inTransaction: boolean };
}

/** The answer to a fetch for one partition, in the terms of kafkajs. */
export interface FetchedPartition {
  readonly highWatermark: string;
  readonly lastStableOffset: string;
  /** The list is empty at `read_uncommitted`. */
  readonly abortedTransactions: readonly { readonly producerId: string; readonly firstOffset: string }[];
  readonly messages: readonly FetchedRecord[];
}

type FetchAnswer = { readonly responses: readonly [{ readonly partitions: readonly [FetchedPartition] }] };

/** The key of a marker has a version and then a type, each of two bytes. The type 0 is an abort. */
const isAbortMarker = ({ isControlRecord, key }: FetchedRecord): boolean => isControlRecord && key.readInt16BE(2) === 0;

/** The records that an application gets: all but the markers and those of the aborted transactions. */
export function visibleRecords(fetched: Pick<FetchedPartition, "abortedTransactions" | "messages">): FetchedRecord[] {
  let notBegun = fetched.abortedTransactions;
  const abortingProducers = new Set<string>();
  const visible: FetchedRecord[] = [];

  for (const record of fetched.messages) {
    const hasBegun = ({ firstOffset }: { readonly firstOffset: string }) =>
      Number(firstOffset) <= Number(record.offset);
    for (const { producerId } of notBegun.filter(hasBegun)) abortingProducers.add(producerId);
    notBegun = notBegun.filter((aborted) => !hasBegun(aborted));

    const { producerId, inTransaction } = record.batchContext;
    if (isAbortMarker(record)) abortingProducers.delete(producerId);
    const isAborted = inTransaction && abortingProducers.has(producerId);
    if (!record.isControlRecord && !isAborted) visible.push(record);
  }
  return visible;
}

/** What a consumer asks for. Logs may share a partition, so the key of each record names its log. */
export interface Wanted {
  readonly log: string;
  readonly partition: number;
  readonly from: number;
  readonly isolation: ConsumerIsolation;
  readonly max: number;
}

/** Returns the next records of a log. The result is empty only if the broker shows no further record of that log. */
export async function consume(router: Router, wanted: Wanted, limits: Limits): Promise<[number, JsonValue][]> {
  const { log, partition, from, isolation, max } = wanted;
  const isCommittedOnly = isolation === "read-committed";

  for (let offset = from; ;) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset: String(offset), maxBytes: fetchBytes }] }];
    const fields = {
      topics,
      isolationLevel: Number(isCommittedOnly),
      maxWaitTime: 0,
      minBytes: 0,
      maxBytes: fetchBytes,
    };
    const request = withChecksums(exchangeOf("Fetch", fields)) as Request<FetchAnswer>;
    const { responses } = await router.send({ kind: "partition", name: partition }, request, limits);
    const [fetched] = responses[0].partitions;

    // An answer has whole batches, so it may begin before the offset that was asked for.
    const isWanted = (record: FetchedRecord) => Number(record.offset) >= offset && String(record.key) === log;
    const records = visibleRecords(fetched).filter(isWanted).slice(0, max);
    if (records.length > 0) return records.map((record) => [Number(record.offset), storedValue(String(record.value))]);

    const next = Number(fetched.messages.at(-1)?.offset ?? -1) + 1;
    const end = Number(isCommittedOnly ? fetched.lastStableOffset : fetched.highWatermark);
    if (Math.max(offset, next) >= end) return [];
    if (next <= offset)
      throw new Error("Kafka returned no record, although the requested offset lies before the end of the log");
    offset = next;
  }
}
