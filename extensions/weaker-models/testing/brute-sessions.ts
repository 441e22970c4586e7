// The oracle for models weaker than linearizability: their definitions word for word, over every
// order and every set of visible writes. Only for a handful of operations.
import type { JsonValue, Operation } from "../../../history/index.js";
import type { SessionGuarantee } from "../../../checker/common/verdict.js";

interface Act {
  readonly at: number;
  readonly session: number;
  /**
   * What the operation says of the value that it saw: the value itself, or one that it was not. Null if it says nothing.
   */
  readonly saw: { readonly value: string } | { readonly not: string } | null;
  /** The value that the operation wrote, or null. */
  readonly wrote: string | null;
  /** Whether the operation is indeterminate. Such an operation may not have happened, and precedes nothing in its session. */
  readonly isOptional: boolean;
  /** Whether the operation is a read after convergence, which sees every write that certainly happened. */
  readonly isFinal?: boolean;
}

export interface Acts {
  readonly acts: readonly Act[];
  readonly initial: string;
}

function object(value: JsonValue): { readonly [name: string]: JsonValue } {
  return value !== null && typeof value === "object" && !Array.isArray(value)
    ? (value as { readonly [name: string]: JsonValue })
    : {};
}

/** Null: an answer contradicts itself. */
export function actsOf(operations: readonly Operation[], initial: JsonValue): Acts | null {
  const acts: Act[] = [];
  const inOrder = [...operations.entries()].sort(([, one], [, other]) => one.callNs - other.callNs);
  for (const [at, operation] of inOrder) {
    const { function: name, input, output, outcome } = operation;
    const session = operation.session ?? operation.process;
    if (outcome === "fail") continue;
    const text = (value: JsonValue | undefined) => JSON.stringify(value ?? null);
    const act = { at, session, isOptional: outcome === "info" };
    const answered = object(output);
    if (name === "get") {
      if (outcome === "ok") acts.push({ ...act, saw: { value: text(output) }, wrote: null });
    } else if (name === "put") {
      const reported = outcome === "ok" && answered["previous"] !== undefined;
      acts.push({ ...act, saw: reported ? { value: text(answered["previous"]) } : null, wrote: text(input) });
    } else {
      const { expected, new: wanted } = object(input);
      const observed = answered["observed"];
      if (outcome === "info" || answered["status"] === "ok") {
        if (outcome === "ok" && observed !== undefined && text(observed) !== text(expected)) return null;
        acts.push({ ...act, saw: { value: text(expected) }, wrote: text(wanted) });
      } else if (answered["status"] === "not-found") {
        if (observed !== undefined && observed !== null) return null;
        acts.push({ ...act, saw: { value: "null" }, wrote: null });
      } else if (observed === undefined) acts.push({ ...act, saw: { not: text(expected) }, wrote: null });
      else if (text(observed) === text(expected)) return null;
      else acts.push({ ...act, saw: { value: text(observed) }, wrote: null });
    }
  }
  // Replacing a value with itself is invisible, so it counts as a read.
  const plain = acts.flatMap((act): Act[] => {
    if (act.saw === null || !("value" in act.saw) || act.saw.value !== act.wrote) return [act];
    return act.isOptional ? [] : [{ ...act, wrote: null }];
  });
  return { acts: plain, initial: JSON.stringify(initial) };
}

/**
 * Only these operations; one that saw the value of a write that is not among them is taken to have
 * seen nothing.
 */
export function onlyActs({ acts, initial }: Acts, positions: readonly number[]): Acts {
  const kept = acts.filter(({ at }) => positions.includes(at));
  return {
    initial,
    acts: kept.map((act) => {
      const { saw } = act;
      if (saw === null || !("value" in saw) || saw.value === initial) return act;
      const writes = (other: Act) => other !== act && other.wrote === saw.value;
      const isLeftOut = acts.some(writes) && !kept.some(writes);
      return isLeftOut && act.wrote !== null ? { ...act, saw: null } : act;
    }),
  };
}

function agrees(saw: Act["saw"], value: string): boolean {
  if (saw === null) return true;
  return "value" in saw ? saw.value === value : saw.not !== value;
}

const isCertainWrite = ({ wrote, isOptional }: Act): boolean => wrote !== null && !isOptional;

/** Whether `first` precedes `second` in the order of their session. */
function precedes(acts: readonly Act[], first: Act, second: Act): boolean {
  return first.session === second.session && !first.isOptional && acts.indexOf(first) < acts.indexOf(second);
}

export function isSequential({ acts, initial }: Acts): boolean {
  const search = (waiting: readonly Act[], value: string): boolean => {
    if (waiting.every(({ isOptional }) => isOptional)) return true;
    return waiting.some((act) => {
      if (!agrees(act.saw, value) || waiting.some((other) => precedes(acts, other, act))) return false;
      if (act.isFinal === true && waiting.some(isCertainWrite)) return false;
      return search(
        waiting.filter((other) => other !== act),
        act.wrote ?? value,
      );
    });
  };
  return search(acts, initial);
}

function* permutations<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  if (items.length === 0) yield [];
  for (const [at, item] of items.entries())
    for (const rest of permutations([...items.slice(0, at), ...items.slice(at + 1)])) yield [item, ...rest];
}

function* subsets<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let bits = 0; bits < 2 ** items.length; bits++) yield items.filter((_, at) => (bits >> at) & 1);
}

/**
 * Is there an order of the writes, and for each read a set of visible ones, for which all of these
 * hold?
 */
export function holdTogether({ acts, initial }: Acts, guarantees: readonly SessionGuarantee[]): boolean {
  const optional = acts.filter(({ isOptional }) => isOptional);
  for (const absent of subsets(optional)) {
    const present = acts.filter((act) => !absent.includes(act));
    const writes = present.filter(({ wrote }) => wrote !== null);
    for (const order of permutations(writes)) if (isOrder(present, order, initial, guarantees)) return true;
  }
  return false;
}

function isOrder(
  acts: readonly Act[],
  order: readonly Act[],
  initial: string,
  guarantees: readonly SessionGuarantee[],
): boolean {
  const before = (one: Act, other: Act) => precedes(acts, one, other);
  const arbitrated = (one: Act, other: Act) => order.indexOf(one) < order.indexOf(other);
  if (guarantees.includes("monotonic writes"))
    for (const one of order) for (const other of order) if (before(one, other) && !arbitrated(one, other)) return false;
  const sessions = [...new Set(acts.map(({ session }) => session))];
  return sessions.every((session) => {
    const reads = acts.filter((act) => act.session === session && act.saw !== null);
    const choose = (at: number, seenBefore: readonly Act[]): boolean => {
      const read = reads[at];
      if (read === undefined) return true;
      for (const visible of subsets(order.filter((write) => write !== read))) {
        const latest = visible.at(-1);
        if (!agrees(read.saw, latest?.wrote ?? initial) || visible.some((write) => before(read, write))) continue;
        if (read.isFinal === true && order.some((write) => isCertainWrite(write) && !visible.includes(write))) continue;
        if (guarantees.includes("read your writes"))
          if (order.some((write) => before(write, read) && !visible.includes(write))) continue;
        if (guarantees.includes("writes follow reads")) {
          const later = order.filter((write) => before(read, write) || write === read);
          if (later.some((write) => visible.some((seen) => !arbitrated(seen, write)))) continue;
        }
        // A cas cannot see its own write, so an earlier read of that write is not monotonic.
        if (guarantees.includes("monotonic reads") && seenBefore.some((write) => !visible.includes(write))) continue;
        const constrainsLaterReads = guarantees.includes("monotonic reads") && !read.isOptional;
        if (choose(at + 1, constrainsLaterReads ? visible : seenBefore)) return true;
      }
      return false;
    };
    return choose(0, []);
  });
}
