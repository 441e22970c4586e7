// Reads and damages the files in the data volumes of a service.
//
// The engine gives access to a volume only through a container's paths, where other mounts may lie inside the volume:
// certificates that all nodes share, for example. Damage there would reach other services. The compose file does not
// always show such nesting, because the engine follows the image's symbolic links when it mounts. If /data is a link to
// /var/lib/db, then a mount at /data/shared lies inside the volume at /var/lib/db. So all paths are resolved first.
import type { IncomingMessage } from "node:http";
import { posix } from "node:path";
import type Docker from "dockerode";
import { isWithin, allOrFirstError } from "../../common/index.js";
import { ClusterError, type DamagedFile, type DiskFile, type NodeName } from "../../cluster/index.js";
import { callEngine, NodeDisk } from "../index.js";
import { dataDirectoryOf } from "./file/data.js";
import type { Mount } from "./file/model.js";

interface DataVolume {
  /** The path at which the compose file mounts the volume. */
  readonly target: string;
  readonly disk: NodeDisk;
}

export class ServiceDisks {
  private constructor(
    /** The folder to which the paths of files are relative (see `dataDirectoryOf`). */
    private readonly dataDirectory: string,
    /** A volume comes before any that contains it. */
    private readonly volumes: readonly DataVolume[],
  ) {}

  /**
   * `data` is the result of `dataMountsOf`, and `mountPaths` has the paths of all mounts of the container.
   * Rejects with ClusterError if the node has no data.
   */
  static async of(
    node: NodeName,
    container: Docker.Container,
    data: readonly Mount[] | string,
    mountPaths: readonly string[],
  ): Promise<ServiceDisks> {
    if (typeof data === "string") throw new ClusterError(data);

    // The engine gives each container a /dev of its own, so no link of the image can lead a mount out of there.
    const candidates = mountPaths.filter((path) => !isWithin(path, "/dev"));
    const realMountPaths = await allOrFirstError(candidates.map((path) => realPathIn(container, path)));

    const volumes = data.map(async ({ target }): Promise<DataVolume> => {
      const directory = await realPathIn(container, target);
      const nested = realMountPaths.filter((path) => path !== directory && isWithin(path, directory));
      const nestedMounts = nested.map((path) => posix.relative(directory, path));
      return { target, disk: new NodeDisk(node, container, directory, nestedMounts) };
    });
    const innermostFirst = (await allOrFirstError(volumes)).toSorted((a, b) => b.target.length - a.target.length);
    return new ServiceDisks(dataDirectoryOf(data), innermostFirst);
  }

  /** See `RealNode.readDisk`. */
  async read(isWanted = (_path: string) => true): Promise<readonly DiskFile[]> {
    const lists = this.volumes.map(async ({ target, disk }) => {
      const relativeToData = (path: string): string => posix.relative(this.dataDirectory, posix.join(target, path));
      const files = await disk.read((path) => isWanted(relativeToData(path)));
      return files.map((file) => withPaths(file, relativeToData));
    });
    return (await allOrFirstError(lists)).flat();
  }

  /** See `RealNode.writeDamage`. */
  async writeDamage(damage: DamagedFile): Promise<void> {
    const absolute = (path: string): string => posix.join(this.dataDirectory, path);
    const volume = this.volumes.find(({ target }) => isWithin(absolute(damage.path), target));
    if (volume === undefined) throw new ClusterError(`${damage.path} is in none of the node's data volumes`);

    await volume.disk.writeDamage(withPaths(damage, (path) => posix.relative(volume.target, absolute(path))));
  }
}

/** Returns the file with all of its names converted. */
function withPaths<File extends DiskFile | DamagedFile>(file: File, convert: (path: string) => string): File {
  return { ...file, path: convert(file.path), otherNames: file.otherNames?.map(convert) };
}

/** Resolves the symbolic links in an absolute path of a container, which need not run. */
export async function realPathIn(container: Docker.Container, path: string): Promise<string> {
  let real = "/";
  for (const name of path.split("/").filter((part) => part !== "")) {
    const next = posix.join(real, name);
    real = (await linkTargetIn(container, next)) ?? next;
  }
  return real;
}

/** The real path to which a symbolic link in a container leads, or null if the path is no link. */
async function linkTargetIn(container: Docker.Container, path: string): Promise<string | null> {
  const inspect = (abortSignal: AbortSignal) =>
    container.infoArchive({ path, abortSignal }) as Promise<IncomingMessage>;
  const response = await callEngine(`inspect ${path}`, inspect);
  response.resume();

  const header = String(response.headers["x-docker-container-path-stat"]);
  const { linkTarget = "" } = JSON.parse(Buffer.from(header, "base64").toString()) as { readonly linkTarget?: string };
  return linkTarget === "" ? null : linkTarget;
}
