import { expect, test } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { defineWorkload, faults, run, simulation, store, type Result } from "../index.js";
import "./index.js";

/** A short simulated run whose checker gives this result. */
async function runWith(result: Result) {
  const workload = defineWorkload({
    name: "judged",
    functions: ["get", "put"],
    begin: () => ({
      next: ({ asked, count }) => (asked % 2 === 0 ? { function: "put", input: count } : { function: "get" }),
    }),
    checker: { name: "judge", check: () => result },
  });
  const settings = { nemesis: faults("none"), nodes: 3, seed: 1, load: { timeLimitMs: 3_000, keys: 1 } };
  return run({ system: await store(), on: simulation(), workload, ...settings }, { results: temporaryFolder() });
}

test("a valid run passes, and so does its verdict", async () => {
  const result = await runWith({ valid: true });

  expect(result).toBeValid();
  expect(result.verdict).toBeValid();
  expect(() => expect(result).not.toBeValid()).toThrow("expected the run to have a violation");
});

test("a violation fails with its story and its report, which the verdict's JSON does not have", async () => {
  const violations = [{ class: "sold twice", message: "Seat 7 was sold twice.", operations: [0, 1] }];
  const { verdict, story, report } = await runWith({ valid: false, violations });
  const stored: unknown = JSON.parse(JSON.stringify(verdict));

  expect(story).not.toEqual([]);
  expect(() => expect(verdict).toBeValid()).toThrow([...story, `report: ${report}`].join("\n"));
  expect(verdict).not.toBeValid();
  expect(stored).not.toHaveProperty("story");
  expect(() => expect(stored).toBeValid()).toThrow("Seat 7 was sold twice.");
});

test("an unknown verdict fails, also when negated", async () => {
  const { verdict } = await runWith({ valid: "unknown", unknown: [{ code: "vacuous", message: "no seat was sold" }] });

  expect(() => expect(verdict).toBeValid()).toThrow("no seat was sold");
  expect(() => expect(verdict).not.toBeValid()).toThrow("no seat was sold");
});

test("a run that nobody has awaited is refused", () => {
  expect(() => expect(Promise.resolve()).not.toBeValid()).toThrow("await the run first");
});
