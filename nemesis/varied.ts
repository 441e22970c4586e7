// The preset `varied`. Faults can mask each other: frequent elections hide the bugs of a long-lived
// leader. So each seed first enables some kinds, modes, shapes and targets, and draws only those.
// This is swarm testing, after A. Groce, C. Zhang, E. Eide, Y. Chen and J. Regehr (ISSTA 2012).
import type { Random } from "../history/index.js";
import type { Draw, Role } from "./faults/definition.js";
import { faultKinds, type Fault, type FaultKind } from "./faults/index.js";
import { partitionShapes } from "./faults/partition-shapes.js";
import { cutModes } from "./faults/partitions.js";
import { again, type Card, type Place, type Timeless } from "./presets.js";

/** Targets within a group. The last two can take its majority. */
const roles: readonly Role[] = ["leader", "follower", "minority", "ring-neighbours", "majority"];

/** What a seed enables for the whole run. */
export interface Features extends Pick<Draw, "modes" | "shapes"> {
  readonly kinds: readonly FaultKind[];
  readonly roles: readonly Role[];
  /** From 0 (the mildest that can be confirmed) to 1 (the roughest that a group recovers from). */
  readonly roughness: number;
  /** Chance that a fault flaps. */
  readonly comesAndGoes: number;
  /** Chance that nodes are also stopped during a partition. */
  readonly struckWhileCut: number;
}

/** Draws a non-empty subset. */
function someOf<T>(random: Random, all: readonly T[], chance = 0.5): readonly T[] {
  const on = all.filter(() => random.chance(chance));
  return on.length > 0 ? on : [random.pick(all)];
}

/** With few kinds each one repeats often; with many they combine. */
const kindChances = [0.15, 0.3, 0.5] as const;

export function drawFeatures(random: Random, able: readonly FaultKind[]): Features {
  const chance = random.pick(kindChances);
  const drawn = someOf(random.fork("kinds"), able, chance);
  const excluded = new Set(drawn.flatMap((kind) => Object.keys(faultKinds[kind].excludes ?? {})));
  const kinds = drawn.filter((kind) => !excluded.has(kind));
  return {
    kinds,
    modes: someOf(random.fork("modes"), cutModes),
    shapes: someOf(random.fork("shapes"), partitionShapes),
    roles: someOf(random.fork("roles"), roles),
    roughness: random.fork("roughness").unit(),
    comesAndGoes: random.fork("comes and goes").pick([0, 0, 0.5]),
    struckWhileCut: random.fork("struck while cut").pick([0, 0.5]),
  };
}

/** Kinds that a group recovers from. */
export const variedKinds = (Object.keys(faultKinds) as FaultKind[]).filter(
  (kind) => faultKinds[kind].draw !== undefined,
);

/** How far one fault may differ from the seed's roughness. */
const spread = 0.2;

function drawOf({ group, random }: Place, features: Features): Draw {
  return {
    group,
    random,
    modes: features.modes,
    shapes: features.shapes,
    between: (mild, rough) => {
      const share = Math.min(1, Math.max(0, features.roughness + spread * (2 * random.unit() - 1)));
      return Math.round(mild + share * (rough - mild));
    },
    target: (possible = roles) => {
      const on = possible.filter((role) => features.roles.includes(role));
      return { by: random.pick(on.length > 0 ? on : possible), group };
    },
  };
}

/** Features for kinds requested by name: all modes and shapes, but no majority as a target. */
export const namedFeatures = (random: Random, kinds: readonly FaultKind[]): Features => ({
  kinds,
  modes: cutModes,
  shapes: partitionShapes,
  roles: ["leader", "follower", "minority"],
  roughness: random.fork("roughness").unit(),
  comesAndGoes: 0,
  struckWhileCut: 0,
});

const stops = ["kill", "terminate", "pause"] as const;
/** Long enough for a cut to be seen on most links, too short for another leader. */
const struckAfterMs = 300;

/** Stops a random minority during a cut. It does not aim at the leader, which may be unknown. */
function strikeWhileCut({ group, random, atMs, forMs }: Place, { kinds }: Features): readonly Fault[] {
  const on = stops.filter((kind) => kinds.includes(kind));
  if (on.length === 0) return [];
  const timed = { at_ms: atMs + struckAfterMs, for_ms: Math.round(forMs / 2), glitch: true };
  return [{ kind: random.pick(on), target: { by: "minority", group }, ...timed }];
}

/** One card for each enabled kind. */
export function variedCards(features: Features): readonly Card[] {
  return features.kinds.flatMap((kind): Card[] => {
    const { draw: drawFields, comesAndGoes } = faultKinds[kind];
    if (drawFields === undefined) return [];
    const draw: Card["draw"] = (place) => {
      const { random, atMs, forMs } = place;
      const timeless = { kind, ...drawFields(drawOf(place, features)) } as Timeless;
      if (comesAndGoes === true && random.chance(features.comesAndGoes)) return again(() => timeless)(place);
      const alone = [{ ...timeless, at_ms: atMs, for_ms: forMs }];
      const isStruck = kind === "partition" && random.chance(features.struckWhileCut);
      return isStruck ? [...alone, ...strikeWhileCut(place, features)] : alone;
    };
    return [{ presets: ["varied"], essential: false, kind, draw }];
  });
}
