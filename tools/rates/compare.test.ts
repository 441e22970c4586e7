import { expect, test } from "vitest";
import { comparisonOf, ratesOf } from "./compare.js";

const attemptsOf = (name: string, hits: number) =>
  Array.from({ length: 5 }, (_, index) => ({ name, isHit: index < hits }));

test("only a difference that luck cannot explain counts as a change of a rate", () => {
  const recorded = ratesOf([...attemptsOf("a", 5), ...attemptsOf("b", 5), ...attemptsOf("c", 0)], "old");
  const attempts = [...attemptsOf("a", 0), ...attemptsOf("b", 3), ...attemptsOf("c", 5), ...attemptsOf("d", 1)];

  expect(comparisonOf(ratesOf(attempts, "new"), recorded).split("\n").slice(2)).toEqual([
    "| a | 0 of 5 | 5 of 5 on old | fell |",
    "| b | 3 of 5 | 5 of 5 on old | within luck |",
    "| c | 5 of 5 | 0 of 5 on old | rose |",
    "| d | 1 of 5 | not measured | new |",
  ]);
});
