// Strings judged without a search, against every order: 20,000 random histories of 2 to 8
// operations, by the engine as it is chosen, by the general search and without any. Each
// linearization is replayed by the verifier. A failure names seed and case and prints the history.
// `npm run fuzz -- checker --texts` does the same for as many as one likes.
import { expect, test } from "vitest";
import { appendedStringsCase } from "../../testing/compare-appended-strings.js";
import { cases } from "../../../test/testing/cases.js";

const seed = 20_261_123;
const count = cases(20_000);

test(`${count} random histories of strings are judged as brute force judges them`, () => {
  const seen = new Map<string, number>();
  let valid = 0;
  for (let number = 0; number < count; number++) {
    const { truth, noSearch } = appendedStringsCase(seed, number);
    if (truth) valid += 1;
    seen.set(noSearch, (seen.get(noSearch) ?? 0) + 1);
  }
  expect(valid).toBeGreaterThan(count / 4);
  expect(valid).toBeLessThan((count * 3) / 4);
  // Every kind of result occurred often.
  expect(seen.get("linearizable")).toBeGreaterThan(count / 4);
  for (const reason of [
    "no order",
    "a get of what was never written",
    "the key already holds a text before the first operation",
    "one written text is a prefix of another",
    "a read shows a text that two operations have written",
  ])
    expect(seen.get(reason), reason).toBeGreaterThan(count / 200);
});
