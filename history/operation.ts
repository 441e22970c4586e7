// The operation model: what one client asked of the system and what came of it.

/** Anything that JSON can carry. Keys, inputs and outputs of operations are such values. */
export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue };

/**
 * What is known about an operation's effect, over all its attempts.
 * `ok`: it happened. `fail`: it certainly did not. `info`: unknown.
 */
export type Outcome = (typeof outcomes)[number];

/** All outcomes, in the order of `outcomeCodes`. */
export const outcomes = ["ok", "fail", "info"] as const;

/** Nanoseconds since the run began, a safe integer, from one monotonic clock. */
export type TimeNs = number;

/** One operation of one sequential client process. Its interval [callNs, returnNs] is closed. */
export interface Operation {
  /** Position in the history, in order of call. */
  readonly index: number;
  /** The sequential client. It never calls again after an `info`, unless that is a transaction. */
  readonly process: number;
  /** `get`, `put`, `cas`, …: what the model understands. */
  readonly function: string;
  /** The key it touches; `null` where a history has one object only. */
  readonly key: JsonValue;
  /** get: null; put: the value; cas: {expected, new}. */
  readonly input: JsonValue;
  /**
   * get: the value, or null if absent. put: null or {previous}.
   * cas: {status: "ok" | "mismatch" | "not-found", observed?}.
   */
  readonly output: JsonValue;
  readonly outcome: Outcome;
  readonly error: string | null;
  readonly callNs: TimeNs;
  /** Null for every `info`, which stays open until the end of the history. */
  readonly returnNs: TimeNs | null;
  /** The node that the process is pinned to, where that is known. */
  readonly node: string | null;
  /** Indices in the file's event list of the call and of the completion (null: none). */
  readonly callEvent: number;
  readonly returnEvent: number | null;
}
