// Ranks violations, so that the worst one from any checker becomes the verdict's headline.
//
// One bug often causes many violations of several classes: a lost write also makes later reads look stale. The headline
// should name the class that is nearest to the bug. So violations are sorted by the evidence from the system's own
// logs, then by severity, then by how common their class is.
import type { Violation, ViolationClass } from "./verdict.js";

/** Higher is worse. Damaged data is worst, then stale answers, crashes and unavailability. */
const severityOfClass: Readonly<Record<string, number>> = {
  "replica divergence": 4,
  "value from nowhere": 4,
  "read of a failed write": 4,
  "lock held twice": 4,
  "duplicate id": 4,
  "duplicate offset": 4,
  "lost write": 4,
  "duplicate record": 4,
  "reordered send": 4,
  "torn transaction": 4,
  "processed twice": 4,
  "never processed": 4,
  "offset went back": 4,
  "lost offset": 4,
  "resurrected write": 4,
  "forked CAS": 4,
  "dirty read": 4,
  "stale read": 3,
  "wrong answer": 2,
  "protocol error": 2,
  crash: 1,
  unavailable: 0,
  "stuck work": 0,
  "stuck replica": 0,
  "no leader": 0,
};

/**
 * The severity of a class. One that is not in the table, such as an anomaly of transactions, ranks with damaged data.
 */
function severityOf(name: ViolationClass): number {
  return (Object.hasOwn(severityOfClass, name) ? severityOfClass[name] : undefined) ?? 4;
}

/** The order of the table breaks the last ties between classes. Classes that it lacks come first. */
const classOrder = Object.keys(severityOfClass);

/** Whether the first class is at least as severe as the second. */
export function isAsBad(name: ViolationClass, than: ViolationClass): boolean {
  return severityOf(name) >= severityOf(than);
}

/**
 * Ranks a violation by the evidence from the system's own logs. Higher comes first:
 * - 4 and 3: the log shows a lost (4) or a resurrected (3) write. Either one also makes later reads look stale, so it
 *   is likely the cause of other violations.
 * - 2: the logs of two replicas differ.
 * - 1: the log confirms any other class.
 * - 0: there is no evidence from a log.
 */
function evidenceRankOf({ class: name, evidence }: Violation): number {
  if (evidence !== "decided-log") return name === "replica divergence" ? 2 : 0;
  if (name === "lost write") return 4;
  return name === "resurrected write" ? 3 : 1;
}

/**
 * Sorts violations, worst first.
 * One bug may look like another on a few keys. So among equally severe classes, the most common one comes first.
 */
export function worstFirst(violations: readonly Violation[]): readonly Violation[] {
  const counts = new Map<string, number>();
  for (const { class: name } of violations) counts.set(name, (counts.get(name) ?? 0) + 1);
  const count = ({ class: name }: Violation): number => counts.get(name) ?? 0;

  return violations.toSorted(
    (left, right) =>
      Number(left.wasFoundBefore ?? false) - Number(right.wasFoundBefore ?? false) ||
      evidenceRankOf(right) - evidenceRankOf(left) ||
      severityOf(right.class) - severityOf(left.class) ||
      count(right) - count(left) ||
      classOrder.indexOf(left.class) - classOrder.indexOf(right.class),
  );
}

/** Formats sorted violations as `Violation (and 2 more): lost write. put 3 …`. */
export function headlineOf(violations: readonly Violation[]): string {
  const [worst] = violations;
  if (worst === undefined)
    throw new Error("expected at least one violation to choose the worst from, but the list is empty");
  const more = violations.length > 1 ? ` (and ${violations.length - 1} more)` : "";
  return `Violation${more}: ${worst.name ?? worst.class}. ${worst.message}`;
}
