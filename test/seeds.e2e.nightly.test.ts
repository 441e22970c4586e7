// Runs the store on one-minute seeds of the hunt's overlapping faults, with 3, 5 and 6 nodes (two groups).
// No run may have a violation or a liveness failure, crash, or lack a verdict.
import { expect, test } from "vitest";
import { longCases } from "./testing/cases.js";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";

interface Distribution {
  readonly least: number;
}

const runs = longCases(100, 100);

test("each seed of a minute is valid, with at least 5 faults confirmed and 300 operations answered", async () => {
  const args = ["hunt", "--seed", "1", "--runs", String(runs), "--time-limit", "60s", "--rate", "40", "--keep-going"];
  const hunted = await minos([...args, "--budget", "1h", "--parallel", "1", "--json"], { cwd: temporaryFolder() });
  const document = documentOf(hunted) as {
    readonly hunt: { readonly per_run: Readonly<Record<"completed" | "faults" | "simulated_ms", Distribution>> };
  };
  expect(document).toMatchObject({
    valid: true,
    runs,
    counts: { valid: runs },
    results: [],
    replay: null,
    hunt: { void: 0 },
  });
  const { completed, faults, simulated_ms } = document.hunt.per_run;
  // Seed 51 has little time with a majority: its group shrinks to two members, which are apart from 13 s on.
  expect(completed.least).toBeGreaterThanOrEqual(300);
  expect(faults.least).toBeGreaterThanOrEqual(5);
  expect(simulated_ms.least).toBeGreaterThanOrEqual(60_000);
  expect(hunted.code).toBe(0);
}, 3_600_000);
