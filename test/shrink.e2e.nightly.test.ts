// `minos shrink` on real processes, with a mutant that needs a fault.
import { expect, test } from "vitest";
import { documentOf, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";

test("a stale leader needs only its partition, and the new plan repeats that", { timeout: 600_000 }, async () => {
  const here = { cwd: temporaryFolder() };
  const faults = [
    { kind: "pause", target: { by: "follower", group: 0 }, at_ms: 500, for_ms: 100, glitch: true },
    { kind: "partition", shape: "isolate-leader", scope: "group", group: 0, mode: "stall", at_ms: 3000, for_ms: 3000 },
  ];
  const plan = lenientPlan({
    on: "local",
    nodes: 3,
    keys: 2,
    rate_per_s: 60,
    mutant: "M14",
    seed: 1,
    time_limit_ms: 8000,
    faults,
  });
  expect((await minos(["run", ...plan], here)).out).toMatch(/^next +.* shrink results/m);
  const shrunk = documentOf(await minos(["shrink", "results/latest", "--budget", "9m", "--json"], here));
  expect(shrunk).toMatchObject({
    reproduced: true,
    faults: [{ index: 1 }],
    measured: { effects: expect.arrayContaining(["partition", "election"]) as string[] },
  });
  expect((await minos(["run", "--plan", String(shrunk["plan"])], here)).code).toBe(1);
});
