// Checks the eventually consistent counter of the workloads `g-counter` and `pn-counter`. Reads during the load may be
// stale, and are not judged. After a pause without load and faults, each node must show the sum of all acknowledged
// additions, plus any subset of the indeterminate ones. For a wrong total, the violation also names the likely mistake.
import { resultOf, selectOperations, show, type CheckerResult, type ViolationClass } from "../../../checker/index.js";
import { toArray, type Operation } from "../../../history/index.js";
import {
  boundByTimeIf,
  endOf,
  finalReadsOf,
  firstOfEachNode,
  keylessViolation,
  nodeOf,
  type ProgramRun,
} from "./common.js";
import { convergenceName as checker, firstReadCounts, type Diagnosis } from "./convergence.js";
import { checkCounter } from "../../objects/index.js";

const amountOf = ({ input }: Operation): number => Number(input);
const sumOf = (adds: readonly Operation[]): number => adds.reduce((sum, add) => sum + amountOf(add), 0);

/** Judges `add` of a whole number, and `get` of the total. */
export function checkEventualCounter(run: ProgramRun): CheckerResult {
  const adds = toArray(selectOperations(run.operations, (name) => name === "add"));
  const acknowledged = adds.filter(({ outcome }) => outcome === "ok");
  const indeterminate = adds.filter(({ outcome }) => outcome === "info");
  const total = sumOf(acknowledged);
  const { reads, unknownReasons } = finalReadsOf(run);

  const lastAddNs = adds.reduce((last, { callNs, returnNs }) => Math.max(last, returnNs ?? callNs), -Infinity);
  const indeterminateSums = subsetSums(indeterminate.map(amountOf));
  // A read after the last addition must show the total plus some subset of the indeterminate amounts. A read that
  // overlaps an addition is left to the general checker of counters.
  const isPossible = (read: Operation): boolean =>
    read.callNs > lastAddNs
      ? isAmong(indeterminateSums, Number(read.output) - total)
      : checkCounter([...adds, read], 0).valid !== false;
  const wrongReads = firstOfEachNode(reads.filter((read) => !isPossible(read)));

  const violations = wrongReads.map((read) => {
    const { shape, advice } = diagnoseTotal(read, reads, acknowledged, indeterminate, isPossible);
    const allowance =
      indeterminate.length === 0
        ? ""
        : ` No choice among the indeterminate additions (${indeterminate.length}) explains that.`;
    const actual = `${nodeOf(read)} reads ${Number(read.output)} at ${endOf(read)}`;
    const expected = `the ${acknowledged.length} acknowledged additions make ${total}`;
    const message = `${actual}, but ${expected}.${allowance} ${advice}`;
    const exampleAdds = acknowledged.filter(({ node, input }) => node !== read.node && input !== 0).slice(0, 1);
    return keylessViolation([checker, shape], classOf(shape), [...exampleAdds, read], message);
  });

  // A node that only lags shows the sum of some subset of all additions. If each final read shows such a sum, more time
  // might have been enough. The subsets of all additions have far more sums than those of the indeterminate ones. To
  // bound the time that this takes, `subsetSums` gets a lower limit on its ranges here.
  const amounts = [...acknowledged, ...indeterminate].map(amountOf);
  const partialSums = wrongReads.length === 0 ? null : subsetSums(amounts, maxRanges / 100);
  const isOnlyLate = partialSums === null || reads.every(({ output }) => isAmong(partialSums, Number(output)));

  const totals = new Set(reads.map(({ output }) => show(output)));
  const message = `In the end, the nodes read ${[...totals].join(" or ")}.`;
  return { ...resultOf(checker, violations, {}, unknownReasons), message, ...boundByTimeIf(isOnlyLate) };
}

/** The class of the violation for a `Diagnosis.shape` from `diagnoseTotal`. */
function classOf(shape: string): ViolationClass {
  if (shape === "in part") return "wrong answer";
  return shape === "twice" ? "resurrected write" : "lost write";
}

/** The integers from `min` to `max`, both included. */
type Range = [min: number, max: number];

const isAmong = (ranges: readonly Range[], sum: number): boolean =>
  ranges.some(([min, max]) => min <= sum && sum <= max);

/**
 * The most ranges that `subsetSums` keeps. Amounts such as the powers of three have more separate sums than fit in
 * memory. Beyond this limit, every number between the lowest and the highest sum counts as a possible sum.
 */
const maxRanges = 100_000;

/** The sums of all subsets of the amounts, as ascending ranges. */
function subsetSums(amounts: readonly number[], limit = maxRanges): readonly Range[] {
  let ranges: Range[] = [[0, 0]];
  for (const amount of amounts) {
    const withAmount = ranges.map(([min, max]): Range => [min + amount, max + amount]);
    const candidates = [...ranges, ...withAmount].sort(([one], [other]) => one - other);

    // Merge the ranges that touch. If there are too many, merge all.
    const maxGap = candidates.length > limit ? Infinity : 1;
    ranges = [];
    for (const range of candidates) {
      const last = ranges.at(-1);
      if (last !== undefined && range[0] <= last[1] + maxGap) last[1] = Math.max(last[1], range[1]);
      else ranges.push(range);
    }
  }
  return ranges;
}

/** Names the likely mistake behind the wrong total of `read`, which is one of the final `reads`. */
function diagnoseTotal(
  read: Operation,
  reads: readonly Operation[],
  acknowledged: readonly Operation[],
  indeterminate: readonly Operation[],
  isPossible: (read: Operation) => boolean,
): Diagnosis {
  const value = Number(read.output);
  const total = sumOf(acknowledged);
  // A "gain" is an addition of a positive amount. `minTotal` and `maxTotal` are the bounds of a right answer.
  const indeterminateGains = sumOf(indeterminate.filter((add) => amountOf(add) > 0));
  const allGains = sumOf(acknowledged.filter((add) => amountOf(add) > 0)) + indeterminateGains;
  const maxTotal = total + indeterminateGains;
  const minTotal = total + sumOf(indeterminate) - indeterminateGains;

  if (value > allGains) {
    const advice = "Some additions count twice. A merge must give the same result when it is repeated.";
    return { shape: "twice", advice };
  }

  const showsOnlyItsNode = ({ node, output }: Operation): boolean =>
    output === sumOf(acknowledged.filter((add) => add.node === node));
  if (firstOfEachNode(reads).length > 1 && reads.every(showsOnlyItsNode)) {
    const advice = "Each node shows only the additions of its own clients: the counts are not merged.";
    return { shape: "not merged", advice };
  }

  if (reads.some((later) => later.node === read.node && later.callNs > read.callNs && isPossible(later))) {
    const advice = `A later read through ${nodeOf(read)} is right. ${firstReadCounts} If the node reads from seq-kv, note that seq-kv may show old values until the node writes.`;
    return { shape: "late", advice };
  }

  if (reads.some(({ output }) => output === total)) {
    const advice =
      "Another read has the right total, so this one missed an update, read an old value, or needs more time (--recovery-bound).";
    return { shape: "behind", advice };
  }

  if (minTotal <= value && value <= maxTotal)
    return { shape: "in part", advice: "An addition must count in full or not at all." };

  // `allGains` exceeds `maxTotal` by just the acknowledged subtractions.
  const hasSubtractions = allGains > maxTotal;
  if (hasSubtractions && value > total) {
    const advice =
      "The total is too high. A merge that keeps the greater count forgets subtractions, so keep separate counts for additions and subtractions.";
    return { shape: "subtractions", advice };
  }

  const advice = "Some additions are lost, late or count twice. Can one node's update overwrite that of another?";
  return { shape: "lost", advice };
}
