// Every engine against brute force: random histories of 2 to 9 operations, every history of up to
// two operations over three values (at night of three), and a part of those of four. Each
// linearization is replayed and each conflict checked to be one. A failure names seed and case and
// prints the history. `npm run fuzz -- checker` does the same for millions.
import { describe, expect, test } from "vitest";
import { smallHistories } from "../../testing/exhaustive.js";
import { describe as describeHistory, fuzzCase, judgeCase } from "../../testing/fuzz-case.js";
import { cases, isNightly } from "../../../test/testing/cases.js";

const seed = 20_261_122;
const count = cases(50_000, 2_500);
/** The step between the tested histories of four operations. */
const stride = 199;

describe("random histories", () => {
  test(`${count} of them are judged as brute force judges them, by every engine`, () => {
    const seen = new Map<string, number>();
    let valid = 0;
    for (let number = 0; number < count; number++) {
      const { truth, noSearch } = fuzzCase(seed, number);
      if (truth) valid += 1;
      seen.set(noSearch, (seen.get(noSearch) ?? 0) + 1);
    }
    expect(valid).toBeGreaterThan(count / 4);
    expect(valid).toBeLessThan((count * 3) / 4);
    // Every kind of result of the no-search engine occurred, most of them often.
    expect(seen.get("linearizable")).toBeGreaterThan(count / 4);
    for (const reason of ["nowhere", "order", "fork", "zones"])
      expect(seen.get(reason), reason).toBeGreaterThan(count / 100);
    for (const reason of ["cycle", "not"]) expect(seen.get(reason), reason).toBeGreaterThan(count / 2_500);
    expect(
      seen.get("a cas that reported a mismatch has no place in the first order of operations that was tried"),
    ).toBeGreaterThan(count / 250);
    expect(seen.get("an operation observes a value that is written twice")).toBeGreaterThan(count / 250);
    expect(seen.get("the initial value is written again, and an operation observes it")).toBeGreaterThan(count / 250);
    expect(seen.get("a cas writes the initial value")).toBeGreaterThan(count / 250);
  });
});

describe("all small histories", () => {
  test.each<readonly [count: number, total: number]>([[1, 14], [2, 346], ...(isNightly ? [[3, 12_136] as const] : [])])(
    "of %i operations over three values, %i up to symmetry, are judged as brute force judges them",
    (count, total) => {
      for (const moved of [false, true]) {
        let judged = 0;
        for (const history of smallHistories(count, moved)) {
          try {
            judgeCase(history);
          } catch (error) {
            throw new Error(`${String(error)}\n${describeHistory(history)}`, { cause: error });
          }
          judged += 1;
        }
        expect(judged).toBe(total);
      }
    },
  );

  if (isNightly)
    test(`every ${stride}th of four operations over three values is judged as brute force judges it`, () => {
      let number = 0;
      for (const history of smallHistories(4, true)) {
        if (number++ % stride !== 0) continue;
        try {
          judgeCase(history);
        } catch (error) {
          throw new Error(`${String(error)}\n${describeHistory(history)}`, { cause: error });
        }
      }
      expect(number).toBeGreaterThan(100_000);
    });
});
