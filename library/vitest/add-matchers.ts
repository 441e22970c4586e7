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

declare module "vitest" {
  interface Matchers<R, T> {
    /** Asserts that a history is linearizable. An unknown result fails, even when negated. */
    toBeLinearizable(model: string | AnyModel, options?: LinearizableOptions): R;
  }
  interface Assertion<R, T> {
    /** Takes a predicate or a history checker. An unknown result fails, even when negated. */
    toSatisfy: {
      // oxlint-disable-next-line typescript/no-explicit-any -- vitest's own matcher declares the value so.
      (matcher: (value: any) => boolean, message?: string): R;
      (checker: HistoryChecker): R;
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
