// What gRPC adds to HTTP/2 (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md): messages, statuses and methods.
import { unzipSync } from "node:zlib";
import { valuesOfProtobuf } from "./protobuf.js";
import { valuesIfReadable } from "./protocol.js";

export const isGrpc = (contentType = ""): boolean => /^application\/grpc(?:$|[+;])/.test(contentType);

/** The kind of a call, such as "gRPC shop.v1.Orders/Create". */
export const kindOfCall = (path: string): string => `gRPC ${path.slice(1, 160)}`;

/** The wire does not say what a method does, but these verbs are the convention for one that only reads (https://aip.dev/130). */
export const isReadingCall = (kind: string): boolean =>
  /^gRPC [\w.]+\/(?:Batch)?(?:Get|List|Search|Watch)(?![a-z])(?!\w*(?:Or|And)[A-Z])/.test(kind);

const statusNames = `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED
  RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED`.split(
  /\s+/,
);

export function summaryOfStatus(status: string | undefined): string {
  const name = statusNames[Number(status ?? Number.NaN)] ?? "UNKNOWN";
  return name === "OK" ? name : `error ${name}`;
}

const prefixLength = 5;
/** Only the start of a longer message is searched, and only as text. */
const maxKeptBytes = 262_144;

/** Cuts the data that one side sends on a stream into messages, and keeps their values. */
export class GrpcMessages {
  /** How many messages are complete. */
  count = 0;
  #values: readonly string[] = [];
  #kept: Buffer = Buffer.alloc(0);
  #receivedLength = 0;

  /** Returns whether the data has completed a message. */
  add(data: Buffer): boolean {
    const countBefore = this.count;

    for (let rest = data; rest.length > 0;) {
      const part = rest.subarray(0, this.#expectedLength() - this.#receivedLength);
      rest = rest.subarray(part.length);
      this.#receivedLength += part.length;
      if (this.#kept.length < maxKeptBytes) this.#kept = Buffer.concat([this.#kept, part]);
      if (this.#receivedLength === this.#expectedLength()) this.#complete();
    }
    return this.count > countBefore;
  }

  /** Returns the values of the messages that were completed since the last call. */
  takeValues(): readonly string[] {
    const values = this.#values;
    this.#values = [];
    return values;
  }

  #expectedLength(): number {
    return prefixLength + (this.#kept.length < prefixLength ? 0 : this.#kept.readUInt32BE(1));
  }

  #complete(): void {
    const isCompressed = this.#kept[0] === 1;
    const bytes = this.#kept.subarray(prefixLength);
    const read = () => valuesOfProtobuf(isCompressed ? unzipSync(bytes, { maxOutputLength: maxKeptBytes }) : bytes);

    this.#values = [...this.#values, ...(valuesIfReadable(read) ?? [])];
    this.#kept = Buffer.alloc(0);
    this.#receivedLength = 0;
    this.count += 1;
  }
}
