// A measure of test strength is a number that says how much a run has tested, such as its answered operations. Each
// is about the whole run, one fault or one node. This file splits them by that subject, for the section "Test
// strength".
import { byName } from "../../order.js";
import type { PayloadMeasure } from "../../payload.js";

/** Measures of each fault or each node, as the rows and columns of one table. */
export interface Pivot {
  /** One measure of each column, from which the column takes its id and its name. */
  readonly columns: readonly PayloadMeasure[];
  /** Each fault's number or node's name, with its measures by their id. */
  readonly rows: readonly (readonly [string, ReadonlyMap<string, PayloadMeasure>])[];
}

/** Arranges measures as a table. `rowOf` names the row of a measure, or returns null to leave the measure out. */
function pivot(measures: readonly PayloadMeasure[], rowOf: (measure: PayloadMeasure) => string | null): Pivot {
  const rows = new Map<string, Map<string, PayloadMeasure>>();
  const columns = new Map<string, PayloadMeasure>();
  for (const measure of measures) {
    const row = rowOf(measure);
    if (row === null) continue;
    rows.set(row, (rows.get(row) ?? new Map()).set(measure.id, measure));
    if (!columns.has(measure.id)) columns.set(measure.id, measure);
  }
  return { columns: [...columns.values()], rows: [...rows].sort(([a], [b]) => byName(a, b)) };
}

/** Splits the measures into a list of those about the whole run, a table by fault, and a table by node. */
export function groupMeasures(strength: readonly PayloadMeasure[]) {
  return {
    ofRun: strength.filter(({ subject }) => subject === null),
    byFault: pivot(strength, ({ subject }) => (subject !== null && "fault" in subject ? String(subject.fault) : null)),
    byNode: pivot(strength, ({ subject }) => (subject !== null && "node" in subject ? subject.node : null)),
  };
}

/** Says on which side of its required bound a measure lies. The text is empty if nothing is required. */
export function describeStanding({ bound, enough }: PayloadMeasure): string {
  // `not-asked` means that the requirement does not apply to this run.
  if (bound === null || bound.kind === "not-asked") return "";
  if (bound.kind === "at-least") return enough ? "✓ above" : "▼ below";
  return enough ? "✓ below" : "▲ above";
}
