// Measures how often a hunt meets a store that gets stuck. recovery.e2e.nightly.test.ts finds it with written restarts.
import { expect } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { asLocalProcess, minosOnSmallStore } from "./small-stores.js";

measureRate("a hunt reports a store that never accepts a write again", async (seed) => {
  // One restart in six leaves the store stuck, which ends the run long before its time limit.
  const untilStuck = ["--runs", "1", "--time-limit", "4m", "--seed", seed];

  const ended = await minosOnSmallStore(["hunt", "--json", ...asLocalProcess("read_only_for_good"), ...untilStuck]);

  const { finds, suspects } = documentOf(ended) as unknown as Summary;
  const isReported = [...finds, ...suspects.groups].some(({ summary }) => summary.includes("the segment is full"));
  if (isReported) expect(ended.code, ended.err).toBeGreaterThan(0);
  return isReported;
});
