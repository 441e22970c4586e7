// Loads a user's module, such as one that describes a system under test. JavaScript is imported as it is. TypeScript is
// first bundled into a temporary file, with source maps so that errors point at the user's own lines.
import { rmSync, statSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { threadId } from "node:worker_threads";
import { messageOf, UsageError } from "../common/index.js";
import { actAs, ModuleError, wasThrownBy } from "../run/index.js";

type Exports = Readonly<Record<string, unknown>>;

/**
 * Loads the module at an absolute path, and returns its exports. `displayName` is how the user named it, for messages.
 * Rejects with ModuleError if the module's own code throws, and else with UsageError.
 */
export async function exportsOf(path: string, displayName: string): Promise<Exports> {
  try {
    // Only a regular file is accepted, because Node.js would read a device or a pipe without any limit.
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) throw new Error("it is not a regular file");
    // `actAs` records that the module's code is running, so that its errors are not taken for bugs of Minos.
    return await actAs(path, () => load(path));
  } catch (error) {
    if (wasThrownBy(path, error)) throw new ModuleError(path, error);
    throw new UsageError(`${displayName} cannot be loaded: ${messageOf(error)}`);
  }
}

async function load(path: string): Promise<Exports> {
  const isTypeScript = extname(path).endsWith("ts");
  if (!isTypeScript) return (await import(pathToFileURL(path).href)) as Exports;

  // The bundle lies next to the source, so that its imports resolve. Its name is unique to this thread, so that no
  // other thread removes it.
  const bundlePath = join(dirname(path), `.${basename(path)}-${process.pid}-${threadId}.mjs`);
  const { build } = await import("esbuild");
  try {
    await build({
      // By default, esbuild uses the working directory from the time when it was loaded, which may have been deleted.
      absWorkingDir: process.cwd(),
      entryPoints: [path],
      outfile: bundlePath,
      bundle: true,
      packages: "external",
      format: "esm",
      platform: "node",
      sourcemap: "inline",
    });
    process.setSourceMapsEnabled(true);
    return (await import(pathToFileURL(bundlePath).href)) as Exports;
  } finally {
    rmSync(bundlePath, { force: true });
  }
}
