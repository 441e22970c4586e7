// Chooses the speed of a hunt's runs, and learns how long a run takes besides its load.
//
// A higher speed fills the time in which a cluster would wait, but so do other clusters. At normal speed, the nodes need no
// tracer and keep their own time-outs, and a stall counts as a violation. So a run is faster only if few clusters may run at a
// time, and the processors would mostly be idle. At a higher speed, a stall is no violation, and the run that
// follows it up at normal speed seldom shows it again.
//
// On a machine that is too slow for a speed, leaders fall without a fault and runs end unknown. So such a run lowers the
// speed by one, from its size upwards, and a run that had time to spare raises it again.
//
// All of this is a fact about one machine, so none of it is stored, and a resumed hunt learns it anew.
import { overheadMsOn } from "../../cluster/index.js";
import { exitCodes } from "../../run/index.js";
import { type RunSummary, findAtSpeedOf } from "../batch/run-summary.js";
import type { Cell } from "../record/header.js";
import { distributionOf } from "../record/tally.js";
import type { RealHunt } from "./choices.js";
import type { Turn } from "./turns.js";

/** After a run in which the processors were less busy than this, the speed may rise again. */
const relaxedBusyShare = 0.75;
/** Up to this many clusters at a time, a higher speed is worth its cost. */
const fewClusters = 3;

export class MachineFit {
  /** The time that each valid run has taken besides its load. The first entry is a guess, for the first runs. */
  readonly #overheadsMs: number[];
  /** The highest speed for clusters with at least this many nodes. */
  readonly #maxSpeedFromNodes = new Map<number, number>();
  /** Whether the nodes have refused a faster clock, which no later run can change. */
  #isSpeedRefused = false;

  /** `maxClusters` says how many clusters may run at a time, even if the processors could carry more. */
  constructor(
    private readonly hunt: Pick<RealHunt, "prepared" | "pinned" | "speed">,
    private readonly maxClusters: () => number,
  ) {
    this.#overheadsMs = [overheadMsOn(hunt.prepared.on) + hunt.prepared.system.timing.electionTimeoutMs];
  }

  /** The usual time that a run takes besides its load. */
  get overheadMs(): number {
    return distributionOf(this.#overheadsMs).median;
  }

  speedFor({ nodes }: Pick<Turn, "nodes">): number {
    if (this.hunt.pinned.speed) return this.hunt.speed;
    return this.#isSpeedRefused || this.maxClusters() > fewClusters ? 1 : this.#maxSpeedFor(nodes);
  }

  #maxSpeedFor(nodes: number): number {
    const limits = [...this.#maxSpeedFromNodes].filter(([fromNodes]) => fromNodes <= nodes);
    return Math.min(this.hunt.speed, ...limits.map(([, speed]) => speed));
  }

  refuseSpeed(): void {
    this.#isSpeedRefused = true;
  }

  learnFrom(cell: Cell, result: RunSummary): void {
    // The end of the hunt may have ended the load before its time limit.
    const loadMs = Math.min(cell.time_limit_ms ?? 0, result.sizes?.simulated_ms || Infinity);
    if (result.exit_code === exitCodes.valid) this.#overheadsMs.push(Math.max(0, result.duration_ms - loadMs));

    const busyShare = result.machine?.busy_share ?? null;
    const hasTimeToSpare = busyShare !== null && busyShare < relaxedBusyShare;
    this.#adaptSpeed(cell, result, hasTimeToSpare);
  }

  #adaptSpeed(cell: Cell, result: RunSummary, hasTimeToSpare: boolean): void {
    const { nodes = this.hunt.prepared.plan.nodes, speed = 1 } = cell;

    const hasLagged = result.speed?.keptUp === false;
    // A find that depends on time, or a boot that fails, may be a sign of too much speed as well.
    const wasTooFast = hasLagged || findAtSpeedOf(result) !== undefined || result.error?.code === "system";
    if (wasTooFast && speed > 1) {
      this.#maxSpeedFromNodes.set(nodes, Math.min(speed - 1, this.#maxSpeedFor(nodes)));
    } else if (hasTimeToSpare && result.exit_code === exitCodes.valid) {
      for (const [fromNodes, maxSpeed] of this.#maxSpeedFromNodes)
        if (fromNodes <= nodes) this.#maxSpeedFromNodes.set(fromNodes, Math.max(maxSpeed, speed + 1));
    }
  }
}
