// The nemeses whose faults begin at fixed times: most presets, and the kinds that a user names, as in
// `--nemesis kill,partition`.
//
// Such a nemesis has a *mix*: a list of *templates*, each of which draws one fault or a few that belong together
// (`templates.ts`, `presets.ts`). The nemesis keeps the templates that the cluster can inject, and `slots.ts` spreads
// them over the load. If the result is too weak to be worth a run, it draws again from another random stream of the
// same seed.
import { UnsupportedFault } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import { builtInKinds, definitionOf, unseatsLeader, type Fault, type FaultDefinition } from "../../faults/index.js";
import { ampleTimeLimitMs, type Nemesis } from "../nemesis.js";
import { hasTemplate, mixOfKinds, presets, waiveLeaderChanges, type Preset } from "./presets.js";
import { drawTimetable, fitsFewElections } from "./slots.js";
import { kindsOf, type Template } from "./templates.js";

type Faults = readonly Fault[];

/** The nemesis that draws only faults of these kinds. */
export function nemesisOfKinds(kinds: readonly string[]): Nemesis {
  return {
    name: kinds.join(","),
    requirementsBeyond: {
      ...waiveLeaderChanges(`only faults of kind ${kinds.join(", ")} were asked for`),
      ...(kinds.includes("partition") ? {} : { cut_links_proved: "no fault that cuts links was asked for" }),
    },
    draw: (seed, limits) => ({ timing: "timetable", faults: drawKinds(kinds, seed, limits) }),
  };
}

/** Throws an Error if a kind can never be drawn for this cluster, or if a user-defined kind finds no room. */
function drawKinds(kinds: readonly string[], seed: number, limits: ScheduleLimits): Faults {
  assertDrawable(kinds, limits);

  // A user who names a kind of their own wants to see it tried, so the schedule must contain each such kind.
  const userKinds = kinds.filter((kind) => !builtInKinds.has(kind));
  const hasUserKinds = (drawn: Faults): boolean => userKinds.every((kind) => containsKind(drawn, kind));
  const isAcceptable = (drawn: Faults): boolean => drawn.length > 0 && hasUserKinds(drawn);
  const mix = supportedTemplates(mixOfKinds(kinds, limits.groups), limits);
  const faults = drawUntil(isAcceptable, seed, (random) => drawTimetable(mix, limits, random));

  // A named kind may be missing from this schedule by chance, which is fine. But if no seed and no time limit would
  // give this cluster that kind, the user is told, because the faults of the other kinds would hide that.
  const missingKinds = faults.length === 0 ? [] : kinds.filter((kind) => !containsKind(faults, kind));
  const impossibleKinds = missingKinds.filter((kind) => !canEverDraw(kind, limits));
  if (impossibleKinds.length > 0) {
    const list = impossibleKinds.join(", ");
    throw new Error(`--nemesis: ${list} cannot be injected into groups of this size: use more nodes, or leave it out`);
  }

  if (hasUserKinds(faults)) return faults;
  throw new Error(`a load of ${limits.timeLimitMs} ms is too short for ${userKinds.join(", ")}: raise --time-limit`);
}

const containsKind = (faults: Faults, kind: string): boolean => faults.some((fault) => fault.kind === kind);

/** Whether this cluster would get a fault of the kind, given enough time. */
function canEverDraw(kind: string, limits: ScheduleLimits): boolean {
  const mix = supportedTemplates(mixOfKinds([kind], limits.groups), limits);
  const ampleLimits = { ...limits, timeLimitMs: ampleTimeLimitMs(limits) };
  const hasFaults = (drawn: Faults): boolean => drawn.length > 0;
  return hasFaults(drawUntil(hasFaults, 0, (random) => drawTimetable(mix, ampleLimits, random)));
}

const maxAttempts = 200;

/** Draws schedules from a seed until one is acceptable. If none is, it returns the first. */
function drawUntil(isAcceptable: (drawn: Faults) => boolean, seed: number, draw: (random: Random) => Faults): Faults {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const faults = draw(createRandom(seed, attempt === 0 ? "nemesis" : `nemesis ${attempt}`));
    if (isAcceptable(faults)) return faults;
  }
  return draw(createRandom(seed, "nemesis"));
}

/** A nemesis for each preset of `presets.ts`, gentlest first. */
export const timetablePresets: readonly Nemesis[] = Object.entries(presets).map(([name, preset]) => ({
  name,
  description: preset.description,
  requirementsBeyond: preset.requirementsBeyond,
  draw: (seed, limits) => ({ timing: "timetable", faults: drawPreset(name, preset, seed, limits) }),
}));

function drawPreset(name: string, preset: Preset, seed: number, limits: ScheduleLimits): Faults {
  const { mix, requiredKinds = [], mustDeposeLeader = false, suitsSmallGroups = false } = preset;
  assertDrawable(requiredKinds, limits);
  const kinds = injectableKinds(limits);

  // A group of one or two has no majority without each of its members, so a preset usually gives it no faults.
  const largeGroups = limits.groups.filter(({ members }) => members.length >= 3);
  // But a system without a leader may have no majority to keep, such as an application and its database. Such small
  // groups get the templates that are marked as `essential` and draw only one kind.
  const targetsSmallGroups = suitsSmallGroups && limits.system.electsLeaders === false && largeGroups.length === 0;
  const groups = targetsSmallGroups ? limits.groups : largeGroups;
  const suitsGroups = (template: Template): boolean =>
    !targetsSmallGroups || (template.essential === true && kindsOf(template).length === 1);

  // If the load has room for only a few templates, they may all leave the leader in place. Such a run would be too weak
  // to get the verdict valid, so its schedule is drawn again.
  const needsLeaderChange = mustDeposeLeader && fitsFewElections(limits);
  const isStrongEnough = (faults: Faults): boolean => {
    if (needsLeaderChange) return faults.some((fault) => unseatsLeader(fault, limits.kinds));
    return faults.length > 0 || name === "none";
  };

  return drawUntil(isStrongEnough, seed, (random) => {
    const templates = typeof mix === "function" ? mix(random.fork("features"), kinds) : mix;
    return drawTimetable(supportedTemplates(templates.filter(suitsGroups), limits), { ...limits, groups }, random);
  });
}

/** The kinds that the cluster can inject, without the faults of clocks that the system does not claim to tolerate. */
function injectableKinds(limits: ScheduleLimits): readonly FaultDefinition[] {
  // A simulated system without a `clockTolerance` is taken to trust no clock, and so to tolerate any offset. A real one
  // gets no fault of clocks.
  const defaultTolerance = { offsetMs: limits.isVirtual === true ? Infinity : 0 };
  const toleratedClockKinds = toleratedKinds(limits.system.clockTolerance ?? defaultTolerance);
  return [...limits.kinds.values()].filter(
    ({ kind, layer }) => whyUnable(kind, limits) === null && (layer !== "clocks" || toleratedClockKinds.includes(kind)),
  );
}

/** Why the cluster cannot inject some variant of a kind of fault. Null if it can inject all of them. */
export function whyUnable(kind: string, { kinds, capabilities }: ScheduleLimits): string | null {
  const reasons = new Set<string>();
  for (const name of definitionOf({ kind }, kinds).needs) {
    const capability = capabilities[name];
    if (!capability.able) reasons.add(capability.reason);
  }
  return reasons.size === 0 ? null : [...reasons].join("; ");
}

/** The templates whose faults the cluster can inject. */
const supportedTemplates = (mix: readonly Template[], limits: ScheduleLimits): readonly Template[] =>
  mix.filter(
    (template) =>
      kindsOf(template).every((kind) => whyUnable(kind, limits) === null) &&
      (template.needs ?? []).every((name) => limits.capabilities[name].able),
  );

/**
 * Throws an error with one sentence for each of the kinds that no schedule would contain. The error is an
 * UnsupportedFault if the cluster cannot inject one of them.
 */
export function assertDrawable(kinds: readonly string[], limits: ScheduleLimits): void {
  const problems: string[] = [];
  let isUnsupported = false;
  for (const kind of kinds) {
    const isDrawable = hasTemplate(kind) || definitionOf({ kind }, limits.kinds).draw !== undefined;
    const reason = whyUnable(kind, limits);
    if (reason !== null) {
      problems.push(`${kind}: this fault cannot be injected here: ${reason}`);
      isUnsupported = true;
    } else if (!isDrawable) {
      problems.push(
        `${kind}: --nemesis cannot choose this kind of fault by itself; list it under faults in a plan file`,
      );
    }
  }
  if (problems.length === 0) return;

  const message = `--nemesis: ${problems.join("; ")}`;
  throw isUnsupported ? new UnsupportedFault(message) : new Error(message);
}
