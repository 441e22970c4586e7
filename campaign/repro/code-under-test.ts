// Identifies the user's code, so that runs from before and after a change of it are never added up.
//
// The `build` of a plan covers only the module or the compose file. The bug, and so its fix, is usually elsewhere: in a
// mounted folder, in the context of a build, in a server beside the module, or in the client. So this file also hashes
// the programs and the settings among those. It leaves out all other files, because a run may write to them.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, extname, join, resolve } from "node:path";
import { orElse } from "../../common/index.js";
import { codeOf, sourceOf } from "../../plan/index.js";
import type { Plan } from "../../run/index.js";
import { isGenerated, isManifest, isProgramFile, pathsInCommand, referencesIn } from "../../cluster/index.js";

export interface CodeUnderTest {
  /** Equal for equal code, also in another checkout. Null if nothing is known of the system's code or version. */
  readonly id: string | null;
  /** Whether any of the files has got another content since `id` was computed. */
  hasChanged(): boolean;
  /** As `SystemSource.imageIdOf`. Absent if the system has no images, or if only a run can tell their ids. */
  readonly imageIdOf?: ((name: string) => Promise<string | null>) | undefined;
}

const settingsName =
  /(?:\.(?:ya?ml|toml|conf|cnf|cfg|ini|properties|sql|env)|Dockerfile|(?:config|settings)[^/]*(?:\/[^/]+)?\.json)$/;
/** The search ends after this many files and folders, so that a mount of a huge tree does not hold up a command. */
const maxPaths = 20_000;
/** A service may mount these for its interpreter. They hold no code of the user's, and would take minutes to hash. */
const systemFolders = ["/usr", "/bin", "/sbin", "/lib", "/lib64"];
/** A larger file is not searched for the files that it uses. */
const maxSourceBytes = 2 ** 20;

const holdsResults = (folder: string): boolean =>
  ["batch.json", "plan.json"].some((name) => existsSync(join(folder, name)));
const entriesOf = (folder: string): readonly string[] =>
  orElse([], () => readdirSync(folder))
    .filter((name) => !name.startsWith(".") && !isGenerated(name))
    .toSorted()
    .map((name) => join(folder, name));

/** The programs and settings at these paths, below them, and in what those programs use. */
function filesFrom(roots: readonly string[]): readonly string[] {
  const paths = new Set(roots);
  const files: string[] = [];

  for (const path of paths) {
    const stats = orElse(undefined, () => statSync(path));
    let further: readonly string[] = [];
    if (stats?.isDirectory() === true && (roots.includes(path) || !holdsResults(path))) further = entriesOf(path);

    const isExecutable = extname(path) === "" && ((stats?.mode ?? 0) & 0o111) !== 0;
    const isCompiled = isExecutable || [".so", ".dll"].includes(extname(path));
    if (
      stats?.isFile() === true &&
      (isProgramFile(path) || isManifest(path) || isCompiled || settingsName.test(path))
    ) {
      files.push(path);
      if (stats.size <= maxSourceBytes) further = orElse([], () => referencesIn(path, readFileSync(path, "utf8")).used);
    }
    for (const next of further.slice(0, Math.max(0, maxPaths - paths.size))) paths.add(next);
  }
  return files;
}

async function rootsOf(plan: Plan): Promise<readonly string[]> {
  const source = sourceOf(plan);
  const needed = (await source.inputs?.())?.needed ?? [];
  // A module often computes the path of its server, so the programs beside it count too.
  const besideModule = source.paths.system === undefined ? [] : entriesOf(dirname(resolve(source.paths.system)));
  return [
    ...codeOf(plan).flatMap(pathsInCommand),
    ...needed.map(({ path }) => path).filter((path) => !systemFolders.includes(path)),
    ...besideModule.filter(isProgramFile),
  ];
}

function hashOf(files: readonly string[]): string {
  const hash = createHash("sha256");
  for (const file of files) hash.update(orElse(Buffer.alloc(0), () => readFileSync(file))).update("\0");
  return hash.digest("hex").slice(0, 16);
}

/** The code that the runs of these plans start. Rejects as loading their systems does. */
export async function codeUnderTest(plans: readonly Plan[]): Promise<CodeUnderTest> {
  const distinct = new Map(plans.map((plan) => [JSON.stringify([plan.build, codeOf(plan)]), plan]));
  const files = filesFrom((await Promise.all([...distinct.values()].map(rootsOf))).flat());
  const hash = hashOf(files);

  const timesOfChange = (): string => files.map((file) => orElse(0, () => statSync(file).ctimeMs)).join();
  const firstTimes = timesOfChange();

  const builds = new Set(plans.flatMap((plan) => plan.build ?? plan.system_version ?? []));
  return {
    id: [...builds, ...(files.length > 0 ? [hash] : [])].join(",") || null,
    hasChanged: () => timesOfChange() !== firstTimes && hashOf(files) !== hash,
    imageIdOf: plans.map((plan) => sourceOf(plan).imageIdOf).find((imageIdOf) => imageIdOf !== undefined),
  };
}
