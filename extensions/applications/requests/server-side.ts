// The server's side of a relayed connection (relayed-connection.ts), where a request can get an error in place of its answer.
//
// Most protocols answer the requests of a connection in their order. So a request that is to be refused waits for its turn,
// and those behind it wait too. Its refusal (protocols/refusal.ts) then has the server to itself:
//
//   caller   A B C                        answer to A                              error for B     answer to C
//   server   A       ──►  answer to A     substitute for B  ──►  its failure       C  ──►  answer to C
import type { Socket } from "node:net";
import type { AskServer, Refusal, RefusalOutcome } from "./protocols/refusal.js";

/** A caller may send a request in pieces, as the head and the body of HTTP. The first piece waits this long for the rest. */
const restOfFrameMs = 20;

export interface RefusedRequest {
  readonly refusal: Refusal;
  /** How many earlier answers the caller still lacks, or -1 if nobody knows that any more. */
  readonly position: () => number;
  /** Is called just before the caller gets the answer, or when the server gets the request after all. */
  readonly onOutcome: (isRefused: boolean) => void;
}

type Waiting = (() => void) | (RefusedRequest & { readonly replaced: Buffer });

const noBytes: Buffer = Buffer.alloc(0);

export class ServerSide {
  /** The beginning of a frame, which is kept back so that its request can still be refused. */
  #kept = noBytes;
  #keptTimer: NodeJS.Timeout | undefined;
  /** The first entry is always a refusal. */
  readonly #waiting: Waiting[] = [];
  /** While a refusal is carried out, this has what the server has sent, and the function that awaits more. */
  #exchange: { received: Buffer; onReceived: () => void } | null = null;

  #rewrite: RefusalOutcome["rewrite"];

  /** `deliver` gets the bytes that are meant for the caller. */
  constructor(
    private readonly socket: Socket,
    private readonly deliver: (bytes: Buffer) => void,
  ) {
    socket.on("data", (bytes: Buffer) => this.#receive(bytes));
  }

  /** How many of the bytes that were written have not been sent, and could be replaced. */
  get keptLength(): number {
    return this.#kept.length;
  }

  /** Sends bytes of the caller. The last `unfinishedLength` of all that were written are no complete frame yet. */
  write(bytes: Buffer, unfinishedLength = 0): void {
    const unsent = this.#kept.length === 0 ? bytes : Buffer.concat([this.#kept, bytes]);
    const sentLength = unfinishedLength > unsent.length ? unsent.length : unsent.length - unfinishedLength;
    this.#kept = unsent.subarray(sentLength);

    if (sentLength > 0) {
      clearTimeout(this.#keptTimer);
      this.#keptTimer = undefined;
      this.#inTurn(() => this.#send(unsent.subarray(0, sentLength)));
    }
    if (this.#kept.length > 0) this.#keptTimer ??= setTimeout(() => this.write(noBytes), restOfFrameMs);
  }

  /** Calls `end` when all that was written has been sent. */
  afterWrites(end: () => void): void {
    this.write(noBytes);
    this.#inTurn(end);
  }

  /** Like `write`, for bytes that end with a request which is to be refused. */
  refuse(bytes: Buffer, request: RefusedRequest): void {
    this.write(bytes, request.refusal.length);
    this.#waiting.push({ ...request, replaced: this.#kept });
    this.#kept = noBytes;
    clearTimeout(this.#keptTimer);
    this.#keptTimer = undefined;
    // The conversation knows the request only when it has read all of these bytes.
    queueMicrotask(() => this.#advance());
  }

  #inTurn(action: () => void): void {
    if (this.#waiting.length === 0) action();
    else this.#waiting.push(action);
  }

  #send(bytes: Buffer): void {
    try {
      if (this.socket.writable) this.socket.write(this.#rewrite?.(bytes) ?? bytes);
    } catch {
      // Bytes that cannot be rewritten would mean something else to the server.
      this.socket.destroy();
    }
  }

  #receive(bytes: Buffer): void {
    if (this.#exchange === null) {
      this.deliver(bytes);
      return this.#advance();
    }
    this.#exchange.received = Buffer.concat([this.#exchange.received, bytes]);
    this.#exchange.onReceived();
  }

  #advance(): void {
    for (let [next] = this.#waiting; next !== undefined && this.#exchange === null; [next] = this.#waiting) {
      if (typeof next === "function") {
        this.#waiting.shift();
        next();
      } else if (next.position() <= 0 && this.socket.writable) {
        // If the server says something unforeseen, its state is unknown, and only a closed connection is honest.
        this.#carryOut(next).catch(() => this.socket.destroy());
      } else return;
    }
  }

  async #carryOut({ refusal, replaced, position, onOutcome }: Exclude<Waiting, () => void>): Promise<void> {
    const exchange = { received: noBytes, onReceived: (): void => undefined };
    this.#exchange = exchange;

    const ask: AskServer = async (request, lengthOfAnswer) => {
      this.#send(request);
      let length = lengthOfAnswer(exchange.received);
      for (; length === null; length = lengthOfAnswer(exchange.received))
        await new Promise<void>((resolve) => {
          exchange.onReceived = resolve;
        });

      const answer = exchange.received.subarray(0, length);
      exchange.received = exchange.received.subarray(length);
      return answer;
    };
    const outcome = position() === 0 ? await refusal.carryOut(replaced, ask) : null;

    this.#exchange = null;
    this.#rewrite = outcome?.rewrite ?? this.#rewrite;
    this.#waiting.shift();
    onOutcome(outcome?.isRefused === true);
    if (outcome === null) this.#send(replaced);

    const forCaller = Buffer.concat([outcome?.answer ?? noBytes, exchange.received]);
    if (forCaller.length > 0) this.deliver(forCaller);
    if (outcome?.closesConnection === true) this.socket.destroySoon();
    else this.#advance();
  }
}
