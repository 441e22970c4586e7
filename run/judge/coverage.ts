// Which faults hit which operations: pairs of a fault (kind and role) and a function.
import { type History } from "../../history/index.js";
import { faultOf, type Fault } from "../../nemesis/index.js";

export interface Coverage {
  readonly seen: readonly string[];
  readonly possible: readonly string[];
}

/** The fault's target role, such as `leader`, or its shape. */
function roleOf(fault: Fault): string {
  if ("target" in fault && fault.target !== undefined) return fault.target.by;
  return "shape" in fault ? fault.shape : "unknown";
}

/** Finds the pairs in which a confirmed fault was requested during an open operation. */
export function coverageOf(history: History, functions: readonly string[]): Coverage {
  const events = history.others;
  const seen = new Set<string>();
  const possible = new Set<string>();
  const confirmed = new Set(
    events.flatMap((event) => (event.type === "fault" && event.stage === "confirmed-on" ? [event.fault] : [])),
  );
  for (const event of events) {
    if (event.type !== "fault" || event.stage !== "requested") continue;
    const fault = `${event.kind} of ${roleOf(faultOf(event))}`;
    for (const name of functions) possible.add(`${fault} amid ${name}`);
    if (!confirmed.has(event.fault)) continue;
    // The open operations are among the latest.
    let left = history.openBetween(event.time, event.time);
    for (let index = history.calledBy(event.time) - 1; left > 0 && index >= 0; index--) {
      if (history.completedNs(index) < event.time) continue;
      seen.add(`${fault} amid ${history.function(index)}`);
      left -= 1;
    }
  }
  return { seen: [...seen].sort(), possible: [...possible].sort() };
}

/** Upper 95 % bound of the violation rate after `runs` valid runs; null without runs. */
export function violationBound(runs: number): number | null {
  return runs === 0 ? null : 1 - 0.05 ** (1 / runs);
}
