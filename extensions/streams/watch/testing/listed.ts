// Judges a few operations that follow each other.
import { judge, type Verdict } from "../../../../checker/index.js";
import type { HistoryEvent, JsonValue, Outcome } from "../../../../history/index.js";
import { orderedWatches } from "../checker.js";

export type OperationRow = readonly [called: string, input: JsonValue, output?: JsonValue, outcome?: Outcome];

/** The watchers share one process, and each write has its own. */
export function verdictOfSteps(steps: readonly OperationRow[]): Verdict {
  const events = steps.flatMap(([called, input, output = null, type = "ok"], at): HistoryEvent[] => {
    const process = called === "watch" || called === "events" ? steps.length : at;
    const common = { process, function: called, key: "k" };
    return [
      { ...common, type: "invoke", time: 2e9 * at, thread: process, node: null, input },
      { ...common, type, time: 2e9 * at + 1e9, output },
    ];
  });
  return judge({ mode: "history", events, checker: orderedWatches, initial: null });
}
