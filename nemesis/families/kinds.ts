// The families that draw only one kind of fault, and that have its name. They are what `--nemesis kill,partition`
// means, and most spaced presets are made of them.
//
// The definition of each kind has a function `draw` for that kind's fields. So such a family only chooses the length of
// the fault, and the modes, shapes and targets that `draw` may pick from. A kind may have several rows, such as a kill
// of the leader and a kill of a follower.
import type { CutMode } from "../../cluster/index.js";
import { itemAt } from "../../history/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { singleNodeRoles, type Draw, type Role } from "../faults/definition.js";
import { definitionOf, type Fault, type PartitionShape } from "../faults/index.js";
import { partitionShapes } from "../faults/partition-shapes.js";
import { cutModes } from "../faults/partitions.js";
import type { Sequence } from "../trial.js";
import { hasMinority, single, type ChosenFamily, type DrawSequences, type TrialContext } from "./common/family.js";
import { drawOutageMs } from "./common/spacing.js";
import { briefMs } from "./leader-changes.js";
import { installedExtensions } from "../../common/index.js";
import type { NemesisExtension } from "../extension.js";

/** What a kind may draw from. By default: all modes, shapes and values, and one node as the target. */
export interface Features {
  /** The modes in which links are cut. */
  readonly modes?: readonly CutMode[];
  /** The shapes of partitions. */
  readonly shapes?: readonly PartitionShape[];
  /** The targets, such as `leader` or `minority`. */
  readonly roles?: readonly Role[];
  /** How severe values such as a latency are: from 0, the mildest that can be confirmed, to 1, the worst. */
  readonly roughness?: number;
}

/** How far the severity of one fault may differ from the run's `roughness`, on the same scale from 0 to 1. */
const roughnessSpread = 0.2;

/** Builds the helpers with which a kind draws its fields, limited to these features. */
function drawHelpersFor({ limits, group: { group, members }, random }: TrialContext, features: Features): Draw {
  const { adminActions = [] } = limits;
  const { clockTolerance } = limits.system;
  const { modes = cutModes, shapes = partitionShapes, roles = singleNodeRoles, roughness } = features;
  // Unlike `random.pick`, this does not advance the random stream if there is no choice.
  const choose = <T>(items: readonly T[]): T => (items.length === 1 ? itemAt(items, 0) : random.pick(items));

  return {
    group,
    members,
    random,
    adminActions,
    clockTolerance,
    mode: () => choose(modes),
    shape: () => choose(shapes),
    between: (mild, rough) => {
      if (roughness === undefined) return random.integer(Math.min(mild, rough), Math.max(mild, rough));
      const severity = Math.min(1, Math.max(0, roughness + roughnessSpread * (2 * random.unit() - 1)));
      return Math.round(mild + severity * (rough - mild));
    },
    target: (rolesOfKind = roles) => {
      const allowedRoles = roles.filter((role) => rolesOfKind.includes(role));
      return { by: choose(allowedRoles.length > 0 ? allowedRoles : rolesOfKind), group };
    },
  };
}

/** Returns a list with one fault of the kind, or an empty list if the kind cannot draw its fields. */
export function drawFault(kind: string, features: Features, context: TrialContext): readonly Fault[] {
  const fields = definitionOf({ kind }, context.limits.kinds).draw?.(drawHelpersFor(context, features));
  // The fields are those of the kind, which the compiler does not know here.
  return fields === undefined ? [] : [{ kind, ...fields } as Fault];
}

/** A spaced family for groups of three or more. Its weight is that of a middling family of a hunt. */
export const spaced = (name: string, draw: DrawSequences): ChosenFamily => ({
  name,
  weight: 2,
  isSpaced: true,
  suits: hasMinority,
  draw,
});

/**
 * The family whose trials have one fault of this kind, which outlasts the time-outs of the clients and the elections.
 */
export const ofKind = (kind: string, features: Features = {}): ChosenFamily =>
  spaced(kind, (context) => {
    const forMs = drawOutageMs(context.limits, context.random);
    return drawFault(kind, features, context).map((fault) => single({ ...fault, for_ms: forMs }));
  });

/** One fault of this kind, at a target with one of these roles. */
export const targeting = (kind: string, ...roles: readonly Role[]): ChosenFamily => ofKind(kind, { roles });

/** One partition with one of these shapes and modes. Without modes, it may have any. */
export const partition = (shapes: readonly PartitionShape[], ...modes: readonly CutMode[]): ChosenFamily =>
  ofKind("partition", modes.length === 0 ? { shapes } : { shapes, modes });

/**
 * Cuts the power of all members, or of one. A single node would just fetch what it lost from the other members. So
 * `behind_ms` kills those too, in such an order that only the victim's disk can bring the last writes into the next
 * majority (nemesis/faults/peers.ts). `disk` says what the disk does:
 * - `works`: it loses all that was not synced.
 * - `hangs`: it first takes no writes for a while. That exposes a node that answers while its fsync is under way.
 * - `tears`: it keeps parts of what was not synced. That may hide a missing fsync, so it is a row of its own.
 */
const powerCut = (victim: "all" | "leader" | "follower", disk: "works" | "hangs" | "tears"): ChosenFamily =>
  spaced("power-cut", (context) => {
    const { limits, group, random } = context;
    const behindMs = Math.min(1_000, Math.ceil(drawOutageMs(limits, random) / 2));
    const targetFields =
      victim === "all" || !hasMinority(context)
        ? { target: { by: "name", nodes: group.members } as const }
        : { target: { by: victim, group: group.group }, behind_ms: behindMs };

    const unsynced = disk === "tears" ? "tear" : random.pick(["drop", "zero"] as const);
    const diskFields = disk === "hangs" ? { hang_ms: 400 } : ({ unsynced } as const);
    return [single({ kind: "power-cut", ...targetFields, ...diskFields, flush: false, for_ms: briefMs })];
  });

/**
 * A power cut that undoes the creations and renames of files whose folder was not synced. A single node would fetch
 * what it lost from the others, so all lose their power.
 */
const unsyncedNames = spaced("unsynced-names", ({ group }) => [
  single({ kind: "unsynced-names", target: { by: "name", nodes: group.members }, for_ms: briefMs }),
]);

/** The rows of one kind. */
export interface Variants {
  /** The rows under which most bugs show. They come first, and also work in a group of one or two. */
  readonly main: readonly ChosenFamily[];
  /** The first trial is drawn from this many rows at the beginning of `main`. By default, it is drawn from all. */
  readonly openingCount?: number;
  readonly further: readonly ChosenFamily[];
}

/** Cuts the leader off, and delivers its messages late, when it has been deposed. */
export const stalledLinksOfLeader = partition(["isolate-leader"], "stall");

/** With the mode `drop`, the leader takes longest to notice that it is deposed. */
export const partitions: Variants = {
  main: [stalledLinksOfLeader, partition(["isolate-leader"], "drop")],
  further: [
    partition(["isolate-one", "isolate-leader"], "reset"),
    partition(["halves", "isolate-one"]),
    partition(["majorities-ring"]),
    partition(["one-way-in", "one-way-out"]),
  ],
};

const stopsBy = (kind: string): Variants => ({
  main: [targeting(kind, "leader")],
  further: [targeting(kind, "minority", "follower")],
});
export const kills = stopsBy("kill");
export const pauses = stopsBy("pause");

export const powerCuts: Variants = {
  main: [powerCut("follower", "works"), powerCut("all", "works"), powerCut("follower", "hangs")],
  // A disk that hangs is synced first, so a run with only that cut could not show a missing fsync.
  openingCount: 2,
  further: [powerCut("leader", "tears"), powerCut("all", "hangs"), powerCut("leader", "hangs")],
};

const variantsByKind: ReadonlyMap<string, Variants> = new Map([
  ["partition", partitions],
  ["kill", kills],
  ["pause", pauses],
  ["terminate", stopsBy("terminate")],
  ["power-cut", powerCuts],
  ["unsynced-names", { main: [unsyncedNames], further: [] }],
]);

/** The targets of any other kind. A group of one gets only the first, and a group of two the first two. */
const plainRoles: readonly Role[] = ["leader", "follower", "minority"];

/** The rows that the name of a kind stands for. Throws an Error if the kind cannot be drawn. */
export function variantsOf(kind: string, { kinds }: ScheduleLimits): Variants {
  const variants = variantsByKind.get(kind);
  if (variants !== undefined) return variants;

  const ofExtensions = installedExtensions<NemesisExtension>().flatMap(({ families = [] }) => families);
  const family = ofExtensions.find(({ drawsKind }) => drawsKind === kind);
  if (family !== undefined) {
    const hasKind = ({ steps }: Sequence): boolean => steps.some((step) => step.kind === kind);
    return { main: [spaced(kind, (context) => family.draw(context).filter(hasKind).slice(0, 1))], further: [] };
  }

  const { draw, layer } = definitionOf({ kind }, kinds);
  if (draw === undefined)
    throw new Error(
      `--nemesis: ${kind}: --nemesis cannot choose this kind of fault by itself; list it under faults in a plan file`,
    );

  const plain = spaced(kind, (context) => {
    const size = context.group.members.length;
    return size === 1 && layer === "links" ? [] : targeting(kind, ...plainRoles.slice(0, size)).draw(context);
  });
  return { main: [plain], further: [] };
}
