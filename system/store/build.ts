// Builds the store from a tree of sources. A *build* is a directory with four self-contained bundles and a manifest.
// Real clusters run its `node.js`, and simulations import its `simulation.js`. Minos always tests a build, and never
// the sources, so that a patched copy (`patch.ts`) or an old commit can be tested in the same way as the shipped store.
//
// The manifest carries a hash that depends only on the sources. That hash tells whether a build is up to date. The file
// with which a simulated run is replayed also names it, because a seed repeats a run exactly only with the same code.
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import * as fs from "node:fs/promises";
import { createRequire } from "node:module";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { entriesBelow, packageInfo } from "../../common/index.js";

/** A build, as its manifest describes it. The names of the bundles are relative to `directory`. */
export interface SystemBuild {
  readonly directory: string;
  readonly name: string;
  readonly version: string;
  /** The bundle of the pure protocol, which exports `createCore`. Only tests load it, so the package leaves it out. */
  readonly core: string;
  /** The bundle that runs as a node's process. */
  readonly node: string;
  /** The bundle of the client, which exports `connect`, `ClientCore` and `groupOfKey`. */
  readonly client: string;
  /** The bundle for simulations, which exports `deterministicSystem`: nodes and clients without I/O. */
  readonly simulation: string;
  /** Hexadecimal SHA-256 over the sources. */
  readonly hash: string;
}

export interface BuildOptions {
  /** The tree that holds `core/`, `runtime/` and `client/`; by default the package's own. */
  readonly sourceDirectory?: string;
  readonly outDirectory: string;
}

const manifestName = "manifest.json";
/** The source file of each bundle. */
const entryPoints = {
  core: "core/index.ts",
  node: "runtime/main.ts",
  client: "client/index.ts",
  simulation: "runtime/deterministic.ts",
} as const;
/** The folders whose sources go into a build, and so into its hash. */
const sourceFolders = ["client", "core", "runtime"];

/** The store's sources in the package. */
export function shippedSources(): string {
  return join(packageInfo().root, "system", "store");
}

/**
 * Builds a source tree into `outDirectory`. If the tree does not compile, rejects and leaves that directory unchanged.
 */
export async function buildSystem(options: BuildOptions): Promise<SystemBuild> {
  const source = resolve(options.sourceDirectory ?? shippedSources());
  const out = resolve(options.outDirectory);

  const hash = await hashSources(source);
  const bundles = await bundle(source);
  const bundleFiles = { core: "core.js", node: "node.js", client: "client.js", simulation: "simulation.js" } as const;
  const manifest = { name: "store", version: packageInfo().version, ...bundleFiles, hash };

  await fs.mkdir(out, { recursive: true });
  // This file makes Node.js load the bundles as ES modules, wherever the directory is.
  await replaceFile(join(out, "package.json"), `{ "type": "module" }\n`);
  for (const [file, text] of bundles) await replaceFile(join(out, file), text);
  await replaceFile(join(out, manifestName), `${JSON.stringify(manifest, null, 2)}\n`);
  return { ...manifest, directory: out };
}

/** Reads a build's manifest. Rejects when the directory holds no whole build. */
export async function readBuild(directory: string): Promise<SystemBuild> {
  const path = join(directory, manifestName);
  const manifest = JSON.parse(await fs.readFile(path, "utf8")) as Omit<SystemBuild, "directory">;

  for (const field of ["name", "version", "core", "node", "client", "simulation", "hash"] as const) {
    if (typeof manifest[field] !== "string") throw new Error(`${path}: "${field}" is missing`);
  }
  return { ...manifest, directory: resolve(directory) };
}

/** Returns the build of the shipped sources, rebuilt if needed. Safe to call concurrently. */
export async function shippedBuild(): Promise<SystemBuild> {
  const outDirectory = join(packageInfo().root, "dist", "build", "store");
  const hash = await hashSources(shippedSources());
  const existing = await readBuild(outDirectory).catch(() => null);
  return existing?.hash === hash ? existing : buildSystem({ outDirectory });
}

/** Hashes the relative paths and contents of the sources, without tests. */
export async function hashSources(sourceDirectory: string): Promise<string> {
  const files: string[] = [];
  for (const folder of sourceFolders) {
    for (const entry of entriesBelow(join(sourceDirectory, folder))) {
      if (!entry.isFile() || !entry.name.endsWith(".ts") || entry.name.endsWith(".test.ts")) continue;
      const path = relative(sourceDirectory, join(entry.parentPath, entry.name)).split(sep).join("/");
      if (!path.includes("/testing/")) files.push(path);
    }
  }

  const hash = createHash("sha256");
  for (const file of files.sort()) {
    const text = await fs.readFile(join(sourceDirectory, file), "utf8");
    hash.update(`${file}\n${Buffer.byteLength(text)}\n${text}`);
  }
  return hash.digest("hex");
}

/** Replaces a file atomically, because nodes and other builders may be using the directory. */
async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = `${path}.${randomUUID()}.tmp`;
  await fs.writeFile(temporary, text);
  await fs.rename(temporary, path);
}

/** Bundles the entry points in memory. Returns the text of each bundle by its file name. */
async function bundle(source: string): Promise<ReadonlyMap<string, string>> {
  // esbuild is imported only here, because most users of this file just read a build.
  const esbuild = await import("esbuild");
  const result = await esbuild.build({
    // Keep paths in the bundles relative, so that the tree's location does not matter.
    absWorkingDir: source,
    entryPoints: Object.entries(entryPoints).map(([name, path]) => ({ in: join(source, path), out: name })),
    outdir: source,
    write: false,
    bundle: true,
    platform: "node",
    target: "node26",
    format: "esm",
    logLevel: "silent",
    sourcemap: false,
    // This drops all comments and keeps all names. The package already has the comments in the sources. And esbuild
    // would name each bundled file in a comment, so that equal sources in two places gave different bundles.
    minifyWhitespace: true,
    lineLimit: 120,
    // A patched copy of the sources is in a temporary directory, from where esbuild would not find the package
    // msgpackr. So the import is pointed at its file.
    alias: { "msgpackr/pack": msgpackrFile() },
    tsconfigRaw: { compilerOptions: { target: "ES2025", verbatimModuleSyntax: true } },
  });

  return new Map(result.outputFiles.map((file) => [basename(file.path), file.text]));
}

// The codec is msgpackr, the MessagePack library. A published package has a copy of it (see `copyCodec`), and a
// checkout has it among its installed dependencies.
const copiedCodecDirectory = (): string => join(packageInfo().root, "dist", "build", "msgpackr");
const installedCodecDirectory = (): string => join(dirname(createRequire(import.meta.url).resolve("msgpackr")), "..");

/** The path of msgpackr's entry in plain JavaScript. The package's default entry would look for a native addon. */
function msgpackrFile(): string {
  const directory = existsSync(copiedCodecDirectory()) ? copiedCodecDirectory() : installedCodecDirectory();
  return join(directory, "index.js");
}

/**
 * Copies msgpackr into dist/, to be published with Minos. Users can then build patched copies of the store without
 * installing msgpackr and its native addon.
 */
export async function copyCodec(): Promise<void> {
  for (const file of ["index.js", "pack.js", "unpack.js", "iterators.js", "scan.js", "LICENSE"])
    await fs.cp(join(installedCodecDirectory(), file), join(copiedCodecDirectory(), file));
}
