// The families that give every kind of fault its share.
//
// Sequences and aimed crashes use only a few kinds, and prefer the cheap ones. But a bug may wait behind any other,
// such as an orderly stop or a narrow link. So these families go through all kinds in turn. They take the kinds from
// the registry by their layer, and let each draw its own fields, so a new kind or one of the user's needs no change
// here. `../draw/explore.test.ts` fails if a kind is never drawn.
import { itemAt } from "../../history/index.js";
import type { FaultDefinition, Layer } from "../faults/definition.js";
import { builtInKinds, type PartitionShape, type Target } from "../faults/index.js";
import { partitionShapes, shapeNamed } from "../faults/partition-shapes.js";
import type { Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { hasMinority, inTurn, single, type DrawSequences, type TrialContext } from "./common/family.js";
import { drawFault, type Features } from "./kinds.js";
import { stopsDuringStart } from "./transitions.js";
import { isVaried } from "./varied.js";

/** The kinds that need disks of a special sort, and so have a family of their own. */
const diskLimitKinds = ["disk-full", "disk-slow"];

/** A fault of links is confirmed by the bytes that it holds back, which takes up to this long. */
const linkFaultMs = 1_500;

/** A length between a brief hiccup and an outage that outlasts an election. Short ones are more likely. */
export const drawLengthMs = ({ limits, random }: TrialContext): number =>
  Math.min(limits.timeLimitMs, Math.ceil(limits.electionTimeoutMs * logUniform(random, 0.1, 2)));

/** One fault of the kind, whose definition draws its target and its fields. */
function faultOfKind(kind: string | undefined, context: TrialContext, features: Features = {}): readonly Sequence[] {
  if (kind === undefined) return [];

  const forMs = drawLengthMs(context);
  return drawFault(kind, features, context).map((fault) => single({ ...fault, for_ms: forMs }));
}

/**
 * Makes a fault of links keep to its time, which is at least `minMs`. It would otherwise wait for up to ten
 * seconds if the system sends too little for it to show.
 */
const exactly = ({ limits }: TrialContext, { steps }: Sequence, minMs = 0): Sequence => ({
  exact: true,
  steps: steps.map((step) => ({
    ...step,
    for_ms: Math.min(limits.timeLimitMs, Math.max(linkFaultMs, minMs, step.for_ms)),
  })),
});

/** The built-in kinds of a layer that need no preparation, without those that have a family of their own. */
function plainKindsOf(layer: Layer): readonly string[] {
  const hasOwnFamily = ({ kind }: FaultDefinition): boolean => kind === "partition" || diskLimitKinds.includes(kind);
  return [...builtInKinds().values()]
    .filter((definition) => definition.layer === layer && isVaried(definition) && !hasOwnFamily(definition))
    .map(({ kind }) => kind);
}

/** Kills, pauses and limits the processes of a node. */
export const faultOfProcesses: DrawSequences = (context) =>
  faultOfKind(inTurn([...plainKindsOf("processes"), "pause-program", "slow-call"], context), context);

/** Lets clients die, or repeat their requests. */
export const faultOfClients: DrawSequences = (context) =>
  faultOfKind(inTurn(plainKindsOf("clients"), context), context);

/** Makes the links of a node slow, narrow, lossy or short-lived. */
export const faultOfLinks: DrawSequences = (context) =>
  faultOfKind(inTurn(plainKindsOf("links"), context), context).map((sequence) => exactly(context, sequence));

export const fullOrSlowDisk: DrawSequences = (context) => faultOfKind(inTurn(diskLimitKinds, context), context);

/** The kinds that the system or the test has made with `defineFault`. */
export function faultOfUser(context: TrialContext): readonly Sequence[] {
  const userKinds = [...context.limits.kinds.keys()].filter((kind) => !builtInKinds().has(kind));
  return faultOfKind(inTurn(userKinds, context), context);
}

/** The shapes that leave a majority in touch with each other. A system that needs survivors gets only these. */
const shapesWithMajority: readonly PartitionShape[] = ["isolate-one", "isolate-leader", "minority-third"];

/**
 * A partition of each shape in turn, also the partial ones, in which two nodes reach each other only through a third.
 */
export function partitionOfAnyShape(context: TrialContext): readonly Sequence[] {
  const shape = inTurn(context.limits.system.needsSurvivor === true ? shapesWithMajority : partitionShapes, context);
  if (shape === undefined || context.group.members.length < shapeNamed(shape).minMembers) return [];

  // The partition must outlast an election timeout, or no node would react to it.
  const forMs = Math.ceil(context.limits.electionTimeoutMs * logUniform(context.random, 1.2, 2.5));
  return faultOfKind("partition", context, { shapes: [shape] }).map((sequence) => exactly(context, sequence, forMs));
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
export function orderlyStop(context: TrialContext): readonly Sequence[] {
  const target = itemAt(targetsOf(context), context.turn % 2);
  // Half of the nodes start again at once, while the others still take over from them.
  const forMs = context.random.chance(0.5) ? 1 : drawLengthMs(context);
  const stop = single({ kind: "terminate", for_ms: forMs, target });
  return context.turn % 2 === 0 ? [stop] : [stop, ...stopsDuringStart(context)];
}

/**
 * Cuts the power at a random time. If one node loses it, the others must not be able to hide what it has lost. So some
 * of them fall behind first, and the rest return last.
 */
export function powerCut(context: TrialContext): readonly Sequence[] {
  const { random, group, limits } = context;
  const wholeGroup = { by: "name", nodes: group.members } as const;
  if (context.turn % 4 === 3) return [single({ kind: "unsynced-names", for_ms: 1, target: wholeGroup })];

  const target = itemAt(targetsOf(context), context.turn % 4);
  const hasPeersBehind = target.by !== "name" && hasMinority(context) && limits.system.needsSurvivor !== true;
  const peers = hasPeersBehind ? { behind_ms: random.integer(200, 600) } : {};
  const disk = random.pick([
    { hang_ms: 400 },
    { unsynced: "drop" },
    { unsynced: "zero" },
    { unsynced: "tear" },
  ] as const);
  return [single({ kind: "power-cut", for_ms: 1, target, ...peers, ...disk })];
}
