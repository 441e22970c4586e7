// The entry `minos-checker/vitest`. Importing this file adds the matchers for histories to vitest.
//
// vitest's own `toSatisfy` calls a function, and lets the test pass if the result is truthy. A checker returns an
// object even for a violation, so as a function it would always pass. Checkers are therefore objects with a `check`
// method, which the `toSatisfy` of this file understands. If a test forgets to import this file, vitest's own matcher
// rejects such an object, so the test fails instead of passing by mistake.
import { expect } from "vitest";
import "../../extensions/checker.js";
import type { AnyModel } from "../../checker/index.js";
import {
  isHistoryChecker,
  matchChecker,
  matchLinearizable,
  matchPredicate,
  type HistoryChecker,
  type LinearizableOptions,
} from "./matchers.js";

export type { HistoryChecker, LinearizableOptions } from "./matchers.js";

// These interfaces have one type parameter in vitest 4, and two in vitest 5. Declarations without any fit both.
declare module "vitest" {
  interface Matchers {
    /** Asserts that a history is linearizable. An unknown result fails, even when negated. */
    toBeLinearizable(model: string | AnyModel, options?: LinearizableOptions): void;
  }
  interface Assertion {
    /** Takes a predicate or a history checker. An unknown result fails, even when negated. */
    toSatisfy: {
      // oxlint-disable-next-line typescript/no-explicit-any -- vitest's own matcher declares the value so.
      (matcher: (value: any) => boolean, message?: string): void;
      (checker: HistoryChecker): void;
    };
  }
}

expect.extend({
  toBeLinearizable(received: unknown, model: string | AnyModel, options: LinearizableOptions = {}) {
    return matchLinearizable(received, model, options, this.isNot);
  },
  toSatisfy(received: unknown, expected: unknown, message?: string) {
    if (isHistoryChecker(expected)) return matchChecker(received, expected, this.isNot);
    return matchPredicate(received, expected, message, this);
  },
});
