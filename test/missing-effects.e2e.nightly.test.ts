// An admin action without effect, on the real store: from the action's result to the verdict.
import { expect, test } from "vitest";
import { local, run, schedule, store, workloads, type System } from "../library/index.js";
import { lenientRequirements, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";

test("an admin action that was acknowledged and has had no effect fails its run", async () => {
  const system: System = {
    ...(await store()),
    adminActions: { compact: { on: "any", perform: async () => ({ missing_effect: "the log is as long as before" }) } },
  };
  const fault = {
    kind: "operation",
    name: "compact",
    target: { by: "name", nodes: ["n2"] },
    at_ms: 500,
    for_ms: 300,
    glitch: true,
  };
  const size = { nodes: 3, seed: 1, load: { keys: 2, timeLimitMs: 3_000 }, requirements: lenientRequirements };

  const { verdict } = await run(
    { system, on: local(), workload: workloads.register, nemesis: schedule([fault]), ...size },
    { results: temporaryFolder() },
  );

  expect(verdict.violations, verdict.summary).toMatchObject([
    {
      class: "admin action without effect",
      message: "n2 acknowledged the admin action compact, but the log is as long as before.",
    },
  ]);
});
