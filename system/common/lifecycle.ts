// What the clients of several systems share for the workloads `lifecycle` and `queue`.
import type { JsonValue } from "../../cluster/index.js";

/** The functions of a client by their names. `Site` is what they need to reach the object of one key. */
export type FunctionTable<Site> = Readonly<Record<string, (site: Site, input: JsonValue) => Promise<JsonValue>>>;

/** The functions whose errors all mean `fail`. A dequeue is among them because of `handOver`. */
export const harmlessFunctions: readonly string[] = ["bucket-list", "dequeue", "is-empty"];

export function expiringEntryIn(input: JsonValue): { readonly entry: number; readonly ttlMs: number } {
  const { entry, ttl_ms: ttlMs } = input as { readonly entry: number; readonly ttl_ms: number };
  return { entry, ttlMs };
}

/**
 * Ends a dequeue, which must return the result at once. The message leaves its queue only if Minos still waits for it,
 * and nobody waits for `acknowledge`. So a dequeue with an error has taken nothing, and cannot excuse a lost message.
 */
export function handOver(message: JsonValue, signal: AbortSignal, acknowledge: () => unknown): JsonValue {
  signal.throwIfAborted();
  Promise.resolve(acknowledge()).catch(() => undefined);
  return message;
}
