// Reads and writes the data directory of a container. The engine exchanges files as tar archives, which works even
// while the node is down, and needs no program in the container.
//
// Damage must not reach anything outside the node's data (cluster/real/own-files.ts has the rule for local nodes). The
// engine replaces a file instead of writing into it, so a hard link outside keeps its bytes. Such a link can only be in
// the node's own container, because no hard link crosses a mount. The links inside the directory are made again, so
// that all of them show the damage. Symbolic links are not followed, and mounts inside the directory are left out.
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import type Docker from "dockerode";
import { ClusterError, type DamagedFile, type DiskFile, type Launch, type NodeName } from "../cluster/index.js";
import { isWithin } from "../common/index.js";
import { gather, packArchive, packRemoval, packWithLinks, readArchive, unpackArchive } from "./archive.js";
import type { ArchiveEntry, FileEntry, OtherEntry } from "./archive.js";
import { callEngine, EngineError } from "./engine.js";
import { containerUser, dataDirectory } from "./host-files.js";

export class NodeDisk {
  constructor(
    private readonly node: NodeName,
    private readonly container: Docker.Container,
    /** The directory that `read` and `writeDamage` use. A service of a compose file has its data elsewhere. */
    private readonly directory = dataDirectory,
    /** The paths within that directory at which other things are mounted. The engine's archives include their files. */
    private readonly nestedMounts: readonly string[] = [],
  ) {}

  /**
   * Creates the data directory with the configuration files. Set `isWorldWritable` for a node whose image Minos has not
   * built, because Minos does not know as which user such a node runs.
   */
  async create(files: Launch["files"], isWorldWritable: boolean): Promise<void> {
    await this.#put(`write the files of ${this.node}`, await packArchive(dataEntries(files, isWorldWritable)), "/");
  }

  /** Writes the configuration files again before a restart, except those that are marked with `once`. */
  async renew({ files, program }: Launch): Promise<void> {
    const renewed = files.filter(({ once }) => once !== true);
    if (renewed.length > 0) await this.create(renewed, program.kind === "image");
  }

  /** Returns the directory as an archive, with owners and empty directories. */
  async pack(path = this.directory): Promise<Buffer> {
    const action = `read the disk of ${this.node}`;
    const archive = await callEngine(action, () => this.container.getArchive({ path }));
    return callEngine(action, () => gather(archive as Readable));
  }

  /** Unpacks the result of `pack` into an empty directory. */
  async unpack(packed: Buffer): Promise<void> {
    await this.#put(`set back the disk of ${this.node}`, packed, dirname(dataDirectory));
  }

  /** Reads the files for which `isWanted` is true, by default all. Paths are relative to the directory. */
  async read(isWanted = (_path: string) => true): Promise<readonly DiskFile[]> {
    const { files, others } = await this.#list();
    const links = others.filter(({ linkedTo }) => linkedTo !== null);

    return files.flatMap(({ path: firstName, content, ...access }) => {
      const names = [firstName, ...links.filter(({ linkedTo }) => linkedTo === firstName).map(({ path }) => path)];
      const fileNamed = (path: string): DiskFile => {
        return { path, bytes: content, access, otherNames: names.filter((name) => name !== path) };
      };
      return names.filter((name) => isWanted(name)).map(fileNamed);
    });
  }

  /**
   * Gives a file the content `after`, or removes it for null. Faults use this to damage a file and to restore it.
   * A removed file is not restored if the node has put a link in its way, which could lead out of the directory.
   */
  async writeDamage({ path, before, after, access, otherNames = [] }: DamagedFile): Promise<void> {
    if (before === null && (await this.#isObstructed(path))) return;

    const put = (archive: Buffer) => this.#put(`damage ${path} of ${this.node}`, archive, this.directory);
    // The request that removes a file always fails, as `packRemoval` explains.
    if (after === null) await put(await packRemoval(path)).catch(() => undefined);
    else await put(await packWithLinks({ path, content: after, mode: 0o644, ...access }, otherNames));
  }

  /** Whether anything but a folder is at the path, or in place of a folder above it. */
  async #isObstructed(path: string): Promise<boolean> {
    const { files, others } = await this.#list();
    const obstacles = [...files, ...others.filter(({ isFolder }) => !isFolder)];
    return obstacles.some((entry) => isWithin(path, entry.path));
  }

  /** Reads the entries of the directory, without what is mounted inside it. Paths are relative to the directory. */
  async #list(): Promise<{ readonly files: readonly FileEntry[]; readonly others: readonly OtherEntry[] }> {
    // Each path in the archive begins with the directory's name.
    const inside = (path: string): string => path.split("/").slice(1).join("/");
    const isOwn = ({ path }: { readonly path: string }): boolean =>
      !this.nestedMounts.some((mount) => isWithin(path, mount));

    const others: OtherEntry[] = [];
    const files = await readArchive(Readable.from([await this.pack()]), ({ path, isFolder, linkedTo }) => {
      others.push({ path: inside(path), isFolder, linkedTo: linkedTo === null ? null : inside(linkedTo) });
    });
    return {
      files: files.map((file) => ({ ...file, path: inside(file.path) })).filter(isOwn),
      others: others.filter(isOwn),
    };
  }

  /** Copies files to the host. Skips missing ones. */
  async collect(paths: readonly string[], directory: string): Promise<void> {
    for (const path of paths) {
      try {
        const action = `copy ${path} of ${this.node}`;
        const archive = await callEngine(action, () => this.container.getArchive({ path: join(dataDirectory, path) }));
        await callEngine(action, () => unpackArchive(archive as Readable, join(directory, path, "..")));
      } catch (error) {
        if (error instanceof EngineError && error.status === 404) continue;
        throw error;
      }
    }
  }

  async #put(action: string, archive: Buffer, path: string): Promise<void> {
    await callEngine(action, (abortSignal) => this.container.putArchive(archive, { path, abortSignal }));
  }
}

/** Returns the archive entries of the configuration files, and of all directories above them. */
function dataEntries(files: Launch["files"], isWorldWritable: boolean): readonly ArchiveEntry[] {
  const owner = { uid: containerUser, gid: containerUser };
  const root = dataDirectory.slice(1);
  const directories = new Set<string>([root]);
  for (const { path } of files) {
    const parts = path.split("/");
    if (path.startsWith("/") || parts.includes(".."))
      throw new ClusterError(`the configuration file ${path} is outside of the data directory`);
    for (let depth = 1; depth < parts.length; depth++) directories.add(`${root}/${parts.slice(0, depth).join("/")}`);
  }

  return [
    ...[...directories].map((path) => ({ path, content: null, mode: isWorldWritable ? 0o777 : 0o755, ...owner })),
    ...files.map(({ path, content }) => ({
      path: `${root}/${path}`,
      content: Buffer.from(content),
      mode: isWorldWritable ? 0o666 : 0o644,
      ...owner,
    })),
  ];
}
