// A set that only grows. A read may be stale, but the last one must show each element that was known before.
// The definition is that of Jepsen's set-full: https://jepsen-io.github.io/jepsen/jepsen.checker.html#var-set-full
import { plural } from "../../common/index.js";
import { itemAt, findLast, lazySequence, type Operation } from "../../history/index.js";
import { isUnshown, lostFromStart } from "../checkers/set.js";
import { unknownReason } from "../common/causes.js";
import type { Recorded } from "../common/judge-input.js";
import { keysIn } from "../common/keys.js";
import { sequencesOf } from "../common/packed-run.js";
import { addsOrShowsElement, listOfElements } from "../common/model-traits.js";
import { answers, isSome, shapedModel, takes } from "../common/shapes.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";
import type { Found } from "../engines/direct/answer.js";
import { missed, trackElements, type Element } from "../engines/direct/set-elements.js";
import { violationsOf } from "../explain/describe-violation.js";
import { endNs, maxShown, unless } from "./common.js";

const name = "set-full";

/** Jepsen orders events by their places in the history, so no two are simultaneous. */
const byPlace = (one: Operation): Operation => ({
  ...one,
  callNs: one.callEvent,
  returnNs: one.outcome === "info" ? null : one.returnEvent,
});

function check(run: Recorded): CheckerResult {
  const { operations } = sequencesOf(run);
  const counts = { attempted: 0, stable: 0, lost: 0, never_read: 0, stale: 0, duplicated: 0, phantom: 0 };
  const violations: Violation[] = [];
  let late = 0;
  let kept = 0;
  for (const { operations: own } of keysIn(operations)) {
    const placed = lazySequence(own.length, (place) => byPlace(itemAt(own, place)));
    // An element that no read has shown yet may only be late, so the read that counts must have an answer.
    const isCutShort = findLast(own, (one) => one.function === "get")?.outcome !== "ok";
    const lost: Found[] = [];
    let unshown: Element | undefined;
    const found = trackElements(placed, run.initial, (element, reads) => {
      if (isUnshown(element)) unshown ??= element;
      const add = element.begun ?? element.denied;
      if (add === null && !element.isInitial) return;
      const shown = element.shownBy.at(-1);
      const absence = missed(element, reads);
      const mayBeLate = isCutShort && shown === undefined && (absence !== null || element.isInitial);
      const mistake = mayBeLate ? null : absence;
      late += Number(mayBeLate);
      const isStable =
        shown !== undefined && shown === reads.findLast((read) => endNs(read) > (add?.callNs ?? -Infinity));
      counts.attempted += Number(add !== null);
      counts[mistake?.kind === "lost" ? "lost" : isStable ? "stable" : "never_read"] += 1;
      kept += Number(isStable && element.begun !== null);
      if (mistake?.kind === "lost" && lost.length < maxShown) lost.push(mistake);
      if (mistake?.kind === "stale") counts.stale += 1;
    });
    const duplicated = found.filter(({ kind }) => kind === "duplicated");
    counts.duplicated += duplicated.length;
    counts.phantom += found.filter(({ kind }) => kind === "phantom").length;
    const withTimes = [...duplicated, ...lost]
      .slice(0, maxShown)
      .map((one) => ({ ...one, operations: one.operations.flatMap(({ index }) => operations.at(index) ?? []) }));
    violations.push(...violationsOf(name, withTimes, own), ...(isCutShort ? [] : lostFromStart(name, unshown, own)));
  }
  const allowed = (count: number, what: string): string[] =>
    count === 0 ? [] : [`elements that ${what}: ${count}; set-full allows that, and --model set does not`];
  const unknown = unless(kept + violations.length > 0, "the last read shows no element that was added");
  const cutShort = `the last read got no answer, and no earlier one shows ${plural(late, "element")}`;
  if (late > 0) unknown.unshift(unknownReason("final-reads-missing", cutShort));
  return {
    ...resultOf(name, violations, counts, unknown),
    message: `Elements: ${counts.stable} stable, ${counts.stale} of them after a stale read; ${counts.lost} lost; ${counts.never_read} never read.`,
    warnings: [
      ...allowed(counts.stale, "a stale read lacks"),
      ...allowed(counts.phantom, "a read shows though no add can have happened"),
    ],
  };
}

export const setFull = shapedModel(
  { name, check, traits: { initial: listOfElements, options: ["writeAnswer"], provesWrite: addsOrShowsElement } },
  { add: takes(isSome, "an element"), get: answers(Array.isArray, "the list of elements") },
);
