// Decides whether a set that only grows is linearizable, in O(n log n).
//
// The reads of such a set must form a chain by inclusion. That puts everything into layers: the elements that the
// smallest read shows, then that read, then the elements that the next read adds, and so on.
//
//   add a, add b | get → {a, b} | add c | get → {a, b, c} | add d
//
// Each element enters, and each read happens, as early as its interval and the layers before it allow. If that is too
// late for one of them, no order exists. The reads also tell which indeterminate adds happened.
//
// An element that a client removes is judged by itself, as a register that holds true or false. If the whole set is
// never read, every operation concerns one element, and the set is linearizable exactly if each element is. Otherwise
// judging the elements separately proves only a weaker property.
//
// The elements ("members") are numbered from 0, the initial ones first. A "position" is an index into the key's list of
// operations.
import { countWhile } from "../../../common/index.js";
import { indicesBelow, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  arrayOrEmpty,
  sortByTime,
  type Claim,
  type DirectAnswer,
  type Found,
  type JudgeRegister,
} from "../../../checker/index.js";
import { byCall, byEnd, violationFrom, stepAt, findingWithoutReason } from "./answer.js";
import type { OperationInterval } from "./answer.js";
import { MentionsByValue } from "./mentions-by-value.js";
import { trackElements } from "./set-elements.js";

/** One element of the set. To save memory, this object exists only while its operations are placed. */
interface Member {
  /** The element's adds and removes that did not fail, and each `contains` for it with the outcome `ok`. */
  readonly steps: readonly OperationInterval[];
  readonly isInitial: boolean;
}

/** Maps the number of each member that a client removes to the reads that show it. */
type Removed = Map<number, OperationInterval[]>;

interface Read extends OperationInterval {
  /** How many elements the read shows, not counting those that a client removes. */
  readonly size: number;
}

/** Gives an operation its linearization point. At equal times, the operation that was scheduled first comes first. */
type Schedule = (step: OperationInterval, timeNs: number) => void;

/** What is proved if the result is "undecided". */
const weakerProperty = "each element by itself is linearizable, but a read may not show all elements at one moment";

/** Judges the validated operations of one key. */
export function judgeSet(operations: ReadonlyList<Operation>, initial: JsonValue, judge: JudgeRegister): DirectAnswer {
  const members = new MentionsByValue(operations.length);
  for (const value of arrayOrEmpty(initial)) members.numberOf(value);
  const initialCount = members.values.length;

  const gets: OperationInterval[] = [];
  const removed: Removed = new Map();
  for (let position = 0; position < operations.length; position++) {
    const step = stepAt(operations, position);
    const { function: name, input, outcome } = step.operation;
    if (outcome === "fail" || (outcome === "info" && (name === "get" || name === "contains"))) continue;
    if (name === "get") gets.push(step);
    else members.add(input, position);
    if (name === "remove") removed.set(members.numberOf(input), []);
  }
  gets.sort(byCall);

  const isNeverRemoved = (value: JsonValue): boolean => !removed.has(members.numberOf(value));
  const sizeOf = ({ operation: { output } }: OperationInterval) =>
    (removed.size === 0 ? arrayOrEmpty(output) : arrayOrEmpty(output).filter(isNeverRemoved)).length;
  // The reads from the smallest to the largest. Each must include the one before it.
  const chain = gets.map((get) => ({ ...get, size: sizeOf(get) })).sort((one, other) => one.size - other.size);
  const memberOf = (number: number): Member => ({
    steps: members.mentionsOf(number).map((position) => stepAt(operations, position)),
    isInitial: number < initialCount,
  });

  const positions: number[] = [];
  const timesNs: number[] = [];
  const schedule: Schedule = ({ position }, timeNs) => {
    positions.push(position);
    timesNs.push(timeNs);
  };

  const layers = layersOf(chain, members, removed);
  let found = "kind" in layers ? layers : placeLayers(chain, layers, memberOf, schedule);
  for (const [number, shownBy] of removed) found ??= placeRemoved(memberOf(number), shownBy, gets, judge, schedule);
  // If there is no order, prefer a finding about a single element (set-elements.ts), which is easier to read.
  if (found !== null) return violationFrom(trackElements(operations, initial)) ?? { kind: "violation", found: [found] };
  if (removed.size > 0 && gets.length > 0) return { kind: "undecided", proved: weakerProperty };

  const order = indicesBelow(positions.length);
  sortByTime(order, new Float64Array(timesNs));
  return { kind: "linearizable", order: order.map((index) => positions[index] ?? -1) };
}

/** For each read of the chain, the members that it is the first to show. A last layer has those that no read shows. */
type Layers = readonly (readonly number[])[];

/**
 * Sorts the members that are never removed into layers, and notes in `removed` which reads show the others.
 * Returns a finding if a read lacks an element of the read before it, or holds one twice.
 */
function layersOf(chain: readonly Read[], members: MentionsByValue, removed: Removed): Layers | Found {
  // For each member, the first and the latest read that show it, as indices into the chain, or -1.
  const first = new Int32Array(members.values.length).fill(-1);
  const latest = first.slice();

  for (const [rank, read] of chain.entries()) {
    const before = chain[rank - 1];
    let keptCount = 0;
    // An element that this read shows and no read before it does. `keptCount` counts those that an earlier read shows.
    let gained: JsonValue | undefined;
    for (const value of arrayOrEmpty(read.operation.output)) {
      const number = members.numberOf(value);
      // The read shows a value that nobody added, or shows a value twice.
      if (number >= latest.length || latest[number] === rank) return findingWithoutReason([read]);
      if (removed.size > 0 && removed.has(number)) removed.get(number)?.push(read);
      else if (latest[number] === -1) {
        first[number] = rank;
        gained = members.values[number];
      } else keptCount += 1;
      latest[number] = rank;
    }
    if (before === undefined || gained === undefined || keptCount === before.size) continue;

    // Each of the two reads shows an element that the other lacks. The one that returned later is blamed.
    const isLacking = (number: number): boolean => !removed.has(number) && latest[number] !== rank;
    const lacking = arrayOrEmpty(before.operation.output).find((value) => isLacking(members.numberOf(value))) ?? null;
    const isLater = read.endNs >= before.endNs;
    const rival = isLater ? before.operation : read.operation;
    const wrong = isLater ? read.operation : before.operation;
    const holds = isLater ? gained : lacking;
    const lacks = isLater ? lacking : gained;
    const claim: Claim = { says: "forked reads", operation: wrong.index, other: rival.index, holds, lacks };
    return { kind: "fork", name: "wrong answer", operations: [rival, wrong], claims: [claim] };
  }

  const layers = Array.from({ length: chain.length + 1 }, (): number[] => []);
  // A member that no read shows has the rank -1, and so goes into the last layer.
  for (const [number, rank] of first.entries()) if (!removed.has(number)) layers.at(rank)?.push(number);
  return layers;
}

/** The operation that a layer must wait for: nothing in the layer can take effect before this operation's call. */
interface Wait {
  /** The operation with the latest call in the layers before. */
  readonly step: OperationInterval;
  /** The read of that operation's layer. Undefined for the last layer, which has no read. */
  readonly read: Read | undefined;
}

/** Schedules the layers and their reads one after the other. Returns a finding if one of them comes too late. */
function placeLayers(
  chain: readonly Read[],
  layers: Layers,
  memberOf: (number: number) => Member,
  schedule: Schedule,
): Found | null {
  // Every read must show the initial members, so none may be in a layer after the first. They have the lowest numbers,
  // so it is enough to look at the first member of each layer.
  if (layers.slice(1).some(([lowest]) => lowest !== undefined && memberOf(lowest).isInitial))
    return findingWithoutReason([chain[0]]);

  // What the current layer must wait for.
  let wait: Wait | null = null;
  // The operation with the latest call among the reads placed so far and the operations that `placeMember` returned.
  let lastCalledSoFar: Wait | null = null;
  for (const [rank, layer] of layers.entries()) {
    const read = chain[rank];
    // An empty layer means that its read equals the one before. Equal reads need no order among themselves, so `wait`
    // advances only at a layer that has members.
    if (layer.length > 0) wait = lastCalledSoFar;
    for (const number of layer) {
      const notBefore = placeMember(memberOf(number), wait, read, schedule);
      if (notBefore !== null && "kind" in notBefore) return notBefore;
      if (notBefore !== null && notBefore.callNs > (lastCalledSoFar?.step.callNs ?? -Infinity))
        lastCalledSoFar = { step: notBefore, read };
    }

    if (read === undefined) break;
    if (layer.length > 0) wait = lastCalledSoFar;
    if (wait !== null && read.endNs < wait.step.callNs) return findingWithoutReason([wait.step, wait.read, read]);
    schedule(read, Math.max(read.callNs, wait?.step.callNs ?? -Infinity));
    if (read.callNs > (lastCalledSoFar?.step.callNs ?? -Infinity)) lastCalledSoFar = { step: read, read };
  }
  return null;
}

/**
 * Schedules the operations on one element, so that it enters the set as early as possible. `read` is the first read
 * that shows it. Returns the operation before whose call the element cannot enter: the add that inserts it, or the last
 * `contains` that missed it, whichever was called later. Returns a finding if the element cannot enter in time, and
 * null if it is initial or need not enter.
 */
function placeMember(
  member: Member,
  wait: Wait | null,
  read: Read | undefined,
  schedule: Schedule,
): OperationInterval | Found | null {
  const { steps, isInitial } = member;
  // The add that puts the element in.
  let insertion: OperationInterval | undefined;
  // The last `contains` that does not find it.
  let lastMiss: OperationInterval | undefined;
  // The first operation to return that proves that the element is in the set.
  let firstProof: OperationInterval | undefined;
  for (const step of steps) {
    if (isContainsFalse(step)) {
      lastMiss = lastCalled(lastMiss, step);
      schedule(step, step.callNs);
      continue;
    }
    if (step.endNs < (firstProof?.endNs ?? Infinity)) firstProof = step;
    if (!mayPutIn(step)) continue;
    // Only one add can report that it inserted the element, and that add is then the insertion. Otherwise the add that
    // was called first is.
    if (reportsInsertion(step) && (isInitial || reportsInsertion(insertion)))
      return findingWithoutReason([insertion, step]);
    if (
      insertion === undefined ||
      reportsInsertion(step) ||
      (!reportsInsertion(insertion) && step.callNs < insertion.callNs)
    )
      insertion = step;
  }

  if (isInitial && lastMiss !== undefined) return findingWithoutReason([lastMiss]);
  if (isInitial) insertion = undefined;
  else if (read === undefined && firstProof === undefined) return null;
  else if (insertion === undefined) return findingWithoutReason([read ?? firstProof]);

  const notBefore = insertion && lastCalled(lastMiss, insertion);
  const timeNs = Math.max(notBefore?.callNs ?? -Infinity, wait?.step.callNs ?? -Infinity);
  if (firstProof !== undefined && firstProof.endNs < timeNs)
    return wait === null || notBefore?.callNs === timeNs
      ? findingWithoutReason([notBefore, firstProof])
      : skipped(wait, firstProof);

  if (insertion !== undefined) schedule(insertion, timeNs);
  for (const step of steps)
    if (step !== insertion && !isContainsFalse(step) && step.endNs < Infinity)
      schedule(step, Math.max(timeNs, step.callNs));
  return notBefore ?? null;
}

const lastCalled = (current: OperationInterval | undefined, candidate: OperationInterval): OperationInterval =>
  current !== undefined && current.callNs > candidate.callNs ? current : candidate;
const isContainsFalse = ({ operation }: OperationInterval): boolean =>
  operation.function === "contains" && operation.output === false;
/** Whether an operation is an add that may have inserted its element. An add answers false if it was already there. */
const mayPutIn = ({ operation: { function: name, outcome, output } }: OperationInterval): boolean =>
  name === "add" && (outcome === "info" || output !== false);
const reportsInsertion = (add: OperationInterval | undefined): boolean =>
  add?.operation.outcome === "ok" && add.operation.output === true;

/**
 * The finding that `read` shows the element of `step`, but lacks the element of `firstProof`, although `firstProof`
 * returned before `step` was called.
 */
function skipped({ step, read }: Wait, firstProof: OperationInterval): Found {
  const later = step.operation;
  const since = firstProof.operation;
  if (read === undefined || later.function !== "add" || later.output === true)
    return findingWithoutReason([step, read, firstProof]);
  const claim: Claim = { says: "skips", operation: read.operation.index, since: since.index, later: later.index };
  return { kind: "skipped", name: "wrong answer", operations: [since, later, read.operation], claims: [claim] };
}

/**
 * Judges and schedules an element that a client removes, as a register that says whether it is in the set.
 * `shownBy` are the gets that show the element, and `gets` are all gets in order of call.
 */
function placeRemoved(
  member: Member,
  shownBy: OperationInterval[],
  gets: OperationInterval[],
  judge: JudgeRegister,
  schedule: Schedule,
): Found | null {
  const showing = new Set(shownBy.map(({ operation }) => operation));
  const lastNs = [...member.steps, ...shownBy].reduce(
    (last, { callNs, endNs }) => Math.max(last, endNs < Infinity ? endNs : callNs),
    -Infinity,
  );
  const firstNs = member.steps.reduce((first, { callNs }) => Math.min(first, callNs), Infinity);

  const countBefore = (isBefore: (callNs: number) => boolean): number =>
    countWhile(gets.length, (index) => isBefore(gets[index]?.callNs ?? Infinity));
  // To keep the register's history short, leave out the gets that lack the element but add no constraint. A get that
  // began before the element's first operation fits at the start. Among the gets that began after the element's last
  // operation, take the one that ended first. A get that began after that one ended can simply follow it.
  const from = member.isInitial ? 0 : countBefore((callNs) => callNs < firstNs);
  let to = countBefore((callNs) => callNs <= lastNs);
  for (let endNs = Infinity; (gets[to]?.callNs ?? Infinity) < endNs; to++)
    endNs = Math.min(endNs, gets[to]?.endNs ?? 0);
  const lacking = gets.slice(from, to).filter(({ operation }) => !showing.has(operation));

  const steps = [...member.steps, ...shownBy, ...lacking].sort(byCall);
  const answer = judge(
    steps.map(({ operation }) => ({ ...operation, ...asRegister(operation, showing.has(operation)) })),
    member.isInitial,
  );
  if ("stuck" in answer) {
    const untilNs = steps[answer.stuck ?? -1]?.endNs ?? Infinity;
    return findingWithoutReason(steps.filter(({ endNs }) => endNs <= untilNs).sort(byEnd));
  }

  let timeNs = -Infinity;
  for (const index of answer.order) {
    const step = steps[index];
    if (step === undefined) continue;
    timeNs = Math.max(timeNs, step.callNs);
    schedule(step, timeNs);
  }
  return null;
}

/**
 * Translates an operation into one on a register that says whether the element is in the set. An add or remove that
 * answered true changed the set, and becomes a cas. One that answered false changed nothing, and becomes a get.
 */
function asRegister({ function: name, output, outcome }: Operation, isShown: boolean): Partial<Operation> {
  if (name === "get" || name === "contains")
    return { function: "get", input: null, output: name === "get" ? isShown : output };
  const isIn = name === "add";
  if (outcome === "info" || output === null) return { function: "put", input: isIn, output: null };
  if (output === false) return { function: "get", input: null, output: isIn };
  return { function: "cas", input: { expected: !isIn, new: isIn }, output: { status: "ok" } };
}
