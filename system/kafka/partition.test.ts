import { expect, test } from "vitest";
import { produce, recordsOf, topic } from "./partition.js";
import { Encoder, type Query } from "./wire.js";

/** Answers each fetch with the next of these records. */
function broker(...records: (readonly [offset: number, key: string])[]): Query {
  return async () => {
    const messages = records.splice(0, 1).map(([offset, key]) => ({ offset: String(offset), key, value: "7" }));
    return { responses: [{ partitions: [{ messages }] }] };
  };
}

test("a poll reads past the records of other logs", async () => {
  expect(await recordsOf(broker([0, "b"], [1, "b"], [2, "a"]), "a", 0, 3)).toEqual([[2, 7]]);
});

test("a poll is empty only if it has read to the end", async () => {
  expect(await recordsOf(broker([0, "b"]), "a", 0, 1)).toEqual([]);
  await expect(recordsOf(broker([0, "b"]), "a", 0, 2)).rejects.toThrow("returned no record");
});

/** The batch that kafkajs sends for one record of the log "a". */
async function batchOf(value: string): Promise<Buffer> {
  let sent: Buffer = Buffer.alloc(0);
  const keep: Query = async ({ request }) => {
    sent = (await request.encode()).buffer;
    return { topics: [{ partitions: [{ baseOffset: "0" }] }] };
  };
  await produce(keep, { acks: 1, timeout: 1, messages: [{ key: "a", value }] });
  return sent.subarray(sent.indexOf(topic) + topic.length + 12);
}

/** Polls a broker that answers with these bytes as its records. */
function polled(...batches: readonly Buffer[]) {
  const integers = (...all: number[]) => all.reduce((encoder, one) => encoder.writeInt32(one), new Encoder()).buffer;
  const name = Buffer.from([0, topic.length, ...Buffer.from(topic)]);
  const records = Buffer.concat(batches);
  const body = Buffer.concat([
    integers(0, 1),
    name,
    integers(1, 0),
    Buffer.alloc(18),
    integers(-1, records.length),
    records,
  ]);
  return recordsOf(({ response }) => response.decode(body), "a", 0, 1);
}

test("a poll refuses a batch with a wrong checksum, and drops one that the limit has cut", async () => {
  const batch = await batchOf("77");
  for (const kept of [0, 5, 30, -1]) expect(await polled(batch, batch.subarray(0, kept))).toEqual([[0, 77]]);
  const flipped = Buffer.from(batch);
  flipped.write("6", batch.lastIndexOf("77"));
  await expect(polled(batch, flipped)).rejects.toThrow("wrong checksum");
});

test("a garbled value with a right checksum reaches the checker", async () => {
  expect(await polled(await batchOf('"m'))).toEqual([[0, { damaged: '"m' }]]);
});
