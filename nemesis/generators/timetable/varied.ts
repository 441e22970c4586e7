// The preset `varied`. Faults can mask each other: frequent elections hide the bugs of a long-lived
// leader. So each seed first enables some kinds, modes, shapes and targets, and draws only those.
// This is swarm testing, after A. Groce, C. Zhang, E. Eide, Y. Chen and J. Regehr (ISSTA 2012).
import type { Random } from "../../../common/index.js";
import { again, one, type Template, type Slot } from "./templates.js";
import type { FaultDefinition, Role } from "../../faults/definition.js";
import type { Fault } from "../../faults/index.js";
import { partitionShapes } from "../../faults/partition-shapes.js";
import { cutModes } from "../../faults/partitions.js";

/** Targets within a group. The last two can take its majority. */
const roles: readonly Role[] = ["leader", "follower", "minority", "ring-neighbours", "majority"];

export type Enabled = Readonly<ReturnType<typeof drawEnabled>>;

/** Draws a non-empty subset. */
function someOf<T>(random: Random, all: readonly T[], chance = 0.5): readonly T[] {
  const on = all.filter(() => random.chance(chance));
  return on.length > 0 || all.length === 0 ? on : [random.pick(all)];
}

/** With few kinds each one repeats often; with many they combine. */
const kindChances = [0.15, 0.3, 0.5] as const;

export const isVaried = ({ draw, onlyByName }: FaultDefinition): boolean => draw !== undefined && onlyByName !== true;

/** What a seed enables for the whole run. */
export function drawEnabled(random: Random, able: readonly FaultDefinition[]) {
  const chance = random.pick(kindChances);
  const drawn = someOf(random.fork("kinds"), able.filter(isVaried), chance);
  const excluded = new Set(drawn.flatMap(({ excludes = {} }) => Object.keys(excludes)));
  return {
    kinds: drawn.filter(({ kind }) => !excluded.has(kind)),
    modes: someOf(random.fork("modes"), cutModes),
    shapes: someOf(random.fork("shapes"), partitionShapes),
    roles: someOf(random.fork("roles"), roles),
    roughness: random.fork("roughness").unit(),
    /** Chance that a fault flaps. */
    canFlap: random.fork("comes and goes").pick([0, 0, 0.5]),
    /** Chance that nodes are also stopped during a partition. */
    stopsWhileCut: random.fork("struck while cut").pick([0, 0.5]),
  };
}

const stops = ["kill", "terminate", "pause"] as const;
/** Long enough for a cut to be seen on most links, too short for another leader. */
const stopAfterMs = 300;

/** Stops a random minority during a cut. It does not target the leader, which may be unknown. */
function stopWhileCut({ group, random, atMs, forMs }: Slot, { kinds }: Enabled): readonly Fault[] {
  const on = stops.filter((stop) => kinds.some(({ kind }) => kind === stop));
  if (on.length === 0) return [];
  const timed = { at_ms: atMs + stopAfterMs, for_ms: Math.round(forMs / 2), glitch: true };
  return [{ kind: random.pick(on), target: { by: "minority", group }, ...timed }];
}

/** One template for each enabled kind. */
export const variedTemplates = (enabled: Enabled): readonly Template[] =>
  enabled.kinds.map(({ kind, canFlap }) => ({
    kind,
    draw: (slot) => {
      const template = one(kind, enabled);
      if (canFlap === true && slot.random.chance(enabled.canFlap)) return again(template).draw(slot);
      const isStopped = kind === "partition" && slot.random.chance(enabled.stopsWhileCut);
      return [...template.draw(slot), ...(isStopped ? stopWhileCut(slot, enabled) : [])];
    },
  }));
