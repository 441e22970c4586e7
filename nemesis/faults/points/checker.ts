// Tells a verdict at which points a run has injected faults.
import type { Checker, Result } from "../../../checker/index.js";
import { isLogPoint, type KnownPoint, type PointCoverage } from "./coverage.js";
import type { FaultEvidence } from "../../../history/index.js";

const injectionsAt = (points: readonly KnownPoint[]): number =>
  points.reduce((sum, { injections }) => sum + injections, 0);

function describePoints(points: readonly KnownPoint[], what: string): string {
  const injections = injectionsAt(points);
  const injected = points.filter((one) => one.injections > 0).length;
  return `${injections} ${injections === 1 ? "fault was" : "faults were"} injected at ${injected} of ${points.length} observed ${what}`;
}

export interface PointsChecker extends Checker {
  /** The points of files that a node was seen to reach, and at which no fault was injected. */
  untriedPoints(): readonly string[];
  observedPoints(): readonly string[];
}

/** For a run that targets crash points. Without a fault at one, the run is unknown. */
export const pointsChecker = (coverage: Pick<PointCoverage, "points" | "selections">): PointsChecker => ({
  name: "crash-points",
  untriedPoints: () =>
    coverage.points.flatMap(({ point, injections }) => (injections === 0 && !isLogPoint(point) ? point : [])),
  observedPoints: () => coverage.points.map(({ point }) => point),
  check(): Result {
    const points = coverage.points.toSorted((one, other) => other.injections - one.injections);
    const files = points.filter(({ point }) => !isLogPoint(point));
    const lines = points.filter(({ point }) => isLogPoint(point));
    const message = `${describePoints(files, "crash points")}${injectionsAt(lines) === 0 ? "" : `, and ${describePoints(lines, "log lines")}`}.`;
    const table = {
      title: `Crash points: ${message}`,
      columns: ["point", "seen during", "faults"],
      rows: [...files, ...lines].map(({ point, visits, injections }) => [
        point,
        [...visits.keys()].join(", "),
        injections,
      ]),
    };
    const unreached = [...coverage.selections].flatMap(([label, { hasHit }]) => (hasHit ? [] : label));
    const plain =
      "no node reached the crash point that these faults waited for, so they became plain kills or power cuts";
    const warnings = unreached.length === 0 ? [] : [`${plain}: ${unreached.join("; ")}`];
    const required = [...coverage.selections.values()].some(({ isAtFile }) => isAtFile) ? files : lines;
    if (injectionsAt(required) > 0) return { valid: true, message, warnings, table };
    const reason = {
      code: "vacuous",
      cause: "fault-unconfirmed",
      message: `no fault was injected at a crash point; ${files.length} points of files were seen`,
      advice:
        coverage.selections.size === 0
          ? "the load ended before the first fault: raise --time-limit"
          : files.length === 0
            ? "let the nodes keep their files in their data directory; an interceptor cannot see mmap or io_uring (docs/deep.md#crash-points)"
            : "name a point that the report lists, or leave `point` out",
    } as const;
    return { valid: "unknown", unknown: [reason], table };
  },
});

/** The evidence of a fault that is skipped because it would wait for a crash point in vain. */
export const noCrashPointEvidence: FaultEvidence = {
  no_effect: { cause: "no-crash-point", message: "its tier has no crash point on that occasion" },
};
