// What the runs of a campaign have covered together. Coverage is counted in pairs of a fault and an operation, such as
// a kill of the leader while a put was in flight. The fault is given by its kind and by the role of its target.
// Each run lists the pairs that it has seen, and those that its plan made possible.
import { plural } from "../../common/index.js";
import { violationBound, type Coverage } from "../../run/index.js";
import type { Untested } from "../batch/run-summary.js";
import { prose, type SummaryLine } from "./summary-line.js";

export interface CampaignCoverage {
  /** How many distinct pairs any run has seen. */
  readonly seen: number;
  /** How many distinct pairs any run could have seen. */
  readonly possible: number;
  /** The possible pairs that no run has seen. */
  readonly never_seen: readonly string[];
}

export function sumCoverage(runs: readonly Coverage[]): CampaignCoverage {
  const seen = new Set(runs.flatMap((run) => run.seen));
  const possible = new Set(runs.flatMap((run) => [...run.possible, ...run.seen]));
  return { seen: seen.size, possible: possible.size, never_seen: [...possible].filter((pair) => !seen.has(pair)) };
}

/**
 * Intersects two lists of what is not tested, because a campaign has tested whatever any of its runs has.
 * `ofRun` is the list of one run. `soFar` is the intersection for the earlier runs, or null before the first run.
 */
export function untestedInBoth(soFar: readonly Untested[] | null, ofRun: readonly Untested[]): readonly Untested[] {
  const inBoth: Untested[] = [];
  for (const { id, topic, advice, isUnknown, isPartlyTested, services } of soFar ?? ofRun) {
    const match = ofRun.find((entry) => entry.id === id);
    if (match === undefined) continue;
    // Runs that have missed different families make up for each other. A hunt counts its families by itself.
    if (id === "untried-families" && advice !== match.advice) continue;

    // An entry may name the `services` (kinds of nodes) for which it is untested. An entry without that list is
    // untested for all services.
    const commonServices = services?.filter((service) => match.services?.includes(service) ?? true) ?? match.services;
    if (commonServices?.length === 0) continue;

    // Once any run has a witness for an entry, the advice of the others has been followed.
    const hasWitness = isPartlyTested ?? match.isPartlyTested;
    inBoth.push({
      id,
      topic: topic ?? match.topic,
      advice: hasWitness ? undefined : (advice ?? match.advice),
      isUnknown: isUnknown ?? match.isUnknown,
      isPartlyTested: hasWitness,
      services: commonServices,
    });
  }
  return inBoth;
}

const maxPairsShown = 5;

/**
 * Up to two lines. The first has the coverage, if any pair was possible. The second has an upper bound
 * of the rate of violations, if none was found. `valid` and `violations` are numbers of runs.
 */
export function coverageLines(coverage: CampaignCoverage, valid: number, violations: number): readonly SummaryLine[] {
  const { seen, possible, never_seen: neverSeen } = coverage;
  const lines: SummaryLine[] = [];

  if (possible > 0) {
    const shown = neverSeen.slice(0, maxPairsShown).join("; ");
    const more = neverSeen.length > maxPairsShown ? `; and ${neverSeen.length - maxPairsShown} more` : "";
    const missing = neverSeen.length === 0 ? "" : `; never: ${shown}${more}`;
    const subject = "combinations of a fault, the role of its target and an open operation";
    lines.push(...prose("covered", `${seen} of ${possible} ${subject}${missing}`));
  }

  const bound = violations > 0 ? null : violationBound(valid);
  if (bound !== null) {
    const percent = Number((bound * 100).toPrecision(3));
    const rate = `at 95 % confidence, fewer than ${percent} % of such runs show one`;
    lines.push(...prose("bound", `${plural(valid, "valid run")} and no violation: ${rate}`));
  }
  return lines;
}
