// Bundles the JavaScript of dist/. The command, the package's entries and the workers share their code
// in dist/chunks, so that each module exists once and a command loads tens of files, not hundreds.
// Only `minos check` has a bundle of its own.
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { packageInfo } from "../cluster/index.js";
import manifest from "../package.json" with { type: "json" };

const root = packageInfo().root;
const dist = join(root, "dist");

const entries = Object.values(manifest.exports).flatMap((path) => /^\.\/dist\/(.+)\.js$/.exec(path)?.[1] ?? []);

/** These are started by URL, so each must be next to the code that starts it. */
const started = ["campaign/batch/batch-worker"];

mkdirSync(dist, { recursive: true });
for (const name of readdirSync(dist))
  // The store and the viewer have builds of their own.
  if (name !== "build" && name !== "reports") rmSync(join(dist, name), { recursive: true });

const common: BuildOptions = {
  absWorkingDir: root,
  outdir: dist,
  bundle: true,
  packages: "external",
  platform: "node",
  target: "node20",
  format: "esm",
  logLevel: "warning",
};
await build({
  ...common,
  entryPoints: [
    ...[...entries, "cli/main", "cluster/toxiproxy/main"].map((entry) => ({ in: `${entry}.ts`, out: entry })),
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
