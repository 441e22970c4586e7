// Takes over the load of a run with cells. The workload still makes each id and each resubmit, but only when it is asked.
//
//   before and after the cells   a trickle, so that a slow application has no backlog when they begin
//   during the cells             only the ids that the rounds ask for
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "../../../../workloads/index.js";
import { isOfVariant, type Cell, type Variant } from "../cell.js";
import type { FollowedId, FollowedIds } from "./followed-ids.js";

const pollEveryMs = 5;
const trickleEveryMs = 300;
/** A workload that has not drawn a variant in so many tries never will. */
const maxDraws = 200;

const neverSent = { outcome: "fail", output: null, error: null, attempts: 0, systemIndex: null } as const;

export interface Order {
  readonly cell?: Cell;
  readonly variant?: Variant | undefined;
  /** How many ids are left out before this one. */
  readonly skips?: number;
}

interface OpenOrder extends Order {
  readonly resolve: (followed: FollowedId) => void;
}

export class CellLoad implements Generator {
  isUnderControl = false;
  /** Whether a submit would meet a server that Minos has killed. Its id would then be lost to the experiment. */
  mustWait = (): boolean => false;
  readonly #orders: OpenOrder[] = [];
  #trickleDueMs = 0;

  /** Without `trickles`, the load runs at its own rate while the cells do not control it. */
  constructor(
    private readonly load: Generator,
    private readonly ids: FollowedIds,
    private readonly trickles: boolean,
  ) {}

  /** Resolves when a fresh id is about to be sent. Any resubmits that are due go first. */
  submit(order: Order = {}): Promise<FollowedId> {
    return new Promise((resolve) => this.#orders.push({ ...order, resolve }));
  }

  release(): void {
    this.isUnderControl = false;
    this.#orders.length = 0;
  }

  next(context: GeneratorContext): GeneratorStep {
    if (!this.isUnderControl && !this.trickles) return this.load.next(context);

    const resting = { ...context, rests: true };
    const step = this.isUnderControl ? this.#nextOrdered(resting) : this.#nextOfTrickle(resting);
    return step.type === "wait" ? { type: "wait", untilMs: context.nowMs + pollEveryMs } : step;
  }

  #nextOfTrickle(context: GeneratorContext): GeneratorStep {
    if (context.nowMs < this.#trickleDueMs || context.extra !== undefined) return this.load.next(context);

    const step = this.load.next({ ...context, extra: "write" });
    if (step.type === "operation") this.#trickleDueMs = context.nowMs + trickleEveryMs;
    return step;
  }

  #nextOrdered(context: GeneratorContext): GeneratorStep {
    const [order] = this.#orders;
    if (order === undefined || this.mustWait()) return { type: "wait", untilMs: null };

    for (let draws = 1; ; draws += 1) {
      const step = this.load.next({ ...context, extra: "write" });
      if (step.type !== "operation" || step.operation.function !== "submit") return step;

      const { operation } = step;
      const id = Number(operation.input);
      const key = operation.key as string;
      const earlier = this.ids.get(id);
      if (earlier !== undefined) return this.#sent(earlier, step);

      const fits = draws > (order.skips ?? 0) && isOfVariant(order.cell?.variant ?? order.variant, id, key);
      if (!fits && draws < maxDraws) {
        // The id is never sent, so the workload must forget it, as it does after a refusal.
        this.load.update({ nowMs: context.nowMs, operation, reply: neverSent });
        continue;
      }

      const followed = this.ids.add(id, key);
      followed.armed = order.cell;
      this.#orders.shift();
      order.resolve(followed);
      return this.#sent(followed, step);
    }
  }

  #sent(followed: FollowedId, step: GeneratorStep): GeneratorStep {
    followed.submitCount += 1;
    followed.outcome = undefined;
    return step;
  }

  update(update: GeneratorUpdate): void {
    const { operation, reply } = update;
    const followed = operation.function === "submit" ? this.ids.get(Number(operation.input)) : undefined;
    if (followed !== undefined) followed.outcome = reply.outcome;
    this.load.update(update);
  }

  droppedArrivals(): number {
    return this.load.droppedArrivals?.() ?? 0;
  }
}
