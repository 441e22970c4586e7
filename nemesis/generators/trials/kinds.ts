// The families that give every kind of fault its share.
//
// Sequences and aimed crashes use only a few kinds, and prefer the cheap ones. But a bug may wait behind any other, such
// as an orderly stop or a narrow link. So these families go through all kinds in turn. They take the kinds from the
// registry by their layer, and let each draw its own fields, so a new kind or one of the user's needs no change here.
// `explore.test.ts` fails if a kind is never drawn.
import { itemAt } from "../../../history/index.js";
import { damageModes } from "../../faults/damage-file.js";
import type { FaultDefinition, Layer } from "../../faults/definition.js";
import { builtInKinds, type Fault, type PartitionShape, type Target } from "../../faults/index.js";
import { partitionShapes, shapeNamed } from "../../faults/partition-shapes.js";
import { logUniform } from "../distributions.js";
import { pacedFor } from "../paced/common.js";
import { drawFileDamage, drawMinority } from "../paced/damage.js";
import { singleFault, type Features } from "../timetable/templates.js";
import { isVaried } from "../timetable/varied.js";
import { hasMinority, inTurn, type Family, type TrialContext } from "./family.js";

/** The kinds that need disks of a special sort, and so have a family of their own. */
const diskLimitKinds = ["disk-full", "disk-slow"];

/** A fault of links is confirmed by the bytes that it holds back, which takes up to this long. */
const linkFaultMs = 1_500;

/** A length between a brief hiccup and an outage that outlasts an election. Short ones are more likely. */
const drawLengthMs = ({ limits, random }: TrialContext): number =>
  Math.min(limits.timeLimitMs, Math.ceil(limits.electionTimeoutMs * logUniform(random, 0.1, 2)));

/** One fault of the kind, whose definition draws its target and its fields. */
function faultOfKind(kind: string | undefined, context: TrialContext, features: Features = {}): readonly Fault[] {
  if (kind === undefined) return [];
  const { limits, group, random, series } = context;
  const { kinds, adminActions } = limits;
  const forMs = drawLengthMs(context);

  const slot = { kinds, adminActions, group: group.group, members: group.members, atMs: 0, forMs, random, series };
  const drawn = singleFault(kind, features).draw(slot);
  return drawn.map((fault) => ({ ...fault, ...pacedFor(forMs) }));
}

/**
 * Makes a fault of links a sequence of one step, which keeps to its time. A single fault would wait for up to ten
 * seconds if the system sends too little for it to show.
 */
const asStep = ({ series, limits }: TrialContext, fault: Fault): Fault => ({
  ...fault,
  series,
  start_ms: 0,
  for_ms: Math.min(limits.timeLimitMs, Math.max(linkFaultMs, fault.for_ms)),
});

/** The built-in kinds of a layer that need no preparation, without those that have a family of their own. */
function plainKindsOf(layer: Layer): readonly string[] {
  const hasOwnFamily = ({ kind }: FaultDefinition): boolean => kind === "partition" || diskLimitKinds.includes(kind);
  return [...builtInKinds.values()]
    .filter((definition) => definition.layer === layer && isVaried(definition) && !hasOwnFamily(definition))
    .map(({ kind }) => kind);
}

/** Kills, pauses and limits the processes of a node. */
export const faultOfProcesses: Family["draw"] = (context) =>
  faultOfKind(inTurn([...plainKindsOf("processes"), "pause-program", "slow-call"], context), context);

/** Lets clients die, or repeat their requests. */
export const faultOfClients: Family["draw"] = (context) =>
  faultOfKind(inTurn(plainKindsOf("clients"), context), context);

/** Makes the links of a node slow, narrow, lossy or short-lived. */
export const faultOfLinks: Family["draw"] = (context) =>
  faultOfKind(inTurn(plainKindsOf("links"), context), context).map((fault) => asStep(context, fault));

export const fullOrSlowDisk: Family["draw"] = (context) => faultOfKind(inTurn(diskLimitKinds, context), context);

/** The kinds that the system or the test has made with `defineFault`. */
export function faultOfUser(context: TrialContext): readonly Fault[] {
  const userKinds = [...context.limits.kinds.keys()].filter((kind) => !builtInKinds.has(kind));
  return faultOfKind(inTurn(userKinds, context), context);
}

/** The shapes that leave a majority in touch with each other. A system that needs survivors gets only these. */
const shapesWithMajority: readonly PartitionShape[] = ["isolate-one", "isolate-leader", "minority-third"];

/** A partition of each shape in turn, also the partial ones, in which two nodes reach each other only through a third. */
export function partitionOfAnyShape(context: TrialContext): readonly Fault[] {
  const shape = inTurn(context.limits.system.needsSurvivor === true ? shapesWithMajority : partitionShapes, context);
  if (shape === undefined || context.group.members.length < shapeNamed(shape).minMembers) return [];

  // The partition must outlast an election timeout, or no node would react to it.
  const forMs = Math.ceil(context.limits.electionTimeoutMs * logUniform(context.random, 1.2, 2.5));
  return faultOfKind("partition", context, { shapes: [shape] }).map((fault) =>
    asStep(context, { ...fault, for_ms: forMs }),
  );
}

/** The leader, a follower and the whole group, in the order in which they take turns. */
function targetsOf({ group: { group, members } }: TrialContext): readonly Target[] {
  return [
    { by: "leader", group },
    { by: "follower", group },
    { by: "name", nodes: members },
  ];
}

/**
 * Stops nodes with the system's own signal. A node then runs code that no kill reaches: it hands its leadership over,
 * answers its last requests, and often writes a snapshot. The family `restarts` stops all nodes in this way.
 */
export function orderlyStop(context: TrialContext): readonly Fault[] {
  const target = itemAt(targetsOf(context), context.turn % 2);
  // Half of the nodes start again at once, while the others still take over from them.
  const forMs = context.random.chance(0.5) ? 1 : drawLengthMs(context);
  return [{ kind: "terminate", ...pacedFor(forMs), target }];
}

/**
 * Cuts the power at a random time. If one node loses it, the others must not be able to hide what it has lost. So some
 * of them fall behind first, and the rest return last.
 */
export function powerCut(context: TrialContext): readonly Fault[] {
  const { random, group, limits } = context;
  const wholeGroup = { by: "name", nodes: group.members } as const;
  if (context.turn % 4 === 3) return [{ kind: "unsynced-names", ...pacedFor(1), target: wholeGroup }];

  const target = itemAt(targetsOf(context), context.turn % 4);
  const hasPeersBehind = target.by !== "name" && hasMinority(context) && limits.system.needsSurvivor !== true;
  const peers = hasPeersBehind ? { behind_ms: random.integer(200, 600) } : {};
  const disk = random.pick([
    { hang_ms: 400 },
    { unsynced: "drop" },
    { unsynced: "zero" },
    { unsynced: "tear" },
  ] as const);
  return [{ kind: "power-cut", ...pacedFor(1), target, ...peers, ...disk }];
}

/** Shrinks the group to one member, or adds a spare node to it. */
export function resizedGroup(context: TrialContext, kind: "member-shrink" | "member-add"): readonly Fault[] {
  const { group } = context.group;
  const by = kind === "member-add" ? "spare" : context.random.pick(["leader", "follower"] as const);
  return hasMinority(context) ? [{ kind, ...pacedFor(drawLengthMs(context)), target: { by, group } }] : [];
}

/** A trial of damage has this many faults of files, because most damage hits nothing that a node reads again. */
const damagesPerTrial = 3;

/**
 * Damages the files of one node or takes its whole disk, and then stops the leader, which gives that node a chance to
 * lead. A correct node repairs its data or refuses to serve.
 */
export function lastingDamage(context: TrialContext): readonly Fault[] {
  const { limits, group, random } = context;
  const [node] = hasMinority(context) ? drawMinority(group, limits, random) : [];
  const kind = inTurn(["damage-file", "wipe-disk", "latent-error"] as const, context);
  if (node === undefined || kind === undefined) return [];

  const canDamage = kind !== "damage-file" || limits.system.toleratesDamage === true;
  if (!canDamage || !limits.capabilities[kind].able) return [];

  const modes = random.shuffle(damageModes).slice(0, damagesPerTrial);
  const damages: readonly Fault[] =
    kind === "damage-file"
      ? modes.map((how) => drawFileDamage(node, { how }, limits, random))
      : [{ kind, ...pacedFor(1), target: { by: "name", nodes: [node] } }];
  if (limits.system.needsSurvivor === true || limits.system.electsLeaders === false) return damages;

  const forMs = Math.min(2 * limits.electionTimeoutMs, limits.timeLimitMs);
  return [...damages, { kind: "terminate", ...pacedFor(forMs), target: { by: "leader", group: group.group } }];
}
