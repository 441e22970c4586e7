// `valid` has three values, and "unknown" is truthy. So `if (result.valid)` would pass a test that has shown nothing. Each
// result that the library hands to a user's program therefore has a second field, which is safe to test.
import type { Validity } from "./verdict.js";

export type WithIsValid<Result> = Result & {
  /** True only if `valid` is true. It is false for a violation, and also for "unknown". */
  readonly isValid: boolean;
};

export const withIsValid = <Result extends { readonly valid: Validity }>(result: Result): WithIsValid<Result> => ({
  ...result,
  isValid: result.valid === true,
});
