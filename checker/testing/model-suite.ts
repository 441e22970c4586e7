// One conformance suite for every sequential model:
// - A run of a plain reference object is valid, also with concurrent operations.
// - The model's typical violation is found, with an inconsistent core.
// - On small random histories, the verdict matches a brute-force oracle that uses the reference.
import { describe, expect, test } from "vitest";
import { hasOrder } from "./has-order.js";
import { createRandom, type Random } from "../../common/index.js";
import { type JsonValue, type Operation } from "../../history/index.js";
import { check } from "../check.js";
import { operation } from "./builders.js";
import { modelNamed } from "../models/index.js";
import { cases } from "../../test/testing/cases.js";
import type { AnyModel } from "../common/model.js";

/** Mutation testing runs a tenth of them. */
const sequentialRuns = cases(30);
const randomRuns = cases(500);

export interface Asked {
  readonly name: string;
  readonly input: JsonValue;
}
export interface Answered {
  readonly state: JsonValue;
  readonly output: JsonValue;
}

/** A plain object: what it is asked at random, and every way in which it may answer and change. */
interface Reference {
  readonly initial: JsonValue;
  ask(random: Random): Asked;
  answers(state: JsonValue, asked: Asked): readonly Answered[];
  /** Sometimes another answer that may be wrong. */
  falsify(random: Random, asked: Asked, output: JsonValue): JsonValue;
  /** The violation this object is known for: [function, input, output, call, return]. */
  readonly typical: readonly (readonly [string, JsonValue, JsonValue, number, number | null])[];
}

/** By the name of the model. */
export type References = Readonly<Record<string, Reference>>;

export const same = (left: JsonValue | undefined, right: JsonValue | undefined) =>
  JSON.stringify(left) === JSON.stringify(right);
export const byText = (left: JsonValue, right: JsonValue) => (String(left) < String(right) ? -1 : 1);
export const list = (state: JsonValue) => state as readonly JsonValue[];
export const value = (random: Random) => random.integer(1, 3);
export const otherValue = (random: Random, _: Asked, output: JsonValue): JsonValue =>
  random.pick<JsonValue>([output, null, 1, 2, 3]);

/**
 * Operations one after the other, as the reference answers them. Where it would not, it is asked
 * again.
 */
function sequentialRun(reference: Reference, random: Random, count: number): Operation[] {
  let state = reference.initial;
  const done: Operation[] = [];
  for (let tries = 0; done.length < count && tries < 1000; tries++) {
    const asked = reference.ask(random);
    const answers = reference.answers(state, asked);
    if (answers.length === 0) continue;
    const answer = random.pick(answers);
    state = answer.state;
    const at = done.length;
    done.push(operation(at, asked.name, asked.input, answer.output, at * 10, at * 10 + 5));
  }
  return done;
}

const mayAnswerNothing = ["put", "delete", "append", "add", "remove", "acquire", "release", "enqueue"];

/** Stretches intervals, makes some outcomes indeterminate, falsifies some answers. */
function disturb(reference: Reference, random: Random, run: readonly Operation[], falsifies: boolean): Operation[] {
  return run
    .map((call) => {
      const callNs = call.callNs - random.integer(0, 3) * 5;
      const returnNs = (call.returnNs ?? 0) + random.integer(0, 3) * 5;
      if (random.chance(0.2)) return { ...call, callNs, returnNs: null, outcome: "info" as const, output: null };
      const asked = { name: call.function, input: call.input };
      const other = reference.ask(random);
      if (falsifies && random.chance(0.1) && mayAnswerNothing.includes(other.name))
        return { ...call, callNs, returnNs, function: other.name, input: other.input, output: null };
      const output = falsifies ? reference.falsify(random, asked, call.output) : call.output;
      return { ...call, callNs, returnNs, output };
    })
    .toSorted((left, right) => left.callNs - right.callNs)
    .map((call, index) => ({ ...call, index }));
}

/** Tries every order, of the operations that were answered and any of the others. */
function oracle(reference: Reference, operations: readonly Operation[]): boolean {
  const used = new Set<Operation>();
  const search = (state: JsonValue): boolean => {
    const waiting = operations.filter((call) => call.outcome === "ok" && !used.has(call));
    if (waiting.length === 0) return true;
    const min = Math.min(...waiting.map(({ returnNs }) => returnNs ?? Infinity));
    for (const call of operations) {
      if (used.has(call) || call.callNs > min) continue;
      used.add(call);
      for (const answer of reference.answers(state, { name: call.function, input: call.input })) {
        const fits =
          call.outcome === "info" ||
          (call.output === null && mayAnswerNothing.includes(call.function)) ||
          (call.function === "get" && Array.isArray(call.output) && Array.isArray(answer.output)
            ? same(list(call.output).toSorted(byText), list(answer.output).toSorted(byText))
            : same(call.output, answer.output));
        if (fits && search(answer.state)) return true;
      }
      used.delete(call);
    }
    return false;
  };
  return search(reference.initial);
}

/** Adds the tests of these models, each of which needs a reference. */
export function describeModels(models: readonly AnyModel[], references: References): void {
  test("every model has a reference", () => {
    expect(Object.keys(references).sort()).toEqual(models.map(({ name }) => name).sort());
  });

  describe.each(Object.entries(references))("%s", addTestsOfModel);
}

function addTestsOfModel(name: string, reference: Reference): void {
  const model = modelNamed(name);
  if (model === null) throw new Error(`no model ${name}`);
  const { initial } = reference;

  test("a sequential run is valid, and stays so when its operations overlap", async () => {
    for (let seed = 0; seed < sequentialRuns; seed++) {
      const random = createRandom(seed, `${name}/sequential`);
      const run = sequentialRun(reference, random, 40);
      expect(run.length, `seed ${seed}`).toBe(40);
      expect((await check(run, model, { initial })).valid, `seed ${seed}`).toBe(true);
      const wide = disturb(reference, random, run, false);
      expect((await check(wide, model, { initial })).valid, `seed ${seed}, overlapping`).toBe(true);
    }
  });

  test("its typical violation is found, with a minimal core that is inconsistent by itself", async () => {
    const operations = reference.typical.map(([functionName, input, output, from, to], index) =>
      operation(index, functionName, input, output, from, to),
    );
    const result = await check(operations, model, { initial });
    expect(result.valid).toBe(false);
    const [violation] = result.violations;
    expect(violation).toMatchObject({ certificate: { minimal: true, verified: true } });
    expect(violation?.operations.length).toBeGreaterThan(0);
    // Every operation before the last: the object did nothing wrong yet.
    expect(hasOrder(await check(operations.slice(0, -1), model, { initial }))).toBe(true);
  });

  test("on random histories, right and wrong, the verdict is the oracle's, whichever engine judges", async () => {
    const counts = { valid: 0, invalid: 0 };
    for (let seed = 0; seed < randomRuns; seed++) {
      const random = createRandom(seed, `${name}/random`);
      const run = sequentialRun(reference, random, random.integer(2, 6));
      const history = disturb(reference, random, run, true);
      const expected = oracle(reference, history);
      counts[expected ? "valid" : "invalid"] += 1;
      const result = await check(history, model, { initial, explainMs: 50 });
      expect(hasOrder(result), `seed ${seed}: ${JSON.stringify(history)}`).toBe(expected);
      if (seed % 4 === 0)
        expect(hasOrder(await check(history, model, { initial, engine: "wing-gong", explainMs: 50 }))).toBe(expected);
    }
    expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(randomRuns / 12.5);
  });
}
