// Node.js stops an endless loop by the real clock, which a unit test does not have.
import { afterEach, expect, test, vi } from "vitest";
import { createRandom } from "../../common/index.js";
import { linearizable } from "../built-in.js";
import { operationsIn } from "../given-history.js";
import { judge } from "../judge.js";
import { eventsOf } from "../testing/events-of.js";
import { all, type Checker } from "./checker.js";
import { Deadline, runStoppable } from "./deadline.js";

afterEach(() => vi.restoreAllMocks());

const staleRead = operationsIn([
  { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 50 },
  { process: 0, function: "put", input: 2, output: null, callNs: 100, returnNs: 150 },
  { process: 0, function: "get", input: null, output: 1, callNs: 200, returnNs: 250 },
]);

test("a checker that never ends is stopped, and the results of the others stand", () => {
  const endless: Checker = {
    name: "endless",
    check() {
      for (;;);
    },
  };
  // The real wait would take seconds.
  const enforced = vi.spyOn(Deadline.prototype, "enforced");
  enforced.mockImplementationOnce((work) => runStoppable(work, { timeout: 50 }));
  const checker = all(endless, linearizable("cas-register"));
  const verdict = judge({
    mode: "history",
    events: eventsOf(staleRead, createRandom(1, "ties")),
    checker,
    initial: null,
    budget: { timeMs: 9_000 },
  });
  expect(verdict).toMatchObject({ valid: false, unknown: [{ code: "budget" }] });
  expect(verdict.checkers[0]).toMatchObject({ checker: "endless", valid: "unknown" });
});
