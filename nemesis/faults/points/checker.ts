// Tells a verdict at which points a run has struck.
import type { Checker, Result } from "../../../checker/index.js";
import { isOfLog, type KnownPoint, type PointLedger } from "./coverage.js";

const strikesAt = (points: readonly KnownPoint[]): number => points.reduce((sum, { strikes }) => sum + strikes, 0);

function inWords(points: readonly KnownPoint[], what: string): string {
  const [strikes, struck] = [strikesAt(points), points.filter((one) => one.strikes > 0).length];
  return `${strikes} ${strikes === 1 ? "strike" : "strikes"} at ${struck} of ${points.length} ${what}`;
}

/** For a run that aims at points. Without a strike at one, the run is unknown. */
export const pointsChecker = (ledger: Pick<PointLedger, "points" | "aims">): Checker => ({
  name: "crash-points",
  check(): Result {
    const points = ledger.points.toSorted((one, other) => other.strikes - one.strikes);
    const [files, lines] = [
      points.filter(({ point }) => !isOfLog(point)),
      points.filter(({ point }) => isOfLog(point)),
    ];
    const sentence = `${inWords(files, "points")}${strikesAt(lines) === 0 ? "" : `, and ${inWords(lines, "log lines")}`}.`;
    const table = {
      title: `Crash points: ${sentence}`,
      columns: ["point", "seen during", "strikes"],
      rows: [...files, ...lines].map(({ point, sightings, strikes }) => [
        point,
        [...sightings.keys()].join(", "),
        strikes,
      ]),
    };
    const inVain = [...ledger.aims].flatMap(([words, { hasHit }]) => (hasHit ? [] : words));
    const warnings =
      inVain.length === 0 ? [] : [`these strikes never met a point, and only ended their node: ${inVain.join("; ")}`];
    const owed = [...ledger.aims.values()].some(({ isAtFile }) => isAtFile) ? files : lines;
    if (strikesAt(owed) > 0) return { valid: true, sentence, warnings, table };
    const reason = {
      code: "vacuous",
      cause: "fault-unconfirmed",
      sentence: `no node was struck at a crash point; ${files.length} points of files were seen`,
      advice:
        ledger.aims.size === 0
          ? "the faults ended before the first strike: raise --time-limit"
          : files.length === 0
            ? "let the nodes keep their files in their data directory; an interceptor cannot see mmap or io_uring (docs/deep.md#crash-points)"
            : "name a point that the report lists, or leave `point` out",
    } as const;
    return { valid: "unknown", unknown: [reason], table };
  },
});
