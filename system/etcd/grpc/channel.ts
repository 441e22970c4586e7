// gRPC calls over one connection of HTTP/2 (RFC 9113). A call needs at most one write to the socket, and
// nothing is ever sent twice. `@grpc/grpc-js` needs ten times the processor time, more than etcd itself.
import type { Socket } from "node:net";
import { openSocket, textOf, type Address } from "../../../cluster/index.js";
import { decodeHeaders, encodeHeaders } from "./hpack.js";
import { encode, Message, type Fields } from "./protobuf.js";

const frame = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, window: 8, continuation: 9 } as const;
const flag = { acknowledge: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const;
const setting = { tableSize: 1, initialWindow: 4 } as const;
const headBytes = 9;
const maxPayloadBytes = 16_384;
const firstWindow = 65_535;
const largeWindow = 2 ** 30;
const lastStream = 2 ** 31 - 1;
/** etcd refuses requests above 1.5 MiB, and Minos asks for single keys. */
const maxAnswerBytes = 16 * 2 ** 20;
/** The server pings after each request, unless a ping is open. A prompt answer would double the work of both. */
const pingsEveryMs = 1_000;

const statusNames = (
  "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED " +
  "FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED"
).split(" ");

interface Call {
  readonly stream: number;
  /** The part of the request that the server has no room for yet. */
  unsent: Buffer;
  /** Bytes that the stream has sent, minus those that the server has allowed beyond its first window. */
  used: number;
  answer: Buffer | null;
  readonly onStream: ((piece: Buffer) => void) | undefined;
  resolve(answer: Message): void;
  reject(error: Error): void;
}

export class Channel {
  /** The calls of one turn of the event loop leave together, at its end. */
  gathersCalls = false;
  readonly #calls = new Map<number, Call>();
  readonly #headers = new Map<string, Buffer>();
  /** Frames for the next write. */
  #out: Buffer[] = [];
  #unread: Buffer | null = null;
  /** A block of headers that further frames continue. */
  #block: { readonly bytes: Buffer; readonly ends: boolean } | null = null;
  /** The last trailers that said OK. Nearly all are the same bytes. */
  #okBlock: Buffer | null = null;
  #nextStream = 1;
  #window = firstWindow;
  #streamWindow = firstWindow;
  #received = 0;
  #ping: Buffer | null = null;
  #pingedAtMs = 0;
  #isGoing = false;
  #onSettings = (): void => undefined;

  private constructor(
    readonly socket: Socket,
    private readonly authority: string,
  ) {}

  /** Resolves when the server has answered, because a proxy or a paused process accepts connections too. */
  static async open(address: Address, signal: AbortSignal): Promise<Channel> {
    let fail: (error: Error) => void = () => undefined;
    const socket = await openSocket(address, signal, {
      onBytes: (bytes) => channel.#receive(bytes),
      onEnd(error) {
        fail(error);
        for (const call of channel.#calls.values()) call.reject(new Error("Connection dropped", { cause: error }));
      },
    });
    const channel: Channel = new Channel(socket, textOf(address));
    const giveUp = (): void => void socket.destroy(signal.reason as Error);
    signal.addEventListener("abort", giveUp, { once: true });
    await new Promise<void>((resolve, reject) => {
      channel.#onSettings = resolve;
      fail = reject;
      channel.#greet();
    }).finally(() => signal.removeEventListener("abort", giveUp));
    return channel;
  }

  /** False if the connection has ended, or the server takes no more calls on it. */
  get isOpen(): boolean {
    return this.socket.writable && !this.#isGoing && this.#nextStream < lastStream;
  }

  /**
   * Sends a request. `method` is a path such as `/etcdserverpb.KV/Put`.
   * Rejects with the server's status, such as `UNAVAILABLE: etcdserver: no leader`, or when the connection ends.
   * For a method that streams, `onStream` gets each piece and must copy what it keeps. The answer is then empty.
   */
  call(method: string, request: Fields, onStream?: Call["onStream"]): Promise<Message> {
    if (!this.isOpen) return Promise.reject(new Error("Connection dropped"));
    const bytes = encode(request);
    const unsent = Buffer.allocUnsafe(5 + bytes.length);
    // The message is not compressed.
    unsent.writeUInt32BE(bytes.length, unsent.writeUInt8(0));
    unsent.set(bytes, 5);
    return new Promise((resolve, reject) => {
      const call: Call = { stream: this.#nextStream, unsent, used: 0, answer: null, onStream, resolve, reject };
      this.#nextStream += 2;
      this.#calls.set(call.stream, call);
      if (this.gathersCalls && this.#out.length === 0) setImmediate(() => this.#flush());
      if (this.#ping !== null && performance.now() - this.#pingedAtMs >= pingsEveryMs) this.#answerPing();
      this.#queue(frame.headers, flag.endHeaders, call.stream, this.#headersOf(method));
      this.#queueData(call);
      if (!this.gathersCalls) this.#flush();
    });
  }

  #greet(): void {
    const settings = Buffer.alloc(12);
    settings.writeUInt16BE(setting.tableSize, 0);
    settings.writeUInt32BE(largeWindow, settings.writeUInt16BE(setting.initialWindow, 6));
    this.#out.push(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#queue(frame.settings, 0, 0, settings);
    this.#allow(largeWindow);
    this.#flush();
  }

  #headersOf(path: string): Buffer {
    let block = this.#headers.get(path);
    if (block === undefined) {
      const request = { ":method": "POST", ":scheme": "http", ":path": path, ":authority": this.authority };
      block = encodeHeaders({ ...request, "content-type": "application/grpc", te: "trailers" });
      this.#headers.set(path, block);
    }
    return block;
  }

  #answerPing(): void {
    if (this.#ping === null) return;
    this.#queue(frame.ping, flag.acknowledge, 0, this.#ping);
    [this.#ping, this.#pingedAtMs] = [null, performance.now()];
  }

  #queueData(call: Call): void {
    for (;;) {
      const room = Math.min(call.unsent.length, maxPayloadBytes, this.#window, this.#streamWindow - call.used);
      if (room <= 0) return;
      const isLast = room === call.unsent.length;
      this.#queue(
        frame.data,
        isLast ? flag.endStream : 0,
        call.stream,
        isLast ? call.unsent : call.unsent.subarray(0, room),
      );
      call.unsent = isLast ? nothing : call.unsent.subarray(room);
      call.used += room;
      this.#window -= room;
    }
  }

  /** Lets the server send so many more bytes. */
  #allow(bytes: number): void {
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(bytes);
    this.#queue(frame.window, 0, 0, increment);
  }

  #queue(type: number, flags: number, stream: number, payload: Buffer): void {
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt32BE(256 * payload.length + type, 0);
    head.writeUInt32BE(stream, head.writeUInt8(flags, 4));
    this.#out.push(head, payload);
  }

  #flush(): void {
    if (this.#out.length === 0) return;
    this.socket.write(Buffer.concat(this.#out));
    this.#out = [];
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#unread === null ? chunk : Buffer.concat([this.#unread, chunk]);
    let at = 0;
    while (at + headBytes <= bytes.length) {
      const head = bytes.readUInt32BE(at);
      const end = at + headBytes + (head >>> 8);
      if (head >>> 8 > maxPayloadBytes) throw new Error("the server does not speak HTTP/2");
      if (end > bytes.length) break;
      const stream = bytes.readUInt32BE(at + 5) & lastStream;
      this.#take(head & 0xff, bytes.readUInt8(at + 4), stream, bytes.subarray(at + headBytes, end));
      at = end;
    }
    this.#unread = at === bytes.length ? null : Buffer.from(bytes.subarray(at));
    // A server that stops waits for this answer.
    if (this.#isGoing) this.#answerPing();
    this.#flush();
  }

  #take(type: number, flags: number, stream: number, payload: Buffer): void {
    const call = this.#calls.get(stream);
    if (type === frame.data) this.#takeData(call, flags, payload);
    else if (type === frame.headers || type === frame.continuation) this.#takeHeaders(call, type, flags, payload);
    else if (type === frame.window) {
      const more = payload.readUInt32BE(0) & lastStream;
      if (stream === 0) this.#window += more;
      else if (call !== undefined) call.used -= more;
      for (const one of this.#calls.values()) this.#queueData(one);
    } else if (type === frame.reset) this.#end(call, new Error(`RST_STREAM with code ${payload.readUInt32BE(0)}`));
    else if (type === frame.goAway) this.#goAway(payload.readUInt32BE(0) & lastStream);
    else if ((flags & flag.acknowledge) !== 0) return;
    else if (type === frame.settings) this.#takeSettings(payload);
    else if (type === frame.ping) {
      if (this.gathersCalls && this.#out.length === 0) setImmediate(() => this.#flush());
      this.#answerPing();
      this.#ping = Buffer.from(payload);
    }
  }

  #takeSettings(payload: Buffer): void {
    for (let at = 0; at + 6 <= payload.length; at += 6)
      if (payload.readUInt16BE(at) === setting.initialWindow) this.#streamWindow = payload.readUInt32BE(at + 2);
    this.#queue(frame.settings, flag.acknowledge, 0, nothing);
    for (const call of this.#calls.values()) this.#queueData(call);
    this.#onSettings();
  }

  #takeData(call: Call | undefined, flags: number, payload: Buffer): void {
    this.#received += payload.length;
    if (this.#received > largeWindow / 2) {
      this.#allow(this.#received);
      this.#received = 0;
    }
    if (call === undefined) return;
    const content = contentOf(flags & flag.padded, payload);
    call.onStream?.(content);
    call.answer = call.onStream === undefined ? Buffer.concat([call.answer ?? nothing, content]) : emptyMessage;
    if (call.answer.length > maxAnswerBytes) throw new Error(`an answer has more than ${maxAnswerBytes} bytes`);
    if ((flags & flag.endStream) !== 0) this.#end(call, new Error("the answer has no status"));
  }

  #takeHeaders(call: Call | undefined, type: number, flags: number, payload: Buffer): void {
    const before = type === frame.continuation ? this.#block : null;
    const bytes = before === null ? contentOf(flags, payload) : Buffer.concat([before.bytes, payload]);
    const ends = before?.ends ?? (flags & flag.endStream) !== 0;
    this.#block = (flags & flag.endHeaders) === 0 ? { bytes: Buffer.from(bytes), ends } : null;
    if (this.#block !== null || !ends || call === undefined) return;
    const { answer } = call;
    const isWhole =
      answer !== null && answer.length >= 5 && answer[0] === 0 && answer.readUInt32BE(1) === answer.length - 5;
    this.#end(
      call,
      this.#errorIn(bytes) ?? (isWhole ? new Message(answer, 5) : new Error("the answer is not one message")),
    );
  }

  #errorIn(trailers: Buffer): Error | null {
    if (this.#okBlock?.equals(trailers) === true) return null;
    const headers = decodeHeaders(trailers);
    const status = headers.get("grpc-status") ?? "no status";
    if (status !== "0")
      return new Error(`${statusNames[Number(status)] ?? status}: ${unescape(headers.get("grpc-message") ?? "")}`);
    this.#okBlock = Buffer.from(trailers);
    return null;
  }

  #goAway(lastTaken: number): void {
    this.#isGoing = true;
    for (const call of this.#calls.values())
      if (call.stream > lastTaken) this.#end(call, new Error("Connection dropped: GOAWAY"));
    if (this.#calls.size === 0) this.socket.destroy();
  }

  #end(call: Call | undefined, result: Message | Error): void {
    if (call === undefined) return;
    this.#calls.delete(call.stream);
    if (result instanceof Error) call.reject(result);
    else call.resolve(result);
    // An open connection would delay a server that stops.
    if (this.#isGoing && this.#calls.size === 0) this.socket.destroy();
  }
}

const nothing = Buffer.alloc(0);
const emptyMessage = Buffer.alloc(5);

/** A frame's payload without padding and priority. */
function contentOf(flags: number, payload: Buffer): Buffer {
  if ((flags & (flag.padded | flag.priority)) === 0) return payload;
  const padding = (flags & flag.padded) === 0 ? null : payload.readUInt8(0);
  const from = (padding === null ? 0 : 1) + ((flags & flag.priority) === 0 ? 0 : 5);
  return payload.subarray(from, payload.length - (padding ?? 0));
}
