// Builds docker/minos/Dockerfile without a registry. The base is made of this machine's programs,
// and the context brings the packages that `npm ci --omit=dev` would fetch.
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ClusterError, findProgram } from "../cluster/index.js";
import { packArchive, readTree, type ArchiveEntry } from "../docker/archive.js";
import { callEngine, connectEngine, readEngine } from "../docker/engine.js";
import { Images } from "../docker/images.js";

const dockerfile = "docker/minos/Dockerfile";
/** What the Dockerfile runs, and the first line of `minos`. */
const programs = ["tini", "mkdir", "ln", "rm", "/usr/bin/env"];

/** Builds the image from a built clone. It has no owner, so `minos clean` keeps it. */
export async function buildMinosImage(clone: string, tag: string): Promise<void> {
  if (findProgram("tini") === null)
    throw new ClusterError("the image needs tini, which this machine lacks", "`bash docker/prepare.sh` installs it");
  const docker = connectEngine();
  const images = new Images(docker, await readEngine(docker), {}, null, new AbortController().signal);
  const context = await packArchive(await contextOf(clone));
  const base = await images.fromHost(`base-${process.pid}`, programs);
  try {
    await images.buildContext(tag, context, { dockerfile, buildargs: { BASE: base } });
  } finally {
    // This removes only the name. The base then goes together with the image.
    await callEngine(`remove the name ${base}`, () => docker.getImage(base).remove());
  }
}

async function contextOf(clone: string): Promise<readonly ArchiveEntry[]> {
  const read = (path: string): Buffer => readFileSync(join(clone, path));
  const listed = String(read(".dockerignore")).match(/(?<=^!).+/gm) ?? [];
  const needed = productionPackages(String(read("package-lock.json"))).filter((path) => existsSync(join(clone, path)));
  // A package's folder may hold other packages, and the engine refuses a path that comes twice.
  const entries = new Map<string, ArchiveEntry>();
  for (const path of [dockerfile, ...listed, ...needed]) {
    const found = statSync(join(clone, path)).isDirectory()
      ? await readTree(join(clone, path), path)
      : [{ path, content: read(path), mode: 0o644 }];
    for (const entry of found) if (!entry.path.endsWith(".test.ts")) entries.set(entry.path, entry);
  }
  return [...entries.values()];
}

interface Locked {
  readonly dev?: true;
  readonly devOptional?: true;
  readonly optionalDependencies?: object;
}

/** The folders of the packages that Minos needs to run, also those for other platforms. */
function productionPackages(lockFile: string): readonly string[] {
  const { packages } = JSON.parse(lockFile) as { readonly packages: Readonly<Record<string, Locked>> };
  // TypeScript is an optional peer of a package, so the lock file does not mark its binary as `dev`.
  const unneeded = Object.entries(packages).flatMap(([path, { dev, devOptional, optionalDependencies = {} }]) => [
    ...(path === "" || dev === true || devOptional === true ? [path] : []),
    ...(devOptional === true ? Object.keys(optionalDependencies).map((name) => `node_modules/${name}`) : []),
  ]);
  return Object.keys(packages).filter((path) => !unneeded.includes(path));
}
