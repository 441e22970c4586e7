// Turns the names of `--nemesis` into one list of families, and so into a nemesis.
//
// Each name has one meaning, whatever stands beside it. A preset stands for its families (`../presets.ts`), a family
// for itself as a hunt draws it, and a kind for the family that draws only that kind. The names then take turns:
//
//   --nemesis churn,partitions,kill   ►   churn, a partition, a kill, another partition, another kill, …
import { createRandom, type Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { allFamilies, familyNames, isExplored } from "../families/index.js";
import { variantsOf } from "../families/kinds.js";
import type { Nemesis } from "../generators/nemesis.js";
import {
  asInHunt,
  familiesNeededForVerdict,
  huntDefaults,
  mainFirst,
  presetNames,
  presets,
  waiveLeaderChanges,
  type Preset,
} from "../presets.js";
import { drawTrials } from "./draw.js";
import type { ChosenFamily, Family, FaultFamily } from "../families/common/family.js";
import { assertInjectable } from "../families/common/fit.js";
import { canTake, TrialDrawer } from "./trial-drawer.js";

/**
 * The families that a hunt can give to a test. Two of them may still exclude each other, and the first one then wins.
 */
export const exploredFamilies = (limits: ScheduleLimits): readonly FaultFamily[] =>
  allFamilies().filter((family) => isExplored(family, limits) && canTake(asInHunt(family), limits));

/** The nemesis that draws from all that these names stand for. Its `draw` throws an Error if one of them cannot run. */
export function mixOf(names: readonly string[]): Nemesis {
  // The preset `none` adds no faults to a mix, and must not waive its requirements.
  const distinct = [...new Set(names)];
  const parts = distinct.filter((name) => name !== "none" || distinct.length === 1).map(presetOf);
  const timeLimitsMs = parts.flatMap(({ timeLimitMs }) => timeLimitMs ?? []);
  const keyLimits = parts.flatMap(({ maxKeys }) => maxKeys ?? []);

  return {
    name: distinct.join(","),
    ...(timeLimitsMs.length > 0 && { timeLimitMs: Math.max(...timeLimitsMs) }),
    ...(keyLimits.length > 0 && { maxKeys: Math.min(...keyLimits) }),
    drawsThresholds: parts.some(({ drawsThresholds }) => drawsThresholds),
    drawsGroups: parts.some(({ drawsGroups }) => drawsGroups),
    // Each name gets only a share of the trials, so the run cannot promise what one of them cannot.
    requirementsBeyond: Object.fromEntries(parts.flatMap((part) => Object.entries(part.requirementsBeyond ?? {}))),
    draw(seed, limits) {
      assertUnambiguous(distinct, limits);
      assertInjectable(
        distinct.filter((name) => limits.kinds.has(name)),
        limits,
      );

      const random = createRandom(seed, "nemesis");
      const lists = parts.map((part) =>
        familiesOf(part, limits, random.fork(`families of ${part.name}`), parts.length > 1),
      );
      return { type: "trials", trials: drawTrials(inTurns(lists.map(withEqualShare)), limits, random) };
    },
  };
}

/**
 * What a name stands for, as a row like those of the presets. A name that is unknown here may be a kind of the user's.
 */
function presetOf(name: string): Preset {
  const family = allFamilies().find((row) => row.name === name);
  if (family !== undefined) return presetOfFamily(family);
  return presets.find((row) => row.name === name) ?? presetOfKind(name);
}

const presetOfFamily = (family: Family): Preset => ({
  name: family.name,
  ...huntDefaults,
  // A row that the test cannot take would push this family behind those that are named after it.
  families: (limits) => [familiesNeededForVerdict().filter((needed) => canTake(needed, limits)), [asInHunt(family)]],
  assertFits(limits) {
    if (canTake(asInHunt(family), limits)) return;

    const possible = exploredFamilies(limits).map(({ name }) => name);
    const alternatives = possible.join(", ") || "more faults if you give it three nodes";
    throw new Error(`--nemesis: this test does not support the family ${family.name}; it supports ${alternatives}`);
  },
});

const presetOfKind = (kind: string): Preset => ({
  name: kind,
  requirementsBeyond: waiveLeaderChanges("faults that are named by their kind may leave the leader in place"),
  families(limits) {
    const { main, openingCount = main.length, further } = variantsOf(kind, limits);
    const inAnyGroup = main.map((family) => ({ ...family, suits: () => true }));
    const [weighted = []] = mainFirst(inAnyGroup, further);
    return [weighted.slice(0, openingCount), weighted.slice(openingCount), further];
  },
});

/** Throws an Error if a kind of the user's has a name that is used here, and that a preset or a family has too. */
function assertUnambiguous(names: readonly string[], { kinds }: ScheduleLimits): void {
  const name = names.find((used) => kinds.has(used) && [...presetNames, ...familyNames()].includes(used));
  if (name !== undefined)
    throw new Error(`--nemesis: ${name} is a preset or a family of Minos, so give your kind of fault another name`);
}

/**
 * The families of one name, in the order of their first trials. In a mix, the faults of the other names would hide that
 * this one has had none. So its first trial is then required, unless it is part of a search, and an Error is thrown if
 * the test can take none.
 */
function familiesOf(preset: Preset, limits: ScheduleLimits, random: Random, isMixed: boolean): readonly ChosenFamily[] {
  preset.assertFits?.(limits);
  const order = typeof preset.families === "function" ? preset.families(limits, random) : preset.families;
  const listed = order.flatMap((rows) => random.shuffle(rows));

  const drawer = new TrialDrawer(limits, createRandom(0));
  const firstIndex = listed.findIndex((family) => drawer.draw(family) !== null);
  const [first, ...others] = firstIndex < 0 ? [] : listed.slice(firstIndex);
  if (first !== undefined)
    return [isMixed && first.isSearch !== true ? { requires: "first", ...first } : first, ...others];

  // If a run has no faults at all, `whyNoFaults` finds out whether more time or more nodes would help.
  if (!isMixed) return [];
  const reason =
    drawer.lastProblem === undefined
      ? "into groups of this size: use more nodes, or leave it out"
      : `here: ${drawer.lastProblem}`;
  throw new Error(`--nemesis: ${preset.name} cannot be injected ${reason}`);
}

/** In a mix, the families of one preset or kind together have this weight, which is that of `churn` in a hunt. */
const weightOfName = 8;

/** A name must not get more time because it has more rows. The families of a search keep the weights that they have there. */
function withEqualShare(list: readonly ChosenFamily[]): readonly ChosenFamily[] {
  if (list.some(({ isSearch }) => isSearch)) return list;

  const total = list.reduce((sum, { weight }) => sum + weight, 0);
  return list.map((family) => ({ ...family, weight: (family.weight * weightOfName) / total }));
}

/** The first family of each list, then the second of each, and so on. A row that several lists have comes only once. */
function inTurns(lists: readonly (readonly ChosenFamily[])[]): readonly ChosenFamily[] {
  const longest = Math.max(0, ...lists.map(({ length }) => length));
  const rounds = Array.from({ length: longest }, (_, position) => lists.flatMap((list) => list[position] ?? []));

  const rows = new Map<Family["draw"], ChosenFamily>();
  for (const family of rounds.flat()) rows.set(family.draw, { ...family, ...rows.get(family.draw) });
  return [...rows.values()];
}
