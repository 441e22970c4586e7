// Reads and replaces the lists of a plan that shrinking can shorten: its faults, its scenes (scripted sequences of
// faults), its triggers (faults that fire on a message) and its operations. Each list is stored in another part of the
// plan. `ListIn` hides where, so that the same code can shorten any of them.
import { nodeNames } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import {
  isConnectivity,
  triggersAndScenesOf,
  type ListedFault,
  type HandOverStep,
  type Scene,
  type Trigger,
} from "../../../nemesis/index.js";
import { listOption, parseOperations, type ListedOperation, type Plan } from "../../../run/index.js";

export interface ListIn<T> {
  /** Reads the list from a plan. */
  of(plan: Plan): readonly T[];
  /** Returns a copy of the plan in which the list has these items. */
  put(plan: Plan, items: readonly T[]): Plan;
}

/** The faults of an overlapping schedule, which every simulated hunt has. `campaign/repro/trials/` shrinks trials. */
export const faultsIn: ListIn<ListedFault> = {
  of: ({ nemesis }) => (nemesis.type === "overlapping" ? nemesis.faults : []),
  put: (plan, faults) =>
    plan.nemesis.type === "overlapping" ? { ...plan, nemesis: { ...plan.nemesis, faults } } : plan,
};

export const scenesIn: ListIn<Scene> = {
  of: (plan) => triggersAndScenesOf(plan.nemesis).scenes,
  put: (plan, scenes) => withNemesis(plan, { scenes }),
};

/**
 * The steps of one scene. A scene either hands over the leadership in steps, or is a "connectivity" scene, which has
 * no steps. For the latter, the list is empty.
 */
export const stepsIn = (sceneIndex: number): ListIn<HandOverStep> => ({
  of: (plan) => {
    const scene = scenesIn.of(plan)[sceneIndex];
    return scene === undefined || isConnectivity(scene) ? [] : scene.steps;
  },
  put: (plan, steps) =>
    scenesIn.put(
      plan,
      scenesIn
        .of(plan)
        .map((scene, index) => (index === sceneIndex && !isConnectivity(scene) ? { ...scene, steps } : scene)),
    ),
});

export const triggersIn: ListIn<Trigger> = {
  of: (plan) => triggersAndScenesOf(plan.nemesis).triggers,
  put: (plan, triggers) => withNemesis(plan, { triggers }),
};

export const operationsIn: ListIn<ListedOperation> = {
  of: (plan) => listedOperationsOf(plan) ?? [],
  put: (plan, operations) => withWorkload(plan, { [listOption]: operations }),
};

/** The operations that the plan lists, or null if its workload draws them from the seed. */
export const listedOperationsOf = (plan: Plan): readonly ListedOperation[] | null =>
  parseOperations(plan.workload.options[listOption]);

/** The plan with these options added to those of its nemesis. */
export function withNemesis(plan: Plan, options: { readonly [name: string]: JsonValue }): Plan {
  return { ...plan, nemesis: { ...plan.nemesis, options: { ...plan.nemesis.options, ...options } } };
}

/** The plan with these options added to those of its workload. */
export function withWorkload(plan: Plan, options: { readonly [name: string]: JsonValue }): Plan {
  return { ...plan, workload: { ...plan.workload, options: { ...plan.workload.options, ...options } } };
}

/** Resizes the plan to a single group, and makes all faults target that group. */
export function withNodes(plan: Plan, nodes: number): Plan {
  const operations = operationsIn.of(plan).map((operation) => {
    const { node, ...rest } = operation;
    // An operation names its node only if its client moves between nodes. That node may be gone now, so the operation
    // gets the node on which its client starts in the new cluster. An operation that names no node needs no change,
    // because its node follows from the number of the client's thread.
    return node === undefined ? rest : { ...rest, node: nodeNames(nodes)[operation.thread % nodes] ?? node };
  });

  const faults = faultsIn.of(plan).map((fault) => {
    const moved = "group" in fault ? { ...fault, group: 0 } : fault;
    return "target" in moved && "group" in moved.target ? { ...moved, target: { ...moved.target, group: 0 } } : moved;
  });

  const scenes = scenesIn.of(plan).map((scene) => ({ ...scene, group: 0 }));
  const resized = { ...plan, nodes, replication: nodes };
  return operationsIn.put(scenesIn.put(faultsIn.put(resized, faults), scenes), operations);
}
