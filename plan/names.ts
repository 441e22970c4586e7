// Finds workloads, backends and nemeses by name: those that ship with Minos, and those that a system brings.
import { isWeaker } from "../checker/index.js";
import type { Backend, System } from "../cluster/index.js";
import { unknownName, UsageError } from "../common/index.js";
import { type SystemWithParts } from "../run/index.js";
import { fittingWorkload, workloads, type Workload } from "../workloads/index.js";
import { familyNames, faults, kindsWith, presetNames, type Nemesis } from "../nemesis/index.js";
import * as backends from "./backends.js";

/** The options of the command line for all backends. Each takes those that it knows. */
export interface ClusterSettings {
  readonly toxiproxy?: string | null;
  readonly baseImage?: string | null;
}

/** Sorted, because Node.js and bundlers list the exports of a module in different orders. */
const makers: readonly ((settings: ClusterSettings) => Backend)[] = Object.entries(backends)
  .toSorted(([one], [other]) => (one < other ? -1 : 1))
  .map(([, make]) => make);

export const backendNames = makers.map((make) => make({}).name);

function withOwn<T>(shipped: Iterable<T>, own: readonly T[] = [], system?: SystemWithParts): readonly T[] {
  return system?.parts?.isClosed === true ? own : [...shipped, ...own];
}

export const workloadsOf = (system?: SystemWithParts): readonly Workload[] =>
  withOwn(workloads.values(), system?.parts?.workloads, system);

export function backendsOf(system?: SystemWithParts, settings: ClusterSettings = {}): readonly Backend[] {
  const shipped = makers.map((make) => make(settings));
  return withOwn(shipped, system?.parts?.backends, system);
}

function named<T extends { readonly name: string }>(what: string, name: string, known: readonly T[], place: string): T {
  const names = known.map((one) => one.name);
  const found = known[names.indexOf(name)];
  if (found === undefined) throw unknownName(what, name, names, place);
  return found;
}

/** A client command that names no workload gets one that fits its functions. A cas needs linearizability. */
export function defaultWorkloadOf(system?: SystemWithParts, consistency = system?.defaults?.consistency): string {
  const fitting = system?.clientCommand === undefined ? undefined : fittingWorkload(workloadsOf(system), system)?.name;
  const name = system?.defaults?.workload ?? fitting ?? "register";
  return name === "register" && isWeaker(consistency) ? "read-write" : name;
}

/** Without a name, the system's default workload. Throws UsageError that begins with `place`. */
export const workloadNamed = (name: string | undefined, system?: SystemWithParts, place = ""): Workload =>
  named("workload", name ?? defaultWorkloadOf(system), workloadsOf(system), place);

/** `auto` is the first backend that the system brings, else `local`. Throws UsageError that begins with `place`. */
export function backendNamed(name: string, system?: SystemWithParts, settings?: ClusterSettings, place = ""): Backend {
  const wanted = name === "auto" ? (system?.parts?.backends?.[0]?.name ?? "local") : name;
  return named("backend", wanted, backendsOf(system, settings), place);
}

/** Whether the name is that of a backend of Minos with a virtual clock. */
export const isVirtualBackend = (name: string | undefined): boolean =>
  backendsOf().some((backend) => backend.name === name && backend.isVirtual === true);

/** One note for each killed run that left nodes behind. */
export async function leftoverNotes(on: Backend): Promise<readonly string[]> {
  // If the search fails, so does the boot, which gives the better error.
  const runs = (await on.abandonedRuns?.().catch(() => [])) ?? [];
  return runs.map((run) => `the killed run ${run} left nodes behind; \`minos clean\` removes them`);
}

/** Reads a preset, or comma-separated kinds of faults of Minos and of the system. Throws UsageError. */
export function nemesisNamed(text: string, system?: System, place = "--nemesis: "): Nemesis {
  if (presetNames.some((name) => name === text)) return faults(text);
  const kinds = text.split(",");
  const known = [...kindsWith(system?.faults).keys()];
  const family =
    kinds[0] === "explore" ? (kinds.slice(1).find((name) => !familyNames.includes(name)) ?? null) : undefined;
  if (family === null) return faults(...kinds);
  if (family !== undefined) throw unknownName("family of faults", family, familyNames, place);
  const unknown = kinds.find((kind) => !known.includes(kind));
  if (presetNames.some((name) => name === unknown))
    throw new UsageError(
      `${place}the preset ${unknown} cannot be combined`,
      "give one preset, or several kinds of faults",
    );
  if (unknown !== undefined) throw unknownName("preset or kind of fault", unknown, [...presetNames, ...known], place);
  return faults(...kinds);
}
