// Marks the violations that the system's own documentation allows. They stay violations.
import { faultSpans, type FaultSpan, type Verdict, type Violation } from "../checker/index.js";
import type { DocumentedWeakness } from "../cluster/index.js";
import { fieldOf, type HistoryEvent } from "../history/index.js";

/** The confirmed faults. A control that flushes before its power cut counts as the kill that it is. */
export function effectiveFaults(events: readonly HistoryEvent[]): readonly FaultSpan[] {
  const controls = new Set(
    events.flatMap((event) => (event.type === "fault" && fieldOf(event.spec, "flush") === true ? event.fault : [])),
  );
  return faultSpans(events)
    .filter(({ confirmedOn }) => confirmedOn !== null)
    .map((span) => (controls.has(span.fault) ? { ...span, kind: "kill" } : span));
}

/** Adds to each violation the first of the weaknesses that explains it. */
export function withDocumentation(
  verdict: Verdict,
  weaknesses: readonly DocumentedWeakness[],
  faults: readonly FaultSpan[],
): Verdict {
  const violations = verdict.violations.map((violation) => {
    const weakness = weaknesses.find((one) => explains(one, violation, faults));
    if (weakness === undefined) return violation;
    return { ...violation, documented: { sentence: weakness.sentence, source: weakness.source } };
  });
  return { ...verdict, violations };
}

function explains(weakness: DocumentedWeakness, violation: Violation, faults: readonly FaultSpan[]): boolean {
  const { classes, afterFaults, withinMs = Infinity } = weakness;
  const timeNs = violation.timeNs ?? Infinity;
  const isRecent = ({ requested, confirmedOff }: FaultSpan): boolean =>
    (requested ?? 0) <= timeNs && timeNs <= (confirmedOff ?? Infinity) + withinMs * 1e6;
  if (!classes.includes(violation.class)) return false;
  return afterFaults === undefined || faults.some((fault) => afterFaults.includes(fault.kind) && isRecent(fault));
}
