// Packs and unpacks tar archives, the format in which the Docker engine exchanges images and the files of containers.
import { createHash } from "node:crypto";
import { mkdir, readFile, readdir, stat, writeFile } from "node:fs/promises";
import { dirname, join, posix, sep } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import type { Readable } from "node:stream";
import { extract, pack, type Pack } from "tar-stream";
import { ClusterError } from "../cluster/index.js";

export interface ArchiveEntry {
  /** A relative path, with "/" between its parts. */
  readonly path: string;
  /** The content of a file, or null for a directory. */
  readonly content: Buffer | null;
  /** The permission bits, such as 0o644. */
  readonly mode: number;
  readonly uid?: number;
  readonly gid?: number;
}

// `readTree` reads all files of a program into memory, so their total size and their number are limited.
const maxProgramBytes = 512 * 1024 * 1024;
const maxProgramFiles = 20_000;
/** The limit for the content of one archive that comes from a container, which may also be read into memory whole. */
const maxCollectedBytes = 1024 * 1024 * 1024;

/** Packs entries with time 0, so that equal entries give equal archives. */
export async function packArchive(entries: readonly ArchiveEntry[]): Promise<Buffer> {
  const archive = pack();
  const packed = buffer(archive);
  addEntries(archive, entries);
  archive.finalize();
  return packed;
}

/**
 * Packs an archive that removes a file from a container, which the engine's API cannot do directly.
 * The only entry is a hard link to itself. The engine deletes the file to make room for the link, and then fails to
 * create the link. So the request fails, and the file is gone.
 */
export function packRemoval(path: string): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name: path, type: "link", linkname: path });
  archive.finalize();
  return buffer(archive);
}

/** Packs a file together with hard links to it. */
export function packWithLinks(file: ArchiveEntry, otherNames: readonly string[]): Promise<Buffer> {
  const { path, mode, uid = 0, gid = 0 } = file;
  const archive = pack();
  const packed = buffer(archive);
  addEntries(archive, [file]);
  // The engine applies the owner and the mode of a link to the file, so each link repeats them.
  for (const name of otherNames)
    archive.entry({ name, type: "link", linkname: path, mode, uid, gid, mtime: new Date(0) });
  archive.finalize();
  return packed;
}

export function addEntries(archive: Pack, entries: readonly ArchiveEntry[]): void {
  for (const { path, content, mode, uid = 0, gid = 0 } of entries) {
    const header = { name: path, mode, uid, gid, mtime: new Date(0) };
    if (content === null) archive.entry({ ...header, type: "directory" });
    else archive.entry({ ...header, type: "file" }, content);
  }
}

/** Reads all files below a directory, in the order of their names, into entries under `prefix`. Follows links. */
export async function readTree(directory: string, prefix: string): Promise<readonly ArchiveEntry[]> {
  const entries: ArchiveEntry[] = [];
  let bytes = 0;

  const visit = async (relative: string): Promise<void> => {
    const names = await readdir(join(directory, relative));
    for (const name of names.sort()) {
      const path = join(relative, name);
      const stats = await stat(join(directory, path));
      const inArchive = posix.join(prefix, path.split(sep).join("/"));
      bytes += stats.size;
      if (bytes > maxProgramBytes || entries.length >= maxProgramFiles)
        throw new ClusterError(
          `the program in ${directory} is larger than ${maxProgramBytes / 1024 / 1024} MB or ${maxProgramFiles} files`,
        );

      if (stats.isDirectory()) {
        entries.push({ path: inArchive, content: null, mode: 0o755 });
        await visit(path);
      } else if (stats.isFile()) {
        entries.push({ path: inArchive, content: await readFile(join(directory, path)), mode: publicMode(stats.mode) });
      }
    }
  };

  await visit("");
  return entries;
}

/** Returns a mode with which every user may read a file. If `mode` lets any user run the file, then every user may. */
export const publicMode = (mode: number): number => ((mode & 0o111) === 0 ? 0o644 : 0o755);

/** Returns a hash of the paths, modes and contents of the entries. `salt` is any further text that must affect it. */
export function hashEntries(entries: readonly ArchiveEntry[], salt: string): string {
  const hash = createHash("sha256").update(salt);
  for (const { path, content, mode } of entries) {
    hash.update(`\0${path}\0${mode.toString(8)}\0${content === null ? "directory" : content.length}\0`);
    if (content !== null) hash.update(content);
  }
  return hash.digest("hex");
}

/** A regular file that was read from an archive. */
export interface FileEntry extends ArchiveEntry {
  readonly content: Buffer;
  readonly uid: number;
  readonly gid: number;
}

/** An entry of an archive that is no regular file. */
export interface OtherEntry {
  readonly path: string;
  readonly isFolder: boolean;
  /** For a hard link, the path of the earlier entry that has the content. Otherwise null. */
  readonly linkedTo: string | null;
}

async function* filesIn(archive: Readable, onOther?: (entry: OtherEntry) => void): AsyncGenerator<FileEntry> {
  let bytes = 0;
  const reader = extract();
  const piped = pipeline(archive, reader);
  // The loop below gets the same error from the reader, so this promise need not report it.
  piped.catch(() => undefined);

  for await (const entry of reader) {
    const { name, type, size, mode, uid, gid, linkname } = entry.header;
    if (type === "file") {
      bytes += size;
      if (bytes > maxCollectedBytes)
        throw new Error(
          `the files in the container have more than ${maxCollectedBytes} bytes, which is the most that Minos reads`,
        );
      yield { path: posix.normalize(name), content: await buffer(entry), mode, uid, gid };
    } else {
      const linkedTo = type === "link" ? posix.normalize(linkname ?? "") : null;
      onOther?.({ path: posix.normalize(name), isFolder: type === "directory", linkedTo });
      entry.resume();
    }
  }

  await piped;
}

/** Reads the regular files of an archive, with their owners. `onOther` gets the folders, links and devices. */
export async function readArchive(
  archive: Readable,
  onOther?: (entry: OtherEntry) => void,
): Promise<readonly FileEntry[]> {
  const files: FileEntry[] = [];
  for await (const file of filesIn(archive, onOther)) files.push(file);
  return files;
}

/** Reads a whole archive into memory. */
export async function gather(archive: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of archive) {
    bytes += (chunk as Buffer).length;
    if (bytes > maxCollectedBytes)
      throw new Error(
        `the files in the container have more than ${maxCollectedBytes} bytes, which is the most that Minos reads`,
      );
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks);
}

/**
 * Writes the regular files of an archive below `directory`, and returns their relative paths.
 * The archive is untrusted, so this skips links, devices and paths that lead outside.
 */
export async function unpackArchive(archive: Readable, directory: string): Promise<readonly string[]> {
  const written: string[] = [];
  for await (const { path, content } of filesIn(archive)) {
    if (posix.isAbsolute(path) || path.split("/")[0] === "..") continue;
    const target = join(directory, path);
    await mkdir(dirname(target), { recursive: true });
    await writeFile(target, content);
    written.push(path);
  }
  return written;
}
