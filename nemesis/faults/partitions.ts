// The fault `partition` cuts links between nodes. It finds the classic bugs of replication: two leaders at once, stale
// reads from a deposed one, and acknowledged writes that are lost when the sides meet again.
//
// A link is one direction between two nodes, written "n1>n2", and runs through a proxy. The `shape` says which links
// are cut (`partition-shapes.ts`), and the `mode` what happens to their bytes:
//
//   reset   connections end, and new ones are refused   confirmed by a refused test connection
//   drop    bytes are discarded                         confirmed when bytes go in, and none come out
//   stall   bytes are held, and arrive after the heal   confirmed in the same way
//
// The heal is confirmed when each link delivers bytes again.
import * as v from "valibot";
import { linkName, nodeNamePattern, partOf, type CutMode, type DirectedLink } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Sample } from "./observe.js";
import { planLinkFault, type PlannedFault } from "./planning.js";
import { resolveGroup, resolveLeader } from "./targets.js";
import type { ClusterView } from "./view.js";
import { confirmFlowing, confirmLinks, noted, seenOnLink, type Confirmation } from "./confirmation.js";
import { type FaultDefinition } from "./definition.js";
import { group, names, object, oneOf, type Frozen } from "./fields.js";
import { customLinks, needsLeader, partitionShapes, shapeLinks, type PartitionShape } from "./partition-shapes.js";
import { hasCarried, readLink, type LinkReading } from "./shaping.js";

/**
 * Two texts for each mode. `bytes` says in docs/faults.md what happens to the bytes, and `description` is used where a
 * report describes the faults around a violation.
 */
export const modes = {
  reset: { bytes: "Open connections end, and new ones are refused.", description: "which ends connections" },
  drop: {
    bytes: "Bytes vanish without an error. The connection ends when the fault ends.",
    description: "which discards messages",
  },
  stall: {
    bytes: "Bytes are held back, and arrive late when the fault ends.",
    description: "which holds messages back",
  },
} as const satisfies Readonly<Record<CutMode, unknown>>;
export const cutModes = Object.keys(modes) as readonly CutMode[];

/** The fields of a partition inside one group. */
export const cutInGroup = (shape: PartitionShape, mode: CutMode, group = 0) =>
  ({ shape, mode, group, scope: "group" }) as const;

const notALink = ({ input }: v.BaseIssue<unknown>): string =>
  `${JSON.stringify(input)} is not a directed link: expected two different nodes as in "n1>n2"`;
const directedLink = v.pipe(
  v.string(notALink),
  v.regex(new RegExp(`^${nodeNamePattern}>${nodeNamePattern}$`), notALink),
  v.check((link) => new Set(link.split(">")).size === 2, notALink),
);

export const directedLinks = v.pipe(
  names('directed links as in ["n1>n2"]', directedLink),
  v.description("Directed links: n1>n2 is what n1 sends to n2."),
);

const sharedFields = { kind: v.literal("partition") };
const shaped = object({
  ...sharedFields,
  shape: oneOf(partitionShapes),
  mode: oneOf(cutModes),
  group,
  // With "all", the shape is applied to all nodes of the cluster, and not only to the members of the group.
  scope: oneOf(["group", "all"]),
});
const custom = object({
  ...sharedFields,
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
  // A lasting change of members may have left the group smaller than it was when the fault was drawn.
  if (members.length < 2) return { type: "void", reason: "the group has only one member", transient: false };

  const links = shapeLinks(fault.shape, members, leader.type === "found" ? leader.value : null, random);
  return planCut(links, fault.mode, view);
}

export const partition: FaultDefinition<Partition> = {
  kind: "partition",
  schema,
  description:
    "Cuts links between nodes. The field `shape` says which links, and `mode` says what happens to their bytes. See [shapes of partitions](faults.md#shapes-of-partitions).",
  confirmedOn:
    "bytes have gone into each cut link for a while, and none have come out. In the mode `reset`, the old connections of each cut link must have ended, and a new one must have been refused",
  confirmedOff: "each cut link delivers bytes again",
  tests: ["partitions"],
  begins({ shape, mode }, targets) {
    const cut = shape === "custom" ? describeCustomCut(targets) : describeShapedCut(shape, targets);
    return `a partition (${cut}), ${modes[mode].description}`;
  },
  ends: ({ mode }) =>
    mode === "stall" ? "The partition ends: what it held back arrives now, late" : "The partition ends",
  layer: "links",
  needs: ["cut-reset", "cut-drop", "cut-stall"],
  needsOf: ({ mode }) => [`cut-${mode}`],
  title: ({ shape, mode }) => `partition ${shape}, ${mode}`,
  phrase: (faults, { messages, lasting }) =>
    `${faults.every(({ mode }) => mode === "stall") ? "held back" : "blocked"} ${messages} ${lasting}`,
  worksWithoutLoad: true,
  outage: "cut",
  takesAway: "link",
  plan: (fault, view, random) =>
    fault.shape === "custom" ? planCut(customLinks(fault.links), fault.mode, view) : planShaped(fault, view, random),
  canFlap: true,
  unseatsLeader: ({ shape }) => shape === "isolate-leader",
  draw: ({ group, shape, mode }) => ({ shape: shape(), mode: mode(), group, scope: "group" }),
};

/** Plans the cut of these links. */
export function planCut(wanted: readonly DirectedLink[], mode: CutMode, view: ClusterView): PlannedFault {
  // The steps of an exact sequence are faults that overlap (`../executors/exact-sequence.ts`). An earlier step may have
  // cut some of these links already, so a step cuts only the others.
  const links = view.isForStep === true ? wanted.filter((link) => !view.busyLinks.has(linkName(link))) : wanted;
  return planLinkFault(links, view, {
    begin: (cluster) => partOf(cluster, "links").cut(links, mode),
    end: (cluster) => partOf(cluster, "links").heal(links),
    // A cut by reset is confirmed by a refused test connection, which works on a link without traffic too.
    isSeenOnUnusedLinks: (healed) => mode === "reset" && !healed,
    confirmOn: ({ last, observationMs }) =>
      mode === "reset" ? confirmReset(links, last) : confirmSilenced(links, last, observationMs),
    confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal),
  });
}

/** More links than this are only counted in a description. */
const maxListedLinks = 12;

/** For example "isolate one: n1 | n2, n3". */
function describeShapedCut(shape: PartitionShape, targets: readonly string[]): string {
  const name = shape.replaceAll("-", " ");
  const sides = describeSides(targets);
  return sides === null ? name : `${name}: ${sides}`;
}

/** Names the two sides if all links are cut in both directions, and otherwise lists the links. */
function describeCustomCut(targets: readonly string[]): string {
  const reversed = (link: string): string => link.split(">").toReversed().join(">");
  const isMutual = targets.every((link) => targets.includes(reversed(link)));
  const sides = isMutual ? describeSides(targets) : null;
  if (sides !== null) return sides;

  return targets.length > maxListedLinks ? `${targets.length} links` : targets.join(", ").replaceAll(">", " → ");
}

/** For example "n1, n5 | n2, n3, n4". Returns null if the cut links do not form two sides. */
function describeSides(targets: readonly string[]): string | null {
  const links = targets.map((target) => target.split(">"));
  const [firstNode = ""] = links[0] ?? [];
  if (firstNode === "") return null;

  /** The nodes from which this one is cut off, in either direction. */
  function cutOffFrom(node = ""): readonly string[] {
    const peers = new Set<string>();
    for (const [from = "", to = ""] of links) {
      if (from === node) peers.add(to);
      else if (to === node) peers.add(from);
    }
    return [...peers];
  }

  // If there are two sides, the right one is all that the first node cannot reach, and the left one is all that a node
  // of the right side cannot reach.
  const right = cutOffFrom(firstNode);
  const left = cutOffFrom(right[0]);
  const isComplete = left.every((node) => right.every((peer) => cutOffFrom(node).includes(peer)));
  const sidesOverlap = left.some((node) => right.includes(node));
  if (!isComplete || sidesOverlap) return null;

  return `${left.toSorted().join(", ")} | ${right.toSorted().join(", ")}`;
}

/** Confirms a cut by `drop` or `stall`: for at least `observationMs`, bytes went into each link, and none came out. */
function confirmSilenced(links: readonly DirectedLink[], before: Sample, observationMs: number): Confirmation {
  /** For each link, the reading since which it has delivered nothing. */
  const quietSince = new Map<string, LinkReading>();
  /** The links that some byte has both entered and left since the cut, which proves that they are not cut. */
  const leaking = new Set<string>();

  return confirmLinks(links, (name, sample, link) => {
    const current = readLink(sample, link);
    if (current === null) return seenOnLink(false, noted("unseen"));

    const start = quietSince.get(name) ?? current;
    if (hasCarried(start, current) && start.isExact && current.isExact) leaking.add(name);
    const isRefuted = leaking.has(name);

    // The quiet time begins with the first reading, and anew whenever bytes that were under way arrive.
    const delivered = current.delivered - start.delivered;
    if (start === current || delivered !== 0) {
      quietSince.set(name, current);
      return seenOnLink(false, { offered_bytes: 0, delivered_bytes: delivered }, { isRefuted });
    }

    // A proxy that stalls a link soon stops reading from it. So its count of offered bytes may grow only once, even
    // before the first reading here. That is why the growth of the backlog (offered minus delivered) since before the
    // cut also counts as offered bytes.
    const beforeCut = readLink(before, link) ?? current;
    const backlogGrowth = current.offered - current.delivered - (beforeCut.offered - beforeCut.delivered);
    const offered = Math.max(current.offered - start.offered, backlogGrowth);

    const quietMs = Math.max(0, current.startedMs - start.endedMs);
    const confirmed = !isRefuted && offered > 0 && quietMs >= observationMs;
    const extra = { quiet_ms: Math.round(quietMs) };
    return seenOnLink(confirmed, { offered_bytes: offered, delivered_bytes: 0, extra }, { isRefuted });
  });
}

/** Confirms a cut by `reset`: the old connections of each link have ended, and a new one was refused. */
function confirmReset(links: readonly DirectedLink[], before: Sample): Confirmation {
  /** The links that have refused a test connection. */
  const refused = new Set<string>();
  /** The links that had no open connection in the latest sample. */
  const withoutConnections = new Set<string>();

  const confirmation = confirmLinks(links, (name, sample) => {
    const open = sample.links.get(name)?.openConnections ?? null;
    if (open === 0) withoutConnections.add(name);
    else withoutConnections.delete(name);

    const attempt = sample.attempts.get(name);
    if (attempt === "refused") refused.add(name);

    const extra = {
      open_connections: [before.links.get(name)?.openConnections ?? null, open],
      attempt: refused.has(name) ? "refused" : (attempt ?? "not tried"),
    };
    return seenOnLink(open === 0 && refused.has(name), { refused: refused.has(name), extra });
  });

  // A test connection is costly, so it is tried only once the old connections have ended, and until one is refused.
  const needsAttempt = (link: DirectedLink): boolean =>
    withoutConnections.has(linkName(link)) && !refused.has(linkName(link));
  return { ...confirmation, probes: () => ({ links: true, attempts: links.filter(needsAttempt) }) };
}
