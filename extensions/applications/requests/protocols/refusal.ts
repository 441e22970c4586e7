// How a protocol lets a server answer a request with an error.
//
// An error is more than its bytes: it aborts a transaction, or leaves a statement prepared. So Minos does not imitate the server's
// state. It sends the server a substitute that fails in the same place, and changes only the words of that failure:
//
//   caller   Parse Bind Execute Sync                                      ParseComplete BindComplete Error(deadlock) Ready(aborted)
//   server   Parse Bind Execute(a portal that does not exist) Sync   ──►  ParseComplete BindComplete Error(no portal) Ready(aborted)
import type { ServerError } from "../../../../history/index.js";

/** A name that no server knows. Its log shows the name to a user who wonders about an error there. */
export const unknownName = "minos_answers_with_an_error";

/**
 * Sends bytes to the server, and resolves to its answer, which the caller does not see. `lengthOfAnswer` gets all that the server
 * has sent since, and returns null until the answer is complete.
 */
export type AskServer = (request: Buffer, lengthOfAnswer: (received: Buffer) => number | null) => Promise<Buffer>;

export interface RefusalOutcome {
  /** What the caller gets. */
  readonly answer: Buffer;
  /** False if the answer is the server's own, as for a script that has turned out to write nothing. */
  readonly isRefused: boolean;
  readonly closesConnection?: boolean;
  /** Turns all further bytes of the caller into those for the server, if the server's state has come to differ from the caller's. */
  readonly rewrite?: (bytes: Buffer) => Buffer;
}

/** One way to answer one request with an error. */
export interface Refusal {
  readonly error: ServerError;
  /** How many bytes at the end of the request it replaces. It is too late once one of them has reached the server. */
  readonly length: number;
  /**
   * Is called with those bytes when all earlier requests are answered or can be answered later, and no later one has been sent. Resolves to null if the
   * server must get them after all.
   */
  carryOut(replaced: Buffer, ask: AskServer): Promise<RefusalOutcome | null>;
}

export const errorsOf = (refusals: readonly Refusal[]): readonly ServerError[] => [
  ...new Set(refusals.map(({ error }) => error)),
];
