// Builds get, put and cas from a bucket, which compares revisions and not values.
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
  /** Resolves with the new revision, which `generate` gives as an id. */
  put(value: JsonValue): Promise<unknown>;
  /** Writes if the key still has this revision. False: some server refused it. */
  update(value: JsonValue, revision: number): Promise<boolean>;
  /** The entry that replaced this revision. Null if the server knows none yet. */
  successorOf(revision: number): Promise<Entry | null>;
}

export async function perform(key: Key, request: ClientRequest, reads: Reads, signal: AbortSignal): Promise<JsonValue> {
  if (request.function === "put") return key.put(request.input).then(() => null);
  if (request.function === "generate") return key.put(null).then(Number);
  if (request.function === "get")
    return reads === "confirmed" ? exchange(key, (value) => value, signal) : (await key.get()).value;
  const { expected, new: next } = request.input as { readonly expected: JsonValue; readonly new: JsonValue };
  const matches = (value: JsonValue): boolean => value !== null && isDeepStrictEqual(value, expected);
  const observed = await exchange(key, (value) => (matches(value) ? next : value), signal);
  if (observed === null) return { status: "not-found" };
  return matches(observed) ? { status: "ok" } : { status: "mismatch", observed };
}

/** A stale server can refuse at once and for ever, which must not become a busy loop. */
const maxRounds = 8;

/**
 * Replaces the value atomically and returns the old one. It also writes an unchanged value, because
 * only an accepted write proves that the get was not stale. A refusal says nothing about the value,
 * so the next round reads again.
 */
async function exchange(key: Key, change: (value: JsonValue) => JsonValue, signal: AbortSignal): Promise<JsonValue> {
  for (let round = 0; round < maxRounds; round += 1) {
    const { value, revision } = await key.get().catch(unchanged);
    signal.throwIfAborted();
    const next = change(value);
    if (await key.update(next, revision)) return value;
    if (next !== value) await proveLost(key, { value: next, revision }, signal);
  }
  return unchanged(new Error(`the revision changed ${maxRounds} times`));
}

const askEveryMs = 10;

/**
 * A replaced leader can refuse an update that the new leader carries out. So a refused update has
 * certainly lost only when another value has replaced its revision. Rejects if that stays unknown.
 */
async function proveLost(key: Key, refused: Entry, signal: AbortSignal): Promise<void> {
  let winner: Entry | null;
  while ((winner = await key.successorOf(refused.revision).catch(() => null)) === null)
    await sleep(askEveryMs, null, { signal });
  if (isDeepStrictEqual(winner.value, refused.value)) throw new Error(wrongRevision);
}

function unchanged(cause: unknown): never {
  throw new NotSent(cause);
}
