// Decides which violations of a new run are the failure of the stored one. Pure.
import { isAsBad, type Violation } from "../../checker/index.js";
import { UsageError } from "../../run/index.js";
import { classesOf, type SeenViolation } from "../batch/run-summary.js";

type Seen = SeenViolation & Pick<Violation, "documented" | "evidence">;

export interface SameFailure {
  readonly classes: readonly string[];
  readonly matches: (violation: Seen) => boolean;
}

/** The operation that happens to meet a loss first decides which of these it gets. So fingerprints are too narrow. */
const classesOfLoss = [
  "lost write",
  "stale read",
  "forked CAS",
  "dirty read",
  "resurrected write",
  "replica divergence",
];

/** The system's own log proves that a stale read lost nothing. */
const mayBeLoss = ({ class: name, evidence }: Seen): boolean =>
  classesOfLoss.includes(name) && !(name === "stale read" && evidence === "decided-log");

/**
 * The failure behind the first, and so the worst, of a verdict's violations. The classes that the user
 * `asked` for replace this choice. Throws UsageError if no violation has one of them.
 */
export function sameFailure(violations: readonly Seen[], asked?: readonly string[]): SameFailure {
  const seen = classesOf({ violations });
  const worst = violations.find((one) => asked?.includes(one.class) ?? true);
  if (worst === undefined) throw new UsageError("--class: the run has no such violation", `it has: ${seen.join(", ")}`);
  // A bug must not shrink to what the system's documentation allows.
  const isNoMilder = (one: Seen): boolean => one.documented === undefined || worst.documented !== undefined;
  if (asked !== undefined) return { classes: asked, matches: (one) => isNoMilder(one) && asked.includes(one.class) };
  const asBad = seen.filter((name) => isAsBad(name, worst.class));
  const isLoss = mayBeLoss(worst);
  return {
    classes: [...new Set([...asBad, ...(isLoss ? classesOfLoss : [])])],
    matches: (one) => isNoMilder(one) && (asBad.includes(one.class) || (isLoss && mayBeLoss(one))),
  };
}

/** The time by which the damage was certainly done. Infinity if no violation tells. */
export function firstSeenMs(violations: readonly Pick<Violation, "checker" | "timeNs">[]): number {
  // This checker gives the time of the missing write, and the fault that loses it comes later.
  const seen = violations.filter(({ checker }) => checker !== "acknowledged");
  return seen.reduce((firstMs, { timeNs }) => Math.min(firstMs, (timeNs ?? Infinity) / 1e6), Infinity);
}
