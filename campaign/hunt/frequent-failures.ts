// Looks for the bugs that a frequent one hides.
//
// A run ends at its first violation. If every second compaction makes a watcher miss an event, a bug that needs ten
// compactions never shows, however many runs the family gets. So when a pair of a workload and a family has failed twice
// in the same way, it gets one run to itself that goes on after violations. The worst violation of that run is then
// its find.
//
// A workload may also fail in the same way under many families, and the rotation then does without it more and more.
// Other workloads go on with most of its families, but not with those that need this very workload, as compactions need
// watchers. So these families get such a run too. If the frequent bug spoils even that run, they get a second one with other thresholds,
// because a setting that all its runs have shared may be what provokes it. Swarm testing (Groce and others, ISSTA 2012) rests on the same idea.
import { groupBy } from "../../checker/index.js";
import { signatureOf } from "../../run/index.js";
import { type Cell, type Pair } from "../record/header.js";
import { originOf } from "../summary/origin.js";
import type { DrawnRun } from "../record/tally.js";

/** The workload and the families of a run that goes on after its violations. */
export interface ContinuingRun {
  readonly workload: string;
  readonly families: readonly string[];
  /** Set for a second run: the seeds of the runs with the frequent failure, whose common thresholds it must avoid. */
  readonly failedSeeds?: readonly number[];
}

/** A violation after which the system can go on. */
interface TransientFailure {
  readonly workload: string;
  /** Null if the violation has come before the first trial. */
  readonly family: string | null;
  /** Equal for the failures with one symptom. */
  readonly find: string;
  readonly seed: number;
}

/**
 * A loss of data is not transient, because it explains whatever follows it, and a lost effect ends its run in any case. Neither is
 * a failure of no single workload, such as a crash.
 */
function transientFailureOf({ run, cell, result }: DrawnRun): TransientFailure | null {
  const { violations = [], find = "" } = result;
  // A run goes on after a wrong answer that its hunt has found before, so that one has not ended it.
  const decisive = violations.filter(({ wasFoundBefore }) => wasFoundBefore !== true);
  const mayBeLoss = decisive.some(
    (violation) => violation.class === "lost effect" || signatureOf([violation]).isLoss === true,
  );
  if (violations.length === 0 || mayBeLoss) return null;

  const { workload = null, family = null } = originOf(result) ?? {};
  return workload === null ? null : { workload, family, find, seed: cell.seed ?? run };
}

/** One failure for each key that several have. */
function repeatedBy(failures: readonly TransientFailure[], keyOf: (failure: TransientFailure) => string) {
  return [...groupBy(failures, keyOf).values()].flatMap((alike) => (alike.length > 1 ? alike.slice(0, 1) : []));
}

/** The families that work with this workload, and with none of the others. Empty if there are no others. */
function familiesThatNeed(workload: string, pairs: readonly Pair[]): readonly string[] {
  const ofOthers = pairs.filter((pair) => pair.workload !== workload).map(({ family }) => family);
  if (ofOthers.length === 0) return [];

  return pairs.map(({ family }) => family).filter((family) => !ofOthers.includes(family));
}

const wasInterrupted = ({ result }: DrawnRun): boolean =>
  result.unknown?.some(({ cause }) => cause === "cut-short") === true;

/** Whether a run has gone on after its violations, and has still shown nothing but this failure. */
function wasSpoiledBy({ find }: TransientFailure, { cell, result }: DrawnRun): boolean {
  const fingerprints = new Set(result.violations?.map(({ fingerprint }) => fingerprint));
  return cell.on_violation === "continue" && result.find === find && fingerprints.size === 1;
}

const familiesIn = (cells: readonly Cell[]): readonly string[] =>
  cells.flatMap(({ nemesis }) => nemesis?.split(",") ?? []);

/** The continuing runs that are due. `pairs` are all that the hunt can try, each once. */
export function dueContinuingRuns(
  endedRuns: readonly DrawnRun[],
  underWay: readonly Cell[],
  pairs: readonly Pair[],
): readonly ContinuingRun[] {
  const cells = [...endedRuns.filter((run) => !wasInterrupted(run)).map(({ cell }) => cell), ...underWay];
  const continuing = cells.filter((cell) => cell.on_violation === "continue");
  const servedOnce = familiesIn(continuing);
  const servedTwice = familiesIn(continuing.filter(({ thresholds }) => thresholds !== undefined));

  const failures = endedRuns.flatMap((run) => transientFailureOf(run) ?? []);
  const ofFamilies = repeatedBy(failures, ({ family, find }) => `${family} ${find}`);
  const ofWorkloads = repeatedBy(failures, ({ workload, find }) => `${workload} ${find}`);

  const firstRuns = [
    ...ofFamilies.map(({ workload, family }) => ({ workload, families: family === null ? [] : [family] })),
    ...ofWorkloads.map(({ workload }) => ({ workload, families: familiesThatNeed(workload, pairs) })),
  ].map(({ workload, families }) => ({ workload, families: families.filter((name) => !servedOnce.includes(name)) }));

  const secondRuns = ofWorkloads.map((failure) => {
    const { workload, find } = failure;
    const spoiled = familiesIn(endedRuns.filter((run) => wasSpoiledBy(failure, run)).map(({ cell }) => cell));
    const families = familiesThatNeed(workload, pairs).filter(
      (name) => spoiled.includes(name) && !servedTwice.includes(name),
    );
    return { workload, families, failedSeeds: failures.filter((other) => other.find === find).map(({ seed }) => seed) };
  });
  return [...firstRuns, ...secondRuns].filter(({ families }) => families.length > 0);
}
