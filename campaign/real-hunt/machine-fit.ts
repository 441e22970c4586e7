// Fits the runs of a hunt to the machine on which they run.
//
// A hunt begins at the highest speed and at the system's own rate. On a machine that is too slow for that, leaders fall
// without a fault and runs end unknown, which wastes their time. So each run that ends corrects the next ones:
//
//   the run shows                                    later runs get
//   that it has not kept up with its speed           a speed that is lower by one, from its size upwards
//   saturated processors, or a starved runner        a lower rate
//   processors with time to spare                    a higher speed and rate again
//
// All of this is a fact about one machine, so none of it is stored, and a resumed hunt learns it anew.
import { exitCodes } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import type { RunSummary } from "../batch/run-summary.js";
import type { Cell } from "../record/header.js";
import { findAtSpeedOf } from "../record/origin.js";
import { distributionOf } from "../record/tally.js";
import type { RealHunt } from "./choices.js";

/**
 * Shares of the processors' time. If they were busier than `saturated` during a run, faults and elections had to wait
 * for them. Later runs are then limited to that run's rate times `rateStep`. After a run in which they were less busy
 * than `relaxed`, the limit is divided by `rateStep`, and so rises again.
 */
const busyShares = { saturated: 0.93, relaxed: 0.75 } as const;
const rateStep = 0.6;

export class MachineFit {
  /** The time that each valid run has taken besides its load. The first entry is a guess, for the first runs. */
  readonly #overheadsMs: number[];
  #maxRatePerS = Infinity;
  /** The highest speed for clusters with at least this many nodes. */
  readonly #maxSpeedFromNodes = new Map<number, number>();
  /** Whether the nodes have refused a faster clock, which no later run can change. */
  #isSpeedRefused = false;

  constructor(private readonly hunt: Pick<RealHunt, "prepared" | "pinned" | "speed" | "rates">) {
    this.#overheadsMs = [10_000 + hunt.prepared.system.timing.electionTimeoutMs];
  }

  /** The usual time that a run takes besides its load. */
  get overheadMs(): number {
    return distributionOf(this.#overheadsMs).median;
  }

  speedFor(nodes: number): number {
    if (this.hunt.pinned.speed) return this.hunt.speed;
    if (this.#isSpeedRefused) return 1;

    const limits = [...this.#maxSpeedFromNodes].filter(([fromNodes]) => fromNodes <= nodes);
    return Math.min(this.hunt.speed, ...limits.map(([, speed]) => speed));
  }

  /** The field of a cell that lowers its rate, if the machine calls for that. */
  lowerRateFor(cell: Pick<Cell, "rate_per_s">): Pick<Cell, "rate_per_s"> {
    return this.#rateOf(cell) > this.#maxRatePerS ? { rate_per_s: this.#maxRatePerS } : {};
  }

  refuseSpeed(): void {
    this.#isSpeedRefused = true;
  }

  learnFrom(cell: Cell, result: RunSummary): void {
    if (result.exit_code === exitCodes.valid)
      this.#overheadsMs.push(Math.max(0, result.duration_ms - (cell.time_limit_ms ?? 0)));

    const busyShare = result.machine?.busy_share ?? busyShares.relaxed;
    if (busyShare > busyShares.saturated || isStarved(result))
      this.#maxRatePerS = Math.max(this.hunt.rates?.minPerS ?? 0, Math.round(rateStep * this.#rateOf(cell)));
    else if (busyShare < busyShares.relaxed) this.#maxRatePerS = Math.round(this.#maxRatePerS / rateStep);

    this.#adaptSpeed(cell, result, busyShare < busyShares.relaxed);
  }

  #adaptSpeed(cell: Cell, result: RunSummary, hasTimeToSpare: boolean): void {
    const { nodes = this.hunt.prepared.plan.nodes, speed = 1 } = cell;

    // A find that depends on time, or a boot that fails, may be a sign of too much speed as well.
    const wasTooFast =
      result.speed?.keptUp === false || findAtSpeedOf(result) !== undefined || result.error?.code === "system";
    if (wasTooFast && speed > 1) {
      this.#maxSpeedFromNodes.set(nodes, Math.min(speed - 1, this.speedFor(nodes)));
    } else if (hasTimeToSpare && result.exit_code === exitCodes.valid) {
      for (const [fromNodes, maxSpeed] of this.#maxSpeedFromNodes)
        if (fromNodes <= nodes) this.#maxSpeedFromNodes.set(fromNodes, Math.max(maxSpeed, speed + 1));
    }
  }

  /** The rate of a run, or 0 if the hunt may not change the rate. */
  #rateOf(cell: Pick<Cell, "rate_per_s">): number {
    const { rates } = this.hunt;
    return rates === null ? 0 : (cell.rate_per_s ?? rates.defaultPerS);
  }
}
