// Builds the store from a source tree into four bundles and a manifest. Clusters run a build, and
// simulations import it. Its hash depends only on the sources.
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import * as fs from "node:fs/promises";
import { createRequire } from "node:module";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { packageInfo } from "../../common/index.js";

/** A build as its manifest describes it; file names are relative to `directory`. */
export interface SystemBuild {
  readonly directory: string;
  readonly name: string;
  readonly version: string;
  /** Exports `createCore`. */
  readonly core: string;
  /** Entry of a node process. */
  readonly node: string;
  /** Exports `connect`, `ClientCore`, `groupOfKey`. */
  readonly client: string;
  /** Exports `deterministicSystem`: nodes and clients without input or output. */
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
const entries = {
  core: "core/index.ts",
  node: "runtime/main.ts",
  client: "client/index.ts",
  simulation: "runtime/deterministic.ts",
} as const;
/** What goes into a build, and so into its hash. */
const sourceFolders = ["client", "core", "runtime"];

/** The store's sources in the package. */
export function shippedSources(): string {
  return join(packageInfo().root, "system", "store");
}

/** Bundles a source tree. If it does not compile, rejects and leaves the output unchanged. */
export async function buildSystem(options: BuildOptions): Promise<SystemBuild> {
  const source = resolve(options.sourceDirectory ?? shippedSources());
  const out = resolve(options.outDirectory);
  const hash = await hashSources(source);
  const bundles = await bundle(source);
  const files = { core: "core.js", node: "node.js", client: "client.js", simulation: "simulation.js" } as const;
  const manifest = { name: "store", version: packageInfo().version, ...files, hash };
  await fs.mkdir(out, { recursive: true });
  // The bundles are modules wherever the directory is.
  await replaceFile(join(out, "package.json"), `{ "type": "module" }\n`);
  for (const [file, text] of bundles) await replaceFile(join(out, file), text);
  await replaceFile(join(out, manifestName), `${JSON.stringify(manifest, null, 2)}\n`);
  return { ...manifest, directory: out };
}

/** Reads a build's manifest. Rejects when the directory holds no whole build. */
export async function readBuild(directory: string): Promise<SystemBuild> {
  const path = join(directory, manifestName);
  const manifest = JSON.parse(await fs.readFile(path, "utf8")) as Omit<SystemBuild, "directory">;
  for (const field of ["name", "version", "core", "node", "client", "simulation", "hash"] as const)
    if (typeof manifest[field] !== "string") throw new Error(`${path}: "${field}" is missing`);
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
    for (const entry of await fs.readdir(join(sourceDirectory, folder), { recursive: true, withFileTypes: true })) {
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

/** File name → text. */
async function bundle(source: string): Promise<ReadonlyMap<string, string>> {
  // Loaded here only, since most users of this file just read a build.
  const esbuild = await import("esbuild");
  const result = await esbuild.build({
    // Keep paths in the bundles relative, so that the tree's location does not matter.
    absWorkingDir: source,
    entryPoints: Object.entries(entries).map(([name, path]) => ({ in: join(source, path), out: name })),
    outdir: source,
    write: false,
    bundle: true,
    platform: "node",
    target: "node20",
    format: "esm",
    logLevel: "silent",
    sourcemap: false,
    // A patched copy of the sources is in a temporary directory, from where packages are not
    // found.
    alias: { "msgpackr/pack": msgpackrFile() },
    tsconfigRaw: { compilerOptions: { target: "ES2023", verbatimModuleSyntax: true } },
  });
  // A relative path to a package reveals the tree's location, so keep only its name.
  const anyPlace = /^(\s*\/\/ ).*\/(?:node_modules|dist\/build)\//gm;
  return new Map(
    result.outputFiles.map((file) => [basename(file.path), file.text.replace(anyPlace, "$1node_modules/")]),
  );
}

const copiedCodec = (): string => join(packageInfo().root, "dist", "build", "msgpackr");
const installedCodec = (): string => join(dirname(createRequire(import.meta.url).resolve("msgpackr")), "..");

/** The plain JavaScript of the codec: the package's default entry would look for a native addon. */
const msgpackrFile = (): string => join(existsSync(copiedCodec()) ? copiedCodec() : installedCodec(), "index.js");

/** Copies the codec into dist/. Users then build mutants without installing msgpackr and its native addon. */
export async function copyCodec(): Promise<void> {
  for (const file of ["index.js", "pack.js", "unpack.js", "iterators.js", "LICENSE"])
    await fs.cp(join(installedCodec(), file), join(copiedCodec(), file));
}
