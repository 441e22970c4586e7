// Which faults have hit which operations. A run covers a pair such as "kill of leader amid put" if such a fault was
// requested while such an operation was open, and the fault was then confirmed. A campaign, which is many runs with one
// summary, adds up their pairs, and so shows which combinations it has never tried.
import { type History } from "../../history/index.js";
import { faultOf, type Fault } from "../../nemesis/index.js";

/** The records of campaigns store the names of the pairs, so they must not be reworded. */
export interface Coverage {
  /** The pairs that the run has covered, sorted. */
  readonly seen: readonly string[];
  /** All pairs of a requested fault and a function of the workload, sorted. */
  readonly possible: readonly string[];
}

/** How the fault chose its target, such as `leader`, or else the shape of its partition. */
function roleOf(fault: Fault): string {
  if ("target" in fault && fault.target !== undefined) return fault.target.by;
  return "shape" in fault ? fault.shape : "unknown";
}

/** Finds the pairs in which a confirmed fault was requested during an open operation. */
export function coverageOf(history: History, functions: readonly string[]): Coverage {
  const faultEvents = history.others.filter((event) => event.type === "fault");
  const confirmed = new Set(faultEvents.filter(({ stage }) => stage === "confirmed-on").map(({ fault }) => fault));
  const seen = new Set<string>();
  const possible = new Set<string>();

  for (const event of faultEvents) {
    if (event.stage !== "requested") continue;
    const fault = `${event.kind} of ${roleOf(faultOf(event))}`;
    for (const name of functions) possible.add(`${fault} amid ${name}`);
    if (!confirmed.has(event.fault)) continue;

    // Go backwards from the fault until all operations that were open are found.
    let openCount = history.openBetween(event.time, event.time);
    for (let index = history.calledBy(event.time) - 1; openCount > 0 && index >= 0; index--) {
      if (history.completedNs(index) < event.time) continue;
      seen.add(`${fault} amid ${history.function(index)}`);
      openCount -= 1;
    }
  }
  return { seen: [...seen].sort(), possible: [...possible].sort() };
}

/**
 * The upper 95 % confidence bound of the share of runs that find a violation, after this many runs have found none.
 * It solves (1 - p) ** runs = 0.05 for p. Returns null without runs.
 */
export function violationBound(runs: number): number | null {
  return runs === 0 ? null : 1 - 0.05 ** (1 / runs);
}
