// Finds the requests of a connection that is encrypted, whose protocol Minos does not know, or in which it has lost its place.
//
// A request is then whatever the caller sends until the server sends something back. Requests that follow each other
// without a pause are an *exchange*, and the place in its exchange serves as a request's kind. So faults still reach each
// statement of a transaction, although they cannot name it:
//
//   on the wire   BEGIN                 INSERT                COMMIT                (pause)   BEGIN
//   kind          encrypted request 1   encrypted request 2   encrypted request 3             encrypted request 1
import type { Unreadable } from "../../../../history/index.js";
import { ignored, type Decoder, type Frame } from "./protocol.js";

/** Bytes that come this long after the previous ones begin something new. */
const pauseMs = 30;
/** A busy connection never pauses, so an exchange also ends after this many requests. */
const maxRequests = 16;

/** The word with which the kinds begin. */
const adjectives: Readonly<Record<Unreadable, string>> = {
  encrypted: "encrypted",
  unknown: "unknown",
  "lost-place": "unnamed",
};

export class UnreadableDecoder implements Decoder {
  readonly #adjective: string;
  #position = 0;
  #isAwaitingAnswer = false;
  #lastBytesMs = -Infinity;

  constructor(reason: Unreadable) {
    this.#adjective = adjectives[reason];
  }

  caller({ length }: Buffer, timeMs: number): Frame {
    const hasPaused = this.#hasPausedBefore(timeMs);
    if (this.#isAwaitingAnswer && !hasPaused) return { length, message: ignored };

    // If the caller goes on without an answer, the next answer still belongs to its earlier request.
    const isOneWay = this.#isAwaitingAnswer;
    this.#isAwaitingAnswer = true;
    this.#position = hasPaused ? 1 : (this.#position % maxRequests) + 1;
    const kind = isOneWay ? `further ${this.#adjective} request` : `${this.#adjective} request ${this.#position}`;
    return { length, message: { type: "request", kind, isOneWay } };
  }

  server({ length }: Buffer, timeMs: number): Frame {
    const hasPaused = this.#hasPausedBefore(timeMs);
    if (!this.#isAwaitingAnswer)
      return { length, message: hasPaused ? { type: "push", kind: `${this.#adjective} message` } : ignored };

    this.#isAwaitingAnswer = false;
    return { length, message: { type: "answer", summary: "an answer", hasData: false } };
  }

  #hasPausedBefore(timeMs: number): boolean {
    const hasPaused = timeMs - this.#lastBytesMs >= pauseMs;
    this.#lastBytesMs = timeMs;
    return hasPaused;
  }
}
