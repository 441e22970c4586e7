// Puts the TCP segments that program/capture.c has seen at one server together into the bytes of its connections.
//
// The capture sees a segment before any packet filter does. So the segments of a side come in their order, and a
// retransmission only repeats bytes. If bytes are missing all the same, the connection is joined again at a later request.
import { join } from "node:path";
import { packageInfo } from "../../../common/index.js";
import type { DirectedLink } from "../../../cluster/index.js";
import { Conversation } from "./conversation.js";
import { monotonicMs } from "./packet-order.js";
import type { Side } from "./protocols/protocol.js";
import type { RequestTrace } from "./trace.js";

export const captureProgram = (): string =>
  join(packageInfo().root, "extensions/applications/requests/program", `capture-${process.arch}`);

/** The size of the `Header` of capture.c, which precedes each packet. */
const headerLength = 16;
const flags = { fin: 0x01, syn: 0x02, reset: 0x04, ack: 0x10 };
const maxConnections = 5_000;

interface Stream {
  conversation: Conversation;
  /** The sequence number of the next new byte of each side. */
  readonly expected: Partial<Record<Side, number>>;
}

export class SegmentReader {
  #unread: Buffer = Buffer.alloc(0);
  /** When the latest packet was seen. Its stamp is not exact, and must not put it before an earlier one of this capture. */
  #latestMs = -Infinity;
  readonly #streams = new Map<string, Stream>();

  /** `linksByAddress` has the link of each caller of the server, by the caller's IP addresses. */
  constructor(
    private readonly trace: RequestTrace,
    private readonly linksByAddress: ReadonlyMap<string, DirectedLink>,
  ) {}

  /** Takes the next output of the program. */
  read(output: Buffer): void {
    let unread = Buffer.concat([this.#unread, output]);
    while (unread.length >= headerLength && unread.length >= headerLength + unread.readUInt32LE(8)) {
      const end = headerLength + unread.readUInt32LE(8);
      const packet = unread.subarray(headerLength, end);
      const side = unread.readUInt32LE(12) === 1 ? "server" : "caller";
      // A step of the wall clock can put a stamp into the future, where its packet would hold up all later ones.
      const stampMs = Math.min(monotonicMs(), Number(unread.readBigInt64LE(0)) / 1e6);
      const seenMs = Math.max(this.#latestMs, stampMs);

      this.#latestMs = seenMs;
      this.trace.packets.add(seenMs, () => this.#readPacket(packet, side, monotonicMs() - seenMs));
      unread = unread.subarray(end);
    }
    this.#unread = unread;
  }

  close(): void {
    this.trace.packets.flush();
    for (const key of this.#streams.keys()) this.#end(key);
  }

  #readPacket(packet: Buffer, side: Side, ageMs: number): void {
    const address = (side === "caller" ? packet.subarray(12, 16) : packet.subarray(16, 20)).join(".");
    const link = this.linksByAddress.get(address);
    if (link === undefined) return;

    const segment = packet.subarray(4 * (packet.readUInt8(0) & 0xf));
    const ports = [segment.readUInt16BE(0), segment.readUInt16BE(2)];
    const key = `${address} ${(side === "caller" ? ports : ports.toReversed()).join(" ")}`;
    const has = (flag: keyof typeof flags): boolean => (segment.readUInt8(13) & flags[flag]) !== 0;
    if (side === "caller" && has("syn") && !has("ack")) this.#begin(key, new Conversation(this.trace, link));

    const payload = segment.subarray(4 * (segment.readUInt8(12) >> 4));
    if (payload.length > 0) {
      const stream = this.#streams.get(key) ?? this.#begin(key, new Conversation(this.trace, link, true));
      const news = this.#newBytesOf(payload, segment.readUInt32BE(4), { stream, side, link });
      if (news.length > 0) stream.conversation.read(side, news, ageMs);
    }

    // A caller that has ended its side may still get an answer.
    if (has("reset") || (has("fin") && side === "server")) this.#end(key);
  }

  #newBytesOf(
    payload: Buffer,
    sequence: number,
    { stream, side, link }: { stream: Stream; side: Side; link: DirectedLink },
  ): Buffer {
    // Sequence numbers wrap around, so their difference is taken in 32 bits.
    const repeatedLength = ((stream.expected[side] ?? sequence) - sequence) | 0;
    if (repeatedLength < payload.length) stream.expected[side] = sequence + payload.length;
    if (repeatedLength >= 0) return payload.subarray(repeatedLength);

    stream.conversation.giveUpUnanswered();
    stream.conversation = new Conversation(this.trace, link, true);
    return payload;
  }

  #begin(key: string, conversation: Conversation): Stream {
    const [oldest = key] = this.#streams.keys();
    if (this.#streams.size >= maxConnections) this.#end(oldest);
    this.#end(key);

    const stream = { conversation, expected: {} };
    this.#streams.set(key, stream);
    return stream;
  }

  #end(key: string): void {
    this.#streams.get(key)?.conversation.giveUpUnanswered();
    this.#streams.delete(key);
  }
}
