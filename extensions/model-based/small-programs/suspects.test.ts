// What is read of a stored run, for made-up wrong answers in the run of a simulated find.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { Find } from "../../../campaign/index.js";
import { simulatedFind } from "../../../campaign/testing/simulated-find.js";
import type { HistoryEvent } from "../../../history/index.js";
import { objectProblem, type JournalEntry, type ObjectProblem } from "../events.js";
import { violationOf } from "../violations.js";
import { suspectsOf } from "./suspects.js";

const entry = (
  seconds: number,
  name: string,
  unique: number,
  outcome: JournalEntry["outcome"] = "ok",
): JournalEntry => ({
  time_ns: seconds * 1e9,
  function: name,
  input: unique,
  node: "n1",
  outcome,
  seen: null,
  draw: { random: createRandom(unique).state(), unique },
});

/** The last three sequences of the find begin at 28 s, 33 s and 38 s, and each lasts 3.5 s. */
const journal = [
  entry(1, "append", 1),
  entry(2, "remove", 2, "fail"),
  entry(30, "append", 3, "info"),
  entry(34, "append", 3),
  entry(37, "flush", 4),
  entry(42, "list", 5),
];

function problemOf(changes: Partial<ObjectProblem> = {}): ObjectProblem {
  const wrong = { function: "list", input: null, node: "n1", seen: [1], expected: [[1, 2]] };
  return { kind: "wrong answer", model: "log", object: "log-0", well_ns: 0, journal, ...wrong, ...changes };
}

function suspectsAmong(problems: readonly [ObjectProblem, ...ObjectProblem[]], changes: Partial<Find> = {}) {
  const exit = { type: "node", node: "n2", what: "exited", time: 35e9 } as HistoryEvent;
  const events = [exit, ...problems.toReversed().map((problem) => ({ ...objectProblem.of(problem), time: 43e9 }))];
  return suspectsOf({ ...simulatedFind, violation: violationOf(problems[0], 43e9), ...changes }, events);
}

test("a call that failed is left out, and one that was repeated comes once", () => {
  expect(suspectsAmong([problemOf()])?.suspects[0]?.calls.map(({ input }) => input)).toEqual([1, 3, 4, 5]);
});

test("a restart of all nodes where one has ended comes first, and then the run's latest faults with their calls", () => {
  const { suspects, trials } = suspectsAmong([problemOf()]) ?? {};

  expect(suspects?.[0]?.explanations).toEqual([
    [{ fault: "restart-by-kill", calls_before: 2, calls_during: 0 }],
    [
      { fault: "fault-15-of-run", calls_before: 1, calls_during: 0 },
      { fault: "fault-18-of-run", calls_before: 1, calls_during: 1 },
      { fault: "fault-21-of-run", calls_before: 3, calls_during: 0 },
    ],
  ]);
  expect(trials?.map(({ sequences }) => sequences[0]?.steps.length)).toEqual([1, 3, 3, 3]);
});

test("a system that needs a survivor gets no restart of all its nodes", () => {
  const { limits } = simulatedFind;
  const changes = { limits: { ...limits, system: { ...limits.system, needsSurvivor: true } } };

  expect(suspectsAmong([problemOf()], changes)?.trials.map(({ family }) => family)).not.toContain("restart-by-kill");
});

test("the object of the find comes first, and of the others only those whose answers look different", () => {
  const others = [problemOf({ well_ns: 1 }), problemOf({ well_ns: 2, seen: [1, 2, 3] })];

  expect(suspectsAmong([problemOf(), ...others])?.suspects.map(({ differences }) => differences)).toEqual([
    ["lacking"],
    ["extra"],
  ]);
});

test("a history without the draws of its calls, and a diverged replica, have no suspect", () => {
  const withoutDraws = journal.map(({ draw: _draw, ...rest }) => rest);

  expect(suspectsAmong([problemOf({ journal: withoutDraws })])).toBeNull();
  expect(suspectsAmong([problemOf({ kind: "replica divergence" })])).toBeNull();
});
