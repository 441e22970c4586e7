// The programs that shrinking tries. A try costs little beside the others of its wave, but each wave may cost a restart. So
// there are many bold candidates, and not the one cautious step at a time of delta debugging.
import type { Random } from "../../../common/index.js";
import { faultsIn, hasOverlap, isCall, isFault, nameOf, restartFamilies } from "./steps.js";
import type { Call, PlacedFault, Step, Suspect } from "./steps.js";

/** The calls with the faults at their places: once without the calls that may have had no effect, and once with them. */
export function firstTriesOf(suspect: Suspect, faults: readonly PlacedFault[]): readonly (readonly Step[])[] {
  return [suspect.unanswered, []].map((leftOut) => withFaults(suspect.calls, faults, leftOut));
}

function withFaults(
  calls: readonly Call[],
  faults: readonly PlacedFault[],
  leftOut: readonly number[],
): readonly Step[] {
  return calls.flatMap((call, index) => {
    const latest = faults.findLast(({ calls_before: before }) => before <= index);
    const isDuringFault = latest !== undefined && index < latest.calls_before + latest.calls_during;
    const beginning = faults.filter(({ calls_before: before }) => before === index).map(({ fault }) => ({ fault }));
    if (leftOut.includes(index)) return beginning;

    return [...beginning, isDuringFault ? { ...call, during_fault: true as const } : call];
  });
}

/** Up to this length, each single step is left out in turn. A program that stays longer is not small. */
export const maxSmallLength = 32;
/** Up to this length, each pair is left out too, because two calls may undo each other. */
const maxLengthForPairs = 10;
const maxChunks = 16;
/** A random part keeps each write with one of these chances. */
const chancesOfRandomParts = [0.4, 0.5, 0.6, 0.7, 0.8];
const randomPartsPerChance = 3;

type Keeps = (step: Step, index: number) => boolean;
export type IsRead = (step: Step) => boolean;

const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index);

/** The powers of two from `min` that are below `limit`. */
const sizesBetween = (min: number, limit: number): readonly number[] =>
  upTo(Math.ceil(Math.log2(limit)))
    .map((exponent) => 2 ** exponent)
    .filter((size) => size >= min);

/**
 * The ends of a program, with the shortest first. The latest calls matter most, but they may need an early one, such as the creation
 * of the object. So each end also gets the latest earlier write of each function.
 */
export function endsOf(steps: readonly Step[], isRead: IsRead): readonly (readonly Step[])[] {
  return sizesBetween(4, steps.length).map((size) => {
    const from = steps.length - size;
    const lastIndexes = new Map(steps.slice(0, from).map((step, index) => [nameOf(step), index]));
    return only(steps, (step, index) => index >= from || (lastIndexes.get(nameOf(step)) === index && !isRead(step)));
  });
}

function randomPartsOf(steps: readonly Step[], isRead: IsRead, random: Random): readonly (readonly Step[])[] {
  // A function that comes only once is often one that the others need.
  const stepsByName = Map.groupBy(steps, nameOf);
  const isAlone = (step: Step): boolean => stepsByName.get(nameOf(step))?.length === 1;

  return chancesOfRandomParts.flatMap((chance) =>
    upTo(randomPartsPerChance).map(() =>
      only(steps, (step) => !isRead(step) && (isAlone(step) || random.chance(chance))),
    ),
  );
}

const withoutEachFunction = (steps: readonly Step[]): readonly (readonly Step[])[] =>
  [...new Set(steps.map(nameOf))].map((name) => only(steps, (step) => nameOf(step) !== name));

/** The parts of a program, with the most promising first. */
export function partsOf(steps: readonly Step[], isRead: IsRead, random: Random): readonly (readonly Step[])[] {
  const { length } = steps;
  const without = (isLeftOut: Keeps) => only(steps, (step, index) => !isLeftOut(step, index));
  const withoutChunksOf = (size: number) =>
    upTo(Math.ceil(length / size)).map((chunk) => without((_, index) => Math.floor(index / size) === chunk));

  const larger = [
    without(isRead),
    ...withoutEachFunction(steps),
    ...sizesBetween(Math.max(2, length / maxChunks), length).flatMap(withoutChunksOf),
  ];
  if (length > maxSmallLength) {
    // In a shorter program, a removal may hit the very entry that the failure needs. So each end is also tried without it.
    const ends = endsOf(steps, isRead).flatMap((end) => [end, ...withoutEachFunction(end)]);
    return [...ends, ...randomPartsOf(steps, isRead, random), ...larger].toSorted(compare);
  }

  const withoutPairs = upTo(length > maxLengthForPairs ? 0 : length).flatMap((first) =>
    upTo(first).map((second) => without((_, index) => index === first || index === second)),
  );
  return [...withoutChunksOf(1), ...larger.toSorted(compare), ...withoutPairs];
}

/** The chosen steps, and the last one. A call is during a fault only as long as that fault is there. */
export function only(steps: readonly Step[], keeps: Keeps): readonly Step[] {
  let isFaultKept = false;

  return steps.flatMap((step, index) => {
    const isKept = index === steps.length - 1 || keeps(step, index);
    if (isFault(step)) isFaultKept = isKept;
    if (!isKept) return [];
    return isFault(step) || isFaultKept ? step : afterFault(step);
  });
}

function afterFault({ during_fault: _isDuringFault, ...call }: Call): Call {
  return call;
}

export const withoutOverlaps = (steps: readonly Step[]): readonly Step[] =>
  steps.map((step) => {
    if (!isCall(step) || !hasOverlap(step)) return step;

    const { overlapping_read: _read, ...call } = step;
    return call;
  });

const isDuringFault = (step: Step): boolean => isCall(step) && step.during_fault === true;

/**
 * The same steps in other orders, or without the overlap of a fault. One bug should always end in the same program, whichever order
 * its calls had by chance.
 */
export function rearrangementsOf(steps: readonly Step[]): readonly (readonly Step[])[] {
  if (steps.some(isDuringFault)) return [steps.map((step) => (isCall(step) ? afterFault(step) : step))];
  if (steps.length > maxLengthForPairs) return [];

  return steps
    .slice(0, -1)
    .flatMap((step, from) => Array.from({ length: from }, (_, to) => steps.toSpliced(from, 1).toSpliced(to, 0, step)));
}

/** The same calls with a plain restart in place of each fault, so that one bug has one program, whichever fault has shown it. */
export const withPlainRestarts = (steps: readonly Step[]): readonly Step[] =>
  steps.map((step) => (isFault(step) ? { fault: restartFamilies.kill } : afterFault(step)));

/** The same choices with the unique values 1, 2, 3 and so on, which are easier to read. */
export function renumbered(steps: readonly Step[]): readonly Step[] {
  const calls: readonly Step[] = steps.filter(isCall);
  return steps.map((step) =>
    isCall(step) && step.draw !== undefined
      ? { ...step, draw: { ...step.draw, unique: calls.indexOf(step) + 1 } }
      : step,
  );
}

/** Faults come before all functions in this order, so shrinking moves a fault to the front if its place does not matter. */
const namesOf = (steps: readonly Step[]): string =>
  steps.map((step) => (isFault(step) ? "" : step.function)).join("\0");

const otherFaultCountOf = (steps: readonly Step[]): number =>
  faultsIn(steps).filter((family) => family !== restartFamilies.kill).length;

/** Negative if the first program is the simpler one. */
export function compare(first: readonly Step[], second: readonly Step[]): number {
  const names = [namesOf(first), namesOf(second)] as const;
  return (
    first.length - second.length ||
    faultsIn(first).length - faultsIn(second).length ||
    otherFaultCountOf(first) - otherFaultCountOf(second) ||
    first.filter(hasOverlap).length - second.filter(hasOverlap).length ||
    first.filter(isDuringFault).length - second.filter(isDuringFault).length ||
    Number(names[0] > names[1]) - Number(names[0] < names[1])
  );
}
