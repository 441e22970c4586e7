import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { JsonValue } from "../../history/index.js";
import { cases } from "../../test/testing/cases.js";
import { operation } from "../testing/builders.js";
import { historyOf } from "../testing/events-of.js";
import { sweepOverlaps } from "./overlaps.js";

const interval = fc.tuple(fc.nat(60), fc.constantFrom(0, 1, 3, 50, null));

test("each operation meets as many others as brute force counts", async () => {
  await fc.assert(
    fc.property(fc.array(interval, { maxLength: 150, size: "max" }), (drawn) => {
      const history = historyOf(
        drawn.map(([from, length], at) => ({
          ...operation(at, "get", null, null, from, length === null ? null : from + length),
          key: at % 3 === 0 ? "a" : "b",
        })),
      );
      const chosen = [...history].filter(({ index }) => index % 5 > 0);
      const between = (key: JsonValue, fromNs: number, untilNs: number): number =>
        chosen.filter((one) => one.key === key && one.callNs <= untilNs && (one.returnNs ?? Infinity) >= fromNs).length;
      const told = new Map<number, number>();
      const max = sweepOverlaps(history, {
        counts: (index) => index % 5 > 0,
        completed: (index, _, overlapping) => void told.set(index, overlapping),
      });
      const ended = chosen.filter(({ returnNs }) => returnNs !== null);
      expect(told).toEqual(new Map(ended.map((one) => [one.index, between(one.key, one.callNs, one.returnNs ?? 0)])));
      expect(max).toBe(Math.max(0, ...chosen.map(({ key, callNs }) => between(key, callNs, callNs))));
    }),
    { numRuns: cases(300) },
  );
});
