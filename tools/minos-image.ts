// Builds docker/minos/Dockerfile without a registry. The base is made of this machine's programs,
// and the context brings the packages that the Dockerfile would install.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ClusterError, diskHolderPrograms, findProgram } from "../cluster/index.js";
import { packArchive, readTree, type ArchiveEntry } from "../docker/archive.js";
import { dockerfile } from "../docker/compose/beside/image.js";
import { sealPlugins, sealPrograms } from "../docker/compose/seal/filter-entry.js";
import { callEngine, connectEngine, readEngine } from "../docker/engine.js";
import { Images } from "../docker/images.js";
import { packetToolFiles } from "../docker/packet-rules.js";

/** What the Dockerfile runs, and the first line of `minos`. */
const programs = ["tini", "mkdir", "ln", "rm", "chmod", "/usr/bin/env"];
const python = "/usr/bin/python3";

const outputOf = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: "utf8" }).trim();

/** What a compose test needs of the Dockerfile's base and its packages. */
function filesForCompose(): readonly string[] {
  const library = outputOf(python, "-c", "import sysconfig; print(sysconfig.get_path('stdlib'))");
  const tools = ["ldd", "du", "find", "realpath", "tar", "gzip", "git", "unshare"];
  return [...tools, ...diskHolderPrograms, ...sealPrograms, ...packetToolFiles(sealPlugins), python, library];
}

/** The context of a stand-in for the image that has Docker's client and its plugins. */
function contextOfClient(): readonly ArchiveEntry[] {
  const listed = outputOf("docker", "info", "--format", "{{json .ClientInfo.Plugins}}");
  const plugins = (JSON.parse(listed) as readonly { readonly Name: string; readonly Path: string }[]).filter(
    ({ Name }) => ["compose", "buildx"].includes(Name),
  );
  const programAt = (path: string, source: string) => ({
    path: `local/${path}`,
    content: readFileSync(source),
    mode: 0o755,
  });

  return [
    { path: "Dockerfile", content: Buffer.from("FROM scratch\nCOPY local /usr/local\n"), mode: 0o644 },
    { path: "local/libexec/docker/cli-plugins", content: null, mode: 0o755 },
    programAt("bin/docker", findProgram("docker") ?? "docker"),
    ...plugins.map(({ Name, Path }) => programAt(`libexec/docker/cli-plugins/docker-${Name}`, Path)),
  ];
}

/** Builds the image from a built clone. It has no owner, so `minos clean` keeps it. */
export async function buildMinosImage(clone: string, tag: string): Promise<void> {
  if (findProgram("tini") === null)
    throw new ClusterError("the image needs tini, which this machine lacks", "`bash docker/prepare.sh` installs it");
  const docker = connectEngine();
  const images = new Images(docker, await readEngine(docker), {}, null, new AbortController().signal);
  const context = await packArchive(await contextOf(clone));
  const base = await images.fromHost(`base-${process.pid}`, [...programs, ...filesForCompose()]);
  const client = `${base}-client`;
  try {
    await images.buildContext(client, await packArchive(contextOfClient()), {});
    await images.buildContext(tag, context, { dockerfile, buildargs: { BASE: base, DOCKER: client } });
  } finally {
    // This removes only the name. The base then goes together with the image.
    await callEngine(`remove the name ${base}`, () => docker.getImage(base).remove());
    // The image is missing if its own build has failed.
    await docker
      .getImage(client)
      .remove()
      .catch(() => undefined);
  }
}

async function contextOf(clone: string): Promise<readonly ArchiveEntry[]> {
  const read = (path: string): Buffer => readFileSync(join(clone, path));
  const listed = String(read(".dockerignore")).match(/(?<=^!).+/gm) ?? [];
  const packages = [...productionPackages(String(read("package-lock.json"))), ...packagesOfPeer(clone)];
  const needed = packages.filter((path) => existsSync(join(clone, path)));
  // A package's folder may hold other packages, and the engine refuses a path that comes twice.
  const entries = new Map<string, ArchiveEntry>();
  for (const path of [dockerfile, ...listed, ...needed]) {
    const found = statSync(join(clone, path)).isDirectory()
      ? await readTree(join(clone, path), path)
      : [{ path, content: read(path), mode: 0o644 }];
    for (const entry of found) if (!entry.path.endsWith(".test.ts")) entries.set(entry.path, entry);
  }
  // This context is filtered already, and must keep its node_modules.
  entries.delete(".dockerignore");
  return [...entries.values()];
}

/** The folders of the optional peer that the Dockerfile installs, and of all that it depends on. */
function packagesOfPeer(clone: string): readonly string[] {
  const [name] = /(?<=^ARG PEER=).+/m.exec(readFileSync(join(clone, dockerfile), "utf8")) ?? [];
  const peer = `[name="${name}"]`;
  const found = outputOf("npm", "query", "--prefix", clone, "--package-lock-only", `${peer}, ${peer} *`);
  return (JSON.parse(found) as readonly { readonly location: string }[]).map(({ location }) => location);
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
