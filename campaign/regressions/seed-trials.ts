// Simulated runs of `minos ci`: fixed seeds, and new but repeatable seeds for each commit.
import { createHash } from "node:crypto";
import { availableParallelism } from "node:os";
import type { DeterministicSystem, System } from "../../cluster/index.js";
import { UsageError } from "../../run/exit-code.js";
import { hunt, type HuntResult } from "../hunt/hunt.js";
import type { HuntReport } from "../hunt/tally.js";
import { huntPlan, usualLoad, type HuntBase } from "../hunt/hunt-plan.js";
import { simulateAndJudge, type JudgedSimulation } from "../../plan/simulate-and-judge.js";
import { shrink } from "../hunt/shrink.js";
import type { Plan } from "../../run/plan.js";
import { systemNamed } from "../../plan/systems.js";
import { smallRunCodes } from "./schedule-regression.js";
import { seconds, type Outcome, type Part, type Trial } from "./trial.js";

export interface SimulatedSystem {
  /** As a plan names it. */
  readonly name: string;
  readonly system: System;
  readonly deterministic: DeterministicSystem;
  /** Distinguishes the trials of several systems. */
  readonly suffix: string;
}

/** Loads the named systems that can be simulated. */
export async function simulatedSystems(names: readonly string[]): Promise<readonly SimulatedSystem[]> {
  const all: SimulatedSystem[] = [];
  for (const name of names) {
    const system = await systemNamed(name);
    const deterministic = await system.deterministic?.();
    if (deterministic !== undefined)
      all.push({ name, system, deterministic, suffix: names.length === 1 ? "" : ` of ${name}` });
  }
  return all;
}

export function seedPlan(
  simulated: SimulatedSystem,
  seed: number,
  load: Pick<HuntBase, "timeLimitMs" | "ratePerS"> = usualLoad,
): Plan {
  const { system, deterministic } = simulated;
  return huntPlan(seed, { system, deterministic, ...load });
}

const fixedSeeds = { first: 1, count: 50 };
/** Upper limit of a commit's seeds. Usually the budget ends first. */
const mostSeeds = 1_000_000;
const shrinkMs = 30_000;
/** Starting threads does not pay off for less time. */
const shortestMs = 3_000;
/** Estimate until the first run has ended. */
const expectedRunMs = 500;
/** Time after the budget at which hanging runs are stopped. */
const graceMs = 30_000;

export const fixedSeedsTrial = (simulated: SimulatedSystem, signal: AbortSignal): Trial =>
  seedsTrial(
    "fixed seeds",
    simulated,
    `simulated runs of the seeds ${fixedSeeds.first} to ${fixedSeeds.count}`,
    (leftMs) => runSeeds(simulated, fixedSeeds, leftMs, signal),
  );

/** The trial of a commit's seeds. It may use `share` of the remaining budget. */
export function commitSeedsTrial(
  simulated: SimulatedSystem,
  commit: string,
  share: number,
  signal: AbortSignal,
): Trial {
  const first = seedOf(commit);
  const title = `simulated runs of the seeds from ${first} on, which ${commit} decides`;
  return seedsTrial("seeds of this commit", simulated, title, (leftMs) =>
    runSeeds(simulated, { first, count: mostSeeds }, leftMs * share, signal),
  );
}

const seedsTrial = (part: Part, { suffix }: SimulatedSystem, title: string, perform: Trial["perform"]): Trial => ({
  part,
  name: `${part}${suffix}`,
  title,
  file: null,
  needMs: 0,
  spare: true,
  perform,
});

/** Derives a seed that is far from the fixed seeds. */
function seedOf(text: string): number {
  return mostSeeds + (createHash("sha256").update(text).digest().readUInt32BE() % 2 ** 31);
}

async function runSeeds(
  simulated: SimulatedSystem,
  { first, count }: { readonly first: number; readonly count: number },
  leftMs: number,
  signal: AbortSignal,
): Promise<Outcome> {
  if (leftMs < shortestMs) return { kind: "skipped", why: `${seconds(leftMs)} of the budget are left` };
  const threads = availableParallelism();
  const beganMs = performance.now();
  let ended = 0;
  /** Whether another average run would end in time. */
  const mayStart = (): boolean => {
    const spentMs = performance.now() - beganMs;
    const eachMs = ended === 0 ? expectedRunMs : (spentMs * threads) / ended;
    return spentMs + 2 * eachMs < leftMs;
  };
  const report = await hunt({
    system: simulated.name,
    ...usualLoad,
    firstSeed: first,
    seeds: count,
    limitMs: leftMs + graceMs,
    threads,
    keepGoing: false,
    signal,
    mayStart,
    onResult: () => (ended += 1),
  });
  const [found] = report.violated;
  if (found !== undefined) return violatedBy(simulated, found, report, leftMs - (performance.now() - beganMs));
  if (signal.aborted) return { kind: "undecided", why: "interrupted", runs: report.runs };
  return outcomeOfSeeds(report, first, count === mostSeeds ? null : count, threads);
}

/** The outcome of seeds without a violation. `wanted` is null if only time limits them. */
function outcomeOfSeeds(report: HuntReport, firstSeed: number, wanted: number | null, threads: number): Outcome {
  const { runs, failed, doubtful } = report;
  const [threw] = failed;
  if (threw !== undefined) return { kind: "crashed", why: `seed ${threw.seed}: ${threw.summary}` };
  if (runs === 0) return { kind: "skipped", why: "no run ended within the budget" };
  // Ignore runs that are too small to show anything.
  const open = doubtful.filter(({ unknown }) => unknown.some((code) => !smallRunCodes.includes(code)));
  const [first] = open;
  if (first !== undefined) {
    const why = `${open.length} of ${runs} runs without a verdict; seed ${first.seed}: ${first.summary}`;
    const starved = open.every(ranOutOfTime) && report.processorMs < report.elapsedMs * threads * starvedShare;
    return { kind: starved ? "starved" : "undecided", why, share: open.length / runs, runs };
  }
  const missing = wanted === null ? 0 : wanted - runs;
  return {
    kind: "held",
    why: `${runs} runs, seeds ${firstSeed} to ${firstSeed + runs - 1}, no violation`,
    runs,
    ...(missing <= 0 ? {} : { leftOut: `the budget ended before ${missing} of ${wanted} seeds` }),
  };
}

/** Threads that got less than this share of their processors were starved. */
const starvedShare = 0.5;

const ranOutOfTime = ({ unknown }: HuntResult): boolean =>
  unknown.every((code) => code === "starved" || code === "budget" || smallRunCodes.includes(code));

async function violatedBy(
  simulated: SimulatedSystem,
  found: HuntResult,
  { runs }: HuntReport,
  leftMs: number,
): Promise<Outcome> {
  const { system, deterministic } = simulated;
  const plan = seedPlan(simulated, found.seed);
  const whole = await simulateAndJudge(plan, system, deterministic);
  const limitMs = Math.min(shrinkMs, leftMs);
  const shrunk =
    limitMs < shortestMs
      ? null
      : await shrink({ plan, system, deterministic, classes: found.classes, limitMs, onProgress: () => undefined });
  const good: JudgedSimulation = shrunk?.hunted ?? whole;
  const [violation] = good.verdict.violations;
  if (violation === undefined) throw new UsageError(`seed ${found.seed} showed a violation, and not again`);
  const size = ({ run, verdict }: JudgedSimulation): string =>
    `${run.faults} faults and ${verdict.counts.operations} operations`;
  const smaller = shrunk === null ? "not made smaller: no time was left" : `made smaller from ${size(whole)}`;
  return {
    kind: "violated",
    violation,
    good,
    runs,
    remarks: [`found at seed ${found.seed} in ${runs} runs; ${smaller}`],
  };
}
