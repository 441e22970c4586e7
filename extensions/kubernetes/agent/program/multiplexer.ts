// Carries many streams over the one connection between Minos and an agent.
//
// A port-forward for each stream would cost two TLS handshakes each time, and could not be opened while the machine is
// cut off. HTTP/2 would do, but its servers end a session whose streams are reset as often as the clients of a test
// give up their connections.
//
// A frame has a type (1 byte), the number of its stream (4 bytes), and the length of its payload (4 bytes). Both ends
// send heartbeats, and close a connection that has been silent for too long.
import { Duplex } from "node:stream";

const frameTypes = ["open", "data", "end", "close", "pause", "resume", "heartbeat"] as const;
type FrameType = (typeof frameTypes)[number];

const headerBytes = 9;
const heartbeatEveryMs = 1_000;
/** Silence is counted in heartbeats, so that an end that has itself stood still does not blame the other one. */
export const maxSilentHeartbeats = 20;

class Stream extends Duplex {
  #isPausedByPeer = false;
  #hasPausedPeer = false;
  #finishWrite: (() => void) | null = null;

  constructor(private readonly send: (type: FrameType, payload?: Buffer) => void) {
    super();
  }

  receive(type: FrameType, payload: Buffer): void {
    if (type === "data" && !this.push(payload) && !this.#hasPausedPeer) {
      this.#hasPausedPeer = true;
      this.send("pause");
    }
    if (type === "pause") this.#isPausedByPeer = true;
    if (type === "resume" || type === "close") this.#resumeWrites();
    if (type === "end" || type === "close") this.push(null);
    if (type !== "close") return;

    // The reader still gets what has arrived before the close.
    if (this.readableLength === 0 && this.readableFlowing !== true) this.resume();
    if (this.readableEnded) this.destroy();
    else this.once("end", () => this.destroy());
  }

  #resumeWrites(): void {
    const finishWrite = this.#finishWrite;
    this.#isPausedByPeer = false;
    this.#finishWrite = null;
    finishWrite?.();
  }

  override _read(): void {
    if (this.#hasPausedPeer) this.send("resume");
    this.#hasPausedPeer = false;
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.send("data", chunk);
    if (this.#isPausedByPeer) this.#finishWrite = done;
    else done();
  }

  override _final(done: () => void): void {
    this.send("end");
    done();
  }

  override _destroy(_error: Error | null, done: () => void): void {
    this.send("close");
    done();
  }
}

export class Multiplexer<Request> {
  /** Resolves when the connection is gone. All its streams are closed then. */
  readonly closed: Promise<void>;
  readonly #streams = new Map<number, Stream>();
  #lastId = 0;
  #unread: Buffer = Buffer.alloc(0);
  #silentHeartbeats = 0;

  /** Only one end may open streams. The other end gets them through `onOpen`. */
  constructor(
    private readonly connection: Duplex,
    private readonly onOpen?: (request: Request, stream: Duplex) => void,
  ) {
    const timer = setInterval(() => this.#beat(), heartbeatEveryMs);
    connection.on("data", (chunk: Buffer) => this.#read(chunk));
    connection.on("error", () => this.close());
    connection.on("end", () => this.close());

    this.closed = new Promise((resolve) => {
      connection.once("close", () => {
        clearInterval(timer);
        for (const stream of this.#streams.values()) stream.destroy();
        resolve();
      });
    });
  }

  open(request: Request): Duplex {
    this.#lastId += 1;
    const stream = this.#addStream(this.#lastId);
    this.#send("open", this.#lastId, Buffer.from(JSON.stringify(request)));
    return this.connection.destroyed ? stream.destroy() : stream;
  }

  close(): void {
    this.connection.destroy();
  }

  #beat(): void {
    this.#silentHeartbeats += 1;
    if (this.#silentHeartbeats > maxSilentHeartbeats) this.close();
    else this.#send("heartbeat", 0);
  }

  #addStream(id: number): Stream {
    const stream = new Stream((type, payload) => this.#send(type, id, payload));
    this.#streams.set(id, stream);
    stream.once("close", () => this.#streams.delete(id));
    return stream;
  }

  #send(type: FrameType, id: number, payload: Buffer = Buffer.alloc(0)): void {
    if (this.connection.destroyed) return;

    const header = Buffer.allocUnsafe(headerBytes);
    header.writeUInt8(frameTypes.indexOf(type), 0);
    header.writeUInt32BE(id, 1);
    header.writeUInt32BE(payload.length, 5);

    // The frames of one turn of the event loop leave together, because each write passes three servers of Kubernetes.
    if (this.connection.writableCorked === 0) {
      this.connection.cork();
      setImmediate(() => this.connection.uncork());
    }
    this.connection.write(Buffer.concat([header, payload]));
  }

  #read(chunk: Buffer): void {
    this.#silentHeartbeats = 0;
    this.#unread = Buffer.concat([this.#unread, chunk]);

    while (this.#unread.length >= headerBytes) {
      const frameBytes = headerBytes + this.#unread.readUInt32BE(5);
      if (this.#unread.length < frameBytes) return;

      const type = frameTypes[this.#unread.readUInt8(0)];
      const id = this.#unread.readUInt32BE(1);
      const payload = this.#unread.subarray(headerBytes, frameBytes);
      this.#unread = this.#unread.subarray(frameBytes);

      if (type === undefined) return this.close();
      if (type === "open") this.onOpen?.(JSON.parse(payload.toString()) as Request, this.#addStream(id));
      else this.#streams.get(id)?.receive(type, payload);
    }
  }
}

/** Copies bytes both ways. When one side closes, the other one is closed after it has written what it holds. */
export function splice(left: Duplex, right: Duplex): void {
  const forward = (from: Duplex, to: Duplex): void => {
    from.pipe(to);
    from.on("error", () => undefined);
    from.once("close", () => to.end(() => to.destroy()));
  };

  forward(left, right);
  forward(right, left);
}
