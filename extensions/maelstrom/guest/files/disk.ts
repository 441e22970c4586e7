// The simulated disk of one node. The files that the program writes live in memory, and outlive a kill. The program can
// also read the machine's real files, such as its own code, but it never changes them.
//
// A power cut leaves the content of each file as it was at that file's last sync. The names of all files and folders go
// back to the last sync of anything on the disk, as on a file system with one journal. POSIX promises less, but
// programs that rely on this are safe in practice. The journal may also have committed by itself just before the cut,
// and then the names stay as they are.
//
// An "incarnation" is one life of the node's program, from its start to its exit or kill.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { orElse } from "../../../../common/index.js";
import type { NodeName } from "../../../../cluster/index.js";
import { refuse } from "../incarnation/not-simulated.js";
import { Content } from "./content.js";

/** What a path names. */
export type Entry = Content | "folder";

/** The nodes' folders seem to be below this path, which is never looked up on the real disk. */
const root = resolve("/minos-nodes");
const firstPid = 1000;

const realStats = (path: string) =>
  path.startsWith(root) ? undefined : orElse(undefined, () => statSync(path, { throwIfNoEntry: false }));

export class GuestDisk {
  /** The working folder at each start. */
  readonly home: string;
  /** How often the program has written to a file. */
  writes = 0;
  /**
   * The absolute paths that the program has tried to read, or has asked about. A listed folder ends with a separator.
   */
  readonly sought = new Set<string>();
  /** The absolute paths of the files from which the program has read some bytes. */
  readonly filesRead = new Set<string>();
  /** The simulated files and folders, by absolute path. */
  readonly #entries = new Map<string, Entry>();
  /** For each path that has changed since the last sync: what it named at that sync. A power cut restores these. */
  readonly #syncedEntries = new Map<string, Entry | undefined>();
  /** The paths of the machine's real files that the program has read. */
  readonly #realFilesRead = new Set<string>();
  #starts = 0;

  constructor(
    private readonly node: NodeName,
    /** The disks of all nodes in the run, including this one. */
    private readonly all: readonly GuestDisk[],
    /** Set for a copy of a disk: the process id that each program on it gets. */
    private readonly fixedPid?: number,
  ) {
    this.home = join(root, node, "data");
    for (const path of [root, dirname(this.home), this.home]) this.#entries.set(path, "folder");
  }

  /**
   * Whether the program has tried to read, or has asked about, a file that it has written, or has listed its folder.
   */
  get seeksOwnFile(): boolean {
    const isSought = (path: string): boolean => this.sought.has(path) || this.sought.has(dirname(path) + sep);
    return [...this.#entries].some(([path, entry]) => entry !== "folder" && isSought(path));
  }

  /**
   * Creates a disk for a probe outside of the run, with the same files or with none. A program on the copy gets the
   * same pid as the program that now runs on this disk.
   */
  copy({ isEmpty }: { readonly isEmpty: boolean }): GuestDisk {
    const all: GuestDisk[] = [];
    const copy = new GuestDisk(this.node, all, this.#pid);
    all.push(copy);
    if (isEmpty) return copy;

    for (const [path, entry] of this.#entries) {
      const content = new Content();
      if (entry !== "folder") content.write(entry.bytes, 0);
      copy.set(path, entry === "folder" ? entry : content);
    }
    return copy;
  }

  get #pid(): number {
    return this.fixedPid ?? firstPid + this.#starts * this.all.length + this.all.indexOf(this);
  }

  /** The process id for a new incarnation. No two in a run get the same, because programs make unique ids from it. */
  nextPid(): number {
    this.#starts += 1;
    return this.#pid;
  }

  /**
   * Drops all that is not synced. With `hasCommitted`, the file system's journal has just committed, so names and
   * truncations are kept. Kill the guest first.
   */
  powerCut({ hasCommitted = false } = {}): void {
    if (hasCommitted) this.syncNames();
    for (const [path, entry] of this.#syncedEntries) this.set(path, entry);
    this.syncNames();
    for (const entry of this.#entries.values()) if (entry !== "folder") entry.dropUnsynced(hasCommitted);
  }

  /** The content of each file, by its path from `home`. */
  files(): Map<string, Buffer> {
    const files = new Map<string, Buffer>();
    for (const [path, entry] of this.#entries)
      if (entry !== "folder") files.set(relative(this.home, path), Buffer.from(entry.bytes));
    return files;
  }

  /** Makes all creations, renames and removals so far survive a power cut. */
  syncNames(): void {
    this.#syncedEntries.clear();
  }

  /** What a program finds if it reads this path: a simulated entry, or else a copy of the real one. */
  read(path: string): Entry | undefined {
    const isShared = (disk: GuestDisk): boolean => disk !== this && disk.#entries.get(path) instanceof Content;
    if (!path.startsWith(this.home) && this.all.some(isShared)) refuse(`its nodes share the file ${path}`);

    const simulated = this.#entries.get(path);
    const stats = simulated === undefined ? realStats(path) : undefined;
    if (stats === undefined) return simulated;
    if (stats.isDirectory()) return "folder";
    if (!stats.isFile() || /^\/(proc|sys)\//.test(path)) refuse(`it reads ${path}`);

    this.#realFilesRead.add(path);
    const content = new Content();
    content.write(readFileSync(path), 0);
    return content;
  }

  /**
   * What a program finds if it changes this path. A real file of that name counts as missing: it was probably left by
   * another run, such as one in real time, and must not affect this one. If the program has already read that real
   * file, it has been affected, and the run ends as "not simulated".
   */
  findForChange(path: string): Entry | undefined {
    if (this.#realFilesRead.has(path)) refuse(`it reads and changes ${path}, which is left from before the run`);
    return this.#entries.get(path) ?? (realStats(path)?.isDirectory() === true ? "folder" : undefined);
  }

  hasWritten(path: string): boolean {
    return this.#entries.get(path) instanceof Content;
  }

  /** Lets a path name this entry. With undefined, removes the path. */
  set(path: string, entry: Entry | undefined): void {
    if (!this.#syncedEntries.has(path)) this.#syncedEntries.set(path, this.#entries.get(path));
    if (entry === undefined) this.#entries.delete(path);
    else this.#entries.set(path, entry);
  }

  /** The simulated entries at and below a path. */
  tree(path: string): (readonly [path: string, entry: Entry])[] {
    return [...this.#entries].filter(([entryPath]) => entryPath === path || entryPath.startsWith(path + sep));
  }

  /** The sorted names in a folder. */
  list(folder: string): string[] {
    const simulated = this.all.flatMap((disk) => disk.tree(folder)).filter(([path]) => dirname(path) === folder);
    const real = realStats(folder) === undefined ? [] : readdirSync(folder);
    return [...new Set([...simulated.map(([path]) => basename(path)), ...real])].sort();
  }
}

/**
 * Creates the disks of one run. Each knows the others, to notice nodes that talk through a file, which is not
 * simulated.
 */
export function createDisks(nodes: readonly NodeName[]): Map<NodeName, GuestDisk> {
  const all: GuestDisk[] = [];
  const disks = new Map(nodes.map((node) => [node, new GuestDisk(node, all)]));
  all.push(...disks.values());
  return disks;
}
