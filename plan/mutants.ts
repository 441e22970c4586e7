// Builds of a system that are known to have a bug. A regression, which is a failed run that `minos ci` repeats, is also
// run on such a build, to show that the test can still fail.
//
// A known-bad build is named in one of three ways: by the id of a mutant, by the path of a patch for a system that
// takes mutants, as the included store does, or by the path of a module that describes a faulty system. The first two
// become the setting `bug`, and the third replaces the plan's `system`. So all other code sees only a system with
// settings.
import { basename, dirname, join } from "node:path";
import { UsageError } from "../common/index.js";
import type { Plan, SystemChoice } from "../run/index.js";
import { bugOf, withBug } from "./bug-setting.js";
import { isPatchFile } from "./patch-file.js";
import { sourceOf } from "./sources/index.js";
import { namedSystems } from "./sources/named.js";
import { isModule, isPath } from "./sources/paths.js";

/** The fields of a plan that choose a build. */
export type BuildChoice = Pick<Plan, "system" | "settings">;

const takesMutants = (system: string): boolean => namedSystems().get(system)?.findMutant !== undefined;

/**
 * Turns `--mutant BUG` into the setting `bug=BUG`, for which it is short. Throws UsageError for a system that takes no
 * mutants.
 */
export function settingOfMutant(system: string, mutant: string): string {
  if (takesMutants(system)) return withBug("", mutant);
  throw new UsageError(
    "--mutant works only with the store that comes with Minos",
    "leave --mutant out; to try a bug in your own system, edit its sources",
  );
}

/**
 * Returns the same plan for a known-bad build, or without any mutant if `knownBad` is null. `knownBad` is the id of a
 * mutant, or the path of a patch or of a module. Throws UsageError if the system takes no patch.
 */
export function withKnownBad<Choice extends BuildChoice>(plan: Choice, knownBad: string | null): Choice {
  if (knownBad !== null && isModule(knownBad)) return { ...withKnownBad(plan, null), system: knownBad };

  const otherSettings = knownBadOf(plan) === null ? plan.settings : withBug(plan.settings, null);
  const bugSetting = knownBad === null ? "" : settingOfMutant(plan.system, knownBad);
  const settings = [otherSettings, bugSetting].filter(Boolean).join(",");

  const { settings: _oldSettings, ...withoutSettings } = plan;
  return (settings === "" ? withoutSettings : { ...withoutSettings, settings }) as Choice;
}

/** The options of `minos run` that choose a known-bad build. Without such a build there are none. */
export function flagsOfKnownBad(knownBad: string | null): readonly string[] {
  if (knownBad === null) return [];
  return [isModule(knownBad) ? "--system" : "--mutant", knownBad];
}

/** The mutant or the patch that a plan names, or null. */
export const knownBadOf = ({ system, settings }: BuildChoice): string | null =>
  takesMutants(system) ? bugOf(settings) : null;

/** The path of the user's patch that a plan names, or null. */
export function patchFileOf(plan: BuildChoice): string | null {
  const bug = knownBadOf(plan);
  return bug !== null && isPatchFile(bug) ? bug : null;
}

/**
 * Throws UsageError if the plan names a mutant that does not exist. The path of a patch is not checked, because the
 * file may exist only on the machine that will run the plan.
 */
export function assertKnownMutant(plan: BuildChoice): void {
  const bug = knownBadOf(plan);
  if (bug !== null && !isPatchFile(bug)) namedSystems().get(plan.system)?.findMutant?.(bug);
}

/** Matches a text up to the first full stop or colon that a space follows, or that ends the text. */
const firstSentencePattern = /^[^]*?[.:](?= |$)/;

/** The first sentence of a mutant's description. Null for a patch or a module, which have no description. */
export function descriptionOf(system: string, knownBad: string): string | null {
  const description = isPath(knownBad) ? undefined : namedSystems().get(system)?.findMutant?.(knownBad).description;
  if (description === undefined) return null;

  const firstSentence = firstSentencePattern.exec(description)?.[0];
  return firstSentence?.replace(/:$/, ".") ?? description;
}

/**
 * Names the system of a plan and its bug, as in `store with BUG`. A path is cut down to its last folder and its file,
 * because absolute paths differ between machines.
 */
export function subjectOf(plan: BuildChoice & SystemChoice): string {
  const system = sourceOf(plan).file ?? plan.system;
  const name = isPath(system) ? join(basename(dirname(system)), basename(system)) : system;
  const bug = knownBadOf(plan);
  return bug === null ? name : `${name} with ${basename(bug)}`;
}
