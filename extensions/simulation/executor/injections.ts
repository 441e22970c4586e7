// Builds the faults that triggers and scenes inject into a `World`, which is a whole simulated cluster.
//
// A trigger (`nemesis/triggers.ts`) or a scene (`nemesis/scenes.ts`) decides on the spot to kill a node or to cut links.
// This file expresses that as an ordinary fault, so that the history records it like any other. Unlike a scheduled
// fault, it is injected at once, whatever other faults are on.
import { linkName, type CutMode, type DirectedLink, type GroupLayout, type NodeName } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { World } from "../cluster/index.js";
import {
  builtInKinds,
  definitionOf,
  type ClusterView,
  type ListedFault,
  type Trigger,
} from "../../../nemesis/index.js";
import type { Injection, Moment } from "./fault-host.js";

/**
 * A made-up snapshot of the cluster, in which all nodes run and no link has a fault. So nothing in it keeps a fault
 * from being planned.
 */
export const unobstructedView = ({ names }: World, groups: readonly GroupLayout[] = []): ClusterView => ({
  nodes: names,
  groups,
  leaders: new Map(),
  processes: new Map(names.map((name) => [name, "running"])),
  busyLinks: new Set(),
});

/** Plans a built-in fault that names its targets, and so draws no random number. Returns null if it has no target. */
function planNamed(world: World, fault: ListedFault): Omit<Injection, "spec"> | null {
  const planned = definitionOf(fault, builtInKinds()).plan(fault, unobstructedView(world), createRandom(0, "unused"));
  return planned.type === "planned" ? planned : null;
}

/**
 * The injection that cuts exactly these links. The history records it as the fault `spec`, whose shape may be any.
 * Returns null if there are no links.
 */
export function cutLinks(
  world: World,
  spec: ListedFault & { mode: CutMode },
  links: readonly DirectedLink[],
): Injection | null {
  const { at_ms, for_ms, mode } = spec;
  const custom = { kind: "partition", at_ms, for_ms, mode, shape: "custom", links: links.map(linkName) } as const;
  const planned = planNamed(world, custom);
  return planned && { ...planned, spec };
}

/** When an injection at a node happens, and what it needs if it is a cut. */
interface InjectionContext extends Moment {
  /** The node's group. */
  readonly group: number;
  /** The links to cut, if the fault is a cut. */
  readonly links: readonly DirectedLink[];
}

/** The injection that does to one node what a trigger, or a step of a scene, asks for. */
export function injectionAt(
  world: World,
  node: NodeName,
  { do: requestedKind, mode }: Pick<Trigger, "do" | "mode">,
  { nowMs, forMs, group, links }: InjectionContext,
): Injection | null {
  // A simulated kill already loses what was not synced, so it serves as a power cut.
  const kind = requestedKind === "power-cut" ? "kill" : requestedKind;
  // `glitch` exempts a fault from the minimum length that faults usually have.
  const timed = { at_ms: Math.round(nowMs), for_ms: forMs, glitch: true };
  if (kind === "cut")
    return cutLinks(world, { ...timed, kind: "partition", shape: "isolate-one", mode, group, scope: "group" }, links);

  const spec = { ...timed, kind, target: { by: "name", nodes: [node] } } as const;
  const planned = planNamed(world, spec);
  return planned && { ...planned, spec };
}
