// Finds the folder in which Minos is installed, whether its code runs from the sources or from `dist/`.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export interface PackageInfo {
  readonly root: string;
  readonly version: string;
}

let cachedInfo: PackageInfo | null = null;

/** Yields a folder and all folders above it, up to the root of the file system. */
export function* upwards(directory: string): Generator<string> {
  yield directory;
  const above = dirname(directory);
  if (above !== directory) yield* upwards(above);
}

/** The folder and the version of the package `minos-suite` to which this code belongs. */
export function packageInfo(): PackageInfo {
  if (cachedInfo !== null) return cachedInfo;
  for (const root of upwards(dirname(fileURLToPath(import.meta.url)))) {
    const file = join(root, "package.json");
    if (!existsSync(file)) continue;
    const { name, version = "0" } = JSON.parse(readFileSync(file, "utf8")) as { name?: string; version?: string };
    if (name !== "minos-suite") continue;
    cachedInfo = { root, version };
    return cachedInfo;
  }
  throw new Error("Minos cannot find its own package.json; install minos-suite again");
}
