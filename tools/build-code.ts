// Builds dist/ from the sources: declarations by tsc, JavaScript bundled by esbuild. The command,
// the package's entries and the workers share their code in dist/chunks, so that each module exists
// once and a command loads tens of files, not hundreds. Only `minos check` has a bundle of its own.
import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { packageInfo } from "../cluster/index.js";

const root = packageInfo().root;
const dist = join(root, "dist");

const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly exports: Readonly<Record<string, string>>;
};
const entries = Object.values(exports).flatMap((path) => /^\.\/dist\/(.+)\.js$/.exec(path)?.[1] ?? []);

/** These are started by URL, so each must be next to the code that starts it. */
const started = ["campaign/batch/batch-worker"];

const folders = new Set([...entries, "cli/main"].map((entry) => entry.split("/")[0] ?? ""));
for (const folder of [...folders, "chunks"])
  if (folder !== "reports") rmSync(join(dist, folder), { recursive: true, force: true });
const compiler = join(root, "node_modules/typescript/bin/tsc");
const { status } = spawnSync(process.execPath, [compiler, "-p", "tools/tsconfig.build.json"], {
  cwd: root,
  stdio: "inherit",
});
if (status !== 0) process.exit(1);

const common: BuildOptions = {
  absWorkingDir: root,
  outdir: dist,
  bundle: true,
  packages: "external",
  platform: "node",
  target: "node20",
  format: "esm",
  sourcemap: true,
  sourcesContent: false,
  logLevel: "warning",
};
await build({
  ...common,
  entryPoints: [
    ...[...entries, "cli/main", "toxiproxy/main"].map((entry) => ({ in: `${entry}.ts`, out: entry })),
    ...started.map((entry) => ({ in: `${entry}.ts`, out: join("chunks", entry.split("/").at(-1) ?? "") })),
  ],
  chunkNames: "chunks/[name]-[hash]",
  splitting: true,
  external: ["./only-check.js"],
});

/**
 * An index.ts imports its whole folder. This drops each module whose exports nobody uses. It does
 * not follow `import()`, because esbuild would keep what even a dropped module imports that way.
 */
const dropUnusedModules: Plugin = {
  name: "drop-unused-modules",
  setup(bundler) {
    bundler.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) =>
      path.startsWith(".") && kind !== "dynamic-import"
        ? { path: join(resolveDir, path.replace(/\.js$/, ".ts")), sideEffects: false }
        : { path, external: true, sideEffects: false },
    );
  },
};
const { metafile } = await build({
  ...common,
  entryPoints: { "cli/only-check": "./cli/only-check.ts" },
  plugins: [dropUnusedModules],
  // This inlines the constants that the scanners compare each byte with.
  minifySyntax: true,
  metafile: true,
});
for (const { path } of Object.values(metafile.outputs).flatMap(({ imports }) => imports))
  // Only a run loads the parts of an extension.
  if (path.startsWith(".") && path !== "./parts.js")
    throw new Error(`the bundle of minos check lacks ${path}: import it statically`);
