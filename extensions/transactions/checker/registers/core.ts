// Explains a broken level of registers by one cycle.
//
// The search only returns a core: a set of steps (reads and writes) that no order of the writes can satisfy. To show a
// cycle, this file drops the steps that are not needed, chooses an order for the writes that remain, and lets the
// engine for known orders (../versions/engine.ts) find the cycle. It chooses the order with the mildest anomaly, so the
// reported class never overstates the bug.
import { TransactionHistoryBuilder } from "../../history/builder.js";
import { withinBudget, type Budget, type IsolationLevel } from "../../../../checker/index.js";
import { shapeOf, workBudget } from "../common/cycles.js";
import type { Cycle, Edge } from "../common/engine.js";
import { factsOf, lastValueOf } from "../common/facts.js";
import { cycleShapes, levelRules, needsSearch, precedences, type Precedence } from "../common/levels.js";
import { versionEngine } from "../versions/engine.js";
import { versionsOf } from "../versions/versions.js";
import { accessesOf, knownGraph, versionNumberOf, type Accesses, type Requirement } from "./accesses.js";
import { decide } from "./decide.js";

/** The limit of work for shrinking the core, and for each search for a mild order. */
const maxWork = 300_000;

/**
 * Returns a list of one cycle if the steps of `core` break the level, and else an empty list. `whole` are the accesses
 * of the whole history. A `part` is a small history of only some of its steps, with numbers of its own.
 */
export function cycleOfCore(whole: Accesses, level: IsolationLevel, core: readonly number[]): Cycle[] {
  const rule = levelRules[level];
  const { steps, precedence } = shrinkCore(whole, level, core);
  const part = partOf(whole, steps);
  const versions = versionsOf(withMildestOrder(part, needsSearch(rule) ? { ...rule, precedence } : rule));
  const answer = versions === null ? null : versionEngine(versions)(level, workBudget(Infinity));

  // Prefer a cycle that does without the kinds of edges that the core does not need, and then the narrowest shape.
  const unneededKinds = new Set<string>(precedences.slice(precedences.indexOf(precedence) + 1));
  const rank = ({ edges }: Cycle): number =>
    edges.some(({ kind }) => unneededKinds.has(kind)) ? cycleShapes.length : cycleShapes.indexOf(shapeOf(edges));
  const transactionInWhole = (transaction: number): number =>
    whole.transactionOf[steps[part.history.firstStep[transaction] ?? 0] ?? 0] ?? 0;

  return (answer?.holds === false ? answer.cycles() : [])
    .toSorted((one, other) => rank(one) - rank(other) || one.edges.length - other.edges.length)
    .slice(0, 1)
    .map(({ edges }) => ({
      edges: edges.map(({ from, to, kind, fromStep, toStep }) => ({
        from: transactionInWhole(from),
        to: transactionInWhole(to),
        kind,
        fromStep: steps[fromStep] ?? -1,
        toStep: steps[toStep] ?? -1,
      })),
      support: steps,
      precedence,
      assumesOrder: !isEvident(part, edges),
    }));
}

/**
 * Makes a core smaller. First finds the weakest precedence (none, session order or real time) with which the core still
 * breaks the level. Then tries to drop a quarter of the steps at a time, then an eighth, and so on down to single
 * steps. If a write is dropped, so are the reads that show it.
 */
function shrinkCore(
  whole: Accesses,
  level: IsolationLevel,
  core: readonly number[],
): { steps: number[]; precedence: Precedence } {
  const rule = levelRules[level];
  const sourceOf = (step: number): number => (whole.history.isWrite[step] === 1 ? -1 : (whole.shownWrite[step] ?? -1));
  const breaks = (candidate: readonly number[], precedence: Precedence, budget: Budget): boolean =>
    withinBudget(() => {
      budget.spend(candidate.length);
      return decide(partOf(whole, candidate), { ...rule, precedence }, budget).holds;
    }) === false;

  let steps = [...new Set([...core, ...core.map(sourceOf)])]
    .filter((step) => step >= 0)
    .sort((one, other) => one - other);
  const weaker = precedences.slice(0, precedences.indexOf(rule.precedence));
  const precedence = weaker.find((candidate) => breaks(steps, candidate, workBudget(maxWork))) ?? rule.precedence;

  const budget = workBudget(maxWork);
  for (let length = Math.ceil(steps.length / 4); length >= 1; length >>= 1)
    for (let end = steps.length; end > 0 && budget.spent <= maxWork;) {
      const start = Math.max(0, end - length);
      const dropped = new Set(steps.slice(start, end));
      const rest = steps.filter((step) => !dropped.has(step) && !dropped.has(sourceOf(step)));
      if (rest.length > 0 && breaks(rest, precedence, budget)) steps = rest;
      end = Math.min(start, steps.length);
    }
  return { steps, precedence };
}

/**
 * A history of only these steps, which must ascend. Each transaction in it counts as committed. An indeterminate one
 * keeps its return time of Infinity, so that nothing has to follow it.
 */
function partOf(whole: Accesses, steps: readonly number[]): Accesses {
  const { history, transactionOf } = whole;
  const builder = new TransactionHistoryBuilder({ model: "rw-register" });
  for (const [transaction, ownSteps] of Map.groupBy(steps, (step) => transactionOf[step] ?? 0)) {
    const called = builder.call(history.process[transaction] ?? 0, history.callNs[transaction] ?? 0);
    builder.complete(called, "ok", history.returnNs[transaction] ?? 0);
    for (const step of ownSteps) {
      const value = lastValueOf(history, step);
      builder.step([history.isWrite[step] === 1 ? "w" : "r", history.key[step] ?? 0, value < 0 ? null : value]);
      if (!Number.isNaN(versionNumberOf(whole, step))) builder.setVersion(versionNumberOf(whole, step));
    }
  }
  return accessesOf(factsOf(builder.finish(history.time)));
}

/**
 * Gives the writes version numbers, in the order with the mildest anomaly. No order avoids all cycles that break the
 * level, but some order may avoid the worse ones among them. So this goes through the narrower `cycleShapes`, from the
 * widest to the narrowest, and takes the first order that has no cycle of that shape.
 */
function withMildestOrder(part: Accesses, requirement: Requirement): Accesses {
  const { history, writes, transactionOf } = part;
  const forbidden = needsSearch(requirement) ? (requirement.forbids ?? "G0") : "G-single";
  const avoidable = cycleShapes.slice(0, cycleShapes.indexOf(forbidden));

  // If no order avoids even G0, the database's own version numbers cause the cycle, so their order is kept.
  let sortKeyOf = (write: number): number => versionNumberOf(part, write) || 0;
  for (const forbids of avoidable.toReversed()) {
    const decision = decide(part, { forbids, precedence: requirement.precedence }, workBudget(maxWork));
    if (decision.holds !== true) continue;
    const commits = new Map(Array.from(decision.order ?? [], (transaction, index) => [transaction, index]));
    sortKeyOf = (write) => commits.get(transactionOf[write] ?? 0) ?? 0;
    break;
  }

  const version = new Float64Array(history.valueCount);
  for (const [index, write] of writes.toSorted((one, other) => sortKeyOf(one) - sortKeyOf(other)).entries())
    version[lastValueOf(history, write)] = index + 1;
  return { ...part, history: { ...history, version } };
}

/**
 * Whether the history itself shows each order of two writes that these edges rely on, through reads, sessions, real
 * time or version numbers. If not, the cycle only assumes that order.
 */
function isEvident(part: Accesses, edges: readonly Edge[]): boolean {
  const graph = knownGraph(part, { forbids: "G1c", precedence: part.history.time === "none" ? "process" : "realtime" });
  return edges.every(({ kind, fromStep, to }) => {
    // The write that the edge takes to be earlier than the write of `to`, or -1 if the edge orders no writes.
    let earlier = -1;
    if (kind === "ww") earlier = fromStep;
    else if (kind === "rw") earlier = part.shownWrite[fromStep] ?? -1;
    return earlier < 0 || graph.path(part.transactionOf[earlier] ?? 0, to) !== null;
  });
}
