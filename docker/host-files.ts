// Builds the root file system of an image from this machine's files, so that Minos needs no registry.
//
// Given some programs, it adds all that they need: the interpreters of scripts, the libraries that `ldd` lists, and the
// class paths of jars. Files and links keep their paths in the image, because programs find their other files by these
// paths, and because some programs behave according to the name by which they are called.
import { createHash } from "node:crypto";
import { accessSync, constants, createReadStream, lstatSync, readFileSync, readlinkSync, type Stats } from "node:fs";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { execFile } from "node:child_process";
import { inflateRawSync } from "node:zlib";
import { pack, type Pack } from "tar-stream";
import { orElse } from "../common/index.js";
import { ClusterError, findProgram, headOf, namesIn, systemFolders } from "../cluster/index.js";
import { addEntries, hashEntries, publicMode, type ArchiveEntry } from "./archive.js";

/** The id of the user and the group as which containers run. Any id other than root's would do. */
export const containerUser = 65_532;
/** The path of a node's data directory in its container. */
export const dataDirectory = "/data";

/** The limit of files in an image, so that a link to a folder such as /usr does not copy the whole machine. */
const maxFiles = 50_000;
/** Matches /dev, /proc and /sys, which stay out of an image, because the engine mounts them into every container. */
const providedByEngine = /^\/(?:dev|proc|sys)(?:\/|$)/;

/** A file is no longer the one that `HostFiles.of` found. */
export class FileChanged extends ClusterError {
  constructor(path: string) {
    super(
      `${path} changed while Minos read it into an image`,
      "wait until nothing writes this file, or move it out of the folders that the system needs",
    );
  }
}

export class HostFiles {
  /** The entries of the image, by path. No path leads through a link, and a folder comes before its content. */
  readonly #found = new Map<string, Stats>();
  /** The real paths whose dependencies have been added. */
  readonly #added = new Set<string>();
  /** The ELF programs and libraries among the files, whose shared libraries `ldd` must list. */
  readonly #binaries: string[] = [];
  /** The folders in which programs were found that were named without a path. */
  readonly #programFolders = new Set<string>();

  /** Finds files, folders and programs (by name), with all that they need. */
  static async of(wanted: readonly string[]): Promise<HostFiles> {
    const files = new HostFiles();
    for (const name of wanted)
      if (!files.#add(name))
        throw new ClusterError(
          `Minos must copy ${name} into an image, but that is neither a readable absolute path nor a program on PATH`,
        );

    // The dynamic loader needs /etc/ld.so.cache to find libraries outside the standard folders.
    for (const path of [...(await librariesOf(files.#binaries)), "/etc/ld.so.cache"])
      if (isReadable(path)) files.#recordPath(path);
    return files;
  }

  /** A value for PATH that finds the programs that were named without a path. */
  get searchPath(): string {
    return [...new Set([...this.#programFolders, dirname(process.execPath), ...systemFolders])].join(":");
  }

  /**
   * Returns a hash that changes when a file does. It is computed from each file's inode, size and time of change.
   * Reading the contents would be slow, because a JVM has hundreds of megabytes.
   */
  hash(): string {
    const hash = createHash("sha256").update(hashEntries(skeleton, this.searchPath));
    for (const [path, stats] of this.#found) hash.update(`\0${path}\0${versionOf(stats)}`);
    return hash.digest("hex");
  }

  /**
   * Returns a tar archive, which reads the files as it is consumed. If a file has changed since it was found, and so no
   * longer fits `hash`, the stream fails with FileChanged before that file's entry is complete.
   */
  archive(): Readable {
    const archive = pack();
    this.#write(archive).catch((error: Error) => archive.destroy(error));
    return Readable.from(archive);
  }

  async #write(archive: Pack): Promise<void> {
    addEntries(archive, skeleton);
    for (const [path, stats] of this.#found) {
      // The engine refuses an archive that has a path twice, so the paths of `skeleton`, written above, are skipped.
      if (skeleton.some((entry) => `/${entry.path}` === path)) continue;
      const header = { name: path.slice(1), mode: publicMode(stats.mode), mtime: stats.mtime };
      if (stats.isSymbolicLink()) archive.entry({ ...header, type: "symlink", linkname: targetOf(path, stats) });
      else if (stats.isDirectory()) archive.entry({ ...header, type: "directory" });
      else if (stats.isFile()) await pipeline(contentOf(path, stats), archive.entry({ ...header, size: stats.size }));
    }
    archive.finalize();
  }

  /** Adds a file with its dependencies. Returns false if it is missing, as the optional parts of packages often are. */
  #add(name: string): boolean {
    const path = isAbsolute(name) ? name : findProgram(name);
    if (path === null || !isReadable(path)) return false;
    if (path !== name) this.#programFolders.add(dirname(path));

    const real = this.#recordPath(path);
    if (this.#found.size > maxFiles)
      throw new ClusterError(
        `Minos would have to copy more than ${maxFiles} files into an image, which is the limit; one of them is ${real}`,
      );

    if (this.#added.has(real)) return true;
    this.#added.add(real);
    for (const dependency of this.#dependenciesOf(real)) this.#add(dependency);
    return true;
  }

  /**
   * Returns the entries of a folder, the class path of a jar, or the interpreter of a script. A binary is only added
   * to `#binaries`, because one call of `ldd` later lists the libraries of all binaries.
   */
  #dependenciesOf(path: string): readonly string[] {
    const stats = this.#found.get(path);
    if (stats?.isDirectory() === true) return namesIn(path).map((name) => join(path, name));
    if (stats?.isFile() !== true) return [];
    if (path.endsWith(".jar")) return classPathOf(path);
    const isExecutable = (stats.mode & 0o111) !== 0;
    const isSharedLibrary = /\.so(?:\.\d+)*$/.test(path);
    if (!isExecutable && !isSharedLibrary) return [];
    if (isElf(path)) this.#binaries.push(path);
    return interpretersOf(path);
  }

  /**
   * Records each folder and link on the way to an existing path, and returns the real path.
   * A relative path starts in the folder `from`.
   */
  #recordPath(path: string, from = "/"): string {
    let real = isAbsolute(path) ? "/" : from;
    for (const name of path.split("/")) {
      real = join(real, name);
      if (real === "/" || providedByEngine.test(real)) continue;
      const stats = this.#found.get(real) ?? lstatSync(real);
      this.#found.set(real, stats);
      if (stats.isSymbolicLink()) real = this.#recordPath(readlinkSync(real), dirname(real));
    }
    return real;
  }
}

/** Returns a text that differs after each change of a file or a link. */
const versionOf = (stats: Stats): string => (stats.isDirectory() ? "" : `${stats.ino} ${stats.size} ${stats.ctimeMs}`);

function assertUnchanged(path: string, found: Stats): void {
  const current = lstatSync(path, { throwIfNoEntry: false });
  if (current === undefined || versionOf(current) !== versionOf(found)) throw new FileChanged(path);
}

/** Returns the target of a link. Throws FileChanged if the link is no longer the one that was `found`. */
function targetOf(path: string, found: Stats): string {
  try {
    return readlinkSync(path);
  } finally {
    assertUnchanged(path, found);
  }
}

/** Reads no more than the size that was found, so a file that grows cannot spill over its entry. */
async function* contentOf(path: string, found: Stats): AsyncGenerator<Buffer> {
  let bytes = 0;
  try {
    for await (const chunk of found.size === 0 ? [] : createReadStream(path, { end: found.size - 1 })) {
      bytes += (chunk as Buffer).length;
      yield chunk as Buffer;
    }
  } finally {
    // If the read has failed because the file changed, FileChanged replaces its error, and the import is retried.
    assertUnchanged(path, found);
  }
  if (bytes !== found.size) throw new FileChanged(path);
}

/** Whether this user may read the path. False also for a link that leads nowhere or in a circle. */
const isReadable = (path: string): boolean => orElse(false, () => accessSync(path, constants.R_OK)) !== false;

const textFile = (path: string, content: string) => ({ path, content: Buffer.from(content), mode: 0o644 });

/** What every image has: the writable folders, and the files for looking up users and host names. */
const skeleton: readonly ArchiveEntry[] = [
  { path: "tmp", content: null, mode: 0o1777 },
  { path: dataDirectory.slice(1), content: null, mode: 0o755, uid: containerUser, gid: containerUser },
  textFile(
    "etc/passwd",
    `root:x:0:0::/:/sbin/nologin\nminos:x:${containerUser}:${containerUser}::/data:/sbin/nologin\n`,
  ),
  textFile("etc/group", `root:x:0:\nminos:x:${containerUser}:\n`),
  textFile("etc/nsswitch.conf", "hosts: files dns\n"),
];

const isElf = (path: string): boolean => headOf(path).startsWith("\u007FELF");

/** Returns the programs in the `#!` line of a script: the path, and after `env` also the name that follows. */
function interpretersOf(path: string): readonly string[] {
  const [first, ...args] = /^#![ \t]*(\/.*)/.exec(headOf(path))?.[1]?.split(/\s+/) ?? [];
  if (first === undefined) return [];
  if (basename(first) !== "env") return [first];

  // After `env`, options and assignments may come first. The name is the first word without a leading "-" or an "=".
  const name = args.find((arg) => /^\w[^=]*$/.test(arg));
  return name === undefined ? [first] : [first, name];
}

/** Matches the path in a line of `ldd`: `libc.so.6 => /lib/libc.so.6 (0x…)`, or a tab and `/lib/ld.so (0x…)`. */
const pathInLddLine = /(?:=> |^\t)(\/.+) \(0x[0-9a-f]+\)$/gm;

/** Parses the paths that `ldd` prints. */
export function parseLdd(text: string): readonly string[] {
  return [...text.matchAll(pathInLddLine)].map(([, path]) => path).filter((path) => path !== undefined);
}

/**
 * Lists the shared libraries of binaries. A library that `ldd` cannot find is skipped, because the binary may be a
 * plugin, which gets that library from the program that loads it.
 */
async function librariesOf(binaries: readonly string[]): Promise<readonly string[]> {
  const text = await new Promise<string>((resolve, reject) => {
    execFile("ldd", binaries, { timeout: 120_000, maxBuffer: 64 << 20 }, (error, output) => {
      // A static program makes ldd exit with 1, after it has listed the others.
      if (error === null || error.code === 1) resolve(output);
      else reject(new ClusterError(`ldd cannot list the libraries of ${binaries[0]}: ${error.code ?? error.signal}`));
    });
  });

  const libraries = [...new Set(parseLdd(text))];
  // glibc loads these at run time, so ldd does not show them.
  const loadedAtRuntime = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2", "libgcc_s.so.1"];
  const folders = libraries.filter((path) => basename(path) === "libc.so.6").map((path) => dirname(path));
  return [...libraries, ...folders.flatMap((folder) => loadedAtRuntime.map((name) => join(folder, name)))];
}

/** The files in a jar's `Class-Path`. Debian's jars name their dependencies there. */
function classPathOf(jar: string): readonly string[] {
  // A manifest wraps long lines, and begins each continuation with a space.
  const unwrapped = unzip(readFileSync(jar), "META-INF/MANIFEST.MF").replaceAll(/\r?\n /g, "");
  const names = /^Class-Path:(.*)/m.exec(unwrapped)?.[1]?.match(/\S+/g) ?? [];
  return names.map((name) => resolve(dirname(jar), name));
}

/** The fixed sizes of the headers of a zip archive, and the offsets of their fields (PKWARE's APPNOTE, 4.3). */
const centralHeader = { bytes: 46, signature: 0x02_01_4b_50, method: 10, compressedSize: 20, localOffset: 42 };
const localHeader = { bytes: 30, nameLength: 26, extraLength: 28 };

/** Returns the text of one file of a zip archive, or "" if the archive lacks it. */
function unzip(zip: Buffer, name: string): string {
  // The central directory is at the end of the archive, and has each name right after its header.
  const central = zip.lastIndexOf(name) - centralHeader.bytes;
  if (central < 0 || zip.readUInt32LE(central) !== centralHeader.signature) return "";

  const local = zip.readUInt32LE(central + centralHeader.localOffset);
  const nameBytes = zip.readUInt16LE(local + localHeader.nameLength);
  const extraBytes = zip.readUInt16LE(local + localHeader.extraLength);
  const start = local + localHeader.bytes + nameBytes + extraBytes;
  const bytes = zip.subarray(start, start + zip.readUInt32LE(central + centralHeader.compressedSize));

  const isUncompressed = zip.readUInt16LE(central + centralHeader.method) === 0;
  return (isUncompressed ? bytes : inflateRawSync(bytes)).toString();
}
