// Lets as many clusters run side by side as the machine has room for.
//
// A cluster under trials mostly waits: for a time-out, an election or a start. So two cores can carry a dozen small
// clusters, or only one large one, and nobody knows in advance which it will be. This limit therefore measures what the
// clusters under way cost, and lets one more start if the processors, the memory and the disk could carry that too:
//
//   5 clusters are under way     the processors are 60 % busy, which is 12 % for each
//   would a sixth fit?           at least half of its 12 % is below the wanted 93 %, so it starts
//
// With too many clusters, heartbeats alone would use up the processors, and all runs would starve together. So some
// processor time stays free, a cluster that ends is not replaced while it is short, and each run that has lagged makes
// that reserve larger. Most runs share one thread, which can be late while processors are still idle. So no cluster starts
// while that runner lags, either.
import { statfsSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { orElse } from "../../common/index.js";
import { hostLagMs } from "./hosts.js";
import { hasMuchLag, type Parallel } from "./parallel.js";
import type { RunSummary } from "./run-summary.js";
import { beginsAtOnce, type Trial } from "../../nemesis/index.js";
import { sourceOf } from "../../plan/index.js";
import { readThrottling, type Plan } from "../../run/index.js";

/** What a machine has left at one moment. */
export interface MachineReading {
  readonly atMs: number;
  /** The time for which its processors have been busy since it started, divided by their number. */
  readonly busyMs: number;
  /** The time for which a quota of processor time, such as a container's, has held Minos back since it started. */
  readonly throttledMs: number;
  /** How late the timers of the runner have lately been, on average. */
  readonly lagMs: number;
  readonly freeMemoryBytes: number;
  readonly freeDiskBytes: number;
}

/** The share of the processors' time that the clusters may use, and how far a run with much or little lag moves it. */
const wantedBusyShare = { max: 0.93, min: 0.4, stepDown: 0.06, stepUp: 0.01 };
/** At twice this lag, the runs begin to postpone their trials (run/execute/real/lag-monitor.ts). */
const maxLagMs = 10;
/** A single stall counts only as this lag, or it would keep further clusters out for a minute. */
const maxCountedLagMs = 3 * maxLagMs;
/**
 * The cost of a cluster and the lag are the highest of their averages over these times. The short one soon shows a rise. The
 * long ones keep a lull, in which all clusters happen to wait, from letting in clusters that would then stay for minutes.
 */
const averagesOverMs = [2_000, 10_000, 30_000];
/** A boot takes all the processor time that it gets, and says little about the trials. So its time counts this much. */
const weightOfBoot = 0.1;
/** Clusters start at least this far apart on each core, so that their costs show before too many have joined. */
const startGapPerCoreMs = 1_000;
const maxClustersPerCore = 16;

const mebibyte = 2 ** 20;
/** A cluster is taken to need at least this much memory, and as much space on the disk. */
const minBytesPerCluster = 256 * mebibyte;
/** Clusters grow while they run, so each is counted with this many times its present size. */
const growthFactor = 1.5;
const reservedBytes = 512 * mebibyte;

export class MachineRoom implements Parallel {
  /** The most clusters that the memory and the disk could carry. The processors may allow fewer. */
  limit: number;
  #wantedBusyShare = wantedBusyShare.max;
  /** For each of `averagesOverMs`: the busy share of the processors, the lag, and the number of clusters that have caused them. */
  readonly #averages = averagesOverMs.map((overMs) => ({ overMs, busyShare: 0, lagMs: 0, clusters: 0 }));
  #latest: MachineReading;
  /** The machine without any cluster of this batch. */
  #empty: MachineReading;
  #allowedMs = -Infinity;

  constructor(
    private readonly read: () => MachineReading,
    private readonly cores = availableParallelism(),
  ) {
    this.#empty = read();
    this.#latest = this.#empty;
    this.limit = this.#limitBySpace(0);
  }

  allows(underWay: number, booting = 0): boolean {
    this.#measure(underWay, booting > 0 ? weightOfBoot : 1);
    if (underWay === 0) {
      this.#empty = this.#latest;
      return true;
    }

    // Only a cluster that has booted shows what it costs, so the number of clusters at most doubles with each boot.
    // And a boot keeps about two cores busy, so more boots at once would only starve the clusters under way.
    const booted = underWay - booting;
    if (booting >= Math.min(booted, this.cores / 2)) return false;
    this.limit = this.#limitBySpace(booted);

    const sharePerCluster = Math.max(...this.#averages.map(({ busyShare, clusters }) => busyShare / clusters));
    const busyShareWithNext = sharePerCluster * (underWay + 0.5);
    const isTooSoon = this.#latest.atMs < this.#allowedMs + startGapPerCoreMs / this.cores;
    const isBusy = busyShareWithNext > this.#wantedBusyShare || this.#averages.some(({ lagMs }) => lagMs > maxLagMs);
    if (underWay >= this.limit || isBusy || isTooSoon) return false;

    this.#allowedMs = this.#latest.atMs;
    return true;
  }

  ended(run: Partial<RunSummary>): void {
    const { min, max, stepDown, stepUp } = wantedBusyShare;
    const step = hasMuchLag(run) ? -stepDown : stepUp;
    this.#wantedBusyShare = Math.min(max, Math.max(min, this.#wantedBusyShare + step));
  }

  #measure(clusters: number, weightOfTime: number): void {
    const reading = this.read();
    const elapsedMs = reading.atMs - this.#latest.atMs;
    if (elapsedMs <= 0) return;

    // Processors that a quota withholds look idle, but they are of no use to a further cluster.
    const isThrottled = reading.throttledMs > this.#latest.throttledMs;
    const busyShare = isThrottled ? 1 : (reading.busyMs - this.#latest.busyMs) / elapsedMs;
    for (const average of this.#averages) {
      const weight = 1 - Math.exp((-weightOfTime * elapsedMs) / average.overMs);
      average.busyShare += weight * (busyShare - average.busyShare);
      average.lagMs += weight * (Math.min(maxCountedLagMs, reading.lagMs) - average.lagMs);
      average.clusters += weight * (clusters - average.clusters);
    }
    this.#latest = reading;
  }

  #limitBySpace(booted: number): number {
    const limits = (["freeMemoryBytes", "freeDiskBytes"] as const).map((space) => {
      const bytesPerCluster = booted === 0 ? 0 : (this.#empty[space] - this.#latest[space]) / booted;
      return (this.#empty[space] - reservedBytes) / (growthFactor * Math.max(minBytesPerCluster, bytesPerCluster));
    });
    return Math.max(1, Math.floor(Math.min(maxClustersPerCore * this.cores, ...limits)));
  }
}

/** The room on this machine for runs whose files go below `folder`. */
export const roomOfMachine = (folder: string): Parallel => new MachineRoom(() => readMachine(folder));

/**
 * How many runs of a campaign or a hunt with these plans go at a time, or null if the room on this machine decides.
 * `asked` is the user's number, and `note` tells the user if it is overruled.
 */
export async function fixedRunsAtOnce(
  plans: readonly Partial<Plan>[],
  asked: number | null,
  note: (text: string) => void,
): Promise<number | null> {
  const sources = plans.map(sourceOf);
  if (asked === null) return sources.some(({ needsContext }) => needsContext) ? 1 : null;
  if (asked === 1) return 1;

  for (const source of sources) {
    const reason = (await source.whyRunsAlone?.()) ?? null;
    if (reason === null) continue;

    note(`Minos makes one run at a time, because ${reason}`);
    return 1;
  }
  return asked;
}

/**
 * How many repeats of a plan run at a time. Two sorts of plans run as those of a hunt do, beside other clusters: a plan
 * with bursts, and one whose trials wait for a system that is known to isolate its runs. Any other plan may need the whole
 * machine for its load or for its timing. Without `plan`, nothing is known of the system. Rejects as loading it does.
 */
export async function roomForRepeats(
  entries: readonly unknown[],
  folder: string,
  plan: Partial<Plan> = {},
): Promise<Parallel | number> {
  if (sourceOf(plan).needsContext) return 1;

  const trials = entries.flatMap(trialsOfEntry);
  if (trials.some(({ load }) => load === "bursts" || load === "heavy")) return roomOfMachine(folder);

  const waitsForSystem = trials.some(beginsAtOnce) && plan.rate_per_s !== "max";
  const mayShareMachine = waitsForSystem && (await sourceOf(plan).isolatesRuns?.()) === true;
  return mayShareMachine ? roomOfMachine(folder) : 1;
}

/** `entry` is a trial of a plan file, or a loop of trials. */
function trialsOfEntry(entry: unknown): readonly Trial[] {
  const { faults } = (entry ?? {}) as { readonly faults?: unknown };
  return Array.isArray(faults) ? faults.flatMap(trialsOfEntry) : [(entry ?? {}) as Trial];
}

function readMachine(folder: string): MachineReading {
  const atMs = performance.now();
  const processors = cpus();
  const idleMs = processors.reduce((sum, { times }) => sum + times.idle, 0) / Math.max(1, processors.length);
  const disk = orElse(null, () => statfsSync(folder));

  return {
    atMs,
    busyMs: atMs - idleMs,
    throttledMs: readThrottling()?.ms ?? 0,
    lagMs: hostLagMs(),
    // `availableMemory` respects a container's memory limit.
    freeMemoryBytes: process.availableMemory(),
    freeDiskBytes: disk === null ? Number.MAX_SAFE_INTEGER : disk.bavail * disk.bsize,
  };
}
