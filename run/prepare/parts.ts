// The types by which a system brings its own workloads, backends and hunts, without a change to the rest of Minos. A
// hunt is a search through many short runs, each with a plan that is drawn from a seed. `extensions/maelstrom/` uses these types
// for programs that speak Maelstrom's protocol, and a user's module adds its parts in the same way.
import type { Backend } from "../../cluster/index.js";
import type { Nemesis, SystemWithFaults } from "../../nemesis/index.js";
import type { Workload } from "../../workloads/index.js";
import type { Plan } from "./plan.js";

/** The values that flags and plans can name together with one system. */
export interface Parts {
  readonly workloads?: readonly Workload[];
  readonly backends?: readonly Backend[];
  /** The system works only with these parts, and not with those that ship with Minos. */
  readonly isClosed?: boolean;
  /** Reads the value of `--nemesis` in its own way. Throws UsageError. */
  readonly nemesis?: (text: string) => Nemesis;
  /** Draws the plan of one run of a hunt, for one of the `backends` that run in virtual time. Throws UsageError. */
  readonly huntPlan?: (seed: number, options: HuntPlanOptions) => Plan;
  /**
   * Fits the settings of a hunt to the speed of the system, and resolves to them as `NAME=VALUE,…`. `firstOkMs` runs a
   * plan, and gives the time of its first successful operation.
   */
  readonly fitHunt?: (
    options: HuntPlanOptions,
    firstOkMs: (plan: Plan) => Promise<number | undefined>,
  ) => Promise<string | undefined>;
  /** Settings, as `NAME=VALUE`, that remove randomness from a hunt's plan. `minos shrink` tries each of them. */
  readonly deterministicSettings?: readonly string[];
}

/** What the user has fixed for all plans of a hunt. Each seed draws the rest. */
export interface HuntPlanOptions {
  readonly timeLimitMs?: number | undefined;
  readonly ratePerS?: number | undefined;
  readonly nodes?: number | undefined;
  /** A number of clients, or `2n` for two at each node. */
  readonly concurrency?: number | string | undefined;
  readonly keys?: number | undefined;
  /** The value of `--nemesis`. */
  readonly nemesis?: string | undefined;
  readonly consistency?: string | undefined;
  /** The settings of the system, as `NAME=VALUE,NAME=VALUE`. */
  readonly settings?: string | undefined;
}

/** A system that carries its own parts, so that no registry has to remember them. */
export interface SystemWithParts extends SystemWithFaults {
  readonly parts?: Parts;
}
