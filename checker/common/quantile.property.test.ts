import * as fc from "fast-check";
import { expect, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import { quantile } from "./quantile.js";

test("a quantile is the value at its place in the sorted list, also after other quantiles", async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: -9, max: 9 }), { maxLength: 60, size: "max" }), (list) => {
      const values = Float64Array.from(list);
      const sorted = values.toSorted();
      for (const share of [0.5, 0.99, 0, 1])
        expect(quantile(values, share)).toBe(sorted[Math.min(list.length - 1, Math.floor(share * list.length))]);
    }),
    { numRuns: cases(1_000) },
  );
});
