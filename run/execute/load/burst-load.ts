// Makes any workload send bursts (`bursts.ts`), and rest between them.
//
// In a burst, each node gets one operation of the load. Half of these are writes of the first workload, whose keys the
// background readers watch, and the other workloads share the rest. A node whose threads all hang in earlier
// operations gets nothing, because it has enough in flight.
//
// A single node has no peers whose operations could compete with its own. It gets two, or four on one key if they all
// belong to one workload. With fewer, the operations of a fast store would hardly ever overlap.
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "../../../workloads/index.js";
import type { RunningWorkload } from "../../prepare/sharing.js";
import type { Bursts } from "./bursts.js";
import type { Random } from "../../../common/index.js";
import { type Observer, type RunContext } from "../observer.js";
import { servingIn } from "../../prepare/prepare.js";
import { createRandom } from "../../../common/index.js";

const operationsOnOneKey = 4;

type Lane = Pick<RunningWorkload, "ownsThread" | "rateShare">;

/** An operation of the current burst that has yet to be chosen. */
interface Demand {
  readonly nodeIndex: number;
  readonly workload: Lane | undefined;
  readonly extra: NonNullable<GeneratorContext["extra"]>;
}

export class BurstLoad implements Generator {
  /** The number of the burst to which `#demands` belong. */
  #burstCount = 0;
  #demands: Demand[] = [];
  #demandCount = 0;
  /** When the current burst began. */
  #burstAtMs = 0;

  constructor(
    private readonly load: Generator,
    private readonly bursts: Pick<Bursts, "count" | "loadRests">,
    private readonly workloads: readonly Lane[],
    private readonly nodeCount: number,
    private readonly random: Random,
    private readonly isLeftOut: (nodeIndex: number) => boolean = () => false,
  ) {}

  next(context: GeneratorContext): GeneratorStep {
    const { count, loadRests } = this.bursts;
    const ofLoad = loadRests ? { ...context, rests: true } : context;

    // What the workload has to send anyway comes first, or it would take the place of an operation of the burst.
    const step = this.load.next(ofLoad);
    if (step.type !== "wait") return step;

    if (count !== this.#burstCount) {
      this.#demands = this.#demandsOf(count);
      this.#burstCount = count;
      this.#burstAtMs = context.nowMs;
    }
    // A workload gives one key to the operations that are due at the same time.
    const nowMs = this.#sharesKey ? this.#burstAtMs : context.nowMs;

    for (let demand = this.#demands.shift(); demand !== undefined; demand = this.#demands.shift()) {
      const { nodeIndex, workload, extra } = demand;
      if (this.isLeftOut(nodeIndex)) continue;

      // The last thread of a workload is one that may write. Using the same one again saves a connection.
      const thread = context.freeThreads.findLast(
        (free) => free % this.nodeCount === nodeIndex && workload?.ownsThread(free) === true,
      );
      const ofBurst = thread === undefined ? null : this.load.next({ ...ofLoad, nowMs, freeThreads: [thread], extra });
      if (ofBurst?.type === "operation") return ofBurst;
    }
    return step;
  }

  get #sharesKey(): boolean {
    return this.nodeCount === 1 && this.workloads.length === 1;
  }

  #demandsOf(burstCount: number): Demand[] {
    const [first, ...others] = this.workloads;
    const weighted = (others.length > 0 ? others : this.workloads).map((lane) => [lane, lane.rateShare] as const);

    const length = this.#sharesKey ? operationsOnOneKey : Math.max(2, this.nodeCount);
    return Array.from({ length }, (_, position): Demand => {
      // Each burst begins at another node, so that no node always wins the races.
      const nodeIndex = (burstCount + position) % this.nodeCount;
      this.#demandCount += 1;
      if (this.#demandCount % 2 === 1) return { nodeIndex, workload: first, extra: "write" };

      return { nodeIndex, workload: this.random.pickWeighted(weighted), extra: "any" };
    });
  }

  update(update: GeneratorUpdate): void {
    this.load.update(update);
  }

  droppedArrivals(): number {
    return this.load.droppedArrivals?.() ?? 0;
  }
}

export const sendInBursts = ({ test }: RunContext): Observer => ({
  wrapLoad(load, { bursts, workloads }) {
    const { servers, clientsRoute } = servingIn(test);
    const isLeftOut = (nodeIndex: number): boolean => !clientsRoute && bursts.leavesOut(nodeIndex, servers);
    return new BurstLoad(load, bursts, workloads, servers.length, createRandom(test.plan.seed, "bursts"), isLeftOut);
  },
});
