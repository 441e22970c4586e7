// Links that are cut, in a shape and a mode. Byte counts and refused connections confirm it.
import * as v from "valibot";
import { linkName, nodeNamePattern, partOf, type CutMode, type DirectedLink } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Sample } from "./observe.js";
import { planLinkFault, type PlannedFault } from "./planning.js";
import { resolveGroup, resolveLeader } from "./targets.js";
import type { ClusterView } from "./view.js";
import { confirmFlowing, confirmLinks, noted, seenOnLink, type Confirmation } from "./confirmation.js";
import { timed, type FaultDefinition } from "./definition.js";
import { group, names, object, oneOf, type Frozen } from "./fields.js";
import { customLinks, needsLeader, partitionShapes, shapeLinks, type PartitionShape } from "./partition-shapes.js";
import { hasCarried, readLink, type LinkReading } from "./shaping.js";

/** Describes each mode, for the docs and for the description of a violation. */
export const modes = {
  reset: { bytes: "connections end, and new ones are refused", description: "which ends connections" },
  drop: { bytes: "bytes are discarded; the connection ends with the fault", description: "which discards messages" },
  stall: { bytes: "bytes are kept, and delivered late when the fault ends", description: "which holds messages back" },
} as const satisfies Readonly<Record<CutMode, unknown>>;
export const cutModes = Object.keys(modes) as readonly CutMode[];

/** The fields of a partition inside one group. */
export const cutInGroup = (shape: PartitionShape, mode: CutMode, group = 0) =>
  ({ shape, mode, group, scope: "group" }) as const;

const noLink = ({ input }: v.BaseIssue<unknown>): string =>
  `${JSON.stringify(input)} is not a directed link: expected two different nodes as in "n1>n2"`;
const directedLink = v.pipe(
  v.string(noLink),
  v.regex(new RegExp(`^${nodeNamePattern}>${nodeNamePattern}$`), noLink),
  v.check((link) => new Set(link.split(">")).size === 2, noLink),
);

export const directedLinks = v.pipe(
  names('directed links as in ["n1>n2"]', directedLink),
  v.description("Directed links: n1>n2 is what n1 sends to n2."),
);

const common = { kind: v.literal("partition"), ...timed };
const shaped = object({
  ...common,
  shape: oneOf(partitionShapes),
  mode: oneOf(cutModes),
  group,
  scope: oneOf(["group", "all"]),
});
const custom = object({
  ...common,
  shape: v.literal("custom"),
  mode: oneOf(cutModes),
  links: directedLinks,
});
const schema = v.variant("shape", [shaped, custom], `expected one of ${partitionShapes.join(", ")}, custom`);

/** A partition in one of the named shapes. */
export type ShapedPartition = Frozen<v.InferOutput<typeof shaped>>;
type Partition = Frozen<v.InferOutput<typeof schema>>;

function planShaped(fault: ShapedPartition, view: ClusterView, random: Random): PlannedFault {
  const group = resolveGroup(fault.group, view, random);
  if (group.type === "void") return group;
  const leader = resolveLeader(group.value, view);
  if (needsLeader(fault.shape) && leader.type === "void") return leader;
  const members = fault.scope === "all" ? view.nodes : group.value.members;
  const links = shapeLinks(fault.shape, members, leader.type === "found" ? leader.value : null, random);
  return planCut(links, fault.mode, view);
}

export const partition: FaultDefinition<Partition> = {
  kind: "partition",
  schema,
  description: "Cuts links between nodes. `shape` says which ones, and `mode` what happens to their bytes.",
  confirmedOn:
    "`drop` and `stall`: bytes went into each cut link for a while, and none came out; `reset`: the old connections of each cut link ended, and a new one was refused",
  confirmedOff: "each cut link delivers bytes again",
  tests: ["partitions"],
  begins: ({ shape, mode }, targets) =>
    `a partition (${shape === "custom" ? cutOf(targets) : shape.replaceAll("-", " ") + sidesOf(targets)}), ${modes[mode].description}`,
  ends: ({ mode }) => `The partition ends${mode === "stall" ? ": what it held back arrives now, late" : ""}`,
  layer: "links",
  needs: ["cut-reset", "cut-drop", "cut-stall"],
  needsOf: ({ mode }) => [`cut-${mode}`],
  title: ({ shape, mode }) => `partition ${shape}, ${mode}`,
  plan: (fault, view, random) =>
    fault.shape === "custom" ? planCut(customLinks(fault.links), fault.mode, view) : planShaped(fault, view, random),
  canFlap: true,
  unseatsLeader: ({ shape }) => shape === "isolate-leader",
  draw: ({ group, shape, mode }) => ({ shape: shape(), mode: mode(), group, scope: "group" }),
};

export function planCut(wanted: readonly DirectedLink[], mode: CutMode, view: ClusterView): PlannedFault {
  // An earlier step may have cut some of these links already.
  const links = view.isForStep === true ? wanted.filter((link) => !view.busyLinks.has(linkName(link))) : wanted;
  return planLinkFault(links, view, {
    begin: (cluster) => partOf(cluster, "links").cut(links, mode),
    end: (cluster) => partOf(cluster, "links").heal(links),
    // A refused connection shows a cut by reset on any link.
    isSeenOnUnusedLinks: (healed) => mode === "reset" && !healed,
    confirmOn: ({ last, observationMs }) =>
      mode === "reset" ? confirmReset(links, last) : confirmSilenced(links, last, observationMs),
    confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal),
  });
}

/** Names the sides of a cut in both directions, and else its links. */
function cutOf(targets: readonly string[]): string {
  const isMutual = targets.every((link) => targets.includes(link.split(">").toReversed().join(">")));
  const sides = isMutual ? sidesOf(targets).slice(": ".length) : "";
  return sides || (targets.length > 12 ? `${targets.length} links` : targets.join(", ").replaceAll(">", " → "));
}

/** `: n1, n5 | n2, n3, n4` if the cut has two sides; else nothing. */
function sidesOf(targets: readonly string[]): string {
  const links = targets.map((target) => target.split(">"));
  const [first = ""] = links[0] ?? [];
  const cutFrom = (node = ""): ReadonlySet<string> =>
    new Set(links.flatMap(([from = "", to = ""]) => (from === node ? [to] : to === node ? [from] : [])));
  const other = cutFrom(first);
  const own = cutFrom([...other][0]);
  const whole = [...own].every((node) => [...other].every((peer) => cutFrom(node).has(peer)));
  if (first === "" || !whole || [...own].some((node) => other.has(node))) return "";
  return `: ${[own, other].map((side) => [...side].toSorted().join(", ")).join(" | ")}`;
}

/**
 * Drop and stall: for at least `observationMs` bytes went into each cut link, and none came out.
 */
function confirmSilenced(links: readonly DirectedLink[], before: Sample, observationMs: number): Confirmation {
  const quiet = new Map<string, LinkReading>();
  const leaking = new Set<string>();
  return confirmLinks(links, (name, sample, link) => {
    const is = readLink(sample, link);
    if (is === null) return seenOnLink(false, noted("unseen"));
    const start = quiet.get(name) ?? is;
    if (hasCarried(start, is) && start.isExact && is.isExact) leaking.add(name);
    const isRefuted = leaking.has(name);
    if (start === is || start.delivered !== is.delivered) {
      quiet.set(name, is);
      return seenOnLink(false, { offered_bytes: 0, delivered_bytes: is.delivered - start.delivered }, { isRefuted });
    }
    const quietMs = Math.max(0, is.startedMs - start.endedMs);
    // Count the backlog since before the cut: a proxy that stops reading accepts bytes only once.
    const was = readLink(before, link) ?? is;
    const piledUp = is.offered - is.delivered - (was.offered - was.delivered);
    const offered = Math.max(is.offered - start.offered, piledUp);
    const confirmed = !isRefuted && offered > 0 && quietMs >= observationMs;
    const extra = { quiet_ms: Math.round(quietMs) };
    return seenOnLink(confirmed, { offered_bytes: offered, delivered_bytes: 0, extra }, { isRefuted });
  });
}

/** Reset: the old connections ended, and a new attempt by the cut node was refused. */
function confirmReset(links: readonly DirectedLink[], before: Sample): Confirmation {
  const refused = new Set<string>();
  const ended = new Set<string>();
  const confirmation = confirmLinks(links, (name, sample) => {
    const open = sample.links.get(name)?.openConnections ?? null;
    if (open === 0) ended.add(name);
    else ended.delete(name);
    const attempt = sample.attempts.get(name);
    if (attempt === "refused") refused.add(name);
    const extra = {
      open_connections: [before.links.get(name)?.openConnections ?? null, open],
      attempt: refused.has(name) ? "refused" : (attempt ?? "not tried"),
    };
    return seenOnLink(open === 0 && refused.has(name), { refused: refused.has(name), extra });
  });
  const isDue = (name: string): boolean => ended.has(name) && !refused.has(name);
  return { ...confirmation, probes: () => ({ links: true, attempts: links.filter((link) => isDue(linkName(link))) }) };
}
