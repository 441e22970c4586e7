// The catalogue of real systems. It turns `--system etcd --system-version 3.5 --set reads=serializable` into a
// description.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { packageInfo, unknownName, UsageError } from "../../common/index.js";
import { completeSystem, type System } from "../../cluster/index.js";
import {
  catalogue,
  installedReleases,
  versionsFolder,
  warningOfStep,
  type CatalogueEntry,
  type Release,
} from "../../system/index.js";
import { chosenSettings, pairsIn } from "../settings.js";
import type { SystemChoice } from "./source.js";

/** Finds a real system in the catalogue. Throws UsageError for an unknown name. */
export async function entryNamed(name: string): Promise<CatalogueEntry> {
  const entries = await catalogue();
  const entry = entries.find((one) => one.name === name);
  if (entry === undefined) throw unknownName("system", name, ["store", ...entries.map((one) => one.name)]);
  return entry;
}

/** The refusal of a simulation. `flags` are the options that name the system. */
export const notSimulated = (name: string, flags: string): UsageError =>
  new UsageError(`${name} cannot be simulated`, `search with real runs instead: minos hunt ${flags}`);

/** Throws UsageError for an unknown setting, or if the server or its client is missing. */
export async function realSystem(entry: CatalogueEntry, choice: SystemChoice): Promise<System> {
  if (choice.on === "simulation") throw notSimulated(entry.name, `--on local --system ${entry.name}`);
  const settings = settingsOf(entry, choice.settings ?? "");
  const release = await releaseOf(entry, choice);
  const command = installClient(entry, settings);
  if (command !== null) throw new UsageError(`the client of ${entry.name} is not installed`, `run: ${command}`);
  const system = completeSystem(await entry.describe(release, settings));
  return {
    ...system,
    async upgradeTo(wanted, from) {
      if (system.runningVersion === undefined)
        throw new UsageError(`Minos cannot confirm which version a node of ${entry.name} runs`);
      const next = await releaseOf(entry, { ...choice, system_version: wanted });
      const warning = warningOfStep(entry.name, entry.upgradePath, from, next.version);
      return { ...completeSystem(await entry.describe(next, settings)), warning };
    },
  };
}

function settingsOf({ name: system, settings }: CatalogueEntry, text: string): Readonly<Record<string, string>> {
  const declared = Object.entries(settings).map(([name, { values }]) => [name, values] as const);
  return chosenSettings(system, Object.fromEntries(declared), pairsIn(text));
}

async function releaseOf(entry: CatalogueEntry, { on, system_version: wanted }: SystemChoice): Promise<Release> {
  const installed = await installedReleases(entry);
  const fits = (version: string): boolean => wanted === undefined || `${version}.`.startsWith(`${wanted}.`);
  const found = installed.find(({ version }) => fits(version));
  if (found !== undefined) return found;
  const { pinnedVersion } = entry.server;
  const version = wanted === undefined || fits(pinnedVersion) ? pinnedVersion : wanted;
  // An image of "3.5" would change over time, so a run could not say what it tested.
  const isExact = version.split(".").length === 3;
  const hasImage = entry.server.image !== undefined;
  if (on === "docker" && hasImage && isExact) return { version, path: null };
  const others = installed.length === 0 ? "" : `; this machine has ${installed.map((one) => one.version).join(", ")}`;
  const way = wanted === undefined ? `run: ${installDebian(entry)}` : installVersion(entry, version);
  const withImage = isExact
    ? `add --on docker for the official image, or ${way}`
    : `name an exact version, such as ${pinnedVersion}`;
  throw new UsageError(
    `${[entry.name, wanted ?? []].flat().join(" ")} is not installed${others}`,
    hasImage ? withImage : way,
  );
}

/** The command that installs the system on Debian. */
export function installDebian(entry: CatalogueEntry): string {
  const { debianPackages, isOutsideDebian = false, pinnedVersion } = entry.server;
  const packages = debianPackages.length === 0 ? [] : `sudo apt-get install ${debianPackages.join(" ")}`;
  const server = isOutsideDebian
    ? entry.server.install?.(pinnedVersion, join(versionsFolder(entry), pinnedVersion))
    : null;
  return [packages, server ?? []].flat().join(" && ");
}

/** Says how to install a version beside the machine's own. */
export function installVersion(entry: CatalogueEntry, version: string): string {
  const folder = join(versionsFolder(entry), version);
  const command = entry.server.install?.(version, folder);
  return command === undefined ? `put or link its ${entry.server.file} into ${folder}` : `run: ${command}`;
}

/** The command that installs the missing packages of the client; null if none is missing. */
export function installClient(entry: CatalogueEntry, settings = settingsOf(entry, "")): string | null {
  const missing = [...entry.packages, ...(entry.packagesFor?.(settings) ?? [])].filter((name) => !isInstalled(name));
  if (missing.length === 0) return null;
  const { devDependencies: tested } = JSON.parse(readFileSync(join(packageInfo().root, "package.json"), "utf8")) as {
    readonly devDependencies: Readonly<Record<string, string>>;
  };
  return `npm install --save-dev --ignore-scripts ${missing.map((name) => `${name}@${tested[name] ?? "latest"}`).join(" ")}`;
}

function isInstalled(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name);
    return true;
  } catch {
    return false;
  }
}
