// The store as a system under test: its settings choose the build, and tune the nodes.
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
 */
export async function store({ settings, ...rest }: StoreOptions = {}): Promise<System> {
  // Otherwise a misspelt mutant would be ignored, and the run would be valid.
  if (Object.keys(rest).length > 0) throw new UsageError('store() takes only { settings }, such as "bug=M14"');
  const ofNodes = settingsOfNodes(settings);
  const name = bugOf(settings);
  const chosen = {
    thresholds: thresholdsBeside(settings),
    ...(settings === undefined || settings === "" ? {} : { settings }),
  };
  const systemOf = async (build: SystemBuild) => ({
    ...(await storeSystem(build, ofNodes)),
    ...upgradesOf(build, ofNodes, buildOf),
  });
  if (name === null) return { ...(await systemOf(await buildOf(null))), ...chosen };
  const { patch, workload } = findMutant(name);
  const refuse = (error: unknown): never => {
    // An error of the operating system is not the patch's.
    if (error instanceof Error && "syscall" in error) throw error;
    const why = error instanceof UsageError ? "" : `the patch of ${patch.file} does not build or load: `;
    throw new UsageError(`the bug ${name}: ${why}${messageOf(error)}`);
  };
  const built = await buildOf(patch).catch(refuse);
  const patched = await systemOf(built).catch(refuse);
  return {
    ...patched,
    ...chosen,
    // A system with defaults is one group, unless it says otherwise.
    ...(workload === undefined ? {} : { defaults: { workload, replication: 3 } }),
    // A simulation of the unchanged code would call the bug harmless.
    deterministic: async () => {
      if ((await simulatedCode(built)) !== (await simulatedCode(await buildOf(null))))
        return patched.deterministic().catch(refuse);
      throw new UsageError(
        `the bug ${name}: the patch of ${patch.file} changes nothing in the simulated code`,
        "try it on real nodes, with: minos run --on local",
      );
    },
  };
}

/** The store as it was built from other sources, such as those of an old commit. It is never a mutant. */
export async function storeBuiltIn(directory: string, { settings }: StoreOptions): Promise<System> {
  const build = await readBuild(directory);
  // The nodes of old commits refuse every setting.
  const hasSettings = (await readFile(join(directory, build.node), "utf8")).includes("snapshot-every");
  return storeSystem(build, hasSettings ? settingsOfNodes(settings) : withBug(settings, null));
}

/** A run is too short for a node's default, and should test snapshots all the same. */
const defaultSettings = "snapshot-every=500";

const thresholds = { "snapshot-every": [20, 50, 200], "piece-entries": [2, 8, 64] } as const;

/** No seed overrules a setting that the user chose. */
const thresholdsBeside = (chosen = "") =>
  Object.fromEntries(Object.entries(thresholds).filter(([name]) => !`,${chosen}`.includes(`,${name}=`)));

function settingsOfNodes(chosen = ""): string {
  const settings = withBug(`${defaultSettings},${chosen}`, null);
  try {
    parseSettings(settings);
  } catch (error) {
    const defaults = settingsHelp.map((setting) => `${setting.name}=${setting.usual}`).join(",");
    throw new UsageError(`--set: ${messageOf(error)}`, `a node's defaults are ${defaults} (docs/store.md)`);
  }
  return settings;
}

export interface StoreMutant {
  readonly patch: Patch;
  /** The workload that exposes it, which runs and hunts then default to. Default: `register`. */
  readonly workload?: string;
  /** Explains the bug and how a client sees it, or why a control is harmless. */
  readonly description?: string;
}

/** Whether the name of a bug is the path of a patch file, which is the user's code. */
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
    const why = v.isValiError(error) ? 'expected {"file": …, "find": …, "replace": …}' : messageOf(error);
    throw new UsageError(`the patch ${path} cannot be read: ${why}`, "docs/simulation.md shows one");
  }
}

/** Each seed of a hunt has other settings, and asks for the same build again. */
const builds = new Map<string, Promise<SystemBuild>>();

function buildOf(patch: Patch | readonly Patch[] | null): Promise<SystemBuild> {
  // Node.js caches modules by their path, so each patch needs its own.
  const hash = createHash("sha256").update(JSON.stringify(patch)).digest("hex").slice(0, 16);
  const build =
    builds.get(hash) ?? (patch === null ? shippedBuild() : buildPatched(patch, join(processFolder(), `build-${hash}`)));
  builds.set(hash, build);
  return build;
}

const simulatedCode = ({ directory, simulation }: SystemBuild): Promise<string> =>
  readFile(join(directory, simulation), "utf8");
