// What a history could have shown: known shares on histories made for it, the oracle's own count on
// small ones, and bounds on the work.
import { describe, expect, test } from "vitest";
import { createRandom } from "../../common/index.js";
import { type JsonValue, type Operation } from "../../history/index.js";
import { measureCorruptions } from "./corruptions.js";
import { checkLinearizability } from "../linearizability/linearizability.js";
import { resolveModel } from "../models/index.js";
import type { MeasureId } from "./measure.js";
import { missedRequirements } from "./test-strength.js";
import { describeMeasure } from "./measure.js";
import { bruteForce } from "../testing/brute-force.js";
import { cas, get, mismatch, operation, operations, put } from "../testing/builders.js";
import { fuzzHistory } from "../testing/fuzz-history.js";
import { isNightly } from "../../test/testing/cases.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/objects/extension.js";

const casRegister = resolveModel("cas-register");
const runOf = (history: readonly Operation[]) => ({ operations: history, initial: null, faults: [] });

function measured(
  history: readonly Operation[],
  options: { model?: string; initial?: JsonValue; seed?: number; count?: number } = {},
) {
  const { model = "cas-register", initial = null, seed = 1, count } = options;
  const { keys, valid } = checkLinearizability(history, model, { initial });
  const corruptions = { seed, ...(count === undefined ? {} : { count }) };
  const measures = measureCorruptions({ ...runOf(history), initial, corruptions }, resolveModel(model), keys);
  const of = (id: MeasureId) => measures.find((measure) => measure.id === id);
  return {
    valid,
    measures,
    exposing: of("exposing_read_share"),
    caught: of("corruptions_caught_share"),
    judged: of("corruptions_judged"),
  };
}

type Maker = (index: number) => Operation;

/** put 1, get 1, put 2, get 2, … one after the other, or all at once. */
function alternating(pairs: number, atOnce: boolean): Operation[] {
  const length = 4 * pairs;
  return Array.from({ length: pairs }, (_, at) => at).flatMap((at) => [
    operation(2 * at, "put", at + 1, null, atOnce ? 0 : 4 * at, atOnce ? length : 4 * at + 1),
    operation(2 * at + 1, "get", null, at + 1, atOnce ? 0 : 4 * at + 2, atOnce ? length : 4 * at + 3),
  ]);
}

describe("corruptions", () => {
  test("where every operation ends before the next begins, all of them show", () => {
    const { exposing, caught, judged } = measured(alternating(50, false));
    expect(exposing?.value).toBe(1);
    expect(caught?.value).toBe(1);
    expect(judged?.value).toBe(1000);
    expect(exposing?.sample).toEqual({ judged: 50, of: 50, undecided: 0, seed: 1 });
    const kinds = {
      stale: { judged: 334, caught: 334 },
      dropped: { judged: 333, caught: 333 },
      swapped: { judged: 333, caught: 333 },
    };
    expect(caught?.sample).toEqual({ judged: 1000, of: 1000, undecided: 0, seed: 1, kinds });
  });

  test("a minimum for the reads that would have exposed an older value stands beside their share", () => {
    const history = alternating(50, false);
    const { keys } = checkLinearizability(history, "cas-register", { initial: null });
    const measure = (more: Partial<Parameters<typeof measureCorruptions>[0]>) =>
      measureCorruptions({ ...runOf(history), ...more }, casRegister, keys);
    const weak = (exposingReadShare: number) =>
      missedRequirements(measure({ requirements: { exposing_read_share: exposingReadShare } }));
    expect(weak(1)).toEqual([]);
    expect(weak(1.01)).toMatchObject([{ code: "weak", message: expect.stringContaining("below the minimum of 1.01") }]);
  });

  test("reads near faults are counted by themselves, and a minimum for them stands there", () => {
    const history = alternating(50, false);
    const { keys } = checkLinearizability(history, "cas-register", { initial: null });
    const measure = (more: Partial<Parameters<typeof measureCorruptions>[0]>) =>
      measureCorruptions({ ...runOf(history), ...more }, casRegister, keys);
    const near = (...stretches: readonly [fromNs: number, untilNs: number][]) => {
      const faults = stretches.map(([fromNs, untilNs]) => ({ confirmedOn: fromNs, confirmedOff: untilNs - 2 }));
      return (exposingReadsNearFaults: number) => {
        const measures = measure({
          faults,
          nearFaultNs: 2,
          requirements: { exposing_reads_near_faults: exposingReadsNearFaults },
        });
        const reported = measures.find(({ id }) => id === "exposing_reads_near_faults");
        return [reported?.value, reported?.sample?.judged, missedRequirements(measures).length];
      };
    };
    // Reads take from 2 to 3, from 6 to 7, …: those from 10, 14 and 18 on are near, and the one
    // until 7 touches it.
    expect(near([8, 21])(3)).toEqual([3, 3, 0]);
    expect(near([8, 21])(4)).toEqual([3, 3, 1]);
    expect(near([7, 18], [9, 11])(4)).toEqual([4, 4, 0]);
    expect(near([190, Infinity])(3)).toEqual([3, 3, 0]);
    expect(near()(1)).toEqual([0, 0, 1]);
    expect(measure({}).map(({ id }) => id)).not.toContain("exposing_reads_near_faults");
  });

  test("a minimum that is not required has its reason beside the figure, also where nothing was broken", () => {
    const history = alternating(50, false);
    const { keys } = checkLinearizability(history, "cas-register", { initial: null });
    const measure = (more: Partial<Parameters<typeof measureCorruptions>[0]>) =>
      measureCorruptions({ ...runOf(history), ...more }, casRegister, keys);
    const waivedRequirements = { exposing_read_share: "too short", exposing_reads_near_faults: "nothing is broken" };
    const reported = measure({ waivedRequirements });
    expect(reported.flatMap(({ bound }) => bound ?? [])).toEqual([
      { kind: "not-asked", reason: "too short" },
      { kind: "not-asked", reason: "nothing is broken" },
    ]);
    const required = measure({
      waivedRequirements,
      requirements: { exposing_read_share: 0.3, exposing_reads_near_faults: 1 },
    });
    expect(required.flatMap(({ bound }) => bound ?? [])).toEqual([
      { kind: "at-least", value: 0.3 },
      { kind: "at-least", value: 1 },
    ]);
  });

  test("where everything happens at once, no older value does", () => {
    const { exposing, caught } = measured(alternating(50, true));
    expect(exposing?.value).toBe(0);
    // A value whose write was dropped is still caught.
    expect(caught?.sample?.kinds).toEqual({
      stale: { judged: 334, caught: 0 },
      dropped: { judged: 333, caught: 333 },
      swapped: { judged: 333, caught: 0 },
    });
  });

  test("a read with nothing before its value gives nothing away", () => {
    const { exposing } = measured(operations(get(null, 0, 1), put(1, 2, 3), get(1, 4, 5)));
    expect(exposing).toMatchObject({ value: 0.5, sample: { judged: 2, of: 2 } });
  });

  test("the value before is the one in the order that the certificate proves, reads or not", () => {
    // 1 was never read, yet it is what 2 replaced; the read is still concurrent with that put.
    const late = measured(operations(put(1, 0, 1), put(2, 2, 9), get(2, 4, 5)));
    expect(late.exposing?.value).toBe(0);
    const done = measured(operations(put(1, 0, 1), put(2, 2, 3), get(2, 4, 5)));
    expect(done.exposing?.value).toBe(1);
  });

  test("a cas that happened gives an older value, and a failed cas does not", () => {
    const exposed = (...makers: readonly Maker[]) => measured(operations(...makers)).exposing?.value;
    // While 2 becomes 3 a read may answer 2 as well: 2 came before 3, and not 1.
    expect(exposed(put(1, 0, 1), cas(1, 2, 2, 3), cas(2, 3, 4, 9), get(3, 5, 6))).toBe(0);
    expect(exposed(put(1, 0, 1), cas(1, 2, 2, null), cas(2, 3, 4, 9), get(3, 5, 6))).toBe(0);
    expect(exposed(put(1, 0, 1), cas(1, 2, 2, 3), cas(2, 3, 4, 5), get(3, 6, 7))).toBe(1);
    // Only an unanswered put explains "never".
    expect(exposed(put(1, 0, 1), put("never", 2, null), mismatch(7, 1, 3, 4), get(1, 5, 6))).toBe(1);
  });

  test("a stale answer is one of the three different values before", () => {
    const stale = (...makers: readonly Maker[]) => {
      const kind = measured(operations(...makers)).caught?.sample?.kinds?.stale;
      return [kind?.caught, kind?.judged];
    };
    const later = [put(2, 2, 3), put(3, 4, 5), put(4, 6, 7), put(5, 8, 9)];
    // The fourth before could be explained at any time, so it shows that it is never asked for.
    expect(stale(put(1, 0, null), put(1, 0, 1), ...later, get(5, 10, 11))).toEqual([500, 500]);
    // The third before could, so about one in three is not caught.
    const [caught = 0, of] = stale(put(2, 0, null), put(1, 0, 1), ...later, get(5, 10, 11));
    expect(of).toBe(500);
    expect(caught).toBeGreaterThan(280);
    expect(caught).toBeLessThan(390);
    // A value that came twice is one value, and the read's own is none of those before it.
    expect(stale(put(1, 0, 1), put(2, 2, 3), put(1, 4, 5), put(2, 6, 7), get(2, 8, 9))).toEqual([500, 500]);
  });

  test("kinds of damage without reads, writes or pairs are skipped", () => {
    const how = (history: readonly Operation[], model?: string, initial?: JsonValue) => {
      const { measures, caught } = measured(history, {
        count: 10,
        ...(model === undefined ? {} : { model, initial: initial ?? null }),
      });
      return [
        measures.length,
        caught === undefined ? undefined : /: (stale.*?);/.exec(describeMeasure(caught).meaning)?.[1],
      ];
    };
    const single = "stale 0 of 0, dropped 10 of 10, swapped 0 of 0";
    // Equal answers that are exchanged change nothing; an unanswered read and a failed write say
    // nothing.
    expect(how(operations(put(1, 0, 1), get(1, 2, 3), get(1, 4, 5)))).toEqual([
      3,
      "stale 5 of 5, dropped 5 of 5, swapped 0 of 0",
    ]);
    expect(how(operations(put(1, 0, 1), get(null, 2, null)))).toEqual([
      2,
      "stale 0 of 0, dropped 0 of 10, swapped 0 of 0",
    ]);
    expect(how(operations(get(null, 0, 1)))).toEqual([1, undefined]);
    expect(how(operations((index) => operation(index, "put", 1, null, 0, 1, { outcome: "fail" })))).toEqual([
      0,
      undefined,
    ]);
    expect(how([])).toEqual([0, undefined]);
    // To ask whether an element is there is no write, whatever its name.
    const add = (index: number) => operation(index, "add", "a", null, 0, 1);
    const contains = (index: number) => operation(index, "contains", "a", true, 2, 3);
    expect(how(operations(add, contains), "set", [])).toEqual([2, single]);
  });

  test("in other models than registers, older values come from other reads", () => {
    const append = (text: string, from: number) => (index: number) =>
      operation(index, "append", text, null, from, from + 1);
    const strings = operations(append("a", 0), get("a", 2, 3), append("b", 4), get("ab", 6, 7), get("ab", 8, 9));
    const { exposing } = measured(strings, { model: "kv-append", initial: "" });
    expect(exposing).toMatchObject({
      value: 0.6667,
      unit: "share",
      sample: { judged: 3, of: 3 },
    });
  });

  test("undecided corruptions are counted separately, and cost their configurations", () => {
    const letters = "abcdefghijklm".split("");
    const history = operations(
      put("x", 0, 1),
      get("x", 2, 3),
      put("", 4, 5),
      ...letters.map((letter) => (index: number) => operation(index, "append", letter, null, 10, 20)),
      get(letters.join(""), 30, 31),
    );
    const { valid, measures, exposing, caught, judged } = measured(history, { model: "kv-append", initial: "" });
    expect(valid).toBe(true);
    expect(exposing?.sample).toEqual({ judged: 1, of: 2, undecided: 1, seed: 1 });
    const undecided = caught?.sample?.undecided;
    expect(undecided).toBeGreaterThan(100);
    // 1,500,000 operations' worth of work, of which a search given up takes 8,000.
    expect(undecided).toBeLessThan(190);
    expect(caught?.value).toBe(1);
    expect(judged).toMatchObject({ unit: "corruptions", sample: { of: 1000, seed: 1 } });
    expect(measures).toHaveLength(3);
  });

  if (isNightly)
    test("a part of more than 200,000 operations that cannot be cut is left alone", () => {
      const history = Array.from({ length: 200_001 }, (_, at) => operation(at, "add", 1, null, 2 * at, 2 * at + 1));
      const keys = [
        {
          key: "k",
          valid: true,
          operations: history.length,
          engine: "",
          durationMs: 0,
          linearization: [0],
          reason: null,
        },
      ] as const;
      const model = resolveModel("counter");
      expect(measureCorruptions({ ...runOf(history), corruptions: { count: 1 } }, model, keys)).toEqual([]);
      const few = history.slice(0, 10);
      expect(measureCorruptions({ ...runOf(few), corruptions: { count: 1 } }, model, keys)).toHaveLength(2);
      // An unjudged key has no linearization to take older values from.
      expect(measureCorruptions({ ...runOf(few), corruptions: { count: 1 } }, model, [])).toEqual([]);
    });

  test("the figures of a seed are the same in every version", () => {
    const history = alternating(40, false).map((one, at) => ({ ...one, returnNs: (one.returnNs ?? 0) + (at % 5) * 3 }));
    const { exposing, caught } = measured(history, { seed: 11, count: 200 });
    expect([exposing?.value, caught === undefined ? "" : describeMeasure(caught).meaning]).toEqual([
      0.025,
      "the history is altered in one place and checked again: stale 33 of 67, dropped 67 of 67, swapped 15 of 66; 200 of 200 judged, drawn with seed 11",
    ]);
    const long = measured(alternating(3000, false), { seed: 11, count: 1 });
    expect(long.exposing?.sample).toMatchObject({ judged: 1200, of: 3000 });
  });

  test("on small histories the share is what brute force counts", () => {
    const shares = new Set<number>();
    for (let number = 0; number < 400; number++) {
      const { operations: history, initial } = fuzzHistory(createRandom(5, `exposed/${number}`), 7);
      const { valid, exposing } = measured(history, { initial, count: 1 });
      if (valid !== true || exposing === undefined) continue;
      const order = checkLinearizability(history, "cas-register", { initial }).keys[0]?.linearization ?? [];
      const reads = history.filter(({ function: name, outcome }) => name === "get" && outcome === "ok");
      const exposed = reads.filter((read) => {
        const previous = valueBefore(history, order, read.index, initial);
        const damaged = history.map((one) => (one === read ? { ...one, output: previous ?? null } : one));
        return previous !== undefined && bruteForce(damaged, initial) === null;
      });
      expect(exposing.value, `history ${number}`).toBeCloseTo(exposed.length / reads.length, 3);
      shares.add(exposing.value);
    }
    expect(shares.size).toBeGreaterThan(3);
  });

  test("the same seed gives the same figures, another seed others", () => {
    const history = alternating(40, false).map((one, at) => ({ ...one, returnNs: (one.returnNs ?? 0) + (at % 5) * 3 }));
    const text = (seed: number) => JSON.stringify(measured(history, { seed }).measures);
    expect(text(1)).toBe(text(1));
    expect(text(2).replaceAll('"seed":2', '"seed":1')).not.toBe(text(1));
  });

  test("a key with a violation is left alone, and so is everything when none is asked for", () => {
    const bad = operations(put(1, 0, 1), put(2, 2, 3), get(1, 4, 5)).map((one) => ({ ...one, key: "bad" }));
    const good = operations(put(1, 10, 11), get(1, 14, 15)).map((one) => ({
      ...one,
      key: "good",
      index: one.index + 3,
    }));
    expect(measured(bad).measures).toEqual([]);
    expect(measured([...bad, ...good]).exposing?.sample).toMatchObject({ judged: 1, of: 1 });
    expect(measured(good, { count: 0 }).measures).toEqual([]);
  });

  test("a delete is a change, and other models are damaged too", () => {
    const kept = operations(put(1, 0, 1), (index) => operation(index, "delete", null, null, 2, 3), get(null, 4, 5));
    expect(measured(kept, { model: "kv" }).exposing?.value).toBe(1);
    const strings = operations(
      (index) => operation(index, "append", "a", null, 0, 1),
      get("a", 2, 3),
      (index) => operation(index, "append", "b", null, 4, 5),
      get("ab", 6, 7),
    );
    expect(measured(strings, { model: "kv-append", initial: "" })).toMatchObject({
      caught: { value: 1 },
      judged: { value: 1000 },
    });
  });

  if (isNightly)
    test("6,000 operations on one key get bounded work, and it says how many damages that was enough for", () => {
      const history = alternating(3000, false);
      const { keys } = checkLinearizability(history, "cas-register", { initial: null });
      const measures = measureCorruptions({ ...runOf(history), corruptions: { count: 5000 } }, casRegister, keys);
      const judged = measures.find(({ id }) => id === "corruptions_judged")?.value ?? 0;
      expect(judged).toBeGreaterThan(2500);
      expect(judged).toBeLessThan(3500);
      expect(measures[1]?.sample).toMatchObject({ judged, of: 5000 });
    });
});

/**
 * The last other value before a read in this order; undefined when there was none but the read's
 * own.
 */
function valueBefore(
  history: readonly Operation[],
  order: readonly number[],
  read: number,
  initial: JsonValue,
): JsonValue | undefined {
  let values: JsonValue[] = [initial];
  const see = (value: JsonValue): void => {
    values = [value, ...values.filter((other) => other !== value)];
  };
  for (const index of order) {
    const one = history[index];
    if (one === undefined) continue;
    const output = one.output as { readonly status?: string; readonly previous?: JsonValue } | null;
    const input = one.input as { readonly new?: JsonValue } | null;
    if (one.function === "get" && one.outcome === "ok") see(one.output);
    if (one.function === "put") {
      if (output?.previous !== undefined) see(output.previous);
      see(one.input);
    }
    if (one.function === "cas" && (one.outcome === "info" || output?.status === "ok")) see(input?.new ?? null);
    if (index === read) return values[1];
  }
  return undefined;
}
