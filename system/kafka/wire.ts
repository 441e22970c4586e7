// Single requests to one broker. The public parts of kafkajs choose their broker by themselves, so this
// uses only its inner codecs. That is why its version is exact.
import { createRequire } from "node:module";
import { pooledRequester, type Address, type Line } from "../../cluster/index.js";
import { framedLine } from "../common/framed-line.js";

interface Encoder {
  readonly buffer: Buffer;
  writeInt32(value: number): Encoder;
}

export interface Exchange {
  readonly request: { readonly apiKey: number; readonly apiVersion: number; encode(): Promise<Encoder> };
  /** `parse` throws if the decoded answer has an error code. */
  readonly response: { decode(body: Buffer): Promise<unknown>; parse?(answer: unknown): Promise<unknown> };
}

/** Rejects with the name of an error code as the message, or with the error of the connection. */
export type Query = (exchange: Exchange) => Promise<unknown>;

const codec = (name: string): unknown => createRequire(import.meta.url)(`kafkajs/src/protocol/${name}`);

/** A follower serves a fetch from version 11 on. Kafka 4 takes none below 4. */
const versions = { Produce: 7, Fetch: 4, ListOffsets: 2, Metadata: 6, CreateTopics: 3, AlterPartitionReassignments: 0 };
type Api = keyof typeof versions;

const { requests } = codec("requests") as {
  readonly requests: Record<Api, { protocol(chosen: { version: number }): (fields: object) => Exchange }>;
};
const frameOf = codec("request") as (parts: object) => Promise<Encoder>;
export const Encoder = codec("encoder") as new () => Encoder;

export const exchangeOf = (api: Api, fields: object, version = versions[api]): Exchange =>
  requests[api].protocol({ version })(fields);

const crc32C = codec("recordBatch/crc32C") as (bytes: Buffer) => number;

/** Where fields begin in a batch of records. Source: https://kafka.apache.org/43/implementation/message-format/ */
const inBatch = { length: 8, counted: 12, checksum: 17, checked: 21 } as const;

/** Makes a fetch of one partition reject a damaged batch. A broker leaves that check to its consumers, and kafkajs omits it. */
export function withChecksums({ request, response }: Exchange): Exchange {
  async function decode(body: Buffer): Promise<unknown> {
    // Only the topic's name and the list of aborted transactions vary in length.
    const abortedAt = 36 + body.readInt16BE(8);
    let rest = body.subarray(abortedAt + 8 + 16 * Math.max(0, body.readInt32BE(abortedAt)));
    while (rest.length >= inBatch.checked) {
      const end = inBatch.counted + rest.readUInt32BE(inBatch.length);
      // The limit of a fetch may cut its last batch, which kafkajs then drops.
      if (end > rest.length) break;
      if (crc32C(rest.subarray(inBatch.checked, end)) !== rest.readUInt32BE(inBatch.checksum))
        throw new Error("a batch of records has a wrong checksum");
      rest = rest.subarray(end);
    }
    return response.decode(body);
  }
  return { request, response: { ...response, decode } };
}

/** The length and the correlation id. */
const headerBytes = 8;

export async function openBroker(address: Address, signal: AbortSignal): Promise<Line<Exchange, unknown>> {
  const line = await framedLine(address, signal, (head) => 4 + head.readInt32BE());
  const query: Query = async ({ request, response }) => {
    const { buffer } = await frameOf({ correlationId: 0, clientId: "minos", request });
    const answer = await response.decode((await line.query(buffer)).subarray(headerBytes));
    await response.parse?.(answer).catch((error: unknown) => {
      const { type } = error as { readonly type?: string };
      throw type === undefined ? error : new Error(type);
    });
    return answer;
  };
  return { socket: line.socket, query };
}

const ask = pooledRequester(openBroker);

/** For requests outside of the history, which may be sent twice. */
export const adminAt =
  (address: Address, signal: AbortSignal): Query =>
  (exchange) =>
    ask(address, exchange, signal);
