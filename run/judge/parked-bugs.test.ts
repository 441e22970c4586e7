// Which violations a parked bug excuses, and above all which it does not. The verdicts are made up.
import { expect, test } from "vitest";
import { systemViolation, type ModelledObject, type Verdict, type Violation } from "../../checker/index.js";
import { kindOfCrash } from "../../common/index.js";
import { History } from "../../history/index.js";
import type { BugOfRegression } from "../prepare/bug-of-regression.js";
import { knownBugOfRegression } from "../prepare/known-bugs.js";
import { withKnownBugs } from "./known-bugs.js";
import { classesOfSignature, narrowedToCrash, sideEffectNameOf, signatureOf, withCause } from "./signature.js";

function violationAfter(faults: readonly string[], name: Violation["class"] = "lost write"): Violation {
  const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: { within: faults, before: faults } };
  return { ...systemViolation(name, "c", "shape", 1, "It went wrong."), window };
}

const outage = violationAfter(["kill"], "unavailable");
const lossAtKill: BugOfRegression = {
  classes: ["lost write"],
  cause: { within: ["kill"], before: [] },
  side_effects: [outage.fingerprint],
};

function judged(violations: readonly Violation[], bug = lossAtKill): Verdict {
  const verdict = { valid: false, summary: "Violation.", violations, unknown: [] } as unknown as Verdict;
  const parked = knownBugOfRegression("A kill loses a write.", "regressions/lost", bug);
  return withKnownBugs(verdict, [parked], History.of([]));
}

const excused = (...given: Parameters<typeof judged>): readonly boolean[] =>
  judged(...given).violations.map(({ known }) => known?.isAccepted === true);

test("a violation that fits the cause is a known bug, and the verdict names its regression", () => {
  const verdict = judged([violationAfter(["pause", "kill"])]);

  expect(verdict.violations[0]?.known).toEqual({
    title: "A kill loses a write.",
    link: "regressions/lost",
    isAccepted: true,
  });
  expect(verdict.valid).toBe(false);
});

test("the same symptom under other faults is not excused", () => {
  expect(excused([violationAfter(["pause"])])).toEqual([false]);
});

test("a plain loss does not excuse a split brain after the same faults", () => {
  const splitBrain = { ...violationAfter(["kill"]), splitBrain: {} } as Violation;

  expect(excused([splitBrain], { ...lossAtKill, split_brain: false })).toEqual([false]);
  expect(excused([splitBrain], { ...lossAtKill, split_brain: true })).toEqual([true]);
});

test("a split brain does not pass as the side effect of a plain loss", () => {
  const splitBrain = { ...violationAfter(["kill"], "stale read"), splitBrain: {} } as Violation;
  const bug = { ...lossAtKill, split_brain: false, side_effects: [splitBrain.fingerprint] };

  expect(excused([violationAfter(["kill"]), splitBrain], bug)).toEqual([true, false]);
});

test("a further violation of the run is not excused", () => {
  expect(excused([violationAfter(["kill"]), violationAfter(["kill"], "crash")])).toEqual([true, false]);
});

test("the usual side effect is excused only beside the bug's own violation", () => {
  expect(excused([violationAfter(["kill"]), outage])).toEqual([true, true]);
  expect(excused([outage])).toEqual([false]);
});

test("a bug of which only the class is known excuses nothing", () => {
  expect(excused([violationAfter(["kill"])], { classes: ["lost write"] })).toEqual([false]);
});

test("a weakness that the system documents does not excuse a violation that it does not", () => {
  expect(excused([violationAfter(["kill"])], { ...lossAtKill, documented: true })).toEqual([false]);
});

test("a bug of one model's objects excuses no violation that has come without them", () => {
  expect(excused([violationAfter(["kill"])], { ...lossAtKill, model: "stream" })).toEqual([false]);
});

test("a parked loss of data excuses an object's answer from an earlier state, and no other wrong answer", () => {
  const answer = violationAfter(["kill"], "wrong answer");
  const withObject = (object: ModelledObject) => ({ ...answer, window: { ...answer.window, object } }) as Violation;
  const answers = [
    withObject({ model: "stream", writes: [], undoneWrites: 2 }),
    withObject({ model: "stream", writes: [] }),
  ];
  const classes = [...classesOfSignature(signatureOf([violationAfter(["kill"])]))];

  expect(excused(answers, { ...lossAtKill, classes })).toEqual([true, false]);
});

test("a bug with a site excuses it under any faults, and another site only beside it and if that has come with it before", () => {
  const lost = (site?: string): Violation => ({
    ...violationAfter(["pause"], "lost effect"),
    window: { fromNs: 0, likelyNs: 0, toNs: 1, ...(site !== undefined && { site }) },
  });
  const ofBatch = lost("before POST");
  const bug = { classes: ["lost effect"], site: "at a failed POST", side_effects: [sideEffectNameOf(ofBatch)] };

  expect(excused([lost("at a failed POST"), ofBatch, lost("at INSERT"), lost()], bug)).toEqual([
    true,
    true,
    false,
    false,
  ]);
  expect(excused([ofBatch], bug)).toEqual([false]);
});

const keyErrorAfter = (faults: readonly string[], crashSite?: string): Violation => ({
  ...violationAfter(faults, "crash"),
  logLine: "KeyError: 'segment'",
  ...(crashSite !== undefined && { crashSite }),
});

/** What `minos ci add` stores of a crash whose repeats all came after a kill. */
function parkedCrash(violation: Violation): BugOfRegression {
  const shape = narrowedToCrash(signatureOf([violation]), [violation]);
  const { crash = "", conditions } = withCause(shape, { within: ["kill"], before: [] });
  return { classes: ["crash"], crash, ...(conditions && { cause: { within: [...conditions.within], before: [] } }) };
}

test("a parked crash excuses a crash at its place after any fault, and none at another place", () => {
  const bug = parkedCrash(keyErrorAfter(["kill"], "replay in log.py 000000"));

  expect(excused([keyErrorAfter(["pause"], "replay in log.py 000000")], bug)).toEqual([true]);
  expect(excused([keyErrorAfter(["kill"], "expire in log.py 000000")], bug)).toEqual([false]);
  expect(excused([keyErrorAfter(["kill"])], bug)).toEqual([false]);
});

test("a parked crash whose place is a whole function excuses a crash there only after the faults of its trials", () => {
  const site = "some line of main.replay in log.go 000000";
  const bug = { ...parkedCrash(keyErrorAfter(["kill"], site)), effects: ["kill", "answer to get"] };

  expect(excused([keyErrorAfter(["kill"], site)], bug)).toEqual([true]);
  expect(excused([keyErrorAfter(["pause"], site)], bug)).toEqual([false]);
});

test("a parked crash without a place keeps its cause", () => {
  const bug = parkedCrash(keyErrorAfter(["kill"]));

  expect(excused([keyErrorAfter(["kill"])], bug)).toEqual([true]);
  expect(excused([keyErrorAfter(["pause"])], bug)).toEqual([false]);
});

test("a stored crash with neither a place nor a cause excuses only after the faults of its trials", () => {
  const bug = { classes: ["crash"], crash: kindOfCrash("KeyError: 'segment'"), effects: ["kill", "answer to get"] };

  expect(excused([keyErrorAfter(["kill"], "replay in log.py 000000")], bug)).toEqual([true]);
  expect(excused([keyErrorAfter(["pause"], "expire in log.py 000000")], bug)).toEqual([false]);
});
