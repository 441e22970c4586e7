// The nemeses that fill a fixed schedule from fault templates: most presets, and kinds that are asked for by name.
import { createRandom, type Random } from "../../../common/index.js";
import { UnsupportedFault } from "../../../cluster/index.js";
import { kindsOn, type Template } from "./templates.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import { builtInKinds, definitionOf, unseatsLeader, type Fault } from "../../faults/index.js";
import { mixOfKinds, hasTemplate, keepsLeaders, presets, type Preset } from "./presets.js";
import { drawTimetable, fitsFewElections } from "./slots.js";
import { amplyMs, type Nemesis } from "../nemesis.js";

type Faults = readonly Fault[];

/** Draws faults of these kinds. */
export function ofKinds(names: readonly string[]): Nemesis {
  return {
    name: names.join(","),
    requirementsBeyond: {
      ...keepsLeaders(`only faults of kind ${names.join(", ")} were asked for`),
      ...(names.includes("partition") ? {} : { cut_links_proved: "no fault that cuts links was asked for" }),
    },
    draw(seed, limits) {
      assertDrawable(names, limits);
      // A run without the fault that its author is trying out must not pass for one with it.
      const own = names.filter((kind) => !builtInKinds.has(kind));
      const hasOwn = (drawn: Faults): boolean => own.every((kind) => drawn.some((fault) => fault.kind === kind));
      const mix = supported(mixOfKinds(names, limits.groups), limits);
      const isGood = (drawn: Faults): boolean => drawn.length > 0 && hasOwn(drawn);
      const drawn = drawUntil(isGood, seed, (random) => drawTimetable(mix, limits, random));
      // The other kinds must not cover for one that no seed and no time limit would give this cluster.
      const isMissing = (kind: string): boolean => drawn.length > 0 && !drawn.some((one) => one.kind === kind);
      const unfit = names.filter((kind) => isMissing(kind) && !canDraw(kind, limits));
      if (unfit.length > 0)
        throw new Error(
          `--nemesis: ${unfit.join(", ")} cannot be injected into groups of this size: use more nodes, or leave it out`,
        );
      if (hasOwn(drawn)) return { timing: "timetable", faults: drawn };
      throw new Error(`a load of ${limits.timeLimitMs} ms has no room for ${own.join(", ")}: raise the time limit`);
    },
  };
}

function canDraw(kind: string, limits: ScheduleLimits): boolean {
  const mix = supported(mixOfKinds([kind], limits.groups), limits);
  const ample = { ...limits, timeLimitMs: amplyMs(limits) };
  const hasAny = (drawn: Faults): boolean => drawn.length > 0;
  return hasAny(drawUntil(hasAny, 0, (random) => drawTimetable(mix, ample, random)));
}

const maxDraws = 200;

/** The first schedule of a seed that is good, or else its first one. */
function drawUntil(isGood: (drawn: Faults) => boolean, seed: number, draw: (random: Random) => Faults): Faults {
  for (let attempt = 0; attempt < maxDraws; attempt += 1) {
    const drawn = draw(createRandom(seed, attempt === 0 ? "nemesis" : `nemesis ${attempt}`));
    if (isGood(drawn)) return drawn;
  }
  return draw(createRandom(seed, "nemesis"));
}

const ofPreset = (
  name: string,
  { description, mix, marks = [], deposes = false, suitsFew, requirementsBeyond }: Preset,
): Nemesis => ({
  name,
  description,
  requirementsBeyond,
  draw(seed, limits) {
    assertDrawable(marks, limits);
    // A simulated system that states nothing is taken to trust no clock, as in its hunts.
    const tolerated = toleratedKinds(
      limits.system.clockTolerance ?? { offsetMs: limits.isVirtual === true ? Infinity : 0 },
    );
    const able = [...limits.kinds.values()].filter(
      ({ kind, layer }) => whyUnable(kind, limits) === null && (layer !== "clocks" || tolerated.includes(kind)),
    );
    // A smaller group cannot lose a member, so it gets only faults that are asked for by name.
    const large = limits.groups.filter(({ members }) => members.length >= 3);
    // A system without a leader may have no majority to keep, such as an application and its database.
    const isFew = suitsFew === true && limits.system.electsLeaders === false && large.length === 0;
    const groups = isFew ? limits.groups : large;
    const fits = (template: Template): boolean =>
      !isFew || (template.essential === true && kindsOn(template).length === 1);
    // A few templates may all leave the leader as it is, and such a run is too weak to be valid.
    const isStrong = (drawn: Faults): boolean =>
      deposes && fitsFewElections(limits)
        ? drawn.some((fault) => unseatsLeader(fault, limits.kinds))
        : drawn.length > 0 || name === "none";
    const faults = drawUntil(isStrong, seed, (random) => {
      const templates = typeof mix === "function" ? mix(random.fork("features"), able) : mix;
      return drawTimetable(supported(templates.filter(fits), limits), { ...limits, groups }, random);
    });
    return { timing: "timetable", faults };
  },
});

export const timetablePresets = Object.entries(presets).map(([name, preset]) => ofPreset(name, preset));

/** Why the cluster cannot run some mode of the kind; null if it can run all. */
export function whyUnable(kind: string, { kinds, capabilities }: ScheduleLimits): string | null {
  const reasons = definitionOf({ kind }, kinds).needs.flatMap((name) => {
    const capability = capabilities[name];
    return capability.able ? [] : [capability.reason];
  });
  return reasons.length === 0 ? null : [...new Set(reasons)].join("; ");
}

const supported = (mix: readonly Template[], limits: ScheduleLimits): readonly Template[] =>
  mix.filter(
    (template) =>
      kindsOn(template).every((kind) => whyUnable(kind, limits) === null) &&
      (template.needs ?? []).every((name) => limits.capabilities[name].able),
  );

/** Throws an Error with one sentence for each of the kinds that no schedule would contain. */
export function assertDrawable(kinds: readonly string[], limits: ScheduleLimits): void {
  const missing = kinds.flatMap((kind) => {
    const isDrawn = hasTemplate(kind) || definitionOf({ kind }, limits.kinds).draw !== undefined;
    const unable = whyUnable(kind, limits);
    if (unable !== null) return `${kind}: the cluster cannot do it: ${unable}`;
    return isDrawn ? [] : `${kind}: this kind is never drawn; list it under faults in a plan file`;
  });
  const isUnsupported = kinds.some((kind) => whyUnable(kind, limits) !== null);
  if (missing.length > 0) throw new (isUnsupported ? UnsupportedFault : Error)(`--nemesis: ${missing.join("; ")}`);
}
