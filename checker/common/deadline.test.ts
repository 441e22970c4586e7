// The time limit holds for all that follows the search. The clock is fake.
import { afterEach, expect, test, vi } from "vitest";
import { createRandom } from "../../common/index.js";
import { type JsonValue, type Operation } from "../../history/index.js";
import { linearizable } from "../built-in.js";
import { check, type RecordedOperation } from "../check.js";
import { operationsIn } from "../given-history.js";
import { judge } from "../judge.js";
import { eventsOf } from "../testing/events-of.js";
import { verifyCore } from "../verifier/verifier-core.js";
import { registerSpecification } from "../verifier/verifier.js";
import { Budget } from "./budget.js";
import { Deadline, runStoppable, timeLeftMs } from "./deadline.js";

afterEach(() => vi.restoreAllMocks());

/** Each look at the clock takes `stepMs`. */
function fakeClock(stepMs: number): { nowMs: number } {
  const clock = { nowMs: 0 };
  vi.spyOn(performance, "now").mockImplementation(() => {
    clock.nowMs += stepMs;
    return clock.nowMs;
  });
  return clock;
}

/** Ten clients write ten values at once. In the end, one reads a value that was overwritten. */
function lateStaleRead(writes: number): readonly Operation[] {
  let seed = 7;
  let value = 0;
  let nowNs = 0;
  const draw = (below: number): number => {
    seed = (seed * 48271) % 2147483647;
    return seed % below;
  };
  const history: RecordedOperation[] = [];
  const add = (process: number, name: string, input: JsonValue, output: JsonValue) =>
    history.push({ process, function: name, input, output, callNs: nowNs + process, returnNs: nowNs + 50 + process });
  for (let done = 0; done < writes; done += 10) {
    for (let process = 0; process < 10; process++) {
      const expected = value;
      value = draw(10);
      if (done > 0 && draw(10) < 5) add(process, "cas", { expected, new: value }, { status: "ok" });
      else add(process, "put", value, null);
    }
    nowNs += 100;
  }
  for (const last of [1, 2]) {
    add(0, "put", last, null);
    nowNs += 100;
  }
  add(0, "get", null, 1);
  return operationsIn(history);
}

test("no budget outlasts the deadline, and an inner check cannot extend it", () => {
  const clock = fakeClock(0);
  new Deadline(500).during(() => {
    clock.nowMs = 400;
    expect(new Deadline(60_000).during(() => new Budget({ timeMs: 60_000 }).leftMs)).toBe(1_100);
  });
  expect(timeLeftMs()).toBe(Infinity);
});

test("a late stale read gets a small, verified core, even if no search of the whole history has time", async () => {
  const clock = fakeClock(1);
  const { violations } = await check(lateStaleRead(2_000), "cas-register", {
    explainMs: 1,
    budget: { timeMs: 600_000 },
  });
  expect(violations).toMatchObject([{ class: "stale read", culprit: 2_002, certificate: { verified: true } }]);
  expect(clock.nowMs).toBeLessThan(5_000);
});

test("the verifier tries only one of many writes that do the same", () => {
  const claim = { operations: [2_000, 2_001, 2_002], context: "own-window" } as const;
  expect(verifyCore(registerSpecification(null), lateStaleRead(2_000), claim, 20_000)).toBe("inconsistent");
});

test("a violation without time for the verifier is a violation, and says so", () => {
  const clock = fakeClock(20);
  const events = eventsOf(lateStaleRead(300), createRandom(1, "ties"));
  const verdict = judge({
    mode: "history",
    events,
    checker: linearizable("cas-register"),
    initial: null,
    budget: { timeMs: 400 },
  });
  expect(verdict.valid).toBe(false);
  expect(verdict.warnings).toContain("the verifier did not finish its second check of the violation on key null");
  expect(clock.nowMs).toBeLessThan(2_000);
});

test("in a unit test, the real clock stops no work", () => {
  const sleep = (): string => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
    return "finished";
  };

  expect(runStoppable(sleep, { timeout: 1 })).toBe("finished");
});
