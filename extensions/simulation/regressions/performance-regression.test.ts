// Tests the outcomes of performance regressions.
import { expect, test } from "vitest";
import { isNightly } from "../../../test/testing/cases.js";
import {
  changeOf,
  performanceKind,
  performPerformance,
} from "../../../campaign/repro/regressions/performance-regression.js";

const context = { executable: "", resultsFolder: "results", signal: new AbortController().signal };

test.each([
  [10.4, "inside"],
  [5, "inside"],
  [10.7, "between"],
  [11, "slower"],
] as const)("with a band of a twentieth a cost of %s that was 10 is %s", (figure, change) => {
  expect(changeOf(figure, 10, 0.05)).toBe(change);
});

if (isNightly)
  test("the baseline decides whether a cost passes, is slower, or is undecided", async () => {
    const name = "accept-after-own-fsync";
    const found = performanceKind.read({ name, folder: `system/store/regressions/${name}` });
    const regression = { ...found, seeds: found.seeds.slice(-1) };
    const kindAt = async (baseline: number) => performPerformance({ ...regression, baseline }, context);
    const slower = await kindAt(0.1);
    expect(slower).toMatchObject({ kind: "violated", violation: { class: "slower" } });
    const [, now = ""] = /is ([\d.]+) ms/.exec(slower.kind === "violated" ? slower.violation.message : "") ?? [];
    expect(await kindAt(Number(now))).toMatchObject({ kind: "passed" });
    expect(await kindAt(Number(now) / 1.07)).toMatchObject({ kind: "undecided" });
    expect(await kindAt(Number(now) * 3)).toMatchObject({ kind: "ineffective" });
  });
