// A verdict on a sequential model of this extension has no checker beyond those that every model gets.
import { expect, test } from "vitest";
import { defineModel, linearizable } from "../../../checker/index.js";
import { add, judged, names, simple } from "../../../checker/testing/judged.js";
import { smallGet as get, smallPut as put, smallRun } from "../../../checker/testing/small-run.js";

const anyOther = defineModel<number>({ name: "own", initial: () => 0, step: (state) => ({ state }) });
const commonCheckers = () => names(judged(simple, { checker: linearizable(anyOther) }));

test.each(["queue", "unordered-queue"])("a %s needs no second checker", (model) => {
  const events = smallRun([{ ...put("k", 1, 0), function: "enqueue" }]);

  expect(names(judged(events, { checker: linearizable(model), initial: [] }))).toEqual(commonCheckers());
});

test("a set needs no second checker", () => {
  const events = smallRun([add("a", 0), get("k", ["a"], 2)]);

  expect(names(judged(events, { checker: linearizable("set"), initial: [] }))).toEqual(commonCheckers());
});

test("a counter needs no second checker", () => {
  const verdict = judged(smallRun([add(2, 0), get("k", 2, 2)]), { checker: linearizable("counter"), initial: 0 });

  expect(names(verdict)).toEqual(commonCheckers());
  expect(verdict.valid).toBe(true);
});

test("a lock needs no second checker", () => {
  const events = smallRun([{ ...put("k", null, 0), function: "acquire" }]);

  expect(names(judged(events, { checker: linearizable("mutex") }))).toEqual(commonCheckers());
});
