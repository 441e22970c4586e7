// Operations for tests that only ask whether a node has answered.
import type { HistoryEvent } from "../index.js";

/** The events of one read at each of these times, in seconds. Each is sent to the node, and ends a millisecond later. */
export function callsTo(node: string, outcome: "ok" | "fail" | "info", ...timesS: readonly number[]): HistoryEvent[] {
  return timesS.flatMap((timeS): HistoryEvent[] => {
    const read = { process: Math.round(timeS * 1000), function: "get", key: "k" };
    return [
      { type: "invoke", time: timeS * 1e9, thread: 0, node, input: null, ...read },
      { type: outcome, time: timeS * 1e9 + 1e6, output: null, ...read },
    ];
  });
}
