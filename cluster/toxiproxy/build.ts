// Provides the built-in proxy server as a single file, for a container image and for tests that run from the sources.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { bundleProgram } from "../index.js";

/**
 * Returns the path of the compiled main.js, or null when Minos runs from its sources. The path is relative to
 * dist/chunks, where the build puts this code.
 */
export function compiledEntry(): string | null {
  const path = join(import.meta.dirname, "../cluster/toxiproxy/main.js");
  return existsSync(path) ? path : null;
}

/** Returns the server as the text of one ES module for Node.js 26, which imports no package. */
export async function bundleProxyServer(): Promise<string> {
  return bundleProgram(compiledEntry() ?? join(import.meta.dirname, "main.ts"));
}
