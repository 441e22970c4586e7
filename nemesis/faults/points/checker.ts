// Adds a table of the crash points to the verdict: which points the nodes were seen to reach, and how many faults each
// got. A crash point is a call that changes a file or writes a log line (`../crash-point.ts`).
//
// A `crash-point` fault whose point does not come is still confirmed, as a plain kill. So a run could pass without ever
// having tested a crash point. This checker makes the verdict of such a run unknown.
import type { Checker, Result } from "../../../checker/index.js";
import { isReadPoint } from "../../../cluster/index.js";
import { plural } from "../../../common/index.js";
import { isChangePoint, isLogPoint, type KnownPoint, type PointCoverage } from "./coverage.js";
import type { FaultEvidence } from "../../../history/index.js";

const injectionsAt = (points: readonly KnownPoint[]): number =>
  points.reduce((sum, { injections }) => sum + injections, 0);

/** For example "3 faults were injected at 2 of 9 observed crash points". */
function describePoints(points: readonly KnownPoint[], noun: string): string {
  const injections = injectionsAt(points);
  const faultsWere = injections === 1 ? "1 fault was" : `${injections} faults were`;
  const triedPoints = points.filter((point) => point.injections > 0).length;
  return `${faultsWere} injected at ${triedPoints} of ${points.length} observed ${noun}`;
}

export interface PointsChecker extends Checker {
  /** The changes of files that a node was seen to reach, and at which no fault was injected. */
  untriedPoints(): readonly string[];
  /** All points that a node was seen to reach, also those of log lines. */
  observedPoints(): readonly string[];
}

type Coverage = Pick<PointCoverage, "points" | "selections">;

/** The checker of a run that has `crash-point` faults. Without `mustMeetPoint`, it only reports what they have met. */
export const pointsChecker = (coverage: Coverage, mustMeetPoint = true): PointsChecker => ({
  name: "crash-points",
  untriedPoints: () =>
    coverage.points
      .filter(({ point, injections }) => injections === 0 && isChangePoint(point))
      .map(({ point }) => point),
  observedPoints: () => coverage.points.map(({ point }) => point),
  check: () => checkCoverage(coverage, mustMeetPoint),
});

/** `selections` has the outcome for each combination of `how` and point pattern that the run's faults have had. */
function checkCoverage({ points, selections }: Coverage, mustMeetPoint: boolean): Result {
  const mostTriedFirst = points.toSorted((one, other) => other.injections - one.injections);
  const filePoints = mostTriedFirst.filter(({ point }) => isChangePoint(point));
  const readPoints = mostTriedFirst.filter(({ point }) => isReadPoint(point));
  const logPoints = mostTriedFirst.filter(({ point }) => isLogPoint(point));

  const aboutReads = injectionsAt(readPoints) === 0 ? "" : `, and ${describePoints(readPoints, "reads")}`;
  const aboutLogs = injectionsAt(logPoints) === 0 ? "" : `, and ${describePoints(logPoints, "log lines")}`;
  const message = `${describePoints(filePoints, "crash points")}${aboutReads}${aboutLogs}.`;
  const table = {
    title: `Crash points: ${message}`,
    columns: ["point", "seen during", "faults"],
    rows: [...filePoints, ...readPoints, ...logPoints].map(({ point, visits, injections }) => [
      point,
      [...visits.keys()].join(", "),
      injections,
    ]),
  };

  // The run needs a fault that met its point. If any fault aimed at a file, that must be a point of a file, and a fault
  // at a log line is not enough. Nor is a failed read, if the node's changes are invisible.
  const hasAimedAtFiles = [...selections.values()].some(({ isAtFile }) => isAtFile);
  const hasMetRead = injectionsAt(readPoints) > 0 && (!hasAimedAtFiles || filePoints.length > 0);
  if (!mustMeetPoint || hasMetRead || injectionsAt(hasAimedAtFiles ? filePoints : logPoints) > 0)
    return { valid: true, message, warnings: warningsOfMisses(selections), table };

  const reason = {
    code: "vacuous",
    cause: "fault-unconfirmed",
    message: `no fault was injected at a crash point; Minos saw ${plural(filePoints.length, "crash point")} in files`,
    advice: adviceWithoutInjection(selections.size > 0, filePoints.length > 0),
  } as const;
  return { valid: "unknown", unknown: [reason], table };
}

/** Warns of each combination of `how` and point pattern for which no fault has met its point. */
function warningsOfMisses(selections: Coverage["selections"]): readonly string[] {
  const labels = [...selections].filter(([, { hasHit }]) => !hasHit).map(([label]) => label);
  if (labels.length === 0) return [];

  const problem =
    "no node reached the crash point that these faults waited for, so they became plain kills or power cuts";
  return [`${problem}: ${labels.join("; ")}`];
}

function adviceWithoutInjection(hadFaults: boolean, hasSeenFiles: boolean): string {
  if (!hadFaults) return "the load ended before the first fault: raise --time-limit";
  if (hasSeenFiles) return "name a point that the report lists, or leave `point` out";
  return "let the nodes keep their files in their data directory; an interceptor cannot see mmap or io_uring (docs/faults.md#crash-points)";
}

/** The evidence of a fault that is skipped because it would wait for a crash point in vain. */
export const noCrashPointEvidence: FaultEvidence = {
  no_effect: { cause: "no-crash-point", message: "its tier has no crash point on that occasion" },
};
