// Ranks violations. The worst one from any checker becomes the verdict's headline.
import type { Violation, ViolationClass } from "./verdict.js";

/** Damaged data is worst, then stale answers, crashes and unavailability. */
const badness: Readonly<Record<string, number>> = {
  "replica divergence": 4,
  "value from nowhere": 4,
  "read of a failed write": 4,
  "lock held twice": 4,
  "duplicate id": 4,
  "duplicate offset": 4,
  "lost write": 4,
  "duplicate record": 4,
  "reordered send": 4,
  "resurrected write": 4,
  "forked CAS": 4,
  "dirty read": 4,
  "stale read": 3,
  "wrong answer": 2,
  "protocol error": 2,
  crash: 1,
  unavailable: 0,
};

/** Other classes, such as anomalies of transactions, rank as damaged data, and keep the order that their checker gave. */
function badnessOf(name: ViolationClass): number {
  return (Object.hasOwn(badness, name) ? badness[name] : undefined) ?? 4;
}

/** Breaks ties: the class that says most about the system's state comes first. */
const inOrder = Object.keys(badness);

export function isAsBad(one: ViolationClass, than: ViolationClass): boolean {
  return badnessOf(one) >= badnessOf(than);
}

/**
 * Ranks a violation by the evidence from the system's own logs.
 * Lost and repeated writes rank above stale reads, because they make reads look stale too.
 */
function proofOf({ class: name, evidence }: Violation): number {
  if (evidence === "decided-log") return name === "lost write" ? 4 : name === "resurrected write" ? 3 : 1;
  return name === "replica divergence" ? 2 : 0;
}

/**
 * Sorts violations, worst first.
 * One bug may look like another on a few keys, so the most common of equally bad classes wins.
 */
export function worstFirst(violations: readonly Violation[]): readonly Violation[] {
  const counts = new Map<string, number>();
  for (const { class: name } of violations) counts.set(name, (counts.get(name) ?? 0) + 1);
  const count = ({ class: name }: Violation): number => counts.get(name) ?? 0;
  return violations.toSorted(
    (one, other) =>
      proofOf(other) - proofOf(one) ||
      badnessOf(other.class) - badnessOf(one.class) ||
      count(other) - count(one) ||
      inOrder.indexOf(one.class) - inOrder.indexOf(other.class),
  );
}

/** Formats sorted violations as `Violation (and 2 more): lost write. put 3 …`. */
export function headlineOf(violations: readonly Violation[]): string {
  const [worst] = violations;
  if (worst === undefined) throw new Error("invariant: there is a violation");
  const more = violations.length > 1 ? ` (and ${violations.length - 1} more)` : "";
  return `Violation${more}: ${worst.name ?? worst.class}. ${worst.message}`;
}
