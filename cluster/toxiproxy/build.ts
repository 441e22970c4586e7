// Provides the built-in proxy server as a single file, for a container image and for tests that run from the sources.
import { existsSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns the path of the compiled main.js, or null when Minos runs from its sources. The path is relative to
 * dist/chunks, where the build puts this code.
 */
export function compiledEntry(): string | null {
  const path = join(import.meta.dirname, "../cluster/toxiproxy/main.js");
  return existsSync(path) ? path : null;
}

/** Returns the server as the text of one ES module for Node.js 20, which imports no package. */
export async function bundleProxyServer(): Promise<string> {
  // esbuild is loaded only here, because a local run of the compiled Minos never needs it.
  const { build } = await import("esbuild");
  const { outputFiles } = await build({
    // By default, esbuild uses the folder that was current when it was loaded, and that folder may be gone.
    absWorkingDir: import.meta.dirname,
    entryPoints: [compiledEntry() ?? join(import.meta.dirname, "main.ts")],
    bundle: true,
    write: false,
    platform: "node",
    target: "node20",
    format: "esm",
    legalComments: "none",
    logLevel: "silent",
  });

  const [file] = outputFiles;
  if (file === undefined) throw new Error("the built-in proxy could not be built: the bundler produced no file");
  return file.text;
}
