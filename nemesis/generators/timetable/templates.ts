// A *template* draws one disturbance of one group of replicas, such as "kill the leader" or "a partition that flaps".
// It fills a *slot*, the stretch of a fixed schedule that `slots.ts` gives it. The definition of each kind of fault has
// a function `draw` for that kind's fields. So a template only chooses the kinds, their times, and the modes, shapes
// and targets that `draw` may pick from.
import type { CapabilityName, CutMode, NodeName } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import { confirmationMs } from "../../check-schedule.js";
import { repeated } from "../../compositions.js";
import { singleNodeRoles, type Draw, type Role } from "../../faults/definition.js";
import { definitionOf, type Fault, type FaultKinds, type PartitionShape } from "../../faults/index.js";
import { partitionShapes } from "../../faults/partition-shapes.js";
import { cutModes } from "../../faults/partitions.js";

/** The part of a fixed schedule that one template fills. */
export interface Slot {
  /** All kinds of faults that are loaded, by name. */
  readonly kinds: FaultKinds;
  /** The admin actions that the system offers. */
  readonly adminActions?: Draw["adminActions"] | undefined;
  /** How wrong a clock may be, if the system says so. */
  readonly clockTolerance?: Draw["clockTolerance"];
  /** The group to disturb. */
  readonly group: number;
  readonly members: readonly NodeName[];
  /** The start of the slot, since the load began. */
  readonly atMs: number;
  /** The length of the slot. */
  readonly forMs: number;
  /** How long a fault must last, unless it is marked as a `glitch`, which is short on purpose. At most `forMs`. */
  readonly shortestMs?: number;
  readonly random: Random;
  /** A unique name, for faults that belong together as one `series`. */
  readonly series: string;
}

export type DrawFaults = (slot: Slot) => readonly Fault[];

export interface Template {
  /** The main kind of fault that the template draws. */
  readonly kind: string;
  readonly draw: DrawFaults;
  /** Every schedule that has room gets an essential template. The other templates take turns. */
  readonly essential?: true;
  /** A closing template is drawn only for the last slot of a group, and only if the group has at least five slots. */
  readonly closing?: true;
  /**
   * A late template may fill any slot, but also comes last in one group if possible. A later election would repair the
   * harm that it does, and so hide a bug.
   */
  readonly late?: true;
  /** The further kinds of faults that the template draws. */
  readonly otherKinds?: readonly string[];
  /** What a cluster must be able to do besides what the kinds need. */
  readonly needs?: readonly CapabilityName[];
}

/** All kinds of faults that a template draws. */
export const kindsOf = (template: Template): readonly string[] => [template.kind, ...(template.otherKinds ?? [])];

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
function drawHelpersFor(slot: Slot, features: Features): Draw {
  const { group, members, random, adminActions = [], clockTolerance } = slot;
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

/** The template of one fault that fills the whole slot. Its kind draws its fields. */
export const singleFault = (kind: string, features: Features = {}): Template => ({
  kind,
  draw: (slot) => {
    const fields = definitionOf({ kind }, slot.kinds).draw?.(drawHelpersFor(slot, features));
    // The fields are those of the kind, which the compiler does not know here.
    return fields === undefined ? [] : [{ kind, ...fields, at_ms: slot.atMs, for_ms: slot.forMs } as Fault];
  },
});

/** The typical time to confirm the start and the end of one repetition. */
const confirmationPerRepeatMs = 900;
const minRepeats = 2;
const maxRepeats = 5;

/**
 * Turns the fault of a template on and off again and again, at the same targets. It repeats as often as fits into the
 * slot and the time that is reserved for its confirmations.
 */
export const flapping = (template: Template): Template => ({
  ...template,
  draw: (slot) => {
    const { random, atMs, forMs, series } = slot;
    const onMs = random.integer(150, 400);
    const offMs = random.integer(150, 400);
    const fittingRepeats = Math.floor((forMs + confirmationMs) / (onMs + offMs + confirmationPerRepeatMs));
    const times = Math.min(maxRepeats, Math.max(minRepeats, fittingRepeats));

    const timing = { at_ms: atMs, on_ms: onMs, off_ms: offMs, times };
    return template.draw(slot).flatMap((fault) => repeated(timing, () => fault, series));
  },
});
