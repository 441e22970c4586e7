// What a run of listed cells says about each, and which failures under a steady load a find of the cells explains.
import { describe, expect, test } from "vitest";
import type { RunSummary, SeenViolation } from "../../../campaign/index.js";
import type { CauseWindow } from "../../../checker/index.js";
import { violationsOfBug, type Reached } from "../../../run/index.js";
import type { Cell } from "./cell.js";
import type { ListedResult } from "./events.js";
import { experiments } from "./experiments.js";

const cellAt = (kind: string): Cell => ({
  hits: [{ step: { caller: "worker", server: "db", kind, nth: 1 }, how: "request-lost" }],
});

const violationWith = (place: Partial<CauseWindow>, name = "lost effect"): SeenViolation => ({
  class: name,
  checker: "effects",
  fingerprint: name,
  message: "why",
  window: { fromNs: 0, likelyNs: 0, toNs: 0, ...place },
});

function runWith(listed: readonly ListedResult[], violations: readonly SeenViolation[] = []): RunSummary {
  const reached = { experiments: listed } as Partial<Reached> as Reached;
  return { exit_code: violations.length === 0 ? 0 : 1, duration_ms: 0, summary: "", violations, reached };
}

const failedAt = (kind: string): ListedResult => ({
  cell: cellAt(kind),
  outcome: "failed",
  landed: 3,
  failures: 3,
  symptom: { class: "lost effect" },
});

describe("a listed cell", () => {
  test("gets its own outcome, and the violation at its own step", () => {
    const violations = [violationWith({ requests: ["COMMIT"] }), violationWith({ requests: ["SELECT"] })];
    const passed = { cell: cellAt("UPDATE"), outcome: "passed", landed: 3, failures: 0 } as const;
    const run = runWith([failedAt("COMMIT"), failedAt("SELECT"), passed], violations);

    expect(experiments.outcomeOf(cellAt("SELECT"), run)).toEqual({ kind: "failed", violation: violations[1] });
    expect(experiments.outcomeOf(cellAt("UPDATE"), run).kind).toBe("passed");
  });

  test.each([
    ["no hit has landed", [{ cell: cellAt("SELECT"), outcome: "not-tested", landed: 0, failures: 0 } as const]],
    ["the run has not come to it", []],
    ["it has failed, and the verdict accuses nobody", [failedAt("SELECT")]],
  ])("does not pass if %s", (_, listed) => {
    expect(experiments.outcomeOf(cellAt("SELECT"), runWith(listed)).kind).toBe("missed");
  });

  test("is refused if its design is damaged", () => {
    expect(() => experiments.outcomeOf({ hits: [] }, runWith([]))).toThrow("the design of a cell is damaged");
  });
});

describe.each([
  ["in its window", violationWith({ step: "LPUSH" }), true],
  ["at an unknown step, after a break in its window", violationWith({ requests: ["SELECT", "COMMIT"] }), true],
  ["at another step, even after a break in its window", violationWith({ step: "BRPOP", requests: ["COMMIT"] }), false],
  ["of another class", violationWith({ step: "LPUSH" }, "duplicate effect"), false],
  ["of which nothing is known", violationWith({}), false],
])("a failure %s", (_, violation, isSameBug) => {
  const site = "between COMMIT and LPUSH";
  const places = ["COMMIT", "LPUSH"];

  test(`is ${isSameBug ? "" : "not "}explained by a find of the cells, and excused while that is parked`, () => {
    const excused = violationsOfBug({ classes: ["lost effect"], site, places }, [violation]);

    expect(experiments.explains?.(violationWith({ site, requests: places }), violation)).toBe(isSameBug);
    expect(excused).toEqual(isSameBug ? [violation] : []);
  });
});
