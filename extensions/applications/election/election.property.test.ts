// The checker of elections against a search through all moments at which the answers of a small history could be true.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import { cases } from "../../../test/testing/cases.js";
import { historyOf, judged, type Answer } from "./testing/answers.js";

/** Three candidates with up to four answers each. They are short and close together, so many of their times are equal. */
function drawAnswers(random: Random): readonly Answer[] {
  return [0, 1, 2].flatMap((process) => {
    let nowMs = random.integer(0, 8);
    return Array.from({ length: random.integer(1, 4) }, (): Answer => {
      const callMs = nowMs;
      const returnMs = callMs + random.integer(0, 3);
      nowMs = returnMs + random.integer(1, 4);
      const outcome = random.chance(0.1) ? "fail" : "ok";
      return { process, tenure: random.pick([null, 1, 1, 1, 1, 2]), callMs, returnMs, outcome };
    });
  });
}

/** Whether the candidate says nothing else from the one answer to the other. */
const isOneTenure = (answers: readonly Answer[], first: Answer, last: Answer): boolean =>
  answers
    .filter(({ process, callMs }) => process === first.process && first.callMs <= callMs && callMs <= last.callMs)
    .every(({ tenure }) => tenure === first.tenure);

/** Whether one candidate leads strictly within the time in which another one does, if the yeses were true at `moments`. */
function hasTwoLeaders(answers: readonly Answer[], moments: ReadonlyMap<Answer, number>): boolean {
  return [...moments].some(([first, fromMs]) =>
    [...moments].some(
      ([last, untilMs]) =>
        first.process === last.process &&
        [...moments].some(([other, atMs]) => other.process !== first.process && fromMs < atMs && atMs < untilMs) &&
        isOneTenure(answers, first, last),
    ),
  );
}

/** Whether each yes can be given a moment between its call and its return, so that there are never two leaders. */
function isExplainable(answers: readonly Answer[], moments: ReadonlyMap<Answer, number> = new Map()): boolean {
  if (hasTwoLeaders(answers, moments)) return false;
  const next = answers.find((answer) => answer.tenure !== null && !moments.has(answer));
  if (next === undefined) return true;

  const choices = Array.from({ length: next.returnMs - next.callMs + 1 }, (_, offset) => next.callMs + offset);
  return choices.some((atMs) => isExplainable(answers, new Map([...moments, [next, atMs]])));
}

/** The definition of an overlap, tried for every three answers. */
const hasOverlap = (answers: readonly Answer[]): boolean => {
  const yeses = answers.filter(({ tenure }) => tenure !== null);
  return yeses.some((before) =>
    yeses.some((after) =>
      yeses.some(
        (between) =>
          before.process === after.process &&
          between.process !== before.process &&
          before.returnMs < between.callMs &&
          between.returnMs < after.callMs &&
          isOneTenure(answers, before, after),
      ),
    ),
  );
};

test("the checker finds a violation exactly if some three answers overlap, and then no choice of moments explains them", () => {
  const count = cases(10_000, 300);
  let violations = 0;

  for (let seed = 1; seed <= count; seed += 1) {
    const drawn = drawAnswers(createRandom(seed));
    // A question that has failed ends a tenure, as a no does.
    const answers = drawn.map((answer) => (answer.outcome === "ok" ? answer : { ...answer, tenure: null }));

    const isViolation = judged(historyOf(drawn)).valid === false;

    expect(isViolation, `seed ${seed}`).toBe(hasOverlap(answers));
    if (isViolation) expect(isExplainable(answers), `seed ${seed}`).toBe(false);
    if (isViolation) violations += 1;
  }

  // Both outcomes must be common, or the comparison would show little.
  expect(violations / count).toBeGreaterThan(0.1);
  expect(violations / count).toBeLessThan(0.9);
});
