// Finds out which pids a node has written into files.
//
// When a node of several processes is killed, its children stay as zombies until the machine's init process reaps them.
// Some init processes take seconds for that. A server that reads its PID file and tests the pid with `kill(pid, 0)`
// then finds its old self, and refuses to start. No real restart would meet that, so Minos has to wait for the zombie.
// But waiting for every zombie would slow down each restart, so it waits only for those that some file names.
import type { Dirent } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A larger file is taken for data. */
const maxBytes = 512;
/**
 * PID files are near the top of a node's folder, in a folder of their program below /run, or directly in the temporary
 * folder. The folders below that one may hold many thousands of files, and listing them would delay each restart.
 */
const depths = { own: 3, run: 2, temporary: 1 } as const;
/** In the folders that all programs share, only the files with these endings are read. */
const pidFileName = /\.(?:pid|lock)$/;

/** Returns those of the `pids` that a small file in the node's `folders`, or a PID file of the machine, contains. */
export async function pidsInFiles(pids: readonly number[], folders: readonly string[]): Promise<ReadonlySet<number>> {
  const ownFiles = await Promise.all(folders.map((folder) => filesBelow(folder, depths.own)));
  const sharedFiles = await Promise.all([filesBelow("/run", depths.run), filesBelow(tmpdir(), depths.temporary)]);
  const candidates = [...ownFiles.flat(), ...sharedFiles.flat().filter((path) => pidFileName.test(path))];

  const numbers = new Set<number>();
  for (const path of candidates) {
    for (const [digits] of (await textIfSmall(path)).matchAll(/\d+/g)) numbers.add(Number(digits));
  }
  return new Set(pids.filter((pid) => numbers.has(pid)));
}

/** The plain files in a folder, and in its folders down to this depth. A folder that cannot be read has none. */
async function filesBelow(folder: string, depth: number): Promise<readonly string[]> {
  const entries: Dirent[] = await readdir(folder, { withFileTypes: true }).catch(() => []);
  const files = entries.filter((entry) => entry.isFile()).map(({ name }) => join(folder, name));
  if (depth === 1) return files;

  const subfolders = entries.filter((entry) => entry.isDirectory());
  const deeper = await Promise.all(subfolders.map(({ name }) => filesBelow(join(folder, name), depth - 1)));
  return [...files, ...deeper.flat()];
}

/** The text of a file, or nothing if it is large or has vanished. */
async function textIfSmall(path: string): Promise<string> {
  try {
    const { size } = await stat(path);
    return size <= maxBytes ? await readFile(path, "latin1") : "";
  } catch {
    return "";
  }
}
