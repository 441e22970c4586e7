// `store()`, the included store as a system under test. The user's settings do two things. The setting `bug` chooses
// the build: the shipped one, or a patched copy with a mutant's bug (`bug-setting.ts`). All others are passed to the
// nodes.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import * as v from "valibot";
import { unknownName, UsageError, messageOf } from "../../common/index.js";
import { processFolder, type System } from "../../cluster/index.js";
import { maxBytesOf, readBounded } from "../../history/index.js";
import { bugOf, withBug } from "./bug-setting.js";
import { readBuild, shippedBuild, type SystemBuild } from "./build.js";
import { storeSystem } from "./description.js";
import { mutants } from "./mutants/index.js";
import { buildPatched, patchSchema, type Patch } from "./patch.js";
import { parseSettings, settingsHelp } from "./runtime/settings.js";
import { upgradesOf } from "./versions.js";

export interface StoreOptions {
  /**
   * `NAME=VALUE,NAME=VALUE`, as in docs/store.md. `bug=M14` selects a mutant of docs/mutants.md, and
   * `bug=FILE.json` applies a patch to the store's sources.
   */
  readonly settings?: string | undefined;
}

/**
 * The replicated key-value store that comes with Minos. It runs on every backend.
 * Rejects with UsageError for an unknown setting or bug, or for a patch that does not fit.
 *
 * @example
 * ```ts
 * import { run, simulation, store } from "minos-suite";
 *
 * const mutant = await store({ settings: "bug=M14" });
 * const { verdict } = await run({ system: mutant, on: simulation() });
 * console.log(verdict.summary);
 * ```
 */
export async function store({ settings, ...unknownOptions }: StoreOptions = {}): Promise<System> {
  // Otherwise `store({ bug: "M14" })` would test the correct store, and the run would be valid.
  if (Object.keys(unknownOptions).length > 0) {
    throw new UsageError('store() takes only { settings }, such as "bug=M14"');
  }

  const nodeSettings = nodeSettingsOf(settings);
  const bugName = bugOf(settings);
  const hasSettings = settings !== undefined && settings !== "";
  const userChoices = { thresholds: thresholdsLeftToSeed(settings), ...(hasSettings ? { settings } : {}) };
  const describeBuild = async (build: SystemBuild) => ({
    ...(await storeSystem(build, nodeSettings)),
    ...upgradesOf(build, nodeSettings, buildOf),
  });

  if (bugName === null) {
    const shipped = await describeBuild(await buildOf(null));
    return { ...shipped, ...userChoices };
  }

  const { patch, workload } = findMutant(bugName);
  const blamePatch = (error: unknown): never => {
    // An error of the operating system, such as a full disk, is not the fault of the patch.
    if (error instanceof Error && "syscall" in error) throw error;
    const context = error instanceof UsageError ? "" : `the patch of ${patch.file} does not build or load: `;
    throw new UsageError(`the bug ${bugName}: ${context}${messageOf(error)}`);
  };
  const patchedBuild = await buildOf(patch).catch(blamePatch);
  const patched = await describeBuild(patchedBuild).catch(blamePatch);

  return {
    ...patched,
    ...userChoices,
    // A system that has `defaults` is taken to be a single group, unless they name a replication degree.
    ...(workload === undefined ? {} : { defaults: { workload, replication: 3 } }),
    deterministic: async () => {
      // If the patch is in code that only real nodes run, a simulation would wrongly call the bug harmless.
      const patchedCode = await simulatedCode(patchedBuild);
      const shippedCode = await simulatedCode(await buildOf(null));
      if (patchedCode === shippedCode) {
        throw new UsageError(
          `the bug ${bugName}: the patch of ${patch.file} changes nothing in the simulated code`,
          "try it on real nodes, with: minos run --on local",
        );
      }
      return patched.deterministic().catch(blamePatch);
    },
  };
}

/** Describes a build that was made from other sources, such as those of an old commit. The setting `bug` is ignored. */
export async function storeBuiltIn(directory: string, { settings }: StoreOptions): Promise<System> {
  const build = await readBuild(directory);
  // The nodes of old commits refuse every setting, so those get no default settings either.
  const nodeProgram = await readFile(join(directory, build.node), "utf8");
  const knowsSettings = nodeProgram.includes("snapshot-every");
  return storeSystem(build, knowsSettings ? nodeSettingsOf(settings) : withBug(settings, null));
}

/** A run is too short to reach a node's own default for snapshots, and should test them all the same. */
const defaultSettings = "snapshot-every=500";

/** Settings that a run's seed may lower, each with the values to choose from, so that rare paths run often. */
const thresholds = { "snapshot-every": [20, 50, 200], "piece-entries": [2, 8, 64] } as const;

/** The thresholds that the user has not set. A seed never overrules a setting that the user chose. */
function thresholdsLeftToSeed(userSettings = "") {
  const isSetByUser = (name: string): boolean => `,${userSettings}`.includes(`,${name}=`);
  return Object.fromEntries(Object.entries(thresholds).filter(([name]) => !isSetByUser(name)));
}

/**
 * The settings that the nodes get: the default, then the user's, without `bug`. Throws UsageError for an invalid one.
 */
function nodeSettingsOf(userSettings = ""): string {
  const settings = withBug(`${defaultSettings},${userSettings}`, null);
  try {
    parseSettings(settings);
  } catch (error) {
    const defaults = settingsHelp.map((setting) => `${setting.name}=${setting.usual}`).join(",");
    throw new UsageError(`--set: ${messageOf(error)}`, `a node's defaults are ${defaults} (docs/store.md)`);
  }
  return settings;
}

/** A bug to plant in the store: a mutant of the catalogue, or a user's patch file, which has only `patch`. */
export interface StoreMutant {
  readonly patch: Patch;
  /** The workload that exposes it, which runs and hunts then default to. Default: `register`. */
  readonly workload?: string;
  /** Explains the bug and how a client sees it, or why a control is harmless. */
  readonly description?: string;
}

/** Whether the name of a bug is the path of a patch file. Such a file holds the user's code, unlike the catalogue. */
export const isPatchFile = (name: string): boolean => name.endsWith(".json");

/** Finds a mutant by its id, or reads it from a patch file. Throws UsageError. */
export function findMutant(name: string): StoreMutant {
  const bug = isPatchFile(name) ? { patch: readPatch(name) } : mutants.get(name);
  if (bug === undefined) throw unknownName("mutant", name, mutants.keys());
  return bug;
}

function readPatch(path: string): Patch {
  try {
    return v.parse(patchSchema, JSON.parse(readBounded(path, maxBytesOf.document).toString()));
  } catch (error) {
    const reason = v.isValiError(error) ? 'expected {"file": …, "find": …, "replace": …}' : messageOf(error);
    throw new UsageError(`the patch ${path} cannot be read: ${reason}`, "docs/simulation.md shows one");
  }
}

/** The builds of this process, by a hash of their patch. A hunt asks for the same build again for each seed. */
const builds = new Map<string, Promise<SystemBuild>>();

/** Builds the store with this patch, or without any if it is null. Each is built once in a process. */
function buildOf(patch: Patch | readonly Patch[] | null): Promise<SystemBuild> {
  const hash = createHash("sha256").update(JSON.stringify(patch)).digest("hex").slice(0, 16);
  const cached = builds.get(hash);
  if (cached !== undefined) return cached;

  // Node.js caches modules by their path, so each patch needs a directory of its own.
  const build = patch === null ? shippedBuild() : buildPatched(patch, join(processFolder(), `build-${hash}`));
  builds.set(hash, build);
  return build;
}

/** The text of the bundle that a simulation runs. */
const simulatedCode = ({ directory, simulation }: SystemBuild): Promise<string> =>
  readFile(join(directory, simulation), "utf8");
