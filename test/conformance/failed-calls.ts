// Puts a failed copy of a call into a history.
import { isNightly } from "../testing/cases.js";
import type { SampleOperation } from "./sample.js";

/**
 * The histories in which one call fails once, just before another step or before the call itself is repeated. By day,
 * that other step is only the last one.
 */
export function withFailedCall(steps: readonly SampleOperation[]): readonly (readonly SampleOperation[])[] {
  return steps.flatMap((step, index) => {
    // Some models need a value of its own for each write, which a copy would not have.
    const isUnique = step.role === "write" && ["send", "put-entry", "transaction"].includes(step.function);
    const failed: SampleOperation = { ...step, outcome: "fail", output: null, pauseMs: 0 };
    const positions = [...steps.keys()].filter(
      (position) => isNightly || position === index || position === steps.length - 1,
    );
    return isUnique ? [] : positions.map((position) => steps.toSpliced(position, 0, failed));
  });
}
