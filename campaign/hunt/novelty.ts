// Moves a hunt's time to the families of faults under which the system still does new things.
//
// A behaviour (run/judge/behaviours.ts) that only one run has shown is *rare*. The number of things that were seen once
// estimates how much a further sample would add (Good, "The population frequencies of species", 1953; Böhme, "STADS:
// Software testing as species discovery", 2018). So a family's *novelty* is its rare behaviours for each second that it
// has had. When a second run shows the same behaviour, it stops counting, and the family's share falls again.
//
// A hunt cannot go by novelty alone. At first it has no figures. And a race, such as a stale read after a pause, needs
// many trials that all look alike. So the fixed weights of the families decide at first, and keep a part later on:
//
//   share of novelty   0.75 ┤          ╭────────────
//                         0 ┼─────────╯
//                           0         4  5          minutes
import { groupBy } from "../../checker/index.js";
import { familiesOf } from "../../nemesis/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import type { Family } from "./rotation.js";

/** By `fromMs`, a hunt on two cores has mostly tried each family. Novelty has its full share from `untilMs` on. */
const handover = { fromMs: 240_000, untilMs: 300_000 };
const maxShareOfNovelty = 0.75;
/** Each family counts as having had this much further time at the average novelty, so that one trial decides little. */
const priorMs = 10_000;

type Result = Pick<RunSummary, "reached" | "duration_ms">;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** The trials of a run, each with its length. The end of a run counts for its last trial, so a family pays for the runs that it ends. */
export function timedTrialsOf({ reached, duration_ms: durationMs }: Result) {
  const trials = reached?.trials ?? [];
  return trials.map((trial, index) => {
    const endNs = trials[index + 1]?.begin_ns ?? Math.max(trial.begin_ns, durationMs * 1e6);
    return { ...trial, spentMs: (endNs - trial.begin_ns) / 1e6 };
  });
}

/** The novelty of each family, in their order, or null if no behaviour is rare. */
function noveltiesOf(families: readonly Family[], results: readonly Result[]): readonly number[] | null {
  const trials = results.flatMap(timedTrialsOf);
  const sightings = groupBy(
    trials.flatMap(({ behaviours = [] }) => behaviours),
    (hash) => hash,
  );

  // One new path through the code often logs a dozen lines, so each further behaviour of a trial counts less.
  const scored = trials.map(({ behaviours = [], ...trial }) => {
    const rare = behaviours.filter((hash) => sightings.get(hash)?.length === 1);
    return { names: familiesOf(trial), spentMs: trial.spentMs, score: Math.log2(1 + rare.length) };
  });
  const scoreOf = (some: typeof scored): number => sum(some.map(({ score }) => score));
  const timeMsOf = (some: typeof scored): number => priorMs + sum(some.map(({ spentMs }) => spentMs));

  const average = scoreOf(scored) / timeMsOf(scored);
  if (average === 0) return null;

  return families.map(({ name }) => {
    const own = scored.filter(({ names }) => names.includes(name));
    return (scoreOf(own) + average * priorMs) / timeMsOf(own);
  });
}

/** The families with the weights that they have after a hunt's `results` and `elapsedMs`. The sum of the weights stays. */
export function weightedByNovelty(
  families: readonly Family[],
  results: readonly Result[],
  elapsedMs: number,
): readonly Family[] {
  const novelties = elapsedMs > handover.fromMs ? noveltiesOf(families, results) : null;
  if (novelties === null) return families;

  const share = maxShareOfNovelty * Math.min(1, (elapsedMs - handover.fromMs) / (handover.untilMs - handover.fromMs));
  const weightPerNovelty = sum(families.map(({ weight }) => weight)) / sum(novelties);
  return families.map((family, index) => ({
    ...family,
    weight: (1 - share) * family.weight + share * weightPerNovelty * (novelties[index] ?? 0),
  }));
}
