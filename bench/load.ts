// A closed-loop load of puts: each client sends its next put when the previous one is answered.
import { Measurement, type LoadResult } from "./latencies.js";

export interface LoadOptions {
  readonly outstanding: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly valueBytes: number;
  readonly keys: number;
}

/** Starts one put; calls back with whether it succeeded. */
export type Put = (key: string, value: string, done: (succeeded: boolean) => void) => void;

/** Measures puts on random keys. `putOf` creates each client's put function. */
export async function loadPuts(options: LoadOptions, putOf: (client: number) => Promise<Put>): Promise<LoadResult> {
  const { outstanding, warmUpMs, measureMs, valueBytes, keys } = options;
  const fromMs = performance.now() + warmUpMs;
  const measurement = new Measurement(outstanding, fromMs, fromMs + measureMs);
  const value = "v".repeat(valueBytes);
  const clients = Array.from({ length: outstanding }, async (_, client) => {
    const put = await putOf(client);
    let random = client * 2_654_435_761 + 1;
    await new Promise<void>((resolve) => {
      const next = (): void => {
        if (measurement.over) return resolve();
        random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
        const startMs = performance.now();
        put(`key-${random % keys}`, value, (succeeded) => {
          if (succeeded) measurement.completed(startMs, performance.now());
          else measurement.failed();
          next();
        });
      };
      next();
    });
  });
  await Promise.all(clients);
  return measurement.result();
}
