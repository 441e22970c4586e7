// Tells a cluster what it must know of a test. A cluster never sees the faults of a run, but only what they need of it.
import { nodesOn, type ClusterOptions, type ClusterPlan } from "../../cluster/index.js";
import { faultsOf, hasBursts, kindsWith, needsOf } from "../../nemesis/index.js";
import type { Plan } from "./plan.js";
import type { PreparedTest } from "./test.js";

/** The options of a test's cluster, as far as they follow from its plan. */
export function clusterOptionsOf({ system, on, plan }: PreparedTest): Omit<ClusterOptions, "runId" | "directory"> {
  const kinds = kindsWith(system.faults);

  return {
    system,
    nodes: nodesOn(on, plan.nodes),
    replication: plan.replication,
    // Without this check, a plan would still fit after the renaming of an optional field, and the cluster would miss
    // it.
    plan: plan satisfies Pick<Plan, keyof ClusterPlan>,
    prepare: faultsOf(plan.nemesis).flatMap((fault) => needsOf(fault, kinds)),
    scheduleOptions: plan.nemesis.options,
    loadRests: hasBursts(plan.nemesis),
  };
}
