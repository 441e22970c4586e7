// The checks of `minos ci` that look for new bugs with simulated seeds. One check runs the same 50 seeds every time.
// The other derives its first seed from the commit's hash, so each commit tries new seeds, and a rerun tries the same.
import { createHash } from "node:crypto";
import { availableParallelism } from "node:os";
import { simulateAndJudge } from "../run/simulate-and-judge.js";
import { plural } from "../../../common/index.js";
import { noRequirements } from "../../../run/index.js";
import {
  batch,
  isOnlySmall,
  kindOfRun,
  processorMsSince,
  rulesOutGreen,
  seconds,
  smallRunCodes,
  type Check,
  type Outcome,
  type RunSummary,
} from "../../../campaign/index.js";
import type { Hunt } from "../hunt/hunt.js";
import { shrinkSimulation, type ShrinkOptions } from "../shrink/shrink-simulation.js";
import { violatedBy } from "./violated.js";

/** A range of consecutive seeds. */
interface Seeds {
  readonly first: number;
  readonly count: number;
}

const fixedSeeds: Seeds = { first: 1, count: 50 };
/** The number of seeds for a search that should go on until its time is up. It is too large to be reached. */
export const maxSeeds = 1_000_000;
/** The time limit for shrinking a failing run. */
export const shrinkMs = 30_000;
/** With less time than this, neither seeds are run nor is a failure shrunk. Starting the threads would use it up. */
const minUsefulMs = 3_000;
/** A run takes hundredths of a second; one that takes this long hangs. */
const hangMs = 180_000;
/**
 * Runs may lack a verdict because they ran out of time. The machine is blamed for that, and the check counts as
 * starved, if this process got less than this share of all processors' time.
 */
const starvedShare = 0.5;

/** What both checks share: they adapt to the time that is left, and may be skipped. */
const optionalCheck = { file: null, needMs: 0, isOptional: true } as const;

/** The check that runs the same seeds at every commit. */
export const fixedSeedsCheck = (hunt: Hunt, signal: AbortSignal): Check => ({
  ...optionalCheck,
  part: "fixed seeds",
  name: "fixed seeds",
  title: `simulated runs of the seeds ${fixedSeeds.first} to ${fixedSeeds.count}`,
  perform: (leftMs) => runSeeds(hunt, fixedSeeds, leftMs, signal),
});

/** The check of a commit's seeds. It may use `share` of the remaining budget. */
export function commitSeedsCheck(hunt: Hunt, commit: string, share: number, signal: AbortSignal): Check {
  // Adding `maxSeeds` keeps these seeds apart from the fixed ones.
  const first = maxSeeds + (createHash("sha256").update(commit).digest().readUInt32BE() % 2 ** 31);
  return {
    ...optionalCheck,
    part: "seeds of this commit",
    name: "seeds of this commit",
    title: `simulated runs of the seeds from ${first} on, which ${commit} decides`,
    perform: (leftMs) => runSeeds(hunt, { first, count: maxSeeds }, leftMs * share, signal),
  };
}

/**
 * Simulates a hunt's seeds on all processors, up to the first violation. Returns its system and plan, or null.
 * No run starts that is unlikely to end within `leftMs`.
 */
export async function findViolation(
  hunt: Hunt,
  { first, count }: Seeds,
  leftMs: number,
  signal: AbortSignal,
  onRun: (run: RunSummary) => void,
) {
  const { system, build } = hunt;
  const untilMs = performance.now() + leftMs;
  let ended = 0;
  let spentMs = 0;
  const hasTimeForRun = (): boolean => {
    const meanRunMs = spentMs / Math.max(1, ended);
    return performance.now() + 2 * meanRunMs < untilMs;
  };
  const requests = function* () {
    for (let offset = 0; offset < count && hasTimeForRun(); offset += 1) {
      yield { plan: { ...hunt.planOf(first + offset), requirements: noRequirements }, build };
    }
  };

  for await (const [{ plan }, run] of batch(requests(), { workers: availableParallelism(), signal, hangMs })) {
    ended += 1;
    spentMs += run.duration_ms;
    onRun(run);
    if (run.valid === false) return { system, plan };
    // Stop at a run that hangs, because each further seed could hang for just as long.
    if (run.error?.code === "hung") break;
  }
  return null;
}

async function runSeeds(hunt: Hunt, seeds: Seeds, leftMs: number, signal: AbortSignal): Promise<Outcome> {
  if (leftMs < minUsefulMs) return { kind: "skipped", why: `${seconds(leftMs)} of the budget are left` };

  const beganMs = performance.now();
  const cpu = process.cpuUsage();
  const withoutVerdict: RunSummary[] = [];
  let runs = 0;
  const found = await findViolation(hunt, seeds, leftMs, signal, (run) => {
    runs += 1;
    // A run that is unknown only because it is too small to show anything does not count against the check.
    const isSeriouslyUnknown = run.valid === "unknown" && !isOnlySmall(run);
    if (run.valid === undefined || isSeriouslyUnknown) withoutVerdict.push(run);
  });
  const tookMs = performance.now() - beganMs;

  if (found !== null) return shrinkToOutcome({ ...found, limitMs: Math.min(shrinkMs, leftMs - tookMs) }, runs);
  if (signal.aborted) return { kind: "undecided", why: "interrupted", runs };

  const crashed = withoutVerdict.find(({ valid }) => valid === undefined);
  if (crashed !== undefined)
    return { kind: "crashed", why: `seed ${crashed.seed}: ${crashed.summary}`, exitCode: crashed.exit_code };
  const suspect = withoutVerdict.find((run) => rulesOutGreen(kindOfRun(run)));
  if (suspect !== undefined) return { kind: "suspect", why: `seed ${suspect.seed}: ${suspect.summary}`, runs };

  const [first] = withoutVerdict;
  if (first !== undefined) {
    const why = `${withoutVerdict.length} of ${plural(runs, "run")} without a verdict; seed ${first.seed}: ${first.summary}`;
    const starved =
      withoutVerdict.every(ranOutOfTime) && processorMsSince(cpu) < tookMs * availableParallelism() * starvedShare;
    return { kind: starved ? "starved" : "undecided", why, share: withoutVerdict.length / runs, runs };
  }

  if (runs === 0) return { kind: "skipped", why: "no run ended within the budget" };
  const missing = seeds.count === maxSeeds ? 0 : seeds.count - runs;
  return {
    kind: "passed",
    why: `${plural(runs, "run")}, seeds ${seeds.first} to ${seeds.first + runs - 1}, no violation`,
    runs,
    ...(missing <= 0 ? {} : { leftOut: `the budget ended before ${missing} of ${seeds.count} seeds` }),
  };
}

/** Whether all reasons for a run's unknown verdict could come from a lack of processor time. */
const ranOutOfTime = ({ unknown = [] }: RunSummary): boolean =>
  unknown.every(({ code }) => code === "starved" || code === "budget" || smallRunCodes.has(code));

/** Shrinks the failing run if there is time, and makes it the outcome. `runs` is how many runs it took to find it. */
async function shrinkToOutcome(found: Omit<ShrinkOptions, "onProgress">, runs: number): Promise<Outcome> {
  const { plan, system, limitMs } = found;
  const original = await simulateAndJudge(plan, system);
  const shrunk =
    limitMs < minUsefulMs ? null : await shrinkSimulation({ ...found, keepsNodes: true, onProgress: () => undefined });
  const simulation = shrunk?.judged ?? original;

  const [violation] = simulation.verdict.violations;
  if (violation === undefined)
    throw new Error(
      `seed ${plan.seed} showed a violation, but a second run of the same seed did not; check that the system is deterministic (docs/simulation.md)`,
    );
  const size = `${plural(original.run.faults, "fault")} and ${plural(original.verdict.counts.operations, "operation")}`;
  const smaller = shrunk === null ? "not made smaller: no time was left" : `made smaller from ${size}`;
  return {
    ...violatedBy(violation, simulation),
    runs,
    remarks: [`found at seed ${plan.seed} in ${plural(runs, "run")}; ${smaller}`],
  };
}
