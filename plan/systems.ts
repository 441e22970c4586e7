// Loads systems under test by their names.
import { resolve } from "node:path";
import { messageOf } from "../history/index.js";
import type { DeterministicSystem, System } from "../cluster/index.js";
import { catalogue, store, type CatalogueEntry } from "../system/index.js";
import { unknownWord, UsageError } from "../run/exit-code.js";
import { exportsOf } from "./load-module.js";
import { systemOf, workloadOf } from "../run/module-errors.js";
import { realSystem, type SystemChoice } from "./real-systems.js";
import { sha256Of } from "../run/stored-runs/run-files.js";
import { addWorkload, type WorkloadDefinition } from "../workloads/index.js";

/** Finds a system by name, or by the path of a module (`docs/own-system.md`). */
export async function systemNamed(name: string, choice: SystemChoice = {}): Promise<System> {
  if (name !== "store" && !isPath(name)) return realSystem(await entryNamed(name), choice);
  const lacks = (what: string): UsageError =>
    new UsageError(`${name} has no ${what} to choose from`, "`minos systems` lists those that do");
  if (choice.system_version !== undefined) throw lacks("versions");
  if (name === "store") return store(choice);
  const system = await systemOfModule(name);
  if (choice.settings === undefined) return system;
  // Only simulated nodes of a module get settings, and only a module that draws them reads them.
  if (choice.on !== "simulation" || (await system.deterministic?.())?.drawSettings === undefined)
    throw lacks("settings");
  return system;
}

/** Finds a real system in the catalogue. Throws UsageError for an unknown name. */
export async function entryNamed(name: string): Promise<CatalogueEntry> {
  const entries = await catalogue();
  const entry = entries.find((one) => one.name === name);
  if (entry === undefined) throw unknownWord("system", name, ["store", ...entries.map((one) => one.name)]);
  return entry;
}

/** A path has a slash or a file extension. */
export function isPath(word: string): boolean {
  return word.includes("/") || /\.(?:m?[jt]s|json)$/.test(word);
}

/** Whether the word is the path of a system's module, not of a patch. */
export const isModule = (word: string): boolean => isPath(word) && !word.endsWith(".json");

/** The system's simulated nodes. Throws UsageError if it has none. */
export async function deterministicOf(system: System): Promise<DeterministicSystem> {
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined) throw new UsageError(`${system.name} cannot be simulated`, "docs/own-system.md");
  return deterministic;
}

async function systemOfModule(path: string): Promise<System> {
  const file = resolve(path);
  const { default: system, workloads: own = [] } = await exportsOf(file, `--system ${path}`);
  if (typeof system !== "object" || system === null || !("deterministic" in system || "launch" in system))
    throw new UsageError(
      `--system ${path}: its default export is not a system`,
      "docs/own-system.md shows how one looks",
    );
  addWorkloads(path, own, file);
  // Plans identify the module by its path, and its version by its content.
  const buildHash = sha256Of(file);
  const loaded = systemOf(file, system as System);
  return { ...loaded, name: file, buildHash: loaded.buildHash ?? buildHash };
}

/** Registers the workloads that a user's module exports. */
function addWorkloads(path: string, own: unknown, file: string): void {
  if (!Array.isArray(own))
    throw new UsageError(`--system ${path}: its export "workloads" is not a list`, "docs/own-workload.md shows one");
  for (const definition of own as readonly WorkloadDefinition[]) {
    try {
      addWorkload(workloadOf(file, definition));
    } catch (error) {
      throw new UsageError(`--system ${path}: ${messageOf(error)}`);
    }
  }
}
