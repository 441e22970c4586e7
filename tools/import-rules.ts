// Which folder may import which, in the order of ARCHITECTURE.md. `check-imports.ts` enforces it.
// A row names only rows before it, even for types, so no two modules depend on each other. The rows are those of the
// base. An extension needs none: it may import every module of the base, and the extensions that it `needs`.
import type { Extension } from "../library/extension.js";
import type { Names } from "./compared-names.js";
import { extensionOf } from "./extension-folders.js";

/** `value`: anything; `type`: only types, so that none of the module's code is loaded. */
export type Permission = "value" | "type";

export interface Module {
  /** Modules it may import, by name, and how. */
  readonly may: Readonly<Record<string, Permission>>;
}

const value = (...modules: string[]): Record<string, Permission> =>
  Object.fromEntries(modules.map((module) => [module, "value"]));
const type = (...modules: string[]): Record<string, Permission> =>
  Object.fromEntries(modules.map((module) => [module, "type"]));

const belowPlan = [
  "history",
  "checker",
  "cluster",
  "cluster/toxiproxy",
  "cluster/local",
  "cluster/clients/command",
  "workloads",
  "nemesis",
  "docker",
  "reports",
  "run",
];

/** Every module may import this one, so no row names it. */
export const sharedModule = "common";

/** A file belongs to the innermost folder that has a row. */
export const modules: Readonly<Record<string, Module>> = {
  common: { may: {} },
  history: { may: {} },
  checker: { may: value("history") },
  cluster: { may: { ...value("history"), ...type("checker") } },
  "cluster/toxiproxy": { may: value("cluster") },
  "cluster/local": { may: value("cluster", "cluster/toxiproxy") },
  "cluster/clients/command": { may: value("history", "cluster", "cluster/local") },
  workloads: { may: value("history", "checker", "cluster") },
  nemesis: { may: value("history", "checker", "cluster", "workloads") },
  docker: { may: value("cluster", "cluster/toxiproxy") },
  reports: { may: { ...value("history", "checker"), ...type("cluster", "nemesis") } },
  run: {
    may: value("history", "checker", "cluster", "workloads", "nemesis", "reports"),
  },
  plan: { may: value(...belowPlan) },
  campaign: { may: value(...belowPlan, "plan") },
  cli: { may: value(...belowPlan, "plan", "campaign") },
  library: { may: value(...belowPlan, "plan", "campaign", "cli") },
  bench: { may: value(...belowPlan, "plan", "campaign", "cli") },
};

/**
 * The stages of a run, each with the other stages that it may import. This holds for types too: `run/execute/` and
 * `run/judge/` share only what lies at the top of `run/`, such as `RunRecord`.
 */
export const stages: Readonly<Record<string, readonly string[]>> = {
  "run/prepare/": [],
  "run/execute/": ["run/prepare/"],
  "run/judge/": ["run/prepare/"],
};

/** Folders that import nothing from outside, which keeps out I/O, time and randomness. */
export const pureFolders: readonly string[] = ["system/store/core/"];

/** The files that list the extensions lie at the top of `extensions/`. */
export const isList = (path: string): boolean => /^extensions\/[^/]+$/.test(path);

/** A program or a package begins in one of these files. Only they import the lists of extensions. */
export const isEntry = (path: string): boolean =>
  path.startsWith("library/") ||
  ["cli/all-commands.ts", "cli/only-check.ts", "campaign/batch/batch-worker.ts"].includes(path);

/**
 * An extension may take these files of the base directly, and not through an index.ts. The viewer has no index, and the
 * scanners of other formats are only fast if the bundler can inline the constants of the two tables.
 */
export const isOpenToExtensions = (target: string): boolean =>
  target.startsWith("reports/viewer/") || ["history/ascii.js", "history/edn/kinds.js"].includes(target);

/** The names of the extensions that each extension `needs`. */
export async function declaredNeeds(): Promise<ReadonlyMap<string, readonly string[]>> {
  const extensions: readonly Extension[] = Object.values(await import("../extensions/list.js"));
  return new Map(extensions.map(({ name, needs = [] }) => [name, needs]));
}

/** One line imports each of these folders, so that deleting the folder breaks nothing else. */
export const removableFolders: readonly string[] = ["system/store/mutants/"];

/** Tests may import any module, because they are not part of the product. */
export function isTest(path: string): boolean {
  return path.endsWith(".test.ts") || path.includes("/testing/");
}

/** The implementations of `SystemSource`. */
const isSource = (path: string): boolean =>
  path.startsWith("plan/sources/") || (extensionOf(path) !== undefined && path.endsWith("/source.ts"));

/** `minos init` writes files for a compose file, and `minos doctor` looks for Docker Compose. Neither has a system. */
const hasNoSystem = (path: string): boolean => /^cli\/commands\/(?:init|doctor)/.test(path);

/** These files must ask `sourceOf`, and may not read which program, compose file or client a plan names. */
export const asksSource = (path: string): boolean =>
  /^(?:campaign|cli|plan|run|reports|library)\//.test(path) && !isSource(path) && !hasNoSystem(path);

/** These folders turn a user's arguments into values. bench/ is not part of the product. */
export const knowsNames = (path: string): boolean =>
  /^(?:plan|cli|bench)\//.test(path) || isSource(path) || /^extensions\/.*\/command\.ts$/.test(path);

/** These files read the messages of other programs, such as databases, Docker and Node.js, which give no values. */
export const readsOtherPrograms = (path: string): boolean =>
  /^(?:system\/(?!store\/)|bench\/|docker\/(?:container-node|engine|images)\.ts)/.test(path) ||
  [
    "cli/print-error.ts",
    "cluster/toxiproxy/remote.ts",
    "extensions/maelstrom/guest/node/process.ts",
    "run/module-errors.ts",
  ].includes(path);

/** Loads the tables of names. */
export async function shippedNames(): Promise<Names> {
  await import("../extensions/install.js");
  const { allWorkloads } = await import("../workloads/index.js");
  return {
    backend: (await import("../plan/names.js")).backendNames(),
    workload: [...allWorkloads().keys()],
    system: [...(await import("../plan/sources/named.js")).namedSystems().keys()],
  };
}
