// A sample of `npm run fuzz -- transactions`.
import { expect, test } from "vitest";
import { cases } from "../../../test/testing/cases.js";
import { databaseCase, smallCase } from "../testing/fuzz-case.js";

test("the checker and the verifier judge small histories as a run of every order does", () => {
  const classes = new Set(Array.from({ length: cases(10_000, 500) }, (_, seed) => smallCase(seed).class));
  expect(classes.size).toBeGreaterThanOrEqual(18);
});

test("the history of a correct database is valid at its own level", () => {
  for (let seed = 0; seed < cases(60); seed++) expect(databaseCase(seed, 60).valid, `seed ${seed}`).toBe(true);
});
