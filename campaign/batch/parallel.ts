// Decides how many runs of a batch are under way at a time.
//
// On an overloaded machine, the process that drives a run's clients and faults (its runner) falls behind its schedule.
// A run with too much of this lag is starved: it gets no verdict, and its time is wasted. So the limit starts from the
// machine's cores and memory, falls by one when a run reports much lag, and rises by one after many runs with little
// that have left processors to spare.
import { availableParallelism, cpus } from "node:os";
import { runnerStrain, strengthOf } from "../../checker/index.js";
import type { Backend } from "../../cluster/index.js";
import type { Plan } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";

/** What a batch is doing at one moment. */
export interface BatchLoad {
  readonly underWay: number;
  /** How many of the runs under way have not begun their load. */
  readonly booting: number;
  /** Whether the batch would start a further run if it were allowed to. */
  readonly wantsMore: boolean;
}

/** A limit on concurrent runs. */
export interface Parallel {
  /** A batch calls this whenever it wakes up, and at its end. Only a limit that several batches share needs it. */
  note?(load: BatchLoad): void;
  /** Whether another run may start. Always true if the limit counts none as under way. `booting` of them have not begun their load. */
  allows(underWay: number, booting?: number): boolean;
  /** Reports a run that has ended, so that the limit can adapt to its lag. */
  ended(run: Partial<RunSummary>): void;
  /** The current limit. */
  readonly limit: number;
}

/**
 * Returns a function that tells how many cores have been idle lately. It measures at most once a second, and answers
 * Infinity until it has two measurements to compare. The system's load average is not used, because it lags by a
 * minute, and because the many threads of a JVM inflate it even while a cluster under faults mostly waits.
 */
function idleCoresMeter(): () => number {
  let last: { readonly atMs: number; readonly idleMs: number; readonly cores: number } | null = null;
  return () => {
    const atMs = performance.now();
    if (last !== null && atMs - last.atMs < 1_000) return last.cores;

    const idleMs = cpus().reduce((sum, { times }) => sum + times.idle, 0);
    const cores = last === null ? Infinity : (idleMs - last.idleMs) / (atMs - last.atMs);
    last = { atMs, idleMs, cores };
    return cores;
  };
}

/** The free resources of this machine. */
const thisMachine = {
  cores: availableParallelism(),
  // `availableMemory` respects a container's memory limit.
  freeBytes: () => process.availableMemory(),
  /** How many cores have had nothing to do in the last second or two. */
  idleCores: idleCoresMeter(),
};
export type Machine = Readonly<typeof thisMachine>;

/** The resources that one run needs. */
export interface RunResources {
  /** Cores per run, for the initial limit. */
  readonly cores: number;
  /** Memory per run. No further run starts unless this much is free. */
  readonly bytes: number;
}

const gibibyte = 2 ** 30;
/** At its default rate, a cluster of processes with its proxy and its runner needs less than one core. */
export const resourcesOfCluster: RunResources = { cores: 1, bytes: gibibyte };
/** A run at a higher speed has more heartbeats, and its shorter time-outs make each wait for a processor weigh more. */
const resourcesOfBusyCluster: RunResources = { cores: 2, bytes: gibibyte };
/** A run with `--rate max` takes all the processors that it can get. */
const resourcesAtMaxRate: RunResources = { cores: 4, bytes: 2 * gibibyte };
/** A simulation keeps one core busy. Its time is virtual, so a slow machine cannot starve it. */
export const resourcesOfSimulation: RunResources = { cores: 1, bytes: gibibyte / 2 };

/** The resources that a run of this plan needs on real nodes. */
export function resourcesOfRealRun(
  { nodes, rate_per_s: rate, speed = 1 }: Pick<Plan, "nodes" | "rate_per_s" | "speed">,
  { coresPerNode = 0 }: Pick<Backend, "coresPerNode">,
): RunResources {
  const atUsualRate = speed > 1 ? resourcesOfBusyCluster : resourcesOfCluster;
  const { cores, bytes } = rate === "max" ? resourcesAtMaxRate : atUsualRate;
  return { cores: Math.max(cores, nodes * coresPerNode), bytes };
}

/** A limit that never adapts. */
export function fixedParallel(limit: number): Parallel {
  return { limit, allows: (underWay) => underWay < limit, ended: () => undefined };
}

/** A run whose lag exceeds this share of the allowed lag has "much lag". */
const strainedShare = 0.5;
/** A run whose lag stays within this share of the allowed lag has "little lag". */
const lowLagShare = 0.25;
/** The limit rises by one after `lowLagRuns * limit` runs in a row had little lag. */
const lowLagRuns = 3;
/** The limit does not rise if one more run would keep the processors busy for more than this share of the time. */
const maxBusyShare = 0.9;
/** While fewer cores than this are idle, no run starts beside those that are under way. */
const minIdleCores = 0.6;

/** Whether a run has starved, or has come so near to it that fewer should run at a time. */
export const hasMuchLag = (run: Partial<RunSummary>): boolean =>
  isStarved(run) || runnerStrain(strengthOf(run)) > strainedShare;

/** The limit that follows the lag of the runs, as the head of this file describes. */
export class AdaptiveParallel implements Parallel {
  readonly #max: number;
  limit: number;
  /** How many runs in a row have had little lag since the limit last changed. */
  #lowLagCount = 0;

  constructor(
    private readonly resources: RunResources,
    private readonly machine: Machine = thisMachine,
  ) {
    this.#max = Math.max(1, machine.cores);
    const byMemory = Math.floor(machine.freeBytes() / resources.bytes);
    this.limit = Math.max(1, Math.min(Math.floor(machine.cores / resources.cores), byMemory, this.#max));
  }

  allows(underWay: number): boolean {
    if (underWay === 0) return true;
    const { freeBytes, idleCores } = this.machine;
    return underWay < this.limit && freeBytes() >= this.resources.bytes && idleCores() >= minIdleCores;
  }

  ended(run: Partial<RunSummary>): void {
    const lagShare = runnerStrain(strengthOf(run));
    if (hasMuchLag(run)) {
      this.limit = Math.max(1, this.limit - 1);
      this.#lowLagCount = 0;
    } else if (lagShare > lowLagShare || !this.#hasRoomForAnother(run)) this.#lowLagCount = 0;
    else this.#lowLagCount += 1;

    if (this.#lowLagCount < lowLagRuns * this.limit) return;
    this.limit = Math.min(this.#max, this.limit + 1);
    this.#lowLagCount = 0;
  }

  /** Little lag is not enough, because a few runs may use most of the machine and still be punctual. */
  #hasRoomForAnother({ machine }: Partial<RunSummary>): boolean {
    const busySharePerRun = (machine?.busy_share ?? 0) / this.limit;
    return busySharePerRun * (this.limit + 1) <= maxBusyShare;
  }
}

/**
 * Whether a reason for an unknown verdict would also hold on an idle machine. A checker that throws and a malformed
 * answer are such reasons, and repeating the run as starved must not hide them. The exception is a client that broke
 * its contract, because a busy machine can make a client answer too late.
 */
const isUnrelatedToLoad = ({ code, cause }: NonNullable<RunSummary["unknown"]>[number]): boolean =>
  code === "checker-threw" || (code === "malformed" && cause !== "client-broke-contract");

/** Whether the run is starved: its verdict is unknown because the machine was overloaded, so it is worth repeating. */
export function isStarved(run: Pick<RunSummary, "valid" | "unknown"> | null): boolean {
  if (run?.valid !== "unknown") return false;
  const reasons = run.unknown ?? [];
  if (reasons.some(isUnrelatedToLoad)) return false;
  return runnerStrain(strengthOf(run)) > 1 || reasons.some(({ code }) => code === "starved");
}
