// Marks the violations that the system's own documentation allows, such as writes that asynchronous replication loses
// in a failover. `System.documentedWeaknesses` lists them. A marked violation is still a violation.
import { faultSpans, type FaultSpan, type Verdict, type Violation } from "../../checker/index.js";
import type { DocumentedWeakness } from "../../cluster/index.js";
import type { HistoryEvent } from "../../history/index.js";
import { builtInKinds, faultOf } from "../../nemesis/index.js";

/**
 * The confirmed faults, once for each kind that they count as. A power cut after a flush, for example, is only a kill.
 */
export function effectiveFaults(events: readonly HistoryEvent[]): readonly FaultSpan[] {
  const faultEvents = events.filter((event) => event.type === "fault");
  const specs = new Map(faultEvents.map((event) => [event.fault, faultOf(event)]));

  return faultSpans(events).flatMap((span) => {
    const spec = specs.get(span.fault);
    if (span.confirmedOn === null || spec === undefined) return [];
    return (builtInKinds().get(span.kind)?.countsAs?.(spec) ?? [span.kind]).map((kind) => ({ ...span, kind }));
  });
}

/** Adds to each violation the first of the weaknesses that explains it. */
export function withDocumentation(
  verdict: Verdict,
  weaknesses: readonly DocumentedWeakness[],
  faults: readonly FaultSpan[],
): Verdict {
  const violations = verdict.violations.map((violation) => {
    const weakness = weaknesses.find((candidate) => explains(candidate, violation, faults));
    if (weakness === undefined) return violation;

    // A violation's optional `name` is an interpretation, such as that a stale read points to a lost write. The name is
    // dropped, because it does not hold for behaviour that the documentation allows.
    const { name: _, ...unnamed } = violation;
    return { ...unnamed, documented: { message: weakness.message, source: weakness.source } };
  });
  return { ...verdict, violations };
}

/** Whether the weakness allows this class of violation, and one of the faults that it needs was on shortly before. */
function explains(weakness: DocumentedWeakness, violation: Violation, faults: readonly FaultSpan[]): boolean {
  const { classes, afterFaults, withinMs = Infinity } = weakness;
  const timeNs = violation.timeNs ?? Infinity;
  const isRecent = ({ requested, confirmedOff }: FaultSpan): boolean =>
    (requested ?? 0) <= timeNs && timeNs <= (confirmedOff ?? Infinity) + withinMs * 1e6;

  if (!classes.includes(violation.class)) return false;
  return afterFaults === undefined || faults.some((fault) => afterFaults.includes(fault.kind) && isRecent(fault));
}
