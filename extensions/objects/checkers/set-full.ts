// Judges a set that only grows, as Jepsen's set-full does. A read may be stale, but the last one must show each element
// that was known before, because its add was acknowledged or a read showed it. Each element ends up as "stable" (the
// last read shows it), "lost", or "never read". engines/direct/set-elements.ts follows the elements.
//
// The definition: https://jepsen-io.github.io/jepsen/jepsen.checker.html#var-set-full
import { plural } from "../../../common/index.js";
import { filter, itemAt, findLast, lazyList, type Operation, type ReadonlyList } from "../../../history/index.js";
import { isUnshown, lostFromStart } from "./set.js";
import {
  addsOrShowsElement,
  answers,
  endNs,
  isMarkedAsFinal,
  isNotNull,
  keysIn,
  listOfElements,
  listsOf,
  marksFinalReads,
  maxShown,
  resultOf,
  shapedModel,
  takes,
  unknownReason,
  unknownUnless,
  violationsOf,
  type CheckerResult,
  type Found,
  type Recorded,
  type RunLists,
  type Violation,
} from "../../../checker/index.js";
import { missed, trackElements, type Element } from "../engines/set-elements.js";

const name = "set-full";

/**
 * Replaces an operation's times with the indices of its events in the history. Jepsen orders events that way, so that
 * no two are simultaneous, and this checker should give the same results.
 */
const withEventIndicesAsTimes = (operation: Operation): Operation => ({
  ...operation,
  callNs: operation.callEvent,
  returnNs: operation.outcome === "info" ? null : operation.returnEvent,
});

/** What became of one element. */
interface Fate {
  /**
   * Whether no read shows the element, although it is not proved lost. The key's last read got no answer, and the reads
   * before it are allowed to be stale.
   */
  readonly mayBeLate: boolean;
  /** The finding that the element is lost or was read stale, if it is. */
  readonly mistake: Found | null;
  /** Whether the last read that can show the element does show it. */
  readonly isStable: boolean;
}

/** `reads` are the key's `ok` gets in order of call. `isCutShort` says that its last get had another outcome. */
function fateOf(element: Element, reads: readonly Operation[], isCutShort: boolean): Fate {
  const lastShown = element.shownBy.at(-1);
  const absence = missed(element, reads);
  const mayBeLate = isCutShort && lastShown === undefined && (absence !== null || element.isInitial);

  const addedNs = (element.begun ?? element.denied)?.callNs ?? -Infinity;
  const isStable = lastShown !== undefined && lastShown === reads.findLast((read) => endNs(read) > addedNs);
  return { mayBeLate, mistake: mayBeLate ? null : absence, isStable };
}

/**
 * In a history that marks its final reads, the "last read" of a key is its last marked one, so later reads are left
 * out. Returns null if the key has no marked read.
 */
function upToLastFinalRead(history: RunLists, ofKey: ReadonlyList<Operation>): ReadonlyList<Operation> | null {
  const last = findLast(ofKey, (operation) => operation.function === "get" && isMarkedAsFinal(history, operation));
  if (last === undefined) return null;
  if (last.index === ofKey.at(ofKey.length - 1)?.index) return ofKey;
  return [...filter(ofKey, ({ function: called, index }) => called !== "get" || index <= last.index)];
}

function check(run: Recorded): CheckerResult {
  const history = listsOf(run);
  const { operations } = history;
  const hasMarks = marksFinalReads(history);
  const counts = { attempted: 0, stable: 0, lost: 0, never_read: 0, stale: 0, duplicated: 0, phantom: 0 };
  const violations: Violation[] = [];
  let mayBeLateCount = 0;
  // A valid result needs at least one element that a client added and the last read shows.
  let addedAndStable = 0;

  for (const { operations: allOfKey } of keysIn(operations)) {
    const counted = hasMarks ? upToLastFinalRead(history, allOfKey) : allOfKey;
    const ofKey = counted ?? allOfKey;
    const retimed = lazyList(ofKey.length, (index) => withEventIndicesAsTimes(itemAt(ofKey, index)));
    // If the final read is missing or got no answer, an element that no read has shown may only be late, and not lost.
    const isCutShort =
      counted === null || findLast(ofKey, (operation) => operation.function === "get")?.outcome !== "ok";
    const lost: Found[] = [];
    let unshownInitial: Element | undefined;
    const found = trackElements(retimed, run.initial, (element, reads) => {
      // Remember the first element of the initial value that no read shows, because `missed` cannot report it.
      if (isUnshown(element)) unshownInitial ??= element;
      const add = element.begun ?? element.denied;
      if (add === null && !element.isInitial) return;

      const { mayBeLate, mistake, isStable } = fateOf(element, reads, isCutShort);
      if (mayBeLate) mayBeLateCount += 1;
      if (add !== null) counts.attempted += 1;
      if (isStable && element.begun !== null) addedAndStable += 1;

      if (mistake?.kind === "lost") counts.lost += 1;
      else if (isStable) counts.stable += 1;
      else counts.never_read += 1;

      if (mistake?.kind === "lost" && lost.length < maxShown) lost.push(mistake);
      if (mistake?.kind === "stale") counts.stale += 1;
    });

    const duplicated = found.filter(({ kind }) => kind === "duplicated");
    counts.duplicated += duplicated.length;
    counts.phantom += found.filter(({ kind }) => kind === "phantom").length;

    // The messages need the operations with their real times.
    const withTimes = [...duplicated, ...lost].slice(0, maxShown).map((finding) => ({
      ...finding,
      operations: finding.operations.flatMap(({ index }) => operations.at(index) ?? []),
    }));
    violations.push(
      ...violationsOf(name, withTimes, ofKey),
      ...(isCutShort ? [] : lostFromStart(name, unshownInitial, ofKey)),
    );
  }

  /** A warning about mistakes that this checker only counts. */
  const warningAbout = (count: number, description: string): string[] =>
    count === 0 ? [] : [`elements that ${description}: ${count}; set-full allows that, and --model set does not`];
  const unknown = unknownUnless(
    addedAndStable + violations.length > 0,
    "the last read shows no element that was added",
  );
  const cutShort = `the last read ${hasMarks ? "is not final or " : ""}got no answer, and no earlier one shows ${plural(mayBeLateCount, "element")}`;
  if (mayBeLateCount > 0) unknown.unshift(unknownReason("final-reads-missing", cutShort));
  return {
    ...resultOf(name, violations, counts, unknown),
    message: `Elements: ${counts.stable} stable, ${counts.stale} of them after a stale read; ${counts.lost} lost; ${counts.never_read} never read.`,
    warnings: [
      ...warningAbout(counts.stale, "a stale read lacks"),
      ...warningAbout(counts.phantom, "a read shows though no add can have happened"),
    ],
  };
}

export const setFull = shapedModel(
  { name, check, traits: { initial: listOfElements, options: ["writeAnswer"], provesWrite: addsOrShowsElement } },
  { add: takes(isNotNull, "an element"), get: answers(Array.isArray, "the list of elements") },
);
