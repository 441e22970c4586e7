// Measures what this history could have shown. It damages the history in one place, as a faulty
// system would, and judges it again. Damage that the checker misses here would have been missed in
// the run too.
//
// The first measure counts the reads that would be caught if they returned the previous value. The
// second counts how many of 1,000 seeded corruptions are caught:
// - stale: a read returns one of the three values before its own.
// - dropped: an acknowledged write is removed.
// - swapped: two consecutive reads exchange their answers.
//
// The limit is work and not time, so a history always gives the same figures. Invalid histories are
// skipped, and so are very large keys that cannot be cut into pieces, unless a minimum requires them.
// Of a long run, only a sample of pieces is damaged.
import { createRandom, type Random } from "../../common/index.js";
import { itemAt, toArray, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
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
  readonly operations: Sequence<Operation>;
  readonly faults: readonly Pick<FaultSpan, "confirmedOn" | "confirmedOff">[];
}

const defaultCount = 1000;
/** A larger key takes seconds to prepare. */
const largestPart = 200_000;
/** The operations that each measure may judge again: about half a second without a search. */
const workForReads = 600_000;
const workForCorruptions = 1_500_000;
/** A larger search stays undecided. A configuration costs `workOfConfiguration` operations. */
const configurations = 2_000;
const workOfConfiguration = 4;
/** The pieces of each sample hold about so many operations. A shorter run is taken whole. */
const sampleSize = 50_000;
const olderValues = 3;
/** So many reads near faults are judged. Below the minimum, more follow: up to `triesForFloor` times the minimum. */
const readsNearFaults = 300;
const triesForRequirement = 20;

interface Part {
  readonly operations: readonly Operation[];
  readonly model: AnyModel;
  readonly initial: JsonValue;
  /** Answered reads, by position, with the values before their own, the latest first. */
  readonly reads: readonly { readonly position: number; readonly older: readonly JsonValue[] }[];
  /** Positions of acknowledged changes. */
  readonly writes: readonly number[];
  /** Positions of reads that follow each other with different answers. */
  readonly pairs: readonly (readonly [number, number])[];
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
  const { seed = 1, count = defaultCount } = run.corruptions ?? {};
  if (count === 0) return [];
  const planned = plannedParts(run, model, keys);
  // This old label seeds the draws. Renaming it would change every figure.
  const random = createRandom(seed, "teeth");
  const total = sizeOf(planned);
  const drawn = total > sampleSize ? firstOf(random.fork("pieces").shuffle(planned)) : planned;
  const parts = drawn.map((part) => part.make());
  const stretches = stretchesOf(run);
  const near =
    drawn.length === planned.length
      ? { reads: readsNear(parts, stretches), operations: total }
      : firstReadsNear(planned, stretches, run);
  const within = (operations: number) => (measure: RunMeasure) =>
    operations === total || measure.sample === undefined
      ? measure
      : { ...measure, sample: { ...measure.sample, within: { operations, of: total } } };
  return [
    ...exposingShare(parts, run, seed, random.fork("reads")).map(within(sizeOf(drawn))),
    ...exposingNearFaults(near.reads, stretches, run).map(within(near.operations)),
    ...caughtCorruptions(parts, { seed, count }, random.fork("damage")).map(within(sizeOf(drawn))),
  ];
}

type PlannedPart = Omit<PlannedPiece, "make"> & { make(): Part };

function plannedParts(
  { operations, initial, requirements = {} }: CorruptionInput,
  model: AnyModel,
  keys: readonly KeyResult[],
): readonly PlannedPart[] {
  const isRequired = (requirements.exposing_read_share ?? requirements.exposing_reads_near_faults) !== undefined;
  const judged = new Map(keys.map((key) => [canonical(key.key), key]));
  return keysIn(operations, model.partition).flatMap((part) => {
    const linearization = judged.get(canonical(part.key))?.linearization ?? null;
    if (linearization === null || (part.operations.length > largestPart && !isRequired && !model.register)) return [];
    const translated = model.asRegister?.(toArray(part.operations)) ?? null;
    const whole = { operations: translated ?? part.operations, initial, linearization };
    const judgedAs = translated === null ? model : casRegister;
    const pieces = judgedAs.register ? piecesOf(whole) : [inOnePiece(whole)];
    return pieces.map((piece) => ({ ...piece, make: () => describe(piece.make(), judgedAs) }));
  });
}

const sizeOf = (planned: readonly PlannedPart[]): number => planned.reduce((sum, { size }) => sum + size, 0);

/** The first parts, until they are enough for a sample. */
function firstOf(planned: readonly PlannedPart[]): readonly PlannedPart[] {
  let room = sampleSize;
  return planned.filter(({ size }) => (room -= size) + size > 0);
}

/** From a fault's confirmed start until `nearFaultNs` after its confirmed end, if any. */
const stretchesOf = ({ faults, nearFaultNs }: CorruptionInput) =>
  faults.flatMap(({ confirmedOn, confirmedOff }) =>
    confirmedOn === null || nearFaultNs === undefined
      ? []
      : [{ fromNs: confirmedOn, untilNs: (confirmedOff ?? Infinity) + nearFaultNs }],
  );

function describe({ operations, initial, linearization }: Piece, model: AnyModel): Part {
  const positionOf = new Map(operations.map(({ index }, position) => [index, position]));
  const older = olderAnswers(operations, linearization, positionOf, model.register ? [initial] : null);
  const reads: Part["reads"][number][] = [];
  const isRead = model.open((opened) => (operation: Operation) => opened.isRead(operation));
  const writes: number[] = [];
  const pairs: [number, number][] = [];
  let last: { readonly position: number; readonly answer: string } | null = null;
  for (const [position, operation] of operations.entries()) {
    if (operation.outcome !== "ok") continue;
    if (operation.function !== "get") {
      if (!isRead(operation)) writes.push(position);
      continue;
    }
    reads.push({ position, older: older.get(position) ?? [] });
    const answer = canonical(operation.output);
    if (last !== null && last.answer !== answer) pairs.push([last.position, position]);
    last = { position, answer };
  }
  return { operations, model, initial, reads, writes, pairs };
}

/** For each read, the distinct values before its own in the linearization. */
function olderAnswers(
  operations: readonly Operation[],
  linearization: readonly number[],
  positionOf: ReadonlyMap<number, number>,
  /** The register's initial value. Null for other models. */
  held: readonly JsonValue[] | null,
): ReadonlyMap<number, readonly JsonValue[]> {
  const answers = new Map<number, readonly JsonValue[]>();
  // The latest first. Without a register's writes only what other reads answered is known.
  let values: readonly JsonValue[] = held ?? [];
  let texts = values.map(canonical);
  const see = (value: JsonValue): void => {
    const text = canonical(value);
    if (text === texts[0]) return;
    values = [value, ...values.filter((_, at) => texts[at] !== text)].slice(0, olderValues + 1);
    texts = [text, ...texts.filter((other) => other !== text)].slice(0, olderValues + 1);
  };
  for (const index of linearization) {
    const position = positionOf.get(index);
    const operation = position === undefined ? undefined : operations[position];
    if (operation === undefined || position === undefined) continue;
    if (operation.function === "get") {
      if (operation.outcome === "ok") see(operation.output);
      answers.set(position, values.slice(1));
    } else if (held !== null && !(operation.outcome === "ok" && isRefusedCas(operation))) {
      const written = valueWritten(operation);
      if (written !== undefined) see(written);
    }
  }
  return answers;
}

/** Judges damaged parts until the work is used up. */
class Judge {
  #left: number;
  judged = 0;
  undecided = 0;
  constructor(work: number) {
    this.#left = work;
  }
  get exhausted(): boolean {
    return this.#left <= 0;
  }
  /** Null: undecided. */
  isCaught(operations: readonly Operation[], { model, initial }: Part): boolean | null {
    // Skip the heap check: these searches are small, and mostly faster than the check.
    const budget = new Budget({ configurations, timeMs: 2_000 }, undefined, () => 0);
    const answer = withinBudget(() => judgeOperations(operations, model, initial, budget).answer);
    // A read of a set costs as much as its elements.
    const elements =
      model.collection === "set" ? operations.reduce((sum, one) => sum + arrayOrEmpty(one.output).length, 0) : 0;
    this.#left -= operations.length + elements + workOfConfiguration * budget.spent;
    this[answer === null ? "undecided" : "judged"] += 1;
    return answer === null ? null : !answer.valid;
  }
}

type Read = Part["reads"][number] & { readonly part: Part };

const readsOf = (parts: readonly Part[]): Read[] =>
  parts.flatMap((part) => part.reads.map((read) => ({ part, ...read })));

/** Gives each read the value before its own, and counts those that are caught, until `isDone`. */
function exposing(reads: readonly Read[], isDone: (tried: number, exposed: number, isExhausted: boolean) => boolean) {
  const judge = new Judge(workForReads);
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

function exposingShare(parts: readonly Part[], run: CorruptionInput, seed: number, random: Random): RunMeasure[] {
  const reads = random.shuffle(readsOf(parts));
  if (reads.length === 0) return [];
  const { exposed, sample } = exposing(reads, (_tried, _exposed, isExhausted) => isExhausted);
  const bound = boundOf("exposing_read_share", run);
  return [measureRun("exposing_read_share", roundedRatio(exposed, sample.judged), bound, { ...sample, seed })];
}

type Stretches = ReturnType<typeof stretchesOf>;
type NearRead = Read & { readonly callNs: number };

const overlaps = (stretches: Stretches, fromNs: number, untilNs: number): boolean =>
  stretches.some((stretch) => fromNs <= stretch.untilNs && untilNs >= stretch.fromNs);

const maxTriesFor = (requirement: number): number => readsNearFaults + triesForRequirement * requirement;

function readsNear(parts: readonly Part[], stretches: Stretches): readonly NearRead[] {
  return readsOf(parts).flatMap((read) => {
    const { callNs = 0, returnNs = null } = read.part.operations[read.position] ?? {};
    return overlaps(stretches, callNs, returnNs ?? Infinity) ? [{ ...read, callNs }] : [];
  });
}

/** Makes the earliest parts near faults, until they hold all the reads that may be tried. */
function firstReadsNear(planned: readonly PlannedPart[], stretches: Stretches, { requirements }: CorruptionInput) {
  const wanted = maxTriesFor(requirements?.exposing_reads_near_faults ?? 0);
  const reads: NearRead[] = [];
  let operations = 0;
  for (const part of planned.toSorted((left, right) => left.fromNs - right.fromNs)) {
    if (reads.length >= wanted) break;
    if (!overlaps(stretches, part.fromNs, part.untilNs)) continue;
    for (const read of readsNear([part.make()], stretches)) reads.push(read);
    operations += part.size;
  }
  return { reads, operations };
}

/** A count must not come from a sample of the whole run, or it falls as the run grows. So the earliest reads count. */
function exposingNearFaults(reads: readonly NearRead[], stretches: Stretches, run: CorruptionInput): RunMeasure[] {
  const bound = boundOf("exposing_reads_near_faults", run);
  if (stretches.length === 0 && bound === null) return [];
  const min = run.requirements?.exposing_reads_near_faults ?? 0;
  const { exposed, sample } = exposing(
    reads.toSorted((left, right) => left.callNs - right.callNs),
    (tried, found, isExhausted) => (found >= min ? tried >= readsNearFaults || isExhausted : tried >= maxTriesFor(min)),
  );
  return [measureRun("exposing_reads_near_faults", exposed, bound, sample)];
}

function caughtCorruptions(
  parts: readonly Part[],
  { seed, count }: { readonly seed: number; readonly count: number },
  random: Random,
): RunMeasure[] {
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
    const half = withAnswer(part.operations, first, answer(second));
    return { part, damaged: withAnswer(half, second, answer(first)) };
  };
  const judge = new Judge(workForCorruptions);
  const none = () => ({ judged: 0, caught: 0 });
  const tally = { stale: none(), dropped: none(), swapped: none() };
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
