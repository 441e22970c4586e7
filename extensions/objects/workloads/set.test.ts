// Tests how set additions are derived from cas operations, and that the judge finds wrong answers.
import { describe, expect, test } from "vitest";
import { ownResult } from "../../../workloads/testing/own-result.js";
import { operationsOf, type Operation } from "../../../history/index.js";
import { set, setHistory } from "./set.js";
import { cas, get, handMade, mismatch, put } from "../../../workloads/testing/histories.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { simulate } from "../../../workloads/testing/simulated-store.js";

const adds = (operations: readonly Operation[]) =>
  setHistory(operations).flatMap(({ function: name, input, outcome }) => (name === "add" ? [[input, outcome]] : []));
const judge = (operations: readonly Operation[]) =>
  ownResult(set, set.create(testOptions, 1), { operations, events: [] });

test("a set grows up to max_elements, and no further", () => {
  const { load } = set.create({ ...testOptions, timeLimitMs: 2_000, own: { max_elements: 3 } }, 1);
  const { events } = simulate({ nodes: 6, concurrency: 18, seed: 1, latencyMs: 4 }, [load]);
  const sizes = setHistory(operationsOf(events)).map(({ output }) => (Array.isArray(output) ? output.length : 0));
  expect(Math.max(...sizes)).toBe(3);
});

describe("the outcome of an addition", () => {
  test("is that of its only cas", () => {
    expect(adds(handMade(cas("1:", "1:4")))).toEqual([[4, "ok"]]);
    expect(adds(handMade(cas("1:", "1:4", "info")))).toEqual([[4, "info"]]);
    expect(adds(handMade(cas("1:", "1:4", "fail")))).toEqual([[4, "fail"]]);
    expect(adds(handMade(mismatch("1:", "1:4", "1:3")))).toEqual([[4, "fail"]]);
  });

  test("is ok when one cas succeeded, and has the time of that cas", () => {
    const two = handMade(mismatch("1:", "1:4", "1:3"), cas("1:3", "1:3,4"));
    const add = setHistory(two).find((operation) => operation.function === "add");
    expect(add).toMatchObject({ outcome: "ok", index: 1, callNs: 10, returnNs: 15 });
  });

  test("stays unknown when a certain refusal follows an indeterminate attempt", () => {
    const two = handMade(cas("1:", "1:4", "info"), cas("1:", "1:4", "fail"));
    expect(adds(two)).toEqual([[4, "info"]]);
    expect(setHistory(two)[0]).toMatchObject({ callNs: 0, returnNs: null });
  });
});

test("gets, refused cas and a put's previous value each observe the set", () => {
  const rows = [get("1:4,5"), mismatch("1:", "1:9", "1:4"), put("2:", "ok", "1:4"), get(null)];
  const seen = setHistory(handMade(...rows)).filter((operation) => operation.function === "get");
  expect(seen.map(({ key, output, index }) => [key, output, index])).toEqual([
    [["k0", 1], [4, 5], 0],
    [["k0", 1], [4], 1],
    [["k0", 1], [4], 2],
  ]);
});

describe("the judge", () => {
  const grown = [put("1:"), cas("1:", "1:4")];

  test("finds nothing wrong with a set that grows", () => {
    const result = judge(handMade(...grown, get("1:4")));
    expect(result).toMatchObject({ valid: true, violations: [], details: { adds_ok: 1 } });
  });

  test("reports a lost element, and names the store's own operations", () => {
    expect(judge(handMade(...grown, get("1:")))?.violations).toMatchObject([
      { class: "lost write", checker: "set", key: "k0", operations: [1, 2] },
    ]);
  });

  test("does not report an unknown addition, or one to a replaced set, as lost", () => {
    expect(judge(handMade(...grown, cas("1:4", "1:4,5", "info"), get("1:4")))?.valid).toBe(true);
    // The put may have been under way all the time.
    expect(judge(handMade(put("2:", "info"), ...grown, get("2:")))?.valid).toBe(true);
  });

  test("reports an element that was never added", () => {
    const violations = judge(handMade(...grown, get("1:4,7")))?.violations ?? [];
    expect(violations.map((violation) => violation.class)).toEqual(["value from nowhere"]);
  });

  test("is unknown without an acknowledged addition", () => {
    const result = judge(handMade(get("1:")));
    expect(result).toMatchObject({ valid: "unknown", unknown: [{ code: "nothing-to-judge" }] });
  });
});
