// The checker of a workload that calls only get, put and cas, and promises more than that each key is a register.
import { all, composeResults, linearizable, resultsOf, type Checker, type Violation } from "../checker/index.js";

/**
 * Combines a checker with a second check: that the keys which hold the objects are linearizable registers. The result
 * has the model "cas-register". `minos check` chooses its checker by the model, so on a stored history it repeats only
 * the second check.
 */
export function overRegisters(checker: Checker): Checker {
  const ofRegisters = linearizable("cas-register");
  return {
    ...all(ofRegisters, checker),
    model: "cas-register",
    check(run) {
      const registerResults = resultsOf(ofRegisters, run);
      const registerViolations = registerResults.flatMap(({ violations }) => violations);
      const objectResults = resultsOf(checker, run).map((result) => ({
        ...result,
        violations: result.violations.map((violation) => withClassOfRegister(violation, registerViolations)),
      }));
      return composeResults([...registerResults, ...objectResults]);
    },
  };
}

/**
 * A counter that is read too low looks as if it had lost an addition, and one that is read too high as if an addition
 * had come back. The register that holds the counter shows more: if that very read was only stale, no data is damaged.
 */
function withClassOfRegister(violation: Violation, ofRegisters: readonly Violation[]): Violation {
  const meansDamage = violation.class === "lost write" || violation.class === "resurrected write";
  const isStaleRead = ofRegisters.some(
    ({ class: name, culprit }) =>
      name === "stale read" && culprit !== undefined && violation.operations.includes(culprit),
  );
  return meansDamage && isStaleRead ? { ...violation, class: "stale read" } : violation;
}
