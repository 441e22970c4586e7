// One connection through the relay between two services, and the ways to break it (history/requests.ts).
//
// Each break is something that a network can do: the bytes of a side arrive in their order, up to some place, and the
// rest comes late or never. That holds wherever the decoder believes a request to end.
// An error answer is what a server can do, and server-side.ts carries it out.
import { connect, type Socket } from "node:net";
import type { RequestBreakage, ServerError } from "../../../history/index.js";
import type { Address } from "../../../cluster/index.js";
import type { Conversation, Passage } from "./conversation.js";
import type { Side } from "./protocols/protocol.js";
import { errorsOf } from "./protocols/refusal.js";
import { ServerSide } from "./server-side.js";

/** The first bytes of an answer may only acknowledge the request, which a server may cancel if its caller leaves. */
const answerGraceMs = 50;
/** The rest of a request that the decoder cannot read arrives within this time. */
const requestGraceMs = 20;
/** How long a server may take to answer a request that is delivered late. */
const lateAnswerMs = 1_000;

export interface Break {
  readonly how: RequestBreakage;
  /** Whether the request or the answer that is hit still gets through. */
  readonly passes: boolean;
  /** For how long a silence lasts, or a request is held. Without this, that lasts until `release`. */
  readonly forMs?: number | undefined;
  /** For `error-answer`, one of the passage's `errors`. The default is the first. */
  readonly error?: ServerError | undefined;
  /** For `error-answer`, which may turn out to be impossible, this is called when the caller does get the error. */
  readonly onRefused?: (() => void) | undefined;
}

const otherSide = { caller: "server", server: "caller" } as const;

export class RelayedConnection {
  /** Resolves when both sides are closed. */
  readonly closed: Promise<void>;
  lastBytesMs = performance.now();
  readonly #sockets: Readonly<Record<Side, Socket>>;
  readonly #serverSide: ServerSide;
  /** While nothing passes, this has the writes and closes that will follow. Otherwise it is null. */
  #withheld: (() => void)[] | null = null;
  /** The break that is in force. Only a silence ever ends. */
  #broken: RequestBreakage | null = null;
  #timer: NodeJS.Timeout | undefined;

  /** Forwards `caller` to `target`. `choose` says for each request and each answer whether to break it. */
  constructor(
    caller: Socket,
    target: Address,
    readonly conversation: Conversation,
    private readonly choose: (passage: Passage) => Break | null,
  ) {
    this.#sockets = { caller, server: connect({ ...target, noDelay: true, allowHalfOpen: true }) };
    this.#serverSide = new ServerSide(this.#sockets.server, (bytes) => this.#onBytes("server", bytes));
    caller.on("data", (bytes: Buffer) => this.#onBytes("caller", bytes));
    this.closed = Promise.all([this.#follow("caller"), this.#follow("server")]).then(() => {
      clearTimeout(this.#timer);
      return conversation.giveUpUnanswered();
    });
  }

  get isBroken(): boolean {
    return this.#broken !== null;
  }

  /** Lets nothing pass any more, because the caller is about to be killed. */
  freeze(): void {
    this.#broken = "caller-killed";
    this.#withheld ??= [];
  }

  /** Ends a silence, or delivers a held request. As after an outage of TCP, even a side that has given up gets its bytes. */
  release(): void {
    const how = this.#broken;
    if (how === null || this.#withheld === null || !(isSilence(how) || how === "request-held")) return;

    clearTimeout(this.#timer);
    const actions = this.#withheld;
    this.#withheld = null;
    for (const action of actions) action();

    if (isSilence(how)) this.#broken = null;
    else this.#closeAfter(lateAnswerMs);
  }

  /** Closes both sides, after what has been written to them. */
  close(): void {
    this.#withheld = [];
    for (const socket of Object.values(this.#sockets)) socket.destroySoon();
  }

  /** Closes both sides at once, even one that no longer reads. */
  destroy(): void {
    for (const socket of Object.values(this.#sockets)) socket.destroy();
  }

  /** Passes on what one side does. Resolves when that side is closed. */
  #follow(side: Side): Promise<unknown> {
    const socket = this.#sockets[side];
    const peer = this.#sockets[otherSide[side]];
    // The server of a held request must not learn that its caller has gone, or it might drop the request.
    const passEnd = (end: () => void) => (): void => {
      if (side === "server") this.#passOrWithhold(end);
      else if (this.#broken !== "request-held") this.#passOrWithhold(() => this.#serverSide.afterWrites(end));
    };

    // Errors are ignored, because each is followed by the event `close`.
    socket.on("error", () => undefined);
    socket.on(
      "end",
      passEnd(() => peer.end()),
    );
    socket.on(
      "close",
      passEnd(() => peer.destroySoon()),
    );
    return new Promise((resolve) => socket.once("close", resolve));
  }

  #onBytes(side: Side, bytes: Buffer): void {
    this.lastBytesMs = performance.now();
    const isLateAnswer = this.#broken === "request-held" && side === "server" && this.#withheld === null;
    if (isLateAnswer) this.#closeAfter(answerGraceMs);

    let passedLength = 0;
    this.conversation.read(side, bytes, 0, (passage) => {
      if (this.#broken !== null) return this.#markCasualty(passage, this.#broken);
      const unsentLength = this.#serverSide.keptLength + passage.end - passedLength;
      const refusals = passage.refusals.filter(({ length }) => length <= unsentLength && this.#withheld === null);
      const inTime = { ...passage, refusals, errors: errorsOf(refusals) };
      const chosen = this.choose(inTime);
      if (chosen === null) return;

      const passing = bytes.subarray(
        passedLength,
        chosen.passes || chosen.how === "error-answer" ? passage.end : passage.start,
      );
      passedLength += passing.length;
      if (chosen.how === "error-answer") return this.#refuse(inTime, passing, chosen);

      this.#write(side, passing);
      passage.request.broken = chosen.how;
      this.#break(chosen);
    });
    const unfinishedLength = this.#withheld === null ? this.conversation.unfinishedLength(side) : 0;
    this.#passOrWithhold(() => this.#write(side, bytes.subarray(passedLength), unfinishedLength));
  }

  /** Answers the request with an error. `bytes` end with it. The connection stays open, and later requests can be broken too. */
  #refuse({ request, refusals }: Passage, bytes: Buffer, { error, onRefused }: Break): void {
    const refusal = refusals.find((possible) => error === undefined || possible.error === error);
    if (refusal === undefined) return this.#passOrWithhold(() => this.#write("caller", bytes));

    const { conversation } = this;
    this.#serverSide.refuse(bytes, {
      refusal,
      // An answer of which only a part has come is still lacking.
      position: () => conversation.positionOf(request) || Math.sign(conversation.unfinishedLength("server")),
      onOutcome(isRefused) {
        if (!isRefused) return;
        request.broken = "error-answer";
        onRefused?.();
      },
    });
  }

  /** Marks a request that follows a broken one on its connection, so that no report shows it as delivered. */
  #markCasualty({ request, moment }: Passage, how: RequestBreakage): void {
    if (isSilence(how)) request.broken ??= `${moment}-withheld`;
    else if (moment === "request") request.broken ??= how === "request-held" ? how : "request-lost";
    else request.broken ??= how === "caller-killed" ? how : "answer-lost";
  }

  #break({ how, forMs }: Break): void {
    this.#broken = how;
    this.#withheld = [];
    if (forMs !== undefined) this.#timer = setTimeout(() => this.release(), forMs);

    if (how === "request-lost" || how === "closed-after-answer") this.close();
    if (how === "answer-lost") this.#closeAfter(answerGraceMs);
    if (how === "request-held") setTimeout(() => this.#sockets.caller.destroy(), requestGraceMs);
  }

  #closeAfter(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.close(), ms);
  }

  #write(from: Side, bytes: Buffer, unfinishedLength = 0): void {
    if (from === "caller") this.#serverSide.write(bytes, unfinishedLength);
    else if (bytes.length > 0 && this.#sockets.caller.writable) this.#sockets.caller.write(bytes);
  }

  #passOrWithhold(action: () => void): void {
    if (this.#withheld === null) action();
    else this.#withheld.push(action);
  }
}

export const isSilence = (how: RequestBreakage): boolean => how === "request-withheld" || how === "answer-withheld";
