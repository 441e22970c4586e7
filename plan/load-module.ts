// Loads a user's module. TypeScript is bundled with source maps into a temporary file.
import { rmSync, statSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { threadId } from "node:worker_threads";
import { messageOf, UsageError } from "../common/index.js";
import { actAs, ModuleError, wasThrownBy } from "../run/index.js";

type Exports = Readonly<Record<string, unknown>>;

/**
 * Loads the module at an absolute path; `asked` is the user's name for it. Rejects with ModuleError
 * if the module throws, else with UsageError.
 */
export async function exportsOf(path: string, asked: string): Promise<Exports> {
  try {
    // Node.js would read a device or a pipe without any limit.
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) throw new Error("it is not a regular file");
    return await actAs(path, () => load(path));
  } catch (error) {
    if (wasThrownBy(path, error)) throw new ModuleError(path, error);
    throw new UsageError(`${asked} cannot be loaded: ${messageOf(error)}`);
  }
}

async function load(path: string): Promise<Exports> {
  if (!extname(path).endsWith("ts")) return (await import(pathToFileURL(path).href)) as Exports;
  // Next to the source, so that its imports resolve. No thread may remove another's file.
  const built = join(dirname(path), `.${basename(path)}-${process.pid}-${threadId}.mjs`);
  const { build } = await import("esbuild");
  try {
    await build({
      // The default is the working folder of the time when esbuild was loaded, which may be gone.
      absWorkingDir: process.cwd(),
      entryPoints: [path],
      outfile: built,
      bundle: true,
      packages: "external",
      format: "esm",
      platform: "node",
      sourcemap: "inline",
    });
    process.setSourceMapsEnabled(true);
    return (await import(pathToFileURL(built).href)) as Exports;
  } finally {
    rmSync(built, { force: true });
  }
}
