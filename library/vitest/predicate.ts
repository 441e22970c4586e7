// Reimplements vitest's `toSatisfy` for predicates, because our matcher replaces it.
import type { Matched } from "./matchers.js";

interface Printers {
  readonly isNot: boolean;
  readonly utils: { printReceived(value: unknown): string; printExpected(value: unknown): string };
}

/** Applies a predicate. Throws TypeError if it returns an object, which would always pass. */
export function matchPredicate(
  received: unknown,
  expected: unknown,
  message: string | undefined,
  { isNot, utils }: Printers,
): Matched {
  if (typeof expected !== "function") throw new TypeError("toSatisfy takes a function, or a checker { name, check }");
  const answer: unknown = expected(received);
  if (typeof answer === "object" && answer !== null)
    throw new TypeError("toSatisfy: the function gave an object, not a boolean; give a checker as { name, check }");
  return {
    pass: Boolean(answer),
    message: () =>
      [
        `expected the value ${isNot ? "not " : ""}to satisfy`,
        message ?? utils.printExpected(expected),
        "",
        "Received:",
        utils.printReceived(received),
      ].join("\n"),
  };
}
