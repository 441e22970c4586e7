// Compares the possible states with a system whose unanswered writes take effect at any later moment.
import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import { tickAtEachClockRead } from "../../test/testing/clock.js";
import type { ModelOperation, ObjectModel } from "./model.js";
import { TooManyStates, type Crashed } from "./possibilities.js";
import { PossibleStates } from "./possible-states.js";
import { listModel, type List } from "./testing/lists.js";

const add = (item: number) => ({ function: "add", input: item });
const list = { function: "list", input: null };
const added = (item: number) => ({ type: "answered", request: add(item), seen: null }) as const;
const listed = (seen: List) => ({ type: "answered", request: list, seen }) as const;

test("each answer of a correct system is accepted, and none that lacks an item which was acknowledged or read", async () => {
  const actions = fc.array(fc.constantFrom("add", "lose answer", "apply oldest", "apply newest", "read"));

  const property = fc.property(actions, (chosen) => {
    const possible = new PossibleStates(listModel);
    const items: number[] = [];
    const underWay: number[] = [];
    let certain: readonly number[] = [];

    for (const [item, action] of chosen.entries()) {
      if (action === "add") {
        items.push(item);
        certain = [...certain, item];
        expect(possible.accept(add(item), null)).toBe(true);
      } else if (action === "lose answer" && possible.pending.length < 2) {
        underWay.push(item);
        possible.addPending(add(item));
      } else if (action === "read") {
        for (const lost of certain) expect(possible.accept(list, items.toSpliced(items.indexOf(lost), 1))).toBe(false);
        certain = [...items];
        expect(possible.accept(list, certain)).toBe(true);
      } else {
        items.push(...underWay.splice(action === "apply oldest" ? 0 : -1, 1));
      }
    }
  });
  await fc.assert(property, { numRuns: cases(2_000) });
});

test("an unanswered write takes effect at most as often as it was sent", () => {
  const possible = new PossibleStates(listModel);
  const request = add(1);

  possible.addPending(request);
  possible.addPending(request);

  expect(possible.states).toEqual([[], [1], [1, 1]]);
});

test("writes that take effect after they were settled explain an answer, but not the loss of another write", async () => {
  const possible = new PossibleStates(listModel);
  possible.addPending(add(1));
  possible.addPending(add(3));
  possible.settle();
  possible.accept(add(2), null);

  expect(possible.accept(list, [2, 1, 3])).toBe(false);
  expect(await possible.isExplainedByLateWrite(list, [2, 1, 3])).toBe(true);
  expect(await possible.isExplainedByLateWrite(list, [1])).toBe(false);
});

/** An object that has had one unanswered write in each trial, with the items 1, 2 and so on. No audit has seen any of them. */
function afterTrials(count: number): PossibleStates {
  const possible = new PossibleStates(listModel);
  for (let item = 1; item <= count; item += 1) {
    possible.addPending(add(item));
    possible.settle();
    possible.accept(list, []);
  }
  return possible;
}

test.for([
  ["two trials", 2, [2, 0, 1]],
  ["three of five trials", 5, [5, 1, 0, 3]],
] as const)("late writes of %s may land between the same two answers, and must then stay", async ([, trials, seen]) => {
  const possible = afterTrials(trials);
  possible.accept(add(0), null);

  expect(await possible.acceptLateWrites([listed(seen)])).toBe(true);
  expect(possible.accept(list, seen)).toBe(true);
  expect(await possible.isExplainedByLateWrite(list, [0])).toBe(false);
});

test.for([
  ["the loss of an acknowledged write", [1, 2]],
  ["a write that has taken effect twice", [0, 1, 2, 1]],
  ["a write that nobody has sent", [0, 1, 99]],
] as const)("late writes of several trials do not explain %s", async ([, seen]) => {
  const possible = afterTrials(5);
  possible.accept(add(0), null);

  expect(await possible.acceptLateWrites([listed(seen)])).toBe(false);
});

test("a search that cannot try all late writes says so, and does not call the answer wrong", async () => {
  const possible = afterTrials(20);

  expect(possible.unseenWriteCount).toBe(20);
  await expect(possible.acceptLateWrites([listed([20, 1])])).rejects.toThrow(/too many unanswered writes to rule out/);
});

test("a search for late writes lets other work run between its steps", async () => {
  const possible = afterTrials(5);
  tickAtEachClockRead(1);

  const search = possible.acceptLateWrites([listed([5, 1])]);

  expect(await Promise.race([search, setImmediate("other work")])).toBe("other work");
  expect(await search).toBe(true);
});

test("a settled write that a read has shown is not unseen", () => {
  const possible = new PossibleStates(listModel);
  possible.addPending(add(1));
  possible.addPending(add(2));
  possible.settle();
  possible.accept(list, [2]);

  expect(possible.unseenWriteCount).toBe(1);
});

test.for([
  [[[], [1]], true],
  [[[1]], true],
  [[[]], true],
  [[[1], []], false],
  [[[2]], false],
] as const)("reads that overlap the addition of 1 may answer %j: %s", ([answers, isAllowed]) => {
  const possible = new PossibleStates(listModel);

  expect(possible.apply({ type: "concurrent", sequences: [[added(1)], answers.map(listed)] })).toBe(isAllowed);
  expect(possible.states).toEqual([isAllowed ? [1] : []]);
});

test("a write that overlaps a crash may come before or after it, and a certain crash must leave its mark", () => {
  const crash = { kind: "kill", node: "n1", down: new Set(["n1"]) } as const;
  const statesAfter = (crashed: Crashed) => {
    const possible = afterAdding({ ...listModel, afterCrash: () => [[]] }, [1]);
    possible.apply({ type: "concurrent", sequences: [[added(2)], [crashed]] });
    return new Set(possible.states);
  };

  expect(statesAfter({ type: "crashed", crash, isCertain: true })).toEqual(new Set([[], [2]]));
  expect(statesAfter({ type: "crashed", crash, isCertain: false })).toEqual(new Set([[], [2], [1, 2]]));
});

function afterAdding(model: ObjectModel<List>, items: List): PossibleStates {
  const possible = new PossibleStates(model);
  for (const item of items) possible.accept(add(item), null);
  return possible;
}

test("an answer from an earlier state tells how many writes are undone, and one that no state has given does not", async () => {
  const possible = afterAdding(listModel, [1, 2, 3, 4]);

  expect(await possible.writesUndoneBy(list, [1, 2, 3])).toBe(1);
  expect(await possible.writesUndoneBy(list, [])).toBe(4);
  expect(await possible.writesUndoneBy(list, [2, 3, 4])).toBeNull();
});

test("an answer that most earlier states would give is no sign of undone writes", async () => {
  const has: ModelOperation<List> = { kind: "read", step: (items, item: number) => ({ output: items.includes(item) }) };
  const possible = afterAdding({ ...listModel, operations: { ...listModel.operations, has } }, [1, 2, 3, 4]);

  expect(await possible.writesUndoneBy({ function: "has", input: 4 }, false)).toBeNull();
  expect(await possible.writesUndoneBy({ function: "has", input: 1 }, false)).toBe(4);
});

test("too many unanswered writes end in an error, and not in an endless search", () => {
  const possible = new PossibleStates(listModel);

  expect(() => [1, 2, 3, 4, 5, 6].forEach((item) => possible.addPending(add(item)))).toThrow(TooManyStates);
});
