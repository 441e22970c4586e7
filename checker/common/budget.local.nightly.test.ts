// A search that needs too much memory ends as unknown and does not kill its process. Each engine
// gets an exponential history in a process with a small heap.
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";

const script = fileURLToPath(new URL("../testing/judge-exponential.ts", import.meta.url));

/**
 * The general search fills a heap within seconds; sweeps are slower than that and run out of time
 * first.
 */
const engines = [
  { engine: "configuration-sets", timeMs: 3_000, reason: /more than (100000 MiB|3000 ms)/ },
  { engine: "wing-gong", timeMs: 240_000, reason: /more than 100000 MiB, or nearly all that the process may have/ },
];

describe("with a heap of 64 MB and a budget of 100 GB,", () => {
  test.each(engines)("$engine says unknown before the heap is full", async ({ engine, timeMs, reason }) => {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ["--max-old-space-size=64", "--import", "tsx", script, "14", engine, String(timeMs)],
      { timeout: 280_000 },
    );
    const reported = JSON.parse(stdout) as { readonly valid: unknown; readonly reason: string };
    expect(reported.valid).toBe("unknown");
    expect(reported.reason).toMatch(reason);
  });
});
