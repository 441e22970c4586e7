// The search for a linearization of a register that ../no-search/ cannot judge, usually because its values repeat.
//
// The search "sweeps" through the calls and returns in order of time. It keeps a set of configurations, each of which
// is one way to linearize the history so far (configurations.ts). At each return, a configuration is extended until the
// returning operation is linearized (extension.ts), or else it is dropped. Terms that these files share:
// - An operation is "open" between its call and its return. An "unknown" (indeterminate) one never returns.
// - A "plain" write is one that is not a cas.
// - Writes of one "kind" have the same effect: they write the same value, and expect the same value.
//
// Two strategies take turns. depth-first.ts finds a linearization quickly, and breadth-first.ts ends soonest if there
// is none. Each resumes where it stopped, so together they cost only a few times as much as the better one.
import type { Budget } from "../../common/budget.js";
import type { EngineAnswer } from "../engine.js";
import { BreadthFirst } from "./breadth-first.js";
import { DepthFirst } from "./depth-first.js";
import type { NumberedRegister } from "./normalise.js";
import { planSweep, type SweepPlan } from "./plan.js";
import { borrowMemory, giveBack, type SweepMemory } from "./sweep-memory.js";

/**
 * The first turn, which is depth first, visits this many configurations for each operation, plus `baseTurn`.
 * Each later round of turns doubles that.
 */
const firstTurnPerOperation = 16;
const baseTurn = 1024;

/** Searches for a linearization. Throws BudgetExhausted. Tests may set the first turn's length. */
export function searchRegister(
  register: NumberedRegister,
  budget: Budget,
  firstTurnLength: number = baseTurn + firstTurnPerOperation * register.operations.length,
): EngineAnswer {
  const memory = borrowMemory();
  try {
    const depth = new DepthFirst(planOf(register, memory), budget, memory);
    budget.measuredBy(() => depth.reached);
    return depth.run(firstTurnLength) ?? searchInTurns(register, budget, depth, firstTurnLength);
  } finally {
    giveBack(memory);
  }
}

function planOf(register: NumberedRegister, { scratch }: SweepMemory): SweepPlan {
  scratch.clear();
  return planSweep(register, scratch);
}

/** Lets the two strategies take turns until one has an answer. `depth` has already had the first turn. */
function searchInTurns(
  register: NumberedRegister,
  budget: Budget,
  depth: DepthFirst,
  firstTurnLength: number,
): EngineAnswer {
  const memory = borrowMemory();
  try {
    const breadth = new BreadthFirst(planOf(register, memory), budget, memory);
    budget.measuredBy(() => Math.max(depth.reached, breadth.reached));
    for (let turnLength = 2 * firstTurnLength; ; turnLength *= 2) {
      depth.widen();
      const answer = breadth.run(depth.gaveUp ? Infinity : turnLength) ?? depth.run(turnLength);
      if (answer !== null) return answer;
    }
  } finally {
    giveBack(memory);
  }
}
