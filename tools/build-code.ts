// Bundles the JavaScript of dist/. The command, the package's entries and the workers share their code
// in dist/chunks, so that each module exists once and a command loads tens of files, not hundreds.
// Only `minos check` has a bundle of its own (build-check.ts).
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { packageInfo } from "../common/index.js";
import { buildCheck } from "./build-check.js";
import { bundleOptions } from "./bundles.js";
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

const common = bundleOptions(dist);
await build({
  ...common,
  entryPoints: [
    ...[...entries, "cli/main", "cluster/toxiproxy/main"].map((entry) => ({
      in: `${entry}.ts`,
      out: entry,
    })),
    ...started.map((entry) => ({ in: `${entry}.ts`, out: join("chunks", entry.split("/").at(-1) ?? "") })),
  ],
  chunkNames: "chunks/[name]-[hash]",
  splitting: true,
  external: ["./only-check.js"],
});
// The first program of a container shares no state with Minos, so it needs no chunks. It belongs to the
// extension `compose`, which may have been removed.
const besideEntry = "docker/compose/beside/entry.ts";
if (existsSync(join(root, besideEntry)))
  await build({ ...common, entryPoints: { "docker/beside/entry": besideEntry } });
await buildCheck(common, dist);
