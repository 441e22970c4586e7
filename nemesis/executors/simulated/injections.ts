// What a trigger or a scene does, as a fault. It is injected at once, whatever else is on.
import { linkName, type CutMode, type DirectedLink, type GroupLayout, type NodeName } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { World } from "../../../cluster/simulation/index.js";
import { builtInKinds, definitionOf, type Fault } from "../../faults/index.js";
import type { ClusterView } from "../../faults/view.js";
import type { Injection } from "../fault-host.js";
import type { Trigger } from "../../triggers.js";

/** A view in which nothing stands in the way of a fault. */
export const unobstructedView = ({ names }: World, groups: readonly GroupLayout[] = []): ClusterView => ({
  nodes: names,
  groups,
  leaders: new Map(),
  processes: new Map(names.map((name) => [name, "running"])),
  busyLinks: new Set(),
});

/** Plans a built-in fault that names its targets, and so draws nothing. Null if it has none. */
function planNamed(world: World, fault: Fault): Omit<Injection, "spec"> | null {
  const planned = definitionOf(fault, builtInKinds).plan(fault, unobstructedView(world), createRandom(0, "unused"));
  return planned.type === "planned" ? planned : null;
}

/** Cuts these links, in the name of `spec`. Null if there are none. */
export function cutLinks(
  world: World,
  spec: Fault & { mode: CutMode },
  links: readonly DirectedLink[],
): Injection | null {
  const { at_ms, for_ms, mode } = spec;
  const custom = { kind: "partition", at_ms, for_ms, mode, shape: "custom", links: links.map(linkName) } as const;
  const planned = planNamed(world, custom);
  return planned && { ...planned, spec };
}

/** Builds an injection at one node. `links` matters only for `cut`. */
export function injectionAt(
  world: World,
  node: NodeName,
  { do: asked, mode }: Pick<Trigger, "do" | "mode">,
  { nowMs, forMs, group, links }: { nowMs: number; forMs: number; group: number; links: readonly DirectedLink[] },
): Injection | null {
  // A simulated kill loses what was not synced.
  const kind = asked === "power-cut" ? "kill" : asked;
  const timed = { at_ms: Math.round(nowMs), for_ms: forMs, glitch: true };
  if (kind === "cut")
    return cutLinks(world, { ...timed, kind: "partition", shape: "isolate-one", mode, group, scope: "group" }, links);
  const spec = { ...timed, kind, target: { by: "name", nodes: [node] } } as const;
  const planned = planNamed(world, spec);
  return planned && { ...planned, spec };
}
