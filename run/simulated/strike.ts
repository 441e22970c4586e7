// What a trigger or a scene does to one node, as a fault of the swarm.
import {
  linkName,
  type ClockTrouble,
  type CutMode,
  type DirectedLink,
  type GroupLayout,
  type LinkShape,
  type NodeName,
} from "../../cluster/index.js";
import type { BuiltInFault, Fault, FaultAction, Target } from "../../nemesis/index.js";
import type { DiskTrouble } from "../../simulation/index.js";
import type { Trigger } from "./triggers.js";

/** A failing or slow disk, which exists only in simulation. */
type DiskFault = Pick<Fault, "at_ms" | "for_ms" | "glitch"> & { readonly kind: DiskTrouble; readonly target: Target };
type DiskAction = { readonly type: "disk"; readonly how: DiskTrouble; readonly nodes: readonly NodeName[] };

/** What a swarm does to its world. Plans with other faults are refused before they start. */
export type WorldAction =
  | ({ readonly nodes: readonly NodeName[] } & (
      | { readonly type: "stop" | "restart" | "pause" }
      | { readonly type: "damage"; readonly how: string; readonly bits: number }
      | { readonly type: "clock"; readonly trouble: ClockTrouble }
    ))
  | {
      readonly type: "members";
      readonly how: "add" | "remove" | "replace";
      readonly group: number;
      readonly nodes: readonly NodeName[];
    }
  | { readonly type: "cut"; readonly mode: CutMode; readonly links: readonly DirectedLink[] }
  | { readonly type: "shape"; readonly shape: LinkShape; readonly links: readonly DirectedLink[] };

const changes = { "member-add": "add", "member-remove": "remove", "member-replace": "replace" } as const;

export function worldActionOf(fault: Fault, action: FaultAction, groups: readonly GroupLayout[]): WorldAction {
  const [nodes, links] = "nodes" in action ? [action.nodes, []] : [[], action.links];
  const spec = fault as BuiltInFault;
  switch (spec.kind) {
    case "kill":
    case "terminate":
      return { type: "stop", nodes };
    case "restart":
    case "pause":
      return { type: spec.kind, nodes };
    case "bit-flip":
    case "latent-error":
    case "wipe-disk":
      return { type: "damage", how: spec.kind, bits: "bits" in spec ? spec.bits : 0, nodes };
    case "partition":
      return { type: "cut", mode: spec.mode, links };
    case "latency":
      return { type: "shape", shape: { latencyMs: spec.latency_ms, jitterMs: spec.jitter_ms }, links };
    case "bandwidth":
      return { type: "shape", shape: { bandwidthKbPerS: spec.rate_kb_per_s }, links };
    case "clock-jump":
      return { type: "clock", trouble: { how: "jump", offsetMs: spec.offset_ms }, nodes };
    case "clock-drift":
      return { type: "clock", trouble: { how: "drift", msPerS: spec.ms_per_s }, nodes };
    case "clock-strobe":
      return { type: "clock", trouble: { how: "strobe", offsetMs: spec.offset_ms, periodMs: spec.period_ms }, nodes };
    case "member-add":
    case "member-remove":
    case "member-replace": {
      const own = groups.find(({ members, spares = [] }) =>
        nodes.every((node) => [...members, ...spares].includes(node)),
      );
      return { type: "members", how: changes[spec.kind], group: own?.group ?? 0, nodes };
    }
    default:
      throw new Error(`a simulated node cannot have "${spec.kind}"`);
  }
}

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
  if (action === "kill") return { ...common, action: { type: "stop", nodes } };
  return { ...common, action: action === "pause" ? { type: "pause", nodes } : { type: "disk", how: action, nodes } };
}
