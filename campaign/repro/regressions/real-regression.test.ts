// Regressions on a real cluster: the number of clean repeats, and what a known-bad build must show.
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { resultOf } from "../../testing/records.js";
import type { StoredRepro } from "../repro.js";
import { cleanRepeatsFor, makeCampaign, performCampaign } from "./real-regression.js";
import type { CampaignRegression } from "./regressions.js";

const knownBad = vi.hoisted(() => ({ assertion: "one leader" }));
vi.mock("../../batch/batch.js", () => ({
  *batch([request]: readonly { args: readonly string[] }[]) {
    const fingerprint = `assertion/assertions/${knownBad.assertion}`;
    const violations = [{ class: "assertion", checker: "assertions", fingerprint, sentence: "" }];
    yield [request, request?.args.join().includes("M14") === true ? resultOf(1, { violations }) : resultOf(0)];
  },
}));

test("a known-bad build must fail the assertion that it failed at first", async () => {
  const folder = folderWith({ "plan.json": "{}" }).cwd;
  const around = { executable: "", resultsFolder: folder, signal: new AbortController().signal };
  const repro = { plan: { seed: 1 }, signature: { classes: ["assertion"] as readonly string[] } } as StoredRepro;
  const file = await makeCampaign(repro, { planFile: join(folder, "plan.json"), knownBad: "M14" }, around);
  const regression = { ...file, name: "leaders", folder } as CampaignRegression;
  expect((await performCampaign(regression, around)).kind).toBe("passed");
  knownBad.assertion = "another";
  expect((await performCampaign(regression, around)).kind).toBe("ineffective");
});

test.each([
  [5, 5, 6],
  [5, 10, 18],
  [5, 20, 41],
  [0, 20, Infinity],
])("a bug that shows in %i of %i repeats is fixed after %s clean ones", (reproduced, runs, needed) => {
  expect(cleanRepeatsFor({ reproduced, runs })).toBe(needed);
});

test.each([0.05, 0.2, 0.5, 0.9])("a bug of the rate %s passes for fixed with a chance below 5 in 100", (rate) => {
  // Sums over each way in which the measurement can end: at 5 failures, or after 20 repeats.
  const passes = (reproduced: number, runs: number): number => (1 - rate) ** cleanRepeatsFor({ reproduced, runs });
  let [going, sum] = [[1, 0, 0, 0, 0], 0];
  for (let runs = 1; runs <= 20; runs += 1) {
    sum += (going[4] ?? 0) * rate * passes(5, runs);
    going = going.map((chance, reproduced, all) => chance * (1 - rate) + (all[reproduced - 1] ?? 0) * rate);
  }
  expect(going.reduce((total, chance, reproduced) => total + chance * passes(reproduced, 20), sum)).toBeLessThan(0.05);
});
