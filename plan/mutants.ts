// A mutant is the store's setting `bug`. This file translates the other ways to name one, so
// that campaigns and regressions see only a system with settings.
import { basename, dirname, join } from "node:path";
import { UsageError } from "../common/index.js";
import { type Plan } from "../run/index.js";
import { bugOf, isPatchFile, findMutant, withBug } from "../system/index.js";
import { sourceOf } from "./sources/index.js";
import { isModule, isPath, type SystemChoice } from "./sources/source.js";

/** What chooses a build. */
export type BuildChoice = Pick<Plan, "system" | "settings">;

/** `--mutant BUG` is a spelling of `--set bug=BUG`. Throws UsageError for another system than the store. */
export function settingOfMutant(system: string, mutant: string): string {
  if (system === "store") return withBug("", mutant);
  throw new UsageError("--mutant patches the store's sources", "to change your own system, edit its sources");
}

/**
 * The same plan for a known-bad build, or for null without any mutant. `knownBad` is the id of a
 * mutant, or the path of a patch or of a module. Throws UsageError if the system takes no patch.
 */
export function withKnownBad<Choice extends BuildChoice>(plan: Choice, knownBad: string | null): Choice {
  if (knownBad !== null && isModule(knownBad)) return { ...withKnownBad(plan, null), system: knownBad };
  const kept = knownBadOf(plan) === null ? plan.settings : withBug(plan.settings, null);
  const settings = [kept, knownBad === null ? "" : settingOfMutant(plan.system, knownBad)].filter(Boolean).join(",");
  const { settings: _, ...rest } = plan;
  return (settings === "" ? rest : { ...rest, settings }) as Choice;
}

/** The options of `minos run` that choose a known-bad build; none for null. */
export const flagsOfKnownBad = (knownBad: string | null): readonly string[] =>
  knownBad === null ? [] : [isModule(knownBad) ? "--system" : "--mutant", knownBad];

/** The mutant or the patch that a plan names, or null. */
export const knownBadOf = ({ system, settings }: BuildChoice): string | null =>
  system === "store" ? bugOf(settings) : null;

/** The path of the user's patch that a plan names, or null. */
export function patchFileOf(plan: BuildChoice): string | null {
  const bug = knownBadOf(plan);
  return bug !== null && isPatchFile(bug) ? bug : null;
}

/** Throws UsageError for the id of a bug that does not exist. A patch file may be on another machine. */
export function assertKnownMutant(plan: BuildChoice): void {
  const bug = knownBadOf(plan);
  if (bug !== null && !isPatchFile(bug)) findMutant(bug);
}

/** The first sentence about a mutant; null for a patch or a module. */
export function descriptionOf(knownBad: string): string | null {
  const description = isPath(knownBad) ? undefined : findMutant(knownBad).description;
  return description === undefined
    ? null
    : (/^[^]*?[.:](?= |$)/.exec(description)?.[0].replace(/:$/, ".") ?? description);
}

/** Names the system and its bug without absolute paths, which differ between machines. */
export function subjectOf(plan: BuildChoice & SystemChoice): string {
  const system = sourceOf(plan).file ?? plan.system;
  const name = isPath(system) ? join(basename(dirname(system)), basename(system)) : system;
  const bug = knownBadOf(plan);
  return bug === null ? name : `${name} with ${basename(bug)}`;
}
