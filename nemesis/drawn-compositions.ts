// The random compositions `any` and `mix`. Their draws depend only on the seed and their position.
// They are expanded when a plan is resolved, so the stored plan lists what was drawn.
import * as v from "valibot";
import type { Random } from "../history/index.js";
import {
  confirmationMs,
  endOf,
  lastFaultBeforeEndMs,
  shortestFaultMs,
  shortestGapMs,
  type ScheduleLimits,
} from "./check-schedule.js";
import { choices, defineComposition, length, start, type Item, type Surroundings } from "./composition.js";
import type { Layer } from "./faults/definition.js";
import { number, object, oneOf, read, whole } from "./faults/fields.js";
import { definitionOf, needsOf, type Fault } from "./faults/index.js";
import { groupsDisturbed } from "./faults/groups.js";

type Around = Omit<Surroundings, "series">;

interface Choice {
  readonly item: Item;
  readonly weight: number;
  readonly where: string;
}

/** Converts a list that the schema `choices` has validated. */
const choicesOf = (list: readonly object[], where: string): readonly Choice[] =>
  list.map((value, index) => {
    const { weight = 1, ...item } = value as Item & { readonly weight?: number };
    return { item, weight, where: `${where}.of[${index}]` };
  });

const pickOf = (choices: readonly Choice[], random: Random): Choice =>
  random.pickWeighted(choices.map((choice) => [choice, choice.weight] as const));

/** Compositions that set the length of their own faults take no `for_ms`. */
const takesLength = (item: Item): boolean => [undefined, "any", "black-hole"].includes(item["composition"] as string);

/** Fills in the times that an item lacks. */
const timed = (item: Item, atMs: number | null, forMs: number | null): Item => ({
  ...(atMs === null ? {} : { at_ms: atMs }),
  ...(forMs === null || !takesLength(item) ? {} : { for_ms: forMs }),
  ...item,
});

/**
 * Expands one choice into single faults. Every choice is expanded, drawn or not, so that all seeds
 * refuse a wrong or unsupported one.
 */
function singleFaults(item: Item, where: string, label: string, { drawing, inside }: Around): readonly Fault[] {
  const faults = inside(item, where, label);
  if (drawing === null) return faults;
  for (const name of faults.flatMap((fault) => needsOf(fault, drawing.limits.kinds))) {
    const capability = drawing.limits.capabilities[name];
    if (!capability.able) throw new Error(`${where}: the cluster cannot do "${name}": ${capability.reason}`);
  }
  return faults;
}

const optional = { at_ms: v.exactOptional(start), for_ms: v.exactOptional(length) };

export const any = defineComposition(
  "any",
  { of: choices, ...optional },
  {
    description:
      "Draws one item of the list by `weight` (default 1). The item inherits a missing `at_ms` or `for_ms`. `any` can also be the `fault` of `flapping`, which draws once, or of `interval`, which draws each time.",
    example: {
      composition: "any",
      of: [
        { weight: 3, kind: "pause", target: { by: "leader", group: 0 } },
        { kind: "partition", shape: "isolate-leader", mode: "stall", group: 0, scope: "group" },
        { composition: "crash-loop", target: { by: "leader", group: 0 }, on_ms: 200, off_ms: 300, times: 3 },
      ],
      at_ms: 3000,
      for_ms: 2000,
    },
    expand: ({ of, at_ms: atMs = null, for_ms: forMs = null }, where, { series, ...around }) => {
      const { drawing } = around;
      const choices = choicesOf(of, where);
      const expanded = new Map(
        choices.map((choice, index) => {
          const faults = singleFaults(timed(choice.item, atMs, forMs), choice.where, String(index), around);
          return [choice, faults] as const;
        }),
      );
      const chosen = drawing === null ? choices[0] : pickOf(choices, drawing.random.fork(series));
      return chosen === undefined ? [] : (expanded.get(chosen) ?? []);
    },
  },
);

const innerAny = object({ composition: oneOf(["any"]), of: choices });

/** Draws one fault, without times, from an `any` that another composition repeats. */
export function drawInner(value: Item, where: string, around: Surroundings, time: number): Item {
  const choices = choicesOf(read(innerAny, value, where).of, where);
  const drawn = choices.map((choice, index) => {
    if (choice.item["composition"] !== undefined) return drawInner(choice.item, choice.where, around, time);
    singleFaults({ ...choice.item, at_ms: 0, for_ms: 1 }, choice.where, String(index), around);
    return choice.item;
  });
  const random = around.drawing?.random.fork(`${around.series} ${where} ${time}`);
  const chosen = random === undefined ? 0 : choices.indexOf(pickOf(choices, random));
  return drawn[chosen] ?? {};
}

/** Delay of the second of two overlapping faults. The first is usually confirmed by then. */
const followsAfterMs = 300;
/** The mix ends when this many draws in a row do not fit. */
const mostMisses = 20;

/** The layers that may overlap a fault in the same group without hiding its evidence. */
const followers: Readonly<Record<Layer, readonly Layer[]>> = {
  links: ["processes", "clocks"],
  clocks: ["clients"],
  clients: ["clocks"],
  processes: [],
};

interface Drawn {
  readonly faults: readonly Fault[];
  readonly lengthMs: number;
  readonly groups: ReadonlySet<number>;
}

/** Replaces the group "random" now, so that other groups can be disturbed at the same time. */
function settled(fault: Fault, group: number): Fault {
  if ("links" in fault) return fault;
  if ("scope" in fault) return fault.scope === "all" || fault.group !== "random" ? fault : { ...fault, group };
  const { target } = fault;
  return "group" in target && target.group === "random" ? { ...fault, target: { ...target, group } } : fault;
}

class Mix {
  readonly #freeAt = new Map<number, number>();
  /** The end times of all placed disturbances. */
  readonly #ends: number[] = [];
  #drawn = 0;

  constructor(
    private readonly choices: readonly Choice[],
    private readonly random: Random,
    private readonly limits: ScheduleLimits,
    private readonly inside: Surroundings["inside"],
  ) {}

  play(atMs: number, untilMs: number, atOnce: number): readonly Fault[] {
    const faults: Fault[] = [];
    const shortestMs = shortestFaultMs(this.limits);
    let cursorMs = atMs;
    for (let misses = 0; misses < mostMisses && cursorMs < untilMs;) {
      const first = this.#draw(this.random.integer(shortestMs, 2 * shortestMs), this.#restedGroup());
      const startMs = this.#earliest(first, cursorMs, atOnce) + this.random.integer(0, shortestMs);
      if (first.faults.length === 0 || startMs + first.lengthMs > untilMs) {
        misses += 1;
        continue;
      }
      misses = 0;
      faults.push(...this.#place(first, startMs));
      cursorMs = startMs;
      const second = this.#running(startMs) < atOnce ? this.#follower(first) : null;
      if (second !== null) faults.push(...this.#place(second, startMs + followsAfterMs));
    }
    return faults.toSorted((one, other) => one.at_ms - other.at_ms);
  }

  /** Picks one of the groups that were undisturbed the longest. */
  #restedGroup(): number {
    const groups = this.limits.groups.map(({ group }) => ({ group, freeMs: this.#freeAt.get(group) ?? 0 }));
    const leastMs = Math.min(...groups.map(({ freeMs }) => freeMs));
    return this.random.pick(groups.filter(({ freeMs }) => freeMs === leastMs)).group;
  }

  /** Draws a disturbance. `group` replaces "random". */
  #draw(forMs: number, group: number): Drawn {
    const { item, where } = pickOf(this.choices, this.random);
    this.#drawn += 1;
    const { groups: layouts, kinds } = this.limits;
    const faults = this.inside(timed(item, 0, forMs), where, String(this.#drawn)).map((fault) => settled(fault, group));
    const groups = new Set<number>();
    for (const fault of faults) {
      const disturbed = groupsDisturbed(fault, layouts);
      for (const one of disturbed === "all" ? layouts.map((layout) => layout.group) : disturbed) groups.add(one);
    }
    return { faults, groups, lengthMs: Math.max(0, ...faults.map((fault) => endOf(fault, kinds))) };
  }

  #running(atMs: number): number {
    return this.#ends.filter((endMs) => endMs > atMs).length;
  }

  /** The first time at which its groups have rested and fewer than `atOnce` others are active. */
  #earliest({ groups }: Drawn, cursorMs: number, atOnce: number): number {
    const startMs = Math.max(cursorMs, ...[...groups].map((group) => this.#freeAt.get(group) ?? 0));
    const on = this.#ends.filter((endMs) => endMs > startMs).toSorted((one, other) => one - other);
    return on.length < atOnce ? startMs : (on[on.length - atOnce] ?? startMs);
  }

  /** Half of the time, tries to draw a second fault that fits within the first, in its group. */
  #follower(first: Drawn): Drawn | null {
    const [only, ...more] = first.faults;
    if (only === undefined || more.length > 0 || !this.random.chance(0.5)) return null;
    const roomMs = first.lengthMs - followsAfterMs;
    if (roomMs < 1) return null;
    const [group = 0] = first.groups;
    const second = this.#draw(roomMs, group);
    const [fault, ...others] = second.faults;
    const layerOf = (one: Fault): Layer => definitionOf(one, this.limits.kinds).layer;
    const isFit =
      fault !== undefined &&
      others.length === 0 &&
      followers[layerOf(only)].includes(layerOf(fault)) &&
      second.lengthMs <= roomMs &&
      [...second.groups].every((group) => first.groups.has(group));
    return isFit ? { ...second, faults: [{ ...fault, glitch: true }] } : null;
  }

  #place({ faults, groups, lengthMs }: Drawn, startMs: number): readonly Fault[] {
    const endMs = startMs + lengthMs;
    this.#ends.push(endMs + confirmationMs);
    for (const group of groups) {
      const freeMs = endMs + confirmationMs + shortestGapMs(this.limits);
      this.#freeAt.set(group, Math.max(freeMs, this.#freeAt.get(group) ?? 0));
    }
    return faults.map((fault) => ({ ...fault, at_ms: fault.at_ms + startMs }));
  }
}

export const mix = defineComposition(
  "mix",
  {
    of: choices,
    at_ms: start,
    until_ms: v.exactOptional(v.pipe(number(1), v.description("Default: the end of the load."))),
    for_ms: optional.for_ms,
    at_once: v.exactOptional(v.pipe(whole(1), v.description("How many faults may overlap. Default: 1."))),
  },
  {
    description:
      "Draws items of the list repeatedly, by `weight`. It runs from `at_ms` to `until_ms`, or for `for_ms`, or to the end of the load. Items have no `at_ms`, and a missing `for_ms` is drawn. Groups get the gaps that the rules require. Up to `at_once` faults (default 1) may overlap in different groups. In one group, a link fault may overlap a process or clock fault.",
    example: {
      composition: "mix",
      of: [
        { weight: 2, kind: "partition", shape: "halves", mode: "stall", group: "random", scope: "group" },
        { kind: "kill", target: { by: "minority", group: "random" }, for_ms: 1500 },
        { composition: "crash-loop", target: { by: "leader", group: 0 }, on_ms: 200, off_ms: 300, times: 3 },
      ],
      at_ms: 1000,
      until_ms: 25000,
      at_once: 2,
    },
    expand: (fields, where, { drawing, inside, series }) => {
      const { at_ms: atMs, until_ms: untilMs = null, for_ms: forMs = null, at_once: atOnce = 1 } = fields;
      if (untilMs !== null && forMs !== null) throw new Error(`${where}: expected "until_ms" or "for_ms", not both`);
      if (untilMs !== null && untilMs <= atMs) throw new Error(`${where}.until_ms: expected a time after at_ms`);
      const choices = choicesOf(fields.of, where);
      for (const [index, { item, where }] of choices.entries()) {
        if (item["at_ms"] !== undefined) throw new Error(`${where}.at_ms: the mix draws the start times`);
        if (item["composition"] === "mix")
          throw new Error(`${where}: a mix cannot contain another mix: merge the two lists`);
        singleFaults(timed(item, 0, 1_000_000), where, String(index), { drawing, inside });
      }
      if (drawing === null || drawing.limits.groups.length === 0) return [];
      const { timeLimitMs } = drawing.limits;
      const endMs = untilMs ?? (forMs === null ? timeLimitMs - lastFaultBeforeEndMs : atMs + forMs);
      if (endMs > timeLimitMs)
        throw new Error(`${where}: the mix ends at ${endMs} ms, after the load (${timeLimitMs} ms)`);
      const faults = new Mix(choices, drawing.random.fork(series), drawing.limits, inside).play(atMs, endMs, atOnce);
      if (faults.length === 0) throw new Error(`${where}: no fault of the list fits between ${atMs} and ${endMs} ms`);
      return faults;
    },
  },
);
