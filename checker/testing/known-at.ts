// What clients together had seen of a history by some moment.
import type { JsonValue, Operation } from "../../history/index.js";

/**
 * The operations called by a given time. Those still open then become optional.
 * Their final result still counts: a failed comparison did not write, and a put replaced only what
 * it reported.
 */
export function knownAt(operations: readonly Operation[], time: number): readonly Operation[] {
  return operations.flatMap((one): Operation[] => {
    if (one.outcome === "fail" || one.callNs > time) return [];
    if (one.returnNs === null || one.returnNs <= time) return [one];
    const reported = one.output as { readonly status?: string; readonly previous?: JsonValue } | null;
    if (one.function === "cas" && reported?.status !== "ok") return [];
    const previous = one.function === "put" ? reported?.previous : undefined;
    const change = previous === undefined ? {} : { function: "cas", input: { expected: previous, new: one.input } };
    return [{ ...one, ...change, outcome: "info", output: null, returnNs: null }];
  });
}
