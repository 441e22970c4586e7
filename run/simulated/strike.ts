// What a trigger or a scene does to one node, as a fault of the swarm.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { Fault, FaultAction, Target } from "../../nemesis/index.js";
import type { DiskTrouble } from "../../simulation/index.js";
import type { Trigger } from "./triggers.js";

/** A failing or slow disk, which exists only in simulation. */
type DiskFault = Pick<Fault, "at_ms" | "for_ms" | "glitch"> & { readonly kind: DiskTrouble; readonly target: Target };
type DiskAction = { readonly type: "disk"; readonly how: DiskTrouble; readonly nodes: readonly NodeName[] };

const worldActions = ["stop", "restart", "pause", "damage", "cut", "delay", "narrow", "clock", "members"] as const;
/** The actions that a simulation supports. Plans with others are refused before they start. */
export type WorldAction = Extract<FaultAction, { readonly type: (typeof worldActions)[number] }>;
export const isWorldAction = (action: FaultAction): action is WorldAction =>
  worldActions.some((type) => type === action.type);

export interface Strike {
  readonly spec: Fault | DiskFault;
  readonly targets: readonly string[];
  readonly action: Exclude<WorldAction, { readonly type: "members" }> | DiskAction;
}

/** The links between a node and the other members, in both directions. */
export const linksOf = (node: NodeName, members: readonly NodeName[]): readonly DirectedLink[] =>
  members
    .filter((other) => other !== node)
    .flatMap((other) => [
      { from: node, to: other },
      { from: other, to: node },
    ]);

export const cutLinks = (spec: Fault, mode: Trigger["mode"], links: readonly DirectedLink[]): Strike => ({
  spec,
  targets: links.map(linkName),
  action: { type: "cut", mode, links },
});

/** Builds a strike against one node. `links` matters only for `cut`. */
export function strikeNode(
  node: NodeName,
  { do: action, mode }: Pick<Trigger, "do" | "mode">,
  { nowMs, forMs, group, links }: { nowMs: number; forMs: number; group: number; links: readonly DirectedLink[] },
): Strike {
  const timed = { at_ms: Math.round(nowMs), for_ms: forMs, glitch: true };
  if (action === "cut")
    return cutLinks({ ...timed, kind: "partition", shape: "isolate-one", mode, group, scope: "group" }, mode, links);
  const nodes = [node];
  const common = { spec: { ...timed, kind: action, target: { by: "name" as const, nodes } }, targets: nodes };
  if (action === "kill") return { ...common, action: { type: "stop", how: "kill", nodes } };
  return { ...common, action: action === "pause" ? { type: "pause", nodes } : { type: "disk", how: action, nodes } };
}
