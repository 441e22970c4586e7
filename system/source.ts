// Loads a real system from the *catalogue*, the list of the systems that Minos has built-in support for
// (system/catalogue.ts). It turns a choice such as `--system etcd --system-version 3.5 --set reads=serializable` into a
// system. A run never installs anything: if the server or its client library is missing, the error names the command
// that installs it.
import { commandToInstall, unknownName, UsageError } from "../common/index.js";
import { completeSystem, type System } from "../cluster/index.js";
import type { SystemChoice } from "../run/index.js";
import {
  adviceToInstall,
  catalogue,
  installedReleases,
  warningOfStep,
  type CatalogueEntry,
  type Release,
} from "./index.js";
import { chosenSettings, notSimulated, parseSettingPairs } from "../plan/index.js";
import { allWorkloads } from "../workloads/index.js";

/** Finds a real system in the catalogue. Throws UsageError for an unknown name. */
export async function entryNamed(name: string): Promise<CatalogueEntry> {
  const entries = await catalogue();
  const entry = entries.find((candidate) => candidate.name === name);
  if (entry === undefined) throw unknownName("system", name, ["store", ...entries.map((known) => known.name)]);
  return entry;
}

/**
 * Loads an entry of the catalogue. Throws UsageError for an unknown setting, or if the server or its client is missing.
 */
export async function realSystem(entry: CatalogueEntry, choice: SystemChoice): Promise<System> {
  if (choice.on === "simulation") throw notSimulated(entry.name, `--on local --system ${entry.name}`);
  const settings = settingsOf(entry, choice.settings ?? "");
  const release = await releaseOf(entry, choice);
  const command = installClient(entry, settings);
  if (command !== null)
    throw new UsageError(
      `the client of ${entry.name} is not installed, or not in the version that Minos needs`,
      `run: ${command}`,
    );

  const workloadName = typeof choice.workload === "string" ? choice.workload : choice.workload?.name;
  const functions = allWorkloads().get(workloadName ?? "")?.functions;
  const system = completeSystem(await entry.describe(release, settings, functions));
  const lacksAdminPort = isStartedByFiles(choice) && entry.addsAdminPort === true;
  return {
    ...system,
    ...(lacksAdminPort && { ports: { ...system.ports, admin: system.ports.client } }),
    async upgradeTo(nextVersion, currentVersion) {
      if (system.runningVersion === undefined)
        throw new UsageError(`Minos cannot confirm which version a node of ${entry.name} runs`);

      const next = await releaseOf(entry, { ...choice, system_version: nextVersion });
      const warning = warningOfStep(entry.name, entry.upgradePath, currentVersion, next.version);
      return { ...completeSystem(await entry.describe(next, settings, functions)), warning };
    },
  };
}

/** Whether the user's own files start the servers, so that Minos needs only the system's client. */
const isStartedByFiles = ({ compose, kubernetes }: SystemChoice): boolean => (compose ?? kubernetes) !== undefined;

function settingsOf({ name: system, settings }: CatalogueEntry, text: string): Readonly<Record<string, string>> {
  const declared = Object.entries(settings).map(([name, { values }]) => [name, values] as const);
  return chosenSettings(system, Object.fromEntries(declared), parseSettingPairs(text));
}

/**
 * Finds an installed release of the version that the user wants, or else an image of it if the nodes run in containers.
 * Throws a UsageError that says how to install it.
 */
async function releaseOf(entry: CatalogueEntry, choice: SystemChoice): Promise<Release> {
  const { on, system_version: wanted } = choice;
  const installed = await installedReleases(entry);
  // The version "3.5" matches "3.5.9", and not "3.50".
  const matchesWanted = (version: string): boolean => wanted === undefined || `${version}.`.startsWith(`${wanted}.`);
  const release = installed.find(({ version }) => matchesWanted(version));
  if (release !== undefined) return release;

  const { pinnedVersion } = entry.server;
  const version = wanted === undefined || matchesWanted(pinnedVersion) ? pinnedVersion : wanted;
  // An image is used only for a version with all three numbers. The image of "3.5" changes over time, so a run could
  // not say what it had tested.
  const isExact = version.split(".").length === 3;
  const hasImage = entry.server.image !== undefined;
  const runsInContainers = on === "docker" || isStartedByFiles(choice);
  if (runsInContainers && hasImage && isExact) return { version, path: null };

  const missing = wanted === undefined ? entry.name : `${entry.name} ${wanted}`;
  const installedVersions = installed.map((other) => other.version).join(", ");
  const alternatives = installed.length === 0 ? "" : `; this machine has ${installedVersions}`;

  let advice = wanted === undefined ? `run: ${installDebian(entry)}` : adviceToInstall(entry, version);
  if (hasImage && isExact) advice = `add --on docker for the official image, or ${advice}`;
  else if (hasImage) advice = `name an exact version, such as ${pinnedVersion}`;
  throw new UsageError(`${missing} is not installed${alternatives}`, advice);
}

/** Returns the shell command that installs the system on Debian. */
export function installDebian(entry: CatalogueEntry): string {
  const { debianPackages, isOutsideDebian = false, pinnedVersion } = entry.server;
  const commands: string[] = [];
  if (debianPackages.length > 0) commands.push(`sudo apt-get install ${debianPackages.join(" ")}`);
  if (isOutsideDebian) commands.push(`minos systems ${entry.name} --install ${pinnedVersion}`);
  return commands.join(" && ");
}

/** Returns the shell command that installs the npm packages that the client lacks, or null if it lacks none. */
export const installClient = (entry: CatalogueEntry, settings = settingsOf(entry, "")): string | null =>
  commandToInstall([...entry.packages, ...(entry.packagesFor?.(settings) ?? [])]);
