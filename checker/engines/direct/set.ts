// Decides whether a set that only grows is linearizable, in n log n.
//
// Its reads must form a chain by inclusion. That puts everything into layers: the elements that the
// smallest read shows, that read, the elements that the next read adds, and so on. Each element
// enters, and each read happens, as early as its interval and the layers before it allow. If that is
// too late for one, no order exists. The reads tell which indeterminate adds happened.
//
// An element that a client removes is judged by itself, as a register. That is exact without reads
// of the whole set, because linearizability is local.
import { countWhile, type JsonValue, type Operation } from "../../../history/index.js";
import { listOf } from "../../common/values.js";
import type { Claim } from "../../explain/claims.js";
import { byCall, byEnd, nameOf, refuted, stepsOf, unexplained } from "./answer.js";
import type { DirectAnswer, Found, Name, Step } from "./answer.js";
import { trackElements } from "./set-elements.js";

/** A linearization of a register as positions. Without one, the position at which the check ended, if known. */
export type JudgeRegister = (
  operations: readonly Operation[],
  initial: boolean,
) => { readonly order: Iterable<number> } | { readonly stuck: number | null };

interface Member {
  readonly value: JsonValue;
  /** Its adds, removes and answered `contains`. */
  readonly steps: Step[];
  isInitial: boolean;
  /** Only if a client removes it: the reads that show it. */
  shownBy: Step[] | null;
  /** The first and the latest read that show it, as places in the chain. -1: none. */
  first: number;
  latest: number;
}

interface Read extends Step {
  /** Its elements that no client removes. */
  readonly size: number;
}

/** At equal times, the earlier of two placed operations comes first. */
interface Placed {
  readonly position: number;
  readonly timeNs: number;
}

const proved = "each element by itself is linearizable, but a read may not show all elements at one moment";

export function judgeSet(operations: readonly Operation[], initial: JsonValue, judge: JudgeRegister): DirectAnswer {
  const members = new Map<Name, Member>();
  const of = (value: JsonValue): Member => {
    const name = nameOf(value);
    let member = members.get(name);
    if (member === undefined)
      members.set(name, (member = { value, steps: [], isInitial: false, shownBy: null, first: -1, latest: -1 }));
    return member;
  };
  for (const value of listOf(initial)) of(value).isInitial = true;
  const gets: Step[] = [];
  const removed: Member[] = [];
  for (const step of stepsOf(operations)) {
    const { function: name, input, outcome } = step.operation;
    if (outcome === "info" && (name === "get" || name === "contains")) continue;
    if (name === "get") gets.push(step);
    else of(input).steps.push(step);
    if (name !== "remove" || of(input).shownBy !== null) continue;
    of(input).shownBy = [];
    removed.push(of(input));
  }
  gets.sort(byCall);
  const sizeOf = ({ operation: { output } }: Step): number =>
    (removed.length === 0 ? listOf(output) : listOf(output).filter((value) => of(value).shownBy === null)).length;
  const chain = gets.map((get) => ({ ...get, size: sizeOf(get) })).sort((one, other) => one.size - other.size);
  const placed: Placed[] = [];
  let found = brokenChain(chain, of) ?? placeLayers(chain, members, placed);
  for (const member of removed) found ??= placeRemoved(member, gets, judge, placed);
  if (found !== null) return refuted(trackElements(operations, initial).found) ?? { kind: "violation", found: [found] };
  if (removed.length > 0 && gets.length > 0) return { kind: "undecided", proved };
  placed.sort((one, other) => one.timeNs - other.timeNs);
  return { kind: "linearizable", order: placed.map(({ position }) => position) };
}

/** Notes which reads show each member. Each read must hold all of the read before it, and nothing twice. */
function brokenChain(chain: readonly Read[], of: (value: JsonValue) => Member): Found | null {
  for (const [place, read] of chain.entries()) {
    const before = chain[place - 1];
    let kept = 0;
    let gained: Member | null = null;
    for (const value of listOf(read.operation.output)) {
      const member = of(value);
      if (member.latest === place) return unexplained([read]);
      if (member.shownBy !== null) member.shownBy.push(read);
      else if (member.latest === -1) [member.first, gained] = [place, member];
      else kept += 1;
      member.latest = place;
    }
    if (before === undefined || gained === null || kept === before.size) continue;
    const isLacking = (value: JsonValue): boolean => of(value).shownBy === null && of(value).latest !== place;
    const lacking = listOf(before.operation.output).find(isLacking) ?? null;
    const isLater = read.endNs >= before.endNs;
    const [other, wrong] = isLater ? [before.operation, read.operation] : [read.operation, before.operation];
    const [holds, lacks] = isLater ? [gained.value, lacking] : [lacking, gained.value];
    const claim: Claim = { says: "forked reads", operation: wrong.index, other: other.index, holds, lacks };
    return { kind: "fork", name: "wrong answer", operations: [other, wrong], claims: [claim] };
  }
  return null;
}

/** The latest call that a layer must wait for. `read` is the first read from there on. */
interface Wait {
  readonly step: Step;
  readonly read: Read | undefined;
}

function placeLayers(chain: readonly Read[], members: ReadonlyMap<Name, Member>, placed: Placed[]): Found | null {
  const layers = Array.from({ length: chain.length + 1 }, (): Member[] => []);
  for (const member of members.values()) {
    if (member.shownBy !== null) continue;
    if (member.isInitial && chain.length > 0 && member.first !== 0) return unexplained([chain[0]]);
    layers.at(member.first)?.push(member);
  }
  let wait: Wait | null = null;
  let next: Wait | null = null;
  for (const [place, layer] of layers.entries()) {
    const read = chain[place];
    // Equal reads need no order among themselves.
    if (layer.length > 0) wait = next;
    for (const member of layer) {
      const entered = placeMember(member, wait, read, placed);
      if (entered !== null && "kind" in entered) return entered;
      if (entered !== null && entered.callNs > (next?.step.callNs ?? -Infinity)) next = { step: entered, read };
    }
    if (read === undefined) break;
    if (layer.length > 0) wait = next;
    if (wait !== null && read.endNs < wait.step.callNs) return unexplained([wait.step, wait.read, read]);
    placed.push({ position: read.position, timeNs: Math.max(read.callNs, wait?.step.callNs ?? -Infinity) });
    if (read.callNs > (next?.step.callNs ?? -Infinity)) next = { step: read, read };
  }
  return null;
}

/** Places the operations on one element. Returns the one whose call its entry waits for, if it enters. */
function placeMember(member: Member, wait: Wait | null, read: Read | undefined, placed: Placed[]): Step | Found | null {
  const { steps, isInitial } = member;
  /** The add that puts it in, the last `contains` that misses it, and the first answer that proves it. */
  let [adder, misser, prover]: (Step | undefined)[] = [];
  for (const step of steps) {
    if (isMiss(step)) {
      misser = lastCalled(misser, step);
      placed.push({ position: step.position, timeNs: step.callNs });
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
  if (adder !== undefined) placed.push({ position: adder.position, timeNs });
  for (const step of steps) {
    if (step !== adder && !isMiss(step) && step.endNs < Infinity)
      placed.push({ position: step.position, timeNs: Math.max(timeNs, step.callNs) });
  }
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
  const [later, since] = [step.operation, prover.operation];
  if (read === undefined || later.function !== "add" || later.output === true) return unexplained([step, read, prover]);
  const claim: Claim = { says: "skips", operation: read.operation.index, since: since.index, later: later.index };
  return { kind: "skipped", name: "wrong answer", operations: [since, later, read.operation], claims: [claim] };
}

/** `gets` are in order of call. */
function placeRemoved(member: Member, gets: readonly Step[], judge: JudgeRegister, placed: Placed[]): Found | null {
  const showing = new Set(member.shownBy?.map(({ operation }) => operation));
  const lastNs = [...member.steps, ...(member.shownBy ?? [])].reduce(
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
  const steps = [...member.steps, ...(member.shownBy ?? []), ...lacking].sort(byCall);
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
    if (step !== undefined) placed.push({ position: step.position, timeNs: (timeNs = Math.max(timeNs, step.callNs)) });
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
