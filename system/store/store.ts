// `store()`, the included store as a system under test. The user's settings do two things. The setting `bug` chooses
// the build: the shipped one, or a mutant (`bug-setting.ts`). All other settings are passed to the nodes.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { unknownName, UsageError, messageOf } from "../../common/index.js";
import { processFolder, type System } from "../../cluster/index.js";
import { bugOf, isPatchFile, readPatch, withBug, type Patch } from "../../plan/index.js";
import { shippedBuild, type SystemBuild } from "./build.js";
import { storeSystem } from "./description.js";
import { mutants } from "./mutants/index.js";
import { buildPatched } from "./patch.js";
import { parseSettings, settingsHelp } from "./runtime/settings.js";
import { upgradesOf } from "./versions.js";

export interface StoreOptions {
  /**
   * `NAME=VALUE,NAME=VALUE`, as in docs/systems.md#the-included-store. `bug=M14` selects a mutant of mutants/README.md, and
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
 * import { run, simulation, store, workloads } from "minos-suite";
 *
 * const mutant = await store({ settings: "bug=M14" });
 * const { verdict } = await run({ system: mutant, on: simulation(), workload: workloads.register });
 * console.log(verdict.summary);
 * ```
 */
export async function store({ settings, ...unknownOptions }: StoreOptions = {}): Promise<System> {
  // Refuse unknown options. Otherwise the mistaken call `store({ bug: "M14" })` would silently test the correct store.
  if (Object.keys(unknownOptions).length > 0) {
    throw new UsageError('store() takes only { settings }, such as "bug=M14"');
  }

  const nodeSettings = nodeSettingsOf(settings);
  const bugName = bugOf(settings);
  const hasSettings = settings !== undefined && settings !== "";
  // The fields of the system that depend on which settings the user gave.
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
  // Rethrows an error of building or loading the patched store as a UsageError that names the bug.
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
    // If the bug needs a certain workload, that becomes the default.
    ...(workload === undefined ? {} : { defaults: { ...patched.defaults, workload } }),
    deterministic: async () => {
      // If the patch is in code that only real nodes run, a simulation would wrongly call the bug harmless. So refuse
      // to simulate if the simulated code is the same as without the patch.
      const patchedCode = await simulatedCode(patchedBuild);
      const shippedCode = await simulatedCode(await buildOf(null));
      if (patchedCode === shippedCode) {
        throw new UsageError(
          `the bug ${bugName}: the patch of ${patch.file} changes nothing in the simulated code`,
          "try it on real nodes instead: minos run --on local",
        );
      }
      return patched.deterministic().catch(blamePatch);
    },
  };
}

/** With a node's own default, a run would be over before the first snapshot. This setting makes runs take snapshots. */
const defaultSettings = "snapshot-every=500";

/** The store's thresholds. The run's seed chooses among the values that are listed for each. */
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
    throw new UsageError(
      `--set: ${messageOf(error)}`,
      `a node's defaults are ${defaults} (docs/systems.md#the-included-store)`,
    );
  }
  return settings;
}

/** A bug to plant in the store: a mutant of the catalogue, or a user's patch file, which has only `patch`. */
export interface StoreMutant {
  readonly patch: Patch;
  /** The workload that exposes the bug, which then becomes the default workload. Default: `register`. */
  readonly workload?: string;
  /** Explains the bug and how a client sees it. For a control (`mutants/catalog.ts`), says why it is no bug. */
  readonly description?: string;
}

/** Finds a mutant by its id, or reads it from a patch file. Throws UsageError. */
export function findMutant(name: string): StoreMutant {
  const bug = isPatchFile(name) ? { patch: readPatch(name) } : mutants.get(name);
  if (bug === undefined) throw unknownName("mutant", name, mutants.keys());
  return bug;
}

/** The builds of this process, by a hash of their patch. A search over many seeds asks for the same build for each. */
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
