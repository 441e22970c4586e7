// How the code and the types of a package are bundled. `minos-suite` and `minos-checker` are both built this way.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import type { BuildOptions } from "esbuild";

const root = join(import.meta.dirname, "..");

/** The options with which esbuild writes bundles of JavaScript to a folder. */
export function bundleOptions(folder: string): BuildOptions {
  return {
    absWorkingDir: root,
    outdir: folder,
    bundle: true,
    packages: "external",
    platform: "node",
    target: "node26",
    format: "esm",
    logLevel: "warning",
    // This keeps the package small, and all names for stack traces. Without comments the code is ASCII, which is faster to read.
    minifyWhitespace: true,
    lineLimit: 120,
    // This also inlines constants, such as those that the scanners compare each byte with.
    minifySyntax: true,
  };
}

/**
 * Writes the types of a package's entries to a folder. `entries` maps the name of each entry to its source, both without
 * an extension. Each file begins with `banner`.
 *
 * tsc writes a file for each source, and rolldown joins the declarations that the entries need.
 */
export async function bundleTypes(
  entries: Readonly<Record<string, string>>,
  folder: string,
  banner = "",
): Promise<void> {
  // These are slow to load, and a build of only the code does not need them.
  const { build } = await import("rolldown");
  const { dts } = await import("rolldown-plugin-dts");

  // The folder lies in the repository, so that tsc finds the types of Node.js from there.
  mkdirSync(join(root, ".cache"), { recursive: true });
  const declarations = mkdtempSync(join(root, ".cache", "declarations-"));

  try {
    const files = Object.values(entries).map((source) => join(root, `${source}.ts`));
    const settings = { extends: join(root, "tools/tsconfig.build.json"), files };
    writeFileSync(join(declarations, "tsconfig.json"), JSON.stringify(settings));
    const compile = ["node_modules/typescript/bin/tsc", "-p", declarations, "--outDir", declarations];
    execFileSync(process.execPath, compile, { cwd: root, stdio: "inherit" });

    await build({
      cwd: declarations,
      input: Object.fromEntries(Object.entries(entries).map(([name, source]) => [name, `./${source}.d.ts`])),
      external: (path) => !path.startsWith(".") && !isAbsolute(path),
      // Only one file has an effect beside its exports: it adds the matchers to the types of vitest.
      treeshake: { moduleSideEffects: (path) => path.endsWith("add-matchers.d.ts") },
      plugins: [dts({ dtsOnly: true, generator: "oxc", tsconfig: false })],
      checks: { pluginTimings: false },
      output: { dir: folder, chunkFileNames: "chunks/types-[hash].js", postBanner: banner },
    });
  } finally {
    rmSync(declarations, { recursive: true });
  }
}
