// Divides a candidate into the *parts* that a search can remove, and guesses which of them a failure needs.
//
// The smallest things that a failure can need are a single fault, a detail of a fault such as its crash point, a
// workload, a write of a model's program, and the load that ran before the faults.
// Each has a *key*, such as "fault 17". A trial or a sequence is one part as long as it is probably not needed, so that
// a single run can get rid of it. Once it probably is needed, it is taken apart:
//
//   trial 1   trial 2   trial 3 (suspected)
//                       slow disk   sequence 1   sequence 2 (the last before the violation)
//                                                step 1   step 2   step 3
//
// The guesses begin at the trial that fits the violation's window best. Apart from that, what came last is most likely
// needed.
import type { Random } from "../../../common/index.js";
import { detailsOf } from "../../../nemesis/index.js";
import type { InjectedFault } from "../injected-faults.js";
import { sequencesOf, trialOf, trialsOf, type Candidate } from "./candidate.js";
import type { Find } from "./find.js";

export type Key = string;

const keyOfFault = ({ index }: InjectedFault): Key => `fault ${index}`;
const keyOfWorkload = (name: string): Key => `workload ${name}`;
const keyOfDetail = ({ index }: InjectedFault, name: string): Key => `${name} of fault ${index}`;
const keyOfWrite = (name: string): Key => `write ${name}`;
const keyOfRecordedTimes: Key = "recorded times";

const keysOfDetails = (injected: InjectedFault): readonly Key[] =>
  detailsOf(injected.fault, injected.targets).map(({ name }) => keyOfDetail(injected, name));

/** The keys of some faults, and of their details. */
export const keysOfFaults = (injected: readonly InjectedFault[]): readonly Key[] =>
  injected.flatMap((fault) => [keyOfFault(fault), ...keysOfDetails(fault)]);

/** The keys of all that a candidate has. */
export function keysOf({ injected, workloads, modelWrites = [], keepsTimes }: Candidate): ReadonlySet<Key> {
  const ofLoad = [...workloads.map(keyOfWorkload), ...modelWrites.map(keyOfWrite)];
  return new Set([...keysOfFaults(injected), ...ofLoad, ...(keepsTimes ? [keyOfRecordedTimes] : [])]);
}

export const withoutKeys = (candidate: Candidate, keys: readonly Key[]): Candidate => ({
  ...candidate,
  injected: candidate.injected
    .filter((fault) => !keys.includes(keyOfFault(fault)))
    .map((fault) => withoutDetails(fault, keys)),
  workloads: candidate.workloads.filter((name) => !keys.includes(keyOfWorkload(name))),
  ...(candidate.modelWrites && {
    modelWrites: candidate.modelWrites.filter((name) => !keys.includes(keyOfWrite(name))),
  }),
  keepsTimes: candidate.keepsTimes && !keys.includes(keyOfRecordedTimes),
});

function withoutDetails(injected: InjectedFault, keys: readonly Key[]): InjectedFault {
  const detail = detailsOf(injected.fault, injected.targets).find(({ name }) =>
    keys.includes(keyOfDetail(injected, name)),
  );
  return detail === undefined ? injected : withoutDetails({ ...injected, fault: detail.simpler }, keys);
}

export interface Part {
  readonly keys: readonly Key[];
  /** The belief that the failure needs any of these, from 0 to 1. */
  readonly need: number;
  /** How much its removal is worth, in faults. */
  readonly size: number;
}

/** The search does not try again to remove a part that it believes to be needed with this probability. */
const settledFrom = 0.97;
/** A program has many writes, and no cause names them. So they are not worth the runs that would prove each to be needed. */
const writeSettledFrom = 0.6;

/** The recorded times make each run wait for its first fault, so their removal is worth that of this many faults. */
const sizeOfRecordedTimes = 10;

/** A trial or a sequence is taken apart from this belief on. */
const takeApartFrom = 0.7;

/** The parts that the failure may still do without. `needOf` gives the belief that it needs any of some keys. */
export function removablePartsOf(
  find: Find,
  candidate: Candidate,
  needOf: (keys: readonly Key[]) => number,
): readonly Part[] {
  const partOf = (keys: readonly Key[]): Part => ({ keys, need: needOf(keys), size: keys.length });
  const wholeOr = (faults: readonly InjectedFault[], takeApart: () => readonly Part[]): readonly Part[] => {
    const whole = partOf(faults.map(keyOfFault));
    return whole.need < takeApartFrom || faults.length === 1 ? [whole] : takeApart();
  };

  const partsOfSequence = (steps: readonly InjectedFault[]): readonly Part[] =>
    wholeOr(steps, () => steps.map((step) => partOf([keyOfFault(step)])));
  const partsOfTrial = (faults: readonly InjectedFault[]): readonly Part[] =>
    wholeOr(faults, () => sequencesOf(faults).flatMap(partsOfSequence));

  const partsOfDetails = (injected: InjectedFault): readonly Part[] =>
    needOf([keyOfFault(injected)]) < takeApartFrom
      ? []
      : removalsOfDetails(injected).map((keys) => ({ ...partOf(keys), size: 1 }));

  const { injected, workloads, modelWrites = [], keepsTimes } = candidate;
  const parts = [
    ...[...Map.groupBy(injected, trialOf).values()].flatMap(partsOfTrial),
    ...injected.flatMap(partsOfDetails),
    ...(workloads.length > 1 ? workloads.map((name) => partOf([keyOfWorkload(name)])) : []),
    ...(keepsTimes && !find.hasFixedTimes ? [{ ...partOf([keyOfRecordedTimes]), size: sizeOfRecordedTimes }] : []),
  ];
  const writes = modelWrites.length > 1 ? modelWrites.map((name) => partOf([keyOfWrite(name)])) : [];
  return [...parts.filter(({ need }) => need < settledFrom), ...writes.filter(({ need }) => need < writeSettledFrom)];
}

/** For each detail of a fault, the keys that its removal takes away. Removing a crash point also removes its failed call. */
function removalsOfDetails(injected: InjectedFault): readonly (readonly Key[])[] {
  return detailsOf(injected.fault, injected.targets).map(({ simpler }) => {
    const keptKeys = keysOfDetails({ ...injected, fault: simpler });
    return keysOfDetails(injected).filter((key) => !keptKeys.includes(key));
  });
}

/** The chances that a failure needs the last of several things, the one before it, and any of the earlier ones. */
interface Chances {
  readonly last: number;
  readonly previous: number;
  readonly anyEarlier: number;
}
const chancesOfTrials: Chances = { last: 0.9, previous: 0.12, anyEarlier: 0.3 };
const chancesOfSequences: Chances = { last: 0.85, previous: 0.25, anyEarlier: 0.25 };
const chanceOfBackground = 0.3;
/** The last step of a sequence has the chance `last`, and each earlier one `decay` times that of its successor. */
const chancesOfSteps = { last: 0.55, decay: 0.9, min: 0.1 };
/** The workload that has seen the failure, and any of the others. */
const chancesOfWorkloads = { witness: 0.97, anyOther: 0.1 };
const chanceOfRecordedTimes = 0.05;
/** The chance that a failure needs a detail of a fault, if it needs that fault. */
const chanceOfDetail = 0.55;
/** The object's latest write has the chance `last`, and each earlier one `decay` times that of its successor. */
const chancesOfWrites = { last: 0.55, decay: 0.75, min: 0.12 };

function chanceAt(index: number, count: number, { last, previous, anyEarlier }: Chances): number {
  if (index === count - 1) return last;
  return index === count - 2 ? previous : Math.min(previous, anyEarlier / (count - 2));
}

/** The chance of each of several things, if nothing tells them apart and about one of them is needed. */
const equalChance = (count: number): number => Math.min(0.5, 1.3 / count);

/** The chances that a failure needs any trial after the one that fits best: within its window, and after that. */
const chancesOfLaterTrials = { fitting: 0.4, afterWindow: 0.1 };

function chancesOfEachTrial({ seenMs, suspectedTrials }: Find, trials: readonly number[]): readonly number[] {
  if (seenMs === Infinity) return trials.map(() => equalChance(trials.length));

  const { best = Infinity, last = Infinity } = suspectedTrials ?? {};
  const countUpToBest = trials.includes(best) ? trials.indexOf(best) + 1 : trials.length;
  return trials.map((trial, index) => {
    if (index < countUpToBest) return chanceAt(index, countUpToBest, chancesOfTrials);
    return chancesOfLaterTrials[trial <= last ? "fitting" : "afterWindow"] / (trials.length - countUpToBest);
  });
}

/** Returns a function that draws one guess at all that the failure needs of a candidate. */
export function guesserFor(find: Find, candidate: Candidate): (random: Random) => readonly Key[] {
  const { symptom } = find;
  const { injected, workloads, modelWrites = [], keepsTimes } = candidate;
  const trials = [...Map.groupBy(injected, trialOf).values()].map(sequencesOf);

  const chances = chancesOfEachTrial(find, trialsOf(candidate));
  const chanceOfWorkload = (name: string): number => {
    // A model of objects sends its own operations, so its failure seldom needs any workload.
    if (symptom.workload === null && modelWrites.length === 0) return equalChance(workloads.length);

    const { witness, anyOther } = chancesOfWorkloads;
    return name === symptom.workload ? witness : anyOther / Math.max(1, workloads.length - 1);
  };

  const chanceOfWrite = (position: number): number =>
    Math.max(chancesOfWrites.min, chancesOfWrites.last * chancesOfWrites.decay ** position);

  return (random) => [
    ...trials.flatMap((trial, index) => (random.chance(chances[index] ?? 0) ? guessInTrial(trial, random) : [])),
    ...workloads.filter((name) => random.chance(chanceOfWorkload(name))).map(keyOfWorkload),
    ...modelWrites.filter((_, position) => random.chance(chanceOfWrite(position))).map(keyOfWrite),
    ...(keepsTimes && random.chance(chanceOfRecordedTimes) ? [keyOfRecordedTimes] : []),
  ];
}

function guessInTrial(sequences: readonly (readonly InjectedFault[])[], random: Random): readonly Key[] {
  const foreground = sequences.filter(([first]) => first?.fault.background !== true);
  const chanceOfSequence = (steps: readonly InjectedFault[]): number => {
    const position = foreground.indexOf(steps);
    return position < 0 ? chanceOfBackground : chanceAt(position, foreground.length, chancesOfSequences);
  };

  const { last, decay, min } = chancesOfSteps;
  const guessInSequence = (steps: readonly InjectedFault[]): readonly InjectedFault[] =>
    atLeastOneOf(steps, (_, position) => Math.max(min, last * decay ** (steps.length - 1 - position)), random);
  const guessInFault = (fault: InjectedFault): readonly Key[] => [
    keyOfFault(fault),
    ...keysOfDetails(fault).filter(() => random.chance(chanceOfDetail)),
  ];
  return atLeastOneOf(sequences, chanceOfSequence, random).flatMap(guessInSequence).flatMap(guessInFault);
}

/**
 * Keeps each item with its chance. A trial or a sequence that is needed has a part that is, so one item always stays.
 */
function atLeastOneOf<T>(items: readonly T[], chanceOf: (item: T, index: number) => number, random: Random): T[] {
  const kept = items.filter((item, index) => random.chance(chanceOf(item, index)));
  return kept.length > 0 ? kept : [random.pick(items)];
}
