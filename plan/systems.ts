// Loads and builds systems under test. This is the only file here that knows our store.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import * as v from "valibot";
import { messageOf } from "../history/index.js";
import { processFolder, type DeterministicSystem, type System } from "../cluster/index.js";
import { buildMutant, mutants, PatchError, type Mutant, type Patch } from "../system/store/mutants/index.js";
import {
  buildSystem,
  catalogue,
  type CatalogueEntry,
  parseStoreSettings,
  readBuild,
  shippedBuild,
  shippedSources,
  storeSettings,
  storeSystem,
  type SystemBuild,
} from "../system/index.js";
import { unknownWord, UsageError } from "../run/exit-code.js";
import { exportsOf } from "./load-module.js";
import { systemOf, workloadOf } from "../run/module-errors.js";
import { realSystem, type SystemChoice } from "./real-systems.js";
import { sha256Of } from "../run/stored-runs/run-files.js";
import { readJson } from "../run/stored-runs/store.js";
import { addWorkload, type WorkloadDefinition } from "../workloads/index.js";

/** The system as shipped, or with a bug planted in it. */
export type SystemSource = (mutant: string | null) => Promise<System>;

/** Finds a system by name, or by the path of a module (`docs/own-system.md`). */
export function systemNamed(name: string, choice: SystemChoice = {}): SystemSource {
  return async (mutant) => {
    if (mutant !== null && name !== "store")
      throw new UsageError("--mutant patches the store's sources", "to change your own system, edit its sources");
    if (name !== "store" && !isPath(name)) return realSystem(await entryNamed(name), choice);
    const lacks = (what: string): UsageError =>
      new UsageError(`${name} has no ${what} to choose from`, "`minos systems` lists those that do");
    if (choice.system_version !== undefined) throw lacks("versions");
    if (name === "store") return store(mutant, settingsOfStore(choice.settings));
    const system = await systemOfModule(name);
    if (choice.settings === undefined) return system;
    // Only simulated nodes of a module get settings, and only a module that draws them reads them.
    if (choice.on !== "simulation" || (await system.deterministic?.())?.drawSettings === undefined)
      throw lacks("settings");
    return system;
  };
}

/** A run is too short for a node's default, and should test snapshots all the same. */
const usualSettings = "snapshot-every=500";

/** Adds the user's settings to those of a run. Throws UsageError for a wrong one. */
function settingsOfStore(chosen = ""): string {
  try {
    parseStoreSettings(chosen);
  } catch (error) {
    const usual = storeSettings.map((setting) => `${setting.name}=${setting.usual}`).join(",");
    throw new UsageError(`--set: ${messageOf(error)}`, `a node's defaults are ${usual} (docs/store.md)`);
  }
  return chosen === "" ? usualSettings : `${usualSettings},${chosen}`;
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

/** The content of a patch file. */
export const patchSchema = v.object({ file: v.string(), find: v.string(), replace: v.string() });

/** Throws UsageError naming the file. */
export function readPatch(path: string): Patch {
  const { success, output } = v.safeParse(patchSchema, readJson(path));
  if (success) return output;
  throw new UsageError(
    `--mutant ${path}: expected {"file": …, "find": …, "replace": …}`,
    "docs/simulation.md shows one",
  );
}

/** Finds a planted bug in the catalogue, or reads it from a patch file. */
function mutantOf(word: string): Pick<Mutant, "patch" | "workload"> | undefined {
  return isPath(word) ? { patch: readPatch(word) } : mutants.get(word);
}

const simulatedCode = ({ directory, simulation }: SystemBuild): Promise<string> =>
  readFile(join(directory, simulation), "utf8");

async function store(mutantId: string | null, settings: string): Promise<System> {
  if (mutantId === null) return storeSystem(await shippedBuild(), settings);
  const mutant = mutantOf(mutantId);
  if (mutant === undefined) throw unknownWord("planted bug", mutantId, mutants.keys());
  // Node.js caches modules by their path, so each patch needs its own.
  const patchHash = createHash("sha256").update(JSON.stringify(mutant.patch)).digest("hex");
  const outDirectory = join(processFolder(), `build-${patchHash.slice(0, 16)}`);
  const build = (from: string, to: string) => buildSystem({ sourceDirectory: from, outDirectory: to });
  try {
    const built = await buildMutant({ mutant, sourceDirectory: shippedSources(), outDirectory, build });
    const patched = await storeSystem(built, settings);
    // A simulation of the unchanged code would call the bug harmless.
    const deterministic = async (): Promise<DeterministicSystem> => {
      if ((await simulatedCode(built)) !== (await simulatedCode(await shippedBuild()))) return deterministicOf(patched);
      throw new UsageError(
        `--mutant ${mutantId}: the patch of ${mutant.patch.file} changes nothing in the simulated code`,
        "try it on real nodes, with: minos run --on local",
      );
    };
    const system = { ...patched, deterministic };
    const { workload } = mutant;
    // A system with defaults is one group, unless it says otherwise.
    return workload === undefined ? system : { ...system, defaults: { workload, replication: 3 } };
  } catch (error) {
    if (error instanceof PatchError && isPath(mutantId)) throw new UsageError(`--mutant ${mutantId}: ${error.message}`);
    throw error;
  }
}

/** Builds the store from another commit's sources. Rejects if the build fails. */
export async function buildStoreFrom(sourceDirectory: string, outDirectory: string): Promise<void> {
  await buildSystem({ sourceDirectory, outDirectory });
}

/** Loads the store from a build directory. */
export async function storeBuiltIn(directory: string, settings?: string): Promise<System> {
  const build = await readBuild(directory);
  // The nodes of old commits refuse every setting.
  const hasSettings = (await readFile(join(directory, build.node), "utf8")).includes("snapshot-every");
  return storeSystem(build, hasSettings ? settingsOfStore(settings) : settings);
}
