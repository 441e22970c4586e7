// Linearizability is local, so each key is judged separately (Herlihy and Wing, 1990).
import { pickWhere, History, toArray, MalformedHistory, SequenceView, indicesBelow } from "../../history/index.js";
import type { JsonValue, Operation, Outcome, Sequence } from "../../history/index.js";
import { ByValue } from "./by-value.js";
import type { AnyModel } from "./model.js";

export interface KeyHistory<List extends Sequence<Operation> = readonly Operation[]> {
  readonly key: JsonValue;
  /** In order of call. */
  readonly operations: List;
}

export type KeySequence = KeyHistory<Sequence<Operation>>;

/** Like `splitByKey`, but the keys of a packed history stay packed. */
export function keysIn(
  operations: Sequence<Operation>,
  partition?: (operation: Operation) => JsonValue,
): readonly KeySequence[] {
  if (operations instanceof History && partition === undefined) return operations.byKey();
  return splitByKey(toArray(operations), partition);
}

/** The operations whose function and outcome pass a test. It makes none of a packed history. */
export function selected(operations: Sequence<Operation>, holds: (name: string, outcome: Outcome) => boolean) {
  const { all, places } = operations instanceof SequenceView ? operations : { all: operations, places: null };
  if (!(all instanceof History)) return pickWhere(operations, (one) => holds(one.function, one.outcome));
  const kept = (places ?? indicesBelow(all.length)).filter((index) => holds(all.function(index), all.outcome(index)));
  return new SequenceView(all, kept);
}

/** The operations of these functions whose outcome is `ok`. */
export const answered = (operations: Sequence<Operation>, ...names: readonly string[]): Sequence<Operation> =>
  selected(operations, (name, outcome) => outcome === "ok" && names.includes(name));

/** Splits operations by key, or by a model's partition. The parts are in order of first call. */
export function splitByKey(
  operations: readonly Operation[],
  partition: (operation: Operation) => JsonValue = ({ key }) => key,
): readonly KeyHistory[] {
  const [first] = operations;
  if (first === undefined) return [];
  const only = partition(first);
  // Most long histories have one key. Avoid copying them.
  if (operations.every((operation) => partition(operation) === only)) return [{ key: only, operations }];
  const parts: { readonly key: JsonValue; readonly operations: Operation[] }[] = [];
  const byKey = new ByValue<Operation[]>();
  for (const operation of operations) {
    const key = partition(operation);
    const known = byKey.get(key);
    if (known === undefined) parts.push({ key, operations: byKey.set(key, [operation]) });
    else known.push(operation);
  }
  return parts;
}

/** The order in which keys are judged, so that a hard key cannot use up the time of the others. */
export function smallestFirst<Key extends KeySequence>(keys: readonly Key[]): readonly Key[] {
  return keys.toSorted((left, right) => left.operations.length - right.operations.length);
}

/** The choice of a model and its checker both ask. */
const accepted = new WeakMap<History, { readonly model: AnyModel; readonly events: number }>();

/**
 * Finds an operation that sequential clients cannot have produced, or that the model refuses.
 * The error names the operation's call event. Null if there is none.
 */
export function refusedOperation(operations: Sequence<Operation>, model: AnyModel): MalformedHistory | null {
  // A packed history has sequential clients, and its indices count up.
  const isPaired = operations instanceof History;
  const known = isPaired ? accepted.get(operations) : undefined;
  if (isPaired && known?.model === model && known.events === operations.events.length) return null;
  const clients = new Clients();
  const ordered = isPaired ? operations : inOrderOfCall(toArray(operations));
  let untilRepeated = isPaired ? -1 : firstRepeated(toArray(ordered));
  return model.open((opened) => {
    for (const operation of ordered) {
      const problem =
        (isPaired ? null : untilRepeated-- === 0 ? "its index is taken" : clients.take(operation)) ??
        (operation.outcome === "fail" ? null : opened.validate(operation));
      if (problem === null) continue;
      const { index, function: name, callEvent: event } = operation;
      return new MalformedHistory(`operation ${index} (${name}, event ${event}): ${problem}`, { event });
    }
    if (isPaired) accepted.set(operations, { model, events: operations.events.length });
    return null;
  });
}

/** Does not copy a sorted list, such as a recorded history. */
export function inOrderOfCall(operations: readonly Operation[]): readonly Operation[] {
  const isSorted = operations.every(
    (operation, at) => at === 0 || byCall(operations[at - 1] ?? operation, operation) <= 0,
  );
  return isSorted ? operations : operations.toSorted(byCall);
}

/** Compares operations by call, then by index. */
export const byCall = (left: Operation, right: Operation): number =>
  left.callNs - right.callNs || left.index - right.index;

/** The place of the first operation whose index an earlier one has, or -1. It needs no set if they increase. */
function firstRepeated(operations: readonly Operation[]): number {
  if (operations.every(({ index }, at) => at === 0 || index > (operations[at - 1]?.index ?? index))) return -1;
  const seen = new Set<number>();
  return operations.findIndex(({ index }) => seen.size === seen.add(index).size);
}

/** Checks that each process is sequential and stops after an indeterminate operation. */
export class Clients {
  readonly #last = new Map<number, Operation>();
  /** A faster `#last` for the usual process numbers 0, 1, 2, … */
  readonly #lastOfSmall: (Operation | undefined)[] = [];

  /** Takes operations in order of call. Returns the problem, or null. */
  take(operation: Operation): string | null {
    const { callNs, returnNs, outcome, process } = operation;
    if (!Number.isSafeInteger(callNs) || (returnNs !== null && !Number.isSafeInteger(returnNs)))
      return "times must be whole numbers of nanoseconds below 2^53, such as Math.round(performance.now() * 1e6)";
    if (returnNs !== null && returnNs < callNs) return "it returns before it is called";
    if ((returnNs === null) !== (outcome === "info"))
      return `outcome ${outcome} and return ${String(returnNs)} contradict each other`;
    const earlier = this.#replaceLast(process, operation);
    if (earlier === undefined) return null;
    if (earlier.returnNs === null)
      return `process ${process} calls again after operation ${earlier.index}, which is indeterminate`;
    return earlier.returnNs > callNs ? `process ${process} is busy with operation ${earlier.index}` : null;
  }

  #replaceLast(process: number, operation: Operation): Operation | undefined {
    const known = this.#lastOfSmall.length;
    if (process >= 0 && process <= known + 1024 && Number.isInteger(process)) {
      for (let next = known; next <= process; next++) this.#lastOfSmall.push(this.#last.get(next));
      const earlier = this.#lastOfSmall[process];
      this.#lastOfSmall[process] = operation;
      return earlier;
    }
    const earlier = this.#last.get(process);
    this.#last.set(process, operation);
    return earlier;
  }
}
