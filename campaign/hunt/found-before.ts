// Keeps a frequent bug from hiding others: a run goes on after a violation that its hunt has seen before, unless the damage lasts.
//
// A run ends at its first violation. If every second compaction makes a watcher miss an event, a bug that needs ten compactions
// would never show, however many runs the family gets. The violations that a run goes on after rank below any new one in its verdict.
//
// A frequent bug may also spoil what a checker could see behind it. So every second run avoids the thresholds that all runs with
// that bug have had, because those may be what provokes it. Swarm testing (Groce and others, ISSTA 2012) rests on the same idea.
import type { System } from "../../cluster/index.js";
import { signatureOf, thresholdsUnlike } from "../../run/index.js";
import type { SeenViolation } from "../batch/run-summary.js";
import type { DrawnRun } from "../record/tally.js";

/** A bug is frequent once this many runs have had it. */
const minFrequentRuns = 3;

/**
 * Lost data explains whatever follows it, and nothing restarts a node that has crashed. The flaws of an application share their
 * fingerprints, so there a violation with a known one may well be new.
 */
function allowsGoingOn(violation: SeenViolation): boolean {
  const { isLoss, site, requests } = signatureOf([violation]);
  const lasts = isLoss === true || ["crash", "lost effect"].includes(violation.class);
  return !lasts && site === undefined && requests === undefined;
}

/** The fingerprints of the violations after which a run goes on. */
export function foundBeforeIn(ended: readonly DrawnRun[]): readonly string[] {
  const violations = ended.flatMap(({ result }) => result.violations ?? []);
  const byFingerprint = Map.groupBy(violations, ({ fingerprint }) => fingerprint);
  return [...byFingerprint].filter(([, alike]) => alike.every(allowsGoingOn)).map(([fingerprint]) => fingerprint);
}

/** The thresholds for the run with this seed, as `NAME=NUMBER,…`, or null if its seed may draw them all. */
export function thresholdsBehindFrequentBug(ended: readonly DrawnRun[], seed: number, system: System): string | null {
  if (seed % 2 === 0) return null;

  const failed = ended.filter(({ cell, result }) => result.valid === false && cell.thresholds === undefined);
  const byFind = Map.groupBy(failed, ({ result }) => result.find);
  const [commonest = []] = [...byFind.values()].toSorted((first, second) => second.length - first.length);
  const seeds = commonest.map(({ run, cell }) => cell.seed ?? run);
  return seeds.length < minFrequentRuns ? null : thresholdsUnlike(seeds, system);
}
