// Decides whether a set that only grows is linearizable, in n log n.
//
// Its reads must form a chain by inclusion. That puts everything into layers: the elements that the
// smallest read shows, that read, the elements that the next read adds, and so on. Each element
// enters, and each read happens, as early as its interval and the layers before it allow. If that is
// too late for one, no order exists. The reads tell which indeterminate adds happened.
//
// An element that a client removes is judged by itself, as a register. That is exact without reads
// of the whole set, because linearizability is local.
import { countWhile } from "../../../common/index.js";
import { placesBelow, type JsonValue, type Operation, type Sequence } from "../../../history/index.js";
import { sortByTime } from "../../common/sort-by-time.js";
import { listOf } from "../../common/values.js";
import type { Claim } from "../../explain/claims.js";
import { byCall, byEnd, refuted, stepAt, unexplained } from "./answer.js";
import type { DirectAnswer, Found, Step } from "./answer.js";
import { PlacesByValue } from "./places-by-value.js";
import { trackElements } from "./set-elements.js";

/** A linearization of a register as positions. Without one, the position at which the check ended, if known. */
export type JudgeRegister = (
  operations: readonly Operation[],
  initial: boolean,
) => { readonly order: Iterable<number> } | { readonly stuck: number | null };

/** `steps` are its adds, removes and answered `contains`. It exists only while it is placed. */
type Member = { readonly steps: readonly Step[]; readonly isInitial: boolean };

/** By each member that a client removes: the reads that show it. */
type Removed = Map<number, Step[]>;

interface Read extends Step {
  /** Its elements that no client removes. */
  readonly size: number;
}

/** Gives an operation its time. At equal times, the one that was placed earlier comes first. */
type Place = (step: Step, timeNs: number) => void;

const proved = "each element by itself is linearizable, but a read may not show all elements at one moment";

export function judgeSet(operations: Sequence<Operation>, initial: JsonValue, judge: JudgeRegister): DirectAnswer {
  const members = new PlacesByValue(operations.length);
  for (const value of listOf(initial)) members.numberOf(value);
  const initials = members.values.length;
  const gets: Step[] = [];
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
  const stays = (value: JsonValue): boolean => !removed.has(members.numberOf(value));
  const sizeOf = ({ operation: { output } }: Step) =>
    (removed.size === 0 ? listOf(output) : listOf(output).filter(stays)).length;
  const chain = gets.map((get) => ({ ...get, size: sizeOf(get) })).sort((one, other) => one.size - other.size);
  const memberOf = (number: number): Member => ({
    steps: members.placesOf(number).map((position) => stepAt(operations, position)),
    isInitial: number < initials,
  });
  const positions: number[] = [];
  const timesNs: number[] = [];
  const put: Place = ({ position }, timeNs) => void (timesNs[positions.push(position) - 1] = timeNs);
  const layers = layersOf(chain, members, removed);
  let found = "kind" in layers ? layers : placeLayers(chain, layers, memberOf, put);
  for (const [number, shownBy] of removed) found ??= placeRemoved(memberOf(number), shownBy, gets, judge, put);
  if (found !== null) return refuted(trackElements(operations, initial)) ?? { kind: "violation", found: [found] };
  if (removed.size > 0 && gets.length > 0) return { kind: "undecided", proved };
  const order = placesBelow(positions.length);
  sortByTime(order, new Float64Array(timesNs));
  return { kind: "linearizable", order: order.map((at) => positions[at] ?? -1) };
}

/** For each read, the members that it shows first, and then those that none shows. It leaves out the removed ones. */
type Layers = readonly (readonly number[])[];

/** Each read must hold all of the read before it, and nothing twice. This also notes which reads show a removed member. */
function layersOf(chain: readonly Read[], members: PlacesByValue, removed: Removed): Layers | Found {
  // The first and the latest read that show each member, as places in the chain. -1: none.
  const first = new Int32Array(members.values.length).fill(-1);
  const latest = first.slice();
  for (const [place, read] of chain.entries()) {
    const before = chain[place - 1];
    let kept = 0;
    let gained: JsonValue | undefined;
    for (const value of listOf(read.operation.output)) {
      const number = members.numberOf(value);
      if (number >= latest.length || latest[number] === place) return unexplained([read]);
      if (removed.size > 0 && removed.has(number)) removed.get(number)?.push(read);
      else if (latest[number] === -1) [first[number], gained] = [place, members.values[number]];
      else kept += 1;
      latest[number] = place;
    }
    if (before === undefined || gained === undefined || kept === before.size) continue;
    const isLacking = (number: number): boolean => !removed.has(number) && latest[number] !== place;
    const lacking = listOf(before.operation.output).find((value) => isLacking(members.numberOf(value))) ?? null;
    const isLater = read.endNs >= before.endNs;
    const [other, wrong] = isLater ? [before.operation, read.operation] : [read.operation, before.operation];
    const [holds, lacks] = isLater ? [gained, lacking] : [lacking, gained];
    const claim: Claim = { says: "forked reads", operation: wrong.index, other: other.index, holds, lacks };
    return { kind: "fork", name: "wrong answer", operations: [other, wrong], claims: [claim] };
  }
  const layers = Array.from({ length: chain.length + 1 }, (): number[] => []);
  for (const [number, place] of first.entries()) if (!removed.has(number)) layers.at(place)?.push(number);
  return layers;
}

/** The latest call that a layer must wait for. `read` is the first read from there on. */
interface Wait {
  readonly step: Step;
  readonly read: Read | undefined;
}

function placeLayers(chain: readonly Read[], layers: Layers, memberOf: (at: number) => Member, put: Place) {
  // The initial members have the lowest numbers.
  if (layers.slice(1).some(([lowest]) => lowest !== undefined && memberOf(lowest).isInitial))
    return unexplained([chain[0]]);
  let wait: Wait | null = null;
  let next: Wait | null = null;
  for (const [place, layer] of layers.entries()) {
    const read = chain[place];
    // Equal reads need no order among themselves.
    if (layer.length > 0) wait = next;
    for (const number of layer) {
      const entered = placeMember(memberOf(number), wait, read, put);
      if (entered !== null && "kind" in entered) return entered;
      if (entered !== null && entered.callNs > (next?.step.callNs ?? -Infinity)) next = { step: entered, read };
    }
    if (read === undefined) break;
    if (layer.length > 0) wait = next;
    if (wait !== null && read.endNs < wait.step.callNs) return unexplained([wait.step, wait.read, read]);
    put(read, Math.max(read.callNs, wait?.step.callNs ?? -Infinity));
    if (read.callNs > (next?.step.callNs ?? -Infinity)) next = { step: read, read };
  }
  return null;
}

/** Places the operations on one element. Returns the one whose call its entry waits for, if it enters. */
function placeMember(member: Member, wait: Wait | null, read: Read | undefined, put: Place): Step | Found | null {
  const { steps, isInitial } = member;
  /** The add that puts it in, the last `contains` that misses it, and the first answer that proves it. */
  let [adder, misser, prover]: (Step | undefined)[] = [];
  for (const step of steps) {
    if (isMiss(step)) {
      misser = lastCalled(misser, step);
      put(step, step.callNs);
      continue;
    }
    if (step.endNs < (prover?.endNs ?? Infinity)) prover = step;
    if (!mayPutIn(step)) continue;
    if (saysNew(step) && (isInitial || saysNew(adder))) return unexplained([adder, step]);
    if (adder === undefined || saysNew(step) || (!saysNew(adder) && step.callNs < adder.callNs)) adder = step;
  }
  if (isInitial && misser !== undefined) return unexplained([misser]);
  if (isInitial) adder = undefined;
  else if (read === undefined && prover === undefined) return null;
  else if (adder === undefined) return unexplained([read ?? prover]);
  const latest = adder && lastCalled(misser, adder);
  const timeNs = Math.max(latest?.callNs ?? -Infinity, wait?.step.callNs ?? -Infinity);
  if (prover !== undefined && prover.endNs < timeNs)
    return wait === null || latest?.callNs === timeNs ? unexplained([latest, prover]) : skipped(wait, prover);
  if (adder !== undefined) put(adder, timeNs);
  for (const step of steps)
    if (step !== adder && !isMiss(step) && step.endNs < Infinity) put(step, Math.max(timeNs, step.callNs));
  return latest ?? null;
}

const lastCalled = (one: Step | undefined, other: Step): Step =>
  one !== undefined && one.callNs > other.callNs ? one : other;
const isMiss = ({ operation }: Step): boolean => operation.function === "contains" && operation.output === false;
const mayPutIn = ({ operation: { function: name, outcome, output } }: Step): boolean =>
  name === "add" && (outcome === "info" || output !== false);
const saysNew = (add: Step | undefined): boolean => add?.operation.outcome === "ok" && add.operation.output === true;

/** A read shows an element, but not one that was there before. */
function skipped({ step, read }: Wait, prover: Step): Found {
  const later = step.operation;
  const since = prover.operation;
  if (read === undefined || later.function !== "add" || later.output === true) return unexplained([step, read, prover]);
  const claim: Claim = { says: "skips", operation: read.operation.index, since: since.index, later: later.index };
  return { kind: "skipped", name: "wrong answer", operations: [since, later, read.operation], claims: [claim] };
}

/** `gets` are in order of call. */
function placeRemoved(member: Member, shownBy: Step[], gets: Step[], judge: JudgeRegister, put: Place): Found | null {
  const showing = new Set(shownBy.map(({ operation }) => operation));
  const lastNs = [...member.steps, ...shownBy].reduce(
    (last, { callNs, endNs }) => Math.max(last, endNs < Infinity ? endNs : callNs),
    -Infinity,
  );
  const firstNs = member.steps.reduce((first, { callNs }) => Math.min(first, callNs), Infinity);
  const countBefore = (isBefore: (callNs: number) => boolean): number =>
    countWhile(gets.length, (at) => isBefore(gets[at]?.callNs ?? Infinity));
  // A read that lacks it says nothing if it began before the first add. After all else, one such read speaks for all.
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
    return unexplained(steps.filter(({ endNs }) => endNs <= untilNs).sort(byEnd));
  }
  let timeNs = -Infinity;
  for (const at of answer.order) {
    const step = steps[at];
    if (step !== undefined) put(step, (timeNs = Math.max(timeNs, step.callNs)));
  }
  return null;
}

/** What an operation does to a register that says whether one element is there. */
function asRegister({ function: name, output, outcome }: Operation, isShown: boolean): Partial<Operation> {
  if (name === "get" || name === "contains")
    return { function: "get", input: null, output: name === "get" ? isShown : output };
  const isIn = name === "add";
  if (outcome === "info" || output === null) return { function: "put", input: isIn, output: null };
  if (output === false) return { function: "get", input: null, output: isIn };
  return { function: "cas", input: { expected: !isIn, new: isIn }, output: { status: "ok" } };
}
