// Finds the versions of a system on this machine.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { packageInfo } from "../../common/index.js";
import {
  cacheFolder,
  findProgram,
  namesIn,
  quotedForShell,
  type Executable,
  type ImageProgram,
} from "../../cluster/index.js";
import type { CatalogueEntry, Release } from "./entry.js";

/** Holds one folder for each version that was installed beside the machine's own. */
export function versionsFolder({ name }: CatalogueEntry): string {
  return join(process.env["MINOS_SYSTEMS"] || join(cacheFolder(), "systems"), name);
}

/** The machine's own release first, then the others from the newest down. */
export async function installedReleases(entry: CatalogueEntry): Promise<readonly Release[]> {
  const { file, folders = [] } = entry.server;
  const root = versionsFolder(entry);
  const versions = namesIn(root).toSorted((one, other) => other.localeCompare(one, "en", { numeric: true }));
  const inFolders = [...folders, ...versions.map((version) => join(root, version))].map((one) => join(one, file));
  const paths = [findProgram(file) ?? [], inFolders.filter((path) => existsSync(path))].flat();
  // The file says which version it is, because the name of its folder may be wrong.
  const found = await Promise.all(paths.map(async (path) => ({ path, version: await entry.server.versionOf(path) })));
  return found.flatMap(({ path, version }, index) =>
    version === null || found.findIndex((one) => one.version === version) < index ? [] : { path, version },
  );
}

/** For a server that Debian lacks. Its folder has an `install.sh`, which docker/prepare.sh runs too. */
export const installedByScript = (name: string): Pick<CatalogueEntry["server"], "isOutsideDebian" | "install"> => ({
  isOutsideDebian: true,
  install: (version, folder) =>
    `sh ${[join(packageInfo().root, "system", name, "install.sh"), version, folder].map(quotedForShell).join(" ")}`,
});

/** The first version number that a program prints. Null if the program fails. */
export async function printedVersion(program: string, args: readonly string[] = ["--version"]): Promise<string | null> {
  const printed = await promisify(execFile)(program, args, { timeout: 30_000 }).catch(() => null);
  return /\d+\.\d+(?:\.\d+)?/.exec(printed?.stdout ?? "")?.[0] ?? null;
}

/**
 * The program of a release: `command` in its official image, or else this machine's files.
 * `path` is what runs on this machine. Default: the main file of the release.
 */
export function programOf(
  entry: Pick<CatalogueEntry, "server">,
  release: Release,
  { command, path, needs = [] }: Pick<ImageProgram, "command"> & Partial<Pick<Executable, "path" | "needs">>,
): ImageProgram | Executable {
  const main = release.path ?? entry.server.file;
  const otherwise = { kind: "executable", path: path ?? main, needs: [main, ...needs] } as const;
  if (entry.server.image === undefined) return otherwise;
  const image = { kind: "image", reference: entry.server.image(release.version), command } as const;
  return release.path === null ? image : { ...image, otherwise };
}
