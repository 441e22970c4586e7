// A checker's result with its sentences, without the claims that these are made of:
// `truth.property.test.ts` looks at those.
import type { CheckerResult, Violation } from "../common/verdict.js";

export function withoutClaims(result: CheckerResult): CheckerResult {
  const violations = result.violations.map(({ claims, related, ...rest }): Violation => {
    if (claims === undefined) throw new Error(`a sentence about operations without claims: ${rest.message}`);
    return { ...rest, ...(related === undefined || related.length === 0 ? {} : { related }) };
  });
  return { ...result, violations };
}
