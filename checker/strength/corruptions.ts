// Measures how much a valid history could have shown, by a kind of mutation testing. It damages the history in one
// place, as a faulty system would, and judges it again. Damage that the checker misses here would have been missed in
// the run too, for example because so many operations overlap that almost any answer is legal.
//
// A read is *exposing* if the checker would catch it returning the previous value. Two measures count such reads: in
// the whole run, and near faults. A third measure says how many of 1,000 random *corruptions* (damaged copies) the
// checker catches. There are three kinds of corruptions:
// - stale: a read returns one of the three values before its own.
// - dropped: an acknowledged write is removed.
// - swapped: two consecutive reads exchange their answers.
//
// Each damaged copy holds only one part of the history: a key, or a piece of a long key (see pieces.ts). In a long run,
// only a sample of the parts is damaged. The effort is limited by counted work and not by time, so that a history
// always gives the same figures.
import { createRandom, type Random } from "../../common/index.js";
import { itemAt, toArray, type JsonValue, type Operation, type ReadonlyList } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { judgeOperations } from "../engines/engine.js";
import { isRefusedCas, valueWritten } from "../common/access.js";
import type { FaultSpan } from "../common/faults.js";
import type { Recorded } from "../common/judge-input.js";
import { keysIn } from "../common/keys.js";
import { boundOf, corruptionKinds, measureRun, type CorruptionKind, type RunMeasure, type Sample } from "./measure.js";
import type { AnyModel } from "../common/model.js";
import { casRegister } from "../models/index.js";
import { canonical, arrayOrEmpty, roundedRatio } from "../common/values.js";
import type { KeyResult } from "../common/verdict.js";
import { inOnePiece, piecesOf, type Piece, type PlannedPiece } from "./pieces.js";

interface CorruptionInput extends Pick<
  Recorded,
  "initial" | "corruptions" | "requirements" | "waivedRequirements" | "nearFaultNs"
> {
  readonly operations: ReadonlyList<Operation>;
  readonly faults: readonly Pick<FaultSpan, "confirmedOn" | "confirmedOff">[];
}

/** How many damaged copies are judged if the run does not say. */
const defaultCorruptionCount = 1000;
/**
 * The most operations that a key may have to be damaged as a whole. A larger key takes seconds to prepare. So it is
 * skipped, unless it is a register, which can be cut into pieces, or the plan has a requirement for exposing reads.
 */
const maxOperationsOfWholeKey = 200_000;
/**
 * The work that each count of exposing reads may take. The unit is one operation that is judged again. This much takes
 * about half a second if no search is needed.
 */
const workForReads = 600_000;
/** The work that all random corruptions together may take, in the same unit. */
const workForCorruptions = 1_500_000;
/** A damaged copy whose search needs more configurations stays undecided. */
const maxConfigurations = 2_000;
/** One configuration of a search counts as this many units of work. */
const workOfConfiguration = 4;
/** The sampled parts hold about this many operations in all. A shorter run is taken whole. */
const sampleSize = 50_000;
/** A stale read returns one of this many earlier values. */
const maxOlderValues = 3;
/** How many reads near faults are tried normally. More are tried if too few of them have proved exposing. */
const baseTriesNearFaults = 300;
/** For each exposing read that the plan requires, at most this many further reads are tried. */
const triesPerRequiredRead = 20;

/** A successful read in a part. */
interface PartRead {
  /** The read's position in `Part.operations`. */
  readonly position: number;
  /** The distinct values that the key had before the value that the read returned, the latest first. */
  readonly older: readonly JsonValue[];
}

/** A key or a piece of one that can be judged alone, and the places at which it can be damaged. */
interface Part {
  readonly operations: readonly Operation[];
  readonly model: AnyModel;
  readonly initial: JsonValue;
  readonly reads: readonly PartRead[];
  /** The positions of the acknowledged writes. */
  readonly writes: readonly number[];
  /** The positions of reads that follow each other and have different answers. */
  readonly pairs: readonly (readonly [number, number])[];
}

/** The time from a fault's confirmed start until `nearFaultNs` after its confirmed end. */
interface FaultWindow {
  readonly fromNs: number;
  readonly untilNs: number;
}

/**
 * Measures how much damage the checker would catch. Empty if nothing can be damaged, or if the
 * count of corruptions is 0. `keys` are the linearizability results: only valid keys are damaged.
 */
export function measureCorruptions(
  run: CorruptionInput,
  model: AnyModel,
  keys: readonly KeyResult[],
): readonly RunMeasure[] {
  const { seed = 1, count = defaultCorruptionCount } = run.corruptions ?? {};
  if (count === 0) return [];

  const planned = planParts(run, model, keys);
  // The label "teeth" is an arbitrary name for this stream of random numbers. Another label would give other draws, and
  // so change the figures of existing histories.
  const random = createRandom(seed, "teeth");
  const totalOperations = sizeOf(planned);
  const sampled = totalOperations > sampleSize ? takeSample(random.fork("pieces").shuffle(planned)) : planned;
  const parts = sampled.map((part) => part.make());

  // The reads near faults are not taken from the sample (see `exposingNearFaults`).
  const windows = faultWindowsOf(run);
  const isWholeRun = sampled.length === planned.length;
  const nearFaults = isWholeRun
    ? { reads: readsNear(parts, windows), operations: totalOperations }
    : firstReadsNear(planned, windows, run);

  const shares = exposingShare(parts, run, seed, random.fork("reads"));
  const counts = exposingNearFaults(nearFaults.reads, windows, run);
  const caught = caughtCorruptions(parts, { seed, count }, random.fork("damage"));
  return [
    ...shares.map((measure) => withCoverage(measure, sizeOf(sampled), totalOperations)),
    ...counts.map((measure) => withCoverage(measure, nearFaults.operations, totalOperations)),
    ...caught.map((measure) => withCoverage(measure, sizeOf(sampled), totalOperations)),
  ];
}

/** Notes in a measure that it covers only some of the operations that could have been damaged. */
function withCoverage(measure: RunMeasure, operations: number, totalOperations: number): RunMeasure {
  if (operations === totalOperations || measure.sample === undefined) return measure;
  return { ...measure, sample: { ...measure.sample, within: { operations, of: totalOperations } } };
}

/** A part whose size and times are known. The objects of its operations are made only when `make` is called. */
type PlannedPart = Omit<PlannedPiece, "make"> & { make(): Part };

function planParts(
  { operations, initial, requirements = {} }: CorruptionInput,
  model: AnyModel,
  keyResults: readonly KeyResult[],
): readonly PlannedPart[] {
  const isRequired = (requirements.exposing_read_share ?? requirements.exposing_reads_near_faults) !== undefined;
  const resultOfKey = new Map(keyResults.map((result) => [canonical(result.key), result]));

  return keysIn(operations, model.partition).flatMap((key) => {
    const linearization = resultOfKey.get(canonical(key.key))?.linearization ?? null;
    const isTooLarge = key.operations.length > maxOperationsOfWholeKey && !isRequired && !model.register;
    if (linearization === null || isTooLarge) return [];

    // Only registers can be cut into pieces, so a key is translated into one if its model allows that.
    const asRegister = model.asRegister?.(toArray(key.operations)) ?? null;
    const partModel = asRegister === null ? model : casRegister;
    const whole = { operations: asRegister ?? key.operations, initial, linearization };
    const pieces = partModel.register ? piecesOf(whole) : [inOnePiece(whole)];
    return pieces.map((piece) => ({ ...piece, make: () => toPart(piece.make(), partModel) }));
  });
}

const sizeOf = (planned: readonly PlannedPart[]): number => planned.reduce((sum, { size }) => sum + size, 0);

/** Takes parts from the front until they hold `sampleSize` operations. */
function takeSample(planned: readonly PlannedPart[]): readonly PlannedPart[] {
  const sample: PlannedPart[] = [];
  let operations = 0;
  for (const part of planned) {
    if (operations >= sampleSize) break;
    sample.push(part);
    operations += part.size;
  }
  return sample;
}

function faultWindowsOf({ faults, nearFaultNs }: CorruptionInput): readonly FaultWindow[] {
  if (nearFaultNs === undefined) return [];

  const windows: FaultWindow[] = [];
  for (const { confirmedOn, confirmedOff } of faults)
    if (confirmedOn !== null) windows.push({ fromNs: confirmedOn, untilNs: (confirmedOff ?? Infinity) + nearFaultNs });
  return windows;
}

/** Finds the places at which a piece can be damaged. */
function toPart({ operations, initial, linearization }: Piece, model: AnyModel): Part {
  const positionOf = new Map(operations.map(({ index }, position) => [index, position]));
  const older = olderAnswers(operations, linearization, positionOf, model.register ? [initial] : null);
  const isRead = model.open((typedModel) => (operation: Operation) => typedModel.isRead(operation));

  const reads: PartRead[] = [];
  const writes: number[] = [];
  const pairs: [number, number][] = [];
  let lastRead: { readonly position: number; readonly answer: string } | null = null;
  for (const [position, operation] of operations.entries()) {
    if (operation.outcome !== "ok") continue;
    if (operation.function !== "get") {
      if (!isRead(operation)) writes.push(position);
      continue;
    }

    reads.push({ position, older: older.get(position) ?? [] });
    const answer = canonical(operation.output);
    if (lastRead !== null && lastRead.answer !== answer) pairs.push([lastRead.position, position]);
    lastRead = { position, answer };
  }
  return { operations, model, initial, reads, writes, pairs };
}

/**
 * For the position of each read, the distinct values that the key had before the one that the read returned, the latest
 * first. `positionOf` maps the `index` of an operation to its position in `operations`.
 */
function olderAnswers(
  operations: readonly Operation[],
  linearization: readonly number[],
  positionOf: ReadonlyMap<number, number>,
  /** For a register, a list with only its initial value. Null for other models. */
  registerInitial: readonly JsonValue[] | null,
): ReadonlyMap<number, readonly JsonValue[]> {
  const answers = new Map<number, readonly JsonValue[]>();
  // The latest distinct values, the newest first. For other models than registers, the value after a write is not
  // known, so only the answers of reads count.
  let values: readonly JsonValue[] = registerInitial ?? [];
  // The canonical JSON text of each item of `values`, by which values are compared.
  let texts = values.map(canonical);
  const moveToFront = (value: JsonValue): void => {
    const text = canonical(value);
    if (text === texts[0]) return;
    values = [value, ...values.filter((_, index) => texts[index] !== text)].slice(0, maxOlderValues + 1);
    texts = [text, ...texts.filter((earlier) => earlier !== text)].slice(0, maxOlderValues + 1);
  };

  for (const index of linearization) {
    const position = positionOf.get(index);
    const operation = position === undefined ? undefined : operations[position];
    if (operation === undefined || position === undefined) continue;
    if (operation.function === "get") {
      if (operation.outcome === "ok") moveToFront(operation.output);
      answers.set(position, values.slice(1));
    } else if (registerInitial !== null && !(operation.outcome === "ok" && isRefusedCas(operation))) {
      const written = valueWritten(operation);
      if (written !== undefined) moveToFront(written);
    }
  }
  return answers;
}

/** Judges damaged copies of parts, and counts the work that this takes. */
class DamageJudge {
  #workLeft: number;
  /** The number of copies for which the checker gave an answer. */
  judged = 0;
  /** The number of copies whose search ran out of budget. */
  undecided = 0;

  constructor(work: number) {
    this.#workLeft = work;
  }

  get exhausted(): boolean {
    return this.#workLeft <= 0;
  }

  /** Whether the checker rejects these damaged operations. Null if its search ran out of budget. */
  isCaught(damaged: readonly Operation[], { model, initial }: Part): boolean | null {
    // The last argument reports 0 bytes in use. Measuring the heap would take longer than most of these searches.
    const budget = new Budget({ configurations: maxConfigurations, timeMs: 2_000 }, undefined, () => 0);
    const answer = withinBudget(() => judgeOperations(damaged, model, initial, budget).answer);

    // A direct check takes longer the more elements a read has, so each element counts as one more unit of work.
    const elementsRead =
      model.directCheck === undefined ? 0 : damaged.reduce((sum, { output }) => sum + arrayOrEmpty(output).length, 0);
    this.#workLeft -= damaged.length + elementsRead + workOfConfiguration * budget.spent;

    if (answer === null) {
      this.undecided += 1;
      return null;
    }
    this.judged += 1;
    return !answer.valid;
  }
}

/** A read together with the part that holds it. */
type Read = PartRead & { readonly part: Part };

const readsOf = (parts: readonly Part[]): Read[] =>
  parts.flatMap((part) => part.reads.map((read) => ({ part, ...read })));

/**
 * Counts the exposing reads. For one read after another, it replaces the answer by the previous value and judges that
 * copy. It stops when `isDone` returns true. That callback gets the counts so far, and whether `workForReads` is used
 * up.
 */
function countExposing(
  reads: readonly Read[],
  isDone: (tried: number, exposed: number, isExhausted: boolean) => boolean,
) {
  const judge = new DamageJudge(workForReads);
  let tried = 0;
  let exposed = 0;

  for (const { part, position, older } of reads) {
    if (isDone(tried, exposed, judge.exhausted)) break;
    const [previous] = older;
    tried += 1;
    // A read without an older value cannot expose one, so it needs no check.
    if (previous !== undefined && judge.isCaught(withAnswer(part.operations, position, previous), part) === true)
      exposed += 1;
  }
  return { exposed, sample: { judged: tried - judge.undecided, of: reads.length, undecided: judge.undecided } };
}

/** Measures the share of exposing reads in a random sample. The list is empty if there are no reads. */
function exposingShare(parts: readonly Part[], run: CorruptionInput, seed: number, random: Random): RunMeasure[] {
  const reads = random.shuffle(readsOf(parts));
  if (reads.length === 0) return [];
  const { exposed, sample } = countExposing(reads, (_tried, _exposed, isExhausted) => isExhausted);
  const bound = boundOf("exposing_read_share", run);
  return [measureRun("exposing_read_share", roundedRatio(exposed, sample.judged), bound, { ...sample, seed })];
}

/** A read that overlaps a `FaultWindow`. */
type NearRead = Read & { readonly callNs: number };

const overlapsAny = (windows: readonly FaultWindow[], fromNs: number, untilNs: number): boolean =>
  windows.some((window) => fromNs <= window.untilNs && untilNs >= window.fromNs);

const maxTriesFor = (requiredReads: number): number => baseTriesNearFaults + triesPerRequiredRead * requiredReads;

function readsNear(parts: readonly Part[], windows: readonly FaultWindow[]): readonly NearRead[] {
  const reads: NearRead[] = [];
  for (const read of readsOf(parts)) {
    const { callNs, returnNs } = itemAt(read.part.operations, read.position);
    if (overlapsAny(windows, callNs, returnNs ?? Infinity)) reads.push({ ...read, callNs });
  }
  return reads;
}

/**
 * Finds the earliest reads near faults in a long run. This makes the parts that overlap a fault window, in time order,
 * until they hold as many reads as may be tried. Returns those reads, and the number of operations in those parts.
 */
function firstReadsNear(planned: readonly PlannedPart[], windows: readonly FaultWindow[], run: CorruptionInput) {
  const wanted = maxTriesFor(run.requirements?.exposing_reads_near_faults ?? 0);
  const reads: NearRead[] = [];
  let operations = 0;
  for (const part of planned.toSorted((left, right) => left.fromNs - right.fromNs)) {
    if (reads.length >= wanted) break;
    if (!overlapsAny(windows, part.fromNs, part.untilNs)) continue;
    for (const read of readsNear([part.make()], windows)) reads.push(read);
    operations += part.size;
  }
  return { reads, operations };
}

/**
 * Counts the exposing reads near faults. This takes the earliest reads near faults, and does not use the random sample
 * of parts. That sample has a fixed size, so it may hold too few reads near faults if the run is long.
 */
function exposingNearFaults(
  reads: readonly NearRead[],
  windows: readonly FaultWindow[],
  run: CorruptionInput,
): RunMeasure[] {
  const bound = boundOf("exposing_reads_near_faults", run);
  if (windows.length === 0 && bound === null) return [];

  const required = run.requirements?.exposing_reads_near_faults ?? 0;
  const isDone = (tried: number, exposed: number, isExhausted: boolean): boolean =>
    exposed >= required ? tried >= baseTriesNearFaults || isExhausted : tried >= maxTriesFor(required);
  const earliestFirst = reads.toSorted((left, right) => left.callNs - right.callNs);
  const { exposed, sample } = countExposing(earliestFirst, isDone);
  return [measureRun("exposing_reads_near_faults", exposed, bound, sample)];
}

/** Draws up to `count` corruptions, of each kind in turn, and measures the share that the checker catches. */
function caughtCorruptions(
  parts: readonly Part[],
  { seed, count }: { readonly seed: number; readonly count: number },
  random: Random,
): RunMeasure[] {
  // For each kind of corruption, the places at which it can be made.
  const pools = {
    stale: readsOf(parts).filter(({ older }) => older.length > 0),
    dropped: parts.flatMap((part) => part.writes.map((position) => ({ part, position }))),
    swapped: parts.flatMap((part) => part.pairs.map((pair) => ({ part, pair }))),
  };
  const possible = corruptionKinds.filter((kind) => pools[kind].length > 0);
  if (possible.length === 0) return [];

  const draw = (kind: CorruptionKind): { readonly part: Part; readonly damaged: readonly Operation[] } => {
    if (kind === "stale") {
      const { part, position, older } = random.pick(pools.stale);
      return { part, damaged: withAnswer(part.operations, position, random.pick(older)) };
    }
    if (kind === "dropped") {
      const { part, position } = random.pick(pools.dropped);
      return { part, damaged: part.operations.toSpliced(position, 1) };
    }
    const { part, pair } = random.pick(pools.swapped);
    const [first, second] = pair;
    const answer = (position: number): JsonValue => part.operations[position]?.output ?? null;
    const halfSwapped = withAnswer(part.operations, first, answer(second));
    return { part, damaged: withAnswer(halfSwapped, second, answer(first)) };
  };

  const judge = new DamageJudge(workForCorruptions);
  const zero = () => ({ judged: 0, caught: 0 });
  const tally = { stale: zero(), dropped: zero(), swapped: zero() };
  for (let drawn = 0; drawn < count && !judge.exhausted; drawn++) {
    const kind = possible[drawn % possible.length] ?? "stale";
    const { part, damaged } = draw(kind);
    const caught = judge.isCaught(damaged, part);
    if (caught === null) continue;
    tally[kind].judged += 1;
    if (caught) tally[kind].caught += 1;
  }

  const caught = corruptionKinds.reduce((sum, kind) => sum + tally[kind].caught, 0);
  const sample: Sample = { judged: judge.judged, of: count, undecided: judge.undecided, seed };
  return [
    measureRun("corruptions_caught_share", roundedRatio(caught, judge.judged), null, { ...sample, kinds: tally }),
    measureRun("corruptions_judged", judge.judged, null, sample),
  ];
}

function withAnswer(operations: readonly Operation[], position: number, output: JsonValue): readonly Operation[] {
  return operations.with(position, { ...itemAt(operations, position), output });
}
