// Shows that changes which bring planted bugs back turn minos ci red, and that runs on real
// processes can be a regression.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";
import { turnsRed } from "./testing/turns-red.js";

turnsRed([
  ["M11", "replica divergence"],
  ["M22", "crash"],
  ["M30", "unavailable"],
  ["M33", "resurrected write"],
]);

test("a regression can run on real processes: the store passes, and fails with the bug", async () => {
  const cwd = temporaryFolder();
  const folder = join(cwd, "regressions", "follower-reads");
  mkdirSync(folder, { recursive: true });
  const floors = { completed_operations: 50, operations_per_node: 1 };
  const plan = { nodes: 3, time_limit_ms: 5_000, nemesis: "none", floors };
  writeFileSync(join(folder, "plan.json"), JSON.stringify(plan));
  const regression = {
    format: "minos-regression",
    version: 1,
    kind: "campaign",
    title: "Followers answered reads from their own copy.",
    took_ms: 20_000,
    on: "local",
    known_bad: "M15",
    classes: ["stale read"],
    seeds: [1],
  };
  writeFileSync(join(folder, "regression.json"), JSON.stringify(regression));
  const ended = await minos(["ci", "--only", "follower-reads", "--json"], { cwd });
  expect(documentOf(ended), ended.err).toMatchObject({ held: true, trials: [{ outcome: "held" }] });
});
