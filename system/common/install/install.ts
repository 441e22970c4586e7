// Installs one version of a system, completely or not at all. Only `minos systems NAME --install` calls this.
//
// The usual way would be to fill a temporary folder and to rename it. But the environments of Python and conda contain
// their own path, and break when they are moved. So each attempt fills a folder that stays where it is, and only a
// link to its main file makes it an installed version (../releases.ts):
//
//   patroni/3.0.2/files-5f1c09aa/bin/patroni
//   patroni/3.0.2/patroni -> files-5f1c09aa/bin/patroni     made last, once that file has reported the right version
//
// Creating a link is atomic, and fails if the link exists. So no run sees half an installation, and of several attempts
// at the same time exactly one wins. The winner removes the folders of all others, including those that were killed.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, rmdirSync, rmSync, symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { namesIn } from "../../../cluster/index.js";
import { orElse, orUsageError, UsageError } from "../../../common/index.js";
import type { CatalogueEntry, Release } from "../entry.js";
import { installedReleases, versionsFolder } from "../releases.js";
import type { Installer, Step } from "./installer.js";
import { pathOfProgram, runStep } from "./run-step.js";

export interface InstallOptions {
  /** Aborting ends the installation, and removes its files. */
  readonly signal: AbortSignal;
  readonly onStep: (activity: string) => void;
  /** Gets each line that the program of a step prints. */
  readonly onOutput: (line: string) => void;
}

export interface InstalledRelease extends Release {
  /** False if the machine had this version already. */
  readonly isNew: boolean;
}

const attemptName = /^files-[\da-f]{8}$/;

/** Whether the text names one release, as "3.5.16" does and "3.5" does not. */
const isExactVersion = (version: string): boolean => /^\d+\.\d+\.\d+$/.test(version);

const isTooOld = (version: string, { oldestVersion = "0" }: Installer): boolean =>
  isExactVersion(version) && version.localeCompare(oldestVersion, "en", { numeric: true }) < 0;

/** Says how to get a version beside the one that the machine has. */
export function adviceToInstall(entry: CatalogueEntry, version: string): string {
  if (entry.server.installer === undefined || isTooOld(version, entry.server.installer))
    return `put or link its ${entry.server.file} into ${join(versionsFolder(entry), version)}`;
  if (!isExactVersion(version)) return `name an exact version, such as ${entry.server.pinnedVersion}`;
  return `run: minos systems ${entry.name} --install ${version}`;
}

/** Installs a version unless the machine has it. Throws UsageError if a tool is missing, or if a step fails. */
export async function installRelease(
  entry: CatalogueEntry,
  version: string,
  options: InstallOptions,
): Promise<InstalledRelease> {
  const present = await findRelease(entry, version);
  if (present !== undefined) return { ...present, isNew: false };

  const installer = usableInstaller(entry, version);
  const versionFolder = join(versionsFolder(entry), version);
  const link = join(versionFolder, entry.server.file);
  if (namesIn(versionFolder).includes(entry.server.file))
    throw new UsageError(`${link} exists, but does not run as ${entry.name} ${version}`, "remove it, and try again");

  const ownName = `files-${randomBytes(4).toString("hex")}`;
  const folder = join(versionFolder, ownName);
  orUsageError(
    `${versionFolder} cannot be written`,
    () => mkdirSync(folder, { recursive: true }),
    "set MINOS_SYSTEMS to a folder of your own",
  );

  try {
    const mainFile = await fillFolder({ entry, installer, version, folder }, options);
    symlinkSync(relative(versionFolder, mainFile), link);
  } catch (error) {
    removeAttempt(folder);
    // The version's folder goes only if it is empty, because it may hold another attempt or files of the user.
    orElse(undefined, () => rmdirSync(versionFolder));

    const winner = existsSync(link) ? await findRelease(entry, version) : undefined;
    if (winner === undefined) throw error;
    return { ...winner, isNew: false };
  }

  const losers = namesIn(versionFolder).filter((name) => attemptName.test(name) && name !== ownName);
  for (const name of losers) removeAttempt(join(versionFolder, name));
  return { version, path: link, isNew: true };
}

async function findRelease(entry: CatalogueEntry, version: string): Promise<Release | undefined> {
  const releases = await installedReleases(entry);
  return releases.find((release) => release.version === version);
}

/** The removal may fail while another attempt still writes to the folder. That attempt then removes it itself. */
function removeAttempt(folder: string): void {
  orElse(undefined, () => rmSync(folder, { recursive: true, force: true }));
}

/** Returns the system's installer, after all the checks that need no download. */
function usableInstaller(entry: CatalogueEntry, version: string): Installer {
  const { installer } = entry.server;
  const advice = adviceToInstall(entry, version);
  if (installer === undefined) throw new UsageError(`Minos cannot install versions of ${entry.name}`, advice);
  if (!isExactVersion(version)) throw new UsageError(`"${version}" is not a version with three numbers`, advice);
  if (isTooOld(version, installer))
    throw new UsageError(`Minos can install only ${entry.name} ${installer.oldestVersion} or later`, advice);

  const missing = installer.tools.filter(({ program }) => pathOfProgram(program) === null);
  if (missing.length === 0) return installer;

  const programs = missing.map(({ program }) => program).join(" and ");
  throw new UsageError(
    `installing ${entry.name} needs ${programs}, which this machine lacks`,
    missing.map((tool) => tool.advice).join("; "),
  );
}

interface Attempt {
  readonly entry: CatalogueEntry;
  readonly installer: Installer;
  readonly version: string;
  readonly folder: string;
}

/** Runs the installer, and returns the path of the main file once that has reported the wanted version. */
async function fillFolder(
  { entry, installer, version, folder }: Attempt,
  { signal, onStep, onOutput }: InstallOptions,
): Promise<string> {
  const notInstalled = `${entry.name} ${version} was not installed`;
  const run = async (step: Step): Promise<void> => {
    onStep(step.activity);
    const failure = await runStep(step, folder, signal, onOutput);
    if (failure === null) return;
    throw new UsageError(
      `${notInstalled}, because ${step.activity} failed: ${failure}`,
      `unless these lines give another reason, check that ${installer.source} has version ${version}, and that this machine reaches it`,
    );
  };
  const mainFile = join(folder, await installer.install({ version, folder, run }));

  onStep("checking the server's version");
  const reported = existsSync(mainFile) ? await entry.server.versionOf(mainFile) : null;
  signal.throwIfAborted();
  if (reported === version) return mainFile;
  throw new UsageError(
    `${notInstalled}, because its ${entry.server.file} reports ${reported ?? "no version"}`,
    `Minos cannot run this release here; try another one, such as ${entry.server.pinnedVersion}`,
  );
}
