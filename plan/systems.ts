// Loads systems under test by their names.
import type { DeterministicSystem, System } from "../cluster/index.js";
import { catalogue, store, type CatalogueEntry } from "../system/index.js";
import { quoted, unknownWord, UsageError, type ProgramOptions, type SystemWithParts } from "../run/index.js";
import { extensions } from "./checkers.js";
import { systemWithClient } from "./client.js";
import { refuseServicesWithoutCompose, systemOfCompose } from "./compose.js";
import { systemOfModule } from "./module-parts.js";
import { notSimulated, realSystem, type SystemChoice } from "./real-systems.js";

/** Finds a system by name, or by the path of a module (`docs/system-module.md`). */
export async function systemNamed(name: string, choice: SystemChoice = {}): Promise<System> {
  const { client, compose } = choice;
  if (compose !== undefined) return systemOfCompose(name, compose, choice, (rest) => systemItself(name, rest));
  refuseServicesWithoutCompose(choice);
  if (client !== undefined) return systemWithClient(name, client, choice, (rest) => systemItself(name, rest));
  return systemItself(name, choice);
}

async function systemItself(name: string, choice: SystemChoice): Promise<System> {
  if (name !== "store" && !isPath(name)) return realSystem(await entryNamed(name), choice);
  if (choice.system_version !== undefined)
    throw new UsageError(`${name} has no versions to choose from`, "`minos systems` lists those that do");
  if (name === "store") return store({ settings: choice.settings });
  return systemOfModule(name, choice);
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

/** Whether a stored plan runs in virtual time. */
export const isSimulated = ({ on }: { readonly on: string }): boolean => on === "simulation";

/** The system's simulated nodes. Throws UsageError if it has none. */
export async function deterministicOf(system: System): Promise<DeterministicSystem> {
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined) throw notSimulated(system.name, `--system ${quoted(system.name)}`);
  return deterministic;
}

/** The system of `--program`. Throws UsageError. */
export async function systemOfProgram(program: string, options: ProgramOptions): Promise<SystemWithParts> {
  const [extension] = extensions;
  if (extension === undefined) throw new UsageError("--program: this build of Minos runs no programs");
  return (await extension.load()).systemOf(program, options);
}
