// An *optional peer* is a package that only some tests need, such as the client of a system or of Kubernetes. npm does
// not install it with Minos, and neither does a run. So the code that loads one first asks here whether it is missing.
import { readFileSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { join } from "node:path";
import { orElse } from "./or-else.js";
import { packageInfo } from "./package-root.js";

/**
 * Returns the shell command that installs those of these packages that are missing, or null if none is. Another major
 * version does not count, because it may repeat requests or name its errors otherwise, which would falsify the history.
 */
export function commandToInstall(peers: readonly string[]): string | null {
  // Minos' own development dependencies are the versions with which it was tested.
  const { devDependencies: tested = {} } = manifestAt(join(packageInfo().root, "package.json"));
  const missing = peers.filter((name) => !fitsTestedVersion(installedVersionOf(name), tested[name]));
  if (missing.length === 0) return null;

  const specifiers = missing.map((name) => `${name}@${tested[name] ?? "latest"}`);
  return `npm install --save-dev --ignore-scripts ${specifiers.join(" ")}`;
}

/** Whether a package is installed, and in the major version that Minos was tested with, if it names one. */
export const fitsTestedVersion = (installed: string | null, tested: string | undefined): boolean =>
  installed !== null && (tested === undefined || installed.split(".")[0] === tested.split(".")[0]);

interface Manifest {
  readonly version: string;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

const manifestAt = (path: string): Manifest => JSON.parse(readFileSync(path, "utf8")) as Manifest;

function installedVersionOf(name: string): string | null {
  const path = orElse(undefined, () => findPackageJSON(name, import.meta.url));
  return path === undefined ? null : manifestAt(path).version;
}
