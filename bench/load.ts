// A closed-loop load of puts: each client sends its next put when the previous one is answered.
import { quantile } from "./results.js";

export interface LoadOptions {
  readonly outstanding: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly valueBytes: number;
  readonly keys: number;
}

export interface LoadResult {
  readonly outstanding: number;
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly errors: number;
}

/** Starts one put; calls back with whether it succeeded. */
export type Put = (key: string, value: string, done: (succeeded: boolean) => void) => void;

/** Measures puts on random keys. `putOf` creates each client's put function. */
export async function loadPuts(options: LoadOptions, putOf: (client: number) => Promise<Put>): Promise<LoadResult> {
  const { outstanding, warmUpMs, measureMs, valueBytes, keys } = options;
  const fromMs = performance.now() + warmUpMs;
  const untilMs = fromMs + measureMs;
  const latencies: number[] = [];
  let errors = 0;
  const value = "v".repeat(valueBytes);
  const clients = Array.from({ length: outstanding }, async (_, client) => {
    const put = await putOf(client);
    let random = client * 2_654_435_761 + 1;
    await new Promise<void>((resolve) => {
      const next = (): void => {
        if (performance.now() >= untilMs) return resolve();
        random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
        const startMs = performance.now();
        put(`key-${random % keys}`, value, (succeeded) => {
          const endMs = performance.now();
          if (!succeeded) errors++;
          else if (endMs >= fromMs && endMs < untilMs) latencies.push(endMs - startMs);
          next();
        });
      };
      next();
    });
  });
  await Promise.all(clients);
  const operationsPerSecond = latencies.length / (measureMs / 1000);
  const [p50Ms, p99Ms] = [quantile(latencies, 0.5), quantile(latencies, 0.99)];
  return { outstanding, operationsPerSecond, p50Ms, p99Ms, errors };
}
