// Compares the direct checks with a try of every order, on small histories that are right or damaged.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import { drainPlaceOf, type JsonValue, type Operation } from "../../../history/index.js";
import { isNightly } from "../../../test/testing/cases.js";
import { arrayOrEmpty } from "../../../checker/common/values.js";
import { decide } from "../../../checker/decide.js";
import { checkLinearizability } from "../../../checker/linearizability/linearizability.js";
import { collectionHistory, type CollectionShape, type Collection } from "../testing/collection-history.js";
import { untruthOf } from "../testing/true-claims.js";

const sorted = (items: readonly JsonValue[]): string => items.map(String).toSorted().join();

/** The states after an operation. A counter is a list of one number. */
function after(model: Collection, state: readonly number[], one: Operation): readonly (readonly number[])[] {
  const { function: name, output } = one;
  const input = Number(one.input);
  const says = (right: JsonValue): boolean => one.outcome === "info" || output === right;
  const maySay = (right: JsonValue): boolean => output === null || says(right);
  if (model === "counter") {
    const total = (state[0] ?? 0) + input;
    return maySay(total) ? [[total]] : [];
  }
  if (name === "get") return says(null) || sorted(arrayOrEmpty(output)) === sorted(state) ? [state] : [];
  const rest = state.filter((element) => element !== input);
  if (name === "contains") return says(state.includes(input)) ? [state] : [];
  if (name === "add") return maySay(!state.includes(input)) ? [[...rest, input]] : [];
  if (name === "remove") return maySay(state.includes(input)) ? [rest] : [];
  if (name === "enqueue") return [[...state, input]];
  if (state.length === 0) return says(null) ? [state] : [];
  return state.flatMap((element, at) =>
    says(element) && (at === 0 || model !== "queue") ? [state.toSpliced(at, 1)] : [],
  );
}

function isLinearizable(model: Collection, operations: readonly Operation[], initial: JsonValue): boolean {
  const rankOf = ({ input, output }: Operation): number =>
    output === null ? Infinity : model === "queue" ? (drainPlaceOf(input)?.place ?? 0) : 0;
  const precedes = (one: Operation, other: Operation): boolean =>
    (one.returnNs ?? Infinity) < other.callNs ||
    ((drainPlaceOf(one.input)?.drain ?? NaN) === drainPlaceOf(other.input)?.drain && rankOf(one) < rankOf(other));
  const hopeless = new Set<string>();
  const search = (left: readonly Operation[], state: readonly number[]): boolean => {
    if (left.every(({ outcome }) => outcome === "info")) return true;
    const here = `${left.map(({ index }) => index).join()} ${state.join()}`;
    if (hopeless.has(here)) return false;
    hopeless.add(here);
    return left.some(
      (one, at) =>
        !left.some((other) => precedes(other, one)) &&
        after(model, state, one).some((next) => search(left.toSpliced(at, 1), next)),
    );
  };
  const possible = operations.filter(({ outcome }) => outcome !== "fail");
  return search(possible, model === "counter" ? [Number(initial)] : arrayOrEmpty(initial).map(Number));
}

function damaged(operations: readonly Operation[], random: Random): readonly Operation[] {
  const one = random.pick(operations);
  const other = random.pick(operations);
  const { output, callNs, returnNs } = one;
  const instead = (change: Partial<Operation>) => operations.map((own) => (own === one ? { ...one, ...change } : own));
  if (one.outcome !== "ok") return operations.filter((own) => own !== one || operations.length < 3);
  if (random.chance(0.15)) return instead({ outcome: drainPlaceOf(one.input) === null ? "fail" : "ok" });
  if (random.chance(0.3) && one.function === other.function && other.outcome === "ok")
    return instead({ output: other.output }).map((own) => (own === other ? { ...own, output } : own));
  if (random.chance(0.3) || (output === null && one.function !== "dequeue")) {
    const by = drainPlaceOf(one.input) === null ? random.integer(-5, 5) : 0;
    return instead({ callNs: callNs + by, returnNs: (returnNs ?? 0) + by });
  }
  if (typeof output === "boolean") return instead({ output: !output });
  if (one.function === "dequeue") return instead({ output: random.pick([null, 1, 2, 3, 4]) });
  if (typeof output === "number") return instead({ output: output + random.pick([-2, -1, 1, 2]) });
  const rest = random.shuffle(arrayOrEmpty(output)).slice(random.integer(0, 1));
  return instead({ output: random.chance(0.5) ? rest : [...rest, random.integer(1, 5)] });
}

type Kind = Pick<CollectionShape, "model" | "values" | "amounts" | "removeShare"> & { readonly readShare?: number };

test.each<[string, Kind, isExact: boolean]>([
  ["a set that grows", { model: "set" }, true],
  ["a set to which values are added again", { model: "set", values: 3 }, true],
  [
    "a set with removes that is never read as a whole",
    { model: "set", values: 2, removeShare: 0.4, readShare: 0 },
    true,
  ],
  ["a set with removes", { model: "set", values: 3, removeShare: 0.3 }, false],
  ["a counter that adds one", { model: "counter", amounts: [1, 1, 1, 0] }, true],
  ["a counter that subtracts two", { model: "counter", amounts: [-2] }, true],
  ["a counter that grows", { model: "counter", amounts: [1, 2, 3] }, false],
  ["a counter with both signs", { model: "counter", amounts: [1, 2, 4, -2] }, false],
  ["a queue", { model: "queue" }, true],
  ["an unordered queue", { model: "unordered-queue" }, true],
  ["a queue with equal values", { model: "queue", values: 3 }, false],
  ["an unordered queue with equal values", { model: "unordered-queue", values: 2 }, false],
])("%s gets the verdict of brute force, and true sentences", (name, kind, isExact) => {
  const { model } = kind;
  const seen = { true: 0, false: 0, unknown: 0 };
  const count = isNightly ? 3_000 : 50;
  for (let seed = 0; seed < count; seed++) {
    const random = createRandom(seed, name);
    const initial = random.chance(0.8) ? null : model === "counter" ? 3 : [91, 92];
    const size = random.integer(3, 11);
    const spread = random.integer(0, 4);
    const unknownShare = random.pick([0, 0.15, 0.3]);
    const shape = { readShare: 0.5, ...kind, count: size, spread, unknownShare, failedShare: 0.05, initial };
    let operations = collectionHistory({ ...shape, isRich: random.chance(0.5) }, random);
    for (let times = random.integer(0, 4); times > 0; times--) operations = damaged(operations, random);
    const expected = isLinearizable(model, operations, initial);
    const { valid } = decide(operations, model, { initial, engine: "no-search" });
    seen[`${valid}`] += 1;
    const claim = (holds: boolean, what: string | null): void => {
      if (!holds) throw new Error(`seed ${seed}: ${what}\n${operations.map((one) => JSON.stringify(one)).join("\n")}`);
    };
    claim(valid === expected || (valid === "unknown" && !isExact), `the direct check says ${valid}`);
    // The states of an unordered queue are sets of states, which makes its searches slow.
    if (model === "unordered-queue" && size > 6) continue;
    if (valid === "unknown" || seed % 10 === 0)
      claim(decide(operations, model, { initial, engine: "wing-gong" }).valid === expected, "the search is wrong");
    if (expected || seed % 4 !== 0) continue;
    const { violations } = checkLinearizability(operations, model, { initial, explainMs: 500 });
    claim(violations.length > 0, "no violation is reported");
    for (const violation of violations) {
      const untruth = untruthOf(violation, { model, initial, operations, clock: "times", attemptsOf: () => null });
      claim(untruth === null, `${untruth}: ${violation.message}`);
    }
  }
  expect(Math.min(seen.true, seen.false)).toBeGreaterThan(count / 30);
  expect(seen.unknown).toBeLessThan(0.7 * count);
});
