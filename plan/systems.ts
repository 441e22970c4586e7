// Loads systems under test. A loaded system holds functions, so it cannot be sent to a worker thread. The worker gets a
// `Build`, which is plain data, and loads the system itself.
import type { System } from "../cluster/index.js";
import { systemOfPlan, type ReportSubject } from "../reports/index.js";
import { type Plan, type SystemWithParts, type SystemChoice } from "../run/index.js";
import { sourceOf } from "./sources/index.js";

/** Finds a system by name, or by the path of a module (`docs/system-module.md`). */
export const systemNamed = (system: string, choice: SystemChoice = {}): Promise<System> =>
  sourceOf({ ...choice, system }).load();

/** Names a system so that another thread can load it. A deliberate bug (a mutant) is named in its `settings`. */
export interface Build extends SystemChoice {
  readonly system: string;
}

/** Picks from a plan, or from any other choice of a system, the fields that another thread needs to load it. */
export const buildOf = (choice: Build): Build => ({
  ...(sourceOf(choice).build ?? { settings: choice.settings }),
  system: choice.system,
});

/** Loads the system that a build names, for the backend `on`. Throws UsageError. */
export const loadBuild = (build: Build, on: Plan["on"]): Promise<SystemWithParts> =>
  sourceOf({ ...buildOf(build), on }).load();

/** What a result calls the system that it is about, such as `compose.yaml` or `the included store (bug=M14)`. */
export function systemLabelOf(choice: SystemChoice & Pick<Plan, "upgrade_to">): string {
  const { name, label = name } = sourceOf(choice);
  const { system_version: version, upgrade_to: upgrade, settings } = choice;
  return systemOfPlan({
    system: label,
    ...(version != null && { system_version: version }),
    ...(upgrade != null && { upgrade_to: upgrade }),
    ...(settings != null && { settings }),
  });
}

/** What a report must know about the system of a plan. */
export function reportSubjectOf(plan: Plan): ReportSubject {
  const { title, hasStatus } = sourceOf(plan);
  return { title: title?.(plan), hasStatus };
}

/** Advice on how to test a system in real time, if the simulation cannot run it. Null if there is no such advice. */
export const inRealTime = (plan: Plan): string | null => sourceOf(plan).watchdog?.advice(plan) ?? null;

/** Throws SystemFailed if the plan runs a user's code inside this thread, and that code would never end. */
export async function assertTerminates(plan: Plan): Promise<void> {
  const watchdog = await sourceOf(plan).watchdog?.load();
  await watchdog?.assertTerminates(plan);
}
