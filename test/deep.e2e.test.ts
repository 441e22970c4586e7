// Paced faults at crash points on real processes, from the plan to the verdict.
import { expect, test } from "vitest";
import { describeWithPowerCuts } from "../cluster/local/testing/require-power-cuts.js";
import { isNightly } from "./testing/cases.js";
import { documentOf, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";

const crashPoint = { kind: "crash-point", target: { by: "all" }, at_ms: 0, for_ms: 1, glitch: true, paced: true };

const runOf = async (fields: Readonly<Record<string, unknown>>) =>
  documentOf(
    await minos(["run", ...lenientPlan({ on: "local", nodes: 1, seed: 1, ...fields }), "--json"], {
      cwd: temporaryFolder(),
    }),
  );

test("a plan injects its fault at the point that it names, and its load ends long before the time limit", async () => {
  const faults = [{ ...crashPoint, how: "EIO", point: "write wal/#.wal" }];
  const run = await runOf({ faults, keys: 1, time_limit_ms: "60m" });
  expect(run).toMatchObject({
    valid: true,
    summary: expect.stringMatching(/1 fault was injected at 1 of \d+ observed crash points/),
  });
});

if (isNightly)
  describeWithPowerCuts("a failed sync before a power cut", () => {
    // A single failed sync may hold only a read, so there are many.
    const faults = Array.from({ length: 20 }, () => ({
      ...crashPoint,
      how: "EIO",
      point: "sync wal/#.wal",
      power_cut: true,
    }));
    test("loses nothing in the store", { timeout: 300_000 }, async () => {
      expect(await runOf({ faults })).toMatchObject({ valid: true });
    });
    test("detects a store that ignores the error", { timeout: 300_000 }, async () => {
      expect(await runOf({ faults, mutant: "M60" })).toMatchObject({ valid: false });
    });
  });
