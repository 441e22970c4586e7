// A closed-loop load of puts and gets: each client sends its next one when the previous one is answered.
import { quantile } from "./results.js";

export interface LoadOptions {
  readonly outstanding: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly valueBytes: number;
  readonly keys: number;
  /** The share of gets, from 0 to 1. */
  readonly reads: number;
}

export interface LoadResult {
  readonly outstanding: number;
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly errors: number;
}

/** A load as the store's benchmark uses it. */
export function loadOf(outstanding: number, reads: number, measureMs: number): LoadOptions {
  return { outstanding, reads, warmUpMs: 1_000, measureMs, valueBytes: 100, keys: 1_000 };
}

/** Warms up the store's JIT and the caches of both systems, and writes every key. */
export const warmUp: LoadOptions = { ...loadOf(200, 0.5, 3_000), warmUpMs: 0 };

/** Starts a put, or a linearizable get if `value` is null. Calls back with whether it succeeded. */
export type Operate = (key: string, value: string | null, done: (succeeded: boolean) => void) => void;

/** Measures operations on random keys. `clientOf` creates each client. */
export async function load(options: LoadOptions, clientOf: (client: number) => Promise<Operate>): Promise<LoadResult> {
  const { outstanding, warmUpMs, measureMs, valueBytes, keys, reads } = options;
  const fromMs = performance.now() + warmUpMs;
  const untilMs = fromMs + measureMs;
  const latencies: number[] = [];
  let errors = 0;
  const value = "v".repeat(valueBytes);
  const names = Array.from({ length: keys }, (_, key) => `key-${key}`);
  const clients = Array.from({ length: outstanding }, async (_, client) => {
    const operate = await clientOf(client);
    let random = client * 2_654_435_761 + 1;
    await new Promise<void>((resolve) => {
      const next = (startMs: number): void => {
        if (startMs >= untilMs) return resolve();
        random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
        operate(names[random % keys] ?? "", random / 2 ** 32 < reads ? null : value, (succeeded) => {
          const endMs = performance.now();
          if (!succeeded) errors++;
          else if (endMs >= fromMs && endMs < untilMs) latencies.push(endMs - startMs);
          next(endMs);
        });
      };
      next(performance.now());
    });
  });
  await Promise.all(clients);
  const operationsPerSecond = latencies.length / (measureMs / 1000);
  const p50Ms = quantile(latencies, 0.5);
  const p99Ms = quantile(latencies, 0.99);
  return { outstanding, operationsPerSecond, p50Ms, p99Ms, errors };
}
