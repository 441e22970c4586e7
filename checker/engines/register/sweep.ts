// Searches registers that the no-search engine cannot judge. It extends sets of configurations one
// return at a time (extension.ts).
//
// Two strategies take turns. Depth first finds a witness quickly, and breadth first ends soonest if
// there is none. Each resumes where it stopped, so together they cost only a few times as much as
// the better one.
import type { Budget } from "../../common/budget.js";
import type { EngineAnswer } from "../engine.js";
import { BreadthFirst } from "./breadth-first.js";
import { DepthFirst } from "./depth-first.js";
import type { NumberedRegister } from "./normalise.js";
import { planSweep, type SweepPlan } from "./plan.js";
import { borrowMemory, giveBack, type SweepMemory } from "./sweep-memory.js";

/** Configurations per operation in the first turn, plus `baseTurn`. Each later turn doubles. */
const firstTurn = 16;
const baseTurn = 1024;

/** Searches for a linearization. Throws BudgetExhausted. Tests may set the first turn's length. */
export function searchRegister(
  normal: NumberedRegister,
  budget: Budget,
  first: number = baseTurn + firstTurn * normal.operations.length,
): EngineAnswer {
  const memory = borrowMemory();
  try {
    const depth = new DepthFirst(planOf(normal, memory), budget, memory);
    budget.measuredBy(() => depth.reached);
    return depth.run(first) ?? inTurns(normal, budget, depth, first);
  } finally {
    giveBack(memory);
  }
}

function planOf(normal: NumberedRegister, { scratch }: SweepMemory): SweepPlan {
  scratch.clear();
  return planSweep(normal, scratch);
}

function inTurns(normal: NumberedRegister, budget: Budget, depth: DepthFirst, first: number): EngineAnswer {
  const memory = borrowMemory();
  try {
    const breadth = new BreadthFirst(planOf(normal, memory), budget, memory);
    budget.measuredBy(() => Math.max(depth.reached, breadth.reached));
    for (let turn = 2 * first; ; turn *= 2) {
      depth.widen();
      const answer = breadth.run(depth.gaveUp ? Infinity : turn) ?? depth.run(turn);
      if (answer !== null) return answer;
    }
  } finally {
    giveBack(memory);
  }
}
