// Fills the volumes that file/isolate.ts has put in place of the user's bind mounts. Each gets a copy of the mounted
// file or folder, so that a run cannot change the original.
//
// A temporary container, which runs as root, makes the copies, because only root can read all files and keep their
// owners. For the volume with the key KEY in the file, it mounts the user's path at /from/KEY and the volume at
// /to/KEY. The volumes have the run's labels, so they are removed with everything else.
import { join } from "node:path";
import { scriptText } from "../../common/index.js";
import { ClusterError, requireBooted } from "../../cluster/index.js";
import { callEngine, Images, labelsOf, readEngine, type RunInEngine } from "../index.js";
import { maxCopy, statsOf } from "./file/host-paths.js";
import { escapeDollars, mapValues, type Model, type Mount } from "./file/model.js";
import { maxQuotedLines, type Project, type ProgressOptions } from "./file/project.js";

/**
 * Makes the copies that the run's compose project (`derived`, from file/derive.ts) mounts.
 * Returns the project to start. Rejects with ClusterError.
 */
export async function withFilledCopies(
  derived: Model,
  project: Project,
  { docker, identity }: Pick<RunInEngine, "docker" | "identity">,
  progress: ProgressOptions = {},
): Promise<Model> {
  const mounts = Object.values(derived.services).flatMap(({ volumes = [] }) => volumes);
  const copies = Object.entries(project.copies).filter(([key]) => mounts.some(({ source }) => source === key));
  if (copies.length === 0) return derived;

  /** Returns the path within a copy, if the mount shows only that part of it. */
  const subpathOf = ({ source = "", volume }: Mount) => (source in project.copies ? volume?.subpath : undefined);
  const partialMounts = mounts.filter((mount) => subpathOf(mount) !== undefined);
  // The script checks that none of these paths leads through a link, which could point out of the copy.
  const partPaths = partialMounts.map((mount) => `/to/${mount.source}/${subpathOf(mount)}`);

  const { signal = new AbortController().signal } = progress;
  const images = await Images.of({ docker, engine: await readEngine(docker), identity }, signal);
  const copyService = {
    image: await images.withOnly("copy", ["/bin/sh", "cp", "du", "realpath"]),
    entrypoint: ["/bin/sh", "-c", escapeDollars(scriptText("docker/scripts/copy-binds.sh")), "sh"],
    command: [String(maxCopy.bytes), ...partPaths],
    labels: labelsOf(identity, "volume"),
    network_mode: "none",
    volumes: copies.flatMap(([key, path]) => {
      const to = { type: "volume", source: key, target: `/to/${key}` };
      const from = { type: "bind", source: escapeDollars(path), target: `/from/${key}`, read_only: true };
      // A path that does not exist is not mounted, and its volume stays empty.
      return statsOf(path) === undefined ? [to] : [from, to];
    }),
  };

  const args = ["run", "--rm", "-T", "--interactive=false", "copy"];
  const { isOk, errors } = await project.call(args, { ...derived, services: { copy: copyService } }, progress);
  const legend = copies.map(([key, path]) => `${key} is ${path}`).join(", ");
  const hint = `stop any program that changes these files while Minos copies them, or mount them with :ro; ${legend}`;
  if (!isOk) throw new ClusterError("the bind mounts could not be copied", hint, errors.slice(-maxQuotedLines));

  // Before version 26, the engine cannot mount a part of a volume. So such a mount becomes a bind mount of that part's
  // path on this machine, below the volume's mount point.
  const mountpoints = new Map<string | undefined, string>();
  for (const [key] of copies) {
    const volume = docker.getVolume(requireBooted(derived.volumes?.[key]?.name, key));
    const { Mountpoint } = await callEngine(`inspect ${volume.name}`, () => volume.inspect());
    mountpoints.set(key, Mountpoint);
  }
  const bindSubpath = (mount: Mount): Mount => {
    const subpath = subpathOf(mount);
    if (subpath === undefined) return mount;
    const { target, read_only = false } = mount;
    const source = join(escapeDollars(mountpoints.get(mount.source) ?? ""), subpath);
    return { type: "bind", source, target, read_only, bind: { create_host_path: true } };
  };

  const services = mapValues(derived.services, (service) => ({
    ...service,
    volumes: (service.volumes ?? []).map(bindSubpath),
  }));
  return { ...derived, services };
}
