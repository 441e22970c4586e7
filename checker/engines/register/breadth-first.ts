// The breadth-first strategy of the search for a register's linearization (the "sweep", sweep.ts). A configuration is
// one way in which the history so far can have been linearized. This strategy advances all configurations together, one
// return at a time. If none survives a return, there is no linearization. Only the current configurations are kept, so
// the memory depends on the moment with the most of them. This is Lowe's just-in-time linearization ("Testing for
// Linearizability", 2017).
import type { Budget } from "../../common/budget.js";
import type { EngineAnswer } from "../engine.js";
import { logCell, type ConfigurationSet } from "./configurations.js";
import { Extension } from "./extension.js";
import type { SweepPlan } from "./plan.js";
import type { SweepMemory } from "./sweep-memory.js";
import { placeReads } from "./write-log.js";

export class BreadthFirst {
  readonly #extension: Extension;
  /** The configurations before the next return, and those after it. The two sets swap roles at each return. */
  #current: ConfigurationSet;
  #survivors: ConfigurationSet;
  /** How many events (calls and returns) are processed. */
  #applied = 0;
  /** How many returns are processed. */
  #level = 0;

  /** Each search needs a plan of its own, because it notes in the plan which operations are open. */
  constructor(
    readonly plan: SweepPlan,
    readonly budget: Budget,
    memory: SweepMemory,
  ) {
    this.#extension = new Extension(plan, budget, memory);
    this.#current = memory.current;
    this.#current.reset(plan.layout);
    this.#survivors = memory.survivors;
    this.#survivors.reset(plan.layout);
    this.#extension.putFirst(this.#current);
  }

  /** The share of returns processed. */
  get reached(): number {
    return this.#level / Math.max(1, this.plan.returns.length);
  }

  /** Goes on for about this many configurations. Returns null if it has no answer by then. Throws BudgetExhausted. */
  run(configurations: number): EngineAnswer | null {
    const { plan, budget } = this;
    const { log } = this.#extension;
    const end = budget.spent + configurations;
    for (; this.#level < plan.returns.length; this.#level++) {
      if (budget.spent > end) return null;
      const event = this.#step(plan.returns[this.#level] ?? 0);
      const { rows, length } = this.#current;
      // `event >> 1` is the index of the returning operation.
      if (length === 0) return { valid: false, stuck: plan.operations[event >> 1]?.position ?? null };
      if (log.isLarge) log.compact(rows, plan.layout.size, logCell, length);
    }
    return { valid: true, order: placeReads(plan, log.writes(plan, this.#current.rows[logCell] ?? 0)) };
  }

  /** Processes the return at this index of `plan.events`, and returns that event. */
  #step(eventIndex: number): number {
    const { events, layout } = this.plan;
    const { open } = this.#extension;
    for (; this.#applied < eventIndex; this.#applied++) open.apply(events[this.#applied] ?? 0);

    this.#survivors.clear();
    this.#extension.begin(this.#level, this.#survivors);
    const { rows, length } = this.#current;
    for (let row = 0; row < length; row++) this.#extension.offer(rows, row * layout.size);
    this.#extension.finish();

    const event = events[this.#applied++] ?? 0;
    open.apply(event);
    this.#survivors.compact();
    [this.#current, this.#survivors] = [this.#survivors, this.#current];
    return event;
  }
}
