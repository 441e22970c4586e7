// Builds the package `minos-checker` from this tree, packs it, and prints the name of the packed file.
//   npm run pack:checker [-- FOLDER]    the file goes to this folder, or else to the root of the repository
//
// The package holds the checker and its matchers for vitest, and depends on nothing. Its manifest is derived from that of
// the suite, so the version, the licence and the supported releases of Node.js cannot drift apart.
import { execSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { build } from "esbuild";
import suite from "../package.json" with { type: "json" };
import { bundleOptions, bundleTypes } from "./bundles.js";

const root = join(import.meta.dirname, "..");
const [destination = root] = process.argv.slice(2);

const entries = { index: "library/checker", vitest: "library/vitest/add-matchers" };

const manifest = {
  name: "minos-checker",
  version: suite.version,
  description: "Checks histories for linearizability and for isolation levels, with matchers for vitest.",
  keywords: ["consistency", "isolation", "jepsen", "linearizability", "testing", "vitest"],
  license: suite.license,
  // The release workflow adds the repository to package.json, because provenance needs it.
  ...("repository" in suite && { repository: suite.repository }),
  type: "module",
  exports: { ".": "./index.js", "./vitest": "./vitest.js", "./package.json": "./package.json" },
  // npm does not install an optional peer.
  peerDependencies: { vitest: suite.peerDependencies.vitest },
  peerDependenciesMeta: { vitest: { optional: true } },
  engines: suite.engines,
};

const folder = mkdtempSync(join(tmpdir(), "minos-checker-"));
try {
  await build({
    ...bundleOptions(folder),
    entryPoints: Object.entries(entries).map(([name, source]) => ({ in: `${source}.ts`, out: name })),
    chunkNames: "chunks/[name]-[hash]",
    splitting: true,
  });
  await bundleTypes(entries, folder);

  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  copyFileSync(join(root, "LICENSE"), join(folder, "LICENSE"));
  copyFileSync(join(root, "library/checker-readme.md"), join(folder, "README.md"));

  const packed = execSync("npm pack --silent", { cwd: folder, encoding: "utf8" }).trim();
  copyFileSync(join(folder, packed), resolve(destination, packed));
  console.log(packed);
} finally {
  rmSync(folder, { recursive: true });
}
