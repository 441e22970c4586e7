// Finds workloads, backends and nemeses by name: those that ship with Minos, and those that a system brings in its
// field `parts`. An unknown name is a UsageError. Its message begins with `errorPrefix`, such as `--on: `, which tells
// the user where the name came from.
import { isWeaker } from "../checker/index.js";
import type { Backend } from "../cluster/index.js";
import { installedExtensions, UsageError, fromExtensions, unknownName } from "../common/index.js";
import { type SystemWithParts } from "../run/index.js";
import {
  type WorkloadsExtension,
  combineWorkloads,
  fittingWorkload,
  allWorkloads,
  type Workload,
} from "../workloads/index.js";
import { familyNames, faults, kindsWith, presetNames, type Nemesis } from "../nemesis/index.js";
import { local } from "../cluster/local/backend.js";
import { docker } from "../docker/backend.js";
import type { BackendFactory, ClusterSettings, PlanExtension } from "./extension.js";

export type { ClusterSettings };

/** The functions that make the backends: those of the base, and then those of the extensions. */
const backendFactories = fromExtensions((extensions: readonly PlanExtension[]): readonly BackendFactory[] => [
  docker,
  local,
  ...extensions.flatMap(({ backends = [] }) => backends),
]);

/** The names of the backends that `--on` knows for every system. */
export const backendNames = (): readonly string[] => backendsOf().map(({ name }) => name);

/**
 * Joins Minos' own workloads or backends with those that a system brings. If the system sets `parts.isClosed`, it works
 * only with its own, and the built-in ones are left out.
 */
function withSystemParts<T>(builtIn: Iterable<T>, ofSystem: readonly T[] = [], system?: SystemWithParts): readonly T[] {
  return system?.parts?.isClosed === true ? ofSystem : [...builtIn, ...ofSystem];
}

/** The workloads that extensions make for this system alone. */
function workloadsMadeFor(system?: SystemWithParts): readonly Workload[] {
  if (system === undefined) return [];

  const made = installedExtensions<WorkloadsExtension>().flatMap(
    ({ workloadOfSystem }) => workloadOfSystem?.(system) ?? [],
  );
  // Any other workload would pass without asking the rule, which is what the user wants to have tested.
  if (system.clientRule !== undefined && made.length === 0)
    throw new UsageError("the client has a rule of its own, and no installed extension can ask it");
  return made;
}

/** The workloads that can be named for a system. */
export function workloadsOf(system?: SystemWithParts): readonly Workload[] {
  return [...withSystemParts(allWorkloads().values(), system?.parts?.workloads, system), ...workloadsMadeFor(system)];
}

/** The backends that can be named for a system. */
export function backendsOf(system?: SystemWithParts, settings: ClusterSettings = {}): readonly Backend[] {
  const builtIn = backendFactories().map((createBackend) => createBackend(settings));
  return withSystemParts(builtIn, system?.parts?.backends, system);
}

function findByName<T extends { readonly name: string }>(
  noun: string,
  name: string,
  candidates: readonly T[],
  errorPrefix: string,
): T {
  const found = candidates.find((candidate) => candidate.name === name);
  if (found !== undefined) return found;

  const knownNames = candidates.map((candidate) => candidate.name);
  throw unknownName(noun, name, knownNames, errorPrefix);
}

/**
 * The workload of a run that names none. That is the system's default, or else the rule of the user's client
 * (`--client`), or else one whose functions the system has, or else `register`.
 */
export function defaultWorkloadOf(system?: SystemWithParts, consistency = system?.defaults?.consistency): string {
  const fitting = system === undefined ? undefined : fittingWorkload(workloadsOf(system), system)?.name;
  const [made] = workloadsMadeFor(system);
  const name = system?.defaults?.workload ?? made?.name ?? fitting ?? "register";

  // The workload `register` uses compare-and-set, which most weaker models do not define. So a system with a
  // weaker consistency model gets `read-write`.
  return name === "register" && isWeaker(consistency) ? "read-write" : name;
}

/**
 * Finds a workload. Without a name, it returns the system's default workload. Several names with commas between them
 * give the workload that runs all of those at once.
 */
export function workloadNamed(name: string | undefined, system?: SystemWithParts, errorPrefix = ""): Workload {
  const names = (name ?? defaultWorkloadOf(system)).split(",");
  return combineWorkloads(names.map((part) => findByName("workload", part, workloadsOf(system), errorPrefix)));
}

/** Finds a backend. `auto` is the first backend that the system brings, or else `local`. */
export function backendNamed(
  name: string,
  system?: SystemWithParts,
  settings?: ClusterSettings,
  errorPrefix = "",
): Backend {
  const automaticName = system?.parts?.backends?.[0]?.name ?? "local";
  return findByName("backend", name === "auto" ? automaticName : name, backendsOf(system, settings), errorPrefix);
}

/** Whether the name is that of a backend with a virtual clock, among those of Minos or of the system. */
export const isVirtualBackend = (name: string | undefined, system?: SystemWithParts): boolean =>
  backendsOf(system).some((backend) => backend.name === name && backend.isVirtual === true);

/** One note for the user about each earlier run that was killed, and has left nodes behind on this backend. */
export async function leftoverNotes(backend: Backend): Promise<readonly string[]> {
  // An error of this search is ignored. Starting the cluster will then fail too, with a better message.
  const runs = (await backend.abandonedRuns?.().catch(() => [])) ?? [];
  return runs.map((run) => `the killed run ${run} left nodes behind; \`minos clean\` removes them`);
}

/** Reads the value of `--nemesis`: any mix of presets, families, and kinds of faults of Minos and of the system. */
export function nemesisNamed(text: string, system?: SystemWithParts, errorPrefix = "--nemesis: "): Nemesis {
  const names = text.split(",");
  const known = [...presetNames, ...familyNames(), ...kindsWith(system?.faults).keys()];

  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw unknownName("preset, family or kind of fault", unknown, known, errorPrefix);
  return faults(...names);
}
