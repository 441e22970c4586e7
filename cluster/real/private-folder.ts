// The folders for Minos' temporary files.
//
// All users share the system's temporary folder, and Minos runs programs from its temporary files. So it keeps them in
// a folder that only this user can enter. Each process has its own folder there, whose name identifies the process.
// If the process is killed, a later one can tell from the name that the folder is abandoned, and removes it.
//
//   <tmp>/minos-<uid>                the private folder; <tmp>/minos-<uid>-<random> if somebody else took that name
//     tmp/<pid>.<place>.<hash>       the files and builds of one process. <place> names its machine and namespaces,
//                                    and <hash> covers its start time and the machine's boot
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { lstatSync, mkdirSync, mkdtempSync, realpathSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { isMainThread } from "node:worker_threads";
import { messageOf, placeOfProcess } from "../../common/index.js";
import { ClusterError } from "../cluster.js";
import { removeFolderOfRuns } from "./own-files.js";
import { fateOfProcess, startTimeOf, type CleanReport } from "./ownership.js";
import { namesIn, operatingSystem } from "./os/index.js";

const userId = (): number => process.geteuid?.() ?? 0;
const defaultName = (): string => `minos-${userId()}`;
/** In a folder with this bit, such as /tmp, users cannot rename or remove each other's entries. */
const stickyBit = 0o1000;

/** The real path of the temporary folder. Throws if another user could swap what is in it. */
function systemTemporaryFolder(): string {
  // Windows has no Unix permissions, so we could not tell who else may write to the folder.
  if (process.platform === "win32")
    throw new ClusterError("real nodes need Linux or macOS", "on Windows, run Minos in WSL");

  mkdirSync(tmpdir(), { recursive: true, mode: 0o700 });
  const temporary = realpathSync(tmpdir());

  for (let path = temporary; path !== dirname(path); path = dirname(path)) {
    const { uid, gid, mode } = lstatSync(path);
    // By convention, a group with the same number as its user has no other member. So its right to write is harmless.
    const writableByOthers = gid === uid ? 0o002 : 0o022;
    const isOwnedByOther = uid !== 0 && uid !== userId();
    const isOpenToOthers = (mode & writableByOthers) !== 0 && (mode & stickyBit) === 0;
    if (isOwnedByOther || isOpenToOthers)
      throw new ClusterError(
        `another user can replace the temporary files in ${path}`,
        "set TMPDIR to a folder of your own",
      );
  }
  return temporary;
}

/** Whether the path is a folder that only this user can enter. A link never counts, because it can be redirected. */
function isPrivate(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  return stats?.isDirectory() === true && stats.uid === userId() && (stats.mode & 0o077) === 0;
}

/** All private folders of this user. There can be several if the default name was once taken. */
export function privateFolders(): readonly string[] {
  const temporary = systemTemporaryFolder();
  const others = namesIn(temporary).filter((name) => name.startsWith(`${defaultName()}-`));
  return [defaultName(), ...others.toSorted()].map((name) => join(temporary, name)).filter(isPrivate);
}

/** A folder that only this user can enter. Throws ClusterError if TMPDIR can hold none. */
export function privateFolder(): string {
  const defaultFolder = join(systemTemporaryFolder(), defaultName());
  try {
    mkdirSync(defaultFolder, { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
  return isPrivate(defaultFolder) ? defaultFolder : (privateFolders()[0] ?? mkdtempSync(`${defaultFolder}-`));
}

/** A hash that tells this process from others with the same pid, in this boot of the machine or in another. */
function hashOfProcess(pid: number): string {
  const hash = createHash("sha256").update(`${operatingSystem.bootId()} ${startTimeOf(pid) ?? "dead"}`);
  return hash.digest("hex").slice(0, 12);
}

/** The folders of this process that its exit handler removes. */
const removedAtExit = new Set<string>();

/**
 * The private folder of this process and its threads. If the main thread has asked for it, it is removed at exit.
 * Otherwise, and after a kill, `minos clean` or the next process that asks for its own folder removes it.
 * When the main thread first asks for its folder, this also removes the folders of dead processes.
 */
export function processFolder(): string {
  // The owner is recorded in the folder's name, and not in a file in it. So even if the process is killed right after
  // creating the folder, the owner is known.
  const folder = join(privateFolder(), "tmp", `${process.pid}.${placeOfProcess()}.${hashOfProcess(process.pid)}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });

  if (isMainThread && !removedAtExit.has(folder)) {
    if (removedAtExit.size === 0) process.once("exit", () => removeFolders(removedAtExit));
    removedAtExit.add(folder);
    removeDeadFolders();
  }
  return folder;
}

/**
 * Starts a shell that removes the folders of this process as soon as the process is gone, even if a signal ends it
 * without running the exit handler. Returns a function that cancels this.
 */
export function removeFoldersIfKilled(): () => void {
  if (removedAtExit.size === 0) return () => undefined;

  // The shell's `read` returns when its input closes, which happens when this process ends.
  const args = ["-c", 'read -r line; rm -rf -- "$@"', "sh", ...removedAtExit];
  const shell = spawn("/bin/sh", args, { stdio: ["pipe", "ignore", "ignore"], detached: true });
  // If the shell cannot be started, the next process of Minos removes the folders.
  shell.on("error", () => undefined);
  return () => void shell.kill("SIGKILL");
}

/** Creates an empty folder in `processFolder()`. The caller may remove it earlier. */
export const scratchFolder = (purpose: string): string => mkdtempSync(join(processFolder(), `${purpose}-`));

/** The folder of Minos in the user's cache. It may not exist. */
export const cacheFolder = (): string => resolve(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "minos");

/** Removes the temporary folders of this user's dead processes. */
export function removeDeadFolders(): CleanReport {
  const parents = privateFolders().map((folder) => join(folder, "tmp"));

  const dead: string[] = [];
  const kept: string[] = [];
  for (const parent of parents)
    for (const name of namesIn(parent)) {
      // A name is `<pid>.<place>.<hash>`.
      const [, pid, place, hash] = /^(\d+)\.(\w+)\.(.*)$/.exec(name) ?? [];
      if (pid === undefined) continue;
      const fate = fateOfProcess({ pid: Number(pid), place }, () => hash === hashOfProcess(Number(pid)));
      if (fate.is === "dead") dead.push(join(parent, name));
      if (fate.is === "hidden") kept.push(`temporary folder ${join(parent, name)}: ${fate.why}`);
    }

  return { ...removeFolders(dead), kept };
}

function removeFolders(folders: Iterable<string>): Omit<CleanReport, "kept"> {
  const removed: string[] = [];
  const failed: string[] = [];
  for (const folder of folders) {
    try {
      removeFolderOfRuns(folder);
      removed.push(`temporary folder ${folder}`);
    } catch (error) {
      failed.push(`temporary folder ${folder}: ${messageOf(error)}`);
    }
  }
  return { removed, failed };
}
