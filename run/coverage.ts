// Which faults struck which operations: pairs of a fault (kind and role) and a function.
import { fieldOf, operationsOf, type HistoryEvent, type JsonValue } from "../history/index.js";

export interface Coverage {
  readonly seen: readonly string[];
  readonly possible: readonly string[];
}

/** The fault's target role, such as `leader`, or its shape. */
function roleOf(spec: JsonValue): string {
  const by = fieldOf(fieldOf(spec, "target"), "by");
  const shape = fieldOf(spec, "shape");
  return typeof by === "string" ? by : typeof shape === "string" ? shape : "unknown";
}

/** Finds the pairs in which a confirmed fault was requested during an open operation. */
export function coverageOf(events: readonly HistoryEvent[], functions: readonly string[]): Coverage {
  const [seen, possible] = [new Set<string>(), new Set<string>()];
  const confirmed = new Set(
    events.flatMap((event) => (event.type === "fault" && event.stage === "confirmed-on" ? [event.fault] : [])),
  );
  const open = operationsOf(events).map((operation) => {
    const end = operation.returnEvent === null ? undefined : events[operation.returnEvent];
    const untilNs = end === undefined || end.type === "header" ? Number.POSITIVE_INFINITY : end.time;
    return { name: operation.function, fromNs: operation.callNs, untilNs };
  });
  for (const event of events) {
    if (event.type !== "fault" || event.stage !== "requested") continue;
    const fault = `${event.kind} of ${roleOf(event.spec)}`;
    for (const name of functions) possible.add(`${fault} amid ${name}`);
    if (!confirmed.has(event.fault)) continue;
    for (const { name, fromNs, untilNs } of open)
      if (fromNs <= event.time && event.time <= untilNs) seen.add(`${fault} amid ${name}`);
  }
  return { seen: [...seen].sort(), possible: [...possible].sort() };
}

/** Upper 95 % bound of the violation rate after `runs` valid runs; null without runs. */
export function violationBound(runs: number): number | null {
  return runs === 0 ? null : 1 - 0.05 ** (1 / runs);
}
