// Shrinks a failing simulated run with the passes of `passes.ts`.
//
// Removing anything from a plan shifts the random choices after it, so a smaller plan may pass only by chance. Each
// candidate therefore gets several seeds, and is kept with the first seed that reproduces the failure.
import { createHash } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { simulateAndJudge, type JudgedSimulation } from "../run/simulate-and-judge.js";
import { sourceOf } from "../../../plan/index.js";
import { signatureOf, type Plan, type Signature, type SystemWithParts } from "../../../run/index.js";
import { needsWatchdog, withWatchdog, type TryRun } from "../hunt/guard.js";
import { oneByOne, repeat, reproductionIn, type Repro, type Result } from "../../../campaign/index.js";
import { variationSeeds } from "../replay/variations.js";
import { blackBoxPasses, smallFaults, smallOperations, worldPasses, type SimulatedRepro } from "./passes.js";
import { shrink } from "./shrink.js";

export interface ShrinkOptions {
  readonly plan: Plan;
  readonly system: SystemWithParts;
  /** Whether to keep the number of nodes of a Maelstrom program, which may not work with any other number. */
  readonly keepsNodes?: boolean;
  /**
   * Runs a Maelstrom program's candidates in a worker thread, where an endless loop can be stopped. Default: a new one.
   */
  readonly tryRun?: TryRun;
  readonly limitMs: number;
  /** Ends the shrinking early, with the smallest run so far. */
  readonly signal?: AbortSignal;
  /** The clock for `limitMs`. Default: wall time. On a shared machine, processor time gives steadier results. */
  readonly nowMs?: () => number;
  /** Gets the size of the original run, and then that of each smaller one. */
  onProgress(progress: { readonly tried: number; readonly faults: number; readonly operations: number }): void;
}

export interface Shrunk {
  /** The smallest run that still fails. */
  readonly judged: JudgedSimulation;
  /** How many runs were made. */
  readonly tried: number;
  /** The time that the shrinking took, by the clock `nowMs`. */
  readonly elapsedMs: number;
  /** Whether the time limit or the signal ended the search. */
  readonly isOutOfTime: boolean;
  /** The error of the first candidate that could not be judged, such as an endless loop in a program. Null if none. */
  readonly unjudged: string | null;
}

/** Shrinking ends after this many runs, even if there is time left. */
const maxTries = 5_000;

/** Shrinks a plan. Returns null if the plan does not fail. */
export const shrinkSimulation = (options: ShrinkOptions): Promise<Shrunk | null> =>
  withWatchdog((tryRun) => shrinkWith({ tryRun, ...options }));

async function shrinkWith(options: ShrinkOptions & { readonly tryRun: TryRun }): Promise<Shrunk | null> {
  const { system, tryRun, limitMs, onProgress, nowMs = () => performance.now() } = options;
  const beganMs = nowMs();
  const original = await simulateAndJudge(options.plan, system);
  const [worst] = original.verdict.violations;
  if (worst === undefined) return null;

  // A black box is a Maelstrom program, of which Minos sees only the messages.
  const isBlackBox = sourceOf(options.plan).shrinkPasses === "black-box";
  // One mistake in such a program can show as many classes of violations, and the smallest run explains it best,
  // whatever its class. So any violation that the same checker finds counts as the same failure.
  const signature: Signature = {
    ...signatureOf(original.verdict.violations),
    // A split brain is recognised by many writes, which this search is meant to remove. The trace shows the leaders.
    isSplitBrain: undefined,
    ...(isBlackBox ? { checker: worst.checker } : {}),
  };

  // The number of runs so far, and the time of the slowest. Both begin with the run of the original plan.
  let tried = 1;
  let longestMs = nowMs() - beganMs;
  let unjudged: string | null = null;
  /** The hashes of a program's candidates that did not fail. Without them, each round would try many of these again. */
  const passed = new Set<string>();
  /** Whether another run may start: even one as slow as the slowest so far would end within the limit. */
  const hasTime = (): boolean =>
    options.signal?.aborted !== true && tried < maxTries && nowMs() - beganMs + longestMs < limitMs;

  /**
   * Whether a program's plan reproduces the failure in the worker thread, where an endless loop can be stopped. Only a
   * plan that does is run again in the main thread, to get its history. It is then known to end.
   */
  async function failsInThread(plan: Plan): Promise<boolean> {
    const hash = createHash("sha1").update(JSON.stringify(plan)).digest("base64");
    if (passed.has(hash)) return false;
    const run = await tryRun(plan);
    unjudged ??= run.error?.message ?? null;
    if (reproductionIn(run, signature) === undefined) passed.add(hash);
    return !passed.has(hash);
  }

  async function simulate(plan: Plan): Promise<Result & { readonly judged?: JudgedSimulation }> {
    tried += 1;
    // A simulation never waits for the event loop, so neither Ctrl-C nor a timer would be handled without this turn.
    await setImmediate();
    const startMs = nowMs();
    try {
      if (needsWatchdog(plan) && !(await failsInThread(plan))) return {};
      const judged = await simulateAndJudge(plan, system);
      return { ...judged.verdict, judged };
    } catch {
      // A plan that cannot run does not reproduce the failure.
      return {};
    } finally {
      longestMs = Math.max(longestMs, nowMs() - startMs);
    }
  }

  function acceptAsBest(judged: JudgedSimulation): SimulatedRepro {
    onProgress({ tried, faults: judged.run.faults, operations: judged.verdict.counts.operations });
    return { ...judged, signature };
  }

  /** Tries a candidate with up to `seeds` seeds. Returns the first run that reproduces the failure, or null. */
  async function reproduces(candidate: Repro, seeds: number): Promise<SimulatedRepro | null> {
    // The latest run. The runs stop at the first that reproduces the failure, so in that case it is that run.
    let last: JudgedSimulation | undefined;
    const runner = oneByOne((plan, seed) => simulate({ ...plan, seed }));

    const tally = await repeat(candidate, {
      runner,
      seeds: variationSeeds(candidate.plan, seeds),
      until: ({ reproduced }) => reproduced > 0 || !hasTime(),
      onRun: ({ judged }) => {
        last = judged;
      },
    });

    return tally.reproduced > 0 && last !== undefined ? acceptAsBest(last) : null;
  }

  const passes = isBlackBox ? blackBoxPasses(system, options.keepsNodes === true) : worldPasses(system);
  const judged = await shrink(acceptAsBest(original), passes, reproduces, { hasTime, continues: deservesAnotherRound });
  return { judged, tried, unjudged, isOutOfTime: tried < maxTries && !hasTime(), elapsedMs: nowMs() - beganMs };
}

/**
 * A round that has changed the plan is followed by another. After one that has not, shrinking ends if each candidate
 * had at least 8 seeds. A run that is still too large to read goes on up to 64 seeds.
 */
function deservesAnotherRound(seeds: number, before: SimulatedRepro, { plan, run, verdict }: SimulatedRepro): boolean {
  const isSmall = verdict.counts.operations <= smallOperations && run.faults <= smallFaults;
  return JSON.stringify(before.plan) !== JSON.stringify(plan) || seeds < (isSmall ? 8 : 64);
}
