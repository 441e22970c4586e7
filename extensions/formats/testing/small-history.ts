// Small histories of five kinds of objects, and a search of all their orders. It shares no code
// with the readers, the models or the engines.
import type { Random } from "../../../common/index.js";
import type { JsonValue, Outcome } from "../../../history/index.js";

export const kinds = ["register", "keyed", "set", "counter", "queue"] as const;
export type Kind = (typeof kinds)[number];

/** A cas has `[from, to]` as its input, and answers whether it wrote. */
export interface HistoryRow {
  readonly process: number;
  readonly f: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
  readonly output: JsonValue;
  readonly outcome: Outcome;
  readonly call: number;
  readonly end: number;
}

export const functionsOf: Readonly<Record<Kind, readonly [write: string, read: string, ...more: string[]]>> = {
  register: ["put", "get", "cas"],
  keyed: ["put", "get", "cas"],
  set: ["add", "get"],
  counter: ["add", "get"],
  queue: ["enqueue", "dequeue"],
};

export const isRead = (f: JsonValue | undefined): boolean => f === "get" || f === "dequeue";
export const same = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
const itemsOf = (value: JsonValue): readonly JsonValue[] => (Array.isArray(value) ? (value as JsonValue[]) : []);
const asSet = (items: readonly JsonValue[]): string =>
  items
    .map((item) => JSON.stringify(item))
    .sort()
    .join();
const initialOf = (kind: Kind): JsonValue => (kind === "counter" ? 0 : kind === "set" || kind === "queue" ? [] : null);

/** The next state and the answer. */
function apply(kind: Kind, state: JsonValue, f: string, input: JsonValue): readonly [JsonValue, JsonValue] {
  const items = itemsOf(state);
  if (f === "get") return [state, state];
  if (f === "put") return [input, null];
  if (f === "dequeue") return [items.slice(1), items[0] ?? null];
  if (f === "cas") return same(state, itemsOf(input)[0]) ? [itemsOf(input)[1] ?? null, true] : [state, false];
  if (kind === "counter") return [Number(state) + Number(input), null];
  return kind === "set" && items.some((item) => same(item, input)) ? [state, false] : [[...items, input], null];
}

/** Whether some order of the steps explains all answers. */
export function isLinearizable(kind: Kind, steps: readonly HistoryRow[]): boolean {
  const search = (left: readonly HistoryRow[], states: Readonly<Record<string, JsonValue>>): boolean =>
    left.every(({ outcome }) => outcome === "info") ||
    left.some((step) => {
      if (left.some((other) => other.outcome === "ok" && other.end < step.call)) return false;
      const key = JSON.stringify(step.key);
      const [state, answer] = apply(kind, states[key] ?? initialOf(kind), step.f, step.input);
      // A counter or a set that does not exist yet reads as nil.
      const seen = step.f === "get" ? (step.output ?? initialOf(kind)) : step.output;
      const isSetRead = kind === "set" && step.f === "get" && Array.isArray(seen);
      const fits = isSetRead ? asSet(itemsOf(seen)) === asSet(itemsOf(answer)) : same(seen, answer);
      const isSilent = step.f === "add" && step.output === null;
      const isTotal = kind === "counter" && step.f === "add" && step.output === state;
      if (step.outcome === "ok" && !fits && !isSilent && !isTotal) return false;
      return search(
        left.filter((other) => other !== step),
        { ...states, [key]: state },
      );
    });
  return search(
    steps.filter(({ outcome }) => outcome !== "fail"),
    {},
  );
}

/** Four to six operations. More than half of the histories get one wrong answer. All times differ. */
export function smallHistory(random: Random, kind: Kind): readonly HistoryRow[] {
  const [write, read] = functionsOf[kind];
  const names = [
    write,
    ...Array.from({ length: random.integer(1, 3) }, () => random.pick(functionsOf[kind])),
    read,
    read,
  ];
  const states = new Map<JsonValue, JsonValue>();
  const earlier: JsonValue[] = [initialOf(kind)];
  const free = [0, 0, 0];
  const steps = names.map((f, at): HistoryRow => {
    const key = kind === "keyed" ? random.pick(["x", "x", "y"]) : null;
    const input = isRead(f) ? null : f === "cas" ? [random.integer(1, at), at + 1] : at + 1;
    const outcome = random.chance(0.75) ? "ok" : random.pick(["fail", "info"] as const);
    const [state, output] = apply(kind, states.get(key) ?? initialOf(kind), f, input);
    if (outcome === "ok" || (outcome === "info" && random.chance(0.5))) states.set(key, state);
    earlier.push(state);
    const call = 1000 * at + 10 * random.integer(at === 0 ? 1 : -110, 40) + at + 2000;
    const end = 1000 * at + 10 * random.integer(50, 160) + at + 2000;
    const idle = free.findIndex((from) => from < call);
    const process = idle < 0 ? free.length : idle;
    free[process] = outcome === "info" ? Infinity : end;
    return { process, f, key, input, output: outcome === "ok" ? output : null, outcome, call, end };
  });
  const victim = random.chance(0.7) ? random.pick(steps.filter(({ f }) => isRead(f))) : null;
  const wrong = kind === "queue" ? random.pick([null, 1, 2]) : random.pick(earlier);
  return steps.map((step) =>
    step === victim ? { ...step, outcome: step.outcome === "info" ? "info" : "ok", output: wrong } : step,
  );
}
