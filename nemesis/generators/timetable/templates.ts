// A fault template draws one disturbance of one group. Each kind says how its fields are drawn, so a template only
// chooses the kinds, their times, and the features that they may draw from.
import type { CapabilityName, NodeName } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { confirmationMs } from "../../check-schedule.js";
import { repeated } from "../../compositions.js";
import { singleNodeRoles, type Draw, type Role } from "../../faults/definition.js";
import { definitionOf, type Fault, type FaultKinds, type PartitionShape } from "../../faults/index.js";
import { partitionShapes } from "../../faults/partition-shapes.js";
import { cutModes } from "../../faults/partitions.js";

/** The part of a fixed schedule that one template fills. */
export interface Slot {
  readonly kinds: FaultKinds;
  readonly adminActions?: Draw["adminActions"] | undefined;
  readonly clockTolerance?: Draw["clockTolerance"];
  /** The group that it disturbs. */
  readonly group: number;
  readonly members: readonly NodeName[];
  readonly atMs: number;
  readonly forMs: number;
  /** How long a fault must last unless it is a glitch. At most `forMs`. */
  readonly shortestMs?: number;
  readonly random: Random;
  /** A name for the faults that it draws, if they are a series. */
  readonly series: string;
}

export type DrawFaults = (slot: Slot) => readonly Fault[];

export interface Template {
  readonly kind: string;
  readonly draw: DrawFaults;
  /** Drawn for every schedule that has room; the others take turns. */
  readonly essential?: true;
  /** Drawn only as a group's last template, and only if the group has at least five. */
  readonly closing?: true;
  /** Drawn last in one group if possible, because a later election would repair its damage. */
  readonly late?: true;
  /** Other kinds that it draws. */
  readonly with?: readonly string[];
  /** What a cluster must be able to do besides what the kinds need. */
  readonly needs?: readonly CapabilityName[];
}

export const kindsOn = (template: Template): readonly string[] => [template.kind, ...(template.with ?? [])];

/** What a kind may draw from. By default: all modes, shapes and values, and one node as the target. */
export interface Features {
  readonly modes?: readonly ReturnType<Draw["mode"]>[];
  readonly shapes?: readonly PartitionShape[];
  readonly roles?: readonly Role[];
  /** From 0 (the mildest that can be confirmed) to 1 (the roughest that a group recovers from). */
  readonly roughness?: number;
}

/** How far one fault may differ from the roughness. */
const spread = 0.2;

function drawOf({ group, members, random, adminActions = [], clockTolerance }: Slot, features: Features): Draw {
  const { modes = cutModes, shapes = partitionShapes, roles = singleNodeRoles, roughness } = features;
  const choose = <T>(items: readonly T[]): T => (items.length === 1 ? items[0] : undefined) ?? random.pick(items);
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
      const share = Math.min(1, Math.max(0, roughness + spread * (2 * random.unit() - 1)));
      return Math.round(mild + share * (rough - mild));
    },
    target: (possible = roles) => {
      const on = roles.filter((role) => possible.includes(role));
      return { by: choose(on.length > 0 ? on : possible), group };
    },
  };
}

/** One fault, as its kind draws it, that fills the whole slot. */
export const one = (kind: string, features: Features = {}): Template => ({
  kind,
  draw: (slot) => {
    const fields = definitionOf({ kind }, slot.kinds).draw?.(drawOf(slot, features));
    // The fields are those of the kind, which the compiler does not know here.
    return fields === undefined ? [] : [{ kind, ...fields, at_ms: slot.atMs, for_ms: slot.forMs } as Fault];
  },
});

/** Typical time to confirm the start and end of one repetition. */
const repeatAllowanceMs = 900;
const maxRepeats = 5;

/** Repeats the fault of a template at the same targets, as often as fits into the slot and its reserve. */
export const again = (template: Template): Template => ({
  ...template,
  draw: (slot) => {
    const { random, atMs, forMs, series } = slot;
    const onMs = random.integer(150, 400);
    const offMs = random.integer(150, 400);
    const room = Math.floor((forMs + confirmationMs) / (onMs + offMs + repeatAllowanceMs));
    const timing = { at_ms: atMs, on_ms: onMs, off_ms: offMs, times: Math.min(maxRepeats, Math.max(2, room)) };
    return template.draw(slot).flatMap((fault) => repeated(timing, () => fault, series));
  },
});
