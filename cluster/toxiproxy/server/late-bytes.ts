// The toxic `late`, which only the built-in server has. It takes the next bytes of one direction out of a proxy's
// traffic, and delivers them on their own connections when the toxic is removed (nemesis/faults/late-messages.ts).
//
//   sender     -- bytes --x reset      -- a new connection, which passes ------------->
//   proxy      |- collect -|-------------------- held ---------------------|
//   receiver   -- the old connection stays open, and is silent -------------- bytes, end
//
// The bytes are taken behind all other toxics, so that no later cut can drop them or close their receiver's socket.
import type { Socket } from "node:net";
import type { StreamCounters } from "./counters.js";
import { reset } from "./forwarder.js";
import type { StageHost } from "./stage.js";

/** The bytes that are held for the receiver of one connection. */
export class LateBytes {
  readonly #chunks: Buffer[] = [];
  /** Called after the delivery. It is set if the end of the stream waits behind the bytes. */
  afterDelivery = (): void => undefined;
  isHolding = true;

  constructor(
    readonly sender: Socket,
    readonly receiver: Socket,
    private readonly counters: StreamCounters,
    private readonly host: StageHost,
  ) {}

  /** Keeps a copy of the bytes. */
  add(bytes: Buffer): void {
    this.#chunks.push(Buffer.from(bytes));
    this.counters.lateHeldBytes += bytes.length;
    this.host.held(bytes.length);
  }

  deliver(): void {
    const bytes = Buffer.concat(this.#chunks.splice(0));
    this.isHolding = false;
    this.host.held(-bytes.length);

    const count = (hasArrived: boolean): void => {
      this.counters.lateHeldBytes -= bytes.length;
      if (hasArrived) this.counters.lateDeliveredBytes += bytes.length;
    };
    // The kernel would accept a write for a receiver that has hung up, but nobody would read it.
    if (this.receiver.readyState === "open") this.receiver.write(bytes, (error) => count(!error));
    else count(false);
    this.afterDelivery();
  }
}

/** One toxic `late`. It collects for `collectMs` from the first byte on, so an idle proxy waits for its next message. */
export class LateCollector {
  readonly #collected: LateBytes[] = [];
  #timer: NodeJS.Timeout | undefined;
  isCollecting = true;

  constructor(private readonly collectMs: number) {}

  add(late: LateBytes): void {
    this.#collected.push(late);
    this.#timer ??= setTimeout(() => this.#resetSenders(), this.collectMs);
  }

  /** Whether bytes are held for this socket, which must then stay open. */
  holdsFor(socket: Socket): boolean {
    return this.#collected.some(({ receiver }) => receiver === socket);
  }

  deliver(): void {
    clearTimeout(this.#timer);
    for (const late of this.#collected) late.deliver();
  }

  #resetSenders(): void {
    this.isCollecting = false;
    for (const { sender } of this.#collected) reset(sender);
  }
}
