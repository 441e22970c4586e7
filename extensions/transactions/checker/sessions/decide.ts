// Decides the models that speak of what a session sees: the four session guarantees of Terry and others ("Session
// Guarantees for Weakly Consistent Replicated Data", 1994), and causal consistency of gets and puts. The guarantees have
// one definition for gets and puts, for transactions of registers, and for lists.
// extensions/weaker-models/README.md states them.
//
// Each model names writes that a read must see, and writes that must be newer than others:
//
//   model                 a read must see                              a write is newer than
//   read-your-writes      its session's writes                         its session's writes
//   monotonic-reads       what its session has read
//   monotonic-writes      the dependencies of what it has read         its session's writes
//   writes-follow-reads   the dependencies of what it has read         what its session has read
//   causal                all of these                                 both
//
// Writes that a model does not order may appear to different sessions in different orders, as jepsen.io allows. So no
// model needs a search for an order. The isolation level `causal` of transactions is stricter, because transactions
// commit in one order; ../registers/ and ../versions/ decide it.
//
// One guarantee alone orders few writes, so it can explain nearly any reads. If a session reads 2 and then 1, although
// another one wrote 1 and then 2, then monotonic reads holds if the writes were reordered, and monotonic writes holds if
// the read went back. Such a case is a "doubt": one of the guarantees is broken, and the history does not say which.
import type { Budget, GuaranteeName } from "../../../../checker/index.js";
import type { Answer } from "../common/engine.js";
import type { Facts } from "../common/facts.js";
import { Age } from "./age.js";
import { cycleOfBreach, type Breach } from "./breach.js";
import { CausalGraph } from "./causal-graph.js";
import { readsAgainstCausality, readsThatMissDependencies, reorderedWrites } from "./dependencies.js";
import {
  readsAgainstDependencies,
  readsOfLaterOwnWrites,
  readsThatGoBack,
  readsThatMissOwnWrites,
} from "./own-past.js";
import { sessionStepsOf, type SessionSteps } from "./session-steps.js";

export type SessionModel = GuaranteeName | "causal";

/** Finds the breaches of a model. The steps must have no flaw that breaks every level (see common/flaws.ts). */
export function* breachesOf(steps: SessionSteps, model: SessionModel, budget: Budget): Generator<Breach, undefined> {
  yield* readsOfLaterOwnWrites(steps);
  if (model === "monotonic-reads") {
    yield* readsThatGoBack(new Age(steps, null));
    return;
  }

  const graph = graphOf(steps, model, budget);
  if (graph.cycle !== null) {
    yield breachOfCycle(steps, graph.cycle);
    return;
  }

  const age = new Age(steps, graph);
  if (model === "read-your-writes") {
    yield* readsThatMissOwnWrites(age);
    return;
  }

  // If the history shows that two writes were reordered, a read of the one that stands is only a consequence. So the
  // reordered writes come first, because the first breach is the one that gets explained.
  yield* reorderedWrites(graph, budget);
  yield* (model === "causal" ? readsAgainstCausality : readsThatMissDependencies)(graph, age, budget);
}

/**
 * Finds the doubts about a guarantee that has no breach: the reads that break it if the writes took effect in the order
 * of their dependencies. Lists show that order, so they leave no doubt.
 */
export function* doubtsAbout(steps: SessionSteps, model: SessionModel, budget: Budget): Generator<Breach, undefined> {
  if (model === "causal" || steps.facts.history.model === "list-append") return;

  const causalGraph = graphOf(steps, "causal", budget);
  if (causalGraph.cycle !== null) {
    yield breachOfCycle(steps, causalGraph.cycle);
    return;
  }

  const causalAge = new Age(steps, causalGraph, true);
  if (model === "read-your-writes") yield* readsThatMissOwnWrites(causalAge);
  else if (model === "monotonic-reads") yield* readsAgainstDependencies(causalAge);
  else {
    const graph = graphOf(steps, model, budget);
    yield* readsAgainstDependencies(new Age(steps, graph, true));
    yield* readsThatMissDependencies(graph, causalAge, budget);
  }
}

function graphOf(steps: SessionSteps, model: SessionModel, budget: Budget): CausalGraph {
  if (model === "causal") return new CausalGraph(steps, "reads and writes", budget);
  return new CausalGraph(steps, model === "writes-follow-reads" ? "reads" : "writes", budget);
}

function breachOfCycle({ facts }: SessionSteps, chain: readonly number[]): Breach {
  return { kind: "circular", key: facts.history.key[chain[0] ?? 0] ?? 0, prove: () => ({ chain, support: [] }) };
}

/** Decides a session guarantee for transactions. In `facts`, no indeterminate transaction may count as committed. */
export function decideGuarantee(facts: Facts, guarantee: GuaranteeName, budget: Budget): Answer {
  const steps = sessionStepsOf(facts, new Map());
  const breach = breachesOf(steps, guarantee, budget).next().value;
  if (breach !== undefined) return { holds: false, cycles: () => [cycleOfBreach(facts, breach)] };

  if (doubtsAbout(steps, guarantee, budget).next().done === true) return { holds: true, order: null };
  return {
    holds: "unknown",
    code: "not-applicable",
    reason:
      "a client's reads and writes of a key are out of order, but the history does not show whether a read or a write is at fault",
  };
}
