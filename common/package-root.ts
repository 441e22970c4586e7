// Finds the root of this package, from the sources or from `dist/`.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export interface PackageInfo {
  readonly root: string;
  readonly version: string;
}

let found: PackageInfo | null = null;

/** Every folder from this one up to the root. */
export function* upwards(directory: string): Generator<string> {
  yield directory;
  const above = dirname(directory);
  if (above !== directory) yield* upwards(above);
}

export function packageInfo(): PackageInfo {
  if (found !== null) return found;
  for (const root of upwards(dirname(fileURLToPath(import.meta.url)))) {
    const file = join(root, "package.json");
    if (!existsSync(file)) continue;
    const { name, version = "0" } = JSON.parse(readFileSync(file, "utf8")) as { name?: string; version?: string };
    if (name === "minos-suite") return (found = { root, version });
  }
  throw new Error("the package minos-suite was not found above its own code");
}
