// The requests of a transactional producer, and those with which a client finds coordinators and committed offsets.
//
// Kafka has two transaction protocols (KIP-890), and the versions of three requests tell a broker which one a client
// speaks. Their fields are the same in both, except that the newer EndTxn answers with the producer's next epoch.
import { topic } from "../partition.js";
import { Encoder, loadCodec, type Decoder } from "../wire.js";
import { arrayOf, arrayOfIntegers, flexibleRequest, readArray, throwErrorCode, type Request } from "./encoding.js";

/** The numbers are those of the brokers' feature `transaction.version`. */
export type Protocol = "v1" | "v2";

export const apiKeys = {
  Produce: 0,
  OffsetCommit: 8,
  OffsetFetch: 9,
  FindCoordinator: 10,
  InitProducerId: 22,
  AddPartitionsToTxn: 24,
  AddOffsetsToTxn: 25,
  EndTxn: 26,
  TxnOffsetCommit: 28,
} as const;

/** The versions for the older protocol are those that brokers have known since Kafka 2.8. */
const versions = {
  v1: { Produce: 9, TxnOffsetCommit: 3, EndTxn: 3 },
  v2: { Produce: 12, TxnOffsetCommit: 5, EndTxn: 5 },
} as const;

/** The identity that a coordinator gives to a producer. A higher epoch fences all producers with a lower one. */
export interface ProducerEpoch {
  /** A number of 64 bits, as text. */
  readonly producerId: string;
  readonly epoch: number;
}

/** The producer of a request. */
export interface Sender extends ProducerEpoch {
  readonly protocol: Protocol;
  readonly transactionalId: string;
}

/** The protocol writes an absent number as -1. */
const none = -1;

const writeSender = (encoder: Encoder, { transactionalId, producerId, epoch }: Sender): Encoder =>
  encoder.writeUVarIntString(transactionalId).writeInt64(producerId).writeInt16(epoch);

/** The list of topics in a request, which here has one topic with these partitions. */
const inTopic = (partitions: Encoder): Encoder =>
  arrayOf([new Encoder().writeUVarIntString(topic).writeEncoder(partitions)]);

/** Most answers begin with the time for which a quota has delayed them. */
const skipThrottleTime = (decoder: Decoder): void => void decoder.readInt32();

/** Reads the list of topics in an answer. `readFields` reads what follows the number of each partition. */
function readPartitions<Item>(decoder: Decoder, readFields: () => Item): Item[] {
  const readTopic = (): Item[] => {
    decoder.readUVarIntString();
    return readArray(decoder, () => {
      decoder.readInt32();
      return readFields();
    });
  };
  return readArray(decoder, readTopic).flat();
}

function readErrorsOfPartitions(decoder: Decoder): void {
  skipThrottleTime(decoder);
  readPartitions(decoder, () => throwErrorCode(decoder));
}

function readError(decoder: Decoder): void {
  skipThrottleTime(decoder);
  throwErrorCode(decoder);
}

function readProducerEpoch(decoder: Decoder): ProducerEpoch {
  readError(decoder);
  return { producerId: decoder.readInt64().toString(), epoch: decoder.readInt16() };
}

export type CoordinatorKind = "group" | "transaction";

/** Answers with the id of the broker that coordinates a consumer group or a transactional id. */
export const findCoordinator = (kind: CoordinatorKind, name: string): Request<number> =>
  flexibleRequest(
    { key: apiKeys.FindCoordinator, version: 3 },
    (encoder) => encoder.writeUVarIntString(name).writeInt8(kind === "group" ? 0 : 1),
    (decoder) => {
      readError(decoder);
      // The message of the error comes before the id.
      decoder.readUVarIntString();
      return decoder.readInt32();
    },
  );

/** Fences all earlier producers with this transactional id, and ends the transaction that one of them has left open. */
export const initProducerId = (transactionalId: string, transactionTimeoutMs: number): Request<ProducerEpoch> =>
  flexibleRequest(
    { key: apiKeys.InitProducerId, version: 4 },
    (encoder) =>
      encoder.writeUVarIntString(transactionalId).writeInt32(transactionTimeoutMs).writeInt64(none).writeInt16(none),
    readProducerEpoch,
  );

export const addPartitionToTxn = (sender: Sender, partition: number): Request<void> =>
  flexibleRequest(
    { key: apiKeys.AddPartitionsToTxn, version: 3 },
    (encoder) => writeSender(encoder, sender).writeEncoder(inTopic(arrayOfIntegers([partition]))),
    readErrorsOfPartitions,
  );

export const addOffsetsToTxn = (sender: Sender, group: string): Request<void> =>
  flexibleRequest(
    { key: apiKeys.AddOffsetsToTxn, version: 3 },
    (encoder) => writeSender(encoder, sender).writeUVarIntString(group),
    readError,
  );

export interface OutgoingRecord {
  readonly key: string;
  readonly value: string;
}

interface Batch {
  readonly partition: number;
  /** The number of the first record. By these numbers, a broker recognizes a batch that is sent again. */
  readonly sequence: number;
  readonly records: readonly OutgoingRecord[];
}

const { RecordBatch: encodeBatch } = loadCodec("recordBatch/v0") as {
  readonly RecordBatch: (fields: object) => Promise<Encoder>;
};
const encodeRecord = loadCodec("recordBatch/record/v0") as (fields: object) => Encoder;

/** Answers with the first offset, when all in-sync replicas have the batch. The leader waits `timeoutMs` for them. */
export function produce(sender: Sender, { partition, sequence, records }: Batch, timeoutMs: number): Request<number> {
  const { protocol, transactionalId, producerId, epoch } = sender;
  const allReplicas = -1;
  // The time is taken here, so that every attempt sends the same bytes.
  const nowMs = Date.now();

  async function writeFields(encoder: Encoder): Promise<Encoder> {
    const batch = await encodeBatch({
      records: records.map((record, offsetDelta) => encodeRecord({ ...record, offsetDelta })),
      lastOffsetDelta: records.length - 1,
      transactional: true,
      producerId,
      producerEpoch: epoch,
      firstSequence: sequence,
      firstTimestamp: nowMs,
      maxTimestamp: nowMs,
    });
    const partitions = arrayOf([new Encoder().writeInt32(partition).writeUVarIntBytes(batch.buffer)]);
    encoder.writeUVarIntString(transactionalId).writeInt16(allReplicas).writeInt32(timeoutMs);
    return encoder.writeEncoder(inTopic(partitions));
  }

  function readOffset(decoder: Decoder): number {
    // The answer has one topic with one partition. Their counts, the name and the number come before the error code.
    decoder.readUVarInt();
    decoder.readUVarIntString();
    decoder.readUVarInt();
    decoder.readInt32();
    throwErrorCode(decoder);
    return Number(decoder.readInt64().toString());
  }

  return flexibleRequest({ key: apiKeys.Produce, version: versions[protocol].Produce }, writeFields, readOffset);
}

/** Where a consumer group goes on in a partition. */
export interface GroupOffset {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
}

/** Writes the fields with which both kinds of commits of an offset end. */
function writeCommittedOffset(encoder: Encoder, { partition, offset }: GroupOffset): Encoder {
  // A consumer that assigns its partitions by itself has no generation, no member id and no instance id.
  encoder.writeInt32(none).writeUVarIntString("").writeUVarIntString(null);
  // The offset comes without the epoch of its leader, and without metadata.
  const committed = new Encoder().writeInt32(partition).writeInt64(offset).writeInt32(none).writeUVarIntString("");
  return encoder.writeEncoder(inTopic(arrayOf([committed])));
}

/** Commits an offset outside of any transaction. */
export const offsetCommit = (offset: GroupOffset): Request<void> =>
  flexibleRequest(
    { key: apiKeys.OffsetCommit, version: 8 },
    (encoder) => writeCommittedOffset(encoder.writeUVarIntString(offset.group), offset),
    readErrorsOfPartitions,
  );

export function txnOffsetCommit(sender: Sender, offset: GroupOffset): Request<void> {
  const { protocol, transactionalId, producerId, epoch } = sender;

  function writeFields(encoder: Encoder): Encoder {
    encoder.writeUVarIntString(transactionalId).writeUVarIntString(offset.group);
    return writeCommittedOffset(encoder.writeInt64(producerId).writeInt16(epoch), offset);
  }

  const api = { key: apiKeys.TxnOffsetCommit, version: versions[protocol].TxnOffsetCommit };
  return flexibleRequest(api, writeFields, readErrorsOfPartitions);
}

/** Commits or aborts the open transaction. Answers with the identity that the producer has from then on. */
export const endTxn = (sender: Sender, commits: boolean): Request<ProducerEpoch> =>
  flexibleRequest(
    { key: apiKeys.EndTxn, version: versions[sender.protocol].EndTxn },
    (encoder) => writeSender(encoder, sender).writeBoolean(commits),
    (decoder) => {
      if (sender.protocol === "v2") return readProducerEpoch(decoder);
      readError(decoder);
      return { producerId: sender.producerId, epoch: sender.epoch };
    },
  );

/**
 * Answers with the offset that the group has committed, or null if it has none. The request asks for a stable offset,
 * so the coordinator refuses it while a transaction that would change the offset is still open.
 */
export function offsetFetch(group: string, partition: number): Request<number | null> {
  const requiresStable = true;

  function readOffset(decoder: Decoder): number | null {
    skipThrottleTime(decoder);
    const [offset] = readPartitions(decoder, () => {
      const committed = Number(decoder.readInt64().toString());
      // The epoch of the leader and the metadata come before the error code.
      decoder.readInt32();
      decoder.readUVarIntString();
      throwErrorCode(decoder);
      return committed;
    });
    throwErrorCode(decoder);

    if (offset === undefined) throw new Error("the answer of Kafka's group coordinator holds no offset");
    return offset === none ? null : offset;
  }

  return flexibleRequest(
    { key: apiKeys.OffsetFetch, version: 7 },
    (encoder) =>
      encoder
        .writeUVarIntString(group)
        .writeEncoder(inTopic(arrayOfIntegers([partition])))
        .writeBoolean(requiresStable),
    readOffset,
  );
}
