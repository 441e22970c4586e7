// Builds get, put, delete and cas on a key of a bucket. NATS has no linearizable read, and its conditional update
// compares revisions instead of values. So a cas reads the key, and then updates it if the revision is unchanged.
// With `--set reads=confirmed`, a get also writes back the value that it has read, on the same condition. Only an
// accepted update proves that a read was not stale.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { NotSent, type ClientRequest, type JsonValue } from "../../cluster/index.js";
import { wrongRevision } from "./errors.js";
import type { Reads } from "./settings.js";

export interface Entry {
  readonly value: JsonValue;
  /** 0 if the key was never written. */
  readonly revision: number;
}

/** One key of a bucket. */
export interface Key {
  /** The answer may be stale. */
  get(): Promise<Entry>;
  /** Resolves with the new revision. The function `generate` uses that as a unique id. */
  put(value: JsonValue): Promise<unknown>;
  /** Adds a revision that marks the key as deleted. */
  delete(): Promise<unknown>;
  /**
   * Writes the value if the key still has this revision. Returns false if a server has refused. Even then the write may
   * take effect later (see `proveUpdateLost`).
   */
  update(value: JsonValue, revision: number): Promise<boolean>;
  /** The entry that replaced this revision. Null if the server knows none yet. */
  successorOf(revision: number): Promise<Entry | null>;
}

export async function perform(key: Key, request: ClientRequest, reads: Reads, signal: AbortSignal): Promise<JsonValue> {
  if (request.function === "put") return key.put(request.input).then(() => null);
  if (request.function === "delete") return key.delete().then(() => null);
  if (request.function === "generate") return key.put(null).then(Number);
  if (request.function === "get")
    return reads === "confirmed" ? exchange(key, (value) => value, signal) : (await key.get()).value;

  const { expected, new: next } = request.input as { readonly expected: JsonValue; readonly new: JsonValue };
  const matches = (value: JsonValue): boolean => value !== null && isDeepStrictEqual(value, expected);
  const observed = await exchange(key, (value) => (matches(value) ? next : value), signal);
  if (observed === null) return { status: "not-found" };
  return matches(observed) ? { status: "ok" } : { status: "mismatch", observed };
}

/** How often `exchange` reads and updates before it gives up. A stale server may refuse every update for ever. */
const maxRounds = 8;

/**
 * Replaces the value atomically by `change(value)`, and returns the old value. Even an unchanged value is written, to
 * confirm the read. If the update is refused, the revision was stale, so the next round reads the key again.
 */
async function exchange(key: Key, change: (value: JsonValue) => JsonValue, signal: AbortSignal): Promise<JsonValue> {
  for (let round = 0; round < maxRounds; round += 1) {
    const { value, revision } = await key.get().catch(throwNotSent);
    signal.throwIfAborted();
    const next = change(value);
    if (await key.update(next, revision)) return value;
    // The update was refused, but may still take effect later. If it would change the value, the next round may begin
    // only when it is certainly lost. If it only writes the same value back, a late effect is harmless.
    if (next !== value) await proveUpdateLost(key, { value: next, revision }, signal);
  }
  return throwNotSent(
    new Error(`the client gave up, because other writers changed the key's revision ${maxRounds} times in a row`),
  );
}

const askEveryMs = 10;

/**
 * A deposed leader can refuse an update that the new leader still carries out. So a refused update is certainly lost
 * only once another value has replaced the revision that it expected. Rejects if that cannot be shown.
 */
async function proveUpdateLost(key: Key, refused: Entry, signal: AbortSignal): Promise<void> {
  const findSuccessor = () => key.successorOf(refused.revision).catch(() => null);
  let winner = await findSuccessor();
  while (winner === null) {
    await sleep(askEveryMs, null, { signal });
    winner = await findSuccessor();
  }
  if (isDeepStrictEqual(winner.value, refused.value)) throw new Error(wrongRevision);
}

/** Ends an operation that has certainly changed nothing. */
function throwNotSent(cause: unknown): never {
  throw new NotSent(cause);
}
