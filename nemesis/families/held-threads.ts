// The background in which single threads of all nodes are held (`../faults/hold-threads.ts`).
//
// Most races within a server need two activities that seldom meet, such as a write and the shutdown of its store. So
// trials with an orderly stop or a change of the leader get this background most often.
import { drawHolds } from "../faults/hold-threads.js";
import { needsOf, unseatsLeader, type FaultKinds } from "../faults/index.js";
import { stepsOf, type FaultsOfTrial, type Step } from "../trial.js";
import type { TrialContext } from "./common/family.js";
import { isSingleNode } from "./common/favourites.js";

/**
 * One held thread needs a tracer throughout its run, and several processors for each node. That makes every trial of a
 * cluster dearer. A single node is cheap, and its threads are all that can race.
 */
const shareOfRuns = { ofCluster: 0.35, ofSingleNode: 0.9 };
/** In this time, the tracer learns which functions the load calls, and so which ones only a fault reaches. */
const leadMs = 130;

function chanceDuring(step: Step, kinds: FaultKinds): number {
  if (needsOf(step, kinds).includes("terminate")) return 0.85;

  const awaitsLeader = step.when === "new-leader" || step.until === "new-leader" || step.until === "first-write";
  return awaitsLeader || step.kind === "operation" || unseatsLeader(step, kinds) ? 0.5 : 0.3;
}

export function heldThreads(trial: FaultsOfTrial, { limits, random, randomOfRun }: TrialContext): readonly Step[] {
  if (limits.hasReplicatedPeers === false) return [];

  const chance = Math.max(...stepsOf(trial).map((step) => chanceDuring(step, limits.kinds)));
  const share = isSingleNode(limits) ? shareOfRuns.ofSingleNode : shareOfRuns.ofCluster;
  if (!randomOfRun.chance(share) || !random.chance(chance)) return [];

  return [{ kind: "hold-threads", target: { by: "all" }, for_ms: leadMs, ...drawHolds(random) }];
}
