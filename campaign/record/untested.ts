// Keeps the list of what none of the runs of a campaign or a hunt has tested.
import type { Untested } from "../batch/run-summary.js";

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
